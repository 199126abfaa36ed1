/* SPDX-License-Identifier: Apache-2.0 */
/* OnDemandThroughput, WarmThroughput and TableClass, and the members by which one replica
 * overrides them. What depends on the table is refused by op/op_throughput.c. */

#include "region/api/request/parse.h"

#define INVALID "One or more parameter values were invalid: "

/* No table has so many indexes. */
enum { INDEX_OVERRIDES_MAX = 64 };

int64_t request_integer(const json_t *object, const char *name)
{
    const json_t *member = json_member(object, name);
    if (json_is_integer(member))
        return json_integer_value(member);
    double real = json_number_value(member);
    return real >= 9e18 ? INT64_MAX : real <= -9e18 ? INT64_MIN : (int64_t)real;
}

static bool read_max(struct request *request, const json_t *on_demand, const char *name,
                     struct bytes index, int64_t *ret)
{
    if (!json_member(on_demand, name))
        return true;
    int64_t value = request_integer(on_demand, name);
    bool removes = value == OP_MAX_REMOVE && request->op->kind == OP_UPDATE_TABLE;
    if (value < 1 && !removes)
        return op_fail(request->op, API_VALIDATION,
                       INVALID "Requested %s for OnDemandThroughput for %s%.*s is outside of valid "
                               "range",
                       name, index.len > 0 ? "index : " : "table", (int)index.len,
                       index.len > 0 ? (const char *)index.at : "");
    *ret = value;
    return true;
}

bool request_read_maxima(struct request *request, const json_t *on_demand, struct bytes index,
                         struct op_limits *ret)
{
    return read_max(request, on_demand, "MaxReadRequestUnits", index, &ret->read_max) &&
           read_max(request, on_demand, "MaxWriteRequestUnits", index, &ret->write_max);
}

bool request_read_limits(struct request *request, const json_t *owner, struct bytes index,
                         struct op_limits *ret)
{
    const json_t *warm = json_member(owner, "WarmThroughput");
    ret->warm_read = (uint64_t)request_integer(warm, "ReadUnitsPerSecond");
    ret->warm_write = (uint64_t)request_integer(warm, "WriteUnitsPerSecond");
    return request_read_maxima(request, json_member(owner, "OnDemandThroughput"), index, ret);
}

bool request_read_class(struct request *request, const json_t *owner, const char *name,
                        bool *ret_given, bool *ret_infrequent)
{
    const json_t *member = json_member(owner, name);
    *ret_given = member != NULL;
    *ret_infrequent = member && bytes_is(json_text(member), "STANDARD_INFREQUENT_ACCESS");
    if (!member || *ret_infrequent || bytes_is(json_text(member), "STANDARD"))
        return true;
    return request_refuse(request, "Invalid table-class parameter provided. Please try again with "
                                   "a valid table-class value: [STANDARD, "
                                   "STANDARD_INFREQUENT_ACCESS].");
}

static bool read_override(struct request *request, const json_t *owner, struct op_override *to)
{
    const json_t *provisioned = json_member(owner, "ProvisionedThroughputOverride");
    uint64_t no_write_units;
    return request_read_units(request, provisioned, &to->read_units, &no_write_units) &&
           read_max(request, json_member(owner, "OnDemandThroughputOverride"),
                    "MaxReadRequestUnits", to->index, &to->read_max);
}

bool request_read_overrides(struct request *request, const json_t *action,
                            struct op_replica_update *update)
{
    const json_t *indexes = json_member(action, "GlobalSecondaryIndexes");
    if (json_array_size(indexes) > INDEX_OVERRIDES_MAX)
        return request_refuse(request, INVALID "GlobalSecondaryIndexes has more elements than a "
                                               "table can have indexes");
    update->overrides =
        arena_array(request->arena, struct op_override, 1 + json_array_size(indexes));
    if (!read_override(request, action, &update->overrides[update->override_count++]))
        return false;
    size_t i;
    json_t *index;
    json_array_foreach(indexes, i, index)
    {
        if (!json_is_object(index))
            return request_refuse(request, INVALID "An index must not be null");
        struct op_override *to = &update->overrides[update->override_count++];
        to->index = json_copy_text(request->arena, json_member(index, "IndexName"));
        if (!read_override(request, index, to))
            return false;
    }
    return request_read_class(request, action, "TableClassOverride", &update->class_given,
                              &update->class_infrequent);
}
