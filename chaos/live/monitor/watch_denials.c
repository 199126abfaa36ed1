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
    if (!region->status->ready)
        return;
    json_t *before cleanup(json_release) = region->denied;
    uint64_t noted_ms = region->denial_ms;
    region->denied = json_object();
    status_each(table, region->status->tables) {
        const char *name = table->name;
        uint64_t changed_ms = table->denial_changed_ms;
        bool was = json_object_get(before, name) != NULL;
        bool is = table->denied;
        if (!watch_counts(region->watch, name))
            continue;
        if (is && !was)
            tell(region, "denied", name, "denies");
        /* A reset takes the time of the last change back, and drops the earlier events too. */
        else if (!is && was && changed_ms > 0 && changed_ms >= json_get_whole(before, name))
            tell(region, "allowed", name, "no longer denies");
        else if (!is && !was && changed_ms > noted_ms)
            tell(region, "denied", name, "briefly denied");
        if (is)
            json_object_set_new(region->denied, name, json_integer((json_int_t)changed_ms));
        if (changed_ms > region->denial_ms)
            region->denial_ms = changed_ms;
    }
}
