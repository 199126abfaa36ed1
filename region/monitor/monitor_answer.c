/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of requests: their latency, their errors, and what they return. */

#include "conflict/base/alloc.h"
#include "conflict/base/calendar.h"
#include "region/monitor/monitor_internal.h"
#include "region/op/op_stream.h"
#include "region/op/statement.h"
#include "region/op/throttle.h"
#include "region/op/transact.h"

struct answered {
    struct monitor *monitor;
    const struct op *op;
    op_find_table *find;
    void *context;
};

/* NULL: there is no such table, so a client cannot make series by naming tables. */
static struct monitored_table *find_table(const struct answered *answered, struct bytes name)
{
    struct monitored_table *own = monitor_find_table(answered->monitor, name);
    const struct table *table = own ? NULL : answered->find(answered->context, name);
    return table ? monitor_get_table(answered->monitor, table) : own;
}

static struct series_name of_operation(enum metric metric, const struct monitored_table *table,
                                       const struct op *op)
{
    return monitor_name(metric, table->name, DIMENSION_OPERATION,
                        bytes_text(op_name(op_called(op))));
}

static void add_success(struct monitor *monitor, struct monitored_table *table, const struct op *op,
                        double latency_ms)
{
    struct series_point **open = &table->open.latencies[op_called(op)];
    if (!*open) {
        const struct series_name name = of_operation(METRIC_LATENCY, table, op);
        *open = series_open(monitor->series, &name);
    }
    series_add(monitor->series, *open, latency_ms, 1);
    if (op->kind == OP_QUERY || op->kind == OP_SCAN || op->kind == OP_EXECUTE_STATEMENT)
        monitor_add(monitor, of_operation(METRIC_RETURNED_ITEMS, table, op), op->result.count);
    else if (op->kind == OP_GET_ITEM && op->statement)
        monitor_add(monitor, of_operation(METRIC_RETURNED_ITEMS, table, op),
                    op->result.attributes.len > 0);
}

static void add_records(struct monitor *monitor, const struct monitored_table *table,
                        const struct op *op, double latency_ms)
{
    const struct op_stream *stream = op->stream;
    struct series_name name = of_operation(METRIC_LATENCY, table, op);
    struct buf label cleanup(buf_deinit) = {0};
    size_t bytes = 0;
    for (uint32_t i = 0; i < stream->record_count; i++)
        bytes += stream->records[i].size;
    calendar_write(&label, stream->name.label_ms);
    name.values[DIMENSION_STREAM] = buf_view(&label);
    monitor_add(monitor, name, latency_ms);
    name.metric = METRIC_RETURNED_RECORDS;
    monitor_add(monitor, name, stream->record_count);
    name.metric = METRIC_RETURNED_BYTES;
    monitor_add(monitor, name, (double)bytes);
    if (monitor->watch)
        sight_stream(monitor, table->name);
}

/* Counts what one item has met. Returns whether it was throttled. */
static bool add_refusal(const struct answered *answered, struct bytes table_name,
                        enum api_error error)
{
    bool counts = error == API_CONDITION_FAILED || error == API_TRANSACTION_CONFLICT;
    if (counts && find_table(answered, table_name))
        monitor_add(answered->monitor,
                    monitor_table_name(error == API_CONDITION_FAILED ? METRIC_FAILED_CONDITIONS
                                                                     : METRIC_TRANSACTION_CONFLICTS,
                                       table_name),
                    1);
    return api_error_throttles(error);
}

/* Returns whether the request as a whole was throttled. */
static bool add_refusals(const struct answered *answered)
{
    const struct op *op = answered->op;
    bool throttled = add_refusal(answered, op->table_name, op->result.error);
    for (uint32_t i = 0;
         op->result.error == API_TRANSACTION_CANCELED && op->transaction && i < op->key_count; i++)
        throttled |= add_refusal(answered, op->keys[i].table_name,
                                 op->transaction->actions[i].op.result.error);
    bool all = statement_parts_ended(op) > 0;
    for (uint32_t i = 0; i < statement_parts_ended(op); i++) {
        const struct op *part = op->statement->parts[i].op;
        all &= add_refusal(answered, part->table_name, part->result.error);
    }
    return throttled || all;
}

static void add_struck_statement(const struct answered *answered, struct op *part)
{
    const struct table *table = answered->find(answered->context, part->table_name);
    if (!table)
        return;
    struct buf row_key cleanup(buf_deinit) = {0};
    struct op_key key = {0};
    bool named = statement_find_key(part, &table->schema->key, &row_key, &key.attributes);
    monitor_struck(answered->monitor, table, part, named ? &key : NULL);
}

/* A batch that is refused whole has no op for each statement yet. */
static void add_refused_batch(const struct answered *answered, const struct op_statement *batch)
{
    for (uint32_t i = 0; i < batch->part_count; i++) {
        struct op_statement *statement = &batch->parts[i];
        if (statement->tree)
            add_struck_statement(answered, &(struct op){.kind = statement_kind(statement->tree),
                                                        .arena = answered->op->arena,
                                                        .table_name = statement->table_name,
                                                        .statement = statement});
    }
}

/* What was throttled before the core asked its buckets has no event with a reason. */
static void add_struck(const struct answered *answered)
{
    const struct op *op = answered->op;
    bool whole = api_error_throttles(op->result.error) && statement_parts_ended(op) == 0 &&
                 !(op->throttle && op->throttle->event_count > 0);
    if (whole && op->kind == OP_BATCH_EXECUTE && op->statement)
        add_refused_batch(answered, op->statement);
    for (uint32_t i = 0; i < op->key_count || (i == 0 && whole); i++) {
        const struct op_key *key = i < op->key_count ? &op->keys[i] : NULL;
        const struct table *table =
            whole || key->struck
                ? answered->find(answered->context, key ? key->table_name : op->table_name)
                : NULL;
        if (table)
            monitor_struck(answered->monitor, table, op, key);
    }
    for (uint32_t i = 0; i < statement_parts_ended(op); i++)
        if (api_error_throttles(op->statement->parts[i].error))
            add_struck_statement(answered, op->statement->parts[i].op);
}

static bool is_of_items(enum op_kind kind)
{
    return kind != OP_KIND_COUNT && op_shape(kind) != OP_SHAPE_CONTROL &&
           op_shape(kind) != OP_SHAPE_FIXED && op_shape(kind) != OP_SHAPE_STREAM;
}

bool monitor_measures(enum op_kind kind)
{
    return kind == OP_GET_RECORDS || is_of_items(kind);
}

void monitor_answered(struct monitor *monitor, const struct op *op, uint64_t latency_ns,
                      op_find_table *find, void *context)
{
    if (op->exempt)
        return;
    const struct answered answered = {monitor, op, find, context};
    enum api_error error = op->result.error;
    bool records = op->kind == OP_GET_RECORDS && op->stream;
    bool throttled = (error != API_OK || op->statement) && add_refusals(&answered);
    bool of_system = error != API_OK && api_error_status(error) >= 500;
    if (error != API_OK && !of_system && !throttled && error != API_CONDITION_FAILED &&
        !op->of_service)
        monitor_add(monitor, (struct series_name){.metric = METRIC_USER_ERRORS}, 1);
    if ((error != API_OK || op->group_count > 0) && is_of_items(op->kind))
        add_struck(&answered);
    uint32_t count = records ? 1 : is_of_items(op->kind) ? op_table_count(op) : 0;
    for (uint32_t i = 0; i < count; i++) {
        struct monitored_table *table =
            find_table(&answered, records ? op->stream->name.table : op_table_name(op, i));
        if (table && error == API_OK && records)
            add_records(monitor, table, op, (double)latency_ns / 1e6);
        else if (table && error == API_OK && !throttled)
            add_success(monitor, table, op, (double)latency_ns / 1e6);
        else if (table && of_system)
            monitor_add(monitor, of_operation(METRIC_SYSTEM_ERRORS, table, op), 1);
        else if (table && throttled)
            monitor_add(monitor, of_operation(METRIC_THROTTLED_REQUESTS, table, op), 1);
    }
}
