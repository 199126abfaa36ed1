/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_STATUS_WRITES_AT_RISK_H
#define LIVE_STATUS_WRITES_AT_RISK_H

/* What the loss of one Region would cost now, from a sample of positions. It does no I/O. */

#include "chaos/live/status/positions.h"

struct risk_view {
    const struct positions *sample;
    const char *table; /* a name; NULL: all tables */
    uint64_t wiped;    /* the Regions that were not heard and are known to have no data */
    bool intact;       /* no process of the cluster has ended, so none can have lost its data */
};

/* [{table, kind, items, gone, exact, oldest_ms, missing}], as docs/test-control.md describes. */
json_t *writes_at_risk_json(const struct risk_view *view, uint16_t region);

#endif
