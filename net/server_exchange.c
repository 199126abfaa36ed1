/* SPDX-License-Identifier: Apache-2.0 */
/* Exchanges as a server's handler sees them: those of HTTP/1.1, of HTTP/2, and of inner clients. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/h2_server.h"
#include "net/loop.h"
#include "net/server_internal.h"

enum { SMALL_ANSWER_BYTES = 16384 }; /* always has room: it costs no more than the request did */

static void answer_inner(struct exchange *exchange, int status, const struct http_header *headers,
                         uint32_t header_count, struct bytes body)
{
    struct inner_client *client = steal(&exchange->inner);
    if (!client)
        return;
    client->exchange = NULL;
    client->done(client, status, headers, header_count, body);
}

static void respond(struct exchange *exchange, int status, const struct http_header *headers,
                    uint32_t header_count, struct bytes body)
{
    if (exchange->h1) {
        h1_respond(exchange, status, headers, header_count, body);
    } else if (exchange->stream) {
        h2_respond(exchange, status, headers, header_count, body);
    } else { /* no socket is there to take it */
        answer_inner(exchange, status, headers, header_count, body);
        lifecycle_move(&exchange->life, EXCHANGE_ANSWERED);
        exchange_release(exchange);
    }
}

static void refuse(struct server *server, struct exchange *exchange, int status)
{
    struct buf body cleanup(buf_deinit) = {0};
    const char *type = NULL;
    server->stats.refused++;
    if (server->handler.refuse)
        server->handler.refuse(server->handler.context, status, &body, &type);
    struct http_header header = {bytes_literal("content-type"), bytes_text(type ? type : "")};
    respond(exchange, status, &header, type ? 1 : 0, buf_view(&body));
}

/* Stands for the connection of one request of an inner client. */
struct inner_host {
    struct http_host host;
    struct server *server;
    bool left;
};

static struct inner_host *inner_host_of(const struct exchange *exchange)
{
    return container_of(exchange->host, struct inner_host, host);
}

static void free_inner_host(struct http_host *host)
{
    free(container_of(host, struct inner_host, host));
}

uint64_t server_number_connection(struct server *server)
{
    return ++server->stats.accepted;
}

static struct exchange *begin_inner(struct inner_client *client, struct server *server)
{
    check(client->exchange == NULL);
    struct inner_host *own = xmalloc(sizeof(*own));
    *own = (struct inner_host){
        {&server->limits, &server->pool, .number = client->connection, .released = free_inner_host},
        .server = server};
    memcpy(own->host.peer, client->peer, strnlen(client->peer, sizeof(own->host.peer) - 1));
    struct exchange *exchange = client->exchange = exchange_take(&own->host);
    exchange->inner = client;
    lifecycle_move(&exchange->life, EXCHANGE_HANDED);
    return exchange;
}

static struct http_request post_of(struct http_header *headers, uint32_t count, struct bytes body)
{
    return (struct http_request){bytes_literal("POST"),
                                 bytes_literal("/"),
                                 head_find(headers, count, "host"),
                                 headers,
                                 count,
                                 body,
                                 .version_major = 1};
}

void inner_client_post(struct inner_client *client, struct server *server,
                       const struct http_header *headers, uint32_t header_count, struct bytes body)
{
    struct exchange *exchange = begin_inner(client, server);
    for (uint32_t i = 0; i < header_count; i++)
        head_copy(&exchange->head, headers[i].name, headers[i].value);
    head_seal(&exchange->head);
    loop_large_append(server->loop, &exchange->body, body);
    exchange->request = post_of(exchange->head.at, header_count, buf_view(&exchange->body));
    server->handler.request(server->handler.context, exchange);
}

void inner_client_lend(struct inner_client *client, struct server *server,
                       struct http_header *headers, uint32_t header_count, struct bytes body)
{
    struct exchange *exchange = begin_inner(client, server);
    size_t head_len = 0;
    for (uint32_t i = 0; i < header_count; i++)
        head_len += headers[i].name.len + headers[i].value.len + strlen(": \r\n");
    exchange->request = post_of(headers, header_count, body);
    if (head_len > server->limits.head_bytes_max || body.len > server->limits.body_bytes_max) {
        refuse(server, exchange, head_len > server->limits.head_bytes_max ? 431 : 413);
        return;
    }
    server->stats.requests++;
    server->handler.request(server->handler.context, exchange);
}

static void abandon_inner(struct exchange *exchange)
{
    const struct server_handler *handler = &inner_host_of(exchange)->server->handler;
    inner_host_of(exchange)->left = true;
    if (handler->abandoned)
        handler->abandoned(handler->context, exchange);
}

void inner_client_leave(struct inner_client *client)
{
    if (client->exchange)
        abandon_inner(client->exchange);
}

void inner_client_cancel(struct inner_client *client)
{
    if (!client->exchange)
        return;
    client->exchange->inner = NULL;
    abandon_inner(steal(&client->exchange));
}

struct inner_client *exchange_inner(const struct exchange *exchange)
{
    return exchange->inner;
}

const struct http_request *exchange_request(const struct exchange *exchange)
{
    return &exchange->request;
}

void exchange_set_user(struct exchange *exchange, void *user)
{
    exchange->user = user;
}

void *exchange_user(const struct exchange *exchange)
{
    return exchange->user;
}

const char *exchange_peer(const struct exchange *exchange)
{
    return exchange->host->peer;
}

bool exchange_is_local(const struct exchange *exchange)
{
    return exchange->host->same_machine;
}

bool exchange_is_secure(const struct exchange *exchange)
{
    return exchange->host->tls != NULL;
}

uint64_t exchange_connection(const struct exchange *exchange)
{
    return exchange->host->number;
}

const void *exchange_listener_tag(const struct exchange *exchange)
{
    return exchange->host->listener_tag;
}

bool exchange_gone(const struct exchange *exchange)
{
    if (!exchange->h1 && !exchange->stream)
        return !exchange->inner;
    const struct conn *conn = container_of(exchange->host, const struct conn, host);
    return conn->life.state == CONN_CLOSED || (exchange->h1 && exchange->h1->broken);
}

bool exchange_abandoned(const struct exchange *exchange)
{
    if (exchange->inner)
        return inner_host_of(exchange)->left;
    if (exchange_gone(exchange))
        return true;
    /* Ask the kernel about a pipeline. A full one is not read, and when it has room again, further
     * answers may come before the read that shows its end. */
    const struct conn *conn = container_of(exchange->host, const struct conn, host);
    return conn->ended || (conn->h1.pipelined && tcp_has_ended(&conn->tcp));
}

bool exchange_follows(const struct exchange *exchange)
{
    return exchange->h1 && exchange->h1->line.next != &exchange->link;
}

bool exchange_await_turn(struct exchange *exchange)
{
    exchange->awaits_turn = exchange_follows(exchange);
    return exchange->awaits_turn;
}

void exchange_mark(struct exchange *exchange, uint64_t mark)
{
    if (exchange->stream)
        exchange->stream->mark = mark;
}

static struct server *server_of(const struct exchange *exchange)
{
    return exchange->inner ? inner_host_of(exchange)->server
                           : container_of(exchange->host, struct conn, host)->server;
}

/* Requests are small and answers may be large, and those who ask need not read: what waits for
 * them all is bounded here, as no limit of one connection can. */
bool exchange_has_room(struct exchange *exchange, size_t len)
{
    struct http_host *host = exchange->host;
    if (len <= SMALL_ANSWER_BYTES)
        return true;
    if (exchange->h1 || exchange->stream)
        return !host->has_room || host->has_room(host, len);
    return !exchange->inner || !exchange->inner->unsent ||
           *exchange->inner->unsent + len <= host->limits->answer_bytes_total_max;
}

void exchange_respond_to_head(struct exchange *exchange, int status,
                              const struct http_header *headers, uint32_t header_count,
                              size_t body_len)
{
    check(exchange->life.state == EXCHANGE_HANDED);
    check(exchange->is_head);
    respond(exchange, status, headers, header_count, (struct bytes){.len = body_len});
}

void exchange_respond(struct exchange *exchange, int status, const struct http_header *headers,
                      uint32_t header_count, struct bytes body)
{
    check(exchange->life.state == EXCHANGE_HANDED);
    if (!exchange_has_room(exchange, body.len))
        refuse(server_of(exchange), exchange, 503);
    else
        respond(exchange, status, headers, header_count, body);
}

void exchange_send_head(struct exchange *exchange, int status, const struct http_header *headers,
                        uint32_t header_count, size_t body_len)
{
    check(exchange->life.state == EXCHANGE_HANDED);
    check(!exchange_follows(exchange));
    if (exchange_gone(exchange))
        return;
    if (exchange->h1)
        h1_send_head(exchange, status, headers, header_count, body_len);
    else if (exchange->stream)
        h2_send_head(exchange, status, headers, header_count, body_len);
}

void exchange_disconnect(struct exchange *exchange)
{
    if (exchange->h1)
        h1_break(exchange->h1);
    else if (exchange->stream)
        h2_stream_reset(exchange->stream, NGHTTP2_INTERNAL_ERROR);
    else
        answer_inner(exchange, 0, NULL, 0, BYTES_NONE);
}

void exchange_abort(struct exchange *exchange)
{
    check(exchange->life.state == EXCHANGE_HANDED);
    if (exchange->h1)
        h1_abort(exchange);
    else if (exchange->stream)
        h2_abort(exchange);
    else
        respond(exchange, 0, NULL, 0, BYTES_NONE);
}
