/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/base/os/backlog.h"

#include "conflict/base/alloc.h"

bool backlog_add(struct backlog *backlog, struct exchange *exchange)
{
    if (backlog->count == BACKLOG_REQUESTS_MAX)
        return false;
    if (backlog->count == backlog->cap) {
        backlog->cap = 2 * backlog->cap + 16;
        backlog->at = xrealloc(backlog->at, backlog->cap * sizeof(struct exchange *));
    }
    backlog->at[backlog->count++] = exchange;
    return true;
}

void backlog_serve(struct backlog *backlog, void (*serve)(void *context, struct exchange *exchange),
                   void *context)
{
    struct backlog due = *backlog;
    *backlog = (struct backlog){0};
    for (uint32_t i = 0; i < due.count; i++) {
        if (exchange_abandoned(due.at[i]))
            exchange_abort(due.at[i]);
        else
            serve(context, due.at[i]);
    }
    free(due.at);
}
