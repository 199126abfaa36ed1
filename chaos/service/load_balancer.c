/* SPDX-License-Identifier: Apache-2.0 */
/* The switch: the one port of a service's users. It gives the model of routing.h its health checks
 * and routing controls, sends each request where the model says, and logs what came of it. */

#include "chaos/base/text/mask.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/history/items.h"
#include "chaos/history/operations/naming.h"
#include "chaos/history/operations/user_request.h"
#include "chaos/scenario/request_list.h"
#include "chaos/service/instances_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"

#define HOME_HEADER "x-tidemark-user-region"
/* The note of a connection is its user's home, or one of these two. */
enum { NAMED_USER = ROUTING_NO_HOME + 1, SENDER_USER };
enum { USER_DIGITS_MAX = 9 };
enum { PORT_OFFSET = 80 }; /* from the front door's */
#define SILENCE_SLACK_NS UINT64_C(100000000)

static uint64_t now_of(struct stacks *stacks)
{
    loop_update_time(stacks->loop);
    return stacks->loop->mono_ns;
}

static uint64_t ms_until(struct stacks *stacks, uint64_t at_ns)
{
    uint64_t now_ns = now_of(stacks);
    return at_ns <= now_ns ? 0 : (at_ns - now_ns) / STACKS_MS_NS + 1;
}

/* ---- Changes ---- */

void switch_note(struct stack *stack, enum switch_kind kind)
{
    uint64_t now_ns = now_of(stack->stacks);
    switch_log_add(&stack->stacks->log, kind, stack_index(stack), now_ns);
}

/* Each state has two kinds in the log, from SWITCH_HEALTHY on. */
static void log_changes(struct stack *stack, bool at_start)
{
    static const char *const texts[SWITCH_KIND_COUNT] = {[SWITCH_HEALTHY] = "is healthy again",
                                                         [SWITCH_UNHEALTHY] = "is unhealthy",
                                                         [SWITCH_ROUTED] = "begins to get users",
                                                         [SWITCH_DRAINED] = "gets no new users",
                                                         [SWITCH_UP] = "serves again",
                                                         [SWITCH_DOWN] = "does not serve"};
    struct stacks *stacks = stack->stacks;
    uint8_t index = stack_index(stack), bit = (uint8_t)(1u << index);
    const bool states[] = {stacks->routing.healthy & bit, stacks->routing.on & bit,
                           routing_share(&stacks->routing, index) > 0,
                           stack->state == COPY_RUNNING};
    for (uint32_t i = 0; i < array_len(states); i++) {
        enum switch_kind kind = SWITCH_HEALTHY + 2 * i + !states[i];
        if (states[i] == ((stacks->logged[i] & bit) != 0) && !at_start)
            continue;
        stacks->logged[i] = states[i] ? stacks->logged[i] | bit : stacks->logged[i] & (uint8_t)~bit;
        switch_note(stack, kind);
        if (texts[kind] != NULL && !at_start)
            events_add(stacks->config.cluster, "service", stack->region, NULL,
                       "The service in %s %s.", stack->region->name, texts[kind]);
    }
}

static void on_routing_timer(uv_timer_t *timer)
{
    switch_update(container_of(timer, struct stacks, routing_timer));
}

void switch_update(struct stacks *stacks)
{
    uint8_t on = 0;
    stacks_each(stack, stacks)
        on |= (uint8_t)((!stack->off && stack->off_faults == 0) << stack_index(stack));
    routing_set_controls(&stacks->routing, on, now_of(stacks));
    if (stacks->stage != STACKS_SERVING)
        return;
    stacks_each(stack, stacks)
        log_changes(stack, false);
    if (stacks->routing.deadline_ns != UINT64_MAX)
        uv_timer_start(&stacks->routing_timer, on_routing_timer,
                       ms_until(stacks, stacks->routing.deadline_ns), 0);
}

const char *stacks_control_state(const struct region_process *region)
{
    const struct stacks *stacks = region->cluster->stacks;
    if (region->index >= stacks->count)
        return NULL;
    return stacks->routing.on >> region->index & 1 ? "On" : "Off";
}

bool stacks_set_controls(struct stacks *stacks, uint8_t on, uint8_t off, bool unsafe,
                         const char *command, struct buf *error)
{
    stacks_each(stack, stacks)
        if (on >> stack_index(stack) & 1 && stack->off_faults > 0)
            return text_fail(error, "the fault route.off holds %s off: end that fault first",
                             stack->region->name);
    if (((stacks->routing.on | on) & ~off) == 0 && !unsafe)
        return text_fail(error, "the safety rule needs at least one routing control that is on");
    stacks_each(stack, stacks) {
        if (((stack->off ? on : off) >> stack_index(stack) & 1) == 0)
            continue;
        stack->off = !stack->off;
        events_add(stacks->config.cluster, "route", stack->region, command,
                   "The routing control of %s is %s.", stack->region->name,
                   stack->off ? "off" : "on");
    }
    switch_update(stacks);
    return true;
}

/* ---- Health checks ---- */

static void note_check(struct health_check *check, bool passed)
{
    struct stack *stack = check->stack;
    stack->failing = !passed && stack->state != COPY_STARTING;
    switch_note(stack, passed ? SWITCH_CHECK_PASSED : SWITCH_CHECK_FAILED);
    routing_note_check(&stack->stacks->routing, stack_index(stack),
                       (uint32_t)(check - stack->checks), passed, now_of(stack->stacks));
    switch_update(stack->stacks);
}

/* The port of a paused process still accepts, and a copy that the user runs still answers. */
static void on_checked(void *context, const struct http_answer *answer)
{
    struct health_check *check = context;
    const struct stack *stack = check->stack;
    check->request = NULL;
    note_check(check, answer->status >= 200 && answer->status < 400 &&
                          stack->state != COPY_PAUSED && stack->state != COPY_DEAD);
}

static void on_check_timer(uv_timer_t *timer);

/* The checkers take turns, evenly spread over the interval. */
static void schedule_check(struct stack *stack)
{
    const struct service_settings *settings = stack->stacks->settings;
    stack->check_due_ns += settings->interval_ns / settings->checkers;
    uv_timer_start(&stack->check_timer, on_check_timer,
                   ms_until(stack->stacks, stack->check_due_ns), 0);
}

static void on_check_timer(uv_timer_t *timer)
{
    struct stack *stack = container_of(timer, struct stack, check_timer);
    struct stacks *stacks = stack->stacks;
    const struct service_settings *settings = stacks->settings;
    struct health_check *check = &stack->checks[stack->next_checker];
    stack->next_checker = (stack->next_checker + 1) % (uint32_t)settings->checkers;
    check->stack = stack;
    if (check->request != NULL) {
        client_cancel(steal(&check->request));
        note_check(check, false);
    }
    if (stack->target.way == RELAY_OPEN)
        check->request = copy_ask(stack, settings->timeout_ns, on_checked, check);
    else
        note_check(check, false);
    if (now_of(stacks) > stack->check_due_ns + settings->interval_ns / 10)
        stack->check_due_ns = now_of(stacks); /* a late check gets its time */
    schedule_check(stack);
}

void switch_begin(struct stacks *stacks)
{
    stacks->began_ns = now_of(stacks);
    routing_init(&stacks->routing, stacks->settings);
    switch_log_deinit(&stacks->log);
    operation_log_deinit(&stacks->operations);
    stacks_each(stack, stacks) {
        stack->good = stack->bad = 0;
        log_changes(stack, true);
        if (stack->failure != NULL)
            switch_note(stack, SWITCH_CRASHED);
        stack->check_due_ns = now_of(stacks);
        schedule_check(stack);
    }
}

void switch_end_checks(struct stacks *stacks)
{
    stacks_each(stack, stacks) {
        uv_timer_stop(&stack->check_timer);
        for (uint32_t i = 0; i < SERVICE_CHECKERS_MAX; i++)
            if (stack->checks[i].request != NULL)
                client_cancel(steal(&stack->checks[i].request));
    }
}

/* ---- Users ---- */

/* Returns the number of the request's name. The mask comes first, because naming cuts a path. */
static uint16_t name_request(struct stacks *stacks, struct bytes head)
{
    const struct mask *mask = stacks->config.cluster->mask;
    struct buf masked cleanup(buf_deinit) = {0};
    if (mask != NULL) {
        while (text_take_prefix(&head, "\r\n"))
            continue;
        const uint8_t *end = memchr(head.at, '\r', head.len); /* of the request line */
        mask_append(mask, end != NULL ? bytes_make(head.at, (size_t)(end - head.at)) : head,
                    &masked);
        head = buf_view(&masked);
    }
    return naming_add_request(&stacks->operations.names, head, &stacks->name);
}

/* Returns the number of a redirect's path. */
static uint16_t name_location(struct stacks *stacks, struct bytes url)
{
    struct buf masked cleanup(buf_deinit) = {0};
    mask_append(stacks->config.cluster->mask, url, &masked);
    return naming_add_location(&stacks->operations.locations, buf_view(&masked), &stacks->name);
}

/* A connection stays with its Region for one more request, as a client's pool does under DNS. But
 * a connection that names its users by a header may carry several, so each request is routed. */
static void on_request(void *context, struct relay_request *request)
{
    struct stacks *stacks = context;
    const struct service_settings *settings = stacks->settings;
    struct cluster *cluster = stacks->config.cluster;
    struct bytes user = BYTES_NONE, named = BYTES_NONE;
    if (settings->user_header != NULL)
        user = raw_head_find(request->head, settings->user_header);
    if (settings->policy == SERVICE_NEAREST)
        named = raw_head_find(request->head, HOME_HEADER);
    const struct region_process *own = named.len > 0 ? cluster_find(cluster, named) : NULL;
    if (named.len > 0 && (own == NULL || stacks_find(own) == NULL)) {
        request->refusal = HOME_HEADER ": expected a Region that has an instance of the service";
        return;
    }
    uint8_t home = own != NULL ? (uint8_t)own->index : ROUTING_NO_HOME;
    struct routing_user who = {request->connection, home};
    bool of_sender =
        settings->has_sender && decimal_decode(raw_head_find(request->head, REQUEST_USER_HEADER),
                                               USER_DIGITS_MAX, &who.number);
    bool is_named = of_sender || user.len > 0;
    if (is_named && !of_sender)
        who.number = XXH64(user.at, user.len, cluster->config->seed);
    else if (!is_named && request->first)
        who.number = request->connection = routing_connect(&stacks->routing, who);
    bool is_replaced = routing_note_request(&stacks->routing, who, stacks->loop->mono_ns);
    struct stack *stack = stacks_find(&cluster->regions[routing_choose(&stacks->routing, who)]);
    if (request->target == NULL || is_named || request->note != home || is_replaced)
        request->target = &stack->target;
    request->last = request->target != &stack->target;
    request->note = of_sender ? SENDER_USER : is_named ? NAMED_USER : home;
    request->tag = name_request(stacks, request->head);
    const struct operation_id id = operation_id_parse(
        of_sender ? raw_head_find(request->head, REQUEST_OPERATION_HEADER) : BYTES_NONE);
    _Static_assert(sizeof(id) == sizeof(request->label), "the label holds an id");
    memcpy(request->label, &id, sizeof(id));
}

/* Whether a user who leaves was waiting for the rest of the answer. Others want only its head, or
 * leave a stream that flows as it did before. */
static bool has_stalled(const struct relay_result *result, uint64_t now_ns)
{
    uint64_t due_ns = result->sized ? result->began_ns + result->first_wait_ns
                                    : result->heard_ns + result->longest_wait_ns;
    return !result->endless && now_ns >= due_ns + SILENCE_SLACK_NS;
}

static enum user_kind kind_of(const struct stack *stack, const struct relay_result *result,
                              uint64_t now_ns)
{
    bool left = result->end == RELAY_ABANDONED;
    if (result->end == RELAY_FULL)
        return USER_REFUSED;
    if (result->status >= 500)
        return USER_FAILED;
    if (result->end == RELAY_BROKEN || (left && stack->state != COPY_RUNNING) ||
        (left && result->request->note == SENDER_USER)) /* it leaves only at its timeout */
        return USER_UNANSWERED;
    if (left && !result->endless && now_ns - result->heard_ns >= USER_PATIENCE_NS)
        return USER_UNANSWERED;
    if (result->status == 0 || (left && has_stalled(result, now_ns)))
        return USER_LEFT;
    if (result->status >= 400)
        return USER_CLIENT_ERROR;
    return result->status == 101 ? USER_UPGRADED : USER_GOOD;
}

/* For how long the user has heard nothing. A stream of events may be silent by itself, so there
 * only a pause of the copy counts. */
static uint64_t silence_ns(const struct stack *stack, const struct relay_result *result,
                           uint64_t now_ns)
{
    uint64_t from_ns = result->heard_ns;
    if (result->endless && stack->state != COPY_PAUSED &&
        stack->resumed_ns + SILENCE_SLACK_NS < now_ns)
        return 0;
    numbers_raise(&from_ns, result->endless ? stack->paused_ns : 0);
    return now_ns > from_ns ? now_ns - from_ns : 0;
}

/* The longest such time of an answer that has come. A stream that flows makes nobody wait. */
static uint64_t wait_ns(const struct stack *stack, const struct relay_result *result)
{
    uint64_t ns = result->longest_wait_ns;
    bool was_paused = result->began_ns < stack->resumed_ns && stack->paused_ns < stack->resumed_ns;
    if (result->endless)
        numbers_lower(&ns, was_paused ? stack->resumed_ns - stack->paused_ns : 0);
    numbers_raise(&ns, result->first_wait_ns);
    return ns;
}

/* Makes the unfinished operation of a request that has made its user wait for `ns`, until now. */
static struct operation operation_of(const struct stack *stack, const struct relay_result *result,
                                     uint64_t ns)
{
    const struct stacks *stacks = stack->stacks;
    const uint64_t now_ns = stacks->loop->mono_ns;
    /* A request from before a reset has the number of a name that is gone. */
    bool is_named = result->began_ns > stacks->began_ns;
    struct operation operation = operation_make(OPERATION_UNFINISHED, now_ns - ns, now_ns,
                                                is_named ? result->request->tag : 0);
    operation.region = stack_index(stack) & 15u;
    return operation;
}

static void log_operation(const struct stack *stack, const struct relay_result *result,
                          enum user_kind kind, uint64_t ns)
{
    struct operation_log *log = &stack->stacks->operations;
    struct operation operation = operation_of(stack, result, ns);
    user_request_set_kind(log, kind, (uint16_t)result->status, &operation);
    if (kind == USER_CLIENT_ERROR && result->request->note == SENDER_USER)
        operation.outcome = OPERATION_FAILED;
    if (kind == USER_GOOD && result->location.len > 0)
        operation.location = name_location(stack->stacks, result->location);
    struct operation_id id;
    memcpy(&id, result->request->label, sizeof(id));
    operation_log_roll(log, operation);
    operation_log_set_id(log, id);
}

static bool has_failed(const struct relay_result *result)
{
    return result->end != RELAY_ANSWERED || result->status >= 500;
}

static void on_closed(void *context, const struct relay_result *result)
{
    struct stacks *stacks = context;
    const struct relay_request *request = result->request;
    if (request->note < NAMED_USER && (has_failed(result) || request->last))
        routing_note_disconnect(&stacks->routing,
                                (struct routing_user){request->connection, (uint8_t)request->note});
}

/* A stream that breaks was good until it fell silent. */
static void on_ended(void *context, const struct relay_result *result)
{
    struct stacks *stacks = context;
    struct stack *stack =
        result->target != NULL ? container_of(result->target, struct stack, target) : stacks->at;
    uint64_t now_ns = stacks->loop->mono_ns;
    enum user_kind kind = kind_of(stack, result, now_ns);
    if (stacks->stage != STACKS_SERVING)
        return;
    if (result->request->note < NAMED_USER && has_failed(result))
        routing_note_failure(&stacks->routing, result->request->connection, now_ns);
    attempts_add(&stacks->attempts.of_users, user_is_good(kind) && kind != USER_CLIENT_ERROR,
                 now_ns);
    stacks->attempts.beyond_503 |= result->status != 503;
    stack->good += user_is_good(kind);
    stack->bad += !user_is_good(kind);
    if (user_is_good(kind))
        stacks->served_ns = now_ns;
    bool is_whole_wait =
        kind == USER_FAILED || result->sized || result->request->note == SENDER_USER;
    uint64_t ns = user_is_good(kind) ? wait_ns(stack, result)
                  : is_whole_wait    ? now_ns - result->began_ns
                                     : silence_ns(stack, result, now_ns);
    log_operation(stack, result, kind, ns);
}

void stacks_turn_away(struct stacks *stacks, uint64_t user, struct bytes line)
{
    const uint8_t region =
        routing_choose(&stacks->routing, (struct routing_user){user, ROUTING_NO_HOME});
    const struct relay_request request = {.note = SENDER_USER, .tag = name_request(stacks, line)};
    on_ended(stacks,
             &(struct relay_result){
                 &request, &stacks_find(&stacks->config.cluster->regions[region])->target,
                 RELAY_FULL, .began_ns = stacks->loop->mono_ns, .heard_ns = stacks->loop->mono_ns});
}

static void add_waiting(void *context, const struct relay_result *result)
{
    struct operation_log *log = context;
    const struct stack *stack = container_of(result->target, struct stack, target);
    uint64_t now_ns = stack->stacks->loop->mono_ns;
    uint64_t ns = silence_ns(stack, result, now_ns);
    numbers_raise(&ns, wait_ns(stack, result));
    (void)operation_log_add(log, operation_of(stack, result, ns));
}

void stacks_copy_logs(struct stacks *stacks, uint64_t since_ns, struct switch_log *log,
                      struct operation_log *operations)
{
    if (stacks == NULL)
        return;
    loop_update_time(stacks->loop);
    switch_log_copy(&stacks->log, since_ns, log);
    operation_log_copy(&stacks->operations, since_ns, operations);
    operations->source = OPERATIONS_OF_SWITCH;
    operations->stopped_ns = stacks->loop->mono_ns;
    relay_visit(stacks->relay, add_waiting, operations);
    uint8_t healthy = 0;
    stacks_each(stack, stacks)
        healthy |= (uint8_t)(!stack->failing << stack_index(stack));
    log->moving = routing_is_moving(&stacks->routing, healthy);
}

bool switch_open(struct stacks *stacks, struct buf *error)
{
    const struct config *config = stacks->config.cluster->config;
    struct address address = stacks->config.cluster->regions[0].address;
    struct address_hold hold = ADDRESS_HOLD_NONE;
    char text[ADDRESS_MAX];
    bool any = config->port == 0 || config->port > UINT16_MAX - PORT_OFFSET;
    address.port = config->service.has_port ? config->service.port
                   : any                    ? 0
                                            : (uint16_t)(config->port + PORT_OFFSET);
    routing_init(&stacks->routing, stacks->settings);
    stacks->relay =
        relay_new(stacks->loop, &(struct relay_handler){on_request, on_ended, on_closed, stacks});
    int failed = address_hold_both(&address, &hold);
    cluster_each(region, stacks->config.cluster)
        if (failed == 0 && region->address.port == address.port) { /* it does not listen yet */
            address_release(&hold);
            failed = UV_EADDRINUSE;
        }
    if (failed == 0 && hold.ipv6_fd >= 0)
        (void)relay_listen(stacks->relay, hold.ipv6_fd);
    if (failed == 0)
        failed = relay_listen(stacks->relay, hold.fd);
    address_make_dialled(&address);
    address_print(&address, text);
    snprintf(stacks->url, sizeof(stacks->url), "http://%s", text);
    return failed == 0 ||
           text_fail(error, "the switch can't listen on %s: %s; choose another --switch", text,
                     strerror(-failed));
}
