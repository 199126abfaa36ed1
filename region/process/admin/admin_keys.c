/* SPDX-License-Identifier: Apache-2.0 */
/* GET /tidemark/keys?table=NAME&limit=N and GET /tidemark/schemas, as
 * region/cloudwatch/key_report.h describes them, and GET /tidemark/holding?table=NAME. */

#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"
#include "net/query.h"
#include "region/api/json/json.h"
#include "region/catalog/key_loss.h"
#include "region/cloudwatch/key_report.h"
#include "region/core/holding.h"
#include "region/process/admin/admin.h"
#include "region/state/state.h"

static void respond(struct exchange *exchange, json_t *answer)
{
    struct buf body cleanup(buf_deinit) = {0};
    json_append(answer, &body);
    json_decref(answer);
    admin_respond(exchange, 200, "application/json", &body);
}

static void handle_keys(const struct region *core, struct exchange *exchange)
{
    struct bytes path = exchange_request(exchange)->path;
    const struct table *table = region_table_find(core, query_value(path, "table"));
    uint32_t limit;
    if (!admin_parse_count(query_value(path, "limit"), 0, KEY_TALLY_MAX, &limit))
        admin_respond_error(exchange, 400, "limit: expected a number from 0 to 10000");
    else if (!region_monitor(core))
        admin_respond_error(exchange, 409, "nothing is measured, because metrics-bytes-max is 0");
    else
        respond(exchange,
                table ? key_report_counts(region_monitor(core), table, limit) : json_array());
}

static void handle_schemas(const struct region *core, struct exchange *exchange)
{
    json_t *all = json_array();
    for (uint32_t i = 0; i < region_table_count(core); i++) {
        const struct table *table = region_table_at(core, i);
        json_t *own cleanup(json_release) =
            key_report_schema(table->name, table->schema, table->mode == TABLE_STRONG);
        json_array_extend(all, own);
    }
    respond(exchange, all);
}

static json_t *describe_partition(const struct table *table, uint32_t index)
{
    struct region_log log = {0};
    bool unsure = region_log_at(table, table->region, index, &log)
                      ? log.partial || table->status == TABLE_CREATING
                      : holding_of_partition(table, table->region, index).unsure;
    json_t *vector = json_array();
    for (uint32_t i = 0; i < log.vv.count; i++)
        json_array_append_new(vector,
                              json_pack("[iI]", log.vv.at[i].origin, (json_int_t)log.vv.at[i].seq));
    return json_pack("{s:o, s:[iI], s:I, s:b}", "vector", vector, "own", table->region,
                     (json_int_t)log.last, "applied",
                     (json_int_t)table_of(table)->partitions[index].meta.applied_index, "unsure",
                     unsure);
}

static void handle_holding(const struct region *core, struct exchange *exchange)
{
    const struct table *table =
        region_table_find(core, query_value(exchange_request(exchange)->path, "table"));
    if (!table || table_of(table)->witness) {
        respond(exchange, json_object());
        return;
    }
    json_t *partitions = json_array(), *ends = json_array();
    for (uint32_t i = 0; i < table->partition_count; i++) {
        json_array_append_new(partitions, describe_partition(table, i));
        json_array_append_new(
            ends, json_integer((json_int_t)table_of(table)->partitions[i].history_durable));
    }
    uint64_t strong_log = table->mode == TABLE_STRONG
                              ? holding_strong_log(table, table_of(table)->d.strong.epoch)
                              : 0;
    bool keyless = table->keyless_regions >> table->region & 1 || table->key_lapsed ||
                   table_is_archived(table);
    respond(exchange, json_pack("{s:[IIII], s:o, s:{s:I, s:o}, s:b, s:I}", "names",
                                (json_int_t)XXH3_64bits(table->id, TABLE_ID_LEN),
                                (json_int_t)holding_family(table), (json_int_t)strong_log,
                                (json_int_t)XXH3_64bits(table->group_id, TABLE_ID_LEN),
                                "partitions", partitions, "stream_end", "label_ms",
                                (json_int_t)table->stream_wall_ms, "numbers", ends, "keyless",
                                keyless, "forced_splits", (json_int_t)table->forced_splits));
}

bool admin_handle_keys(const struct admin *admin, struct exchange *exchange, struct bytes path)
{
    bool keys = bytes_is(path, "/tidemark/keys");
    bool holding = bytes_is(path, "/tidemark/holding");
    if (!keys && !holding && !bytes_is(path, "/tidemark/schemas"))
        return false;
    if (!admin->ready)
        admin_respond_error(exchange, 503, "the Region is starting");
    else if (holding)
        handle_holding(driver_core(admin->driver), exchange);
    else
        (keys ? handle_keys : handle_schemas)(driver_core(admin->driver), exchange);
    return true;
}
