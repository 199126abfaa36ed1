/* SPDX-License-Identifier: Apache-2.0 */
/* Wait 4: the units of work that a program has named in its headers. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/history/versions.h"
#include "conflict/base/array.h"

struct unit {
    const struct history_op *first, *last; /* NULL: none of its requests counts */
    bool waiting, has_failure, has_bad_write;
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
    unit->has_bad_write |= failover_is_write(op) && !history_is_good(op);
    unit->has_failure |= !rto_was_available(op);
    unit->waiting |= survey_is_waiting(survey, op);
}

/* Whether a fault or a failure can have delayed the unit. Those before --since are not known. */
static bool counts(const struct survey *survey, const struct unit *unit)
{
    return unit->first != NULL &&
           (unit->has_failure || unit->last->return_ns >= survey->calm_until_ns ||
            numbers_since(waited_ns(survey->history, unit->first), unit->first->intended_ns) <
                survey->options->since_ns);
}

static struct failover_wait wait_of(const struct survey *survey, const struct unit *unit)
{
    const struct failover_mark from = survey_start_of(unit->first), to = survey_end_of(unit->last);
    uint64_t ns = to.at_ns - from.at_ns + waited_ns(survey->history, unit->first);
    return (struct failover_wait){ns, FAILOVER_OF_UNIT, .from = from, .to = to};
}

static struct failover_wait open_wait_of(const struct unit *unit)
{
    return (struct failover_wait){RTO_UNKNOWN, FAILOVER_OF_UNIT, FAILOVER_WAITING,
                                  .from = survey_start_of(unit->first)};
}

static void note_unit(const struct survey *survey, const struct unit *unit)
{
    if (!counts(survey, unit))
        return;
    survey_note(survey, wait_of(survey, unit));
    if (unit->waiting)
        survey_note(survey, open_wait_of(unit));
}

/* Any later write of a unit to the same table retries a bad one. So the latest comes first. */
static int by_table(const void *a, const void *b)
{
    const struct item_request *x = a, *y = b;
    return x->item != y->item ? numbers_order(x->item, y->item) : numbers_order(y->at_ns, x->at_ns);
}

static void find_unretried(const struct survey *survey, const struct unit *units)
{
    const struct history *history = survey->history;
    struct item_request *writes cleanup(array_free) = NULL;
    uint32_t count = 0, cap = 0;
    for (const struct history_op *op = history->ops; op < history->ops + history->count; op++) {
        uint64_t unit = versions_work_of(history, op).unit;
        if (units[unit].has_bad_write && failover_is_write(op))
            *array_add(writes, count, cap) =
                (struct item_request){unit << 16 | op->table, op->intended_ns, op};
    }
    if (count > 0)
        qsort(writes, count, sizeof(*writes), by_table);
    for (uint32_t i = 0, latest = 0; i < count; i++) {
        latest = writes[i].item == writes[latest].item ? latest : i;
        if (writes[i].at_ns == writes[latest].at_ns)
            survey_note_unretried(survey, writes[i].op);
    }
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
        if (failover_counts(op) && (work.unit != 0 || work.waited_ms > 0))
            add_request(survey, work.unit != 0 ? &units[work.unit] : &alone, op);
        note_unit(survey, &alone);
    }
    for (uint32_t i = 1; i < history->versions->unit_count; i++)
        note_unit(survey, &units[i]);
    for (const struct history_op *op = history->ops; op < end; op++) {
        const struct unit *unit = &units[versions_work_of(history, op).unit];
        if (!failover_is_write(op) || !counts(survey, unit))
            continue;
        survey_note_for_table(survey, op->table, wait_of(survey, unit));
        if (unit->waiting)
            survey_note_for_table(survey, op->table, open_wait_of(unit));
    }
    find_unretried(survey, units);
}
