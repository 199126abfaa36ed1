/* SPDX-License-Identifier: Apache-2.0 */
/* See batch.h. */

#include "chaos/sim/search/batch.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/history/evidence/evidence.h"
#include "chaos/sim/search/diagram.h"
#include "chaos/sim/search/trial.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"

enum {
    FAILURES_MAX = 3,    /* then the rest is not run */
    COVERAGE_SEEDS = 500 /* so many should have come by everything */
};

struct batch {
    const struct subject *subject;
    const struct batch_options *options;
    struct trial *trial;
    uint64_t ran, failed, events, virtual_ns;
    uint64_t hash; /* of all runs' hashes, in order */
    uint64_t figures[SIM_FIGURES_MAX];
    uint64_t sometimes[SOMETIMES_COUNT];
    double seconds;
    int exit_code;
    json_t *failures;
};

/* Of the processor, so that the figure means the same on a busy machine. */
static double children_seconds(void)
{
    struct rusage usage;
    check(getrusage(RUSAGE_CHILDREN, &usage) == 0);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1e-6;
}

/* ---- A failure ---- */

static void write_scenario(const char *file, struct buf *to)
{
    buf_append_text(to, "tidemark sim --scenario ");
    text_append_shell_word(to, file);
}

static void write_replay(const struct batch *batch, const struct sim_replay *replay, struct buf *to)
{
    const struct sim_record *record = &batch->trial->verdict.record;
    if (batch->subject->world)
        buf_printf(to, "tidemark sim --mode %s", batch->subject->world->name);
    else
        write_scenario(batch->subject->scenario_file, to);
    if (batch->options->realistic)
        buf_append_text(to, " --realistic");
    buf_printf(to, " --first %" PRIu64 " --seeds 1", replay->seed);
    if (replay->faults != UINT64_MAX) {
        buf_append_text(to, " --faults ");
        for (uint32_t i = 0; i < record->fault_count; i++)
            buf_printf(to, "%s%u", i ? "," : "", record->faults[i].number);
        if (record->fault_count == 0)
            buf_append_text(to, "none");
    }
    if (replay->luck)
        buf_printf(to, " --luck %" PRIu64, replay->luck);
    if (replay->operations_max != UINT64_MAX)
        buf_printf(to, " --operations %" PRIu64, replay->operations_max);
}

static void draw(struct batch *batch, uint64_t seed, const char *violation)
{
    const char *path = batch->options->diagram;
    struct buf svg cleanup(buf_deinit) = {0};
    char title[128];
    snprintf(title, sizeof(title), "%s, seed %" PRIu64, subject_name(batch->subject), seed);
    const struct sim_diagram diagram = {.title = title,
                                        .violation = violation,
                                        .lanes = batch->subject->lanes,
                                        .lane_count = (uint32_t)batch->trial->verdict.record.nodes,
                                        .log = &batch->trial->log,
                                        .record = &batch->trial->verdict.record};
    if (diagram.lane_count == 0) /* it ended before it told */
        return;
    sim_diagram_write(&diagram, &svg);
    if (!file_write(path, buf_view(&svg))) {
        fprintf(stderr, "tidemark: %s can't be written: %s\n", path, strerror(errno));
        batch->exit_code = EXIT_USAGE;
    } else if (!batch->options->quiet) {
        printf("diagram: %s\n", path);
    }
}

/* Of a scenario. The run is the one that the command repeats, to the last event. */
static void write_page(struct batch *batch, const struct sim_replay *replay, const char *command)
{
    struct subject subject = *batch->subject;
    subject.report = batch->options->report;
    subject.again = command;
    trial_run(&subject, replay, false, 0, batch->trial);
    if (batch->trial->unwritten || batch->trial->aborted) /* which tells nothing, and has no page */
        batch->exit_code = batch->trial->unwritten ? EXIT_USAGE : batch->exit_code;
    else if (!batch->options->quiet)
        printf("report: %s\n", subject.report);
}

static void print_verdict(const struct batch *batch, uint64_t seed)
{
    printf("%s, seed %" PRIu64 ": %s\n%s", subject_name(batch->subject), seed,
           batch->trial->violation, batch->trial->detail);
}

static void print_faults(const struct batch *batch, const char *command, bool smaller)
{
    const struct trial *trial = batch->trial;
    printf("%u fault%s%s, %" PRIu64 " operation%s:\n", trial->verdict.record.fault_count,
           trial->verdict.record.fault_count == 1 ? "" : "s", smaller ? " needed" : "",
           trial->verdict.record.operations, plural(trial->verdict.record.operations));
    for (uint32_t i = 0; i < trial->verdict.record.fault_count; i++) {
        const struct sim_record_fault *fault = &trial->verdict.record.faults[i];
        printf("  %2u  %8.3f s to %8.3f s  %s\n", fault->number, (double)fault->from_ns / 1e9,
               (double)fault->to_ns / 1e9, fault->text);
    }
    printf("run it again: %s --trace\n", command);
}

static json_t *failure_json(const struct batch *batch, const struct sim_replay *replay,
                            const char *command)
{
    const struct trial *trial = batch->trial;
    json_t *faults = json_array();
    for (uint32_t i = 0; i < trial->verdict.record.fault_count; i++) {
        const struct sim_record_fault *fault = &trial->verdict.record.faults[i];
        json_array_append_new(faults,
                              json_pack("{s:i, s:f, s:f, s:s}", "number", (int)fault->number,
                                        "from", (double)fault->from_ns / 1e9, "to",
                                        (double)fault->to_ns / 1e9, "fault", fault->text));
    }
    json_t *root =
        json_pack("{s:I, s:s%, s:s, s:o, s:I, s:I, s:s}", "seed", (json_int_t)replay->seed,
                  "violation", trial->violation, strlen(trial->violation), "detail", trial->detail,
                  "faults", faults, "luck", (json_int_t)replay->luck, "operations",
                  (json_int_t)trial->verdict.record.operations, "again", command);
    check(root != NULL);
    return root;
}

static void fail(struct batch *batch, struct sim_replay *replay)
{
    const struct batch_options *options = batch->options;
    struct buf command cleanup(buf_deinit) = {0};
    bool smaller =
        options->whole && (batch->subject->world || batch->trial->exit_code == OUTCOME_WRONG ||
                           batch->trial->exit_code == OUTCOME_SLOW);
    batch->failed++;
    if (batch->exit_code == EXIT_DONE)
        batch->exit_code = batch->subject->world ? EXIT_FAILED : batch->trial->exit_code;
    if (!options->quiet)
        print_verdict(batch, replay->seed);
    json_t *whole = json_string(batch->trial->violation);
    if (smaller)
        minimise(batch->subject, replay, batch->trial);
    bool reduced = smaller && (replay->faults != UINT64_MAX || replay->luck != 0 ||
                               replay->operations_max != UINT64_MAX);
    write_replay(batch, replay, &command);
    if (reduced && !options->quiet)
        printf("That was the whole run. The lines below are of a smaller run that fails in the "
               "same way.\nsmaller run: %s\n%s",
               batch->trial->violation, batch->trial->detail);
    if (!options->quiet)
        print_faults(batch, buf_text(&command), smaller);
    json_t *failure = failure_json(batch, replay, buf_text(&command));
    json_object_set_new(failure, "whole_violation", whole);
    json_array_append_new(batch->failures, failure);
    if (options->report && batch->failed == 1)
        write_page(batch, replay, buf_text(&command));
    if (options->diagram && batch->failed == 1) {
        minimise_log(batch->subject, replay, batch->trial);
        draw(batch, replay->seed, batch->trial->violation);
    }
}

/* ---- A seed ---- */

static void tally(struct batch *batch)
{
    const struct trial *trial = batch->trial;
    batch->hash =
        XXH3_64bits_withSeed(&trial->verdict.hash, sizeof(trial->verdict.hash), batch->hash);
    batch->events += trial->verdict.events;
    batch->virtual_ns += trial->verdict.virtual_ns;
    if (batch->subject->world)
        sim_world_add_figures(batch->subject->world, &trial->verdict, batch->figures);
    for (uint32_t i = 0; i < SOMETIMES_COUNT; i++)
        batch->sometimes[i] += trial->verdict.record.sometimes >> i & 1;
}

static bool is_same_again(struct batch *batch, const struct sim_replay *replay)
{
    if (trial_repeats(batch->subject, replay, batch->trial))
        return true;
    snprintf(batch->trial->violation, sizeof(batch->trial->violation),
             "two runs of one seed differ");
    if (!batch->options->quiet)
        printf("%s, seed %" PRIu64 ": %s\n", subject_name(batch->subject), replay->seed,
               batch->trial->violation);
    batch->failed++;
    batch->exit_code = EXIT_FAILED;
    return false;
}

static void run_seed(struct batch *batch, uint64_t seed)
{
    const struct batch_options *options = batch->options;
    struct sim_replay replay = {.seed = seed,
                                .faults = options->faults,
                                .luck = options->luck,
                                .operations_max = options->operations_max,
                                .trace = options->trace};
    double begin = children_seconds();
    trial_run(batch->subject, &replay, false, 0, batch->trial);
    batch->seconds += children_seconds() - begin;
    batch->ran++;
    tally(batch);
    replay.trace = false;
    if (!batch->trial->violated) {
        bool good = !options->twice || is_same_again(batch, &replay);
        if (!batch->subject->world && good && !options->quiet)
            print_verdict(batch, seed);
        if (options->report && options->seeds == 1) {
            struct buf command cleanup(buf_deinit) = {0};
            write_replay(batch, &replay, &command);
            write_page(batch, &replay, buf_text(&command));
        }
        if (options->diagram && options->seeds == 1) {
            minimise_log(batch->subject, &replay, batch->trial);
            draw(batch, seed, NULL);
        }
        return;
    }
    fail(batch, &replay);
}

/* ---- The whole ---- */

static bool is_missed(const struct batch *batch, enum sometimes point)
{
    return batch->subject->world && batch->ran >= COVERAGE_SEEDS && batch->sometimes[point] == 0 &&
           (sometimes_points[point].worlds & batch->subject->world->bit) != 0;
}

static double rate(const struct batch *batch, uint64_t count)
{
    return batch->seconds > 0 ? (double)count / batch->seconds : 0;
}

static void print_coverage(const struct batch *batch)
{
    printf("  came by, in so many seeds:\n");
    for (enum sometimes point = 0; point < SOMETIMES_COUNT; point++)
        if (sometimes_points[point].worlds & batch->subject->world->bit)
            printf("  %8" PRIu64 "  %-22s %s\n", batch->sometimes[point],
                   sometimes_points[point].name, sometimes_points[point].text);
    for (enum sometimes point = 0; point < SOMETIMES_COUNT; point++)
        if (is_missed(batch, point))
            printf("  MISSED: %" PRIu64 " seed%s never came by %s\n", batch->ran,
                   plural(batch->ran), sometimes_points[point].name);
}

static void print_totals(const struct batch *batch)
{
    const struct sim_world *world = batch->subject->world;
    printf("%s: %" PRIu64 " seed%s, %" PRIu64 " failed; %" PRIu64
           " events in %.2f s of processor time: %.*f seeds/s, %.0f events/s; %.0f s of virtual "
           "time; hash %016" PRIx64 "\n",
           subject_name(batch->subject), batch->ran, batch->ran == 1 ? "" : "s", batch->failed,
           batch->events, batch->seconds, rate(batch, batch->ran) < 10 ? 2 : 0,
           rate(batch, batch->ran), rate(batch, batch->events), (double)batch->virtual_ns / 1e9,
           batch->hash);
    if (!world)
        return;
    for (uint32_t i = 0; i < world->figure_count; i++)
        printf("%s%" PRIu64 " %s", i ? ", " : "  ", batch->figures[i], world->figures[i].name);
    printf("\n");
    print_coverage(batch);
}

static json_t *totals_json(const struct batch *batch)
{
    const struct sim_world *world = batch->subject->world;
    json_t *figures = json_object(), *came_by = json_object(), *missed = json_array();
    for (uint32_t i = 0; world && i < world->figure_count; i++)
        json_object_set_new(figures, world->figures[i].name,
                            json_integer((json_int_t)batch->figures[i]));
    for (enum sometimes point = 0; world && point < SOMETIMES_COUNT; point++) {
        if (sometimes_points[point].worlds & world->bit)
            json_object_set_new(came_by, sometimes_points[point].name,
                                json_integer((json_int_t)batch->sometimes[point]));
        if (is_missed(batch, point))
            json_array_append_new(missed, json_string(sometimes_points[point].name));
    }
    char hash[17];
    snprintf(hash, sizeof(hash), "%016" PRIx64, batch->hash);
    json_t *root = json_pack(
        "{s:s, s:s, s:I, s:I, s:I, s:I, s:f, s:f, s:f, s:f, s:o, s:o, s:o, s:O}", "hash", hash,
        "name", subject_name(batch->subject), "first", (json_int_t)batch->options->first, "seeds",
        (json_int_t)batch->ran, "failed", (json_int_t)batch->failed, "events",
        (json_int_t)batch->events, "cpu_seconds", batch->seconds, "virtual_seconds",
        (double)batch->virtual_ns / 1e9, "seeds_per_second", rate(batch, batch->ran),
        "events_per_second", rate(batch, batch->events), "figures", figures, "came_by", came_by,
        "missed", missed, "failures", batch->failures);
    check(root != NULL);
    return root;
}

int batch_run(const struct subject *subject, const struct batch_options *options, json_t *to)
{
    struct batch batch = {
        .subject = subject, .options = options, .trial = trial_new(), .failures = json_array()};
    while (batch.ran < options->seeds && batch.failed < FAILURES_MAX)
        run_seed(&batch, options->first + batch.ran);
    if (!options->quiet)
        print_totals(&batch);
    json_array_append_new(to, totals_json(&batch));
    json_decref(batch.failures);
    trial_free(batch.trial);
    return batch.exit_code;
}
