/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_INSTANCES_H
#define SERVICE_INSTANCES_H

/* The user's service, with a copy in each Region and the switch before them. A stack is one
 * Region's part: its copy, its health check and its routing control. A copy shares the fate of its
 * Region's process. Only the cluster's configuration names commands and addresses.
 *
 * Each function that takes `struct stacks` also takes NULL, which is a cluster without a service.
 */

#include "chaos/base/os/program_supervisor.h"
#include "chaos/cluster/cluster.h"
#include "chaos/history/attempts.h"
#include "chaos/history/balancer_log.h"
#include "chaos/history/operations/operation_log.h"
#include "net/relay/relay.h"

struct exec_cluster;

enum copy_state { COPY_DEAD, COPY_STARTING, COPY_RUNNING, COPY_PAUSED };

struct stack {
    struct stacks *stacks;
    struct region_process *region;
    /* What others want. Call stacks_update after a change. */
    bool killed, off;                 /* by a command, a call of ARC or the settings */
    uint32_t kill_faults, off_faults; /* that hold */

    enum copy_state state;
    uint64_t paused_ns, resumed_ns; /* of its last pause */
    char *failure;                  /* why it is dead although it should run; NULL: it is not */
    char address[ADDRESS_MAX], mark[64];
    struct relay_target target;
    uint64_t good, bad; /* requests of users */

    /* copy.c */
    bool external, runs, has_answered;
    struct program_supervisor supervisor;
    struct network *network; /* NULL: it runs in ours */
    int port_claim;
    char *log;
    off_t log_from;
    uint64_t started_ns, told_ns;
    uv_timer_t start_timer, check_timer;
    struct client *client;
    struct client_request *probe;

    /* switch.c */
    struct health_check {
        struct stack *stack;
        struct client_request *request; /* NULL: this checker waits for its turn */
    } checks[SERVICE_CHECKERS_MAX];
    uint32_t next_checker;
    uint64_t check_due_ns;
    bool failing; /* its last check, unless its state has changed since */
};

struct stacks_attempts {
    struct attempts of_users; /* a 4xx counts as a failure here */
    bool beyond_503;          /* some request got anything but a 503 */
};

struct stacks_config {
    struct cluster *cluster;
    const struct exec_cluster *programs; /* the addresses for the copies' variables */
    const char *directory;               /* of their logs */
    /* `line` is for the user, and may have several lines. NULL: only a state has changed. */
    void (*changed)(void *context, const char *line);
    void *context;
    struct network *networks; /* of a sandbox, by the index of the Region; may be NULL */
};

/* Opens the switch's port and sets cluster->stacks, if the cluster has a service. */
bool stacks_open(const struct stacks_config *config, struct buf *error);
/* Starts the copies. Once all of them answer, health checks and the log of users begin. */
void stacks_start(struct stacks *stacks);
/* Kills the copies, and returns to the state before stacks_start. */
void stacks_reset(struct stacks *stacks);
/* Asks the copies to end, and kills them five seconds later, or at a second call. */
void stacks_stop(struct stacks *stacks);
bool stacks_stopped(const struct stacks *stacks);
void stacks_close(struct stacks *stacks);

/* Done when no copy is starting, possibly within this call. If it is not reached, stacks_failure
 * says why. `wanted` is not read. */
void stacks_wait(struct stacks *stacks, struct cluster_wait *wait);
const char *stacks_failure(const struct stacks *stacks);
bool stacks_are_starting(const struct stacks *stacks);

/* NULL: the Region has no copy. */
struct stack *stacks_find(const struct region_process *region);
/* Makes copies and routing what the Regions, commands and faults want. */
void stacks_update(struct stacks *stacks);
/* The old process has ended when this returns. */
void stack_restart(struct stack *stack);
/* Starts the copies that a command has killed, or that have failed. Routing controls stay. */
void stacks_heal(struct stacks *stacks);
/* Appends a sentence for what healing leaves in the Region. */
void stacks_note_leftovers(const struct region_process *region, json_t *notes);
/* Sets the routing controls of these Regions together. Unless `unsafe`, one Region must stay on. */
bool stacks_set_controls(struct stacks *stacks, uint8_t on, uint8_t off, bool unsafe,
                         const char *command, struct buf *error);
/* While they are quiet, health checks only connect, and so cause no request to DynamoDB. */
void stacks_set_quiet(struct stacks *stacks, bool quiet);

/* "http://HOST:PORT" of the switch. */
const char *stacks_url(const struct stacks *stacks);
/* The member `service` of GET /v1/status, and one of its Regions. Each Region lists its
 * requests in the last `seconds`, unless that is 0. */
json_t *stacks_describe(struct stacks *stacks, uint32_t seconds);
json_t *stack_describe(const struct stack *stack);
bool stacks_have_served(const struct stacks *stacks, uint64_t since_ns);
struct stacks_attempts stacks_attempts(const struct stacks *stacks);
/* Logs a failed request that the sender could not send, because too many were open. `line` is its
 * method and its path. */
void stacks_turn_away(struct stacks *stacks, uint64_t user, struct bytes line);
/* Fills two empty logs with what has happened from since_ns on, and with the requests that wait. */
void stacks_copy_logs(struct stacks *stacks, uint64_t since_ns, struct switch_log *log,
                      struct operation_log *operations);

/* The Region's routing control: "On" or "Off". NULL: it has no copy. The cluster has a service. */
const char *stacks_control_state(const struct region_process *region);

#endif
