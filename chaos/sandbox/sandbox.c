/* SPDX-License-Identifier: Apache-2.0 */
/* Opens the networks and their ports. The front door listens inside itself, so it knows where a
 * call comes from, and a connect can fail. Each other server outside is reached through a proxy. */

#include "chaos/sandbox/sandbox.h"

#include <errno.h>

#include "chaos/base/text/file.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/sandbox/sandbox_internal.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"

enum { DNS_PORT = 53, HTTP_PORT = 80, HTTPS_PORT = 443 };
/* The holder's channel, the resolver's two, two raw ones, and two listeners of the others' server.
 */
enum { NETWORK_DESCRIPTORS = 7 };

#define each_network(inside, sandbox)                                                              \
    for (struct network *inside = (sandbox)->networks;                                             \
         inside < (sandbox)->networks + SANDBOX_NETWORKS; inside++)                                \
        if (inside->entry.holder != 0)

static bool explain(int status, const struct address *address, struct buf *error)
{
    char text[ADDRESS_MAX];
    address_print(address, text);
    return status >= 0 ||
           text_fail(error, "the sandbox can't listen on %s: %s%s. " SANDBOX_OPT_OUT, text,
                     strerror(-status),
                     address_is_loopback(address) ? "" : "; it has only loopback addresses");
}

/* Binds the port of a server at 127.0.0.1 on ::1 too, which "localhost" may mean. Negative: the
 * server is elsewhere, or the machine has no IPv6. */
static int bind_ipv6(struct network *network, const struct address *address)
{
    return strcmp(address->host, "127.0.0.1") != 0
               ? -EADDRNOTAVAIL
               : network_bind(network, SOCK_STREAM, &(struct address){"::1", address->port});
}

/* ---- The front door ---- */

struct region_process *sandbox_caller(const struct sandbox *sandbox, uint32_t network)
{
    return network == SANDBOX_SHARED ? NULL
                                     : &sandbox->cluster->regions[network % SERVICE_REGIONS_MAX];
}

static struct door_listener_config listener_in(const struct sandbox *sandbox,
                                               const struct network *network)
{
    const uint32_t index = (uint32_t)(network - sandbox->networks);
    return (struct door_listener_config){.caller = sandbox_caller(sandbox, index),
                                         .network = network->entry.holder,
                                         .of_further = index >= SERVICE_REGIONS_MAX &&
                                                       index != SANDBOX_SHARED};
}

static int add_listener(struct sandbox *sandbox, const struct network *network,
                        struct region_process *region, const struct address *address, int fd)
{
    struct door_listener_config config = listener_in(sandbox, network);
    config.fd = fd;
    config.region = region;
    config.of_services = ntohl(inet_addr(address->host)) == SANDBOX_SERVICES_IP;
    return fd < 0 ? fd : door_add_listener(sandbox->door, &config);
}

static bool listen_at(struct sandbox *sandbox, struct region_process *region,
                      const struct address *address, struct buf *error)
{
    each_network(network, sandbox) {
        int fd = network_bind(network, SOCK_STREAM, address);
        if (!explain(add_listener(sandbox, network, region, address, fd), address, error))
            return false;
        if (region == NULL)
            (void)add_listener(sandbox, network, NULL, address, bind_ipv6(network, address));
    }
    return true;
}

static struct address address_of(uint32_t ip, uint16_t port)
{
    struct address address = {.port = port};
    inet_ntop(AF_INET, &(struct in_addr){htonl(ip)}, address.host, sizeof(address.host));
    return address;
}

static bool listen_as_aws(struct sandbox *sandbox, struct region_process *region, uint32_t ip,
                          struct buf *error)
{
    const struct address https = address_of(ip, HTTPS_PORT), http = address_of(ip, HTTP_PORT);
    return listen_at(sandbox, region, &https, error) && listen_at(sandbox, region, &http, error);
}

bool sandbox_add_regions(struct sandbox *sandbox, struct buf *error)
{
    while (sandbox->region_count < sandbox->cluster->region_count) {
        struct region_process *region = &sandbox->cluster->regions[sandbox->region_count++];
        if (!region->witness &&
            (!listen_as_aws(sandbox, region, (uint32_t)SANDBOX_REGIONS_IP + region->id, error) ||
             !listen_at(sandbox, region, &region->endpoint, error)))
            return false;
    }
    return true;
}

bool sandbox_add_others(struct sandbox *sandbox, struct sandbox_others others, struct buf *error)
{
    const struct address addresses[] = {address_of(SANDBOX_OTHERS_IP, HTTPS_PORT),
                                        address_of(SANDBOX_OTHERS_IP, HTTP_PORT)};
    sandbox->of_others = others;
    each_network(network, sandbox) {
        struct door_listener_config *tag = &sandbox->others[network - sandbox->networks];
        *tag = listener_in(sandbox, network);
        for (size_t i = 0; i < array_len(addresses); i++) {
            int fd cleanup(file_close) = network_bind(network, SOCK_STREAM, &addresses[i]);
            if (!explain(fd < 0 ? fd : server_add_listener(others.server, fd, tag), &addresses[i],
                         error))
                return false;
        }
    }
    return true;
}

/* ---- Other servers outside ---- */

static int add_proxy(struct sandbox *sandbox, const struct address *inside,
                     const struct address *server, int fd)
{
    char name[ADDRESS_MAX];
    if (fd < 0)
        return fd;
    address_print(server, name);
    struct proxy *proxy = proxy_new(&sandbox->forwards, name, inside, server, false);
    proxy->given_fd = fd;
    return proxy_enable(proxy);
}

static struct proxy *find_proxy(struct sandbox *sandbox, struct address server)
{
    char name[ADDRESS_MAX];
    address_make_dialled(&server);
    address_print(&server, name);
    return proxy_find(&sandbox->forwards, name);
}

int sandbox_forward(struct sandbox *sandbox, const struct address *address)
{
    struct address server = *address;
    if (sandbox == NULL || find_proxy(sandbox, server) != NULL)
        return 0;
    address_make_dialled(&server);
    each_network(network, sandbox) {
        int status =
            add_proxy(sandbox, &server, &server, network_bind(network, SOCK_STREAM, &server));
        if (status != 0)
            return status;
        (void)add_proxy(sandbox, &server, &server, bind_ipv6(network, &server));
    }
    return 0;
}

void sandbox_end_forward(struct sandbox *sandbox, const struct address *address)
{
    for (struct proxy *proxy; sandbox != NULL && (proxy = find_proxy(sandbox, *address)) != NULL;)
        proxy_free(proxy);
}

static bool forward(struct sandbox *sandbox, const struct address *address, struct buf *error)
{
    return explain(sandbox_forward(sandbox, address), address, error);
}

/* The proxy looks the host up outside, for each connection. So the host may start later. */
static bool forward_allowed(struct sandbox *sandbox, const struct sandbox_port *allowed,
                            struct buf *error)
{
    struct address inside = {"127.0.0.1", allowed->port}, server = inside;
    if (*allowed->name == 0)
        return forward(sandbox, &inside, error);
    inside = address_of(sandbox_find_host(sandbox, allowed->name), allowed->port);
    memcpy(server.host, allowed->name, sizeof(allowed->name));
    if (find_proxy(sandbox, server) != NULL)
        return true;
    each_network(network, sandbox) {
        int fd = network_bind(network, SOCK_STREAM, &inside);
        if (!explain(add_proxy(sandbox, &inside, &server, fd), &inside, error))
            return false;
    }
    return true;
}

bool sandbox_forward_balancer(struct sandbox *sandbox, struct buf *error)
{
    struct address address;
    if (sandbox == NULL || sandbox->cluster->instances == NULL)
        return true;
    const char *url = instances_url(sandbox->cluster->instances);
    check(address_parse(bytes_text(url + strlen("http://")), &address));
    return forward(sandbox, &address, error);
}

/* ---- Servers inside ---- */

/* Opens the socket in the first network in which the port has a listener, or else outside. */
static int open_socket(struct socket_source *source, const struct sockaddr *to)
{
    struct sandbox *sandbox = container_of(source, struct sandbox, sockets);
    struct address address;
    address_from_socket((const struct sockaddr_storage *)to, &address);
    each_network(network, sandbox) {
        if (address_is_loopback(&address) && network_has_listener(network, &address))
            return network->sockets.open(&network->sockets, to);
    }
    int fd = socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return fd < 0 ? -errno : fd;
}

struct socket_source *sandbox_sockets(struct sandbox *sandbox)
{
    return sandbox == NULL ? NULL : &sandbox->sockets;
}

const struct network_entry *sandbox_entry(const struct sandbox *sandbox)
{
    return sandbox == NULL ? NULL : &sandbox->networks[SANDBOX_SHARED].entry;
}

struct network *sandbox_instance_networks(struct sandbox *sandbox)
{
    return sandbox == NULL ? NULL : sandbox->networks;
}

/* ---- Life ---- */

static bool start_resolver(struct sandbox *sandbox, uint32_t network, struct buf *error)
{
    const struct address address = {SANDBOX_RESOLVER_HOST, DNS_PORT};
    struct resolver *resolver = &sandbox->resolvers[network];
    const struct dns_server_config config = {
        &sandbox->cluster->loop->uv,
        network_bind(&sandbox->networks[network], SOCK_DGRAM, &address),
        network_bind(&sandbox->networks[network], SOCK_STREAM, &address), sandbox_resolve,
        resolver};
    if (!explain(config.udp_fd, &address, error) || !explain(config.tcp_fd, &address, error)) {
        file_close(&config.udp_fd);
        file_close(&config.tcp_fd);
        return false;
    }
    *resolver = (struct resolver){sandbox, network, dns_server_open(&config)};
    return true;
}

static bool explain_ban(int status, struct buf *to)
{
    return text_fail(to,
                     "the sandbox needs user namespaces, which this machine refuses (%s). In "
                     "Docker, run the container with `--security-opt seccomp=unconfined "
                     "--security-opt apparmor=unconfined`. On Ubuntu, run `sudo sysctl -w "
                     "kernel.apparmor_restrict_unprivileged_userns=0`. In GitHub Actions, run that "
                     "command in an earlier step. Elsewhere, check that the sysctl "
                     "user.max_user_namespaces is above 0",
                     status == -ENOSPC ? "their limit is reached" : strerror(-status));
}

bool sandbox_is_allowed(struct buf *reason)
{
    int status = network_probe();
    return status == 0 || explain_ban(status, reason);
}

static bool needs_network(const struct config *config, uint32_t network)
{
    const struct service_settings *service = &config->service.settings;
    const uint32_t i = network % SERVICE_REGIONS_MAX;
    const bool has_instance = (service->regions >> i & 1) != 0 && service->addresses[i] == NULL;
    if (network >= SERVICE_REGIONS_MAX)
        return network == SANDBOX_SHARED ||
               (has_instance && service->scales_out && !service->of_template);
    return has_instance ||
           (i < config->region_count && config_has_callers(config, config->regions[i]));
}

static bool open_networks(struct sandbox *sandbox, struct buf *error)
{
    for (uint32_t i = 0; i < SANDBOX_NETWORKS; i++) {
        if (!needs_network(sandbox->cluster->config, i))
            continue;
        int status = network_open(&sandbox->networks[i], sandbox->directory);
        if (status != 0)
            return explain_ban(status, error) ||
                   text_fail(error, ". No program was started. " SANDBOX_OPT_OUT);
        sandbox->reset_watches[i][0] = reset_watch_open(sandbox, &sandbox->networks[i], AF_INET);
        sandbox->reset_watches[i][1] = reset_watch_open(sandbox, &sandbox->networks[i], AF_INET6);
        if (!start_resolver(sandbox, i, error))
            return false;
    }
    return true;
}

/* Whether there are instances, and each has its own network. One with an address runs elsewhere. */
static bool holds_all_instances(const struct service_settings *service)
{
    for (uint32_t i = 0; i < SERVICE_REGIONS_MAX; i++)
        if (service->addresses[i] != NULL)
            return false;
    return service->regions != 0;
}

bool sandbox_open(struct cluster *cluster, struct door *door, const struct address *control,
                  struct buf *error)
{
    const struct config *config = cluster->config;
    struct descriptors *budget = &cluster->loop->descriptors;
    if (!config->sandbox)
        return true;
    uint32_t network_count = 0;
    for (uint32_t i = 0; i < SANDBOX_NETWORKS; i++)
        network_count += needs_network(config, i);
    struct sandbox *sandbox = cluster->sandbox = xmalloc(sizeof(*sandbox));
    *sandbox = (struct sandbox){
        .cluster = cluster,
        .door = door,
        .reserve = descriptors_reserve(budget, network_count * NETWORK_DESCRIPTORS),
        .sockets = {open_socket},
        .unknown_names = json_object(),
        .refused_ports = json_object()};
    proxy_set_init(&sandbox->forwards, &cluster->proxy_thread, budget, config->seed);
    if (holds_all_instances(&config->service.settings))
        door_know_instances(door);
    struct address front = cluster->regions[0].endpoint;
    front.port = door_port(door);
    bool good = sandbox_write_files(sandbox, error) && open_networks(sandbox, error) &&
                listen_at(sandbox, NULL, &front, error) &&
                listen_as_aws(sandbox, NULL, SANDBOX_SERVICES_IP, error) &&
                sandbox_add_regions(sandbox, error) && forward(sandbox, control, error);
    for (uint32_t i = 0; good && i < config->allowed_port_count; i++)
        good = forward_allowed(sandbox, &config->allowed_ports[i], error);
    return good;
}

void sandbox_close(struct sandbox *sandbox)
{
    if (sandbox == NULL)
        return;
    proxy_set_deinit(&sandbox->forwards);
    for (uint32_t i = 0; i < SANDBOX_NETWORKS; i++) {
        dns_server_close(sandbox->resolvers[i].server);
        reset_watch_close(sandbox->reset_watches[i][0]);
        reset_watch_close(sandbox->reset_watches[i][1]);
        network_close(&sandbox->networks[i]);
    }
    descriptors_release(&sandbox->cluster->loop->descriptors, &sandbox->reserve);
    sandbox->cluster->sandbox = NULL;
    json_decref(sandbox->unknown_names);
    json_decref(sandbox->refused_ports);
    free(sandbox->directory);
    free(sandbox);
}
