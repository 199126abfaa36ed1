/* SPDX-License-Identifier: Apache-2.0 */
/* Looks for the table and the index that an API fault names among those of a Region. */

#include "chaos/cluster/config/api_fault.h"

#include "chaos/base/text/json_get.h"

static bool is_text(const json_t *json, const char *text)
{
    return json_is_string(json) && strcmp(json_string_value(json), text) == 0;
}

static bool lists(const json_t *names, const char *name)
{
    json_each(entry, names)
        if (is_text(entry, name))
            return true;
    return false;
}

struct matches {
    bool table, global_index;
    const char *other_type; /* of a local or vector index with the fault's name; NULL: none */
};

static struct matches match(const struct api_fault *fault, const char *region, const json_t *keys)
{
    struct matches found = {0};
    json_each(entry, keys) {
        const json_t *type = json_object_get(entry, "type");
        if (!lists(json_object_get(entry, "regions"), region) ||
            (fault->table[0] != 0 && !json_has_text(entry, "table", fault->table)))
            continue;
        found.table = true;
        bool named = is_text(json_object_get(entry, "index"), fault->aim.index);
        if (is_text(type, "global"))
            found.global_index |= named || fault->aim.index[0] == 0;
        else if (named)
            found.other_type = json_string_value(type);
    }
    return found;
}

enum api_target api_target_find(const struct api_fault *fault, const char *region,
                                const json_t *schemas, struct buf *why)
{
    const struct throttle_aim *aim = &fault->aim;
    const json_t *keys = json_object_get(schemas, "keys");
    if (keys == NULL || lists(json_object_get(schemas, "silent"), region))
        return API_TARGET_FOUND;
    const struct matches found = match(fault, region, keys);
    if (fault->table[0] != 0 && !found.table) {
        buf_printf(why, "%s has no table %s. The fault strikes nothing until it is created.",
                   region, fault->table);
        return API_TARGET_MISSING;
    }
    if (!throttle_aim_is_of_index(aim) || found.global_index)
        return API_TARGET_FOUND;
    if (found.other_type != NULL) {
        buf_printf(why, "%s is a %s index, and --index takes only a global secondary index.",
                   aim->index, found.other_type);
        return API_TARGET_UNFIT;
    }
    if (fault->table[0] != 0)
        buf_printf(why, "table %s in ", fault->table);
    buf_printf(why, "%s has no global index%s%s. The fault strikes nothing until it is created.",
               region, aim->index[0] != 0 ? " " : "", aim->index);
    return API_TARGET_MISSING;
}
