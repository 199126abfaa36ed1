/* SPDX-License-Identifier: Apache-2.0 */
/* See tcp.h. The usual write is one send of the whole buffer, with no request and no allocation.
 * Only when the kernel takes less does the rest become a uv_write, during which new output gathers
 * again. libuv tells when there is input, and recv takes it. libuv itself would call read and
 * write, which pass through the kernel's file layer and cost a small request 3 % more. */

#include "net/tcp.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/socket_source.h"

/* Of one socket in a round, so that a fast sender cannot starve the others. */
enum { READS_MAX = 32 };
/* A loop with short rounds takes no more bytes than this. */
enum { SHORT_READ_BYTES_MAX = 128 << 10 };
enum { WRITE_BYTES_MAX = 512 << 10 }; /* of one system call */

/* -1 without a socket, which every system call refuses. */
static int descriptor_of(const struct tcp *tcp)
{
    int descriptor = -1;
    (void)uv_fileno((const uv_handle_t *)&tcp->handle, &descriptor);
    return descriptor;
}

static void handle_closed(uv_handle_t *handle)
{
    struct tcp *tcp = container_of(handle, struct tcp, handle);
    buf_deinit(&tcp->writing);
    buf_deinit(&tcp->out);
    tcp->owner->gone(tcp);
}

/* If the other side closed just before our last bytes came, a read shows only its orderly end. Its
 * reset of those bytes is left as the socket's error. */
static bool has_pending_reset(const struct tcp *tcp)
{
    int error;
    socklen_t len = sizeof(error);
    return getsockopt(descriptor_of(tcp), SOL_SOCKET, SO_ERROR, &error, &len) == 0 &&
           (error == EPIPE || error == ECONNRESET);
}

bool tcp_has_ended(const struct tcp *tcp)
{
    return poll(&(struct pollfd){.fd = descriptor_of(tcp), .events = POLLRDHUP}, 1, 0) > 0;
}

void tcp_close(struct tcp *tcp)
{
    if (tcp->closing)
        return;
    tcp->closing = true;
    tcp->reset = tcp->reset || has_pending_reset(tcp);
    loop_task_cancel(&tcp->flush);
    buf_reset(&tcp->out);
    loop_give_buf(tcp->loop, &tcp->out);
    uv_close((uv_handle_t *)&tcp->handle, handle_closed);
    descriptors_release(&tcp->loop->descriptors, &tcp->claim);
}

static void fail(struct tcp *tcp, int status)
{
    tcp->reset = status == UV_ECONNRESET || status == UV_EPIPE;
    tcp->owner->failed(tcp, uv_strerror(status));
}

static void write_done(uv_write_t *write, int status);

static int write_piece(struct tcp *tcp)
{
    size_t rest = tcp->writing.len - tcp->offered;
    uv_buf_t run = uv_buf_init((char *)tcp->writing.at + tcp->offered,
                               (unsigned)(rest < WRITE_BYTES_MAX ? rest : WRITE_BYTES_MAX));
    tcp->offered += run.len;
    return uv_write(&tcp->write, (uv_stream_t *)&tcp->handle, &run, 1, write_done);
}

static void write_done(uv_write_t *write, int status)
{
    struct tcp *tcp = container_of(write, struct tcp, write);
    if (status == 0 && !tcp->closing && tcp->offered < tcp->writing.len) {
        status = write_piece(tcp);
        if (status == 0)
            return;
    }
    tcp->write_busy = false;
    buf_reset(&tcp->writing);
    loop_give_buf(tcp->loop, &tcp->writing);
    if (tcp->closing)
        return;
    if (status < 0) {
        fail(tcp, status);
        return;
    }
    tcp_wake(tcp);
}

/* The kernel took `sent` bytes of out; libuv gets the rest. */
static bool write_rest(struct tcp *tcp, size_t sent)
{
    check(!tcp->write_busy);
    struct buf spare = loop_take_buf(tcp->loop);
    tcp->writing = tcp->out;
    tcp->out = spare;
    tcp->offered = sent;
    int status = write_piece(tcp);
    if (status < 0) {
        fail(tcp, status);
        return false;
    }
    tcp->write_busy = true;
    tcp->busy_since_ms = uv_now(&tcp->loop->uv);
    return true;
}

/* Offers out to the kernel; false when the connection broke. */
static bool write_out(struct tcp *tcp)
{
    size_t len = tcp->out.len < WRITE_BYTES_MAX ? tcp->out.len : WRITE_BYTES_MAX;
    ssize_t sent = send(descriptor_of(tcp), tcp->out.at, len, MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR || errno == ENOBUFS))
        sent = 0;
    if (sent < 0) {
        fail(tcp, uv_translate_sys_error(errno));
        return false;
    }
    if ((size_t)sent < tcp->out.len)
        return write_rest(tcp, (size_t)sent);
    buf_reset(&tcp->out);
    return true;
}

static void shutdown_done(uv_shutdown_t *shutdown, int status)
{
    (void)shutdown;
    (void)status; /* the other side has gone already: reading tells */
}

static void flush_task(struct loop_task *task)
{
    struct tcp *tcp = container_of(task, struct tcp, flush);
    while (!tcp->write_busy && !tcp->closing) {
        tcp->owner->fill(tcp);
        if (tcp->closing || tcp->out.len == 0)
            break;
        if (!write_out(tcp))
            return;
    }
    if (tcp->closing)
        return;
    if (tcp->out.len == 0)
        loop_give_buf(tcp->loop, &tcp->out);
    if (tcp->finishing && !tcp->shut && !tcp->write_busy && tcp->out.len == 0) {
        tcp->shut = true;
        uv_shutdown(&tcp->shutdown, (uv_stream_t *)&tcp->handle, shutdown_done);
    }
    tcp->owner->flushed(tcp);
}

void tcp_init(struct tcp *tcp, struct loop *loop, const struct tcp_owner *owner)
{
    *tcp = (struct tcp){.loop = loop, .owner = owner};
    check(uv_tcp_init(&loop->uv, &tcp->handle) == 0);
    loop_task_init(&tcp->flush, flush_task);
}

bool tcp_admit(struct descriptors *budget, uv_stream_t *listener, enum descriptor_use use,
               uint32_t count, struct descriptor_claim *ret)
{
    if (descriptors_claim(budget, use, count, ret))
        return true;
    struct sockaddr_storage own = {0};
    char address[80];
    (void)uv_tcp_getsockname((uv_tcp_t *)listener, (struct sockaddr *)&own, &(int){sizeof(own)});
    tcp_address_text((struct sockaddr *)&own, address, sizeof(address));
    descriptors_warn(budget, address, uv_now(listener->loop));
    return false;
}

static void connect_done(uv_connect_t *connect, int status)
{
    struct tcp *tcp = container_of(connect, struct tcp, connect);
    if (tcp->closing)
        return;
    loop_refresh_time(tcp->loop);
    if (status < 0) {
        fail(tcp, status);
        return;
    }
    tcp_start(tcp);
    if (!tcp->closing)
        tcp->owner->connected(tcp);
}

static int take_socket(struct tcp *tcp, const struct sockaddr *address)
{
    int fd = tcp->sockets->open(tcp->sockets, address);
    int status = fd < 0 ? fd : uv_tcp_open(&tcp->handle, fd);
    if (fd >= 0 && status < 0)
        close(fd);
    return status;
}

void tcp_connect(struct tcp *tcp, const struct sockaddr *address)
{
    int status = tcp->sockets != NULL ? take_socket(tcp, address) : 0;
    if (status == 0)
        status = uv_tcp_connect(&tcp->connect, &tcp->handle, address, connect_done);
    if (status < 0)
        fail(tcp, status);
}

/* Without a buffer libuv reads nothing, and calls on_readable with UV_ENOBUFS. */
static void give_no_space(uv_handle_t *handle, size_t suggested, uv_buf_t *run)
{
    (void)handle;
    (void)suggested;
    *run = (uv_buf_t){0};
}

/* Returns the bytes if they have filled the space, so that more input may wait; else 0. */
static size_t receive(struct tcp *tcp, size_t bytes_max)
{
    size_t room = 0;
    uint8_t *at = tcp->owner->space(tcp, &room);
    check(room > 0);
    room = room < bytes_max ? room : bytes_max;
    ssize_t len = recv(descriptor_of(tcp), at, room, 0);
    if (len > 0) {
        tcp->owner->received(tcp, (size_t)len);
        return (size_t)len == room ? room : 0;
    }
    int status = len == 0 ? UV_EOF : uv_translate_sys_error(errno);
    if (status == UV_EAGAIN || status == UV_EINTR)
        return 0;
    tcp_read(tcp, false);
    if (status == UV_EOF)
        tcp->owner->ended(tcp);
    else
        fail(tcp, status);
    return 0;
}

static void on_readable(uv_stream_t *stream, ssize_t status, const uv_buf_t *run)
{
    (void)run;
    struct tcp *tcp = container_of(stream, struct tcp, handle);
    check(status == UV_ENOBUFS);
    if (!tcp->has_read && tcp->loop->short_rounds &&
        ++tcp->loop->first_reads > LOOP_FIRST_READS_MAX)
        return; /* the next round finds it readable again */
    tcp->has_read = true;
    size_t left = tcp->loop->short_rounds ? SHORT_READ_BYTES_MAX : SIZE_MAX;
    for (int reads = 0; reads < READS_MAX && left > 0 && tcp->reading && !tcp->closing; reads++) {
        loop_refresh_time(tcp->loop);
        size_t len = receive(tcp, left);
        if (len == 0)
            return;
        left -= len;
    }
}

void tcp_start(struct tcp *tcp)
{
    uv_tcp_nodelay(&tcp->handle, 1);
    tcp_read(tcp, true);
}

void tcp_read(struct tcp *tcp, bool on)
{
    if (tcp->closing || tcp->reading == on)
        return;
    tcp->reading = on;
    if (!on) {
        uv_read_stop((uv_stream_t *)&tcp->handle);
        return;
    }
    int status = uv_read_start((uv_stream_t *)&tcp->handle, give_no_space, on_readable);
    if (status < 0)
        fail(tcp, status);
}

void tcp_wake(struct tcp *tcp)
{
    if (tcp->closing)
        return;
    if (tcp->out.cap == 0)
        tcp->out = loop_take_buf(tcp->loop);
    loop_soon(tcp->loop, &tcp->flush);
}

void tcp_finish(struct tcp *tcp)
{
    if (tcp->finishing)
        return;
    tcp->finishing = true;
    tcp_wake(tcp);
}

void tcp_send_last(struct tcp *tcp)
{
    if (!tcp->closing && !tcp->write_busy && tcp->out.len > 0)
        (void)send(descriptor_of(tcp), tcp->out.at, tcp->out.len, MSG_NOSIGNAL);
}

/* ---- Addresses ---- */

bool tcp_split_address(const char *text, struct tcp_name *ret)
{
    struct tcp_name name = {0};
    const char *colon = strrchr(text, ':');
    if (!colon || colon == text || (size_t)(colon - text) >= sizeof(name.host))
        return false;
    size_t len = (size_t)(colon - text);
    bool brackets = text[0] == '[' && colon[-1] == ']';
    memcpy(name.host, text + brackets, len - 2 * brackets);
    size_t digits = strspn(colon + 1, "0123456789");
    if (digits == 0 || digits >= sizeof(name.port) || colon[1 + digits] != '\0' ||
        strtol(colon + 1, NULL, 10) > 65535)
        return false;
    memcpy(name.port, colon + 1, digits);
    *ret = name;
    return true;
}

const struct addrinfo *tcp_choose_address(const struct addrinfo *found)
{
    for (const struct addrinfo *at = found; at; at = at->ai_next)
        if (at->ai_family == AF_INET)
            return at;
    return found;
}

static bool resolve(const char *text, int flags, struct sockaddr_storage *ret)
{
    struct tcp_name name;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | flags};
    struct addrinfo *found = NULL;
    if (!tcp_split_address(text, &name) || getaddrinfo(name.host, name.port, &hints, &found) != 0)
        return false;
    const struct addrinfo *chosen = tcp_choose_address(found);
    *ret = (struct sockaddr_storage){0};
    memcpy(ret, chosen->ai_addr, chosen->ai_addrlen);
    freeaddrinfo(found);
    return true;
}

bool tcp_address(const char *text, struct sockaddr_storage *ret_address)
{
    return resolve(text, 0, ret_address);
}

bool tcp_address_numeric(const char *text, struct sockaddr_storage *ret_address)
{
    return resolve(text, AI_NUMERICHOST, ret_address);
}

/* An IPv4 address becomes the IPv6 address by which a socket for both shows it. */
static struct in6_addr widen(const struct sockaddr *address)
{
    if (address->sa_family == AF_INET6)
        return ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    struct in6_addr wide = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(&wide.s6_addr[12], &((const struct sockaddr_in *)(const void *)address)->sin_addr, 4);
    return wide;
}

bool tcp_same_machine(const struct sockaddr *client, const struct sockaddr *reached)
{
    struct in6_addr from = widen(client), to = widen(reached);
    return IN6_IS_ADDR_LOOPBACK(&from) ||
           (IN6_IS_ADDR_V4MAPPED(&from) && from.s6_addr[12] == IN_LOOPBACKNET) ||
           IN6_ARE_ADDR_EQUAL(&from, &to);
}

void tcp_address_text(const struct sockaddr *address, char *text, size_t text_len)
{
    char host[64] = "?";
    if (address->sa_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)address;
        uv_ip6_name(in6, host, sizeof(host));
        snprintf(text, text_len, "[%s]:%u", host, ntohs(in6->sin6_port));
        return;
    }
    const struct sockaddr_in *in4 = (const struct sockaddr_in *)(const void *)address;
    uv_ip4_name(in4, host, sizeof(host));
    snprintf(text, text_len, "%s:%u", host, ntohs(in4->sin_port));
}
