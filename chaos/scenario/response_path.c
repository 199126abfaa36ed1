/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/scenario/response_path.h"

#include <ctype.h>

#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"

enum { INDEX_DIGITS_MAX = 9 };

static bool read_header(const char *name, struct arena *arena, struct response_path *path)
{
    char *lower = bytes_copy_text(arena, bytes_text(name + strspn(name, " ")));
    path->header = lower;
    for (; isalnum((uint8_t)*lower) || *lower == '-' || *lower == '_'; lower++)
        *lower = (char)tolower(*lower);
    return *lower == 0 && lower > path->header;
}

/* Refuses the marks of JSONPath and jq, because as names of members they would never be found. */
static bool read_parts(const char *at, struct arena *arena, struct response_path *path)
{
    path->parts = arena_array(arena, struct bytes, strlen(at) + 1);
    do {
        const bool is_index = *at == '[';
        if (is_index || (path->count > 0 && *at == '.'))
            at++;
        else if (path->count > 0)
            return false;
        const struct bytes part =
            bytes_make(at, is_index ? strspn(at, "0123456789") : strcspn(at, ".[]*{}"));
        at += part.len;
        if (part.len == 0 || bytes_is(part, "$") || (is_index && *at++ != ']'))
            return false;
        path->parts[path->count++] = part;
    } while (*at != 0);
    return true;
}

bool response_path_read(const char *text, struct arena *arena, struct buf *error,
                        struct response_path *ret)
{
    struct buf quoted cleanup(buf_deinit) = {0};
    const char *rest = bytes_copy_text(arena, bytes_text(text));
    *ret = (struct response_path){.text = rest};
    if (strlen(text) > RESPONSE_PATH_BYTES_MAX)
        return text_fail(error, "a path into a response has at most %d bytes",
                         RESPONSE_PATH_BYTES_MAX);
    if (text_skip_prefix(&rest, "header:") ? read_header(rest, arena, ret)
                                           : read_parts(rest, arena, ret))
        return true;
    text_line(bytes_text(text), RESPONSE_PATH_BYTES_MAX, &quoted);
    return text_fail(error,
                     "'%s' is no path into a response: expected one such as token, cart.id, "
                     "lines[0].sku or header:Location",
                     buf_text(&quoted));
}

const json_t *response_path_find(const struct response_path *path, const json_t *body)
{
    uint64_t index;
    for (const struct bytes *part = path->parts; part < path->parts + path->count; part++)
        body = json_is_array(body) && decimal_decode(*part, INDEX_DIGITS_MAX, &index)
                   ? json_array_get(body, index)
                   : json_object_getn(body, (const char *)part->at, part->len);
    return body;
}
