/* SPDX-License-Identifier: Apache-2.0 */
/* All that was done to the cluster and what it is judged by: phases, faults with the evidence that
 * they took effect, what happened besides, and each checker's word with its figures. */

#include <inttypes.h>

#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"
#include "chaos/report/html/page.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static void put_phases(struct page *page)
{
    static const char *const columns[] = {"Phase", "#From", "#Lasted", "Result", NULL};
    const struct outcome *outcome = page->outcome;
    if (outcome->phase_count == 0)
        return;
    page_table(page, "Phases", columns);
    for (uint32_t i = 0; i < outcome->phase_count; i++) {
        const struct outcome_phase *phase = &outcome->phases[i];
        page_put(page, "<tr><th scope=\"row\">");
        page_text(page, phase->name);
        page_put(page, "</th><td class=\"n\">");
        page_moment(page, phase->from_ns);
        page_put(page, "</td><td class=\"n\">");
        page_duration(page, phase->to_ns - phase->from_ns);
        page_put(page, phase->timed_out ? "</td><td class=\"doubt\">timed out</td></tr>\n"
                                        : "</td><td>done</td></tr>\n");
    }
    page_table_end(page);
}

void page_fault_target(struct page *page, const struct outcome_fault *fault)
{
    struct buf text cleanup(buf_deinit) = {0};
    outcome_fault_print(fault, &text);
    page_text(page, buf_text(&text));
}

static void put_fault(struct page *page, uint32_t number, const struct outcome_fault *fault)
{
    page_printf(page, "<tr><th scope=\"row\" class=\"nowrap\">F%" PRIu32 " ", number);
    page_text(page, fault->id);
    page_put(page, "</th><td class=\"nowrap\">");
    page_text(page, scenario_verb_info((enum scenario_verb)fault->verb)->name);
    page_put(page, "</td><td>");
    page_fault_target(page, fault);
    page_put(page, "</td><td class=\"n\">");
    page_moment(page, fault->from_ns);
    page_put(page, "</td><td class=\"n\">");
    if (fault->to_ns == 0)
        page_put(page, "to the end");
    else if (fault->to_ns == fault->from_ns)
        page_put(page, "once");
    else
        page_duration(page, fault->to_ns - fault->from_ns);
    page_put(page, fault->refused     ? "</td><td class=\"nowrap doubt\">! refused"
                   : fault->effective ? "</td><td class=\"nowrap good\">✓ took effect"
                                      : "</td><td class=\"nowrap doubt\">! no effect");
    page_put(page, "</td><td class=\"long\">");
    page_text(page, fault->evidence == NULL ? "" : fault->evidence);
    page_put(page, "</td></tr>\n");
}

static void put_faults(struct page *page)
{
    static const char *const columns[] = {"Fault",   "Kind",   "Target",   "#From",
                                          "#Lasted", "Effect", "Evidence", NULL};
    const struct outcome *outcome = page->outcome;
    uint32_t shown = outcome->fault_count < page->rows_max ? outcome->fault_count : page->rows_max;
    if (outcome->fault_count == 0 && summary_count_denials(outcome) > 0)
        page_put(page, "<p>A resource policy denied replication: see the events.</p>\n");
    else if (outcome->fault_count == 0)
        page_put(page, "<p>No fault was injected.</p>\n");
    else {
        page_table(page, "Faults, with evidence of their effect", columns);
        for (uint32_t i = 0; i < shown; i++)
            put_fault(page, i + 1, &outcome->faults[i]);
        page_table_end(page);
        page_cut(page, "faults", shown, outcome->fault_count);
    }
    put_phases(page);
}

static void put_events(struct page *page)
{
    static const char *const columns[] = {"#When", "Region", "Kind", "Details", NULL};
    const struct outcome *outcome = page->outcome;
    uint32_t shown = outcome->event_count < page->rows_max ? outcome->event_count : page->rows_max;
    if (outcome->event_count == 0)
        return;
    page_table(page, "Events", columns);
    for (uint32_t i = 0; i < shown; i++) {
        const struct outcome_event *event = &outcome->events[i];
        page_put(page, "<tr><td class=\"n\">");
        page_moment(page, event->at_ns);
        page_put(page, "</td><td class=\"nowrap\">");
        page_text(page, event->region < outcome->scenario->cluster.region_count
                            ? facts_region(outcome, event->region)
                            : "cluster");
        page_put(page, "</td><td>");
        page_text(page, event->kind);
        page_put(page, "</td><td class=\"long\">");
        page_text(page, event->text);
        page_put(page, "</td></tr>\n");
    }
    page_table_end(page);
    page_cut(page, "events", shown, outcome->event_count);
}

/* "rpo_ns 35000000" becomes "rpo 35 ms". */
static void put_figure(struct page *page, const struct verdict_figure *figure)
{
    size_t len = strlen(figure->name);
    bool time = len > 3 && strcmp(figure->name + len - 3, "_ns") == 0;
    page_put(page, "<span class=\"nowrap\">");
    page_bytes(page, bytes_make(figure->name, time ? len - 3 : len));
    page_put(page, " ");
    if (time || figure->value == UINT64_MAX)
        page_duration(page, figure->value);
    else
        page_count(page, figure->value);
    page_put(page, "</span>");
}

static void put_check(struct page *page, const struct outcome_check *check)
{
    static const char *const words[] = {
        [VERDICT_OK] = "<td class=\"nowrap good\">✓ ok</td>",
        [VERDICT_UNKNOWN] = "<td class=\"nowrap doubt\">? unknown</td>",
        [VERDICT_WRONG] = "<td class=\"nowrap bad\">✗ wrong</td>",
    };
    page_put(page, "<tr><th scope=\"row\">");
    page_text(page, check->name);
    page_put(page, "</th>");
    page_put(page, words[check->verdict.kind]);
    page_put(page, "<td class=\"long\">");
    page_bytes(page, facts_verdict(check));
    page_put(page, "<br/><span class=\"muted\">");
    for (uint32_t i = 0; i < check->verdict.figure_count; i++) {
        page_put(page, i == 0 ? "" : " · ");
        put_figure(page, &check->verdict.figures[i]);
    }
    page_put(page, "</span></td><td class=\"n\">");
    if (check->took_ns > 0)
        page_duration(page, check->took_ns);
    else
        page_put(page, "–");
    page_put(page, "</td></tr>\n");
}

static void put_checks(struct page *page)
{
    static const char *const columns[] = {"Check", "Verdict", "Finding", "#Took", NULL};
    const struct outcome *outcome = page->outcome;
    if (outcome->check_count == 0) {
        page_put(page, "<p>No check applies to this workload.</p>\n");
        return;
    }
    page_table(page, "Checks of the clients' requests and of the final data", columns);
    for (uint32_t i = 0; i < outcome->check_count; i++)
        put_check(page, &outcome->checks[i]);
    page_table_end(page);
}

void page_causes(struct page *page)
{
    const struct outcome *outcome = page->outcome;
    bool failed =
        facts_dud(outcome) != NULL || outcome->stopped != NULL || outcome->harness != NULL;
    for (uint32_t i = 0; i < outcome->phase_count; i++)
        failed |= outcome->phases[i].timed_out;
    page_fold(page, "faults", "Faults and events", failed);
    put_faults(page);
    put_events(page);
    page_fold_end(page);
    page_fold(page, "checkers", "Checks", facts_any_check(outcome, VERDICT_UNKNOWN));
    put_checks(page);
    page_fold_end(page);
}
