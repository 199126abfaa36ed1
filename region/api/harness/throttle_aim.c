/* SPDX-License-Identifier: Apache-2.0 */
/* See throttle_aim.h. */

#include "region/api/harness/throttle_aim.h"

#include <stdio.h>
#include <string.h>

/* False: the member is there, and is no text of `min` bytes or more that fits. */
static bool read_text(const json_t *object, const char *name, size_t min, char *to, size_t size)
{
    const json_t *member = json_object_get(object, name);
    size_t len = json_string_length(member);
    if (len < min || len >= size || strlen(json_string_value(member)) != len)
        return !member;
    memcpy(to, json_string_value(member), len + 1);
    return true;
}

const char *throttle_aim_read(const json_t *object, struct throttle_aim *ret)
{
    const json_t *reason = json_object_get(object, "reason");
    struct throttle_aim aim = {.has_reason = reason != NULL};
    if (reason)
        aim.reason =
            throttle_reason_find(bytes_make(json_string_value(reason), json_string_length(reason)));
    if (aim.reason == THROTTLE_REASON_COUNT)
        return "a reason made of Table or Index, Read or Write, and ProvisionedThroughputExceeded, "
               "AccountLimitExceeded, KeyRangeThroughputExceeded or MaxOnDemandThroughputExceeded";
    if (!read_text(object, "index", INDEX_NAME_MIN, aim.index, sizeof(aim.index)))
        return "an index's name of 3 to 255 bytes";
    if (!read_text(object, "key", 1, aim.key, sizeof(aim.key)))
        return "a partition key's value, as a text of 1 to 512 bytes";
    if (aim.index[0] != 0 && reason && !throttle_reason_is_index(aim.reason))
        return "a reason that begins with Index, because an index is named";
    *ret = aim;
    return NULL;
}

struct throttle_aim throttle_aim_make(const char *reason, const char *index, const char *key)
{
    struct throttle_aim aim = {.has_reason = reason != NULL};
    if (reason)
        aim.reason = throttle_reason_find(bytes_text(reason));
    snprintf(aim.index, sizeof(aim.index), "%s", index ? index : "");
    snprintf(aim.key, sizeof(aim.key), "%s", key ? key : "");
    return aim;
}

void throttle_aim_write(const struct throttle_aim *aim, json_t *object)
{
    if (aim->has_reason)
        json_object_set_new(object, "reason", json_string(throttle_reason_name(aim->reason)));
    if (aim->index[0] != 0)
        json_object_set_new(object, "index", json_string(aim->index));
    if (aim->key[0] != 0)
        json_object_set_new(object, "key", json_string(aim->key));
}

bool throttle_aim_is_set(const struct throttle_aim *aim)
{
    return aim->has_reason || aim->index[0] != 0 || aim->key[0] != 0;
}

bool throttle_aim_agrees(const struct throttle_aim *aim, const struct throttle_aim *like)
{
    return (!like->has_reason || (aim->has_reason && aim->reason == like->reason)) &&
           (like->index[0] == 0 || strcmp(like->index, aim->index) == 0) &&
           (like->key[0] == 0 || strcmp(like->key, aim->key) == 0);
}

bool throttle_aim_stops_writes(const struct throttle_aim *aim)
{
    return aim->key[0] == 0 && aim->index[0] == 0 &&
           (!aim->has_reason ||
            (throttle_reason_is_write(aim->reason) && !throttle_reason_is_index(aim->reason)));
}

bool throttle_aim_is_of_index(const struct throttle_aim *aim)
{
    return aim->has_reason ? throttle_reason_is_index(aim->reason) : aim->index[0] != 0;
}

bool throttle_aim_reaches(const struct throttle_aim *aim, enum op_kind kind)
{
    bool of_index = throttle_aim_is_of_index(aim);
    bool writes = !aim->has_reason || throttle_reason_is_write(aim->reason);
    bool reads = !aim->has_reason || !throttle_reason_is_write(aim->reason);
    enum op_shape shape = op_shape(kind);
    if (shape == OP_SHAPE_STATEMENT) /* only a single statement can read an index */
        return writes || !of_index || kind == OP_EXECUTE_STATEMENT;
    if (shape == OP_SHAPE_KEYS || shape == OP_SHAPE_TRANSACTION)
        return op_writes(kind) ? writes : reads && !of_index;
    return reads && (kind == OP_QUERY || (kind == OP_SCAN && aim->key[0] == 0));
}

struct throttle_fault throttle_aim_fault(const struct throttle_aim *aim, struct bytes table_name,
                                         double share)
{
    bool index = aim->index[0] != 0;
    enum throttle_limit limit = aim->key[0] != 0 ? THROTTLE_KEY_RANGE : THROTTLE_PROVISIONED;
    unsigned both = 1U << throttle_reason_of(index, false, limit) |
                    1U << throttle_reason_of(index, true, limit);
    return (struct throttle_fault){
        .reasons = (uint16_t)(aim->has_reason ? 1U << aim->reason : both),
        .table_name = table_name,
        .index_name = bytes_text(aim->index),
        .key = bytes_text(aim->key),
        .share = share,
    };
}
