/* SPDX-License-Identifier: Apache-2.0 */
/* Wait 4: the units of work that a program has named in its headers. */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

struct unit {
    const struct history_op *first, *last; /* NULL: none of its requests counts */
    uint64_t last_start_ns;
    bool waiting;
};

static uint64_t waited_ns(const struct history *history, const struct history_op *op)
{
    return versions_work_of(history, op).waited_ms * UINT64_C(1000000);
}

static void add_request(const struct survey *survey, struct unit *unit, const struct history_op *op)
{
    /* The work may be older than the clock's zero, so the two waits change sides. */
    if (unit->first == NULL || op->intended_ns + waited_ns(survey->history, unit->first) <
                                   unit->first->intended_ns + waited_ns(survey->history, op))
        unit->first = op;
    if (unit->last == NULL || op->return_ns > unit->last->return_ns)
        unit->last = op;
    numbers_raise(&unit->last_start_ns, op->intended_ns);
    unit->waiting |= survey_is_waiting(survey, op);
}

static void note_unit(const struct survey *survey, const struct unit *unit)
{
    if (unit->first == NULL)
        return;
    const struct failover_mark from = survey_start_of(unit->first), to = survey_end_of(unit->last);
    uint64_t ns = to.at_ns - from.at_ns + waited_ns(survey->history, unit->first);
    survey_note(survey, (struct failover_wait){ns, FAILOVER_OF_UNIT, .from = from, .to = to});
    if (unit->waiting)
        survey_note(survey, (struct failover_wait){RTO_UNKNOWN, FAILOVER_OF_UNIT, FAILOVER_WAITING,
                                                   .from = from});
}

void units_measure(const struct survey *survey)
{
    const struct history *history = survey->history;
    if (history->versions == NULL || history->versions->work_count <= 1)
        return;
    const struct history_op *end = history->ops + history->count;
    struct unit *units cleanup(array_free) = xcalloc(history->versions->unit_count, sizeof(*units));
    for (const struct history_op *op = history->ops; op < end; op++) {
        const struct versions_work work = versions_work_of(history, op);
        struct unit alone = {0}; /* a request that tells only how long it has waited */
        if (survey_counts(op) && (work.unit != 0 || work.waited_ms > 0))
            add_request(survey, work.unit != 0 ? &units[work.unit] : &alone, op);
        note_unit(survey, &alone);
    }
    for (uint32_t i = 1; i < history->versions->unit_count; i++)
        note_unit(survey, &units[i]);
    for (const struct history_op *op = history->ops; op < end; op++) {
        uint32_t unit = versions_work_of(history, op).unit;
        if (unit != 0 && op->intended_ns == units[unit].last_start_ns)
            survey_note_unretried(survey, op);
    }
}
