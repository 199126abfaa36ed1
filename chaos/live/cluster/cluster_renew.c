/* SPDX-License-Identifier: Apache-2.0 */
/* A site is built anew from the members that a reset keeps. A member that is added to struct site
 * is therefore cleared by a reset, unless it is named here. */

#include "chaos/live/cluster/cluster_renew.h"

#include <signal.h>

#include "chaos/live/cluster/positions_wait.h"
#include "chaos/live/cluster/traffic.h"
#include "conflict/base/check.h"

void cluster_renew_begin(struct cluster *cluster)
{
    check(cluster->resetting);
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site *site = &cluster->sites[i];
        site->restarting = false;
        site->end_expected = true;
        if (site->process != NULL)
            process_signal(site->process, SIGKILL);
    }
    restarts_cancel_all(cluster);
    positions_stop(cluster);
    if (cluster->end_requests != NULL)
        cluster->end_requests(cluster);
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        client_abort(cluster->sites[i].door, cluster_interruption(cluster));
        client_abort(cluster->sites[i].admin, cluster_interruption(cluster));
    }
}

static void renew_site(struct site *site)
{
    check(site->process == NULL);
    check(list_empty(&site->waits));
    check(list_empty(&site->api.waits));
    check(!site_is_arriving(site));
    free(site->command);
    json_decref(site->last_tables);
    struct site renewed = {.cluster = site->cluster,
                           .index = site->index,
                           .name = site->name,
                           .region = site->region,
                           .witness = site->witness,
                           .address = site->address,
                           .peer_address = site->peer_address,
                           .hold = site->hold,
                           .peer_hold_fd = site->peer_hold_fd,
                           .state = SITE_DEAD,
                           .discard_damaged = site->cluster->config->discard_damaged_store,
                           .store = site->store,
                           .door = site->door,
                           .admin = site->admin};
    memcpy(renewed.dial, site->dial, sizeof(renewed.dial));
    *site = renewed;
    list_init(&site->waits);
    list_init(&site->api.waits);
    list_init(&site->arrival.waits);
}

/* A Region that is ready before its peer would be refused, and would pause before its next try. So
 * the links hold connections until all Regions listen. */
static void renew_links(struct cluster *cluster)
{
    list_each(link, spare, &cluster->proxies.proxies)
    {
        struct proxy *proxy = container_of(link, struct proxy, link);
        if (!proxy->is_link)
            proxy_free(proxy);
    }
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        struct cluster_link *link = &cluster->links[i];
        *link = (struct cluster_link){.from = link->from, .to = link->to, .proxy = link->proxy};
        proxy_renew(link->proxy);
        proxy_hold(link->proxy);
        link_configure(link);
    }
}

bool cluster_renew(struct cluster *cluster, struct buf *error)
{
    check(cluster->resetting);
    loop_update_time(cluster->loop);
    for (uint32_t i = 0; i < cluster->site_count; i++)
        renew_site(&cluster->sites[i]);
    renew_links(cluster);
    traffic_clear(cluster->traffic);
    events_clear(&cluster->events);
    events_add(cluster, "reset", NULL, "tidemark reset", "The cluster is reset to its baseline.");
    outages_clear(cluster);
    homes_deinit(cluster);
    forgotten_sites_deinit(cluster);
    cluster->forgotten = (struct forgotten_sites){0};
    return homes_init(cluster, error) && homes_reset(cluster, NULL, error) &&
           forgotten_sites_init(cluster, error);
}

void cluster_renew_end(struct cluster *cluster)
{
    check(!cluster->resetting);
    for (uint32_t i = 0; i < cluster->link_count; i++)
        proxy_release(cluster->links[i].proxy);
    for (uint32_t i = 0; i < cluster->site_count; i++)
        outages_update(&cluster->sites[i]);
}
