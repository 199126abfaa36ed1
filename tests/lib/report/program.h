/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_REPORT_PROGRAM_H
#define TESTS_REPORT_PROGRAM_H

/* A made-up run of a program, whose losses a test dictates. Operation N writes order-N to us-east-1
 * at N * 10 ms. The Region loses its disk at 5 s and is back at 8.2 s. */

#include "outcomes.h"

enum { PROGRAM_WRITES = 400 };

/* `expect` is flow YAML. */
void program_begin(struct sample_run *run, const char *expect);
/* The next `count` writes are missing. Returns the first of them. */
struct missing_write *program_lose(struct sample_run *run, uint32_t count,
                                   enum missing_reason reason, enum missing_state now);
/* Fills the checks and expectations to match the losses, and summarizes the run. */
void program_end(struct sample_run *run);
/* All three steps: 120 lost orders, one with a hostile key, and broken limits. */
void program_make(struct sample_run *run);

#endif
