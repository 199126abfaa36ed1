/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what the link does to a call. door.c holds or drops it, within its limits. */

#include "chaos/front_door/door_crossing.h"

#include "chaos/base/os/handle.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/front_door/door_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { RETRANSMIT_MS = 200 }; /* the shortest that TCP waits on Linux */

struct crossing {
    const struct cluster_link *ways[2]; /* of the request, and of the response */
    bool departed[2], cut;
    struct door_calls *calls;
    uv_timer_t timer;
};

struct door_calls door_calls_between(const struct door *door, const struct region_process *from,
                                     const struct region_process *to)
{
    return door->calls_between[from->index][to->index];
}

void door_crossing_begin(struct door_call *call)
{
    struct cluster *cluster = call->region->cluster;
    const struct door_listener_config *listener = door_listener_of(call->exchange);
    const struct region_process *caller = listener != NULL ? listener->caller : NULL;
    if (caller == NULL || door_is_for_cloudwatch(exchange_request(call->exchange)))
        return;
    struct door_calls *calls = &call->door->calls_between[caller->index][call->region->index];
    calls->count++;
    calls->last_ns = cluster->loop->mono_ns;
    if (caller == call->region)
        return;
    call->crossing = xmalloc(sizeof(*call->crossing));
    *call->crossing = (struct crossing){.ways = {cluster_find_link(cluster, caller, call->region),
                                                 cluster_find_link(cluster, call->region, caller)},
                                        .calls = calls,
                                        .timer.data = call};
    check(uv_timer_init(&cluster->loop->uv, &call->crossing->timer) == 0);
}

void door_crossing_end(struct door_call *call)
{
    handle_close(&call->crossing->timer, call->crossing);
}

static bool drops_packets(const struct cluster_link *link)
{
    list_each_of(const struct toxic, toxic, &link->proxy->toxics[TOXIC_UPSTREAM])
        if (toxic->type == TOXIC_TIMEOUT || toxic->type == TOXIC_HOLD)
            return true;
    return false;
}

static void on_timer(uv_timer_t *timer)
{
    struct door_call *call = timer->data;
    if (call->response != NULL)
        door_call_give(call);
    else
        door_call_admit(call);
}

/* Adds a millisecond, because libuv's timers can fire that early. */
static enum faults_verdict hold(struct crossing *crossing, uint64_t ms)
{
    uv_update_time(crossing->timer.loop);
    check(uv_timer_start(&crossing->timer, on_timer, ms + 1, 0) == 0);
    return FAULTS_HOLD;
}

enum faults_verdict door_crossing_meet(struct door_call *call, bool response)
{
    struct crossing *crossing = call->crossing;
    if (uv_is_active((uv_handle_t *)&crossing->timer))
        return FAULTS_HOLD;
    if (call->attempt != NULL && call->attempt->late) /* it has crossed, and has no client */
        return FAULTS_PASS;
    if (call->region->process == NULL) /* a link drops the bytes of a Region that is killed */
        return FAULTS_DROP;
    bool up = link_is_up(crossing->ways[0]) && link_is_up(crossing->ways[1]);
    if (!up || drops_packets(crossing->ways[0]) || drops_packets(crossing->ways[1])) {
        crossing->calls->cut += !crossing->cut;
        crossing->cut = true;
        return up ? hold(crossing, RETRANSMIT_MS) : FAULTS_DROP;
    }
    uint64_t delay_ms = crossing->departed[response] ? 0 : link_delay_ms(crossing->ways[response]);
    crossing->departed[response] = true;
    return delay_ms > 0 ? hold(crossing, delay_ms) : FAULTS_PASS;
}
