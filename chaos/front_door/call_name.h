/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_CALL_NAME_H
#define FRONT_DOOR_CALL_NAME_H

/* Names the parts of a call: by their shape for the planner, and by their key for people. */

#include "chaos/history/journal/body.h"
#include "conflict/base/hash.h"

static inline uint64_t hash_on(uint64_t hash, struct bytes more)
{
    return XXH3_64bits_withSeed(more.at, more.len, hash);
}

/* A hash of the keys and indexes in the body of a CreateTable, in whatever order they stand. */
uint32_t call_name_schema(const json_t *body);
/* As the shapes of struct call, for one part. `table` stands for its table. */
uint64_t call_name_shape(const struct body_target *target, const char *table);
/* In DynamoDB's JSON. The caller's. */
json_t *call_name_key_json(const struct tail_item *item);
/* Appends such a key as {"id":"c7"}. False: it is no key. */
bool call_name_key(json_t *key, struct buf *to);
void call_name_item(const struct tail_item *item, struct buf *to);
/* Makes the stream's table the target of a GetRecords. Returns a hash of the iterator's position,
 * or 0 if the iterator is malformed. */
uint64_t call_name_stream(struct body_targets *targets);
/* As call.item_count. */
uint32_t call_name_item_count(const struct body_targets *targets);

#endif
