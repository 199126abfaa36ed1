/* SPDX-License-Identifier: Apache-2.0 */
#ifndef DRILL_OUTAGES_H
#define DRILL_OUTAGES_H

/* The outages that a drill plays, one row each. */

#include "chaos/drill/summary/comparison.h"

enum drill_move { DRILL_MAY_STAY, DRILL_MUST_MOVE, DRILL_STRONG_MUST_MOVE };

/* Faults are JSON, without their Region. */
struct drill_outage {
    struct row_outage row;
    enum drill_move move;
    const char *fault;
    const char *earlier_fault; /* begins ten seconds before; may be NULL */
    const char *lag;    /* holds meanwhile on replication from and to the Region; may be NULL */
    bool needs_sandbox; /* its point is that connects or lookups fail */
    bool scales_out;    /* once users have moved, a standby that needs the Region starts anew */
};

enum { DRILL_CRASH, DRILL_DESTROYED, DRILL_OUTAGE_COUNT = 8 };
extern const struct drill_outage drill_outages[DRILL_OUTAGE_COUNT];

/* Whether a threshold on this measurement applies in the outage. */
bool drill_judges(const struct drill_outage *outage, enum scenario_metric metric);

#endif
