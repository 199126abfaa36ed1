/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_REGION_GET_H
#define LIVE_MONITOR_REGION_GET_H

/* A GET of one of a Region's own routes, on the harness's connections to it. */

#include "chaos/live/cluster/cluster.h"

static inline struct client_request *
region_get(struct region_process *region, struct bytes path, uint64_t timeout_ms,
           void (*done)(void *context, const struct http_answer *answer), void *context)
{
    const struct client_call call = {
        .method = bytes_literal("GET"), .path = path, .timeout_ms = timeout_ms};
    return client_send(region->admin, &call, done, context);
}

#endif
