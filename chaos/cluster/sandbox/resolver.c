/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the lookups in a sandbox's network. It never asks another server. */

#include <stdio.h>
#include <strings.h>
#include <sys/utsname.h>

#include "chaos/cluster/aws_names.h"
#include "chaos/cluster/door/door_endpoint.h"
#include "chaos/cluster/sandbox/dns.h"
#include "chaos/cluster/sandbox/sandbox_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct resolver {
    uv_udp_t handle; /* first, so that freeing it frees all */
    struct sandbox *sandbox;
    uint32_t network;
    char message[DNS_MESSAGE_MAX];
};

/* Finds DynamoDB's address, and starts the Region if the cluster lacks it. A Region that cannot be
 * started gets the shared address, where the front door's refusal says why. */
static uint32_t find_dynamodb(const struct resolver *resolver, uint16_t id)
{
    struct sandbox *sandbox = resolver->sandbox;
    struct buf refusal cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    const struct region_process *region = cluster_add_region(sandbox->cluster, id, &refusal);
    if (region == NULL || region->witness)
        return SANDBOX_SERVICES_IP;
    if (!sandbox_add_regions(sandbox, &error))
        fprintf(stderr, "tidemark: %s\n", buf_text(&error));
    sandbox->lookup_ns[resolver->network][region->index] = uv_hrtime();
    if (door_resolve(sandbox->door, region))
        return (uint32_t)SANDBOX_REGIONS_IP + id;
    sandbox->failed_lookup_ns[region->index] = uv_hrtime();
    return 0;
}

/* Whether it is the machine's own name, or ends in localhost. /etc/hosts need not have these. */
static bool is_local(const char *name)
{
    struct utsname machine;
    const char *dot = strrchr(name, '.');
    return strcmp(dot != NULL ? dot + 1 : name, "localhost") == 0 ||
           (uname(&machine) == 0 && strcasecmp(name, machine.nodename) == 0);
}

static void note_unknown(json_t *names, const char *name)
{
    json_object_del(names, name);
    if (json_object_size(names) == SANDBOX_UNKNOWN_NAMES_MAX)
        json_object_del(names, json_object_iter_key(json_object_iter(names)));
    json_object_set_new(names, name, json_integer((json_int_t)uv_hrtime()));
}

static struct dns_result resolve(const struct resolver *resolver, const struct dns_query *query)
{
    struct aws_name name = aws_names_find(query->name);
    if (name.dynamodb)
        return (struct dns_result){
            true, query->type == DNS_TYPE_A ? find_dynamodb(resolver, name.region) : 0};
    if (name.region != REGION_ID_NONE)
        return (struct dns_result){true, SANDBOX_SERVICES_IP};
    if (is_local(query->name))
        return (struct dns_result){true, INADDR_LOOPBACK};
    if (query->type != DNS_TYPE_PTR)
        note_unknown(resolver->sandbox->unknown_names, query->name);
    return (struct dns_result){.exists = false};
}

static void give_space(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    (void)suggested;
    struct resolver *resolver = handle->data;
    *ret = uv_buf_init(resolver->message, sizeof(resolver->message));
}

static void on_query(uv_udp_t *handle, ssize_t len, const uv_buf_t *space,
                     const struct sockaddr *client, unsigned flags)
{
    (void)flags;
    struct resolver *resolver = handle->data;
    struct buf response cleanup(buf_deinit) = {0};
    struct dns_query query;
    if (len <= 0 || !dns_decode(bytes_make(space->base, (size_t)len), &query))
        return;
    loop_refresh_time(resolver->sandbox->cluster->loop);
    dns_encode(&query, resolve(resolver, &query), &response);
    const uv_buf_t datagram = uv_buf_init((char *)response.at, (unsigned)response.len);
    (void)uv_udp_try_send(handle, &datagram, 1, client); /* else the client asks again */
}

uv_udp_t *sandbox_start_resolver(struct sandbox *sandbox, uint32_t network, int fd)
{
    struct resolver *resolver = xmalloc(sizeof(*resolver));
    *resolver = (struct resolver){.handle.data = resolver, .sandbox = sandbox, .network = network};
    check(uv_udp_init(&sandbox->cluster->loop->uv, &resolver->handle) == 0);
    check(uv_udp_open(&resolver->handle, fd) == 0);
    check(uv_udp_recv_start(&resolver->handle, give_space, on_query) == 0);
    return &resolver->handle;
}
