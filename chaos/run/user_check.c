/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the user's check of the data, while the healed cluster still serves. The evidence is closed
 * first, so the check's requests are not judged, and it can be given the missing writes. */

#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/program_output.h"
#include "chaos/base/text/text.h"
#include "chaos/history/journal/writer.h"
#include "chaos/report/report.h"
#include "chaos/run/run_internal.h"
#include "conflict/base/alloc.h"

static char *new_log_path(const struct run *run)
{
    return text_new("%s/" RUN_CHECK_LOG_NAME, run->output.directory);
}

void user_check_remove_log(const struct run *run)
{
    char *path cleanup(text_release) = new_log_path(run);
    if (run->scenario->user_check != NULL)
        unlink(path);
}

bool user_check_is_due(const struct run *run)
{
    return run->scenario->user_check != NULL && run->evidence.harness == NULL &&
           run->evidence.converged_ns != 0;
}

static void record_unanswered(void *writer, const struct journal_row *row)
{
    journal_write_row(writer, row, BYTES_NONE);
}

void user_check_begin(struct run *run)
{
    progress_stage(run, "running your check");
    live_report_close(steal(&run->feed.report));
    door_visit_under_way(run->door, uv_hrtime(), record_unanswered, door_journal(run->door));
    run->journal_mark = journal_seal(door_journal(run->door));
}

static bool write_lost(struct run *run, struct buf *error)
{
    struct outcome outcome cleanup(outcome_deinit) = {0};
    if (!report_journal_save(&run->evidence, run->journal, run->output.directory, error))
        return false;
    outcome_judge(&run->evidence, NULL, &outcome);
    return report_write_lost(&outcome, run->output.directory, error);
}

/* Goes on to the end. `failure` is NULL if the check has a result. */
static void finish(struct run *run, const char *failure)
{
    run->user_check.alive = false;
    run->evidence.user_check.ended = failure == NULL;
    if (failure != NULL)
        run_fail(run, "your check %s", failure);
    else
        stage_enter(run, STAGE_END);
}

static void start(struct run *run)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (!write_lost(run, &error)) {
        run_fail(run, "%.*s", (int)strcspn(buf_text(&error), "\n"), buf_text(&error));
        return;
    }
    char *path cleanup(text_release) = new_log_path(run);
    char *relative cleanup(text_release) = text_new("%s/" REPORT_LOST_NAME, run->output.directory);
    char *lost cleanup(text_release) = realpath(relative, NULL);
    struct text_list variables cleanup(text_list_deinit) = {0};
    if (lost != NULL)
        text_list_add(&variables, "TIDEMARK_LOST=%s", lost);
    loop_update_time(&run->loop); /* judging may have taken long */
    run->user_check.since_ns = run->loop.mono_ns;
    run->user_check.alive = workload_start_command(run->workload, run->scenario->user_check, path,
                                                   &variables, &run->user_check.supervisor);
    if (!run->user_check.alive)
        finish(run, "could not be started");
}

void user_check_tick(struct run *run)
{
    struct step *command = &run->user_check;
    uint64_t timeout_ns = run->scenario->check_timeout_ns;
    int *code = &run->evidence.user_check.exit_code;
    if (!command->alive) {
        if (journal_has_written(door_journal(run->door), run->journal_mark) != JOURNAL_WRITING)
            start(run);
    } else if (program_supervisor_reap(&command->supervisor, WNOHANG, code)) {
        finish(run, *code == EXIT_NOT_STARTED || *code == EXIT_NOT_A_PROGRAM
                        ? "could not be started"
                        : NULL);
    } else if (run->loop.mono_ns - command->since_ns >= timeout_ns) {
        step_deinit(command);
        finish(run, text_phrase("did not end within %g s, and was killed; %s gives it more time",
                                (double)timeout_ns / 1e9,
                                run->options->of_options ? "--check-timeout" : "`check_timeout`")
                        .text);
    }
}

void user_check_print_log(const struct run *run)
{
    struct buf tail cleanup(buf_deinit) = {0};
    struct stat status;
    char *path cleanup(text_release) = new_log_path(run);
    if (run->user_check.since_ns == 0 || stat(path, &status) != 0 || status.st_size == 0)
        return;
    program_output_tail(path, 0, &tail);
    printf("the end of %s:\n%s", path, buf_text(&tail));
}
