/* SPDX-License-Identifier: Apache-2.0 */
/* The templates of note_map.h: each can be filled, and users' text stays text in all of them. The
 * layout: lines fit a terminal, whatever another process sends. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "chaos/base/text/json_get.h"
#include "chaos/report/note.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define HOSTILE "{count}<[a|b]>`\x1b[2J\n\xff,"
#define CLEANED "{count}<[a|b]>`�[2J��,"

static void assert_text(json_t *note, const char *text)
{
    assert_string_equal(json_get_text(note, "text"), text);
    json_decref(note);
}

static json_t *range(enum scenario_metric metric, double least, double most)
{
    return note_figure(metric, range_between(least, most, RANGE_OPERATIONS));
}

static void a_noun_follows_its_number(void **state)
{
    (void)state;
    assert_text(note_new(NOTE_FAILED_LOOKUPS, 1u), "1 DNS lookup failed.");
    assert_text(note_new(NOTE_FAILED_LOOKUPS, 1200u), "1,200 DNS lookups failed.");
    assert_text(note_new(NOTE_TORN, range(METRIC_TORN, 0, 1)),
                "Up to 1 transaction was torn: some of its writes were kept, and others were lost "
                "or overwritten.");
    assert_text(note_new(NOTE_LOST, range(METRIC_RPO_COUNT, 2, INFINITY), false, note_duration(0),
                         2u, note_duration(0)),
                "at least 2 writes");
    assert_text(note_new(NOTE_BACK, json_pack("[sss]", "a", "b", "c")), "a, b and c were back");
}

static void what_is_empty_is_left_out(void **state)
{
    (void)state;
    assert_null(note_new(NOTE_FAILED_LOOKUPS, 0u));
    assert_null(note_new(NOTE_BACK, json_array()));
    assert_text(note_new(NOTE_OVERWRITTEN, 0u, 0u), "0");
    assert_text(note_new(NOTE_ERRORS, 3u, 9u, 0u, 3u, 0u, 0u, 0u, 0u, note_duration(0)),
                "Of 9 requests, 3 reads failed.");
}

static void a_doubt_and_an_unknown_reason_are_not_stated_as_facts(void **state)
{
    (void)state;
    json_t *sure cleanup(json_decrefp) =
        note_new(NOTE_GRANTED_TWICE, range(METRIC_GRANTED_TWICE, 2, 3), true, 0u);
    json_t *unsure cleanup(json_decrefp) =
        note_new(NOTE_GRANTED_TWICE, range(METRIC_GRANTED_TWICE, 0, 1), false, 1u);
    assert_null(strstr(json_get_text(sure, "text"), " may "));
    assert_non_null(strstr(json_get_text(unsure, "text"), " may have happened to 1 item."));
    assert_text(note_new(NOTE_HEALTH_UNCHANGED, 0u, 15u), "no user moved");
    assert_text(note_new(NOTE_HEALTH_UNCHANGED, 3u, 0u),
                "it takes 3 failures in a row to mark a Region as unhealthy, so no user moved");
}

static void a_figure_has_one_rounding_and_keeps_its_value(void **state)
{
    (void)state;
    json_t *note = note_new(NOTE_FAILOVER, range(METRIC_FAILOVER, 1745e6, 1745e6));
    assert_true(json_get_number(note, "duration") == 1.745);
    assert_text(note, "1.7 s");
    assert_text(note_new(NOTE_FAILOVER, range(METRIC_FAILOVER, 1710e6, 1745e6)), "1.7 s");
    note = note_new(NOTE_FAILOVER, range(METRIC_FAILOVER, 4e5, 398e6));
    assert_true(json_get_number(json_object_get(note, "duration"), "at_most") == 0.398);
    assert_text(note, "between 0.4 ms and 398 ms");
}

/* How many arguments the row takes. None may be named as a member that every note has. */
static size_t count_arguments(const struct note_row *row)
{
    json_t *names cleanup(json_decrefp) = json_object();
    for (int i = 0; i < 2; i++)
        for (const char *at = i == 0 ? row->text : row->advice; at != NULL && *at != 0; at++) {
            at = *at == '`' ? strchr(at + 1, '`') : at;
            const char *name = at + 1 + (at[1] == '-');
            if (*at == '{')
                json_object_setn(names, name, strcspn(name, ",}"), json_null());
        }
    static const char *const taken[] = {"code",  "text",   "label", "advice", "tone",  "part",
                                        "about", "topics", "at_ns", "result", "listed"};
    for (size_t i = 0; i < array_len(taken) && row->kind != NOTE_KIND_PHRASE; i++)
        assert_null(json_object_get(names, taken[i]));
    return json_object_size(names);
}

static void every_row_can_be_filled_with_any_text(void **state)
{
    (void)state;
    for (enum note_code code = 0; code < NOTE_COUNT; code++) {
        const struct note_row *row = &note_rows[code];
        json_t *arguments[10] = {0};
        size_t count = count_arguments(row);
        assert_in_range(count, 0, array_len(arguments) - 1);
        for (size_t i = 0; i < count; i++)
            arguments[i] = text_json_new(HOSTILE);
        json_t *note cleanup(json_decrefp) = note_make(code, arguments);
        const char *text = json_get_text(note, "text");
        assert_null(strpbrk(text, "\x1b\n"));
        for (const char *at = text; (at = strchr(at, '{')) != NULL; at++)
            assert_memory_equal(at, CLEANED, strlen(CLEANED));
        if (row->kind == NOTE_KIND_DOUBT)
            assert_non_null(json_get_text(note, "advice"));
    }
}

static void long_lines_are_wrapped_and_cleaned(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0}, shown cleanup(buf_deinit) = {0};
    for (int i = 0; i < 60; i++)
        buf_printf(&text, "%.*s ", 2 + 2 * (i % 5), "ééééé");
    json_t *notes cleanup(json_decrefp) =
        json_pack("[{ss,ss,ss,ss,ss},{ss,ss,ss},i,{}]", "part", "figures", "tone", "warning",
                  "label", "AWS", "text", buf_text(&text), "advice", "\x1b[2J\nBROKEN", "part",
                  "limits", "label", "\x1b]0;\x07", "text", "kept", 7);
    for (int brief = 0; brief < 2; brief++) {
        size_t columns = 0, widest = 0, letters = 0;
        buf_reset(&shown);
        note_layout(notes, (struct note_style){"pass: ", .brief = brief}, &shown);
        for (const char *at = buf_text(&shown); *at != 0; at++) {
            assert_true((uint8_t)*at >= ' ' || *at == '\n');
            columns = *at == '\n' ? 0 : columns + ((*at & 0xc0) != 0x80);
            widest = columns > widest ? columns : widest;
            letters += strncmp(at, "é", 2) == 0;
        }
        assert_in_range(widest, 95, 100);
        assert_int_equal(letters, 180);
        assert_null(strstr(buf_text(&shown), "\nBROKEN"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_noun_follows_its_number),
        cmocka_unit_test(what_is_empty_is_left_out),
        cmocka_unit_test(a_doubt_and_an_unknown_reason_are_not_stated_as_facts),
        cmocka_unit_test(a_figure_has_one_rounding_and_keeps_its_value),
        cmocka_unit_test(every_row_can_be_filled_with_any_text),
        cmocka_unit_test(long_lines_are_wrapped_and_cleaned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
