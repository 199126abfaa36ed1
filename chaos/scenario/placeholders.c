/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/scenario/placeholders.h"

#include <ctype.h>

#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "conflict/base/array.h"

/* ---- Reading ---- */

struct bytes placeholder_at(struct bytes text)
{
    if (text.len < 3 || text.at[0] != '{' || !(isalpha(text.at[1]) || text.at[1] == '_'))
        return BYTES_NONE;
    for (size_t i = 2; i < text.len && i <= PLACEHOLDER_NAME_BYTES_MAX + 1; i++) {
        if (text.at[i] == '}')
            return bytes_make(text.at + 1, i - 1);
        if (!isalnum(text.at[i]) && text.at[i] != '_' && text.at[i] != '-')
            break;
    }
    return BYTES_NONE;
}

uint32_t placeholder_find(const struct placeholder_names *names, struct bytes name)
{
    uint32_t index = 0;
    while (index < names->count && !bytes_is(name, names->at[index]))
        index++;
    return index;
}

static bool refuse_name(const struct placeholder_names *names, struct bytes name, struct buf *error)
{
    buf_printf(error, "{%.*s} is unknown here: expected ", (int)name.len, name.at);
    for (uint32_t i = 0; i < names->count; i++)
        buf_printf(error, "{%s}, ", names->at[i]);
    return text_fail(error, "or a name that an earlier step saves");
}

bool fillable_read(struct bytes text, enum placeholder_place place,
                   const struct placeholder_names *names, struct arena *arena, struct buf *error,
                   struct fillable *ret)
{
    uint8_t *kept = arena_alloc(arena, text.len + 1);
    struct fillable fillable = {.text.at = kept};
    uint32_t cap = 0;
    bool quoted = false, escaped = false;
    for (size_t i = 0; i < text.len; i++) {
        const struct bytes name = placeholder_at(bytes_make(text.at + i, text.len - i));
        const uint32_t index = name.len > 0 ? placeholder_find(names, name) : names->count;
        if (index < names->count) {
            *arena_add(arena, fillable.at, fillable.count, cap) =
                (struct placeholder){(uint32_t)fillable.text.len, index,
                                     place == PLACE_JSON && quoted ? PLACE_JSON_QUOTED : place};
            i += name.len + 1;
            continue;
        }
        if (name.len > 0 && names->strict)
            return refuse_name(names, name, error);
        quoted ^= text.at[i] == '"' && !escaped;
        escaped = text.at[i] == '\\' && !escaped;
        kept[fillable.text.len++] = text.at[i];
    }
    *ret = fillable;
    return true;
}

bool fillable_has(const struct fillable *fillable, uint32_t name)
{
    for (uint32_t i = 0; i < fillable->count; i++)
        if (fillable->at[i].name == name)
            return true;
    return false;
}

/* ---- Filling ---- */

void placeholder_encode_path(struct bytes path, struct buf *to)
{
    for (size_t i = 0; i < path.len; i++)
        if (path.at[i] <= ' ' || path.at[i] > '~' || strchr("\"#<>\\^`{|}", path.at[i]) != NULL)
            buf_printf(to, "%%%02X", path.at[i]);
        else
            buf_append_u8(to, path.at[i]);
}

static bool append_path(const char *url, struct buf *to)
{
    if (text_skip_prefix(&url, "http://") || text_skip_prefix(&url, "https://")) {
        url += strcspn(url, "/?#");
        buf_append_text(to, *url != '/' ? "/" : "");
    } else if (*url != '/') {
        return false;
    }
    placeholder_encode_path(bytes_make(url, strcspn(url, "#")), to);
    return true;
}

static bool append_text(const char *text, struct buf *to)
{
    for (const char *at = text; *at != 0; at++)
        if (iscntrl((uint8_t)*at))
            return false;
    buf_append_text(to, text);
    return true;
}

static void append_json(const char *text, bool with_quotes, struct buf *to)
{
    buf_append_text(to, with_quotes ? "\"" : "");
    for (const uint8_t *at = (const uint8_t *)text; *at != 0; at++)
        if (*at < ' ' || *at == '"' || *at == '\\')
            buf_printf(to, *at < ' ' ? "\\u%04x" : "\\%c", *at);
        else
            buf_append_u8(to, *at);
    buf_append_text(to, with_quotes ? "\"" : "");
}

static bool append_value(struct placeholder_value value, enum placeholder_place place,
                         struct buf *to)
{
    switch (place) {
    case PLACE_ANY:
        buf_append_text(to, value.text);
        break;
    case PLACE_TEXT:
        return append_text(value.text, to);
    case PLACE_PATH:
        return append_path(value.text, to);
    case PLACE_PERCENT:
        text_percent_encode(value.text, to);
        break;
    case PLACE_JSON:
    case PLACE_JSON_QUOTED:
        if (place == PLACE_JSON && value.is_json)
            buf_append_text(to, value.text);
        else
            append_json(value.text, place == PLACE_JSON, to);
        break;
    case PLACE_XML:
        text_xml(bytes_text(value.text), to);
        break;
    }
    return true;
}

const struct placeholder *fillable_fill(const struct fillable *fillable,
                                        const struct placeholder_value *values, struct buf *to)
{
    uint32_t from = 0;
    for (uint32_t i = 0; i < fillable->count; from = fillable->at[i++].offset) {
        const struct placeholder *each = &fillable->at[i];
        buf_append(to, fillable->text.at + from, each->offset - from);
        if (!append_value(values[each->name], each->place, to))
            return each;
    }
    buf_append(to, fillable->text.at + from, fillable->text.len - from);
    return NULL;
}
