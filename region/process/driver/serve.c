/* SPDX-License-Identifier: Apache-2.0 */
/* The token that the core hands back is the request's address: the core answers each operation
 * exactly once, and the request lives until then, also when its client has gone. */

#include "region/process/driver/serve.h"

#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"
#include "net/cors.h"
#include "region/api/harness/door_word.h"
#include "region/api/json/json.h"
#include "region/process/driver/gate.h"
#include "region/process/driver/monitoring.h"
#include "region/process/driver/serve_internal.h"

enum {
    REQUESTS_KEPT_MAX = 256,
    ARENA_KEPT_MAX = 256 * 1024, /* a request that used more gives its memory back */
    HELD_MAX = 10000             /* by a fault; what comes on top of it is dropped */
};

struct request {
    struct list link; /* in spares, in pending, or in held */
    struct arena arena;
    struct exchange *exchange;
    struct op *op; /* held: answered by the core; NULL: it has not come to the core yet */
    uint64_t start_ns;
};

static struct request *request_take(struct serve *serve)
{
    struct list *link = list_take(&serve->spares);
    if (link) {
        serve->spare_count--;
        return container_of(link, struct request, link);
    }
    struct request *request = xcalloc(1, sizeof(*request));
    list_init(&request->link);
    arena_init(&request->arena);
    return request;
}

static void request_free(struct request *request)
{
    arena_deinit(&request->arena);
    free(request);
}

static void request_recycle(struct serve *serve, struct request *request)
{
    if (serve->spare_count == REQUESTS_KEPT_MAX || request->arena.used > ARENA_KEPT_MAX) {
        request_free(request);
        return;
    }
    arena_reset(&request->arena);
    request->exchange = NULL;
    request->op = NULL;
    list_append(serve->spares.next, &request->link); /* in front: its memory is in the cache */
    serve->spare_count++;
}

static void finish(struct serve *serve, struct request *request, struct op *op)
{
    serve_answer_op(serve, request->exchange, op, request->start_ns);
    request_recycle(serve, request);
}

static void drop(struct serve *serve, struct request *request)
{
    exchange_abort(request->exchange);
    request_recycle(serve, request);
}

/* Until serve_release. */
static void hold(struct serve *serve, struct request *request, struct op *op)
{
    if (serve->held_count == HELD_MAX) {
        drop(serve, request);
        return;
    }
    request->op = op;
    list_append(&serve->held, &request->link);
    serve->held_count++;
}

static bool has_faults(const struct serve *serve)
{
    return serve->faults && serve->faults->count > 0;
}

static bool is_poll(const struct http_request *http)
{
    return bytes_is(http_request_header(http, INJECTED_HEADER), INJECTED_POLL);
}

static bool is_spared(const struct http_request *http)
{
    return bytes_is(http_request_header(http, INJECTED_HEADER), INJECTED_SPARED);
}

static bool is_charged(const struct http_request *http)
{
    return bytes_is(http_request_header(http, INJECTED_HEADER), INJECTED_CHARGED);
}

static enum faults_verdict strike_client(struct serve *serve, const struct exchange *exchange)
{
    struct bytes value = http_request_header(exchange_request(exchange), DOOR_WORD_HEADER);
    return faults_client(serve->faults, exchange_connection(exchange),
                         door_word_digit(serve->door_word, value) != DOOR_WORD_ABSENT);
}

/* A fault strikes before the request is parsed, but its metrics need the tables that it names. */
static void measure_struck(struct serve *serve, const struct http_request *http,
                           enum api_error error)
{
    struct arena arena cleanup(arena_deinit) = {0};
    const struct api_request api = {.method = http->method,
                                    .path = bytes_literal("/"),
                                    .target = http_request_header(http, "x-amz-target"),
                                    .content_type = http_request_header(http, "content-type"),
                                    .body = http->body};
    struct op *op = api_parse(
        &(struct api_config){.region = serve->api.region, .accounts = serve->api.accounts}, &api,
        &arena);
    op->result.error = error;
    op->exempt = http_request_header(http, LOAD_HEADER).len > 0 && !is_charged(http);
    op->of_service = http_request_header(http, INJECTED_HEADER).len > 0;
    monitor_answered(serve->monitor, op, 0, serve_find_table, serve);
}

/* Whether a fault has seen to the request. DynamoDB's errors spare CloudWatch. */
static bool strike_request(struct serve *serve, struct exchange *exchange)
{
    switch (strike_client(serve, exchange)) {
    case FAULTS_PASS:
        break;
    case FAULTS_DROP:
        exchange_abort(exchange);
        return true;
    case FAULTS_HOLD: {
        struct request *request = request_take(serve);
        request->exchange = exchange;
        hold(serve, request, NULL);
        return true;
    }
    }
    const struct http_request *http = exchange_request(exchange);
    if (monitoring_is_asked(http) || is_spared(http))
        return false;
    struct bytes target = http_request_header(http, "x-amz-target");
    enum api_error error = faults_request(serve->faults, target, is_poll(http));
    if (error != API_OK && serve->monitor)
        measure_struck(serve, http, error);
    if (error != API_OK)
        serve_answer_fault(serve, exchange, error,
                           faults_answer_text(op_find_target(target), error));
    return error != API_OK;
}

/* Under --auth, makes `client` the request's client. */
static void find_client(const struct serve *serve, const struct exchange *exchange, bool from_door,
                        struct api_client *client, struct api_request *api)
{
    if (!serve->gate || !gate_find_client(serve->gate, exchange, from_door, client))
        return;
    client->machine_ms = serve->loop->wall_ms;
    client->wall_ms = clock_wall_ms(serve->clock, client->machine_ms);
    api->client = client;
}

static void serve_cloudwatch(struct serve *serve, struct request *request,
                             const struct api_request *api)
{
    struct api_answer ids;
    struct bytes none = BYTES_NONE;
    api_finish(API_OK, BYTES_NONE, serve->id_high, ++serve->id_low, &none, &serve->scratch, &ids);
    const struct cloudwatch_clocks clocks = {clock_wall_ms(serve->clock, serve->loop->wall_ms),
                                             serve->loop->wall_ms};
    monitoring_serve(driver_core(serve->driver), request->exchange, &serve->api, api, clocks,
                     ids.request_id);
    request_recycle(serve, request);
}

/* False: the parser or a fault has answered. */
static bool admit(struct serve *serve, const struct http_request *http, struct op *op, int strike)
{
    if (op->result.error != API_OK || op->answered ||
        (has_faults(serve) && !is_spared(http) && !faults_admit(serve->faults, op)))
        return false;
    if (strike <= OP_STRIKE_NONE || strike >= OP_STRIKE_COUNT)
        return true;
    op->strike = (enum op_strike)strike;
    return faults_admit_strike(op, serve_find_table, serve);
}

/* Whether the request has got an answer that does not depend on its body. */
static bool answer_unread(struct serve *serve, struct exchange *exchange)
{
    const struct http_request *http = exchange_request(exchange);
    if (cors_is_preflight(http))
        serve_answer_preflight(serve, exchange);
    else if (serve->witness)
        serve_answer_error(serve, exchange,
                           api_witness_error(http_request_header(http, "x-amz-target")),
                           SERVE_WITNESS_TEXT);
    else if (exchange_is_still_encoded(exchange))
        serve_answer_error(serve, exchange, API_INTERNAL, API_UNKNOWN_ENCODING);
    else if (!serve->driver)
        serve_answer_error(serve, exchange, API_UNAVAILABLE,
                           "The Region is starting. Try again shortly.");
    else
        return false;
    return true;
}

void serve_request(struct serve *serve, struct exchange *exchange)
{
    if ((has_faults(serve) && strike_request(serve, exchange)) || answer_unread(serve, exchange))
        return;
    const struct http_request *http = exchange_request(exchange);
    struct request *request = request_take(serve);
    request->exchange = exchange;
    request->start_ns = serve->loop->mono_ns;
    struct api_request api = {
        .method = http->method, .path = http->path, .host = http->host, .body = http->body};
    struct bytes word = BYTES_NONE;
    bool of_loader = false, of_service = false, follows = exchange_follows(exchange);
    /* One pass: the headers that matter are few among many. */
    for (uint32_t i = 0; i < http->header_count; i++) {
        struct bytes name = http->headers[i].name;
        struct bytes value = http->headers[i].value;
        if (bytes_is(name, "x-amz-target"))
            api.target = value;
        else if (bytes_is(name, "content-type"))
            api.content_type = value;
        else if (bytes_is(name, "authorization"))
            api.authorization = value;
        else if (bytes_is(name, "x-amz-date"))
            api.amz_date = value;
        else if (bytes_is(name, "x-amz-security-token"))
            api.amz_security_token = value;
        else if (bytes_is(name, DOOR_WORD_HEADER))
            word = value;
        else if (bytes_is(name, LOAD_HEADER))
            of_loader = value.len > 0;
        else if (bytes_is(name, INJECTED_HEADER))
            of_service = true;
        else if (bytes_is(name, DOOR_FOLLOWS_HEADER))
            follows = true;
    }
    int digit = door_word_digit(serve->door_word, word);
    struct api_client client;
    find_client(serve, exchange, digit != DOOR_WORD_ABSENT, &client, &api);
    if (cloudwatch_is_asked(&api)) {
        serve_cloudwatch(serve, request, &api);
        return;
    }
    struct op *op = api_parse(&serve->api, &api, &request->arena);
    of_loader &= !op->caller; /* under --auth only the cluster's key can be the loader */
    op->detail = serve_detail_of(digit);
    op->direct = digit == DOOR_WORD_ABSENT;
    op->exempt = of_loader && !is_charged(http);
    op->of_service = of_service && !op->caller;
    op->polls = op->of_service && is_poll(http);
    op->loads = of_loader && (op->kind == OP_BATCH_WRITE_ITEM ||
                              bytes_is(http_request_header(http, LOAD_HEADER), LOAD_SETUP));
    if (!admit(serve, http, op, op->direct ? 0 : door_word_strike(word))) {
        finish(serve, request, op);
        return;
    }
    list_append(&serve->pending, &request->link);
    serve->pending_count++;
    struct region_input in = {
        .kind = REGION_REQUEST, .token = (uint64_t)(uintptr_t)request, .op = op};
    driver_push_request(serve->driver, &in, follows);
}

/* An answer on its way out, past the faults. */
static void give(struct serve *serve, struct request *request, struct op *op)
{
    enum faults_verdict verdict =
        has_faults(serve) ? strike_client(serve, request->exchange) : FAULTS_PASS;
    if (verdict == FAULTS_DROP)
        drop(serve, request);
    else if (verdict == FAULTS_HOLD)
        hold(serve, request, op);
    else
        finish(serve, request, op);
}

void serve_reply(struct serve *serve, uint64_t token, struct op *op)
{
    struct request *request = (struct request *)(uintptr_t)token;
    list_remove(&request->link);
    serve->pending_count--;
    if (op->throttle && serve->faults)
        faults_count_throttled(serve->faults, op);
    give(serve, request, op);
}

void serve_release(struct serve *serve)
{
    struct list held;
    list_init(&held);
    list_append_all(&held, &serve->held);
    serve->held_count = 0;
    for (struct list *link; (link = list_take(&held)) != NULL;) {
        struct request *request = container_of(link, struct request, link);
        struct exchange *exchange = request->exchange;
        if (request->op) {
            give(serve, request, request->op);
        } else if (exchange_abandoned(exchange)) {
            drop(serve, request); /* nobody waits for it any more: it is not carried out */
        } else {
            request_recycle(serve, request);
            serve_request(serve, exchange);
        }
    }
}

void serve_set_door_word(struct serve *serve, const char *word)
{
    serve->door_word = word ? bytes_text(word) : BYTES_NONE;
}

void serve_set_gate(struct serve *serve, const struct gate *gate)
{
    serve->gate = gate;
}

void serve_set_first(struct serve *serve, bool first)
{
    serve->api.is_first = first;
}

void serve_set_faults(struct serve *serve, struct faults *faults)
{
    serve->faults = faults;
}

uint32_t serve_pending(const struct serve *serve)
{
    return serve->pending_count;
}

void serve_abort(struct serve *serve)
{
    list_each(link, spare, &serve->pending)
    {
        exchange_abort(container_of(link, struct request, link)->exchange);
    }
    for (struct list *link; (link = list_take(&serve->held)) != NULL;)
        drop(serve, container_of(link, struct request, link));
    serve->held_count = 0;
    serve->driver = NULL;
}

void serve_begin(struct serve *serve, struct driver *driver)
{
    serve->driver = driver;
    serve->monitor = region_monitor(driver_core(driver));
}

struct serve *serve_new(const struct config *config, struct loop *loop, const struct clock *clock,
                        struct metrics *metrics, uint64_t seed)
{
    struct serve *serve = xcalloc(1, sizeof(*serve));
    serve->api = (struct api_config){
        .region = config->core.region,
        .accounts = &config->core.accounts,
        .strict_credentials = config->strict_credentials,
        .json = json_reader_new(),
    };
    serve->loop = loop;
    serve->clock = clock;
    serve->metrics = metrics;
    serve->witness = config->core.witness_only;
    serve->id_high = seed;
    list_init(&serve->spares);
    list_init(&serve->pending);
    list_init(&serve->held);
    buf_init(&serve->body);
    buf_init(&serve->scratch);
    return serve;
}

void serve_free(struct serve *serve)
{
    if (!serve)
        return;
    list_append_all(&serve->spares, &serve->pending);
    for (struct list *link = list_take(&serve->spares); link; link = list_take(&serve->spares))
        request_free(container_of(link, struct request, link));
    json_reader_free(serve->api.json);
    buf_deinit(&serve->body);
    buf_deinit(&serve->scratch);
    free(serve);
}
