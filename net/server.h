/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_SERVER_H
#define NET_SERVER_H

/* An HTTP server on one TCP port: HTTP/1.1 (keep-alive, pipelining, chunked and fixed bodies,
 * Expect: 100-continue, gzip and deflate request bodies) and HTTP/2 (prior knowledge; by ALPN under
 * TLS), and gRPC calls on the latter. Requests arrive whole; answers may come later and in any
 * order, and are sent in the order their protocol needs. Slow or silent clients, oversize heads and
 * bodies, and too many of anything are refused within the limits below. */

#include <stdint.h>

#include "conflict/base/bytes.h"
#include "conflict/base/http_request.h"
#include "net/browser.h"
#include "net/loop.h"

struct server;
struct exchange; /* one request and its answer */

struct server_limits {
    uint32_t connections_max;      /* 4096; further ones are closed at once */
    uint32_t head_bytes_max;       /* 32 KiB; 431 beyond */
    uint64_t body_bytes_max;       /* 16 MiB after decompression; 413 beyond */
    uint64_t body_bytes_total_max; /* of all requests being received; 256 MiB; 503 beyond */
    /* Of answers that clients have not taken, all connections together; 256 MiB; beyond it, a large
     * answer is replaced by a 503. So is that of a connection which holds three quarters. */
    uint64_t answer_bytes_total_max;
    uint32_t streams_max;  /* HTTP/2 concurrent streams a connection; 256 */
    uint32_t pipeline_max; /* HTTP/1.1 requests in progress a connection; 64, then reading stops */
    uint64_t output_bytes_max;  /* unsent a connection; 4 MiB, then reading stops */
    uint64_t idle_ms_max;       /* between requests; 60 s */
    uint64_t request_ms_max;    /* from a request's first byte to its last; 30 s; 408 beyond */
    uint64_t message_bytes_max; /* one gRPC message; 4 MiB; RESOURCE_EXHAUSTED beyond */
    bool shares_connections; /* unsent HTTP/2 answers refuse no new stream; only the total holds */
    enum descriptor_use use; /* the share that its connections count against */
    bool verbatim;           /* bodies stay encoded, and exchange_sent_names works */
    bool evicts_idle;        /* beyond that share, a new connection replaces the oldest idle one */
};
struct server_limits server_limits_default(void);

struct server_tls {
    const char *certificate_file; /* PEM; NULL: no TLS on this port */
    const char *key_file;
    bool optional;             /* the port takes plain HTTP too; a connection's first byte tells */
    struct ssl_ctx_st *mutual; /* of tls_context_new_mutual, in place of the files */
    struct issuer *issuer;     /* of further certificates (tls/issuer.h); may be NULL */
};

/* Empty when absent; name in lower case. */
struct bytes http_request_header(const struct http_request *request, const char *name);

struct grpc_call; /* one gRPC call, either side; see grpc.h */

struct server_handler {
    /* A request is whole. Answer it with exchange_respond or exchange_abort, now or later, exactly
     * once; it stays valid until then, also when its connection goes. */
    void (*request)(void *context, struct exchange *exchange);
    /* The request can't be served for a reason found below HTTP (413, 431, 400, 408, 503...):
     * append a body and set its type. May be NULL: then the body is empty. */
    void (*refuse)(void *context, int status, struct buf *body, const char **ret_content_type);
    /* A gRPC call begins (POST, content-type application/grpc). Return false to answer
     * UNIMPLEMENTED. Set its events with grpc_call_on. May be NULL. */
    bool (*grpc)(void *context, struct grpc_call *call, struct bytes path);
    /* exchange_abandoned has become true of a request that has no answer yet. If the client has
     * only closed its sending side, this comes again when the connection goes. The handler may
     * abort this exchange, and no other. Not called after server_close. May be NULL. */
    void (*abandoned)(void *context, struct exchange *exchange);
    /* The connection with this number (exchange_connection) has ended. Comes once, after
     * `abandoned` for its requests. `reset`: the client has reset it, as Linux does for a process
     * that closes a socket with an unread answer in it. Not called after server_close. May be NULL.
     */
    void (*ended)(void *context, uint64_t connection, bool reset);
    /* A client's TLS handshake has failed. The same reason is told at most once a minute
     * (repeats.h). May be NULL. */
    void (*handshake_failed)(void *context, const char *client, const char *reason);
    /* The server has answered a request with 403, because `browsers` does not admit it. The same
     * reason is reported at most once a minute. NULL: the handler gets all requests. */
    void (*browser_refused)(void *context, const char *reason);
    struct browser_policy browsers;
    /* A new connection is closed at once, because it is beyond a limit. May be NULL. */
    void (*surplus)(void *context);
    void *context;
    /* See exchange_await_turn. Only a handler that calls that needs it. */
    void (*turn)(void *context, struct exchange *exchange);
    /* Likewise for exchange_mark. Not called after server_close. */
    void (*unsent)(void *context, uint64_t connection, uint64_t mark);
};

struct server_stats {
    uint64_t connections, accepted, refused, requests, timeouts;
};

/* address: "127.0.0.1:8001"; port 0 takes a free one, and NULL leaves all to server_add_listener.
 * On failure returns NULL and writes the reason (at most error_len) into error. */
[[nodiscard]] struct server *server_listen(struct loop *loop, const char *address,
                                           const struct server_limits *limits,
                                           const struct server_tls *tls,
                                           const struct server_handler *handler, char *error,
                                           size_t error_len);
/* Some clients resolve "localhost" to ::1 alone. So a server on 127.0.0.1 or 0.0.0.0 should answer
 * there too. It should not on ::, which would open it to networks that nobody has asked for. */
bool server_wants_ipv6_loopback(const struct sockaddr_storage *address);
/* Listens on ::1 too, at the same port, if the above is true of the server's address. False:
 * another program has that port on ::1. A machine without IPv6 is no failure. */
bool server_add_ipv6_loopback(struct server *server);
/* Listens on a further address, whose connections count as DESCRIPTORS_CONTROL. So they get in
 * while clients fill the first port. Fails as server_listen does. */
[[nodiscard]] bool server_add_private_port(struct server *server, const char *address, char *error,
                                           size_t error_len);
/* Listens on a duplicate of this bound socket. exchange_listener_tag gives `tag` for the requests
 * of its connections. Returns 0 or a negative errno. */
[[nodiscard]] int server_add_listener(struct server *server, int fd, const void *tag);
/* Closes that duplicate, if there is one. Each of its connections stays until a request on it is
 * aborted, also with HTTP/2. */
void server_remove_listener(struct server *server, const void *tag);
/* Closes those of its connections that have no request under way. */
void server_close_idle(struct server *server, const void *tag);
uint16_t server_port(const struct server *server);
struct server_stats server_stats(const struct server *server);
/* Stops accepting, closes idle connections, lets the others finish their answers, at most drain_ms;
 * then calls done. */
void server_drain(struct server *server, uint64_t drain_ms, void (*done)(void *context),
                  void *context);
/* Closes everything at once. The memory goes when libuv lets go of it. */
void server_close(struct server *server);

const struct http_request *exchange_request(const struct exchange *exchange);
/* Whether the body has a Content-Encoding that the server does not know, and has left as it is. */
bool exchange_is_still_encoded(const struct exchange *exchange);
/* Returns the names of all headers in the client's case, with nothing between them. Empty unless
 * the server is `verbatim` and the request is HTTP/1.1. */
struct bytes exchange_sent_names(const struct exchange *exchange);
/* The user's own slot, NULL at first. */
void exchange_set_user(struct exchange *exchange, void *user);
void *exchange_user(const struct exchange *exchange);
/* Where the client is, "127.0.0.1:51234". */
const char *exchange_peer(const struct exchange *exchange);
/* Whether the client is on this machine: see tcp_same_machine. A program here that passes on what
 * others send counts as the client. */
bool exchange_is_local(const struct exchange *exchange);
bool exchange_is_secure(const struct exchange *exchange); /* it came over TLS */
/* Its connection's number among those of the server: the newest is server_stats().accepted. */
uint64_t exchange_connection(const struct exchange *exchange);
/* NULL unless its connection came from a socket of server_add_listener. */
const void *exchange_listener_tag(const struct exchange *exchange);
bool exchange_gone(const struct exchange *exchange); /* its connection has closed */
/* It is gone, or the client has closed its sending side. A client that gives up does that, but so
 * do a few that still read the answer, such as nc. TCP does not tell the two apart. */
bool exchange_abandoned(const struct exchange *exchange);

/* Whether an earlier request of its HTTP/1.1 pipeline has no answer yet. */
bool exchange_follows(const struct exchange *exchange);
/* The same. Its answer would then wait for the earlier one, and be lost with it. If so, the
 * handler's `turn` comes when that has left. */
bool exchange_await_turn(struct exchange *exchange);
/* HTTP/2 may hold an answer back for the client's window. If the stream closes meanwhile, the
 * handler's `unsent` gets this number, which is not 0. An HTTP/1.1 client resets its connection. */
void exchange_mark(struct exchange *exchange, uint64_t mark);

/* False: exchange_respond would now replace an answer of this length by a 503. */
bool exchange_has_room(struct exchange *exchange, size_t len);
/* Sends the answer: content-length is added, headers and body are copied or written at once. The
 * exchange is gone afterwards. */
void exchange_respond(struct exchange *exchange, int status, const struct http_header *headers,
                      uint32_t header_count, struct bytes body);
/* Likewise for a HEAD request, whose answer announces a body that it lacks. */
void exchange_respond_to_head(struct exchange *exchange, int status,
                              const struct http_header *headers, uint32_t header_count,
                              size_t body_len);
/* Sends only the head of an answer, which announces a body. The exchange must not follow another
 * (exchange_follows), and can then only be aborted. An inner client gets nothing. */
void exchange_send_head(struct exchange *exchange, int status, const struct http_header *headers,
                        uint32_t header_count, size_t body_len);
/* No answer: closes the connection (HTTP/1.1) or resets the stream (HTTP/2), as a lost server
 * would. */
void exchange_abort(struct exchange *exchange);
/* The same for the client, but the exchange stays valid, and must still be answered or aborted. */
void exchange_disconnect(struct exchange *exchange);

/* A client within the process. It has one request under way at a time. */
struct inner_client {
    uint64_t connection; /* of server_number_connection */
    const char *peer;
    /* Status 0: the request was aborted. It must not make another request before it returns. */
    void (*done)(struct inner_client *client, int status, const struct http_header *headers,
                 uint32_t header_count, struct bytes body);
    struct exchange *exchange; /* NULL: none is under way */
    const uint64_t *unsent;    /* bytes of answers that count for answer_bytes_total_max; or NULL */
};
/* Counts a connection that the server has not accepted itself, and returns its number. */
uint64_t server_number_connection(struct server *server);
/* Hands the server's handler a copy of a POST to "/". `done` may come from within this call. */
void inner_client_post(struct inner_client *client, struct server *server,
                       const struct http_header *headers, uint32_t header_count, struct bytes body);
/* The same without a copy, for a request from another process. The server counts it, and applies
 * its limits. Headers and body must last until `done`, so it must not be cancelled. */
void inner_client_lend(struct inner_client *client, struct server *server,
                       struct http_header *headers, uint32_t header_count, struct bytes body);
/* Abandons the request, if there is one. `done` still comes. */
void inner_client_leave(struct inner_client *client);
/* The same without `done`. */
void inner_client_cancel(struct inner_client *client);
/* NULL for a client on a socket, and for one that has cancelled or was disconnected. */
struct inner_client *exchange_inner(const struct exchange *exchange);

#endif
