/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_INSTANCES_H
#define SERVICE_INSTANCES_H

/* The user's service: an instance in each Region, and the load balancer before them. Each instance
 * has a health check and a routing control, and shares the fate of its Region's process. Only the
 * cluster's configuration names commands and addresses.
 *
 * Each function that takes `struct instances` also takes NULL, which is a cluster without a
 * service.
 */

#include "chaos/base/os/program_supervisor.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/cluster.h"
#include "chaos/history/attempts.h"
#include "chaos/history/balancer_log.h"
#include "chaos/history/evidence/request_trace.h"
#include "chaos/history/operations/operation_log.h"
#include "chaos/scenario/hosted_zone.h"
#include "net/relay/relay.h"

struct exec_cluster;

enum instance_state { INSTANCE_DEAD, INSTANCE_STARTING, INSTANCE_RUNNING, INSTANCE_PAUSED };

enum scale_out_stage { SCALE_OUT_NONE, SCALE_OUT_STARTING, SCALE_OUT_SERVING, SCALE_OUT_OVER };

struct instance {
    struct instances *instances;
    struct region_process *region;
    /* What others want. Call instances_update after a change. */
    bool killed, held_off; /* by faults */
    bool off;              /* by a command, a call of ARC or the settings */

    enum instance_state state;
    uint64_t paused_ns, resumed_ns; /* of its last pause */
    char *failure;                  /* why it is dead although it should run; NULL: it is not */
    char address[ADDRESS_MAX], mark[64];
    struct relay_target target;
    uint64_t good, bad; /* requests of users */

    /* instance.c */
    bool external, runs, has_answered;
    struct program_supervisor supervisor;
    struct network *network; /* NULL: it runs in ours */
    int port_claim;
    char *log;
    off_t log_from;
    uint64_t started_ns, told_ns, probe_timeout_ns;
    uv_timer_t start_timer;
    struct client *client;
    struct client_request *probe;

    /* load_balancer.c, health_checks.c */
    struct instance_trouble {       /* since the first of its users' bad requests in a row */
        uint64_t first_ns, last_ns; /* of those requests; 0: there was none */
        uint64_t passed_checks, failed_checks;
    } trouble;
    bool failing; /* its last check, unless its state has changed since */

    /* scale_out.c */
    bool is_further;          /* it runs beside its Region's first, and only after a scale-out */
    struct instance *further; /* of a first instance; may be NULL */
    struct scale_out {
        enum scale_out_stage stage;
        uint64_t since_ns; /* of SCALE_OUT_SERVING */
        enum : uint8_t { NAME_DONE, NAME_DUE, NAME_REJECTED } names[OPERATION_TEXTS_MAX + 1];
        uint32_t due_count;
        struct phrase failure;
    } trial;
};

struct instances_attempts {
    struct attempts of_users; /* a 4xx counts as a failure here */
    bool beyond_503;          /* some request got anything but a 503 */
    bool got_2xx;             /* some request did */
};

struct instances_config {
    struct cluster *cluster;
    const struct exec_cluster *programs; /* the addresses for the instances' variables */
    const char *directory;               /* of their logs */
    /* `line` is for the user, and may have several lines. NULL: only a state has changed. */
    void (*changed)(void *context, const char *line);
    void *context;
    /* Of a sandbox, by the index of the Region. Those of further instances follow from
     * SERVICE_REGIONS_MAX on. May be NULL. */
    struct network *networks;
};

/* Opens the load balancer's port and sets cluster->instances, if the cluster has a service. */
[[nodiscard]] bool instances_open(const struct instances_config *config, struct buf *error);
/* Each fills an empty list: with the variables of an instance, but for its Region and its port; and
 * with the command that serves the routes of the cluster's templates. */
void instances_list_variables(const struct instances_config *config, struct text_list *ret);
void instances_list_function_command(const struct cluster *cluster, struct text_list *ret);
/* Starts the instances. Once all of them answer, health checks and the log of users begin. */
void instances_start(struct instances *instances);
/* Kills the instances, and returns to the state before instances_start. */
void instances_reset(struct instances *instances);
/* Asks the instances to end, and kills them five seconds later, or at a second call. */
void instances_stop(struct instances *instances);
bool instances_stopped(const struct instances *instances);
void instances_close(struct instances *instances);

/* Done when no instance is starting, possibly within this call. If it is not reached,
 * instances_failure says why. `wanted` is not read. */
void instances_wait(struct instances *instances, struct cluster_wait *wait);
const char *instances_failure(const struct instances *instances);
bool instances_are_starting(const struct instances *instances);

/* NULL: the Region has no instance. */
struct instance *instances_find(const struct region_process *region);
/* Makes instances and routing what the Regions, commands and faults want. */
void instances_update(struct instances *instances);
/* The old process has ended when this returns. */
void instance_restart(struct instance *instance);
/* Starts the instances that have failed. Routing controls stay. */
void instances_heal(struct instances *instances);
/* Appends a sentence for what healing leaves in the Region. */
void instances_note_leftovers(const struct region_process *region, json_t *notes);
/* Sets the routing controls of these Regions together. Unless `unsafe`, `least_on` must stay on. */
[[nodiscard]] bool instances_set_controls(struct instances *instances, uint8_t on, uint8_t off,
                                          bool unsafe, const char *command, struct buf *error);
/* Takes the reply to cluster->ask_metric for the check of this index. NAN: there are no data. */
void instances_note_metric(struct instances *instances, uint8_t index, double value);
/* While they are quiet, health checks only connect, and so cause no request to DynamoDB. */
void instances_set_quiet(struct instances *instances, bool quiet);

/* Begins a scale-out for the requests that the instance has served since that time. False: there
 * are none, or it is not ours to start. */
bool instance_scale_out(struct instance *instance, uint64_t since_ns);
/* Once it is over, *ret_failure is NULL, or says what the further instance did, such as "ended by
 * itself". */
enum scale_out_stage instance_poll_scale_out(struct instance *instance, const char **ret_failure);
/* Whether its functions are being tried with new processes. */
bool instance_is_renewed(const struct instance *instance);

/* "http://HOST:PORT" of the load balancer. */
const char *instances_url(const struct instances *instances);
/* The member `service` of GET /v1/status, and one of its Regions. Each Region lists its
 * requests in the last `seconds`, unless that is 0. */
json_t *instances_describe(struct instances *instances, uint32_t seconds);
json_t *instance_describe(const struct instance *instance);
bool instances_have_served(const struct instances *instances, uint64_t since_ns);
/* Whether a request has been open for over a second. A stream of events that has begun is none. */
bool instances_are_cold(const struct instances *instances);
/* Whether a write was acknowledged between two users' requests, while none was open. */
bool instances_have_worker(const struct instances *instances);
struct instances_attempts instances_attempts(const struct instances *instances);
/* Routes a user of the sender for one request, and returns the index of its Region. */
uint8_t instances_route(struct instances *instances, uint64_t user);
/* Likewise, but without a request. */
uint8_t instances_region_of(const struct instances *instances, uint64_t user);
/* Returns the instance to which the public name leads a call from this Region, which may be NULL.
 */
struct instance *instances_route_call(struct instances *instances,
                                      const struct region_process *caller);
/* Lends the source of the requests' trace ids. */
struct request_trace_source *instances_traces(struct instances *instances);
/* Logs a failed request that the sender could not send, because too many were open. `line` is its
 * method and its path. */
void instances_turn_away(struct instances *instances, uint64_t user, struct bytes line);
/* Fills two empty logs with what has happened from since_ns on, and with the requests that wait. */
void instances_copy_logs(struct instances *instances, uint64_t since_ns, struct balancer_log *log,
                         struct operation_log *operations);

struct instances_routing { /* all zero without a service */
    const struct hosted_zone *zone;
    uint8_t healthy, on;
    bool has_returned; /* all users go where they went at first */
};
struct instances_routing instances_routing(const struct instances *instances);

#endif
