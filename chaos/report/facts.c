/* SPDX-License-Identifier: Apache-2.0 */
/* Words for what an outcome holds. */

#include "chaos/report/facts.h"

#include <inttypes.h>
#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "chaos/report/lost.h"
#include "conflict/base/check.h"
#include "conflict/version_text.h"

const char *facts_exit(enum outcome_exit exit)
{
    switch (exit) {
    case OUTCOME_PASS:
        return "pass";
    case OUTCOME_WRONG:
        return "wrong";
    case OUTCOME_HARNESS:
        return "harness";
    case OUTCOME_UNKNOWN:
        return "unknown";
    case OUTCOME_SLOW:
        return "slow";
    }
    unreachable();
}

const char *facts_region(const struct outcome *outcome, uint8_t region)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    return region < cluster->region_count ? cluster->region[region].name : "";
}

void facts_regions(const struct outcome *outcome, uint64_t regions, struct buf *to)
{
    uint32_t count = (uint32_t)__builtin_popcountll(regions);
    for (uint32_t i = 0; i < count; i++, regions &= regions - 1)
        buf_printf(to, "%s%s", text_separator(i, count),
                   facts_region(outcome, (uint8_t)__builtin_ctzll(regions)));
}

uint64_t facts_wall_ms(const struct outcome *outcome, uint64_t at_ns)
{
    return outcome->began_wall_ms + (uint64_t)((int64_t)(at_ns - outcome->began_ns) / 1000000);
}

static bool least_of(const struct outcome *outcome, const struct scenario_expect *ask, double *ret)
{
    enum scenario_metric metric = (enum scenario_metric)ask->metric;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (found->known && found->expect->metric == metric &&
            found->expect->region == ask->region && found->expect->class == SCENARIO_CLASS_ANY) {
            *ret = found->actual;
            return true;
        }
    }
    /* In eventual mode the order of a built-in workload is judged only for an expectation. */
    if (metric == METRIC_LINEARIZABLE && outcome->scenario->cluster.mode != SCENARIO_STRONG &&
        !facts_is_program(outcome))
        return false;
    /* The journal does not hold the values that a program wrote. */
    if (metric == METRIC_PHANTOMS && facts_is_program(outcome))
        return false;
    /* Nobody has waited for the Regions to become equal. */
    if (metric == METRIC_CONVERGE && (outcome->ongoing || outcome->harness != NULL))
        return false;
    return scenario_never_measured(outcome->scenario, metric) == NULL &&
           measure_expect(outcome, ask, ret);
}

struct facts_range facts_times(uint64_t least_ns, uint64_t most_ns)
{
    return (struct facts_range){measure_time(least_ns),
                                most_ns == RTO_UNKNOWN ? NAN : measure_time(most_ns)};
}

struct facts_range facts_figure(const struct outcome *outcome, enum scenario_metric metric,
                                uint8_t region)
{
    const struct scenario_expect ask = {.metric = (uint8_t)metric, .region = region};
    struct measure_bounds bounds = measure_bounds(outcome, &ask);
    double least, doubt = measure_doubt(outcome, metric);
    if (bounds.measured)
        return facts_times(bounds.least_ns, bounds.most_ns);
    if (!least_of(outcome, &ask, &least))
        return (struct facts_range){NAN, NAN};
    return (struct facts_range){least, isinf(doubt) ? NAN : least + doubt};
}

void facts_range_print(enum scenario_metric metric, struct facts_range range, struct buf *to)
{
    bool exact = range.least == range.most, bounded = isfinite(range.most);
    if (!exact && !bounded && !(range.least > 0)) {
        buf_append_text(to, "unknown");
        return;
    }
    buf_append_text(to, exact ? "" : bounded ? "between " : "at least ");
    measure_print(metric, range.least, to);
    if (!exact && bounded) {
        buf_append_text(to, " and ");
        measure_print(metric, range.most, to);
    }
}

bool facts_is_program(const struct outcome *outcome)
{
    return outcome->scenario->workload.kind == SCENARIO_EXEC;
}

const struct outcome_fault *facts_dud(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if ((fault->refused || !fault->effective) && !judge_excuses(outcome, fault))
            return fault;
    }
    return NULL;
}

bool facts_any_check(const struct outcome *outcome, enum verdict_kind kind)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        if (outcome->checks[i].verdict.kind == kind)
            return true;
    return false;
}

bool facts_any_limit_failed(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        if (!outcome->expects[i].holds)
            return true;
    return false;
}

void facts_command(const struct outcome *outcome, struct buf *to)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
    const char *file =
        *outcome->scenario_file != 0 ? outcome->scenario_file : outcome->scenario->name;
    buf_append_text(to, "tidemark chaos run ");
    if (file[strspn(file, plain)] == 0 && *file != '-') {
        buf_append_text(to, file);
    } else { /* for a shell */
        buf_append_text(to, *file == '-' ? "'./" : "'");
        for (; *file != 0; file++)
            if (*file == '\'')
                buf_append_text(to, "'\\''");
            else
                buf_append_u8(to, (uint8_t)*file);
        buf_append_u8(to, '\'');
    }
    buf_printf(to, " --seed %" PRIu64, outcome->seed);
}

static void put_version(const struct versions *versions, const char *before, uint64_t number,
                        struct buf *to)
{
    char text[VERSION_TEXT_MAX];
    if (number == 0)
        return;
    buf_append_text(to, before);
    buf_append(to, text, version_print(versions->at[number].version, text));
}

static void put_named_operation(const struct outcome *outcome, const struct history_op *op,
                                struct buf *to)
{
    const struct versions *versions = outcome->versions;
    if (op->key != HISTORY_KEY_NONE) {
        lost_key(outcome, op->key, versions->items[op->key].key, to);
        buf_append_text(to, " in ");
        text_line(bytes_text(versions->names[op->table].text), SIZE_MAX, to);
        buf_append_text(to, ": ");
    }
    buf_printf(to, "%s %s", facts_region(outcome, op->region),
               history_kind_text((enum history_kind)op->kind));
    put_version(versions, " ", op->written, to);
    put_version(versions, ", found ", op->value, to);
    buf_append_text(to, op->saw == HISTORY_SAW_ABSENT ? ", found no item" : "");
    if (op->outcome != HISTORY_OK)
        buf_printf(to, " (%s: %s)", op->outcome == HISTORY_INFO ? "outcome unknown" : "not done",
                   history_reason_text((enum history_reason)op->reason));
    buf_append_text(to, ", ");
    text_moment(op->invoke_ns, outcome->began_ns, to);
    buf_append_text(to, " to ");
    text_moment(op->return_ns, outcome->began_ns, to);
}

void facts_operation(const struct outcome *outcome, uint32_t op, struct buf *to)
{
    if (outcome->versions != NULL) {
        put_named_operation(outcome, &outcome->history.ops[op], to);
        return;
    }
    const char *names[HISTORY_REGIONS_MAX];
    for (uint32_t i = 0; i < HISTORY_REGIONS_MAX; i++)
        names[i] = facts_region(outcome, (uint8_t)i);
    history_print(&outcome->history, op, names, outcome->began_ns, to);
}

const char *facts_loss(enum rpo_class class)
{
    switch (class) {
    case RPO_UNREPLICATED:
        return "unreplicated";
    case RPO_LWW:
        return "lww";
    case RPO_OTHER:
        return "other";
    }
    unreachable();
}

const char *const facts_disk_losses[] = {
    [OUTCOME_LOSS_WIPED] = "wiped",     [OUTCOME_LOSS_DISCARDED] = "discarded",
    [OUTCOME_LOSS_DAMAGED] = "damaged", [OUTCOME_LOSS_UNSYNCED] = "unsynced",
    [OUTCOME_LOSS_DOWN] = "down",       [OUTCOME_LOSS_FORGOTTEN] = "forgotten",
    [OUTCOME_LOSS_REWOUND] = "rewound", [OUTCOME_LOSS_WHY_COUNT] = NULL,
};

struct bytes facts_verdict(const struct outcome_check *check)
{
    return buf_view(&check->verdict.text);
}
