/* SPDX-License-Identifier: Apache-2.0 */
/* The way of a client's request into the core: limits, authorisation, the plan, a router and
 * admission. Each of them may answer it. The file for its shape then carries it out. */

#include "region/catalog/denial.h"
#include "region/catalog/key_loss.h"
#include "region/catalog/refill.h"
#include "region/control/control.h"
#include "region/core/admission.h"
#include "region/core/core.h"
#include "region/core/router.h"
#include "region/core/transaction.h"
#include "region/monitor/monitor.h"
#include "region/op/authorize.h"
#include "region/op/statement.h"

void region_reply_now(struct region *region, struct op *op, uint64_t token)
{
    struct region_effect *effect = effect_add(region, REGION_REPLY);
    effect->token = token;
    effect->op = op;
}

/* Small writes have as much room again, so that a bulk writer does not get them throttled. */
static bool lacks_room_to_write(const struct region *region, const struct op *op)
{
    enum { SMALL_BYTES_MAX = 16 << 10 };
    if (!op_writes(op->kind) || op_shape(op->kind) == OP_SHAPE_CONTROL ||
        op_shape(op->kind) == OP_SHAPE_STATEMENT ||
        region->persist_bytes < region->config.persist_bytes_max)
        return false;
    size_t bytes = 0;
    for (uint32_t i = 0; i < op->key_count; i++)
        bytes += op->keys[i].attributes.len;
    return bytes > SMALL_BYTES_MAX || region->persist_bytes / 2 >= region->config.persist_bytes_max;
}

static bool refuse_early(struct region *region, struct op *op)
{
    if (!region->ready) {
        op_fail(op, API_UNAVAILABLE, "The Region is still starting. Please try again shortly.");
        return true;
    }
    if (region->request_count < region->config.operations_in_flight_max &&
        !lacks_room_to_write(region, op))
        return false;
    region->counters.throttled++;
    op_fail(op, API_THROTTLING,
            "Throughput exceeds the current capacity of your table or index. DynamoDB is "
            "automatically scaling your table or index so please try again shortly.");
    return true;
}

static bool is_authorized(struct region *region, struct op *op)
{
    if (!op->caller)
        return true;
    if (op->statement) /* its keys are not known before */
        statement_lower(op, catalog_find_usable, region);
    return op_authorize(&(struct authorizer){op, region->wall_ms, policies_find_table, region});
}

void region_plan_request(struct region *region, struct op *op, uint64_t token)
{
    if (op->statement)
        statement_lower(op, catalog_find_usable, region);
    if (op->detail != OP_DETAIL_NONE)
        op_note_tables(op, catalog_find_usable, region);
    if (!op_plan(op, catalog_find_usable, region) ||
        (region->checks_keys && !key_loss_admits_items(region, op)) ||
        (region->has_denied_strong && !denial_admits_items(region, op))) {
        if (op->result.error == API_RESOURCE_NOT_FOUND && router_reaches_metadata(region, op))
            control_name_new_replica(region, op);
        /* Clients take a missing table for final, and try this again. */
        if (op->result.error == API_RESOURCE_NOT_FOUND && refill_may_bring(region, op)) {
            if (op_writes(op->kind))
                region->refill_refused_ns = region->mono_ns;
            op_fail(op, API_UNAVAILABLE,
                    "The Region may still get this table from the others. Please try again "
                    "shortly.");
        }
        region_reply_now(region, op, token);
        return;
    }
    if (op_shape(op->kind) == OP_SHAPE_STATEMENT) {
        statements_begin(region, op, token);
        return;
    }
    enum router_outcome routed = router_route(region, op, token);
    if (routed != ROUTER_PASSED) {
        if (routed == ROUTER_REFUSED)
            region_reply_now(region, op, token);
        return;
    }
    if (region->config.monitor)
        monitor_begin(region->config.monitor, op);
    if ((region->config.capacity_declared || op->throttle) && !admission_grant(region, op)) {
        region_reply_now(region, op, token);
        return;
    }
    if (op_writes(op->kind) && collection_begin(region, op, token))
        return;
    if (op_shape(op->kind) == OP_SHAPE_TRANSACTION)
        transaction_begin(region, op, token);
    else if (op_writes(op->kind))
        write_begin(region, op, token);
    else
        read_begin(region, op, token);
}

void region_take_request(struct region *region, const struct region_input *in)
{
    struct op *op = in->op;
    if (region->disabled && op->result.error == API_OK)
        op_fail(op, API_UNRECOGNIZED_CLIENT, API_INVALID_TOKEN);
    if (op->result.error != API_OK || op->answered || refuse_early(region, op) ||
        !is_authorized(region, op)) {
        region_reply_now(region, op, in->token);
        return;
    }
    if (op_shape(op->kind) == OP_SHAPE_CONTROL) {
        if (router_reaches_metadata(region, op))
            control_begin(region, op, in->token);
        else
            region_reply_now(region, op, in->token);
        return;
    }
    if (op_shape(op->kind) == OP_SHAPE_STREAM) {
        streams_begin(region, op, in->token);
        return;
    }
    region_plan_request(region, op, in->token);
}
