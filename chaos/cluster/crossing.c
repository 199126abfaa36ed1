/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/cluster/crossing.h"

#include "chaos/base/os/handle.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { RETRANSMIT_MS = 200 }; /* the shortest that TCP waits on Linux */

struct crossing {
    const struct cluster_link *ways[2]; /* of the request, and of the response */
    bool departed[2], cut;
    uv_timer_t timer;
    void (*resume)(void *context);
    void *context;
};

struct crossing *crossing_new(const struct region_process *from, const struct region_process *to,
                              void (*resume)(void *context), void *context)
{
    struct cluster *cluster = from->cluster;
    struct crossing *crossing = xmalloc(sizeof(*crossing));
    *crossing = (struct crossing){
        .ways = {cluster_find_link(cluster, from, to), cluster_find_link(cluster, to, from)},
        .resume = resume,
        .context = context};
    check(uv_timer_init(&cluster->loop->uv, &crossing->timer) == 0);
    return crossing;
}

void crossing_free(struct crossing *crossing)
{
    if (crossing != NULL)
        handle_close(&crossing->timer, crossing);
}

bool crossing_was_cut(const struct crossing *crossing)
{
    return crossing->cut;
}

static bool drops_packets(const struct cluster_link *link)
{
    list_each_of(const struct toxic, toxic, &link->proxy->toxics[TOXIC_UPSTREAM])
        if (toxic->type == TOXIC_TIMEOUT)
            return true;
    return false;
}

static void on_timer(uv_timer_t *timer)
{
    const struct crossing *crossing = container_of(timer, struct crossing, timer);
    crossing->resume(crossing->context);
}

/* Adds a millisecond, because libuv's timers can fire that early. */
static enum faults_verdict hold(struct crossing *crossing, uint64_t ms)
{
    uv_update_time(crossing->timer.loop);
    check(uv_timer_start(&crossing->timer, on_timer, ms + 1, 0) == 0);
    return FAULTS_HOLD;
}

enum faults_verdict crossing_meet(struct crossing *crossing, bool response)
{
    if (uv_is_active((uv_handle_t *)&crossing->timer))
        return FAULTS_HOLD;
    if (crossing->ways[0]->to->process == NULL) /* a link drops the bytes of a killed Region */
        return FAULTS_DROP;
    bool up = link_is_up(crossing->ways[0]) && link_is_up(crossing->ways[1]);
    if (!up || drops_packets(crossing->ways[0]) || drops_packets(crossing->ways[1])) {
        crossing->cut = true;
        return up ? hold(crossing, RETRANSMIT_MS) : FAULTS_DROP;
    }
    uint64_t delay_ms = crossing->departed[response] ? 0 : link_delay_ms(crossing->ways[response]);
    crossing->departed[response] = true;
    return delay_ms > 0 ? hold(crossing, delay_ms) : FAULTS_PASS;
}
