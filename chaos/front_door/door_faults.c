/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the fault of each try, and leads the try through the stages of door_internal.h. The door
 * itself loses responses, delays writes and reports crashes. It asks the Region for the faults that
 * change a response. */

#include "chaos/front_door/door_faults.h"

#include "chaos/front_door/door_followup.h"
#include "chaos/front_door/door_internal.h"
#include "chaos/front_door/door_lag.h"
#include "chaos/front_door/door_regions.h"
#include "chaos/history/journal/line.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* ---- Choosing a fault ---- */

static bool fits(const struct door_try *attempt, enum request_fault kind)
{
    return (attempt->seen.fits & 1u << kind) != 0;
}

static void choose_step(struct door_faults *faults, struct door_try *attempt)
{
    const struct story *story = &faults->run.story;
    unsigned spared = door_followup_request(&faults->trace, &attempt->seen);
    for (uint32_t i = 0; i < story->count && attempt->step == NULL; i++) {
        const struct story_step *step = &story->steps[i];
        if (call_is_meant(attempt->seen.call, story, i) && fits(attempt, step->kind) &&
            !(story->wide && spared >> step->kind & 1)) {
            attempt->step = step;
            attempt->fault = step->kind;
        }
    }
}

bool door_rule_is_armed(const struct door_faults *faults, const struct door_rule *rule)
{
    return rule != NULL && (rule->nth == 0 || rule->hits == 0) &&
           !(rule->spares_runs && faults->in_run);
}

static bool rule_matches(const struct door_rule *rule, const struct door_try *attempt)
{
    bool names_table = rule->table == NULL || body_names_table(&attempt->seen.targets, rule->table);
    return names_table && (rule->regions >> attempt->call->region->index & 1) != 0 &&
           (op_set_is_empty(&rule->operations) ||
            op_set_has(&rule->operations, attempt->seen.operation));
}

/* Only the response tells whether a kind fits. So a call counts from its start, and settle_rules
 * takes it back. */
static void choose_rule(struct door_faults *faults, struct door_try *attempt)
{
    for (uint32_t i = 0; i < DOOR_RULES_MAX; i++) {
        struct door_rule *rule = faults->rules[i];
        if (!door_rule_is_armed(faults, rule) || !fits(attempt, rule->kind) ||
            !rule_matches(rule, attempt))
            continue;
        attempt->counted_by |= UINT64_C(1) << i;
        if (++rule->counted < rule->nth || rule->aimed || attempt->fault != REQUEST_FAULT_COUNT)
            continue;
        rule->aimed = rule->nth > 0;
        attempt->rule = rule;
        attempt->fault = rule->kind;
    }
}

static void settle_rules(struct door_faults *faults, const struct door_try *attempt)
{
    if (attempt->rule != NULL)
        attempt->rule->aimed = false;
    for (uint32_t i = 0; i < DOOR_RULES_MAX; i++) {
        struct door_rule *rule = faults->rules[i];
        if ((attempt->counted_by >> i & 1) != 0 && !fits(attempt, rule->kind) &&
            !(rule == attempt->rule && attempt->call->record.row.struck))
            rule->counted--;
    }
}

void door_try_struck(struct door_try *attempt, const char *detail)
{
    struct door_call *call = attempt->call;
    if (attempt->rule != NULL)
        attempt->rule->hits += !call->record.row.struck;
    call->record.row.struck = true;
    if (attempt->step != NULL) {
        call->door->faults.trace.trace.struck_count += attempt->seen.call->struck == NULL;
        attempt->seen.call->struck = attempt->step;
        attempt->seen.call->detail = door_trace_text(&call->door->faults.trace, bytes_text(detail));
    }
}

/* ---- Late writes ---- */

/* False: too many wait already, and the write goes its way. */
static bool keep_back(struct door_faults *faults, struct door_try *attempt)
{
    if (faults->late_count == DOOR_LATE_MAX)
        return false;
    faults->late_count++;
    attempt->late = true;
    list_append(&faults->late, &attempt->link);
    door_try_struck(attempt, "");
    door_trace_expect_retry(&faults->trace, &attempt->seen);
    door_record_leave(&attempt->call->record);
    attempt->call->disconnected = true;
    exchange_disconnect(attempt->call->exchange);
    return true;
}

/* Only a tail knows which attributes of a PutItem are the key. */
static bool names_item(const struct body_targets *targets, struct bytes table, json_t *key)
{
    struct buf wanted cleanup(buf_deinit) = {0}, named cleanup(buf_deinit) = {0};
    void *first = json_object_iter(key);
    const char *const names[2] = {json_object_iter_key(first),
                                  json_object_iter_key(json_object_iter_next(key, first))};
    if (!journal_key_text(key, &wanted))
        return false;
    for (uint32_t i = 0; i < targets->count; i++) {
        buf_reset(&named);
        if (bytes_equal(targets->at[i].table, table) &&
            body_target_key(&targets->at[i], names, &named) &&
            bytes_equal(buf_view(&named), buf_view(&wanted)))
            return true;
    }
    return false;
}

static void release_late(struct door_try *late, struct door_try *overtaker)
{
    const struct call *by = overtaker->seen.call;
    struct buf detail cleanup(buf_deinit) = {0};
    bool elsewhere = overtaker->call->region != late->call->region;
    if (by != NULL)
        buf_printf(&detail, "The first try arrived after %s no. %u on %s%s%s.",
                   op_name(by->point.operation), by->point.number, by->table,
                   elsewhere ? " in " : "", elsewhere ? overtaker->call->region->name : "");
    door_try_struck(late, buf_text(&detail));
    late->overtaker = overtaker;
    overtaker->overtaken++;
    door_try_go_on(late);
}

/* Passes on the late writes of the items that this try has written. A retry overtakes nothing. */
static void overtake(struct door_faults *faults, struct door_try *attempt)
{
    const struct tail *tail = &attempt->seen.tail;
    for (uint32_t i = 0; i < tail->table_count; i++) {
        const struct tail_table *table = &tail->tables[i];
        for (uint32_t j = 0; j < table->item_count && !list_empty(&faults->late); j++) {
            if (!door_trace_is_written(tail, &table->items[j]))
                continue;
            json_t *key cleanup(json_release) = call_name_key_json(&table->items[j]);
            list_each_of(struct door_try, late, &faults->late)
                if (late->seen.identity != attempt->seen.identity &&
                    names_item(&late->seen.targets, table->name, key))
                    release_late(late, attempt);
        }
    }
}

static void on_overtaken(struct loop_task *task)
{
    struct door_try *attempt = container_of(task, struct door_try, resume);
    if (attempt->overtaken == 0)
        door_try_go_on(attempt);
}

/* ---- The stages ---- */

static enum op_strike strike_of(const struct door_try *attempt)
{
    static const enum op_strike strikes[REQUEST_FAULT_COUNT + 1] = {
        [REQUEST_REFUSED] = OP_STRIKE_REFUSE,        [REQUEST_UNPROCESSED] = OP_STRIKE_UNPROCESSED,
        [REQUEST_SHORT_PAGE] = OP_STRIKE_SHORT_PAGE, [REQUEST_EMPTY_PAGE] = OP_STRIKE_SHORT_PAGE,
        [REQUEST_STALE_READ] = OP_STRIKE_STALE,      [REQUEST_CONFLICT] = OP_STRIKE_CONFLICT};
    if (attempt->fault == REQUEST_TORN_TRANSACTION)
        return (enum op_strike)(OP_STRIKE_TEAR + door_try_part(attempt));
    return strikes[attempt->fault];
}

static bool strikes_response(struct door_try *attempt, enum request_fault kind)
{
    if (attempt->fault != kind || !fits(attempt, kind))
        return false;
    door_try_struck(attempt, "");
    return true;
}

static bool loses_response(struct door_faults *faults, struct door_try *attempt)
{
    if (!faults->run.story.wide || attempt->seen.call == NULL || !attempt->seen.writes)
        return strikes_response(attempt, REQUEST_LOST_ANSWER);
    bool spared = !door_followup_response(&faults->trace, &attempt->seen) && attempt->step != NULL;
    if (spared || !strikes_response(attempt, REQUEST_LOST_ANSWER))
        return false;
    door_followup_expect_retry(&faults->trace, &attempt->seen);
    return true;
}

/* Answers with status 500. Only an SDK's id tells a retry from the program's own next call. */
static void fail_try(struct door_faults *faults, struct door_try *attempt)
{
    attempt->seen.failed = true;
    if (attempt->seen.has_id)
        set_put(&faults->trace.failing, attempt->seen.identity, 1);
    door_degrade_fail(attempt->call, API_INTERNAL, attempt->seen.served);
}

/* With a service, the Region's copy crashes in place of the program, which is its user. */
static void crash(struct door_call *call)
{
    const struct door_run *run = &call->door->faults.run;
    if (instances_find(call->region) == NULL) {
        run->crash(run->context);
        return;
    }
    call->door->faults.trace.trace.service_crashed = true;
    instance_restart(instances_find(call->region));
    door_call_drop(call);
}

/* Does the work of the try's stage. False: the try waits, or door.c has taken it over. */
static bool pass_stage(struct door_try *attempt)
{
    struct door_call *call = attempt->call;
    struct door_faults *faults = &call->door->faults;
    switch (attempt->stage) {
    case DOOR_PREPARING:
        if (stale_window_is_settled(call->door->route.cluster))
            return true;
        list_append(&faults->preparing, &attempt->link);
        return false;
    case DOOR_LAGGING:
        door_lag_before(call->door->lag, attempt);
        return false;
    case DOOR_BEFORE:
        door_regions_before(call->door->regions, attempt);
        return false;
    case DOOR_LATE:
        return attempt->fault != REQUEST_LATE_WRITE || !keep_back(faults, attempt);
    case DOOR_AT_REGION:
        call->strike = strike_of(attempt);
        if (!faults->healed && set_find(faults->trace.failing, attempt->seen.identity) != NULL)
            fail_try(faults, attempt);
        door_call_admit(call);
        return false;
    case DOOR_DELIVERING:
        door_lag_after(call->door->lag, attempt);
        return false;
    case DOOR_AFTER:
        door_regions_after(call->door->regions, attempt);
        return false;
    case DOOR_OVERTAKING:
        if (!attempt->late && !faults->paused)
            overtake(faults, attempt);
        if (attempt->overtaken == 0)
            loop_task_cancel(&attempt->resume);
        return attempt->overtaken == 0;
    case DOOR_CRASHED:
        if (exchange_abandoned(call->exchange) || !strikes_response(attempt, REQUEST_CRASH))
            return true;
        crash(call);
        return false;
    case DOOR_OVER:
        if (strikes_response(attempt, REQUEST_FAILED_AFTER_WRITE))
            fail_try(faults, attempt);
        if (loses_response(faults, attempt))
            door_call_drop(call);
        else
            door_call_give(call);
        return false;
    }
    check_unreachable();
}

static void lead_on(struct door_try *attempt)
{
    while (pass_stage(attempt))
        attempt->stage++;
}

void door_try_go_on(struct door_try *attempt)
{
    list_remove(&attempt->link);
    attempt->stage++;
    lead_on(attempt);
}

void door_try_begin(struct door_call *call)
{
    struct door_faults *faults = &call->door->faults;
    struct door_try *attempt = call->attempt = xcalloc(1, sizeof(*attempt));
    list_init(&attempt->link);
    loop_task_init(&attempt->resume, on_overtaken);
    attempt->call = call;
    attempt->fault = REQUEST_FAULT_COUNT;
    door_trace_request(&faults->trace, exchange_request(call->exchange), call->region->id,
                       faults->paused || faults->healed, &attempt->seen);
    /* Each position gets one empty page, so that a reader gets on. */
    if (set_find(faults->trace.emptied, attempt->seen.position) != NULL)
        attempt->seen.opens = false;
    if (attempt->seen.opens && attempt->seen.call != NULL)
        choose_step(faults, attempt);
    if (attempt->seen.opens)
        choose_rule(faults, attempt);
    if (attempt->seen.call != NULL || attempt->counted_by != 0)
        call->record.detail = OP_DETAIL_SAMPLE;
    else if (call->record.detail == OP_DETAIL_NONE)
        call->record.detail = OP_DETAIL_ITEMS;
    lead_on(attempt);
}

void door_try_answered(struct door_try *attempt)
{
    struct door_call *call = attempt->call;
    door_trace_response(&call->door->faults.trace, &attempt->seen,
                        door_record_tail(&call->response->http), &call->response->arena);
    if (call->door->faults.in_run)
        door_writes_note(&call->door->faults.writes, &call->door->faults.trace, &attempt->seen,
                         call->door->route.cluster);
    if (attempt->seen.tail.head.struck && attempt->seen.position != 0)
        set_put(&call->door->faults.trace.emptied, attempt->seen.position, 1);
    if (attempt->seen.tail.head.struck) {
        struct buf detail cleanup(buf_deinit) = {0};
        door_trace_tell_missed(&call->door->faults.trace, &attempt->seen, &detail);
        door_try_struck(attempt, buf_text(&detail));
        if (attempt->step != NULL)
            door_followup_expect(&call->door->faults.trace, &attempt->seen, attempt->fault);
    }
    door_try_go_on(attempt);
}

void door_try_end(struct door_try *attempt)
{
    struct door *door = attempt->call->door;
    door_lag_end(door->lag, attempt);
    door_regions_end(door->regions, attempt);
    if (attempt->stage == DOOR_CRASHED)
        door->faults.trace.calls_at_crash = door->faults.trace.trace.call_count;
    if (attempt->late) /* its retry was expected when its connection was closed */
        attempt->seen.identity = 0;
    door_trace_end(&door->faults.trace, &attempt->seen,
                   attempt->stage == DOOR_OVER && attempt->call->record.row.left_ns == 0);
    settle_rules(&door->faults, attempt);
    door->faults.late_count -= attempt->late;
    if (attempt->overtaker != NULL && --attempt->overtaker->overtaken == 0)
        loop_soon(door->route.cluster->loop, &attempt->overtaker->resume);
    if (attempt->overtaken > 0)
        list_each_of(struct door_call, call, &door->calls)
            if (call->attempt != NULL && call->attempt->overtaker == attempt)
                call->attempt->overtaker = NULL;
    loop_task_cancel(&attempt->resume);
    list_remove(&attempt->link);
    free(attempt);
}

/* ---- Runs and rules ---- */

/* Takes their fault from the tries of this rule, or with NULL from those of the story. */
static void disarm(struct door *door, const struct door_rule *rule)
{
    list_each_of(struct door_call, call, &door->calls) {
        struct door_try *attempt = call->attempt;
        if (attempt == NULL || (rule != NULL ? attempt->rule != rule : attempt->step == NULL))
            continue;
        attempt->step = NULL;
        attempt->rule = NULL;
        attempt->fault = REQUEST_FAULT_COUNT;
        if (attempt->stage == DOOR_LATE || attempt->stage == DOOR_CRASHED)
            door_call_drop(call);
    }
    door_regions_review(door->regions);
    if (rule == NULL)
        door_lag_release(door->lag);
}

/* Tries that are under way belong to no later trace. */
static void restart_trace(struct door *door)
{
    list_each_of(struct door_call, call, &door->calls)
        if (call->attempt != NULL)
            call->attempt->seen.call = NULL;
    door_trace_restart(&door->faults.trace, door->faults.in_run);
    door_writes_deinit(&door->faults.writes);
    door_regions_restart(door->regions);
}

static void on_prepared(void *context)
{
    struct door_faults *faults = context;
    for (struct list *link; (link = list_take(&faults->preparing)) != NULL;)
        door_try_go_on(container_of(link, struct door_try, link));
}

static void note_change(struct door *door)
{
    struct door_faults *faults = &door->faults;
    unsigned kinds = faults->run.kinds | story_kinds(&faults->run.story);
    faults->active = faults->in_run;
    for (uint32_t i = 0; i < DOOR_RULES_MAX; i++) {
        faults->active |= faults->rules[i] != NULL;
        kinds |= faults->rules[i] != NULL ? 1u << faults->rules[i]->kind : 0;
    }
    faults->trace.has_streams =
        (kinds & (1u << REQUEST_EMPTY_PAGE | REQUEST_KINDS_REPLICATION)) != 0;
    stale_window_set(door->route.cluster, kinds >> REQUEST_STALE_READ & 1, on_prepared, faults);
    if (!faults->active)
        restart_trace(door);
}

static void set_run(struct door *door, const struct door_run *run)
{
    struct door_faults *faults = &door->faults;
    disarm(door, NULL);
    faults->in_run = run != NULL;
    faults->run = run != NULL ? *run : (struct door_run){0};
    faults->paused = faults->healed = false;
    restart_trace(door);
    note_change(door);
}

void door_run_begin(struct door *door, const struct door_run *run)
{
    set_run(door, run);
}

void door_run_pause(struct door *door, bool paused)
{
    door->faults.paused = paused && door->faults.in_run;
}

const struct trace *door_run_trace(struct door *door)
{
    return &door->faults.trace.trace;
}

void door_run_heal(struct door *door)
{
    door->faults.healed = door->faults.in_run;
    disarm(door, NULL);
}

void door_run_end(struct door *door)
{
    set_run(door, NULL);
}

bool door_rule_add(struct door *door, struct door_rule *rule)
{
    check(rule->kind != REQUEST_CRASH && !request_fault_lags(rule->kind));
    for (uint32_t i = 0; i < DOOR_RULES_MAX; i++) {
        if (door->faults.rules[i] == NULL) {
            door->faults.rules[i] = rule;
            note_change(door);
            return true;
        }
    }
    return false;
}

void door_rule_remove(struct door *door, struct door_rule *rule)
{
    disarm(door, rule);
    for (uint32_t i = 0; i < DOOR_RULES_MAX; i++) {
        if (door->faults.rules[i] != rule)
            continue;
        door->faults.rules[i] = NULL;
        list_each_of(struct door_call, call, &door->calls)
            if (call->attempt != NULL)
                call->attempt->counted_by &= ~(UINT64_C(1) << i);
    }
    note_change(door);
}

void door_faults_init(struct door *door)
{
    list_init(&door->faults.preparing);
    list_init(&door->faults.late);
    door->regions = door_regions_new(door);
    door->lag = door_lag_new(door);
    restart_trace(door);
}

void door_faults_reset(struct door *door)
{
    struct door_trace *trace = &door->faults.trace;
    trace->trace.erased |= trace->calls_at_crash > 0 &&
                           trace->calls_at_crash == trace->trace.call_count && !door->faults.healed;
    door_trace_forget_items(trace);
    door_writes_deinit(&door->faults.writes);
    door_lag_reset(door->lag);
    door_regions_reset(door->regions);
}

void door_faults_deinit(struct door *door)
{
    stale_window_set(door->route.cluster, false, NULL, NULL);
    door_trace_restart(&door->faults.trace, false);
    door_writes_deinit(&door->faults.writes);
    door_lag_free(door->lag);
    door_regions_free(door->regions);
}
