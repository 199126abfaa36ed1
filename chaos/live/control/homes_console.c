/* SPDX-License-Identifier: Apache-2.0 */
/* What the console shows of home rules. The page asks once a second, so the answer has a bounded
 * number of tables, rules and strays. */

#include "chaos/base/text/json_get.h"
#include "chaos/live/control/homes_sum.h"
#include "chaos/live/render/render_internal.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum { TABLES_SHOWN_MAX = 20, RULES_SHOWN_MAX = 8 };

/* Whether a Region's counts or a stray are of the time since the table's last reset. */
static bool is_current(const struct cluster *cluster, const char *table, json_t *json)
{
    json_t *kept = json_object_get(cluster->homes.tables, table);
    return kept != NULL && json_get_integer(kept, "since_ms") == json_get_integer(json, "since_ms");
}

static json_t *first_of(json_t *list, size_t count_max)
{
    json_t *first = json_array();
    for (size_t i = 0; i < json_array_size(list) && i < count_max; i++)
        json_array_append(first, json_array_get(list, i));
    return first;
}

static json_t *show_tables(json_t *all)
{
    json_t *tables = first_of(all, TABLES_SHOWN_MAX), *table;
    size_t i;
    json_array_foreach(tables, i, table)
    {
        json_t *rules = json_object_get(table, "rules");
        json_object_del(table, "never_fitted");
        json_object_update_new(table, json_pack("{s:I, s:o, s:{}}", "rule_count",
                                                (json_int_t)json_array_size(rules), "rules",
                                                first_of(rules, RULES_SHOWN_MAX), "homes"));
    }
    return tables;
}

static void add_count(json_t *sums, const char *name, json_t *tally)
{
    if (json_object_get(sums, name) == NULL)
        json_object_set_new(sums, name, json_object());
    json_t *classes = json_object_get(sums, name);
    const char *class = text(tally, "class");
    json_object_set_new(
        classes, class,
        json_integer(json_get_integer(classes, class) + json_get_integer(tally, "count")));
}

/* NULL: the table is not shown. */
static json_t *homes_of(json_t *answer, const char *name)
{
    json_t *table;
    size_t i;
    json_array_foreach(json_object_get(answer, "tables"), i, table)
    {
        if (strcmp(text(table, "table"), name) == 0)
            return json_object_get(table, "homes");
    }
    return NULL;
}

static void add_counts(json_t *answer, const struct region_process *region, json_t *response)
{
    json_t *regions = json_object_get(answer, "regions"), *figures, *tally;
    const char *name;
    size_t i;
    json_object_set_new(regions, region->name, json_object());
    json_object_foreach(json_object_get(response, "tables"), name, figures)
    {
        if (!is_current(region->cluster, name, figures))
            continue;
        json_t *homes = homes_of(answer, name);
        json_array_foreach(json_object_get(figures, "counts"), i, tally)
        {
            add_count(regions, region->name, tally);
            if (homes != NULL)
                add_count(homes, text(tally, "home"), tally);
        }
    }
}

/* The list has the newest first. Several Regions may have a copy of one row. */
static void insert_stray(json_t *newest, json_t *row)
{
    size_t at = 0;
    for (; at < json_array_size(newest); at++) {
        int order = strcmp(text(row, "id"), text(json_array_get(newest, at), "id"));
        if (order == 0)
            return;
        if (order > 0)
            break;
    }
    json_array_insert(newest, at, row);
    if (json_array_size(newest) > HOMES_CONSOLE_STRAYS)
        json_array_remove(newest, HOMES_CONSOLE_STRAYS);
}

json_t *homes_sum_console(const struct cluster *cluster, json_t *const *response, const char *only)
{
    json_t *sum cleanup(json_release) = homes_sum_rules(cluster, response, only),
                *all = json_object_get(sum, "tables"), *row;
    json_t *answer = json_pack("{s:I, s:o, s:O, s:{}, s:[]}", "table_count",
                               (json_int_t)json_array_size(all), "tables", show_tables(all),
                               "unknown", json_object_get(sum, "unknown"), "regions", "strays");
    for (uint32_t region = 0; region < cluster->region_count; region++) {
        if (response[region] == NULL)
            continue;
        add_counts(answer, &cluster->regions[region], response[region]);
        size_t i;
        json_array_foreach(json_object_get(response[region], "strays"), i, row)
        {
            if (is_current(cluster, text(row, "table"), row))
                insert_stray(json_object_get(answer, "strays"), row);
        }
    }
    return answer;
}
