/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_OPERATIONS_OPERATION_INBOX_H
#define HISTORY_OPERATIONS_OPERATION_INBOX_H

/* Keeps the operations that clients report to a running cluster, in batches of the lines that a
 * program would append to its file. A batch is taken whole or not at all, because its sender is
 * still there to learn of a mistake. Only the ids of open operations outlast their batch. */

#include "chaos/history/operations/operation_reader.h"

enum {
    OPERATION_INBOX_KEPT_MAX = 1 << 20, /* with the open ones, so that an end always has room */
    OPERATION_INBOX_OPEN_MAX = 4096
};

struct operation_inbox { /* all zero: empty */
    struct operation_log ended;
    struct operation_reader reader; /* of the last batch that was taken */
    uint32_t open_count;
};

struct operation_receipt {
    enum operation_receipt_kind {
        RECEIPT_TAKEN,
        RECEIPT_EMPTY,
        RECEIPT_BAD_LINE,
        RECEIPT_TOO_MANY_OPEN,
        RECEIPT_FULL
    } kind;
    uint64_t line;   /* the first bad one, counted from 1 */
    const char *why; /* it is bad; static */
};

/* Takes a batch, whose last line needs no newline. */
struct operation_receipt operation_inbox_take(struct operation_inbox *inbox,
                                              struct operation_clock clock, struct bytes lines);
/* Fills an empty log with the operations that ended from since_ns on, and with the open ones as
 * unfinished at now_ns. */
void operation_inbox_copy(const struct operation_inbox *inbox, uint64_t since_ns, uint64_t now_ns,
                          struct operation_log *to);
void operation_inbox_deinit(struct operation_inbox *inbox);

#endif
