/* SPDX-License-Identifier: Apache-2.0 */
/* PUT /tidemark/look: the rows of some keys, as region/api/harness/item_page.h describes them. */

#include "conflict/base/alloc.h"
#include "net/query.h"
#include "region/api/harness/item_page.h"
#include "region/core/holding.h"
#include "region/item/key.h"
#include "region/process/admin/admin.h"
#include "region/store/keyspace.h"

enum { ANSWER_BYTES_FULL = 4 << 20 };

/* The members `applied` and `behind` of each partition's rows. */
static void describe_groups(const struct admin *admin, const struct table *table,
                            struct item_look_row ret[TABLE_PARTITIONS_MAX])
{
    const struct region *core = driver_core(admin->driver);
    for (uint32_t i = 0; i < region_group_count(core); i++) {
        const struct region_group group = region_group_at(core, i);
        if (group.table != table)
            continue;
        ret[group.partition].applied = group.applied;
        ret[group.partition].behind =
            group.applied < group.last ||
            holding_of_partition(table, admin->config->core.region, group.partition).unsure;
    }
}

static bool read_row(struct store *store, const struct table *table, struct bytes place,
                     bool wants_item, struct item_look_row *to)
{
    struct buf key cleanup(buf_deinit) = {0};
    const struct store_read read = {.begin = keyspace_item(&key, table->number, place)};
    struct store_rows rows = {0};
    struct record record;
    if (store->ops->read(store, &read, &rows) != STORE_OK ||
        (rows.count > 0 && !record_decode_body(rows.at[0].value, &record)))
        return false;
    if (rows.count > 0) {
        to->version = record.version;
        vv_copy(&record.dep, &to->seen);
        to->deleted = record_is_tombstone(&record);
        to->item = wants_item ? record.item : BYTES_NONE;
    }
    return true;
}

struct admin_refusal admin_write_look(const struct admin *admin, struct store *store,
                                      const struct http_request *request, struct buf *to)
{
    const struct table *table = admin_find_table(admin, query_value(request->path, "table"));
    struct item_look_row groups[TABLE_PARTITIONS_MAX] = {0};
    struct bytes rest = request->body, place;
    uint8_t wants_item;
    if (!table || (table->status != TABLE_ACTIVE && table->status != TABLE_UPDATING))
        return (struct admin_refusal){404, "table: expected a table that this Region serves"};
    describe_groups(admin, table, groups);
    for (uint32_t count = 0; rest.len > 0 && to->len < ANSWER_BYTES_FULL; count++) {
        if (count == ITEM_LOOK_KEYS_MAX || !bytes_take_u8(&rest, &wants_item) ||
            !bytes_take_prefixed(&rest, &place) || place.len < KEYSPACE_ROW_KEY_MIN ||
            place.len > KEYSPACE_ROW_KEY_MAX)
            return (struct admin_refusal){400, "expected up to 1000 keys"};
        struct item_look_row row = groups[key_partition(place, table->partition_count)];
        if (!read_row(store, table, place, wants_item, &row))
            return (struct admin_refusal){500, "a row of the table cannot be read"};
        item_look_write(&row, to);
    }
    return (struct admin_refusal){0};
}
