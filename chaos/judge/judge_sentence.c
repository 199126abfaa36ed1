/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict in one sentence: the word, the first reason if it is not a pass, and the numbers that
 * people ask for first. It must be understood without the report. */

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "chaos/history/items.h"
#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

/* ---- Why ---- */

static void say_dud(const struct outcome_fault *fault, struct buf *to)
{
    buf_printf(to, "fault %s (%s ", fault->id,
               scenario_verb_info((enum scenario_verb)fault->verb)->name);
    outcome_fault_print(fault, to);
    buf_printf(to, ") %s: %s", fault->refused ? "could not be begun" : "hit nothing",
               fault->evidence == NULL ? "nothing was seen of it" : fault->evidence);
}

static void say_finding(const struct outcome_check *found, struct buf *to)
{
    buf_printf(to, "%s: %.*s", found->name, (int)found->verdict.text.len,
               (const char *)found->verdict.text.at);
}

static void say_unknown(const struct outcome *outcome, enum scenario_metric metric, struct buf *to)
{
    double doubt = measure_doubt(outcome, metric);
    if ((metric == METRIC_STALE_READS || measure_is_staleness(metric)) && doubt > 0)
        buf_append_text(to, "some reads cannot be judged");
    else if (metric == METRIC_USER_OUTAGE || metric == METRIC_USER_ERROR_RATE ||
             (metric == METRIC_FAILOVER && outcome_has_service(outcome)))
        buf_append_text(to, measure_user_doubt(outcome));
    else if (!measure_any_write(outcome) && outcome->tally.left_out == 0)
        buf_append_text(to, "no write was acknowledged to measure it by");
    else if (metric == METRIC_LEDGER_COMPLETE && measure_check(outcome, "ledgers") != NULL)
        buf_append_text(to, "not all of what the ledgers tell can be judged");
    else if (metric == METRIC_LINEARIZABLE && outcome->has_journal)
        buf_append_text(to, "the program wrote to no strong table");
    else if (metric == METRIC_RPO_COUNT && outcome->region_rpo_why != NULL &&
             outcome->tally.promised == 0)
        buf_printf(to, "it is not known: %s", outcome->region_rpo_why);
    else if ((metric == METRIC_CONVERGE || metric == METRIC_CONVERGED) &&
             measure_has_forced_split(outcome))
        buf_append_text(to, "a replica was forced out of its global table");
    else if (metric == METRIC_CONVERGE && outcome->converged_ns != 0)
        buf_append_text(to, "only a higher upper bound is known");
    else if (metric == METRIC_TORN && outcome->tally.straddling > 0)
        buf_append_text(to, "some transactions also wrote tables that are not judged");
    else if (isinf(doubt) || metric == METRIC_WRITES)
        buf_append_text(to, "some of it cannot be judged");
    else if (doubt > 0)
        buf_printf(to, "%.0f write%s in doubt", doubt, doubt == 1 ? " is" : "s are");
    else
        buf_append_text(to, "there was nothing to measure it by");
}

void judge_say_measured(const struct outcome *outcome, const struct outcome_expect *expect,
                        const char *lead, struct buf *to)
{
    enum scenario_metric metric = (enum scenario_metric)expect->expect->metric;
    if (judge_say_bounds(outcome, expect->expect, to))
        return;
    if (expect->known) {
        if (measure_doubt(outcome, metric) > 0)
            buf_append_text(to, "at least ");
        buf_append_text(to, measure_text(metric, expect->actual).text);
    } else if (scenario_metric_is_of_homes(metric)) {
        buf_printf(to, "%sit is not known", lead);
        judge_say_homes_doubt(outcome, expect->expect, to);
    } else {
        buf_append_text(to, lead);
        say_unknown(outcome, metric, to);
    }
}

static bool say_expect(const struct outcome *outcome, bool known, bool timing, struct buf *to)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *expect = &outcome->expects[i];
        enum scenario_metric metric = (enum scenario_metric)expect->expect->metric;
        if (expect->holds || expect->known != known ||
            (known && measure_is_timing(outcome, expect->expect) != timing))
            continue;
        if (metric == METRIC_EXIT_CODE && outcome->cut_off) {
            if (outcome->stopped != NULL)
                continue; /* which ended the program, too */
            buf_append_text(to, "the program was still running when the phases were over, so "
                                "Tidemark ended it: give the last phase a longer `for`");
            return true;
        }
        const struct measure_bounds bounds = measure_bounds(outcome, expect->expect);
        bool ranges = bounds.measured && bounds.least_ns != bounds.most_ns;
        buf_printf(to, "expected %s, %s", expect->expect->text,
                   known    ? "but got "
                   : ranges ? "and got "
                            : "");
        judge_say_measured(outcome, expect, "and ", to);
        return true;
    }
    return false;
}

static void say_slow(const struct outcome *outcome, struct buf *to)
{
    if (say_expect(outcome, true, true, to))
        return;
    if (outcome->stopped != NULL) {
        buf_printf(to, "stopped early: %s", outcome->stopped);
        return;
    }
    for (uint32_t i = 0; i < outcome->phase_count; i++)
        if (outcome->phases[i].timed_out) {
            buf_printf(to, "phase %s did not reach what it waits for in time",
                       outcome->phases[i].name);
            return;
        }
}

static void say_also_slow(const struct outcome *outcome, struct buf *to)
{
    struct buf slow cleanup(buf_deinit) = {0};
    if (say_expect(outcome, true, true, &slow))
        buf_printf(to, "; also %s", buf_text(&slow));
}

static void say_reason(const struct outcome *outcome, struct buf *to)
{
    bool wrong = outcome->exit == OUTCOME_WRONG;
    const struct outcome_check *found =
        judge_first_check(outcome, wrong ? VERDICT_WRONG : VERDICT_UNKNOWN);
    switch (outcome->exit) {
    case OUTCOME_PASS:
        return;
    case OUTCOME_HARNESS:
        if (outcome->harness != NULL)
            buf_append_text(to, outcome->harness);
        else if (judge_disagreement(outcome) != NULL)
            say_finding(judge_disagreement(outcome), to);
        else
            say_dud(judge_dud(outcome), to);
        return;
    case OUTCOME_WRONG:
    case OUTCOME_UNKNOWN:
        if (found != NULL)
            say_finding(found, to);
        else
            say_expect(outcome, wrong, false, to);
        say_also_slow(outcome, to);
        return;
    case OUTCOME_SLOW:
        say_slow(outcome, to);
        return;
    }
    unreachable();
}

/* ---- What is known ---- */

static uint64_t count_rpo_keys(const struct outcome *outcome)
{
    uint64_t *keys cleanup(array_free) = xcalloc(outcome->missing.count, sizeof(*keys));
    uint64_t count = 0, distinct = 0;
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        if (missing_is_rpo(&outcome->missing.at[i]))
            keys[count++] = outcome->history.ops[outcome->missing.at[i].op].key;
    numbers_sort(keys, count);
    for (uint64_t i = 0; i < count; i++)
        distinct += i == 0 || keys[i] != keys[i - 1];
    return distinct;
}

/* " of 20 items (41 ms), 4 items not written again": the last number is rpo_items. */
static void say_extent(const struct outcome *outcome, struct buf *to)
{
    uint64_t keys = count_rpo_keys(outcome);
    double value;
    if (keys > 0)
        buf_printf(to, " of %" PRIu64 " item%s", keys, plural(keys));
    if (measure_known(outcome, METRIC_RPO_TIME, &value))
        buf_printf(to, " (%s)", measure_text(METRIC_RPO_TIME, value).text);
    if (measure_known(outcome, METRIC_RPO_ITEMS, &value) && value < (double)keys &&
        (value > 0 || outcome->missing.deleted_items == 0))
        buf_printf(to, ", %.0f item%s not written again", value, value == 1 ? "" : "s");
}

/* No number that was not measured: of writes that nobody looked for, none is known to be there. */
static void say_loss(const struct outcome *outcome, struct buf *to)
{
    double count, doubt = measure_doubt(outcome, METRIC_RPO_COUNT);
    if (!measure_any_write(outcome) && outcome->tally.left_out == 0) {
        buf_append_text(to, "no write was acknowledged");
        return;
    }
    if (measure_names_losses(outcome) && doubt > 0 && !isinf(doubt) &&
        measure_data(outcome, METRIC_RPO_COUNT, &count)) {
        buf_printf(to, "RPO between %.0f and %.0f writes", count, count + doubt);
        return;
    }
    if (!measure_known(outcome, METRIC_RPO_COUNT, &count)) {
        buf_append_text(to, "RPO unknown");
        if (outcome->region_rpo_why != NULL && outcome->tally.promised == 0)
            buf_printf(to, " (%s)", outcome->region_rpo_why);
        return;
    }
    buf_printf(to, "RPO %.0f write%s", count, count == 1 ? "" : "s");
    for (uint32_t i = 0; i < outcome->table_count; i++)
        if (outcome->tables[i].fate == OUTCOME_TABLE_GONE_ALONE)
            return; /* say_unreplicated gives the reason instead */
    if (count > 0)
        say_extent(outcome, to);
}

static bool is_lost_namesake(const struct outcome_table *a, const struct outcome_table *b)
{
    return a->fate == b->fate && a->regions == b->regions && strcmp(a->name, b->name) == 0;
}

/* The share of the RPO of a table, and of those that were made again in its place. */
static uint64_t count_lost_in(const struct outcome *outcome, const struct outcome_table *table)
{
    uint64_t count = 0;
    if (outcome->tally.promised == 0)
        return table->lost_count;
    for (const struct outcome_table *each = table; each < outcome->tables + outcome->table_count;
         each++)
        for (uint32_t i = 0; i < outcome->missing.count && is_lost_namesake(each, table); i++)
            count += strcmp(outcome->missing.at[i].table_id, each->id) == 0;
    return count;
}

/* Follows the RPO. A table's own count is told where it is only a part of the RPO. */
static void say_unreplicated(const struct outcome *outcome, struct buf *to)
{
    enum { NAMED_MAX = 3 };
    const struct outcome_table *named[NAMED_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct outcome_table *table = &outcome->tables[i];
        bool mentioned = false;
        for (uint32_t j = 0; j < count && j < NAMED_MAX; j++)
            mentioned |= is_lost_namesake(named[j], table);
        if (table->fate != OUTCOME_TABLE_GONE_ALONE || mentioned || ++count > NAMED_MAX)
            continue;
        named[count - 1] = table;
        uint64_t lost = count_lost_in(outcome, table);
        double all;
        bool is_part = measure_known(outcome, METRIC_RPO_COUNT, &all) && (double)lost < all;
        bool is_reason = count == 1 && !(is_part && lost == 0);
        buf_printf(to, "%s table %s has no replica outside %s", is_reason ? ":" : ",", table->name,
                   outcome->scenario->cluster.region[__builtin_ctzll(table->regions)].name);
        if (is_part)
            buf_printf(to, " (%" PRIu64 " write%s)", lost, plural(lost));
    }
    if (count > NAMED_MAX)
        buf_printf(to, ", and %u more such table%s", count - NAMED_MAX, plural(count - NAMED_MAX));
}

/* Regions that came back with less than they had, or did not. Of a wiped disk the scenario tells by
 * itself. */
static void say_disks(const struct outcome *outcome, struct buf *to)
{
    static const char *const texts[OUTCOME_LOSS_WHY_COUNT] = {
        [OUTCOME_LOSS_DISCARDED] = "the damaged store of %s was set aside",
        [OUTCOME_LOSS_DAMAGED] = "%s went on with a damaged store",
        [OUTCOME_LOSS_DOWN] = "%s did not come back",
        [OUTCOME_LOSS_FORGOTTEN] = "%s was forgotten",
        [OUTCOME_LOSS_REWOUND] = "%s came back with older data",
    };
    uint64_t mentioned[OUTCOME_LOSS_WHY_COUNT] = {0};
    for (uint32_t i = 0; i < outcome->disk_loss_count; i++) {
        const struct outcome_loss *loss = &outcome->disk_losses[i];
        uint64_t bit = UINT64_C(1) << loss->region;
        if (texts[loss->why] == NULL || mentioned[loss->why] & bit)
            continue;
        mentioned[loss->why] |= bit;
        const char *name = outcome->scenario->cluster.region[loss->region].name;
        const char *text = outcome->ongoing && loss->why == OUTCOME_LOSS_DOWN ? "%s does not serve"
                                                                              : texts[loss->why];
        const char *rest = strstr(text, "%s");
        buf_printf(to, ", %.*s%s%s", (int)(rest - text), text, name, rest + 2);
    }
}

static void say_lost_updates(const struct outcome *outcome, struct buf *to)
{
    double lost, doubt = measure_doubt(outcome, METRIC_LOST_UPDATES), pairs = 0;
    const struct outcome_check *ledgers = measure_check(outcome, "ledgers");
    if (!measure_data(outcome, METRIC_LOST_UPDATES, &lost)) {
        bool never = scenario_never_measured(outcome->scenario, METRIC_LOST_UPDATES) != NULL;
        if (never && measure_any_write(outcome) && outcome->harness == NULL)
            buf_append_text(to, ", overwritten writes not counted");
        return;
    }
    if (lost > 0 || doubt > 0)
        buf_printf(to, ", %.0f overwritten write%s", lost, lost == 1 ? "" : "s");
    if (doubt > 0)
        buf_printf(to, ", %.0f not judged", doubt);
    if (ledgers != NULL && ledgers->verdict.kind == VERDICT_OK)
        pairs = (double)verdict_get(&ledgers->verdict, "unjudged");
    uint64_t all = ledgers == NULL ? 0 : verdict_get(&ledgers->verdict, "pairs");
    if (pairs > 0)
        buf_printf(to, ", %.0f of %" PRIu64 " pair%s of the ledgers not judged", pairs, all,
                   plural(all));
}

static void say_findings(const struct outcome *outcome, struct buf *to)
{
    static const char *const words[MISSING_FINDING_COUNT][2] = {
        [MISSING_RESURRECTED] = {"deleted item came back", "deleted items came back"},
        [MISSING_TORN] = {"torn transaction", "torn transactions"},
        [MISSING_GRANTED_TWICE] = {"item granted twice", "items granted twice"}};
    for (enum missing_finding_kind kind = 0; kind < MISSING_FINDING_COUNT; kind++) {
        uint32_t count = measure_findings(outcome, kind, false);
        uint32_t most = count + measure_findings(outcome, kind, true);
        if (most > 0)
            buf_printf(to, ", %s%u %s", most > count ? "up to " : "", most, words[kind][most > 1]);
    }
}

/* Whether some writes of this kind are missing, and no line of `expect` is about them. */
static bool is_unlimited(const struct outcome *outcome, enum scenario_metric metric)
{
    double count;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        uint8_t limited = outcome->expects[i].expect->metric;
        bool of_rpo = limited == METRIC_RPO_ITEMS || limited == METRIC_RPO_TIME ||
                      limited == METRIC_RPO_BYTES;
        if (limited == metric || limited == METRIC_MISSING ||
            (of_rpo && metric == METRIC_RPO_COUNT))
            return false;
    }
    return measure_data(outcome, metric, &count) && count + measure_doubt(outcome, metric) > 0;
}

static void say_unlimited(const struct outcome *outcome, struct buf *to)
{
    bool lost = is_unlimited(outcome, METRIC_RPO_COUNT),
         overwritten = is_unlimited(outcome, METRIC_LOST_UPDATES);
    if (outcome->exit == OUTCOME_PASS && (lost || overwritten))
        buf_printf(to, "; the %s writes have no expectation",
                   !lost         ? "overwritten"
                   : overwritten ? "lost and the overwritten"
                                 : "lost");
}

/* Beside a graver reason, which has the first word. */
static void say_phases(const struct outcome *outcome, struct buf *to)
{
    for (uint32_t i = 0; i < outcome->phase_count && outcome->exit != OUTCOME_SLOW; i++)
        if (outcome->phases[i].timed_out)
            buf_printf(to, ", phase %s waited in vain", outcome->phases[i].name);
}

static void say_facts(const struct outcome *outcome, struct buf *to)
{
    double value;
    uint32_t deleted = outcome->missing.deleted_items;
    say_loss(outcome, to);
    say_unreplicated(outcome, to);
    if (deleted > 0)
        buf_printf(to, ", %u item%s deleted later", deleted, plural(deleted));
    say_disks(outcome, to);
    judge_say_homes(outcome, to);
    judge_say_service(outcome, to);
    if ((outcome->scenario->cluster.mode == SCENARIO_STRONG || outcome->has_journal) &&
        measure_data(outcome, METRIC_LINEARIZABLE, &value))
        buf_printf(to, ", %slinearizable", value != 0 ? "" : "not ");
    say_lost_updates(outcome, to);
    if (measure_data(outcome, METRIC_REPEATED_WRITES, &value) && value > 0)
        buf_printf(to, ", %s%.0f repeated write%s",
                   measure_doubt(outcome, METRIC_REPEATED_WRITES) > 0 ? "at least " : "", value,
                   value == 1 ? "" : "s");
    else if (outcome->missing.perhaps_repeated > 0)
        buf_printf(to, ", up to %u repeated write%s", outcome->missing.perhaps_repeated,
                   plural(outcome->missing.perhaps_repeated));
    if (measure_data(outcome, METRIC_STALE_READS, &value) && value > 0)
        buf_printf(to, ", %s%.0f stale read%s",
                   measure_doubt(outcome, METRIC_STALE_READS) > 0 ? "at least " : "", value,
                   value == 1 ? "" : "s");
    if (outcome->tally.hits.stale > 0)
        buf_printf(to, ", %" PRIu64 " of them from a DAX cache that lacked a newer write",
                   outcome->tally.hits.stale);
    if (outcome->tally.hits.doubtful > 0)
        buf_printf(to, ", %" PRIu64 " hit%s of DAX perhaps stale", outcome->tally.hits.doubtful,
                   plural(outcome->tally.hits.doubtful));
    say_findings(outcome, to);
    say_phases(outcome, to);
    uint32_t departed = 0;
    for (uint32_t i = 0; i < outcome->table_count; i++)
        departed += outcome_has_departed(&outcome->tables[i]);
    if (departed > 0)
        buf_printf(to, ", %u replica%s left a global table and may differ from it", departed,
                   plural(departed));
    bool misleads = departed > 0 || outcome_has_event(outcome, OUTCOME_UNREADABLE);
    if (!measure_data(outcome, METRIC_CONVERGED, &value) || (value != 0 && misleads))
        return;
    if (value == 0)
        buf_append_text(to, ", Regions differ in the end");
    else if (outcome->converged_ns == 0 || outcome->healed_ns == 0 ||
             measure_converge_is_bound(outcome))
        buf_append_text(to, ", all Regions equal");
    else if (measure_data(outcome, METRIC_CONVERGE, &value))
        buf_printf(to, ", all Regions equal within %s after healing",
                   measure_text(METRIC_CONVERGE, value).text);
}

/* Regions that have made writes. */
static uint32_t count_writers(const struct outcome *outcome)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (!op->final && history_kind_writes((enum history_kind)op->kind))
            regions |= UINT64_C(1) << history_writer(op);
    }
    return (uint32_t)__builtin_popcountll(regions);
}

/* Never a reason to fail: the scenario says what it asks for, and the machine what it can do. */
static void say_load(const struct outcome *outcome, struct buf *to)
{
    uint32_t writers = count_writers(outcome), all = outcome->scenario->cluster.data_count;
    if (!outcome_fell_short(outcome))
        return;
    buf_printf(to, "; asked %" PRIu64 "/s, %" PRIu64 "/s were begun", outcome->asked_per_s,
               outcome->begun_per_s);
    if (writers > 0 && writers < all)
        buf_printf(to, ", writes in %u of %u Regions", writers, all);
}

/* A verdict has no full stop at its end. */
static void say_events(const struct outcome *outcome, struct buf *to)
{
    static const char *const kinds[] = {OUTCOME_AWS_TROUBLE, OUTCOME_AWS_KEY,
                                        OUTCOME_AWS_UNSEEN,  OUTCOME_FAULTS_UNSEEN,
                                        OUTCOME_FAULT_ENDED, OUTCOME_FAULT_MET};
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        bool told = false;
        for (size_t j = 0; j < array_len(kinds); j++)
            told |= strcmp(outcome->events[i].kind, kinds[j]) == 0;
        if (!told)
            continue;
        buf_printf(to, "%s %s", to->at[to->len - 1] == '.' ? "" : ".", outcome->events[i].text);
        to->len -= to->at[to->len - 1] == '.';
    }
}

const char *judge_exit_text(enum outcome_exit exit)
{
    static const char *const words[] = {[OUTCOME_PASS] = "pass",
                                        [OUTCOME_WRONG] = "wrong",
                                        [OUTCOME_HARNESS] = "harness error",
                                        [OUTCOME_UNKNOWN] = "unknown",
                                        [OUTCOME_SLOW] = "too slow"};
    return words[exit];
}

const char *judge_sentence(struct outcome *outcome)
{
    struct buf reason cleanup(buf_deinit) = {0}, facts cleanup(buf_deinit) = {0},
                      all cleanup(buf_deinit) = {0};
    bool misnamed = outcome->tables_unmet != NULL && outcome->tally.left_out > 0;
    bool no_write = outcome->exit == OUTCOME_UNKNOWN && !misnamed && judge_saw_no_write(outcome);
    if (no_write) { /* then figures such as "RPO 0" would mislead */
        judge_say_no_write(outcome, &reason);
    } else {
        say_reason(outcome, &reason);
        say_facts(outcome, &facts);
    }
    buf_printf(&all, reason.len > 0 && facts.len > 0 ? "%s: %s (%s)" : "%s: %s%s",
               judge_exit_text(outcome->exit), buf_text(&reason), buf_text(&facts));
    if (outcome->tally.has_gap && outcome->exit != OUTCOME_UNKNOWN) {
        buf_append_text(&all, "; ");
        judge_say_gap(outcome, &all);
    }
    say_unlimited(outcome, &all);
    judge_say_direct(outcome, &all);
    say_load(outcome, &all);
    judge_say_served(outcome, &all);
    if (outcome->unjudged.table_count > 0 && !no_write)
        buf_append_text(&all, "; only the data of `workload.tables` is judged");
    say_events(outcome, &all);
    return bytes_copy_text(&outcome->arena, buf_view(&all));
}
