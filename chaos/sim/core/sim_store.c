/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/sim/core/sim_store.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct store_rows sim_store_range(struct store *store, struct bytes begin, struct bytes end)
{
    struct store_read read = {
        .range = true, .begin = begin, .end = end, .rows_max = UINT32_MAX, .bytes_max = UINT64_MAX};
    struct store_rows rows;
    check(store->ops->read(store, &read, &rows) == STORE_OK);
    return rows;
}

struct store_rows sim_store_rows(struct store *store, enum keyspace_tag tag)
{
    const uint8_t begin = (uint8_t)tag, end = (uint8_t)(tag + 1);
    return sim_store_range(store, bytes_make(&begin, 1), bytes_make(&end, 1));
}

struct store_rows sim_store_table_rows(struct store *store, enum keyspace_tag tag, uint32_t table)
{
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    buf_append_u8(&begin, (uint8_t)tag);
    buf_append_u8(&end, (uint8_t)tag);
    buf_append_be32(&begin, table);
    buf_append_be32(&end, table + 1);
    return sim_store_range(store, buf_view(&begin), buf_view(&end));
}
