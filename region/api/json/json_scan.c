/* SPDX-License-Identifier: Apache-2.0 */

#include "region/api/json/json_scan.h"

#include <string.h>

enum { BLOCK_BYTES = 256 };

/* Within a value, no other character matters. */
static const bool is_mark[UINT8_MAX + 1] = {
    ['"'] = true, ['\\'] = true, ['\n'] = true, ['{'] = true,
    ['}'] = true, ['['] = true,  [']'] = true};

static bool is_plain_block(const uint8_t *at)
{
    return !memchr(at, '"', BLOCK_BYTES) && !memchr(at, '\\', BLOCK_BYTES) &&
           !memchr(at, '\n', BLOCK_BYTES);
}

/* It works on copies, which stay in registers: the text's bytes could alias the originals. */
size_t json_scan_part(struct json_scan *state, struct bytes part, uint64_t *line)
{
    struct json_scan scan = *state;
    size_t len = 0, lines = 0;
    while (len < part.len && !scan.ended) {
        if (len % BLOCK_BYTES == 0 && scan.in_string && !scan.escaped &&
            part.len - len >= BLOCK_BYTES && is_plain_block(part.at + len)) {
            len += BLOCK_BYTES;
            continue;
        }
        uint8_t c = part.at[len];
        if (!is_mark[c] && !scan.escaped && (scan.in_string || scan.depth > 0)) {
            len++;
            continue;
        }
        bool closes = c == '}' || c == ']';
        if (scan.in_string) {
            scan.in_string = scan.escaped || c != '"';
            scan.escaped = !scan.escaped && c == '\\';
            /* A string has no line break. This ends the value, and the parser refuses it. */
            scan.ended = c == '\n' || (!scan.in_string && scan.depth == 0);
        } else if (scan.depth == 0 && (closes || c == ',' || json_is_blank(c))) {
            scan.ended = true; /* after a number or a word */
            break;
        } else {
            scan.in_string = c == '"';
            scan.depth += c == '{' || c == '[';
            scan.ended = closes && --scan.depth == 0;
        }
        lines += c == '\n';
        len++;
    }
    *state = scan;
    *line += lines;
    return len;
}

bool json_is_next(struct bytes *text, char wanted)
{
    while (text->len > 0 && json_is_blank(*text->at))
        *text = bytes_make(text->at + 1, text->len - 1);
    return text->len > 0 && *text->at == (uint8_t)wanted;
}

bool json_take(struct bytes *text, char wanted)
{
    uint8_t taken;
    return json_is_next(text, wanted) && bytes_take_u8(text, &taken);
}

struct bytes json_take_value(struct bytes *text)
{
    struct bytes value = BYTES_NONE;
    uint64_t lines = 0;
    json_is_next(text, 0);
    bytes_take(text, json_scan_part(&(struct json_scan){0}, *text, &lines), &value);
    return value;
}
