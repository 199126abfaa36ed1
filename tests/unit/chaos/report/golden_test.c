/* SPDX-License-Identifier: Apache-2.0 */
/* The only test of a report's wording. It compares the reports of made-up runs with the files of
 * tests/golden, and the manual's list of notes with note_map.h. With REWRITE=1 in the environment
 * it writes them anew: read the difference before you commit it. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <stdlib.h>

#include "chaos/checker/measure/measure.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "tests/lib/golden.h"
#include "tests/lib/report/program.h"

/* ---- Reports ---- */

static void compare_run(const char *name, struct sample_run *run)
{
    struct buf made cleanup(buf_deinit) = {0};
    const struct phrase verdict = text_phrase("%s: %s: ", name, facts_exit_text(run->outcome.exit));
    note_layout(run->outcome.notes, (struct note_style){.verdict = verdict.text}, &made);
    buf_append_text(&made, "\n---- in brief ----\n");
    note_layout(run->outcome.notes, (struct note_style){verdict.text, .brief = true}, &made);
    golden_compare(text_phrase("tests/golden/%s.txt", name).text, "", &made);
    outcomes_free(run);
}

static void the_reports_read_as_before(void **state)
{
    (void)state;
    struct sample_run run;
    for (enum outcomes_kind kind = 0; kind < OUTCOMES_HUGE; kind++) {
        outcomes_make(kind, &run);
        compare_run(outcomes_name(kind), &run);
    }
    program_begin(&run, "{rpo_count: '<=10', failover: '<=1s', catch_up: '<=1s'}");
    program_lose(&run, 100, MISSING_DISK, MISSING_GONE);
    program_lose(&run, 20, MISSING_DISK, MISSING_WRITTEN_AGAIN);
    program_lose(&run, 2, MISSING_OVERWRITTEN, MISSING_WRITTEN_AGAIN);
    measure_service(&run.outcome);
    program_end(&run);
    compare_run("program", &run);
}

/* ---- The manual's list ---- */

/* In the plural, with all optional words. */
static void put_template(const char *at, struct buf *to)
{
    struct buf hidden cleanup(buf_deinit) = {0};
    for (int len; *at != 0; at += len + 1) {
        const char *end = *at == '{' ? "}" : *at == '[' ? "|" : *at == '`' ? "`" : NULL;
        len = end == NULL ? 0 : (int)strcspn(at + 1, end) + 1;
        if (*at == '{' && at[1] == '-')
            buf_printf(&hidden, "%s*%.*s*", hidden.len == 0 ? " (and " : ", ", len - 2, at + 2);
        else if (*at == '{')
            buf_printf(to, "*%.*s*", (int)strcspn(at + 1, ",}"), at + 1);
        else if (strchr("<>[]", *at) == NULL)
            buf_append(to, at, (size_t)len + 1);
    }
    buf_printf(to, "%s%s", buf_text(&hidden), hidden.len > 0 ? ")" : "");
}

static void the_manual_lists_every_code(void **state)
{
    static const char *const headings[] = {[NOTE_KIND_HEADLINE] = "The headline",
                                           [NOTE_KIND_REMARK] = "Remarks on the headline",
                                           [NOTE_KIND_EVENT] = "The timeline",
                                           [NOTE_KIND_FIGURE] = "Figures",
                                           [NOTE_KIND_WARNING] = "Figures that the verdict repeats",
                                           [NOTE_KIND_CAVEAT] = "Warnings that qualify a pass",
                                           [NOTE_KIND_CAUSE] = "Why a drill's run did not pass",
                                           [NOTE_KIND_DOUBT] = "Why a figure is a range or unknown",
                                           [NOTE_KIND_LIMIT] = "Limits",
                                           [NOTE_KIND_VERDICT] = "Reasons for the verdict",
                                           [NOTE_KIND_PHRASE] = "Arguments of other notes"};
    (void)state;
    struct buf made cleanup(buf_deinit) = {0};
    for (enum note_kind kind = 0; kind <= NOTE_KIND_PHRASE; kind++) {
        buf_printf(&made, "\n## %s\n\n", headings[kind]);
        for (const struct note_row *row = note_rows; row < note_rows + NOTE_COUNT; row++) {
            if (row->kind != kind)
                continue;
            buf_append_text(&made, "- `");
            for (const char *at = row->name; *at != 0; at++)
                buf_append_u8(&made, (uint8_t)tolower(*at));
            bool labelled = *row->label != 0 && kind != NOTE_KIND_DOUBT && kind != NOTE_KIND_CAUSE;
            buf_printf(&made, "`: %s%s", labelled ? row->label : "", labelled ? " · " : "");
            put_template(row->text, &made);
            buf_append_u8(&made, '\n');
        }
    }
    golden_compare("docs/reference/notes.md", "\n## The headline", &made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reports_read_as_before),
        cmocka_unit_test(the_manual_lists_every_code),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
