/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions, judged batch by batch. Only the bank (bank.h) gives tokens; each says how many
 * items its transaction writes, and each of these items says which transaction wrote it. */

#include "chaos/sim/core/bank.h"
#include "chaos/sim/core/derived.h"
#include "chaos/sim/core/sim_workload.h"
#include "region/data/token.h"
#include "region/store/keyspace.h"

enum { DIGEST_AT = 1 + 4 };

/* When the transaction of a token's row finished; 0: there is no row. */
static uint64_t finished_ms(struct bytes value)
{
    uint8_t format;
    uint64_t finished;
    return bytes_take_u8(&value, &format) && bytes_take_varint(&value, &finished) ? finished : 0;
}

static const char *check_once(struct derived_batch *batch, const struct derived_row *row)
{
    struct bytes rest = bytes_make(row->key.at + 1, row->key.len - 1);
    uint32_t window;
    if (!bytes_take_be32(&rest, &window) || rest.len != TOKEN_DIGEST_LEN)
        return "the key of a token is malformed";
    struct buf key cleanup(buf_deinit) = {0};
    uint64_t finished = finished_ms(row->new);
    uint64_t earlier[2] = {finished_ms(row->old), 0};
    if (window > 0)
        earlier[1] = finished_ms(
            derived_before(batch, keyspace_token(&key, window - 1, row->key.at + DIGEST_AT)));
    for (int i = 0; i < 2; i++) {
        if (earlier[i] > 0 && finished <= earlier[i] + TOKEN_LIFE_MS)
            return "a token succeeded twice within ten minutes";
    }
    return NULL;
}

static const char *check_items(const struct derived_batch *batch, const uint8_t *digest)
{
    struct bank_token token = bank_token_decode(digest);
    uint64_t before = 0, after = 0;
    uint32_t written = 0, opened = 0;
    for (uint32_t i = 0; i < batch->row_count; i++) {
        struct derived_item item;
        if (!batch->rows[i].last || !derived_item(&batch->rows[i], &item) || item.new.len == 0 ||
            sim_workload_read_number(item.new, "t") != token.transaction)
            continue;
        written++;
        opened += item.old.len == 0;
        before += sim_workload_read_number(item.old, "n");
        after += sim_workload_read_number(item.new, "n");
    }
    if (written != token.items)
        return "a transaction is not in one batch, or its token is in another";
    return opened == 0 && before != after ? "a transfer changed the sum of all accounts" : NULL;
}

const char *derived_transaction(struct derived_batch *batch)
{
    const char *wrong = NULL;
    for (uint32_t i = 0; i < batch->row_count && !wrong; i++) {
        const struct derived_row *row = &batch->rows[i];
        if (row->key.at[0] != KEYSPACE_TOKEN || row->new.len == 0)
            continue;
        wrong = check_once(batch, row);
        if (!wrong)
            wrong = check_items(batch, row->key.at + DIGEST_AT);
    }
    return wrong;
}
