/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/operations/user_request.h"

#include "chaos/base/text/text_output.h"

#define REFUSAL "too many open requests"

void user_request_set_kind(struct operation_log *log, enum user_kind kind, uint16_t status,
                           struct operation *row)
{
    row->outcome = user_is_bad(kind)           ? OPERATION_FAILED
                   : kind == USER_CLIENT_ERROR ? OPERATION_REJECTED
                   : user_is_good(kind)        ? OPERATION_OK
                   : kind == USER_LEFT         ? OPERATION_LEFT
                                               : OPERATION_UNFINISHED;
    row->status = user_is_good(kind) || kind == USER_FAILED ? status : 0;
    if (kind == USER_FAILED || kind == USER_CLIENT_ERROR || operation_is_redirect(row))
        row->error =
            operation_texts_add(&log->errors, bytes_text(text_phrase("status %d", status).text));
    else if (kind == USER_REFUSED)
        row->error = operation_texts_add(&log->errors, bytes_literal(REFUSAL));
    else if (kind == USER_UNANSWERED || kind == USER_LEFT)
        row->error = operation_texts_add(&log->errors, bytes_literal("no whole response"));
}

enum user_kind user_request_kind(const struct operation_log *log, const struct operation *row)
{
    if (row->outcome == OPERATION_OK)
        return row->status == 101 ? USER_UPGRADED : USER_GOOD;
    if (row->outcome == OPERATION_UNFINISHED)
        return row->wait_ns >= USER_PATIENCE_NS ? USER_WAITING : USER_UNDER_WAY;
    if (row->outcome == OPERATION_LEFT)
        return USER_LEFT;
    if (row->status != 0)
        return row->status >= 500 ? USER_FAILED : USER_CLIENT_ERROR;
    const char *error = operation_texts_get(&log->errors, row->error);
    return error != NULL && strcmp(error, REFUSAL) == 0 ? USER_REFUSED : USER_UNANSWERED;
}
