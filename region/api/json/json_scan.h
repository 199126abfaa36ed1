/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_JSON_JSON_SCAN_H
#define API_JSON_JSON_SCAN_H

/* Finds the end of one JSON value in a text that comes in parts. Only brackets and quotes are
 * looked at: the parser checks the value later. */

#include "conflict/base/bytes.h"

/* Zeroed before each value. */
struct json_scan {
    uint32_t depth;
    bool in_string, escaped, ended;
};

static inline bool json_is_blank(int c)
{
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

/* How many bytes of the part belong to the value. Adds their line breaks to *line. */
size_t json_scan_part(struct json_scan *state, struct bytes part, uint64_t *line);

/* For a text that is whole. Each skips white space first. */
/* Whether this character is the next. It stays unread. */
bool json_is_next(struct bytes *text, char wanted);
/* The same, but it is taken. */
bool json_take(struct bytes *text, char wanted);
/* Empty if no value is next. */
struct bytes json_take_value(struct bytes *text);

#endif
