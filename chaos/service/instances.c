/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/service/instances.h"

#include <sys/wait.h>

#include "chaos/base/text/text_output.h"
#include "chaos/cluster/traffic.h"
#include "chaos/history/operations/user_request.h"
#include "chaos/service/instances_internal.h"
#include "chaos/workload/exec.h"
#include "conflict/base/alloc.h"

enum { STOP_GRACE_MS = 5000 };

struct stack *stacks_find(const struct region_process *region)
{
    struct stacks *stacks = region->cluster->stacks;
    for (uint32_t i = 0; stacks != NULL && i < stacks->count; i++)
        if (stacks->at[i].region == region)
            return &stacks->at[i];
    return NULL;
}

void stack_tell(const struct stack *stack, const char *text)
{
    const struct stacks_config *config = &stack->stacks->config;
    events_add(config->cluster, "service", stack->region, NULL, "T%.*s.",
               (int)strcspn(text + 1, "\n"), text + 1);
    config->changed(config->context, text);
}

/* ---- Following the Regions ---- */

/* A copy that is being killed may be due to start again. */
bool stacks_are_starting(const struct stacks *stacks)
{
    for (uint32_t i = 0; stacks != NULL && i < stacks->count; i++)
        if (stacks->at[i].state == COPY_STARTING ||
            (stacks->at[i].state == COPY_DEAD && stacks->at[i].runs))
            return true;
    return false;
}

const char *stacks_failure(const struct stacks *stacks)
{
    if (stacks == NULL)
        return NULL;
    if (stacks->stage == STACKS_STOPPING)
        return "the service is stopping";
    stacks_each(stack, stacks)
        if (stack->failure != NULL)
            return stack->failure;
    return cluster_interruption(stacks->config.cluster);
}

void stacks_update(struct stacks *stacks)
{
    if (stacks == NULL || stacks->stage == STACKS_IDLE || stacks->stage == STACKS_STOPPING)
        return;
    stacks_each(stack, stacks)
        copy_update(stack);
    bool settled = !stacks_are_starting(stacks);
    if (settled && stacks->stage == STACKS_STARTING) {
        stacks->stage = STACKS_SERVING;
        switch_begin(stacks);
    }
    switch_update(stacks);
    if (settled)
        cluster_end_waits(&stacks->waits, stacks_failure(stacks) == NULL);
}

void stacks_wait(struct stacks *stacks, struct cluster_wait *wait)
{
    if (stacks == NULL || stacks->stage == STACKS_STOPPING) {
        wait->done(wait, stacks == NULL);
        return;
    }
    list_append(&stacks->waits, &wait->link);
    stacks_update(stacks);
}

static void on_child(uv_signal_t *handle, int number)
{
    (void)number;
    struct stacks *stacks = container_of(handle, struct stacks, child);
    stacks_each(stack, stacks)
        copy_reap(stack, WNOHANG);
    stacks_update(stacks);
    stacks->config.changed(stacks->config.context, NULL);
}

/* ---- Commands ---- */

static void forgive(struct stack *stack)
{
    stack->killed = false;
    free(steal(&stack->failure));
}

void stack_restart(struct stack *stack)
{
    copy_kill(stack);
    copy_reap(stack, 0);
    forgive(stack);
    stacks_update(stack->stacks);
}

void stacks_heal(struct stacks *stacks)
{
    for (uint32_t i = 0; stacks != NULL && i < stacks->count; i++)
        forgive(&stacks->at[i]);
    stacks_update(stacks);
}

void stacks_note_leftovers(const struct region_process *region, json_t *notes)
{
    const struct stack *stack = stacks_find(region);
    if (stack != NULL && stack->off)
        json_array_append_new(
            notes, json_sprintf("the routing control of %s stays off until `tidemark route on`",
                                region->name));
    if (stack != NULL && stack->failure != NULL)
        json_array_append_new(notes, json_string(stack->failure));
}

void stacks_set_quiet(struct stacks *stacks, bool quiet)
{
    if (stacks != NULL)
        stacks->quiet = quiet;
}

/* ---- Status ---- */

const char *stacks_url(const struct stacks *stacks)
{
    return stacks == NULL ? NULL : stacks->url;
}

bool stacks_have_served(const struct stacks *stacks, uint64_t since_ns)
{
    return stacks != NULL && stacks->served_ns >= since_ns;
}

struct stacks_attempts stacks_attempts(const struct stacks *stacks)
{
    return stacks != NULL ? stacks->attempts : (struct stacks_attempts){0};
}

json_t *stack_describe(const struct stack *stack)
{
    static const char *const states[] = {"dead", "starting", "running", "paused"};
    const struct routing *routing = &stack->stacks->routing;
    uint8_t index = stack_index(stack);
    return json_pack(
        "{s:s, s:s, s:s, s:s, s:f, s:I, s:I, s:s, s:o, s:s?}", "name", stack->region->name, "state",
        stack->external && stack->state == COPY_RUNNING ? "external" : states[stack->state],
        "health", routing->healthy >> index & 1 ? "healthy" : "unhealthy", "route",
        routing->on >> index & 1 ? "on" : "off", "users_percent",
        100 * routing_share(routing, index), "good", (json_int_t)stack->good, "bad",
        (json_int_t)stack->bad, "address", stack->address, "log", text_json_new(stack->log),
        "failure", stack->failure);
}

struct seconds { /* of each Region, by their age */
    uint64_t now;
    uint32_t counts[SERVICE_REGIONS_MAX][TRAFFIC_SECONDS_MAX + 1][2]; /* bad, good */
};

static void count_seconds(const struct operation_log *log, uint32_t count, struct seconds *seconds)
{
    check(count <= TRAFFIC_SECONDS_MAX);
    const uint64_t second_ns = 1000 * STACKS_MS_NS;
    seconds->now = uv_hrtime() / second_ns;
    for (uint32_t i = log->count; i > 0; i--) {
        const struct operation *row = &log->rows[i - 1];
        uint64_t age = seconds->now - row->end_ns / second_ns;
        if (age > count)
            break;
        seconds->counts[row->region][age][user_is_good(user_request_kind(log, row))] += row->count;
    }
}

/* Lists the last whole seconds, the oldest first. */
static json_t *list_seconds(const struct stack *stack, const struct seconds *seconds,
                            uint32_t count)
{
    const struct loop *loop = stack->stacks->config.cluster->loop;
    const uint64_t zero_ms = loop->wall_ms - loop->mono_ns / STACKS_MS_NS;
    json_t *list = json_array();
    for (uint32_t age = count; age > 0; age--) {
        const uint32_t *counts = seconds->counts[stack_index(stack)][age];
        json_array_append_new(
            list, json_pack("{s:I, s:I, s:I}", "at_ms",
                            (json_int_t)zero_ms + ((json_int_t)seconds->now - age) * 1000, "good",
                            (json_int_t)counts[1], "bad", (json_int_t)counts[0]));
    }
    return list;
}

json_t *stacks_describe(struct stacks *stacks, uint32_t seconds)
{
    if (stacks == NULL)
        return NULL;
    struct seconds counted = {0};
    if (seconds > 0)
        count_seconds(&stacks->operations, seconds, &counted);
    json_t *regions = json_array();
    stacks_each(stack, stacks) {
        json_t *copy = stack_describe(stack);
        if (seconds > 0)
            json_object_set_new(copy, "seconds", list_seconds(stack, &counted, seconds));
        json_array_append_new(regions, copy);
    }
    return json_pack("{s:s, s:s, s:o}", "url", stacks->url, "policy",
                     service_policy_name(stacks->settings->policy), "regions", regions);
}

/* ---- Life ---- */

bool stacks_open(const struct stacks_config *config, struct buf *error)
{
    struct cluster *cluster = config->cluster;
    const struct service_settings *settings = &cluster->config->service.settings;
    if (settings->regions == 0)
        return true;
    struct stacks *stacks = cluster->stacks = xmalloc(sizeof(*stacks));
    *stacks = (struct stacks){.config = *config, .loop = cluster->loop, .settings = settings};
    cluster->update_stacks = stacks_update;
    list_init(&stacks->waits);
    check(uv_signal_init(&stacks->loop->uv, &stacks->child) == 0);
    check(uv_signal_start(&stacks->child, on_child, SIGCHLD) == 0);
    check(uv_timer_init(&stacks->loop->uv, &stacks->stop_timer) == 0);
    check(uv_timer_init(&stacks->loop->uv, &stacks->routing_timer) == 0);
    if (!switch_open(stacks, error))
        return false;
    struct exec_cluster programs = *config->programs;
    struct buf names cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < cluster->config->region_count; i++)
        buf_printf(&names, "%s%s", i > 0 ? "," : "", cluster->regions[i].name);
    programs.regions = buf_text(&names);
    programs.seed = cluster->config->seed;
    programs.variables = (const char *const *)cluster->config->variables.at;
    programs.pass_credentials = cluster->config->pass_credentials;
    programs.data = cluster->data;
    programs.service = stacks->url;
    programs.endpoints = cluster_list_endpoints(cluster, NULL);
    exec_environment(&programs, &stacks->environment);
    json_decref(programs.endpoints);
    for (uint32_t i = 0; i < SERVICE_REGIONS_MAX; i++) {
        if ((settings->regions >> i & 1) == 0)
            continue;
        struct stack *stack = &stacks->at[stacks->count];
        *stack = (struct stack){stacks, &cluster->regions[i], .off = settings->off >> i & 1};
        if (!copy_init(stack, error))
            return false;
        if (strcmp(stack->address, stacks->url + strlen("http://")) == 0) {
            copy_deinit(stack);
            return text_fail(error, "%s is the switch itself: choose another --switch",
                             stacks->url);
        }
        check(uv_timer_init(&stacks->loop->uv, &stack->start_timer) == 0);
        check(uv_timer_init(&stacks->loop->uv, &stack->check_timer) == 0);
        stacks->count++;
    }
    return true;
}

void stacks_start(struct stacks *stacks)
{
    if (stacks == NULL || stacks->stage != STACKS_IDLE)
        return;
    stacks->stage = STACKS_STARTING;
    stacks_update(stacks);
}

/* It blocks, so that no old copy can write into the data of after the reset. */
void stacks_reset(struct stacks *stacks)
{
    if (stacks == NULL)
        return;
    stacks->stage = STACKS_IDLE;
    stacks->quiet = false;
    switch_end_checks(stacks);
    switch_log_deinit(&stacks->log);
    operation_log_deinit(&stacks->operations);
    buf_deinit(&stacks->name);
    stacks_each(stack, stacks)
        copy_kill(stack);
    stacks_each(stack, stacks) {
        copy_reap(stack, 0);
        forgive(stack);
        stack->off = stacks->settings->off >> stack_index(stack) & 1;
    }
}

static void on_grace_over(uv_timer_t *timer)
{
    struct stacks *stacks = container_of(timer, struct stacks, stop_timer);
    stacks_each(stack, stacks) {
        char *text cleanup(text_release) =
            text_new("the service in %s did not end within %d s of SIGTERM, and is killed",
                     stack->region->name, STOP_GRACE_MS / 1000);
        if (stack->runs)
            stack_tell(stack, text);
        copy_kill(stack);
    }
}

void stacks_stop(struct stacks *stacks)
{
    if (stacks == NULL)
        return;
    bool again = stacks->stage == STACKS_STOPPING;
    stacks->stage = STACKS_STOPPING;
    switch_end_checks(stacks);
    stacks_each(stack, stacks)
        if (again || !stack->runs || stack->state != COPY_RUNNING)
            copy_kill(stack);
        else
            program_supervisor_ask(&stack->supervisor);
    uv_timer_start(&stacks->stop_timer, on_grace_over, STOP_GRACE_MS, 0);
    cluster_end_waits(&stacks->waits, false);
}

bool stacks_stopped(const struct stacks *stacks)
{
    for (uint32_t i = 0; stacks != NULL && i < stacks->count; i++)
        if (stacks->at[i].runs)
            return false;
    return true;
}

static void on_closed(uv_handle_t *handle)
{
    struct stacks *stacks = handle->data;
    if (--stacks->closing == 0)
        free(stacks);
}

static void close_handle(struct stacks *stacks, void *handle)
{
    stacks->closing++;
    uv_handle_set_data(handle, stacks);
    uv_close(handle, on_closed);
}

void stacks_close(struct stacks *stacks)
{
    if (stacks == NULL)
        return;
    stacks_stop(stacks);
    stacks_reset(stacks);
    relay_close(stacks->relay);
    stacks_each(stack, stacks) {
        copy_deinit(stack);
        close_handle(stacks, &stack->start_timer);
        close_handle(stacks, &stack->check_timer);
    }
    text_list_deinit(&stacks->environment);
    stacks->config.cluster->stacks = NULL;
    close_handle(stacks, &stacks->child);
    close_handle(stacks, &stacks->stop_timer);
    close_handle(stacks, &stacks->routing_timer);
}
