/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_VERDICT_H
#define TABLES_ACCESS_VERDICT_H

/* `tidemark access check`: what serves each pattern. The words of a row say so first. With key
 * schemas, the row's key condition must also fit the table or the index that the row names. If it
 * names none, the best fit of any counts. */

#include <jansson.h>

#include "chaos/tables/access/pattern.h"

enum { FILTER_READ_MIN = 10 }; /* fewer items say nothing about a filter */

/* It drops more than nine items in ten. */
static inline bool filter_is_wasteful(uint64_t kept, uint64_t read)
{
    return read >= FILTER_READ_MIN && kept * 10 < read;
}

/* `targets`: the tables and indexes, as key_report_schema gives them; NULL if they are not known.
 * Returns {passes, without_condition, patterns: [{line or place, pattern, served_by, finding,
 * reason}]}. `served_by` is key, other (a stream or a vector search), filter, scan, nothing or
 * unknown. `passes` is null if it depends on an unknown. */
json_t *verdict_of_patterns(const struct access_patterns *patterns, const json_t *targets);

#endif
