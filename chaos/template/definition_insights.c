/* SPDX-License-Identifier: Apache-2.0 */
/* Contributor Insights of one replica: ContributorInsightsSpecification of a template, on the table
 * and on its global indexes, or the ContributorInsightsSummaries that `tables save` writes. */

#include "chaos/template/definition.h"

#include "conflict/base/check.h"
#include "region/api/request/insights.h"

/* `map` has the mode under `mode_key`. `index` is NULL for the table. */
static void add(struct definition *definition, const struct node *map, const char *mode_key,
                const char *index, struct replica_plan *replica)
{
    const char *mode = definition_text(definition, map, mode_key);
    if (mode != NULL && strcmp(mode, insight_mode_name(INSIGHT_ALL_KEYS)) != 0 &&
        strcmp(mode, insight_mode_name(INSIGHT_THROTTLED_KEYS)) != 0) {
        definition_fail(definition, node_find(map, mode_key),
                        "expected ACCESSED_AND_THROTTLED_KEYS or THROTTLED_KEYS");
        return;
    }
    if (replica->insights == NULL)
        replica->insights = plans_own(definition->scope->plans, json_array());
    json_array_append_new(replica->insights,
                          json_pack("{s:s, s:s*, s:s, s:s*}", "TableName", definition->plan->name,
                                    "IndexName", index, "ContributorInsightsAction", "ENABLE",
                                    "ContributorInsightsMode", mode));
}

static void read_specification(struct definition *definition, const struct node *owner,
                               bool of_index, struct replica_plan *replica)
{
    static const char *const known[] = {"Enabled", "Mode"};
    const struct node *map = definition_member(definition, owner, INSIGHTS_PROPERTY, NODE_MAP);
    definition_check_keys(definition, map, known, array_len(known));
    if (definition_truth(definition, map, "Enabled"))
        add(definition, map, "Mode",
            of_index ? definition_text(definition, owner, "IndexName") : NULL, replica);
}

void definition_read_insights(struct definition *definition, const struct node *map,
                              struct replica_plan *replica)
{
    const struct node *indexes;
    read_specification(definition, map, false, replica);
    /* Whoever reads the indexes themselves tells their mistakes. */
    if (template_evaluate(definition->scope, node_find(map, "GlobalSecondaryIndexes"), &indexes) &&
        indexes != NULL) {
        for (const struct node *at = indexes->first, *index; at != NULL; at = at->next) {
            if (template_evaluate(definition->scope, at, &index))
                read_specification(definition, index, true, replica);
        }
    }
    const struct node *saved =
        map == definition->table
            ? definition_member(definition, definition->beside, INSIGHTS_SAVED, NODE_LIST)
            : NULL;
    for (const struct node *at = saved != NULL ? saved->first : NULL; at != NULL; at = at->next) {
        const struct node *summary = definition_value(definition, at, NODE_MAP);
        if (summary != NULL)
            add(definition, summary, "ContributorInsightsMode",
                definition_text(definition, summary, "IndexName"), replica);
    }
}
