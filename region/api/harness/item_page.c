/* SPDX-License-Identifier: Apache-2.0 */
#include "region/api/harness/item_page.h"

#include "region/item/schema.h"
#include "region/store/keyspace.h"

void item_page_write(const struct item_page_row *row, struct buf *to)
{
    buf_append_prefixed(to, row->place);
    buf_append_prefixed(to, row->key);
    version_encode(row->version, to);
    buf_append_u8(to, row->deleted);
    buf_append_be64(to, row->digest);
    buf_append_varint(to, row->expiry_s + 1);
}

bool item_page_take(struct bytes *from, struct item_page_row *ret)
{
    struct item_page_row row;
    uint8_t deleted;
    if (!bytes_take_prefixed(from, &row.place) || !bytes_take_prefixed(from, &row.key) ||
        !version_decode(from, &row.version) || !bytes_take_u8(from, &deleted) || deleted > 1 ||
        !bytes_take_be64(from, &row.digest) || !bytes_take_varint(from, &row.expiry_s))
        return false;
    row.deleted = deleted;
    row.expiry_s--;
    *ret = row;
    return true;
}

static bool is_key(struct bytes item)
{
    struct attribute attribute;
    uint32_t count = 0;
    if (!item_check(item))
        return false;
    for (struct bytes rest = item_attributes(item); attribute_take(&rest, &attribute); count++) {
        enum value_type type = attribute.value.type;
        struct bytes name = attribute.name;
        if ((type != VALUE_S && type != VALUE_N && type != VALUE_B) || name.len == 0 ||
            name.len > TABLE_KEY_NAME_MAX || memchr(name.at, 0, name.len) != NULL)
            return false;
    }
    return count == 1 || count == 2;
}

bool item_page_check(struct bytes page, struct bytes after)
{
    uint8_t flags;
    if (!bytes_take_u8(&page, &flags) || flags > ITEM_PAGE_FLAGS ||
        (flags & ITEM_PAGE_MORE && page.len == 0))
        return false;
    for (struct item_page_row row; page.len > 0; after = row.place)
        if (!item_page_take(&page, &row) || row.place.len > KEYSPACE_ROW_KEY_MAX ||
            bytes_compare(row.place, after) <= 0 || version_is_none(row.version) ||
            !is_key(row.key))
            return false;
    return true;
}

enum { LOOK_FOUND = 1, LOOK_DELETED = 2, LOOK_BEHIND = 4, LOOK_FLAGS = 7 };

void item_look_write(const struct item_look_row *row, struct buf *to)
{
    bool found = !version_is_none(row->version);
    buf_append_u8(to, (uint8_t)((found ? LOOK_FOUND : 0) | (row->deleted ? LOOK_DELETED : 0) |
                                (row->behind ? LOOK_BEHIND : 0)));
    buf_append_varint(to, row->applied);
    if (found) {
        version_encode(row->version, to);
        vv_encode(&row->seen, to);
    }
    buf_append_prefixed(to, row->item);
}

bool item_look_take(struct bytes *from, struct item_look_row *ret)
{
    struct item_look_row row = {0};
    uint8_t flags;
    if (!bytes_take_u8(from, &flags) || flags > LOOK_FLAGS ||
        !bytes_take_varint(from, &row.applied) ||
        (flags & LOOK_FOUND && (!version_decode(from, &row.version) ||
                                version_is_none(row.version) || !vv_decode(from, &row.seen))) ||
        !bytes_take_prefixed(from, &row.item) || (row.item.len > 0 && !item_check(row.item)))
        return false;
    row.deleted = flags & LOOK_DELETED;
    row.behind = flags & LOOK_BEHIND;
    *ret = row;
    return true;
}
