/* SPDX-License-Identifier: Apache-2.0 */
/* The hop between the front door and a Region. Small requests share the Region's multiplexed
 * connection. Any other takes a pooled connection to its port, so it delays none of them. So does a
 * request for a Region that starts or stops, whose port decides whether it is refused.
 *
 * Headers that describe one hop only, or a body encoding that the server has already undone, stay
 * behind. */

#include <stdio.h>

#include "chaos/front_door/door_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/plant.h"

enum { ASSUMED_LEN_MAX = 80 };

static bool stays_behind(struct bytes name)
{
    static const char *const hop[] = {
        "connection",
        "content-length",
        "transfer-encoding",
        "keep-alive",
        "expect",
        "proxy-connection",
        "upgrade",
        "te",
        "trailer",
        "http2-settings",
        "content-encoding",
        DOOR_WORD_HEADER,
        CLIENT_PROOF_HEADER,
    };
#pragma GCC unroll 16 /* so that the lengths are constants */
    for (size_t i = 0; i < array_len(hop); i++)
        if (bytes_is(name, hop[i]))
            return true;
    return false;
}

static struct http_header *header_room(struct door *door, uint32_t count)
{
    if (count > door->header_cap) {
        door->header_cap = count + 32;
        door->headers = xrealloc(door->headers, door->header_cap * sizeof(*door->headers));
    }
    return door->headers;
}

/* While one call alone is under way, the loop would sleep twice for it. Held calls do not count, so
 * that they do not slow the others. */
static void expect_input(struct door *door, struct loop_spin *spin)
{
    loop_expect_input(door->route.cluster->loop,
                      door->call_count - door->held_count <= 1 ? spin : NULL);
}

void door_forward(struct door_call *call,
                  void (*done)(void *call, const struct http_answer *response))
{
    struct door *door = call->door;
    const struct http_request *request = exchange_request(call->exchange);
    struct http_header *headers = header_room(door, request->header_count + 5);
    uint32_t count = 0;
    bool has_host = false;
    for (uint32_t i = 0; i < request->header_count; i++) {
        struct bytes name = request->headers[i].name;
        has_host |= bytes_is(name, "host");
        if (!stays_behind(name) && (name.len == 0 || name.at[0] != ':'))
            headers[count++] = request->headers[i];
    }
    if (!has_host && request->host.len > 0)
        headers[count++] = (struct http_header){bytes_literal("host"), request->host};
    if (door->observes_data && call->record.to_count && call->record.detail == OP_DETAIL_NONE)
        call->record.detail = OP_DETAIL_ITEMS; /* the observer needs the keys */
    door->word[DOOR_WORD_LEN] = (char)('0' + call->record.detail);
    door->word[DOOR_WORD_LEN + 1] = (char)('0' + call->strike);
    headers[count++] = (struct http_header){
        bytes_literal(DOOR_WORD_HEADER),
        bytes_make(door->word, sizeof(door->word) - (call->strike == OP_STRIKE_NONE))};
    if (exchange_follows(call->exchange))
        headers[count++] =
            (struct http_header){bytes_literal(DOOR_FOLLOWS_HEADER), bytes_literal("1")};
    if (door->recorder.loading)
        headers[count++] =
            (struct http_header){bytes_literal(LOAD_HEADER), bytes_literal(LOAD_SETUP)};
    struct buf proof cleanup(buf_deinit) = {0};
    if (door->recorder.cluster_key != NULL) {
        const struct client_proof made = client_proof_make(request, exchange_peer(call->exchange),
                                                           exchange_is_secure(call->exchange));
        client_proof_encode(&made, &proof);
        headers[count++] =
            (struct http_header){bytes_literal(CLIENT_PROOF_HEADER), buf_view(&proof)};
    }
    const struct client_call to = {.method = request->method,
                                   .path = request->path,
                                   .headers = headers,
                                   .header_count = count,
                                   .body = request->body,
                                   .lends_body = true,
                                   .once = !planted(PLANT_DOOR_REPEATS)};
    const struct region_process *region = call->region;
    if (region->mux != NULL && region->state != REGION_STARTING)
        call->stream = mux_send(region->mux, &to, done, call);
    if (call->stream == NULL)
        call->pooled = client_send(region->door, &to, done, call);
    expect_input(door, &door->answer_spin);
}

bool door_forward_is_sent(const struct door_call *call)
{
    if (call->stream != NULL)
        return mux_is_sent(call->stream);
    return call->pooled != NULL && !client_waits(call->pooled);
}

bool door_forward_is_under_way(const struct door_call *call)
{
    const struct region_process *region = call->region;
    if (call->stream == NULL || mux_is_sent(call->stream))
        return door_forward_is_sent(call);
    return region->state != REGION_PAUSED ||
           mux_request_count(region->mux) <= REGION_CONNECTIONS_MAX;
}

void door_forward_cancel(struct door_call *call)
{
    if (call->stream != NULL)
        mux_cancel(steal(&call->stream));
    if (call->pooled != NULL)
        client_cancel(steal(&call->pooled));
}

/* Puts the headers for the client into door->headers, and returns their number. */
static uint32_t choose_headers(struct door_call *call, const struct http_answer *response,
                               char assumed[ASSUMED_LEN_MAX])
{
    struct http_header *headers = header_room(call->door, response->header_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < response->header_count; i++) {
        struct bytes name = response->headers[i].name;
        if (bytes_is(name, TAIL_HEADER))
            continue;
        /* A response's encoding is of the bytes as they are. */
        if (!stays_behind(name) || bytes_is(name, "content-encoding"))
            headers[count++] = response->headers[i];
    }
    if (call->assumed) {
        snprintf(assumed, ASSUMED_LEN_MAX, "%s (assumed)", call->region->name);
        headers[count++] =
            (struct http_header){bytes_literal("x-tidemark-region"), bytes_text(assumed)};
    }
    return count;
}

void door_forward_response(struct door_call *call, const struct http_answer *response,
                           struct bytes body)
{
    char assumed[ASSUMED_LEN_MAX];
    uint32_t count = choose_headers(call, response, assumed);
    expect_input(call->door, &call->door->request_spin);
    exchange_respond(call->exchange, response->status, call->door->headers, count, body);
}

void door_forward_head(struct door_call *call, const struct http_answer *response)
{
    char assumed[ASSUMED_LEN_MAX];
    uint32_t count = choose_headers(call, response, assumed);
    size_t body_len = response->body.len - door_record_tail(response).len;
    if (body_len > 0) /* else the head would be the whole response */
        exchange_send_head(call->exchange, response->status, call->door->headers, count, body_len);
}
