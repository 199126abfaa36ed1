/* SPDX-License-Identifier: Apache-2.0 */
/* See trial.h. */

#include "chaos/sim/search/trial.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/checker/measure/outcome.h"
#include "chaos/report/report.h"
#include "chaos/scenario/shipped.h"
#include "chaos/sim/scenario/play.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

const char *subject_name(const struct subject *subject)
{
    return subject->world ? subject->world->name : subject->scenario->name;
}

struct trial *trial_new(void)
{
    void *at =
        mmap(NULL, sizeof(struct trial), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(at != MAP_FAILED);
    return at;
}

struct trial *trial_free(struct trial *trial)
{
    if (trial)
        munmap(trial, sizeof(*trial));
    return NULL;
}

/* ---- In the child ---- */

static void run_world(const struct sim_world *world, const struct sim_replay *replay,
                      struct trial *to)
{
    struct sim_verdict result;
    world->run(replay, &result);
    to->violated = result.violation != NULL;
    snprintf(to->violation, sizeof(to->violation), "%s", result.violation ? result.violation : "");
    snprintf(to->key, sizeof(to->key), "%s", to->violation);
    snprintf(to->detail, sizeof(to->detail), "%s", buf_text(&result.detail));
    buf_deinit(&result.detail);
    to->verdict = result;
}

static void print_expects(const struct outcome *outcome, struct buf *to)
{
    const struct evidence *evidence = outcome->evidence;
    json_t *limits cleanup(json_decrefp) = note_select(outcome->notes, "part", "limits");
    note_layout(limits, (struct note_style){0}, to);
    for (uint32_t i = 0; i < evidence->fault_count; i++)
        if (!evidence->faults[i].effective)
            buf_printf(to, "  %s hit nothing: %s\n", evidence->faults[i].id,
                       evidence->faults[i].evidence);
}

/* Which checkers, expectations and phases failed: numbers may differ from run to run. */
static void make_key(const struct outcome *outcome, struct buf *to)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        if (outcome->checks[i].verdict.kind == VERDICT_WRONG)
            buf_printf(to, "%s;", outcome->checks[i].name);
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        if (outcome->expects[i].result == THRESHOLD_BROKEN)
            buf_printf(to, "%s;", outcome->expects[i].expect->text);
    for (uint32_t i = 0; i < outcome->evidence->phase_count; i++)
        if (outcome->evidence->phases[i].timed_out)
            buf_printf(to, "phase %u;", i);
}

/* The page that `tidemark chaos run` makes. Nothing lies beside it, since the command that it names
 * brings back all of it. False: standard error says why it can't be written. */
static bool write_page(const struct subject *subject, struct evidence *evidence,
                       const struct outcome *outcome)
{
    struct buf page cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    struct buf error cleanup(buf_deinit) = {0};
    (void)shipped_read(subject->scenario_file, &text, &error); /* the page can do without */
    evidence->scenario_text = bytes_copy_text(&evidence->arena, buf_view(&text));
    evidence->scenario_file = subject->scenario_file;
    evidence->simulated = subject->again;
    report_html(outcome, &page);
    bool good = file_write(subject->report, buf_view(&page));
    if (!good)
        fprintf(stderr, "tidemark: %s can't be written: %s\n", subject->report, strerror(errno));
    return good;
}

static void run_scenario(const struct subject *subject, const struct sim_replay *replay,
                         struct trial *to)
{
    struct evidence evidence;
    struct outcome outcome cleanup(outcome_deinit) = {0};
    struct sim_verdict verdict;
    struct buf text cleanup(buf_deinit) = {0};
    evidence_init(&evidence, subject->scenario);
    play_scenario(subject->scenario, replay, &evidence, &outcome, &verdict);
    if (subject->report != NULL)
        to->unwritten = !write_page(subject, &evidence, &outcome);
    print_expects(&outcome, &text);
    snprintf(to->detail, sizeof(to->detail), "%s", buf_text(&text));
    buf_reset(&text);
    make_key(&outcome, &text);
    snprintf(to->key, sizeof(to->key), "%d %s", (int)outcome.exit, buf_text(&text));
    snprintf(to->violation, sizeof(to->violation), "%s", outcome.verdict);
    if (subject->of_share)
        share_figures_measure(&outcome, to->measured, to->reasons);
    to->violated = outcome.exit != OUTCOME_PASS;
    to->warned = outcome.warned;
    to->exit_code = (int)outcome.exit;
    to->verdict = verdict;
    evidence_deinit(&evidence);
}

/* ---- Around it ---- */

static void note_abort(struct trial *trial, int signal)
{
    static const char *const what = "a core's own check failed";
    trial->aborted = trial->violated = true;
    trial->signal = signal;
    trial->exit_code = OUTCOME_WRONG;
    snprintf(trial->violation, sizeof(trial->violation), "%s (%s)", what, strsignal(signal));
    snprintf(trial->key, sizeof(trial->key), "%s", what);
    trial->verdict.record.violated_ns = 0;
    if (trial->log.count)
        trial->verdict.record.violated_ns =
            trial->entries[(trial->log.count - 1) % SIM_LOG_MAX].at_ns;
}

static void end_if_killed(uint64_t seed, int signal)
{
    if (signal != SIGKILL && signal != SIGTERM && signal != SIGINT && signal != SIGHUP &&
        signal != SIGQUIT)
        return;
    fprintf(stderr,
            "tidemark: the run of seed %" PRIu64 " was ended from outside (%s); the same command "
            "goes on from there\n",
            seed, strsignal(signal));
    exit(OUTCOME_HARNESS);
}

void trial_run(const struct subject *subject, const struct sim_replay *replay, bool logged,
               uint64_t until_ns, struct trial *ret)
{
    struct sim_replay own = *replay;
    memset(ret, 0, offsetof(struct trial, entries));
    ret->log = (struct sim_log){.until_ns = until_ns, .at = ret->entries};
    own.log = logged ? &ret->log : NULL;
    own.drawn = &ret->verdict.record;
    fflush(NULL);
    pid_t child = fork();
    check(child >= 0);
    if (child == 0) {
        alarm(subject->seconds_max);
        if (subject->world)
            run_world(subject->world, &own, ret);
        else
            run_scenario(subject, &own, ret);
        fflush(NULL);
        _exit(0);
    }
    int status;
    while (waitpid(child, &status, 0) < 0)
        ;
    if (WIFSIGNALED(status) && subject->of_share)
        end_if_killed(replay->seed, WTERMSIG(status));
    if (WIFSIGNALED(status))
        note_abort(ret, WTERMSIG(status));
    else if (WEXITSTATUS(status) != 0) /* a sanitizer's word */
        note_abort(ret, SIGABRT);
}

bool trial_repeats(const struct subject *subject, const struct sim_replay *replay,
                   struct trial *trial)
{
    uint64_t hash = trial->verdict.hash, events = trial->verdict.events;
    trial_run(subject, replay, false, 0, trial);
    return trial->verdict.hash == hash && trial->verdict.events == events;
}
