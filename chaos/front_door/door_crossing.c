/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the calls between Regions, and asks their link. door.c holds or drops a call, within its
 * limits. */

#include "chaos/front_door/door_crossing.h"

#include "chaos/front_door/door_internal.h"

struct door_calls door_calls_between(const struct door *door, const struct region_process *from,
                                     const struct region_process *to)
{
    return door->calls_between[from->index][to->index];
}

static void on_resumed(void *context)
{
    struct door_call *call = context;
    if (call->response != NULL)
        door_call_give(call);
    else
        door_call_admit(call);
}

void door_crossing_begin(struct door_call *call)
{
    const struct door_listener_config *listener = door_listener_of(call->exchange);
    const struct region_process *caller = listener != NULL ? listener->caller : NULL;
    if (caller == NULL || door_is_for_cloudwatch(exchange_request(call->exchange)))
        return;
    call->calls = &call->door->calls_between[caller->index][call->region->index];
    call->calls->count++;
    call->calls->last_ns = caller->cluster->loop->mono_ns;
    if (caller != call->region)
        call->crossing = crossing_new(caller, call->region, on_resumed, call);
}

enum faults_verdict door_crossing_meet(struct door_call *call, bool response)
{
    if (call->attempt != NULL && call->attempt->late) /* it has crossed, and has no client */
        return FAULTS_PASS;
    const bool was_cut = crossing_was_cut(call->crossing);
    const enum faults_verdict verdict = crossing_meet(call->crossing, response);
    call->calls->cut += crossing_was_cut(call->crossing) != was_cut;
    return verdict;
}
