/* SPDX-License-Identifier: Apache-2.0 */
/* See store_recall.h. An answer is found by the whole text of its read. */

#include "region/process/store/store_recall.h"

#include <uthash.h>

#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"

struct recalled_read {
    UT_hash_handle hh;
    enum store_outcome outcome;
    struct store_rows rows; /* none until the answer has come */
};

struct store_recall {
    struct store store;
    struct store_asker asker;
    struct store_readers *readers;
    struct arena arena; /* holds the reads and their rows */
    struct recalled_read *by_text;
    struct recalled_read *asked[RECALL_READS_PER_PASS_MAX]; /* in the last pass, by their ids */
    uint32_t asked_count, answered_count;
    struct buf text;
};

static struct bytes read_text(const struct store_read *read, struct buf *to)
{
    buf_reset(to);
    buf_append_prefixed(to, read->begin);
    if (read->range) {
        buf_append_prefixed(to, read->end);
        buf_append_u8(to, read->reverse);
        buf_append_u8(to, read->exact);
        buf_append_be32(to, read->rows_max);
        buf_append_be64(to, read->bytes_max);
    }
    return buf_view(to);
}

static void on_answer(struct store_asker *asker, uint64_t id, enum store_outcome outcome,
                      const struct store_rows *rows)
{
    struct store_recall *recall = container_of(asker, struct store_recall, asker);
    check(id < recall->asked_count);
    struct recalled_read *read = recall->asked[id];
    read->outcome = outcome;
    read->rows = *rows;
    read->rows.at = arena_array(&recall->arena, struct store_row, rows->count);
    for (uint32_t i = 0; i < rows->count; i++)
        read->rows.at[i] = (struct store_row){bytes_copy(&recall->arena, rows->at[i].key),
                                              bytes_copy(&recall->arena, rows->at[i].value)};
    if (++recall->answered_count == recall->asked_count)
        recall->asked_count = recall->answered_count = 0;
}

static enum store_outcome recall_read(struct store *store, const struct store_read *read,
                                      struct store_rows *ret)
{
    struct store_recall *recall = container_of(store, struct store_recall, store);
    struct bytes text = read_text(read, &recall->text);
    struct recalled_read *known = NULL;
    HASH_FIND(hh, recall->by_text, text.at, text.len, known);
    if (known) {
        *ret = known->rows;
        return known->outcome;
    }
    if (recall->arena.used > RECALL_BYTES_MAX)
        return STORE_FAILED;
    if (recall->asked_count < RECALL_READS_PER_PASS_MAX) {
        known = arena_new(&recall->arena, struct recalled_read);
        text = bytes_copy(&recall->arena, text);
        HASH_ADD_KEYPTR(hh, recall->by_text, text.at, text.len, known);
        recall->asked[recall->asked_count] = known;
        recall->readers->ops->ask(recall->readers, read, &recall->asker, recall->asked_count++);
    }
    *ret = (struct store_rows){0};
    return STORE_OK;
}

struct store_recall *store_recall_new(struct store_readers *readers)
{
    static const struct store_ops ops = {.read = recall_read};
    struct store_recall *recall = xmalloc(sizeof(*recall));
    *recall = (struct store_recall){.store = {&ops}, .asker = {on_answer}, .readers = readers};
    return recall;
}

void store_recall_free(struct store_recall *recall)
{
    if (!recall)
        return;
    HASH_CLEAR(hh, recall->by_text);
    arena_deinit(&recall->arena);
    buf_deinit(&recall->text);
    free(recall);
}

bool store_recall_waits(const struct store_recall *recall)
{
    return recall->asked_count > 0;
}

struct store *store_recall_store(struct store_recall *recall)
{
    return &recall->store;
}
