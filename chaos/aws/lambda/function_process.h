/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_LAMBDA_FUNCTION_PROCESS_H
#define AWS_LAMBDA_FUNCTION_PROCESS_H

/* One process of a pool, and the server of Lambda's Runtime API that it calls. Each process has its
 * own port, so a request needs no proof of whose it is.
 *
 *     LOADING --asks for an event--> IDLE --gets one--> BUSY --responds--> FINISHING
 *                                     ^--------------asks for the next---------/
 */

#include "chaos/aws/lambda/function_pool.h"
#include "chaos/base/text/text.h"

enum function_process_state { PROCESS_LOADING, PROCESS_IDLE, PROCESS_BUSY, PROCESS_FINISHING };

struct function_process;

struct function_process_events {
    void (*idle)(void *context, struct function_process *process);
    /* The process has reported the end of its call. */
    void (*responded)(void *context, struct function_call *call, enum function_outcome outcome,
                      struct bytes result);
    /* It has ended, or was killed at a timeout, and is freed after this. `cause` is a sentence. */
    void (*lost)(void *context, struct function_process *process, const char *cause);
    void (*output)(void *context, struct bytes text);
    void *context;
};

struct function_process {
    struct list link; /* the pool's */
    enum function_process_state state;
    struct function_call *call; /* while it is busy */
    uint64_t started_ms;        /* the pool's; 0 once it has loaded */
    bool is_retired;            /* the pool's: it gets no further call */

    const struct function_pool_config *config;
    const struct function_process_events *events;
    struct server *server;
    struct exchange *next; /* its request for an event, while it is idle */
    struct buf id, arn;    /* of its call, and of its function */
    struct buf load_error; /* that it has reported */
    uv_process_t child;
    uv_pipe_t output;
    uv_timer_t timer;
    bool runs;
    uint32_t closing; /* handles */
};

/* NULL: `error` has a sentence. The process borrows `config` and `events`. */
[[nodiscard]] struct function_process *
function_process_start(const struct function_pool_config *config,
                       const struct function_process_events *events, struct buf *error);
/* Kills it, without an event. */
void function_process_free(struct function_process *process);
/* The process must be idle. */
void function_process_call(struct function_process *process, struct function_call *call);
void function_process_freeze(struct function_process *process);
/* Appends the errorType and errorMessage of Lambda's error, as one line. */
void function_describe_error(struct bytes error, struct buf *to);

/* ---- function_command.c ---- */

struct function_command {
    struct text_list words, environment;
    struct bytes script; /* for its standard input; may be empty */
};

/* Fills a zeroed command with what starts the function's runtime. `api` is HOST:PORT. */
void function_command_init(struct function_command *command,
                           const struct function_pool_config *config, const char *api);
void function_command_deinit(struct function_command *command);

#endif
