/* SPDX-License-Identifier: Apache-2.0 */
/* The bodies of all large requests share one budget. Requests that are stalled must not use it up,
 * or a healthy Region would refuse their failover. So they keep a part of it, which their Regions
 * share evenly. Beyond a share, the door drops those whose clients have left, and then the newest.
 */

#include "chaos/front_door/door_internal.h"
#include "conflict/base/alloc.h"

/* A body takes up to twice its length of the 256 MiB. */
enum { STALLED_BYTES_MAX = 96 << 20, LARGE_BYTES = 16 << 10 };

/* The length of its body, if it is large and stalled: its Region is paused or blocked, or its
 * client has left. A late write has no client on purpose. */
static size_t stalled_bytes(const struct door_call *call)
{
    size_t len = exchange_request(call->exchange)->body.len;
    bool forwarded = call->pooled != NULL || call->stream != NULL;
    if (len <= LARGE_BYTES || (call->attempt != NULL && call->attempt->late))
        return 0;
    return call->held || (forwarded && (call->region->state == REGION_PAUSED ||
                                        exchange_abandoned(call->exchange)))
               ? len
               : 0;
}

static void keep_shares(struct loop_task *task)
{
    struct door *door = container_of(task, struct door, shares);
    size_t all[CLUSTER_MAX] = {0}, kept[CLUSTER_MAX] = {0}, regions = 0;
    list_each_of(struct door_call, call, &door->calls) {
        size_t len = stalled_bytes(call);
        regions += len > 0 && all[call->region->index] == 0;
        all[call->region->index] += len;
    }
    size_t share = STALLED_BYTES_MAX / (regions > 0 ? regions : 1);
    list_each_of(struct door_call, call, &door->calls) {
        size_t len = stalled_bytes(call), *sum = &all[call->region->index];
        if (len > 0 && *sum > share && exchange_abandoned(call->exchange)) {
            *sum -= len;
            door_call_drop(call);
        }
    }
    list_each_of(struct door_call, call, &door->calls) {
        size_t len = stalled_bytes(call);
        if (len > 0 && (kept[call->region->index] += len) > share)
            door_call_drop(call);
    }
}

void door_share_init(struct door *door)
{
    loop_task_init(&door->shares, keep_shares);
}

void door_share_check(const struct door_call *call)
{
    if (stalled_bytes(call) > 0)
        loop_soon(call->door->route.cluster->loop, &call->door->shares);
}
