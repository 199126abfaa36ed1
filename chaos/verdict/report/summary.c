/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the notes of a judged run, and puts them in the order in which they are shown. This file
 * also finds the last ones: each limit, and the reasons for the verdict. */

#include "chaos/verdict/report/summary.h"

#include <math.h>

#include "chaos/base/text/json_get.h"
#include "chaos/verdict/judge/judge.h"
#include "chaos/verdict/judge/measure.h"
#include "chaos/verdict/report/report.h"
#include "chaos/verdict/report/table_rows.h"
#include "conflict/base/alloc.h"

static const char *const parts[] = {
    [NOTE_KIND_HEADLINE] = "headline", [NOTE_KIND_REMARK] = "headline",
    [NOTE_KIND_EVENT] = "timeline",    [NOTE_KIND_FIGURE] = "figures",
    [NOTE_KIND_WARNING] = "figures",   [NOTE_KIND_CAVEAT] = "figures",
    [NOTE_KIND_DOUBT] = "figures",     [NOTE_KIND_LIMIT] = "limits",
    [NOTE_KIND_VERDICT] = "verdict"};

static void set_text(json_t *note, const char *member, const char *text)
{
    json_object_set_new(note, member, text_json_new(text));
}

static void add_to_list(json_t *note, const char *member, const char *text)
{
    if (text != NULL && json_object_get(note, member) == NULL)
        json_object_set_new(note, member, json_array());
    if (text != NULL && !note_has(note, member, text))
        json_array_append_new(json_object_get(note, member), json_string(text));
}

/* ---- Adding ---- */

json_t *summary_take(struct summary *summary, enum note_code code, json_t *note)
{
    enum note_kind kind = note_rows[code].kind;
    json_t *kept = NULL;
    if (note == NULL)
        return NULL;
    json_each(each, summary->notes)
        if ((kind == NOTE_KIND_DOUBT || code == NOTE_DIRECT_WRITES) &&
            json_has_text(each, "code", json_get_text(note, "code")))
            kept = each;
    if (kept == NULL) {
        bool of_limit = kind == NOTE_KIND_DOUBT && strcmp(summary->topic, "verdict") == 0;
        set_text(note, "part", parts[of_limit ? NOTE_KIND_LIMIT : kind]);
        json_array_append(summary->notes, kept = note);
    }
    json_decref(note);
    add_to_list(kept, "topics", summary->topic);
    add_to_list(kept, "about", summary->about);
    return kept;
}

json_t *summary_add(struct summary *summary, enum note_code code, json_t *const *arguments)
{
    return summary_take(summary, code, note_make(code, arguments));
}

struct phrase summary_moment(const struct outcome *outcome, uint64_t at_ns)
{
    if (outcome->evidence->excerpt)
        return text_phrase("%.10s", strchr(text_date(facts_wall_ms(outcome, at_ns)).text, 'T') + 1);
    return text_phrase("%.1f s", (double)(int64_t)(at_ns - outcome->evidence->began_ns) / 1e9);
}

void summary_date(struct summary *summary, uint64_t at_ns, json_t *note)
{
    set_text(note, "label", summary_moment(summary->outcome, at_ns).text);
    json_object_set_new(note, "at_ns",
                        json_integer((int64_t)(at_ns - summary->outcome->evidence->began_ns)));
}

json_t *summary_figure(const struct summary *summary, enum scenario_metric metric)
{
    return note_figure(metric, measure(summary->outcome, metric));
}

json_t *summary_events(struct summary *summary, const char *kind, enum note_code code)
{
    json_t *last = NULL;
    for (uint32_t i = 0; i < summary->outcome->evidence->event_count; i++)
        if (strcmp(summary->outcome->evidence->events[i].kind, kind) == 0)
            last = note_add(summary, code, summary->outcome->evidence->events[i].text);
    return last;
}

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
    if (found->result == THRESHOLD_HOLDS)
        return is_told(found->expect) || !facts_is_exact(metric, range) ||
                       range.most == found->expect->limit
                   ? NULL
                   : note_figure(metric, range);
    if (found->result == THRESHOLD_UNKNOWN &&
        (is_told(found->expect) || (range.least == 0 && range_is_open(range))))
        return NULL;
    if (!facts_is_exact(metric, range_between(range.least, found->expect->limit, range.why)) ||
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
    return outcome_text(outcome, "--%s%s%s%s%s", option, sign == NULL ? "" : " ",
                        sign == NULL ? "" : sign + 1, of_table ? " of " : "",
                        of_table ? expect->table : "");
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
    summary->about = NULL;
    set_text(found->note, "label",
             !of_options ? expect->text
             : given     ? option_of(outcome, expect)
                         : info->name);
    if (info->new_name != NULL) /* programs find a limit by its label, so that stays as typed */
        set_text(found->note, "shown_label",
                 outcome_text(outcome, "%s%s", info->new_name,
                              expect->text + strcspn(expect->text, " ")));
    set_text(found->note, "result", facts_exit(judge_limit(outcome, found)));
    set_text(found->note, "tone", !known ? "warning" : holds ? "good" : "bad");
    if (!known || found->range.why == RANGE_ROUTING ||
        (!holds && !facts_is_exact(expect->metric, found->range)))
        summary_explain(summary, expect);
}

/* Whether a limit is about the missing writes of this kind: of one table or, if NULL, of all. */
static bool is_limited(const struct outcome *outcome, enum scenario_metric metric,
                       const char *table)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct scenario_expect *expect = outcome->expects[i].expect;
        uint8_t limited = expect->metric;
        bool of_rpo = limited == METRIC_RPO_ITEMS || limited == METRIC_RPO_TIME ||
                      limited == METRIC_RPO_BYTES;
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

static void add_failure(struct summary *summary)
{
    const struct evidence_fault *dud = judge_dud(summary->outcome);
    struct buf target cleanup(buf_deinit) = {0};
    if (note_add(summary, NOTE_RUN_FAILED, summary->outcome->evidence->harness) != NULL ||
        dud == NULL)
        return;
    evidence_fault_print(dud, &target);
    note_add(summary, dud->refused ? NOTE_FAULT_REFUSED : NOTE_FAULT_MISSED, dud->id,
             scenario_verb_info(dud->verb)->name, buf_text(&target), dud->evidence);
}

/* The gravest reason comes first. */
static void add_verdict(struct summary *summary)
{
    struct outcome *outcome = summary->outcome;
    const struct evidence *evidence = outcome->evidence;
    uint32_t counts[OUTCOME_SLOW + 1] = {0};
    bool cut_off = false;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        struct outcome_expect *found = &outcome->expects[i];
        add_limit(summary, found);
        counts[judge_limit(outcome, found)] += found->note != NULL;
        cut_off |= found->result != THRESHOLD_HOLDS && found->expect->metric == METRIC_EXIT_CODE &&
                   evidence->cut_off;
    }
    add_failure(summary);
    const struct outcome_check *wrong = judge_disagreement(outcome);
    add_check(summary, wrong != NULL ? wrong : judge_first_check(outcome, VERDICT_WRONG));
    if (outcome->exit == OUTCOME_UNKNOWN) {
        add_check(summary, judge_first_check(outcome, VERDICT_UNKNOWN));
        note_add(summary, NOTE_LIMITS_UNKNOWN, counts[OUTCOME_UNKNOWN]);
        if (outcome->incomplete != NULL && evidence->ongoing)
            note_add(summary, NOTE_INCOMPLETE);
    }
    if (cut_off && evidence->stopped == NULL)
        note_add(summary, NOTE_PROGRAM_CUT_OFF);
    note_add(summary, NOTE_LIMITS_BROKEN, counts[OUTCOME_WRONG] + counts[OUTCOME_SLOW]);
    note_add(summary, NOTE_STOPPED, evidence->stopped);
    for (uint32_t i = 0; i < evidence->phase_count; i++)
        note_add(summary, NOTE_PHASE_TIMED_OUT,
                 evidence->phases[i].timed_out ? evidence->phases[i].name : NULL);
    if (outcome->exit == OUTCOME_PASS &&
        note_add(summary, NOTE_UNLIMITED,
                 count_unlimited(outcome, METRIC_RPO_COUNT) +
                     count_unlimited(outcome, METRIC_LOST_UPDATES),
                 evidence->of_options ? "--missing 0" : "`missing: 0` to `expect`") == NULL)
        note_add(summary, NOTE_PASSED, counts[OUTCOME_PASS]);
    json_each(note, summary->notes)
        if (note_has(note, "part", "verdict"))
            set_text(note, "tone", outcome->exit == OUTCOME_PASS ? "good" : "bad");
}

/* ---- All ---- */

/* By part. The headline's figures precede its remarks, and the timeline goes by time. */
static bool comes_before(const json_t *a, const json_t *b)
{
    size_t places[2] = {0};
    for (size_t i = 0; i < 2; i++)
        while (!note_has(i == 0 ? a : b, "part", parts[places[i]]))
            places[i]++;
    if (places[0] != places[1])
        return places[0] < places[1];
    if (places[0] == NOTE_KIND_HEADLINE)
        return note_is_headline(a) && !note_is_headline(b);
    return json_object_get(a, "at_ns") != NULL &&
           (json_object_get(b, "at_ns") == NULL ||
            json_get_integer(a, "at_ns") < json_get_integer(b, "at_ns"));
}

void report_summarize(struct outcome *outcome)
{
    struct summary summary = {outcome, json_array(), .topic = "faults"};
    bool struck = summary_faults(&summary);
    summary.topic = "tables";
    table_rows_add(&summary);
    summary.topic = "service";
    summary_waits(&summary, struck);
    summary_leader_gaps(&summary);
    summary.topic = "users";
    summary_users(&summary);
    summary.topic = "service";
    summary_requests(&summary);
    summary.topic = "accounting";
    summary_accounting(&summary);
    summary.topic = "missing";
    summary_missing(&summary);
    summary.topic = "service";
    summary_homes(&summary);
    summary.topic = "verdict";
    add_verdict(&summary);

    json_decref(outcome->notes);
    outcome->notes = json_array();
    json_each(note, summary.notes) {
        size_t at = json_array_size(outcome->notes);
        while (at > 0 && comes_before(note, json_array_get(outcome->notes, at - 1)))
            at--;
        /* Two faults may share their Region's return. */
        if (!note_has(note, "code", "back") ||
            !json_equal(note, json_array_get(outcome->notes, at - 1)))
            json_array_insert(outcome->notes, at, note);
    }
    json_decref(summary.notes);
    struct buf text cleanup(buf_deinit) = {0};
    const struct phrase word = text_phrase("%s: ", facts_exit_text(outcome->exit));
    note_join(outcome->notes, (struct note_style){word.text, .brief = true}, &text);
    outcome->verdict = bytes_copy_text(&outcome->arena, buf_view(&text));
}
