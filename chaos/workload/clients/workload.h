/* SPDX-License-Identifier: Apache-2.0 */
#ifndef WORKLOAD_CLIENTS_WORKLOAD_H
#define WORKLOAD_CLIENTS_WORKLOAD_H

/* The workload of a scenario: many DynamoDB clients on the loop, over the project's own net layer,
 * through the public API, as a program of the user's would. Each records what it saw. In open loop
 * an operation is due by the rate whether or not the last was answered, and its latency counts from
 * then; so an outage shows as what it is.
 *
 * Everything that ends later calls back; nothing calls back from within the call that began it. Of
 * prepare, look and scan, one is under way at a time. */

#include <stdint.h>

#include "chaos/base/text/text.h"
#include "chaos/checker/consistency/converge.h"
#include "chaos/history/history.h"
#include "chaos/scenario/scenario.h"
#include "net/client.h"
#include "net/loop.h"

struct program_supervisor;
struct workload;

enum { WORKLOAD_KILL_AFTER_MS = 5000 }; /* from SIGTERM to SIGKILL */

struct workload_config {
    struct loop *loop;
    const struct scenario *scenario; /* outlives the workload */
    const char *const *addresses;    /* "127.0.0.1:8001" of each data Region, by index */
    const char *door;                /* of the front door, for exec workloads and `needs_door` */
    const char *control;             /* of the control API, for exec workloads */
    struct json_t *endpoints;        /* as in struct exec_cluster; outlives the workload */
    const char *data;                /* as in struct exec_cluster */
    const char *service;             /* the URL of the load balancer; NULL: there is none */
    const char *cluster_key; /* under --auth: for the requests of the workload itself; else NULL */
    const char *output;      /* EXEC: the file that takes what the program prints; NULL: ours
                                (standard error) */
    const char *operations;  /* EXEC: the value of TIDEMARK_OPERATIONS; may be NULL */
    uint64_t output_max;     /* of that file; 0: SUPERVISOR_OUTPUT_MAX */
    struct history *history; /* what is over is appended */
    uint64_t seed;
    const struct mask *mask;             /* of its commands' output; may be NULL */
    const struct network_entry *sandbox; /* of its commands; may be NULL */
    /* Whether the Region has a fault that only the front door applies. The built-in clients then go
     * through the door, and otherwise to the Region's own port. May be NULL. */
    bool (*needs_door)(void *context, uint8_t region_index);
    void *context;
};

struct workload *workload_new(const struct workload_config *config);
/* What is under way is recorded as UNFINISHED; nothing calls back any more. */
void workload_free(struct workload *workload);

typedef void workload_done(void *context, bool good, const char *error);

/* Makes the workload's tables: created in the first Region, made global (or strong) over all, and
 * waited for until every Region shows them ACTIVE. */
void workload_prepare(struct workload *workload, uint64_t timeout_ns, workload_done *done,
                      void *context);
/* Lets the clients work as the phase says (idle, writers). Returns at once. */
void workload_phase(struct workload *workload, const struct scenario_phase *phase);
/* Starts a command in the environment of a program, whatever the workload's kind. Its output goes
 * to `path`, or with NULL to standard error. False: it has not started, and the output says why.
 * `variables` are further ones, each as NAME=VALUE, and may be NULL. */
bool workload_start_command(const struct workload *workload, const char *const *argv,
                            const char *path, const struct text_list *variables,
                            struct program_supervisor *ret);
/* Sends nothing new; done once every operation is answered or timed out. For exec: ends the program
 * (SIGTERM, then SIGKILL) if it still runs. */
void workload_stop(struct workload *workload, workload_done *done, void *context);
/* The last look, after healing and settling: every key read (and set scanned) in each of these
 * Regions, recorded as `final`; in strong mode with consistency. Retried while it fails, up to the
 * timeout. */
void workload_final_read(struct workload *workload, uint64_t regions, uint64_t timeout_ns,
                         workload_done *done, void *context);
/* Reads the whole table of a built-in workload in each of these Regions, by eventual Scans. */
void workload_scan(struct workload *workload, uint64_t regions, uint64_t timeout_ns,
                   workload_done *done, void *context);
/* After a scan that was good: one a Region, in the order of their indexes, owned by the workload
 * until the next call. */
const struct converge_scan *workload_scans(const struct workload *workload, uint32_t *ret_count);
/* Item keys of the tables as the ledger and the API name them, to a history's (table, key). */
bool workload_find_key(const struct workload *workload, struct bytes table_name,
                       struct bytes key_json, uint16_t *ret_table, uint32_t *ret_key);

/* Sends a request that is no part of the history through `client`, with no time limit. The write
 * makes an item that no client writes, so if it takes effect the last scans show a phantom. */
enum workload_probe {
    WORKLOAD_PROBE_DESCRIBE,
    WORKLOAD_PROBE_READ,
    WORKLOAD_PROBE_WRITE,
    WORKLOAD_PROBE_COUNT
};
void workload_probe(struct workload *workload, struct client *client, uint8_t region_index,
                    enum workload_probe probe,
                    void (*done)(void *context, const struct http_answer *answer), void *context);

/* For the live lines: since the last call. */
struct workload_figures {
    struct {
        uint32_t ok, failed, info;
        uint64_t p50_ns, p99_ns; /* of what was answered; 0: nothing was */
    } region[SCENARIO_REGIONS_MAX];
    uint32_t under_way;
    bool full; /* the history has no room for more: nothing is sent any more */
};
void workload_figures(struct workload *workload, struct workload_figures *ret);
/* How many operations the workload's rate has made due so far, and how many of them were begun; in
 * a closed loop those are due that a client would have begun, had it not been waiting. Without a
 * rate all that are begun are due. */
struct workload_load {
    uint64_t due, begun, running_ns; /* running: not idle */
};
void workload_load(const struct workload *workload, struct workload_load *ret);
/* EXEC: the program has ended, with this code (128 + signal). */
bool workload_exited(const struct workload *workload, int *ret_code);
/* Replaces the mask for the commands that start from now on. */
void workload_set_mask(struct workload *workload, const struct mask *mask);
/* EXEC: the program has ended without doing anything: it could not be executed, or within a second
 * a shell has said so of it by its exit code. */
bool workload_never_began(const struct workload *workload);

/* Finds the {url} that stands for the load balancer's address: it begins the word, or follows
 * --option=. Elsewhere it may be a part of a script, such as a format of Python's. NULL: there is
 * none. */
const char *workload_find_url(const char *word);

#endif
