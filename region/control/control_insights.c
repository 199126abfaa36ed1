/* SPDX-License-Identifier: Apache-2.0 */
/* UpdateContributorInsights, DescribeContributorInsights and ListContributorInsights. The setting
 * is each Region's own, so no other Region hears of a change. */

#include "region/control/control_insights.h"

#include "region/catalog/membership.h"
#include "region/control/control.h"
#include "region/op/op_insights.h"

enum { CHANGE_MS_ON_AWS = 3000 };

static struct op_insight show(const struct region *region, struct op *op, const struct table *table,
                              struct bytes index)
{
    const struct insight_setting setting = insight_get(table, index);
    struct op_insight shown = {.table = bytes_copy(op->arena, bytes_text(table->name)),
                               .index = bytes_copy(op->arena, index),
                               .mode = setting.mode,
                               .changing =
                                   region->wall_ms - setting.updated_ms <
                                   region_config_scale_ms(&region->config, CHANGE_MS_ON_AWS),
                               .updated_ms = setting.updated_ms};
    for (enum insight_rule rule = 0; rule < RULE_COUNT; rule++) {
        struct buf name cleanup(buf_deinit) = {0};
        if (!insight_has_rule(table, &setting, rule))
            continue;
        insight_rule_name(table, &setting, rule, &name);
        shown.rules[shown.rule_count++] = bytes_copy(op->arena, buf_view(&name));
    }
    return shown;
}

/* Finds the table, and puts the present setting into the result. */
static bool find_resource(const struct region *region, struct op *op, struct table_state **ret)
{
    struct op_insights *insights = op->control->insights;
    if (!control_find_table(region, op, ret))
        return false;
    const struct table *table = &(*ret)->d.table;
    const struct index_definition *index = schema_find_index(table->schema, insights->index);
    if (insights->index.len > 0 && (!index || !index_is_global(index)))
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Index: %.*s not found for table: %s",
                       (int)insights->index.len, (const char *)insights->index.at, table->name);
    insights->found = arena_new(op->arena, struct op_insight);
    insights->found[0] = show(region, op, table, insights->index);
    insights->found_count = 1;
    return true;
}

bool insights_describe(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct table_state *table = NULL;
    (void)find_resource(region, op, &table);
    return false;
}

bool insights_update(struct region *region, struct op *op, uint64_t token)
{
    struct op_insights *insights = op->control->insights;
    struct table_state *table = NULL;
    if (!find_resource(region, op, &table))
        return false;
    if (table->changing) {
        control_park(table, op, token);
        return true;
    }
    if (table->d.table.status == TABLE_CREATING || table->d.table.status == TABLE_DELETING)
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Table: %s not found", table->d.table.name);
    enum insight_mode before = insights->found->mode;
    insights->found->mode = insights->mode;
    insights->found->changing = true;
    if (before == insights->mode)
        return false;
    const struct insight_setting setting = {
        .index = insights->index,
        .mode = insights->mode,
        .enabled_ms = before == INSIGHT_OFF
                          ? region->wall_ms
                          : insight_get(&table->d.table, insights->index).enabled_ms,
        .updated_ms = region->wall_ms};
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    insight_put(description_own_lists(&next), &setting);
    if (!settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, true);
    return true;
}

static void list_one(const struct region *region, struct op *op, const struct table *table,
                     struct bytes index)
{
    struct op_insights *insights = op->control->insights;
    int order = bytes_compare(bytes_text(table->name), insights->after_table);
    if (insight_get(table, index).mode == INSIGHT_OFF || order < 0 ||
        (order == 0 && bytes_compare(index, insights->after_index) <= 0))
        return;
    if (insights->found_count == insights->limit)
        insights->more = true;
    else
        insights->found[insights->found_count++] = show(region, op, table, index);
}

/* The table first, then its indexes by name. */
static void list_table(const struct region *region, struct op *op, const struct table_state *state)
{
    const struct table *table = &state->d.table;
    if (state->hidden || !table->lists || table->lists->register_count == 0)
        return;
    list_one(region, op, table, BYTES_NONE);
    for (uint32_t i = 0; i < table->lists->index_count; i++)
        list_one(region, op, table, table->lists->indexes[i].definition.name);
}

bool insights_list(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct op_insights *insights = op->control->insights;
    struct table_state *table = NULL;
    insights->found = arena_array(op->arena, struct op_insight, insights->limit);
    if (op->table_name.len == 0) {
        for (uint32_t i = 0; i < region->named_count && !insights->more; i++)
            list_table(region, op, region->tables[i]);
    } else if (control_find_table(region, op, &table)) {
        list_table(region, op, table);
    }
    return false;
}
