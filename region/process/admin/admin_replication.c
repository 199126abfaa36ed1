/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes by which the harness steers replication. PUT /tidemark/replication-hold
 * keeps writes of this Region from its peers. PUT /tidemark/replication-wait answers when reads
 * here show some writes. Both take a list of writes, and pass over tables that the Region lacks.
 * PUT /tidemark/replication-lag replaces the rules of region/table/lag_rule.h.
 * PUT /tidemark/replication-rows gives the log's rows of some writes, and a peer's
 * PUT /tidemark/replication-early applies them ahead of that log. */

#include <jansson.h>

#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/json/json.h"
#include "region/core/replication.h"
#include "region/process/admin/admin.h"
#include "region/store/keyspace.h"
#include "region/table/lag_rule.h"
#include "replicator/schedule.h"

enum { BODY_MAX = 256 * 1024, EARLY_BODY_MAX = 16 * 1024 * 1024, WRITES_MAX = 512 };

static const char LIST_EXPECTED[] = "expected a JSON object with up to 512 `writes`, each with "
                                    "`table`, `partition`, `origin`, `epoch` and `number`";

struct named_write {
    char table[TABLE_NAME_MAX + 1];
    uint32_t partition;
    struct version version; /* without its time */
};

struct write_list {
    struct exchange *exchange;
    bool later;
    uint32_t count;
    uint64_t early_id; /* the REGION_EARLY to wait for; 0: none */
    struct named_write at[];
};

static bool read_write(json_t *json, struct named_write *ret)
{
    const char *table, *origin;
    json_int_t partition, epoch, number;
    if (json_unpack(json, "{s:s, s:I, s:s, s:I, s:I !}", "table", &table, "partition", &partition,
                    "origin", &origin, "epoch", &epoch, "number", &number) != 0 ||
        strlen(table) > TABLE_NAME_MAX || (uint64_t)partition >= TABLE_PARTITIONS_MAX ||
        (uint64_t)epoch > VERSION_EPOCH_MAX || number < 1 || version_epoch((uint64_t)number) != 0)
        return false;
    memcpy(ret->table, table, strlen(table) + 1);
    ret->partition = (uint32_t)partition;
    ret->version = (struct version){.origin = region_id_find(bytes_text(origin)),
                                    .seq = version_epoch_base((uint64_t)epoch) + (uint64_t)number};
    return ret->version.origin != REGION_ID_NONE;
}

/* The caller frees the list. NULL: the body is malformed. */
static struct write_list *read_list(struct exchange *exchange, struct bytes body)
{
    json_t *root = json_loadb((const char *)body.at, body.len, JSON_REJECT_DUPLICATES, NULL);
    json_t *writes = NULL;
    int later = false;
    bool good = json_unpack(root, "{s:o, s?b !}", "writes", &writes, "later", &later) == 0 &&
                json_is_array(writes) && json_array_size(writes) <= WRITES_MAX;
    uint32_t count = good ? (uint32_t)json_array_size(writes) : 0;
    struct write_list *list = xmalloc(sizeof(*list) + count * sizeof(list->at[0]));
    *list = (struct write_list){exchange, later != 0, count, 0};
    for (uint32_t i = 0; good && i < count; i++)
        good = read_write(json_array_get(writes, i), &list->at[i]);
    json_decref(root);
    if (!good)
        free(steal(&list));
    return list;
}

static void answer(struct exchange *exchange)
{
    struct buf body cleanup(buf_deinit) = {0};
    buf_append_text(&body, "{}\n");
    admin_respond(exchange, 200, "application/json", &body);
}

/* ---- The hold ---- */

static void hold_table(const struct table *table, const struct write_list *list)
{
    uint64_t last[TABLE_PARTITIONS_MAX];
    for (uint32_t i = 0; i < TABLE_PARTITIONS_MAX; i++) {
        struct region_log log;
        bool ends_here = list->later && i < table->partition_count &&
                         region_log_at(table, table->region, i, &log);
        last[i] = ends_here ? log.given : WITHHOLD_NOTHING;
    }
    for (const struct named_write *write = list->at; write < list->at + list->count; write++)
        if (write->version.origin == table->region &&
            write->version.seq <= last[write->partition] && strcmp(write->table, table->name) == 0)
            last[write->partition] = write->version.seq - 1;
    for (uint32_t i = 0; i < table->partition_count; i++)
        replication_withhold(table, i, last[i]);
}

static void put_hold(const struct admin *admin, struct write_list *list)
{
    const struct region *core = driver_core(admin->driver);
    for (uint32_t i = 0; i < region_table_count(core); i++)
        hold_table(region_table_at(core, i), list);
    answer(list->exchange);
    free(list);
}

/* ---- Lag ---- */

static bool read_lag_rule(json_t *json, struct buf *rules)
{
    const char *table = "", *to = NULL;
    json_int_t lag_ms = 0, extra_ms = 0;
    if (json_unpack(json, "{s?s, s?s, s?I, s?I !}", "table", &table, "to", &to, "lag_ms", &lag_ms,
                    "extra_ms", &extra_ms) != 0 ||
        strlen(table) > TABLE_NAME_MAX || (uint64_t)lag_ms > SCHEDULE_MS_MAX ||
        (uint64_t)extra_ms > SCHEDULE_MS_MAX)
        return false;
    struct lag_rule rule = {(uint32_t)lag_ms, (uint32_t)extra_ms,
                            .to = to ? region_id_find(bytes_text(to)) : REGION_ID_NONE};
    memcpy(rule.table, table, strlen(table) + 1);
    buf_append(rules, &rule, sizeof(rule));
    return !to || rule.to != REGION_ID_NONE;
}

bool admin_read_lag(struct bytes text, struct buf *to)
{
    json_t *rules cleanup(json_release) = json_loadb((const char *)text.at, text.len, 0, NULL);
    bool good = json_is_array(rules) && json_array_size(rules) <= LAG_RULES_MAX;
    for (size_t i = 0; good && i < json_array_size(rules); i++)
        good = read_lag_rule(json_array_get(rules, i), to);
    return good;
}

/* Responds with the eventual tables, as evidence that a rule for one table had an effect. */
void admin_put_lag(struct admin *admin, struct exchange *exchange)
{
    struct buf rules cleanup(buf_deinit) = {0}, body cleanup(buf_deinit) = {0};
    const struct region *core = driver_core(admin->driver);
    if (!admin_guard(exchange, BODY_MAX))
        return;
    if (!admin_read_lag(exchange_request(exchange)->body, &rules)) {
        admin_respond_error(exchange, 400,
                            "expected up to 128 rules with `to`, `table`, `lag_ms` and `extra_ms`");
        return;
    }
    driver_push(admin->driver,
                &(struct region_input){.kind = REGION_LAG, .bytes = buf_view(&rules)}, 0);
    buf_append_text(&body, "{\"tables\":{");
    for (uint32_t i = 0, count = 0; i < region_table_count(core); i++)
        if (region_table_at(core, i)->mode == TABLE_EVENTUAL)
            buf_printf(&body, "%s\"%s\":true", count++ > 0 ? "," : "",
                       region_table_at(core, i)->name);
    buf_append_text(&body, "}}\n");
    admin_respond(exchange, 200, "application/json", &body);
}

/* ---- Writes ahead of their log ---- */

/* Appends a length-prefixed row for each write. It is empty if this Region's log lacks it. */
static struct admin_refusal write_rows(const struct admin *admin, struct store *store,
                                       const struct http_request *request, struct buf *to)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct write_list *list = read_list(NULL, request->body);
    if (!list)
        return (struct admin_refusal){400, LIST_EXPECTED};
    for (const struct named_write *write = list->at; write < list->at + list->count; write++) {
        const struct table *table =
            region_table_find(driver_core(admin->driver), bytes_text(write->table));
        const struct store_read read = {.begin =
                                            keyspace_log(&key, table ? table->number : 0,
                                                         write->partition, write->version.seq)};
        struct store_rows rows;
        bool found = table && write->version.origin == table->region && to->len < EARLY_BODY_MAX &&
                     store->ops->read(store, &read, &rows) == STORE_OK && rows.count > 0;
        buf_append_prefixed(to, found ? rows.at->value : BYTES_NONE);
    }
    free(list);
    return (struct admin_refusal){0};
}

/* Passes the rows to the core, and returns a list that waits for them. */
static struct write_list *push_early(struct admin *admin, struct exchange *exchange)
{
    struct write_list *list = xmalloc(sizeof(*list));
    *list = (struct write_list){exchange, .early_id = ++admin->waits.early_id};
    driver_push(admin->driver,
                &(struct region_input){.kind = REGION_EARLY,
                                       .id = list->early_id,
                                       .bytes = exchange_request(exchange)->body},
                0);
    return list;
}

/* ---- Waits ---- */

static bool is_due(const struct region *core, const struct write_list *list)
{
    for (const struct named_write *write = list->at; write < list->at + list->count; write++) {
        const struct table *table = region_table_find(core, bytes_text(write->table));
        if (table && write->partition < table->partition_count &&
            replication_is_due(table, write->partition, write->version))
            return true;
    }
    return list->early_id > 0 && !replication_has_early(core, list->early_id);
}

void admin_replication_after_round(struct admin *admin)
{
    struct admin_waits *waits = &admin->waits;
    for (uint32_t i = waits->count; i-- > 0;) {
        struct write_list *list = waits->at[i];
        if (!is_due(driver_core(admin->driver), list))
            answer(list->exchange);
        else if (exchange_abandoned(list->exchange))
            exchange_abort(list->exchange);
        else
            continue;
        free(list);
        waits->at[i] = waits->at[--waits->count];
    }
}

void admin_replication_abort(struct admin *admin)
{
    while (admin->waits.count > 0) {
        struct write_list *list = admin->waits.at[--admin->waits.count];
        exchange_abort(list->exchange);
        free(list);
    }
}

bool admin_handle_replication(struct admin *admin, struct exchange *exchange, struct bytes path)
{
    const struct http_request *request = exchange_request(exchange);
    bool early = bytes_is(path, "/tidemark/replication-early");
    bool reads = bytes_is(path, "/tidemark/replication-rows");
    bool waits = early || bytes_is(path, "/tidemark/replication-wait");
    if (!bytes_is(request->method, "PUT") ||
        (!waits && !reads && !bytes_is(path, "/tidemark/replication-hold")))
        return false;
    if (!admin_guard(exchange, early ? EARLY_BODY_MAX : BODY_MAX))
        return true;
    if (reads) {
        admin_page_begin(admin, exchange, write_rows);
        return true;
    }
    if (waits && admin->waits.count == ADMIN_WAITS_MAX) {
        admin_respond_error(exchange, 503, "too many requests are waiting for writes");
        return true;
    }
    struct write_list *list =
        early ? push_early(admin, exchange) : read_list(exchange, request->body);
    if (!list)
        admin_respond_error(exchange, 400, LIST_EXPECTED);
    else if (waits)
        admin->waits.at[admin->waits.count++] = list;
    else
        put_hold(admin, list);
    return true;
}
