/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/operations/operation_inbox.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static struct operation_receipt judge_batch(const struct operation_inbox *inbox,
                                            const struct operation_log *batch, uint32_t open_count)
{
    if (batch->unread.count > 0)
        return (struct operation_receipt){RECEIPT_BAD_LINE, batch->unread.first_line,
                                          batch->unread.why};
    if (batch->source == OPERATIONS_NONE)
        return (struct operation_receipt){.kind = RECEIPT_EMPTY};
    if (open_count > OPERATION_INBOX_OPEN_MAX)
        return (struct operation_receipt){.kind = RECEIPT_TOO_MANY_OPEN};
    if (inbox->ended.count + batch->count + open_count > OPERATION_INBOX_KEPT_MAX)
        return (struct operation_receipt){.kind = RECEIPT_FULL};
    return (struct operation_receipt){.kind = RECEIPT_TAKEN};
}

/* Takes back the texts that were lent to a batch, with or without those that it has added. */
static void take_back(struct operation_texts *texts, struct operation_texts *lent, bool keeps_added)
{
    while (!keeps_added && lent->count > texts->count)
        free(lent->at[--lent->count].text);
    *texts = *lent;
    *lent = (struct operation_texts){0};
}

struct operation_receipt operation_inbox_take(struct operation_inbox *inbox,
                                              struct operation_clock clock, struct bytes lines)
{
    struct operation_log batch cleanup(operation_log_deinit) = {.names = inbox->ended.names,
                                                                .errors = inbox->ended.errors};
    struct operation_reader reader = {&batch, .clock = clock};
    operation_reader_copy_open(&inbox->reader, &reader);
    operation_reader_feed(&reader, lines);
    operation_reader_feed(&reader, bytes_literal("\n"));
    const uint32_t open_count = operation_reader_count_open(&reader);
    const struct operation_receipt receipt = judge_batch(inbox, &batch, open_count);
    take_back(&inbox->ended.names, &batch.names, receipt.kind == RECEIPT_TAKEN);
    take_back(&inbox->ended.errors, &batch.errors, receipt.kind == RECEIPT_TAKEN);
    if (receipt.kind != RECEIPT_TAKEN) {
        operation_reader_deinit(&reader);
        return receipt;
    }
    operations_each(row, &batch)
        check(operation_log_add(&inbox->ended, *row));
    operation_reader_deinit(&inbox->reader);
    inbox->reader = reader;
    inbox->reader.log = NULL;
    inbox->open_count = open_count;
    return receipt;
}

void operation_inbox_copy(const struct operation_inbox *inbox, uint64_t since_ns, uint64_t now_ns,
                          struct operation_log *to)
{
    struct operation_reader reader cleanup(operation_reader_deinit) = {to, .clock.stopped_ns =
                                                                               UINT64_MAX};
    operation_log_copy(&inbox->ended, since_ns, to);
    operation_reader_copy_open(&inbox->reader, &reader);
    operation_reader_finish(&reader, now_ns);
    to->source = to->count > 0 ? OPERATIONS_OF_PROGRAM : OPERATIONS_NONE;
    to->stopped_ns = now_ns;
}

void operation_inbox_deinit(struct operation_inbox *inbox)
{
    operation_log_deinit(&inbox->ended);
    operation_reader_deinit(&inbox->reader);
}
