/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_FIT_H
#define TABLES_ACCESS_FIT_H

/* How a row's condition fits the keys of tables and indexes. The rules are those of a Region
 * (region/expr), applied to terms that have no values. */

#include <jansson.h>

#include "chaos/tables/access/catalog.h"

#define FIT_NOT_CONSISTENT "A global secondary index has no strongly consistent reads."

/* From the best to the worst. */
enum served { BY_KEY, BY_OTHER_MEANS, BY_FILTER, BY_UNKNOWN, BY_NOTHING, BY_SCAN };

struct fit {
    enum served served;
    const char *reason; /* a format with at most one %s */
    const char *subject;
    const json_t *target; /* NULL: the reason is not about one */
};

/* Completes the claim's table and index. */
struct fit fit_schemas(struct claim *claim, struct catalog *catalog);

#endif
