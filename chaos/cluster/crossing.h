/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_CROSSING_H
#define CLUSTER_CROSSING_H

/* Decides what the link between two Regions does to one call of a user's code. The request and the
 * response each take the delay of their way. A connection needs both ways. So the call fails while
 * either is cut, and hangs while either drops its packets. A pause of replication concerns only the
 * tables' logs. */

#include "chaos/cluster/cluster.h"
#include "region/api/harness/faults.h"

struct crossing;

/* `resume` comes when a hold is over. Its owner then asks again. */
struct crossing *crossing_new(const struct region_process *from, const struct region_process *to,
                              void (*resume)(void *context), void *context);
/* Takes NULL. */
void crossing_free(struct crossing *crossing);
/* Returns what the link does now to the request or the response. */
enum faults_verdict crossing_meet(struct crossing *crossing, bool response);
/* Whether a fault of the link has failed or held the call. */
bool crossing_was_cut(const struct crossing *crossing);

#endif
