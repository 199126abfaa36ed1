/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_RECOVERY_TAKEOVER_H
#define CHECKER_RECOVERY_TAKEOVER_H

/* How the writes of a home Region's items moved to other Regions in an outage, and back after it.
 * The evidence is what each Region has counted. Where counts are missing, times are bounds.
 * Without home rules, the evidence of a takeover is the history. */

#include "chaos/checker/recovery/stops.h"
#include "chaos/history/home_counts.h"
#include "conflict/home.h"

struct takeover_time {
    bool measured;
    uint64_t least_ns, most_ns; /* most_ns may be RTO_UNKNOWN */
};

struct takeover_times {
    const struct takeover_tally *first; /* has the first write elsewhere; NULL: none is known */
    uint64_t last_ns;                   /* the last write elsewhere that is no stray */
    struct takeover_time takeover;      /* not measured if nobody tried to write in the outage */
    struct takeover_time failback;      /* not measured without a takeover, or without a return */
};

struct takeover_times takeover_measure(const struct takeover_counts *counts,
                                       const struct takeover_outage *outage,
                                       const struct history *history);
/* The first write of an item of that home, in any Region; RTO_NEVER: there is none. */
uint64_t takeover_first_write_ns(const struct takeover_counts *counts, uint8_t home);

/* Gives each Region the longest time from the start of its outage to the first confirmed write in
 * another Region. The history lacks the requests before since_ns. */
void takeover_measure_stops(const struct history *history, const struct stops *stops,
                            uint64_t since_ns, struct takeover_time ret[HISTORY_REGIONS_MAX]);

#endif
