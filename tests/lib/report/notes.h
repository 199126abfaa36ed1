/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_REPORT_NOTES_H
#define TESTS_REPORT_NOTES_H

/* Assertions on the codes and arguments of an outcome's notes. Only golden_test knows their
 * words.
 *
 *     assert_notes(outcome, "lost_items {'count':5,'table':'orders'} errors !no_retry");
 *
 * Each code must be there, and one after a ! must not. The JSON after a code lists some members of
 * that note, and likewise of an object within it. A string is a pattern of fnmatch, and a time may
 * be off by a millionth. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fnmatch.h>
#include <math.h>
#include <stdio.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"

static inline bool notes_match(const json_t *value, json_t *wanted)
{
    const char *name;
    json_t *member;
    bool all = value != NULL && json_typeof(value) == json_typeof(wanted) &&
               json_array_size(value) == json_array_size(wanted);
    if (json_is_real(value) && json_is_number(wanted))
        return fabs(json_real_value(value) - json_number_value(wanted)) <=
               json_real_value(value) / 1e6;
    if (json_is_integer(wanted))
        return json_equal(value, wanted);
    if (all && json_is_string(wanted))
        return fnmatch(json_string_value(wanted), json_string_value(value), 0) == 0;
    json_each(entry, wanted)
        all = all && notes_match(json_array_get(value, entry_at), entry);
    json_object_foreach(wanted, name, member)
    {
        all = all && notes_match(json_object_get(value, name), member);
    }
    return all;
}

/* The first term of `terms` that is misspelt or does not hold, with the rest; NULL: all hold. */
static inline const char *notes_unmet(const json_t *notes, const char *terms)
{
    char *all cleanup(text_release) = text_new("%s", terms);
    for (char *quote = all; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    for (const char *at = all; *at != 0; at += strspn(at, " ")) {
        const char *term = terms + (at - all);
        bool absent = *at == '!', known = false, found = false;
        const struct phrase code = text_phrase("%.*s", (int)strcspn(at + absent, " "), at + absent);
        json_error_t end = {0};
        at += strcspn(at, " ");
        json_t *wanted cleanup(json_decrefp) = strncmp(at, " {", 2) == 0
                                                   ? json_loads(at, JSON_DISABLE_EOF_CHECK, &end)
                                                   : json_object();
        at += end.position;
        for (enum note_code row = 0; row < NOTE_COUNT; row++)
            known |= strcasecmp(note_rows[row].name, code.text) == 0;
        json_each(note, notes)
            found |=
                wanted != NULL && note_has(note, "code", code.text) && notes_match(note, wanted);
        if (!known || wanted == NULL || found == absent)
            return term;
    }
    return NULL;
}

/* ---- What holds for every report ---- */

/* The measurement that this note leaves a range or unknown; or NULL. */
static inline const char *notes_open_figure(const json_t *note)
{
    const char *label = json_get_text(note, "label");
    if (note_has(note, "code", "limit_unknown"))
        return json_string_value(json_array_get(json_object_get(note, "about"), 0));
    if (!note_is_headline(note) || note_has(note, "code", "failover_none") ||
        json_is_number(json_object_get(note, "duration")) ||
        json_is_number(json_object_get(note, "count")))
        return NULL;
    return strcmp(label, "Failover") == 0 ? "failover"
           : strcmp(label, "Lost") == 0   ? "rpo_count"
                                          : "lost_updates";
}

static inline bool notes_are_explained(const json_t *notes)
{
    if (notes_unmet(notes, "!run_failed") != NULL)
        return true;
    json_each(note, notes) {
        const char *key = notes_open_figure(note);
        bool explained = key == NULL;
        json_each(why, notes)
            explained =
                explained || (note_has(why, "about", key) && json_object_get(why, "advice"));
        if (!explained)
            return false;
    }
    return true;
}

/* Only a word that is alone on its line, or alone after a label, may pass column 100. */
static inline bool notes_fit(const json_t *notes, bool brief)
{
    struct buf text cleanup(buf_deinit) = {0};
    note_layout(notes, (struct note_style){"made: pass: ", .brief = brief}, &text);
    bool alone = true;
    for (size_t i = 0, column = 0; i < text.len; i++) {
        column = text.at[i] == '\n' ? 0 : column + ((text.at[i] & 0xc0) != 0x80);
        if (text.at[i] == ' ' || text.at[i] == '\n')
            alone = column <= 1 || (text.at[i - 1] == ' ' && column < 100);
        if (column > 100 && !alone)
            return false;
    }
    return true;
}

/* NULL: it has none. */
static inline const char *notes_flaw(const json_t *notes)
{
    return !notes_are_explained(notes)                           ? "a reason for each open figure"
           : !notes_fit(notes, false) || !notes_fit(notes, true) ? "lines of 100 columns"
                                                                 : NULL;
}

/* ---- Assertions ---- */

/* Unless `lacking` is NULL, prints the whole report and fails. */
static inline void notes_fail(const json_t *notes, const char *lacking, const char *file, int line)
{
    if (lacking == NULL)
        return;
    json_each(note, notes) {
        json_dumpf(note, stderr, JSON_COMPACT | JSON_REAL_PRECISION(12));
        fputc('\n', stderr);
    }
    print_error("Expected: %s\n", lacking);
    _fail(file, line);
}

#define assert_notes(outcome, terms)                                                               \
    notes_fail((outcome)->notes, notes_unmet((outcome)->notes, terms), __FILE__, __LINE__)

/* Tests call this, and not report_summarize. */
static inline void notes_summarize(struct outcome *outcome)
{
    report_summarize(outcome);
    notes_fail(outcome->notes, notes_flaw(outcome->notes), __FILE__, __LINE__);
}

/* For an outcome that is not judged yet, or has changed since. */
#define assert_summary(outcome, terms) (notes_summarize(outcome), assert_notes(outcome, terms))

#endif
