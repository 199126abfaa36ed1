/* SPDX-License-Identifier: Apache-2.0 */
/* The check `duplicates`: no request takes effect twice, and no operation stores more items than
 * usual. */

#include "chaos/checker/checks/checks.h"
#include "chaos/history/calls.h"

static void add_repeats(struct check_finding *finding, const char *table,
                        struct repeat_counts counts)
{
    const bool doubtful = counts.certain == 0;
    const uint32_t count = doubtful ? counts.doubtful : counts.certain;
    if (count == 0)
        return;
    const char *text = outcome_text(finding->outcome, "%s%s changed an item of table %s twice.",
                                    doubtful ? "Perhaps " : "",
                                    text_counted(count, "retried request").text, table);
    check_add(finding,
              (struct check_problem){doubtful ? CHECK_UNKNOWN : CHECK_FAILED, table, count, text,
                                     "Give the write a condition that fails once it has taken "
                                     "effect, such as on the request's id.",
                                     .metric = METRIC_REPEATED_WRITES});
}

static void check_repeats(struct check_finding *finding)
{
    const struct outcome *outcome = finding->outcome;
    const struct repeat_counts *tables = outcome->missing.table_repeats;
    if (check_take_thresholds(finding, METRIC_REPEATED_WRITES))
        return;
    if (outcome->missing.repeats_unknown)
        check_add(finding, (struct check_problem){CHECK_UNKNOWN, .metric = METRIC_REPEATED_WRITES});
    else
        check_take_gap(finding, METRIC_REPEATED_WRITES);
    for (uint32_t i = 1; tables != NULL && i < outcome->versions->name_count; i++)
        add_repeats(finding, outcome->versions->names[i].text, tables[i]);
}

void check_of_duplicates(struct check_finding *finding)
{
    check_repeats(finding);
    if (finding->outcome->evidence->journeys.count > 0)
        check_take_harm(
            finding, HARM_DUPLICATED, "stored more items, or added to one more often, than usual",
            "Make each item's key from the request, such as from its idempotency key, so that a "
            "repeat writes the same item. A lookup in the local Region can miss the first write. "
            "Give an ADD a condition that fails once it has taken effect.");
    else
        check_take_harm(finding, HARM_DUPLICATED, "stored more items than usual",
                        "Retry with the same key, because a write that got an error may have taken "
                        "effect.");
}
