/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_TEXT_OUTPUT_H
#define BASE_TEXT_TEXT_OUTPUT_H

/* Texts that come from scenarios, files and processes go into JSON, XML and HTML through here and
 * in no other way. Each is hostile: bytes that are not UTF-8, characters that XML forbids, and
 * those that turn the direction of what follows become U+FFFD. */

#include <jansson.h>
#include <stdint.h>

#include "conflict/base/bytes.h"

/* As content or as the value of a quoted attribute, in XML and HTML alike. See markup.h. */
void text_xml(struct bytes text, struct buf *to);
/* With its quotes. */
void text_json(const char *text, struct buf *to);
/* NULL becomes null. */
json_t *text_json_new(const char *text);
/* What text_json_new makes of it, as a text. */
void text_clean(struct bytes text, struct buf *to);
/* The same on one line. After about len_max bytes it is cut, and ends with an ellipsis. */
void text_line(struct bytes text, size_t len_max, struct buf *to);
/* A whole file of JSON, indented. */
void text_document_take(json_t *json, struct buf *to);

/* For people. 1,234,567 */
void text_count(uint64_t count, struct buf *to);
/* "1 write", "1,200 writes" */
void text_counted(uint64_t count, const char *noun, struct buf *to);
/* What stands before a member of the list "a, b and c". */
const char *text_separator(uint32_t index, uint32_t count);
/* "820 us" with the proper sign, "35 ms", "1.204 s", "2 min 05 s"; "never" for UINT64_MAX. */
void text_duration(uint64_t ns, struct buf *to);
/* A moment as seconds since the beginning: "+1.204 s". */
void text_moment(uint64_t at_ns, uint64_t began_ns, struct buf *to);
/* 2026-01-31T12:00:00.250Z */
void text_date(uint64_t wall_ms, struct buf *to);
/* 12:00:00 UTC */
void text_clock(uint64_t wall_ms, struct buf *to);

#endif
