/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_ACCESS_API_H
#define LIVE_CONTROL_ACCESS_API_H

/* The routes behind `tidemark keys` and `tidemark access`:
 *
 *     GET /v1/keys?table=NAME&limit=N   the counts of Contributor Insights, by Region
 *     GET /v1/schemas                   the keys of all tables and indexes
 *     POST /v1/watch                    begins a watch and ends any other; answers {watch: N}
 *     PUT /v1/watch?watch=N             keeps it going for WATCH_LEASE_MS
 *     DELETE /v1/watch?watch=N          ends it, and answers with its report
 *
 * The harness keeps the survey, so a watch outlasts resets and the deaths of Regions. */

#include "chaos/live/control/control.h"

enum { WATCH_LEASE_MS = 60000, KEYS_LIMIT_DEFAULT = 10 };

bool access_api(struct control_request *request);

#endif
