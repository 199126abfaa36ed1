/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps one instance of the service in the state that its Region, commands and faults want. An
 * instance that the user runs has the same states, but they change only the load balancer's way to
 * it. */

#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/network.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/os/program_output.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text_output.h"
#include "chaos/service/instances_internal.h"
#include "chaos/workload/clients/exec.h"
#include "conflict/base/alloc.h"
#include "conflict/base/time_units.h"

enum { PROBE_MS = 20, PROBE_TIMEOUT_MS_MIN = 2000, TELL_FIRST_MS = 5000, TELL_AGAIN_MS = 15000 };

/* ---- Its port ---- */

/* The sandbox has opened its own ports in the instance's network already. */
static bool take_fixed_port(struct instance *instance, struct buf *error)
{
    const struct address address = {"127.0.0.1", (uint16_t)instance->instances->settings->port};
    address_print(&address, instance->address);
    return !network_has_listener(instance->network, &(struct address){"0.0.0.0", address.port}) ||
           text_fail(error,
                     "the service's port %u is taken in the sandbox, by the cluster or by "
                     "--allow-port: give that server another port",
                     address.port);
}

static bool choose_port(struct instance *instance, struct buf *error)
{
    if (instance->instances->settings->port != 0)
        return take_fixed_port(instance, error);
    instance->port_claim = address_claim(instance->address);
    return instance->port_claim >= 0 ||
           text_fail(error, "no port is free for the service in %s: %s", instance->region->name,
                     strerror(errno));
}

bool instance_init(struct instance *instance, struct buf *error)
{
    const struct instances *instances = instance->instances;
    const char *name = instance->region->name,
               *given = instances->settings->addresses[instance_index(instance)];
    instance->port_claim = -1;
    instance->external = given != NULL;
    if (!instance->external && instances->config.networks != NULL)
        instance->network =
            &instances->config
                 .networks[instance_index(instance) + instance->is_further * SERVICE_REGIONS_MAX];
    if (instance->external)
        snprintf(instance->address, sizeof(instance->address), "%s", given);
    else if (!choose_port(instance, error))
        return false;
    else
        unlink(instance->log = text_new(
                   SERVICE_LOG_FORMAT, instances->config.directory,
                   text_phrase("%s%s", name, instance->is_further ? SERVICE_FURTHER_SUFFIX : "")
                       .text));
    snprintf(instance->mark, sizeof(instance->mark), "x-tidemark-region: %s\r\n", name);
    struct socket_source *sockets = instance->network != NULL ? &instance->network->sockets : NULL;
    instance->target = (struct relay_target){instance->address, instance->mark, RELAY_CUT, sockets};
    instance->client = client_new(
        instances->loop, &(struct client_config){.address = instance->address, .sockets = sockets});
    return true;
}

void instance_deinit(struct instance *instance)
{
    client_free(instance->client);
    file_close(&instance->port_claim);
    free(instance->log);
    free(instance->failure);
}

/* ---- Its state ---- */

static void on_start_timer(uv_timer_t *timer);

/* A paused process of ours still gets requests, and carries them out late. */
static void enter(struct instance *instance, enum instance_state state)
{
    if (state == INSTANCE_PAUSED || instance->state == INSTANCE_PAUSED)
        *(state == INSTANCE_PAUSED ? &instance->paused_ns : &instance->resumed_ns) = uv_hrtime();
    instance->state = state;
    instance->failing = state == INSTANCE_DEAD || state == INSTANCE_PAUSED;
    relay_set_way(instance->instances->relay, &instance->target,
                  state == INSTANCE_DEAD                           ? RELAY_CUT
                  : state == INSTANCE_PAUSED && instance->external ? RELAY_FROZEN
                                                                   : RELAY_OPEN);
    if (instance->probe != NULL)
        client_cancel(steal(&instance->probe));
    uv_timer_stop(&instance->start_timer);
    if (state != INSTANCE_STARTING)
        return;
    instance->started_ns = uv_hrtime();
    instance->told_ns = 0;
    instance->probe_timeout_ns = PROBE_TIMEOUT_MS_MIN * MS_NS;
    uv_timer_start(&instance->start_timer, on_start_timer, 0, PROBE_MS);
}

void instance_kill(struct instance *instance)
{
    if (instance->runs)
        program_supervisor_kill(&instance->supervisor);
    instance->has_answered = false;
    enter(instance, INSTANCE_DEAD);
}

/* Takes the reason, which is a clause. The failure of a further instance is a scale-out's result.
 */
static void fail(struct instance *instance, char *reason)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (instance->is_further) {
        instance->failure = reason;
        instance_kill(instance);
        return;
    }
    instance->failure = text_new("the service in %s %s", instance->region->name, reason);
    free(reason);
    instance_kill(instance);
    balancer_note(instance, BALANCER_CRASHED);
    buf_append_text(&text, instance->failure);
    if (!instance->external) {
        buf_printf(&text, "\nthe end of %s:\n", instance->log);
        program_output_tail(instance->log, instance->log_from, &text);
        text.len--;
    }
    instance_tell(instance, buf_text(&text));
}

void instance_reap(struct instance *instance, int flags)
{
    int code;
    if (!instance->runs || !program_supervisor_reap(&instance->supervisor, flags, &code))
        return;
    instance->runs = false;
    if (instance->state == INSTANCE_DEAD || instance->instances->stage == INSTANCES_STOPPING)
        instance_kill(instance);
    else
        fail(instance, text_new("ended by itself with exit code %d%s", code,
                                instance->has_answered ? ""
                                : code != 0            ? " during start-up"
                                            : ": its command must stay in the foreground"));
}

/* ---- Its start ---- */

struct client_request *instance_ask(struct instance *instance, const struct route_check *check,
                                    void (*done)(void *context, const struct http_answer *response),
                                    void *context)
{
    const char *host = check->host != NULL ? check->host : instance->instances->settings->host;
    const struct http_header headers[] = {
        {bytes_literal("host"),
         bytes_text(host != NULL ? host : instance->instances->url + strlen("http://"))},
        {bytes_literal("user-agent"), bytes_literal(SERVICE_CHECK_AGENT)}};
    const struct client_call call = {.method = bytes_literal("GET"),
                                     .path = bytes_text(check->path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .timeout_ms = check->timeout_ns / MS_NS,
                                     .own_connection = true,
                                     .status_only = check->search == NULL,
                                     .connect_only =
                                         instance->instances->quiet || check->type == ROUTE_TCP};
    return client_send(instance->client, &call, done, context);
}

/* Ends the start at any response, but a further instance must pass the health check. After a
 * timeout the next probe gets twice the time, so that a service which is only slow still starts. */
static void on_probed(void *context, const struct http_answer *response)
{
    struct instance *instance = context;
    instance->probe = NULL;
    if (response->timed_out)
        instance->probe_timeout_ns *= 2;
    instance->has_answered |= response->status != 0;
    if (response->status == 0 ||
        (instance->is_further &&
         !route_status_passes(route_check_of(instance->instances->settings, ROUTE_NONE).statuses,
                              response->status)))
        return;
    enter(instance, INSTANCE_RUNNING);
    instances_update(instance->instances);
}

static void on_start_timer(uv_timer_t *timer)
{
    struct instance *instance = container_of(timer, struct instance, start_timer);
    uint64_t limit_ns = instance->instances->settings->start_ns,
             ns = uv_hrtime() - instance->started_ns;
    const char *hint = instance->external || instance->instances->settings->port != 0
                           ? ""
                           : "; it must listen on $PORT, or on the port of its setting `port`";
    struct route_check probe = route_check_of(instance->instances->settings, ROUTE_NONE);
    probe.timeout_ns = instance->probe_timeout_ns;
    if (instance->probe == NULL)
        instance->probe = instance_ask(instance, &probe, on_probed, instance);
    if (ns >= limit_ns) {
        fail(instance,
             instance->is_further
                 ? text_new("did not pass the health check within its start_timeout of %g s",
                            (double)limit_ns / 1e9)
                 : text_new("did not answer at %s within its start_timeout of %g s%s",
                            instance->address, (double)limit_ns / 1e9, hint));
        instances_update(instance->instances);
    } else if (!instance->is_further && ns / MS_NS >= TELL_FIRST_MS &&
               (instance->told_ns == 0 || (ns - instance->told_ns) / MS_NS >= TELL_AGAIN_MS)) {
        char *text cleanup(text_release) = text_new(
            "waiting for the service in %s to start at %s (%.0f s of %g s)", instance->region->name,
            instance->address, (double)ns / 1e9, (double)limit_ns / 1e9);
        instance->told_ns = ns;
        instance_tell(instance, text);
    }
}

/* Returns 0 or an errno. */
/* Copies the variables, but with an empty TMPDIR. On AWS, a new instance has no cached files. */
static bool give_own_folder(const struct instance *instance, struct text_list *ret)
{
    const struct text_list *shared = &instance->instances->environment;
    char *folder cleanup(text_release) =
        text_new("%s/tmp-%s", instance->instances->config.cluster->data, instance->region->name);
    char *path cleanup(text_release) = paths_make(folder, 0700) ? realpath(folder, NULL) : NULL;
    if (path == NULL)
        return false;
    text_list_add(ret, "TMPDIR=%s", path);
    for (uint32_t i = 0; i < shared->count; i++)
        if (!bytes_starts_with(bytes_text(shared->at[i]), bytes_literal("TMPDIR=")))
            text_list_add(ret, "%s", shared->at[i]);
    return true;
}

static int spawn(struct instance *instance)
{
    struct text_list *environment = &instance->instances->environment;
    struct text_list own cleanup(text_list_deinit) = {0},
                         of_further cleanup(text_list_deinit) = {0};
    int fd cleanup(file_close) = program_output_open(instance->log);
    if (fd < 0)
        return errno;
    instance->log_from = lseek(fd, 0, SEEK_END);
    exec_place(environment, instance->region->name, strrchr(instance->address, ':') + 1);
    if (instance->is_further && !give_own_folder(instance, &of_further))
        return errno;
    if (instance->instances->settings->of_template)
        instances_list_function_command(instance->instances->config.cluster, &own);
    const struct program_supervisor_config config = {
        own.count > 0 ? own.at : (char *const *)(uintptr_t)instance->instances->settings->exec,
        instance->is_further ? of_further.at : environment->at,
        fd,
        SUPERVISOR_OUTPUT_MAX,
        instance->network != NULL ? &instance->network->entry : NULL,
        instance->instances->config.cluster->mask};
    int reason = program_supervisor_start(&config, &instance->supervisor);
    instance->runs = reason == 0;
    return reason;
}

/* A Region that starts again starts its instance too, even one that had failed. */
void instance_update(struct instance *instance)
{
    const struct region_process *region = instance->region;
    bool paused = region->state == REGION_PAUSED;
    bool alive = (paused || region->state == REGION_RUNNING) && !region->end_expected;
    if (!alive)
        free(steal(&instance->failure));
    if (!alive || instance->killed || instance->failure != NULL) {
        if (instance->state != INSTANCE_DEAD)
            instance_kill(instance);
    } else if (instance->state != INSTANCE_DEAD && paused != (instance->state == INSTANCE_PAUSED)) {
        if (instance->runs)
            program_supervisor_pause(&instance->supervisor, paused);
        enter(instance, paused                   ? INSTANCE_PAUSED
                        : instance->has_answered ? INSTANCE_RUNNING
                                                 : INSTANCE_STARTING);
    } else if (instance->state == INSTANCE_DEAD && !paused && !instance->runs) {
        int reason = instance->external ? 0 : spawn(instance);
        if (reason == 0)
            enter(instance, INSTANCE_STARTING);
        else
            fail(instance,
                 text_new("can't be started: %s",
                          program_supervisor_error(instance->instances->settings->exec, reason)));
    }
}
