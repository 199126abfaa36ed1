/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_INSTANCES_INTERNAL_H
#define SERVICE_INSTANCES_INTERNAL_H

/* instances.c starts and stops the whole service, and instance.c the process of one instance.
 * load_balancer.c has the users' requests, the health checks and the routing controls. */

#include "chaos/base/text/text.h"
#include "chaos/service/instances.h"
#include "chaos/service/routing.h"

#define INSTANCES_MS_NS UINT64_C(1000000)

enum instances_stage { INSTANCES_IDLE, INSTANCES_STARTING, INSTANCES_SERVING, INSTANCES_STOPPING };

struct instances {
    struct instances_config config;
    struct loop *loop;
    const struct service_settings *settings;
    enum instances_stage stage;
    struct instance at[SERVICE_REGIONS_MAX];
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
    struct balancer_log log;
    struct operation_log operations;
    struct buf name;    /* of the latest request */
    uint64_t began_ns;  /* of both logs */
    uint64_t served_ns; /* of the last good response */
    struct instances_attempts attempts;
    uint32_t open_count;   /* of the users' requests */
    bool has_ended;        /* one of them */
    uint64_t ended_writes; /* the count of acknowledged writes when the last of them ended */
    bool has_worker;
};

#define instances_each(instance, instances)                                                        \
    for (__typeof__(&(instances)->at[0]) instance = (instances)->at;                               \
         instance < (instances)->at + (instances)->count; instance++)

static inline uint8_t instance_index(const struct instance *instance)
{
    return (uint8_t)instance->region->index;
}

/* instances.c: tells the user, and notes the first line as an event. */
void instance_tell(const struct instance *instance, const char *text);

/* instance.c */
bool instance_init(struct instance *instance, struct buf *error);
void instance_deinit(struct instance *instance);
void instance_update(struct instance *instance);
void instance_kill(struct instance *instance);
/* Notes the end of its process, if it has ended. `flags` are those of waitpid. */
void instance_reap(struct instance *instance, int flags);
/* Asks the health check's path, or else only connects. */
struct client_request *instance_ask(struct instance *instance, uint64_t timeout_ns,
                                    void (*done)(void *context, const struct http_answer *response),
                                    void *context);

/* load_balancer.c */
bool balancer_open(struct instances *instances, struct buf *error);
/* Empties both logs, makes all Regions healthy, and begins the checks. */
void balancer_begin(struct instances *instances);
void balancer_end_checks(struct instances *instances);
/* Applies the routing controls, and logs what has changed. */
void balancer_update(struct instances *instances);
void balancer_note(struct instance *instance, enum balancer_kind kind);

#endif
