/* SPDX-License-Identifier: Apache-2.0 */
/* A program can stop replication with a resource policy. No command of the harness is involved, so
 * the harness learns of it from the Regions' answers, and tells it as events. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/monitor/watch_internal.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

static void tell(const struct watched *region, const char *kind, const char *table,
                 const char *what)
{
    const struct watch *watch = region->watch;
    char *text = text_new("A resource policy in %s %s the replication of table %s.",
                          region->region->name, what, table);
    events_add(watch->cluster, kind, region->region, NULL, "%s", text);
    if (!watch->outcome->ongoing) /* a live report copies the cluster's events */
        outcome_event(watch->outcome, watch->cluster->loop->mono_ns, (uint8_t)region->region->index,
                      kind, "%s", text);
    free(text);
}

void watch_tell_denials(struct watched *region)
{
    if (!json_get_flag(region->response, "ready"))
        return;
    json_t *before cleanup(json_release) = region->denied, *table;
    uint64_t told_ms = region->denial_ms;
    size_t i;
    region->denied = json_object();
    json_array_foreach(json_object_get(region->response, "tables"), i, table)
    {
        const char *name = status_text(table, "name");
        uint64_t changed_ms = json_get_whole(table, "denial_changed_ms");
        bool was = json_object_get(before, name) != NULL;
        bool is = json_get_flag(table, "denied");
        if (!watch_counts(region->watch, name))
            continue;
        if (is && !was)
            tell(region, "denied", name, "denies");
        /* A reset takes the time of the last change back, and drops the earlier events too. */
        else if (!is && was && changed_ms > 0 && changed_ms >= json_get_whole(before, name))
            tell(region, "allowed", name, "no longer denies");
        else if (!is && !was && changed_ms > told_ms)
            tell(region, "denied", name, "briefly denied");
        if (is)
            json_object_set_new(region->denied, name, json_integer((json_int_t)changed_ms));
        if (changed_ms > region->denial_ms)
            region->denial_ms = changed_ms;
    }
}
