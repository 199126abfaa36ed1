/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/balancer_log.h"

#include "chaos/history/history.h"
#include "conflict/base/array.h"

void balancer_log_deinit(struct balancer_log *log)
{
    free(log->events);
    *log = (struct balancer_log){0};
}

uint32_t balancer_log_find(const struct balancer_log *log, uint64_t at_ns)
{
    uint32_t first = 0;
    for (uint32_t step = BALANCER_EVENTS_MAX; step > 0; step /= 2)
        if (first + step <= log->count && log->events[first + step - 1].at_ns < at_ns)
            first += step;
    return first;
}

void balancer_log_copy(const struct balancer_log *from, uint64_t since_ns, struct balancer_log *to)
{
    const uint32_t first = balancer_log_find(from, since_ns);
    uint32_t last[HISTORY_REGIONS_MAX][BALANCER_KIND_COUNT] = {0}; /* before since_ns */
    for (uint32_t i = 0; i < first; i++)
        last[from->events[i].region][from->events[i].kind] = i;
    for (uint32_t i = 0; i < from->count; i++) {
        const struct balancer_event *event = &from->events[i];
        bool is_state = event->kind >= BALANCER_HEALTHY && event->kind <= BALANCER_DOWN;
        if (i >= first || (is_state && last[event->region][event->kind] == i))
            *array_add(to->events, to->count, to->cap) = *event;
    }
    to->forgotten_ns = from->forgotten_ns > since_ns ? from->forgotten_ns : 0;
}

/* Users were moving at that time if the routes changed next without a new cause. */
void balancer_log_cut(struct balancer_log *log, uint64_t until_ns)
{
    const uint32_t kept = balancer_log_find(log, until_ns + 1);
    for (uint32_t i = kept; i < log->count; i++)
        if (log->events[i].kind >= BALANCER_HEALTHY && log->events[i].kind <= BALANCER_DRAINED) {
            log->moving = log->events[i].kind >= BALANCER_ROUTED;
            break;
        }
    log->count = kept;
}

static void forget_older_half(struct balancer_log *log)
{
    struct balancer_log newer = {0};
    uint64_t since_ns = log->events[log->count / 2].at_ns + 1;
    balancer_log_copy(log, since_ns, &newer);
    balancer_log_deinit(log);
    *log = newer;
    log->forgotten_ns = since_ns;
}

void balancer_log_add(struct balancer_log *log, enum balancer_kind kind, uint8_t region,
                      uint64_t at_ns)
{
    if (log->count == BALANCER_EVENTS_MAX)
        forget_older_half(log);
    *array_add(log->events, log->count, log->cap) =
        (struct balancer_event){at_ns, region, (uint8_t)kind};
}
