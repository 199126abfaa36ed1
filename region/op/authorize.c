/* SPDX-License-Identifier: Apache-2.0 */
/* See authorize.h. */

#include "region/op/authorize.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/op/op_scaling.h"
#include "region/table/description.h"
#include "region/table/policies.h"

enum { RESOURCE_SHOWN_BYTES_MAX = 1024 };

static struct policy_values if_known(const struct bytes *value)
{
    return (struct policy_values){value, value->len > 0};
}

static void add_request_tags(const struct op *op, struct policy_request *to)
{
    const struct op_control *control = op->control;
    if (!control || control->tag_count == 0)
        return;
    struct bytes *keys = arena_array(op->arena, struct bytes, control->tag_count);
    for (uint32_t i = 0; i < control->tag_count; i++)
        keys[i] = control->tags[i].key;
    to->values[POLICY_KEY_TAG_KEYS] = (struct policy_values){keys, control->tag_count};
    if (op->kind == OP_UNTAG_RESOURCE)
        return;
    to->request_tags = control->tags;
    to->request_tag_count = control->tag_count;
}

/* Only the operations that change a scalable target or its policies have these keys. */
static void add_scaling_keys(const struct op *op, struct policy_request *to)
{
    if (op->kind != OP_REGISTER_SCALABLE_TARGET && op->kind != OP_DEREGISTER_SCALABLE_TARGET &&
        op->kind != OP_PUT_SCALING_POLICY && op->kind != OP_DELETE_SCALING_POLICY)
        return;
    const struct scaling_address *address = &op->control->scaling->address;
    struct bytes *values = arena_array(op->arena, struct bytes, 2);
    values[0] = bytes_literal("dynamodb");
    values[1] = bytes_text(scaling_dimension_name(address->index.len > 0, address->writes));
    to->values[POLICY_KEY_SCALING_NAMESPACE] = if_known(&values[0]);
    to->values[POLICY_KEY_SCALING_DIMENSION] = if_known(&values[1]);
}

static enum policy_verdict decide(const struct authorizer *authorizer,
                                  const struct permission *need, const struct description *table,
                                  const struct policy *of_resource, struct policy_request request)
{
    const struct op *op = authorizer->op;
    struct op_caller *caller = op->caller;
    struct bytes secure = bytes_text(caller->secure ? "true" : "false");
    request.principal = caller->principal;
    request.region = need->region != REGION_ID_NONE ? need->region : op->region;
    request.account = op_scope(op).account;
    request.wall_ms = authorizer->wall_ms;
    request.action = need->action;
    request.resource = need->resource;
    request.values[POLICY_KEY_SOURCE_IP] = if_known(&caller->address);
    request.values[POLICY_KEY_USER_AGENT] = if_known(&caller->user_agent);
    request.values[POLICY_KEY_SECURE_TRANSPORT] = if_known(&secure);
    add_request_tags(op, &request);
    add_scaling_keys(op, &request);
    if (table && table->table.lists && need->stream_ms == 0) {
        request.resource_tags = table->table.lists->tags;
        request.resource_tag_count = table->table.lists->tag_count;
    }
    return policy_decide(&request, of_resource, &caller->steps);
}

void op_caller_arn_write(struct buf *to, const struct op_caller *caller, struct arn_scope scope)
{
    if (!caller->principal->is_role) {
        principal_arn_write(to, caller->principal, scope);
        return;
    }
    arn_begin_global(to, "sts", principal_scope(caller->principal, scope));
    buf_append_text(to, "assumed-role/");
    buf_append_bytes(to, caller->principal->name);
    buf_append_u8(to, '/');
    buf_append_bytes(to, caller->session);
}

static bool is_kept_out(const struct op *op)
{
    return op->caller->stays_in_account &&
           principal_scope(op->caller->principal, op_scope(op)).account != op_scope(op).account;
}

static bool refuse(struct op *op, const struct permission *need, enum policy_verdict verdict)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text, "User: ");
    op_caller_arn_write(&text, op->caller, op_scope(op));
    buf_append_text(&text, " is not authorized to perform: ");
    buf_append_bytes(&text, need->action);
    if (!bytes_is(need->resource, "*")) {
        buf_append_text(&text, " on resource: ");
        buf_append_bytes(&text, utf8_prefix(need->resource, RESOURCE_SHOWN_BYTES_MAX));
    }
    switch (verdict) {
    case POLICY_NOT_ALLOWED:
    case POLICY_NOT_ALLOWED_BY_RESOURCE:
        buf_printf(&text, " because no %s-based policy allows the %.*s action",
                   verdict == POLICY_NOT_ALLOWED ? "identity" : "resource", (int)need->action.len,
                   (const char *)need->action.at);
        if (is_kept_out(op))
            buf_append_text(&text, ". No policy can open this operation to another account");
        break;
    case POLICY_DENIED_BY_IDENTITY:
        buf_append_text(&text, " with an explicit deny in an identity-based policy");
        break;
    case POLICY_DENIED_BY_RESOURCE:
        buf_append_text(&text, " with an explicit deny in a resource-based policy");
        break;
    case POLICY_UNREADABLE:
        buf_append_text(&text, " because Tidemark cannot evaluate the Resource or Condition of a "
                               "statement with this action");
        break;
    case POLICY_TOO_COSTLY:
        buf_printf(&text, " because the policies take more than %d steps for this request",
                   POLICY_STEPS_MAX);
        break;
    case POLICY_ALLOWED:
        check_unreachable();
    }
    return op_fail(op, API_ACCESS_DENIED, "%.*s", (int)text.len, (const char *)text.at);
}

bool authorize_one(const struct authorizer *authorizer, const struct permission *need,
                   const struct description *table, struct policy_request *request)
{
    const struct attached_policy *attached =
        table ? policies_find(table->policies, need->stream_ms) : NULL;
    const struct policy *policy =
        attached && !is_kept_out(authorizer->op) ? attached->policy : NULL;
    enum policy_verdict verdict = decide(authorizer, need, table, policy, *request);
    return verdict == POLICY_ALLOWED || refuse(authorizer->op, need, verdict);
}

bool op_would_be_authorized(const struct authorizer *authorizer, const struct permission *need,
                            const struct description *table, const struct policy *of_resource)
{
    return decide(authorizer, need, table, of_resource, (struct policy_request){0}) ==
           POLICY_ALLOWED;
}

bool op_authorize(const struct authorizer *authorizer)
{
    const struct op_caller *caller = authorizer->op->caller;
    if (caller->need_count == 0)
        return authorize_items(authorizer);
    for (uint32_t i = 0; i < caller->need_count; i++) {
        const struct permission *need = &caller->needs[i];
        const struct description *table =
            authorizer->find && need->table.len > 0
                ? authorizer->find(authorizer->context, need->table, need->stream_ms)
                : NULL;
        if (!authorize_one(authorizer, need, table, &(struct policy_request){0}))
            return false;
    }
    return true;
}
