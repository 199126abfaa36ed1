/* SPDX-License-Identifier: Apache-2.0 */
/* GET /tidemark/ranges?table=NAME, PUT /tidemark/range-split, and the key ranges in the status. A
 * split is answered when its cuts are durable. */

#include <inttypes.h>

#include "net/query.h"
#include "region/api/json/value_json.h"
#include "region/core/router.h"
#include "region/item/item_json.h"
#include "region/process/admin/admin.h"
#include "region/state/range_load.h"

enum { BODY_MAX = 16 * 1024 };

static const char no_table[] = "there is no table of that name";

struct wording {
    const char *name, *text;
};

static const struct wording causes[] = {[CUT_COMMAND] = {"command", "by command"},
                                        [CUT_THROUGHPUT] = {"throughput", "for throughput"},
                                        [CUT_HEAT] = {"heat", "for heat"},
                                        [CUT_SIZE] = {"size", "for size"}};

static const struct wording reasons[] = {
    [UNSPLIT_ONE_ITEM] = {"one_item",
                          "most load was on one item, or on pages that begin at one key"},
    [UNSPLIT_ONE_COLLECTION] =
        {"local_index",
         "most sampled load was on one item collection, which a local index keeps whole"},
    [UNSPLIT_UNEVEN] = {"uneven",
                        "the last cut that was tried left one side under a fifth of the load"},
    [UNSPLIT_FULL] = {"limit", "the partition has all the ranges that it can have"},
    [UNSPLIT_METADATA] = {"metadata", "the metadata service was stopped"}};

static struct range_load load_of(const struct table_state *table, struct range_id id)
{
    const struct range_load *loads = table->partitions[id.partition].loads;
    return loads ? loads[id.ordinal] : (struct range_load){0};
}

void admin_write_range_status(const struct table *table, struct buf *to)
{
    const struct table_state *state = table_of(table);
    uint32_t split[array_len(causes)] = {0}, unsplit[array_len(reasons)] = {0};
    struct buf text cleanup(buf_deinit) = {0};
    struct range_id id = {0};
    do {
        if (id.ordinal > 0)
            split[state->partitions[id.partition].cuts->at[id.ordinal].cause]++;
        unsplit[load_of(state, id).unsplit]++;
    } while (range_next(state, &id));
    for (size_t i = 0; i < array_len(causes); i++)
        if (split[i] > 0)
            buf_printf(&text, "; %u %s split %s", split[i],
                       split[i] == 1 ? "range was" : "ranges were", causes[i].text);
    for (size_t i = UNSPLIT_NONE + 1; i < array_len(reasons); i++)
        if (unsplit[i] > 0)
            buf_printf(&text, "; %u hot %s not split, because %s", unsplit[i],
                       unsplit[i] == 1 ? "range was" : "ranges were", reasons[i].text);
    buf_printf(to, ",\"ranges\":%u", range_count(state));
    if (text.len > 0)
        buf_printf(to, ",\"splits\":\"%s\"", buf_text(&text) + strlen("; "));
}

/* ---- The list ---- */

/* A cut that a Query gave may end within a sort key. If that is no value, it is left out. */
static void write_cut(const struct table *table, const struct cut *cut, struct buf *to)
{
    struct key_schema schema = table->schema->key;
    struct buf item cleanup(buf_deinit) = {0};
    struct bytes sort = buf_view(&cut->key);
    schema.has_range = schema.has_range && key_take_hash(&sort, &item) && sort.len > 0 &&
                       key_to_item(&schema, buf_view(&cut->key), &item);
    buf_reset(&item);
    buf_printf(to, ",\"cause\":\"%s\"", causes[cut->cause].name);
    if (!key_to_item(&schema, buf_view(&cut->key), &item))
        return;
    buf_append_text(to, ",\"key\":");
    item_write_json(to, buf_view(&item));
}

static void write_range(const struct region *core, const struct table *table, struct range_id id,
                        struct buf *to)
{
    const struct partition *partition = &table_of(table)->partitions[id.partition];
    struct range_load load = load_of(table_of(table), id);
    buf_printf(to, "{\"id\":\"%u.%u\",\"hash\":\"%016" PRIx64 "\"", id.partition, id.ordinal,
               range_hashes(partition, range_count_in(partition), id.ordinal).first);
    uint32_t leader = region_range_leader(core, table, id.partition, id.ordinal);
    if (leader < ZONE_COUNT)
        buf_printf(to, ",\"leader\":\"%s\"", zone_name(leader));
    if (id.ordinal > 0)
        write_cut(table, &partition->cuts->at[id.ordinal], to);
    if (core->config.capacity_ranges && !load.unmeasured)
        buf_printf(to, ",\"read_units\":%" PRIu64 ",\"write_units\":%" PRIu64, load.units[0],
                   load.units[1]);
    if (load.unsplit != UNSPLIT_NONE)
        buf_printf(to, ",\"unsplit\":\"%s\",\"why\":\"%s\"", reasons[load.unsplit].name,
                   reasons[load.unsplit].text);
    buf_append_u8(to, '}');
}

static void list_ranges(const struct region *core, struct exchange *exchange)
{
    const struct table *table =
        region_table_find(core, query_value(exchange_request(exchange)->path, "table"));
    struct buf body cleanup(buf_deinit) = {0};
    struct range_id id = {0};
    if (!table) {
        admin_respond_error(exchange, 404, no_table);
        return;
    }
    do {
        buf_append_text(&body, body.len > 0 ? "," : "{\"ranges\":[");
        write_range(core, table, id, &body);
    } while (range_next(table_of(table), &id));
    buf_append_text(&body, "]}\n");
    admin_respond(exchange, 200, "application/json", &body);
}

/* ---- Splits ---- */

static bool is_base64(const char *text)
{
    size_t digits =
        strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
    size_t padding = strspn(text + digits, "=");
    return text[digits + padding] == 0 && padding <= 2 && (digits + padding) % 4 == 0;
}

/* `text` is the value, or the key as `tidemark keys` prints it. */
static bool write_key(const struct table *table, const char *text, struct buf *to)
{
    enum value_type type = table->schema->key.hash_type;
    struct arena arena cleanup(arena_deinit) = {0};
    const char *tag = type == VALUE_S ? "S" : type == VALUE_N ? "N" : "B";
    json_t *printed cleanup(json_release) = json_loads(text, 0, NULL);
    (void)json_unpack(printed, "{s:{s:s}}", table->schema->key.hash_name, tag, &text);
    json_t *json cleanup(json_release) = json_pack("{s:s}", tag, text);
    struct value value;
    if (*text == 0 || (type == VALUE_B && !is_base64(text)) ||
        value_from_json(&arena, json, &value) || value.payload.len > ITEM_PARTITION_KEY_MAX)
        return false;
    key_write_hash(to, value);
    return true;
}

static struct admin_refusal begin_split(struct admin *admin, struct exchange *exchange)
{
    struct bytes body = exchange_request(exchange)->body;
    json_t *root cleanup(json_release) =
        json_loadb((const char *)body.at, body.len, JSON_REJECT_DUPLICATES, NULL);
    struct buf key cleanup(buf_deinit) = {0};
    const char *name, *text = NULL;
    if (json_unpack(root, "{s:s, s?s !}", "table", &name, "key", &text) != 0)
        return (struct admin_refusal){400, "expected a JSON object with the name of a table as "
                                           "`table`, and perhaps a text as `key`"};
    const struct table *table = region_table_find(driver_core(admin->driver), bytes_text(name));
    if (!table)
        return (struct admin_refusal){404, no_table};
    if (text && !write_key(table, text, &key))
        return (struct admin_refusal){400, "expected a value of the table's partition key as "
                                           "`key`: a text, a number or base64, of 1 to 2048 bytes"};
    if (region_stopped(driver_core(admin->driver)) & ZONES_METADATA)
        return (struct admin_refusal){409, "no range splits while the metadata service is stopped"};
    if (admin->splits.count == ADMIN_ORDERS_MAX)
        return (struct admin_refusal){503, "too many splits are waiting for the disk"};
    struct admin_split *split = admin->splits.at;
    while (split->exchange)
        split++;
    *split = (struct admin_split){exchange, {.table = table->number}};
    admin->splits.count++;
    driver_push(
        admin->driver,
        &(struct region_input){.kind = REGION_CUT, .bytes = buf_view(&key), .cut = &split->order},
        0);
    return (struct admin_refusal){0};
}

bool admin_handle_ranges(struct admin *admin, struct exchange *exchange, struct bytes path)
{
    bool put = bytes_is(exchange_request(exchange)->method, "PUT");
    struct admin_refusal refusal = {0};
    if (!bytes_is(path, put ? "/tidemark/range-split" : "/tidemark/ranges") ||
        (!put && !bytes_is(exchange_request(exchange)->method, "GET")))
        return false;
    if (!admin->ready)
        refusal = (struct admin_refusal){503, "the Region is starting"};
    else if (!put)
        list_ranges(driver_core(admin->driver), exchange);
    else if (admin_guard(exchange, BODY_MAX))
        refusal = begin_split(admin, exchange);
    if (refusal.text)
        admin_respond_error(exchange, refusal.status, refusal.text);
    return true;
}

void admin_ranges_after_round(struct admin *admin)
{
    static const struct admin_refusal refusals[] = {
        [CUT_NO_TABLE] = {404, no_table},
        [CUT_DISK_FULL] = {409, "the disk is full, so no range was split"},
    };
    for (uint32_t i = 0; admin->splits.count > 0 && i < ADMIN_ORDERS_MAX; i++) {
        struct admin_split *split = &admin->splits.at[i];
        enum cut_outcome outcome = split->order.outcome;
        if (!split->exchange || outcome == CUT_PENDING)
            continue;
        struct buf body cleanup(buf_deinit) = {0};
        buf_printf(&body, "{\"split\":%u", split->order.made);
        if (split->order.existed)
            buf_append_text(&body, ",\"why\":\"the cut exists\"");
        else if (split->order.made == 0)
            buf_printf(&body, ",\"why\":\"the limit of %d ranges in a partition is reached\"",
                       RANGES_MAX);
        buf_append_text(&body, "}\n");
        admin->splits.count--;
        if (outcome == CUT_DONE)
            admin_respond(steal(&split->exchange), 200, "application/json", &body);
        else
            admin_respond_error(steal(&split->exchange), refusals[outcome].status,
                                refusals[outcome].text);
    }
}

void admin_ranges_abort(struct admin *admin)
{
    for (uint32_t i = 0; i < ADMIN_ORDERS_MAX; i++)
        if (admin->splits.at[i].exchange)
            exchange_abort(steal(&admin->splits.at[i].exchange));
    admin->splits.count = 0;
}
