/* SPDX-License-Identifier: Apache-2.0 */
/* Reads from a drill's table files which Regions it needs, which tables are strong, and whether
 * they declare a capacity. */

#include "chaos/drill/plan.h"

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"

static bool is_listed(const uint16_t *regions, uint32_t count, uint16_t region)
{
    while (count > 0 && regions[count - 1] != region)
        count--;
    return count > 0;
}

static bool has_replica(const struct table_plan *table, uint16_t region)
{
    for (uint32_t i = 0; i < table->replica_count; i++)
        if (table->replicas[i].region == region)
            return true;
    return false;
}

enum { NAMED_TABLES_MAX = 20 };

/* Names the tables with their Regions. The user may not know the names, as the CDK makes them up.
 */
static json_t *name_tables(const struct table_plans *plans)
{
    struct buf text cleanup(buf_deinit) = {0};
    const struct table_plan *table = plans->first;
    for (uint32_t count = 0; table != NULL && count < NAMED_TABLES_MAX; table = table->next) {
        buf_printf(&text, "%s%s", count++ > 0 ? ", " : "", table->name);
        for (uint32_t i = 0; i < table->replica_count; i++)
            buf_printf(&text, "%s%s", i > 0 ? ", " : " (",
                       region_id_name(table->replicas[i].region));
        buf_append_u8(&text, ')');
    }
    if (table != NULL)
        buf_printf(&text, " and %u more", plans->count - NAMED_TABLES_MAX);
    return text.len > 0 ? json_sprintf("%s.", buf_text(&text)) : NULL;
}

/* Puts the lost Region first, because that one is the program's AWS_REGION. */
static bool take_regions(const struct table_plans *plans, uint16_t lost, const json_t *names,
                         struct config *config)
{
    bool found = false;
    config->regions[0] = lost;
    config->region_count = 1;
    for (const struct table_plan *table = plans->first; table != NULL; table = table->next) {
        found |= has_replica(table, lost);
        for (uint32_t i = 0; i < table->replica_count; i++)
            if (!is_listed(config->regions, config->region_count, table->replicas[i].region))
                config->regions[config->region_count++] = table->replicas[i].region;
    }
    if (found && config->region_count > 1)
        return true;
    terminal_refuse(
        REFUSAL_NO_REPLICA,
        "no table of these files has a replica %s %s: add one, try one out with "
        "--replicate REGION, or name the cluster's Regions with --regions. The tables are %s",
        found ? "outside" : "in", region_id_name(lost), json_string_value(names));
    return false;
}

static void add_witnesses(const struct table_plans *plans, struct config *config)
{
    for (const struct table_plan *table = plans->first; table != NULL; table = table->next)
        if (table->witness != REGION_ID_NONE &&
            !is_listed(config->regions, config->region_count, table->witness) &&
            !is_listed(config->witnesses, config->witness_count, table->witness))
            config->witnesses[config->witness_count++] = table->witness;
}

static bool is_named(const json_t *names, const char *table)
{
    json_each(name, names)
        if (strcmp(json_string_value(name), table) == 0)
            return true;
    return false;
}

/* Drops the home rules of strong tables, because the drill would wait in vain for their writes. */
static void note_strong(const struct table_plans *plans, struct drill_plan *plan,
                        struct config *config)
{
    for (const struct table_plan *table = plans->first; table != NULL; table = table->next) {
        if (table->strong && !is_named(plan->no_failover_tables, table->name) &&
            (plan->only_tables == NULL || is_named(plan->only_tables, table->name)))
            plan->strong_regions |= plan_regions(table);
        if (table->strong && json_object_del(config->homes, table->name) == 0)
            fprintf(stderr, "note: table %s is strong, so its home rules are left out\n",
                    table->name);
    }
}

/* `members` are those of CreateTable, of a replica's overrides, or of an index in either. */
static bool declares_capacity(const json_t *members)
{
    json_each_member(key, value, (json_t *)members)
        if (strstr(key, "Throughput") != NULL)
            return true;
    json_each(index, json_object_get(members, "GlobalSecondaryIndexes"))
        if (declares_capacity(index))
            return true;
    return false;
}

/* Turns throttling and auto scaling on if the files declare them, unless the user has chosen. */
static void fit_capacity(const struct table_plans *plans, struct config *config)
{
    bool declared = false, scaled = false;
    for (const struct table_plan *table = plans->first; table != NULL; table = table->next) {
        declared |= declares_capacity(table->create);
        for (const struct replica_plan *replica = table->replicas;
             replica < table->replicas + table->replica_count; replica++) {
            declared |= declares_capacity(replica->overrides);
            scaled |= json_array_size(replica->read_scaling) > 0 ||
                      json_array_size(replica->write_scaling) > 0;
        }
    }
    if (declared && config->capacity == NULL)
        config->capacity = scenario_capacity_name(SCENARIO_CAPACITY_DECLARED);
    if (plans->throttles && !config_file_has(config, "auto_scaling"))
        config->auto_scaling = scaled;
}

bool drill_fit_tables(struct drill_plan *plan, bool takes_regions, struct config *config)
{
    struct table_plans plans cleanup(plans_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    uint16_t lost =
        plan->region != NULL ? region_id_find(bytes_text(plan->region)) : config->regions[0];
    plans_init(&plans, takes_regions && lost != REGION_ID_NONE ? lost : config->regions[0],
               &config->accounts);
    plans.throttles = config->capacity == NULL || strcmp(config->capacity, "off") != 0;
    const struct table_sources sources = {.tables = config->sources.tables,
                                          .parameters = config->sources.parameters,
                                          .replicate = config->sources.replicate};
    const bool is_read = sources_read(&sources, &plans, &error);
    if (config->account == NULL && plans.named_account != NULL &&
        config_set(config, "account", plans.named_account, &error))
        return drill_fit_tables(plan, takes_regions, config); /* its ARNs are no longer foreign */
    if (!is_read)
        return drill_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error));
    plan->table_names = name_tables(&plans);
    takes_regions &= plans.first != NULL;
    if (takes_regions && (plan->region == NULL || lost == REGION_ID_NONE))
        lost = plans.first->replicas[0].region;
    plan->chose_region = plan->region == NULL;
    if (plan->region == NULL)
        plan->region = region_id_name(lost);
    if (takes_regions && !take_regions(&plans, lost, plan->table_names, config))
        return false;
    note_strong(&plans, plan, config);
    fit_capacity(&plans, config);
    add_witnesses(&plans, config);
    terminal_print_lines(plans_summarize_notes(&plans));
    return true;
}
