/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the last notes of a report: each threshold's result, and the reasons for the verdict. A
 * pass gets a warning for damage that no threshold covers, and for each caveat. */

#include "chaos/report/summary/summary.h"

#include <math.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/checks/checks.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/instant.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/checker/measure/untested.h"
#include "conflict/base/alloc.h"

/* ---- Limits ---- */

/* A kept limit does not repeat a figure that other notes have. */
static bool is_told(const struct scenario_expect *expect)
{
    return expect->region == SCENARIO_REGION_ALL &&
           (scenario_metric_info(expect->metric)->option != NULL ||
            scenario_metric_info(expect->metric)->unit == METRIC_UNIT_BOOL ||
            expect->metric == METRIC_RPO_TIME || expect->metric == METRIC_LOST_UPDATES ||
            expect->metric == METRIC_CONVERGE);
}

static json_t *figure_of(const struct outcome_expect *found)
{
    enum scenario_metric metric = found->expect->metric;
    const struct range range = found->range;
    if (found->result == THRESHOLD_BROKEN && found->compared != THRESHOLD_BROKEN) {
        json_t *figure = facts_bounds(metric, range);
        json_object_set_new(
            figure, "text",
            json_sprintf("see the check %s", scenario_check_infos[check_find_owner(found)].name));
        return figure;
    }
    if (found->result == THRESHOLD_HOLDS)
        return is_told(found->expect) || !facts_is_exact(metric, range) ||
                       range.most == found->expect->limit
                   ? NULL
                   : note_figure(metric, range);
    if (found->result == THRESHOLD_UNKNOWN &&
        (is_told(found->expect) || (range.least == 0 && range_is_open(range))))
        return NULL;
    if (strcmp(facts_text(metric, range.least).text,
               facts_text(metric, found->expect->limit).text) != 0 ||
        (range.least == 0 && range.most > 0))
        return note_figure(metric, range);
    /* A figure that is rounded to its limit would seem to keep it. */
    json_t *figure = facts_bounds(metric, range);
    json_object_set_new(figure, "text", json_string(measure_text(metric, range.least).text));
    return figure;
}

/* The threshold as its option was typed. */
static const char *option_of(struct outcome *outcome, const struct scenario_expect *expect)
{
    const char *option = scenario_metric_info(expect->metric)->option,
               *sign = strchr(expect->text, '=');
    if (option == NULL)
        return expect->text;
    bool of_table = expect->table != NULL;
    bool of_writes = strcmp(option, "rpo") == 0 && expect->limit > 0 &&
                     scenario_metric_info(expect->metric)->unit == METRIC_UNIT_NUMBER;
    return outcome_text(outcome, "--%s%s%s%s%s%s", option, sign == NULL ? "" : " ",
                        sign == NULL ? "" : sign + 1, of_writes ? " writes" : "",
                        of_table ? " of " : "", of_table ? expect->table : "");
}

/* Names a drill's own thresholds in words, because its user has never typed their keys. NULL: the
 * label is the user's own. */
static const char *words_of(struct outcome *outcome, const struct scenario_expect *expect)
{
    if (expect->metric == METRIC_FAILOVER && strchr(expect->text, '=') != NULL)
        return outcome_text(outcome, "RTO %s", strchr(expect->text, '=') + 1);
    return expect->metric == METRIC_FAILED_OVER      ? "Failed over"
           : expect->metric == METRIC_SURVIVED       ? "Kept working"
           : expect->comparison != SCENARIO_AT_LEAST ? NULL
           : expect->metric == METRIC_TAKEOVER       ? "Time to take over"
                                                     : "Time of users' errors";
}

static void add_limit(struct summary *summary, struct outcome_expect *found)
{
    struct outcome *outcome = summary->outcome;
    const struct scenario_expect *expect = found->expect;
    const struct metric_info *info = scenario_metric_info(expect->metric);
    bool of_options = outcome->evidence->of_options,
         given = expect->comparison != SCENARIO_AT_LEAST;
    bool known = found->result != THRESHOLD_UNKNOWN, holds = found->result == THRESHOLD_HOLDS;
    if (of_options && !given && holds)
        return; /* a drill's own limit, which asks only that the figure be measured */
    summary->about = info->name;
    found->note = note_add(summary,
                           !known  ? NOTE_LIMIT_UNKNOWN
                           : holds ? NOTE_LIMIT_KEPT
                                   : NOTE_LIMIT_BROKEN,
                           figure_of(found));
    bool lacks_lag = found->compared == THRESHOLD_UNKNOWN &&
                     range_compare(found->range, expect) == THRESHOLD_HOLDS;
    if (lacks_lag)
        note_add(summary, NOTE_LINKS_INSTANT, note_duration(INSTANT_MARGIN_NS));
    if (!known && found->compared != THRESHOLD_UNKNOWN)
        note_add(summary, NOTE_FIGURE_INSUFFICIENT);
    summary->about = NULL;
    note_set_text(found->note, "label",
                  !of_options ? expect->text
                  : given     ? option_of(outcome, expect)
                              : info->name);
    if (info->new_name != NULL) /* programs find a limit by its label, so that stays as typed */
        note_set_text(found->note, "shown_label",
                      outcome_text(outcome, "%s%s", info->new_name,
                                   expect->text + strcspn(expect->text, " ")));
    if (evidence_is_of_drill(outcome->evidence) && words_of(outcome, expect) != NULL) {
        note_set_text(found->note, "shown_label", words_of(outcome, expect));
        /* A missing proof of recovery adds nothing to a check that has failed. */
        if (!known && expect->metric != METRIC_FAILOVER &&
            outcome->findings[check_find_owner(found)].result == CHECK_FAILED)
            json_object_set_new(found->note, "implied", json_true());
    }
    note_set_text(found->note, "result", facts_exit(found->exit));
    note_set_text(found->note, "tone", !known ? "warning" : holds ? "good" : "bad");
    if (!lacks_lag &&
        (found->compared == THRESHOLD_UNKNOWN || found->range.why == RANGE_ROUTING ||
         (found->compared == THRESHOLD_BROKEN && !facts_is_exact(expect->metric, found->range))))
        summary_explain(summary, expect);
}

/* ---- Warnings ---- */

/* Whether a limit is about the missing writes of this kind: of one table or, if NULL, of all. */
static bool is_limited(const struct outcome *outcome, enum scenario_metric metric,
                       const char *table)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct scenario_expect *expect = outcome->expects[i].expect;
        uint8_t limited = expect->metric;
        bool of_rpo = limited == METRIC_RPO_ITEMS || limited == METRIC_RPO_TIME ||
                      limited == METRIC_RPO_BYTES || scenario_metric_is_stranded(limited);
        if ((limited == metric || limited == METRIC_MISSING ||
             (of_rpo && metric == METRIC_RPO_COUNT)) &&
            (expect->table == NULL || (table != NULL && strcmp(table, expect->table) == 0)))
            return true;
    }
    return false;
}

/* Counts the missing writes of this kind that no limit is about. */
static uint64_t count_unlimited(const struct outcome *outcome, enum scenario_metric metric)
{
    if (is_limited(outcome, metric, NULL))
        return 0;
    double count = measure(outcome, metric).least;
    for (uint32_t i = 1; i < outcome->table_count; i++)
        if (is_limited(outcome, metric, outcome->versions->names[i].text))
            count -= measure_of_table(outcome, outcome->versions->names[i].text, metric).least;
    return (uint64_t)fmax(0, count);
}

/* The same for other damage, which only its own threshold covers. */
static uint64_t count_uncovered(const struct outcome *outcome, enum scenario_metric metric)
{
    return outcome_has_threshold(outcome, metric) ? 0 : (uint64_t)measure(outcome, metric).least;
}

static void add_damage(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    uint64_t lost = count_unlimited(outcome, METRIC_RPO_COUNT),
             overwritten = count_unlimited(outcome, METRIC_LOST_UPDATES);
    note_add(summary, NOTE_UNLIMITED, lost + overwritten, lost, lost > 0 && overwritten > 0,
             overwritten,
             outcome->evidence->of_options ? "--missing 0" : "`missing: 0` to `expect`");
    note_add(summary, NOTE_UNLIMITED_TORN, count_uncovered(outcome, METRIC_TORN));
    note_add(summary, NOTE_UNLIMITED_RESURRECTED, count_uncovered(outcome, METRIC_RESURRECTED));
    note_add(summary, NOTE_UNLIMITED_GRANTED, count_uncovered(outcome, METRIC_GRANTED_TWICE));
    note_add(summary, NOTE_UNLIMITED_HANDLED_TWICE, count_uncovered(outcome, METRIC_HANDLED_TWICE));
    note_add(summary, NOTE_UNLIMITED_HANDLED_LOST, count_uncovered(outcome, METRIC_HANDLED_LOST));
    note_add(summary, NOTE_REPLICA_LEFT, measure_has_forced_split(outcome));
}

static void add_caveats(struct summary *summary)
{
    json_t *seen cleanup(json_decrefp) = json_object(), *labels = json_array();
    uint32_t count = 0;
    json_each(note, summary->notes) {
        if (!json_get_flag(note, "caveat"))
            continue;
        count++;
        if (json_object_get(seen, note_label(note)) == NULL)
            json_array_append_new(labels, json_sprintf("\"%s\"", note_label(note)));
        json_object_set_new(seen, note_label(note), json_true());
    }
    note_add(summary, NOTE_CAVEATS, count, labels);
}

/* Adds the warnings of a pass, and puts the note that says it passed before them, at `first`. */
static void add_pass(struct summary *summary, size_t first, uint32_t met)
{
    struct outcome *outcome = summary->outcome;
    uint32_t named = 0, passed = 0;
    checks_each(finding, outcome) {
        named += outcome_has_check(outcome, finding->check);
        passed += outcome_has_check(outcome, finding->check) && finding->result == CHECK_PASSED;
    }
    const bool has_all_checks = named == CHECK_NAMED_COUNT; /* they judge all damage */
    if (!has_all_checks) {
        add_damage(summary);
        add_caveats(summary);
    }
    size_t end = json_array_size(summary->notes);
    outcome->warned = end > first && !has_all_checks;
    json_array_insert(summary->notes, first,
                      has_all_checks ? note_add(summary, NOTE_CHECKS_PASSED, passed)
                      : end > first  ? note_add(summary, NOTE_WARNED, met, met == 0)
                                     : note_add(summary, NOTE_PASSED, met));
    json_array_remove(summary->notes, end + 1);
}

/* ---- The verdict ---- */

static void add_check(struct summary *summary, const struct outcome_check *found)
{
    if (found == NULL)
        return;
    const char *finding = bytes_copy_text(&summary->outcome->arena, buf_view(&found->verdict.text));
    bool search = found->checker == CHECKER_REGISTER, of_homes = found->checker == CHECKER_HOMES;
    bool of_losses = found->checker == CHECKER_JOURNAL || found->checker == CHECKER_RPO;
    if (found->verdict.kind == VERDICT_WRONG) {
        note_add(summary, NOTE_CHECK_FAILED, found->name, finding);
        return;
    }
    note_add(summary, NOTE_CHECK_UNKNOWN, found->name, finding, search,
             !search && !of_homes && !of_losses);
    if (of_homes || of_losses)
        summary_explain(summary,
                        &(struct scenario_expect){of_homes ? METRIC_STRAYS : METRIC_MISSING,
                                                  .region = SCENARIO_REGION_ALL});
}

/* Names the log of the user's check. After a failure that is a warning, which all forms show. */
static void add_check_output(struct summary *summary)
{
    const struct outcome_check *found = measure_check(summary->outcome, CHECKER_USER);
    if (found == NULL || !summary->outcome->evidence->user_check.ended)
        return;
    note_add(summary,
             found->verdict.kind == VERDICT_OK ? NOTE_USER_CHECK_PASSED : NOTE_USER_CHECK_LOG);
}

static void add_failure(struct summary *summary)
{
    const struct evidence_fault *dud = judge_dud(summary->outcome);
    struct buf target cleanup(buf_deinit) = {0};
    const char *line = evidence_find_event(summary->outcome->evidence, EVIDENCE_EMULATOR_MISSING);
    if (summary_setup_failure(summary) != NULL ||
        note_add(summary, NOTE_RUN_FAILED, summary->outcome->evidence->harness) != NULL)
        return;
    if (judge_blames_emulator(summary->outcome))
        note_add(summary, NOTE_EMULATOR_BLAMED, line != NULL, line == NULL, line);
    if (dud == NULL)
        return;
    evidence_fault_print(dud, &target);
    note_add(summary, dud->refused ? NOTE_FAULT_REFUSED : NOTE_FAULT_MISSED, dud->id,
             scenario_verb_info(dud->verb)->name, buf_text(&target), dud->evidence);
}

json_t *summary_timeout_new(const struct outcome *outcome, uint32_t phase)
{
    const struct evidence *evidence = outcome->evidence;
    const struct scenario_until until = check_awaited(outcome, phase);
    if (!evidence->phases[phase].timed_out)
        return NULL;
    return note_new(NOTE_PHASE_TIMED_OUT, evidence->phases[phase].name, !evidence->of_options,
                    evidence->of_options,
                    until.writes != 0
                        ? note_new(NOTE_AWAITED_WRITES, until.writes)
                        : note_new(until.served               ? NOTE_AWAITED_USER
                                   : until.homes_written != 0 ? NOTE_AWAITED_HOME
                                                              : NOTE_AWAITED_REPLICAS),
                    facts_regions_json(outcome, until.regions | until.homes_written));
}

/* Beside wrong data, only the doubts of a named check are worth telling. */
static bool has_unknown_check(const struct outcome *outcome)
{
    checks_each(finding, outcome)
        if (finding->result == CHECK_UNKNOWN && outcome->exit != OUTCOME_HARNESS &&
            (outcome->result != OUTCOME_WRONG || outcome_has_check(outcome, finding->check)))
            return true;
    return false;
}

/* The gravest reason comes first. */
void summary_verdict(struct summary *summary)
{
    struct outcome *outcome = summary->outcome;
    const struct evidence *evidence = outcome->evidence;
    uint32_t counts[OUTCOME_SLOW + 1] = {0};
    bool cut_off = false;
    add_check_output(summary);
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        struct outcome_expect *found = &outcome->expects[i];
        add_limit(summary, found);
        if (found->result == THRESHOLD_HOLDS ||
            (found->exit != OUTCOME_PASS && !outcome_has_check(outcome, check_find_owner(found))))
            counts[found->exit] += found->note != NULL;
        cut_off |= found->result != THRESHOLD_HOLDS && found->expect->metric == METRIC_EXIT_CODE &&
                   evidence->cut_off;
    }
    size_t first = json_array_size(summary->notes);
    bool passes = outcome->exit == OUTCOME_PASS;
    add_failure(summary);
    summary_checks(summary);
    if (evidence->crashed_ns != 0 && outcome->exit == OUTCOME_WRONG &&
        outcome_has_threshold(outcome, METRIC_SURVIVED))
        note_add(summary, NOTE_PROGRAM_CRASHED, (uint32_t)evidence->exit_code,
                 evidence->healed_ns != 0 && evidence->healed_ns < evidence->crashed_ns);
    const struct balancer_event *crash = measure_find_instance_crash(outcome);
    if (crash != NULL && outcome->exit == OUTCOME_WRONG &&
        outcome_has_threshold(outcome, METRIC_SURVIVED))
        note_add(summary, NOTE_INSTANCE_CRASHED, facts_region(outcome, crash->region),
                 summary_moment(outcome, crash->at_ns).text);
    const struct outcome_check *wrong = judge_disagreement(outcome);
    add_check(summary, wrong != NULL ? wrong : judge_first_check(outcome, VERDICT_WRONG));
    if (cut_off && evidence->stopped == NULL)
        note_add(summary, NOTE_PROGRAM_CUT_OFF);
    note_add(summary, NOTE_LIMITS_BROKEN, counts[OUTCOME_WRONG] + counts[OUTCOME_SLOW]);
    if (outcome->exit == OUTCOME_UNKNOWN || has_unknown_check(outcome)) {
        add_check(summary, judge_first_check(outcome, VERDICT_UNKNOWN));
        note_add(summary, NOTE_LIMITS_UNKNOWN, counts[OUTCOME_UNKNOWN]);
        if (counts[OUTCOME_UNKNOWN] == 0 && measure_doubts_operations(outcome) &&
            !outcome_has_check(outcome, CHECK_RECOVERY))
            note_add(summary, NOTE_OPERATIONS_IN_DOUBT);
        note_add(summary, NOTE_THRESHOLD_REMOVED, outcome->scenario->removed_threshold);
        if (untested_lacks_sandbox(outcome))
            note_add(summary, outcome->scenario->cluster.sandbox ? NOTE_SANDBOX_BYPASSED
                                                                 : NOTE_SANDBOX_FORBIDDEN);
        if (outcome->incomplete != NULL && evidence->ongoing)
            note_add(summary, NOTE_INCOMPLETE);
        if (check_is_empty(outcome) && judge_first_check(outcome, VERDICT_UNKNOWN) == NULL)
            note_add(summary, NOTE_NOTHING_JUDGED);
    } else if (passes && outcome->incomplete != NULL && !evidence->ongoing &&
               !outcome_has_threshold(outcome, METRIC_MISSING)) {
        note_add(summary, NOTE_INCOMPLETE);
    }
    note_add(summary, NOTE_STOPPED, evidence->stopped);
    for (uint32_t i = 0; i < evidence->phase_count; i++)
        summary_take(summary, NOTE_PHASE_TIMED_OUT, summary_timeout_new(outcome, i));
    if (passes)
        add_pass(summary, first, counts[OUTCOME_PASS]);
    json_each(note, summary->notes)
        if (note_has(note, "part", "verdict"))
            note_set_text(note, "tone", !passes ? "bad" : outcome->warned ? "warning" : "good");
}
