/* SPDX-License-Identifier: Apache-2.0 */
/* See bank.h. An account has a balance n, the number w of the operation that wrote it, as every
 * item has, and the number t of its transaction. */

#include "chaos/sim/core/bank.h"

#include "chaos/sim/core/sim_workload.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- Tokens ---- */

static void give_token(struct op *op, uint64_t transaction, uint32_t items)
{
    struct buf digest cleanup(buf_deinit) = {0};
    buf_append_be64(&digest, transaction);
    buf_append_be32(&digest, items);
    op->transaction->token_given = true;
    memcpy(op->transaction->token, digest.at, digest.len);
}

struct bank_token bank_token_decode(const uint8_t digest[TRANSACT_DIGEST_LEN])
{
    struct bytes from = bytes_make(digest, TRANSACT_DIGEST_LEN);
    struct bank_token token;
    bool whole = bytes_take_be64(&from, &token.transaction) && bytes_take_be32(&from, &token.items);
    check(whole);
    return token;
}

/* ---- Operations ---- */

static struct attribute account_name(struct arena *arena, uint32_t home, uint32_t account)
{
    return sim_workload_text(arena, "pk", "account%u of %u", account, home);
}

static struct bytes account_key(struct arena *arena, uint32_t home, uint32_t account)
{
    struct attribute pk = account_name(arena, home, account);
    return sim_workload_item(arena, &pk, 1);
}

static struct op *open_accounts(const struct bank_call *call, struct arena *arena)
{
    struct op *op = sim_workload_op_new(arena, OP_TRANSACT_WRITE_ITEMS);
    transact_begin(op, BANK_ACCOUNTS);
    for (uint32_t i = 0; i < BANK_ACCOUNTS; i++) {
        struct op *put = &transact_add(op, OP_PUT_ITEM, op->table_name)->op;
        struct attribute attributes[] = {
            account_name(arena, call->home, i),
            {bytes_literal("n"), sim_workload_number(arena, BANK_BALANCE)},
            {bytes_literal("t"), sim_workload_number(arena, call->number)},
            {bytes_literal("w"), sim_workload_number(arena, call->number + i)},
        };
        put->keys->attributes = sim_workload_item(arena, attributes, array_len(attributes));
        sim_workload_give_condition(put, "attribute_not_exists(pk)");
    }
    give_token(op, call->number, BANK_ACCOUNTS);
    return op;
}

static void add_change(struct op *op, const struct bank_call *call, uint32_t account,
                       uint64_t writer, const char *update, const char *condition)
{
    struct op *action = &transact_add(op, OP_UPDATE_ITEM, op->table_name)->op;
    action->keys->attributes = account_key(op->arena, call->home, account);
    sim_workload_give_value(action, ":x", sim_workload_number(op->arena, call->amount));
    sim_workload_give_value(action, ":t", sim_workload_number(op->arena, call->number));
    sim_workload_give_value(action, ":w", sim_workload_number(op->arena, writer));
    sim_workload_give_update(action, update);
    sim_workload_give_condition(action, condition);
}

static struct op *transfer(const struct bank_call *call, struct arena *arena)
{
    struct op *op = sim_workload_op_new(arena, OP_TRANSACT_WRITE_ITEMS);
    transact_begin(op, 2);
    add_change(op, call, call->from, call->number, "SET n = n - :x, t = :t, w = :w", "n >= :x");
    add_change(op, call, call->to, call->number + 1, "SET n = n + :x, t = :t, w = :w",
               "attribute_exists(n)");
    give_token(op, call->number, 2);
    return op;
}

static struct op *sum(const struct bank_call *call, struct arena *arena)
{
    struct op *op = sim_workload_op_new(arena, OP_TRANSACT_GET_ITEMS);
    transact_begin(op, BANK_ACCOUNTS);
    for (uint32_t i = 0; i < BANK_ACCOUNTS; i++)
        transact_add(op, OP_GET_ITEM, op->table_name)->op.keys->attributes =
            account_key(arena, call->home, i);
    return op;
}

static struct op *touch(const struct bank_call *call, struct arena *arena)
{
    struct op *op = sim_workload_op_new(arena, OP_UPDATE_ITEM);
    sim_workload_give_keys(op, 1)->attributes = account_key(arena, call->home, call->from);
    sim_workload_give_value(op, ":w", sim_workload_number(arena, call->number));
    sim_workload_give_update(op, "SET w = :w");
    sim_workload_give_condition(op, "attribute_exists(n)");
    return op;
}

struct op *bank_op(const struct bank_call *call, struct arena *arena)
{
    switch (call->kind) {
    case BANK_OPEN:
        return open_accounts(call, arena);
    case BANK_TRANSFER:
        return transfer(call, arena);
    case BANK_SUM:
        return sum(call, arena);
    case BANK_TOUCH:
        return touch(call, arena);
    case BANK_KIND_COUNT:
        break;
    }
    check_unreachable();
}

/* ---- Drawing and judging ---- */

uint32_t bank_numbers(const struct bank_call *call)
{
    return call->kind == BANK_OPEN ? BANK_ACCOUNTS : call->kind == BANK_TRANSFER ? 2 : 1;
}

void bank_draw(struct rng *rng, uint32_t home, uint64_t number, struct bank_call *ret)
{
    static const enum bank_kind kinds[] = {BANK_OPEN,     BANK_TRANSFER, BANK_TRANSFER,
                                           BANK_TRANSFER, BANK_TRANSFER, BANK_SUM,
                                           BANK_SUM,      BANK_SUM,      BANK_TOUCH};
    *ret = (struct bank_call){
        .kind = kinds[rng_below(rng, array_len(kinds))],
        .home = home,
        .number = number,
        .from = (uint32_t)rng_below(rng, BANK_ACCOUNTS),
        .amount = rng_between(rng, 1, BANK_BALANCE / 2),
    };
    ret->to = (ret->from + (uint32_t)rng_between(rng, 1, BANK_ACCOUNTS - 1)) % BANK_ACCOUNTS;
}

const char *bank_check_sum(const struct op *op)
{
    uint64_t balance = 0;
    uint32_t found = 0;
    for (uint32_t i = 0; i < op->key_count; i++) {
        struct bytes item = op->transaction->actions[i].op.result.attributes;
        found += item.len > 0;
        balance += sim_workload_read_number(item, "n");
    }
    if (found > 0 && found < BANK_ACCOUNTS)
        return "a transaction read some accounts of those that one transaction opened";
    return found > 0 && balance != BANK_ACCOUNTS * BANK_BALANCE
               ? "a transaction read accounts whose sum is wrong"
               : NULL;
}
