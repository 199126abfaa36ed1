/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark up` runs one cluster, from its start to its end.
 * The order of a start: directory and lock, ports and links, front door and control API, processes.
 * Nothing is started before everything that can be refused has been. The end is the same whichever
 * way it comes: all processes first, then the rest. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/aws/all/all.h"
#include "chaos/aws/lambda/deployment.h"
#include "chaos/aws/lambda/function_hosts.h"
#include "chaos/base/os/identity.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/os/process.h"
#include "chaos/base/os/signals.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/os/tmp_cleaner.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cli/command_table.h"
#include "chaos/cli/detach.h"
#include "chaos/cli/first_screen.h"
#include "chaos/cluster/baseline.h"
#include "chaos/cluster/baseline_files.h"
#include "chaos/cluster/cluster.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/control/control.h"
#include "chaos/control/monitor/recorder.h"
#include "chaos/control/render/render.h"
#include "chaos/dependencies/dependencies.h"
#include "chaos/explore/explore_api.h"
#include "chaos/front_door/door.h"
#include "chaos/history/journal/folder.h"
#include "chaos/history/journal/writer.h"
#include "chaos/sandbox/sandbox.h"
#include "chaos/service/instances.h"
#include "chaos/tables/load.h"
#include "chaos/workload/clients/exec.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/notify.h"
#include "region/api/json/json.h"

enum { PARENT_POLL_MS = 100, WAIT_TOLD_FIRST_MS = 2000, WAIT_TOLD_AGAIN_MS = 10000 };

struct up_options {
    bool json;
    bool detach;      /* return when the cluster is ready, and leave it running */
    bool with_parent; /* end when the process that started us has ended */
};

struct up {
    const struct config *config;
    struct up_options options;
    struct detach detach;
    struct process_identity parent;
    uv_timer_t timer;      /* looks for the parent, until a stop is asked for */
    uv_timer_t wait_timer; /* tells of stores that delay the start */
    struct tmp_cleaner tmp_cleaner;
    struct loop loop;
    struct signals signals;
    struct cluster cluster;
    struct door *door;
    struct explore_api *explore;
    struct control *control;
    struct recorder *recorder;
    struct table_plans *plans;
    struct dependencies *dependencies;
    bool is_loading;         /* the templates, first into the emulator and then into the Regions */
    struct table_load *load; /* NULL: none has begun */
    struct baseline_wait first_baseline;
    struct cluster_wait service_wait;
    char *data;
    bool data_is_ours; /* temporary: removed at the end */
    int lock_fd;
    int exit_code;
};

static int fail(struct up *up, const struct buf *error)
{
    terminal_refuse(REFUSAL_START_FAILED, "%.*s", (int)error->len, (const char *)error->at);
    up->exit_code = EXIT_FAILED;
    return EXIT_FAILED;
}

/* ---- The data directory ---- */

static bool lock_data(struct up *up, struct buf *error)
{
    char path[4200], holder[32] = "";
    snprintf(path, sizeof(path), "%s/tidemark.lock", up->data);
    up->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (up->lock_fd < 0)
        return text_fail(error, "data directory %s can't be written: %s", up->data,
                         strerror(errno));
    if (flock(up->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        ssize_t len = read(up->lock_fd, holder, sizeof(holder) - 1);
        return text_fail(
            error,
            "data directory %s is in use by another `tidemark up` (process %.*s): stop that "
            "one, or choose another --data",
            up->data, len > 0 ? (int)strcspn(holder, "\n") : 1, len > 0 ? holder : "?");
    }
    char *journal cleanup(text_release) = text_new("%s/" JOURNAL_DIRECTORY, up->data);
    folder_trim(journal); /* before the first write, and also with --journal off */
    int len = snprintf(holder, sizeof(holder), "%d\n", (int)getpid());
    if (ftruncate(up->lock_fd, 0) != 0 || write(up->lock_fd, holder, (size_t)len) != len)
        return text_fail(error, "data directory %s can't be written: %s", up->data,
                         strerror(errno));
    return true;
}

static bool make_data(struct up *up, const uint16_t *regions, uint32_t count, struct buf *error)
{
    for (uint32_t i = 0; i < count; i++) {
        char *path cleanup(text_release) = text_new("%s/%s", up->data, region_id_name(regions[i]));
        if (mkdir(path, 0700) != 0 && errno != EEXIST)
            return text_fail(error, "directory %s can't be made: %s", path, strerror(errno));
    }
    return true;
}

static bool open_data(struct up *up, struct buf *error)
{
    if (up->config->data != NULL) {
        up->data = xstrdup(up->config->data);
        if (!paths_make(up->data, 0700))
            return text_fail(error, "data directory %s can't be made: %s", up->data,
                             strerror(errno));
    } else {
        if (!paths_make_temporary(&up->data, error))
            return text_fail(error, ", or choose one with --data");
        up->data_is_ours = true;
        if (up->options.with_parent && !tmp_cleaner_start(&up->tmp_cleaner, up->data))
            return text_fail(error, "--with-parent: no process can be started: %s",
                             strerror(errno));
    }
    return lock_data(up, error) && baseline_files_recover(up->data, error) &&
           config_keep_accounts(up->config, up->data, error) &&
           make_data(up, up->config->regions, up->config->region_count, error) &&
           make_data(up, up->config->witnesses, up->config->witness_count, error);
}

static void close_data(struct up *up)
{
    if (up->data_is_ours && !paths_remove(up->data))
        fprintf(stderr, "tidemark: the temporary directory %s could not be removed: %s\n", up->data,
                strerror(errno));
    tmp_cleaner_dismiss(&up->tmp_cleaner);
    file_close(&up->lock_fd);
    free(up->data);
}

/* ---- The first screen ---- */

static void announce(struct up *up)
{
    struct first_screen screen = {.cluster = &up->cluster,
                                  .data = up->data,
                                  .data_is_temporary = up->data_is_ours,
                                  .log = up->options.detach ? up->detach.log : NULL,
                                  .load = up->load,
                                  .plans = up->plans};
    control_find_addresses(up->control, screen.door, screen.control);
    up->control->starting = up->cluster.before_ready = false;
    uv_timer_stop(&up->wait_timer);
    up->cluster.restarts.after_crash = up->config->restart_crashed;
    if (up->config->sandbox && up->cluster.instances == NULL && !up->options.json)
        fputs("tidemark: note: without --service, no program runs in the sandbox\n", stderr);
    if (up->options.json)
        first_screen_print_json(&screen);
    else
        first_screen_print(&screen);
    printf("ready\n");
    fflush(stdout);
    notify_ready();
}

/* ---- The life of the cluster ---- */

static void end_if_stopped(struct up *up)
{
    if (up->cluster.stopping && cluster_stopped(&up->cluster) &&
        instances_stopped(up->cluster.instances))
        loop_stop(&up->loop);
}

/* A second call kills the Regions and the service. */
static void stop(struct up *up)
{
    load_cancel(up->load);
    cluster_stop(&up->cluster);
    if (up->control != NULL)
        tables_api_stop(up->control);
    baseline_stop(&up->cluster);
    instances_stop(up->cluster.instances);
    end_if_stopped(up);
}

static void on_stop_timer(uv_timer_t *timer)
{
    struct up *up = timer->data;
    if (!up->cluster.stopping)
        stop(up);
}

/* In the next round, so that the request's answer is sent even if no Region is left to wait for. */
static void stop_soon(void *context)
{
    struct up *up = context;
    uv_timer_start(&up->timer, on_stop_timer, 0, 0);
}

/* PR_SET_PDEATHSIG would not do: it fires when the parent's thread ends, and --detach loses it. */
static void on_parent_timer(uv_timer_t *timer)
{
    struct up *up = timer->data;
    if (!identity_runs(up->parent))
        on_stop_timer(timer);
}

/* False: the caller has not learnt of the cluster, so nobody would stop it. This also catches a
 * parent that ended before we could ask who it is. */
static bool hand_over(struct up *up)
{
    if (ferror(stdout) && (up->options.detach || up->options.with_parent))
        return false;
    return !up->options.detach || detach_release(&up->detach);
}

static void on_service_started(struct cluster_wait *wait, bool reached)
{
    struct up *up = container_of(wait, struct up, service_wait);
    if (up->cluster.stopping)
        return;
    if (!up->control->starting) {
        baseline_finish(&up->cluster, reached ? NULL : instances_failure(up->cluster.instances));
        return;
    }
    if (reached)
        announce(up);
    if (!reached || !hand_over(up))
        stop(up);
}

/* The baseline is from before the service's start, so a reset repeats that start. */
static void start_service(struct up *up)
{
    up->service_wait.done = on_service_started;
    instances_start(up->cluster.instances);
    instances_wait(up->cluster.instances, &up->service_wait);
}

static void on_service_changed(void *context, const char *line)
{
    struct up *up = context;
    if (line != NULL)
        terminal_print_lines(bytes_text(line));
    if (up->control->starting && !up->cluster.stopping &&
        instances_failure(up->cluster.instances)) {
        terminal_keep_refusal(refusal_code(REFUSAL_SERVICE_FAILED).text,
                              instances_failure(up->cluster.instances));
        up->exit_code = EXIT_FAILED;
        stop_soon(up);
    }
    end_if_stopped(up);
}

/* A cluster without a baseline still serves. */
static void on_first_baseline(struct baseline_wait *wait, const char *error)
{
    struct up *up = container_of(wait, struct up, first_baseline);
    if (up->cluster.stopping)
        return;
    if (error != NULL)
        fprintf(stderr, "tidemark: `tidemark reset` will fail: %s\n", error);
    start_service(up);
}

static void warn_of_absent_replicas(const struct cluster *cluster)
{
    json_t *absent cleanup(json_release) = absent_replicas(cluster);
    json_each(replica, absent) {
        struct buf text cleanup(buf_deinit) = {0};
        render_absent(replica, &text);
        fprintf(stderr, "tidemark: %s\n", buf_text(&text));
    }
}

static void on_tables_heard(void *context, const struct positions_result *result)
{
    struct up *up = context;
    if (result == NULL)
        return;
    warn_of_absent_replicas(&up->cluster);
    if (config_allows_reset(up->config))
        baseline_take(&up->cluster, &up->first_baseline);
    else
        on_first_baseline(&up->first_baseline, NULL);
}

static void finish_start(struct up *up)
{
    if (up->first_baseline.done != NULL) /* a Region was started on demand meanwhile */
        return;
    up->first_baseline.done = on_first_baseline;
    up->first_baseline.early = true;
    positions_ask(&up->cluster, on_tables_heard, up);
}

static void on_loaded(void *context, const char *error)
{
    struct up *up = context;
    terminal_print_lines(plans_summarize_notes(up->plans));
    if (error == NULL) {
        finish_start(up);
        return;
    }
    terminal_refuse(REFUSAL_START_FAILED, "%s", error);
    up->exit_code = EXIT_FAILED;
    stop(up);
}

static void on_deployed(void *context, const char *error)
{
    struct up *up = context;
    json_t *left_out cleanup(json_release) = dependencies_list_left_out(up->dependencies);
    char door[ADDRESS_MAX], control[ADDRESS_MAX];
    if (up->cluster.stopping)
        return;
    json_each(sentence, left_out)
        fprintf(stderr, "tidemark: %s\n", json_string_value(sentence));
    if (error != NULL) {
        on_loaded(up, error);
        return;
    }
    control_find_addresses(up->control, door, control);
    up->load = load_start(&up->loop, (struct caller_addresses){door, control, up->cluster.auth.key},
                          up->plans, on_loaded, up);
}

static void load_tables(struct up *up)
{
    up->is_loading = true;
    if (!dependencies_deploy(up->dependencies, on_deployed))
        on_deployed(up, NULL);
}

static void on_emulator_failed(void *context, const char *reason)
{
    struct up *up = context;
    if (up->control->starting && !up->cluster.stopping)
        on_loaded(up, reason);
    else
        fprintf(stderr, "tidemark: %s\n", reason);
}

static void on_changed(void *context, struct region_process *region, const char *line)
{
    struct up *up = context;
    if (line != NULL)
        fprintf(stderr, "tidemark: %s\n", line);
    if (up->cluster.stopping) {
        end_if_stopped(up);
        return;
    }
    baseline_notice_change(&up->cluster);
    if (!up->control->starting || region->restarting)
        return;
    if (region->store.owned)
        fprintf(stderr,
                "tidemark: region %s can't start: %s. That process is alive: stop it, or give "
                "this cluster another --store-name\n",
                region->name, region->store.trouble);
    if (region->store.owned || region->state == REGION_DEAD) { /* then its own log has said why */
        terminal_keep_refusal(refusal_code(REFUSAL_START_FAILED).text,
                              text_phrase("region %s can't start", region->name).text);
        up->exit_code = EXIT_FAILED;
        stop(up);
        return;
    }
    cluster_each(other, &up->cluster)
        if (other->state != REGION_RUNNING && !region_is_forgotten(other))
            return;
    if (plans_are_empty(up->plans))
        finish_start(up);
    else if (!up->is_loading) /* else the load has started this Region */
        load_tables(up);
}

static void on_wait_timer(uv_timer_t *timer)
{
    struct up *up = container_of(timer, struct up, wait_timer);
    cluster_each(region, &up->cluster)
        region_store_tell_wait(region);
    if (up->options.detach)
        detach_copy_log(&up->detach);
}

static void on_signal(void *context, int signal)
{
    struct up *up = context;
    if (signal == SIGINT && !up->options.json && !up->cluster.stopping)
        printf("\nstopping; Ctrl-C again ends the regions at once\n");
    fflush(stdout);
    stop(up);
}

/* ---- Resets ---- */

/* A new recorder follows each reset, so none takes it for a fault or a loss. */
static void on_reset_began(void *context)
{
    struct up *up = context;
    recorder_close(steal(&up->recorder));
    instances_reset(up->cluster.instances);
    diff_api_stop(up->control);
    tables_api_stop(up->control);
    door_suspend(up->door);
}

static void on_restored(void *context)
{
    struct up *up = context;
    up->control->resets++;
    up->recorder = recorder_open(up->control, up->door);
}

static void on_reset_ended(void *context)
{
    struct up *up = context;
    if (!up->cluster.stopping)
        start_service(up);
    door_resume(up->door);
    control_serve_backlog(up->control);
}

static void on_reset_broken(void *context)
{
    struct up *up = context;
    up->exit_code = EXIT_FAILED;
    stop(up);
}

/* ---- The start ---- */

static bool keep_journal(struct up *up, struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/" JOURNAL_DIRECTORY, up->data);
    const struct journal_config ring = {path, up->config->journal_bytes, .ring = true};
    return ring.bytes_max == 0 || door_keep_journal(up->door, &ring, error);
}

static bool open_service(struct up *up, struct buf *error)
{
    char door[ADDRESS_MAX], control[ADDRESS_MAX];
    control_find_addresses(up->control, door, control);
    const struct exec_cluster programs = {door, control, .ca_file = up->cluster.tls.ca_file,
                                          .sandbox = sandbox_entry(up->cluster.sandbox),
                                          .tls = up->config->tls != NULL};
    const struct instances_config service = {
        &up->cluster,       &programs, up->data,
        on_service_changed, up,        sandbox_instance_networks(up->cluster.sandbox)};
    const struct dependencies_config dependencies = {
        &up->cluster,       up->door,     up->data, up->plans->emulated.are_any,
        on_emulator_failed, .context = up};
    return deployment_check(up->config, NULL, error) && instances_open(&service, error) &&
           function_hosts_open(&service, error) &&
           sandbox_forward_balancer(up->cluster.sandbox, error) &&
           dependencies_open(&dependencies, error, &up->dependencies);
}

static bool start(struct up *up, struct buf *error)
{
    char *programs cleanup(text_release) = paths_programs();
    if (!cluster_init(&up->cluster, &up->loop, up->config, programs, up->data, on_changed, up,
                      error))
        return false;
    struct address address = up->cluster.regions[0].address;
    char door[ADDRESS_MAX];
    address.port = up->config->port;
    address_print(&address, door);
    up->door = door_open(&up->cluster, door, error);
    if (up->door == NULL || !keep_journal(up, error))
        return false;
    up->control = control_open(&up->cluster, up->config->control, error);
    if (up->control == NULL)
        return false;
    up->control->allowed_hosts = up->config->allowed_hosts;
    up->control->starting = up->cluster.before_ready = true;
    up->control->door_port = door_port(up->door);
    up->control->stop = stop_soon;
    up->control->stop_context = up;
    up->recorder = recorder_open(up->control, up->door);
    up->explore = explore_api_open(up->control, up->door);
    baseline_open(&up->cluster, &(struct baseline_events){on_reset_began, on_restored,
                                                          on_reset_ended, on_reset_broken, up});
    return sandbox_open(&up->cluster, up->door, &up->control->address, error) &&
           aws_open(&up->cluster, up->door, aws_services, error) && open_service(up, error) &&
           cluster_start(&up->cluster, error);
}

static void serve(struct up *up, struct buf *error)
{
    loop_init(&up->loop);
    signals_init(&up->signals, &up->loop, on_signal, up);
    uv_timer_init(&up->loop.uv, &up->timer);
    up->timer.data = up;
    uv_timer_init(&up->loop.uv, &up->wait_timer);
    uv_timer_start(&up->wait_timer, on_wait_timer, WAIT_TOLD_FIRST_MS, WAIT_TOLD_AGAIN_MS);
    if (up->options.with_parent)
        uv_timer_start(&up->timer, on_parent_timer, PARENT_POLL_MS, PARENT_POLL_MS);
    if (!start(up, error)) {
        fail(up, error);
        cluster_stop(&up->cluster);
    }
    if (!up->cluster.stopping || !cluster_stopped(&up->cluster))
        loop_run(&up->loop);
    load_free(up->load);
    dependencies_close(up->dependencies);
    instances_close(up->cluster.instances);
    if (up->explore != NULL)
        explore_api_close(up->explore);
    if (up->recorder != NULL)
        recorder_close(up->recorder);
    baseline_close(&up->cluster);
    aws_close(&up->cluster);
    sandbox_close(up->cluster.sandbox);
    if (up->door != NULL)
        door_close(up->door);
    cluster_deinit(&up->cluster);
    if (up->control != NULL)
        control_close(up->control);
    uv_close((uv_handle_t *)&up->timer, NULL);
    uv_close((uv_handle_t *)&up->wait_timer, NULL);
    signals_close(&up->signals);
    loop_deinit(&up->loop);
}

/* Returns the exit code. Prints the first screen, or that as a line of JSON, and `ready`. */
static int run_cluster(const struct config *config, struct up_options options)
{
    struct table_plans plans cleanup(plans_deinit);
    plans_init(&plans, config->regions[0], &config->accounts);
    struct up up = {.config = config, .options = options, .plans = &plans, .lock_fd = -1};
    struct buf error cleanup(buf_deinit) = {0};
    if (options.with_parent && !identity_find_parent(&up.parent)) {
        buf_printf(&error, "--with-parent: the process that started this one has ended, or is "
                           "outside this container");
        return fail(&up, &error);
    }
    if (!sources_read(&config->sources, &plans, &error))
        return terminal_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error));
    if (options.detach && !detach_fork(&up.detach, &up.exit_code))
        return up.exit_code;
    /* The first screen leaves in one write, so a reader may leave after its first line. */
    setvbuf(stdout, NULL, _IOFBF, 0);
    process_raise_descriptor_limit();
    if (open_data(&up, &error) && (!options.detach || detach_open_log(&up.detach, up.data, &error)))
        serve(&up, &error);
    else
        fail(&up, &error);
    if (options.detach)
        detach_deinit(&up.detach);
    close_data(&up);
    return up.exit_code;
}

int up_command(struct invocation *invocation)
{
    struct config config cleanup(config_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    config_init(&config);
    if (invocation->words.count > 1)
        return terminal_refuse(
            REFUSAL_BAD_USAGE,
            "up takes options only, but got '%s'. `tidemark help up` lists them.",
            invocation->words.at[1]);
    config.sources.piped = json_object(); /* --routing template reads the files first */
    bool configured = cluster_options_read(invocation, &config, &error);
    /* Leave the JSON out for the helpers, because they show standard error to a person. */
    terminal_set_json(invocation->json && !invocation->with_parent);
    if (!configured)
        return terminal_refuse(REFUSAL_BAD_SETTING, "%s", buf_text(&error));
    return run_cluster(&config, (struct up_options){invocation->json, invocation->detach,
                                                    invocation->with_parent});
}
