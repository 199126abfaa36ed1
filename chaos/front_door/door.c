/* SPDX-License-Identifier: Apache-2.0 */
/* A call meets the rules of client.block and door_degrade.h twice: door_call_admit decides about
 * its request, and give about its response. Every call ends in call_answer, call_fail or
 * call_withhold, which write its row of the journal. */

#include "chaos/front_door/door.h"

#include <stdio.h>

#include "chaos/base/os/address.h"
#include "chaos/front_door/door_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"
#include "region/api/harness/faults.h"

/* A request or a response that would be held beyond these limits is dropped. */
enum { HELD_MAX = 10000, HELD_BYTES_MAX = 256 * 1024 * 1024 };
enum { AWAITING_MAX = 10000 };   /* requests that wait for their Region to start; more get a 503 */
enum { HALF_CLOSED_MAX = 1024 }; /* a quarter of the door's connections */
#define RESET_MESSAGE "The cluster is being reset"

/* ---- The end of a call ---- */

static void call_set_held(struct door_call *call, bool held)
{
    call->door->held_count += held - call->held;
    call->held = held;
}

static void forget_half_closed(struct door_call *call)
{
    call->door->half_closed_count -= !list_empty(&call->half_closed);
    list_remove(&call->half_closed);
}

static void call_end(struct door_call *call)
{
    if (call->attempt != NULL)
        door_try_end(call->attempt);
    if (call->degraded != NULL)
        door_degrade_end(call);
    crossing_free(call->crossing);
    call->door->call_count--;
    call_set_held(call, false);
    forget_half_closed(call);
    if (call->awaits_arrival) {
        list_remove(&call->arrival.link);
        call->door->awaiting_count--;
    }
    if (call->response != NULL) {
        call->door->held_bytes -= call->response->http.body.len;
        arena_deinit(&call->response->arena);
        free(call->response);
    }
    buf_deinit(&call->record.outline);
    list_remove(&call->link);
    free(call);
}

static void call_give_up(struct door_call *call)
{
    call->record.row.dropped |=
        call->record.row.left_ns == 0 && !exchange_abandoned(call->exchange);
    door_record_leave(&call->record);
}

/* The client gets no response, whatever the Region has said. */
static void call_withhold(struct door_call *call, const struct http_answer *response)
{
    call_give_up(call);
    door_call_record(call, response);
    door_forward_cancel(call);
    exchange_abort(call->exchange);
    call_end(call);
}

void door_call_drop(struct door_call *call)
{
    const struct http_answer none = {.sent = door_forward_is_sent(call)};
    call_withhold(call, call->response != NULL ? &call->response->http : &none);
}

static void call_response(struct door_call *call, const struct http_answer *response)
{
    bool has_room = exchange_has_room(call->exchange, response->body.len);
    if (!has_room || exchange_abandoned(call->exchange))
        call_give_up(call);
    struct bytes body = door_call_record(call, response);
    struct door_guest *guest = door_guest_of(call->exchange);
    if (guest != NULL)
        guest->tail = door_record_tail(response);
    if (call->record.kept)
        exchange_mark(call->exchange, call->record.row.start_ns);
    if (has_room)
        door_forward_response(call, response, body);
    else
        door_route_response(&call->door->route, call->exchange, API_UNAVAILABLE,
                            "The front door holds too many unread responses. The request may have "
                            "been carried out.");
    call_end(call);
}

/* Sends a fault's error in place of the Region's response, which the client thus never gets. */
static void call_fail(struct door_call *call, const struct http_answer *response)
{
    if (response->status != 0 || exchange_abandoned(call->exchange))
        call_give_up(call);
    call->record.row.status = (uint16_t)api_error_status(door_degrade_error(call));
    door_call_record(call, response);
    door_degrade_send_error(call);
    call_end(call);
}

/* ---- Passing on ---- */

/* What the rules do now to `answer`, or with NULL to the request. Holding it would take `bytes`
 * more memory. */
static enum faults_verdict meet_rules(struct door_call *call, const struct http_answer *response,
                                      size_t bytes)
{
    struct door *door = call->door;
    call_set_held(call, false);
    enum faults_verdict verdict = faults_client(&door->blocks[call->region->index],
                                                exchange_connection(call->exchange), false);
    if (verdict == FAULTS_PASS && call->record.hit && call->region->state == REGION_PAUSED)
        verdict = FAULTS_HOLD; /* a cache stands still with its Region */
    if (verdict == FAULTS_PASS && call->degraded != NULL)
        verdict =
            response != NULL ? door_degrade_response(call, response) : door_degrade_request(call);
    if (verdict == FAULTS_PASS && call->crossing != NULL)
        verdict = door_crossing_meet(call, response != NULL);
    if (verdict != FAULTS_HOLD)
        return verdict;
    if (door->held_count == HELD_MAX || door->held_bytes + bytes > HELD_BYTES_MAX ||
        exchange_abandoned(call->exchange))
        return FAULTS_DROP;
    call_set_held(call, true);
    door_share_check(call);
    return FAULTS_HOLD;
}

static void keep_response(struct door_call *call, const struct http_answer *response)
{
    struct held_response *copy = xmalloc(sizeof(*copy));
    arena_init(&copy->arena);
    copy->http = *response;
    copy->http.body = bytes_copy(&copy->arena, response->body);
    copy->http.headers = arena_array(&copy->arena, struct http_header, response->header_count);
    for (uint32_t i = 0; i < response->header_count; i++) {
        copy->http.headers[i].name = bytes_copy(&copy->arena, response->headers[i].name);
        copy->http.headers[i].value = bytes_copy(&copy->arena, response->headers[i].value);
    }
    call->response = copy;
    call->door->held_bytes += response->body.len;
}

static void give(struct door_call *call, const struct http_answer *response)
{
    size_t bytes = call->response == NULL ? response->body.len : 0;
    enum faults_verdict verdict = meet_rules(call, response, bytes);
    call->awaits_turn = verdict == FAULTS_PASS && !exchange_gone(call->exchange) &&
                        exchange_await_turn(call->exchange);
    if (call->awaits_turn)
        verdict = call->door->held_bytes + bytes > HELD_BYTES_MAX ? FAULTS_DROP : FAULTS_HOLD;
    if (verdict == FAULTS_PASS && call->degraded != NULL && door_degrade_error(call) != API_OK)
        call_fail(call, response);
    else if (verdict == FAULTS_PASS)
        call_response(call, response);
    else if (verdict == FAULTS_DROP)
        call_withhold(call, response);
    else if (call->response == NULL)
        keep_response(call, response);
}

void door_call_give(struct door_call *call)
{
    give(call, &call->response->http);
}

static void on_turn(void *context, struct exchange *exchange)
{
    (void)context;
    door_call_give(exchange_user(exchange));
}

static void on_response(void *context, const struct http_answer *response)
{
    struct door_call *call = context;
    call->stream = NULL;
    call->pooled = NULL;
    if (response->status == 0) {
        call_withhold(call, response);
    } else if (call->attempt == NULL) {
        give(call, response);
    } else {
        keep_response(call, response);
        door_try_answered(call->attempt);
    }
}

void door_call_admit(struct door_call *call)
{
    enum faults_verdict verdict = meet_rules(call, NULL, 0);
    if (verdict == FAULTS_PASS && call->record.hit) {
        call_response(call, &(struct http_answer){.status = 200, .sent = true});
    } else if (verdict == FAULTS_PASS && call->degraded != NULL &&
               door_degrade_skips_region(call)) {
        give(call, &(struct http_answer){.sent = false});
    } else if (verdict == FAULTS_PASS && call->region->process != NULL) {
        door_forward(call, on_response);
        door_share_check(call);
    } else if (verdict != FAULTS_HOLD) {
        door_call_drop(call);
    }
}

static void call_begin(struct door_call *call)
{
    if (call->door->degrade[call->region->index].count > 0)
        door_degrade_draw(call);
    if (call->door->faults.active && call->record.to_count && !call->record.hit)
        door_try_begin(call);
    else
        door_call_admit(call);
}

static void on_arrival(struct cluster_wait *wait, bool serves)
{
    struct door_call *call = container_of(wait, struct door_call, arrival);
    call->awaits_arrival = false;
    call->door->awaiting_count--;
    if (serves) {
        call_begin(call);
        return;
    }
    door_route_refuse_starting(&call->door->route, call->exchange, call->region, &call->record);
    call_end(call);
}

static void await_arrival(struct door_call *call)
{
    call->awaits_arrival = true;
    call->arrival.done = on_arrival;
    if (call->door->awaiting_count++ < AWAITING_MAX)
        region_await_arrival(call->region, &call->arrival);
    else
        on_arrival(&call->arrival, false);
}

static void serve(void *context, struct exchange *exchange)
{
    struct door *door = context;
    if (door->route.cluster->resetting) {
        if (!backlog_add(&door->backlog, exchange))
            door_route_response(&door->route, exchange, API_UNAVAILABLE, RESET_MESSAGE);
        return;
    }
    bool assumed = false;
    const struct door_guest *guest = door_guest_of(exchange);
    struct region_process *region =
        guest != NULL ? guest->region : door_route(&door->route, exchange, &assumed);
    const struct aws_hooks *aws = door->route.cluster->aws;
    if (region == NULL || (aws != NULL && aws->serve(region, exchange)))
        return;
    struct door_call *call = xmalloc(sizeof(*call));
    *call = (struct door_call){
        .door = door, .exchange = exchange, .region = region, .assumed = assumed};
    list_init(&call->half_closed);
    list_append(&door->calls, &call->link);
    door->call_count++;
    exchange_set_user(exchange, call);
    door_record_begin(&door->recorder, exchange, region->id, region->index, &call->record);
    if (guest != NULL)
        door_guest_begin(guest, call);
    else if (door->route.cluster->sandbox != NULL)
        door_crossing_begin(call);
    if (region_is_arriving(region))
        await_arrival(call);
    else
        call_begin(call);
}

static void on_request(void *context, struct exchange *exchange)
{
    struct door *door = context;
    const struct door_listener_config *listener = door_listener_of(exchange);
    if (listener == NULL || !listener->of_services || door->interceptor == NULL ||
        !door->interceptor(door->interceptor_context, exchange))
        serve(door, exchange);
}

void door_intercept(struct door *door, door_interceptor *interceptor, void *context)
{
    door->interceptor = interceptor;
    door->interceptor_context = context;
}

void door_serve(struct door *door, struct exchange *exchange)
{
    serve(door, exchange);
}

void door_refuse(struct door *door, struct exchange *exchange, enum api_error error,
                 const char *message)
{
    door_route_refuse_in_kind(&door->route, exchange, error, message);
}

/* Clients that have given up must not use up the door's connections. So the oldest loses its own.
 * Its call goes on, and the journal learns the outcome. */
static void keep_half_closed(struct door *door, struct door_call *call)
{
    forget_half_closed(call);
    list_append(&door->half_closed, &call->half_closed);
    if (++door->half_closed_count <= HALF_CLOSED_MAX)
        return;
    struct door_call *oldest = container_of(door->half_closed.next, struct door_call, half_closed);
    forget_half_closed(oldest);
    oldest->disconnected = true;
    exchange_disconnect(oldest->exchange);
}

/* A client that has only closed its sending side may still read. Its call goes on if it is on its
 * way to the Region. All others are dropped. */
static void on_abandoned(void *context, struct exchange *exchange)
{
    struct door *door = context;
    struct door_call *call = exchange_user(exchange);
    if (call == NULL) /* it is in the backlog, or a service of AWS has it */
        return;
    door_record_leave(&call->record);
    bool goes_on = call->awaits_arrival || call->awaits_turn || door_forward_is_under_way(call);
    if ((!call->disconnected || call->awaits_turn) && (!goes_on || exchange_gone(exchange))) {
        door_call_drop(call);
        return;
    }
    door_record_count_early(&door->recorder, &call->record, exchange);
    door_share_check(call);
    if (!call->disconnected && exchange_inner(exchange) == NULL)
        keep_half_closed(door, call);
}

/* A pause may have stalled the requests that were under way, with the whole budget. */
static void on_refuse(void *context, int status, struct buf *body, const char **ret_content_type)
{
    struct door *door = context;
    if (status == 503)
        loop_soon(door->route.cluster->loop, &door->shares);
    door_route_refuse(&door->route, status, body, ret_content_type);
}

/* Journals the refusal, because its client now waits where no report can see it. */
static void on_surplus(void *context)
{
    struct door *door = context;
    door_record_refusal(&door->recorder, NULL, API_UNAVAILABLE,
                        "The front door has closed a surplus connection.");
}

static void on_ended(void *context, uint64_t connection, bool reset)
{
    struct door *door = context;
    if (reset && door->recorder.writer != NULL && !planted(PLANT_UNTOLD_PROMISED))
        journal_write_reset(door->recorder.writer, (uint32_t)connection, 0);
}

static void on_unsent(void *context, uint64_t connection, uint64_t start_ns)
{
    struct door *door = context;
    journal_write_reset(door->recorder.writer, (uint32_t)connection, start_ns);
}

/* ---- A reset ---- */

void door_suspend(struct door *door)
{
    list_each_of(struct door_call, call, &door->calls) {
        door_forward_cancel(call);
        if (call->degraded != NULL && door_degrade_has_stalled(call))
            exchange_abort(call->exchange);
        else
            door_route_response(&door->route, call->exchange, API_UNAVAILABLE, RESET_MESSAGE);
        call_end(call);
    }
    door_degrade_clear(door);
    door_faults_reset(door);
    memset(door->calls_between, 0, sizeof(door->calls_between));
    if (door->recorder.writer != NULL)
        journal_writer_restart(door->recorder.writer);
}

void door_resume(struct door *door)
{
    backlog_serve(&door->backlog, serve, door);
}

/* ---- Life ---- */

static void on_handshake_failed(void *context, const char *client, const char *reason)
{
    struct door *door = context;
    fprintf(stderr, "tidemark: no TLS with a client of the front door at %s: %s\n", client, reason);
    if (*door->handshake_failure == 0)
        snprintf(door->handshake_failure, sizeof(door->handshake_failure), "%s", reason);
}

static void on_browser_refused(void *context, const char *reason)
{
    (void)context;
    fprintf(stderr, "tidemark: %s\n", reason);
}

const char *door_handshake_failure(const struct door *door)
{
    return *door->handshake_failure != 0 ? door->handshake_failure : NULL;
}

void door_search_for_values(struct door *door, struct value_owners *owners)
{
    door->recorder.owners = owners;
}

void door_search_for_ids(struct door *door)
{
    if (door->recorder.ids == NULL)
        door->recorder.ids = xcalloc(JOURNAL_IDS_MAX, sizeof(*door->recorder.ids));
}

void door_set_loading(struct door *door, bool loading)
{
    door->recorder.loading = loading;
}

const struct attempts *door_attempts(const struct door *door)
{
    return &door->recorder.attempts;
}

struct door *door_open(struct cluster *cluster, const char *address, struct buf *error)
{
    char reason[256];
    struct door *door = xcalloc(1, sizeof(*door));
    const struct browser_policy browsers = {cluster->config->allowed_origins,
                                            cluster->config->allowed_hosts};
    const struct server_handler handler = {.request = on_request,
                                           .refuse = on_refuse,
                                           .surplus = on_surplus,
                                           .abandoned = on_abandoned,
                                           .ended = on_ended,
                                           .turn = on_turn,
                                           .unsent = on_unsent,
                                           .handshake_failed = on_handshake_failed,
                                           .browser_refused = on_browser_refused,
                                           .browsers = browsers,
                                           .context = door};
    const struct server_tls tls = {cluster->tls.door_certificate_file, cluster->tls.door_key_file,
                                   .optional = true, .issuer = cluster->tls.issuer};
    struct server_limits limits = server_limits_default();
    limits.shares_connections = true; /* an SDK sends all its calls on one */
    door->route.cluster = cluster;
    door->recorder.loop = cluster->loop;
    door->route.recorder = &door->recorder;
    door->recorder.counter.traffic = cluster->traffic;
    door->recorder.cluster_key = cluster_auth_key(&cluster->auth);
    memcpy(door->word, cluster->door_word, DOOR_WORD_LEN);
    list_init(&door->calls);
    list_init(&door->half_closed);
    door_share_init(door);
    door->server =
        address_listen(cluster->loop, address, &limits, &tls, &handler, reason, sizeof(reason));
    if (door->server == NULL) {
        buf_printf(error, "the front door can't listen on %s: %s; choose another --port", address,
                   reason);
        free(door);
        return NULL;
    }
    door_faults_init(door);
    door->blocks = xcalloc(CLUSTER_MAX, sizeof(*door->blocks));
    for (uint32_t i = 0; i < CLUSTER_MAX; i++)
        faults_init(&door->blocks[i], 0); /* rules for clients draw nothing */
    if (!door_endpoints_open(door, error))
        door_close(steal(&door));
    return door;
}

bool door_keep_journal(struct door *door, const struct journal_config *config, struct buf *error)
{
    check(door->recorder.writer == NULL);
    door->recorder.writer = journal_writer_open(door->route.cluster->loop, config, error);
    return door->recorder.writer != NULL;
}

void door_count_in_detail(struct door *door, const char *const *tables, uint32_t table_count)
{
    door->recorder.counter =
        (struct door_counter){door->route.cluster->traffic, true, tables, table_count};
}

uint64_t door_recorded(const struct door *door)
{
    return door->recorder.requests;
}

void door_visit_under_way(const struct door *door, uint64_t now_ns,
                          void (*visit)(void *context, const struct journal_row *row),
                          void *context)
{
    list_each_of(const struct door_call, call, &door->calls) {
        if (!call->record.kept)
            continue;
        struct buf room cleanup(buf_deinit) = {0};
        const struct journal_row row =
            door_record_so_far(&door->recorder, &call->record, call->exchange, now_ns, &room);
        visit(context, &row);
    }
    door_endpoints_visit(door, now_ns, visit, context);
}

struct journal_writer *door_journal(const struct door *door)
{
    return door->recorder.writer;
}

uint16_t door_port(const struct door *door)
{
    return server_port(door->server);
}

void door_close(struct door *door)
{
    list_each_of(struct door_call, call, &door->calls)
        door_call_drop(call);
    door_degrade_clear(door);
    door_faults_deinit(door);
    loop_expect_input(door->route.cluster->loop, NULL);
    server_close(door->server);
    door_endpoints_close(door);
    loop_task_cancel(&door->shares);
    if (door->recorder.writer != NULL)
        journal_writer_close(door->recorder.writer);
    meanings_deinit(&door->recorder.meanings);
    free(door->recorder.ids);
    free(door->blocks);
    free(door->headers);
    free(door);
}
