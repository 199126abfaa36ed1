/* SPDX-License-Identifier: Apache-2.0 */
/* Ports are held for the cluster's whole life: a dead Region's port refuses connections and comes
 * back with the Region. */

#include "chaos/cluster/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/baseline_files.h"
#include "conflict/base/check.h"

enum { LINK_NAME_BYTES = 96 };

/* ---- Open files ---- */

enum {
    HARNESS_DESCRIPTORS = 45, /* the loops, listeners, the journal, reports, a process's start */
    REGION_DESCRIPTORS = 10, /* its ports, and the pipes to its process and to the user's service */
};

static void warn(void *context, const char *text)
{
    (void)context;
    fprintf(stderr, "tidemark: %s\n", text);
}

void cluster_budget_descriptors(struct cluster *cluster)
{
    struct descriptors *budget = &cluster->loop->descriptors;
    budget->limit = (uint32_t)getdtablesize();
    budget->control_max = budget->pool_max = descriptors_share(budget->limit);
    budget->warn = warn;
    (void)descriptors_reserve(budget, HARNESS_DESCRIPTORS + baseline_files_open_max());
}

/* ---- Regions ---- */

struct region_process *cluster_append_region(struct cluster *cluster, uint16_t region, bool witness)
{
    check(cluster->region_count < CLUSTER_MAX);
    struct region_process *process = &cluster->regions[cluster->region_count];
    *process = (struct region_process){.cluster = cluster,
                                       .index = cluster->region_count++,
                                       .name = region_id_name(region),
                                       .id = region,
                                       .witness = witness,
                                       .hold = ADDRESS_HOLD_NONE,
                                       .peer_hold_fd = -1,
                                       .endpoint_fd = -1,
                                       .private_hold_fd = -1,
                                       .state = REGION_DEAD,
                                       .discard_damaged = cluster->config->discard_damaged_store};
    list_init(&process->waits);
    list_init(&process->api.waits);
    list_init(&process->arrival.waits);
    return process;
}

/* Returns 0 if any port will do. */
static uint16_t usual_port(const struct region_process *region)
{
    uint32_t door = region->cluster->config->port, port = door + 1 + region->index;
    return door == 0 || port > UINT16_MAX ? 0 : (uint16_t)port;
}

static void open_clients(struct region_process *region, const char *address)
{
    struct client_config client = {.address = address,
                                   .connections_max = REGION_CONNECTIONS_MAX,
                                   .connections_reserved = 2,
                                   .waiting_max = 10000,
                                   .connect_ms_max = 2000,
                                   .answer_bytes_max = 32 * 1024 * 1024};
    region->door = client_new(region->cluster->loop, &client);
    client.connections_max = 16;
    client.answer_bytes_max = 64 * 1024 * 1024;
    region->admin = client_new(region->cluster->loop, &client);
}

/* Holds a port for the harness alone, if clients could otherwise lock it out of the Region. */
static bool hold_private_port(struct region_process *region)
{
    struct address address = {.host = "127.0.0.1"};
    if (!descriptors_are_scarce(&region->cluster->loop->descriptors))
        return false;
    int held = address_hold(&address);
    if (held < 0)
        return false;
    region->private_hold_fd = held;
    address_print(&address, region->private_dial);
    return true;
}

void region_drop_private_port(struct region_process *region)
{
    region->private_dial[0] = 0;
    client_free(region->door);
    client_free(region->admin);
    open_clients(region, region->dial);
}

/* Returns 0 or a negative errno. */
static int hold_port(struct region_process *region, uint16_t port)
{
    struct cluster *cluster = region->cluster;
    snprintf(region->address.host, sizeof(region->address.host), "%s", cluster->config->listen);
    region->address.port = port;
    int failed = address_hold_both(&region->address, &region->hold);
    if (failed != 0)
        return failed;
    struct address dial = region->address;
    address_make_dialled(&dial);
    address_print(&dial, region->dial);
    open_clients(region, hold_private_port(region) ? region->private_dial : region->dial);
    region->reserve = descriptors_reserve(&cluster->loop->descriptors, REGION_DESCRIPTORS);
    return 0;
}

/* Compares by number, because Regions get their ports before the control API listens. */
static bool is_control_port(const struct config *config, uint16_t port)
{
    struct address control;
    return port != 0 && address_parse(bytes_text(config->control), &control) &&
           control.port == port;
}

bool region_hold_port(struct region_process *region, bool may_move, struct buf *error)
{
    uint16_t usual = usual_port(region);
    bool reserved = may_move && is_control_port(region->cluster->config, usual);
    int failed = reserved ? -EADDRINUSE : hold_port(region, usual);
    if (failed == 0)
        return true;
    if (!may_move)
        return text_fail(error,
                         "port %u, which region %s is to have, can't be taken: %s; choose another "
                         "--port (the regions take the ports that follow it)",
                         usual, region->name, strerror(-failed));
    failed = hold_port(region, 0);
    return failed == 0 || text_fail(error, "no port for region %s on %s: %s", region->name,
                                    region->address.host, strerror(-failed));
}

void region_report_moved_port(const struct region_process *region)
{
    uint16_t usual = usual_port(region);
    if (usual != 0 && usual != region->address.port)
        fprintf(stderr, "tidemark: port %u can't be taken, so region %s has port %u\n", usual,
                region->name, region->address.port);
}

void region_release(struct region_process *region)
{
    mux_client_close(region->mux);
    if (region->door != NULL) {
        client_free(region->door);
        client_free(region->admin);
    }
    spare_remove(region);
    free(region->command);
    address_release(&region->hold);
    file_close(&region->peer_hold_fd);
    file_close(&region->endpoint_fd);
    file_close(&region->private_hold_fd);
    descriptors_release(&region->cluster->loop->descriptors, &region->reserve);
}

void cluster_drop_region(struct cluster *cluster)
{
    struct region_process *region = &cluster->regions[--cluster->region_count];
    check(region->process == NULL);
    while (cluster->link_count > 0) {
        const struct cluster_link *link = &cluster->links[cluster->link_count - 1];
        if (link->from != region && link->to != region)
            break;
        proxy_free(link->proxy);
        cluster->link_count--;
    }
    region_release(region);
}

/* ---- Endpoints ---- */

/* Binds a free port a second time, by its number. A socket that has asked for any port would lose
 * it when it stops listening. */
static bool hold_endpoint(struct region_process *region, struct buf *error)
{
    uint32_t first = region->cluster->config->endpoint_port;
    uint32_t port = first == 0 ? 0 : first + region->index;
    struct address address = region->address;
    address.port = (uint16_t)port;
    int drawn = port == 0 ? address_hold(&address) : -1;
    int held = port > UINT16_MAX ? -ERANGE : address_hold(&address);
    file_close(&drawn);
    if (held < 0)
        return text_fail(
            error, "the endpoint of %s can't have port %u: %s; choose another --endpoint-port",
            region->name, port, strerror(-held));
    address_make_dialled(&address);
    region->endpoint = address;
    region->endpoint_fd = held;
    return true;
}

json_t *cluster_list_endpoints(const struct cluster *cluster, const char *host)
{
    json_t *endpoints = json_object();
    cluster_each(region, cluster) {
        struct address address = region->endpoint;
        char text[ADDRESS_MAX];
        if (host != NULL && strcmp(address.host, region->address.host) != 0)
            snprintf(address.host, sizeof(address.host), "%s", host);
        address_print(&address, text);
        if (!region->witness)
            json_object_set_new(endpoints, region->name, json_string(text));
    }
    return endpoints;
}

/* ---- Links ---- */

static bool hold_peer_port(struct region_process *region, struct buf *error)
{
    region->peer_address = (struct address){.host = "127.0.0.1"};
    int held = address_hold(&region->peer_address);
    if (held < 0)
        return text_fail(error, "no port where the other regions reach %s: %s", region->name,
                         strerror(-held));
    region->peer_hold_fd = held;
    return true;
}

static bool append_link(struct region_process *from, struct region_process *to, struct buf *error)
{
    struct cluster *cluster = from->cluster;
    char name[LINK_NAME_BYTES];
    struct address listen = {.host = "127.0.0.1"}, upstream;
    snprintf(name, sizeof(name), "%s->%s", from->name, to->name);
    if (proxy_find(&cluster->proxies, name) != NULL)
        return text_fail(error, "a proxy of yours has the name of the link %s; delete that proxy",
                         name);
    check(address_parse(bytes_text(to->dial), &upstream));
    struct cluster_link *link = &cluster->links[cluster->link_count++];
    *link = (struct cluster_link){.from = from,
                                  .to = to,
                                  .proxy =
                                      proxy_new(&cluster->proxies, name, &listen, &upstream, true)};
    link->proxy->target = to->peer_address;
    proxy_reserve(link->proxy, 1);
    int failed = proxy_enable(link->proxy);
    if (failed != 0)
        return text_fail(error, "no port for the link %s: %s", name, strerror(-failed));
    link_configure(link);
    link_cut(link, false); /* it is down all the same while one of its ends is isolated */
    return true;
}

bool cluster_link_regions(struct cluster *cluster, uint32_t first, struct buf *error)
{
    struct region_process *regions = cluster->regions;
    for (uint32_t i = first; i < cluster->region_count; i++)
        if (!regions[i].witness && !hold_endpoint(&regions[i], error))
            return false;
    for (uint32_t i = first; i < cluster->region_count; i++)
        if (!hold_peer_port(&regions[i], error))
            return false;
    for (uint32_t i = 0; i < cluster->region_count; i++)
        for (uint32_t j = i < first ? first : 0; j < cluster->region_count; j++)
            if (i != j && !append_link(&regions[i], &regions[j], error))
                return false;
    return true;
}
