/* SPDX-License-Identifier: Apache-2.0 */
/* Measures the losses and the failover time of one table of a program. It sorts the same missing
 * writes and waits from which the figures of the whole run come, so the two always agree. */

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/judge/measure.h"

void measure_tables(struct outcome *outcome)
{
    if (outcome->versions == NULL)
        return;
    outcome->table_count = outcome->versions->name_count;
    outcome->tables = arena_array(&outcome->arena, struct table_figures, outcome->table_count);
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->table < outcome->table_count && failover_is_write(op))
            outcome->tables[op->table].written |= op->outcome == HISTORY_OK;
    }
    for (uint32_t i = 0; i < outcome->accounting.count; i++)
        outcome->tables[i].written |=
            outcome->accounting.tables[i].writes >
            outcome->accounting.tables[i].counts[ACCOUNTING_NOT_ACKNOWLEDGED];
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        struct table_figures *table = &outcome->tables[outcome->history.ops[write->op].table];
        struct table_count *count = missing_is_rpo(write) ? &table->lost : &table->overwritten;
        count->least += !write->doubtful;
        count->most++;
        if (missing_is_rpo(write) && !write->doubtful)
            numbers_raise(&table->oldest_lost_ns, write->age_ns);
    }
    for (uint32_t i = 0; i < outcome->recalled_count; i++) {
        const struct proven_loss *loss = &outcome->recalled[i];
        struct table_figures *table =
            &outcome->tables[versions_find_name(outcome->versions, bytes_text(loss->table))];
        table->lost.least++;
        table->lost.most++;
        numbers_raise(&table->oldest_lost_ns, loss->age_ns);
    }
}

const struct table_figures *measure_find_table(const struct outcome *outcome, const char *name)
{
    static const struct table_figures unused;
    uint16_t number =
        outcome->tables == NULL ? 0 : versions_find_name(outcome->versions, bytes_text(name));
    return number == 0 ? &unused : &outcome->tables[number];
}

static struct range failover_of(const struct failover_table *waits)
{
    struct range range = range_unknown(RANGE_WAITS);
    if (waits->time.least.kind == 0)
        return range_unknown(RANGE_TABLE_UNWRITTEN);
    if (!waits->tried)
        return range_unknown(RANGE_TABLE_UNTRIED);
    range_add_time(&range, waits->time.least.ns, waits->time.most.ns);
    return range;
}

struct range measure_of_table(const struct outcome *outcome, const char *name,
                              enum scenario_metric metric)
{
    const struct table_figures *table = measure_find_table(outcome, name);
    enum range_reason why =
        outcome->missing.maybe_read > 0 ? RANGE_MAYBE_READ : RANGE_WRITES_IN_DOUBT;
    const struct range lost = range_between(table->lost.least, table->lost.most, why),
                       overwritten =
                           range_between(table->overwritten.least, table->overwritten.most, why);
    double age_ns = (double)table->oldest_lost_ns;
    if (metric == METRIC_FAILOVER)
        return failover_of(&table->waits);
    if (!table->written)
        return range_unknown(RANGE_TABLE_UNWRITTEN);
    if (measure_figure(outcome, CHECKER_RPO, COUNT_RPO_COUNT) == UINT64_MAX ||
        outcome->versions->named_twice > 0)
        return range_unknown(RANGE_LOSSES_UNCOUNTED);
    if (metric == METRIC_RPO_TIME) /* any doubtful write may be the oldest */
        return range_between(age_ns, range_is_exact(lost) ? age_ns : INFINITY, why);
    return metric == METRIC_RPO_COUNT      ? lost
           : metric == METRIC_LOST_UPDATES ? overwritten
                                           : range_sum(lost, overwritten);
}
