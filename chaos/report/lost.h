/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_LOST_H
#define REPORT_LOST_H

/* Counts and names for people, from a program's missing writes (`outcome->missing`). */

#include "chaos/base/text/text_output.h"
#include "chaos/judge/outcome.h"

/* Sets of reasons. A doubtful write belongs to LOST_DOUBTFUL only, whatever its reason is. */
enum {
    LOST_FOR_GOOD = 1 << MISSING_DISK | 1 << MISSING_REMOVED,
    LOST_DOWN = 1 << MISSING_DOWN,
    LOST_RPO = LOST_FOR_GOOD | LOST_DOWN,
    LOST_UNEXPLAINED = 1 << MISSING_UNEXPLAINED,
    LOST_DOUBTFUL = 1 << MISSING_REASON_COUNT,
    LOST_PENDING = LOST_DOUBTFUL << 1, /* it will be overwritten: a Region still shows it */
    LOST_LATE = LOST_DOUBTFUL << 2,    /* a late request has overwritten it */
    LOST_CONFLICT = 1 << MISSING_OVERWRITTEN,
    LOST_OVERWRITTEN = LOST_CONFLICT | LOST_PENDING | LOST_LATE,
    LOST_ONLY_UNTOUCHED = LOST_DOUBTFUL << 3, /* narrows a set as rpo_items does */
};

enum { LOST_NAMED_MAX = 50 };

struct lost_table {
    const struct missing_write *first;
    uint32_t writes, items;
};

struct lost_group {
    const struct outcome *outcome;
    uint32_t writes, items;
    uint32_t states[MISSING_STATE_COUNT]; /* items, before any deletion of their table */
    uint32_t back;                 /* of the MISSING_OLDER ones, those whose deletion is missing */
    bool or_witness, held_by_some; /* of any of its writes */
    uint64_t held_by;              /* bits: of all its writes */
    const char *table;             /* NULL: there are several, or none */
    const char *deleted_table;     /* the first that was deleted later; NULL: none was */
    bool more_deleted;
    /* One write for each of some items of every table. Untouched items come first. */
    const struct missing_write *named[LOST_NAMED_MAX];
    uint32_t named_count;
    struct lost_table tables[LOST_NAMED_MAX]; /* the first ones */
    uint32_t table_count;                     /* of all */
};

const char *lost_reason_name(enum missing_reason reason);
/* "us-east-1, which is down", of Regions that do not serve the table. NULL: any of their tables. */
void lost_holders(const struct outcome *outcome, const char *table_id, uint64_t regions,
                  struct buf *to);
#define LOST_SOME_OF "one or more of "
#define LOST_OR_WITNESS ", or in a witness" /* may follow that */
bool lost_is_in(const struct missing_write *loss, uint32_t reasons);
void lost_group(const struct outcome *outcome, uint32_t reasons, struct lost_group *ret);
/* Shortens a list of indexes into `outcome->missing` to `most`, and returns its new length. Each
 * table keeps its first entries, and gets an equal share if it can fill it. */
uint32_t lost_share(const struct outcome *outcome, uint32_t *list, uint32_t count, uint32_t most);
/* "order-1, order-2 and 26 more". With several tables it tells the writes and up to names_max items
 * of each: "1 in table orders (order-1) and 9 in table carts (ada and 3 more)". */
void lost_names(const struct lost_group *group, uint32_t tables_max, uint32_t names_max,
                struct buf *to);
/* "Of these items, 3 are gone and 1 has an older value. " */
void lost_states(const struct lost_group *group, struct buf *to);
/* A replica that was forced out may have writes that its global table lacks. */
bool lost_may_be_in_departed_replica(const struct lost_group *group);
/* "order-3790", or "ada / 17" with a sort key. A long value is cut. `item` is the number in the
 * history, and `json` its key. */
void lost_key(const struct versions *versions, uint32_t item, const char *json, struct buf *to);

/* How the headers of a program's request have named its work. */
struct lost_work {
    const char *unit;    /* the user's text; NULL: none */
    struct phrase trace; /* 32 hex digits; empty: none */
};
struct lost_work lost_work(const struct history *history, const struct history_op *op);

#endif
