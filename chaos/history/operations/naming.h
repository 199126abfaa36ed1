/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_OPERATIONS_NAMING_H
#define HISTORY_OPERATIONS_NAMING_H

/* Sorts operations into at most NAMES_MAX names. Each name must recover by itself, so that a route
 * which is down cannot hide behind others. But a name that hardly occurs could never show its
 * recovery, so the rare ones share a name. */

#include "chaos/history/operations/operation_log.h"
#include "conflict/base/arena.h"

enum { NAMES_MAX = 64 };

struct naming {
    const char *names[NAMES_MAX];
    uint32_t count;
    struct {
        uint8_t name;
        bool rejects;              /* a rejection is its usual response, and so a success */
    } of[OPERATION_TEXTS_MAX + 1]; /* by operation.name */
    /* By operation.location: the set of the names that were redirected there in the calm. */
    uint64_t redirected[OPERATION_TEXTS_MAX + 1];
};
_Static_assert(NAMES_MAX <= 64, "a set of names is one word");

/* Adds the name of an HTTP request, and returns its number: its method and its path, with `*` for
 * each segment like an id. If `names` is full, it gets the name that its method shares. */
uint16_t naming_add_request(struct operation_texts *names, struct bytes head, struct buf *scratch);
/* Writes the path of a redirect's target into an empty buffer, in the form that a name has it. */
void naming_print_location(struct bytes url, struct buf *to);
/* Chooses the names. Those of the load balancer go by the requests that ended before
 * `calm_until_ns`. The texts borrow the log and the arena. */
void naming_choose(const struct operation_log *log, uint64_t calm_until_ns, struct arena *arena,
                   struct naming *ret);
/* Returns the operation with its chosen name, and with the outcome that it has under that name. */
struct operation naming_apply(const struct naming *naming, struct operation operation);

#endif
