/* SPDX-License-Identifier: Apache-2.0 */
/* The listening socket, the sweep over time limits, and draining. The sweep's step follows the
 * shortest limit, and it runs only while there are connections, so an idle process sleeps. */

#include "net/server.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/server_internal.h"
#include "net/tls/issuer.h"

enum { BACKLOG = 1024, SWEEP_MS_MIN = 5, SWEEP_MS_MAX = 500, SWEEP_LATE_MS = 100 };

struct server_limits server_limits_default(void)
{
    return (struct server_limits){
        .connections_max = 4096,
        .head_bytes_max = 32 << 10,
        .body_bytes_max = 16 << 20,
        .body_bytes_total_max = 256 << 20,
        .answer_bytes_total_max = 256 << 20,
        .streams_max = 256,
        .pipeline_max = 64,
        .output_bytes_max = 4 << 20,
        .idle_ms_max = 60000,
        .request_ms_max = 30000,
        .message_bytes_max = 4 << 20,
    };
}

struct bytes http_request_header(const struct http_request *request, const char *name)
{
    return head_find(request->headers, request->header_count, name);
}

void server_release(struct server *server)
{
    check(server->holds > 0);
    if (--server->holds > 0)
        return;
    check(list_empty(&server->conns));
    pool_deinit(&server->pool);
    if (server->tls)
        SSL_CTX_free(server->tls);
    free(server);
}

static void own_handle_closed(uv_handle_t *handle)
{
    server_release(handle->data);
}

static struct server_listener *listener_new(struct server *server)
{
    struct server_listener *listener = xcalloc(1, sizeof(*listener));
    check(uv_tcp_init(&server->loop->uv, &listener->handle) == 0);
    listener->handle.data = server;
    list_append(&server->listeners, &listener->link);
    server->holds++;
    return listener;
}

static void listener_closed(uv_handle_t *handle)
{
    server_release(handle->data);
    free(container_of(handle, struct server_listener, handle));
}

static void listener_close(struct server_listener *listener)
{
    list_remove(&listener->link);
    uv_close((uv_handle_t *)&listener->handle, listener_closed);
}

static void stop_listening(struct server *server)
{
    list_each_of(struct server_listener, listener, &server->listeners)
        listener_close(listener);
}

static void finish_drain(struct server *server)
{
    void (*drained)(void *context) = server->drained;
    server->drained = NULL;
    server->drain_until_ms = UINT64_MAX;
    if (drained)
        drained(server->drained_context);
}

static void close_conns(struct server *server)
{
    list_each(link, spare, &server->conns) conn_close(container_of(link, struct conn, link));
}

static void sweep(uv_timer_t *timer)
{
    struct server *server = timer->data;
    loop_refresh_time(server->loop);
    uint64_t now_ms = server_now_ms(server);
    bool late = now_ms - server->swept_ms > 2 * server->sweep_step_ms + SWEEP_LATE_MS;
    server->swept_ms = now_ms;
    if (late)
        return; /* we were paused: what clients sent meanwhile is read before they are judged */
    list_each(link, spare, &server->conns) conn_sweep(container_of(link, struct conn, link));
    if (server->drained && server_now_ms(server) >= server->drain_until_ms)
        close_conns(server);
    if (server->drained && list_empty(&server->conns))
        finish_drain(server);
}

static uint64_t sweep_ms(const struct server_limits *limits)
{
    uint64_t least =
        limits->idle_ms_max < limits->request_ms_max ? limits->idle_ms_max : limits->request_ms_max;
    uint64_t step = least / 8;
    if (step < SWEEP_MS_MIN)
        return SWEEP_MS_MIN;
    return step > SWEEP_MS_MAX ? SWEEP_MS_MAX : step;
}

static void start_sweep(struct server *server, uint64_t step_ms)
{
    server->sweeping = true;
    server->sweep_step_ms = step_ms;
    server->swept_ms = server_now_ms(server);
    uv_timer_start(&server->sweep, sweep, step_ms, step_ms);
}

void server_conn_added(struct server *server, struct conn *conn)
{
    server->holds++;
    server->stats.connections++;
    list_append(&server->conns, &conn->link);
    if (!server->sweeping)
        start_sweep(server, sweep_ms(&server->limits));
}

static bool make_room(struct server *server, uv_stream_t *listener, struct conn *conn)
{
    struct descriptor_claim *claim = &conn->tcp.claim;
    if (container_of(listener, struct server_listener, handle)->is_private)
        return tcp_admit(&server->loop->descriptors, listener, DESCRIPTORS_CONTROL, 1, claim);
    if (tcp_admit(&server->loop->descriptors, listener, server->limits.use, 1, claim))
        return server->stats.connections <= server->limits.connections_max;
    if (!server->limits.evicts_idle)
        return false;
    list_each_of(struct conn, old, &server->conns) {
        if (old != conn && conn_is_idle(old)) {
            conn_close(old);
            return tcp_admit(&server->loop->descriptors, listener, server->limits.use, 1, claim);
        }
    }
    return false;
}

bool server_admit(struct server *server, uv_stream_t *listener, struct conn *conn)
{
    bool admitted = make_room(server, listener, conn);
    if (!admitted && server->handler.surplus)
        server->handler.surplus(server->handler.context);
    return admitted;
}

void server_conn_gone(struct server *server, struct conn *conn)
{
    if (server->handler.ended && !server->closing && conn->host.number > 0)
        server->handler.ended(server->handler.context, conn->host.number, conn->tcp.reset);
    list_remove(&conn->link);
    server->stats.connections--;
    if (!list_empty(&server->conns))
        return;
    if (server->sweeping && !server->closing) {
        server->sweeping = false;
        uv_timer_stop(&server->sweep);
    }
    if (server->drained)
        finish_drain(server);
}

static void connection_came(uv_stream_t *listener, int status)
{
    struct server *server = listener->data;
    if (status < 0)
        return; /* the client has gone already, or descriptors are short: libuv sheds it */
    loop_refresh_time(server->loop);
    conn_accept(server, listener);
}

static bool listen_at(uv_tcp_t *listener, const char *address, char *error, size_t error_len,
                      struct sockaddr_storage *ret_bound)
{
    struct sockaddr_storage where;
    if (!tcp_address(address, &where)) {
        snprintf(error, error_len, "%s is not an address like 127.0.0.1:8000", address);
        return false;
    }
    int status = uv_tcp_bind(listener, (struct sockaddr *)&where, 0);
    if (status == 0)
        status = uv_listen((uv_stream_t *)listener, BACKLOG, connection_came);
    int len = sizeof(where);
    if (status == 0)
        status = uv_tcp_getsockname(listener, (struct sockaddr *)&where, &len);
    if (status < 0) {
        snprintf(error, error_len, "cannot listen on %s: %s", address, uv_strerror(status));
        return false;
    }
    *ret_bound = where;
    return true;
}

static bool start_listening(struct server *server, const char *address, char *error,
                            size_t error_len)
{
    struct sockaddr_storage where;
    if (!listen_at(&listener_new(server)->handle, address, error, error_len, &where))
        return false;
    server->wants_ipv6_listener = server_wants_ipv6_loopback(&where);
    server->port = where.ss_family == AF_INET6
                       ? ntohs(((struct sockaddr_in6 *)(void *)&where)->sin6_port)
                       : ntohs(((struct sockaddr_in *)(void *)&where)->sin_port);
    return true;
}

struct server *server_listen(struct loop *loop, const char *address,
                             const struct server_limits *limits, const struct server_tls *tls,
                             const struct server_handler *handler, char *error, size_t error_len)
{
    check(handler->request != NULL);
    check(limits->streams_max > 0);
    check(limits->pipeline_max > 0);
    SSL_CTX *context = NULL;
    if (tls && tls->mutual) {
        context = tls->mutual;
        check(SSL_CTX_up_ref(context) == 1);
    } else if (tls && tls->certificate_file) {
        context = tls_context_new(tls->certificate_file, tls->key_file, error, error_len);
        if (!context)
            return NULL;
        if (tls->issuer)
            issuer_attach(tls->issuer, context);
    }
    struct server *server = xcalloc(1, sizeof(*server));
    server->loop = loop;
    server->limits = *limits;
    server->handler = *handler;
    server->tls = context;
    server->tls_optional = context && tls->optional;
    server->drain_until_ms = UINT64_MAX;
    server->holds = 1;
    list_init(&server->listeners);
    list_init(&server->conns);
    pool_init(&server->pool, limits->body_bytes_total_max);
    server->pool.loop = loop;
    check(uv_timer_init(&loop->uv, &server->sweep) == 0);
    server->sweep.data = server;
    if (address != NULL && !start_listening(server, address, error, error_len)) {
        server_close(server);
        return NULL;
    }
    return server;
}

bool server_wants_ipv6_loopback(const struct sockaddr_storage *address)
{
    if (address->ss_family != AF_INET)
        return false;
    uint32_t host = ntohl(((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr);
    return host == INADDR_LOOPBACK || host == INADDR_ANY;
}

bool server_add_ipv6_loopback(struct server *server)
{
    if (!server->wants_ipv6_listener)
        return true;
    const struct sockaddr_in6 where = {.sin6_family = AF_INET6,
                                       .sin6_port = htons(server->port),
                                       .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    uv_tcp_t *listener = &listener_new(server)->handle;
    server->wants_ipv6_listener = false;
    int status = uv_tcp_bind(listener, (const struct sockaddr *)&where, 0);
    if (status == 0)
        status = uv_listen((uv_stream_t *)listener, BACKLOG, connection_came);
    return status != UV_EADDRINUSE;
}

bool server_add_private_port(struct server *server, const char *address, char *error,
                             size_t error_len)
{
    struct sockaddr_storage where;
    struct server_listener *listener = listener_new(server);
    listener->is_private = true;
    return listen_at(&listener->handle, address, error, error_len, &where);
}

static void set_listener_gone(struct server *server, const void *tag, bool gone)
{
    list_each_of(struct conn, conn, &server->conns)
        if (conn->host.listener_tag == tag)
            conn->host.listener_gone = gone;
}

int server_add_listener(struct server *server, int fd, const void *tag)
{
    int duplicate = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0)
        return -errno;
    struct server_listener *listener = listener_new(server);
    listener->tag = tag;
    check(uv_tcp_open(&listener->handle, duplicate) == 0);
    int status = uv_listen((uv_stream_t *)&listener->handle, BACKLOG, connection_came);
    if (status < 0)
        listener_close(listener);
    set_listener_gone(server, tag, status < 0);
    return status;
}

void server_remove_listener(struct server *server, const void *tag)
{
    list_each_of(struct server_listener, listener, &server->listeners)
        if (listener->tag == tag)
            listener_close(listener);
    set_listener_gone(server, tag, true);
}

void server_close_idle(struct server *server, const void *tag)
{
    list_each_of(struct conn, conn, &server->conns)
        if (conn->host.listener_tag == tag && conn_is_idle(conn))
            conn_close(conn);
}

uint16_t server_port(const struct server *server)
{
    return server->port;
}

struct server_stats server_stats(const struct server *server)
{
    return server->stats;
}

void server_drain(struct server *server, uint64_t drain_ms, void (*done)(void *context),
                  void *context)
{
    check(!server->closing);
    stop_listening(server);
    server->drained = done;
    server->drained_context = context;
    server->drain_until_ms = server_now_ms(server) + drain_ms;
    list_each(link, spare, &server->conns) conn_drain(container_of(link, struct conn, link));
    /* Also when there is nothing to wait for, done comes later, not from within this call. */
    uint64_t step_ms = drain_ms / 8;
    start_sweep(server, step_ms < SWEEP_MS_MIN   ? SWEEP_MS_MIN
                        : step_ms > SWEEP_MS_MAX ? SWEEP_MS_MAX
                                                 : step_ms);
}

void server_close(struct server *server)
{
    if (server->closing)
        return;
    server->closing = true;
    server->drained = NULL;
    stop_listening(server);
    uv_close((uv_handle_t *)&server->sweep, own_handle_closed);
    close_conns(server);
}
