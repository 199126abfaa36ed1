/* SPDX-License-Identifier: Apache-2.0 */
/* An attribute value is known by its depth. Its form would mislead, since an item may have an
 * attribute that is named "M". A malformed body gives an outline that is malformed or names less.
 */

#include "chaos/history/journal/outline.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/check.h"

/* PartiQL checks the types of lists and sets. Any other value becomes NULL, which is no key. */
static const char *const stand_ins[] = {"{\"NULL\":true}", "{\"L\":[]}", "{\"SS\":[\"\"]}",
                                        "{\"NS\":[\"0\"]}", "{\"BS\":[\"\"]}"};

static const char *stand_in_for(const uint8_t *value, const uint8_t *end)
{
    const uint8_t *type = memchr(value, '"', (size_t)(end - value));
    for (size_t i = 1; i < array_len(stand_ins) && type != NULL; i++)
        if (bytes_starts_with(bytes_make(type, (size_t)(end - type)),
                              bytes_make(stand_ins[i] + 1, strcspn(stand_ins[i] + 1, ":"))))
            return stand_ins[i];
    return stand_ins[0];
}

static bool is_stand_in(const json_t *value)
{
    char text[16];
    size_t len = json_dumpb(value, text, sizeof(text), JSON_COMPACT);
    for (size_t i = 0; i < array_len(stand_ins) && len <= sizeof(text); i++)
        if (bytes_is(bytes_make(text, len), stand_ins[i]))
            return true;
    return false;
}

bool outline_has_stand_in(const json_t *values)
{
    bool found = false;
    json_each(value, values)
        found |= is_stand_in(value);
    json_each_member(name, value, (json_t *)values)
        found |= is_stand_in(value);
    return found;
}

/* The objects and arrays around an attribute value. */
static uint32_t depth_of_values(enum op_kind called)
{
    if (called == OP_BATCH_WRITE_ITEM)
        return 6;
    if (called == OP_BATCH_GET_ITEM || op_shape(called) == OP_SHAPE_TRANSACTION)
        return 5;
    return called == OP_BATCH_EXECUTE || called == OP_EXECUTE_TRANSACTION ? 4 : 2;
}

/* From a string's first quote to its last one, or to the last byte of the text. */
static const uint8_t *skip_string(const uint8_t *at, const uint8_t *end)
{
    while ((at = memchr(at + 1, '"', (size_t)(end - at - 1))) != NULL) {
        const uint8_t *escapes = at;
        while (escapes[-1] == '\\')
            escapes--;
        if ((at - escapes) % 2 == 0)
            return at;
    }
    return end - 1;
}

static bool append_run(struct buf *to, const uint8_t *from, const uint8_t *end, const char *then)
{
    if (to->len + (size_t)(end - from) + strlen(then) > JOURNAL_OUTLINE_MAX)
        return false;
    buf_append(to, from, (size_t)(end - from));
    buf_append_text(to, then);
    return true;
}

/* False: it does not fit. */
static bool leave_out(struct bytes body, uint32_t value_depth, ptrdiff_t len_max, struct buf *to)
{
    const uint8_t *end = body.at + body.len, *copied = body.at, *value = body.at;
    uint32_t depth = 0;
    buf_reset(to);
    for (const uint8_t *at = body.at; at < end && value - copied <= JOURNAL_OUTLINE_MAX; at++) {
        if (*at == '"') {
            at = skip_string(at, end);
        } else if (*at == '{' || *at == '[') {
            value = depth++ == value_depth ? at : value;
        } else if ((*at == '}' || *at == ']') && depth > 0) {
            if (--depth != value_depth || at - value < len_max)
                continue;
            if (!append_run(to, copied, value, stand_in_for(value, at)))
                return false;
            copied = at + 1;
        }
    }
    return append_run(to, copied, end, "");
}

struct bytes outline_make(enum op_kind called, struct bytes body, struct buf *room)
{
    /* The first is above the longest key in base64. */
    static const ptrdiff_t lens_max[] = {4096, 512, 128};
    if (body.len <= JOURNAL_REQUEST_MAX)
        return body;
    for (size_t i = 0; i < array_len(lens_max); i++)
        if (leave_out(body, depth_of_values(called), lens_max[i], room))
            return buf_view(room);
    return BYTES_NONE;
}
