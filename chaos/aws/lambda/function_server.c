/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/lambda/function_server.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/aws/lambda/function_process.h"
#include "chaos/aws/lambda/gateway.h"
#include "chaos/aws/lambda/gateway_route.h"
#include "chaos/base/os/signals.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/scenario/service.h"
#include "conflict/base/alloc.h"
#include "net/query.h"
#include "net/server.h"

enum { TICK_MS = 250, HEAD_BYTES_MAX = 64 << 10 };

/* Health checks have processes of their own. They would otherwise wait behind users' calls that
 * hang, and a check that stays green on AWS would move the users here. */
enum caller { CALLER_USER, CALLER_HEALTH_CHECK, CALLER_COUNT };

struct served_function {
    const char *name;
    struct function_pool *pools[CALLER_COUNT];
};

struct function_server {
    const struct function_server_config *config;
    const json_t *routes;
    struct loop loop;
    struct rng rng;
    struct signals signals;
    uv_signal_t resumed, renewed;
    uv_timer_t timer;
    struct server *http;
    struct served_function *functions;
    uint32_t function_count, loaded_count;
    struct function_call load;
    struct list requests;
    bool failed;
};

struct request {
    struct list link;
    struct function_call call;
    struct exchange *exchange; /* NULL: it has been answered, and the function runs on */
    const json_t *route;       /* NULL: it has named its function */
};

/* ---- Responses ---- */

static void refuse(struct exchange *exchange, const json_t *route, enum gateway_error error)
{
    struct arena arena cleanup(arena_deinit) = {0};
    const struct gateway_response response = gateway_refuse(route, error, &arena);
    exchange_respond(exchange, response.status, response.headers, response.header_count,
                     response.body);
}

static void log_route(const json_t *route, const char *problem)
{
    fprintf(stderr, "tidemark-lambda: %s: %s\n",
            json_get_text_or(route, "function", json_get_text(route, "key")), problem);
}

static void respond_to_user(struct request *request, struct bytes result)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct gateway_response response;
    const char *problem = gateway_read_result(request->route, result, &arena, &response);
    if (problem != NULL) {
        log_route(request->route, problem);
        response = gateway_refuse(request->route, GATEWAY_FAILED, &arena);
    }
    exchange_respond(request->exchange, response.status, response.headers, response.header_count,
                     response.body);
}

static void free_request(struct request *request)
{
    list_remove(&request->link);
    list_remove(&request->call.link);
    buf_deinit(&request->call.event);
    buf_deinit(&request->call.trace);
    free(request);
}

static void on_done(struct function_call *call, enum function_outcome outcome, struct bytes result)
{
    struct request *request = container_of(call, struct request, call);
    const struct http_header flag = {bytes_literal("x-amz-function-error"),
                                     bytes_literal("Unhandled")};
    struct buf cause cleanup(buf_deinit) = {0};
    if (outcome == FUNCTION_NOT_RUN) /* as text, because a trigger takes JSON for a failed call */
        function_describe_error(result, &cause);
    if (request->exchange != NULL && request->route == NULL)
        exchange_respond(request->exchange, outcome == FUNCTION_NOT_RUN ? 429 : 200, &flag,
                         outcome == FUNCTION_FAILED, cause.len > 0 ? buf_view(&cause) : result);
    else if (request->exchange != NULL && outcome == FUNCTION_RETURNED)
        respond_to_user(request, result);
    else if (request->exchange != NULL)
        refuse(request->exchange, request->route, GATEWAY_FAILED);
    free_request(request);
}

static bool waits_for_process(const struct request *request)
{
    return !list_empty(&request->call.link);
}

/* Lets API Gateway give up. A function that has begun runs on, as it does on AWS. */
static void on_tick(uv_timer_t *timer)
{
    struct function_server *server = container_of(timer, struct function_server, timer);
    list_each_of(struct request, request, &server->requests) {
        if (request->exchange == NULL || request->route == NULL ||
            uv_now(timer->loop) - request->call.began_ms < gateway_timeout_ms(request->route))
            continue;
        log_route(request->route, "API Gateway has stopped waiting for the call.");
        refuse(steal(&request->exchange), request->route, GATEWAY_TIMED_OUT);
        if (waits_for_process(request))
            free_request(request);
    }
}

/* Drops a call that nobody waits for any more, so that it cannot write long after its time. */
static void on_abandoned(void *context, struct exchange *exchange)
{
    struct request *request = exchange_user(exchange);
    (void)context;
    if (request == NULL || !waits_for_process(request))
        return;
    free_request(request);
    exchange_abort(exchange);
}

/* ---- Requests ---- */

/* NULL: there is no such function. */
static struct function_pool *find_pool(const struct function_server *server, struct bytes name,
                                       const struct http_request *http)
{
    const bool is_check = bytes_is(http_request_header(http, "user-agent"), SERVICE_CHECK_AGENT);
    for (uint32_t i = 0; i < server->function_count; i++)
        if (bytes_is(name, server->functions[i].name))
            return server->functions[i].pools[is_check ? CALLER_HEALTH_CHECK : CALLER_USER];
    return NULL;
}

static struct request *add_request(struct function_server *server, struct exchange *exchange,
                                   const json_t *route)
{
    struct request *request = xmalloc(sizeof(*request));
    *request = (struct request){.call.done = on_done, .exchange = exchange, .route = route};
    list_init(&request->call.link);
    list_append(&server->requests, &request->link);
    exchange_set_user(exchange, request);
    return request;
}

static void call_route(struct function_server *server, struct exchange *exchange,
                       const json_t *route, struct function_pool *pool)
{
    struct request *request = add_request(server, exchange, route);
    const struct gateway_request gateway = {
        route, exchange_request(exchange), exchange_sent_names(exchange),
        json_get_text(server->config->stack, "account"), server->loop.wall_ms};
    gateway_write_event(&gateway, &server->rng, &request->call.event, &request->call.trace);
    if (request->call.event.len <= FUNCTION_EVENT_BYTES_MAX) {
        function_pool_call(pool, &request->call);
        return;
    }
    log_route(route, "The event is larger than 6 MiB.");
    free_request(request);
    refuse(exchange, route, GATEWAY_TOO_LARGE);
}

static void serve_user(void *context, struct exchange *exchange)
{
    struct function_server *server = context;
    const struct http_request *http = exchange_request(exchange);
    const json_t *route = gateway_route_find(server->routes, http->method, query_strip(http->path));
    struct function_pool *pool =
        find_pool(server, bytes_text(json_get_text_or(route, "function", "")), http);
    if (route == NULL) {
        refuse(exchange, json_array_get(server->routes, 0), GATEWAY_NO_ROUTE);
    } else if (json_get_integer(route, "status") != 0) {
        exchange_respond(exchange, (int)json_get_integer(route, "status"), NULL, 0, BYTES_NONE);
    } else if (pool == NULL) {
        log_route(route, json_get_text_or(route, "problem", "There is no such function."));
        refuse(exchange, route, GATEWAY_FAILED);
    } else {
        call_route(server, exchange, route, pool);
    }
}

static void serve_by_name(void *context, struct exchange *exchange)
{
    struct function_server *server = context;
    const struct http_request *http = exchange_request(exchange);
    struct bytes name = http->path;
    struct function_pool *pool =
        text_take_prefix(&name, "/") ? find_pool(server, name, http) : NULL;
    if (pool == NULL) {
        exchange_respond(exchange, 404, NULL, 0, BYTES_NONE);
        return;
    }
    struct request *request = add_request(server, exchange, NULL);
    buf_append_bytes(&request->call.event, http->body);
    (void)gateway_write_trace(BYTES_NONE, server->loop.wall_ms, &server->rng, &request->call.trace);
    function_pool_call(pool, &request->call);
}

/* ---- Life ---- */

static void give_up(struct function_server *server)
{
    server->failed = true;
    loop_stop(&server->loop);
}

static void on_browser(void *context, const char *reason)
{
    (void)context, (void)reason;
}

static void open_port(struct function_server *server)
{
    const bool by_name = server->config->by_name;
    const struct server_handler handler = {.request = by_name ? serve_by_name : serve_user,
                                           .abandoned = on_abandoned,
                                           .browser_refused = by_name ? on_browser : NULL,
                                           .context = server};
    struct server_limits limits = server_limits_default();
    char reason[200];
    limits.verbatim = true;
    limits.head_bytes_max = HEAD_BYTES_MAX;
    limits.body_bytes_max = GATEWAY_BODY_BYTES_MAX;
    limits.idle_ms_max = UINT32_MAX; /* a request that met the close would fail */
    server->http =
        server_listen(&server->loop, text_phrase("127.0.0.1:%u", server->config->port).text,
                      &limits, NULL, &handler, reason, sizeof(reason));
    if (server->http != NULL)
        return;
    fprintf(stderr, "tidemark-lambda: %s\n", reason);
    give_up(server);
}

/* Loads the next handler, or opens the port after the last. */
static void load_next(struct function_server *server)
{
    if (server->config->loads_first && server->loaded_count < server->function_count)
        function_pool_load(server->functions[server->loaded_count].pools[CALLER_USER],
                           &server->load);
    else
        open_port(server);
}

static void on_loaded(struct function_call *call, enum function_outcome outcome,
                      struct bytes result)
{
    struct function_server *server = container_of(call, struct function_server, load);
    struct buf cause cleanup(buf_deinit) = {0};
    if (outcome == FUNCTION_RETURNED) {
        server->loaded_count++;
        load_next(server);
        return;
    }
    function_describe_error(result, &cause);
    fprintf(stderr, "tidemark-lambda: Cannot load %s: %s\n",
            server->functions[server->loaded_count].name, buf_text(&cause));
    give_up(server);
}

static void on_signal(void *context, int number)
{
    (void)number;
    loop_stop(&((struct function_server *)context)->loop);
}

static void on_resumed(uv_signal_t *handle, int number)
{
    struct function_server *server = container_of(handle, struct function_server, resumed);
    (void)number;
    for (uint32_t i = 0; i < server->function_count * CALLER_COUNT; i++)
        function_pool_freeze(server->functions[i / CALLER_COUNT].pools[i % CALLER_COUNT]);
}

static void on_renewed(uv_signal_t *handle, int number)
{
    struct function_server *server = container_of(handle, struct function_server, renewed);
    (void)number;
    for (uint32_t i = 0; i < server->function_count * CALLER_COUNT; i++)
        function_pool_renew(server->functions[i / CALLER_COUNT].pools[i % CALLER_COUNT]);
}

/* Gives a folder with a colon in its path another name, because PYTHONPATH, NODE_PATH and PATH have
 * no escape for one. A link would lie in the same project, so the name is that of a descriptor,
 * which stays open until this process ends. `aliases` has the names so far, by their paths. */
static void avoid_colon(json_t *folder, json_t *aliases)
{
    const char *path = json_string_value(folder);
    if (path == NULL || strchr(path, ':') == NULL)
        return;
    if (json_object_get(aliases, path) == NULL) {
        const int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
        if (fd < 0)
            return; /* the function's start reports it */
        json_object_set_new(aliases, path, json_sprintf("/proc/%d/fd/%d", getpid(), fd));
    }
    json_string_set(folder, json_get_text(aliases, path));
}

static void add_functions(struct function_server *server)
{
    json_t *stack = server->config->stack, *functions = json_object_get(stack, "functions");
    server->functions = xcalloc(json_object_size(functions), sizeof(*server->functions));
    json_t *aliases cleanup(json_decrefp) = json_object();
    json_each_member(name, function, functions) {
        avoid_colon(json_object_get(function, "code"), aliases);
        json_each(layer, json_object_get(function, "layers"))
            avoid_colon(layer, aliases);
        const struct function_pool_config config = {&server->loop,
                                                    &server->rng,
                                                    name,
                                                    function,
                                                    json_get_text(stack, "account"),
                                                    server->config->environment,
                                                    server->config->queue_log};
        server->functions[server->function_count++] = (struct served_function){
            name, {function_pool_new(&config), function_pool_new(&config)}};
    }
}

bool function_server_run(const struct function_server_config *config)
{
    struct function_server server = {.config = config,
                                     .routes = json_object_get(config->stack, "routes"),
                                     .load.done = on_loaded};
    uint64_t seed;
    check(uv_random(NULL, NULL, &seed, sizeof(seed), 0, NULL) == 0);
    rng_init(&server.rng, seed);
    list_init(&server.requests);
    loop_init(&server.loop);
    signals_init(&server.signals, &server.loop, on_signal, &server);
    check(uv_signal_init(&server.loop.uv, &server.resumed) == 0);
    check(uv_signal_start(&server.resumed, on_resumed, SIGCONT) == 0);
    check(uv_signal_init(&server.loop.uv, &server.renewed) == 0);
    check(uv_signal_start(&server.renewed, on_renewed, SIGUSR1) == 0);
    check(uv_timer_init(&server.loop.uv, &server.timer) == 0);
    uv_timer_start(&server.timer, on_tick, TICK_MS, TICK_MS);
    add_functions(&server);
    load_next(&server);
    if (!server.failed)
        loop_run(&server.loop);
    for (uint32_t i = 0; i < server.function_count * CALLER_COUNT; i++)
        function_pool_free(server.functions[i / CALLER_COUNT].pools[i % CALLER_COUNT]);
    free(server.functions);
    if (server.http != NULL)
        server_close(server.http);
    uv_close((uv_handle_t *)&server.resumed, NULL);
    uv_close((uv_handle_t *)&server.renewed, NULL);
    uv_close((uv_handle_t *)&server.timer, NULL);
    signals_close(&server.signals);
    loop_deinit(&server.loop);
    return !server.failed;
}
