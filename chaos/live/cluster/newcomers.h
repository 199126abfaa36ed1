/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_NEWCOMERS_H
#define LIVE_CLUSTER_NEWCOMERS_H

/* The Regions that a cluster starts on demand (cluster_add_region). Running Regions learn of them
 * from the board (region/api/harness/peer_board.h). DATA/regions.json lists them in their order, so
 * that a later cluster on the same directory starts them at once, on the same ports.
 *
 * A newcomer *arrives* from its first start until it serves, ends, or has taken PEER_START_MS_MAX.
 * Requests for it wait during that time. Afterwards it is a Region like any other. */

#include <jansson.h>
#include <uv.h>

#include "conflict/base/bytes.h"
#include "conflict/base/list.h"

struct cluster;
struct cluster_wait;
struct site;

/* The kind of the event that tells of a newcomer. Its site and links are there by then. */
#define NEWCOMER_EVENT "added"

struct newcomers {
    char *path;       /* NULL before newcomers_init */
    json_t *names;    /* as in the file */
    uv_timer_t timer; /* for the arrival that is due first */
};

struct site_arrival {
    uint64_t due_ms;   /* by the loop's clock; 0: the site is not arriving */
    struct list waits; /* struct cluster_wait */
};

/* Reads the file, and appends its Regions to the sites, without links. */
bool newcomers_init(struct cluster *cluster, struct buf *error);
/* Puts all sites on the board. After outages_init. */
void newcomers_post(struct cluster *cluster);
void newcomers_deinit(struct cluster *cluster);

bool site_is_arriving(const struct site *site);
/* `wait` is done when the arrival ends; `reached` if the site serves. `wanted` is not read. The
 * caller may withdraw the wait with list_remove. */
void site_await_arrival(struct site *site, struct cluster_wait *wait);
/* For cluster.c, before each start of the site's process. */
void newcomers_before_start(const struct site *site);
/* For cluster_state.c, after each change of the site's state. */
void newcomers_follow_state(struct site *site);
/* A line that the site's process has printed. */
void newcomers_take_line(struct site *site, struct bytes line);

#endif
