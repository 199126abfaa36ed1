/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the lookups in a sandbox's network. It never asks another server. */

#include <stdio.h>
#include <strings.h>
#include <sys/utsname.h>

#include "chaos/cluster/aws_names.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/sandbox/sandbox_internal.h"
#include "conflict/base/alloc.h"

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
    if (door_resolve(sandbox->door, region, sandbox_caller(sandbox, resolver->network)))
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

uint32_t sandbox_find_host(const struct sandbox *sandbox, const char *name)
{
    const struct config *config = sandbox->cluster->config;
    for (uint32_t i = 0; i < config->allowed_port_count && *name != 0; i++)
        if (strcasecmp(config->allowed_ports[i].name, name) == 0)
            return SANDBOX_HOSTS_IP + i;
    return 0;
}

struct dns_result sandbox_resolve(void *context, const struct dns_query *query)
{
    const struct resolver *resolver = context;
    loop_refresh_time(resolver->sandbox->cluster->loop);
    const struct sandbox_others *others = &resolver->sandbox->of_others;
    const struct aws_name name = aws_names_find(bytes_text(query->name));
    if (name.kind == AWS_NAME_DYNAMODB)
        return (struct dns_result){
            true, query->type == DNS_TYPE_A ? find_dynamodb(resolver, name.region) : 0};
    if (name.kind == AWS_NAME_SIMULATED)
        return (struct dns_result){true, SANDBOX_SERVICES_IP};
    if (sandbox_find_host(resolver->sandbox, query->name) != 0)
        return (struct dns_result){true, sandbox_find_host(resolver->sandbox, query->name)};
    if (is_local(query->name))
        return (struct dns_result){true, INADDR_LOOPBACK};
    if (others->server != NULL && query->type != DNS_TYPE_PTR &&
        (name.kind == AWS_NAME_OTHER || others->is_own_host(others->context, query->name)))
        return (struct dns_result){true, SANDBOX_OTHERS_IP};
    if (query->type != DNS_TYPE_PTR)
        sandbox_note_missed(resolver->sandbox->unknown_names, query->name);
    return (struct dns_result){.exists = false};
}
