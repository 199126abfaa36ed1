/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_ACCOUNTING_H
#define CHECKER_MEASURE_ACCOUNTING_H

/* The accounting puts each write of the judged span into exactly one class. accounting.c does
 * so for the writes that the journal names. accounting_outside.c does so for the remaining numbers
 * of the Regions' logs, and adds a gap where it cannot show that these writes are kept. */

#include <stdint.h>

#define ACCOUNTING_CLASSES(X)                                                                      \
    X(KEPT, "kept")                             /* it still counts, and every replica has it */    \
    X(NOT_YET_REPLICATED, "not_yet_replicated") /* likewise, but only some have it */              \
    X(LOST, "lost")                             /* as rpo_count */                                 \
    X(OVERWRITTEN, "overwritten")               /* as lost_updates */                              \
    X(NOT_ACKNOWLEDGED, "not_acknowledged")     /* also loads, and deletions by Time to Live */    \
    X(UNKNOWN, "unknown")

#define ACCOUNTING_ENUMERATOR(name, text) ACCOUNTING_##name,
enum accounting_class { ACCOUNTING_CLASSES(ACCOUNTING_ENUMERATOR) ACCOUNTING_CLASS_COUNT };

struct write_counts {
    const char *table; /* NULL: a built-in workload's tables, or a table that is not known */
    uint64_t writes;   /* the sum of `counts` */
    uint64_t counts[ACCOUNTING_CLASS_COUNT];
};

struct accounting {
    struct write_counts all;
    struct write_counts
        *tables; /* by the number of the name in versions.h; the first has no name */
    uint32_t count;
};

struct missing_write;
struct outcome;
struct versions;
struct versions_entry;

enum accounting_class accounting_class_of_missing(const struct missing_write *write);
/* Of a version that is not among the missing writes. */
enum accounting_class accounting_class_of_version(const struct versions *versions,
                                                  const struct versions_entry *entry);

/* Fills outcome->accounting, after judge_gaps. */
void accounting_fill(struct outcome *outcome);
/* Its part for the writes that the journal does not name. */
void accounting_add_outside(struct outcome *outcome);

#endif
