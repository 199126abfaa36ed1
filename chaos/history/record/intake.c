/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/history/record/intake.h"

#include <math.h>

#include "chaos/history/calls.h"
#include "chaos/history/journal/hits.h"
#include "chaos/history/journal/quality.h"
#include "conflict/base/array.h"

enum { CLOCK_SLACK_MS = 5 };

struct intake {
    struct evidence *evidence;
    struct versions versions, all_versions;
    struct journal_history builder;
    struct journal_history all_builder; /* of evidence_unjudged; all zero if that is not needed */
    struct sampler sampler, all_sampler;
    bool goes_on;
};

static void release_builders(struct intake *intake)
{
    journal_history_deinit(&intake->builder);
    versions_deinit(&intake->versions);
    journal_history_deinit(&intake->all_builder);
    versions_deinit(&intake->all_versions);
}

static void release(void *object)
{
    struct intake *intake = object;
    release_builders(intake);
    sampler_deinit(&intake->sampler);
    sampler_deinit(&intake->all_sampler);
}

static void clear_history(struct intake *intake)
{
    struct evidence *evidence = intake->evidence;
    uint32_t count_max = evidence->history.count_max;
    release_builders(intake);
    history_deinit(&evidence->history);
    history_init(&evidence->history, count_max, 0);
    history_deinit(&evidence->unjudged.history);
    history_init(&evidence->unjudged.history, count_max, 0);
    evidence->versions = NULL;
}

static void clear_tally(struct evidence *evidence)
{
    const struct scenario_texts *tables = &evidence->scenario->workload.tables;
    evidence->tally = (struct journal_tally){.tables = tables->at, .table_count = tables->count};
}

struct offsets { /* of the Regions' clocks */
    double least_ns, most_ns;
    double spread_ns; /* how far a clock has been behind the greatest offset until then */
};

static struct offsets find_offsets(const struct evidence *evidence)
{
    const struct scenario_cluster *cluster = &evidence->scenario->cluster;
    struct offsets offsets = {0};
    for (uint32_t i = 0; i < evidence->sample_count + evidence->later_sample_count; i++) {
        double least_ns = INFINITY;
        for (uint8_t j = 0; j < cluster->region_count; j = scenario_next_data(cluster, j)) {
            double offset_ns = (double)evidence->samples[i].region[j].clock_offset_ns;
            least_ns = fmin(least_ns, offset_ns);
            offsets.most_ns = fmax(offsets.most_ns, offset_ns);
        }
        offsets.least_ns = fmin(offsets.least_ns, least_ns);
        offsets.spread_ns = fmax(offsets.spread_ns, offsets.most_ns - least_ns);
    }
    return offsets;
}

/* A Region keeps a tombstone for an hour by its own clock. Half of that leaves room for a clock
 * that was moved between two samples. A table drops all once its other Regions are forgotten. */
static void note_tombstones(const struct evidence *evidence, struct offsets offsets,
                            struct versions *versions)
{
    const double safe_ns = 1800e9;
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++)
        if (evidence->disk_losses[i].why == EVIDENCE_LOSS_FORGOTTEN)
            return;
    versions->tombstone_ms = (uint64_t)(fmax(0, safe_ns - offsets.spread_ns) / 1e6);
    versions->tombstones_last =
        (double)(evidence->ended_ns + evidence->later_ns - evidence->began_ns) + offsets.most_ns -
            offsets.least_ns <
        safe_ns;
}

static void add_tables(struct versions *versions, const struct evidence_table *tables,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint16_t name = versions_get_name(versions, bytes_text(tables[i].name));
        if (name == 0)
            continue;
        uint32_t number = versions_get_table(versions, name, bytes_text(tables[i].id));
        versions->tables[number].final = tables[i].final;
        versions->keys_unknown |= tables[i].final.perhaps_direct > 0;
    }
}

static void add_regions(struct journal_history *builder, const struct scenario_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->region_count; i = scenario_next_data(cluster, i))
        builder->region_ids[i] = cluster->region[i].id;
}

void intake_begin_listing(const struct evidence *evidence, struct journal_listing *ret)
{
    journal_listing_init(ret);
    add_regions(&ret->builder, &evidence->scenario->cluster);
    add_tables(&ret->versions, evidence->tables, evidence->table_count);
    add_tables(&ret->versions, evidence->unjudged.tables, evidence->unjudged.table_count);
}

static void start_all_tables(struct intake *intake)
{
    struct evidence_unjudged *unjudged = &intake->evidence->unjudged;
    struct versions *versions = &intake->all_versions;
    versions_init(versions);
    add_tables(versions, intake->evidence->tables, intake->evidence->table_count);
    add_tables(versions, unjudged->tables, unjudged->table_count);
    intake->all_builder = intake->builder;
    intake->all_builder.history = &unjudged->history;
    intake->all_builder.tally = &unjudged->tally;
    intake->all_builder.sampler = &intake->all_sampler;
    unjudged->history.versions = intake->all_builder.versions = versions;
}

static void start(struct intake *intake)
{
    struct evidence *evidence = intake->evidence;
    struct versions *versions = &intake->versions;
    clear_history(intake);
    clear_tally(evidence);
    versions_init(versions);
    const struct offsets offsets = find_offsets(evidence);
    note_tombstones(evidence, offsets, versions);
    versions->keys_unknown = evidence->direct_writes > 0;
    versions->has_past = evidence->recent || evidence->resumed;
    versions->past_ms = evidence->past_ms;
    versions->since_ns = evidence->recent ? evidence->began_ns : 0;
    versions->writes_under_way = evidence->writes_under_way;
    versions->began_ms = (uint64_t)fmax(0, (double)evidence->began_wall_ms +
                                               offsets.least_ns / 1e6 - CLOCK_SLACK_MS);
    add_tables(versions, evidence->tables, evidence->table_count);
    for (uint32_t i = 0; i < evidence->unjudged.table_count; i++) /* of a run that failed */
        if (journal_tally_counts(&evidence->tally, bytes_text(evidence->unjudged.tables[i].name)))
            add_tables(versions, &evidence->unjudged.tables[i], 1);
    evidence->history.versions = evidence->versions = versions;
    intake->builder = (struct journal_history){
        .history = &evidence->history,
        .versions = versions,
        .tally = &evidence->tally,
        .sampler = &intake->sampler,
        .units_by_trace = evidence->scenario->workload.units == SCENARIO_UNITS_TRACE};
    add_regions(&intake->builder, &evidence->scenario->cluster);
    if (evidence->tally.table_count > 0)
        start_all_tables(intake);
}

/* Lifts the limit for a threshold on the stalest read, which a sample could miss. */
static uint64_t find_reads_max(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->expect.count; i++)
        if (scenario->expect.at[i].metric == METRIC_STALENESS_MAX)
            return UINT64_MAX;
    return scenario->budgets.reads;
}

struct intake *intake_begin(struct evidence *evidence)
{
    struct intake *intake = arena_new(&evidence->arena, struct intake);
    intake->evidence = evidence;
    intake->sampler.reads_max = intake->all_sampler.reads_max = find_reads_max(evidence->scenario);
    evidence->has_journal = true;
    arena_hold(&evidence->arena, release, intake);
    start(intake);
    return intake;
}

void intake_go_on(struct intake *intake)
{
    intake->goes_on = true;
}

void intake_life(struct intake *intake)
{
    if (intake->evidence->excerpt && !intake->goes_on)
        start(intake);
}

static void add_evidence(struct intake *intake, const struct journal_row *row,
                         const struct tail *tail)
{
    struct journal_row evidence = *row;
    evidence.loader = true;
    journal_history_row(&intake->builder, &evidence, tail);
    if (intake->all_builder.history != NULL && intake->evidence->later_ns > 0)
        journal_history_row(&intake->all_builder, &evidence, tail);
}

void intake_row(struct intake *intake, const struct journal_row *row, const struct tail *tail)
{
    struct evidence *evidence = intake->evidence;
    if (evidence->excerpt &&
        (row->end_ns > evidence->ended_ns + evidence->later_ns) != intake->goes_on)
        return;
    if (evidence->excerpt && row->end_ns < evidence->began_ns) {
        clear_tally(evidence); /* the gaps so far lie before the evidence's time */
    } else if (intake->goes_on ||
               (evidence->excerpt && (quality_return_ns(row) < evidence->began_ns ||
                                      row->start_ns > evidence->ended_ns))) {
        add_evidence(intake, row, tail);
    } else {
        journal_tally_row(&evidence->tally, row, tail);
        journal_history_row(&intake->builder, row, tail);
        if (intake->all_builder.history != NULL)
            journal_history_row(&intake->all_builder, row, tail);
    }
}

/* A second reading begins within the journal, which looks like a gap. */
void intake_gap(struct intake *intake, const struct journal_gap *gap)
{
    if (!intake->evidence->excerpt || (gap->why != JOURNAL_GAP_OPEN && !intake->goes_on))
        journal_tally_gap(&intake->evidence->tally, gap);
}

/* The tally has counted the tries that made a version. */
static void count_retried(struct intake *intake)
{
    struct evidence *evidence = intake->evidence;
    struct calls calls;
    if (evidence->tally.doubtful == 0 || intake->goes_on)
        return;
    calls_init(&calls, &evidence->history, &intake->versions, intake->builder.region_ids);
    evidence->tally.promised += calls.by_retry;
    calls_deinit(&calls);
}

void intake_end(struct intake *intake)
{
    const struct evidence *evidence = intake->evidence;
    uint32_t phases = evidence->phase_count;
    journal_hits_judge(&intake->builder);
    intake->versions.keys_unknown |= evidence->tally.has_gap;
    if (evidence->tally.has_gap && !evidence->excerpt) {
        clear_history(intake);
        return;
    }
    if (!evidence->excerpt) {
        uint64_t stopped_ns = phases == 0 ? UINT64_MAX : evidence->phases[phases - 1].to_ns;
        journal_history_end(&intake->builder, stopped_ns);
        journal_history_end(&intake->all_builder, stopped_ns);
    }
    count_retried(intake);
}

bool intake_again(struct intake *intake)
{
    const struct evidence *evidence = intake->evidence;
    uint32_t count = 0;
    if (evidence->versions == NULL || evidence->tally.too_many ||
        !(sampler_needs_second_pass(&intake->sampler) ||
          sampler_needs_second_pass(&intake->all_sampler)))
        return false;
    uint64_t *times_ns cleanup(array_free) =
        xcalloc(2 * evidence->fault_count + 1, sizeof(*times_ns));
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        times_ns[count++] = evidence->faults[i].from_ns;
        times_ns[count++] = evidence->faults[i].to_ns;
    }
    times_ns[count++] = evidence->healed_ns;
    sampler_plan(&intake->sampler, &evidence->history, times_ns, count);
    sampler_plan(&intake->all_sampler, &evidence->unjudged.history, times_ns, count);
    start(intake);
    return true;
}
