/* SPDX-License-Identifier: Apache-2.0 */
/* Splitting and printing of addresses, and the holding of ports. The holder works because Linux
 * lets two sockets with SO_REUSEADDR share a port as long as only one of them listens, and never
 * gives a bound port to a socket that asked for any. */

#include "chaos/base/os/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "conflict/base/alloc.h"
#include "net/server.h"

enum { PORT_DRAWS_MAX = 16 };

const char address_expected[] = "expected HOST:PORT with a port from 0 to 65535";

bool address_parse(struct bytes text, struct address *ret)
{
    if (text.len == 0 || memchr(text.at, 0, text.len) != NULL)
        return false;
    const uint8_t *colon = memrchr(text.at, ':', text.len);
    if (colon == NULL)
        return false;
    struct bytes host = bytes_make(text.at, (size_t)(colon - text.at));
    struct bytes port = bytes_make(colon + 1, text.len - host.len - 1);
    if (host.len >= 2 && host.at[0] == '[' && host.at[host.len - 1] == ']')
        host = bytes_make(host.at + 1, host.len - 2);
    else if (memchr(host.at, ':', host.len) != NULL)
        return false;
    /* Go reads an empty host as every interface; we listen on loopback unless told otherwise. */
    if (host.len == 0)
        host = bytes_literal("127.0.0.1");
    uint64_t number;
    if (host.len >= sizeof(ret->host) || !decimal_decode(port, 5, &number) || number > UINT16_MAX)
        return false;
    *ret = (struct address){.port = (uint16_t)number};
    memcpy(ret->host, host.at, host.len);
    return true;
}

void address_print(const struct address *address, char ret[ADDRESS_MAX])
{
    bool bracket = strchr(address->host, ':') != NULL;
    snprintf(ret, ADDRESS_MAX, bracket ? "[%s]:%u" : "%s:%u", address->host, address->port);
}

bool address_numeric(const struct address *address, struct sockaddr_storage *ret)
{
    const char *host = strcmp(address->host, "localhost") == 0 ? "127.0.0.1" : address->host;
    memset(ret, 0, sizeof(*ret));
    struct sockaddr_in *four = (struct sockaddr_in *)ret;
    if (inet_pton(AF_INET, host, &four->sin_addr) == 1) {
        four->sin_family = AF_INET;
        four->sin_port = htons(address->port);
        return true;
    }
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)ret;
    if (inet_pton(AF_INET6, host, &six->sin6_addr) == 1) {
        six->sin6_family = AF_INET6;
        six->sin6_port = htons(address->port);
        return true;
    }
    return false;
}

bool address_is_loopback(const struct address *address)
{
    struct sockaddr_storage socket_address;
    if (!address_numeric(address, &socket_address))
        return false;
    if (socket_address.ss_family == AF_INET) {
        const struct sockaddr_in *four = (const struct sockaddr_in *)&socket_address;
        return ntohl(four->sin_addr.s_addr) >> 24 == 127;
    }
    const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&socket_address;
    return IN6_IS_ADDR_LOOPBACK(&six->sin6_addr) != 0;
}

void address_make_dialled(struct address *address)
{
    if (strcmp(address->host, "0.0.0.0") == 0)
        snprintf(address->host, sizeof(address->host), "127.0.0.1");
    else if (strcmp(address->host, "::") == 0)
        snprintf(address->host, sizeof(address->host), "::1");
}

const char *address_usable_host(const char *host)
{
    if (strcmp(host, "::") != 0)
        return host;
    int fd = address_hold(&(struct address){.host = "::1"});
    file_close(&fd);
    return fd == -EADDRNOTAVAIL || fd == -EAFNOSUPPORT ? "0.0.0.0" : host;
}

void address_from_socket(const struct sockaddr_storage *from, struct address *ret)
{
    *ret = (struct address){.port = 0};
    if (from->ss_family == AF_INET) {
        const struct sockaddr_in *four = (const struct sockaddr_in *)from;
        inet_ntop(AF_INET, &four->sin_addr, ret->host, sizeof(ret->host));
        ret->port = ntohs(four->sin_port);
    } else {
        const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)from;
        inet_ntop(AF_INET6, &six->sin6_addr, ret->host, sizeof(ret->host));
        ret->port = ntohs(six->sin6_port);
    }
}

int address_hold(struct address *address)
{
    struct sockaddr_storage at;
    if (!address_numeric(address, &at))
        return -EADDRNOTAVAIL;
    int fd = socket(at.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int on = 1;
    socklen_t len =
        at.ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        bind(fd, (const struct sockaddr *)&at, len) != 0 ||
        getsockname(fd, (struct sockaddr *)&at, &len) != 0) {
        file_close(&fd);
        return -errno;
    }
    struct address bound;
    address_from_socket(&at, &bound);
    address->port = bound.port;
    return fd;
}

int address_hold_both(struct address *address, struct address_hold *ret)
{
    struct sockaddr_storage numeric;
    bool both = address_numeric(address, &numeric) && server_wants_ipv6_loopback(&numeric);
    for (int draws = 1;; draws++) {
        struct address first = *address, second = {.host = "::1"};
        int fd = address_hold(&first);
        if (fd < 0)
            return fd;
        second.port = first.port;
        int ipv6_fd = both ? address_hold(&second) : -EADDRNOTAVAIL;
        if (ipv6_fd != -EADDRINUSE || address->port != 0 || draws == PORT_DRAWS_MAX) {
            *ret = (struct address_hold){fd, ipv6_fd < 0 ? -1 : ipv6_fd};
            address->port = first.port;
            return 0;
        }
        close(fd);
    }
}

void address_release(struct address_hold *hold)
{
    file_close(&hold->fd);
    file_close(&hold->ipv6_fd);
    *hold = ADDRESS_HOLD_NONE;
}

/* ---- Servers ---- */

/* The port is held first, so that port 0 gives one that is free on both addresses. */

struct server *address_listen(struct loop *loop, const char *address,
                              const struct server_limits *limits, const struct server_tls *tls,
                              const struct server_handler *handler, char *error, size_t error_len)
{
    struct address_hold hold = ADDRESS_HOLD_NONE;
    struct address held;
    char chosen[ADDRESS_MAX];
    if (address_parse(bytes_text(address), &held) && held.port == 0 &&
        address_hold_both(&held, &hold) == 0) {
        address_print(&held, chosen);
        address = chosen;
    }
    struct server *server = server_listen(loop, address, limits, tls, handler, error, error_len);
    if (server != NULL && !server_add_ipv6_loopback(server))
        fprintf(stderr, "tidemark: another program listens on [::1]:%u: use 127.0.0.1\n",
                server_port(server));
    address_release(&hold);
    return server;
}

static int bind_loopback(int type, uint16_t port)
{
    const struct sockaddr_in any = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&any, sizeof(any)) == 0)
        return fd;
    file_close(&fd);
    return -1;
}

int address_claim(char ret[ADDRESS_MAX])
{
    enum { PORT_LOW = 61000, PORT_COUNT = 4500 }; /* above the ports that Linux hands out */
    for (uint64_t i = 0, first = uv_hrtime() / 1000; i < PORT_COUNT; i++) {
        uint16_t port = (uint16_t)(PORT_LOW + (first + i) % PORT_COUNT);
        int claim = bind_loopback(SOCK_DGRAM, port);
        int trial cleanup(file_close) = claim < 0 ? -1 : bind_loopback(SOCK_STREAM, port);
        if (trial >= 0) {
            snprintf(ret, ADDRESS_MAX, "127.0.0.1:%u", port);
            return claim;
        }
        file_close(&claim);
    }
    return -1;
}
