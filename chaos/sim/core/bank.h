/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_BANK_H
#define SIM_CORE_BANK_H

/* Transfers between accounts, and sums over them. Each Region has accounts of its own, which no
 * other one writes, so that last-writer-wins takes nothing from them: what their balances add up to
 * is the same at all times. */

#include "conflict/base/rng.h"
#include "region/op/op.h"
#include "region/op/transact.h"

enum { BANK_ACCOUNTS = 5, BANK_BALANCE = 100 };

enum bank_kind {
    BANK_OPEN,     /* all accounts, unless they are there */
    BANK_TRANSFER, /* from one to another, if it has enough */
    BANK_SUM,      /* TransactGetItems of all */
    BANK_TOUCH,    /* an UpdateItem that changes no balance */
    BANK_KIND_COUNT
};

/* What a client asks for; sent again, it is the same request with the same token. */
struct bank_call {
    enum bank_kind kind;
    uint32_t home;   /* whose accounts */
    uint64_t number; /* of the operation, and of those behind it: one for each item it writes */
    uint32_t from, to;
    uint64_t amount;
};

struct bank_token {
    uint64_t transaction; /* bank_call.number */
    uint32_t items;       /* that it writes */
};
struct bank_token bank_token_decode(const uint8_t digest[TRANSACT_DIGEST_LEN]);

void bank_draw(struct rng *rng, uint32_t home, uint64_t number, struct bank_call *ret);
/* How many numbers the call takes. */
uint32_t bank_numbers(const struct bank_call *call);
struct op *bank_op(const struct bank_call *call, struct arena *arena);
/* Of the answer to BANK_SUM: NULL, or what is wrong with it. */
const char *bank_check_sum(const struct op *op);

#endif
