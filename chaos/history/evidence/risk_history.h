/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_EVIDENCE_RISK_HISTORY_H
#define HISTORY_EVIDENCE_RISK_HISTORY_H

/* Remembers the Regions' samples of their writes at risk, and finds the peaks in a span of time.
 *
 * Each sample makes a slice of time. A full history merges neighbouring slices, the more the older
 * they are, but never across the start of a stop. So the peak before a stop stays exact. A span
 * that begins or ends within a merged slice may get a range. */

#include "chaos/history/evidence/evidence.h"
#include "region/state/risk_sample.h"

enum { RISK_SLICES_MAX = 32768 };

struct risk_history {
    const struct evidence *record; /* has the faults; the rest begins as zeros */
    struct risk_series *series;    /* uthash */
    struct risk_slice *slices;     /* those of one series are in the order of time */
    uint32_t count, cap;
    uint64_t gap_from_ns, gap_to_ns; /* samples are missing in this time; gap_to_ns 0: none */
};

void risk_history_deinit(struct risk_history *history);
/* `region` is an index. */
void risk_history_add(struct risk_history *history, uint8_t region,
                      const struct risk_sample *sample);
/* Notes that samples of this time are missing. A span that touches it has no upper bounds. */
void risk_history_add_gap(struct risk_history *history, uint64_t from_ns, uint64_t to_ns);
/* Adds the peaks to evidence that has its span, faults and events. */
void risk_history_conclude(struct risk_history *history, struct evidence *evidence);

#endif
