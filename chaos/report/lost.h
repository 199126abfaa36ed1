/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_LOST_H
#define REPORT_LOST_H

/* Counts and names for people, from a program's missing writes (`outcome->missing`). */

#include "chaos/report/note.h"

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
    uint32_t writes, items;
    const struct missing_write
        *named[LOST_NAMED_MAX]; /* of its first items, untouched ones first */
};

struct lost_group {
    const struct outcome *outcome;
    uint32_t writes, items;
    uint32_t states[MISSING_STATE_COUNT]; /* items, before any deletion of their table */
    uint32_t back;                 /* of the MISSING_OLDER ones, those whose deletion is missing */
    bool or_witness, held_by_some; /* of any of its writes */
    uint64_t held_by;              /* bits: of all its writes */
    const char *deleted_table;     /* the first that was deleted later; NULL: none was */
    struct lost_table tables[LOST_NAMED_MAX]; /* the first ones */
    uint32_t table_count;                     /* of all */
};

const char *lost_reason_name(enum missing_reason reason);
/* Says why a Region does not serve the table: "down", "paused" and so on. NULL: any table. */
const char *lost_standing(const struct outcome *outcome, const char *table_id, uint8_t region);
/* A list such as "us-east-1 (down)", of Regions that do not serve the table. NULL: any table. */
json_t *lost_holders(const struct outcome *outcome, const char *table_id, uint64_t regions);
/* The note that puts the `why` of a line of lost.ndjson into words. */
json_t *lost_why(const json_t *write);
bool lost_is_in(const struct missing_write *loss, uint32_t reasons);
void lost_group(const struct outcome *outcome, uint32_t reasons, struct lost_group *ret);
/* Shortens a list of indexes into `outcome->missing` to `most`, and returns its new length. Each
 * table keeps its first entries, and gets an equal share if it can fill it. */
uint32_t lost_share(const struct outcome *outcome, uint32_t *list, uint32_t count, uint32_t most);
/* The note `code` for one of the group's tables, with up to names_max of its keys. */
json_t *lost_items(const struct lost_group *group, enum note_code code, uint32_t table,
                   uint32_t names_max);
/* The note on what has become of the group's items. */
json_t *lost_states(const struct lost_group *group);
/* "order-3790", or "ada / 17" with a sort key. A long value is cut. `item` is the number in the
 * history, and `json` its key. */
void lost_key(const struct versions *versions, uint32_t item, const char *json, struct buf *to);
json_t *lost_key_new(const struct versions *versions, uint32_t item, const char *json);
/* "KEY of table NAME", of the operation with this index; `more` further items go with it. */
json_t *lost_item(const struct outcome *outcome, uint32_t op, uint32_t more);

/* How the headers of a program's request have named its work. */
struct lost_work {
    const char *unit;    /* the user's text; NULL: none */
    struct phrase trace; /* 32 hex digits; empty: none */
};
struct lost_work lost_work(const struct history *history, const struct history_op *op);

#endif
