/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a Region's process, and who hears of its changes. */

#include "chaos/live/cluster/cluster.h"
#include "conflict/base/alloc.h"

static const char *const state_names[] = {"starting", "running", "paused", "dead"};

const char *site_state_name(enum region_state state)
{
    return state_names[state];
}

const char *cluster_interruption(const struct cluster *cluster)
{
    if (cluster->stopping)
        return "the cluster is stopping";
    return cluster->resetting ? "the cluster is being reset" : NULL;
}

static void note_change(struct site *site, enum region_state before, const char *line)
{
    struct cluster *cluster = site->cluster;
    if (line != NULL)
        events_add(cluster, "down", site, NULL, "%s.", line);
    else if (site->state == SITE_DEAD)
        events_add(cluster, "down", site, site->command, "%s is dead.", site->name);
    else if (site->state == SITE_PAUSED)
        events_add(cluster, "paused", site, site->command, "%s is paused.", site->name);
    else
        events_add(cluster, "up", site, site->command, "%s serves%s.", site->name,
                   site->starts > 1 || before == SITE_PAUSED ? " again" : "");
    if (!site->restarting)
        free(steal(&site->command));
}

void site_changed(struct site *site, enum region_state state, const char *line)
{
    enum region_state before = site->state;
    site->state = state;
    if (before != SITE_DEAD || state != SITE_DEAD) /* else no process has ended now */
        outages_follow_state(site);
    if (before == SITE_RUNNING)
        site->silent_ms = site->cluster->loop->wall_ms;
    if (state == SITE_DEAD && (before == SITE_RUNNING || before == SITE_PAUSED))
        site->dead_ns = uv_hrtime();
    note_change(site, before, line);
    spare_follow_state(site);
    site_end_waits(site);
    site->cluster->changed(site->cluster->changed_context, site, line);
}

void site_end_waits(struct site *site)
{
    newcomers_follow_state(site);
    list_each(link, spare, &site->waits)
    {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        bool reached = site->state == wait->wanted;
        if (!reached && (site->state != SITE_DEAD || site->restarting))
            continue;
        list_remove(&wait->link);
        wait->done(wait, reached);
    }
}

void site_wait(struct site *site, struct cluster_wait *wait)
{
    if (site->state == wait->wanted && !site->restarting) {
        list_init(&wait->link);
        wait->done(wait, true);
        return;
    }
    list_append(&site->waits, &wait->link);
}
