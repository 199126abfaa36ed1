/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the findings of a run's checks into its row, each problem with its causes or its doubt. So
 * a row and its page agree. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/judge.h"
#include "chaos/drill/summary/row.h"
#include "chaos/report/summary/summary.h"
#include "conflict/base/alloc.h"

enum { ALIKE_SHOWN_MAX = 3 };

struct finder {
    struct row *row;
    const struct outcome *outcome;
    enum scenario_check check; /* of the problems that are added; CHECK_COUNT: of none */
    enum outcome_exit exit;    /* likewise */
    struct buf reason;         /* of the row */
};

static const char *text_of(const json_t *note)
{
    return json_get_text_or(note, "text", "");
}

static const char *advice_of(const struct check_problem *problem)
{
    return problem->advice != NULL ? problem->advice : "";
}

static uint32_t count_details(const json_t *note)
{
    uint32_t count = 0;
    json_each_member(name, value, (json_t *)note)
        count += json_is_string(value) || json_is_true(value) || json_number_value(value) != 0;
    return count;
}

static bool is_need(const json_t *note)
{
    return note_has(note, "code", "cause_need") || note_has(note, "code", "cause_resource_missing");
}

/* Takes the code and the advice of `note`, which may be NULL. Returns NULL for a key or a text that
 * the check has already. */
static struct row_problem *add_problem(struct finder *finder, const char *key, const json_t *note,
                                       struct buf *text)
{
    struct row *row = finder->row;
    const char *kept = row_keep(row, buf_text(text));
    key = row_keep(row, key);
    for (uint32_t i = 0; i < row->problem_count; i++)
        if (row->problems[i].check == finder->check &&
            (strcmp(row->problems[i].key, key) == 0 || strcmp(row->problems[i].text, kept) == 0))
            return NULL;
    struct row_problem *problem =
        arena_add(&row->arena, row->problems, row->problem_count, row->problem_cap);
    *problem = (struct row_problem){.key = key,
                                    .code = row_keep(row, json_get_text(note, "code")),
                                    .text = kept,
                                    .advice = row_keep(row, json_get_text(note, "advice")),
                                    .check = finder->check,
                                    .exit = finder->exit,
                                    .details = count_details(note),
                                    .is_need = is_need(note)};
    return problem;
}

/* Adds a note that is a reason by itself. */
static void add_note(struct finder *finder, const json_t *note, bool has_output)
{
    struct buf text cleanup(buf_deinit) = {0};
    char *key cleanup(text_release) =
        text_new("%s %s", json_get_text(note, "code"), json_get_text_or(note, "why", ""));
    row_append_sentence(json_get_text_or(note, "finding", text_of(note)), &text);
    row_append_sentence(buf_text(&text), &finder->reason);
    add_problem(finder, key, note, &text)->has_output = has_output;
}

/* ---- One problem ---- */

/* The table shows a slow failover, so only wrong data is named before its cause. */
static void add_cause(struct finder *finder, const struct check_problem *problem,
                      const json_t *cause)
{
    struct buf text cleanup(buf_deinit) = {0};
    char *key cleanup(text_release) =
        text_new("%s %s", json_get_text(cause, "code"), summary_subject(cause));
    row_append_sentence(finder->exit == OUTCOME_WRONG ? problem->text : "", &text);
    buf_printf(&text, "%s%s%s", text.len > 0 ? " " : "",
               finder->check == CHECK_USER ? "One possible cause: " : "", text_of(cause));
    if (finder->check == CHECK_RECOVERY)
        row_append_sentence(text_of(note_find(finder->outcome->notes, NOTE_LAST_TO_RECOVER)),
                            &text);
    struct row_problem *added = add_problem(finder, key, cause, &text);
    if (added == NULL)
        return;
    added->is_cause = true;
    added->has_output = finder->check == CHECK_USER || (added->is_need && problem->has_output);
    buf_printf(&finder->reason, "%s%s", finder->reason.len > 0 ? " " : "", text_of(cause));
}

/* Whether two problems of a check's own rules differ only in their subjects. One mistake often
 * shows in many tables or operations. */
static bool are_alike(const struct check_problem *a, const struct check_problem *b)
{
    return a->threshold == NULL && b->threshold == NULL && a->waiver == b->waiver &&
           a->result == b->result && a->metric == b->metric && a->cause_count == b->cause_count &&
           strcmp(advice_of(a), advice_of(b)) == 0 && strcmp(a->text, b->text) != 0;
}

/* Appends the problem's text, and those of the later ones that are like it. */
static void append_alike(const struct finder *finder, const struct check_problem *first,
                         struct buf *to)
{
    uint32_t count = 1;
    row_append_sentence(first->text, to);
    check_each_problem(other, &finder->outcome->findings[finder->check])
        if (other > first && are_alike(first, other) && ++count <= ALIKE_SHOWN_MAX)
            row_append_sentence(other->text, to);
    if (count > ALIKE_SHOWN_MAX)
        buf_printf(to, " The outage's page lists %u more.", count - ALIKE_SHOWN_MAX);
}

/* Whether the user has set the problem's threshold, or it has none and is the check's own. */
static bool is_users(const struct check_problem *problem)
{
    const struct scenario_expect *expect = problem->threshold ? problem->threshold->expect : NULL;
    return expect != NULL ? scenario_metric_info(expect->metric)->option != NULL &&
                                expect->comparison != SCENARIO_AT_LEAST
                          : problem->result == CHECK_FAILED || problem->advice != NULL;
}

/* Says what was seen of a problem without a cause. A doubt about its figure is no advice on fixing
 * a failure. */
static void add_unexplained(struct finder *finder, const struct check_problem *problem)
{
    const json_t *note = problem->doubt;
    const bool failed = problem->result == CHECK_FAILED;
    struct buf text cleanup(buf_deinit) = {0}, seen cleanup(buf_deinit) = {0};
    json_each(each, finder->outcome->notes)
        if (note_row_of(each)->use == NOTE_USE_SEEN && failed &&
            (problem->metric == METRIC_FAILOVER || problem->metric == METRIC_USER_OUTAGE))
            row_append_sentence(text_of(each), &seen);
    if (is_users(problem) || note == NULL)
        append_alike(finder, problem, &text);
    row_append_sentence(text_of(note), &text);
    if (!failed)
        row_append_sentence(buf_text(&text), &finder->reason);
    if (seen.len > 0)
        buf_printf(&text, " Tidemark found no cause, but this is what happened: %s",
                   buf_text(&seen));
    char *key cleanup(text_release) =
        text_new("%s %d %s %s %s", scenario_check_infos[finder->check].name, problem->metric,
                 problem->subject != NULL && problem->threshold != NULL ? problem->subject : "",
                 advice_of(problem), failed ? "" : json_get_text_or(note, "code", "?"));
    struct row_problem *added = add_problem(
        finder, key,
        note != NULL && !(failed && note_row_of(note)->kind == NOTE_KIND_DOUBT) ? note : NULL,
        &text);
    if (added != NULL && problem->advice != NULL)
        added->advice = row_keep(finder->row, problem->advice);
    if (added != NULL)
        added->has_output = problem->has_output;
}

/* ---- One check ---- */

/* Adds each failure. Of several doubts about thresholds, one explanation stands for all. */
static void add_finding(struct finder *finder, const struct check_finding *finding)
{
    const uint32_t first = finder->row->problem_count;
    const struct check_problem *unexplained = NULL;
    const struct outcome_expect *told = NULL; /* a threshold has a problem for each name */
    bool missed_time = false;
    finder->check = finding->check;
    finder->exit = finding->exit;
    check_each_problem(problem, finding) {
        if (problem->waiver != NULL || problem->result != finding->result ||
            (told != NULL && problem->threshold == told) ||
            (missed_time && problem->threshold == NULL && problem->metric == METRIC_FAILOVER))
            continue;
        const bool failed = problem->result == CHECK_FAILED;
        told = problem->threshold;
        missed_time |= failed && problem->threshold != NULL && problem->metric == METRIC_FAILOVER;
        row_append_sentence(failed ? problem->text : "", &finder->reason);
        for (uint32_t i = 0; i < problem->cause_count; i++)
            add_cause(finder, problem, problem->causes[i]);
        if (problem->cause_count > 0)
            continue;
        if (failed || problem->advice != NULL)
            add_unexplained(finder, problem);
        else if (unexplained == NULL || (unexplained->doubt == NULL && problem->doubt != NULL))
            unexplained = problem;
    }
    if (unexplained != NULL && (finder->row->problem_count == first || is_users(unexplained)))
        add_unexplained(finder, unexplained);
}

/* Whether the problem is of the whole run. So is a slow failover whose cause names no operation,
 * because the next run may see other operations recover last. */
static bool is_of_whole_run(const struct check_finding *finding,
                            const struct check_problem *problem)
{
    return problem->subject == NULL ||
           (finding->check == CHECK_RECOVERY && problem->cause_count > 0 &&
            *summary_subject(problem->causes[0]) == 0);
}

/* Lists the waivers that the check needs: one for each subject, or else one of the whole check. */
static json_t *list_waivers(const struct check_finding *finding)
{
    const char *name = scenario_check_infos[finding->check].name;
    json_t *set = json_object();
    check_each_problem(problem, finding) {
        if (problem->waiver != NULL)
            continue;
        if (is_of_whole_run(finding, problem)) {
            json_object_clear(set);
            json_object_set(set, name, json_true());
            break;
        }
        json_t *waiver cleanup(json_decrefp) = json_sprintf(
            "%s=%s", name, problem->narrower != NULL ? problem->narrower : problem->subject);
        json_object_set(set, waiver != NULL ? json_string_value(waiver) : name, json_true());
    }
    return set;
}

void row_take_checks(struct row_reader *reader)
{
    json_t *all cleanup(json_decrefp) = summary_checks_json(reader->outcome);
    checks_each(finding, reader->outcome)
        if (summary_lists_check(finding))
            reader->row->checks[finding->check] = (struct row_check){
                finding->result, finding->exit,
                json_incref(json_object_get(all, scenario_check_infos[finding->check].name)),
                list_waivers(finding)};
}

/* ---- All ---- */

static const json_t *find_fatal(const struct outcome *outcome)
{
    json_each(note, outcome->notes)
        if (note_row_of(note)->use == NOTE_USE_FATAL ||
            (outcome->exit == OUTCOME_HARNESS && note_has(note, "part", "verdict")))
            return note;
    return NULL;
}

/* A fatal note explains all doubts that follow from it. */
static void add_all(struct finder *finder)
{
    const struct outcome *outcome = finder->outcome;
    const json_t *fatal = find_fatal(outcome);
    const bool crashed =
        note_has(fatal, "code", "program_crashed") || note_has(fatal, "code", "instance_crashed");
    finder->check = crashed ? CHECK_CRASHES : CHECK_COUNT;
    json_each(note, outcome->notes)
        if (crashed && is_need(note))
            add_note(finder, note, false);
    if (fatal != NULL)
        add_note(finder, fatal, true);
    if (fatal != NULL && !crashed)
        return;
    for (enum check_result result = CHECK_FAILED; result > CHECK_PASSED; result--)
        checks_each(finding, outcome)
            if (finding->result == result &&
                (!crashed || (result == CHECK_FAILED && finding->check != CHECK_CRASHES &&
                              finding->check != CHECK_RECOVERY)))
                add_finding(finder, finding);
}

void row_find_problems(struct row_reader *reader)
{
    const struct outcome *outcome = reader->outcome;
    const struct scenario_checks *checks = &outcome->scenario->checks;
    struct row *row = reader->row;
    struct finder finder = {row, outcome, .exit = outcome->exit};
    row->strangers = json_object();
    for (uint32_t i = 0; i < checks->waiver_count; i++)
        if (!checks_know_subject(outcome, &checks->waivers[i]))
            json_object_set_nocheck(row->strangers, checks->waivers[i].text, json_true());
    if (outcome->exit == OUTCOME_PASS)
        return;
    add_all(&finder);
    if (row->problem_count == 0) {
        finder.check = CHECK_COUNT;
        finder.exit = outcome->exit;
        row_append_sentence(outcome->verdict, &finder.reason);
        add_problem(&finder, outcome->verdict, NULL, &finder.reason);
    }
    row->reason = row_keep(row, buf_text(&finder.reason));
    buf_deinit(&finder.reason);
}
