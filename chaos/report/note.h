/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_NOTE_H
#define REPORT_NOTE_H

/* A note is one fact about a run: a code of note_map.h and its arguments. It is a JSON object from
 * the start, because `tidemark report` and the helpers get it from another process. Every output
 * shows the same notes, and none reads their words.
 *
 * Beside its arguments a note has `code`, `label`, `text`, `tone` and perhaps `advice`. summary.c
 * adds `part` and `topics`, and `about` for the measurements whose range or limit it explains. */

#include <jansson.h>

#include "chaos/report/facts.h"

enum note_code {
#define NOTE(code, ...) NOTE_##code,
#include "chaos/report/note_map.h"
#undef NOTE
    NOTE_COUNT
};

/* A WARNING is a figure that the verdict repeats, as it does remarks and doubts. A CAVEAT is a
 * warning that a pass shows less than it seems to. It keeps the exit code, but only the pass
 * of a scenario with checks is then green. */
enum note_kind {
    NOTE_KIND_HEADLINE,
    NOTE_KIND_REMARK,
    NOTE_KIND_EVENT,
    NOTE_KIND_FIGURE,
    NOTE_KIND_WARNING,
    NOTE_KIND_CAVEAT,
    NOTE_KIND_CAUSE,
    NOTE_KIND_DOUBT,
    NOTE_KIND_LIMIT,
    NOTE_KIND_VERDICT,
    NOTE_KIND_PHRASE
};

/* What the summary of a drill does with a note of one of its runs. */
enum note_use {
    NOTE_USE_HIDE,     /* only the run's own report has it */
    NOTE_USE_REMARK,   /* it is shown, and leaves the row's result alone */
    NOTE_USE_UNTESTED, /* it stands under what was not tested */
    NOTE_USE_ASSUMED,  /* it stands under what was tested */
    NOTE_USE_SETUP,    /* it stands above the table, as a mistake of the set-up */
    NOTE_USE_CLUE,     /* likewise if the set-up has failed, and else it is a remark */
    NOTE_USE_FATAL,    /* it is the row's only reason, because it explains all that follows */
    NOTE_USE_REASON,   /* it is shown if it says why the row did not pass */
    NOTE_USE_SEEN      /* it is shown if the failover was too slow, and no cause is known */
};

extern const struct note_row {
    const char *name; /* in capitals */
    enum note_kind kind;
    enum note_use use;
    const char *label, *text, *advice;
} note_rows[NOTE_COUNT];

/* Returns the row of a note that this process has made. */
const struct note_row *note_row_of(const json_t *note);
/* Finds the first note of this code in a list; or returns NULL. */
json_t *note_find(const json_t *notes, enum note_code code);

/* note_new(NOTE_NO_RETRY, count) takes the arguments in the order of the row. An unsigned number is
 * a count, and an int or a bool is a truth. A JSON value is taken: a list, another note, or one of
 * the two below. NULL: the note does not apply. */
#define note_new(...) note_make(NOTE_ARGUMENTS(__VA_ARGS__))
json_t *note_duration(uint64_t ns);
/* A plain number if its bounds read the same; else an object with `at_least`, `at_most`, `text`. */
json_t *note_figure(enum scenario_metric metric, struct range range);

void note_set_text(json_t *note, const char *member, const char *text);
/* Whether the member is that text, or a list that has it. */
bool note_has(const json_t *note, const char *member, const char *text);
/* One of the headline's three figures, and no remark. */
static inline bool note_is_headline(const json_t *note)
{
    return note_has(note, "part", "headline") && note_has(note, "tone", "plain");
}

/* ---- note_layout.c ---- */

struct note_style {
    const char *verdict; /* what its reasons follow, such as "drill: pass: "; NULL: none is shown */
    bool brief;          /* the verdict comes first, and then only what it repeats */
    bool no_advice, colour;
};

/* The label that people see. */
const char *note_label(const json_t *note);
/* A list of objects with `part`, `tone`, `label` and `text`: what every output shows. */
json_t *note_lines(const json_t *notes, struct note_style style);
/* These lines for a terminal of 100 columns, and the same words on one line. */
void note_layout(const json_t *notes, struct note_style style, struct buf *to);
void note_join(const json_t *notes, struct note_style style, struct buf *to);
/* A new list of the notes for which note_has holds. */
json_t *note_select(const json_t *notes, const char *member, const char *text);

/* ---- The parts of note_new ---- */

json_t *note_make(enum note_code code, json_t *const *arguments);
json_t *note_count(uint64_t count);
json_t *note_truth(bool truth);
json_t *note_value(json_t *value);
struct note_end;
json_t *note_end(const struct note_end *end);

/* clang-format off */
#define NOTE_VALUE(x)                                                                              \
    _Generic((x), uint32_t: note_count, uint64_t: note_count, int: note_truth, bool: note_truth,   \
             char *: text_json_new, const char *: text_json_new, json_t *: note_value,             \
             struct note_end *: note_end)(x)
#define NOTE_END (struct note_end *)NULL
#define NOTE_ARGUMENTS(...)                                                                        \
    NOTE_VALUES(__VA_ARGS__, NOTE_END, NOTE_END, NOTE_END, NOTE_END, NOTE_END, NOTE_END, NOTE_END, \
                NOTE_END, NOTE_END, NOTE_END)
#define NOTE_VALUES(code, a, b, c, d, e, f, g, h, i, ...)                                          \
    code, (json_t *[]){NOTE_VALUE(a), NOTE_VALUE(b), NOTE_VALUE(c), NOTE_VALUE(d), NOTE_VALUE(e),  \
                       NOTE_VALUE(f), NOTE_VALUE(g), NOTE_VALUE(h), NOTE_VALUE(i), NULL}
/* clang-format on */

#endif
