/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/base/text/json_limit.h"

/* Counts the root, each value after a comma, and the first value of each array and object. */
bool json_limit_exceeded(struct bytes text)
{
    size_t count = 1;
    bool in_string = false, opened = false;
    for (size_t at = 0; at < text.len && count <= JSON_LIMIT_VALUES_MAX; at++) {
        uint8_t c = text.at[at];
        if (in_string) {
            in_string = c != '"';
            at += c == '\\';
        } else if (c > ' ') {
            count += c == ',' || (opened && c != ']' && c != '}');
            opened = c == '[' || c == '{';
            in_string = c == '"';
        }
    }
    return count > JSON_LIMIT_VALUES_MAX;
}

json_t *json_limit_parse(struct bytes text, size_t flags)
{
    return json_limit_exceeded(text) ? NULL
                                     : json_loadb((const char *)text.at, text.len, flags, NULL);
}
