/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_INSTANCES_INTERNAL_H
#define SERVICE_INSTANCES_INTERNAL_H

/* instances.c starts and stops the whole service, and instance.c the process of one instance.
 * load_balancer.c has the users' requests and the routing controls, and health_checks.c the checks.
 */

#include "chaos/base/text/text.h"
#include "chaos/history/operations/user_request.h"
#include "chaos/service/alarm_check.h"
#include "chaos/service/instances.h"
#include "chaos/service/routing.h"

enum instances_stage { INSTANCES_IDLE, INSTANCES_STARTING, INSTANCES_SERVING, INSTANCES_STOPPING };

struct health_check { /* has the index of its settings in the hosted zone */
    struct instances *instances;
    uv_timer_t timer;
    uint64_t due_ns;
    uint32_t next_checker;
    struct health_checker {
        struct health_check *check;
        struct instance *asked;
        struct client_request *request; /* NULL: it waits for its turn */
        uint64_t sent_ns;
        bool only_connects;
    } checkers[SERVICE_CHECKERS_MAX];
    struct alarm_check *alarm; /* NULL: it is of another type */
};

struct instances {
    struct instances_config config;
    struct loop *loop;
    const struct service_settings *settings;
    enum instances_stage stage;
    struct instance at[2 * SERVICE_REGIONS_MAX]; /* the further ones follow the others */
    uint32_t count, further_count;
    struct text_list environment;
    struct list waits;
    uv_signal_t child;
    uv_timer_t stop_timer, routing_timer;
    uint32_t closing; /* handles */

    struct relay *relay;
    char url[ADDRESS_MAX + 8];
    struct routing routing;
    struct health_check checks[ROUTE_CHECKS_MAX];
    bool has_latency;  /* some record has that policy */
    uint8_t logged[4]; /* the sets of Regions that the log has as healthy, on, routed and up */
    bool quiet;
    struct balancer_log log;
    struct operation_log operations;
    struct request_trace_source traces; /* outlasts a reset */
    struct buf name;                    /* of the latest request */
    uint64_t began_ns;                  /* of both logs */
    uint64_t served_ns;                 /* of the last good response */
    struct instances_attempts attempts;
    uint64_t call_count;   /* of instances_route_call */
    uint32_t open_count;   /* of the users' requests */
    bool has_ended;        /* one of them */
    uint64_t ended_writes; /* the count of acknowledged writes when the last of them ended */
    bool has_worker;
};

#define instances_each(instance, instances)                                                        \
    for (__typeof__(&(instances)->at[0]) instance = (instances)->at;                               \
         instance < (instances)->at + (instances)->count; instance++)

/* With the further ones. */
#define instances_each_process(instance, instances)                                                \
    for (__typeof__(&(instances)->at[0]) instance = (instances)->at;                               \
         instance < (instances)->at + (instances)->count + (instances)->further_count; instance++)

static inline uint8_t instance_index(const struct instance *instance)
{
    return (uint8_t)instance->region->index;
}

/* instances.c */
uint64_t instances_now(struct instances *instances);
uint64_t instances_ms_until(struct instances *instances, uint64_t at_ns);
/* The last handle that closes frees the instances. */
void instances_close_handle(struct instances *instances, void *handle);
/* Tells the user, and notes the first line as an event. */
void instance_tell(const struct instance *instance, const char *text);

/* instance.c */
[[nodiscard]] bool instance_init(struct instance *instance, struct buf *error);
void instance_deinit(struct instance *instance);
void instance_update(struct instance *instance);
void instance_kill(struct instance *instance);
/* Notes the end of its process, if it has ended. `flags` are those of waitpid. */
void instance_reap(struct instance *instance, int flags);
/* Requests the check's path, or only connects. */
struct client_request *instance_ask(struct instance *instance, const struct route_check *check,
                                    void (*done)(void *context, const struct http_answer *response),
                                    void *context);

/* load_balancer.c */
[[nodiscard]] bool balancer_open(struct instances *instances, struct buf *error);
/* Empties both logs, makes all Regions healthy, and begins the checks. */
void balancer_begin(struct instances *instances);
/* Applies the routing controls, and logs what has changed. */
void balancer_update(struct instances *instances);
void balancer_note(struct instance *instance, enum balancer_kind kind);

/* scale_out.c: returns the target for a request of this name that the routing gives the instance.
 */
struct relay_target *scale_out_divert(struct instance *instance, uint16_t name);
void scale_out_note_result(struct instance *server, const struct relay_result *result,
                           enum user_kind kind);

/* health_checks.c */
void health_checks_init(struct instances *instances);
void health_checks_close(struct instances *instances);
void health_checks_begin(struct instances *instances);
void health_checks_end(struct instances *instances);
/* Counts a request in the metrics of alarms. Status 0: it got no response. */
void health_checks_note_response(const struct instance *instance, int status, uint64_t ns);

#endif
