/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_CONSISTENCY_CONVERGE_H
#define CHECKER_CONSISTENCY_CONVERGE_H

/* Once all is healed and quiet, every region must hold the same items; deleted ones must not come
 * back when the tombstones have gone; and nobody may hold what nobody wrote. */

#include "chaos/checker/verdict.h"
#include "chaos/history/final_reads.h"
#include "chaos/history/history.h"

struct converge_table {
    const char *name;
    uint64_t regions; /* bits: its replicas, among which alone it is compared */
};

struct converge_options {
    const struct converge_scan *scans; /* of each region that is alive, after settling */
    uint32_t scan_count;
    const struct converge_scan *rescans; /* the same after tombstones were purged; may be none */
    uint32_t rescan_count;
    const struct converge_table *tables; /* by number; one beyond them is in every region */
    uint32_t table_count;
    /* Items that converge_count has judged and that the scans leave out. */
    struct converge_counts omitted;
};

struct converge_sight { /* of one item, in all scans or in all re-scans */
    uint64_t scanned;   /* bits: the regions that were read */
    uint64_t holders;   /* bits */
    uint64_t digest;    /* of the first holder */
    bool unlike;
};

void converge_see(struct converge_sight *sight, uint8_t region, uint64_t digest);
/* The figures of one item, each 0 or 1. sights: of the scans, and of the re-scans. */
struct converge_counts converge_count(const struct converge_sight sights[2], uint64_t replicas);
void converge_add(struct converge_counts *to, struct converge_counts counts);
bool converge_any_wrong(struct converge_counts counts);

/* Figures: regions, items, different (keys that some regions hold differently or not at all),
 * zombies (in a re-scan and not in the scans), vanished (the other way), changed (between the two),
 * phantoms. Nothing may be written between scan and re-scan. */
void check_converge(const struct history *history, const struct converge_options *options,
                    struct verdict *ret);

#endif
