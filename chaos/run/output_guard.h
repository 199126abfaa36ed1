/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_OUTPUT_GUARD_H
#define RUN_OUTPUT_GUARD_H

/* Whether a directory may take the files of a run. Reports have plain names, such as result.json,
 * so they go only where nothing is that somebody else has written: a directory that is new, or
 * empty, or bears our mark. And there must be room. */

#include <stdbool.h>
#include <stdint.h>

#include "conflict/base/bytes.h"

#define OUTPUT_BYTES_MIN (UINT64_C(64) << 20) /* to begin with */
#define OUTPUT_BYTES_FULL                                                                          \
    (UINT64_C(4) << 20) /* below it, what Regions write may fail any moment                        \
                         */

/* False: error says why. It may not exist yet. Nothing is written. */
bool output_guard_check(const char *directory, struct buf *error);
/* Puts the mark into a directory that exists. */
bool output_guard_mark(const char *directory, struct buf *error);
bool output_guard_check_space(const char *directory, uint64_t space, struct buf *error);

#endif
