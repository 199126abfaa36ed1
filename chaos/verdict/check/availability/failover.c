/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the requests, times each write by itself, and keeps the longest waits that the other parts
 * find. A history without a failure or a fault needs only this one pass. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/history/versions.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

/* ---- Requests by table ---- */

static int by_table(const void *a, const void *b)
{
    const struct item_request *x = a, *y = b;
    return x->item != y->item ? numbers_order(x->item, y->item) : numbers_order(x->at_ns, y->at_ns);
}

struct item_requests survey_sort_by_table(const struct survey *survey,
                                          bool (*wanted)(const struct history_op *op))
{
    struct item_requests all = {0};
    uint32_t cap = 0;
    for (uint32_t i = 0; i < survey->history->count; i++) {
        const struct history_op *op = &survey->history->ops[i];
        if (op->table != HISTORY_TABLE_NONE && wanted(op))
            *array_add(all.at, all.count, cap) =
                (struct item_request){op->table, op->return_ns, op};
    }
    if (all.count > 0)
        qsort(all.at, all.count, sizeof(*all.at), by_table);
    return all;
}

/* Finds the place in `written` of the table's first write to end at this moment or later. */
static uint32_t find_place(const struct survey *survey, uint16_t table, uint64_t at_ns)
{
    const struct item_request sought = {table, at_ns, NULL};
    uint32_t low = 0, high = survey->written.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (by_table(&survey->written.at[middle], &sought) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct history_op *survey_find_last_write(const struct survey *survey, uint16_t table,
                                                uint64_t at_ns)
{
    uint32_t place = find_place(survey, table, at_ns);
    return place > 0 && survey->written.at[place - 1].item == table
               ? survey->written.at[place - 1].op
               : NULL;
}

/* ---- The longest waits ---- */

/* Of two equal waits, one without a doubt is told. Otherwise the earlier one is. */
static void raise_wait(struct failover_wait *longest, const struct failover_wait *wait)
{
    bool sure = wait->doubt == FAILOVER_SURE, was_sure = longest->doubt == FAILOVER_SURE;
    if (longest->kind == 0 || wait->ns > longest->ns ||
        (wait->ns == longest->ns &&
         (sure != was_sure ? sure : wait->from.at_ns < longest->from.at_ns)))
        *longest = *wait;
}

static void raise_bounds(struct failover_bounds *bounds, const struct failover_wait *wait)
{
    raise_wait(&bounds->most, wait);
    if (wait->doubt == FAILOVER_SURE)
        raise_wait(&bounds->least, wait);
}

static struct failover_table *table_of(const struct survey *survey, uint16_t number)
{
    return number != 0 && number < survey->options->table_count ? &survey->options->tables[number]
                                                                : NULL;
}

static bool is_of_unreachable_table(const struct failover_wait *wait)
{
    return wait->doubt == FAILOVER_PERHAPS_CONNECTING || wait->doubt == FAILOVER_TABLE_SHARED;
}

/* Gives a wait to the table of its first request. A program that waits in a health check has such a
 * request for no written table, and that wait must not vanish from the tables' figures. */
static void give_to_table(const struct survey *survey, const struct failover_wait *wait)
{
    struct failover_table *table =
        table_of(survey, wait->from.op != NULL ? wait->from.op->table : wait->from.stop.table);
    if (table != NULL &&
        (table->written || wait->kind == FAILOVER_OF_REQUEST || is_of_unreachable_table(wait)))
        raise_bounds(&table->time, wait);
    else
        raise_wait(survey->of_no_table, wait);
}

/* Keeps a wait with its table's next write, for share_by_transactions. */
static void keep_for_transactions(const struct survey *survey, const struct failover_wait *wait)
{
    const struct history_op *first = wait->from.op;
    if (survey->waits_before == NULL || first == NULL || rto_was_available(first) ||
        wait->ns >= RTO_UNKNOWN)
        return;
    uint32_t place = find_place(survey, first->table, wait->to.at_ns);
    if (place == survey->written.count || survey->written.at[place].item != first->table)
        return;
    if (survey->waits_before[place] == NULL)
        survey->waits_before[place] = xcalloc(1, sizeof(*wait));
    raise_wait(survey->waits_before[place], wait);
}

/* A Region serves again a little before the end of its stop is recorded. */
static bool is_ended_by_repair(const struct survey *survey, const struct failover_wait *wait)
{
    const struct history_op *first = wait->from.op, *last = wait->to.op;
    if (first == NULL || last == NULL || first->region != last->region ||
        rto_was_available(first) || !history_is_good(last))
        return false;
    const struct stop *stop = stops_find(&survey->stops, first);
    return stop != NULL && !failover_is_pause(last->return_ns, stop->to_ns);
}

static void complete(const struct survey *survey, struct failover_wait *wait)
{
    wait->history = survey->history;
    wait->ended_by_repair = is_ended_by_repair(survey, wait);
    if (wait->ns == 0)
        wait->ns = numbers_since(wait->from.at_ns, wait->to.at_ns);
    if (survey->options->cut_ns != 0 && wait->ns < RTO_UNKNOWN)
        wait->ns = numbers_since(numbers_since(survey->options->cut_ns, wait->to.at_ns), wait->ns);
}

void survey_note_for_table(const struct survey *survey, uint16_t table, struct failover_wait wait)
{
    struct failover_table *figures = table_of(survey, table);
    complete(survey, &wait);
    if (figures != NULL)
        raise_bounds(&figures->time, &wait);
}

void survey_note(const struct survey *survey, struct failover_wait wait)
{
    complete(survey, &wait);
    give_to_table(survey, &wait);
    keep_for_transactions(survey, &wait);
    if ((wait.doubt == FAILOVER_PERHAPS_HELD || is_of_unreachable_table(&wait)) &&
        survey->options->has_unjudged)
        return;
    raise_bounds(&survey->figures->time, &wait);
    if (wait.kind == FAILOVER_OF_TABLE || wait.kind == FAILOVER_OF_PROGRAM)
        raise_bounds(&survey->figures->standstill, &wait);
}

void survey_note_unretried(const struct survey *survey, const struct history_op *op)
{
    if (!failover_is_write(op) || history_is_good(op) || survey_is_waiting(survey, op))
        return;
    survey->unretried[op - survey->history->ops] = true;
    survey->figures->unretried++;
}

static void time_write(const struct survey *survey, const struct history_op *op)
{
    struct failover_figures *figures = survey->figures;
    struct failover_table *table = table_of(survey, op->table);
    if (table != NULL)
        table->written = true;
    figures->writes++;
    figures->bad_writes += !history_is_good(op);
    if (op->return_ns - op->intended_ns >=
        (table != NULL ? &table->time : &figures->time)->least.ns)
        survey_note(survey, (struct failover_wait){.kind = FAILOVER_OF_REQUEST,
                                                   .from = survey_start_of(op),
                                                   .to = survey_end_of(op)});
    if (survey_is_waiting(survey, op))
        survey_note(survey, (struct failover_wait){RTO_UNKNOWN, FAILOVER_OF_REQUEST,
                                                   FAILOVER_WAITING, .from = survey_start_of(op)});
    if (!survey->options->program)
        survey_note_unretried(survey, op);
}

/* Marks the tables that a fault has put to the test. If some fault stopped a Region, a write must
 * begin during such a stop. Otherwise any write after the first fault will do. */
static void mark_tried(const struct survey *survey)
{
    const struct failover_options *options = survey->options;
    uint64_t *from_ns cleanup(array_free) = xcalloc(options->fault_count + 1, sizeof(*from_ns));
    uint64_t *last_end_ns cleanup(array_free) =
        xcalloc(options->fault_count + 1, sizeof(*last_end_ns));
    uint32_t stops = 0;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        if (!options->faults[i].stops)
            continue;
        from_ns[stops++] = options->faults[i].from_ns;
        last_end_ns[stops] = last_end_ns[stops - 1];
        numbers_raise(&last_end_ns[stops], options->faults[i].to_ns);
    }
    for (uint32_t i = 0; i < survey->history->count; i++) {
        const struct history_op *op = &survey->history->ops[i];
        struct failover_table *table = table_of(survey, op->table);
        if (table == NULL || table->tried || !failover_counts(op))
            continue;
        bool under_fault =
            stops > 0
                ? last_end_ns[numbers_below(from_ns, stops, op->intended_ns)] > op->intended_ns
                : options->fault_count == 0 || op->return_ns > options->faults[0].from_ns;
        table->tried = !rto_was_available(op) || (failover_is_write(op) && under_fault);
    }
}

/* Leaves a wait open if a write after until_ns may belong to it: as the retry of a write that had
 * none by then, or as a part of its unit of work. */
static void note_later_writes(const struct survey *survey)
{
    const struct history *history = survey->history;
    bool *items cleanup(array_free) = xcalloc(history->versions->item_count, sizeof(*items));
    bool *units cleanup(array_free) = xcalloc(history->versions->unit_count, sizeof(*units));
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->intended_ns > survey->options->until_ns && op->key != HISTORY_KEY_NONE)
            items[versions_named_item(history, op)] = units[versions_work_of(history, op).unit] =
                true;
    }
    units[0] = false;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        bool retried = survey->unretried[i] && op->key != HISTORY_KEY_NONE &&
                       items[versions_named_item(history, op)];
        if (!retried && !(failover_counts(op) && units[versions_work_of(history, op).unit]))
            continue;
        survey->figures->perhaps_retried += survey->unretried[i];
        survey_note(survey,
                    (struct failover_wait){RTO_UNKNOWN, FAILOVER_OF_REQUEST, FAILOVER_ENDS_LATER,
                                           .from = survey_start_of(op)});
    }
}

/* Raises the upper bound of each table that this write's request also writes. */
static void give_to_partners(const struct survey *survey, const struct history_op *write,
                             struct failover_wait wait)
{
    const struct history *history = survey->history;
    const struct history_op *op = write;
    wait.doubt = FAILOVER_OF_PARTNER;
    while (op > history->ops && history_share_request(op - 1, write))
        op--;
    for (; op < history->ops + history->count && history_share_request(op, write); op++) {
        struct failover_table *table = table_of(survey, op->table);
        if (table != NULL && failover_is_write(op) && wait.ns > table->time.most.ns)
            table->time.most = wait;
    }
}

static void share_by_transactions(const struct survey *survey)
{
    struct failover_wait longest = {0};
    for (uint32_t i = 0; i < survey->written.count; i++) {
        const struct history_op *op = survey->written.at[i].op;
        if (i > 0 && survey->written.at[i - 1].item != op->table)
            longest = (struct failover_wait){0};
        if (survey->waits_before[i] != NULL)
            raise_wait(&longest, survey->waits_before[i]);
        if (longest.ns > 0 && op->transactional && versions_work_of(survey->history, op).unit == 0)
            give_to_partners(survey, op, longest);
    }
}

static void conclude_tables(const struct survey *survey)
{
    struct failover_wait shared = *survey->of_no_table;
    numbers_lower(&shared.ns, RTO_UNKNOWN);
    shared.doubt = FAILOVER_OF_NO_TABLE;
    for (uint32_t i = 0; i < survey->options->table_count; i++)
        if (shared.ns > survey->options->tables[i].time.most.ns)
            survey->options->tables[i].time.most = shared;
    share_by_transactions(survey);
    mark_tried(survey);
}

/* Runs the parts that follow the first pass. */
static void measure_waits(struct survey *survey)
{
    const struct failover_options *options = survey->options;
    bool failed = survey->figures->failures > 0;
    if (failed && options->program) {
        survey->written = survey_sort_by_table(survey, survey_is_acknowledged);
        survey->waits_before = xcalloc(survey->written.count, sizeof(struct failover_wait *));
    }
    units_measure(survey);
    if (failed)
        retries_measure(survey);
    if (failed || (options->program && options->fault_count > 0))
        standstills_measure(survey);
    if (options->program && options->incidents != NULL)
        connects_measure(survey);
    if (options->until_ns != 0)
        note_later_writes(survey);
    if (options->tables != NULL)
        conclude_tables(survey);
    for (uint32_t i = 0; i < survey->written.count; i++)
        free(survey->waits_before[i]);
    free(survey->waits_before);
    free(survey->written.at);
}

void failover_measure(const struct history *history, const struct failover_options *options,
                      struct failover_figures *ret)
{
    bool *unretried cleanup(array_free) = xcalloc(history->count, sizeof(*unretried));
    uint32_t *served cleanup(array_free) = xcalloc(history->count, sizeof(*served));
    struct survey survey = {history,
                            options,
                            ret,
                            unretried,
                            .of_no_table = &(struct failover_wait){0},
                            .stops = stops_index(options),
                            .served = served};
    uint64_t first_bad_ns = UINT64_MAX, last_bad_ns = 0;
    *ret = (struct failover_figures){0};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->table != HISTORY_TABLE_NONE && op->table >= survey.table_count)
            survey.table_count = op->table + 1U;
        if (!failover_counts(op))
            continue;
        ret->failures += !rto_was_available(op);
        ret->waiting += survey_is_waiting(&survey, op);
        if (!history_is_good(op)) {
            numbers_lower(&first_bad_ns, op->intended_ns);
            numbers_raise(&last_bad_ns, op->return_ns);
        }
        if (failover_is_write(op))
            time_write(&survey, op);
    }
    if (options->cut_ns != 0)
        numbers_lower(&last_bad_ns, options->cut_ns);
    ret->error_span_ns = numbers_since(first_bad_ns, last_bad_ns);
    survey.calm_until_ns = first_bad_ns;
    if (options->fault_count > 0)
        numbers_lower(&survey.calm_until_ns, options->faults[0].from_ns);
    if (ret->writes > 0 || (options->program && ret->failures > 0))
        measure_waits(&survey);
    if (ret->time.least.kind == 0)
        ret->time = (struct failover_bounds){0};
    if (options->on_outage != NULL && survey.stops.count > 0)
        outages_measure(&survey);
    free(survey.stops.at);
    check(ret->time.least.ns <= ret->time.most.ns && ret->bad_writes <= ret->writes);
}
