/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the notes of a judged run, and puts them in the order in which they are shown. */

#include "chaos/report/summary/summary.h"

#include "chaos/base/text/json_get.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/report.h"
#include "chaos/report/summary/needs.h"
#include "chaos/report/summary/table_rows.h"
#include "conflict/base/alloc.h"

static const char *const parts[] = {
    [NOTE_KIND_HEADLINE] = "headline", [NOTE_KIND_REMARK] = "headline",
    [NOTE_KIND_EVENT] = "timeline",    [NOTE_KIND_FIGURE] = "figures",
    [NOTE_KIND_WARNING] = "figures",   [NOTE_KIND_CAVEAT] = "figures",
    [NOTE_KIND_CAUSE] = "figures",     [NOTE_KIND_DOUBT] = "figures",
    [NOTE_KIND_LIMIT] = "limits",      [NOTE_KIND_VERDICT] = "verdict"};

static void add_to_list(json_t *note, const char *member, const char *text)
{
    if (text != NULL && json_object_get(note, member) == NULL)
        json_object_set_new(note, member, json_array());
    if (text != NULL && !note_has(note, member, text))
        json_array_append_new(json_object_get(note, member), json_string(text));
}

/* ---- Adding ---- */

const char *summary_subject(const json_t *cause)
{
    return json_get_text_or(cause, "name",
                            json_get_text_or(cause, "table", json_get_text_or(cause, "call", "")));
}

void summary_give_cause(struct summary *summary, struct check_problem *problem, json_t *cause)
{
    *arena_add(&summary->outcome->arena, problem->causes, problem->cause_count,
               problem->cause_cap) = cause;
}

json_t *summary_take(struct summary *summary, enum note_code code, json_t *note)
{
    enum note_kind kind = note_rows[code].kind;
    json_t *kept = NULL;
    if (note == NULL)
        return NULL;
    json_each(each, summary->notes)
        if ((kind == NOTE_KIND_DOUBT || kind == NOTE_KIND_CAUSE || code == NOTE_DIRECT_WRITES) &&
            json_has_text(each, "code", json_get_text(note, "code")) &&
            (kind != NOTE_KIND_CAUSE || strcmp(summary_subject(each), summary_subject(note)) == 0))
            kept = each;
    if (kept == NULL) {
        bool of_limit = kind == NOTE_KIND_DOUBT && strcmp(summary->topic, "verdict") == 0;
        note_set_text(note, "part", parts[of_limit ? NOTE_KIND_LIMIT : kind]);
        if (kind == NOTE_KIND_CAVEAT)
            json_object_set_new(note, "caveat", json_true());
        json_array_append(summary->notes, kept = note);
    }
    json_decref(note);
    add_to_list(kept, "topics", summary->topic);
    add_to_list(kept, "about", summary->about);
    if (summary->problem != NULL)
        summary_give_cause(summary, summary->problem, kept);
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
    note_set_text(note, "label", summary_moment(summary->outcome, at_ns).text);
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
    summary_untested(&summary);
    summary_leader_gaps(&summary);
    summary.topic = "setup";
    summary_setup(&summary);
    summary.topic = "users";
    summary_users(&summary);
    summary.topic = "operations";
    summary_operations(&summary);
    summary.topic = "service";
    summary_requests(&summary);
    summary_sandbox(&summary);
    summary_needs(&summary);
    summary.topic = "accounting";
    summary_accounting(&summary);
    summary.topic = "missing";
    summary_missing(&summary);
    summary.topic = "affected";
    summary_affected(&summary);
    summary.topic = "service";
    summary_homes(&summary);
    summary.topic = "links";
    summary_links(&summary);
    summary_causes(&summary);
    summary.topic = "verdict";
    summary_verdict(&summary);
    summary_replace_guesses(&summary);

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
    summary_find_doubts(outcome);
    struct buf text cleanup(buf_deinit) = {0};
    const struct phrase word = text_phrase("%s: ", facts_exit_text(outcome->result));
    note_join(outcome->notes, (struct note_style){word.text, .brief = true}, &text);
    outcome->verdict = bytes_copy_text(&outcome->arena, buf_view(&text));
}
