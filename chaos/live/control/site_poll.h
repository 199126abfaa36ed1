/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_SITE_POLL_H
#define LIVE_CONTROL_SITE_POLL_H

/* Answers a request of the control API with what all running Regions say on one of their routes. */

#include "chaos/live/control/control.h"

/* Makes the answer. `said` is by site; it is NULL where a Region gave no answer. */
typedef json_t *site_poll_sum(const struct cluster *cluster, json_t *const *said,
                              const char *table);

/* `table`, which may be NULL, is copied and given to `sum`. */
void site_poll(const struct control_request *request, const char *path, const char *table,
               site_poll_sum *sum, uint32_t timeout_ms);

#endif
