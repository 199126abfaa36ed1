/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what becomes of a degraded call. door.c holds or drops it, within its limits. */

#include "chaos/front_door/door_degrade.h"

#include "chaos/base/os/handle.h"
#include "chaos/front_door/door_internal.h"
#include "chaos/history/journal/outline.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* What a call has drawn. It names its rules by their ids, because they may end before it does. */
struct degraded_call {
    char delay_id[FAULTS_ID_MAX + 1];
    uint64_t delay_ms; /* 0 once the timer has started */
    uv_timer_t timer;

    char effect_id[FAULTS_ID_MAX + 1];
    enum degrade_effect effect; /* never DELAY */
    enum api_error error;
    bool applied, html, head_sent;
};

/* ---- Rules ---- */

static const struct degrade_rule *find_rule(const struct door *door,
                                            const struct region_process *region, const char *id)
{
    const struct degrade_rules *rules = &door->degrade[region->index];
    for (uint32_t i = 0; i < rules->count; i++)
        if (strcmp(rules->at[i].id, id) == 0)
            return &rules->at[i];
    return NULL;
}

void door_degrade(struct door *door, const struct region_process *region,
                  struct degrade_rule *rules, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct degrade_rule *before = find_rule(door, region, rules[i].id);
        rules[i].since = before != NULL ? before->since : server_stats(door->server).accepted;
        rules[i].rng = before != NULL ? before->rng : rules[i].rng;
        rules[i].skips_write = before != NULL && before->skips_write;
    }
    free(door->degrade[region->index].at);
    door->degrade[region->index] = (struct degrade_rules){rules, count};
    door_release(door, region);
}

void door_degrade_clear(struct door *door)
{
    for (uint32_t i = 0; i < CLUSTER_MAX; i++) {
        free(door->degrade[i].at);
        door->degrade[i] = (struct degrade_rules){0};
    }
}

bool door_degrades(const struct door *door, const struct region_process *region)
{
    return door->degrade[region->index].count > 0;
}

/* ---- Drawing ---- */

static bool names_table(enum op_kind called, struct bytes body, const char *table)
{
    struct buf outline cleanup(buf_deinit) = {0};
    struct body_targets targets cleanup(body_targets_deinit);
    body_targets_init(&targets, called, outline_make(called, body, &outline));
    return body_names_table(&targets, table);
}

static enum op_kind operation_of(const struct door_call *call)
{
    return op_find_target(http_request_header(exchange_request(call->exchange), "x-amz-target"));
}

/* Whether the rule may hit the call. Faults of DynamoDB's API skip CloudWatch and DAX's cache. */
static bool matches(const struct degrade_rule *rule, const struct door_call *call)
{
    if (rule->effect == DEGRADE_BLOCK || rule->effect == DEGRADE_STALL)
        return faults_how_covers(rule->how, rule->since, exchange_connection(call->exchange));
    const struct http_request *request = exchange_request(call->exchange);
    const struct api_fault *fault = &rule->fault;
    enum op_kind called = operation_of(call);
    if (call->record.hit || door_is_for_cloudwatch(request) ||
        !(op_set_is_empty(&fault->operations) || op_set_has(&fault->operations, called)))
        return false;
    return fault->table[0] == 0 ||
           (called != OP_KIND_COUNT && names_table(called, request->body, fault->table));
}

static void add_hit(struct degraded_call *drawn, struct degrade_rule *rule, enum op_kind called)
{
    const struct api_fault *fault = &rule->fault;
    if (rule->effect != DEGRADE_DELAY) {
        memcpy(drawn->effect_id, rule->id, sizeof(rule->id));
        drawn->effect = rule->effect;
        drawn->error = fault->error;
        drawn->applied = rule->applied && !rule->skips_write;
        rule->skips_write ^= rule->alternate && called != OP_KIND_COUNT && op_writes(called);
        drawn->html = rule->html;
        return;
    }
    int64_t delay_ms = (int64_t)fault->delay_ms - fault->jitter_ms +
                       (int64_t)rng_between(&rule->rng, 0, 2 * (uint64_t)fault->jitter_ms);
    if (delay_ms > (int64_t)drawn->delay_ms) {
        memcpy(drawn->delay_id, rule->id, sizeof(rule->id));
        drawn->delay_ms = (uint64_t)delay_ms;
    }
}

static void set_degraded(struct door_call *call, const struct degraded_call *drawn)
{
    call->degraded = xmalloc(sizeof(*drawn));
    *call->degraded = *drawn;
    check(uv_timer_init(&call->door->route.cluster->loop->uv, &call->degraded->timer) == 0);
    call->degraded->timer.data = call;
}

void door_degrade_draw(struct door_call *call)
{
    const struct degrade_rules *rules = &call->door->degrade[call->region->index];
    struct degraded_call drawn = {0};
    if (call->record.row.loader || call->region->process == NULL)
        return;
    for (struct degrade_rule *rule = rules->at; rule < rules->at + rules->count; rule++)
        if ((rule->effect == DEGRADE_DELAY || drawn.effect == DEGRADE_NONE) &&
            matches(rule, call) && rng_unit(&rule->rng) < rule->fault.percent / 100) {
            add_hit(&drawn, rule, operation_of(call));
            rule->on_hit(rule->context, rule->id, call->region);
        }
    if (drawn.effect != DEGRADE_NONE || drawn.delay_ms > 0)
        set_degraded(call, &drawn);
}

void door_degrade_fail(struct door_call *call, enum api_error error, bool applied)
{
    if (call->degraded == NULL)
        set_degraded(call, &(struct degraded_call){0});
    call->degraded->effect = DEGRADE_ERROR;
    call->degraded->error = error;
    call->degraded->applied = applied;
}

void door_degrade_end(struct door_call *call)
{
    handle_close(&call->degraded->timer, call->degraded);
}

/* ---- The request ---- */

enum faults_verdict door_degrade_request(const struct door_call *call)
{
    const struct degrade_rule *rule =
        find_rule(call->door, call->region, call->degraded->effect_id);
    if (rule == NULL)
        return FAULTS_PASS;
    if (rule->effect == DEGRADE_BLOCK)
        return rule->how == FAULTS_BLACKHOLE ? FAULTS_HOLD : FAULTS_DROP;
    /* A hit of DAX's cache has no response to stall, so it waits here. */
    return rule->effect == DEGRADE_STALL && call->record.hit ? FAULTS_HOLD : FAULTS_PASS;
}

bool door_degrade_skips_region(const struct door_call *call)
{
    return call->degraded->effect == DEGRADE_ERROR && !call->degraded->applied;
}

/* ---- The response ---- */

static void on_delay_over(uv_timer_t *timer)
{
    door_call_give(timer->data);
}

/* Holds the response until its delay or its rule is over. */
static enum faults_verdict meet_delay(struct door_call *call)
{
    struct degraded_call *drawn = call->degraded;
    if (drawn->delay_ms > 0) {
        /* libuv's clock drops fractions of a millisecond, so its timers can fire that early. */
        uv_update_time(drawn->timer.loop);
        check(uv_timer_start(&drawn->timer, on_delay_over, drawn->delay_ms + 1, 0) == 0);
        drawn->delay_ms = 0;
    }
    if (find_rule(call->door, call->region, drawn->delay_id) == NULL)
        uv_timer_stop(&drawn->timer);
    return uv_is_active((uv_handle_t *)&drawn->timer) ? FAULTS_HOLD : FAULTS_PASS;
}

enum faults_verdict door_degrade_response(struct door_call *call,
                                          const struct http_answer *response)
{
    struct degraded_call *drawn = call->degraded;
    enum faults_verdict verdict = call->region->process == NULL ? FAULTS_DROP : meet_delay(call);
    /* In a pipeline, door.c asks again when it is this response's turn. */
    if (verdict != FAULTS_PASS || drawn->effect != DEGRADE_STALL ||
        exchange_follows(call->exchange))
        return verdict;
    if (find_rule(call->door, call->region, drawn->effect_id) == NULL)
        return FAULTS_DROP;
    if (!drawn->head_sent)
        door_forward_head(call, response);
    drawn->head_sent = true;
    return FAULTS_HOLD;
}

void door_degrade_drop_responses(struct door *door, const struct region_process *region)
{
    list_each_of(struct door_call, call, &door->calls)
        if (call->region == region && call->degraded != NULL && call->held &&
            call->response != NULL)
            door_call_drop(call);
}

bool door_degrade_has_stalled(const struct door_call *call)
{
    return call->degraded->head_sent;
}

enum api_error door_degrade_error(const struct door_call *call)
{
    return call->degraded->error;
}

void door_degrade_send_error(struct door_call *call)
{
    static const char page[] = "<html>\r\n<head><title>503 Service Unavailable</title></head>\r\n"
                               "<body><h1>503 Service Unavailable</h1></body>\r\n</html>\r\n";
    const struct http_header type = {bytes_literal("content-type"), bytes_literal("text/html")};
    enum api_error error = call->degraded->error;
    if (call->degraded->html && door_guest_of(call->exchange) == NULL)
        exchange_respond(call->exchange, api_error_status(error), &type, 1, bytes_text(page));
    else
        door_route_response(&call->door->route, call->exchange, error, faults_error_text(error));
}
