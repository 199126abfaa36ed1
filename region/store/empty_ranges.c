/* SPDX-License-Identifier: Apache-2.0 */
/* See empty_ranges.h. */

#include "region/store/empty_ranges.h"

#include "conflict/base/array.h"
#include "conflict/base/search.h"

/* A range that has grown is likely a queue's. A new one may come from a read that was slow by
 * chance, and shall cost later reads little. */
enum { SPLITS_OF_NEW = 1, SPLITS_OF_GROWN = 12 };

void empty_ranges_init(struct empty_ranges *ranges)
{
    *ranges = (struct empty_ranges){0};
    list_init(&ranges->by_use);
}

void empty_ranges_deinit(struct empty_ranges *ranges)
{
    for (uint32_t i = 0; i < ranges->count; i++)
        free(ranges->at[i]);
    free(ranges->at);
    buf_deinit(&ranges->recent);
}

/* ---- The set ---- */

uint32_t empty_ranges_seek(const struct empty_ranges *ranges, struct bytes key)
{
    return partition_point(i, ranges->count, bytes_compare(ranges->at[i]->end, key) < 0);
}

void empty_ranges_use(struct empty_ranges *ranges, struct empty_range *range)
{
    list_remove(&range->link);
    list_append(&ranges->by_use, &range->link);
}

static size_t size_of(const struct empty_range *range)
{
    return sizeof(*range) + range->begin.len + range->end.len;
}

/* Inserts a copy of the range, unless it has no key. */
static void insert(struct empty_ranges *ranges, uint32_t index, const struct empty_range *from)
{
    if (bytes_equal(from->begin, from->end))
        return;
    struct empty_range *range = xmalloc(size_of(from));
    *range = *from;
    range->begin.at = memcpy(range->keys, from->begin.at, from->begin.len);
    range->end.at = memcpy(range->keys + from->begin.len, from->end.at, from->end.len);
    list_append(&ranges->by_use, &range->link);
    ranges->bytes += size_of(range);
    ranges->at = array_grow(ranges->at, ranges->count, &ranges->cap, sizeof(*ranges->at));
    memmove(ranges->at + index + 1, ranges->at + index,
            (ranges->count++ - index) * sizeof(*ranges->at));
    ranges->at[index] = range;
}

static void drop(struct empty_ranges *ranges, uint32_t first, uint32_t count)
{
    for (uint32_t i = first; i < first + count; i++) {
        ranges->bytes -= size_of(ranges->at[i]);
        list_remove(&ranges->at[i]->link);
        free(ranges->at[i]);
    }
    ranges->count -= count;
    memmove(ranges->at + first, ranges->at + first + count,
            (ranges->count - first) * sizeof(*ranges->at));
}

static void evict_to_limit(struct empty_ranges *ranges)
{
    while (ranges->bytes > EMPTY_RANGES_BYTES_MAX) {
        struct bytes end = container_of(ranges->by_use.next, struct empty_range, link)->end;
        drop(ranges, empty_ranges_seek(ranges, end), 1);
    }
}

static bool begins_by(const struct empty_ranges *ranges, uint32_t index, struct bytes key)
{
    return index < ranges->count && bytes_compare(ranges->at[index]->begin, key) <= 0;
}

/* Replaces the ranges that `joined` touches, from `first` on, by their union with it. */
static void join(struct empty_ranges *ranges, uint32_t first, struct empty_range *joined)
{
    uint32_t next = first;
    for (; begins_by(ranges, next, joined->end); next++) {
        const struct empty_range *range = ranges->at[next];
        bool has_begin = bytes_compare(range->begin, joined->begin) <= 0;
        bool has_end = bytes_compare(range->end, joined->end) >= 0;
        if (has_begin && has_end)
            return;
        joined->begin = has_begin ? range->begin : joined->begin;
        joined->end = has_end ? range->end : joined->end;
        joined->drains |= range->drains;
    }
    joined->splits_left = next > first ? SPLITS_OF_GROWN : SPLITS_OF_NEW;
    insert(ranges, next, joined);
    drop(ranges, first, next - first);
    evict_to_limit(ranges);
    ranges->grown = true;
}

void empty_ranges_add(struct empty_ranges *ranges, struct bytes begin, struct bytes end)
{
    check(bytes_compare(begin, end) < 0);
    join(ranges, empty_ranges_seek(ranges, begin),
         &(struct empty_range){.begin = begin, .end = end});
}

/* ---- Writes ---- */

static bool is_item_or_entry(struct bytes key)
{
    return key.at[0] == KEYSPACE_ITEM || key.at[0] == KEYSPACE_INDEX;
}

static void cut_row(struct empty_ranges *ranges, struct store_row row)
{
    uint32_t index = empty_ranges_seek(ranges, row.key);
    if (!begins_by(ranges, index, row.key) || bytes_equal(ranges->at[index]->end, row.key) ||
        !empty_ranges_row_is_live(row))
        return;
    const struct empty_range *range = ranges->at[index];
    struct buf next cleanup(buf_deinit) = {0};
    struct empty_range below = *range, above = *range;
    bool splits = range->splits_left > 0;
    below.splits_left = above.splits_left = (uint8_t)(range->splits_left - splits);
    below.end = row.key;
    below.cut_at_begin = false;
    above.begin = store_key_next(&next, row.key);
    above.cut_at_begin = true;
    if (splits || range->cut_at_begin)
        insert(ranges, index + 1, &above);
    if (splits || !range->cut_at_begin)
        insert(ranges, index + 1, &below);
    drop(ranges, index, 1);
    evict_to_limit(ranges);
}

void empty_ranges_cut(struct empty_ranges *ranges, struct bytes batches)
{
    enum store_operation operation;
    struct store_row row;
    while (ranges->count > 0 && store_batch_take(&batches, &operation, &row.key, &row.value))
        if (operation != STORE_DELETE && is_item_or_entry(row.key))
            cut_row(ranges, row);
}

static void extend_by_key(struct empty_ranges *ranges, struct bytes key, bool removed)
{
    struct buf next cleanup(buf_deinit) = {0};
    struct empty_range range = {.begin = key, .end = store_key_next(&next, key), .drains = removed};
    uint32_t index = empty_ranges_seek(ranges, key);
    if (begins_by(ranges, index, range.end))
        join(ranges, index, &range);
}

static void forget_recent(struct empty_ranges *ranges)
{
    ranges->recent_offset += ranges->recent.len;
    buf_reset(&ranges->recent);
}

static void keep_recent(struct empty_ranges *ranges, struct bytes batch)
{
    if (ranges->recent.len + batch.len <= EMPTY_RANGES_RECENT_BYTES_MAX) {
        buf_append_bytes(&ranges->recent, batch);
        return;
    }
    forget_recent(ranges);
    ranges->recent_offset += batch.len;
}

void empty_ranges_note_durable(struct empty_ranges *ranges, struct bytes batch)
{
    if (ranges->read_count > 0)
        keep_recent(ranges, batch);
    enum store_operation operation;
    struct store_row row;
    while (ranges->count > 0 && store_batch_take(&batch, &operation, &row.key, &row.value)) {
        if (!is_item_or_entry(row.key))
            continue;
        if (operation == STORE_DELETE || !empty_ranges_row_is_live(row))
            extend_by_key(ranges, row.key, operation == STORE_DELETE);
        else if (ranges->grown) /* perhaps by an earlier delete of this key */
            cut_row(ranges, row);
    }
}

/* ---- Reads ---- */

uint64_t empty_ranges_begin_read(struct empty_ranges *ranges)
{
    if (ranges->read_count++ == 0)
        forget_recent(ranges);
    return ranges->recent_offset + ranges->recent.len;
}

bool empty_ranges_end_read(struct empty_ranges *ranges, uint64_t mark, struct bytes *ret_batches)
{
    check(ranges->read_count > 0);
    ranges->read_count--;
    if (mark < ranges->recent_offset)
        return false;
    size_t before = mark - ranges->recent_offset, len = ranges->recent.len - before;
    *ret_batches = len > 0 ? bytes_make(ranges->recent.at + before, len) : BYTES_NONE;
    return true;
}
