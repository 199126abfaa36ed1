/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/service/instances.h"

#include <sys/wait.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/traffic.h"
#include "chaos/history/operations/user_request.h"
#include "chaos/service/instances_internal.h"
#include "chaos/workload/clients/exec.h"
#include "conflict/base/alloc.h"
#include "conflict/base/time_units.h"

enum { STOP_GRACE_MS = 5000 };

uint64_t instances_now(struct instances *instances)
{
    loop_update_time(instances->loop);
    return instances->loop->mono_ns;
}

uint64_t instances_ms_until(struct instances *instances, uint64_t at_ns)
{
    uint64_t now_ns = instances_now(instances);
    return at_ns <= now_ns ? 0 : (at_ns - now_ns) / MS_NS + 1;
}

struct instance *instances_find(const struct region_process *region)
{
    struct instances *instances = region->cluster->instances;
    for (uint32_t i = 0; instances != NULL && i < instances->count; i++)
        if (instances->at[i].region == region)
            return &instances->at[i];
    return NULL;
}

void instance_tell(const struct instance *instance, const char *text)
{
    const struct instances_config *config = &instance->instances->config;
    events_add(config->cluster, "service", instance->region, NULL, "T%.*s.",
               (int)strcspn(text + 1, "\n"), text + 1);
    config->changed(config->context, text);
}

/* ---- Following the Regions ---- */

/* An instance that is being killed may be due to start again. */
bool instances_are_starting(const struct instances *instances)
{
    for (uint32_t i = 0; instances != NULL && i < instances->count; i++)
        if (instances->at[i].state == INSTANCE_STARTING ||
            (instances->at[i].state == INSTANCE_DEAD && instances->at[i].runs))
            return true;
    return false;
}

const char *instances_failure(const struct instances *instances)
{
    if (instances == NULL)
        return NULL;
    if (instances->stage == INSTANCES_STOPPING)
        return "the service is stopping";
    instances_each(instance, instances)
        if (instance->failure != NULL)
            return instance->failure;
    return cluster_interruption(instances->config.cluster);
}

void instances_update(struct instances *instances)
{
    if (instances == NULL || instances->stage == INSTANCES_IDLE ||
        instances->stage == INSTANCES_STOPPING)
        return;
    instances_each_process(instance, instances)
        instance_update(instance);
    bool settled = !instances_are_starting(instances);
    if (settled && instances->stage == INSTANCES_STARTING) {
        instances->stage = INSTANCES_SERVING;
        balancer_begin(instances);
    }
    balancer_update(instances);
    if (settled)
        cluster_end_waits(&instances->waits, instances_failure(instances) == NULL);
}

void instances_wait(struct instances *instances, struct cluster_wait *wait)
{
    if (instances == NULL || instances->stage == INSTANCES_STOPPING) {
        wait->done(wait, instances == NULL);
        return;
    }
    list_append(&instances->waits, &wait->link);
    instances_update(instances);
}

static void on_child(uv_signal_t *handle, int number)
{
    (void)number;
    struct instances *instances = container_of(handle, struct instances, child);
    instances_each_process(instance, instances)
        instance_reap(instance, WNOHANG);
    instances_update(instances);
    instances->config.changed(instances->config.context, NULL);
}

/* ---- Commands ---- */

void instance_restart(struct instance *instance)
{
    instance_kill(instance);
    instance_reap(instance, 0);
    free(steal(&instance->failure));
    instances_update(instance->instances);
}

void instances_heal(struct instances *instances)
{
    for (uint32_t i = 0; instances != NULL && i < instances->count; i++)
        free(steal(&instances->at[i].failure));
    instances_update(instances);
}

void instances_note_leftovers(const struct region_process *region, json_t *notes)
{
    const struct instance *instance = instances_find(region);
    if (instance != NULL && instance->off)
        json_array_append_new(
            notes, json_sprintf("the routing control of %s stays off until `tidemark route on`",
                                region->name));
    if (instance != NULL && instance->failure != NULL)
        json_array_append_new(notes, json_string(instance->failure));
}

void instances_set_quiet(struct instances *instances, bool quiet)
{
    if (instances != NULL)
        instances->quiet = quiet;
}

/* ---- Status ---- */

const char *instances_url(const struct instances *instances)
{
    return instances == NULL ? NULL : instances->url;
}

bool instances_have_served(const struct instances *instances, uint64_t since_ns)
{
    return instances != NULL && instances->served_ns >= since_ns;
}

struct instances_attempts instances_attempts(const struct instances *instances)
{
    return instances != NULL ? instances->attempts : (struct instances_attempts){0};
}

json_t *instance_describe(const struct instance *instance)
{
    static const char *const states[] = {"dead", "starting", "running", "paused"};
    const struct routing *routing = &instance->instances->routing;
    uint8_t index = instance_index(instance);
    return json_pack("{s:s, s:s, s:s, s:s, s:f, s:I, s:I, s:s, s:o, s:s?}", "name",
                     instance->region->name, "state",
                     instance->external && instance->state == INSTANCE_RUNNING
                         ? "external"
                         : states[instance->state],
                     "health", routing->healthy >> index & 1 ? "healthy" : "unhealthy", "route",
                     routing->on >> index & 1 ? "on" : "off", "users_percent",
                     100 * routing_share(routing, index), "good", (json_int_t)instance->good, "bad",
                     (json_int_t)instance->bad, "address", instance->address, "log",
                     text_json_new(instance->log), "failure", instance->failure);
}

struct seconds { /* of each Region, by their age */
    uint64_t now;
    uint32_t counts[SERVICE_REGIONS_MAX][TRAFFIC_SECONDS_MAX + 1][2]; /* bad, good */
};

static void count_seconds(const struct operation_log *log, uint32_t count, struct seconds *seconds)
{
    check(count <= TRAFFIC_SECONDS_MAX);
    const uint64_t second_ns = SECOND_NS;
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
static json_t *list_seconds(const struct instance *instance, const struct seconds *seconds,
                            uint32_t count)
{
    const struct loop *loop = instance->instances->config.cluster->loop;
    const uint64_t zero_ms = loop->wall_ms - loop->mono_ns / MS_NS;
    json_t *list = json_array();
    for (uint32_t age = count; age > 0; age--) {
        const uint32_t *counts = seconds->counts[instance_index(instance)][age];
        json_array_append_new(
            list, json_pack("{s:I, s:I, s:I}", "at_ms",
                            (json_int_t)zero_ms + ((json_int_t)seconds->now - age) * 1000, "good",
                            (json_int_t)counts[1], "bad", (json_int_t)counts[0]));
    }
    return list;
}

json_t *instances_describe(struct instances *instances, uint32_t seconds)
{
    if (instances == NULL)
        return NULL;
    struct seconds counted = {0};
    if (seconds > 0)
        count_seconds(&instances->operations, seconds, &counted);
    json_t *regions = json_array();
    instances_each(instance, instances) {
        json_t *json = instance_describe(instance);
        if (seconds > 0)
            json_object_set_new(json, "seconds", list_seconds(instance, &counted, seconds));
        json_array_append_new(regions, json);
    }
    return json_pack("{s:s, s:s, s:o}", "url", instances->url, "policy",
                     service_policy_name(instances->settings->policy), "regions", regions);
}

/* ---- Life ---- */

void instances_list_variables(const struct instances_config *config, struct text_list *ret)
{
    struct cluster *cluster = config->cluster;
    struct exec_cluster programs = *config->programs;
    struct buf names cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < cluster->config->region_count; i++)
        buf_printf(&names, "%s%s", i > 0 ? "," : "", cluster->regions[i].name);
    programs.regions = buf_text(&names);
    programs.seed = cluster->config->seed;
    programs.variables = (const char *const *)cluster->config->variables.at;
    programs.pass_credentials = cluster->config->pass_credentials;
    programs.data = cluster->data;
    programs.service = instances_url(cluster->instances);
    programs.endpoints = cluster_list_endpoints(cluster, NULL);
    exec_environment(&programs, ret);
    json_decref(programs.endpoints);
    if (getenv("TIDEMARK_PROGRAMS") ==
        NULL) /* for `tidemark-lambda` of a package without programs */
        text_list_add(ret, "TIDEMARK_PROGRAMS=%s", cluster->programs);
}

void instances_list_function_command(const struct cluster *cluster, struct text_list *ret)
{
    char *self cleanup(text_release) = paths_self();
    text_list_extend(ret, self, "lambda", "--stacks", NULL);
    text_list_add(ret, SERVICE_STACKS_FORMAT, cluster->data);
}

static bool add_further(struct instances *instances, struct buf *error)
{
    instances_each(first, instances) {
        if (first->external)
            continue;
        struct instance *further = &instances->at[instances->count + instances->further_count];
        *further = (struct instance){instances, first->region, .killed = true, .is_further = true};
        if (!instance_init(further, error))
            return false;
        check(uv_timer_init(&instances->loop->uv, &further->start_timer) == 0);
        instances->further_count++;
        first->further = further;
    }
    return true;
}

bool instances_open(const struct instances_config *config, struct buf *error)
{
    struct cluster *cluster = config->cluster;
    const struct service_settings *settings = &cluster->config->service.settings;
    if (settings->regions == 0)
        return true;
    struct instances *instances = cluster->instances = xmalloc(sizeof(*instances));
    *instances = (struct instances){.config = *config, .loop = cluster->loop, .settings = settings};
    cluster->update_instances = instances_update;
    list_init(&instances->waits);
    check(uv_signal_init(&instances->loop->uv, &instances->child) == 0);
    check(uv_signal_start(&instances->child, on_child, SIGCHLD) == 0);
    check(uv_timer_init(&instances->loop->uv, &instances->stop_timer) == 0);
    check(uv_timer_init(&instances->loop->uv, &instances->routing_timer) == 0);
    if (!balancer_open(instances, error))
        return false;
    instances_list_variables(config, &instances->environment);
    for (uint32_t i = 0; i < SERVICE_REGIONS_MAX; i++) {
        if ((settings->regions >> i & 1) == 0)
            continue;
        struct instance *instance = &instances->at[instances->count];
        *instance =
            (struct instance){instances, &cluster->regions[i], .off = settings->off >> i & 1};
        if (!instance_init(instance, error))
            return false;
        if (strcmp(instance->address, instances->url + strlen("http://")) == 0) {
            instance_deinit(instance);
            return text_fail(error, "%s is the load balancer itself: choose another --switch",
                             instances->url);
        }
        check(uv_timer_init(&instances->loop->uv, &instance->start_timer) == 0);
        instances->count++;
    }
    return !settings->scales_out || settings->of_template || add_further(instances, error);
}

void instances_start(struct instances *instances)
{
    if (instances == NULL || instances->stage != INSTANCES_IDLE)
        return;
    instances->stage = INSTANCES_STARTING;
    instances_update(instances);
}

/* It blocks, so that no old instance can write into the data of after the reset. */
void instances_reset(struct instances *instances)
{
    if (instances == NULL)
        return;
    instances->stage = INSTANCES_IDLE;
    instances->quiet = false;
    health_checks_end(instances);
    balancer_log_deinit(&instances->log);
    operation_log_deinit(&instances->operations);
    buf_deinit(&instances->name);
    instances_each_process(instance, instances)
        instance_kill(instance);
    instances_each_process(instance, instances) {
        instance_reap(instance, 0);
        free(steal(&instance->failure));
        instance->killed = instance->is_further;
        instance->off = instances->settings->off >> instance_index(instance) & 1;
    }
}

static void on_grace_over(uv_timer_t *timer)
{
    struct instances *instances = container_of(timer, struct instances, stop_timer);
    instances_each_process(instance, instances) {
        char *text cleanup(text_release) =
            text_new("the service in %s did not end within %d s of SIGTERM, and is killed",
                     instance->region->name, STOP_GRACE_MS / 1000);
        if (instance->runs)
            instance_tell(instance, text);
        instance_kill(instance);
    }
}

void instances_stop(struct instances *instances)
{
    if (instances == NULL)
        return;
    bool again = instances->stage == INSTANCES_STOPPING;
    instances->stage = INSTANCES_STOPPING;
    health_checks_end(instances);
    instances_each_process(instance, instances) {
        if (again || !instance->runs || instance->state != INSTANCE_RUNNING)
            instance_kill(instance);
        else
            program_supervisor_ask(&instance->supervisor);
    }
    uv_timer_start(&instances->stop_timer, on_grace_over, STOP_GRACE_MS, 0);
    cluster_end_waits(&instances->waits, false);
}

bool instances_stopped(const struct instances *instances)
{
    if (instances == NULL)
        return true;
    instances_each_process(instance, instances)
        if (instance->runs)
            return false;
    return true;
}

static void on_closed(uv_handle_t *handle)
{
    struct instances *instances = handle->data;
    if (--instances->closing == 0)
        free(instances);
}

void instances_close_handle(struct instances *instances, void *handle)
{
    instances->closing++;
    uv_handle_set_data(handle, instances);
    uv_close(handle, on_closed);
}

void instances_close(struct instances *instances)
{
    if (instances == NULL)
        return;
    instances_stop(instances);
    instances_reset(instances);
    relay_close(instances->relay);
    instances_each_process(instance, instances) {
        instance_deinit(instance);
        instances_close_handle(instances, &instance->start_timer);
    }
    health_checks_close(instances);
    text_list_deinit(&instances->environment);
    instances->config.cluster->instances = NULL;
    instances_close_handle(instances, &instances->child);
    instances_close_handle(instances, &instances->stop_timer);
    instances_close_handle(instances, &instances->routing_timer);
}
