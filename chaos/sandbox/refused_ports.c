/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the servers of the machine that a program has tried to reach from the sandbox, and the
 * instances that call a dead Region's DynamoDB. The kernel refuses such a connect by itself, so a
 * raw socket in each network picks up its TCP resets. */

#include <errno.h>
#include <linux/filter.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "chaos/base/os/handle.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text_output.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/sandbox/sandbox_internal.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"
#include "conflict/base/time_units.h"

enum { RESETS_PER_TURN_MAX = 64 };       /* so that a program in a tight loop cannot hold up ours */
#define REFUSAL_INTERVAL_NS (10 * MS_NS) /* nor fill the journal */

struct reset_watch {
    uv_poll_t poll;
    struct sandbox *sandbox;
    uint32_t network;
    int fd;
    uint32_t tcp_offset; /* a packet of IPv4 comes with its header, and one of IPv6 without */
};

/* Whether the port is an endpoint or an instance. These refuse connects while they are down. */
static bool is_ours(const struct sandbox *sandbox, uint16_t port)
{
    cluster_each(region, sandbox->cluster) {
        const struct instance *instance = instances_find(region);
        struct address own;
        if (region->endpoint.port == port ||
            (instance != NULL && address_parse(bytes_text(instance->address), &own) &&
             own.port == port))
            return true;
    }
    return false;
}

/* Tries to bind the port, because a connect would show in the server's log. */
static bool has_server_outside(uint16_t port)
{
    int fd cleanup(file_close) = address_hold(&(struct address){"127.0.0.1", port});
    return fd == -EADDRINUSE;
}

static void note_refusal(struct sandbox *sandbox, const struct address *server)
{
    if ((strcmp(server->host, "127.0.0.1") == 0 || strcmp(server->host, "::1") == 0) &&
        !is_ours(sandbox, server->port) && has_server_outside(server->port))
        sandbox_note_missed(sandbox->refused_ports, text_phrase("%u", server->port).text);
}

static bool is_dynamodb_of(const struct region_process *region, const struct address *server)
{
    struct in_addr ip;
    if (inet_pton(AF_INET, server->host, &ip) == 1 &&
        ntohl(ip.s_addr) == (uint32_t)SANDBOX_REGIONS_IP + region->id)
        return true;
    return server->port == region->endpoint.port &&
           strcmp(server->host, region->endpoint.host) == 0;
}

static void note_dynamodb_refusal(const struct reset_watch *watch, const struct address *server)
{
    struct sandbox *sandbox = watch->sandbox;
    const struct region_process *caller = sandbox_caller(sandbox, watch->network);
    const uint64_t now_ns = uv_hrtime();
    cluster_each(region, sandbox->cluster) {
        uint64_t *last_ns = &sandbox->refusal_ns[watch->network][region->index];
        if (caller == NULL || now_ns < *last_ns + REFUSAL_INTERVAL_NS ||
            !is_dynamodb_of(region, server))
            continue;
        *last_ns = now_ns;
        door_record_refused(sandbox->door, region, caller);
    }
}

bool sandbox_has_refused_further(const struct sandbox *sandbox, const struct region_process *caller,
                                 const struct region_process *region)
{
    return sandbox->refusal_ns[SERVICE_REGIONS_MAX + caller->index][region->index] != 0;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    const struct reset_watch *watch = container_of(poll, struct reset_watch, poll);
    for (int i = 0; i < RESETS_PER_TURN_MAX; i++) {
        uint8_t packet[sizeof(struct iphdr) + sizeof(struct tcphdr)];
        struct sockaddr_storage from;
        struct address server;
        if (recvfrom(watch->fd, packet, sizeof(packet), MSG_DONTWAIT, (struct sockaddr *)&from,
                     &(socklen_t){sizeof(from)}) < 0)
            return;
        address_from_socket(&from, &server);
        server.port = (uint16_t)(packet[watch->tcp_offset] << 8 | packet[watch->tcp_offset + 1]);
        note_refusal(watch->sandbox, &server);
        note_dynamodb_refusal(watch, &server);
    }
}

/* Keeps only the resets that answer a SYN, which have the sequence number 0 (RFC 9293, 3.10.7.1).
 */
static bool attach_filter(int fd, uint32_t tcp_offset)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
                 tcp_offset + (uint32_t)offsetof(struct tcphdr, th_flags)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TH_RST | TH_ACK, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, tcp_offset + (uint32_t)offsetof(struct tcphdr, th_seq)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0)};
    const struct sock_fprog filter = {array_len(steps), steps};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0;
}

struct reset_watch *reset_watch_open(struct sandbox *sandbox, struct network *network, int family)
{
    const uint32_t tcp_offset = family == AF_INET ? sizeof(struct iphdr) : 0;
    int fd = network_socket(network, family, SOCK_RAW, IPPROTO_TCP);
    if (fd < 0 || !attach_filter(fd, tcp_offset)) {
        file_close(&fd);
        return NULL;
    }
    struct reset_watch *watch = xmalloc(sizeof(*watch));
    *watch = (struct reset_watch){.sandbox = sandbox,
                                  .network = (uint32_t)(network - sandbox->networks),
                                  .fd = fd,
                                  .tcp_offset = tcp_offset};
    check(uv_poll_init(&sandbox->cluster->loop->uv, &watch->poll, fd) == 0);
    check(uv_poll_start(&watch->poll, UV_READABLE, on_readable) == 0);
    return watch;
}

void reset_watch_close(struct reset_watch *watch)
{
    if (watch == NULL)
        return;
    handle_close(&watch->poll, watch);
    close(watch->fd);
}
