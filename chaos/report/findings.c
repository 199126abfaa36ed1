/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/report/findings.h"

#include "chaos/base/text/text_output.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/lost.h"
#include "conflict/base/alloc.h"

static const struct history_op *op_at(const struct outcome *outcome, uint32_t op)
{
    return &outcome->history.ops[op];
}

static const char *table_of(const struct outcome *outcome, uint32_t op)
{
    return outcome->versions->names[op_at(outcome, op)->table].text;
}

static const char *key_of(const struct outcome *outcome, uint32_t op)
{
    return outcome->versions->items[op_at(outcome, op)->key].key;
}

bool findings_is_part(const struct missing_finding *finding, uint32_t index, bool standing)
{
    return finding->parts[index] != MISSING_PART_NONE &&
           (finding->parts[index] == MISSING_PART_STANDS) == standing;
}

static json_t *item_json(const struct outcome *outcome, uint32_t op)
{
    return json_pack("{s:s, s:o?}", "table", table_of(outcome, op), "key",
                     json_loads(key_of(outcome, op), JSON_ALLOW_NUL, NULL));
}

static json_t *request_json(const struct outcome *outcome, uint32_t index)
{
    const struct history_op *op = op_at(outcome, index);
    return json_pack("{s:s, s:I}", "region", facts_region(outcome, history_writer(op)), "at_ms",
                     (json_int_t)facts_wall_ms(outcome, op->return_ns));
}

static json_t *parts_json(const struct outcome *outcome, const struct missing_finding *finding,
                          bool standing)
{
    json_t *items = json_array();
    for (uint32_t i = 0; i < finding->count; i++)
        if (findings_is_part(finding, i, standing))
            json_array_append_new(items, item_json(outcome, finding->op + i));
    return items;
}

static json_t *finding_json(const struct outcome *outcome, const struct missing_finding *finding)
{
    json_t *json = finding->kind == MISSING_TORN ? json_object() : item_json(outcome, finding->op);
    if (finding->kind == MISSING_GRANTED_TWICE)
        json_object_set_new(json, "writes",
                            json_pack("[oo]", request_json(outcome, finding->op),
                                      request_json(outcome, finding->other)));
    else
        json_object_update_new(json, request_json(outcome, finding->op));
    if (finding->kind == MISSING_TORN)
        json_object_update_new(json, json_pack("{s:b, s:o, s:o}", "acknowledged",
                                               op_at(outcome, finding->op)->outcome == HISTORY_OK,
                                               "stand", parts_json(outcome, finding, true),
                                               "missing", parts_json(outcome, finding, false)));
    json_object_set_new(json, "doubtful", json_boolean(finding->doubtful));
    return json;
}

static json_t *tables_json(const struct outcome *outcome)
{
    json_t *tables = json_array();
    for (uint32_t i = 0; i < outcome->evidence->table_count; i++) {
        const struct evidence_table *table = &outcome->evidence->tables[i];
        if (!evidence_table_is_lost(table))
            continue;
        json_t *regions = facts_regions_json(outcome, table->final.away != 0 ? table->final.away
                                                                             : table->regions);
        json_array_append_new(
            tables,
            json_pack("{s:o, s:o, s:o, s:s}", "table", text_json_new(table->name), "table_id",
                      text_json_new(table->id), "regions", regions, "why",
                      lost_reason_name(table->final.away != 0 ? MISSING_DOWN : MISSING_DISK)));
    }
    return tables;
}

json_t *findings_json(const struct outcome *outcome, bool complete)
{
    const struct missing_writes *all = &outcome->missing;
    json_t *lists = json_object();
    for (enum missing_finding_kind kind = 0; kind < MISSING_FINDING_COUNT; kind++) {
        enum scenario_metric metric = measure_metric_of(kind);
        bool none = measure(outcome, metric).most == 0 || (complete && !measure_any_write(outcome));
        json_t *list cleanup(json_decrefp) = json_array();
        for (uint32_t i = 0; i < all->finding_count && json_array_size(list) < FINDINGS_LISTED_MAX;
             i++)
            if (all->findings[i].kind == kind)
                json_array_append_new(list, finding_json(outcome, &all->findings[i]));
        json_object_set(lists, scenario_metric_name(metric),
                        json_array_size(list) > 0 || none ? list : json_null());
    }
    json_object_set_new(lists, "lost_tables", tables_json(outcome));
    return lists;
}
