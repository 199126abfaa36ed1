/* SPDX-License-Identifier: Apache-2.0 */
/* Requests under way. The last of a request's keys to be settled sends its reply. */

#include "region/state/request.h"

#include "conflict/base/plant.h"
#include "region/monitor/monitor.h"
#include "region/state/at_risk.h"
#include "region/state/meter.h"

struct request *request_new(struct region *region, struct op *op, uint64_t token,
                            uint32_t wait_count)
{
    struct request *request = xmalloc(sizeof(*request) + sizeof(request->waits[0]) * wait_count);
    *request = (struct request){.op = op, .token = token};
    for (uint32_t i = 0; i < wait_count; i++) {
        request->waits[i] = (struct wait){.index = i, .owner = request};
        list_init(&request->waits[i].link);
    }
    list_append(&region->requests, &request->link);
    region->request_count++;
    return request;
}

/* Whether other parts of a batch may be written although one of them is not. */
static bool has_other_writes(const struct op *op)
{
    return op_shape(op->kind) == OP_SHAPE_KEYS && op_writes(op->kind) && op->key_count > 1 &&
           !planted(PLANT_BATCH_UNDONE);
}

void request_fail(struct request *request, enum api_error error, const char *message)
{
    struct op_result *result = &request->op->result;
    if (result->error != API_OK)
        return;
    op_fail(request->op, error, "%s", message);
    if (has_other_writes(request->op))
        result->outcome = OP_OUTCOME_UNKNOWN;
}

void request_fail_undone(struct request *request, const char *message)
{
    request_fail(request, API_INTERNAL,
                 !has_other_writes(request->op)
                     ? message
                     : "At least one part of the batch could not be carried out; others may have "
                       "been. The request may be retried.");
}

static void release_tables(struct region *region, struct request *request)
{
    if (request->table)
        table_release(region, request->table);
    for (uint32_t i = 0; i < request->user_count; i++)
        table_release(region, table_of(request->op->keys[i].table));
}

void request_hand_over(struct region *region, struct request *request)
{
    check(region->request_count > 0);
    release_tables(region, request);
    list_remove(&request->link);
    region->request_count--;
    free(request);
}

static void count_direct_writes(const struct request *request)
{
    for (uint32_t i = 0; i < request->user_count; i++) {
        const struct op_key *key = &request->op->keys[i];
        if (op_effect_writes(key->effect) && !key->unprocessed) {
            table_of(key->table)->direct_writes++;
            request->op->direct_writes++;
        }
    }
}

void request_measure(struct region *region, const struct op *op, const struct table_state *of_page)
{
    bool stands = !of_page || monitor_of(region, of_page);
    for (uint32_t i = 0; i < op->key_count; i++)
        stands &= monitor_of(region, table_of(op->keys[i].table)) != NULL;
    if (stands)
        monitor_end(region->config.monitor, op, of_page ? &of_page->d.table : NULL);
}

void request_finish(struct region *region, struct request *request)
{
    check(request->pending == 0);
    const struct op_result *result = &request->op->result;
    check((result->error == API_OK) == (result->outcome == OP_OUTCOME_DONE));
    if (request->op->direct && result->outcome == OP_OUTCOME_DONE)
        count_direct_writes(request);
    if (result->outcome == OP_OUTCOME_DONE)
        at_risk_add(region, request->op);
    if (request->op->throttle)
        meter_settle(region, request->op, request->table);
    if (request->op->monitored)
        request_measure(region, request->op, request->table);
    struct region_effect *effect = effect_add(region, REGION_REPLY);
    effect->token = request->token;
    effect->op = request->op;
    request_hand_over(region, request);
}

void request_settle(struct region *region, struct request *request)
{
    check(request->pending > 0);
    if (--request->pending == 0)
        request_finish(region, request);
}
