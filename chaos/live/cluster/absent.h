/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_ABSENT_H
#define LIVE_CLUSTER_ABSENT_H

/* Replicas in Regions that are not in the cluster, as after an `up` with a shorter --regions.
 * Writes wait for such a replica until its Region runs again. */

#include <jansson.h>

#include "conflict/base/bytes.h"

struct cluster;

/* [{table, region}], by the last status that each running Region has given (region_keep_status).
 * Returns NULL if there is none. */
json_t *absent_replicas(const struct cluster *cluster);
/* Prints render_absent's sentence for each of them on standard error. */
void absent_warn(const struct cluster *cluster);

#endif
