/* SPDX-License-Identifier: Apache-2.0 */
/* The routes that list rows of the store, page by page: the lost-write ledger, and the items of a
 * table. A page's token is the key of its last row in hexadecimal. */

#include "region/process/admin/admin.h"

#include <inttypes.h>

#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"
#include "conflict/base/hex.h"
#include "conflict/region_id.h"
#include "conflict/version_text.h"
#include "region/api/harness/item_page.h"
#include "region/api/harness/range_page.h"
#include "region/item/expiry.h"
#include "region/item/item_json.h"
#include "region/item/key.h"
#include "region/store/keyspace.h"
#include "region/store/ledger_store.h"

/* Rows hold whole items, so a page is bounded in bytes too. */
enum { ROWS_BYTES_MAX = 4 * 1024 * 1024, TOKEN_LEN_MAX = 2 * KEYSPACE_ROW_KEY_MAX };

/* ---- Tokens, versions and keys ---- */

static bool read_hex(struct bytes from, struct buf *to)
{
    if (from.len > TOKEN_LEN_MAX || !hex_decode(from, buf_reserve(to, from.len / 2)))
        return false;
    to->len += from.len / 2;
    return true;
}

static void write_hex_or_null(struct buf *to, struct bytes bytes)
{
    if (bytes.len == 0) {
        buf_append_text(to, "null");
        return;
    }
    buf_append_u8(to, '"');
    hex_encode(bytes, to);
    buf_append_u8(to, '"');
}

/* `order` holds the whole version, the log's epoch included, and sorts as versions do. */
static void write_version(struct buf *to, struct version version)
{
    char text[VERSION_TEXT_MAX];
    int len = (int)version_print(version, text);
    buf_printf(to, "\"version\":\"%.*s\",\"order\":\"", len, text);
    struct buf order cleanup(buf_deinit);
    buf_init(&order);
    version_encode(version, &order);
    hex_encode(buf_view(&order), to);
    buf_append_u8(to, '"');
}

/* `seen` is the encoded vector of what the writer had seen. */
static void write_descent(struct buf *to, const struct record *record)
{
    struct buf seen cleanup(buf_deinit) = {0};
    vv_encode(&record->dep, &seen);
    write_version(to, record->version);
    buf_append_text(to, ",\"seen\":");
    write_hex_or_null(to, buf_view(&seen));
}

static void write_image(struct buf *to, const struct record *record)
{
    buf_append_text(to, ",\"item\":");
    if (record_is_tombstone(record))
        buf_append_text(to, "null");
    else
        item_write_json(to, record->item);
    if (record->kind == RECORD_TTL_DELETE)
        buf_append_text(to, ",\"expired\":true");
}

static void write_side(struct buf *to, const struct record *record)
{
    buf_printf(to, "{\"region\":\"%s\",", region_id_name(record->version.origin));
    write_descent(to, record);
    write_image(to, record);
    buf_append_u8(to, '}');
}

static void write_key_attribute(struct buf *to, const char *name, enum value_type type,
                                struct bytes payload)
{
    struct buf bytes cleanup(buf_deinit);
    buf_init(&bytes);
    value_write(&bytes, type, payload);
    struct bytes rest = buf_view(&bytes);
    struct value value;
    json_write_string(to, bytes_text(name));
    buf_append_u8(to, ':');
    if (value_take_checked(&rest, &value))
        value_write_json(to, value);
    else
        buf_append_text(to, "null");
}

/* The key's attributes; null when their names are not known. */
static void write_key(struct buf *to, const struct key_schema *schema, struct bytes key)
{
    struct buf hash cleanup(buf_deinit);
    buf_init(&hash);
    if (!schema || !key_take_hash(&key, &hash)) {
        buf_append_text(to, "null");
        return;
    }
    buf_append_u8(to, '{');
    write_key_attribute(to, schema->hash_name, schema->hash_type, buf_view(&hash));
    if (schema->has_range) {
        buf_append_u8(to, ',');
        write_key_attribute(to, schema->range_name, schema->range_type, key);
    }
    buf_append_u8(to, '}');
}

/* Ends a page; the last one has an empty token. */
static void write_next(struct buf *to, struct bytes token)
{
    buf_append_text(to, "],\"next\":");
    write_hex_or_null(to, token);
    buf_append_text(to, "}\n");
}

void admin_write_lost(const struct table *table, const struct record *record, struct buf *to)
{
    buf_append_text(to, "{\"table\":");
    json_write_string(to, bytes_text(table->name));
    buf_append_text(to, ",\"key\":");
    write_key(to, &table->schema->key, record->key);
    buf_printf(to, ",\"region\":\"%s\",\"at_ms\":%" PRIu64 ",",
               region_id_name(record->version.origin), hlc_ms(record->version.hlc));
    write_version(to, record->version);
    write_image(to, record);
    buf_append_text(to, "}\n");
}

/* ---- Conflicts ---- */

/* The version that the row's item has here now, or null. */
static void write_current(struct store *store, const struct ledger_row *row, struct buf *to)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct store_rows rows = {0};
    struct record record;
    if (row->table && row->table->mode != TABLE_STRONG) {
        const struct store_read read = {
            .begin = keyspace_item(&key, row->table->number, row->entry.key)};
        if (store->ops->read(store, &read, &rows) != STORE_OK)
            rows.count = 0;
    }
    if (rows.count == 0 || !record_decode_body(rows.at[0].value, &record)) {
        buf_append_text(to, "null");
        return;
    }
    buf_append_u8(to, '{');
    write_descent(to, &record);
    buf_append_u8(to, '}');
}

static void write_conflict(struct store *store, const struct ledger_row *row, uint16_t detected_in,
                           struct buf *to)
{
    const struct ledger_entry *entry = &row->entry;
    buf_append_text(to, "{\"table\":");
    json_write_string(to, row->table_name);
    buf_append_text(to, ",\"id\":");
    write_hex_or_null(to, row->group_id);
    buf_append_text(to, ",\"key\":");
    write_key(to, row->key_known ? &row->key : NULL, entry->key);
    buf_printf(to,
               ",\"kind\":\"%s\",\"detected_in\":\"%s\",\"detected_at_ms\":%" PRIu64
               ",\"clock_suspect\":%s,\"winner\":",
               entry->relation == RESOLVE_LATE ? "late" : "concurrent", region_id_name(detected_in),
               entry->detected_wall_ms, admin_boolean(entry->clock_suspect));
    write_side(to, &entry->winner);
    buf_append_text(to, ",\"loser\":");
    write_side(to, &entry->loser);
    buf_append_text(to, ",\"current\":");
    write_current(store, row, to);
    buf_append_u8(to, '}');
}

static bool write_conflicts(const struct admin *admin, struct store *store,
                            struct ledger_query query, struct buf *to)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct ledger_page page;
    query.region = admin->config->core.region;
    if (!ledger_list(store, &query, &arena, &page))
        return false;
    buf_append_text(to, "{\"conflicts\":[");
    const char *comma = "";
    for (uint32_t i = 0; i < page.count; i++) {
        struct ledger_row row;
        if (!region_ledger_row(driver_core(admin->driver), page.at[i].value, &row)) {
            log_line(admin->log, TRACE_WARN, "a row of the ledger cannot be read and is left out");
            continue;
        }
        buf_append_text(to, comma);
        write_conflict(store, &row, page.at[i].origin, to);
        comma = ",";
    }
    write_next(to, page.next);
    return true;
}

bool admin_write_conflicts(const struct admin *admin, struct store *store, enum ledger_kind kind,
                           struct bytes after, uint32_t limit, struct buf *to)
{
    struct buf token cleanup(buf_deinit) = {0};
    return read_hex(after, &token) &&
           write_conflicts(
               admin, store,
               (struct ledger_query){.kind = kind, .after = buf_view(&token), .rows_max = limit},
               to);
}

bool admin_write_newest_conflicts(const struct admin *admin, struct store *store, uint32_t limit,
                                  struct buf *to)
{
    return write_conflicts(
        admin, store, (struct ledger_query){.kind = LEDGER_LOST, .rows_max = limit, .newest = true},
        to);
}

/* ---- Items ---- */

const struct table *admin_find_table(const struct admin *admin, struct bytes id_or_name)
{
    const struct region *core = driver_core(admin->driver);
    struct buf id cleanup(buf_deinit) = {0};
    bool is_id = read_hex(id_or_name, &id) && id.len == TABLE_ID_LEN;
    for (uint32_t i = 0; is_id && i < region_table_count(core); i++)
        if (memcmp(region_table_at(core, i)->group_id, id.at, TABLE_ID_LEN) == 0)
            return region_table_at(core, i);
    return region_table_find(core, id_or_name);
}

/* Fills all but the key. */
static bool read_item(const struct table *table, const struct store_row *row,
                      struct item_page_row *ret)
{
    struct bytes place = row->key, prefix;
    struct record record;
    if (!bytes_take(&place, KEYSPACE_ITEM_PREFIX, &prefix) || place.len < KEYSPACE_ROW_KEY_MIN ||
        !record_decode_body(row->value, &record))
        return false;
    *ret = (struct item_page_row){.place = place,
                                  .version = record.version,
                                  .deleted = record_is_tombstone(&record),
                                  .digest = XXH3_64bits(record.item.at, record.item.len)};
    if (ret->deleted || !expiry_second(table->schema, record.item, &ret->expiry_s))
        ret->expiry_s = UINT64_MAX;
    return true;
}

static bool write_items(const struct table *table, const struct store_rows *rows, struct buf *to)
{
    struct item_page_row item = {0};
    buf_append_text(to, "{\"items\":[");
    for (uint32_t i = 0; i < rows->count; i++) {
        if (!read_item(table, &rows->at[i], &item))
            return false;
        buf_append_text(to, i > 0 ? ",{\"key\":" : "{\"key\":");
        write_key(to, &table->schema->key, item.place);
        buf_printf(to, ",\"partition\":%u,", key_partition(item.place, table->partition_count));
        write_version(to, item.version);
        if (item.deleted)
            buf_append_text(to, ",\"digest\":null}");
        else
            buf_printf(to, ",\"digest\":\"%016" PRIx64 "\"}", item.digest);
    }
    write_next(to, rows->more ? item.place : BYTES_NONE);
    return true;
}

static void pack_attribute(const char *name, enum value_type type, struct bytes payload,
                           struct buf *to)
{
    buf_append_prefixed(to, bytes_text(name));
    value_write(to, type, payload);
}

/* Replaces `to` by an item of the key attributes, which are in the order of their names. */
static bool pack_key(const struct key_schema *schema, struct bytes place, struct buf *scratch,
                     struct buf *to)
{
    buf_reset(scratch);
    if (!key_take_hash(&place, scratch))
        return false;
    int range_order = schema->has_range ? strcmp(schema->range_name, schema->hash_name) : 0;
    buf_reset(to);
    item_begin(to);
    if (range_order < 0)
        pack_attribute(schema->range_name, schema->range_type, place, to);
    pack_attribute(schema->hash_name, schema->hash_type, buf_view(scratch), to);
    if (range_order > 0)
        pack_attribute(schema->range_name, schema->range_type, place, to);
    return true;
}

static bool pack_items(const struct table *table, const struct store_rows *rows, struct buf *to)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct buf scratch cleanup(buf_deinit) = {0};
    bool serving = table->status == TABLE_ACTIVE || table->status == TABLE_UPDATING;
    buf_append_u8(to, (uint8_t)((rows->more && rows->count > 0 ? ITEM_PAGE_MORE : 0) |
                                (serving ? ITEM_PAGE_SERVING : 0)));
    for (uint32_t i = 0; i < rows->count; i++) {
        struct item_page_row item;
        if (!read_item(table, &rows->at[i], &item) ||
            !pack_key(&table->schema->key, item.place, &scratch, &key))
            return false;
        item.key = buf_view(&key);
        item_page_write(&item, to);
    }
    return true;
}

/* Reads the rows after a token, up to the place `last`; empty: to the table's end. */
static enum admin_page read_rows(const struct admin *admin, const struct table *table,
                                 struct bytes after, struct bytes last, struct store_read read,
                                 struct store_rows *ret)
{
    struct buf begin cleanup(buf_deinit) = {0};
    struct buf end cleanup(buf_deinit) = {0};
    (void)key_prefix_end(keyspace_item(&begin, table->number, BYTES_NONE), &end);
    if (!read_hex(after, &begin))
        return ADMIN_PAGE_BAD_TOKEN;
    buf_append_u8(&begin, 0); /* the next key there can be */
    if (last.len > 0) {
        keyspace_item(&end, table->number, last);
        buf_append_u8(&end, 0);
    }
    read.range = true;
    read.begin = buf_view(&begin);
    read.end = buf_view(&end);
    if (bytes_compare(read.begin, read.end) >= 0)
        return ADMIN_PAGE_BAD_TOKEN;
    return admin->store->ops->read(admin->store, &read, ret) == STORE_OK ? ADMIN_PAGE_OK
                                                                         : ADMIN_PAGE_DAMAGED;
}

enum admin_page admin_write_items(const struct admin *admin, const struct table *table,
                                  struct bytes after, uint32_t limit, bool packed, struct buf *to)
{
    const struct store_read limits = {.rows_max = limit, .bytes_max = ROWS_BYTES_MAX};
    struct store_rows rows = {0};
    enum admin_page outcome = read_rows(admin, table, after, BYTES_NONE, limits, &rows);
    if (outcome != ADMIN_PAGE_OK)
        return outcome;
    bool whole = packed ? pack_items(table, &rows, to) : write_items(table, &rows, to);
    return whole ? ADMIN_PAGE_OK : ADMIN_PAGE_DAMAGED;
}

/* ---- Ranges of items ---- */

static bool hash_rows(const struct table *table, const struct store_rows *rows,
                      struct range_page *to)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        struct item_page_row item;
        if (!read_item(table, &rows->at[i], &item))
            return false;
        if (rows->more)
            to->end = item.place;
        if (item.deleted)
            continue;
        to->items++;
        to->digest += XXH3_64bits_withSeed(item.place.at, item.place.len, item.digest);
    }
    return true;
}

enum admin_page admin_write_range(const struct admin *admin, const struct table *table,
                                  struct bytes after, struct bytes until, bool listed,
                                  struct buf *to)
{
    /* A range that is chosen here leaves the other Region room for more rows in it. */
    uint32_t divisor = until.at == NULL ? 2 : 1;
    const struct store_read limits = {.rows_max = RANGE_ROWS_MAX / divisor,
                                      .bytes_max = RANGE_BYTES_MAX / divisor};
    struct buf last cleanup(buf_deinit) = {0};
    struct store_rows rows = {0};
    if (!read_hex(until, &last))
        return ADMIN_PAGE_BAD_TOKEN;
    enum admin_page outcome = read_rows(admin, table, after, buf_view(&last), limits, &rows);
    if (outcome != ADMIN_PAGE_OK)
        return outcome;
    struct range_page page = {.id = bytes_make(table->group_id, TABLE_ID_LEN),
                              .end = buf_view(&last),
                              .partition_count = listed ? table->partition_count : 0};
    if (!hash_rows(table, &rows, &page))
        return ADMIN_PAGE_DAMAGED;
    for (uint32_t i = 0; i < page.partition_count; i++)
        page.holdings[i] = holding_of_partition(table, admin->config->core.region, i);
    range_page_write(&page, to);
    return !listed || pack_items(table, &rows, to) ? ADMIN_PAGE_OK : ADMIN_PAGE_DAMAGED;
}
