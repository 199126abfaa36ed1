/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the rules that each Region has seen matched. See homes_rules.h. */

#include "chaos/control/homes_rules.h"

#include <string.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/cluster.h"
#include "chaos/report/note.h"
#include "conflict/base/array.h"
#include "region/api/harness/home_json.h"

/* Marks the rules that one store has seen matched, unless its figures are of other rules. */
static void mark_matched(json_t *kept, json_t *figures, bool *matched, size_t count)
{
    if (json_get_whole(figures, "since_ms") != json_get_whole(kept, "since_ms") ||
        json_get_whole(figures, "version") < home_json_rules_version(kept))
        return;
    json_each(rule, json_object_get(figures, "fitted"))
        if ((size_t)json_integer_value(rule) < count)
            matched[json_integer_value(rule)] = true;
}

static uint16_t region_of_rule(json_t *rule)
{
    const char *colon = strrchr(json_string_value(rule), ':');
    return colon == NULL ? REGION_ID_NONE : region_id_find(bytes_text(colon + 1));
}

/* Leaves one rule of the map unmatched for each Region of which none has matched. */
static void join_map(json_t *rules, size_t count, bool *matched)
{
    bool covered[REGION_ID_MAX + 1] = {0};
    for (size_t i = 0; i < count; i++)
        covered[region_of_rule(json_array_get(rules, i))] |= matched[i];
    for (size_t i = 0; i < count; i++) {
        bool *region = &covered[region_of_rule(json_array_get(rules, i))];
        matched[i] = *region;
        *region = true;
    }
}

json_t *homes_rules_unmatched(const struct cluster *cluster, json_t *const *response,
                              json_t *lost_disk, const char *table, bool needed_only)
{
    json_t *kept = json_object_get(cluster->homes.tables, table), *set = home_json_in_force(kept);
    json_t *rules = json_object_get(set, "rules"), *unmatched = json_array();
    size_t count = json_array_size(rules), mapped = json_get_whole(set, "map_rules");
    bool *matched cleanup(array_free) = xcalloc(count, sizeof(*matched));
    for (uint32_t i = 0; i < cluster->region_count; i++)
        mark_matched(kept, json_object_get(json_object_get(response[i], "tables"), table), matched,
                     count);
    mark_matched(kept, json_object_get(json_object_get(lost_disk, "tables"), table), matched,
                 count);
    json_each(figures, json_object_get(kept, "wiped"))
        mark_matched(kept, figures, matched, count);
    if (needed_only && mapped <= count)
        join_map(rules, mapped, matched);
    for (size_t i = 0; i < count; i++) {
        json_t *rule = json_array_get(rules, i);
        if (!matched[i] && (!needed_only || strchr(json_string_value(rule), '=') != NULL))
            json_array_append(unmatched, rule);
    }
    return unmatched;
}

static void warn(json_t *warnings, json_t *note)
{
    json_array_append(warnings, json_object_get(note, "text"));
    json_decref(note);
}

json_t *homes_rules_warnings(const struct cluster *cluster, json_t *const *response, json_t *tables)
{
    json_t *warnings = json_array();
    json_each(line, tables) {
        const char *table = json_get_text(line, "table");
        json_t *unmatched cleanup(json_release) =
            homes_rules_unmatched(cluster, response, NULL, table, true);
        if (json_get_flag(line, "strong"))
            warn(warnings, note_new(NOTE_RULES_ON_STRONG, table));
        warn(warnings, note_new(NOTE_SETTLING_WRITES, json_get_whole(line, "settling"), table));
        warn(warnings, note_new(NOTE_ROUTING_NO_RULE, json_get_whole(line, "no_rule"), table));
        if (json_get_whole(line, "writes") > 0)
            warn(warnings,
                 note_new(NOTE_RULE_UNMATCHED, json_string_value(json_array_get(unmatched, 0)),
                          table, (uint64_t)json_array_size(unmatched) - 1));
    }
    return warnings;
}
