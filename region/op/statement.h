/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_STATEMENT_H
#define REGION_STATEMENT_H

/* PartiQL statements as ordinary operations. The parser gives an op the kind that its statement
 * stands for. Lowering fills in keys and conditions once the table's schema is known:
 *
 *   INSERT, UPDATE, DELETE        PutItem, UpdateItem, DeleteItem, with a condition
 *   SELECT                        GetItem, Query or Scan; Scan until it is lowered
 *   SELECT of several ranges      parts: one Query after the other, until the page is full
 *   BatchExecuteStatement         parts: one op for each statement, all at once
 *   ExecuteTransaction            TransactGetItems or TransactWriteItems; EXISTS is a check
 *
 * An op with parts has OP_SHAPE_STATEMENT, and touches no item itself. Each part is a request of
 * its own in the region core, so it is authorised, throttled, guarded and counted as any other. */

#include "region/expr/partiql.h"
#include "region/op/op.h"

enum { STATEMENT_BATCH_MAX = 25, STATEMENT_DIGEST_LEN = 16 };

/* Where the next page of a SELECT begins. */
struct statement_position {
    uint32_t read;    /* which of its ranges */
    struct bytes key; /* as ExclusiveStartKey; empty: at the range's beginning */
};

struct op_statement {
    enum op_kind called; /* the operation that the client named */
    /* NULL for a batch or a transaction as a whole, and for a statement that is malformed. */
    const struct partiql_statement *tree;
    struct bytes table_name;
    bool consistent_read, return_old_on_failure;
    bool lowered;
    /* Why the statement cannot be carried out; API_OK if it can. op_plan reports it. */
    enum api_error error;
    const char *message;
    uint8_t digest[STATEMENT_DIGEST_LEN]; /* of its text and parameters */

    /* SELECT */
    bool start_given, next_given;
    struct statement_position start, next; /* `next` only with parts */
    const struct partiql_read *read;       /* of a Query */

    /* An op with parts */
    struct op_statement *parts;
    uint32_t part_count;
    uint32_t begun, ended;     /* parts, counted from the first */
    bool writes;               /* a batch of writes */
    uint64_t token;            /* the region core's */
    uint64_t hidden_batch;     /* likewise (core/stale.h); 0: no part was struck */
    uint32_t counted_stops[2]; /* likewise (core/router.c): for a wait, and for a refusal */

    /* A part */
    struct op *whole, *op; /* set by lowering */
    uint32_t group;        /* in a batch: of the whole's groups, unless it has no tree */
};

/* How many of op->statement->parts have their results; 0 for any other op. */
static inline uint32_t statement_parts_ended(const struct op *op)
{
    return op->statement ? op->statement->ended : 0;
}

/* Whether a Query, Scan or SELECT has a filter or no Limit. Only the size of the data then decides
 * after which of the wanted items its page ends. */
static inline bool op_page_may_end_early(const struct op *op)
{
    return op->kind != OP_SEARCH_VECTORS && (op->limit == 0 || op->filter);
}

/* ---- statement.c ---- */

extern const char statement_invalid_token[];

enum op_kind statement_kind(const struct partiql_statement *tree);
/* Gives the op what the tree of op->statement says without a schema. */
void statement_prepare(struct op *op);
/* Does nothing the second time. It never fails: a missing table and a refusal are left for op_plan,
 * so that a check of the caller's rights can come between. */
void statement_lower(struct op *op, op_find_table *find, void *context);

/* The key attributes of a batch's part, which need not be lowered. Appends the row key. False: the
 * statement names no valid key. */
bool statement_find_key(struct op *part, const struct key_schema *schema, struct buf *row_key,
                        struct bytes *ret);

/* op->kind, but for an op with parts the plain operation that is most like it. */
enum op_kind statement_plain_kind(const struct op *op);
/* ExecuteStatement, BatchExecuteStatement or ExecuteTransaction, by the plain operation that it
 * stands for; OP_KIND_COUNT if none does. */
enum op_kind statement_called_for(enum op_kind plain);

/* Of a finished SELECT. False: this was its last page. */
bool statement_next_position(const struct op *op, struct statement_position *ret);

/* ---- statement_parts.c: for an op that op_plan has passed ---- */

/* The next part that may begin now, or NULL. */
struct op *statement_take_part(struct op *whole);
/* The part has its result. True: so has the whole. */
bool statement_end_part(struct op *part);

#endif
