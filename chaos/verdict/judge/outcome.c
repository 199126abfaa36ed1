/* SPDX-License-Identifier: Apache-2.0 */
/* Where an outcome is kept while it grows. Whatever it holds is in its arena, but for what a
 * checker owns; arrays that grow are copied to twice their size there. */

#include "chaos/verdict/judge/outcome.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "conflict/base/array.h"
#include "conflict/base/check.h"

enum { VALUES_MAX = 32 * 1024 * 1024 }; /* of all lists that were read */

void outcome_init(struct outcome *outcome, const struct scenario *scenario)
{
    *outcome = (struct outcome){.scenario = scenario,
                                .scenario_text = "",
                                .scenario_file = "",
                                .version = TIDEMARK_VERSION,
                                .marks_stale = true,
                                .seed = scenario->seed,
                                .lost_ns = RPO_NEVER,
                                .region_rpo_count = UINT64_MAX,
                                .verdict = ""};
    uint64_t operations = scenario->budgets.operations;
    history_init(&outcome->history,
                 operations < HISTORY_FULL ? (uint32_t)operations : HISTORY_FULL - 1, VALUES_MAX);
    outcome->faults = arena_array(&outcome->arena, struct outcome_fault, SCENARIO_FAULTS_MAX);
}

void outcome_deinit(struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        verdict_deinit(&outcome->checks[i].verdict);
    json_decref(outcome->notes);
    rpo_losses_deinit(&outcome->losses);
    rto_table_deinit(&outcome->rto);
    staleness_table_deinit(&outcome->staleness);
    chain_forks_deinit(&outcome->forks);
    user_log_deinit(&outcome->user_log);
    history_deinit(&outcome->history);
    history_deinit(&outcome->unjudged.history);
    arena_deinit(&outcome->arena);
    *outcome = (struct outcome){0};
}

static const char *text_of(struct outcome *outcome, const char *format, va_list arguments)
{
    char text[1024];
    int len = vsnprintf(text, sizeof(text), format, arguments);
    check(len >= 0);
    return bytes_copy_text(&outcome->arena, bytes_text(text));
}

const char *outcome_text(struct outcome *outcome, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const char *text = text_of(outcome, format, arguments);
    va_end(arguments);
    return text;
}

/* Verdicts ask whether a kind has occurred, so the last places are for one event of each kind. */
static bool has_room(const struct outcome *outcome, const char *kind)
{
    enum { KINDS_MAX = 64 };
    for (uint32_t i = OUTCOME_EVENTS_MAX - KINDS_MAX; i < outcome->event_count; i++)
        if (strcmp(outcome->events[i].kind, kind) == 0)
            return false;
    return outcome->event_count < OUTCOME_EVENTS_MAX;
}

void outcome_event(struct outcome *outcome, uint64_t at_ns, uint8_t region, const char *kind,
                   const char *format, ...)
{
    if (!has_room(outcome, kind))
        return;
    va_list arguments;
    va_start(arguments, format);
    const char *text = text_of(outcome, format, arguments);
    va_end(arguments);
    *arena_add(&outcome->arena, outcome->events, outcome->event_count, outcome->event_cap) =
        (struct outcome_event){at_ns, region, kind, text};
}

/* Copies a table's name once, so that a cluster does not grow with each election. */
static const char *keep_gap_table(struct outcome *outcome, const char *table)
{
    for (uint32_t i = outcome->leader_gap_count; i-- > 0;)
        if (strcmp(outcome->leader_gaps[i].table, table) == 0)
            return outcome->leader_gaps[i].table;
    return outcome_text(outcome, "%s", table);
}

void outcome_add_leader_gap(struct outcome *outcome, struct outcome_leader_gap gap)
{
    if (gap.from_ns < outcome->began_ns)
        gap.from_ns = outcome->began_ns;
    if (gap.to_ns <= gap.from_ns || !scenario_counts_table(outcome->scenario, gap.table))
        return;
    gap.table = keep_gap_table(outcome, gap.table);
    if (outcome->leader_gap_count == OUTCOME_LEADER_GAPS_MAX) {
        struct outcome_leader_gap *gaps = outcome->leader_gaps;
        uint32_t shortest = 0;
        for (uint32_t i = 1; i < OUTCOME_LEADER_GAPS_MAX / 2; i++)
            if (outcome_gap_ns(&gaps[i]) < outcome_gap_ns(&gaps[shortest]))
                shortest = i;
        memmove(&gaps[shortest], &gaps[shortest + 1],
                (--outcome->leader_gap_count - shortest) * sizeof(*gaps));
    }
    *arena_add(&outcome->arena, outcome->leader_gaps, outcome->leader_gap_count,
               outcome->leader_gap_cap) = gap;
}

struct outcome_fault *outcome_fault(struct outcome *outcome)
{
    return outcome->fault_count == SCENARIO_FAULTS_MAX ? NULL
                                                       : &outcome->faults[outcome->fault_count++];
}

const char *outcome_fault_scope(const struct outcome_fault *fault)
{
    bool narrows =
        fault->scope != NULL && fault->scope[0] != 0 && fault->verb != VERB_METADATA_STOP;
    return narrows ? fault->scope : NULL;
}

void outcome_fault_print(const struct outcome_fault *fault, struct buf *to)
{
    buf_append_text(to, fault->target == NULL ? "" : fault->target);
    if (outcome_fault_scope(fault) != NULL)
        buf_printf(to, ", %s", fault->scope);
}

struct outcome_sample *outcome_sample(struct outcome *outcome, uint64_t at_ns)
{
    struct outcome_sample *sample =
        arena_add(&outcome->arena, outcome->samples, outcome->sample_count, outcome->sample_cap);
    sample->at_ns = at_ns;
    return sample;
}

bool outcome_fell_short(const struct outcome *outcome)
{
    return (double)outcome->begun_per_s < 0.9 * (double)outcome->asked_per_s;
}

/* ---- Tables ---- */

struct outcome_table *outcome_table(struct outcome *outcome)
{
    if (outcome->table_count == OUTCOME_TABLES_MAX)
        return NULL;
    return arena_add(&outcome->arena, outcome->tables, outcome->table_count, outcome->table_cap);
}

bool outcome_fault_is_commanded(const struct outcome_fault *fault)
{
    return fault->id != NULL &&
           strncmp(fault->id, OUTCOME_COMMAND_ID, strlen(OUTCOME_COMMAND_ID)) == 0;
}

struct outcome_table *outcome_unjudged_table(struct outcome *outcome)
{
    struct outcome_unjudged *all = &outcome->unjudged;
    return arena_add(&outcome->arena, all->tables, all->table_count, all->table_cap);
}

const char *outcome_regions_text(struct outcome *outcome, uint64_t regions)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    const char *text = "";
    for (uint8_t i = 0; i < cluster->region_count; i = scenario_next_data(cluster, i))
        if (regions >> i & 1)
            text =
                outcome_text(outcome, "%s%s%s", text, *text ? ", " : "", cluster->region[i].name);
    return text;
}

const struct outcome_table *outcome_find_emptied(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct outcome_table *table = &outcome->tables[i];
        if (outcome_table_is_lost(table) && table->final.away == 0 && table->had_items)
            return table;
    }
    return NULL;
}

bool outcome_has_namesake(const struct outcome *outcome, const struct outcome_table *table)
{
    for (uint32_t i = 0; i < outcome->table_count && table->fate == OUTCOME_TABLE_KEPT; i++) {
        const struct outcome_table *other = &outcome->tables[i];
        if (other != table && other->fate == OUTCOME_TABLE_KEPT &&
            strcmp(other->name, table->name) == 0)
            return true;
    }
    return false;
}

bool outcome_is_relative(const struct outcome_table *table, const struct outcome_table *other)
{
    return other != table && other->fate == OUTCOME_TABLE_KEPT && table->final.family != NULL &&
           other->final.family != NULL && strcmp(table->final.family, other->final.family) == 0;
}

const char *outcome_table_text(struct outcome *outcome, const struct outcome_table *table)
{
    if (!outcome_has_namesake(outcome, table))
        return table->name;
    return outcome_text(outcome, "%s (%s)", table->name,
                        outcome_regions_text(outcome, table->regions));
}

/* ---- Losses of disks ---- */

void outcome_lost(struct outcome *outcome, uint64_t at_ns, uint8_t region,
                  enum outcome_loss_why why, bool kept)
{
    for (uint32_t i = 0; i < outcome->disk_loss_count; i++) {
        struct outcome_loss *other = &outcome->disk_losses[i];
        if (other->region == region && other->at_ns == at_ns && other->why == why)
            return;
        if (other->region == region && kept)
            other->kept = false; /* the later one is kept in its place */
    }
    *arena_add(&outcome->arena, outcome->disk_losses, outcome->disk_loss_count,
               outcome->disk_loss_cap) = (struct outcome_loss){at_ns, region, (uint8_t)why, kept};
    outcome->lost_regions |= UINT64_C(1) << region;
    if (outcome->lost_ns == RPO_NEVER || at_ns > outcome->lost_ns)
        outcome->lost_ns = at_ns;
}

const char *outcome_loss_text(enum outcome_loss_why why)
{
    static const char *const texts[OUTCOME_LOSS_WHY_COUNT] = {
        [OUTCOME_LOSS_WIPED] = "its disk was wiped",
        [OUTCOME_LOSS_DISCARDED] = "its damaged store was set aside: it begins empty",
        [OUTCOME_LOSS_DAMAGED] = "it serves what the damage has left of its store",
        [OUTCOME_LOSS_UNSYNCED] = "it lost what was not synced",
        [OUTCOME_LOSS_DOWN] = "it did not come back",
        [OUTCOME_LOSS_FORGOTTEN] = "it was forgotten",
        [OUTCOME_LOSS_REWOUND] = "its store came back in an older state"};
    return texts[why];
}

bool outcome_loss_is_total(const struct outcome_loss *loss)
{
    return loss->why == OUTCOME_LOSS_WIPED || loss->why == OUTCOME_LOSS_DISCARDED ||
           loss->why == OUTCOME_LOSS_FORGOTTEN;
}

uint64_t outcome_death_ns(const struct outcome *outcome, uint8_t region, uint64_t now_ns)
{
    uint64_t death_ns = now_ns;
    for (uint32_t i = outcome->event_count; i > 0; i--) {
        const struct outcome_event *event = &outcome->events[i - 1];
        if (event->region != region)
            continue;
        if (strcmp(event->kind, "down") == 0)
            death_ns = event->at_ns;
        else if (strcmp(event->kind, "up") == 0)
            break;
    }
    return death_ns;
}

bool outcome_add_tally(struct outcome *outcome, struct takeover_tally tally)
{
    struct takeover_counts *counts = &outcome->homes.counts;
    if (counts->tally_count == OUTCOME_TALLIES_MAX)
        return false;
    *arena_add(&outcome->arena, counts->tallies, counts->tally_count, outcome->homes.tally_cap) =
        tally;
    return true;
}

bool outcome_add_outage(struct outcome *outcome, struct takeover_outage outage)
{
    struct outcome_homes *homes = &outcome->homes;
    if (homes->outage_count == OUTCOME_OUTAGES_MAX)
        return false;
    *arena_add(&outcome->arena, homes->outages, homes->outage_count, homes->outage_cap) = outage;
    return true;
}

bool outcome_add_stray(struct outcome *outcome, struct outcome_stray stray)
{
    struct outcome_homes *homes = &outcome->homes;
    uint32_t at = homes->stray_count;
    homes->strays =
        arena_grow(&outcome->arena, homes->strays, at, &homes->stray_cap, sizeof(stray));
    for (; at > 0 && homes->strays[at - 1].at_ns > stray.at_ns; at--)
        homes->strays[at] = homes->strays[at - 1];
    homes->strays[at] = stray;
    if (homes->stray_count == OUTCOME_STRAYS_MAX)
        return false;
    homes->stray_count++;
    return true;
}

bool outcome_has_departed(const struct outcome_table *table)
{
    return table->fate == OUTCOME_TABLE_KEPT && table->final.family != NULL &&
           strcmp(table->final.family, table->id) != 0;
}

const char *outcome_find_event(const struct outcome *outcome, const char *kind)
{
    for (uint32_t i = 0; i < outcome->event_count; i++)
        if (strcmp(outcome->events[i].kind, kind) == 0)
            return outcome->events[i].text;
    return NULL;
}

bool outcome_leaves_out(const struct outcome *outcome, uint16_t origin)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    for (uint8_t i = 0; i < cluster->region_count; i++)
        if (cluster->region[i].id == origin)
            return outcome->left_out_regions >> i & 1;
    return outcome->left_out_regions != 0;
}
