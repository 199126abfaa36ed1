/* SPDX-License-Identifier: Apache-2.0 */
/* Words the problems that a scenario's checks have found, and what its waivers have covered. */

#include "chaos/report/summary/summary.h"

#include "chaos/base/text/json_get.h"
#include "chaos/checker/checks/checks.h"
#include "chaos/checker/judge.h"

static const char *threshold_sentence(struct outcome *outcome, const struct outcome_expect *found)
{
    const struct scenario_expect *expect = found->expect;
    const bool of_rto = expect->metric == METRIC_FAILOVER;
    const bool of_rpo = expect->table == NULL && (expect->metric == METRIC_RPO_TIME ||
                                                  expect->metric == METRIC_STRANDED_TIME);
    const char *subject = of_rto || of_rpo
                              ? outcome_text(outcome, "%s of %s", of_rto ? "RTO" : "RPO",
                                             facts_limit_text(expect->limit).text)
                              : outcome_text(outcome, "threshold %s", note_label(found->note));
    if (found->result == THRESHOLD_UNKNOWN)
        return outcome_text(outcome, "Tidemark cannot tell whether the %s was met.", subject);
    if (scenario_metric_info(expect->metric)->unit == METRIC_UNIT_BOOL)
        return outcome_text(outcome, "The %s was missed.", subject);
    return outcome_text(outcome, "The %s was missed: %s %s%s.", subject,
                        of_rto   ? "the failover time was"
                        : of_rpo ? "the oldest write that had not replicated was"
                                 : "the run measured",
                        facts_range_text(expect->metric, found->range).text, of_rpo ? " old" : "");
}

/* Thresholds and checkers have notes of their own. */
static void add_problem(struct summary *summary, const struct check_finding *finding,
                        struct check_problem *problem)
{
    struct outcome *outcome = summary->outcome;
    const char *name = scenario_check_infos[finding->check].name;
    const bool has_note = problem->threshold != NULL || problem->checker != NULL;
    if (problem->threshold != NULL) {
        problem->text = threshold_sentence(outcome, problem->threshold);
    } else if (problem->text == NULL) {
        problem->text = outcome_text(outcome, "The check %s lacks evidence.", name);
        summary_explain_range(summary, problem->metric);
    }
    const size_t len = strlen(problem->text);
    const char *clause =
        outcome_text(outcome, "%.*s", (int)(len - (problem->text[len - 1] == '.')), problem->text);
    if (problem->waiver != NULL) {
        note_add(summary, NOTE_WAIVED, problem->waiver->text, clause);
    } else if (!has_note && problem->result == finding->result) {
        json_t *note =
            note_add(summary, problem->result == CHECK_FAILED ? NOTE_PROBLEM : NOTE_PROBLEM_UNKNOWN,
                     name, clause, problem->subject, problem->count);
        if (problem->advice != NULL)
            note_set_text(note, "advice", problem->advice);
    }
}

void summary_checks(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    for (uint32_t i = 0; i < outcome->finding_count && outcome->exit != OUTCOME_HARNESS; i++)
        for (uint32_t j = 0; j < outcome->findings[i].count; j++)
            add_problem(summary, &outcome->findings[i], &outcome->findings[i].problems[j]);
}
