/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/report/findings.h"

#include "chaos/base/text/text_output.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/lost.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"

enum { NAMED_MAX = 3, TABLES_NAMED_MAX = 6 };

bool findings_is_lost(const struct outcome_table *table)
{
    return table->fate == OUTCOME_TABLE_GONE || table->fate == OUTCOME_TABLE_GONE_ALONE ||
           (table->fate == OUTCOME_TABLE_KEPT && table->final.lost);
}

bool findings_any(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->table_count; i++)
        if (findings_is_lost(&outcome->tables[i]))
            return true;
    return outcome->missing.finding_count > 0;
}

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

static bool is_part(const struct missing_finding *finding, uint32_t index, bool standing)
{
    return finding->parts[index] != MISSING_PART_NONE &&
           (finding->parts[index] == MISSING_PART_STANDS) == standing;
}

/* ---- For programs ---- */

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
        if (is_part(finding, i, standing))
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
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct outcome_table *table = &outcome->tables[i];
        if (!findings_is_lost(table))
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
        bool none = complete && (!measure_any_write(outcome) ||
                                 facts_figure(outcome, metric, SCENARIO_REGION_ALL).most == 0);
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

/* ---- For people ---- */

/* The Regions that still have another table from the same split. */
static uint64_t find_relatives(const struct outcome *outcome, const struct outcome_table *table)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct outcome_table *other = &outcome->tables[i];
        if (outcome_is_relative(table, other) && (!other->final.lost || other->final.away != 0))
            regions |= other->regions;
    }
    return regions;
}

static void say_table(const struct outcome *outcome, const struct outcome_table *table, bool brief,
                      struct buf *to)
{
    buf_printf(to, "Table %s ", table->name);
    uint64_t relatives = find_relatives(outcome, table);
    if (relatives != 0 && table->final.away == 0) {
        buf_append_text(to, "in ");
        facts_regions(outcome, table->regions, to);
        buf_append_text(to, " is lost. ");
        if (brief)
            return;
        buf_printf(to, "%s. The table in ",
                   table->final.forced_splits > 0 ? "It had been forced out of its global table"
                                                  : "Its global table had been split");
        facts_regions(outcome, relatives, to);
        buf_append_text(to, " remains");
    } else if (relatives != 0 && brief) {
        buf_append_text(to, "of ");
        facts_regions(outcome, table->final.away, to);
        buf_append_text(to, " is not served");
    } else if (brief && table->final.family != NULL && table->final.away == 0) {
        buf_append_text(to, "in ");
        facts_regions(outcome, table->regions, to);
        buf_append_text(to, " is lost");
    } else if (brief) {
        buf_append_text(to, table->final.away != 0 ? "is served by no Region" : "is lost");
    } else if (table->final.away != 0) {
        buf_append_text(to, relatives != 0 ? "has been split, and one part is only in "
                                           : "is only in ");
        lost_holders(outcome, table->id, table->final.away, to);
    } else {
        bool alone = table->fate == OUTCOME_TABLE_GONE_ALONE;
        buf_append_text(to, alone ? "had no replica outside " : "was only in ");
        facts_regions(outcome, table->regions, to);
        buf_append_text(to, ", and is lost with all its items");
    }
    buf_append_text(to, ". ");
}

const struct outcome_table *findings_find_emptied(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct outcome_table *table = &outcome->tables[i];
        if (findings_is_lost(table) && table->final.away == 0 && table->had_items)
            return table;
    }
    return NULL;
}

void findings_say_tables(const struct outcome *outcome, bool brief, struct buf *to)
{
    uint32_t count = 0, most = brief ? NAMED_MAX : TABLES_NAMED_MAX;
    for (uint32_t i = 0; i < outcome->table_count; i++)
        if (findings_is_lost(&outcome->tables[i]) && ++count <= most)
            say_table(outcome, &outcome->tables[i], brief, to);
    if (count > most)
        buf_printf(to, "No Region serves %s. ", text_counted(count - most, "further table").text);
}

void findings_name_item(const struct outcome *outcome, uint32_t op, struct buf *to)
{
    lost_key(outcome->versions, op_at(outcome, op)->key, key_of(outcome, op), to);
    buf_printf(to, " in table %s", table_of(outcome, op));
}

static void name_parts(const struct outcome *outcome, const struct missing_finding *finding,
                       bool standing, struct buf *to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < finding->count; i++)
        if (is_part(finding, i, standing) && count++ == 0)
            findings_name_item(outcome, finding->op + i, to);
    if (count > 1)
        buf_printf(to, " and of %u more", count - 1);
}

static void name_finding(const struct outcome *outcome, const struct missing_finding *finding,
                         struct buf *to)
{
    if (finding->kind == MISSING_TORN) {
        buf_append_text(to, "the write of ");
        name_parts(outcome, finding, true, to);
        buf_append_text(to, " was kept without that of ");
        name_parts(outcome, finding, false, to);
        return;
    }
    findings_name_item(outcome, finding->op, to);
    uint8_t region = history_writer(op_at(outcome, finding->op));
    bool twice = finding->kind == MISSING_GRANTED_TWICE;
    uint8_t other = twice ? history_writer(op_at(outcome, finding->other)) : region;
    buf_printf(to, " (%s %s",
               !twice            ? "deleted in"
               : other == region ? "both in"
                                 : "in",
               facts_region(outcome, region));
    if (other != region)
        buf_printf(to, " and in %s", facts_region(outcome, other));
    buf_append_u8(to, ')');
}

static void name_findings(const struct outcome *outcome, enum missing_finding_kind kind,
                          uint32_t count, struct buf *to)
{
    uint32_t named = 0;
    for (uint32_t i = 0; i < outcome->missing.finding_count && named < NAMED_MAX; i++) {
        const struct missing_finding *finding = &outcome->missing.findings[i];
        if (finding->kind != kind || finding->doubtful)
            continue;
        buf_append_text(to, named++ == 0 ? ": " : "; ");
        name_finding(outcome, finding, to);
    }
    if (count > named)
        buf_printf(to, "; and %s more", text_count(count - named).text);
}

void findings_say(const struct outcome *outcome, bool brief, struct buf *to)
{
    static const struct {
        const char *noun, *one, *many, *perhaps, *why;
    } words[MISSING_FINDING_COUNT] = {
        [MISSING_RESURRECTED] = {"deleted item", "came back", "came back", "may have come back",
                                 "The delete found no item, so it deleted nothing. Either the item "
                                 "had not reached its Region yet, or an earlier deletion did not "
                                 "last. That Region has the item, or will get it."},
        [MISSING_TORN] = {"transaction", "was torn", "were torn", "may be torn",
                          "A transaction is atomic only in its own Region."},
        [MISSING_GRANTED_TWICE] =
            {"item", "took two conditional writes that had not seen each other",
             "each took two conditional writes that had not seen each other",
             "may have taken two conditional writes that had not seen each other",
             "Both conditions held. If they guard a lock or a version, it was granted twice."},
    };
    for (enum missing_finding_kind kind = 0; kind < MISSING_FINDING_COUNT; kind++) {
        uint32_t count = measure_findings(outcome, kind, false);
        uint32_t doubtful = measure_findings(outcome, kind, true);
        if (count > 0)
            buf_printf(to, "%s %s", text_counted(count, words[kind].noun).text,
                       count == 1 ? words[kind].one : words[kind].many);
        if (count > 0 && !brief) {
            summary_limits(outcome, measure_metric_of(kind), to);
            name_findings(outcome, kind, count, to);
        }
        if (count > 0)
            buf_printf(to, ". %s%s", brief ? "" : words[kind].why, brief ? "" : " ");
        if (doubtful > 0)
            buf_printf(to, "%s %s%s. ", text_counted(doubtful, words[kind].noun).text,
                       count > 0 ? "more " : "", words[kind].perhaps);
    }
}
