/* SPDX-License-Identifier: Apache-2.0 */
/* What the rules of faults.h do to requests and messages. Rules apply in their order. The first
 * rule that strikes a request, or a key, decides about it. A message meets all rules. */

#include "region/api/harness/faults.h"

#include "conflict/region_id.h"
#include "region/op/op_stream.h"
#include "region/op/statement.h"
#include "region/op/throttle.h"
#include "region/op/transact.h"

/* ---- Striking ---- */

/* With a correlation, strikes come in runs: a chain of two states, in which the share of those that
 * are struck stays what it is and each resembles the one before so much. (netem mixes the draws
 * instead, and then no longer strikes as often as it was told to.) */
static bool draw(struct faults *faults, struct fault_rule *rule)
{
    double share = rule->share;
    if (rule->begun && rule->struck)
        share += rule->correlation * (1 - share);
    else if (rule->begun)
        share -= rule->correlation * share;
    rule->struck = share >= 1 || rng_unit(&faults->rng) < share;
    rule->begun = true;
    return rule->struck;
}

static bool strikes(struct faults *faults, struct fault_rule *rule, bool counts)
{
    bool struck = draw(faults, rule);
    rule->hits += struck && counts;
    return struck;
}

bool faults_how_covers(enum faults_how how, uint64_t since, uint64_t connection)
{
    return how == FAULTS_REFUSE ? connection > since : how != FAULTS_RESET || connection <= since;
}

/* What a rule on clients does to one of them. */
static enum faults_verdict meet(struct fault_rule *rule, uint64_t connection)
{
    if (!faults_how_covers(rule->how, rule->since, connection))
        return FAULTS_PASS;
    rule->hits++;
    return rule->how == FAULTS_BLACKHOLE ? FAULTS_HOLD : FAULTS_DROP;
}

enum faults_verdict faults_client(struct faults *faults, uint64_t connection, bool from_door)
{
    enum faults_verdict verdict = FAULTS_PASS;
    for (uint32_t i = 0; i < faults->count && verdict == FAULTS_PASS; i++) {
        if (faults->rules[i].kind == FAULTS_CLIENTS && !(from_door && faults->rules[i].direct))
            verdict = meet(&faults->rules[i], connection);
    }
    return verdict;
}

static bool names_operation(const struct fault_rule *rule, enum op_kind kind)
{
    return op_set_is_empty(&rule->operations) || op_set_has(&rule->operations, kind);
}

static bool concerns(const struct fault_rule *rule, enum op_kind kind)
{
    return rule->kind == FAULTS_ERROR && names_operation(rule, kind);
}

/* Whether AWS tells this error key by key: in a transaction as the reason for its cancellation, in
 * a batch by giving the key back, or as the error of one statement. Other errors, such as a denied
 * access, fail the whole request. */
static bool is_of_keys(enum op_kind kind, enum api_error error)
{
    bool busy =
        error == API_THROTTLED || error == API_THROTTLING || error == API_TRANSACTION_CONFLICT;
    bool failing = error == API_REQUEST_LIMIT || error == API_INTERNAL ||
                   error == API_UNAVAILABLE || error == API_REPLICATED_WRITE_CONFLICT;
    bool of_item = error == API_CONDITION_FAILED || error == API_COLLECTION_TOO_LARGE;
    if (kind == OP_BATCH_GET_ITEM || kind == OP_BATCH_WRITE_ITEM)
        return busy || failing;
    if (kind == OP_BATCH_EXECUTE)
        return busy || failing || of_item || error == API_DUPLICATE_ITEM;
    bool transacts = kind == OP_EXECUTE_TRANSACTION ||
                     (kind != OP_KIND_COUNT && op_shape(kind) == OP_SHAPE_TRANSACTION);
    return transacts && (busy || of_item);
}

enum api_error faults_request(struct faults *faults, struct bytes target, bool polls)
{
    enum op_kind kind = op_find_target(target);
    for (uint32_t i = 0; i < faults->count; i++) {
        struct fault_rule *rule = &faults->rules[i];
        if (concerns(rule, kind) && rule->table[0] == 0 && !is_of_keys(kind, rule->error) &&
            strikes(faults, rule, !polls))
            return rule->error;
    }
    return API_OK;
}

static bool fail(struct op *op, enum api_error error)
{
    op->result.injected = true;
    return op_fail(op, error, "%s", faults_answer_text(op->kind, error));
}

static bool names_table(const struct op *op, const char *table)
{
    for (uint32_t i = 0; i < op->group_count; i++)
        if (bytes_is(op->groups[i].table_name, table))
            return true;
    bool of_stream = op->stream && op->kind != OP_LIST_STREAMS;
    return bytes_is(of_stream ? op->stream->name.table : op->table_name, table);
}

/* Draws for each key that no earlier rule has struck. Returns how many this rule strikes. */
static uint32_t strike_keys(struct faults *faults, struct fault_rule *rule, struct op *op)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < op->key_count; i++) {
        struct op_key *key = &op->keys[i];
        struct op *action = op->transaction ? &op->transaction->actions[i].op : NULL;
        if ((action ? action->result.error != API_OK : key->unprocessed) ||
            (rule->table[0] != 0 && !bytes_is(key->table_name, rule->table)) || !draw(faults, rule))
            continue;
        key->struck = api_error_throttles(rule->error);
        if (action)
            fail(action, rule->error);
        else
            key->unprocessed = true;
        count++;
    }
    rule->hits += count > 0;
    return count;
}

/* The same for the statements of a batch. The request succeeds even if all are struck. */
static void strike_statements(struct faults *faults, struct fault_rule *rule,
                              const struct op_statement *batch)
{
    bool any = false;
    for (uint32_t i = 0; i < batch->part_count; i++) {
        struct op_statement *part = &batch->parts[i];
        if (part->error != API_OK ||
            (rule->table[0] != 0 && !bytes_is(part->table_name, rule->table)) ||
            !draw(faults, rule))
            continue;
        part->error = rule->error;
        part->message = faults_error_text(rule->error);
        any = true;
    }
    rule->hits += any;
}

/* Nobody reads the hits of standing rules, and their ids may be those of other rules. */
static void send_with(const struct faults *faults, const struct fault_rule *rule, struct op *op)
{
    struct throttle_fault fault =
        throttle_aim_fault(&rule->aim, bytes_text(rule->table), rule->share);
    if (rule < faults->rules + faults->count - faults->standing_count)
        fault.id = rule->id;
    throttle_add_fault(op, &fault);
}

static void count_hit(struct fault_rule *rules, uint32_t count, const char *id)
{
    for (uint32_t i = 0; i < count; i++)
        rules[i].hits += rules[i].kind == FAULTS_THROTTLE && strcmp(rules[i].id, id) == 0;
}

void faults_count_throttled(struct faults *faults, const struct op *op)
{
    for (uint32_t i = 0; op->throttle && i < op->throttle->fault_count; i++) {
        const struct throttle_fault *fault = &op->throttle->faults[i];
        if (!fault->hit || !fault->id)
            continue;
        count_hit(faults->rules, faults->count - faults->standing_count, fault->id);
        count_hit(faults->ended, faults->ended_count, fault->id);
    }
}

bool faults_admit(struct faults *faults, struct op *op)
{
    enum op_kind called = op_called(op);
    uint32_t struck = 0;
    for (uint32_t i = 0; i < faults->count; i++) {
        struct fault_rule *rule = &faults->rules[i];
        if (rule->kind == FAULTS_THROTTLE && names_operation(rule, called))
            send_with(faults, rule, op);
        if (!concerns(rule, called))
            continue;
        bool of_keys = is_of_keys(called, rule->error);
        if (of_keys && called == OP_BATCH_EXECUTE) {
            strike_statements(faults, rule, op->statement);
        } else if (of_keys) {
            struck += strike_keys(faults, rule, op);
            if (!op->transaction && struck == op->key_count)
                return fail(op, rule->error);
        } else if (rule->table[0] != 0 && names_table(op, rule->table) &&
                   strikes(faults, rule, !op->polls)) {
            return fail(op, rule->error);
        }
    }
    if (!op->transaction || struck == 0)
        return true;
    transact_cancel(op);
    return false;
}

/* ---- A fault at one request ---- */

/* Gives key or statement `index` of a batch back to the client. */
static void give_back(struct op *op, uint32_t index, enum api_error error)
{
    op->result.struck = true;
    if (op->kind != OP_BATCH_EXECUTE) {
        op->keys[index].unprocessed = true;
        op->keys[index].struck = api_error_throttles(error);
    } else if (op->statement->parts[index].error == API_OK) {
        op->statement->parts[index].error = error;
        op->statement->parts[index].message = faults_error_text(error);
    }
}

/* 0: it is no batch. */
static uint32_t batch_size(const struct op *op)
{
    if (op->kind == OP_BATCH_EXECUTE)
        return op->statement->part_count;
    return op->kind == OP_BATCH_GET_ITEM || op->kind == OP_BATCH_WRITE_ITEM ? op->key_count : 0;
}

static bool is_strong(struct bytes name, op_find_table *find, void *context)
{
    const struct table *table = find(context, name);
    return table && table->mode == TABLE_STRONG;
}

/* Another writer has the first item of a transaction, or the first item of a strong table. */
static bool admit_conflict(struct op *op, op_find_table *find, void *context)
{
    if (op->transaction) /* the core strikes it, unless its token shows that it is done */
        return true;
    bool of_statements = op->kind == OP_BATCH_EXECUTE;
    uint32_t count = of_statements ? op->statement->part_count : op->key_count;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_strong(of_statements ? op->statement->parts[i].table_name : op->keys[i].table_name,
                       find, context))
            continue;
        if (!of_statements && count == 1)
            return fail(op, API_REPLICATED_WRITE_CONFLICT);
        give_back(op, i, API_REPLICATED_WRITE_CONFLICT);
        break;
    }
    return true;
}

bool faults_admit_strike(struct op *op, op_find_table *find, void *context)
{
    bool admitted = true;
    if (op->strike == OP_STRIKE_REFUSE)
        admitted = fail(op, API_THROTTLING);
    else if (op->strike == OP_STRIKE_CONFLICT)
        admitted = admit_conflict(op, find, context);
    else if (op->strike == OP_STRIKE_UNPROCESSED)
        for (uint32_t i = 1; i < batch_size(op); i++)
            give_back(op, i, API_THROTTLING);
    op->result.struck |= !admitted;
    return admitted;
}

/* ---- Messages ---- */

struct faults_message faults_message(struct faults *faults, uint16_t peer)
{
    struct faults_message message = {.delay_ms = 0};
    for (uint32_t i = 0; i < faults->count; i++) {
        struct fault_rule *rule = &faults->rules[i];
        if (rule->kind > FAULTS_REORDER || (rule->peer != REGION_ID_NONE && rule->peer != peer) ||
            !strikes(faults, rule, true))
            continue;
        message.lost |= rule->kind == FAULTS_LOSS;
        message.twice |= rule->kind == FAULTS_DUPLICATE;
        message.corrupt |= rule->kind == FAULTS_CORRUPT;
        if (rule->kind == FAULTS_CORRUPT)
            message.luck = rng_next(&faults->rng);
        if (rule->kind == FAULTS_REORDER && rule->delay_ms > message.delay_ms)
            message.delay_ms = rule->delay_ms;
    }
    return message;
}

static void count_closed(struct fault_rule *rules, uint32_t count, uint16_t peer)
{
    for (uint32_t i = 0; i < count; i++)
        if (rules[i].kind == FAULTS_CORRUPT && rules[i].hits > 0 &&
            (rules[i].peer == REGION_ID_NONE || rules[i].peer == peer))
            rules[i].closed++;
}

void faults_stream_closed(struct faults *faults, uint16_t peer)
{
    count_closed(faults->rules, faults->count, peer);
    count_closed(faults->ended, faults->ended_count, peer);
}

/* ---- Words ---- */

const char *faults_answer_text(enum op_kind kind, enum api_error error)
{
    bool control = kind != OP_KIND_COUNT && op_shape(kind) == OP_SHAPE_CONTROL;
    return control && error == API_THROTTLING ? "Rate exceeded" : faults_error_text(error);
}

const char *faults_error_text(enum api_error error)
{
    switch (error) {
    case API_THROTTLED:
    case API_THROTTLING:
    case API_REQUEST_LIMIT:
        return throttle_text(error);
    case API_COLLECTION_TOO_LARGE:
        return "Collection size exceeded.";
    case API_INTERNAL:
        return "Internal server error";
    case API_UNAVAILABLE:
        return "The service is currently unavailable or busy.";
    case API_CONDITION_FAILED:
        return "The conditional request failed";
    case API_DUPLICATE_ITEM:
        return "Duplicate primary key exists in table";
    case API_RESOURCE_NOT_FOUND:
        return "Requested resource not found";
    case API_REPLICATED_WRITE_CONFLICT:
        return "One or more items in this request are being modified by a request in another "
               "Region.";
    case API_TRANSACTION_CONFLICT:
        return "Transaction is ongoing for the item";
    case API_TRANSACTION_IN_PROGRESS:
        return "The transaction with the given request token is already in progress.";
    case API_LIMIT_EXCEEDED:
        return "Too many operations for a given subscriber.";
    case API_UNRECOGNIZED_CLIENT:
        return API_INVALID_TOKEN;
    case API_EXPIRED_ITERATOR:
        return "The provided iterator exceeds the maximum age allowed.";
    case API_TRIMMED_DATA:
        return "The data you are trying to access has been trimmed.";
    case API_OK:
    case API_VALIDATION:
    case API_SERIALIZATION:
    case API_UNKNOWN_OPERATION:
    case API_UNKNOWN_RESOURCE:
    case API_MISSING_TOKEN:
    case API_INCOMPLETE_SIGNATURE:
    case API_INVALID_SIGNATURE:
    case API_ACCESS_DENIED:
    case API_REQUEST_TOO_LARGE:
    case API_RESOURCE_IN_USE:
    case API_TABLE_NOT_FOUND:
    case API_EXPORT_NOT_FOUND:
    case API_EXPORT_CONFLICT:
    case API_INVALID_EXPORT_TIME:
    case API_IMPORT_NOT_FOUND:
    case API_IMPORT_CONFLICT:
    case API_GLOBAL_TABLE_NOT_FOUND:
    case API_TRANSACTION_CANCELED:
    case API_IDEMPOTENT_MISMATCH:
    case API_BACKUP_NOT_FOUND:
    case API_BACKUP_IN_USE:
    case API_BACKUPS_UNAVAILABLE:
    case API_RECOVERY_UNAVAILABLE:
    case API_INVALID_RESTORE_TIME:
    case API_TABLE_EXISTS:
    case API_TABLE_IN_USE:
    case API_OBJECT_NOT_FOUND:
    case API_INVALID_NEXT_TOKEN:
    case API_TOO_MANY_TAGS:
    case API_HOME_REGION:
    case API_EXPIRED_TOKEN:
    case API_POLICY_NOT_FOUND:
    case API_ERROR_COUNT:
        break;
    }
    return "The request was refused by a fault that was set on this Region.";
}
