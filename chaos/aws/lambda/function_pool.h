/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_LAMBDA_FUNCTION_POOL_H
#define AWS_LAMBDA_FUNCTION_POOL_H

/* One Lambda function as a pool of processes. As on Lambda, a process takes one call at a time, is
 * frozen between calls, and is killed at the timeout. No process starts before a call needs it.
 *
 * On Lambda, each new process has a processor of its own. Here all share the machine, and a crowd
 * that loads at once would only be late together. So a call waits for the next free process, and
 * only a few processes load at a time. */

#include <jansson.h>

#include "conflict/base/rng.h"
#include "net/loop.h"

enum {
    FUNCTION_EVENT_BYTES_MAX = 6 << 20,
    FUNCTION_RESULT_BYTES_MAX = FUNCTION_EVENT_BYTES_MAX + 100, /* as in Lambda's error message */
    FUNCTION_LOAD_MS_MAX = 30000,
    FUNCTION_CALLS_MAX = 1000,  /* at a time, as AWS's default quota; `concurrency` replaces it */
    FUNCTION_PROCESSES_MAX = 64 /* `concurrency` replaces it too */
};

enum function_outcome {
    FUNCTION_RETURNED,
    FUNCTION_FAILED,
    FUNCTION_NOT_RUN /* it has got no process */
};

struct function_call {
    struct list link; /* empty unless it waits for a process */
    struct buf event, trace;
    uint64_t began_ms;
    /* `result` is what the handler has returned, or else Lambda's error as JSON. The caller may
     * free the call now. */
    void (*done)(struct function_call *call, enum function_outcome outcome, struct bytes result);
};

struct function_pool_config {
    struct loop *loop;
    struct rng *rng;
    const char *title;      /* in the log */
    const json_t *function; /* chaos/template/functions.h; its code is a folder */
    const char *account;
    char *const *environment; /* that its processes inherit */
    int queue_log;            /* queue_log.h; negative: there is none */
};

struct function_pool *function_pool_new(const struct function_pool_config *config);
/* Kills the processes, and fails all calls. */
void function_pool_free(struct function_pool *pool);
/* `done` may come from within this call. */
void function_pool_call(struct function_pool *pool, struct function_call *call);
/* Starts a process without an event. The call is done when that has loaded its handler. */
void function_pool_load(struct function_pool *pool, struct function_call *call);
/* Ends each process once it is idle, so that all later calls meet a cold start. */
void function_pool_renew(struct function_pool *pool);
/* Freezes the idle processes again, after a SIGCONT to the whole process group. */
void function_pool_freeze(struct function_pool *pool);

#endif
