/* SPDX-License-Identifier: Apache-2.0 */
/* See policy_json.h. Maps are sorted by name, so policies that differ only in spacing or in the
 * order of members have equal documents. */

#include "region/api/policy/policy_json.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/policy/permissions.h"
#include "region/item/item.h"

/* A policy has six levels. Whatever lies deeper becomes a null, which no element may be. */
enum { DEPTH_MAX = 8 };

static void write_value(const json_t *json, uint32_t depth, struct buf *to);

static void write_members(const json_t *object, uint32_t depth, struct buf *to)
{
    struct arena memory cleanup(arena_deinit) = {0};
    struct buf one cleanup(buf_deinit) = {0};
    struct attribute *members = arena_array(&memory, struct attribute, json_object_size(object));
    size_t count = 0;
    const char *name;
    const json_t *member;
    json_object_foreach((json_t *)(uintptr_t)object, name, member)
    {
        buf_reset(&one);
        write_value(member, depth + 1, &one);
        struct bytes encoded = bytes_copy(&memory, buf_view(&one));
        members[count].name = bytes_text(name);
        check(value_take(&encoded, &members[count++].value));
    }
    check(attributes_write_sorted(to, members, count));
}

static void write_value(const json_t *json, uint32_t depth, struct buf *to)
{
    if (depth > DEPTH_MAX || json_is_null(json)) {
        value_write(to, VALUE_NULL, BYTES_NONE);
        return;
    }
    size_t start = value_begin(to, json_is_object(json)  ? VALUE_M
                                   : json_is_array(json) ? VALUE_L
                                                         : VALUE_S);
    if (json_is_object(json))
        write_members(json, depth, to);
    else if (json_is_string(json))
        buf_append_bytes(to, json_text(json));
    else if (json_is_integer(json))
        buf_printf(to, "%lld", (long long)json_integer_value(json));
    else if (json_is_real(json))
        buf_printf(to, "%.15g", json_real_value(json));
    else if (json_is_boolean(json))
        buf_append_text(to, json_is_true(json) ? "true" : "false");
    for (size_t i = 0; i < json_array_size(json); i++)
        write_value(json_array_get(json, i), depth + 1, to);
    value_end(to, start);
}

const struct policy *policy_from_json(const json_t *json, enum policy_kind kind,
                                      struct arena *arena, struct bytes *ret_document,
                                      struct policy_problem *ret_problem)
{
    if (!json_is_object(json)) {
        *ret_problem = (struct policy_problem){"", "Expected a policy, which is an object", false};
        return NULL;
    }
    struct buf document cleanup(buf_deinit) = {0};
    item_begin(&document);
    write_members(json, 0, &document);
    *ret_document = bytes_copy(arena, buf_view(&document));
    return policy_read(*ret_document, kind,
                       kind == POLICY_OF_IDENTITY ? permissions_know_action : NULL, arena,
                       ret_problem);
}
