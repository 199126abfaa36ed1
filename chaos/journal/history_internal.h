/* SPDX-License-Identifier: Apache-2.0 */
#ifndef JOURNAL_HISTORY_INTERNAL_H
#define JOURNAL_HISTORY_INTERNAL_H

/* One row of the journal, while history.c and history_tail.c turn it into operations. */

#include "chaos/journal/history.h"
#include "chaos/journal/row.h"

struct request {
    struct journal_history *builder;
    const struct journal_row *row;
    const struct tail *tail;
    struct history_op op; /* what its operations have in common */
    uint32_t first;       /* of them */
    bool writes;
};

/* 0: the table does not count. */
uint16_t journal_get_name(struct journal_history *builder, struct bytes text);
bool journal_find_region(const struct journal_history *builder, uint16_t region_id, uint8_t *ret);
/* NULL: the history is full. */
struct history_op *journal_add_op(struct request *request, uint16_t name, uint32_t item,
                                  enum tail_action action);
void journal_add_reported(struct request *request);

#endif
