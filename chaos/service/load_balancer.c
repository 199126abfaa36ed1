/* SPDX-License-Identifier: Apache-2.0 */
/* The load balancer: the one port of a service's users. It gives the model of routing.h its
 * routing controls, sends each request where the model says, and logs what came of it.
 */

#include "chaos/base/text/mask.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/traffic.h"
#include "chaos/history/operations/naming.h"
#include "chaos/history/operations/user_request.h"
#include "chaos/scenario/request_list.h"
#include "chaos/service/instances_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"
#include "conflict/base/numbers.h"
#include "conflict/base/time_units.h"

#define HOME_HEADER "x-tidemark-user-region"
/* The note of a connection is its user's home, or one of these two. */
enum { NAMED_USER = ROUTING_NO_HOME + 1, SENDER_USER };
enum { USER_DIGITS_MAX = 9 };
enum { PORT_OFFSET = 80 };               /* from the front door's */
#define TROUBLE_PAUSE_NS (5 * SECOND_NS) /* without a bad request, ends a row of them */
#define SILENCE_SLACK_NS (100 * MS_NS)

/* ---- Changes ---- */

void balancer_note(struct instance *instance, enum balancer_kind kind)
{
    uint64_t now_ns = instances_now(instance->instances);
    balancer_log_add(&instance->instances->log, kind, instance_index(instance), now_ns);
}

/* Each state has two kinds in the log, from BALANCER_HEALTHY on. */
static void log_changes(struct instance *instance, bool at_start)
{
    static const char *const texts[BALANCER_KIND_COUNT] = {[BALANCER_HEALTHY] = "is healthy again",
                                                           [BALANCER_UNHEALTHY] = "is unhealthy",
                                                           [BALANCER_ROUTED] =
                                                               "begins to get users",
                                                           [BALANCER_DRAINED] = "gets no new users",
                                                           [BALANCER_UP] = "serves again",
                                                           [BALANCER_DOWN] = "does not serve"};
    struct instances *instances = instance->instances;
    uint8_t index = instance_index(instance), bit = (uint8_t)(1u << index);
    const bool states[] = {instances->routing.healthy & bit, instances->routing.on & bit,
                           routing_share(&instances->routing, index) > 0,
                           instance->state == INSTANCE_RUNNING};
    for (uint32_t i = 0; i < array_len(states); i++) {
        enum balancer_kind kind = BALANCER_HEALTHY + 2 * i + !states[i];
        if (states[i] == ((instances->logged[i] & bit) != 0) && !at_start)
            continue;
        instances->logged[i] =
            states[i] ? instances->logged[i] | bit : instances->logged[i] & (uint8_t)~bit;
        balancer_note(instance, kind);
        if (texts[kind] != NULL && !at_start)
            events_add(instances->config.cluster, "service", instance->region, NULL,
                       "The service in %s %s.", instance->region->name, texts[kind]);
    }
}

static void on_routing_timer(uv_timer_t *timer)
{
    balancer_update(container_of(timer, struct instances, routing_timer));
}

void balancer_update(struct instances *instances)
{
    uint8_t on = 0;
    instances_each(instance, instances)
        on |= (uint8_t)((!instance->off && !instance->held_off) << instance_index(instance));
    routing_set_controls(&instances->routing, on, instances_now(instances));
    if (instances->stage != INSTANCES_SERVING)
        return;
    instances_each(instance, instances)
        log_changes(instance, false);
    if (instances->routing.deadline_ns != UINT64_MAX)
        uv_timer_start(&instances->routing_timer, on_routing_timer,
                       instances_ms_until(instances, instances->routing.deadline_ns), 0);
}

struct instances_routing instances_routing(const struct instances *instances)
{
    if (instances == NULL)
        return (struct instances_routing){0};
    const struct routing *routing = &instances->routing;
    return (struct instances_routing){&routing->zone, routing->healthy, routing->on,
                                      routing_has_returned(routing)};
}

bool instances_set_controls(struct instances *instances, uint8_t on, uint8_t off, bool unsafe,
                            const char *command, struct buf *error)
{
    instances_each(instance, instances)
        if (on >> instance_index(instance) & 1 && instance->held_off)
            return text_fail(error,
                             "the fault route.off holds %s "
                             "off: end that fault first",
                             instance->region->name);
    const uint64_t least = instances->settings->least_on;
    if ((uint64_t)__builtin_popcount((instances->routing.on | on) & (uint8_t)~off) < least &&
        !unsafe)
        return text_fail(error, "the safety rule needs at least %s on",
                         text_counted(least, "routing control").text);
    instances_each(instance, instances) {
        if (((instance->off ? on : off) >> instance_index(instance) & 1) == 0)
            continue;
        instance->off = !instance->off;
        events_add(instances->config.cluster, "route", instance->region, command,
                   "The routing control of %s is %s.", instance->region->name,
                   instance->off ? "off" : "on");
    }
    balancer_update(instances);
    return true;
}

void balancer_begin(struct instances *instances)
{
    instances->began_ns = instances_now(instances);
    routing_init(&instances->routing, instances->settings);
    balancer_log_deinit(&instances->log);
    operation_log_deinit(&instances->operations);
    instances_each(instance, instances) {
        instance->good = instance->bad = 0;
        instance->trouble = (struct instance_trouble){0};
        log_changes(instance, true);
        if (instance->failure != NULL)
            balancer_note(instance, BALANCER_CRASHED);
    }
    health_checks_begin(instances);
}

/* ---- Writes between requests ---- */

static uint64_t count_writes(const struct instances *instances)
{
    return traffic_acknowledged_writes(instances->config.cluster->traffic);
}

static void note_opened(struct instances *instances)
{
    instances->has_worker |= instances->open_count == 0 && instances->has_ended &&
                             count_writes(instances) > instances->ended_writes;
    instances->open_count++;
}

static void note_ended(struct instances *instances)
{
    instances->open_count--;
    instances->has_ended = true;
    instances->ended_writes = count_writes(instances);
}

bool instances_have_worker(const struct instances *instances)
{
    return instances->has_worker;
}

/* ---- Users ---- */

/* Returns the number of the request's name. The mask comes first, because naming cuts a path. */
static uint16_t name_request(struct instances *instances, struct bytes head)
{
    const struct mask *mask = instances->config.cluster->mask;
    struct buf masked cleanup(buf_deinit) = {0};
    if (mask != NULL) {
        while (text_take_prefix(&head, "\r\n"))
            continue;
        const uint8_t *end = memchr(head.at, '\r', head.len); /* of the request line */
        mask_append(mask, end != NULL ? bytes_make(head.at, (size_t)(end - head.at)) : head,
                    &masked);
        head = buf_view(&masked);
    }
    return naming_add_request(&instances->operations.names, head, &instances->name);
}

/* Returns the number of a redirect's path. */
static uint16_t name_location(struct instances *instances, struct bytes url)
{
    struct buf masked cleanup(buf_deinit) = {0};
    mask_append(instances->config.cluster->mask, url, &masked);
    buf_reset(&instances->name);
    naming_print_location(buf_view(&masked), &instances->name);
    return operation_texts_add(&instances->operations.locations, buf_view(&instances->name));
}

uint8_t instances_region_of(const struct instances *instances, uint64_t user)
{
    return routing_choose(&instances->routing, (struct routing_user){user, ROUTING_NO_HOME, true});
}

uint8_t instances_route(struct instances *instances, uint64_t user)
{
    const struct routing_user who = {user, ROUTING_NO_HOME, true};
    (void)routing_note_request(&instances->routing, who, instances->loop->mono_ns);
    return routing_choose(&instances->routing, who);
}

struct instance *instances_route_call(struct instances *instances,
                                      const struct region_process *caller)
{
    const uint8_t home =
        caller != NULL && instances_find(caller) != NULL ? (uint8_t)caller->index : ROUTING_NO_HOME;
    const struct routing_user who = {instances->call_count++, home, false};
    return instances_find(
        &instances->config.cluster->regions[routing_choose(&instances->routing, who)]);
}

static void label_request(struct relay_request *request, struct bytes id_text)
{
    const struct operation_id id = operation_id_parse(id_text);
    _Static_assert(sizeof(id) == sizeof(request->label), "the label holds an id");
    memcpy(request->label, &id, sizeof(id));
}

struct request_trace_source *instances_traces(struct instances *instances)
{
    return &instances->traces;
}

static void trace_request(struct instances *instances, struct relay_request *request)
{
    const char *const *names = journal_work_header_names;
    const struct request_trace fresh =
        request_trace_draw(&instances->traces, instances->loop->wall_ms);
    struct request_trace_headers missing;
    request->trace = request_trace_complete(raw_head_find(request->head, names[WORK_TRACEPARENT]),
                                            raw_head_find(request->head, names[WORK_AMZN_TRACE]),
                                            &fresh, &missing);
    for (uint32_t i = 0; i < missing.count; i++) {
        buf_append_bytes(&request->added, missing.at[i].name);
        buf_append_text(&request->added, ": ");
        buf_append_bytes(&request->added, missing.at[i].value);
        buf_append_text(&request->added, "\r\n");
    }
}

/* Takes a step of a journey, which the sender has routed and named. Its path may hold a saved
 * value. False: the request is none. */
static bool take_step(struct instances *instances, struct relay_request *request)
{
    struct cluster *cluster = instances->config.cluster;
    uint64_t region;
    if (!instances->settings->sender_judges ||
        !decimal_decode(raw_head_find(request->head, REQUEST_ROUTE_HEADER), 1, &region) ||
        region >= cluster->region_count || instances_find(&cluster->regions[region]) == NULL)
        return false;
    note_opened(instances);
    request->note = SENDER_USER;
    request->tag = operation_texts_add(&instances->operations.names,
                                       raw_head_find(request->head, REQUEST_STEP_HEADER));
    request->target = scale_out_divert(instances_find(&cluster->regions[region]), request->tag);
    label_request(request, raw_head_find(request->head, REQUEST_OPERATION_HEADER));
    return true;
}

/* A connection stays with its Region for one more request, as a client's pool does under DNS. But
 * a connection that names its users by a header may carry several, so each request is routed. */
static void on_request(void *context, struct relay_request *request)
{
    struct instances *instances = context;
    const struct service_settings *settings = instances->settings;
    struct cluster *cluster = instances->config.cluster;
    struct bytes user = BYTES_NONE, named = BYTES_NONE;
    trace_request(instances, request);
    if (take_step(instances, request))
        return;
    if (settings->user_header != NULL)
        user = raw_head_find(request->head, settings->user_header);
    if (instances->has_latency)
        named = raw_head_find(request->head, HOME_HEADER);
    const struct region_process *own = named.len > 0 ? cluster_find(cluster, named) : NULL;
    if (named.len > 0 && (own == NULL || instances_find(own) == NULL)) {
        request->refusal = HOME_HEADER ": expected a Region that has an instance of the service";
        return;
    }
    note_opened(instances);
    uint8_t home = own != NULL ? (uint8_t)own->index : ROUTING_NO_HOME;
    struct routing_user who = {request->connection, home, false};
    bool of_sender =
        settings->has_sender && decimal_decode(raw_head_find(request->head, REQUEST_USER_HEADER),
                                               USER_DIGITS_MAX, &who.number);
    who.of_sender = of_sender;
    bool is_named = of_sender || user.len > 0;
    if (is_named && !of_sender)
        who.number = XXH64(user.at, user.len, cluster->config->seed);
    else if (!is_named && request->first)
        who.number = request->connection = routing_connect(&instances->routing, who);
    bool is_replaced = routing_note_request(&instances->routing, who, instances->loop->mono_ns);
    struct instance *instance =
        instances_find(&cluster->regions[routing_choose(&instances->routing, who)]);
    struct instance *server =
        request->target == NULL || is_named || request->note != home || is_replaced
            ? instance
            : instances_find(container_of(request->target, struct instance, target)->region);
    request->last = server != instance;
    request->note = of_sender ? SENDER_USER : is_named ? NAMED_USER : home;
    request->tag = name_request(instances, request->head);
    request->target = scale_out_divert(server, request->tag);
    label_request(request,
                  of_sender ? raw_head_find(request->head, REQUEST_OPERATION_HEADER) : BYTES_NONE);
}

/* Whether a user who leaves was waiting for the rest of the response. Others want only its head, or
 * leave a stream of events. */
static bool has_stalled(const struct relay_result *result, uint64_t now_ns)
{
    return !result->endless &&
           now_ns >= result->began_ns + result->first_wait_ns + SILENCE_SLACK_NS;
}

static enum user_kind kind_of(const struct instance *instance, const struct relay_result *result,
                              uint64_t now_ns)
{
    bool left = result->end == RELAY_ABANDONED;
    if (result->end == RELAY_FULL)
        return USER_REFUSED;
    if (result->status >= 500)
        return USER_FAILED;
    if (result->end == RELAY_BROKEN || (left && instance->state != INSTANCE_RUNNING) ||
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

/* Returns the present silence of a stream of events. Such a stream may be silent by itself, so only
 * a pause of the instance counts. */
static uint64_t silence_ns(const struct instance *instance, const struct relay_result *result,
                           uint64_t now_ns)
{
    uint64_t from_ns = result->heard_ns;
    if (instance->state != INSTANCE_PAUSED && instance->resumed_ns + SILENCE_SLACK_NS < now_ns)
        return 0;
    numbers_raise(&from_ns, instance->paused_ns);
    return now_ns > from_ns ? now_ns - from_ns : 0;
}

/* Returns the longest such silence that has ended, or the wait for the stream's head. */
static uint64_t past_silence_ns(const struct instance *instance, const struct relay_result *result)
{
    uint64_t ns = result->longest_wait_ns;
    bool was_paused =
        result->began_ns < instance->resumed_ns && instance->paused_ns < instance->resumed_ns;
    numbers_lower(&ns, was_paused ? instance->resumed_ns - instance->paused_ns : 0);
    numbers_raise(&ns, result->first_wait_ns);
    return ns;
}

/* Makes the unfinished operation of a request that has made its user wait for `ns`, until now. */
static struct operation operation_of(const struct instance *instance,
                                     const struct relay_result *result, uint64_t ns)
{
    const struct instances *instances = instance->instances;
    const uint64_t now_ns = instances->loop->mono_ns;
    /* A request from before a reset has the number of a name that is gone. */
    bool is_named = result->began_ns > instances->began_ns;
    struct operation operation = operation_make(OPERATION_UNFINISHED, now_ns - ns, now_ns,
                                                is_named ? result->request->tag : 0);
    operation.region = instance_index(instance) & 15u;
    operation.trace = result->request->trace;
    return operation;
}

static void log_operation(const struct instance *instance, const struct relay_result *result,
                          enum user_kind kind, uint64_t ns)
{
    struct operation_log *log = &instance->instances->operations;
    struct operation operation = operation_of(instance, result, ns);
    user_request_set_kind(log, kind, (uint16_t)result->status, &operation);
    if (kind == USER_CLIENT_ERROR && result->request->note == SENDER_USER)
        operation.outcome = OPERATION_FAILED;
    /* The sender judges the redirects of journeys, which may have saved them. */
    if (kind == USER_GOOD && result->location.len > 0 &&
        !instance->instances->settings->sender_judges)
        operation.location = name_location(instance->instances, result->location);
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
    struct instances *instances = context;
    const struct relay_request *request = result->request;
    if (request->note < NAMED_USER && (has_failed(result) || request->last))
        routing_note_disconnect(
            &instances->routing,
            (struct routing_user){request->connection, (uint8_t)request->note, false});
}

static void note_trouble(struct instance_trouble *trouble, uint64_t now_ns)
{
    if (now_ns - trouble->last_ns > TROUBLE_PAUSE_NS)
        *trouble = (struct instance_trouble){.first_ns = now_ns};
    trouble->last_ns = now_ns;
}

/* Logs a request with its whole wait. A stream of events that breaks was good until it fell silent.
 */
static void on_ended(void *context, const struct relay_result *result)
{
    struct instances *instances = context;
    struct instance *instance = result->target != NULL
                                    ? container_of(result->target, struct instance, target)
                                    : instances->at;
    uint64_t now_ns = instances->loop->mono_ns;
    enum user_kind kind = kind_of(instance, result, now_ns);
    if (result->end != RELAY_FULL)
        note_ended(instances);
    if (instances->stage != INSTANCES_SERVING)
        return;
    if (result->end != RELAY_FULL)
        scale_out_note_result(instance, result, kind);
    if (result->request->note < NAMED_USER && has_failed(result))
        routing_note_failure(&instances->routing, result->request->connection, now_ns);
    attempts_add(&instances->attempts.of_users, user_is_good(kind) && kind != USER_CLIENT_ERROR,
                 now_ns);
    instances->attempts.beyond_503 |= result->status != 503;
    instances->attempts.got_2xx |= result->status / 100 == 2;
    instance->good += user_is_good(kind);
    instance->bad += !user_is_good(kind);
    if (user_is_good(kind))
        instances->served_ns = now_ns;
    else
        note_trouble(&instance->trouble, now_ns);
    uint64_t ns = now_ns - result->began_ns;
    health_checks_note_response(instance, kind == USER_UNANSWERED ? 0 : result->status,
                                result->endless ? result->first_wait_ns : ns);
    if (result->endless && user_is_good(kind))
        ns = past_silence_ns(instance, result);
    else if (result->endless && kind != USER_FAILED && result->request->note != SENDER_USER)
        ns = silence_ns(instance, result, now_ns);
    log_operation(instance, result, kind, ns);
}

void instances_turn_away(struct instances *instances, uint64_t user, struct bytes line)
{
    const uint8_t region = instances_region_of(instances, user);
    const struct relay_request request = {.note = SENDER_USER,
                                          .tag = name_request(instances, line)};
    on_ended(instances,
             &(struct relay_result){
                 &request, &instances_find(&instances->config.cluster->regions[region])->target,
                 RELAY_FULL, .began_ns = instances->loop->mono_ns,
                 .heard_ns = instances->loop->mono_ns});
}

static void add_waiting(void *context, const struct relay_result *result)
{
    struct operation_log *log = context;
    const struct instance *instance = container_of(result->target, struct instance, target);
    uint64_t now_ns = instance->instances->loop->mono_ns;
    uint64_t ns = now_ns - result->began_ns;
    if (result->endless) {
        ns = silence_ns(instance, result, now_ns);
        numbers_raise(&ns, past_silence_ns(instance, result));
    }
    (void)operation_log_add(log, operation_of(instance, result, ns));
}

static void find_oldest(void *began_ns, const struct relay_result *result)
{
    if (!result->endless)
        numbers_lower(began_ns, result->began_ns);
}

bool instances_are_cold(const struct instances *instances)
{
    uint64_t began_ns = UINT64_MAX;
    relay_visit(instances->relay, find_oldest, &began_ns);
    return numbers_since(began_ns, instances->loop->mono_ns) > USER_PATIENCE_NS;
}

void instances_copy_logs(struct instances *instances, uint64_t since_ns, struct balancer_log *log,
                         struct operation_log *operations)
{
    if (instances == NULL)
        return;
    loop_update_time(instances->loop);
    balancer_log_copy(&instances->log, since_ns, log);
    operation_log_copy(&instances->operations, since_ns, operations);
    operations->source = OPERATIONS_OF_BALANCER;
    operations->stopped_ns = instances->loop->mono_ns;
    relay_visit(instances->relay, add_waiting, operations);
    uint8_t healthy = 0;
    instances_each(instance, instances)
        healthy |= (uint8_t)(!instance->failing << instance_index(instance));
    log->moving = routing_is_moving(&instances->routing, healthy);
}

bool balancer_open(struct instances *instances, struct buf *error)
{
    const struct config *config = instances->config.cluster->config;
    struct address address = instances->config.cluster->regions[0].address;
    struct address_hold hold = ADDRESS_HOLD_NONE;
    char text[ADDRESS_MAX];
    bool any = config->port == 0 || config->port > UINT16_MAX - PORT_OFFSET;
    address.port = config->service.has_port ? config->service.port
                   : any                    ? 0
                                            : (uint16_t)(config->port + PORT_OFFSET);
    routing_init(&instances->routing, instances->settings);
    hosted_zone_each_record(record, &instances->routing.zone)
        instances->has_latency |= record->policy == SERVICE_NEAREST;
    health_checks_init(instances);
    instances->traces.seed = uv_hrtime(); /* runs with one seed must not share their traces */
    instances->relay = relay_new(
        instances->loop, &(struct relay_handler){on_request, on_ended, on_closed, instances});
    int failed = address_hold_both(&address, &hold);
    cluster_each(region, instances->config.cluster)
        if (failed == 0 && region->address.port == address.port) { /* it does not listen yet */
            address_release(&hold);
            failed = UV_EADDRINUSE;
        }
    if (failed == 0 && hold.ipv6_fd >= 0)
        (void)relay_listen(instances->relay, hold.ipv6_fd);
    if (failed == 0)
        failed = relay_listen(instances->relay, hold.fd);
    address_make_dialled(&address);
    address_print(&address, text);
    snprintf(instances->url, sizeof(instances->url), "http://%s", text);
    return failed == 0 ||
           text_fail(error, "the load balancer can't listen on %s: %s; choose another --switch",
                     text, strerror(-failed));
}
