/* SPDX-License-Identifier: Apache-2.0 */
/* Measures the RPO that an outage would have had if its Region had never come back. A write is
 * stranded if it is lost, or if no other Region got it while its own was dead. The other Regions'
 * log numbers of that time show which writes these are. A live report has no such measurement,
 * because its own RPO counts the writes that are stranded now. */

#include "chaos/checker/measure/measure.h"
#include "chaos/history/items.h"
#include "conflict/base/alloc.h"

struct downtimes {
    struct downtime *at;
    uint32_t count, cap;
};

static bool lost_store(const struct evidence *evidence, uint8_t region, uint64_t from_ns,
                       uint64_t to_ns)
{
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++) {
        const struct evidence_loss *loss = &evidence->disk_losses[i];
        if (loss->region == region && evidence_loss_is_total(loss) && loss->at_ns > from_ns &&
            loss->at_ns <= to_ns)
            return true;
    }
    return false;
}

/* Appends the Region's downtimes from which it came back with its store, in order. */
static void list_downtimes(struct outcome *outcome, uint8_t region, struct downtimes *to)
{
    const struct evidence *evidence = outcome->evidence;
    struct downtime next = {.region = outcome->scenario->cluster.region[region].id};
    for (uint32_t i = 0; i < evidence->event_count; i++) {
        const struct evidence_event *event = &evidence->events[i];
        if (event->region == region && next.down_ns == 0 && strcmp(event->kind, "down") == 0)
            next.down_ns = event->at_ns;
        if (event->region != region || next.down_ns == 0 || strcmp(event->kind, "up") != 0)
            continue;
        bool lost = lost_store(evidence, region, next.back_ns, event->at_ns);
        next.back_ns = event->at_ns;
        if (!lost)
            *arena_add(&outcome->arena, to->at, to->count, to->cap) = next;
        next.earlier_ns = next.down_ns;
        next.down_ns = 0;
    }
}

/* Counts the write once, with its age at the last downtime that it was stranded in. */
static void count_write(struct outcome *outcome, const struct downtimes *downtimes,
                        const struct versions_entry *write)
{
    struct table_count own = {0};
    for (uint32_t i = 0; i < downtimes->count; i++) {
        const struct downtime *down = &downtimes->at[i];
        if (!delayed_precedes(&outcome->history, down, write))
            continue;
        const struct history_op *op = &outcome->history.ops[write->acked];
        enum delay delay = delayed_find(outcome->versions, down, write);
        if (delay == DELAY_NONE)
            break;
        if (outcome->delays[write - outcome->versions->at] != DELAY_CERTAIN)
            outcome->delays[write - outcome->versions->at] = (uint8_t)delay;
        measure_count_write(&own, delay == DELAY_UNKNOWN || op->maybe_read,
                            numbers_since(op->return_ns, down->down_ns));
    }
    if (own.most == 0)
        return;
    struct table_count *all = &outcome->tables[outcome->history.ops[write->acked].table].delayed;
    measure_count_write(all, own.least == 0, own.oldest_ns);
    numbers_raise(&all->perhaps_oldest_ns, own.perhaps_oldest_ns);
}

void measure_delayed(struct outcome *outcome)
{
    const struct versions *versions = outcome->versions;
    struct downtimes downtimes = {0};
    if (versions == NULL || outcome->evidence->ongoing)
        return;
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        list_downtimes(outcome, i, &downtimes);
    outcome->delays = arena_calloc(&outcome->arena, versions->count, sizeof(*outcome->delays));
    bool *lost cleanup(array_free) = xcalloc(versions->count, sizeof(*lost));
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        lost[versions_find(versions, outcome->history.ops[write->op].key, write->version)] =
            missing_is_rpo(write);
    }
    for (uint32_t i = 1; i < versions->count; i++)
        if (!lost[i] && !versions_is_strong(versions, &versions->items[versions->at[i].item]))
            count_write(outcome, &downtimes, &versions->at[i]);
}

/* Whether a replica stopped serving while its process lived. Nothing records what the others had
 * at that time. */
static bool has_unrecorded_downtime(const struct evidence *evidence)
{
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        const struct evidence_fault *fault = &evidence->faults[i];
        if (!fault->refused &&
            (scenario_verb_has(fault->verb, VERB_PAUSES) || fault->verb == VERB_KMS_DISABLE ||
             fault->verb == VERB_REGION_DISABLE))
            return true;
    }
    return evidence->event_count == EVIDENCE_EVENTS_MAX;
}

struct range measure_of_stranded(const struct outcome *outcome,
                                 const struct scenario_expect *expect)
{
    bool is_age = expect->metric == METRIC_STRANDED_TIME;
    const struct scenario_expect lost = {.metric = is_age ? METRIC_RPO_TIME : METRIC_RPO_COUNT};
    if (outcome->evidence->ongoing || outcome->tables == NULL)
        return range_unknown(RANGE_NOTHING_TO_MEASURE);
    const struct table_figures *only =
        expect->table != NULL ? measure_find_table(outcome, expect->table) : NULL;
    struct range range = only != NULL ? measure_of_table(outcome, expect->table, lost.metric)
                                      : measure_of_rpo(outcome, &lost);
    if (range_is_exact(range))
        range.why = RANGE_DOWNTIME_UNSEEN;
    for (uint32_t i = 0; i < (only != NULL ? 1 : outcome->table_count); i++) {
        const struct range delayed = measure_count_range(
            (only != NULL ? only : &outcome->tables[i])->delayed, expect->metric, range.why);
        range.least = is_age ? fmax(range.least, delayed.least) : range.least + delayed.least;
        range.most = is_age ? fmax(range.most, delayed.most) : range.most + delayed.most;
    }
    if (has_unrecorded_downtime(outcome->evidence))
        range.most = INFINITY;
    return range;
}
