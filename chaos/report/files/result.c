/* SPDX-License-Identifier: Apache-2.0 */
/* Writes result.json, all figures of a run for machines. Each kind of object is a table of
 * MEMBER(key, type, value, description), from which both the object and its schema are made.
 * result.h lists the types.
 *
 * Times are whole ns, moments are since the run began, and null is "never" or "nothing to measure".
 * Lists that grow with the run are cut, and their counts are not. The console reads only the
 * beginning of the file, so the members keep their order. */

#include "chaos/report/files/result.h"

#include <jansson.h>
#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/measures.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { RESULT_VERSION = 1, LIST_MAX = 1000 };
#define NONE UINT64_MAX /* a number that is written as null */

/* ---- From a table to an object and to its shape ---- */

struct pair {
    const char *key;
    json_t *value;
};

static json_t *object_of(const struct pair *pairs)
{
    json_t *object = json_object();
    for (; pairs->key != NULL; pairs++)
        check(json_object_set_new(object, pairs->key, pairs->value) == 0);
    return object;
}

/* Beyond 2^53 it is a text, as in the other files. */
static json_t *number(uint64_t value)
{
    if (value == NONE)
        return json_null();
    if (value <= UINT64_C(1) << 53)
        return json_integer((json_int_t)value);
    char digits[DECIMAL_LEN_MAX];
    return json_stringn(digits, decimal_encode(digits, value));
}

static json_t *truth(bool value)
{
    return json_boolean(value);
}

static json_t *itself(json_t *json)
{
    return json;
}

/* A value's type in C chooses its form in JSON. A comparison is an int, so it needs truth(). */
/* clang-format off */
#define JSON_OF(value)                                                                             \
    _Generic((value), json_t *: itself, const char *: text_json_new, char *: text_json_new,        \
             bool: truth, default: number)(value)
/* clang-format on */
#define PAIR(name, kind, value, ...) {name, JSON_OF(value)},
#define OBJECT(TABLE) object_of((struct pair[]){TABLE(PAIR){NULL, NULL}})
#define DESCRIBE(name, kind, value, ...) {.key = name, .type = kind, .help = __VA_ARGS__},
#define SHAPE(name, TABLE) static const struct result_member name[] = {TABLE(DESCRIBE){.key = NULL}}

/* ---- Values ---- */

static json_t *list_of(const struct outcome *outcome, uint32_t count,
                       json_t *(*element_of)(const struct outcome *, uint32_t index))
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(list, element_of(outcome, i));
    return list;
}

static uint32_t listed(uint32_t count)
{
    return count < LIST_MAX ? count : LIST_MAX;
}

static json_t *moment(const struct outcome *outcome, uint64_t at_ns, uint64_t none)
{
    return at_ns == none ? json_null()
                         : json_integer((json_int_t)(at_ns - outcome->evidence->began_ns));
}

static json_t *text_of(struct bytes text)
{
    struct buf clean cleanup(buf_deinit) = {0};
    text_clean(text, &clean);
    return json_string(buf_text(&clean));
}

static const char *region(const struct outcome *outcome, uint8_t region_index)
{
    const char *name = facts_region(outcome, region_index);
    return *name == 0 ? NULL : name;
}

/* The figure that the verdict's sentence gives, if it is known. */
static uint64_t known(const struct outcome *outcome, enum scenario_metric metric)
{
    const struct range range = measure(outcome, metric);
    return range_is_exact(range) ? (uint64_t)range.least : NONE;
}

/* ---- What was done ---- */

#define RUN(MEMBER)                                                                                \
    MEMBER("scenario", "text", outcome->scenario->name, "Its name")                                \
    MEMBER("file", "text", outcome->evidence->scenario_file, "Where it was read from")             \
    MEMBER("tidemark", "text", outcome->evidence->version, "The version that ran it")              \
    MEMBER("seed", "count", outcome->evidence->seed, "Of everything that was drawn")               \
    MEMBER("started", "text", text_date(outcome->evidence->began_wall_ms).text, "In UTC")          \
    MEMBER("duration_ns", "count", outcome->evidence->ended_ns - outcome->evidence->began_ns,      \
           "From the first phase to the end")                                                      \
    MEMBER(                                                                                        \
        "asked_per_s", "count?", paced ? outcome->evidence->asked_per_s : NONE,                    \
        "Operations a second that the workload asked for while no fault held; null: not measured") \
    MEMBER("begun_per_s", "count?", paced ? outcome->evidence->begun_per_s : NONE,                 \
           "Those of them that were begun")                                                        \
    MEMBER("stopped", "text?", outcome->evidence->stopped, "Why it ended early")                   \
    MEMBER("harness", "text?", outcome->evidence->harness, "What went wrong with the run itself")  \
    MEMBER("reproduce", "text", buf_text(&command), "The command that does it again")
SHAPE(run_members, RUN);

static json_t *run_of(const struct outcome *outcome)
{
    struct buf command cleanup(buf_deinit) = {0};
    bool paced = outcome->evidence->asked_per_s != 0;
    facts_command(outcome, &command);
    return OBJECT(RUN);
}

#define REGION(MEMBER)                                                                             \
    MEMBER("name", "text", cluster->region[i].name, "As AWS names it")                             \
    MEMBER("witness", "truth", truth(!scenario_has_data(cluster, i)),                              \
           "It holds no data that clients could read")
SHAPE(region_members, REGION);

#define CLUSTER(MEMBER)                                                                            \
    MEMBER("mode", "enum eventual strong",                                                         \
           cluster->mode == SCENARIO_STRONG ? "strong" : "eventual", "How Regions agree")          \
    MEMBER("durability", "enum fsync os", cluster->durability == SCENARIO_FSYNC ? "fsync" : "os",  \
           "What an acknowledged write survives")                                                  \
    MEMBER("clock", "enum hybrid wall", cluster->clock == SCENARIO_HYBRID ? "hybrid" : "wall",     \
           "What versions are made of")                                                            \
    MEMBER("regions", "list", list, "In the scenario's order", .members = region_members)          \
    MEMBER("workload", "text", scenario_workload_name(outcome->scenario->workload.kind),           \
           "What the clients did")
SHAPE(cluster_members, CLUSTER);

static json_t *cluster_of(const struct outcome *outcome)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    json_t *list = json_array();
    for (uint8_t i = 0; i < cluster->region_count; i++)
        json_array_append_new(list, OBJECT(REGION));
    return OBJECT(CLUSTER);
}

#define PHASE(MEMBER)                                                                              \
    MEMBER("name", "text", phase->name, "")                                                        \
    MEMBER("from_ns", "moment", moment(outcome, phase->from_ns, NONE), "")                         \
    MEMBER("to_ns", "moment", moment(outcome, phase->to_ns, NONE), "")                             \
    MEMBER("timed_out", "truth", phase->timed_out, "What it waited for did not come in time")
SHAPE(phase_members, PHASE);

static json_t *phase_of(const struct outcome *outcome, uint32_t index)
{
    const struct evidence_phase *phase = &outcome->evidence->phases[index];
    return OBJECT(PHASE);
}

#define FAULT(MEMBER)                                                                              \
    MEMBER("id", "text", fault->id, "")                                                            \
    MEMBER("verb", "text", scenario_verb_info(fault->verb)->name, "")                              \
    MEMBER("target", "text?", fault->target, "Whom it hit")                                        \
    MEMBER("regions", "texts", facts_regions_json(outcome, fault->regions), "Whom it concerned")   \
    MEMBER("from_ns", "moment", moment(outcome, fault->from_ns, NONE), "")                         \
    MEMBER("to_ns", "moment?", moment(outcome, fault->to_ns, 0), "null: it lasted to the end")     \
    MEMBER("evidence", "text?", fault->evidence, "How it is known to have taken effect")           \
    MEMBER("effective", "truth?",                                                                  \
           evidence_fault_is_commanded(fault) ? json_null() : truth(fault->effective),             \
           "It took effect; null: a command began it, so that was not measured")                   \
    MEMBER("refused", "truth", fault->refused, "It could not be begun")
SHAPE(fault_members, FAULT);

static json_t *fault_of(const struct outcome *outcome, uint32_t index)
{
    const struct evidence_fault *fault = &outcome->evidence->faults[index];
    return OBJECT(FAULT);
}

/* ---- What the clients saw ---- */

#define TALLY(MEMBER)                                                                              \
    MEMBER("region", "text", region(outcome, i), "Whose endpoint was asked")                       \
    MEMBER("kind", "kinds", history_kind_text(kind), "")                                           \
    MEMBER("ok", "count", count[HISTORY_OK], "Done")                                               \
    MEMBER("failed", "count", count[HISTORY_FAILED], "Certainly not done")                         \
    MEMBER("info", "count", count[HISTORY_INFO], "Nobody knows")
SHAPE(tally_members, TALLY);

static json_t *operations_of(const struct outcome *outcome, const struct measures *measures)
{
    json_t *list = json_array();
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        for (enum history_kind kind = 0; kind < HISTORY_KIND_COUNT; kind++) {
            const uint64_t *count = measures->count[i][kind];
            if (count[HISTORY_OK] + count[HISTORY_FAILED] + count[HISTORY_INFO] > 0)
                json_array_append_new(list, OBJECT(TALLY));
        }
    return list;
}

#define REASON(MEMBER)                                                                             \
    MEMBER("region", "text", region(outcome, i), "")                                               \
    MEMBER("reason", "reasons", history_reason_text(j), "")                                        \
    MEMBER("count", "count", measures->reason[i][j], "")
SHAPE(reason_members, REASON);

static json_t *reasons_of(const struct outcome *outcome, const struct measures *measures)
{
    json_t *list = json_array();
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        for (enum history_reason j = HISTORY_REASON_NONE + 1; j < HISTORY_REASON_COUNT; j++)
            if (measures->reason[i][j] > 0)
                json_array_append_new(list, OBJECT(REASON));
    return list;
}

static json_t *buckets_of(const struct measures_class *class)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < MEASURES_BUCKETS; i++)
        if (class->bucket[i] > 0)
            json_array_append_new(
                list, json_pack("[oo]", number(measures_bucket_ns(i)), number(class->bucket[i])));
    return list;
}

#define LATENCY(MEMBER)                                                                            \
    MEMBER("answered", "count", class->answered, "")                                               \
    MEMBER("failed", "count", class->failed, "")                                                   \
    MEMBER("info", "count", class->info, "")                                                       \
    MEMBER("p50_ns", "count?", class->answered > 0 ? class->p50_ns : NONE, "")                     \
    MEMBER("p90_ns", "count?", class->answered > 0 ? class->p90_ns : NONE, "")                     \
    MEMBER("p99_ns", "count?", class->answered > 0 ? class->p99_ns : NONE, "")                     \
    MEMBER("p999_ns", "count?", class->answered > 0 ? class->p999_ns : NONE, "")                   \
    MEMBER("max_ns", "count?", class->answered > 0 ? class->max_ns : NONE, "")                     \
    MEMBER("buckets", "points", buckets_of(class),                                                 \
           "The greatest latency of a bucket, and how many fell into it")                          \
    MEMBER("region", "text", region(outcome, i), "")                                               \
    MEMBER("class", "enum write read_strong read_weak", rto_class_text(j), "")
SHAPE(latency_members, LATENCY);

static json_t *latency_of(const struct outcome *outcome, const struct measures *measures)
{
    json_t *list = json_array();
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        for (enum rto_class j = 0; j < RTO_CLASS_COUNT; j++) {
            const struct measures_class *class = &measures->class[i][j];
            if (class->answered + class->failed + class->info > 0)
                json_array_append_new(list, OBJECT(LATENCY));
        }
    return list;
}

/* ---- What it means ---- */

#define OPERATION(MEMBER)                                                                          \
    MEMBER("operation", "count", (uint64_t)(op - outcome->history.ops),                            \
           "Its line in history.ndjson.gz, from 0")                                                \
    MEMBER("region", "text", region(outcome, op->region), "")                                      \
    MEMBER("table", "count", op->table, "")                                                        \
    MEMBER("key", "count", op->key, "")                                                            \
    MEMBER("value", "count?", op->written, "What it wrote; 0: nothing")                            \
    MEMBER("invoke_ns", "moment", moment(outcome, op->invoke_ns, NONE), "")                        \
    MEMBER("return_ns", "moment", moment(outcome, op->return_ns, NONE), "")
SHAPE(operation_members, OPERATION);

static json_t *operation_of(const struct outcome *outcome, uint32_t index)
{
    const struct history_op *op = &outcome->history.ops[index];
    return OBJECT(OPERATION);
}

#define DISK_LOSS(MEMBER)                                                                          \
    MEMBER("region", "text", region(outcome, loss->region), "")                                    \
    MEMBER("at_ns", "moment", moment(outcome, loss->at_ns, NONE),                                  \
           "The end of its last process that had them")                                            \
    MEMBER("why", "enum wiped discarded damaged unsynced down", evidence_loss_names[loss->why],    \
           "discarded: the damaged store was set aside; damaged: it serves what is left of it")
SHAPE(disk_loss_members, DISK_LOSS);

static json_t *disk_loss_of(const struct outcome *outcome, uint32_t index)
{
    const struct evidence_loss *loss = &outcome->evidence->disk_losses[index];
    return OBJECT(DISK_LOSS);
}

static const char *const loss_classes[] = {
    [RPO_UNREPLICATED] = "unreplicated", [RPO_LWW] = "lww", [RPO_OTHER] = "other"};

#define LOSS(MEMBER)                                                                               \
    OPERATION(MEMBER)                                                                              \
    MEMBER("class", "enum unreplicated lww other", loss_classes[loss->class], "")                  \
    MEMBER("age_ns", "count?", loss->class == RPO_UNREPLICATED ? loss->age_ns : NONE,              \
           "unreplicated: since it was acknowledged, when it was lost")
SHAPE(loss_members, LOSS);

static json_t *loss_of(const struct outcome *outcome, const struct rpo_loss *loss)
{
    const struct history_op *op = &outcome->history.ops[loss->op];
    return OBJECT(LOSS);
}

/* A program's missing writes have the same members here as a built-in workload's. */
static json_t *losses_of(const struct outcome *outcome)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < listed(outcome->losses.count); i++)
        json_array_append_new(list, loss_of(outcome, &outcome->losses.at[i]));
    for (uint32_t i = 0; i < outcome->missing.count && json_array_size(list) < LIST_MAX; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        enum rpo_class class = missing_is_rpo(write)                  ? RPO_UNREPLICATED
                               : write->reason == MISSING_OVERWRITTEN ? RPO_LWW
                                                                      : RPO_OTHER;
        if (!write->doubtful)
            json_array_append_new(
                list, loss_of(outcome, &(struct rpo_loss){write->op, class, write->age_ns}));
    }
    return list;
}

#define RPO(MEMBER)                                                                                \
    MEMBER("count", "count?", known(outcome, METRIC_RPO_COUNT),                                    \
           "Acknowledged writes that only a lost Region had")                                      \
    MEMBER("ns", "count?", known(outcome, METRIC_RPO_TIME),                                        \
           "Age of the oldest of them when its Region was lost")                                   \
    MEMBER("bytes", "count?", known(outcome, METRIC_RPO_BYTES), "Their size")                      \
    MEMBER("lost_lww", "count?", measure_figure(outcome, CHECKER_RPO, COUNT_LOST_LWW),             \
           "Acknowledged writes that a concurrent one overwrote")                                  \
    MEMBER("lost_other", "count?", known(outcome, METRIC_LOST_OTHER),                              \
           "Acknowledged writes that are missing without a reason")                                \
    MEMBER("unjudged", "count?", measure_figure(outcome, CHECKER_RPO, COUNT_UNJUDGED),             \
           "Acknowledged writes that nobody can tell of")                                          \
    MEMBER("count_by_regions", "count?", outcome->evidence->region_rpo_count,                      \
           "What the Regions themselves count as lost")                                            \
    MEMBER("count_by_regions_why", "text?", outcome->evidence->region_rpo_why,                     \
           "Why that is not known")                                                                \
    MEMBER("lost_ns", "moment?", moment(outcome, outcome->evidence->lost_ns, RPO_NEVER),           \
           "When a Region was lost, the last time")                                                \
    MEMBER("lost_regions", "texts", facts_regions_json(outcome, outcome->evidence->lost_regions),  \
           "")                                                                                     \
    MEMBER("disk_losses", "list",                                                                  \
           list_of(outcome, listed(outcome->evidence->disk_loss_count), disk_loss_of),             \
           "Each time that a Region lost data", .members = disk_loss_members)                      \
    MEMBER("gone_regions", "texts", facts_regions_json(outcome, outcome->evidence->gone_regions),  \
           "Those where the table itself was gone in the end")                                     \
    MEMBER("losses", "list", losses_of(outcome), "The first 1000", .members = loss_members)
SHAPE(rpo_members, RPO);

static json_t *rpo_of(const struct outcome *outcome)
{
    return OBJECT(RPO);
}

#define RTO(MEMBER)                                                                                \
    MEMBER("region", "text", region(outcome, row->region), "")                                     \
    MEMBER("class", "enum write read_strong read_weak", rto_class_text(row->class), "")            \
    MEMBER("baseline_count", "count", row->baseline_count, "Operations before the fault")          \
    MEMBER("baseline_p50_ns", "count", row->baseline_p50_ns, "")                                   \
    MEMBER("baseline_p99_ns", "count", row->baseline_p99_ns, "")                                   \
    MEMBER("count", "count", row->count, "Operations after the fault")                             \
    MEMBER("first_success_ns", "count?", row->first_success_ns, "null: never")                     \
    MEMBER("rto_ns", "count?", row->rto_ns, "null: never")                                         \
    MEMBER("unavailable_ns", "count", row->unavailable_ns,                                         \
           "In bins of 100 ms with less than half answered")
SHAPE(rto_members, RTO);

static json_t *rto_of(const struct outcome *outcome)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < outcome->rto.count; i++) {
        const struct rto_row *row = &outcome->rto.rows[i];
        if (row->rto_ns == RTO_UNKNOWN || row->first_success_ns == RTO_UNKNOWN)
            continue; /* null would mean "never" */
        json_array_append_new(list, OBJECT(RTO));
    }
    return list;
}

static json_t *curve_of(const struct staleness_row *row)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < row->point_count; i++)
        json_array_append_new(
            list, json_pack("[of]", number(row->point_ns[i]), row->point_millionths[i] / 1e6));
    return list;
}

#define STALENESS(MEMBER)                                                                          \
    MEMBER("region", "text", region(outcome, row->region), "")                                     \
    MEMBER("strong", "truth", row->strong, "Reads that asked for consistency")                     \
    MEMBER("reads", "count", row->reads, "")                                                       \
    MEMBER("stale", "count", row->stale,                                                           \
           "Reads that missed a write acknowledged before they began")                             \
    MEMBER("p50_ns", "count", row->p50_ns, "Time since the newest write that was missed")          \
    MEMBER("p99_ns", "count", row->p99_ns, "")                                                     \
    MEMBER("max_ns", "count", row->max_ns, "")                                                     \
    MEMBER("age_p50_ns", "count", row->age_p50_ns, "Time since the oldest write that was missed")  \
    MEMBER("age_p99_ns", "count", row->age_p99_ns, "")                                             \
    MEMBER("age_max_ns", "count", row->age_max_ns, "")                                             \
    MEMBER("max_k", "count", row->max_k, "Most writes that one read missed")                       \
    MEMBER("curve", "points", curve_of(row),                                                       \
           "The share of reads that see all writes acknowledged ns before")
SHAPE(staleness_members, STALENESS);

static json_t *staleness_of(const struct outcome *outcome, uint32_t index)
{
    const struct staleness_row *row = &outcome->staleness.rows[index];
    return OBJECT(STALENESS);
}

#define FORK(MEMBER)                                                                               \
    MEMBER("lost", "object", operation_of(outcome, fork->loser), "", .members = operation_members) \
    MEMBER("kept", "object", operation_of(outcome, fork->rival), "", .members = operation_members) \
    MEMBER("base", "count?", fork->base == CHAIN_ABSENT ? NONE : fork->base,                       \
           "The operation that both wrote over; null: absence")                                    \
    MEMBER("late", "truth", fork->late, "")                                                        \
    MEMBER("open", "truth", fork->open,                                                            \
           "So many are overwritten, but nobody can tell whether this is one of them")
SHAPE(fork_members, FORK);

#define LOST_UPDATES(MEMBER)                                                                       \
    MEMBER("count", "count?", measured ? (uint64_t)count.least : NONE,                             \
           "null: the workload cannot tell")                                                       \
    MEMBER("late", "count?",                                                                       \
           measured &&measure_check(outcome, CHECKER_CHAIN) != NULL ? late : NONE,                 \
           "Those of them that came too late to be seen")                                          \
    MEMBER("unjudged", "count?", measure_figure(outcome, CHECKER_CHAIN, COUNT_UNJUDGED),           \
           "Writes beside those of which nobody can tell whether they are overwritten")            \
    MEMBER("pairs", "list", list, "The first 1000, the late ones included", .members = fork_members)
SHAPE(lost_updates_members, LOST_UPDATES);

static json_t *lost_updates_of(const struct outcome *outcome)
{
    json_t *list = json_array();
    const struct range count = measure(outcome, METRIC_LOST_UPDATES);
    bool measured = count.measured;
    uint64_t late = 0;
    for (uint32_t i = 0; i < outcome->forks.count; i++) {
        const struct chain_fork *fork = &outcome->forks.at[i];
        late += fork->late;
        if (i < LIST_MAX)
            json_array_append_new(list, OBJECT(FORK));
    }
    return OBJECT(LOST_UPDATES);
}

#define CONVERGENCE(MEMBER)                                                                        \
    MEMBER("healed_ns", "moment?", moment(outcome, outcome->evidence->healed_ns, 0),               \
           "The last heal")                                                                        \
    MEMBER("converged_ns", "moment?", moment(outcome, outcome->evidence->converged_ns, 0),         \
           "null: never seen")                                                                     \
    MEMBER("different", "count?", measure_figure(outcome, CHECKER_CONVERGE, COUNT_DIFFERENT),      \
           "Items that some Regions hold differently in the end")                                  \
    MEMBER("zombies", "count?", measure_figure(outcome, CHECKER_CONVERGE, COUNT_ZOMBIES),          \
           "Deleted items that came back")
SHAPE(convergence_members, CONVERGENCE);

static json_t *convergence_of(const struct outcome *outcome)
{
    return OBJECT(CONVERGENCE);
}

#define EXAMPLE(MEMBER)                                                                            \
    OPERATION(MEMBER)                                                                              \
    MEMBER("text", "text", text_of(buf_view(&text)), "")
SHAPE(example_members, EXAMPLE);

static json_t *counterexample_of(const struct outcome *outcome, const struct verdict *verdict)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < verdict->op_count; i++) {
        const struct history_op *op = &outcome->history.ops[verdict->ops[i]];
        struct buf text cleanup(buf_deinit) = {0};
        facts_operation(outcome, verdict->ops[i], &text);
        json_array_append_new(list, OBJECT(EXAMPLE));
    }
    return list;
}

static json_t *figures_of(const struct verdict *verdict)
{
    json_t *figures = json_object();
    for (uint32_t i = 0; i < verdict->figure_count; i++)
        json_object_set_new(figures, verdict->figures[i].name, number(verdict->figures[i].value));
    return figures;
}

#define CHECKER(MEMBER)                                                                            \
    MEMBER("name", "text", check->name, "")                                                        \
    MEMBER("verdict", "enum ok unknown wrong", verdict_text(check->verdict.kind), "")              \
    MEMBER("text", "text", text_of(buf_view(&check->verdict.text)), "")                            \
    MEMBER("took_ns", "count", check->took_ns, "")                                                 \
    MEMBER("figures", "figures", figures_of(&check->verdict), "null: never")                       \
    MEMBER("counterexample", "list", counterexample_of(outcome, &check->verdict),                  \
           "The fewest operations that show what is wrong", .members = example_members)
SHAPE(checker_members, CHECKER);

static json_t *checker_of(const struct outcome *outcome, uint32_t index)
{
    const struct outcome_check *check = &outcome->checks[index];
    return OBJECT(CHECKER);
}

/* JSON has no infinity. */
#define EXPECTATION(MEMBER)                                                                        \
    MEMBER("expect", "text", found->expect->text, "As the scenario has it")                        \
    MEMBER("metric", "text", scenario_metric_name(found->expect->metric), "")                      \
    MEMBER("actual", "number?", isfinite(actual) && decided ? json_real(actual) : json_null(),     \
           "null: never, if it is known. Times are in ns. figures.json tells if it is a bound")    \
    MEMBER("known", "truth", decided, "There was something to measure")                            \
    MEMBER("holds", "truth", truth(found->result == THRESHOLD_HOLDS), "")                          \
    MEMBER("timing", "truth", measure_is_timing(outcome, found->expect),                           \
           "It is only about time (exit code 4)")
SHAPE(expectation_members, EXPECTATION);

static json_t *expectation_of(const struct outcome *outcome, uint32_t index)
{
    const struct outcome_expect *found = &outcome->expects[index];
    bool decided = found->result != THRESHOLD_UNKNOWN;
    double actual = facts_actual(found);
    return OBJECT(EXPECTATION);
}

#define RESULT(MEMBER)                                                                             \
    MEMBER("version", "enum 1", RESULT_VERSION,                                                    \
           "Of this shape; it grows when a reader must change")                                    \
    MEMBER("result", "enum pass wrong harness unknown slow", facts_exit(outcome->exit),            \
           "What the exit code means")                                                             \
    MEMBER("exit", "count", outcome->exit,                                                         \
           "0 pass, 1 wrong, 2 error of the run, 3 unknown, 4 only timing")                        \
    MEMBER("verdict", "text", outcome->verdict, "One sentence for people")                         \
    MEMBER("run", "object", run_of(outcome), "The run", .members = run_members)                    \
    MEMBER("cluster", "object", cluster_of(outcome), "What it ran on", .members = cluster_members) \
    MEMBER("phases", "list", list_of(outcome, outcome->evidence->phase_count, phase_of),           \
           "As they came to pass", .members = phase_members)                                       \
    MEMBER("faults", "list", list_of(outcome, outcome->evidence->fault_count, fault_of),           \
           "As they came to pass", .members = fault_members)                                       \
    MEMBER("operations", "list", operations_of(outcome, &measures),                                \
           "How many operations came to what", .members = tally_members)                           \
    MEMBER("reasons", "list", reasons_of(outcome, &measures), "Why operations were not ok",        \
           .members = reason_members)                                                              \
    MEMBER("latency", "list", latency_of(outcome, &measures),                                      \
           "Of responses, from when they were due", .members = latency_members)                    \
    MEMBER("rpo", "object", rpo_of(outcome), "What was lost; null where no checker could tell",    \
           .members = rpo_members)                                                                 \
    MEMBER("rto", "list", rto_of(outcome),                                                         \
           "The longest outage; no row where nobody asked the Region again",                       \
           .members = rto_members)                                                                 \
    MEMBER("staleness", "list", list_of(outcome, outcome->staleness.count, staleness_of),          \
           "How old was what was read", .members = staleness_members)                              \
    MEMBER("lost_updates", "object", lost_updates_of(outcome),                                     \
           "Writes that another overwrote unseen; not those of rpo.count",                         \
           .members = lost_updates_members)                                                        \
    MEMBER("convergence", "object", convergence_of(outcome),                                       \
           "Whether all Regions came to hold the same", .members = convergence_members)            \
    MEMBER("checkers", "list", list_of(outcome, outcome->check_count, checker_of),                 \
           "What each checker says", .members = checker_members)                                   \
    MEMBER("expectations", "list", list_of(outcome, outcome->expect_count, expectation_of),        \
           "Each line of `expect`", .members = expectation_members)
const struct result_member result_members[] = {RESULT(DESCRIBE){.key = NULL}};

void report_result(const struct outcome *outcome, struct buf *to)
{
    struct measures measures cleanup(measures_deinit);
    measures_init(&measures, outcome, 1);
    text_document_take(OBJECT(RESULT), to);
}
