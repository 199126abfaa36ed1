/* SPDX-License-Identifier: Apache-2.0 */
/* The check `crashes`: neither the program nor an instance ends by itself, each instance comes back
 * after the outage, and a further one can start during it. */

#include "chaos/checker/checks/checks.h"

static void judge_scale_out(struct check_finding *finding, const struct evidence_event *event)
{
    struct outcome *outcome = finding->outcome;
    if (event->region >= outcome->scenario->cluster.data_count)
        return;
    const char *region = outcome->scenario->cluster.region[event->region].name;
    struct check_problem problem = {CHECK_FAILED, .metric = SCENARIO_METRIC_COUNT};
    if (strcmp(event->kind, EVIDENCE_SCALE_OUT_SKIPPED) == 0) {
        problem.result = CHECK_UNKNOWN;
        problem.text = outcome_text(outcome,
                                    "Your service in %s called %s when it first started. A new "
                                    "instance, started during the outage, made no such call.",
                                    region, event->text);
        problem.advice = "If it has read a file that the first one left, it fails on AWS, where a "
                         "new instance has an empty disk. Run the drill without that cache.";
    } else if (strcmp(event->kind, EVIDENCE_SCALE_OUT_FAILED) == 0 &&
               blame_of(outcome, BLAME_SCALE_OUT, event->region) != NULL) {
        problem.text = outcome_text(
            outcome, "A new instance of your service in %s, started during the outage, %s.", region,
            event->text);
        problem.cause = CHECK_CAUSE_SCALE_OUT;
    }
    if (problem.text != NULL)
        check_add(finding, problem);
}

void check_of_crashes(struct check_finding *finding)
{
    struct outcome *outcome = finding->outcome;
    finding->checked = (outcome->scenario->workload.exec != NULL) + outcome_has_service(outcome);
    if (!outcome_has_threshold(outcome, METRIC_SURVIVED) &&
        measure(outcome, METRIC_SURVIVED).most == 0)
        check_add(finding, (struct check_problem){
                               CHECK_FAILED, .text = "Your program or service ended by itself.",
                               .metric = METRIC_SURVIVED});
    for (uint32_t i = 0; i < outcome->evidence->event_count; i++)
        judge_scale_out(finding, &outcome->evidence->events[i]);
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++) {
        const char *region = outcome->scenario->cluster.region[i].name;
        const uint64_t ns = measure_instance_absence_ns(outcome, i);
        if (ns == 0)
            continue;
        check_add(finding,
                  (struct check_problem){
                      CHECK_FAILED,
                      .text = outcome_text(outcome,
                                           "Your service in %s was not back %s after the outage.",
                                           region, text_duration(ns).text),
                      .advice = outcome_text(outcome,
                                             "Read service-%s.log. If the service only starts "
                                             "slowly, wait longer after the outage (--after).",
                                             region),
                      .metric = SCENARIO_METRIC_COUNT});
    }
}
