/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_EXPLORE_RESULTS_H
#define RUN_EXPLORE_RESULTS_H

/* Reads the file in which a runner reports its tests: JUnit's XML, or the JSON of Jest, Vitest or
 * Mocha. It has no I/O. A test that has passed only on a repeat counts as failed. */

#include <jansson.h>

#include "conflict/base/bytes.h"

enum { RESULTS_BYTES_MAX = 64 << 20 };

/* Returns the members `tests` and `passed` of POST /v1/explore/result; the caller's. Paths of test
 * files are made relative to `directory`. NULL: `error` says why. */
json_t *results_read(struct bytes text, const char *directory, struct buf *error);

#endif
