/* SPDX-License-Identifier: Apache-2.0 */
/* A listener refuses connections by a shutdown of its socket, which keeps the port. It drops their
 * packets by asking for a TTL that no packet has. Both work for an ordinary user, and leave the
 * open connections alone. */

#include "chaos/cluster/door/door_endpoint.h"

#include <stdio.h>
#include <unistd.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/door/door_internal.h"
#include "conflict/base/alloc.h"

enum { TTL_MAX = 255 };

/* What becomes of a new connection. Of several, the last one holds. */
enum endpoint_state {
    ENDPOINT_OPEN,
    ENDPOINT_REFUSES,
    ENDPOINT_DROPS,
    ENDPOINT_UNNAMED /* lookups fail, and it closes and refuses connections */
};

struct listener {
    struct list link;
    struct door_listener_config config;
    struct descriptor_claim claim;
    bool listens;
};

struct door_endpoints {
    struct door *door;
    struct list listeners;
    bool down[CLUSTER_MAX]; /* the Region's process has ended, and no new one serves */
    char *failure;
};

static enum endpoint_state state_of_rule(const struct fault_rule *rule)
{
    if (rule->kind != FAULTS_CLIENTS || rule->how == FAULTS_RESET)
        return ENDPOINT_OPEN;
    if (rule->how == FAULTS_DNS)
        return ENDPOINT_UNNAMED;
    return rule->how == FAULTS_BLACKHOLE ? ENDPOINT_DROPS : ENDPOINT_REFUSES;
}

static enum endpoint_state state_of(const struct door *door, const struct region_process *region)
{
    if (region == NULL || region->cluster->resetting)
        return ENDPOINT_OPEN;
    const struct faults *blocks = &door->blocks[region->index];
    enum endpoint_state state =
        region->cluster->endpoints->down[region->index] ? ENDPOINT_REFUSES : ENDPOINT_OPEN;
    for (uint32_t i = 0; i < blocks->count; i++)
        if (state_of_rule(&blocks->rules[i]) > state)
            state = state_of_rule(&blocks->rules[i]);
    return state;
}

/* Returns 0 or a negative errno. */
static int update_listener(struct door *door, struct listener *listener)
{
    enum endpoint_state state = state_of(door, listener->config.region);
    int fd = listener->config.fd, ttl = state == ENDPOINT_DROPS ? TTL_MAX : 0;
    (void)setsockopt(fd, IPPROTO_IPV6, IPV6_MINHOPCOUNT, &ttl, sizeof(ttl));
    if (setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl, sizeof(ttl)) != 0 && ttl != 0)
        return -errno;
    if (state == ENDPOINT_UNNAMED)
        server_close_idle(door->server, &listener->config);
    if (listener->listens == (state == ENDPOINT_OPEN || state == ENDPOINT_DROPS))
        return 0;
    if (!listener->listens) {
        int status = server_add_listener(door->server, fd, &listener->config);
        listener->listens = status == 0;
        return status;
    }
    /* Take the socket from libuv first, whose loop would spin on one that is shut down. */
    server_remove_listener(door->server, &listener->config);
    listener->listens = false;
    return shutdown(fd, SHUT_RD) == 0 ? 0 : -errno;
}

int door_add_listener(struct door *door, const struct door_listener_config *config)
{
    struct cluster *cluster = door->route.cluster;
    struct listener *listener = xmalloc(sizeof(*listener));
    *listener = (struct listener){.config = *config,
                                  .claim = descriptors_reserve(&cluster->loop->descriptors, 2)};
    list_append(&cluster->endpoints->listeners, &listener->link);
    return update_listener(door, listener);
}

const struct door_listener_config *door_listener_of(const struct exchange *exchange)
{
    return exchange_listener_tag(exchange);
}

bool door_resolve(struct door *door, const struct region_process *region)
{
    return state_of(door, region) != ENDPOINT_UNNAMED;
}

static void note_status(const struct region_process *region, int status)
{
    struct door_endpoints *endpoints = region->cluster->endpoints;
    if (status == 0)
        return;
    free(endpoints->failure);
    endpoints->failure =
        text_new("the endpoint of %s has failed: %s", region->name, strerror(-status));
    fprintf(stderr, "tidemark: %s\n", endpoints->failure);
}

void door_endpoints_update(struct door *door, const struct region_process *region)
{
    list_each_of(struct listener, listener, &region->cluster->endpoints->listeners)
        if (listener->config.region == region)
            note_status(region, update_listener(door, listener));
}

static int take_socket(struct door *door, struct region_process *region)
{
    const struct door_listener_config config = {region->endpoint_fd, .region = region};
    region->endpoint_fd = -1;
    return config.fd < 0 ? 0 : door_add_listener(door, &config);
}

static void on_notice(struct region_process *region, enum region_notice notice)
{
    struct door_endpoints *endpoints = region->cluster->endpoints;
    if (notice == NOTICE_STATE || notice == NOTICE_RESET)
        endpoints->down[region->index] = cluster_interruption(region->cluster) == NULL &&
                                         region->state != REGION_RUNNING &&
                                         region->state != REGION_PAUSED;
    note_status(region, take_socket(endpoints->door, region));
    door_endpoints_update(endpoints->door, region);
    if (notice == NOTICE_STATE && region->state == REGION_DEAD)
        door_degrade_drop_responses(endpoints->door, region);
}

bool door_endpoints_open(struct door *door, struct buf *error)
{
    struct cluster *cluster = door->route.cluster;
    struct door_endpoints *endpoints = cluster->endpoints = xcalloc(1, sizeof(*endpoints));
    cluster->update_endpoint = on_notice;
    endpoints->door = door;
    list_init(&endpoints->listeners);
    cluster_each(region, cluster) {
        int status = take_socket(door, region);
        if (status != 0)
            return text_fail(error, "the endpoint of %s can't listen on port %u: %s", region->name,
                             region->endpoint.port, strerror(-status));
    }
    return true;
}

void door_endpoints_close(struct door *door)
{
    struct cluster *cluster = door->route.cluster;
    list_each_of(struct listener, listener, &cluster->endpoints->listeners) {
        close(listener->config.fd);
        descriptors_release(&cluster->loop->descriptors, &listener->claim);
        free(listener);
    }
    free(cluster->endpoints->failure);
    free(steal(&cluster->endpoints));
}
