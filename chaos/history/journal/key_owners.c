/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/journal/key_owners.h"

#include <ctype.h>

#include "chaos/history/items.h"
#include "conflict/base/array.h"
#include "conflict/base/hash.h"
#include "conflict/base/search.h"
#include "region/item/item_json.h"

void key_owners_deinit(struct key_owners *owners)
{
    free(owners->at);
    buf_deinit(&owners->key);
    buf_deinit(&owners->ids);
}

void key_owners_add(struct key_owners *owners, struct bytes value, struct operation_id id)
{
    owners->cut |= owners->count == KEY_OWNERS_MAX;
    if (value.len == 0 || value.len > KEY_OWNERS_VALUE_BYTES_MAX || owners->cut)
        return;
    *array_add(owners->at, owners->count, owners->cap) =
        (struct key_owner){XXH64(value.at, value.len, 0), id};
    owners->lengths[value.len / 64] |= UINT64_C(1) << value.len % 64;
    owners->sorted = false;
}

static int by_hash(const void *a, const void *b)
{
    const struct key_owner *x = a, *y = b;
    return x->hash != y->hash ? numbers_order(x->hash, y->hash)
                              : operation_id_compare(&x->id, &y->id);
}

/* NULL: no journey has saved the value, or several have. */
static const struct operation_id *find_owner(const struct key_owners *owners, struct bytes value)
{
    if ((owners->lengths[value.len / 64] >> value.len % 64 & 1) == 0)
        return NULL;
    const uint64_t hash = XXH64(value.at, value.len, 0);
    const uint32_t first = partition_point(i, owners->count, owners->at[i].hash < hash);
    const uint32_t end = partition_point(i, owners->count, owners->at[i].hash <= hash);
    return first < end && by_hash(&owners->at[first], &owners->at[end - 1]) == 0
               ? &owners->at[first].id
               : NULL;
}

/* Inserts the id behind the others of its entry, unless it is among them. */
static void insert(struct journal_ids *ids, struct journal_id *room, struct journal_id id)
{
    uint32_t place = 0;
    for (; place < ids->count && room[place].entry <= id.entry; place++)
        if (memcmp(&room[place], &id, sizeof(id)) == 0)
            return;
    if ((ids->cut |= ids->count == JOURNAL_IDS_MAX))
        return;
    memmove(room + place + 1, room + place, (ids->count++ - place) * sizeof(*room));
    room[place] = id;
}

/* Looks up each part of the key's JSON that cuts no word. */
static void add_owners(struct key_owners *owners, uint8_t entry, struct journal_ids *ids)
{
    const uint8_t *text = owners->key.at;
    for (size_t from = 2; from < owners->key.len; from++) {
        if (isalnum(text[from - 1]))
            continue;
        size_t least = KEY_OWNERS_PART_BYTES_MIN;
        for (size_t to = from + 1; to + 1 < owners->key.len &&
                                   to - from <= KEY_OWNERS_VALUE_BYTES_MAX && text[to - 1] != '"';
             to++) {
            least = isalpha(text[to - 1]) ? KEY_OWNERS_WORD_BYTES_MIN : least;
            const bool is_whole = memcmp(text + from - 2, ":\"", 2) == 0 && text[to] == '"';
            const struct operation_id *id =
                is_whole || (to - from >= least && !isalnum(text[to]))
                    ? find_owner(owners, bytes_make(text + from, to - from))
                    : NULL;
            if (id != NULL)
                insert(ids, (struct journal_id *)owners->ids.at, (struct journal_id){*id, entry});
        }
    }
}

struct journal_ids key_owners_extend(struct key_owners *owners, const struct journal_row *row,
                                     const struct tail *tail)
{
    const bool is_batch = journal_row_called(row) == OP_BATCH_WRITE_ITEM;
    struct journal_ids ids = row->ids;
    uint8_t entry = 0;
    if (owners->count == 0 || row->loader)
        return ids;
    if (!owners->sorted)
        qsort(owners->at, owners->count, sizeof(*owners->at), by_hash);
    owners->sorted = true;
    buf_reset(&owners->ids);
    ids.at = (struct journal_id *)buf_reserve(&owners->ids, JOURNAL_IDS_MAX * sizeof(*ids.at));
    buf_append(&owners->ids, row->ids.at, row->ids.count * sizeof(*ids.at));
    for (uint32_t i = 0; i < tail->table_count; i++)
        for (uint32_t j = 0; j < tail->tables[i].item_count; j++) {
            entry += is_batch;
            if (tail->tables[i].items[j].action == TAIL_ACTION_NONE)
                continue;
            buf_reset(&owners->key);
            item_write_json(&owners->key, tail->tables[i].items[j].key);
            add_owners(owners, entry, &ids);
        }
    ids.cut |= owners->cut && ids.count > 0;
    return ids;
}
