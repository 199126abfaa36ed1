/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a Region's process, and who hears of its changes. */

#include "chaos/live/cluster/cluster.h"
#include "conflict/base/alloc.h"

static const char *const state_names[] = {"starting", "running", "paused", "dead"};

const char *region_state_name(enum region_state state)
{
    return state_names[state];
}

const char *cluster_interruption(const struct cluster *cluster)
{
    if (cluster->stopping)
        return "the cluster is stopping";
    return cluster->resetting ? "the cluster is being reset" : NULL;
}

static void note_change(struct region_process *region, enum region_state before, const char *line)
{
    struct cluster *cluster = region->cluster;
    if (line != NULL)
        events_add(cluster, "down", region, NULL, "%s.", line);
    else if (region->state == REGION_DEAD)
        events_add(cluster, "down", region, region->command, "%s is dead.", region->name);
    else if (region->state == REGION_PAUSED)
        events_add(cluster, "paused", region, region->command, "%s is paused.", region->name);
    else
        events_add(cluster, "up", region, region->command, "%s serves%s.", region->name,
                   region->starts > 1 || before == REGION_PAUSED ? " again" : "");
    if (!region->restarting)
        free(steal(&region->command));
}

void region_changed(struct region_process *region, enum region_state state, const char *line)
{
    enum region_state before = region->state;
    region->state = state;
    if (before != REGION_DEAD || state != REGION_DEAD) /* else no process has ended now */
        outages_follow_state(region);
    if (before == REGION_RUNNING)
        region->silent_ms = region->cluster->loop->wall_ms;
    if (state == REGION_DEAD && (before == REGION_RUNNING || before == REGION_PAUSED))
        region->dead_ns = uv_hrtime();
    note_change(region, before, line);
    spare_follow_state(region);
    region_end_waits(region);
    region->cluster->changed(region->cluster->changed_context, region, line);
}

void region_end_waits(struct region_process *region)
{
    on_demand_follow_state(region);
    list_each(link, spare, &region->waits)
    {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        bool reached = region->state == wait->wanted;
        if (!reached && (region->state != REGION_DEAD || region->restarting))
            continue;
        list_remove(&wait->link);
        wait->done(wait, reached);
    }
}

void region_wait(struct region_process *region, struct cluster_wait *wait)
{
    if (region->state == wait->wanted && !region->restarting) {
        list_init(&wait->link);
        wait->done(wait, true);
        return;
    }
    list_append(&region->waits, &wait->link);
}
