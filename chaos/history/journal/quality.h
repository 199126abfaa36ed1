/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_QUALITY_H
#define HISTORY_JOURNAL_QUALITY_H

/* Whether a request was good or bad service. The door's counters and the history of a program both
 * ask here, so that they agree.
 *
 *   good      done, a failed condition, or a write conflict
 *   bad       no response, 5xx, throttled, an error that `api.error` made up, "no such table" for a
 *             table that had been there, or a refusal because replication is denied
 *   neither   the program's own mistakes, calls that are not about items, the table loader's
 *             requests, and those that the program's end cut off within their first second */

#include "chaos/history/history.h"
#include "chaos/history/journal/row.h"

enum quality_grade { QUALITY_GOOD, QUALITY_BAD, QUALITY_NEITHER };

/* The reason does not tell whether a write took effect: the row's outcome does. */
struct quality {
    enum quality_grade grade;
    enum history_reason reason;
};

/* What a row does not tell. */
struct quality_context {
    bool table_was_there; /* in this Region, and the program has not deleted it since */
    bool cut_off;         /* the client left because the program ended */
};

/* Reads only the tail's head and, after an error, its message. */
struct quality quality_of(const struct journal_row *row, const struct tail *tail,
                          struct quality_context context);

/* Of an item in the tail of a request whose quality is `whole`. */
enum quality_grade quality_of_item(const struct journal_row *row, const struct tail *tail,
                                   const struct tail_table *in, const struct tail_item *item,
                                   struct quality whole);

/* Why a statement of a batch has failed. */
enum history_reason quality_reason_of_statement(enum api_error error);

/* Whether the operation reads or writes items. `kind` may be OP_KIND_COUNT. */
static inline bool quality_is_about_items(enum op_kind kind)
{
#define OP(enumerator, ...) kind == OP_##enumerator ||
    return OP_KEYS_MAP(OP) OP_RANGE_MAP(OP) OP_TRANSACTION_MAP(OP) OP_STATEMENT_MAP(OP) false;
#undef OP
}

/* A call without items that was not answered, or was throttled, is a failed probe (history.h). */
static inline bool quality_is_answered(const struct journal_row *row, const struct tail *tail)
{
    return row->status != 0 && row->status < 500 && row->left_ns == 0 &&
           !api_error_throttles(tail->head.error);
}

/* When the client stopped waiting: history_op.return_ns. A paused Region may answer much later. */
static inline uint64_t quality_return_ns(const struct journal_row *row)
{
    return row->left_ns != 0 && row->left_ns < row->end_ns ? row->left_ns : row->end_ns;
}
/* Whether a batch was served, but left keys or statements of this table undone. */
bool quality_is_partial(const struct journal_row *row, const struct tail_table *table);
static inline bool quality_is_page(enum op_kind kind)
{
    return kind == OP_QUERY || kind == OP_SCAN;
}
/* Whether a served BatchExecuteStatement has a statement on this table with any error. */
bool quality_is_declined(const struct journal_row *row, const struct tail_table *table);
/* Whether the error of a batch's statement is the program's own mistake. */
bool quality_is_mistake(const struct tail *tail, const struct tail_table *in, enum api_error error);

#endif
