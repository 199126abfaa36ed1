/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_CORE_VALUES_H
#define AWS_DAX_CORE_VALUES_H

/* Values, keys and items in DAX's protocol. A request's values become DynamoDB's JSON, so that the
 * Region validates them. Keys become items of region/item/item.h, because a client can spell one
 * number in several ways. An item travels as its key, and the id of the list of its other names
 * with a value for each. */

#include "chaos/aws/dax/core/cache.h"
#include "chaos/aws/dax/core/wire.h"
#include "region/item/item.h"

struct dax_schema {
    uint32_t count; /* the partition key is first */
    struct bytes names[2];
    enum value_type types[2];
};

/* Appends a comma, unless the JSON's next member or element is the first. */
void dax_json_next(struct buf *json);
/* The same, and then the name and a colon. */
void dax_json_member(struct buf *json, const char *name);
/* Takes a map of names to values. An item has depth 0. */
void dax_map_to_json(struct dax_reader *from, uint32_t depth, struct buf *json);
void dax_value_to_json(struct dax_reader *from, uint32_t depth, struct buf *json);
/* Takes the attributes, and appends the item that they make with this key. */
void dax_item_to_json(struct dax_reader *from, struct dax_cache *lists, struct bytes key,
                      struct buf *json);
struct bytes dax_take_key(struct dax_reader *from, const struct dax_schema *schema,
                          struct arena *arena);

/* `names` is an array of texts. Clients keep ids over a node's restart, so an id is a hash of the
 * names, and can never come to mean other names. */
uint64_t dax_list_define(struct dax_cache *lists, struct bytes names);
/* Takes an id, and returns a reader of its array. An unknown id is a problem. */
struct dax_reader dax_take_list(struct dax_reader *from, struct dax_cache *lists);

void dax_put_value(struct buf *to, struct value value);
/* Each name and its value, without a head. Returns their number. */
uint32_t dax_put_pairs(struct buf *to, struct bytes attributes);
void dax_put_key(struct buf *to, const struct dax_schema *schema, struct bytes item);
/* `numbered`: the values are in a map by their positions, as for UPDATED_NEW. */
void dax_put_attributes(struct buf *to, struct dax_cache *lists, const struct dax_schema *schema,
                        struct bytes item, bool numbered);

#endif
