/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/history/journal/quality.h"

#include "chaos/history/grades.h"
#include "conflict/region_id.h"
#include "region/api/harness/faults.h"
#include "region/catalog/denial.h"
#include "region/catalog/key_loss.h"
#include "region/op/transact.h"

static const struct quality mistake = {QUALITY_NEITHER, HISTORY_REASON_REJECTED};
static const struct quality conflict = {QUALITY_GOOD, HISTORY_REASON_CONFLICT};

static struct quality bad(enum history_reason reason)
{
    return (struct quality){QUALITY_BAD, reason};
}

static bool names_reason(const struct tail *tail, enum api_error error)
{
    const char *reason = transact_reason(error);
    return tail->message.len > 0 &&
           memmem(tail->message.at, tail->message.len, reason, strlen(reason)) != NULL;
}

/* The message lists a reason for each action, but that of a long transaction is cut. A fault
 * strikes before the Region has looked at the items, so its tail has none. */
static struct quality of_cancellation(const struct tail *tail)
{
    if (names_reason(tail, API_VALIDATION))
        return mistake;
    if (names_reason(tail, API_THROTTLED) || names_reason(tail, API_THROTTLING))
        return bad(HISTORY_REASON_THROTTLED);
    if (names_reason(tail, API_TRANSACTION_CONFLICT) || tail->head.has_items)
        return conflict;
    return bad(HISTORY_REASON_REJECTED);
}

static struct quality of_refusal(const struct tail *tail, bool table_was_there)
{
    enum api_error error = tail->head.error;
    if (api_error_throttles(error))
        return bad(HISTORY_REASON_THROTTLED);
    if (error == API_REPLICATED_WRITE_CONFLICT || error == API_TRANSACTION_CONFLICT ||
        error == API_TRANSACTION_IN_PROGRESS)
        return conflict;
    if (api_error_status(error) >= 500) /* of all statements of a batch */
        return bad(HISTORY_REASON_SERVER);
    if (error == API_TRANSACTION_CANCELED)
        return of_cancellation(tail);
    if (error == API_ACCESS_DENIED &&
        bytes_starts_with(tail->message, bytes_literal(DENIAL_MESSAGE_START)))
        return bad(HISTORY_REASON_REJECTED);
    if (error == API_VALIDATION &&
        bytes_starts_with(tail->message, bytes_literal(KEY_LOSS_MESSAGE_START)))
        return bad(HISTORY_REASON_REJECTED);
    bool struck = error == API_RESOURCE_NOT_FOUND
                      ? table_was_there
                      : bytes_is(tail->message, faults_error_text(error));
    return struck ? bad(HISTORY_REASON_REJECTED) : mistake;
}

enum history_reason quality_reason_of_statement(enum api_error error)
{
    if (error == API_CONDITION_FAILED)
        return HISTORY_REASON_CONDITION;
    return of_refusal(&(struct tail){.head = {.error = error}}, false).reason;
}

static struct quality of_silence(const struct journal_row *row, bool cut_off)
{
    if (cut_off && quality_return_ns(row) < row->start_ns + RTO_HUNG_NS)
        return (struct quality){QUALITY_NEITHER, HISTORY_REASON_UNFINISHED};
    if (row->outcome == JOURNAL_NOT_DONE)
        return bad(HISTORY_REASON_REFUSED);
    return bad(cut_off || row->waiting ? HISTORY_REASON_UNFINISHED : HISTORY_REASON_DISCONNECTED);
}

struct quality quality_of(const struct journal_row *row, const struct tail *tail,
                          struct quality_context context)
{
    struct quality quality = {QUALITY_GOOD, HISTORY_REASON_NONE};
    bool left_first = row->left_ns != 0 && row->left_ns <= row->end_ns;
    bool replaced = row->outcome == JOURNAL_UNTOLD && row->status >= 500; /* by a fault's error */
    if (row->outcome == JOURNAL_DONE)
        quality.reason =
            tail->head.error == API_OK ? HISTORY_REASON_NONE : HISTORY_REASON_CONDITION;
    else if (!replaced && (row->outcome == JOURNAL_UNTOLD || row->status == 0 || left_first))
        quality = of_silence(row, context.cut_off);
    else if (row->outcome == JOURNAL_UNKNOWN || row->status >= 500)
        quality = bad(HISTORY_REASON_SERVER);
    else
        quality = of_refusal(tail, context.table_was_there);
    if (!quality_is_about_items(row->kind) || row->region == REGION_ID_NONE || row->loader)
        quality.grade = QUALITY_NEITHER;
    return quality;
}

/* The error of the whole batch has been graded already. A strong table that has served no statement
 * may have its replication denied. */
bool quality_is_mistake(const struct tail *tail, const struct tail_table *in, enum api_error error)
{
    bool served_any = false;
    for (uint32_t i = 0; i < in->item_count; i++)
        served_any |= in->items[i].error != API_ACCESS_DENIED;
    return quality_reason_of_statement(error) == HISTORY_REASON_REJECTED &&
           error != tail->head.error &&
           (error != API_ACCESS_DENIED || in->mode != TABLE_STRONG || served_any);
}

enum quality_grade quality_of_item(const struct journal_row *row, const struct tail *tail,
                                   const struct tail_table *in, const struct tail_item *item,
                                   struct quality whole)
{
    bool batch = row->kind == OP_BATCH_WRITE_ITEM || row->kind == OP_BATCH_GET_ITEM;
    if (whole.grade == QUALITY_NEITHER ||
        (item->error != API_OK && quality_is_mistake(tail, in, item->error)))
        return QUALITY_NEITHER;
    if (item->error != API_OK) {
        enum history_reason reason = quality_reason_of_statement(item->error);
        bool good = reason == HISTORY_REASON_CONDITION || reason == HISTORY_REASON_CONFLICT;
        return good ? QUALITY_GOOD : QUALITY_BAD;
    }
    bool unprocessed = batch && item->effect == OP_EFFECT_NONE;
    return unprocessed && whole.reason == HISTORY_REASON_NONE ? QUALITY_BAD : whole.grade;
}

bool quality_is_partial(const struct journal_row *row, const struct tail_table *table)
{
    bool failed = table->unprocessed > 0;
    for (uint32_t i = 0; i < table->item_count && row->statement; i++)
        failed |= table->items[i].error != API_OK &&
                  quality_reason_of_statement(table->items[i].error) != HISTORY_REASON_CONDITION;
    return failed && row->outcome == JOURNAL_DONE && !row->loader;
}

bool quality_is_declined(const struct journal_row *row, const struct tail_table *table)
{
    bool failed = table->item_count == 0;
    for (uint32_t i = 0; i < table->item_count; i++)
        failed |= table->items[i].error != API_OK;
    return failed && journal_row_called(row) == OP_BATCH_EXECUTE && row->outcome == JOURNAL_DONE;
}
