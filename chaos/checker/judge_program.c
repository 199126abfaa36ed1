/* SPDX-License-Identifier: Apache-2.0 */
/* The checkers of a user's program. They judge by versions, so they need not know what the
 * program's values mean. Each returns false, and leaves the verdict alone, if it has nothing to
 * judge. */

#include <inttypes.h>

#include "chaos/checker/excerpt.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "conflict/base/array.h"

/* ---- Missing writes ---- */

static struct missing_options missing_options_of(struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    uint16_t *ids = arena_array(&outcome->arena, uint16_t, SCENARIO_REGIONS_MAX);
    struct region_death *deaths =
        arena_array(&outcome->arena, struct region_death, evidence->disk_loss_count + 1);
    for (uint8_t i = 0; i < cluster->region_count; i++)
        ids[i] = cluster->region[i].id;
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++) {
        const struct evidence_loss *loss = &evidence->disk_losses[i];
        deaths[i] = (struct region_death){.at_ns = loss->at_ns,
                                          .region = loss->region,
                                          .reason = loss->why == EVIDENCE_LOSS_DOWN ? MISSING_DOWN
                                                                                    : MISSING_DISK,
                                          .damaged = loss->why == EVIDENCE_LOSS_DAMAGED};
    }
    return (struct missing_options){.region_ids = ids,
                                    .region_count = cluster->region_count,
                                    .deaths = deaths,
                                    .death_count = evidence->disk_loss_count,
                                    .conflicts = evidence->conflicts,
                                    .conflict_count = evidence->conflict_count,
                                    .conflicts_whole = evidence->conflicts_whole,
                                    .conflicts_read = evidence->conflicts_read,
                                    .conflicts_lost = evidence->conflicts_lost,
                                    .readings = evidence->readings,
                                    .reading_count = evidence->reading_count,
                                    .left_out = evidence->left_out_regions,
                                    .arriving = evidence->arriving,
                                    .ongoing = evidence->unsettled};
}

void judge_program_survey(const struct evidence *evidence, struct missing_writes *ret)
{
    struct outcome draft cleanup(outcome_deinit);
    struct verdict verdict cleanup(verdict_deinit);
    outcome_init(&draft, evidence);
    const struct missing_options options = missing_options_of(&draft);
    check_lost_by_version(&draft.history, draft.versions, &options, ret, &verdict);
}

/* A lost deletion brings its item back, so DAX may have hidden that item. */
static void doubt_excused_hits(struct outcome *outcome)
{
    const struct journal_tally *tally = &outcome->evidence->tally;
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        if (outcome->missing.at[i].deletion && missing_is_rpo(&outcome->missing.at[i]))
            outcome->doubtful_hits = tally->hits.doubtful + tally->hits.excused;
}

static void release_losses(void *losses)
{
    missing_writes_deinit(losses);
}

bool judge_program_losses(struct outcome *outcome, struct verdict *ret)
{
    const struct evidence *evidence = outcome->evidence;
    bool interrupted = evidence->harness != NULL && evidence->table_count == 0;
    bool bypassed = !evidence->ongoing && measure_saw_no_write(outcome);
    if (outcome->versions == NULL || interrupted || bypassed)
        return false;
    const struct missing_options options = missing_options_of(outcome);
    check_lost_by_version(&outcome->history, outcome->versions, &options, &outcome->missing, ret);
    arena_hold(&outcome->arena, release_losses, &outcome->missing);
    doubt_excused_hits(outcome);
    if (evidence->proven != NULL && evidence->tally.has_gap)
        proven_losses_recall(evidence->proven, outcome);
    return true;
}

bool judge_program_saw_all(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    for (uint32_t i = 0; i < evidence->table_count; i++)
        if (evidence->tables[i].final.expiring || evidence->tables[i].stranded_count > 0)
            return false;
    return !outcome->versions->keys_unknown && !evidence->unsettled &&
           !evidence_has_event(evidence, EVIDENCE_UNREADABLE) &&
           measure_figure(outcome, CHECKER_RPO, COUNT_UNJUDGED) == 0;
}

/* ---- Order and age of reads ---- */

/* Frees `chosen`. False: it names no item, and there is no excerpt. */
static bool take_excerpt(const struct outcome *outcome, bool *chosen, enum excerpt_reads reads,
                         struct excerpt *ret)
{
    bool any = memchr(chosen, true, outcome->versions->item_count) != NULL;
    if (any)
        excerpt_init(ret, &outcome->history, chosen, reads);
    free(chosen);
    return any;
}

bool judge_program_order(struct outcome *outcome, struct verdict *ret)
{
    const struct versions *versions = outcome->versions;
    bool *chosen = xcalloc(versions->item_count, sizeof(*chosen));
    struct excerpt excerpt cleanup(excerpt_deinit) = {0};
    for (uint32_t i = 1; i < versions->item_count; i++)
        chosen[i] = versions->items[i].modes == VERSIONS_STRONG;
    if (!take_excerpt(outcome, chosen, EXCERPT_CONDITIONS_TOO, &excerpt))
        return false;
    check_chain(&excerpt.history, &(struct chain_options){0}, NULL, ret);
    excerpt_translate(&excerpt, ret);
    return true;
}

bool judge_program_reads(struct outcome *outcome, struct verdict *ret)
{
    if (outcome->versions->writes_moved)
        return false; /* reads and writes are in different tables, so no read would look stale */
    bool *chosen = xcalloc(outcome->versions->item_count, sizeof(*chosen));
    struct staleness_table *table = &outcome->staleness;
    struct excerpt excerpt cleanup(excerpt_deinit) = {0};
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->kind == HISTORY_READ && op->outcome == HISTORY_OK)
            chosen[op->key] = true;
    }
    if (!take_excerpt(outcome, chosen, EXCERPT_READS, &excerpt))
        return false;
    check_staleness(&excerpt.history, &(struct staleness_options){0}, table, ret);
    verdict_figure(ret, "sampled", outcome->evidence->tally.sampled);
    for (uint32_t i = 0; i < table->count; i++)
        table->rows[i].worst = excerpt.sources[table->rows[i].worst];
    return true;
}

/* ---- The ledger ---- */

/* The parents of the other items were inferred with the ledger's help, so they cannot test it. */
static bool tests_ledger(const struct versions *versions, uint32_t number)
{
    const struct versions_item *item = &versions->items[number];
    const struct final_state *final = versions_final_state(versions, item);
    return final->listed && !final_lost_replica(final) && !item->has_unnamed && !item->has_rpo &&
           !item->vanished;
}

bool judge_program_ledger(struct outcome *outcome, struct verdict *ret)
{
    const struct evidence *evidence = outcome->evidence;
    const struct versions *versions = outcome->versions;
    if (!evidence->conflicts_whole || evidence->converged_ns == 0 || evidence->unsettled)
        return false;
    struct ledgers_row *rows cleanup(array_free) = xcalloc(evidence->conflict_count, sizeof(*rows));
    bool *chosen cleanup(array_free) = xcalloc(versions->item_count, sizeof(*chosen));
    struct ledgers_options options = {.rows = rows, .dead_regions = measure_lost(outcome)};
    for (uint32_t i = 0; i < evidence->conflict_count; i++) {
        const struct final_conflict *row = &evidence->conflicts[i];
        uint32_t item = versions_find_conflict(versions, row);
        chosen[item] = tests_ledger(versions, item);
        if (chosen[item])
            rows[options.row_count++] =
                (struct ledgers_row){.winner = versions_find(versions, item, row->winner),
                                     .loser = versions_find(versions, item, row->loser),
                                     .regions = row->regions,
                                     .key = item,
                                     .table = versions->tables[versions->items[item].table].name,
                                     .late = row->late};
    }
    uint64_t left_out = 0;
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        uint32_t item = outcome->history.ops[outcome->missing.at[i].op].key;
        if (outcome->missing.at[i].reason != MISSING_OVERWRITTEN)
            continue;
        chosen[item] = tests_ledger(versions, item);
        left_out += !chosen[item];
    }
    struct excerpt excerpt cleanup(excerpt_deinit);
    excerpt_init(&excerpt, &outcome->history, chosen, EXCERPT_READS);
    check_ledgers(&excerpt.history, &options, ret);
    excerpt_translate(&excerpt, ret);
    verdict_set(ret, COUNT_LEFT_OUT, left_out);
    return true;
}
