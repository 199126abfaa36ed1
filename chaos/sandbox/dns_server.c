/* SPDX-License-Identifier: Apache-2.0 */
/* Over TCP, two bytes with its length precede each message (RFC 1035, 4.2.2). Responses are sent
 * without a queue: a client that does not read them loses its connection. */

#include "chaos/sandbox/dns_server.h"

#include "chaos/base/os/handle.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/list.h"

enum { LENGTH_BYTES = 2, QUERY_BYTES_MAX = 4096 };

struct dns_server {
    struct dns_server_config config;
    uv_udp_t udp;
    uv_tcp_t *listener;
    struct list connections; /* by their last query */
    uint32_t connection_count;
    char datagram[DNS_MESSAGE_MAX];
};

struct connection {
    uv_tcp_t tcp;
    struct list link;
    struct dns_server *server;
    size_t len;
    uint8_t input[LENGTH_BYTES + QUERY_BYTES_MAX];
};

/* Appends the response. False: the message is no query. */
static bool respond(const struct dns_server *server, struct bytes message, struct buf *to)
{
    struct dns_query query;
    if (!dns_decode(message, &query))
        return false;
    dns_encode(&query, server->config.resolve(server->config.context, &query), to);
    return true;
}

/* ---- UDP ---- */

static void give_datagram_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    (void)suggested;
    struct dns_server *server = handle->data;
    *ret = uv_buf_init(server->datagram, sizeof(server->datagram));
}

static void on_datagram(uv_udp_t *handle, ssize_t len, const uv_buf_t *buffer,
                        const struct sockaddr *client, unsigned flags)
{
    (void)flags;
    struct buf response cleanup(buf_deinit) = {0};
    if (len <= 0 || !respond(handle->data, bytes_make(buffer->base, (size_t)len), &response))
        return;
    const uv_buf_t datagram = uv_buf_init((char *)response.at, (unsigned)response.len);
    (void)uv_udp_try_send(handle, &datagram, 1, client); /* else the client asks again */
}

/* ---- TCP ---- */

static void close_connection(struct connection *connection)
{
    list_remove(&connection->link);
    connection->server->connection_count--;
    handle_close(&connection->tcp, connection);
}

static void close_idlest(struct dns_server *server)
{
    close_connection(container_of(server->connections.next, struct connection, link));
}

static bool send_response(struct connection *connection, struct bytes query)
{
    struct buf response cleanup(buf_deinit) = {0};
    if (!respond(connection->server, query, &response))
        return false;
    uint8_t length[LENGTH_BYTES] = {(uint8_t)(response.len >> 8), (uint8_t)response.len};
    const uv_buf_t parts[] = {uv_buf_init((char *)length, sizeof(length)),
                              uv_buf_init((char *)response.at, (unsigned)response.len)};
    return uv_try_write((uv_stream_t *)&connection->tcp, parts, array_len(parts)) ==
           (int)(sizeof(length) + response.len);
}

/* Responds to each whole query in the input. False: the connection is to be closed. */
static bool serve_input(struct connection *connection)
{
    while (connection->len >= LENGTH_BYTES) {
        size_t len = (size_t)connection->input[0] << 8 | connection->input[1];
        if (len > connection->len - LENGTH_BYTES)
            return len <= QUERY_BYTES_MAX;
        if (!send_response(connection, bytes_make(connection->input + LENGTH_BYTES, len)))
            return false;
        connection->len -= LENGTH_BYTES + len;
        memmove(connection->input, connection->input + LENGTH_BYTES + len, connection->len);
    }
    return true;
}

static void give_input_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    (void)suggested;
    struct connection *connection = handle->data;
    *ret = uv_buf_init((char *)connection->input + connection->len,
                       (unsigned)(sizeof(connection->input) - connection->len));
}

static void on_input(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
    (void)buffer;
    struct connection *connection = stream->data;
    connection->len += len > 0 ? (size_t)len : 0;
    list_remove(&connection->link);
    list_append(&connection->server->connections, &connection->link);
    if (len < 0 || !serve_input(connection))
        close_connection(connection);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct dns_server *server = listener->data;
    if (status < 0)
        return;
    if (server->connection_count == DNS_CONNECTIONS_MAX)
        close_idlest(server);
    struct connection *connection = xcalloc(1, sizeof(*connection));
    check(uv_tcp_init(listener->loop, &connection->tcp) == 0);
    connection->tcp.data = connection;
    connection->server = server;
    list_append(&server->connections, &connection->link);
    server->connection_count++;
    uv_stream_t *stream = (uv_stream_t *)&connection->tcp;
    if (uv_accept(listener, stream) != 0 || uv_read_start(stream, give_input_buffer, on_input) != 0)
        close_connection(connection);
}

/* ---- The server ---- */

struct dns_server *dns_server_open(const struct dns_server_config *config)
{
    struct dns_server *server = xcalloc(1, sizeof(*server));
    server->config = *config;
    server->listener = xcalloc(1, sizeof(*server->listener));
    list_init(&server->connections);
    check(uv_udp_init(config->loop, &server->udp) == 0);
    check(uv_tcp_init(config->loop, server->listener) == 0);
    server->udp.data = server->listener->data = server;
    check(uv_udp_open(&server->udp, config->udp_fd) == 0);
    check(uv_udp_recv_start(&server->udp, give_datagram_buffer, on_datagram) == 0);
    check(uv_tcp_open(server->listener, config->tcp_fd) == 0);
    check(uv_listen((uv_stream_t *)server->listener, SOMAXCONN, on_connection) == 0);
    return server;
}

void dns_server_close(struct dns_server *server)
{
    if (server == NULL)
        return;
    while (server->connection_count > 0)
        close_idlest(server);
    handle_close(server->listener, server->listener);
    handle_close(&server->udp, server);
}
