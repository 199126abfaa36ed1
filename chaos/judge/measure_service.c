/* SPDX-License-Identifier: Apache-2.0 */
/* How long clients were without service. A program may stop asking a Region, so such a time may be
 * known only within bounds. A limit is judged if both bounds give the same answer. */

#include <math.h>
#include <stdlib.h>

#include "chaos/check/availability/avoided.h"
#include "chaos/history/items.h"
#include "chaos/judge/measure.h"
#include "conflict/base/array.h"

/* A request up to here is fast, however fast requests were before. */
#define SLO_NS UINT64_C(250000000)

/* ---- Measuring ---- */

bool measure_may_hurt(const struct outcome_fault *fault)
{
    return scenario_verb_target(fault->verb) != TARGET_FAULTS && !fault->refused;
}

bool measure_has_all_requests(const struct outcome *outcome)
{
    return !outcome->tally.has_gap && outcome->tally.unread == 0 &&
           !outcome->tally.keyless_failure && !outcome_has_event(outcome, OUTCOME_AWS_UNSEEN) &&
           !outcome_has_event(outcome, OUTCOME_FAULTS_UNSEEN);
}

bool measure_stops_region(const struct outcome_fault *fault)
{
    return scenario_verb_has(fault->verb, VERB_KILLS | VERB_PAUSES | VERB_REFUSES_CLIENTS) &&
           !fault->refused;
}

static int fault_order(const void *a, const void *b)
{
    const struct rto_fault *x = a, *y = b;
    return numbers_order(x->from_ns, y->from_ns);
}

/* The chosen faults that had begun by until_ns, in that order. The caller frees them. */
static struct rto_fault *list_faults(const struct outcome *outcome,
                                     bool (*chosen)(const struct outcome_fault *),
                                     uint64_t until_ns, uint32_t *ret_count)
{
    struct rto_fault *faults = xcalloc(outcome->fault_count, sizeof(*faults));
    *ret_count = 0;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if (chosen(fault) && fault->from_ns <= until_ns)
            faults[(*ret_count)++] = (struct rto_fault){
                fault->from_ns,
                fault->to_ns == 0 ? UINT64_MAX : fault->to_ns,
                fault->regions,
                .selective = fault->verb == VERB_KMS_DISABLE,
                .scoped = measure_stops_region(fault) && outcome_fault_scope(fault) != NULL,
                .mild = !measure_stops_region(fault)};
    }
    qsort(faults, *ret_count, sizeof(*faults), fault_order);
    return faults;
}

/* For failover_options.keyless. Tables of one name share an entry. The caller frees them. */
static struct rto_fault *list_keyless(const struct versions *versions)
{
    struct rto_fault *all = NULL;
    for (uint32_t i = 1; versions != NULL && i < versions->table_count; i++) {
        const struct final_keyless *loss = &versions->tables[i].final.keyless;
        if (loss->regions == 0)
            continue;
        all = all != NULL ? all : xcalloc(versions->name_count, sizeof(*all));
        rto_fault_join(&all[versions->tables[i].name],
                       (struct rto_fault){loss->from_ns, loss->to_ns, .regions = loss->regions});
    }
    return all;
}

/* The unjudged table that failed last, or else one that lacked its KMS key; or NULL. */
static const char *find_troubled_table(const struct outcome *outcome)
{
    const struct outcome_unjudged *unjudged = &outcome->unjudged;
    for (uint32_t i = unjudged->history.count; i-- > 0;) {
        const struct history_op *op = &unjudged->history.ops[i];
        if (op->table == HISTORY_TABLE_NONE || rto_was_available(op) || history_is_mistake(op))
            continue;
        const char *name = unjudged->history.versions->names[op->table].text;
        if (!scenario_counts_table(outcome->scenario, name))
            return name;
    }
    for (uint32_t i = 0; i < unjudged->table_count; i++)
        if (unjudged->tables[i].final.keyless.regions != 0)
            return unjudged->tables[i].name;
    return NULL;
}

static void widen_by_unjudged(struct outcome *outcome, const struct rto_options *rto,
                              struct failover_options failover)
{
    struct outcome_unjudged *unjudged = &outcome->unjudged;
    if (unjudged->tally.has_gap || unjudged->tally.keyless_failure) {
        unjudged->doubt = unjudged->tally.too_many
                              ? "the tables that are not judged need more `budgets.operations`"
                              : "a failed write to a table that is not judged was too large";
        failover_widen(&outcome->failover, &(struct failover_figures){.slowest_ns = RTO_NEVER});
        for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
            rto_widen(&outcome->rto, &(struct rto_row){.region = i,
                                                       .first_success_ns = RTO_UNKNOWN,
                                                       .rto_ns = RTO_UNKNOWN,
                                                       .unavailable_most_ns = RTO_UNKNOWN});
        return;
    }
    const char *table = find_troubled_table(outcome);
    unjudged->doubt =
        table == NULL
            ? "clients may have waited for a table that is not judged"
            : outcome_text(outcome, "clients may have waited for table %s, which is not judged",
                           table);
    struct rto_fault *keyless cleanup(array_free) = list_keyless(unjudged->history.versions);
    struct rto_table outages cleanup(rto_table_deinit);
    struct failover_figures waits;
    failover.keyless = keyless;
    failover.keyless_count = keyless == NULL ? 0 : unjudged->history.versions->name_count;
    rto_measure(&unjudged->history, rto, &outages);
    failover_measure(&unjudged->history, &failover, &waits);
    for (uint32_t i = 0; i < outages.count; i++)
        rto_widen(&outcome->rto, &outages.rows[i]);
    failover_widen(&outcome->failover, &waits);
}

/* Whether the judged span may have begun in the middle of a wait: a fault is older than the span,
 * and a request was bad before any write was good. */
static bool begins_in_a_wait(const struct outcome *outcome)
{
    uint64_t good_ns = UINT64_MAX, bad_ns = UINT64_MAX;
    bool during_fault = false;
    for (uint32_t i = 0; i < outcome->fault_count && outcome->recent; i++)
        during_fault |= measure_may_hurt(&outcome->faults[i]) &&
                        outcome->faults[i].from_ns <= outcome->began_ns;
    for (uint32_t i = 0; i < outcome->history.count && during_fault; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (history_is_request(op) && !rto_was_available(op))
            numbers_lower(&bad_ns, op->intended_ns);
        else if (failover_is_try(op))
            numbers_lower(&good_ns, op->intended_ns);
    }
    return bad_ns < good_ns;
}

const struct outcome_fault *measure_deciding_stop(const struct outcome *outcome)
{
    const struct outcome_fault *found = NULL;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if (measure_stops_region(fault) &&
            (found == NULL || (fault->from_ns >= found->from_ns) == outcome->ongoing))
            found = fault;
    }
    return found;
}

/* Whether the deciding stop came after the program's last write. */
static bool is_untried(const struct outcome *outcome, const struct failover_options *options)
{
    if (!outcome_is_program(outcome) || options->stop_count == 0)
        return false;
    uint64_t stop_ns = options->stops[outcome->ongoing ? options->stop_count - 1 : 0].from_ns;
    for (uint32_t i = 0; i < outcome->history.count; i++)
        if (failover_is_try(&outcome->history.ops[i]) &&
            outcome->history.ops[i].return_ns >= stop_ns)
            return false;
    return true;
}

/* A copy of the user's service that is dead or paused sends no request that could fail. So the
 * front door cannot time its outages, and the switch does. */
void measure_service(struct outcome *outcome)
{
    if (!measure_has_all_requests(outcome) || outcome_has_service(outcome))
        return;
    uint32_t phases = outcome->phase_count;
    struct rto_options rto = {
        .from_ns = phases == 0 ? outcome->began_ns : outcome->phases[0].from_ns,
        .to_ns = phases == 0 ? outcome->ended_ns : outcome->phases[phases - 1].to_ns,
        .slo_ns = SLO_NS,
        .down_regions = outcome->ongoing ? 0 : outcome->down_regions,
        .clients_stay = !outcome_is_program(outcome)};
    struct failover_options failover = {.retries = outcome_is_program(outcome),
                                        .ongoing = outcome->ongoing};
    struct rto_fault *faults cleanup(array_free) =
        list_faults(outcome, measure_may_hurt, rto.to_ns, &rto.fault_count);
    struct rto_fault *stops cleanup(array_free) =
        list_faults(outcome, measure_stops_region, rto.to_ns, &failover.stop_count);
    rto.faults = failover.faults = faults;
    failover.fault_count = rto.fault_count;
    failover.stops = stops;
    struct rto_fault *keyless cleanup(array_free) = list_keyless(outcome->versions);
    failover.keyless = keyless;
    failover.keyless_count = keyless == NULL ? 0 : outcome->versions->name_count;
    rto_measure(&outcome->history, &rto, &outcome->rto);
    failover_measure(&outcome->history, &failover, &outcome->failover);
    outcome->failover.cut_off = begins_in_a_wait(outcome);
    outcome->failover.untried = is_untried(outcome, &failover);
    if (outcome->unjudged.history.count > 0)
        widen_by_unjudged(outcome, &rto, failover);
}

/* ---- Bounds ---- */

static void widen(struct measure_bounds *bounds, uint64_t least_ns, uint64_t most_ns)
{
    bounds->measured = true;
    numbers_raise(&bounds->least_ns, least_ns);
    numbers_raise(&bounds->most_ns, most_ns);
}

static uint64_t find_avoided(const struct outcome *outcome, const struct history *history,
                             const struct scenario_expect *expect)
{
    struct avoided_options options = {.slack_ns = SLO_NS};
    struct rto_fault *stops cleanup(array_free) =
        list_faults(outcome, measure_stops_region, UINT64_MAX, &options.stop_count);
    struct rto_fault *keyless cleanup(array_free) = list_keyless(history->versions);
    options.stops = stops;
    options.keyless = keyless;
    options.keyless_count = keyless == NULL ? 0 : history->versions->name_count;
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        for (enum rto_class class = 0; class < RTO_CLASS_COUNT; class ++)
            options.counts[i][class] = measure_selects(expect, i, class) &&
                                       (outcome->ongoing || !(outcome->down_regions >> i & 1));
    return avoided_measure(history, &options);
}

void measure_of_outages(const struct outcome *outcome, const struct scenario_expect *expect,
                        struct measure_bounds *bounds)
{
    for (uint32_t i = 0; i < outcome->rto.count; i++) {
        const struct rto_row *row = &outcome->rto.rows[i];
        if (!measure_selects(expect, row->region, row->class))
            continue;
        if (expect->metric == METRIC_RTO)
            widen(bounds, row->rto_least_ns, row->rto_ns);
        else if (expect->metric == METRIC_FIRST_SUCCESS)
            widen(bounds, row->first_success_least_ns, row->first_success_ns);
        else
            widen(bounds, row->unavailable_ns, row->unavailable_most_ns);
    }
    if (bounds->measured && expect->metric != METRIC_UNAVAILABLE && outcome_is_program(outcome)) {
        uint64_t avoided_ns = find_avoided(outcome, &outcome->history, expect);
        if (outcome->unjudged.history.count > 0)
            numbers_raise(&avoided_ns, find_avoided(outcome, &outcome->unjudged.history, expect));
        widen(bounds, 0, numbers_since(bounds->most_ns, avoided_ns) > SLO_NS ? avoided_ns : 0);
    }
}

void measure_of_failover(const struct outcome *outcome, const struct scenario_expect *expect,
                         struct measure_bounds *bounds)
{
    if (outcome_has_service(outcome))
        measure_of_user_outage(outcome, expect, bounds);
    if (outcome->failover.tries == 0)
        return;
    widen(bounds, outcome->failover.surely_ns, outcome->failover.slowest_ns);
    widen(bounds, 0, failover_is_open(&outcome->failover) ? RTO_UNKNOWN : 0);
}

/* If writes failed, but only those of new items, 0 would mislead. An item may also have waited in
 * reads or health checks. */
void measure_of_item_failover(const struct outcome *outcome, const struct scenario_expect *expect,
                              struct measure_bounds *bounds)
{
    (void)expect;
    const struct failover_figures *failover = &outcome->failover;
    const struct failover_items *items = &failover->items;
    bool smooth = failover->tries > 0 && failover->bad_tries == 0 &&
                  (failover->slowest_ns <= RTO_HUNG_NS || failover->cause != FAILOVER_WRITE);
    bool waited_before = items->count == 0 || failover_is_pause(items->max_ns, failover->outage_ns);
    if (items->count > 0 || smooth)
        widen(bounds, items->max_ns, items->max_ns + (waited_before ? failover->outage_ns : 0));
    if (items->never == items->count && items->never > 0 && failover->slowest_ns == RTO_NEVER)
        widen(bounds, RTO_NEVER, RTO_NEVER);
    else if (items->never > 0)
        widen(bounds, items->in_vain_ns, RTO_UNKNOWN);
    if (bounds->measured && failover_is_open(failover))
        widen(bounds, 0, RTO_UNKNOWN);
}

/* When the last fault that was on the Region ended; 0: there was none; or RTO_NEVER. */
static uint64_t returned_ns(const struct outcome *outcome, uint8_t region)
{
    uint64_t at = 0;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if (fault->refused || !(fault->regions >> region & 1))
            continue;
        if (fault->to_ns == 0 && (outcome->ongoing || outcome_fault_is_commanded(fault)) &&
            measure_may_hurt(fault))
            return RTO_NEVER;
        uint64_t end = fault->to_ns != 0 ? fault->to_ns : outcome->healed_ns;
        at = end > at ? end : at;
    }
    return at;
}

/* The same for the faults that stopped all of it. */
static uint64_t restarted_ns(const struct outcome *outcome, uint8_t region)
{
    const struct outcome_fault *end = outcome->faults + outcome->fault_count;
    uint64_t at_ns = 0;
    for (const struct outcome_fault *fault = outcome->faults; fault < end; fault++)
        if (fault->regions >> region & 1 && measure_stops_region(fault) &&
            outcome_fault_scope(fault) == NULL)
            numbers_raise(&at_ns, fault->to_ns);
    return at_ns;
}

/* The last look of a built-in workload counts too: its clients may rest before. */
static bool shows_return(const struct outcome *outcome, const struct scenario_expect *expect,
                         const struct history_op *op)
{
    enum rto_class class = rto_class_of(op);
    return (history_is_request(op) || !outcome_is_program(outcome)) &&
           (class != RTO_READ_WEAK || outcome->scenario->cluster.mode != SCENARIO_STRONG) &&
           measure_selects(expect, op->region, class);
}

static void of_return(const struct outcome *outcome, const struct scenario_expect *expect,
                      uint8_t region, uint64_t from_ns, struct measure_bounds *bounds)
{
    const struct history *history = &outcome->history;
    uint64_t good_ns = RTO_NEVER, failed_ns = 0;
    if (from_ns == 0 || outcome->down_regions >> region & 1)
        return;
    if (from_ns == RTO_NEVER || outcome_has_event(outcome, OUTCOME_FAULT_MET)) {
        widen(bounds, 0, RTO_UNKNOWN);
        return;
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->region == region && op->return_ns >= from_ns && history_is_good(op) &&
            shows_return(outcome, expect, op))
            numbers_lower(&good_ns, op->return_ns);
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->region == region && op->return_ns <= good_ns && !rto_was_available(op) &&
            shows_return(outcome, expect, op))
            numbers_raise(&failed_ns, op->return_ns);
    }
    uint64_t asked_ns = failed_ns > from_ns ? failed_ns : from_ns;
    uint64_t ns = good_ns == RTO_NEVER ? RTO_NEVER : good_ns - from_ns;
    if (!outcome_is_program(outcome) ||
        good_ns <= asked_ns + (failed_ns > 0 ? RTO_WINDOW_NS : SLO_NS))
        widen(bounds, ns, ns);
    else
        widen(bounds, asked_ns - from_ns, ns == RTO_NEVER ? RTO_UNKNOWN : ns);
}

void measure_of_catch_up(const struct outcome *outcome, const struct scenario_expect *expect,
                         struct measure_bounds *bounds)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    if (!measure_has_all_requests(outcome) || outcome_has_service(outcome))
        return;
    for (uint8_t i = 0; i < cluster->region_count; i = scenario_next_data(cluster, i)) {
        if (expect->region != SCENARIO_REGION_ALL && expect->region != i)
            continue;
        of_return(outcome, expect, i, returned_ns(outcome, i), bounds);
        struct measure_bounds stop = {0}; /* a later fault may be harmless */
        if (outcome_is_program(outcome))
            of_return(outcome, expect, i, restarted_ns(outcome, i), &stop);
        if (stop.measured)
            widen(bounds, 0, stop.most_ns);
    }
}

void measure_of_homes(const struct outcome *outcome, const struct scenario_expect *expect,
                      struct measure_bounds *bounds)
{
    const struct outcome_homes *homes = &outcome->homes;
    for (uint32_t i = 0; i < homes->outage_count; i++) {
        const struct takeover_time *time = expect->metric == METRIC_TAKEOVER
                                               ? &homes->times[i].takeover
                                               : &homes->times[i].failback;
        if (time->measured && measure_selects(expect, homes->outages[i].home, RTO_WRITE))
            widen(bounds, time->least_ns, time->most_ns);
    }
}

double measure_time(uint64_t ns)
{
    return ns >= RTO_UNKNOWN ? INFINITY : (double)ns;
}

bool measure_decides(struct measure_bounds bounds, const struct scenario_expect *expect,
                     double *ret)
{
    double least = measure_time(bounds.least_ns), most = measure_time(bounds.most_ns);
    *ret = bounds.most_ns == RTO_UNKNOWN ? least : most;
    return scenario_expect_holds(expect, least) == scenario_expect_holds(expect, most);
}
