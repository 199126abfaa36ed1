/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/journal/history.h"

#include "chaos/check/availability/rto.h"
#include "chaos/history/versions.h"
#include "chaos/journal/body.h"
#include "chaos/journal/hits.h"
#include "chaos/journal/quality.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/hex.h"
#include "region/item/item_json.h"

struct departure {
    uint64_t left_ns;
    uint32_t first, end; /* its operations */
};

struct request {
    struct journal_history *builder;
    const struct journal_row *row;
    const struct tail *tail;
    struct history_op op; /* what its operations have in common */
    uint32_t first;       /* of them */
    bool writes;
};

/* ---- Tables ---- */

/* 0: the table does not count. */
static uint16_t get_name(struct journal_history *builder, struct bytes text)
{
    if (!journal_tally_counts(builder->tally, text))
        return 0;
    uint16_t name = versions_get_name(builder->versions, text);
    builder->tally->has_gap |= name == 0;
    return name;
}

static uint8_t mode_of(const struct tail_table *table)
{
    static const uint8_t modes[] = {[TABLE_REGIONAL] = VERSIONS_REGIONAL,
                                    [TABLE_EVENTUAL] = VERSIONS_EVENTUAL,
                                    [TABLE_STRONG] = VERSIONS_STRONG};
    return modes[table->mode];
}

/* Only an empty table can become strong, and its versions then begin anew. So it is judged as if it
 * had been deleted and made again. */
static uint32_t get_table(struct journal_history *builder, uint16_t name,
                          const struct tail_table *reported)
{
    struct versions *versions = builder->versions;
    buf_reset(&builder->text);
    hex_encode(bytes_make(reported->id, TABLE_ID_LEN), &builder->text);
    uint32_t number = versions_get_table(versions, name, buf_view(&builder->text));
    struct versions_table *old = &versions->tables[number];
    if (reported->mode != TABLE_STRONG || old->modes == 0 || old->modes & VERSIONS_STRONG)
        return number;
    const struct final_state final = old->final;
    old->retired = old->final.deleted = true;
    old->final.listed = false;
    number = versions_get_table(versions, name, buf_view(&builder->text));
    versions->tables[number].final = final;
    return number;
}

/* The table of this name that the Region served last; 0: none, or the program has deleted it. */
static uint32_t *served(const struct request *request, struct bytes name)
{
    struct versions *versions = request->builder->versions;
    return &versions->names[versions_find_name(versions, name)].served[request->op.region];
}

static bool tables_were_there(const struct request *request, const struct body_targets *targets)
{
    bool all = targets->count > 0 || request->tail->table_count > 0;
    for (uint32_t i = 0; i < request->tail->table_count; i++) {
        const struct tail_table *table = &request->tail->tables[i];
        all &= table->identified || *served(request, table->name) != 0;
    }
    for (uint32_t i = 0; i < targets->count && request->tail->table_count == 0; i++)
        all &= *served(request, targets->at[i].table) != 0;
    return all;
}

/* Whether the request names tables, and none of them counts. */
static bool is_left_out(const struct request *request, const struct body_targets *targets)
{
    const struct journal_tally *tally = request->builder->tally;
    for (uint32_t i = 0; i < request->tail->table_count; i++)
        if (journal_tally_counts(tally, request->tail->tables[i].name))
            return false;
    for (uint32_t i = 0; i < targets->count; i++)
        if (journal_tally_counts(tally, targets->at[i].table))
            return false;
    return targets->count > 0 || request->tail->table_count > 0;
}

/* ---- Operations ---- */

static uint8_t action_of(enum tail_action action)
{
    return action == TAIL_ACTION_NONE     ? HISTORY_ACTION_NONE
           : action == TAIL_ACTION_UPDATE ? HISTORY_ACTION_UPDATES
                                          : HISTORY_ACTION_REPLACES;
}

/* NULL: the history is full. */
static struct history_op *add_op(struct request *request, uint16_t name, uint32_t item,
                                 enum tail_action action)
{
    struct journal_history *builder = request->builder;
    uint32_t index = history_append(builder->history, &request->op, NULL);
    if (index == HISTORY_FULL) {
        builder->tally->has_gap = builder->tally->too_many = true;
        return NULL;
    }
    struct history_op *op = &builder->history->ops[index];
    op->table = name == 0 ? HISTORY_TABLE_NONE : name;
    op->key = item == 0 ? HISTORY_KEY_NONE : item;
    op->action = request->writes ? action_of(action) : HISTORY_ACTION_NONE;
    if (request->writes)
        op->kind = action == TAIL_ACTION_DELETE ? HISTORY_DELETE : HISTORY_PUT;
    else
        op->kind = item == 0 ? HISTORY_SCAN : HISTORY_READ;
    return op;
}

static bool find_region_index(const struct journal_history *builder, uint16_t region_id,
                              uint8_t *ret)
{
    for (uint8_t i = 0; i < HISTORY_REGIONS_MAX && region_id != 0; i++) {
        *ret = i;
        if (builder->region_ids[i] == region_id)
            return true;
    }
    return false;
}

static void note_found(struct versions *versions, const struct tail_item *reported,
                       struct history_op *op, uint32_t index)
{
    op->saw = version_is_none(reported->found) ? HISTORY_SAW_ABSENT : HISTORY_SAW_VALUE;
    if (op->saw == HISTORY_SAW_ABSENT)
        return;
    op->value = versions_get(versions, op->key, reported->found, reported->found_deleted);
    if (versions->at[op->value].op == VERSIONS_NO_OP)
        versions->at[op->value].op = index;
}

static void note_written(const struct request *request, const struct tail_item *reported,
                         uint8_t mode, struct history_op *op, uint32_t index)
{
    struct versions *versions = request->builder->versions;
    uint32_t number =
        versions_get(versions, op->key, reported->version, op->kind == HISTORY_DELETE);
    struct versions_entry *entry = &versions->at[number];
    struct versions_item *item = &versions->items[op->key];
    if (entry->named) {
        versions->named_twice++;
        return;
    }
    entry->named = true;
    entry->op = index;
    entry->made_ns = request->row->end_ns;
    entry->parent = (uint32_t)op->value;
    entry->mode = mode;
    entry->told = request->row->outcome == JOURNAL_DONE;
    item->modes |= mode;
    versions->tables[item->table].modes |= mode;
    op->written = number;
    op->bytes = reported->size;
}

_Static_assert(+VERSIONS_REPLACES == +EXPR_REPLACES && +VERSIONS_ADDS == +EXPR_ADDS_MEMBERS &&
                   +VERSIONS_TAKES == +EXPR_DELETES_MEMBERS && +VERSIONS_CREATED == +EXPR_CREATED &&
                   +VERSIONS_UNCHANGED == +EXPR_UNCHANGED && +VERSIONS_CHANGED == +EXPR_CHANGED,
               "a path keeps the numbers of its tail");

static uint32_t get_paths(struct versions *versions, struct bytes reported)
{
    struct versions_path paths[TAIL_PATHS_MAX];
    uint32_t count = 0;
    for (uint32_t path; bytes_take_be32(&reported, &path); count++)
        paths[count] =
            (struct versions_path){(uint16_t)((path & TAIL_PATH_NAME) >> 16),
                                   path & TAIL_PATH_INNER, path & TAIL_PATH_METHOD,
                                   (path & TAIL_PATH_CHANGE) >> 2, (path & TAIL_PATH_PARTIAL) != 0};
    return count == 0 ? 0 : versions_get_paths(versions, (struct versions_paths){paths, count});
}

/* The rows of release 0.2.0 and before tell only the operation and the effect. */
static enum tail_action find_action(const struct request *request, const struct tail_item *reported)
{
    enum op_kind kind = request->row->kind;
    bool found_none = reported->effect == OP_EFFECT_READ &&
                      (version_is_none(reported->found) || reported->found_deleted);
    if (reported->action != TAIL_ACTION_NONE || request->row->digest != 0 || !request->writes)
        return reported->action;
    request->builder->versions->conditions_unknown = true;
    if (reported->effect == OP_EFFECT_DELETE || kind == OP_DELETE_ITEM ||
        (kind == OP_BATCH_WRITE_ITEM && found_none && reported->error == API_OK))
        return TAIL_ACTION_DELETE;
    if (kind == OP_PUT_ITEM || (kind == OP_BATCH_WRITE_ITEM && !request->row->statement))
        return TAIL_ACTION_PUT;
    return kind == OP_TRANSACT_WRITE_ITEMS && reported->effect == OP_EFFECT_READ
               ? TAIL_ACTION_NONE
               : TAIL_ACTION_UPDATE;
}

static void add_reported_item(struct request *request, uint32_t table, const struct tail_table *in,
                              const struct tail_item *reported)
{
    struct journal_history *builder = request->builder;
    struct versions *versions = builder->versions;
    enum op_kind kind = request->row->kind;
    bool batch = kind == OP_BATCH_WRITE_ITEM || kind == OP_BATCH_GET_ITEM;
    enum tail_action action = find_action(request, reported);
    if (op_effect_writes(reported->effect) && in->mode != TABLE_STRONG)
        table = family_choose_table(versions, table, reported->partition, reported->version);
    buf_reset(&builder->text);
    item_write_json(&builder->text, reported->key);
    uint32_t item = versions_get_item(versions, table, buf_view(&builder->text));
    uint32_t index = builder->history->count;
    struct history_op *op = add_op(request, versions->tables[table].name, item, action);
    if (op == NULL)
        return;
    versions->items[item].partition = (uint8_t)reported->partition;
    op->strong |= in->consistent;
    op->of_many = kind == OP_QUERY || kind == OP_SCAN ||
                  (kind == OP_BATCH_GET_ITEM && !request->row->statement);
    op->conditional = reported->conditional;
    op->paths = reported->action == TAIL_ACTION_UPDATE ? get_paths(versions, reported->paths) : 0;
    if (reported->error != API_OK) {
        op->outcome = reported->unknown && request->writes ? HISTORY_INFO : HISTORY_FAILED;
        op->reason = (uint8_t)quality_reason_of_statement(reported->error);
        op->role =
            quality_is_mistake(request->tail, in, reported->error) ? HISTORY_EVIDENCE : op->role;
    }
    op->checks = op->transactional && request->row->digest != 0 && action == TAIL_ACTION_NONE;
    op->role = op->checks ? HISTORY_EVIDENCE : op->role;
    bool unknown =
        reported->error != API_OK ? reported->unknown : request->row->outcome == JOURNAL_UNKNOWN;
    if (reported->effect == OP_EFFECT_NONE && unknown) {
        versions->items[item].unanswered_delete |=
            action == TAIL_ACTION_DELETE ||
            (reported->action == TAIL_ACTION_NONE && action == TAIL_ACTION_UPDATE &&
             kind != OP_UPDATE_ITEM);
    } else if (reported->effect == OP_EFFECT_NONE && batch) {
        op->outcome = HISTORY_FAILED;
        op->reason = op->reason == HISTORY_REASON_NONE ? HISTORY_REASON_THROTTLED : op->reason;
    } else if (reported->effect != OP_EFFECT_NONE && reported->effect != OP_EFFECT_CHECK) {
        note_found(versions, reported, op, index);
    }
    if (op_effect_writes(reported->effect) && request->writes)
        note_written(request, reported, mode_of(in), op, index);
    uint8_t writer;
    if (in->mode == TABLE_EVENTUAL && reported->version.origin != request->row->region &&
        find_region_index(builder, reported->version.origin, &writer))
        op->forwarded_to = (uint8_t)(writer + 1);
    if (op->kind == HISTORY_DELETE && op->outcome != HISTORY_FAILED &&
        reported->effect != OP_EFFECT_NONE)
        versions->items[item].deleted_ns = op->invoke_ns;
}

static void add_reported(struct request *request)
{
    for (uint32_t i = 0; i < request->tail->table_count; i++) {
        const struct tail_table *reported = &request->tail->tables[i];
        uint16_t name = get_name(request->builder, reported->name);
        if (name == 0)
            continue;
        uint32_t table = reported->identified ? get_table(request->builder, name, reported) : 0;
        if (table != 0 && !request->tail->head.cached)
            request->builder->versions->names[name].served[request->op.region] = table;
        for (uint32_t j = 0; table != 0 && j < reported->item_count; j++)
            add_reported_item(request, table, reported, &reported->items[j]);
        struct history_op *op =
            reported->item_count == 0 ? add_op(request, name, 0, TAIL_ACTION_NONE) : NULL;
        if (op != NULL)
            op->strong |= reported->consistent;
        /* A batch that is no sample does not tell which of its keys it gave back. */
        op = op != NULL && reported->unprocessed > 0 ? add_op(request, name, 0, TAIL_ACTION_NONE)
                                                     : NULL;
        if (op != NULL) {
            op->strong |= reported->consistent;
            op->outcome = HISTORY_FAILED;
            op->reason = HISTORY_REASON_THROTTLED;
        }
    }
}

/* Nobody can tell what became of a write whose key was cut off. Rows without a digest are of a
 * release without outlines, and keep their verdicts. */
static void note_missing_key(const struct request *request)
{
    const struct journal_row *row = request->row;
    struct journal_tally *tally = request->builder->tally;
    if (!request->writes || row->loader || row->digest == 0 || row->request.len == row->request_len)
        return;
    if (request->op.outcome == HISTORY_INFO)
        tally->has_gap = tally->too_long = true;
    else if (request->op.role != HISTORY_EVIDENCE)
        tally->keyless_failure = true;
}

static void add_target(struct request *request, const struct body_target *target)
{
    struct journal_history *builder = request->builder;
    struct versions *versions = builder->versions;
    uint16_t name = get_name(builder, target->table);
    if (name == 0)
        return;
    uint32_t table = *served(request, target->table), item = 0;
    if (table == 0)
        table = versions->names[name].table;
    buf_reset(&builder->text);
    if (body_target_key(target, versions->tables[table].final.key_names, &builder->text))
        item = versions_get_item(versions, table, buf_view(&builder->text));
    else if (body_target_has_key(target, versions->tables[table].final.key_names))
        note_missing_key(request);
    struct history_op *op = add_op(request, name, item, target->action);
    if (op == NULL)
        return;
    op->strong |= target->consistent;
    versions->items[item].unanswered_delete |=
        op->kind == HISTORY_DELETE && op->outcome == HISTORY_INFO;
}

/* ---- Requests ---- */

static uint8_t outcome_of(const struct request *request, enum history_reason reason)
{
    if (request->row->outcome == JOURNAL_DONE && !request->row->loader)
        return reason == HISTORY_REASON_NONE ? HISTORY_OK : HISTORY_FAILED;
    bool may_have_written = request->writes && request->row->outcome != JOURNAL_NOT_DONE;
    return may_have_written ? HISTORY_INFO : HISTORY_FAILED;
}

/* The first operation with the request's own outcome stands for the request. */
static void give_roles(const struct request *request)
{
    const struct history *history = request->builder->history;
    uint32_t chosen = request->first;
    for (uint32_t i = history->count; i-- > request->first;) {
        const struct history_op *op = &history->ops[i];
        if (op->outcome == request->op.outcome && !history_is_mistake(op) && !op->checks)
            chosen = i;
        request->builder->has_failed_write |=
            request->writes && !history_answered(op) && op->role != HISTORY_EVIDENCE;
        request->builder->versions->keys_unknown |=
            op->outcome == HISTORY_INFO && op->key == HISTORY_KEY_NONE;
    }
    if (chosen < history->count && request->op.role == HISTORY_FURTHER &&
        !history->ops[chosen].checks)
        history->ops[chosen].role = HISTORY_REQUEST;
}

/* A transaction that only checks the tables that count is a strong read of them. */
static void add_lone_check(struct request *request, const struct body_targets *targets)
{
    const struct history *history = request->builder->history;
    const struct journal_tally *tally = request->builder->tally;
    uint16_t name = 0;
    for (uint32_t i = request->first; i < history->count; i++) {
        if (!history->ops[i].checks)
            return;
        name = history->ops[i].table;
    }
    for (uint32_t i = 0; i < tally->table_count && name == 0; i++)
        if (body_names_table(targets, tally->tables[i]))
            name = get_name(request->builder, bytes_text(tally->tables[i]));
    request->writes = request->op.transactional = false;
    request->op.strong = true;
    request->op.outcome = outcome_of(request, request->op.reason);
    if (name != 0)
        (void)add_op(request, name, 0, TAIL_ACTION_NONE);
}

static void add_request(struct request *request, const struct body_targets *targets)
{
    const struct journal_row *row = request->row;
    struct journal_history *builder = request->builder;
    struct quality_context context = {.table_was_there = tables_were_there(request, targets)};
    const struct quality quality = quality_of(row, request->tail, context);
    if (quality.grade == QUALITY_NEITHER && row->outcome == JOURNAL_NOT_DONE) {
        if (!row->loader && !is_left_out(request, targets))
            journal_tally_mistake(builder->tally, row, request->tail);
        /* It may be the last try of a write that has failed. */
        if (row->loader || !request->writes || !builder->has_failed_write ||
            !context.table_was_there)
            return;
    }
    for (uint32_t i = 0; i < request->tail->table_count; i++)
        request->op.partial |= quality_is_partial(row, &request->tail->tables[i]);
    request->op.reason = (uint8_t)quality.reason;
    request->op.outcome = outcome_of(request, quality.reason);
    request->op.role = quality.grade == QUALITY_NEITHER ? HISTORY_EVIDENCE : HISTORY_FURTHER;
    for (uint32_t i = 0; i < targets->count; i++)
        add_target(request, &targets->at[i]);
    if (targets->count == 0 && !request->tail->head.has_items)
        note_missing_key(request);
    if (targets->count == 0 && request->tail->table_count > 0)
        add_reported(request);
    else if (targets->count == 0)
        (void)add_op(request, 0, 0, TAIL_ACTION_NONE);
    if (request->op.check_count > 0)
        add_lone_check(request, targets);
    give_roles(request);
    if (request->tail->head.cached && row->outcome == JOURNAL_DONE &&
        request->first < builder->history->count)
        journal_hits_add(builder, request->first, !request->tail->head.has_items);
    context.cut_off = true;
    if (row->left_ns != 0 && quality_of(row, request->tail, context).grade == QUALITY_NEITHER)
        *array_add(builder->departures, builder->departure_count, builder->departure_cap) =
            (struct departure){row->left_ns, request->first, builder->history->count};
}

/* A program may spend an outage in health checks. Only the Region's own failures count here:
 * "no such table" is a usual answer. A slow or throttled call fails only under a fault (idle.c). */
static void add_probe(struct request *request)
{
    const struct journal_row *row = request->row;
    bool answered = row->status != 0 && row->status < 500 && row->left_ns == 0;
    bool throttled = api_error_throttles(request->tail->head.error);
    if (row->loader || (answered && !throttled && row->end_ns - row->start_ns <= RTO_HUNG_NS))
        return;
    request->op.role = HISTORY_EVIDENCE;
    request->op.probe = true;
    request->op.outcome = answered ? HISTORY_OK : HISTORY_FAILED;
    if (!answered)
        request->op.reason =
            (uint8_t)quality_of(row, request->tail, (struct quality_context){0}).reason;
    (void)add_op(request, 0, 0, TAIL_ACTION_NONE);
}

/* Returns whether the transaction has nothing else. It is then a strong read. */
static bool count_checks(struct request *request, const struct body_targets *targets)
{
    const struct tail *tail = request->tail;
    if (!request->op.transactional || request->row->digest == 0)
        return false;
    uint32_t checks = targets->check_count, others = targets->count;
    for (uint32_t i = 0; i < tail->table_count && tail->head.has_items; i++) {
        others += tail->tables[i].item_count == 0;
        for (uint32_t j = 0; j < tail->tables[i].item_count; j++)
            ++*(tail->tables[i].items[j].action == TAIL_ACTION_NONE ? &checks : &others);
    }
    request->op.check_count = (uint8_t)checks;
    return checks > 0 && others == 0;
}

void journal_history_row(struct journal_history *builder, const struct journal_row *row,
                         const struct tail *tail)
{
    uint64_t return_ns = quality_return_ns(row);
    struct request request = {
        .builder = builder,
        .row = row,
        .tail = tail,
        .first = builder->history->count,
        .op = {.intended_ns = row->start_ns,
               .invoke_ns = row->start_ns,
               .return_ns = return_ns > row->start_ns ? return_ns : row->start_ns,
               .call = row->call,
               .digest = row->digest,
               .token = row->token,
               .abandoned = row->left_ns != 0,
               .cached = tail->head.cached,
               .returned = (uint8_t)(tail->count < UINT8_MAX ? tail->count : UINT8_MAX),
               .stale = tail->head.stale,
               .transactional = row->kind == OP_TRANSACT_WRITE_ITEMS,
               .client = row->connection,
               .strong = row->kind == OP_TRANSACT_GET_ITEMS}};
    if (row->start_ns > builder->last_start_ns && !row->loader)
        builder->last_start_ns = row->start_ns;
    if (builder->tally->too_many || !find_region_index(builder, row->region, &request.op.region))
        return;
    if (row->kind == OP_DELETE_TABLE && row->outcome != JOURNAL_NOT_DONE && tail->table_count > 0)
        *served(&request, tail->tables[0].name) = 0;
    if (!quality_is_about_items(row->kind))
        add_probe(&request);
    if (!quality_is_about_items(row->kind) || (row->loader && !op_writes(row->kind)))
        return;
    request.writes = op_writes(row->kind);
    struct body_targets targets cleanup(body_targets_deinit);
    struct bytes body = row->outline.len > 0 ? row->outline : row->request;
    body_targets_init(&targets, journal_row_called(row), tail->head.has_items ? BYTES_NONE : body);
    if (count_checks(&request, &targets)) {
        request.writes = request.op.transactional = false;
        request.op.strong = true;
    }
    add_request(&request, &targets);
}

void journal_history_end(struct journal_history *builder, uint64_t stopped_ns)
{
    for (uint32_t nth = 0; nth < builder->departure_count; nth++) {
        const struct departure departure = builder->departures[nth];
        if (departure.left_ns < stopped_ns && departure.left_ns < builder->last_start_ns)
            continue;
        for (uint32_t i = departure.first; i < departure.end; i++)
            builder->history->ops[i].role = HISTORY_EVIDENCE;
    }
}

void journal_history_deinit(struct journal_history *builder)
{
    free(builder->departures);
    free(builder->hits);
    buf_deinit(&builder->text);
    *builder = (struct journal_history){0};
}
