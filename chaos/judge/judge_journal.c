/* SPDX-License-Identifier: Apache-2.0 */
/* A program that wrote nothing has shown nothing, so its run is unknown and not a pass. The
 * journal's tally says why it wrote nothing. */

#include <inttypes.h>

#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "conflict/base/alloc.h"

/* Whether the scenario has a limit of `writes`, and all such limits allow 0. */
static bool allows_no_write(const struct scenario *scenario)
{
    bool limited = false;
    for (uint32_t i = 0; i < scenario->expect.count; i++) {
        const struct scenario_expect *expect = &scenario->expect.at[i];
        if (expect->metric == METRIC_WRITES && !scenario_expect_holds(expect, 0))
            return false;
        limited |= expect->metric == METRIC_WRITES;
    }
    return limited;
}

bool judge_saw_no_write(const struct outcome *outcome)
{
    const struct journal_tally *tally = &outcome->tally;
    if (!outcome_is_program(outcome) || tally->promised > 0)
        return false;
    bool all_refused = tally->requests > 0 && tally->good == 0;
    return !outcome->has_journal || all_refused || !allows_no_write(outcome->scenario);
}

void judge_say_gap(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->tally;
    if (tally->too_many)
        buf_printf(to, "the requests name more than %" PRIu32 " items, so they are not judged%s",
                   outcome->history.count_max,
                   outcome->ongoing ? "" : ": raise `budgets.operations`");
    else if (tally->too_long)
        buf_append_text(
            to, "a write without an answer was too large for the journal, which found no key");
    else if (tally->missing > 0)
        buf_printf(to, "the journal lacks %" PRIu64 " request%s", tally->missing,
                   plural(tally->missing));
    else
        buf_append_text(to, "the journal is not whole");
    if (tally->full)
        buf_append_text(to, ": raise `budgets.journal`");
}

/* Strong tables have no log numbers, but their items are evidence too. After a load, neither
 * tells who wrote. */
static bool regions_took_writes(const struct outcome *outcome)
{
    if (outcome->tally.loaded)
        return outcome->direct_writes > 0;
    for (uint32_t i = 0; i < outcome->scan_count; i++)
        if (outcome->scans[i].count > 0)
            return true;
    return outcome->omitted.items > 0 || outcome->logged_writes > 0 ||
           (outcome->region_rpo_count > 0 && outcome->region_rpo_count != UINT64_MAX);
}

/* Whether the Regions have writes that no request at the front door explains. */
static bool bypassed_door(const struct outcome *outcome)
{
    const struct journal_tally *tally = &outcome->tally;
    return tally->doubtful == 0 && tally->left_out == 0 && regions_took_writes(outcome);
}

bool judge_may_have_written(const struct outcome *outcome)
{
    return outcome->tally.promised > 0 || !outcome->has_journal || outcome->tally.has_gap ||
           outcome->direct_writes > 0 || bypassed_door(outcome);
}

/* After a loss the log numbers are only a lower bound. */
static void say_bypassed(const struct outcome *outcome, struct buf *to)
{
    buf_append_text(to, "all ");
    if (outcome->logged_writes > 1 && outcome->disk_loss_count == 0 && !outcome->tally.loaded)
        buf_printf(to, "%" PRIu64 " ", outcome->logged_writes);
    buf_append_text(to, "writes went straight to a Region's port: send them to the front door, "
                        "which is in AWS_ENDPOINT_URL_DYNAMODB");
}

void judge_say_direct(const struct outcome *outcome, struct buf *to)
{
    uint64_t count = outcome->direct_writes, on_disk = outcome->region_rpo_count;
    double promised;
    if (count == 0 || outcome->tally.promised == 0)
        return;
    buf_printf(to, "; %s%" PRIu64 " write%s did not pass the front door and %s not judged",
               outcome->fault_count > 0 ? "at least " : "", count, plural(count),
               count == 1 ? "is" : "are");
    if (on_disk != UINT64_MAX && measure_known(outcome, METRIC_RPO_COUNT, &promised) &&
        on_disk > (uint64_t)promised)
        buf_printf(to, ": the lost disk took up to %" PRIu64 " of them",
                   on_disk - (uint64_t)promised);
}

static void say_requests(const struct journal_tally *tally, struct buf *to)
{
    buf_printf(to, "%s: %" PRIu64 " request%s, ",
               tally->left_out > 0 ? "your program wrote nothing to the tables of `workload.tables`"
               : tally->doubtful > 0 ? "no write of your program was acknowledged"
                                     : "your program wrote nothing",
               tally->requests, plural(tally->requests));
    if (tally->good == 0)
        buf_append_text(to, "none good");
    else
        buf_printf(to, "%" PRIu64 " good", tally->good);
    if (tally->refusal[0] != 0)
        buf_printf(to, "; first refused: %s", tally->refusal);
    else if (tally->doubtful == 0)
        buf_append_text(to, "; expect `writes: 0` if it only reads");
}

void judge_say_no_write(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->tally;
    if (!outcome->has_journal)
        buf_append_text(to, "this run has no journal (journal.ndjson.gz), so it is not known what "
                            "the program wrote: run it again");
    else if (tally->has_gap)
        judge_say_gap(outcome, to);
    else if (bypassed_door(outcome))
        say_bypassed(outcome, to);
    else if (tally->requests == 0)
        buf_append_text(to,
                        outcome->recent
                            ? "no request reached Tidemark's front door in the time that was judged"
                            : JUDGE_NO_REQUEST);
    else
        say_requests(tally, to);
}

void judge_journal(const struct outcome *outcome, struct verdict *ret)
{
    const struct journal_tally *tally = &outcome->tally;
    struct buf text cleanup(buf_deinit) = {0};
    verdict_init(ret);
    if (outcome->has_journal && !tally->has_gap) {
        verdict_figure(ret, "requests", tally->requests);
        verdict_figure(ret, "good_requests", tally->good);
        verdict_figure(ret, "writes", tally->promised);
    }
    if (judge_saw_no_write(outcome))
        judge_say_no_write(outcome, &text);
    else if (tally->has_gap)
        judge_say_gap(outcome, &text);
    if (text.len > 0)
        verdict_worsen(ret, VERDICT_UNKNOWN, "%.*s", (int)text.len, (const char *)text.at);
    verdict_conclude(ret, &outcome->history, "the front door acknowledged %s%" PRIu64 " write%s",
                     tally->has_gap ? "at least " : "", tally->promised, plural(tally->promised));
}
