/* SPDX-License-Identifier: Apache-2.0 */
/* The answers of PartiQL's operations. The core has carried out plain operations, so their results
 * are put into PartiQL's terms here: the columns of a SELECT, and the names of some errors. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/answer/respond.h"
#include "region/api/harness/faults.h"
#include "region/api/shape/statement_json.h"
#include "region/item/item_json.h"
#include "region/op/transact.h"

static void write_item(struct buf *to, const struct op *op, struct bytes item)
{
    const struct partiql_statement *tree = op->statement->tree;
    if (tree->column_count == 0) {
        item_write_json(to, item);
        return;
    }
    struct buf columns cleanup(buf_deinit) = {0};
    partiql_write_columns(tree, item, &columns);
    item_write_json(to, buf_view(&columns));
}

/* ---- Errors ---- */

/* The only condition of an INSERT is that its key is free. */
static void translate(struct op *op)
{
    const struct partiql_statement *tree = op->statement->tree;
    if (op->result.error == API_CONDITION_FAILED && tree && tree->verb == PARTIQL_INSERT)
        op_fail(op, API_DUPLICATE_ITEM, "%s", faults_error_text(API_DUPLICATE_ITEM));
}

/* A missing table cancels an ExecuteTransaction. */
static void translate_transaction(struct op *op)
{
    struct op_transaction *transaction = op->transaction =
        arena_copy(op->arena, op->transaction, sizeof(*op->transaction));
    transaction->actions =
        arena_copy(op->arena, transaction->actions, op->key_count * sizeof(*transaction->actions));
    bool cancelled = op->result.error == API_TRANSACTION_CANCELED;
    for (uint32_t i = 0; i < op->key_count; i++) {
        struct op *action = &transaction->actions[i].op;
        translate(action);
        if (op->result.error == API_RESOURCE_NOT_FOUND &&
            action->statement->error == API_RESOURCE_NOT_FOUND) {
            op_fail(action, API_RESOURCE_NOT_FOUND, "%s", op->result.message);
            cancelled = true;
        }
    }
    if (cancelled)
        transact_cancel(op);
}

const struct op *statement_refusal(const struct op *op)
{
    struct op *shown = arena_copy(op->arena, op, sizeof(*op));
    if (op->transaction && !op->answered)
        translate_transaction(shown);
    else
        translate(shown);
    return shown;
}

/* ---- ExecuteStatement ---- */

/* `first`: whether no item has been written yet. */
static void write_items(struct buf *to, const struct op *op, bool *first)
{
    const struct op_result *result = &op->result;
    uint32_t count = result->attributes.len > 0 ? 1 : result->row_count;
    for (uint32_t i = 0; i < count && result->error == API_OK; i++) {
        buf_append_text(to, *first ? "" : ",");
        write_item(to, op, result->row_count > 0 ? result->rows[i].item : result->attributes);
        *first = false;
    }
}

void respond_execute_statement(struct answer *answer, const struct op *op)
{
    const struct op_statement *statement = op->statement;
    struct buf *to = answer_member(answer, "Items");
    bool first = true;
    buf_append_text(to, "[");
    write_items(to, op, &first);
    for (uint32_t i = 0; i < statement->ended; i++)
        write_items(to, statement->parts[i].op, &first);
    buf_append_text(to, "]");

    struct statement_position next;
    if (statement_next_position(op, &next)) {
        buf_append_text(answer_member(answer, "NextToken"), "\"");
        statement_token_write(statement->digest, next, to);
        buf_append_text(to, "\"");
    }
    if (op->result.last_key_given)
        item_write_json(answer_member(answer, "LastEvaluatedKey"), op->result.last_key);
    respond_capacity(answer, op);
}

/* ---- BatchExecuteStatement ---- */

static const char *batch_code(enum api_error error)
{
    switch ((int)error) {
    case API_VALIDATION:
    case API_CONDITION_FAILED:
    case API_DUPLICATE_ITEM:
    case API_RESOURCE_NOT_FOUND:
    case API_COLLECTION_TOO_LARGE:
    case API_TRANSACTION_CONFLICT:
    case API_THROTTLED:
    case API_THROTTLING:
        return transact_reason(error);
    case API_REPLICATED_WRITE_CONFLICT:
        return transact_reason(API_TRANSACTION_CONFLICT);
    case API_REQUEST_LIMIT:
        return "RequestLimitExceeded";
    case API_ACCESS_DENIED:
        return "AccessDenied";
    case API_HOME_REGION:
        return "HomeRegion"; /* not on AWS */
    default:
        return "InternalServerError";
    }
}

static void write_response(struct buf *to, const struct op *part)
{
    struct answer response = {.to = to};
    buf_append_text(to, "{");
    if (part->result.error != API_OK) {
        const struct op_result *result = &statement_refusal(part)->result;
        buf_printf(answer_member(&response, "Error"),
                   "{\"Code\":\"%s\",\"Message\":", batch_code(result->error));
        json_write_string(to, bytes_text(result->message));
        buf_append_text(to, "}");
    } else if (part->result.attributes.len > 0) {
        write_item(answer_member(&response, "Item"), part, part->result.attributes);
    }
    if (part->result.error != API_VALIDATION && part->statement->tree)
        json_write_string(answer_member(&response, "TableName"), part->table_name);
    buf_append_text(to, "}");
}

/* AWS reports the capacity of a table only if a statement on it has succeeded. */
static void respond_batch_capacity(struct answer *answer, const struct op *op)
{
    const struct op_statement *batch = op->statement;
    struct op_capacity reported[STATEMENT_BATCH_MAX];
    bool succeeded[STATEMENT_BATCH_MAX] = {0};
    struct op shown = *op;
    for (uint32_t i = 0; i < batch->part_count; i++)
        succeeded[batch->parts[i].group] |= batch->parts[i].op->result.error == API_OK;
    shown.result.capacity = reported;
    shown.result.capacity_count = 0;
    for (uint32_t group = 0; group < op->group_count; group++) {
        if (succeeded[group])
            reported[shown.result.capacity_count++] = op->result.capacity[group];
    }
    respond_capacity(answer, &shown);
}

void respond_batch_execute(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "Responses");
    for (uint32_t i = 0; i < op->statement->part_count; i++) {
        buf_append_text(to, i > 0 ? "," : "[");
        write_response(to, op->statement->parts[i].op);
    }
    buf_append_text(to, "]");
    respond_batch_capacity(answer, op);
}

/* ---- ExecuteTransaction ---- */

void respond_execute_transaction(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "Responses");
    buf_append_text(to, "[");
    for (uint32_t i = 0; !op_writes(op->kind) && i < op->key_count; i++) {
        const struct op *action = &op->transaction->actions[i].op;
        buf_append_text(to, i > 0 ? ",{" : "{");
        if (action->result.attributes.len > 0) {
            buf_append_text(to, "\"Item\":");
            write_item(to, action, action->result.attributes);
        }
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
    respond_capacity(answer, op);
}
