/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_FORGOTTEN_SITES_H
#define LIVE_CLUSTER_FORGOTTEN_SITES_H

/* The forgotten Regions of a cluster. The harness alone numbers their generations. It keeps them in
 * DATA/forgotten.json, which each Region reads at its start and when the board says so. A forgotten
 * Region is *away*, and is not started, until its old data has been set aside. */

#include <jansson.h>

#include "region/api/harness/forgotten_json.h"

struct cluster;
struct site;

struct forgotten_sites {
    char *path;
    struct forgotten_list list;
};

/* Reads the file. Refuses a cluster whose Regions are all away. */
bool forgotten_sites_init(struct cluster *cluster, struct buf *error);
void forgotten_sites_deinit(struct cluster *cluster);
/* The Regions with data that are not away, with the bit 1 << id for each. */
uint64_t cluster_survivors(const struct cluster *cluster);

uint16_t site_region(const struct site *site);
bool site_is_forgotten(const struct site *site); /* and still away */
struct generation site_generation(const struct site *site);
bool site_has_store(const struct site *site);
/* DATA/lost/REGION and the suffix. The caller frees it. */
char *site_lost_path(const struct site *site, const char *suffix);
/* Keeps an answer to /tidemark/status, which names the Region's tables should its disk be lost. */
void site_keep_status(struct site *site, json_t *status);

/* These two return false when they are refused, and `error` says why. */
bool site_forget(struct site *site, struct buf *error);
bool site_restart_empty(struct site *site, struct buf *error);

#endif
