/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/history/incident.h"

#include <stdlib.h>
#include <string.h>

#include "conflict/base/array.h"

void incidents_deinit(struct incidents *list)
{
    free(list->at);
    *list = (struct incidents){0};
}

static void merge(struct incidents *list, struct incident *first, struct incident *second)
{
    first->to_ns = second->to_ns;
    if (first->kind == INCIDENT_CLOCK_STEP)
        first->amount_ns += second->amount_ns;
    else if (second->amount_ns > first->amount_ns)
        first->amount_ns = second->amount_ns;
    list->count--;
    memmove(second, second + 1, (size_t)(list->at + list->count - second) * sizeof(*second));
}

void incidents_add(struct incidents *list, struct incident incident)
{
    struct incident *oldest[2] = {0};
    uint32_t alike = 0;
    incidents_each(each, list)
        if (each->kind == incident.kind && each->regions == incident.regions && alike++ < 2)
            oldest[alike - 1] = each;
    if (alike == INCIDENTS_ALIKE_MAX)
        merge(list, oldest[0], oldest[1]);
    *array_add(list->at, list->count, list->cap) = incident;
}

struct incident *incidents_find(const struct incidents *list, enum incident_kind kind,
                                uint64_t regions, uint64_t until_ns)
{
    for (uint32_t i = list->count; i-- > 0;)
        if (list->at[i].kind == kind && list->at[i].regions == regions &&
            list->at[i].from_ns <= until_ns)
            return &list->at[i];
    return NULL;
}

int64_t incidents_sum_steps_ns(const struct incidents *list, uint64_t from_ns, uint64_t to_ns)
{
    uint64_t sum_ns = 0; /* wraps around, as a saved run may hold any numbers */
    incidents_each(step, list)
        if (step->kind == INCIDENT_CLOCK_STEP && step->to_ns > from_ns && step->to_ns <= to_ns)
            sum_ns += (uint64_t)step->amount_ns;
    return (int64_t)sum_ns;
}

int64_t incidents_elapsed_ns(const struct incidents *list, uint64_t zero_ns, int64_t wall_ns)
{
    int64_t earliest_ns = 0; /* of the time between two steps */
    incidents_each(step, list) {
        if (step->kind != INCIDENT_CLOCK_STEP || step->to_ns <= zero_ns)
            continue;
        if (wall_ns >= earliest_ns && wall_ns <= (int64_t)(step->to_ns - zero_ns))
            break;
        wall_ns -= step->amount_ns;
        earliest_ns = (int64_t)(step->from_ns - zero_ns);
    }
    return wall_ns;
}
