/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_TEXT_H
#define BASE_TEXT_TEXT_H

/* Formatted text of any length, in memory that the caller frees. */

#include <stdarg.h>

#include "conflict/base/bytes.h"

char *text_new(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *text_new_list(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
/* Appends the text as a part of a URL. */
void text_percent_encode(const char *from, struct buf *to);
/* Adds a parameter to the query of a path, unless `value` is NULL. */
void text_add_parameter(struct buf *path, const char *name, const char *value);
/* Appends the text as one word of a shell command, in quotes if it needs them. */
void text_append_shell_word(struct buf *to, const char *word);
/* A whole number up to max, decimal digits only. */
bool text_parse_whole(const char *text, uint64_t max, uint64_t *ret);

#endif
