/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_OBSERVER_H
#define FRONT_DOOR_DOOR_OBSERVER_H

/* Shows the AWS services each call that a Region has answered, even if the response gets lost. */

#include "chaos/front_door/door.h"
#include "region/op/op.h"

struct door_answered { /* borrowed for the callback */
    const struct region_process *region;
    const struct exchange *exchange;
    const struct http_answer *response;
    struct bytes body, tail; /* the two parts of the response's body */
    enum op_kind kind;       /* as in the journal */
    bool data;               /* the call is on items or records */
};

/* The response's tree, which the caller releases. NULL: it has none, or is too large. */
json_t *door_answered_json(const struct door_answered *call);

typedef void door_observer(const struct door_answered *call);

/* `observer` may be NULL. It sees the calls on items and records only if `data` is set. */
void door_observe(struct door *door, door_observer *observer, bool data);

#endif
