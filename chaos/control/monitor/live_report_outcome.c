/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the outcome of a span of time from the record and the replica history. Everything that may
 * change is copied, because the outcome is judged on another thread while the cluster goes on. */

#include "chaos/aws/host.h"
#include "chaos/aws/lambda/lambda.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/stack/stacks.h"
#include "chaos/cluster/status/status.h"
#include "chaos/control/monitor/live_report_internal.h"
#include "chaos/verdict/history/items.h"
#include "conflict/base/alloc.h"

/* ---- The timeline ---- */

static const char *copy_text(struct outcome *outcome, const char *text)
{
    return text == NULL ? NULL : bytes_copy_text(&outcome->arena, bytes_text(text));
}

/* A fault that began before the span keeps its true beginning. */
static void copy_faults(const struct cluster *cluster, const struct outcome *record,
                        struct outcome *outcome)
{
    for (uint32_t i = 0; i < record->fault_count; i++) {
        const struct outcome_fault *fault = &record->faults[i];
        if ((fault->to_ns != 0 && fault->to_ns < outcome->began_ns) || fault->refused)
            continue;
        struct outcome_fault *copy = outcome_fault(outcome);
        *copy = *fault;
        copy->id = copy_text(outcome, fault->id);
        copy->target = copy_text(outcome, fault->target);
        copy->scope = copy_text(outcome, fault->scope);
        char *evidence cleanup(text_release) = inject_copy_evidence(cluster, fault);
        copy->evidence = copy_text(outcome, evidence);
        copy->effective |= fault->to_ns == 0; /* a run finds that out at the fault's end */
    }
}

static void copy_events(const struct live_report_config *config, struct outcome *outcome)
{
    const struct event_log *log = &config->control->cluster->events;
    for (uint64_t id = events_first(log); id <= log->last; id++) {
        const struct cluster_event *event = events_get(log, id);
        if (event->at_ns >= outcome->began_ns)
            outcome_event(
                outcome, event->at_ns,
                event->region == NULL ? SCENARIO_REGION_NONE : (uint8_t)event->region->index,
                strcmp(event->kind, "wipe") == 0 ? "lost" : event->kind, "%s", event->text);
    }
}

/* The cluster tells of a move only at its end, but its fence refuses writes before. */
static void note_moves_under_way(const struct cluster *cluster, struct outcome *outcome)
{
    json_each_member(table, move, cluster->homes.under_way)
        outcome_event(outcome, outcome->ended_ns, SCENARIO_REGION_NONE, "moving",
                      "A home move of table %s is under way.", table);
}

/* A denial that began before the span has no event in it. */
static void note_lasting_denials(const struct cluster *cluster, struct outcome *outcome)
{
    for (uint8_t i = 0; i < cluster->region_count; i++) {
        const struct region_process *region = &cluster->regions[i];
        if (region->wiped || region->last_status == NULL)
            continue;
        status_each(table, region->last_status->tables)
            if (table->denied)
                outcome_event(outcome, outcome->ended_ns, i, "denying",
                              "A resource policy in %s still denies the replication of table %s.",
                              region->name, table->name);
    }
}

static void copy_samples(const struct outcome *record, struct outcome *outcome)
{
    for (uint32_t i = 0; i < record->sample_count; i++)
        if (record->samples[i].at_ns >= outcome->began_ns)
            *outcome_sample(outcome, 0) = record->samples[i];
}

/* No Region's clock has shown a later time before `began_ms`. */
static uint64_t find_past_ms(const struct cluster *cluster, uint64_t began_ms)
{
    uint64_t past_ms = began_ms;
    cluster_each(region, cluster) {
        int64_t ahead_ms = clock_ahead_ms(&region->clock, cluster->loop->mono_ns);
        numbers_raise(&past_ms, ahead_ms > 0 ? began_ms + (uint64_t)ahead_ms : 0);
        numbers_raise(&past_ms, region->clock_high_ms);
    }
    return past_ms;
}

/* ---- Losses ---- */

/* The first loss of the Region's whole store from this time on; UINT64_MAX: none. */
static uint64_t emptied_ns(const struct outcome *record, uint8_t region, uint64_t since_ns)
{
    for (uint32_t i = 0; i < record->disk_loss_count; i++) {
        const struct outcome_loss *loss = &record->disk_losses[i];
        if (loss->region == region && loss->at_ns >= since_ns && outcome_loss_is_total(loss))
            return loss->at_ns;
    }
    return UINT64_MAX;
}

/* Replaces the outcome's losses. A paused Region counts as down: it can show no write. */
static void set_losses(const struct live_report_config *config, uint64_t since_ns,
                       struct outcome *outcome)
{
    const struct cluster *cluster = config->control->cluster;
    const struct outcome *record = config->record;
    outcome->lost_regions = outcome->disk_loss_count = 0;
    outcome->lost_ns = RPO_NEVER;
    for (uint32_t i = 0; i < record->disk_loss_count; i++) {
        const struct outcome_loss *loss = &record->disk_losses[i];
        if (loss->at_ns >= since_ns)
            outcome_lost(outcome, loss->at_ns, loss->region, (enum outcome_loss_why)loss->why,
                         false);
    }
    for (uint8_t i = 0; i < cluster->region_count; i++) {
        const struct region_process *region = &cluster->regions[i];
        if (region->state == REGION_RUNNING || region_is_arriving(region))
            continue;
        outcome->down_regions |= UINT64_C(1) << i;
        uint64_t dead_ns = region->dead_ns != 0 ? region->dead_ns : record->began_ns;
        if (region->state == REGION_PAUSED) {
            outcome->paused_regions |= UINT64_C(1) << i;
            outcome_lost(outcome, region->paused_ns, i, OUTCOME_LOSS_DOWN, false);
        } else if (emptied_ns(record, i, region->dead_ns) == UINT64_MAX) {
            outcome_lost(outcome, outcome_death_ns(record, i, dead_ns), i, OUTCOME_LOSS_DOWN,
                         false);
        }
    }
}

/* ---- Tables ---- */

/* No Region had the table after this time; UINT64_MAX: one still has it, if only on its disk. */
static uint64_t ended_ns_of(const struct replica_table *table, const struct outcome *record)
{
    uint64_t last_ns = 0;
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++) {
        const struct replica_copy *copy = table->copies[i];
        if (copy == NULL)
            continue;
        uint64_t end_ns = emptied_ns(record, i, copy->first_ns);
        if (copy->state != REPLICA_HELD && copy->gone_ns < end_ns)
            end_ns = copy->gone_ns;
        last_ns = end_ns > last_ns ? end_ns : last_ns;
    }
    return last_ns;
}

/* Drops the tables that are not asked for or had ended before the span. Of the others it takes back
 * the conclusions that hold only for a cluster that has settled. */
static void choose_tables(const struct live_report_config *config, struct live_report_job *job)
{
    struct outcome *outcome = &job->outcome;
    uint32_t count = 0;
    bool direct = false;
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        struct outcome_table table = outcome->tables[i];
        const struct replica_table *heard =
            replica_history_find(watch_history(config->watch), table.id);
        uint64_t ended_ns = ended_ns_of(heard, config->record);
        if (ended_ns < outcome->began_ns || !scenario_counts_table(&job->scenario, table.name))
            continue;
        direct |= heard->direct_ns >= outcome->began_ns;
        table.missing = table.stranded_count = 0;
        if (ended_ns == UINT64_MAX && table.fate != OUTCOME_TABLE_DELETED)
            table.fate = OUTCOME_TABLE_KEPT;
        if (table.fate == OUTCOME_TABLE_GONE || table.fate == OUTCOME_TABLE_GONE_ALONE)
            outcome->gone_regions |= table.regions;
        for (uint32_t j = 0; j < table.final.log_count; j++)
            table.final.logs[j].partial |= job->unsettled;
        outcome->tables[count++] = table;
    }
    outcome->table_count = count;
    if (!direct)
        outcome->direct_writes = 0;
}

/* The journal lacks the writes of an earlier start, so only the log numbers show that one is
 * missing. A span that begins later does not ask about these writes. */
static void find_earlier_missing(const struct replica_history *replicas, struct outcome *outcome)
{
    if (!outcome->resumed || outcome->recent)
        return;
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        struct outcome_table *table = &outcome->tables[i];
        table->earlier_missing = replica_history_count_initial_missing(replicas, outcome, table);
        outcome->earlier_missing |= table->earlier_missing > 0;
    }
}

void live_report_outcome(const struct live_report_config *config, uint64_t whole_ns,
                         uint64_t ended_ns, struct live_report_job *job)
{
    const struct outcome *record = config->record;
    struct loop *loop = config->control->cluster->loop;
    struct outcome *outcome = &job->outcome;
    /* A grade in the journal may depend on a table that has ended long before. */
    bool recent = job->since_ns > record->began_ns && job->kind != LIVE_REPORT_JOURNAL;
    uint64_t asked_ns = recent ? job->since_ns : record->began_ns;
    bool shortened = whole_ns > asked_ns;
    job->zero_ns = record->began_ns;
    job->zero_ms = record->began_wall_ms;
    job->scenario = *record->scenario;
    /* A run's own limits are for all of it. */
    job->scenario.expect = (struct scenario_expects){job->limits, job->limit_count};
    job->scenario.workload.units = job->units;
    outcome_init(outcome, &job->scenario);
    outcome->of_options = true;
    if (job->table[0] != 0) {
        const char *name = job->table;
        job->scenario.workload.tables =
            (struct scenario_texts){arena_copy(&outcome->arena, &name, sizeof(name)), 1};
    }
    const char *functions = config->control->cluster->config->functions;
    if (functions != NULL) /* the judge asks only whether there are any */
        job->scenario.cluster.functions =
            (struct scenario_texts){arena_copy(&outcome->arena, &functions, sizeof(functions)), 1};
    loop_update_time(loop);
    outcome->ongoing = true;
    outcome->shortened = shortened;
    outcome->recent = shortened || asked_ns > record->began_ns;
    outcome->writes_under_way = job->writes_under_way;
    outcome->arriving = job->unsettled;
    outcome->stalled = job->stalled;
    outcome->resumed = record->resumed && watch_history(config->watch)->began_with_tables;
    outcome->left_out_regions = job->from == 0 ? 0 : ~job->from;
    outcome->seed = record->seed;
    outcome->began_ns = shortened ? whole_ns : asked_ns;
    outcome->ended_ns = ended_ns > outcome->began_ns ? ended_ns : outcome->began_ns;
    outcome->began_wall_ms =
        loop->wall_ms - (loop->mono_ns - outcome->began_ns) / LIVE_REPORT_MS_NS;
    if (outcome->recent)
        outcome->past_ms = find_past_ms(config->control->cluster, outcome->began_wall_ms);
    copy_faults(config->control->cluster, record, outcome);
    copy_events(config, outcome);
    note_moves_under_way(config->control->cluster, outcome);
    note_lasting_denials(config->control->cluster, outcome);
    aws_report(config->control->cluster, outcome, outcome->ended_ns);
    lambda_measure(config->control->cluster, outcome);
    copy_samples(record, outcome);
    for (uint32_t i = 0; i < record->leader_gap_count; i++)
        outcome_add_leader_gap(outcome, record->leader_gaps[i]);
    watch_add_open_gaps(config->watch, outcome);
    stacks_copy_log(config->control->cluster->stacks, outcome->began_ns, &outcome->user_log);

    /* The replica history needs all losses to explain its tables. The judge gets those of the span.
     */
    uint64_t data = scenario_data_index_set(&job->scenario.cluster);
    set_losses(config, 0, outcome);
    replica_history_conclude(watch_history(config->watch), data & ~outcome->down_regions, outcome);
    set_losses(config, outcome->began_ns, outcome);
    choose_tables(config, job);
    find_earlier_missing(watch_history(config->watch), outcome);
}
