/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps each fault until chaos/inject has restored its targets. Requests wait, and are looked at
 * after each tick: a POST until its fault holds or is over, a DELETE until its faults are over. */

#include "chaos/live/monitor/fault_api.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/control/routes.h"
#include "conflict/base/alloc.h"

#define ID_STEM "live-"
#define NS_PER_MS UINT64_C(1000000)

enum {
    HELD_MAX = 32,         /* faults at one time */
    BODY_BYTES_MAX = 2048, /* of one fault */
    WAIT_MS_MAX = 10000    /* for a fault to hold, and for the `down` of a restart */
};

struct live_fault {
    struct list link;
    struct scenario scenario; /* only its cluster and its arena are used */
    struct scenario_fault spec;
    struct outcome_fault record;
    char id[32];
    uint64_t since_ms;
    char *command, *end_command;     /* the latter is NULL unless a request has ended it */
    struct control_request *request; /* the POST, until it is answered */
};

struct ending {
    struct list link;
    struct control_request *request;
    json_t *faults; /* its answer */
};

struct fault_api {
    struct control *control;
    struct inject *inject;
    struct watch *watch;
    struct recorder_faults *recorder;
    struct list faults, endings;
    uint32_t count;
};

static void free_fault(struct live_fault *fault)
{
    scenario_deinit(&fault->scenario);
    free(fault->command);
    free(fault->end_command);
    free(fault);
}

static json_t *describe(const struct live_fault *fault)
{
    return json_pack("{s:s, s:s, s:s, s:I, s:s, s:s}", "id", fault->id, "verb",
                     scenario_verb_info(fault->spec.verb)->name, "target", fault->record.target,
                     "since_ms", (json_int_t)fault->since_ms, "evidence", fault->record.evidence,
                     "command", fault->command);
}

static json_t *list_faults(void *context)
{
    struct fault_api *api = context;
    json_t *all = json_array();
    list_each(link, spare, &api->faults)
        json_array_append_new(all, describe(container_of(link, struct live_fault, link)));
    return all;
}

static void note(struct fault_api *api, const struct live_fault *fault, bool over)
{
    struct cluster *cluster = api->control->cluster;
    uint64_t regions = fault->record.regions;
    bool one = __builtin_popcountll(regions) == 1;
    events_add(cluster, over ? "fault_over" : "fault",
               one ? &cluster->regions[__builtin_ctzll(regions)] : NULL,
               over ? fault->end_command : fault->command, "Fault %s %s: %s %s.", fault->id,
               over ? "is over" : "begins", scenario_verb_info(fault->spec.verb)->name,
               fault->record.target);
}

/* A fault has the links that there were at its start. These two kinds speak of all links. */
static void close_to_new_regions(struct fault_api *api)
{
    api->control->cluster->closed_by = NULL;
    list_each(link, spare, &api->faults)
    {
        const struct live_fault *fault = container_of(link, struct live_fault, link);
        enum scenario_target target = scenario_verb_target(fault->spec.verb);
        if (target == TARGET_REPLICATION || target == TARGET_PARTITION)
            api->control->cluster->closed_by = fault->id;
    }
}

/* ---- Beginning ---- */

/* False: the request has been refused. */
static bool read_fault(struct control_request *request, struct live_fault *fault)
{
    struct buf error cleanup(buf_deinit) = {0};
    char text[BODY_BYTES_MAX];
    size_t len =
        json_dumpb(request->body, text, sizeof(text), JSON_COMPACT | JSON_REAL_PRECISION(15));
    if (!json_is_object(request->body) || len > sizeof(text))
        return control_refuse(request, 400, "expected {\"do\": VERB, ...} of at most %d bytes",
                              BODY_BYTES_MAX);
    fault->scenario.cluster.mode = SCENARIO_STRONG; /* any table may be a strong one */
    if (!scenario_read_live_fault(&fault->scenario, bytes_make(text, len), &error, &fault->spec))
        return control_refuse(request, 400, "%.*s", (int)strcspn(buf_text(&error), "\n"),
                              buf_text(&error));
    if (scenario_verb_info(fault->spec.verb)->lasting == VERB_ONCE &&
        fault->spec.down_ns > WAIT_MS_MAX * NS_PER_MS)
        return control_refuse(request, 400, "down: at most %d s; use process.kill with 'for'",
                              WAIT_MS_MAX / 1000);
    return true;
}

/* False: the request has been refused. */
static bool inject_fault(struct fault_api *api, struct control_request *request,
                         struct live_fault *fault)
{
    if (api->control->cluster->region_count > SCENARIO_REGIONS_MAX)
        return control_refuse(request, 409, "this needs a cluster of at most %d Regions",
                              SCENARIO_REGIONS_MAX);
    if (api->count >= HELD_MAX && !scenario_verb_has(fault->spec.verb, VERB_ENDS_OTHERS))
        return control_refuse(request, 409, "%d faults hold, which is the limit", HELD_MAX);
    snprintf(fault->id, sizeof(fault->id), ID_STEM "%" PRIu64, api->control->fault_count + 1);
    fault->spec.id = fault->id;
    inject_begin_with(api->inject, &fault->spec, &fault->record, &fault->scenario.arena);
    return !fault->record.refused ||
           control_refuse(request, 409, "%s: %s", scenario_verb_info(fault->spec.verb)->name,
                          fault->record.evidence);
}

static void begin(struct fault_api *api, struct control_request *request)
{
    struct live_fault *fault = xcalloc(1, sizeof(*fault));
    scenario_init(&fault->scenario);
    fault->scenario.cluster = api->recorder->record->scenario->cluster;
    if (!read_fault(request, fault) || !inject_fault(api, request, fault)) {
        free_fault(fault);
        return;
    }
    api->control->fault_count++;
    api->count++;
    list_append(&api->faults, &fault->link);
    close_to_new_regions(api);
    fault->request = request;
    fault->command = request_command_write(request);
    fault->since_ms = api->control->cluster->loop->wall_ms;
    struct outcome_fault record = fault->record;
    record.evidence = fault->command;
    if (!scenario_verb_has(fault->spec.verb, VERB_ENDS_OTHERS))
        recorder_faults_begin(api->recorder, record);
    note(api, fault, false);
}

/* ---- Ending ---- */

/* An id of a fault that is over is no error: its time may have run out a moment ago. */
static void end(struct fault_api *api, struct control_request *request)
{
    const char *id = request->path_len > 2 ? request->path[2] : NULL;
    uint64_t number = 0;
    if (id != NULL && (!bytes_starts_with(bytes_text(id), bytes_literal(ID_STEM)) ||
                       !text_parse_whole(id + strlen(ID_STEM), UINT32_MAX, &number) ||
                       number == 0 || number > api->control->fault_count)) {
        control_refuse(request, 404, "no fault has this id: `tidemark fault list` shows them");
        return;
    }
    struct ending *ending = xmalloc(sizeof(*ending));
    *ending = (struct ending){.request = request, .faults = json_array()};
    list_append(&api->endings, &ending->link);
    list_each(link, spare, &api->faults)
    {
        struct live_fault *fault = container_of(link, struct live_fault, link);
        if (id != NULL && strcmp(id, fault->id) != 0)
            continue;
        if (fault->end_command == NULL)
            fault->end_command = request_command_write(request);
        json_array_append_new(ending->faults, describe(fault));
        inject_undo(api->inject, fault->id);
    }
}

/* A fault that is over at once is an action, and the caller must learn if it has failed. */
static void finish(struct fault_api *api, struct live_fault *fault)
{
    const struct scenario_verb_info *verb = scenario_verb_info(fault->spec.verb);
    bool failed = verb->lasting == VERB_ONCE && !fault->record.effective;
    recorder_faults_end(api->recorder, fault->id, failed && !(verb->flags & VERB_KILLS));
    list_remove(&fault->link);
    close_to_new_regions(api);
    api->count--;
    note(api, fault, true);
    if (fault->request != NULL && failed)
        control_refuse(fault->request, 409, "%s had no effect: %s", verb->name,
                       fault->record.evidence);
    else if (fault->request != NULL)
        control_reply(fault->request, describe(fault));
    free_fault(fault);
}

/* ---- Waiting ---- */

/* A pause ends with the processes that it has stopped. */
static bool is_spent(const struct cluster *cluster, const struct live_fault *fault)
{
    for (uint64_t rest = fault->record.regions; rest != 0; rest &= rest - 1)
        if (cluster->regions[__builtin_ctzll(rest)].state == REGION_PAUSED)
            return false;
    return fault->spec.verb == VERB_PROCESS_PAUSE && fault->request == NULL;
}

static void follow(struct fault_api *api, struct live_fault *fault)
{
    const struct cluster *cluster = api->control->cluster;
    bool late = cluster->loop->mono_ns > fault->record.from_ns + WAIT_MS_MAX * NS_PER_MS;
    if (cluster->stopping) {
        inject_undo(api->inject, fault->id); /* fault_api_close answers */
    } else if (fault->record.to_ns != 0) {
        finish(api, fault);
    } else if (is_spent(cluster, fault)) {
        inject_undo(api->inject, fault->id);
    } else if (fault->request != NULL && inject_holds(api->inject, fault->id)) {
        control_reply(steal(&fault->request), describe(fault));
    } else if (fault->request != NULL && late &&
               scenario_verb_info(fault->spec.verb)->lasting != VERB_ONCE) {
        inject_undo(api->inject, fault->id);
        control_refuse(steal(&fault->request), 503,
                       "the fault did not hold within %d s, so it was ended", WAIT_MS_MAX / 1000);
    }
}

static bool is_awaited(struct fault_api *api, const struct ending *ending)
{
    list_each(link, spare, &api->faults)
    {
        const char *id = container_of(link, struct live_fault, link)->id;
        for (size_t i = 0; i < json_array_size(ending->faults); i++)
            if (json_has_text(json_array_get(ending->faults, i), "id", id))
                return true;
    }
    return false;
}

static void answer_endings(struct fault_api *api)
{
    list_each(link, spare, &api->endings)
    {
        struct ending *ending = container_of(link, struct ending, link);
        if (is_awaited(api, ending))
            continue;
        list_remove(link);
        control_reply(ending->request, json_pack("{s:o}", "faults", ending->faults));
        free(ending);
    }
}

static void on_tick(void *context)
{
    struct fault_api *api = context;
    list_each(link, spare, &api->faults) follow(api, container_of(link, struct live_fault, link));
    answer_endings(api);
}

static void serve(void *context, struct control_request *request)
{
    struct fault_api *api = context;
    if (strcmp(request->route->method, "GET") == 0)
        control_reply(request, json_pack("{s:o}", "faults", list_faults(api)));
    else if (api->control->cluster->stopping)
        control_refuse(request, 503, "%s", cluster_interruption(api->control->cluster));
    else if (strcmp(request->route->method, "POST") == 0)
        begin(api, request);
    else
        end(api, request);
    answer_endings(api);
}

/* ---- Life ---- */

static uint64_t leaders(void *context)
{
    return watch_leaders(((struct fault_api *)context)->watch);
}

static uint8_t leader_of(void *context, const char *table)
{
    return watch_leader_of(((struct fault_api *)context)->watch, table);
}

struct fault_api *fault_api_open(struct control *control, struct door *door, struct watch *watch,
                                 struct recorder_faults *recorder)
{
    struct fault_api *api = xmalloc(sizeof(*api));
    *api = (struct fault_api){.control = control, .watch = watch, .recorder = recorder};
    list_init(&api->faults);
    list_init(&api->endings);
    api->inject = inject_new(&(struct inject_config){.loop = control->cluster->loop,
                                                     .door = door,
                                                     .cluster = control->cluster,
                                                     .scenario = recorder->record->scenario,
                                                     .outcome = recorder->record,
                                                     .seed = control->cluster->config->seed,
                                                     .leaders = leaders,
                                                     .leader_of = leader_of,
                                                     .ticked = on_tick,
                                                     .context = api});
    recorder->inject = api->inject;
    control->faults = (struct control_faults){api->inject, serve, list_faults, api};
    return api;
}

void fault_api_close(struct fault_api *api)
{
    api->control->faults = (struct control_faults){0};
    api->control->cluster->closed_by = NULL;
    api->recorder->inject = NULL;
    inject_free(api->inject);
    for (struct list *link; (link = list_take(&api->faults)) != NULL;) {
        struct live_fault *fault = container_of(link, struct live_fault, link);
        if (fault->request != NULL)
            control_refuse(fault->request, 503, "%s", cluster_interruption(api->control->cluster));
        free_fault(fault);
    }
    answer_endings(api);
    free(api);
}
