/* SPDX-License-Identifier: Apache-2.0 */
/* Requests and answers of Time to Live. */

#include "region/api/request/parse.h"
#include "region/item/item_json.h"

bool parse_update_expiry(struct request *request)
{
    const json_t *specification = json_member(request->body, "TimeToLiveSpecification");
    struct op_control *control = request->op->control;
    control->expiry = json_copy_text(request->arena, json_member(specification, "AttributeName"));
    control->expiry_enabled = json_is_true(json_member(specification, "Enabled"));
    return request_read_table(request);
}

void respond_expiry_set(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "TimeToLiveSpecification");
    buf_append_text(to, "{\"AttributeName\":");
    json_write_string(to, op->control->expiry);
    buf_printf(to, ",\"Enabled\":%s}", op->control->expiry_enabled ? "true" : "false");
}

void respond_expiry(struct answer *answer, const struct op *op)
{
    struct bytes attribute = op->result.expiry;
    struct buf *to = answer_member(answer, "TimeToLiveDescription");
    buf_printf(to, "{\"TimeToLiveStatus\":\"%s\"", attribute.len > 0 ? "ENABLED" : "DISABLED");
    if (attribute.len > 0) {
        buf_append_text(to, ",\"AttributeName\":");
        json_write_string(to, attribute);
    }
    buf_append_text(to, "}");
}
