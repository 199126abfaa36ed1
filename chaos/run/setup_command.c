/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the user's set-up command, between the making of the tables and the start of the service.
 * The front door marks its requests as the table loader's, so that no report judges them, and
 * the Regions replicate its writes without lag or throttling. */

#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/program_output.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/cluster/region_call.h"
#include "chaos/run/run_internal.h"
#include "conflict/base/alloc.h"

enum { REPLICATION_MS_MAX = 60000, ANSWER_MS_MAX = 10000 };

static char *new_log_path(const struct run *run)
{
    return text_new("%s/" RUN_SETUP_LOG_NAME, run->output.directory);
}

void setup_command_remove_log(const struct run *run)
{
    char *path cleanup(text_release) = new_log_path(run);
    if (run->scenario->setup != NULL)
        unlink(path);
}

static void fail(struct run *run, const char *reason)
{
    run->setup.state = STEP_FAILED;
    run_fail(run, "your set-up %s", reason);
}

static void on_told(void *context, const struct http_answer *answer)
{
    struct run *run = context;
    if (run->stage != STAGE_PREPARE)
        return;
    if (answer->status != 200)
        run_fail(run, "a Region did not respond before or after your set-up");
    else if (--run->setup_calls.count == 0)
        run->setup_calls.done(run);
}

/* Tells the front door and the Regions whether the set-up runs, and then calls `done`. */
static void set_in_setup(struct run *run, bool in_setup, void (*done)(struct run *run))
{
    const struct region_call call = {in_setup ? "/tidemark/setup-begin" : "/tidemark/setup-end",
                                     ANSWER_MS_MAX, .put = true};
    door_set_loading(run->door, in_setup);
    run->setup_calls = (struct setup_calls){run->scenario->cluster.data_count, done};
    for (uint8_t i = 0; i < run->scenario->cluster.data_count; i++)
        region_call_send(&run->cluster.regions[i], call, on_told, run);
}

static void start_command(struct run *run)
{
    char *path cleanup(text_release) = new_log_path(run);
    run->setup.since_ns = run->loop.mono_ns;
    run->setup.alive = workload_start_command(run->workload, run->scenario->setup, path, NULL,
                                              &run->setup.supervisor);
    if (!run->setup.alive)
        fail(run, "could not be started");
}

void setup_command_begin(struct run *run)
{
    progress_stage(run, "running your set-up");
    set_in_setup(run, true, start_command);
}

static void on_replicated(void *context, const struct positions_result *result)
{
    struct run *run = context;
    if (result == NULL || run->stage != STAGE_PREPARE)
        return;
    if (result->gap.closed)
        set_in_setup(run, false, service_follow_setup);
    else
        run_fail(run, "the writes of your set-up did not replicate within %d s",
                 REPLICATION_MS_MAX / 1000);
}

void setup_command_tick(struct run *run)
{
    struct step *command = &run->setup;
    uint64_t timeout_ns = run->scenario->setup_timeout_ns;
    int code;
    if (!command->alive)
        return;
    if (program_supervisor_reap(&command->supervisor, WNOHANG, &code)) {
        command->alive = false;
        if (code != 0)
            fail(run, text_phrase("ended with exit code %d", code).text);
        else
            positions_wait_all(&run->cluster, REPLICATION_MS_MAX, on_replicated, run);
    } else if (run->loop.mono_ns - command->since_ns >= timeout_ns) {
        step_deinit(command);
        command->alive = false;
        fail(run, text_phrase("did not end within %g s, and was killed; %s gives it more time",
                              (double)timeout_ns / 1e9,
                              run->options->of_options ? "--setup-timeout" : "`setup_timeout`")
                      .text);
    }
}

void setup_command_print_failure(const struct run *run)
{
    struct buf tail cleanup(buf_deinit) = {0};
    if (run->setup.state != STEP_FAILED)
        return;
    char *path cleanup(text_release) = new_log_path(run);
    program_output_tail(path, 0, &tail);
    fflush(stdout);
    fprintf(stderr, "the end of %s:\n%s", path, buf_text(&tail));
}
