/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/lambda/function_pool.h"

#include <stdio.h>
#include <unistd.h>

#include "chaos/aws/lambda/function_process.h"
#include "chaos/aws/lambda/queue_log.h"
#include "chaos/base/os/processors.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"
#include "conflict/base/numbers.h"
#include "region/api/json/json.h"

/* In an outage, each call may hang and cost its process. To start one for each would take all
 * processors from the other Region. So after some losses in a row, starts have growing pauses. */
enum { FREE_LOSSES = 3, PAUSE_MS_MIN = 250, PAUSE_MS_MAX = 4000 };
/* A function may write this much at once, and then so much a second. A flood would otherwise push
 * the lines of the other functions out of the log. */
enum { LOG_BYTES_MAX = 1 << 20, LOG_BYTES_A_MS = 32 };
/* If calls wait because the processors are busy, a further process only slows the others, and then
 * still more calls wait. So a busy machine gets at most one in this time. */
enum { BUSY_PAUSE_MS = 1500 };
enum { TICK_MS = 50 };

struct function_pool {
    struct function_pool_config config;
    struct function_process_events events;
    struct list processes; /* the last that became idle is last */
    struct list waiting;
    struct function_call *load; /* of function_pool_load, until it is done */
    uint32_t losses;            /* of processes, since one has responded */
    uint64_t started_ms;        /* of the newest process */
    uint64_t load_ms;           /* the shortest time in which one has loaded */
    struct buf cause;           /* of the last loss */
    uint64_t log_bytes, log_ms; /* that it may write, as of that time */
    bool is_log_cut;
    uv_timer_t timer;                  /* ticks while calls wait */
    uint64_t queued_ms;                /* since when they do */
    struct processor_times processors; /* at the last tick; zero before the first */
};

static uint64_t now_ms(const struct function_pool *pool)
{
    return uv_now(&pool->config.loop->uv);
}

/* ---- The log ---- */

static void log_line(const struct function_pool *pool, const char *text)
{
    fprintf(stderr, "tidemark-lambda: %s: %s\n", pool->config.title, text);
}

static void on_output(void *context, struct bytes text)
{
    struct function_pool *pool = context;
    pool->log_bytes += (now_ms(pool) - pool->log_ms) * LOG_BYTES_A_MS;
    pool->log_bytes = pool->log_bytes < LOG_BYTES_MAX ? pool->log_bytes : LOG_BYTES_MAX;
    pool->log_ms = now_ms(pool);
    if (text.len > pool->log_bytes && !pool->is_log_cut) {
        fputc('\n', stderr);
        log_line(pool, "It writes too much to its log, so some of that is left out.");
    }
    pool->is_log_cut =
        text.len > pool->log_bytes || (pool->is_log_cut && pool->log_bytes < LOG_BYTES_MAX / 16);
    if (pool->is_log_cut)
        return;
    pool->log_bytes -= text.len;
    (void)file_write_all(STDERR_FILENO, text.at, text.len);
}

/* ---- Calls ---- */

static void fail(struct function_pool *pool, struct function_call *call,
                 enum function_outcome outcome, const char *cause)
{
    struct buf error cleanup(buf_deinit) = {0};
    text_json_take(json_pack("{s:o}", "errorMessage", text_json_new(cause)), 0, &error);
    if (call != pool->load)
        log_line(pool, cause);
    list_remove(&call->link);
    call->done(call, outcome, buf_view(&error));
}

static void fail_waiting(struct function_pool *pool, const char *cause)
{
    list_each_of(struct function_call, call, &pool->waiting)
        fail(pool, call, FUNCTION_FAILED, cause);
    if (pool->load != NULL)
        fail(pool, pool->load, FUNCTION_FAILED, cause);
    pool->load = NULL;
}

struct census {
    uint32_t all, of_state[PROCESS_FINISHING + 1], waiting;
    struct function_process *idle; /* the warmest; may be NULL */
};

static struct census take_census(struct function_pool *pool)
{
    struct census census = {0};
    list_each_of(struct function_process, process, &pool->processes) {
        census.all++;
        census.of_state[process->state]++;
        census.idle = process->state == PROCESS_IDLE ? process : census.idle;
    }
    for (const struct list *at = pool->waiting.next; at != &pool->waiting; at = at->next)
        census.waiting++;
    return census;
}

static uint64_t limit_of(const struct function_pool *pool, uint64_t otherwise)
{
    const json_t *own = json_object_get(pool->config.function, "concurrency");
    return own != NULL ? (uint64_t)json_integer_value(own) : otherwise;
}

static bool must_pause(const struct function_pool *pool)
{
    uint64_t pause_ms = pool->losses < FREE_LOSSES ? 0 : PAUSE_MS_MIN;
    for (uint32_t i = FREE_LOSSES; i < pool->losses && pause_ms < PAUSE_MS_MAX; i++)
        pause_ms *= 2;
    return now_ms(pool) - pool->started_ms < pause_ms;
}

static void start(struct function_pool *pool)
{
    struct buf error cleanup(buf_deinit) = {0};
    struct function_process *process = function_process_start(&pool->config, &pool->events, &error);
    pool->started_ms = now_ms(pool);
    if (process == NULL) {
        fail_waiting(pool, buf_text(&error));
        return;
    }
    process->started_ms = pool->started_ms;
    list_append(&pool->processes, &process->link);
}

static void on_tick(uv_timer_t *timer);

/* Gives the waiting calls to idle processes, and starts one if there is none. */
static void serve(struct function_pool *pool)
{
    struct census census = take_census(pool);
    for (; census.idle != NULL && census.waiting > 0; census = take_census(pool)) {
        struct function_call *call =
            container_of(list_take(&pool->waiting), struct function_call, link);
        /* On Lambda, a call waits only for its own process to load. */
        queue_log_add(pool->config.queue_log,
                      numbers_since(pool->load_ms, now_ms(pool) - call->began_ms));
        function_process_call(census.idle, call);
    }
    if (census.waiting > 0 && census.all == 0 && !must_pause(pool))
        start(pool);
    if (list_empty(&pool->waiting)) {
        uv_timer_stop(&pool->timer);
    } else if (!uv_is_active((uv_handle_t *)&pool->timer)) {
        pool->queued_ms = now_ms(pool);
        pool->processors = (struct processor_times){0};
        uv_timer_start(&pool->timer, on_tick, TICK_MS, TICK_MS);
    }
}

/* Starts one more process if the others will not do. */
static void grow(struct function_pool *pool)
{
    const struct census census = take_census(pool);
    const uint32_t loading = census.of_state[PROCESS_LOADING];
    const bool has_looked = pool->processors.all_ms != 0;
    const bool has_room = processors_have_room(&pool->processors) && has_looked;
    const uint64_t since_ms =
        pool->queued_ms > pool->started_ms ? pool->queued_ms : pool->started_ms;
    if (census.waiting > loading + census.of_state[PROCESS_FINISHING] &&
        census.all < limit_of(pool, FUNCTION_PROCESSES_MAX) && !must_pause(pool) &&
        (has_room ? loading <= uv_available_parallelism() / 4
                  : loading == 0 && now_ms(pool) - since_ms >= BUSY_PAUSE_MS))
        start(pool);
}

/* Fails the calls that have waited too long. In a pause, that is the time after which a call would
 * have failed like those before it. */
static void on_tick(uv_timer_t *timer)
{
    struct function_pool *pool = container_of(timer, struct function_pool, timer);
    serve(pool);
    grow(pool);
    if (take_census(pool).of_state[PROCESS_LOADING] > 0)
        return;
    const bool pauses = must_pause(pool);
    const double limit_ms =
        pauses ? json_get_number(pool->config.function, "timeout") * 1000 : FUNCTION_LOAD_MS_MAX;
    char *cause cleanup(text_release) =
        pauses ? text_new("The call got no process, because the last ones were lost: %s",
                          buf_text(&pool->cause))
               : text_new("The call got no process within %d s.", FUNCTION_LOAD_MS_MAX / 1000);
    list_each_of(struct function_call, call, &pool->waiting)
        if ((double)(now_ms(pool) - call->began_ms) >= limit_ms)
            fail(pool, call, FUNCTION_NOT_RUN, cause);
}

void function_pool_call(struct function_pool *pool, struct function_call *call)
{
    const struct census census = take_census(pool);
    const char *problem = json_get_text(pool->config.function, "problem");
    call->began_ms = now_ms(pool);
    list_append(&pool->waiting, &call->link);
    if (problem != NULL)
        fail(pool, call, FUNCTION_NOT_RUN, problem);
    else if (census.waiting + census.of_state[PROCESS_BUSY] >= limit_of(pool, FUNCTION_CALLS_MAX))
        fail(pool, call, FUNCTION_NOT_RUN,
             "The function has as many calls as its ReservedConcurrentExecutions or --concurrency "
             "allows.");
    else
        serve(pool);
}

void function_pool_load(struct function_pool *pool, struct function_call *call)
{
    list_init(&call->link);
    pool->load = call;
    start(pool);
}

/* ---- What the processes report ---- */

static void on_idle(void *context, struct function_process *process)
{
    struct function_pool *pool = context;
    if (process->is_retired) {
        function_process_free(process);
        serve(pool);
        return;
    }
    struct function_call *load = steal(&pool->load);
    if (process->started_ms != 0)
        numbers_lower(&pool->load_ms, now_ms(pool) - process->started_ms);
    process->started_ms = 0;
    list_remove(&process->link);
    list_append(&pool->processes, &process->link);
    serve(pool);
    function_process_freeze(process);
    if (load != NULL)
        load->done(load, FUNCTION_RETURNED, BYTES_NONE);
}

static void on_responded(void *context, struct function_call *call, enum function_outcome outcome,
                         struct bytes result)
{
    struct function_pool *pool = context;
    struct buf error cleanup(buf_deinit) = {0};
    pool->losses = 0;
    if (outcome == FUNCTION_FAILED) {
        function_describe_error(result, &error);
        log_line(pool, buf_text(&error));
    }
    call->done(call, outcome, result);
}

/* If a handler does not load and no other process has it, all calls that wait would meet the same.
 */
static void on_lost(void *context, struct function_process *process, const char *cause)
{
    struct function_pool *pool = context;
    const struct census others = take_census(pool);
    pool->losses++;
    buf_reset(&pool->cause);
    buf_append_text(&pool->cause, cause);
    if (process->call != NULL)
        fail(pool, process->call, FUNCTION_FAILED, cause);
    else if (process->state == PROCESS_LOADING && others.all == others.of_state[PROCESS_LOADING])
        fail_waiting(pool, cause);
    else
        log_line(pool, cause);
    serve(pool);
}

/* ---- Life ---- */

struct function_pool *function_pool_new(const struct function_pool_config *config)
{
    struct function_pool *pool = xmalloc(sizeof(*pool));
    *pool = (struct function_pool){.config = *config,
                                   .events = {on_idle, on_responded, on_lost, on_output, pool},
                                   .load_ms = UINT64_MAX,
                                   .log_bytes = LOG_BYTES_MAX};
    list_init(&pool->processes);
    list_init(&pool->waiting);
    check(uv_timer_init(&config->loop->uv, &pool->timer) == 0);
    return pool;
}

void function_pool_renew(struct function_pool *pool)
{
    list_each_of(struct function_process, process, &pool->processes) {
        process->is_retired = true;
        if (process->state == PROCESS_IDLE)
            function_process_free(process);
    }
}

void function_pool_freeze(struct function_pool *pool)
{
    list_each_of(struct function_process, process, &pool->processes)
        function_process_freeze(process);
}

static void on_closed(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct function_pool, timer));
}

void function_pool_free(struct function_pool *pool)
{
    list_each_of(struct function_process, process, &pool->processes) {
        if (process->call != NULL)
            list_append(&pool->waiting, &process->call->link);
        function_process_free(process);
    }
    fail_waiting(pool, "The function was stopped before the end of the call.");
    buf_deinit(&pool->cause);
    uv_close((uv_handle_t *)&pool->timer, on_closed);
}
