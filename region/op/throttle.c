/* SPDX-License-Identifier: Apache-2.0 */
/* See throttle.h. */

#include "region/op/throttle.h"

#include "conflict/base/check.h"

#define PROVISIONED_INDEX                                                                          \
    "The level of configured provisioned throughput for one or more global secondary indexes of "  \
    "the table was exceeded. Consider increasing your provisioning level for the "                 \
    "under-provisioned global secondary indexes with the UpdateTable API"

static const char *const reason_names[] = {
#define REASON(enumerator, name) [enumerator] = (name),
    THROTTLE_REASON_MAP(REASON)
#undef REASON
};

const char *throttle_reason_name(enum throttle_reason reason)
{
    check(reason < THROTTLE_REASON_COUNT);
    return reason_names[reason];
}

enum throttle_reason throttle_reason_find(struct bytes name)
{
    enum throttle_reason reason = 0;
    while (reason < THROTTLE_REASON_COUNT && !bytes_is(name, reason_names[reason]))
        reason++;
    return reason;
}

/* ---- The lists of an operation ---- */

struct op_throttle *throttle_get(struct op *op)
{
    if (!op->throttle)
        op->throttle = arena_new(op->arena, struct op_throttle);
    return op->throttle;
}

void throttle_add_event(struct op *op, const struct throttle_event *event)
{
    struct op_throttle *throttle = throttle_get(op);
    throttle->events = arena_grow(op->arena, throttle->events, throttle->event_count,
                                  &throttle->event_cap, sizeof(*event));
    struct throttle_event *copy = &throttle->events[throttle->event_count++];
    *copy = *event;
    copy->table_name = bytes_copy(op->arena, event->table_name);
    copy->index_name = bytes_copy(op->arena, event->index_name);
    copy->partition = bytes_copy(op->arena, event->partition);
}

void throttle_add_fault(struct op *op, const struct throttle_fault *fault)
{
    struct op_throttle *throttle = throttle_get(op);
    throttle->faults = arena_grow(op->arena, throttle->faults, throttle->fault_count,
                                  &throttle->fault_cap, sizeof(*fault));
    struct throttle_fault *copy = &throttle->faults[throttle->fault_count++];
    *copy = *fault;
    copy->table_name = bytes_copy(op->arena, fault->table_name);
    copy->index_name = bytes_copy(op->arena, fault->index_name);
    copy->key = bytes_copy(op->arena, fault->key);
    copy->id = fault->id ? bytes_copy_text(op->arena, bytes_text(fault->id)) : NULL;
}

/* ---- Exceptions ---- */

const char *throttle_text(enum api_error error)
{
    check(api_error_throttles(error));
    if (error == API_THROTTLED)
        return "The level of configured provisioned throughput for the table was exceeded. "
               "Consider increasing your provisioning level with the UpdateTable API.";
    if (error == API_REQUEST_LIMIT)
        return "Throughput exceeds the current throughput quota for your account. Please contact "
               "Amazon Web Services Support to request a quota increase.";
    return "Throughput exceeds the current capacity of your table or index. DynamoDB is "
           "automatically scaling your table or index so please try again shortly. If exceptions "
           "persist, check if you have a hot key: "
           "https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/"
           "bp-partition-key-design.html";
}

static enum api_error error_of(const struct throttle_event *event)
{
    switch (throttle_reason_limit(event->reason)) {
    case THROTTLE_PROVISIONED:
        return API_THROTTLED;
    case THROTTLE_ACCOUNT:
        return API_REQUEST_LIMIT;
    case THROTTLE_KEY_RANGE:
        return event->on_demand ? API_THROTTLING : API_THROTTLED;
    case THROTTLE_ON_DEMAND_MAX:
        return API_THROTTLING;
    case THROTTLE_LIMIT_COUNT:
        break;
    }
    check_unreachable();
}

bool throttle_fail(struct op *op, const struct throttle_event *event, bool action)
{
    enum api_error error = error_of(event);
    bool index_write =
        throttle_reason_is_index(event->reason) && throttle_reason_is_write(event->reason);
    const char *text = throttle_text(error);
    if (throttle_reason_limit(event->reason) == THROTTLE_ON_DEMAND_MAX)
        text = "Throughput exceeds the maximum OnDemandThroughput configured on table or index";
    else if (index_write && error == API_THROTTLED)
        text = action ? PROVISIONED_INDEX "." : PROVISIONED_INDEX;
    else if (index_write && error == API_THROTTLING && action)
        text = "Throughput exceeds the current capacity for one or more global secondary indexes. "
               "DynamoDB is automatically scaling your index so please try again shortly.";
    return op_fail(op, error, "%s", text);
}
