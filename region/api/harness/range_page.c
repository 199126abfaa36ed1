/* SPDX-License-Identifier: Apache-2.0 */
#include "region/api/harness/range_page.h"

#include "region/api/harness/item_page.h"
#include "region/store/keyspace.h"

void range_page_write(const struct range_page *page, struct buf *to)
{
    buf_append_bytes(to, page->id);
    buf_append_prefixed(to, page->end);
    buf_append_varint(to, page->items);
    buf_append_be64(to, page->digest);
    if (page->partition_count > 0)
        buf_append_u8(to, (uint8_t)page->partition_count);
    for (uint32_t i = 0; i < page->partition_count; i++) {
        buf_append_u8(to, page->holdings[i].unsure);
        vv_encode(&page->holdings[i].least, to);
        vv_encode(&page->holdings[i].most, to);
    }
}

static bool read_listing(struct bytes from, struct bytes after, struct range_page *to)
{
    uint8_t count, unsure;
    if (!bytes_take_u8(&from, &count) || count == 0 || count > TABLE_PARTITIONS_MAX)
        return false;
    for (; to->partition_count < count; to->partition_count++) {
        struct partition_holding *holding = &to->holdings[to->partition_count];
        if (!bytes_take_u8(&from, &unsure) || !vv_decode(&from, &holding->least) ||
            !vv_decode(&from, &holding->most))
            return false;
        holding->unsure = unsure != 0;
    }
    if (!item_page_check(from, after))
        return false;
    from = to->rows = bytes_make(from.at + 1, from.len - 1);
    for (struct item_page_row row; item_page_take(&from, &row);)
        if (row.place.len < KEYSPACE_ROW_KEY_MIN)
            return false;
    return true;
}

bool range_page_read(struct bytes from, struct bytes after, struct range_page *ret)
{
    ret->partition_count = 0;
    ret->rows = BYTES_NONE;
    return bytes_take(&from, TABLE_ID_LEN, &ret->id) && bytes_take_prefixed(&from, &ret->end) &&
           ret->end.len <= KEYSPACE_ROW_KEY_MAX &&
           (ret->end.len == 0 || bytes_compare(ret->end, after) > 0) &&
           bytes_take_varint(&from, &ret->items) && ret->items <= RANGE_ROWS_MAX &&
           bytes_take_be64(&from, &ret->digest) &&
           (from.len == 0 || read_listing(from, after, ret));
}
