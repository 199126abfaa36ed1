/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_EVENTS_H
#define CLUSTER_EVENTS_H

/* What has happened to a cluster: the newest EVENTS_KEPT_MAX events, each with the command that
 * caused it. Ids count from 1 without gaps, so a reader can tell whether it has missed some. */

#include <jansson.h>
#include <stdint.h>

struct cluster;
struct region_process;

enum { EVENTS_KEPT_MAX = 10000 };

struct cluster_event {
    uint64_t at_ms, at_ns;               /* by the wall clock, and by the monotonic one */
    const char *kind;                    /* constant */
    const struct region_process *region; /* NULL: it is not about one Region */
    char *text;
    char *command; /* as a user would type it; NULL: nobody commanded it */
};

struct event_log { /* all zero: empty */
    struct cluster_event *ring;
    uint64_t last;    /* id of the newest */
    uint64_t cleared; /* the events up to this id are gone */
    /* Called for each new event, when the cluster is already as the event says. May be NULL. */
    void (*listener)(void *context, const struct cluster_event *event);
    void *context;
};

void events_deinit(struct event_log *log);
/* Drops all events. Ids go on, so that a reader that follows the log finds the later ones. */
void events_clear(struct event_log *log);
/* The event happens now. `command` is copied. */
void events_add(struct cluster *cluster, const char *kind, const struct region_process *region,
                const char *command, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* The id of the oldest event that is kept; log->last + 1 if there is none. */
uint64_t events_first(const struct event_log *log);
const struct cluster_event *events_get(const struct event_log *log, uint64_t id);
/* {events, last}: the newest so many of the events with an id above `after`, oldest first. */
json_t *events_json(const struct event_log *log, uint64_t after, uint64_t newest);

#endif
