/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/base/text/region_json.h"

#include "conflict/base/alloc.h"

/* Returns the place behind the string that begins at `at`. */
static size_t pass_string(struct buf *text, size_t at, bool replace)
{
    const struct bytes nul = bytes_literal("\\u0000"), replacement = bytes_literal("\\ufffd");
    for (at++; at < text->len && text->at[at] != '"'; at += text->at[at] == '\\' ? 2 : 1)
        if (replace && bytes_starts_with(bytes_make(text->at + at, text->len - at), nul))
            memcpy(text->at + at, replacement.at, replacement.len);
    return at + 1;
}

json_t *region_json_parse(struct bytes body)
{
    json_error_t error;
    json_t *response = json_loadb((const char *)body.at, body.len, JSON_ALLOW_NUL, &error);
    if (response != NULL || json_error_code(&error) != json_error_null_byte_in_key)
        return response;
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_bytes(&text, body);
    for (size_t at = 0, end; at < text.len; at = end) {
        end = text.at[at] == '"' ? pass_string(&text, at, false) : at + 1;
        if (text.at[at] == '"' && end < text.len && text.at[end] == ':')
            (void)pass_string(&text, at, true);
    }
    return json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
}
