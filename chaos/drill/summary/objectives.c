/* SPDX-License-Identifier: Apache-2.0 */
/* Says in one line each whether a drill has met the RTO and the RPO. An objective is met only if
 * each outage that it applies to has shown that. */

#include "chaos/drill/summary/comparison.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"

static bool applies(enum objective_kind kind, const struct row *row)
{
    return kind == OBJECTIVE_RTO || row->outage->judges_rpo;
}

/* The bound that a report shows first. */
static double size_of(struct range range)
{
    return isfinite(range.most) ? range.most : range.least;
}

struct worst {
    const struct row_objective *run;     /* whose figures are shown; NULL: none has any */
    const struct row_objective *longest; /* the one with the greatest lower bound */
    uint64_t lag_ns, stayed_ns;
    bool open; /* some run has no upper bound */
};

/* A run that has missed the objective comes first, because it may have done so by its count. */
static void keep_worse(struct worst *worst, const struct row_objective *own)
{
    const struct row_objective *kept = worst->run;
    if (!own->time.measured && !own->count.measured)
        return;
    const bool missed = own->result == OBJECTIVE_MISSED;
    if (kept == NULL ||
        (missed != (kept->result == OBJECTIVE_MISSED) ? missed
                                                      : size_of(own->time) > size_of(kept->time)))
        worst->run = own;
    if (worst->longest == NULL || own->time.least > worst->longest->time.least)
        worst->longest = own;
}

/* Returns the gravest result of the row's runs, as the worst run may be so for another reason. */
static enum objective_result read_row(enum objective_kind kind, const struct row *row,
                                      struct objective *objective, struct worst *worst)
{
    enum objective_result result = OBJECTIVE_MET;
    rows_each(run, row_runs(row)) {
        const struct row_objective *own = &run->objectives[kind];
        const enum objective_result found =
            own->result != OBJECTIVE_UNSET && run->began ? own->result : OBJECTIVE_UNKNOWN;
        result = found > result ? found : result;
        objective->threshold = own->threshold != NULL ? own->threshold : objective->threshold;
        if (!run->began || run->exit == OUTCOME_HARNESS)
            continue;
        keep_worse(worst, own);
        numbers_raise(&worst->lag_ns, run->lag_ns);
        worst->open |= isinf(own->time.most);
        if (run->failover_kind == ROW_STAYED && own->result != OBJECTIVE_MET)
            numbers_raise(&worst->stayed_ns, run->stayed_ns);
    }
    return result;
}

static void append_result(const struct objective *objective, uint32_t row_count, struct buf *to)
{
    const uint32_t missed = objective->counts[OBJECTIVE_MISSED];
    const uint32_t unknown = objective->counts[OBJECTIVE_UNKNOWN];
    const bool of_some = objective->outages < row_count;
    const struct phrase all = text_phrase(of_some ? "the %s that it applies to" : "%s",
                                          text_counted(objective->outages, "outage").text);
    if (objective->result == OBJECTIVE_MET)
        buf_printf(to, "met in %s%s", !of_some && row_count > 2 ? "all " : "", all.text);
    else if (objective->outages == 1)
        buf_printf(to, "%s in %s", missed > 0 ? "missed" : "unknown", all.text);
    else if (missed > 0 && unknown > 0)
        buf_printf(to, "missed in %u and unknown in %u of %s", missed, unknown, all.text);
    else
        buf_printf(to, "%s in %u of %s", missed > 0 ? "missed" : "unknown", missed + unknown,
                   all.text);
}

static void append_worst_time(struct worst worst, struct buf *to)
{
    /* Without an upper bound for all runs, only their lower bounds can be compared. */
    const struct row_objective *shown = worst.open ? worst.longest : worst.run;
    if (worst.stayed_ns > 0)
        buf_printf(to, " (worst: no recovery within %s)",
                   facts_text(METRIC_FAILOVER, (double)worst.stayed_ns).text);
    else if (shown != NULL && size_of(shown->time) > 0)
        buf_printf(to, " (worst: %s)", facts_range_text(METRIC_FAILOVER, shown->time).text);
}

/* Names what decides most of a service's RTO. */
static void append_routing(const json_t *settings, struct buf *to)
{
    const char *delay = json_get_text(settings, "runbook_delay");
    if (json_get_text(settings, "routing") != NULL)
        buf_append_text(
            to, json_has_text(settings, "routing", "quick")     ? ", with the quick routing preset"
                : json_has_text(settings, "routing", "route53") ? ", with Route 53's usual settings"
                                                                : ", with your own records");
    if (delay != NULL)
        buf_printf(to, ". It includes the runbook's delay of %s", delay);
}

static void append_worst_loss(struct worst worst, struct buf *to)
{
    const struct phrase lag = facts_text(METRIC_RPO_TIME, (double)worst.lag_ns);
    if (worst.run == NULL || !worst.run->count.measured)
        return;
    buf_printf(to, " (worst: %s write%s", facts_range_text(METRIC_RPO_COUNT, worst.run->count).text,
               worst.run->count.most == 1 ? "" : "s");
    if (worst.run->count.least > 0)
        buf_printf(to, ", the oldest %s old",
                   facts_range_text(METRIC_RPO_TIME, worst.run->time).text);
    if (worst.lag_ns == 0)
        buf_append_u8(to, ')');
    else
        buf_printf(to, "), if replication lags by %s", lag.text);
}

static void add_objective(struct comparison *comparison, enum objective_kind kind)
{
    struct objective objective = {.name = kind == OBJECTIVE_RTO ? "RTO" : "RPO"};
    struct worst worst = {0};
    struct buf label cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    rows_each(row, comparison->rows) {
        if (!applies(kind, row))
            continue;
        const enum objective_result result = read_row(kind, row, &objective, &worst);
        objective.result = result > objective.result ? result : objective.result;
        objective.counts[result]++;
        objective.outages++;
    }
    if (objective.threshold == NULL && worst.run == NULL)
        return;
    buf_append_text(&label, objective.name);
    if (objective.threshold != NULL) {
        buf_printf(&label, " %s", objective.threshold);
        append_result(&objective, comparison->rows.count, &text);
    } else {
        objective = (struct objective){objective.name, .outages = objective.outages};
        buf_append_text(&text, "measured without an objective");
    }
    /* Leave out figures that are within the objective, because they would seem to contradict it. */
    const char *reason = worst.run != NULL ? worst.run->reason : NULL;
    if (reason == NULL && kind == OBJECTIVE_RTO)
        append_worst_time(worst, &text);
    else if (reason == NULL)
        append_worst_loss(worst, &text);
    if (kind == OBJECTIVE_RTO)
        append_routing(comparison->settings, &text);
    buf_append_u8(&text, '.');
    if (objective.threshold == NULL)
        buf_printf(&text, " To set an objective, add --%s.", kind == OBJECTIVE_RTO ? "rto" : "rpo");
    else if (reason != NULL)
        row_append_sentence(reason, &text);
    else if (kind == OBJECTIVE_RPO && worst.open && objective.result == OBJECTIVE_MISSED)
        buf_append_text(&text, " More may be lost than Tidemark could count.");
    objective.label = bytes_copy_text(&comparison->arena, buf_view(&label));
    objective.text = bytes_copy_text(&comparison->arena, buf_view(&text));
    comparison->objectives[comparison->objective_count++] = objective;
}

void comparison_add_objectives(struct comparison *comparison)
{
    for (enum objective_kind kind = 0; kind < OBJECTIVE_COUNT; kind++)
        add_objective(comparison, kind);
}
