/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_CORE_EXPRESSION_H
#define AWS_DAX_CORE_EXPRESSION_H

/* A DAX client parses its expressions, and sends them as trees. Conditions and updates are printed
 * here as text again, with placeholders, for the Region's own parser. Projections are applied here,
 * because the item cache holds whole items. */

#include "chaos/aws/dax/core/values.h"

/* A request within DynamoDB's 4 KB and 300 operators has fewer of each. The elements are the names
 * and positions in all paths of a projection. */
enum { DAX_ELEMENTS_MAX = 2048, DAX_EXPRESSION_DEPTH_MAX = 320, DAX_EXPRESSION_BYTES_MAX = 16384 };

/* Of all expressions of one request, or of one action of a transaction. Begins as zeros. */
struct dax_placeholders {
    struct buf names, values;
    uint32_t name_count, value_count;
};

struct dax_projection {
    struct bytes *paths;         /* the elements of each, as they came */
    const struct bytes **sorted; /* in the order in which an item has them */
    uint32_t count;              /* 0: the whole item */
};

/* Appends the expression as this member, unless it is null. */
void dax_expression_to_json(struct dax_reader *from, const char *member,
                            struct dax_placeholders *placeholders, struct buf *json);
/* Asks only for whole attributes: the Region would close the gaps in a projected list. */
void dax_projection_to_json(struct dax_projection projection, struct dax_placeholders *placeholders,
                            struct buf *json);
/* Appends their members, and frees them. */
void dax_placeholders_end(struct dax_placeholders *placeholders, struct buf *json);

struct dax_projection dax_take_projection(struct dax_reader *from, struct arena *arena);
/* A map from the position of each path that the item has to its value. False: it is empty. */
bool dax_put_projected(struct buf *to, struct dax_projection projection, struct bytes item);

#endif
