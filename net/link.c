/* SPDX-License-Identifier: Apache-2.0 */
/* A connection to a peer that is kept up: when it breaks, the next attempt comes after a pause that
 * doubles with every failure, with jitter so that peers that fell together do not rise together.
 * Each attempt looks the peer's name up again, as the peer may have moved to another address. The
 * link is up only when the peer's HTTP/2 settings have arrived: a proxy that accepts and then stays
 * silent is not a peer. With TLS, the handshake is the first part of CONNECTING.
 *
 *     WAITING --pause over--> LOOKING --address--> CONNECTING --settings--> UP
 *        |                                             ^                     |
 *        |----------- pause over, address is numeric --/                     |
 *        ^--------- not found, failed, timed out, broke ---------------------/
 *
 *     CLOSED from any, by grpc_link_close
 */

#include <stdio.h>
#include <string.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/lifecycle.h"
#include "conflict/base/rng.h"
#include "net/grpc_internal.h"
#include "net/lookup.h"
#include "net/name_watch.h"
#include "net/tcp.h"
#include "net/tls/tls.h"

enum link_state { LINK_WAITING, LINK_LOOKING, LINK_CONNECTING, LINK_UP, LINK_CLOSED };

static const struct lifecycle_state link_states[] = {
    [LINK_WAITING] = {"waiting", lifecycle_bit(LINK_LOOKING) | lifecycle_bit(LINK_CONNECTING) |
                                     lifecycle_bit(LINK_CLOSED)},
    [LINK_LOOKING] = {"looking", lifecycle_bit(LINK_CONNECTING) | lifecycle_bit(LINK_WAITING) |
                                     lifecycle_bit(LINK_CLOSED)},
    [LINK_CONNECTING] = {"connecting", lifecycle_bit(LINK_UP) | lifecycle_bit(LINK_WAITING) |
                                           lifecycle_bit(LINK_CLOSED)},
    [LINK_UP] = {"up", lifecycle_bit(LINK_WAITING) | lifecycle_bit(LINK_CLOSED)},
    [LINK_CLOSED] = {"closed", 0},
};
static const struct lifecycle_table link_table = {"link", link_states, array_len(link_states)};

/* One attempt; outlives its end until libuv has let go of the socket. */
struct link_conn {
    struct tcp tcp;
    struct h2 h2;
    bool has_h2, has_tls;
    bool tls_broken; /* it is given up once the alert that says why has been sent */
    struct tls tls;
    struct buf plain; /* under TLS: output before encryption */
    struct grpc_link *link;
};

struct grpc_link {
    struct loop *loop;
    struct grpc_link_config config;
    struct grpc_link_events events;
    struct lifecycle life;
    struct lookup *lookup;    /* LOOKING */
    struct link_conn *conn;   /* CONNECTING and UP */
    struct name_watch *watch; /* likewise, if the address is a name */
    uv_timer_t timer;
    struct rng rng;
    uint32_t failures;
    uint32_t holds;   /* the timer and the connections */
    uint32_t strikes; /* how far watch_silence has come; back to 0 with every byte */
};

static uint64_t now_ms(const struct grpc_link *link)
{
    return link->loop->mono_ns / 1000000u;
}

static void link_release(struct grpc_link *link)
{
    check(link->holds > 0);
    if (--link->holds > 0)
        return;
    free((char *)(uintptr_t)link->config.address);
    free((char *)(uintptr_t)link->config.authority);
    free(link);
}

static void timer_fired(uv_timer_t *timer);

static void arm(struct grpc_link *link, uint64_t delay_ms)
{
    uv_timer_start(&link->timer, timer_fired, delay_ms, 0);
}

/* Once TCP has connected, a peer that is slow to answer is no more dead than it would be later. */
static void await_peer(struct grpc_link *link)
{
    const struct grpc_link_config *config = &link->config;
    arm(link, config->silent_ms_max > config->connect_ms_max ? config->silent_ms_max
                                                             : config->connect_ms_max);
}

static uint64_t pause_ms(struct grpc_link *link)
{
    uint64_t pause = link->config.backoff_ms_min ? link->config.backoff_ms_min : 1;
    for (uint32_t i = 0; i < link->failures && pause < link->config.backoff_ms_max; i++)
        pause *= 2;
    if (pause > link->config.backoff_ms_max)
        pause = link->config.backoff_ms_max;
    return rng_between(&link->rng, pause / 2, pause);
}

static void wait_for_next(struct grpc_link *link)
{
    lifecycle_move(&link->life, LINK_WAITING);
    arm(link, pause_ms(link));
    if (link->failures < 32)
        link->failures++;
}

/* The connection is given up; its calls are told first, then the link's owner. */
static void break_off(struct grpc_link *link, const char *reason)
{
    struct link_conn *conn = link->conn;
    if (!conn)
        return;
    char text[192];
    snprintf(text, sizeof(text), "%s", reason); /* may lie in what is about to go */
    bool was_up = link->life.state == LINK_UP;
    link->conn = NULL;
    name_watch_stop(steal(&link->watch));
    wait_for_next(link);
    tcp_close(&conn->tcp);
    if (conn->has_h2)
        h2_lose(&conn->h2, text);
    if (was_up && link->life.state != LINK_CLOSED && link->events.down)
        link->events.down(link->events.context, text);
    if (!was_up && !conn->tls_broken && link->events.connect_failed)
        link->events.connect_failed(link->events.context, text);
}

/* ---- The connection ---- */

static struct link_conn *conn_of_tcp(struct tcp *tcp)
{
    return container_of(tcp, struct link_conn, tcp);
}
static struct link_conn *conn_of_h2(struct h2 *h2)
{
    return container_of(h2, struct link_conn, h2);
}

static void settled(struct h2 *h2)
{
    struct link_conn *conn = conn_of_h2(h2);
    struct grpc_link *link = conn->link;
    if (link->conn != conn || link->life.state != LINK_CONNECTING)
        return;
    lifecycle_move(&link->life, LINK_UP);
    link->failures = 0;
    link->strikes = 0;
    if (link->config.silent_ms_max)
        arm(link, link->config.silent_ms_max / 2);
    else
        uv_timer_stop(&link->timer);
    if (link->events.up)
        link->events.up(link->events.context);
}

static void wake(struct h2 *h2)
{
    tcp_wake(&conn_of_h2(h2)->tcp);
}

static const struct h2_owner h2_owner = {NULL, settled, .wake = wake};

static uint8_t *space(struct tcp *tcp, size_t *ret_len)
{
    *ret_len = LOOP_SCRATCH_BYTES;
    return tcp->loop->scratch;
}

static void begin_http2(struct link_conn *conn)
{
    struct grpc_link *link = conn->link;
    uint64_t window = grpc_window_bytes(link->config.message_bytes_max);
    struct h2_config config = {.server = false,
                               .streams_max = 0,
                               .head_bytes_max = 16384,
                               .window_bytes = window,
                               .connection_bytes = window * 4};
    h2_init(&conn->h2, &h2_owner, &config, now_ms(link));
    conn->has_h2 = true;
    tcp_wake(&conn->tcp);
}

static void give_up(struct link_conn *conn, const char *reason)
{
    if (conn->link->conn == conn)
        break_off(conn->link, reason);
}

/* In TLS 1.3 a client's handshake ends before the server has checked its certificate. So a refusal
 * may come as the first thing that is read. */
static enum tls_outcome advance_tls(struct link_conn *conn)
{
    uint8_t plain[16384];
    size_t len = 0;
    if (!conn->has_h2) {
        enum tls_outcome outcome = tls_handshake(&conn->tls);
        tcp_wake(&conn->tcp);
        if (outcome != TLS_OPEN)
            return outcome;
        begin_http2(conn);
        await_peer(conn->link); /* the settings take another round trip */
    }
    while (conn->link->conn == conn) {
        enum tls_outcome outcome = tls_read(&conn->tls, plain, sizeof(plain), &len);
        if (outcome != TLS_OPEN || len == 0)
            return outcome;
        h2_receive(&conn->h2, bytes_make(plain, len), now_ms(conn->link));
    }
    return TLS_OPEN;
}

static void receive_tls(struct link_conn *conn, struct bytes ciphertext)
{
    if (conn->tls_broken)
        return;
    tls_received(&conn->tls, ciphertext);
    enum tls_outcome outcome = advance_tls(conn);
    if (outcome == TLS_ENDED)
        give_up(conn, "the peer closed the connection");
    if (outcome != TLS_BROKEN)
        return;
    conn->tls_broken = true;
    tcp_wake(&conn->tcp);
}

static void give_up_tls(struct link_conn *conn)
{
    struct grpc_link *link = conn->link;
    char reason[TLS_REASON_MAX];
    tls_explain(&conn->tls, reason);
    if (link->conn == conn && link->life.state == LINK_CONNECTING && link->events.handshake_failed)
        link->events.handshake_failed(link->events.context, reason);
    give_up(conn, reason);
}

static void received(struct tcp *tcp, size_t len)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    struct bytes input = bytes_make(tcp->loop->scratch, len);
    conn->link->strikes = 0;
    if (conn->has_tls)
        receive_tls(conn, input);
    else
        h2_receive(&conn->h2, input, now_ms(conn->link));
}

static void fill(struct tcp *tcp)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    if (conn->has_h2 && !conn->tls_broken)
        h2_fill(&conn->h2, conn->has_tls ? &conn->plain : &tcp->out, TCP_FILL_BYTES);
    if (!conn->has_tls)
        return;
    conn->tls_broken |= !tls_write(&conn->tls, buf_view(&conn->plain), &tcp->out);
    buf_reset(&conn->plain);
    tls_drain(&conn->tls, &tcp->out);
}

static void flushed(struct tcp *tcp)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    if (conn->tls_broken)
        give_up_tls(conn);
    else if (conn->has_h2 && h2_is_over(&conn->h2))
        give_up(conn, "the peer ended the HTTP/2 session");
}

static void failed(struct tcp *tcp, const char *reason)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    if (conn->tls_broken)
        give_up_tls(conn);
    else
        give_up(conn, reason);
}

static void ended(struct tcp *tcp)
{
    failed(tcp, "the peer closed the connection");
}

static void connected(struct tcp *tcp)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    const struct grpc_link_config *config = &conn->link->config;
    await_peer(conn->link);
    if (!config->tls) {
        begin_http2(conn);
        return;
    }
    conn->has_tls = true;
    tls_init_client(&conn->tls, config->tls, config->tls_name);
    receive_tls(conn, BYTES_NONE);
}

static void gone(struct tcp *tcp)
{
    struct link_conn *conn = conn_of_tcp(tcp);
    struct grpc_link *link = conn->link;
    if (conn->has_h2)
        h2_deinit(&conn->h2);
    if (conn->has_tls)
        tls_deinit(&conn->tls);
    buf_deinit(&conn->plain);
    free(conn);
    link_release(link);
}

static const struct tcp_owner tcp_owner = {
    .space = space,
    .received = received,
    .fill = fill,
    .flushed = flushed,
    .ended = ended,
    .failed = failed,
    .connected = connected,
    .gone = gone,
};

static void connect_to(struct grpc_link *link, const struct sockaddr *address)
{
    struct link_conn *conn = xcalloc(1, sizeof(*conn));
    conn->link = link;
    link->conn = conn;
    link->holds++;
    lifecycle_move(&link->life, LINK_CONNECTING);
    tcp_init(&conn->tcp, link->loop, &tcp_owner);
    arm(link, link->config.connect_ms_max);
    tcp_connect(&conn->tcp, address);
}

/* A connection that is being made has a time limit of its own. */
static uint64_t silent_ms(void *context)
{
    const struct grpc_link *link = context;
    return link->life.state == LINK_UP ? now_ms(link) - link->conn->h2.heard_ms : 0;
}

static void ping(void *context)
{
    h2_ping(&((struct grpc_link *)context)->conn->h2);
}

static void moved(void *context)
{
    break_off(context, "the peer is silent, and its name stands for another address");
}

static void looked_up(void *context, const struct sockaddr *found)
{
    struct grpc_link *link = context;
    link->lookup = NULL;
    if (!found) {
        wait_for_next(link);
        if (link->events.connect_failed)
            link->events.connect_failed(link->events.context, "the address cannot be resolved");
        return;
    }
    if (link->config.name_watch_ms)
        link->watch =
            name_watch_start(link->loop, link->config.address, found, link->config.name_watch_ms,
                             &(struct name_watch_events){silent_ms, ping, moved, link});
    connect_to(link, found);
}

/* A lookup has no time limit here: name servers answer or the resolver gives up, and starting
 * another before that would only fill libuv's threads. */
static void attempt(struct grpc_link *link)
{
    struct sockaddr_storage address;
    if (tcp_address_numeric(link->config.address, &address)) {
        connect_to(link, (struct sockaddr *)&address);
        return;
    }
    lifecycle_move(&link->life, LINK_LOOKING);
    link->lookup = lookup_start(link->loop, link->config.address, looked_up, link);
}

/* Up, and watching for silence: half the limit without a byte asks for one. Before the peer is
 * given up, the loop reads once more: after a pause of ours, the bytes may be waiting. */
static void watch_silence(struct grpc_link *link)
{
    uint64_t limit_ms = link->config.silent_ms_max;
    if (link->strikes == 0 && silent_ms(link) * 2 < limit_ms) {
        arm(link, limit_ms / 2 - silent_ms(link) + 1);
    } else if (link->strikes == 0) {
        link->strikes = 1;
        h2_ping(&link->conn->h2);
        arm(link, limit_ms / 2 + 1);
    } else if (link->strikes == 1) {
        link->strikes = 2;
        arm(link, 1);
    } else {
        break_off(link, "the peer has been silent for too long");
    }
}

static void timer_fired(uv_timer_t *timer)
{
    struct grpc_link *link = timer->data;
    loop_refresh_time(link->loop);
    switch ((enum link_state)link->life.state) {
    case LINK_WAITING:
        attempt(link);
        break;
    case LINK_LOOKING: /* no timer runs */
        break;
    case LINK_CONNECTING:
        break_off(link, "connecting timed out");
        break;
    case LINK_UP:
        watch_silence(link);
        break;
    case LINK_CLOSED:
        break;
    }
}

static void timer_closed(uv_handle_t *handle)
{
    link_release(handle->data);
}

/* ---- The public half ---- */

struct grpc_link *grpc_link_open(struct loop *loop, const struct grpc_link_config *config,
                                 const struct grpc_link_events *events)
{
    struct grpc_link *link = xcalloc(1, sizeof(*link));
    check(config->message_bytes_max > 0);
    link->loop = loop;
    link->config = *config;
    link->config.address = xstrdup(config->address);
    link->config.authority = xstrdup(config->authority ? config->authority : config->address);
    if (!config->connect_ms_max)
        link->config.connect_ms_max = 2000;
    if (!config->backoff_ms_max)
        link->config.backoff_ms_max = 1000;
    if (events)
        link->events = *events;
    lifecycle_init(&link->life, &link_table, NULL);
    rng_init(&link->rng, config->seed);
    check(uv_timer_init(&loop->uv, &link->timer) == 0);
    link->timer.data = link;
    link->holds = 1;
    arm(link, 0);
    return link;
}

void grpc_link_close(struct grpc_link *link)
{
    struct link_conn *conn = link->conn;
    if (link->life.state == LINK_CLOSED)
        return;
    link->conn = NULL;
    lifecycle_move(&link->life, LINK_CLOSED);
    uv_close((uv_handle_t *)&link->timer, timer_closed);
    name_watch_stop(steal(&link->watch));
    if (link->lookup)
        lookup_cancel(steal(&link->lookup));
    if (!conn)
        return;
    tcp_close(&conn->tcp);
    if (conn->has_h2)
        h2_lose(&conn->h2, "the link was closed");
}

struct grpc_call *grpc_link_call(struct grpc_link *link, const char *path,
                                 const char *const *headers, const struct grpc_events *events)
{
    if (link->life.state != LINK_UP)
        return NULL;
    return grpc_open(&link->conn->h2, link->config.authority, path, headers,
                     link->config.message_bytes_max, events);
}
