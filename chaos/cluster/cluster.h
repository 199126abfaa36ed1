/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_CLUSTER_H
#define CLUSTER_CLUSTER_H

/* The regions of one `tidemark up` and the links between them: what is running, what is cut, and
 * the changes a person or a test asks for. A link is up unless it was cut by name or one of its
 * ends is isolated: the two causes are kept apart, so that `rejoin` undoes `isolate` and nothing
 * else. */

#include <stdint.h>

#include "chaos/base/os/process.h"
#include "chaos/cluster/cluster_auth.h"
#include "chaos/cluster/cluster_tls.h"
#include "chaos/cluster/config/api_fault.h"
#include "chaos/cluster/config/config.h"
#include "chaos/cluster/config/setting.h"
#include "chaos/cluster/events.h"
#include "chaos/cluster/forgotten_regions.h"
#include "chaos/cluster/homes.h"
#include "chaos/cluster/incident_log.h"
#include "chaos/cluster/on_demand.h"
#include "chaos/cluster/outages.h"
#include "chaos/cluster/proxy/proxy.h"
#include "chaos/cluster/region_store.h"
#include "chaos/cluster/restarts.h"
#include "chaos/cluster/spare.h"
#include "chaos/cluster/status/status.h"
#include "conflict/base/list.h"
#include "conflict/zone.h"
#include "net/loop.h"
#include "net/mux/mux_client.h"
#include "region/api/harness/clock.h"
#include "region/api/harness/door_word.h"

enum region_state { REGION_STARTING, REGION_RUNNING, REGION_PAUSED, REGION_DEAD };

/* Where a process of a Region listens, and what its data directory adds to the Region's name. */
struct region_seat {
    struct address address, peer_address;
    const char *suffix;
};

enum { STOP_EFFECT_MAX = 640 }; /* holds the longest name of a table and all figures */
/* From the front door to a Region, for large requests. Each request that waits for a lease keeps
 * its connection, so more are allowed while a zone is stopped. Otherwise requests of other ranges
 * would wait behind them. */
enum { REGION_CONNECTIONS_MAX = 256, REGION_STALLED_CONNECTIONS_MAX = 3000 /* it accepts 4096 */ };

/* One region as the harness sees it: a process, a port, and clients. */
struct region_process {
    struct cluster *cluster;
    uint32_t index;
    const char *name; /* static */
    uint16_t id;
    bool witness;                /* a tidemark-witness */
    struct address address;      /* where it listens for clients */
    struct address peer_address; /* and for the other regions, on loopback: behind the links */
    char dial[ADDRESS_MAX];      /* where we reach it */
    struct address_hold hold;    /* keeps `address` while it is dead */
    int peer_hold_fd;            /* and `peer_address` */
    struct address endpoint;     /* of door_endpoint.h, as we reach it; a witness has port 0 */
    int endpoint_fd;             /* until the front door takes it */
    /* Where `door` and `admin` reach it while descriptors are scarce. Empty: at `dial`. */
    char private_dial[ADDRESS_MAX];
    int private_hold_fd;
    struct descriptor_claim reserve;
    enum region_state state;
    bool isolated;
    bool wiped;              /* by region_wipe, and not started since */
    bool restarting;         /* start again once it has ended */
    bool discard_damaged;    /* the next start may set a damaged store aside */
    bool end_expected;       /* we killed it, or are stopping */
    struct process *process; /* NULL while dead, and while a start is due (restarts.h) */
    char *command;           /* that is changing its state, for the event; owned; NULL: none */
    /* Of its last process that served: when we signalled it to end, and when it had ended. */
    uint64_t signalled_ns, dead_ns;
    uint64_t paused_ns; /* when it was last paused */
    uint64_t silent_ms; /* wall time at which it last stopped running; 0: never */
    /* What the next start is given: variables of its environment, borrowed (process.h), how far its
     * clock is ahead, and its settings. */
    const char *const *environment;
    json_t *resources;  /* chaos/aws/view owns it; may be NULL */
    json_t *lag_faults; /* their rules (lag_rule.h); chaos/fault owns them; may be NULL */
    struct clock clock;
    uint64_t clock_high_ms;   /* the latest time that it showed before a change */
    uint64_t clock_before_ms; /* what it showed before the last change */
    bool ttl_held;
    struct setting_value settings[SETTING_COUNT];
    uint8_t stopped; /* zones and metadata; see region_set_stopped */
    char stop_effects[ZONE_PART_COUNT][STOP_EFFECT_MAX]; /* as it told them; empty: unknown */
    uint64_t starts;                                     /* of processes, so far */
    struct mux_client *mux;                              /* for clients' requests; may be NULL */
    struct client *door;                                 /* for those that `mux` does not take */
    struct client *admin;                                /* for our own, never behind theirs */
    struct list waits;                                   /* struct cluster_wait */
    struct {                                             /* `tidemark api` */
        struct api_fault_list faults;
        bool untold; /* set by whoever changes the list, who then calls region_api_tell */
        bool telling;
        struct list waits;
    } api;
    struct region_store store;
    struct spare *spare;            /* NULL: it has none */
    const struct region_seat *seat; /* of a Region with a spare; NULL: the Region's own addresses */
    struct region_service service;
    struct region_arrival arrival;
    struct region_restarts restarts;
    struct forgetting *forgetting;     /* forget_api.c; NULL: none is under way */
    struct wipe *counting;             /* wipe.c reads its home counts; NULL: it does not */
    struct process *copy_reader;       /* reads a copy of its store (home_poll.h); or NULL */
    struct region_status *last_status; /* of region_keep_status; NULL: none */
    uint64_t last_status_ms;
};

struct cluster_link {
    struct region_process *from, *to;
    struct proxy *proxy;
    bool cut;                   /* by name */
    struct proxy_instant since; /* of the present state; zero: since the start */
};

/* While it is open, the Regions keep notes of their latest writes, without which OP_STRIKE_STALE
 * strikes nothing (region/core/stale.h). A new process gets it on its command line. So it outlives
 * a restart and a reset, until the front door closes it. */
enum { STALE_WINDOW_MS = 1000 };
struct stale_window {
    bool open;
    bool untold;    /* it has changed since the calls under way were sent */
    uint32_t calls; /* under way */
    void (*settled)(void *context);
    void *context;
};

enum region_notice {
    NOTICE_STATE,
    NOTICE_ENDING, /* its process was told to end */
    NOTICE_CLOCK,
    NOTICE_BASELINE, /* the files are about to be copied */
    NOTICE_WIPED,
    NOTICE_RESET /* the baseline's files are back */
};

/* How the cluster and the front door reach chaos/aws, which lies above them. */
struct aws_hooks {
    bool (*claims)(const struct cluster *cluster, const struct http_request *request);
    /* False: it does not claim the request. */
    bool (*serve)(struct region_process *region, struct exchange *exchange);
    void (*notice)(struct region_process *region, enum region_notice notice);
};

struct route_alarm;

struct cluster {
    struct loop *loop;
    const struct config *config;
    char *programs; /* directory of tidemark-region and tidemark-witness, with its slash */
    char *data;     /* directory, absolute or as given */
    /* --regions, then --witness, then the Regions that were started on demand. Regions and links
     * grow while the cluster runs, and their elements never move. */
    struct region_process *regions;
    uint32_t region_count;
    struct cluster_link *links; /* region_count * (region_count - 1) */
    uint32_t link_count;
    struct loop_thread proxy_thread;
    struct proxy_set proxies; /* of the links, and those that users make */
    int log_fd;               /* what the processes log goes there; 0: to our standard error */
    const struct mask *mask;  /* of what a run keeps of the user's texts; borrowed, may be NULL */
    char door_word[DOOR_WORD_LEN + 1];
    struct cluster_auth auth;
    struct cluster_tls tls;
    struct event_log events;
    struct incident_log incidents;
    struct outages outages;
    struct homes homes;
    struct forgotten_regions forgotten;
    struct on_demand on_demand;
    struct restarts restarts;
    struct traffic *traffic;    /* traffic.h */
    struct list position_waits; /* positions_wait.h */
    struct baseline *baseline;  /* baseline.h; NULL: the cluster can't be reset */
    bool keeps_rows;            /* a baseline has been begun (store_action.h) */
    struct survey *survey;      /* access_api.c; NULL: no watch runs */
    uint64_t survey_began_ns;
    const char *closed_by; /* the id of a fault that a new Region would get around; NULL: none */
    struct stale_window stale_window;
    struct sandbox *sandbox;               /* chaos/sandbox; may be NULL */
    struct instances *instances;           /* chaos/service; NULL: the user has no service */
    struct function_hosts *function_hosts; /* chaos/aws/lambda; may be NULL */
    void (*update_instances)(
        struct instances *instances); /* when a Region is killed, or changes its state */
    /* Reads the metric for the health check of this index, and calls instances_note_metric. False:
     * the Region does not serve. */
    bool (*ask_metric)(struct region_process *region, const struct route_alarm *alarm,
                       uint8_t index);
    struct aws_hooks *aws;            /* may be NULL */
    struct door_endpoints *endpoints; /* NULL: the front door is not open */
    void (*update_endpoint)(struct region_process *region, enum region_notice notice);
    bool stopping, resetting;
    uint32_t story_lag_ms; /* of all logs, while a story has a late write (door/door_lag.h) */
    bool searching; /* a search has pushed its baseline; resets leave out `realistic` and `lag` */
    bool before_ready; /* of `up`, which then ends if a Region can't start */
    uv_timer_t stop_timer;
    void (*changed)(void *context, struct region_process *region, const char *line);
    void *changed_context;
    /* Set by the control API. At a stop or a reset, it ends the work that its requests have begun.
     */
    void (*end_requests)(struct cluster *cluster);
};

/* Each declares its variable. A Region or a link that is added meanwhile is visited too. */
#define cluster_each(region, cluster)                                                              \
    for (struct region_process *region = (cluster)->regions;                                       \
         region != NULL && region < (cluster)->regions + (cluster)->region_count; region++)
#define cluster_each_link(link, cluster)                                                           \
    for (struct cluster_link *link = (cluster)->links;                                             \
         link != NULL && link < (cluster)->links + (cluster)->link_count; link++)

static inline void region_notify(struct region_process *region, enum region_notice notice)
{
    if (region->cluster->endpoints != NULL)
        region->cluster->update_endpoint(region, notice);
    if (region->cluster->aws != NULL)
        region->cluster->aws->notice(region, notice);
}

/* Whether it has died, or starts again. NULL stands for a Region outside the cluster, which never
 * does. */
static inline bool region_is_down(const struct region_process *region)
{
    return region != NULL && (region->end_expected || region->state == REGION_DEAD ||
                              (region->state == REGION_STARTING && region->starts > 1));
}

/* Told once the region is dead or running, as asked, or can't become so. */
struct cluster_wait {
    struct list link;
    enum region_state wanted; /* REGION_RUNNING or REGION_DEAD */
    void (*done)(struct cluster_wait *wait, bool reached);
};

/* Takes ports and makes links; starts nothing. `changed` comes after each change of a region's
 * state, with a line for the user, or NULL, when it ended by itself. False: error says why. */
[[nodiscard]] bool cluster_init(struct cluster *cluster, struct loop *loop,
                                const struct config *config, const char *programs, const char *data,
                                void (*changed)(void *context, struct region_process *region,
                                                const char *line),
                                void *changed_context, struct buf *error);
[[nodiscard]] bool cluster_start(struct cluster *cluster, struct buf *error);
/* Asks every process to end, after five seconds makes it; `changed` tells of each. A second call
 * does not wait. */
void cluster_stop(struct cluster *cluster);
bool cluster_stopped(const struct cluster *cluster);
/* Why waits end early, as a sentence for users; NULL: the cluster neither stops nor is reset. */
const char *cluster_interruption(const struct cluster *cluster);
void cluster_deinit(struct cluster *cluster);

/* The process of the Region: one that is there already, in whatever state, or one that is now
 * starting. NULL: `error` says why, as a clause. */
[[nodiscard]] struct region_process *cluster_add_region(struct cluster *cluster, uint16_t region,
                                                        struct buf *error);
/* The Regions with data, as a set of conflict/home.h. */
uint64_t cluster_region_set(const struct cluster *cluster);
struct region_process *cluster_find(struct cluster *cluster, struct bytes name);
struct cluster_link *cluster_find_link(struct cluster *cluster, const struct region_process *from,
                                       const struct region_process *to);
/* Names of all regions, with commas; of the witnesses, too, or only of those that serve clients. */
void cluster_names(const struct cluster *cluster, bool witnesses, struct buf *ret);

const char *region_state_name(enum region_state state);
/* Each returns false when the region's state does not allow it; the reason is in `error`. */
[[nodiscard]] bool region_kill(struct region_process *region, struct buf *error);
[[nodiscard]] bool region_signal(struct region_process *region, int signal,
                                 struct buf *error); /* one that shall end it */
[[nodiscard]] bool region_may_pause(const struct region_process *region, struct buf *error);
[[nodiscard]] bool region_pause(struct region_process *region, struct buf *error);
[[nodiscard]] bool region_resume(struct region_process *region, struct buf *error);
/* Keeps the clock for its next process. Versions never go back, so the Region's may stay as late as
 * clock_high_ms after the clock was put back. */
void region_set_clock(struct region_process *region, struct clock clock);
/* Notes the set of parts (conflict/zone.h) that shall be stopped, also for the next process. The
 * effects of their stops are unknown until the Region tells them. */
void region_set_stopped(struct region_process *region, uint8_t stopped);
/* Keeps the effects of these parts from the Region's `zones`. */
void region_keep_stop_effects(struct region_process *region, const json_t *zones, uint8_t parts);
/* Appends what the latest stop of a part has done in a set of Regions. */
void cluster_print_stop_effects(const struct cluster *cluster, uint64_t regions, uint32_t part,
                                struct buf *to);
[[nodiscard]] bool region_restart(struct region_process *region, struct buf *error);
/* For spare.c: starts a process of the Region that is not region->process. NULL: errno. */
struct process *region_spawn(struct region_process *region, const struct region_seat *seat,
                             const struct process_events *events);
/* For spare.c: makes this process, which serves, the Region's. */
void region_adopt(struct region_process *region, struct process *process);
/* Sets the state, notes the event, and tells all who wait. */
void region_changed(struct region_process *region, enum region_state state, const char *line);
/* Ends all waits of the list. */
void cluster_end_waits(struct list *waits, bool reached);
/* The part of region_changed that tells those who wait. */
void region_end_waits(struct region_process *region);
/* `wait` is the caller's until done. */
void region_wait(struct region_process *region, struct cluster_wait *wait);
/* Deletes the files of a region that is dead. False: errno. */
bool region_wipe(struct region_process *region);
/* Sends region->api.faults to the region, if it lacks them. `wait` may be NULL; it is done when the
 * region has them or gives no answer. Its member `wanted` is not read. */
void region_api_tell(struct region_process *region, struct cluster_wait *wait);
bool region_api_settled(const struct region_process *region);
/* The door opens the window while a `stale-read` fault is set or a search may try one, and lets
 * calls wait until it is settled. `settled` may be NULL, and replaces an earlier one. It is called
 * when the last Region has answered: never from within this call, nor if nothing was to be sent. */
void stale_window_set(struct cluster *cluster, bool open, void (*settled)(void *context),
                      void *context);
bool stale_window_is_settled(const struct cluster *cluster);
void region_isolate(struct region_process *region, bool isolated);

/* The names of the toxics that are a link's own shape. */
#define LINK_DELAY_TOXIC "delay"
#define LINK_LIMIT_TOXIC "limit"
void link_cut(struct cluster_link *link, bool cut);
bool link_is_up(const struct cluster_link *link);
/* It is not up, or its toxics on the way there are more than the configured delay. */
bool link_has_fault(const struct cluster_link *link);
/* Sets, changes or (0, 0) removes the latency of the way from `from` to `to`. */
void link_delay(struct cluster_link *link, uint64_t delay_ms, uint64_t jitter_ms);
/* The delay that the cluster's configuration has for the link, or none. The second gives it that.
 */
struct link_config link_configured(const struct cluster_link *link);
void link_configure(struct cluster_link *link);
/* Returns a new list of the rules (lag_rule.h) that its links and its faults ask of the Region. */
json_t *region_lag_rules(const struct region_process *region);
/* As link_delay, of any distribution. */
void link_shape(struct cluster_link *link, uint64_t delay_ns, uint64_t jitter_ns,
                enum delay_distribution distribution);
/* Sets, changes or (0) removes a bound on its bytes a second, on the way there. */
void link_limit(struct cluster_link *link, uint64_t rate_bytes);
/* The latency that its toxics add on the way there. */
uint64_t link_delay_ms(const struct cluster_link *link);
/* Every proxy enabled, every toxic gone, nothing isolated. Returns 0 or the first negative errno.
 */
[[nodiscard]] int cluster_reset(struct cluster *cluster);

/* ---- cluster_ports.c makes Regions and links, for cluster.c and on_demand.c ---- */

/* Divides the open files of the process (net/descriptors.h). */
void cluster_budget_descriptors(struct cluster *cluster);
/* Makes the harness use the clients' port. The Region must not have started. */
void region_drop_private_port(struct region_process *region);
/* Appends a dead Region without ports and links. The cluster has room for it. */
struct region_process *cluster_append_region(struct cluster *cluster, uint16_t region,
                                             bool witness);
/* Takes the Region's port for clients: the one that follows the ports of the Regions before it. If
 * that is taken and `may_move` is set, the Region gets a free port. */
[[nodiscard]] bool region_hold_port(struct region_process *region, bool may_move,
                                    struct buf *error);
/* Returns a new object with the HOST:PORT of each Region's endpoint, by the Region's name. If the
 * cluster listens on all addresses, it uses `host`, unless that is NULL. */
json_t *cluster_list_endpoints(const struct cluster *cluster, const char *host);
/* Prints a line on standard error if the Region did not get its usual port. */
void region_report_moved_port(const struct region_process *region);
/* Links the Regions from `first` on with each other and with all before them. Takes any free ports,
 * so it comes after the ports that the user has chosen. */
[[nodiscard]] bool cluster_link_regions(struct cluster *cluster, uint32_t first, struct buf *error);
/* Frees the last Region and its links. Its process has ended, or has never run. */
void cluster_drop_region(struct cluster *cluster);
void region_release(struct region_process *region);

/* ---- cluster_renew.c: the three steps of a reset (baseline.c) ---- */

/* This and the next are called while cluster->resetting is set.
 * Kills all processes and ends all waits. cluster->changed tells of each process that has ended. */
void cluster_renew_begin(struct cluster *cluster);
/* No process runs, and the baseline's files are back. Makes the cluster as cluster_init would, but
 * keeps its Regions and ports. The links hold new connections back. False: error says why. */
[[nodiscard]] bool cluster_renew(struct cluster *cluster, struct buf *error);
/* The Regions have started: the links let their connections through. */
void cluster_renew_end(struct cluster *cluster);

/* ---- absent.c: replicas in Regions that are not in the cluster ---- */

/* [{table, region}], by the last status that each running Region has given (region_keep_status).
 * Returns NULL if there is none. */
json_t *absent_replicas(const struct cluster *cluster);

#endif
