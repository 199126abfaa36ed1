/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_POSTGRESQL_ROWS_H
#define REGION_POSTGRESQL_ROWS_H

/* The tables of a Region's schema, and the statements that read and write them. Parameters and
 * results are binary. PostgreSQL compares bytea byte by byte, so keys and values are stored as
 * keyspace.h makes them. Nothing here does I/O. */

#include "region/process/postgresql/libpq.h"
#include "region/store/store.h"

enum { ROWS_LAYOUT = 1, ROWS_PARAMETERS_MAX = 6 };

/* Makes the tables in the current schema. */
extern const char ROWS_CREATE[];
/* Selects the statements that give the tables a replica identity, or NULL if all have one. */
extern const char ROWS_MISSING_IDENTITIES[];

struct rows_statement {
    const char *name, *text;
};

extern const struct rows_statement ROWS_GET, ROWS_UP, ROWS_DOWN, ROWS_WRITE;

/* A statement with its parameters, as libpq takes them. Zeroed, it is empty. */
struct rows_call {
    const struct rows_statement *statement;
    int count;
    const char *values[ROWS_PARAMETERS_MAX];
    int lengths[ROWS_PARAMETERS_MAX], formats[ROWS_PARAMETERS_MAX];
    struct buf memory[ROWS_PARAMETERS_MAX];
};

void rows_call_deinit(struct rows_call *call);

/* The result has a row for each key, in order. */
void rows_call_get(struct rows_call *call, const struct bytes *keys, uint32_t count);
void rows_call_range(struct rows_call *call, const struct store_read *read);
/* Applies the batch and raises `done` by one, if `owner` and `done` are as given. The result has
 * one row if they were, else none. */
void rows_call_write(struct rows_call *call, int64_t owner, uint64_t done, struct bytes batch);

/* These view the result. `row` is the room for one row; a range's `at` is the caller's to free. */
struct store_rows rows_of_get(const PGresult *result, uint32_t index, struct bytes key,
                              struct store_row *row);
struct store_rows rows_of_range(const PGresult *result, const struct store_read *read);

#endif
