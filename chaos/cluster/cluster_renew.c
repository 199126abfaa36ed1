/* SPDX-License-Identifier: Apache-2.0 */
/* A Region is built anew from the members that a reset keeps. A member that is added to struct
 * Region is therefore cleared by a reset, unless it is named here. */

#include "chaos/cluster/cluster.h"

#include <signal.h>

#include "chaos/cluster/positions_wait.h"
#include "chaos/cluster/traffic.h"
#include "conflict/base/check.h"

void cluster_renew_begin(struct cluster *cluster)
{
    check(cluster->resetting);
    cluster_each(region, cluster) {
        region->restarting = false;
        region->end_expected = true;
        region_notify(region, NOTICE_ENDING);
        if (region->process != NULL)
            process_signal(region->process, SIGKILL);
    }
    restarts_cancel_all(cluster);
    positions_stop(cluster);
    if (cluster->end_requests != NULL)
        cluster->end_requests(cluster);
    cluster_each(region, cluster) {
        client_abort(region->door, cluster_interruption(cluster));
        client_abort(region->admin, cluster_interruption(cluster));
    }
}

static void renew_region(struct region_process *region)
{
    check(region->process == NULL);
    check(list_empty(&region->waits));
    check(list_empty(&region->api.waits));
    check(!region_is_arriving(region));
    free(region->command);
    status_release(&region->last_status);
    struct region_process renewed = {.cluster = region->cluster,
                                     .index = region->index,
                                     .name = region->name,
                                     .id = region->id,
                                     .witness = region->witness,
                                     .address = region->address,
                                     .peer_address = region->peer_address,
                                     .hold = region->hold,
                                     .endpoint = region->endpoint,
                                     .endpoint_fd = region->endpoint_fd,
                                     .peer_hold_fd = region->peer_hold_fd,
                                     .private_hold_fd = region->private_hold_fd,
                                     .reserve = region->reserve,
                                     .state = REGION_DEAD,
                                     .discard_damaged =
                                         region->cluster->config->discard_damaged_store,
                                     .store = region->store,
                                     .door = region->door,
                                     .admin = region->admin};
    memcpy(renewed.dial, region->dial, sizeof(renewed.dial));
    memcpy(renewed.private_dial, region->private_dial, sizeof(renewed.private_dial));
    *region = renewed;
    client_set_connections_max(region->door, REGION_CONNECTIONS_MAX);
    list_init(&region->waits);
    list_init(&region->api.waits);
    list_init(&region->arrival.waits);
}

/* A Region that is ready before its peer would be refused, and would pause before its next try. So
 * the links hold connections until all Regions listen. */
static void renew_links(struct cluster *cluster)
{
    list_each_of(struct proxy, proxy, &cluster->proxies.proxies)
        if (!proxy->is_link)
            proxy_free(proxy);
    cluster_each_link(link, cluster) {
        *link = (struct cluster_link){.from = link->from, .to = link->to, .proxy = link->proxy};
        proxy_renew(link->proxy);
        link_configure(link);
    }
}

bool cluster_renew(struct cluster *cluster, struct buf *error)
{
    check(cluster->resetting);
    loop_update_time(cluster->loop);
    cluster_each(region, cluster)
        renew_region(region);
    renew_links(cluster);
    traffic_clear(cluster->traffic);
    events_clear(&cluster->events);
    incident_log_clear(cluster);
    events_add(cluster, "reset", NULL, "tidemark reset", "The cluster is reset to its baseline.");
    outages_clear(cluster);
    cluster_each(region, cluster)
        region_notify(region, NOTICE_RESET);
    homes_deinit(cluster);
    forgotten_regions_deinit(cluster);
    cluster->forgotten = (struct forgotten_regions){0};
    return homes_init(cluster, error) && homes_reset(cluster, NULL, error) &&
           forgotten_regions_init(cluster, error);
}

void cluster_renew_end(struct cluster *cluster)
{
    check(!cluster->resetting);
    cluster_each_link(link, cluster)
        proxy_release(link->proxy);
    cluster_each(region, cluster)
        outages_update(region);
}
