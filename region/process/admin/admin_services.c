/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of the harness's KMS and Kinesis. PUT /tidemark/resources replaces the list of
 * region/table/resource.h. PUT /tidemark/destinations reads records, and changes nothing.
 * PUT /tidemark/skipped counts the changes that were too large for Kinesis. */

#include <inttypes.h>

#include "conflict/region_id.h"
#include "region/api/answer/respond.h"
#include "region/api/json/json.h"
#include "region/core/records.h"
#include "region/data/history.h"
#include "region/item/item_json.h"
#include "region/monitor/monitor.h"
#include "region/process/admin/admin.h"
#include "region/table/destination.h"
#include "region/table/kms.h"
#include "region/table/resource.h"

/* Each destination's part of a page fits one PutRecords. */
enum { PAGE_RECORDS_MAX = 250, PAGE_BYTES_FULL = 1 << 20, READ_BYTES_MAX = 256 * 1024 };
enum { SKIPPED_BYTES_MAX = 1024 };

/* ---- Resources ---- */

static bool read_resource(json_t *row, struct buf *list)
{
    json_int_t kind, state, lost_ms, end_ms;
    const char *name, *target;
    if (json_unpack(row, "[IssIII]", &kind, &name, &target, &state, &lost_ms, &end_ms) != 0 ||
        (kind | state | lost_ms | end_ms) < 0 || kind >= RESOURCE_KIND_COUNT ||
        state >= KEY_STATE_COUNT || strlen(name) > TABLE_NAME_MAX ||
        (kind == RESOURCE_ALIAS ? !kms_key_valid(target) : *target != 0))
        return false;
    struct resource resource = {.kind = (enum resource_kind)kind,
                                .state = (enum key_state)state,
                                .lost_ms = (uint64_t)lost_ms,
                                .end_ms = (uint64_t)end_ms,
                                .regions = (uint64_t)json_integer_value(json_array_get(row, 6))};
    memcpy(resource.name, name, strlen(name) + 1);
    memcpy(resource.target, target, strlen(target) + 1);
    buf_append(list, &resource, sizeof(resource));
    return true;
}

bool admin_read_resources(struct bytes text, struct buf *to)
{
    json_t *rows cleanup(json_release) = json_loadb((const char *)text.at, text.len, 0, NULL);
    bool good = json_is_array(rows) && json_array_size(rows) <= RESOURCES_MAX;
    for (size_t i = 0; good && i < json_array_size(rows); i++)
        good = read_resource(json_array_get(rows, i), to);
    return good;
}

/* Writes the evidence of replication.pause: the replicas that were paused until now, or will be. */
static void write_paused(const struct region *core, const struct buf *list, struct buf *to)
{
    for (uint32_t i = 0, count = 0; i < region_table_count(core); i++) {
        const struct table *table = region_table_at(core, i);
        const struct resource *pause = resource_find(list, RESOURCE_PAUSE, bytes_text(table->name));
        uint64_t regions = table->paused_regions | (pause ? pause->regions : 0);
        if (table->mode != TABLE_REGIONAL && (regions >> table->region & 1))
            buf_printf(to, "%s\"%s\":true", count++ > 0 ? "," : "", table->name);
    }
}

void admin_put_resources(struct admin *admin, struct exchange *exchange)
{
    struct buf list cleanup(buf_deinit) = {0}, answer cleanup(buf_deinit) = {0};
    if (!admin_guard(exchange, RESOURCES_BYTES_MAX))
        return;
    if (!admin_read_resources(exchange_request(exchange)->body, &list)) {
        admin_respond_error(exchange, 400,
                            "expected up to 1024 lists of kind, name, target, state and two times");
        return;
    }
    driver_push(admin->driver,
                &(struct region_input){.kind = REGION_RESOURCES, .bytes = buf_view(&list)}, 0);
    /* The evidence of kms.disable: the tables without a key until now, and those that it names. */
    const struct region *core = driver_core(admin->driver);
    buf_append_text(&answer, "{\"keyless\":{");
    for (uint32_t i = 0, count = 0; i < region_table_count(core); i++) {
        const struct table *table = region_table_at(core, i);
        if ((table->keyless_regions >> table->region & 1) ||
            resource_find(&list, RESOURCE_TABLE, bytes_text(table->name)))
            buf_printf(&answer, "%s\"%s\":true", count++ > 0 ? "," : "", table->name);
    }
    buf_append_text(&answer, "},\"paused\":{");
    write_paused(core, &list, &answer);
    struct bytes name = bytes_text(region_id_name(core->config.region));
    buf_printf(&answer, "},\"disabled\":%s}\n",
               admin_boolean(core->disabled || resource_find(&list, RESOURCE_REGION, name)));
    admin_respond(exchange, 200, "application/json", &answer);
}

/* ---- Records ---- */

struct reading {
    struct store *store;
    const struct destination *destination;
    struct buf *to;
    uint32_t share, count; /* the most records of one partition; those written */
    uint32_t oversized;    /* changes that were passed without a record */
    uint64_t left;
    bool gap;
};

/* Moves *passed over the records that it writes. False: the store cannot be read. */
static bool write_partition(struct reading *reading, const struct partition *partition,
                            uint64_t *passed)
{
    const struct destination *destination = reading->destination;
    const struct table *table = &partition->table->d.table;
    uint64_t last = destination_is_active(destination) ? partition->history_durable
                                                       : destination->end[partition->index];
    /* Records have been trimmed, a snapshot has skipped some, or the store has lost its end. */
    uint64_t trimmed = partition->meta.history_first - (partition->meta.history_first > 0);
    reading->gap |=
        *passed > last ||
        (*passed < last && (*passed < trimmed || *passed < partition->meta.history_aged));
    *passed = *passed < trimmed ? trimmed : *passed;
    *passed = *passed > last ? last : *passed;
    /* The read must not depend on `last`, which moves between the passes of admin_pages.c. */
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    const struct store_read read = {
        .range = true,
        .begin = keyspace_history(&begin, table->number, partition->index, *passed + 1),
        .end =
            keyspace_history(&end, table->number, partition->index, *passed + 1 + reading->share),
        .rows_max = reading->share,
        .bytes_max = READ_BYTES_MAX};
    struct store_rows rows = {0};
    if (*passed < last && reading->share > 0 && reading->to->len < PAGE_BYTES_FULL &&
        reading->store->ops->read(reading->store, &read, &rows) != STORE_OK)
        return false;
    for (uint32_t i = 0; i < rows.count && *passed < last && reading->to->len < PAGE_BYTES_FULL;
         i++) {
        struct arena room cleanup(arena_deinit) = {0};
        struct history_record change;
        uint64_t number;
        if (!keyspace_history_number(rows.at[i].key, &number) || number != *passed + 1 ||
            !history_decode(rows.at[i].value, &room, &change))
            return false;
        struct op_record record = {++*passed, change.ms, change.kind == HISTORY_EXPIRY,
                                   .new = change.new, .old = change.old};
        record.size = records_size(
            &(struct op_stream){.schema = table->schema, .view = STREAM_BOTH}, &record);
        size_t before = reading->to->len;
        buf_append_text(reading->to, reading->count > 0 ? "," : "");
        if (destination_write_record(reading->to, table, destination->microseconds, change.key,
                                     &record)) {
            reading->count++;
        } else {
            reading->to->len = before;
            reading->oversized++;
        }
    }
    reading->left += last - *passed;
    return true;
}

static bool write_destination(struct reading *reading, const struct table *table,
                              const json_t *positions)
{
    const struct destination *destination = reading->destination;
    struct buf id cleanup(buf_deinit) = {0}, next cleanup(buf_deinit) = {0}, *to = reading->to;
    describe_id(&id, table->id);
    buf_printf(&id, "/%" PRIu64, destination->serial);
    const json_t *known = json_object_getn(positions, (const char *)id.at, id.len);
    json_write_string(to, buf_view(&id));
    buf_printf(to, ":{\"table\":\"%s\",\"active\":%s,\"arn\":", table->name,
               admin_boolean(destination_is_active(destination)));
    json_write_string(to, destination->arn);
    buf_append_text(to, ",\"records\":[");
    for (uint32_t i = 0; i < table->partition_count; i++) {
        uint64_t passed =
            known ? (uint64_t)json_integer_value(json_array_get(known, i)) : destination->begin[i];
        if (!write_partition(reading, &table_of(table)->partitions[i], &passed))
            return false;
        buf_printf(&next, "%s%" PRIu64, i > 0 ? "," : "", passed);
    }
    buf_printf(to, "],\"position\":[%.*s],\"left\":%" PRIu64 ",\"oversized\":%u,\"gap\":%s}",
               (int)next.len, (const char *)next.at, reading->left, reading->oversized,
               admin_boolean(reading->gap));
    return true;
}

/* A destination waits for the backlog of an earlier one in its stream, so that items keep their
 * order. */
static bool write_destinations(struct store *store, const struct table *table,
                               const json_t *positions, struct buf *to)
{
    struct destinations all;
    bool has_backlog[DESTINATIONS_MAX] = {0};
    destinations_get(table, &all);
    for (uint32_t i = 0; i < all.count; i++) {
        struct reading reading = {store, &all.at[i], to,
                                  .share = PAGE_RECORDS_MAX / table->partition_count};
        if (all.at[i].state > DESTINATION_DISABLED)
            continue;
        for (uint32_t earlier = 0; earlier < i; earlier++)
            if (has_backlog[earlier] && bytes_equal(all.at[earlier].arn, all.at[i].arn))
                reading.share = 0;
        buf_append_text(to, to->len > 1 ? "," : "");
        if (!write_destination(&reading, table, positions))
            return false;
        has_backlog[i] = reading.count + reading.left > 0;
    }
    return true;
}

struct admin_refusal admin_write_destinations(const struct admin *admin, struct store *store,
                                              const struct http_request *request, struct buf *to)
{
    const struct region *core = driver_core(admin->driver);
    json_t *positions cleanup(json_release) =
        json_loadb((const char *)request->body.at, request->body.len, 0, NULL);
    if (!json_is_object(positions))
        return (struct admin_refusal){400, "expected a JSON object of positions"};
    if (!admin->ready)
        return (struct admin_refusal){503, "the Region is starting"};
    buf_append_u8(to, '{');
    for (uint32_t i = 0; i < region_table_count(core); i++)
        if (!write_destinations(store, region_table_at(core, i), positions, to))
            return (struct admin_refusal){500, "a record of the history cannot be read"};
    buf_append_u8(to, '}');
    return (struct admin_refusal){0};
}

void admin_put_skipped(struct admin *admin, struct exchange *exchange)
{
    if (!admin_guard(exchange, SKIPPED_BYTES_MAX))
        return;
    struct monitor *monitor = region_monitor(driver_core(admin->driver));
    json_t *body cleanup(json_release) = json_read(NULL, exchange_request(exchange)->body);
    struct buf answer cleanup(buf_deinit) = {0};
    const char *table;
    json_int_t count;
    if (json_unpack(body, "{s:s, s:I}", "table", &table, "count", &count) != 0 || count <= 0 ||
        *table == 0 || strlen(table) > TABLE_NAME_MAX) {
        admin_respond_error(exchange, 400, "expected a table and a positive count");
        return;
    }
    if (monitor)
        monitor_skipped(monitor, bytes_text(table), (uint64_t)count);
    buf_append_text(&answer, "{}\n");
    admin_respond(exchange, 200, "application/json", &answer);
}
