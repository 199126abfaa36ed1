/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_INSTANCES_INTERNAL_H
#define SERVICE_INSTANCES_INTERNAL_H

/* stacks.c has the life of the whole, copy.c the process of one copy, and switch.c the users'
 * requests, the health checks and the routing controls. */

#include "chaos/base/text/text.h"
#include "chaos/service/instances.h"
#include "chaos/service/routing.h"

#define STACKS_MS_NS UINT64_C(1000000)

enum stacks_stage { STACKS_IDLE, STACKS_STARTING, STACKS_SERVING, STACKS_STOPPING };

struct stacks {
    struct stacks_config config;
    struct loop *loop;
    const struct service_settings *settings;
    enum stacks_stage stage;
    struct stack at[SERVICE_REGIONS_MAX];
    uint32_t count;
    struct text_list environment;
    struct list waits;
    uv_signal_t child;
    uv_timer_t stop_timer, routing_timer;
    uint32_t closing; /* handles */

    struct relay *relay;
    char url[ADDRESS_MAX + 8];
    struct routing routing;
    uint8_t logged[4]; /* the sets of Regions that the log has as healthy, on, routed and up */
    bool quiet;
    struct switch_log log;
    struct operation_log operations;
    struct buf name;    /* of the latest request */
    uint64_t began_ns;  /* of both logs */
    uint64_t served_ns; /* of the last good answer */
    struct stacks_attempts attempts;
};

#define stacks_each(stack, stacks)                                                                 \
    for (__typeof__(&(stacks)->at[0]) stack = (stacks)->at;                                        \
         stack < (stacks)->at + (stacks)->count; stack++)

static inline uint8_t stack_index(const struct stack *stack)
{
    return (uint8_t)stack->region->index;
}

/* stacks.c: tells the user, and notes the first line as an event. */
void stack_tell(const struct stack *stack, const char *text);

/* copy.c */
bool copy_init(struct stack *stack, struct buf *error);
void copy_deinit(struct stack *stack);
void copy_update(struct stack *stack);
void copy_kill(struct stack *stack);
/* Notes the end of its process, if it has ended. `flags` are those of waitpid. */
void copy_reap(struct stack *stack, int flags);
/* Asks the health check's path, or else only connects. */
struct client_request *copy_ask(struct stack *stack, uint64_t timeout_ns,
                                void (*done)(void *context, const struct http_answer *answer),
                                void *context);

/* switch.c */
bool switch_open(struct stacks *stacks, struct buf *error);
/* Empties both logs, makes all Regions healthy, and begins the checks. */
void switch_begin(struct stacks *stacks);
void switch_end_checks(struct stacks *stacks);
/* Applies the routing controls, and logs what has changed. */
void switch_update(struct stacks *stacks);
void switch_note(struct stack *stack, enum switch_kind kind);

#endif
