/* SPDX-License-Identifier: Apache-2.0 */
/* Which checker can say something of which workload, in which mode, is one table; whatever a
 * checker finds wrong fails a run, expected or not. Service times are measured and judged by
 * expectations alone, since how long is too long only the scenario knows. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/checker/consistency/checkers.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

/* What the search of linear.c does in a second, about. */
#define STEPS_A_SECOND UINT64_C(10000000)

struct judge {
    struct outcome *outcome;
    bool strong;
    uint64_t (*now_ns)(void);
    uint64_t began_ns; /* of the check that is next */
};

/* ---- Checks ---- */

static uint64_t now(const struct judge *judge)
{
    return judge->now_ns == NULL ? 0 : judge->now_ns();
}

static struct verdict *begin(struct judge *judge, enum checker checker)
{
#define NAME(name, text, check) [CHECKER_##name] = text,
    static const char *const names[] = {OUTCOME_CHECKERS(NAME)};
    struct outcome *outcome = judge->outcome;
    check(outcome->check_count < CHECKER_COUNT);
    struct outcome_check *next = &outcome->checks[outcome->check_count++];
    *next = (struct outcome_check){checker, .name = names[checker]};
    judge->began_ns = now(judge);
    return &next->verdict;
}

static void end(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    outcome->checks[outcome->check_count - 1].took_ns = now(judge) - judge->began_ns;
}

/* The verdict is of no use: as if it had never been asked for. */
static void drop(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    verdict_deinit(&outcome->checks[--outcome->check_count].verdict);
}

static void search(const struct outcome *outcome, bool weak_reads, struct verdict *ret)
{
    const struct scenario_budgets *budgets = &outcome->scenario->budgets;
    const struct register_options options = {
        .steps_max = budgets->checker_seconds * STEPS_A_SECOND,
        .memory_max = budgets->checker_bytes,
        .weak_reads = weak_reads,
    };
    check_register(&outcome->history, &options, ret);
}

static void judge_search(struct judge *judge)
{
    search(judge->outcome, false, begin(judge, CHECKER_REGISTER));
    end(judge);
}

/* Absences do not name their writer, so with deletes the chain is blind where the search is not. */
static void judge_chain(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    bool erases = outcome->scenario->workload.mix.erase > 0;
    const struct chain_options options = {.eventual = !judge->strong};
    struct verdict *verdict = begin(judge, CHECKER_CHAIN);
    check_chain(&outcome->history, &options, &outcome->forks, verdict);
    end(judge);
    if (verdict->kind == VERDICT_UNKNOWN && judge->strong && erases)
        drop(judge);
    if (judge->strong && erases)
        judge_search(judge);
}

static void judge_workload(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    const struct history *history = &outcome->history;
    switch (outcome->scenario->workload.kind) {
    case SCENARIO_SWAP_REGISTER:
    case SCENARIO_LWW_CONFLICT:
        judge_chain(judge);
        return;
    case SCENARIO_CAS_REGISTER:
        if (judge->strong)
            judge_search(judge);
        else
            judge_chain(judge);
        return;
    case SCENARIO_COUNTER:
        check_counter(history, &(struct counter_options){.eventual = !judge->strong},
                      begin(judge, CHECKER_COUNTER));
        end(judge);
        return;
    case SCENARIO_APPEND:
        check_append(history, &(struct append_options){.eventual = !judge->strong},
                     begin(judge, CHECKER_APPEND));
        end(judge);
        return;
    case SCENARIO_SET:
        check_set(history,
                  &(struct set_options){.linearizable = judge->strong,
                                        .allow_lost = measure_lost(outcome) != 0},
                  begin(judge, CHECKER_SET));
        end(judge);
        return;
    case SCENARIO_EXEC:
        judge_journal(outcome, begin(judge, CHECKER_JOURNAL));
        end(judge);
        return;
    case SCENARIO_YCSB_A:
    case SCENARIO_YCSB_B:
    case SCENARIO_YCSB_F:
    case SCENARIO_WORKLOAD_COUNT:
        return;
    }
    check_unreachable();
}

static void judge_fates(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    const struct evidence *evidence = outcome->evidence;
    if (evidence->gone_regions == 0 && evidence->table_count == 0 && evidence->tables_unmet == NULL)
        return;
    judge_tables(outcome, begin(judge, CHECKER_TABLES));
    end(judge);
}

static bool has_values(const struct outcome *outcome) /* that are unique and name their writer */
{
    enum scenario_workload_kind kind = outcome->scenario->workload.kind;
    return kind == SCENARIO_SWAP_REGISTER || kind == SCENARIO_CAS_REGISTER ||
           kind == SCENARIO_LWW_CONFLICT;
}

/* Clients and Regions count alike, but for what was durable in the Region that died before it could
 * acknowledge it: of that, clients know that they do not know. */
static void judge_recount(struct judge *judge, const struct rpo_options *options)
{
    const struct outcome *outcome = judge->outcome;
    const struct outcome_check *rpo = measure_check(outcome, CHECKER_RPO);
    uint64_t own = outcome->evidence->region_rpo_count, open = outcome->missing.replaced_by_twins;
    if (own == UINT64_MAX || rpo == NULL || rpo->verdict.kind != VERDICT_OK)
        return;
    uint64_t count = verdict_get(&rpo->verdict, COUNT_RPO_COUNT);
    /* Any Region may have forwarded an unanswered write to the one that was lost. */
    bool forwards = options->death_count > 0 && (history_has_forwards(&outcome->history) ||
                                                 measure_home_writes(outcome, HOME_FORWARDED) > 0);
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        uint8_t writer = forwards ? options->deaths[0].region : op->region;
        open += op->outcome == HISTORY_INFO && rpo_was_lost_since(options, writer, op->invoke_ns);
    }
    struct verdict *verdict = begin(judge, CHECKER_RECOUNT);
    verdict_init(verdict);
    verdict_figure(verdict, "regions_count", own);
    verdict_figure(verdict, "clients_count", count);
    verdict_figure(verdict, "clients_unknown", open);
    /* Values do not show every lost deletion: one absence looks like another. */
    bool blind = !outcome->evidence->has_journal && outcome->scenario->workload.mix.erase > 0;
    if (own < count || own > count + open)
        verdict_worsen(verdict, blind && own > count ? VERDICT_UNKNOWN : VERDICT_WRONG,
                       "the Regions' own logs tell of %" PRIu64
                       " lost writes, the clients of %" PRIu64 " and of %" PRIu64
                       " that they do not know",
                       own, count, open);
    verdict_conclude(verdict, &outcome->history);
    end(judge);
}

/* What went down with a Region is the RPO's, and no lost update besides. */
static void part_forks(struct outcome *outcome)
{
    struct chain_forks *forks = &outcome->forks;
    bool *gone cleanup(array_free) = xcalloc(outcome->history.count + 1, sizeof(*gone));
    uint32_t kept = 0;
    for (uint32_t i = 0; i < outcome->losses.count; i++)
        gone[outcome->losses.at[i].op] = outcome->losses.at[i].class == RPO_UNREPLICATED;
    for (uint32_t i = 0; i < forks->count; i++)
        if (!gone[forks->at[i].loser])
            forks->at[kept++] = forks->at[i];
    forks->count = kept;
}

static void judge_losses(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    const struct evidence *evidence = outcome->evidence;
    enum scenario_workload_kind kind = outcome->scenario->workload.kind;
    if (has_values(outcome) || kind == SCENARIO_SET || kind == SCENARIO_APPEND) {
        struct rpo_options options = measure_deaths(outcome, &outcome->arena);
        options.rows = evidence->ledger;
        options.row_count = evidence->ledger_count;
        options.strong = judge->strong;
        options.all_gone = measure_all_gone(outcome);
        check_lost_by_value(&outcome->history, &options, &outcome->losses,
                            begin(judge, CHECKER_RPO));
        end(judge);
        judge_recount(judge, &options);
        part_forks(outcome);
    }
    if (!judge->strong && has_values(outcome) && !measure_all_gone(outcome)) {
        const struct ledgers_options options = {.rows = evidence->ledger,
                                                .row_count = evidence->ledger_count,
                                                .dead_regions = measure_lost(outcome)};
        check_ledgers(&outcome->history, &options, begin(judge, CHECKER_LEDGERS));
        end(judge);
    }
}

static bool try_check(struct judge *judge, enum checker name,
                      bool (*checker)(struct outcome *outcome, struct verdict *ret))
{
    bool judged = checker(judge->outcome, begin(judge, name));
    if (judged)
        end(judge);
    else
        drop(judge);
    return judged;
}

static void judge_program(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    if (!try_check(judge, CHECKER_RPO, judge_program_losses))
        return;
    if (judge_program_saw_all(outcome)) {
        const struct rpo_options options = measure_deaths(outcome, &outcome->arena);
        judge_recount(judge, &options);
    }
    (void)try_check(judge, CHECKER_CHAIN, judge_program_order);
    (void)try_check(judge, CHECKER_LEDGERS, judge_program_ledger);
    (void)try_check(judge, CHECKER_STALENESS, judge_program_reads);
}

static void judge_copies(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    const struct evidence *evidence = outcome->evidence;
    if (evidence->scan_count < 2)
        return;
    struct converge_table *tables =
        arena_array(&outcome->arena, struct converge_table, evidence->table_count + 1);
    for (uint32_t i = 0; i < evidence->table_count; i++)
        tables[i] = (struct converge_table){
            evidence_table_text(outcome->evidence, &evidence->tables[i], &outcome->arena),
            evidence->tables[i].regions};
    const struct converge_options options = {.tables = tables,
                                             .table_count = evidence->table_count,
                                             .omitted = evidence->omitted,
                                             .scans = evidence->scans,
                                             .scan_count = evidence->scan_count,
                                             .rescans = evidence->rescans,
                                             .rescan_count = evidence->rescan_count};
    /* Only the values of built-in workloads are looked up in the history. */
    check_converge(evidence->has_journal ? &(struct history){0} : &outcome->history, &options,
                   begin(judge, CHECKER_CONVERGE));
    end(judge);
}

static void judge_reads(struct judge *judge)
{
    struct outcome *outcome = judge->outcome;
    const struct staleness_options options = {.strong_fresh = judge->strong};
    if (!has_values(outcome))
        return;
    check_staleness(&outcome->history, &options, &outcome->staleness,
                    begin(judge, CHECKER_STALENESS));
    end(judge);
}

static bool judge_user_check(struct outcome *outcome, struct verdict *ret)
{
    const struct evidence *evidence = outcome->evidence;
    verdict_init(ret);
    if (!evidence->user_check.ended)
        verdict_worsen(ret, VERDICT_UNKNOWN, "your check has no result, because %s",
                       evidence->harness != NULL ? "the run failed" : "the replicas did not agree");
    else if (evidence->user_check.exit_code != 0)
        verdict_worsen(ret, VERDICT_WRONG, "your check failed with exit code %d",
                       evidence->user_check.exit_code);
    else
        buf_append_text(&ret->text, "your check passed");
    return outcome->scenario->user_check != NULL && !evidence->ongoing;
}

/* ---- Measured, and not judged but by expectations ---- */

/* In eventual mode no order is promised, so none is judged; whoever expects one, or none, is told.
 * UNKNOWN: nobody can tell. */
static enum verdict_kind order_of(const struct outcome *outcome)
{
    enum checker checker = measure_order_check(outcome->scenario);
    const struct history *history = &outcome->history;
    struct verdict verdict;
    if (checker == CHECKER_NONE)
        return VERDICT_UNKNOWN;
    if (checker == CHECKER_REGISTER)
        search(outcome, true, &verdict);
    else if (checker == CHECKER_CHAIN)
        check_chain(history, &(struct chain_options){.weak_reads = true}, NULL, &verdict);
    else if (checker == CHECKER_COUNTER)
        check_counter(history, &(struct counter_options){0}, &verdict);
    else if (checker == CHECKER_APPEND)
        check_append(history, &(struct append_options){.weak_reads = true}, &verdict);
    else
        check_set(history, &(struct set_options){.linearizable = true}, &verdict);
    enum verdict_kind kind = verdict.kind;
    verdict_deinit(&verdict);
    return kind;
}

static void measure_weak_order(struct outcome *outcome)
{
    if (outcome->scenario->cluster.mode == SCENARIO_STRONG || outcome_is_program(outcome) ||
        !outcome_has_threshold(outcome, METRIC_LINEARIZABLE))
        return;
    enum verdict_kind order = order_of(outcome);
    if (order != VERDICT_UNKNOWN)
        outcome->weak_order = range_exact(order == VERDICT_OK);
}

void outcome_judge(const struct evidence *evidence, uint64_t (*now_ns)(void), struct outcome *ret)
{
    struct outcome *outcome = ret;
    outcome_init(outcome, evidence);
    struct judge judge = {.outcome = outcome,
                          .strong = outcome->scenario->cluster.mode == SCENARIO_STRONG,
                          .now_ns = now_ns};
    outcome->checks = arena_array(&outcome->arena, struct outcome_check, CHECKER_COUNT);
    (void)try_check(&judge, CHECKER_OWNERS, judge_owners);
    judge_fates(&judge);
    judge_workload(&judge);
    judge_losses(&judge);
    judge_program(&judge);
    judge_copies(&judge);
    judge_reads(&judge);
    (void)try_check(&judge, CHECKER_HOMES, judge_homes);
    (void)try_check(&judge, CHECKER_USER, judge_user_check);
    judge_gaps(outcome);
    accounting_fill(outcome);
    measure_ownership(outcome);
    measure_tables(outcome);
    measure_delayed(outcome);
    measure_service(outcome);
    measure_paused_regions(outcome);
    measure_homes(outcome);
    measure_operations(outcome);
    measure_users(outcome);
    measure_operations_outages(outcome);
    (void)try_check(&judge, CHECKER_OPERATIONS, affected_judge);
    measure_weak_order(outcome);
    blame_find(outcome);
    judge_conclude(outcome);
}
