/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_POSTGRESQL_DEADLINE_H
#define REGION_POSTGRESQL_DEADLINE_H

/* A timer of the kernel that ends the process with STORE_EXIT_RESTART. Its signal goes to the
 * thread that made it, which is the loop's. That thread takes the signal before it runs anything
 * else, also after SIGSTOP or a suspended machine. So no answer leaves the process after the
 * deadline, and calls of libpq may block without a time-out. */

#include <stdint.h>
#include <time.h>

#include "region/process/base/log.h"

struct deadline {
    timer_t timer;
    char line[256]; /* for the log; made early, since a signal handler cannot format */
    int file;
};

/* Milliseconds of a clock that also runs while the machine is suspended. */
uint64_t deadline_now_ms(void);
void deadline_sleep_until(uint64_t at_ms);

/* `reason` needs no quoting. The deadline must not move in memory. */
void deadline_init(struct deadline *deadline, const struct log *log, const char *reason);
/* From any thread. Replaces the time before. */
void deadline_set(struct deadline *deadline, uint64_t at_ms);
void deadline_deinit(struct deadline *deadline);

#endif
