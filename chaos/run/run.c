/* SPDX-License-Identifier: Apache-2.0 */
/* A run's beginning and end. The cluster is one like that of `tidemark up`, on ports that were
 * free, with its front door and control API open, so that whoever watches can look into it with the
 * usual commands meanwhile. */

#include "chaos/run/run.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "chaos/aws/all/all.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/os/process.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/config/config_scenario.h"
#include "chaos/control/render/render_notes.h"
#include "chaos/front_door/door_degrade.h"
#include "chaos/report/report.h"
#include "chaos/run/output_guard.h"
#include "chaos/run/run_internal.h"
#include "chaos/run/secrets.h"
#include "chaos/sandbox/sandbox.h"
#include "chaos/scenario/random.h"
#include "chaos/tables/load.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { SPACE_TICKS = 10 };

/* ---- Going wrong ---- */

void run_fail(struct run *run, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text cleanup(text_release) = text_new_list(format, arguments);
    va_end(arguments);
    evidence_fail(&run->evidence, run->loop.mono_ns, text);
    run->failed = true;
    if (run->stage == STAGE_PHASES)
        timeline_wake(run);
    else if (run->stage != STAGE_DRAIN && run->stage != STAGE_END)
        stage_enter(run, STAGE_END);
}

void run_abort(struct run *run, const char *reason)
{
    evidence_fail(&run->evidence, run->loop.mono_ns, reason);
    timeline_wake(run);
}

void run_note(struct run *run, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text cleanup(text_release) = text_new_list(format, arguments);
    va_end(arguments);
    evidence_event(&run->evidence, run->loop.mono_ns, SCENARIO_REGION_NONE, "note", "%s", text);
}

void run_end_loop(struct run *run)
{
    if (run->cluster.stopping && cluster_stopped(&run->cluster) && recount_is_over(run->recount))
        loop_stop(&run->loop);
}

static void on_signal(void *context, int number)
{
    struct run *run = context;
    run->spoilt = true;
    if (run->failed || run->engine.failed) { /* the second: at once */
        if (run->stage != STAGE_END)
            stage_enter(run, STAGE_END);
        if (run->entered)
            cluster_stop(&run->cluster); /* they are stopping already, so this kills them */
        else
            stage_tick(run); /* closes the evidence now: the loop may end before its next tick */
        return;
    }
    progress_stage(run, "stopping after all faults are healed; press Ctrl-C again to stop at once");
    run_fail(run, "interrupted by SIG%s", sigabbrev_np(number));
}

/* A Region may end by itself only when its disk was tampered with. */
static bool may_end(const struct run *run, uint32_t index)
{
    for (uint32_t i = 0; i < run->evidence.fault_count; i++) {
        const struct evidence_fault *fault = &run->evidence.faults[i];
        if (scenario_verb_target(fault->verb) == TARGET_DISK && fault->regions >> index & 1)
            return true;
    }
    return false;
}

static void on_changed(void *context, struct region_process *region, const char *line)
{
    struct run *run = context;
    uint8_t region_index = (uint8_t)region->index;
    uint64_t now_ns = run->loop.mono_ns;
    if (run->cluster.stopping) {
        run_end_loop(run);
        return;
    }
    if (run->stage == STAGE_CHECK) {
        if (region->state != REGION_RUNNING)
            run_fail(run, "%s stopped during your check", region->name);
        return;
    }
    if (run->stage == STAGE_START) {
        bool all = true;
        for (uint32_t i = 0; i < run->cluster.region_count; i++)
            all = all && run->cluster.regions[i].state == REGION_RUNNING;
        if (region->state == REGION_DEAD && !region->restarting)
            run_fail(run, "%s could not be started; its log says why: %s/log", region->name,
                     run->output.directory);
        else if (all)
            stage_enter(run, STAGE_PREPARE);
        return;
    }
    if (region->state == REGION_DEAD && line != NULL && region->restarting) {
        evidence_event(&run->evidence, now_ns, region_index, "down",
                       "it has no server for its store, and starts again");
        if (!stores_loss_is_explained(run, region_index))
            run_fail(run,
                     "%s lost its PostgreSQL server, which no fault explains; its log is %s/log",
                     region->name, run->output.directory);
    } else if (region->state == REGION_DEAD) {
        evidence_event(&run->evidence, now_ns, region_index, "down", "%s",
                       line == NULL ? "its process has ended" : "its process ended by itself");
        if (region->restarts.exit_code == 1 && region->store.url != NULL)
            run_fail(run,
                     "%s refuses its store, which may lack acknowledged writes; its log is %s/log",
                     region->name, run->output.directory);
        else if (line != NULL && !may_end(run, region->index))
            run_fail(run, "%s ended by itself, which no fault explains; its log is %s/log",
                     region->name, run->output.directory);
    } else if (region->state == REGION_RUNNING) {
        if (run->inject != NULL)
            inject_serves(run->inject, region_index);
        evidence_event(&run->evidence, now_ns, region_index, "up", "it serves");
    } else if (region->state == REGION_PAUSED) {
        evidence_event(&run->evidence, now_ns, region_index, "paused", "its process is stopped");
    }
}

/* ---- Beginning ---- */

static void configure_lag(const struct scenario_cluster *from, struct config *to)
{
    to->links = xcalloc((size_t)from->region_count * from->region_count, sizeof(*to->links));
    for (uint8_t i = 0; i < from->region_count; i++)
        for (uint8_t j = 0; j < from->region_count; j++)
            if (from->link[i][j].lag_ns > 0 || from->link[i][j].has_lag)
                to->links[to->link_count++] =
                    (struct link_config){from->region[i].id, from->region[j].id,
                                         .lag_ms = from->link[i][j].lag_ns / 1000000,
                                         .has_lag = from->link[i][j].has_lag};
}

/* The links are given their shapes by inject. */
static bool configure(struct run *run, struct buf *error)
{
    const struct scenario_cluster *from = &run->scenario->cluster;
    struct config *to = &run->config;
    config_init(to);
    to->region_count = to->witness_count = 0;
    for (uint8_t i = 0; i < from->region_count; i++) {
        if (i < from->data_count)
            to->regions[to->region_count++] = from->region[i].id;
        else
            to->witnesses[to->witness_count++] = from->region[i].id;
    }
    configure_lag(from, to);
    to->only_regions = to->of_run = true;
    to->auto_scaling = from->auto_scaling != 0;
    to->sandbox = from->sandbox;
    to->peer_tls = from->peer_tls;
    to->pass_credentials = from->pass_credentials;
    for (uint8_t i = 0; from->dax && i < from->data_count; i++)
        to->dax[from->region[i].id].place = i + 1;
    to->transitions_speed = from->transitions_speed;
    to->log_level = "info";
    to->seed = run->options->seed;
    if (run->scenario->homes != NULL)
        to->homes = json_loads(run->scenario->homes, 0, NULL);
    to->copies = scenario_has_copies(from);
    to->durability = from->durability == SCENARIO_FSYNC && !run->options->only_loads
                         ? DURABILITY_FSYNC
                         : DURABILITY_OS;
    to->capacity = scenario_capacity_name(from->capacity);
    to->clock = from->clock == SCENARIO_HYBRID ? CLOCK_HYBRID : CLOCK_WALL;
    return config_set(to, "port", "0", error) && config_set(to, "control", "127.0.0.1:0", error) &&
           (from->auth == NULL || config_set(to, "auth", from->auth, error)) &&
           (from->account == NULL || config_set(to, "account", from->account, error)) &&
           config_check(to, error) && config_load_users(to, error) &&
           service_configure(run, error) && requests_load(run, error);
}

static bool open_cluster(struct run *run, struct buf *error)
{
    char *programs cleanup(text_release) = paths_programs();
    if (!cluster_init(&run->cluster, &run->loop, &run->config, programs, run->output.data,
                      on_changed, run, error))
        return false;
    run->cluster.mask = run->mask;
    run->homes_set_ms = run->cluster.outages.stamp_ms;
    char *path cleanup(text_release) = text_new("%s/log", run->output.directory);
    run->cluster.log_fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644);
    if (run->cluster.log_fd < 0)
        return text_fail(error, "%s can't be written: %s", path, strerror(errno));
    cluster_each(region, &run->cluster)
        if (!output_make_data(&run->output, region->name, run->options->loaded, error))
            return false;
    struct address address = run->cluster.regions[0].address;
    address.port = 0;
    address_print(&address, run->door_address);
    run->door = door_open(&run->cluster, run->door_address, error);
    if (run->door == NULL || !program_keep_journal(run, error) ||
        !operations_file_create(run, error))
        return false;
    address.port = door_port(run->door);
    address_print(&address, run->door_address);
    run->control = control_open(&run->cluster, run->config.control, error);
    if (run->control == NULL)
        return false;
    run->control->door_port = address.port;
    address_print(&run->control->address, run->control_address);
    return sandbox_open(&run->cluster, run->door, &run->control->address, error) &&
           aws_open(&run->cluster, run->door, aws_services, error) && service_open(run, error);
}

static void on_event(void *context, const struct cluster_event *event)
{
    struct run *run = context;
    commands_hear(run->inject, event);
    if (strcmp(event->kind, "move") == 0)
        evidence_event(&run->evidence, event->at_ns, SCENARIO_REGION_NONE, event->kind, "%s",
                       event->text);
}

void run_end_faults(struct run *run)
{
    run->inject = NULL;
    fault_api_close(steal(&run->fault_api));
}

static bool needs_door(void *context, uint8_t region_index)
{
    const struct run *run = context;
    return door_degrades(run->door, &run->cluster.regions[region_index]);
}

static void open_parts(struct run *run)
{
    for (uint32_t i = 0; i < run->cluster.region_count; i++)
        run->addresses[i] = run->cluster.regions[i].dial;
    run->endpoints = cluster_list_endpoints(&run->cluster, NULL);
    const struct workload_config workload = {.loop = &run->loop,
                                             .scenario = run->scenario,
                                             .addresses = run->addresses,
                                             .door = run->door_address,
                                             .control = run->control_address,
                                             .endpoints = run->endpoints,
                                             .data = run->cluster.data,
                                             .service = instances_url(run->cluster.instances),
                                             .sandbox = sandbox_entry(run->cluster.sandbox),
                                             .cluster_key = cluster_auth_key(&run->cluster.auth),
                                             .output = run->program_log,
                                             .operations = run->operations.path,
                                             .mask = run->mask,
                                             .history = &run->evidence.history,
                                             .needs_door = needs_door,
                                             .context = run,
                                             .seed = run->options->seed};
    run->watch = watch_new(&run->cluster, &run->evidence);
    watch_history(run->watch)->storeless = UINT64_MAX; /* a run begins without data */
    const struct inject_config inject = {.loop = &run->loop,
                                         .cluster = &run->cluster,
                                         .stores = run->stores,
                                         .scenario = run->scenario,
                                         .door = run->door,
                                         .evidence = &run->evidence,
                                         .undo = run->output.undo,
                                         .seed = run->options->seed};
    run->workload = workload_new(&workload);
    run->control->of_run = true;
    run->fault_api = fault_api_open(run->control, run->watch, inject);
    run->inject = run->control->faults.inject;
    run->cluster.events.listener = on_event;
    run->cluster.events.context = run;
}

/* Regions then fail at what they would not fail at, so what was seen proves nothing. */
static void check_space(struct run *run)
{
    uint64_t space = file_free_bytes(run->output.directory);
    if (space >= OUTPUT_BYTES_FULL)
        return;
    run->spoilt = true;
    run_fail(run, "the disk under %s is full: what the Regions could not write proves nothing",
             run->output.directory);
}

static void on_tick(uv_timer_t *timer)
{
    struct run *run = timer->data;
    loop_refresh_time(&run->loop);
    if (run->stage > STAGE_START && run->stage < STAGE_CHECK)
        watch_tick(run->watch, run->loop.mono_ns);
    if (run->space_ticks++ % SPACE_TICKS == 0 && !run->failed)
        check_space(run);
    commands_look_at_keys(run->inject, run->ticked_ns);
    incident_log_check_timer(&run->cluster, run->ticked_ns);
    run->ticked_ns = run->loop.mono_ns;
    operations_file_look_for_ids(run);
    step_tick(run);
    stage_tick(run);
    console_feed_tick(run);
    progress_tick(run);
}

/* ---- The end ---- */

static void close_log(const struct run *run)
{
    if (lseek(run->cluster.log_fd, 0, SEEK_END) == 0 && run->evidence.harness != NULL)
        dprintf(run->cluster.log_fd, "tidemark: no Region has logged a line: %s\n",
                run->evidence.harness);
    close(run->cluster.log_fd);
}

static void close_all(struct run *run)
{
    ledger_free(run->ledger);
    listing_end(run);
    recount_free(run->recount);
    home_poll_end(&run->homes);
    region_call_cancel(&run->aging);
    live_report_close(run->feed.report);
    watch_free(run->watch);
    run_end_faults(run);
    load_free(run->table_load);
    dependencies_copy_needs(run->dependencies, &run->evidence);
    dependencies_report(run->dependencies, &run->evidence, run->ticked_ns);
    dependencies_close(run->dependencies);
    instances_close(run->cluster.instances);
    aws_close(&run->cluster);
    if (run->door != NULL && door_handshake_failure(run->door) != NULL)
        evidence_event(&run->evidence, run->ticked_ns, SCENARIO_REGION_NONE,
                       EVIDENCE_HANDSHAKE_FAILED, "%s", door_handshake_failure(run->door));
    sandbox_report(run->cluster.sandbox, &run->evidence, run->ticked_ns);
    sandbox_close(run->cluster.sandbox);
    if (run->workload != NULL)
        workload_free(run->workload);
    step_deinit(&run->step);
    step_deinit(&run->setup);
    step_deinit(&run->user_check);
    uv_close((uv_handle_t *)&run->deadline, NULL);
    signals_close(&run->signals);
    uv_close((uv_handle_t *)&run->tick, NULL);
    if (run->control != NULL)
        control_close(run->control);
    if (run->door != NULL)
        door_close(run->door);
    json_decref(run->endpoints);
    stores_end(run);
    cluster_deinit(&run->cluster);
    loop_deinit(&run->loop);
    if (run->cluster.log_fd > 0)
        close_log(run);
    signals_hold();
}

/* Where a report could be written, the verdict is in it. Else it is said here and nowhere else. */
static void print_verdict(struct run *run, const struct buf *error)
{
    struct outcome *outcome = &run->outcome;
    bool written = error->len == 0;
    progress_clear(run);
    if (written && run->options->take_outcome != NULL && !run->spoilt) {
        run->options->take_outcome(run->options->context, outcome);
        if (outcome->exit == OUTCOME_PASS)
            return; /* its files may not stay */
    } else if (written) {
        render_print_outcome(outcome, run->scenario->name, false);
        report_print_paths(outcome, run->output.directory);
    } else {
        printf("%s: harness error: the report could not be written, so this is all there is of it "
               "(%s)\n",
               run->scenario->name, outcome->verdict);
        terminal_print_lines(buf_view(error));
        outcome->exit = OUTCOME_HARNESS;
    }
    setup_command_print_failure(run);
    step_print_failure(run);
    user_check_print_log(run);
    program_conclude(run);
    fflush(stdout);
}

/* Even a run that failed is judged by what there is. Files that cannot be written add to `error`,
 * which print_verdict turns into a harness error. */
static void conclude(struct run *run)
{
    struct buf error cleanup(buf_deinit) = {0};
    progress_stage(run, "judging");
    /* Give large arrays back when they are freed. glibc would keep those of up to 32 MiB. */
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
    run->spoilt |= file_free_bytes(run->output.directory) < OUTPUT_BYTES_FULL;
    if (run->journal != NULL && !run->evidence.has_journal) /* a check needs it earlier */
        (void)report_journal_save(&run->evidence, run->journal, run->output.directory, &error);
    if (run->evidence.ended_ns == 0)
        run->evidence.ended_ns = uv_hrtime();
    operations_file_conclude(run);
    if (!run->options->keep_data)
        output_drop_data(&run->output);
    outcome_judge(&run->evidence, uv_hrtime, &run->outcome);
    report_summarize(&run->outcome);
    (void)report_write(&run->outcome, run->output.directory, &error);
    print_verdict(run, &error);
    if (run->options->observe != NULL)
        run->options->observe(run->options->context, &run->outcome);
    struct buf markdown cleanup(buf_deinit) = {0};
    report_markdown(&run->outcome, &markdown);
    if (!publish_markdown(&run->options->publish, buf_view(&markdown)))
        run->outcome.exit = OUTCOME_HARNESS;
}

bool run_start_cluster(struct run *run, struct buf *error)
{
    progress_stage(run, "starting the Regions");
    return cluster_start(&run->cluster, error);
}

static bool begin(struct run *run, struct buf *error)
{
    if (!open_cluster(run, error) || !stores_begin(run, error))
        return false;
    open_parts(run);
    console_feed_init(run);
    run->stage_ns = run->loop.mono_ns;
    uv_timer_start(&run->tick, on_tick, RUN_TICK_MS, RUN_TICK_MS);
    return run->stores != NULL || run_start_cluster(run, error);
}

/* Warns if the phases outlast budgets.wall. It does not refuse, because a user may mean to stop the
 * run by hand. The last phase of a program does not count, as it ends when the program does. */
static void warn_of_budget(const struct run *run)
{
    const struct scenario *scenario = run->scenario;
    uint64_t length_ns = 0;
    for (uint32_t i = 0; i + run_has_program(run) < scenario->phase_count; i++)
        length_ns += scenario->phases[i].for_ns;
    if (length_ns > scenario->budgets.wall_ns)
        fprintf(stderr,
                "tidemark: note: the phases take %s, but the run fails after %s: raise "
                "`budgets.wall`\n",
                text_duration(length_ns).text, text_duration(scenario->budgets.wall_ns).text);
}

static void live(struct run *run)
{
    struct buf error cleanup(buf_deinit) = {0};
    loop_init(&run->loop);
    signals_init(&run->signals, &run->loop, on_signal, run);
    check(uv_timer_init(&run->loop.uv, &run->tick) == 0);
    check(uv_timer_init(&run->loop.uv, &run->deadline) == 0);
    run->tick.data = run->deadline.data = run;
    if (!begin(run, &error)) {
        evidence_fail(&run->evidence, run->loop.mono_ns, buf_text(&error));
        evidence_event(&run->evidence, run->loop.mono_ns, SCENARIO_REGION_NONE,
                       EVIDENCE_NOT_STARTED, "the cluster was not started");
        run->stage = STAGE_END;
        run->entered = run->failed = true;
        cluster_stop(&run->cluster);
    }
    if (!run->cluster.stopping || !cluster_stopped(&run->cluster))
        loop_run(&run->loop);
    close_all(run);
}

enum outcome_exit run_scenario(const struct run_options *options)
{
    struct run *run = xcalloc(1, sizeof(*run));
    struct buf error cleanup(buf_deinit) = {0};
    enum outcome_exit exit_code = OUTCOME_HARNESS;
    process_raise_descriptor_limit();
    random_expand(options->scenario, options->seed);
    run->options = options;
    run->scenario = options->scenario;
    evidence_init(&run->evidence, options->scenario);
    run->evidence.seed = options->seed;
    run->evidence.scenario_file = options->file;
    run->evidence.title = options->publish.title;
    run->evidence.no_values = options->publish.no_values;
    run->evidence.notes_crashes = run_has_program(run);
    run->evidence.of_options = options->of_options;
    run->evidence.scenario_text =
        config_without_values(options->text, options->file, &run->evidence.arena);
    plans_init(&run->plans, run->scenario->cluster.region[0].id, &run->scenario->cluster.accounts);
    progress_init(&run->progress, options->quiet);
    if (run->scenario->workload.exec != NULL)
        run->program_log = text_new("%s/exec.log", options->directory);
    if (!configure(run, &error) || !output_open(&run->output, options->home, options->directory,
                                                OUTPUT_RUN, run->evidence.scenario_text, &error)) {
        terminal_print_lines(buf_view(&error));
    } else {
        run->mask =
            secrets_mask_new(run->scenario->variables, &run->scenario->workload, &run->plans);
        warn_of_budget(run);
        step_remove_logs(run);
        setup_command_remove_log(run);
        user_check_remove_log(run);
        live(run);
        if (options->only_loads)
            run->outcome.exit = run->failed ? OUTCOME_HARNESS : OUTCOME_PASS;
        else
            conclude(run);
        exit_code = run->outcome.exit;
    }
    output_close(&run->output, options->keep_data);
    signals_release();
    operations_file_deinit(&run->operations);
    journey_log_deinit(&run->journeys);
    request_list_deinit(&run->requests);
    mask_free(run->mask);
    mask_free(run->wider_mask);
    free(run->program_log);
    free(run->journal);
    plans_deinit(&run->plans);
    config_deinit(&run->config);
    outcome_deinit(&run->outcome);
    evidence_deinit(&run->evidence);
    free(run);
    return exit_code;
}
