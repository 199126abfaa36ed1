/* SPDX-License-Identifier: Apache-2.0 */
/* The clusters share one temporary directory. If we are killed, the kernel kills the clusters, the
 * keepers kill the programs, and a cleaner removes that directory. */

#include "chaos/run/explore/jobs.h"

#include <errno.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/os/signals.h"
#include "chaos/base/os/tmp_cleaner.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/explore/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { TICK_MS = 100 };
#define ERASE_LINE "\r\033[K"

struct jobs {
    const struct job_plan *plan;
    struct job *at;
    struct loop loop;
    struct signals signals;
    uv_timer_t timer;
    bool shows_progress;
    uint64_t began_ms;
};

/* ---- While they run ---- */

/* The cursor goes back to the line's beginning, so that a message takes the line's place. */
static void show_progress(const char *text)
{
    const struct phrase line = text_phrase(ERASE_LINE "%s\r", text);
    (void)file_write_all(STDERR_FILENO, line.text, strlen(line.text));
}

static uint64_t sum_progress(const struct jobs *jobs, const char *member)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < jobs->plan->job_count; i++)
        sum += json_get_whole(jobs->at[i].progress, member);
    return sum;
}

/* At the pace so far, until the stories, the runs or the time are used up. */
static uint64_t seconds_left(const struct jobs *jobs, uint64_t runs, uint64_t untried)
{
    uint64_t spent_ms = uv_now(&jobs->loop.uv) - jobs->began_ms;
    uint64_t time_ms = json_get_whole(jobs->plan->search, "time_ms");
    uint64_t budget = json_get_whole(jobs->plan->search, "runs") * jobs->plan->job_count;
    uint64_t runs_left = runs >= budget ? 0 : untried < budget - runs ? untried : budget - runs;
    uint64_t left_ms = spent_ms / runs * runs_left;
    if (spent_ms + left_ms > time_ms)
        left_ms = spent_ms < time_ms ? time_ms - spent_ms : 0;
    return left_ms / 1000;
}

static void on_tick(uv_timer_t *timer)
{
    struct jobs *jobs = timer->data;
    uint64_t runs = sum_progress(jobs, "runs"), untried = sum_progress(jobs, "untried");
    if (jobs->plan->echo != NULL)
        program_read(&jobs->at->program);
    if (!jobs->shows_progress || jobs->at->progress == NULL)
        return;
    if (runs < 2 * (uint64_t)jobs->plan->job_count) {
        show_progress("running the program without a fault");
        return;
    }
    unsigned left = (unsigned)seconds_left(jobs, runs, untried);
    show_progress(text_phrase("%s, %s, %s to try, about %u:%02u left",
                              text_counted(runs, "run").text,
                              text_counted(sum_progress(jobs, "findings"), "finding").text,
                              text_count(untried).text, left / 60, left % 60)
                      .text);
}

static void on_signal(void *context, int number)
{
    (void)number;
    struct jobs *jobs = context;
    for (uint32_t i = 0; i < jobs->plan->job_count; i++)
        job_interrupt(&jobs->at[i]);
}

/* A job that has failed ends the others. */
static bool all_are_over(struct jobs *jobs)
{
    bool failed = false, over = true;
    for (uint32_t i = 0; i < jobs->plan->job_count; i++)
        failed |= jobs->at[i].error.len > 0;
    for (uint32_t i = 0; i < jobs->plan->job_count; i++) {
        if (failed && !jobs->at[i].interrupted)
            job_interrupt(&jobs->at[i]);
        over &= jobs->at[i].stage == JOB_OVER;
    }
    return over;
}

static void on_round(void *context)
{
    struct jobs *jobs = context;
    if (all_are_over(jobs))
        loop_stop(&jobs->loop);
}

/* ---- The sum ---- */

static json_t *add_reports(const struct jobs *jobs, json_t *outputs, struct buf *error)
{
    const struct job_plan *plan = jobs->plan;
    json_t *sum = json_object();
    for (uint32_t i = 0; i < plan->job_count; i++) {
        const struct job *job = &jobs->at[i];
        explore_report_add(sum, job->report != NULL ? job->report : plan->empty_report);
        json_object_update_missing(outputs, job->outputs);
        if (error->len == 0)
            buf_append_bytes(error, buf_view(&job->error));
    }
    bool whole = plan->shard.count == 0;
    json_object_set_new(sum, "shard",
                        json_pack("{s:i, s:i}", "index", whole ? 0 : (int)plan->shard.index - 1,
                                  "count", whole ? 1 : (int)plan->shard.count));
    if (error->len > 0)
        json_object_set_new(sum, "complete", json_false());
    if (error->len == 0 || json_get_whole(sum, "runs") > 0)
        return sum;
    json_decref(sum);
    return NULL;
}

static json_t *run_in(const char *directory, const struct job_plan *plan, json_t *outputs,
                      struct buf *error)
{
    struct jobs jobs = {.plan = plan,
                        .at = xcalloc(plan->job_count, sizeof(struct job)),
                        .shows_progress = plan->echo == NULL && isatty(STDERR_FILENO)};
    loop_init(&jobs.loop);
    jobs.began_ms = uv_now(&jobs.loop.uv);
    loop_on_round(&jobs.loop, on_round, &jobs);
    signals_init(&jobs.signals, &jobs.loop, on_signal, &jobs);
    check(uv_timer_init(&jobs.loop.uv, &jobs.timer) == 0);
    jobs.timer.data = &jobs;
    uv_timer_start(&jobs.timer, on_tick, TICK_MS, TICK_MS);
    for (uint32_t i = 0; i < plan->job_count; i++) {
        char *data cleanup(text_release) = text_new("%s/%u", directory, i + 1);
        job_start(&jobs.at[i], plan, i, &jobs.loop, data);
    }
    loop_run(&jobs.loop);
    if (jobs.shows_progress)
        show_progress("");
    json_t *report = add_reports(&jobs, outputs, error);
    loop_on_round(&jobs.loop, NULL, NULL);
    for (uint32_t i = 0; i < plan->job_count; i++)
        job_close(&jobs.at[i]);
    uv_close((uv_handle_t *)&jobs.timer, NULL);
    signals_close(&jobs.signals);
    loop_deinit(&jobs.loop);
    free(jobs.at);
    return report;
}

json_t *jobs_run(const struct job_plan *plan, json_t *outputs, struct buf *error)
{
    struct tmp_cleaner cleaner = {0};
    json_t *report = NULL;
    char *directory cleanup(text_release) = NULL;
    if (!paths_make_temporary(&directory, error))
        return NULL;
    if (tmp_cleaner_start(&cleaner, directory))
        report = run_in(directory, plan, outputs, error);
    else
        buf_printf(error, "no process can be started: %s", strerror(errno));
    if (paths_remove(directory))
        tmp_cleaner_dismiss(&cleaner); /* else it tries again when we have ended */
    return report;
}
