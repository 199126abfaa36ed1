/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_MARKUP_H
#define BASE_TEXT_MARKUP_H

/* Writes XML and HTML. Tags stand only in the format, and each argument is escaped, so a user's
 * text stays text in content and in quoted attributes.
 *
 * The format is printf's, without flags and widths: %s, %d, %u, %f, %g and %%, with a precision and
 * with the lengths l and ll. %.*s writes exactly so many bytes, also if a NUL is among them. */

#include <stdarg.h>

#include "conflict/base/bytes.h"

void markup_put(struct buf *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
void markup_put_list(struct buf *to, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

/* The arguments of %.*s. */
#define MARKUP_BYTES(bytes) (int)(bytes).len, (const char *)(bytes).at

#endif
