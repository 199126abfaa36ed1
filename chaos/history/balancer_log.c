/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/balancer_log.h"

#include "chaos/history/history.h"
#include "conflict/base/array.h"

void switch_log_deinit(struct switch_log *log)
{
    free(log->events);
    *log = (struct switch_log){0};
}

uint32_t switch_log_find(const struct switch_log *log, uint64_t at_ns)
{
    uint32_t first = 0;
    for (uint32_t step = SWITCH_EVENTS_MAX; step > 0; step /= 2)
        if (first + step <= log->count && log->events[first + step - 1].at_ns < at_ns)
            first += step;
    return first;
}

void switch_log_copy(const struct switch_log *from, uint64_t since_ns, struct switch_log *to)
{
    const uint32_t first = switch_log_find(from, since_ns);
    uint32_t last[HISTORY_REGIONS_MAX][SWITCH_KIND_COUNT] = {0}; /* before since_ns */
    for (uint32_t i = 0; i < first; i++)
        last[from->events[i].region][from->events[i].kind] = i;
    for (uint32_t i = 0; i < from->count; i++) {
        const struct switch_event *event = &from->events[i];
        bool is_state = event->kind >= SWITCH_HEALTHY && event->kind <= SWITCH_DOWN;
        if (i >= first || (is_state && last[event->region][event->kind] == i))
            *array_add(to->events, to->count, to->cap) = *event;
    }
    to->forgotten_ns = from->forgotten_ns > since_ns ? from->forgotten_ns : 0;
}

/* Users were moving at that time if the routes changed next without a new cause. */
void switch_log_cut(struct switch_log *log, uint64_t until_ns)
{
    const uint32_t kept = switch_log_find(log, until_ns + 1);
    for (uint32_t i = kept; i < log->count; i++)
        if (log->events[i].kind >= SWITCH_HEALTHY && log->events[i].kind <= SWITCH_DRAINED) {
            log->moving = log->events[i].kind >= SWITCH_ROUTED;
            break;
        }
    log->count = kept;
}

static void forget_older_half(struct switch_log *log)
{
    struct switch_log newer = {0};
    uint64_t since_ns = log->events[log->count / 2].at_ns + 1;
    switch_log_copy(log, since_ns, &newer);
    switch_log_deinit(log);
    *log = newer;
    log->forgotten_ns = since_ns;
}

void switch_log_add(struct switch_log *log, enum switch_kind kind, uint8_t region, uint64_t at_ns)
{
    if (log->count == SWITCH_EVENTS_MAX)
        forget_older_half(log);
    *array_add(log->events, log->count, log->cap) =
        (struct switch_event){at_ns, region, (uint8_t)kind};
}
