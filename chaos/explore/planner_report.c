/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the state of a search as the JSON of explore.json. */

#include "chaos/explore/planner_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { TESTS_NAMED_MAX = 3 }; /* in a note */

static void name_tests(json_t *failures, struct buf *to)
{
    size_t count = 0, all = json_object_size(failures);
    json_each_member(name, message, failures)
        if (++count <= TESTS_NAMED_MAX)
            buf_printf(to, "%s%s", count > 1 ? "; " : "", *name != 0 ? name : "the program");
    if (all > TESTS_NAMED_MAX)
        buf_printf(to, "; and %zu more", all - TESTS_NAMED_MAX);
}

void planner_note_together(struct planner *planner, const struct suspect *round)
{
    struct buf names cleanup(buf_deinit) = {0};
    name_tests(round->failures, &names);
    json_array_append_new(planner->notes,
                          json_sprintf("Faults at several shapes of calls together fail these "
                                       "tests, but no shape does alone: %s. The story is %s.",
                                       buf_text(&names), json_get_text(round->entry, "story")));
}

static uint64_t count_stories(const struct planner *planner)
{
    if (planner->options.replay.count > 0)
        return 1;
    return planner->wide_stories + planner->agenda.added - planner->skipped;
}

static uint64_t count_untried(const struct planner *planner)
{
    return count_stories(planner) - planner->tried - planner->wide_tried;
}

json_t *planner_progress(const struct planner *planner)
{
    return json_pack("{s:I, s:I, s:I}", "runs", (json_int_t)planner->runs, "findings",
                     (json_int_t)json_object_size(planner->lists.of[EXPLORE_FINDINGS]), "untried",
                     (json_int_t)count_untried(planner));
}

static void add_counts(const struct planner *planner, json_t *report)
{
    const struct {
        const char *member;
        uint64_t count;
    } counts[] = {
        {"runs", planner->runs},           {"points", planner->points},
        {"unmatched", planner->unmatched}, {"stories", count_stories(planner)},
        {"wide", planner->wide_tried},     {"untried", count_untried(planner)},
        {"missed", planner->missed},       {"retrying_ms", planner->retrying_ns / 1000000},
        {"unretried", planner->unretried}, {"erased", planner->erased},
        {"harmless", planner->harmless},   {"held_failures", planner->held_failures}};
    for (size_t i = 0; i < array_len(counts); i++)
        json_object_set_new(report, counts[i].member, json_integer((json_int_t)counts[i].count));
}

static json_t *list_failing(const struct planner *planner)
{
    json_t *tests = json_array();
    json_t *accepted = json_object_get(planner->lists.accepted, ACCEPT_PLAIN_ID);
    json_t *failing cleanup(json_release) = json_copy(planner->failing);
    json_each(test, json_object_get(accepted, "tests"))
        json_object_del(failing, json_get_text(test, "name"));
    json_each_member(name, message, failing)
        json_array_append_new(tests, json_pack("{s:s, s:O}", "name", name, "said", message));
    return tests;
}

static json_t *list_notes(const struct planner *planner)
{
    json_t *notes = json_copy(planner->notes);
    struct buf names cleanup(buf_deinit) = {0};
    name_tests(planner->slow, &names);
    if (names.len > 0)
        json_array_append_new(notes, json_sprintf("Faults at many calls made these tests time out, "
                                                  "which is no finding: %s.",
                                                  buf_text(&names)));
    return notes;
}

json_t *planner_report(const struct planner *planner)
{
    const struct planner_options *options = &planner->options;
    struct buf replay cleanup(buf_deinit) = {0};
    json_t *faults = json_array();
    story_write(&options->replay, &replay);
    for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
        if (options->kinds >> kind & 1)
            json_array_append_new(faults, json_string(request_fault_info(kind)->name));
    json_t *report = json_pack(
        "{s:i, s:o, s:i, s:b, s:{s:i, s:i}, s:s?, s:b, s:O?, s:s, s:o, s:O, s:o, s:o}", "format",
        EXPLORE_REPORT_FORMAT, "faults", faults, "depth", (int)options->depth, "strict",
        options->strict, "shard", "index", (int)options->shard, "count", (int)options->shard_count,
        "replay", replay.len > 0 ? buf_text(&replay) : NULL, "complete", planner->phase == OVER,
        "problem", planner->problem, "problem_said",
        planner->problem_said == NULL ? "" : json_string_value(planner->problem_said), "notes",
        list_notes(planner), "unfitted", planner->unfitted, "failing", list_failing(planner),
        "accept_unmatched", accept_unmatched(&options->accept, options->test));
    add_counts(planner, report);
    lists_write(&planner->lists, report);
    /* These failures are still being followed, or the search has ended meanwhile. */
    json_t *unsteady = json_object_get(report, explore_report_lists[EXPLORE_UNSTEADY].member);
    json_array_append_new(unsteady, json_deep_copy(planner->suspect.entry));
    for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
        json_array_append_new(unsteady, json_deep_copy(planner->rounds[kind].entry));
    return report;
}
