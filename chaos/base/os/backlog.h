/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_BACKLOG_H
#define BASE_OS_BACKLOG_H

/* Requests that a server puts off until a reset has ended, in the order of their arrival. */

#include "net/server.h"

enum { BACKLOG_REQUESTS_MAX = 10000 };

struct backlog { /* all zero: empty */
    struct exchange **at;
    uint32_t count, cap;
};

/* False: the backlog is full, and the caller must answer. */
bool backlog_add(struct backlog *backlog, struct exchange *exchange);
/* Empties the backlog. Requests whose clients have hung up are dropped. `serve` gets the others,
 * and may add them again. */
void backlog_serve(struct backlog *backlog, void (*serve)(void *context, struct exchange *exchange),
                   void *context);

#endif
