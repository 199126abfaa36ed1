/* SPDX-License-Identifier: Apache-2.0 */
/* Ports are held for the cluster's whole life: a dead Region's port refuses connections and comes
 * back with the Region. */

#include "chaos/live/cluster/cluster_ports.h"

#include <stdio.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { LINK_NAME_BYTES = 96 };

/* ---- Sites ---- */

struct site *cluster_append_site(struct cluster *cluster, uint16_t region, bool witness)
{
    check(cluster->site_count < CLUSTER_MAX);
    struct site *site = &cluster->sites[cluster->site_count];
    *site = (struct site){.cluster = cluster,
                          .index = cluster->site_count++,
                          .name = region_id_name(region),
                          .region = region,
                          .witness = witness,
                          .hold = ADDRESS_HOLD_NONE,
                          .peer_hold_fd = -1,
                          .state = SITE_DEAD,
                          .discard_damaged = cluster->config->discard_damaged_store};
    list_init(&site->waits);
    list_init(&site->api.waits);
    list_init(&site->arrival.waits);
    return site;
}

uint16_t site_usual_port(const struct site *site)
{
    uint32_t door = site->cluster->config->port, port = door + 1 + site->index;
    return door == 0 || port > UINT16_MAX ? 0 : (uint16_t)port;
}

int site_hold_port(struct site *site, uint16_t port)
{
    struct cluster *cluster = site->cluster;
    snprintf(site->address.host, sizeof(site->address.host), "%s", cluster->config->listen);
    site->address.port = port;
    int failed = address_hold_both(&site->address, &site->hold);
    if (failed != 0)
        return failed;
    struct address dial = site->address;
    address_make_dialled(&dial);
    address_print(&dial, site->dial);
    struct client_config client = {.address = site->dial,
                                   .connections_max = 256,
                                   .waiting_max = 10000,
                                   .connect_ms_max = 2000,
                                   .answer_bytes_max = 32 * 1024 * 1024};
    site->door = client_new(cluster->loop, &client);
    client.connections_max = 16;
    client.answer_bytes_max = 64 * 1024 * 1024;
    site->admin = client_new(cluster->loop, &client);
    return 0;
}

void site_release(struct site *site)
{
    if (site->door != NULL) {
        client_free(site->door);
        client_free(site->admin);
    }
    spare_remove(site);
    free(site->command);
    address_release(&site->hold);
    if (site->peer_hold_fd >= 0)
        close(site->peer_hold_fd);
}

void cluster_drop_site(struct cluster *cluster)
{
    struct site *site = &cluster->sites[--cluster->site_count];
    check(site->process == NULL);
    while (cluster->link_count > 0) {
        const struct cluster_link *link = &cluster->links[cluster->link_count - 1];
        if (link->from != site && link->to != site)
            break;
        proxy_free(link->proxy);
        cluster->link_count--;
    }
    site_release(site);
}

/* ---- Links ---- */

static bool hold_peer_port(struct site *site, struct buf *error)
{
    site->peer_address = (struct address){.host = "127.0.0.1"};
    int held = address_hold(&site->peer_address);
    if (held < 0) {
        buf_printf(error, "no port where the other regions reach %s: %s", site->name,
                   strerror(-held));
        return false;
    }
    site->peer_hold_fd = held;
    return true;
}

static bool append_link(struct site *from, struct site *to, struct buf *error)
{
    struct cluster *cluster = from->cluster;
    char name[LINK_NAME_BYTES];
    struct address listen = {.host = "127.0.0.1"}, upstream;
    snprintf(name, sizeof(name), "%s->%s", from->name, to->name);
    if (proxy_find(&cluster->proxies, name) != NULL) {
        buf_printf(error, "a proxy of yours has the name of the link %s; delete that proxy", name);
        return false;
    }
    check(address_parse(bytes_text(to->dial), &upstream));
    struct cluster_link *link = &cluster->links[cluster->link_count++];
    *link = (struct cluster_link){.from = from,
                                  .to = to,
                                  .proxy =
                                      proxy_new(&cluster->proxies, name, &listen, &upstream, true)};
    link->proxy->target = to->peer_address;
    int failed = proxy_enable(link->proxy);
    if (failed != 0) {
        buf_printf(error, "no port for the link %s: %s", name, strerror(-failed));
        return false;
    }
    link_configure(link);
    link_cut(link, false); /* it is down all the same while one of its ends is isolated */
    return true;
}

bool cluster_link_sites(struct cluster *cluster, uint32_t first, struct buf *error)
{
    struct site *sites = cluster->sites;
    for (uint32_t i = first; i < cluster->site_count; i++)
        if (!hold_peer_port(&sites[i], error))
            return false;
    for (uint32_t i = 0; i < cluster->site_count; i++)
        for (uint32_t j = i < first ? first : 0; j < cluster->site_count; j++)
            if (i != j && !append_link(&sites[i], &sites[j], error))
                return false;
    return true;
}
