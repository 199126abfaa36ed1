/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_REGION_POLL_H
#define LIVE_CONTROL_REGION_POLL_H

/* Answers a request of the control API with what all running Regions say on one of their routes. */

#include "chaos/live/control/control.h"

/* Makes the answer. `response` is by Region; it is NULL where a Region gave no answer. */
typedef json_t *region_poll_sum(const struct cluster *cluster, json_t *const *response,
                                const char *table);

/* `table`, which may be NULL, is copied and given to `sum`. */
void region_poll(const struct control_request *request, const char *path, const char *table,
                 region_poll_sum *sum, uint32_t timeout_ms);

#endif
