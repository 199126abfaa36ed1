/* SPDX-License-Identifier: Apache-2.0 */
/* A name of the cluster is never looked up, because it could resolve elsewhere. Another proxy is no
 * port of the cluster, because any program can take its port once it is deleted. */

#include "chaos/control/upstream.h"

#include <strings.h>

#include "chaos/service/instances.h"
#include "net/http.h"

uint16_t upstream_balancer_port(const struct cluster *cluster)
{
    const char *url = instances_url(cluster->instances);
    struct address users = {0};
    if (url != NULL)
        (void)address_parse(bytes_text(strrchr(url, ':')), &users);
    return users.port;
}

static bool is_localhost(const char *host)
{
    return strcmp(host, "localhost") == 0 || strcmp(host, "127.0.0.1") == 0;
}

static bool is_own_host(const struct config *config, const char *host)
{
    return is_localhost(host) || strcmp(host, "::1") == 0 || strcmp(host, config->listen) == 0 ||
           http_name_is_listed(bytes_text(host), config->allowed_hosts);
}

/* Returns the port that serves clients of this one, or 0. A Region's endpoint stands in for its own
 * port, whose routes under /tidemark/ would take the proxy's clients for local programs. */
static uint16_t find_own_port(const struct control *control, uint16_t port)
{
    if (port == control->door_port || port == upstream_balancer_port(control->cluster))
        return port;
    cluster_each(region, control->cluster)
        if (port == region->address.port || port == region->endpoint.port)
            return region->endpoint.port;
    return 0;
}

static bool is_allowed(const struct config *config, const struct address *upstream)
{
    for (uint32_t i = 0; i < config->allowed_port_count; i++) {
        const struct sandbox_port *allowed = &config->allowed_ports[i];
        if (allowed->port == upstream->port &&
            (*allowed->name == 0 ? is_localhost(upstream->host)
                                 : strcasecmp(allowed->name, upstream->host) == 0))
            return true;
    }
    return false;
}

bool upstream_find_target(const struct control *control, const struct address *upstream,
                          struct address *ret)
{
    const struct cluster *cluster = control->cluster;
    if (address_is_loopback(&control->address)) {
        *ret = *upstream;
        return true;
    }
    struct address own = cluster->regions[0].endpoint;
    own.port = find_own_port(control, upstream->port);
    bool is_own = own.port != 0 && is_own_host(cluster->config, upstream->host);
    if (!is_own && !is_allowed(cluster->config, upstream))
        return false;
    *ret = is_own ? own : *upstream;
    return true;
}
