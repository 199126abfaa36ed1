/* SPDX-License-Identifier: Apache-2.0 */
/* See range.h. A partition has few cuts, so each search looks at all of them. */

#include "region/state/range.h"

enum { HASH_LEN = sizeof(uint64_t) };

struct bytes range_first_key(const struct partition *partition, uint32_t ordinal)
{
    return ordinal > 0 ? buf_view(&partition->cuts->at[ordinal].key) : BYTES_NONE;
}

uint32_t range_ordinal(const struct partition *partition, uint32_t count, struct bytes key)
{
    uint32_t found = 0;
    for (uint32_t i = 1; i < count; i++) {
        struct bytes cut = range_first_key(partition, i);
        if (bytes_compare(cut, key) <= 0 &&
            bytes_compare(cut, range_first_key(partition, found)) > 0)
            found = i;
    }
    return found;
}

struct range_id range_of(const struct table_state *table, struct bytes key)
{
    uint8_t padded[HASH_LEN] = {0};
    if (key.len < HASH_LEN) {
        if (key.len > 0)
            memcpy(padded, key.at, key.len);
        key = bytes_make(padded, HASH_LEN);
    }
    const struct partition *partition =
        &table->partitions[key_partition(key, table->d.table.partition_count)];
    return (struct range_id){partition->index,
                             range_ordinal(partition, range_count_in(partition), key)};
}

struct bytes range_page_key(const struct op *op)
{
    const struct op_range *page = &op->range;
    struct buf key cleanup(buf_deinit) = {0}, value cleanup(buf_deinit) = {0};
    struct bytes partition = page->partition;
    /* An index has another hash of the same partition key. */
    if (page->index && key_take_hash(&partition, &value)) {
        key_write_hash(&key, (struct value){.payload = buf_view(&value)});
        return bytes_copy(op->arena, buf_view(&key));
    }
    if (!page->reverse || page->end.len == 0)
        return bytes_copy(op->arena, page->begin);
    /* The end is exclusive, and may be a cut. So a key just below it is taken. */
    uint8_t last = page->end.at[page->end.len - 1];
    buf_append(&key, page->end.at, page->end.len - 1);
    if (last > 0) {
        buf_append_u8(&key, last - 1);
        buf_append_be64(&key, UINT64_MAX);
    }
    return bytes_copy(op->arena, buf_view(&key));
}

struct bytes range_cut_before(const struct table_state *table, struct bytes key)
{
    bool whole = table->d.table.schema->local_count > 0 && key.len > HASH_LEN;
    return whole ? bytes_make(key.at, HASH_LEN) : key;
}

/* The ordinal of the range behind this one; 0: the partition ends there. */
static uint32_t neighbour_of(const struct partition *partition, uint32_t count, uint32_t ordinal)
{
    uint32_t found = 0;
    for (uint32_t i = 1; i < count; i++) {
        struct bytes cut = range_first_key(partition, i);
        if (bytes_compare(cut, range_first_key(partition, ordinal)) > 0 &&
            (found == 0 || bytes_compare(cut, range_first_key(partition, found)) < 0))
            found = i;
    }
    return found;
}

bool range_next(const struct table_state *table, struct range_id *id)
{
    const struct partition *partition = &table->partitions[id->partition];
    id->ordinal = neighbour_of(partition, range_count_in(partition), id->ordinal);
    return id->ordinal > 0 || ++id->partition < table->d.table.partition_count;
}

struct range_hashes range_hashes(const struct partition *partition, uint32_t count,
                                 uint32_t ordinal)
{
    uint32_t partitions = partition->table->d.table.partition_count;
    uint32_t neighbour = neighbour_of(partition, count, ordinal);
    uint64_t first = ordinal > 0 ? key_hash64(range_first_key(partition, ordinal))
                                 : key_partition_start(partition->index, partitions);
    if (neighbour == 0 && partition->index + 1 == partitions)
        return (struct range_hashes){first, UINT64_MAX};
    uint64_t end = neighbour > 0 ? key_hash64(range_first_key(partition, neighbour))
                                 : key_partition_start(partition->index + 1, partitions);
    return (struct range_hashes){first, end > first ? end - 1 : first};
}
