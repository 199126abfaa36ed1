/* SPDX-License-Identifier: Apache-2.0 */
/* Fills the templates of note_map.h. An argument's JSON type decides its words. Texts may be the
 * user's, so they pass text_line, and nothing in them is taken for a part of the template. */

#include "chaos/report/note.h"

#include <ctype.h>
#include <math.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/scenario/sandbox_settings.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

const struct note_row note_rows[NOTE_COUNT] = {
#define NOTE(code, kind, use, ...) {#code, NOTE_KIND_##kind, NOTE_USE_##use, .label = __VA_ARGS__},
#include "chaos/report/note_map.h"
#undef NOTE
};

const struct note_row *note_row_of(const json_t *note)
{
    const struct note_row *row = note_rows;
    const char *code = json_get_text_or(note, "code", "");
    while (strcasecmp(code, row->name) != 0)
        check(++row < note_rows + NOTE_COUNT);
    return row;
}

json_t *note_find(const json_t *notes, enum note_code code)
{
    json_each(note, notes)
        if (strcasecmp(json_get_text_or(note, "code", ""), note_rows[code].name) == 0)
            return note;
    return NULL;
}

/* ---- Arguments ---- */

json_t *note_count(uint64_t count)
{
    return json_integer(count > INT64_MAX ? INT64_MAX : (json_int_t)count);
}

json_t *note_truth(bool truth)
{
    return json_boolean(truth);
}

json_t *note_value(json_t *value)
{
    return value != NULL ? value : json_null();
}

json_t *note_end(const struct note_end *end)
{
    check(end == NULL);
    return NULL;
}

json_t *note_duration(uint64_t ns)
{
    return json_real((double)ns / 1e9);
}

json_t *note_figure(enum scenario_metric metric, struct range range)
{
    json_t *bounds cleanup(json_decrefp) = facts_bounds(metric, range);
    json_t *most = json_object_get(bounds, "at_most");
    enum metric_unit unit = scenario_metric_info(metric)->unit;
    if (facts_is_exact(metric, range) &&
        (unit == METRIC_UNIT_TIME ? json_is_real(most) : json_is_integer(most)))
        return json_incref(most);
    json_object_set_new(bounds, "text", json_string(facts_range_text(metric, range).text));
    return json_incref(bounds);
}

static bool is_empty(const json_t *value)
{
    return !json_is_true(value) && !json_is_object(value) && json_number_value(value) == 0 &&
           json_string_length(value) + json_array_size(value) == 0;
}

/* Of a range, the noun follows the number that is said last. */
static bool is_one(const json_t *value)
{
    const json_t *most = json_object_get(value, "at_most");
    if (json_is_object(value))
        value = json_is_number(most) ? most : json_object_get(value, "at_least");
    return json_integer_value(value) == 1 || json_array_size(value) == 1;
}

static void put_value(const json_t *value, bool with_and, struct buf *to)
{
    uint32_t count = (uint32_t)json_array_size(value);
    const json_t *text = json_is_object(value) ? json_object_get(value, "text") : value;
    if (json_is_integer(value))
        buf_append_text(to, text_count((uint64_t)json_integer_value(value)).text);
    else if (json_is_real(value))
        buf_append_text(to, facts_text(METRIC_FAILOVER, round(json_real_value(value) * 1e9)).text);
    else if (json_is_string(text))
        text_line(bytes_make(json_string_value(text), json_string_length(text)), SIZE_MAX, to);
    for (uint32_t i = 0; i < count; i++) {
        buf_append_text(to, text_separator(i, with_and ? count : 0));
        put_value(json_array_get(value, i), with_and, to);
    }
}

/* ---- Templates ---- */

struct filling {
    json_t *note;
    json_t *const *next; /* argument */
    bool one;            /* the last number was 1 */
    bool lacking;        /* an argument of these optional words is empty */
    size_t comma_end;    /* of the template's last comma in the text */
};

static void put_argument(struct filling *filling, const char *name, size_t len, struct buf *to)
{
    bool hidden = name[0] == '-', commas = name[len - 1] == ',', begins = to->len == 0;
    const struct phrase key = text_phrase("%.*s", (int)len - hidden - commas, name + hidden);
    json_t *value = json_object_get(filling->note, key.text);
    if (value == NULL) {
        check(*filling->next != NULL);
        value = *filling->next++;
        json_object_set_new(filling->note, key.text, value);
    }
    filling->lacking |= is_empty(value);
    if (hidden)
        return;
    bool is_range = json_object_get(value, "at_least") != NULL;
    if (is_range || json_is_integer(value) || json_is_array(value))
        filling->one = is_one(value);
    const json_t *most = json_object_get(value, "at_most");
    bool is_subject = is_range && begins && json_object_get(filling->note, "label") == NULL;
    bool from_zero = is_subject && json_is_integer(most) && json_get_number(value, "at_least") == 0;
    buf_append_text(to, from_zero ? "up to " : "");
    put_value(from_zero ? most : value, !commas, to);
    if (is_subject)
        to->at[0] = (uint8_t)toupper(to->at[0]);
}

/* Up to the end of the template or of its optional words, which it returns. */
static const char *fill(struct filling *filling, const char *at, struct buf *to)
{
    for (size_t len; *at != 0 && *at != '>'; at += len + 1) {
        len = strcspn(at + 1, *at == '{' ? "}" : *at == '[' ? "]" : "`") + 1;
        if (*at == '{') {
            put_argument(filling, at + 1, len - 1, to);
        } else if (*at == '[') {
            size_t bar = strcspn(at, "|");
            buf_append(to, at + 1 + (filling->one ? 0 : bar), (filling->one ? bar : len - bar) - 1);
        } else if (*at == '`') {
            buf_append(to, at, len + 1);
        } else if (*at == '<') {
            const struct filling before = *filling;
            size_t from = to->len;
            filling->lacking = false;
            len = (size_t)(fill(filling, at + 1, to) - at);
            to->len = filling->lacking ? from : to->len;
            filling->comma_end = filling->lacking ? before.comma_end : filling->comma_end;
            filling->lacking = before.lacking;
        } else {
            len = 0;
            to->len -= *at == '.' && to->len > 0 &&
                       (to->len == filling->comma_end || to->at[to->len - 1] == '.');
            buf_append_u8(to, (uint8_t)*at);
            filling->comma_end = *at == ',' ? to->len : 0;
        }
    }
    return at;
}

static void set_words(struct filling *filling, const char *member, const char *template)
{
    struct buf text cleanup(buf_deinit) = {0};
    check(*fill(filling, template, &text) == 0);
    if (text.len > 0)
        json_object_set_new(filling->note, member, json_string(buf_text(&text)));
}

json_t *note_make(enum note_code code, json_t *const *arguments)
{
    const struct note_row *row = &note_rows[code];
    struct phrase name = text_phrase("%s", row->name);
    for (char *at = name.text; *at != 0; at++)
        *at = (char)tolower(*at);
    bool always = row->kind == NOTE_KIND_HEADLINE || row->kind == NOTE_KIND_LIMIT ||
                  row->text[strcspn(row->text, "{<")] != '{';
    bool applies = always || !is_empty(arguments[0]);
    bool warns = row->kind == NOTE_KIND_REMARK || row->kind == NOTE_KIND_WARNING ||
                 row->kind == NOTE_KIND_CAVEAT || row->kind == NOTE_KIND_CAUSE ||
                 row->kind == NOTE_KIND_DOUBT;
    struct filling filling = {json_pack("{ss}", "code", name.text), .next = arguments};
    if (row->kind == NOTE_KIND_HEADLINE) /* its text goes on from its label */
        json_object_set_new(filling.note, "label", json_string(row->label));
    set_words(&filling, "text", row->text);
    set_words(&filling, "advice", row->advice != NULL ? row->advice : "");
    check(*filling.next == NULL);
    if (row->kind != NOTE_KIND_PHRASE)
        json_object_update_new(filling.note, json_pack("{ss,ss}", "label", row->label, "tone",
                                                       warns ? "warning" : "plain"));
    if (!applies)
        json_decref(steal(&filling.note));
    return filling.note;
}

bool note_has(const json_t *note, const char *member, const char *text)
{
    json_each(entry, json_object_get(note, member))
        if (json_is_string(entry) && strcmp(json_string_value(entry), text) == 0)
            return true;
    return json_has_text(note, member, text);
}

void note_set_text(json_t *note, const char *member, const char *text)
{
    json_object_set_new(note, member, text_json_new(text));
}
