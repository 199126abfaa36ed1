/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out the health checks of the hosted zone, and gives their results to the model of
 * routing.h. The checkers of an endpoint take turns, and a check of an alarm has a turn in each of
 * its steps. */

#include "chaos/service/instances_internal.h"
#include "conflict/base/alloc.h"

enum { SEARCHED_BYTES_MAX = 5120 }; /* as in Route 53 */

#define each_running(each, instances)                                                              \
    for (struct health_check *each = (instances)->checks;                                          \
         each < (instances)->checks + (instances)->routing.zone.check_count; each++)

static uint8_t index_of(const struct health_check *check)
{
    return (uint8_t)(check - check->instances->checks);
}

static const struct route_check *settings_of(const struct health_check *check)
{
    return &check->instances->routing.zone.checks[index_of(check)];
}

static bool is_alive(const struct instance *instance)
{
    return instance->region->state == REGION_RUNNING;
}

static void note_result(struct health_check *check, uint32_t checker, bool passed)
{
    struct instances *instances = check->instances;
    routing_note_check(&instances->routing, index_of(check), checker, passed,
                       instances_now(instances));
    balancer_update(instances);
}

/* ---- Alarms ---- */

void health_checks_note_response(const struct instance *instance, int status, uint64_t ns)
{
    each_running(check, instance->instances)
        if (check->alarm != NULL && settings_of(check)->region == instance_index(instance) &&
            is_alive(instance)) /* a dead Region publishes nothing */
            alarm_check_note_response(check->alarm, status, ns);
}

static void end_step(struct health_check *check)
{
    note_result(check, 0, alarm_check_step(check->alarm));
}

void instances_note_metric(struct instances *instances, uint8_t index, double value)
{
    if (instances == NULL || instances->stage != INSTANCES_SERVING)
        return;
    alarm_check_note_period(instances->checks[index].alarm, value);
    end_step(&instances->checks[index]);
}

static void take_alarms_turn(struct health_check *check, struct region_process *region)
{
    if (check->alarm->metric != NULL ||
        !region->cluster->ask_metric(region, check->alarm->alarm, index_of(check)))
        end_step(check);
}

/* ---- Endpoints ---- */

static void note_checked(struct health_checker *checker, int status, bool passed)
{
    struct instance *instance = checker->asked;
    instance->failing = !passed && instance->state != INSTANCE_STARTING;
    *(passed ? &instance->trouble.passed_checks : &instance->trouble.failed_checks) += 1;
    balancer_note(instance, passed ? BALANCER_CHECK_PASSED : BALANCER_CHECK_FAILED);
    if (settings_of(checker->check)->type == ROUTE_HTTP)
        health_checks_note_response(instance, status,
                                    instances_now(instance->instances) - checker->sent_ns);
    note_result(checker->check, (uint32_t)(checker - checker->check->checkers), passed);
}

static bool is_good(const struct route_check *check, const struct http_answer *response)
{
    const size_t len = response->body.len;
    return route_status_passes(check->statuses, response->status) &&
           (check->search == NULL ||
            (len > 0 &&
             memmem(response->body.at, len < SEARCHED_BYTES_MAX ? len : SEARCHED_BYTES_MAX,
                    check->search, strlen(check->search)) != NULL));
}

/* The port of a paused process still accepts, and an instance that the user runs still answers. */
static void on_checked(void *context, const struct http_answer *response)
{
    struct health_checker *checker = context;
    const struct instance *instance = checker->asked;
    const bool good = checker->only_connects ? response->status != 0
                                             : is_good(settings_of(checker->check), response);
    checker->request = NULL;
    note_checked(checker, response->status,
                 good && instance->state != INSTANCE_PAUSED && instance->state != INSTANCE_DEAD);
}

static void take_checkers_turn(struct health_check *check, uint32_t number)
{
    struct instances *instances = check->instances;
    const struct route_check *settings = settings_of(check);
    struct health_checker *checker = &check->checkers[number];
    if (checker->request != NULL) {
        client_cancel(steal(&checker->request));
        note_checked(checker, 0, false);
    }
    const uint8_t region =
        settings->region != ROUTE_NONE
            ? settings->region
            : routing_choose(&instances->routing, (struct routing_user){number, ROUTE_NONE, false});
    *checker =
        (struct health_checker){check, instances_find(&instances->config.cluster->regions[region]),
                                .sent_ns = instances_now(instances),
                                .only_connects = instances->quiet || settings->type == ROUTE_TCP};
    if (checker->asked->target.way == RELAY_OPEN)
        checker->request = instance_ask(checker->asked, settings, on_checked, checker);
    else
        note_checked(checker, 0, false);
}

/* ---- Turns ---- */

static void on_turn(uv_timer_t *timer);

/* The checkers are evenly spread over the interval. */
static void schedule_turn(struct health_check *check)
{
    const struct route_check *settings = settings_of(check);
    check->due_ns += check->alarm != NULL ? alarm_check_step_ns(check->alarm)
                                          : settings->interval_ns / settings->checkers;
    uv_timer_start(&check->timer, on_turn, instances_ms_until(check->instances, check->due_ns), 0);
}

static void on_turn(uv_timer_t *timer)
{
    struct health_check *check = container_of(timer, struct health_check, timer);
    struct instances *instances = check->instances;
    struct region_process *regions = instances->config.cluster->regions;
    const struct route_check *settings = settings_of(check);
    const uint32_t number = check->next_checker;
    check->next_checker = (number + 1) % (uint32_t)settings->checkers;
    if (settings->type == ROUTE_ALARM)
        take_alarms_turn(check, &regions[settings->region]);
    else if (settings->type == ROUTE_GATEWAY)
        note_result(check, number, is_alive(instances_find(&regions[settings->region])));
    else
        take_checkers_turn(check, number);
    if (instances_now(instances) > check->due_ns + settings->interval_ns / 10)
        check->due_ns = instances_now(instances); /* a late check gets its time */
    schedule_turn(check);
}

void health_checks_begin(struct instances *instances)
{
    each_running(check, instances) {
        const struct route_check *settings = settings_of(check);
        if (check->alarm != NULL)
            alarm_check_init(check->alarm, &settings->alarm);
        check->due_ns = instances_now(instances);
        if (route_check_asks(settings) || settings->type == ROUTE_GATEWAY || check->alarm != NULL)
            schedule_turn(check);
    }
}

void health_checks_end(struct instances *instances)
{
    each_running(check, instances) {
        uv_timer_stop(&check->timer);
        for (uint32_t i = 0; i < SERVICE_CHECKERS_MAX; i++)
            if (check->checkers[i].request != NULL)
                client_cancel(steal(&check->checkers[i].request));
    }
}

/* ---- Life ---- */

void health_checks_init(struct instances *instances)
{
    each_running(each, instances) {
        each->instances = instances;
        check(uv_timer_init(&instances->loop->uv, &each->timer) == 0);
        if (settings_of(each)->type != ROUTE_ALARM)
            continue;
        each->alarm = xmalloc(sizeof(*each->alarm));
        alarm_check_init(each->alarm, &settings_of(each)->alarm);
    }
}

void health_checks_close(struct instances *instances)
{
    each_running(check, instances) {
        free(steal(&check->alarm));
        instances_close_handle(instances, &check->timer);
    }
}
