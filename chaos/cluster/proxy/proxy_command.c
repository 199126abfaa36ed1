/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out commands on the proxies' thread: which connections come in, what a cut does to those
 * that are there, and which toxics they have. proxy_connection.c moves their bytes. */

#include <sys/socket.h>

#include "chaos/base/os/handle.h"
#include "chaos/base/text/file.h"
#include "chaos/cluster/proxy/proxy_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/tcp.h"

enum { BACKLOG = 128 };

/* ---- Listening ---- */

static bool admit(struct proxy *proxy, struct proxy_connection *connection)
{
    return proxy->counts.connections <= proxy->connections_reserved ||
           (proxy->counts.connections <= PROXY_CONNECTIONS_MAX &&
            tcp_admit(proxy->set->budget, (uv_stream_t *)proxy->listener, proxy->use,
                      PROXY_CONNECTION_DESCRIPTORS, &connection->claim));
}

static void open_or_refuse(struct proxy_connection *connection, bool accepted)
{
    struct proxy *proxy = connection->proxy;
    if (!accepted || !proxy->enabled || !admit(proxy, connection)) {
        if (accepted && !proxy->enabled) {
            proxy->counts.blocked_connections++;
            proxy->counts.blocked_bytes += proxy_connection_undelivered(connection);
        }
        proxy_connection_close(connection, true);
        return;
    }
    uv_tcp_nodelay(&connection->end[0], 1);
    if (!proxy->holds)
        proxy_connection_open(connection);
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct proxy *proxy = stream->data;
    if (status != 0)
        return;
    loop_refresh_time(proxy->loop);
    struct proxy_connection *connection = proxy_connection_new(proxy);
    open_or_refuse(connection, uv_accept(stream, (uv_stream_t *)&connection->end[0]) == 0);
}

/* Accepts the connections in the listen backlog. Their clients have connected before the command
 * that follows, so it must apply to them too. */
static void accept_backlog(struct proxy *proxy)
{
    int listener;
    if (proxy->listener == NULL || uv_fileno((uv_handle_t *)proxy->listener, &listener) != 0)
        return;
    for (int i = 0; i <= BACKLOG; i++) {
        int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0)
            return;
        struct proxy_connection *connection = proxy_connection_new(proxy);
        bool accepted = uv_tcp_open(&connection->end[0], fd) == 0;
        if (!accepted)
            file_close(&fd);
        open_or_refuse(connection, accepted);
    }
}

static void stop_listening(struct proxy *proxy)
{
    if (proxy->listener != NULL)
        handle_close(proxy->listener, proxy->listener);
    proxy->listener = NULL;
}

static int start_listening(struct proxy *proxy)
{
    struct sockaddr_storage at;
    if (proxy->listener != NULL)
        return 0;
    if (proxy->hold_fd < 0 && proxy->given_fd < 0) {
        int held = address_hold(&proxy->listen);
        if (held < 0)
            return held;
        proxy->hold_fd = held;
    }
    check(address_numeric(&proxy->listen, &at));
    proxy->listener = xcalloc(1, sizeof(*proxy->listener));
    check(uv_tcp_init(&proxy->loop->uv, proxy->listener) == 0);
    proxy->listener->data = proxy;
    int failed = proxy->given_fd >= 0
                     ? uv_tcp_open(proxy->listener, proxy->given_fd)
                     : uv_tcp_bind(proxy->listener, (const struct sockaddr *)&at, 0);
    proxy->given_fd = -1;
    if (failed == 0)
        failed = uv_listen((uv_stream_t *)proxy->listener, BACKLOG, on_connection);
    if (failed != 0)
        stop_listening(proxy);
    return failed;
}

static void release_port(struct proxy *proxy)
{
    stop_listening(proxy);
    file_close(&proxy->hold_fd);
    proxy->hold_fd = -1;
}

/* ---- Connections and toxics ---- */

/* Resets all connections. Only a cut counts them as `blocked`, which is its evidence. */
static void reset_connections(struct proxy *proxy, bool blocked)
{
    list_each_of(struct proxy_connection, connection, &proxy->connections) {
        proxy->counts.blocked_connections += blocked;
        proxy->counts.blocked_bytes += blocked ? proxy_connection_undelivered(connection) : 0;
        proxy_connection_close(connection, true);
    }
}

/* Lets nothing pass. A link keeps listening, so that it can count what it refuses. */
static void disable(struct proxy *proxy)
{
    proxy->enabled = false;
    if (!proxy->is_link)
        stop_listening(proxy);
    reset_connections(proxy, true);
}

/* Tells every connection's chain, and lets what follows from it happen. */
static void tell_chains(struct proxy *proxy, struct toxic *toxic,
                        void (*tell)(struct toxic_pipeline *, const struct toxic *, uint64_t))
{
    list_each_of(struct proxy_connection, connection, &proxy->connections) {
        tell(&connection->way[toxic->stream].pipeline, toxic, proxy->loop->mono_ns);
        proxy_connection_step(connection);
    }
}

void proxy_execute(void *context)
{
    struct proxy_command *command = context;
    struct proxy *proxy = command->proxy;
    accept_backlog(proxy);
    switch (command->kind) {
    case PROXY_ENABLE:
        command->failure = start_listening(proxy);
        proxy->enabled = command->failure == 0;
        break;
    case PROXY_DISABLE:
        disable(proxy);
        break;
    case PROXY_CLOSE:
        disable(proxy);
        release_port(proxy);
        break;
    case PROXY_DROP:
        reset_connections(proxy, false);
        break;
    case PROXY_REDIRECT:
        reset_connections(proxy, false);
        proxy->target = *command->target;
        break;
    case PROXY_RENEW:
        reset_connections(proxy, false);
        proxy->counts = (struct proxy_counts){0};
        proxy->enabled = proxy->holds = true; /* a link has not stopped listening */
        rng_init(&proxy->rng, proxy->seed);
        break;
    case PROXY_RELEASE:
        proxy->holds = false;
        list_each_of(struct proxy_connection, connection, &proxy->connections)
            proxy_connection_open(connection);
        break;
    case PROXY_COUNT_HELD:
        list_each_of(const struct proxy_connection, connection, &proxy->connections)
            command->held += connection->way[0].pipeline.data + connection->way[1].pipeline.data;
        break;
    case PROXY_ADD_TOXIC:
        list_append(&proxy->toxics[command->toxic->stream], &command->toxic->link);
        tell_chains(proxy, command->toxic, toxic_pipeline_add);
        break;
    case PROXY_UPDATE_TOXIC:
        *command->toxic = *command->changed;
        tell_chains(proxy, command->toxic, toxic_pipeline_update);
        break;
    case PROXY_REMOVE_TOXIC:
        tell_chains(proxy, command->toxic, toxic_pipeline_remove);
        toxic_free(command->toxic);
        break;
    }
}
