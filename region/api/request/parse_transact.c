/* SPDX-License-Identifier: Apache-2.0 */
/* TransactWriteItems and TransactGetItems: a list of actions, each read as a request of its own.
 * They have none of the members that expressions replaced, so those are ignored here, as on AWS. */

#include <openssl/evp.h>
#include <stdio.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/request/parse.h"
#include "region/op/transact.h"

static const char *const condition_only[] = {"ConditionExpression", NULL};
static const char *const projection_only[] = {"ProjectionExpression", NULL};
static const char *const update_and_condition[] = {"UpdateExpression", "ConditionExpression", NULL};
static const char *const no_members[] = {NULL};

/* ---- Actions ---- */

static bool read_update(struct request *request)
{
    struct op *op = request->op;
    json_t *text = json_member(request->body, "UpdateExpression");
    const char *problem =
        expr_parse_update(&op->scope, json_copy_text(request->arena, text), &op->update);
    return !problem || request_refuse(request, problem);
}

/* The request is that of one action. */
static bool read_action(struct request *request)
{
    struct op *op = request->op;
    struct op_key *key = op->keys;
    bool get = op->kind == OP_GET_ITEM;
    bool update = op->kind == OP_UPDATE_ITEM;
    op->return_old_on_failure =
        request_is(request, "ReturnValuesOnConditionCheckFailure", "ALL_OLD");
    return request_check_styles(request, request->body,
                                get      ? projection_only
                                : update ? update_and_condition
                                         : condition_only,
                                no_members) &&
           request_read_item(request, json_member(request->body, key->put ? "Item" : "Key"),
                             &key->attributes) &&
           request_read_scope(request, request->body, &op->scope) &&
           (!update || read_update(request)) &&
           (get ? request_read_projection(request, request->body, &op->scope, &op->projection)
                : request_read_condition(request, "ConditionExpression", &op->condition)) &&
           request_check_unused(request, &op->scope);
}

/* A mistake in an action's members is one of the whole request. */
static bool parse_action(struct request *request, const json_t *element, const char *member,
                         enum op_kind kind, bool check_only)
{
    json_t *json = json_member(element, member);
    struct bytes given = json_text(json_member(json, "TableName")), table_name;
    char path[64] = "";
    if (bytes_starts_with(given, bytes_literal("arn:")))
        snprintf(path, sizeof(path), "transactItems.%u.member.%c%s.tableName",
                 request->op->key_count + 1, member[0] - 'A' + 'a', member + 1);
    if (!request_table_name(request, given, path, &table_name))
        return false;
    struct op_action *action = transact_add(request->op, kind, table_name);
    action->check = check_only;
    struct request part = {.op = &action->op, .arena = request->arena, .body = json};
    if (read_action(&part))
        return true;
    request->op->result = action->op.result;
    return false;
}

/* ---- TransactWriteItems ---- */

static bool parse_write(struct request *request, const json_t *element)
{
    static const struct {
        const char *member;
        enum op_kind kind;
        bool check;
    } kinds[] = {
        {"ConditionCheck", OP_DELETE_ITEM, true},
        {"Put", OP_PUT_ITEM, false},
        {"Delete", OP_DELETE_ITEM, false},
        {"Update", OP_UPDATE_ITEM, false},
    };
    size_t found = array_len(kinds);
    uint32_t count = 0;
    for (size_t i = 0; i < array_len(kinds); i++) {
        if (json_member(element, kinds[i].member)) {
            found = i;
            count++;
        }
    }
    if (count != 1)
        return request_refuse(request,
                              "TransactItems can only contain one of Check, Put, Update or Delete");
    return parse_action(request, element, kinds[found].member, kinds[found].kind,
                        kinds[found].check);
}

static void finish_digest(EVP_MD_CTX *context, uint8_t to[TRANSACT_DIGEST_LEN])
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    int good = EVP_DigestFinal_ex(context, digest, &len);
    check(good == 1);
    check(len >= TRANSACT_DIGEST_LEN);
    memcpy(to, digest, TRANSACT_DIGEST_LEN);
}

static int digest_text(const char *text, size_t len, void *context)
{
    return EVP_DigestUpdate(context, text, len) == 1 ? 0 : -1;
}

static void begin_digest(EVP_MD_CTX *context)
{
    int good = EVP_DigestInit_ex(context, EVP_sha256(), NULL);
    check(good == 1);
}

/* The same content in another order of members is the same request. How capacity is to be returned
 * is no part of it. */
void request_read_token(const struct request *request, const char *member)
{
    struct op_transaction *transaction = request->op->transaction;
    json_t *token = json_member(request->body, "ClientRequestToken");
    if (!token)
        return;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    check(context != NULL);
    transaction->token_given = true;
    begin_digest(context);
    const char *name = op_name(op_called(request->op));
    digest_text(name, strlen(name) + 1, context);
    digest_text(json_string_value(token), json_string_length(token), context);
    finish_digest(context, transaction->token);
    begin_digest(context);
    digest_text(request->op->return_collection_metrics ? "1" : "0", 1, context);
    int failed = json_dump_callback(json_member(request->body, member), digest_text, context,
                                    JSON_COMPACT | JSON_SORT_KEYS);
    check(failed == 0);
    finish_digest(context, transaction->request);
    EVP_MD_CTX_free(context);
}

/* A list passes null elements by, as they are absent members; an action cannot be absent. */
static bool refuse_null(struct request *request, size_t index)
{
    return op_fail(
        request->op, API_VALIDATION,
        "1 validation error detected: Value null at 'transactItems.%zu.member' failed to "
        "satisfy constraint: Member must not be null",
        index + 1);
}

bool parse_transact_write(struct request *request)
{
    json_t *items = json_member(request->body, "TransactItems");
    request_read_returns(request);
    transact_begin(request->op, (uint32_t)json_array_size(items));
    size_t i;
    json_t *element;
    json_array_foreach(items, i, element)
    {
        if (!json_is_object(element))
            return refuse_null(request, i);
        if (!parse_write(request, element))
            return false;
    }
    request_read_token(request, "TransactItems");
    return true;
}

/* ---- TransactGetItems ---- */

bool parse_transact_get(struct request *request)
{
    json_t *items = json_member(request->body, "TransactItems");
    request_read_returns(request);
    transact_begin(request->op, (uint32_t)json_array_size(items));
    size_t i;
    json_t *element;
    json_array_foreach(items, i, element)
    {
        if (!json_is_object(element))
            return refuse_null(request, i);
        if (!parse_action(request, element, "Get", OP_GET_ITEM, false))
            return false;
    }
    return true;
}
