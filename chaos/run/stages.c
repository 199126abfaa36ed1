/* SPDX-License-Identifier: Apache-2.0 */
/* What comes between a cluster's start and its end, one stage after the other. A stage that asks
 * others for something goes on when they call back; one that waits looks ten times a second. From
 * STAGE_READY to STAGE_SETTLE, the scenario's engine decides when the next stage begins
 * (timeline.c). */

#include <string.h>

#include "chaos/aws/host.h"
#include "chaos/run/run_internal.h"
#include "chaos/tables/load.h"
#include "conflict/base/check.h"
#include "conflict/base/time_units.h"

#define PREPARE_NS (60 * SECOND_NS)
#define LOOK_NS (30 * SECOND_NS)
#define SCAN_NS (60 * SECOND_NS)

static bool is_strong(const struct run *run)
{
    return run->scenario->cluster.mode == SCENARIO_STRONG;
}

static uint64_t running(const struct run *run, bool data_only)
{
    uint64_t bits = 0;
    for (uint32_t i = 0; i < run->cluster.region_count; i++)
        if (run->cluster.regions[i].state == REGION_RUNNING &&
            !(data_only && run->cluster.regions[i].witness))
            bits |= UINT64_C(1) << i;
    return bits;
}

/* ---- After each ---- */

static void on_prepared(void *context, bool good, const char *error)
{
    struct run *run = context;
    if (run->stage != STAGE_PREPARE)
        return;
    if (good)
        service_prepare(run);
    else
        run_fail(run, "the tables could not be made: %s",
                 error == NULL ? "no reason given" : error);
}

static void on_drained(void *context, bool good, const char *error)
{
    struct run *run = context;
    (void)good, (void)error; /* what was not answered is recorded so */
    if (run->stage != STAGE_DRAIN)
        return;
    instances_set_quiet(run->cluster.instances, true); /* a check that writes would never cease */
    stage_enter(run, STAGE_HEAL);
    workers_tick(run);
}

static void on_looked(void *context, bool good, const char *error)
{
    struct run *run = context;
    if (run->stage != STAGE_LOOK)
        return;
    if (!good)
        run_note(run, "the last look is not whole: %s", error == NULL ? "" : error);
    stage_enter(run, is_strong(run) ? STAGE_SCAN : STAGE_LEDGERS);
}

static void on_ledgers(void *context, bool good, const char *error)
{
    struct run *run = context;
    if (run->stage != STAGE_LEDGERS)
        return;
    if (!good)
        run_fail(run, "%s", error);
    else
        stage_enter(run, STAGE_SCAN);
}

static struct converge_scan *keep_scans(struct run *run, uint32_t *ret_count)
{
    struct arena *arena = &run->evidence.arena;
    const struct converge_scan *from = workload_scans(run->workload, ret_count);
    struct converge_scan *to = arena_array(arena, struct converge_scan, *ret_count + 1);
    for (uint32_t i = 0; i < *ret_count; i++) {
        to[i] = from[i];
        to[i].items = arena_copy(arena, from[i].items, from[i].count * sizeof(*from[i].items));
    }
    return to;
}

static void on_scanned(void *context, bool good, const char *error)
{
    struct run *run = context;
    struct evidence *evidence = &run->evidence;
    if (run->stage != STAGE_SCAN && run->stage != STAGE_RESCAN)
        return;
    if (!good) {
        run_fail(run, "the tables could not be scanned: %s", error == NULL ? "" : error);
        return;
    }
    if (!run_has_program(run) && run->stage == STAGE_RESCAN)
        evidence->rescans = keep_scans(run, &evidence->rescan_count);
    else if (!run_has_program(run))
        evidence->scans = keep_scans(run, &evidence->scan_count);
    if (run->stage == STAGE_SCAN && scenario_looks_for_zombies(run->scenario))
        stage_enter(run, STAGE_TOMBSTONES);
    else
        stage_enter(run, STAGE_HOMES);
}

static void end_recount(struct run *run)
{
    late_writes_check(run);
    if (run->stage != STAGE_RECOUNT)
        return;
    if (run_has_program(run))
        program_tables_conclude(run, running(run, true));
    if (run->scenario->homes != NULL)
        home_counts_conclude(run);
    stage_enter(run, user_check_is_due(run) ? STAGE_CHECK : STAGE_END);
}

static void on_recounted(void *context, uint64_t count, const char *error)
{
    struct run *run = context;
    run->evidence.region_rpo_count = count;
    if (count == UINT64_MAX) {
        run->evidence.region_rpo_why = evidence_text(&run->evidence, "%s", error);
        if (!run_has_program(run)) /* a program's losses are counted from its journal */
            run_note(run, "the Regions' own count of what was lost is not known: %s", error);
    }
    run_end_loop(run);
    if (run->stage == STAGE_RECOUNT)
        end_recount(run);
}

static void note_down(struct run *run)
{
    uint64_t all = (UINT64_C(1) << run->cluster.region_count) - 1;
    evidence_note_down(&run->evidence, run->loop.mono_ns, all & ~running(run, false));
}

/* ---- Entering ---- */

/* The Regions that there is something to read in. */
static uint64_t readable(const struct run *run)
{
    return running(run, true) & ~run->evidence.gone_regions;
}

/* Only where the workload knows its items, and somebody is there to ask. */
static void begin_look(struct run *run)
{
    if (running(run, true) == 0)
        run_fail(run, "no Region is running any more");
    else if (watch_history(run->watch)->incomplete)
        run_fail(run, "the Regions have told of too many tables, or of one that cannot be read");
    else if (scenario_knows_items(run->scenario))
        workload_final_read(run->workload, readable(run), LOOK_NS, on_looked, run);
    else
        stage_enter(run, is_strong(run) && !run_has_program(run) ? STAGE_SCAN : STAGE_LEDGERS);
}

static void close_evidence(struct run *run)
{
    if (run->evidence_closed)
        return;
    run->evidence_closed = true;
    program_end(run);
    requests_end(run);
    dependencies_copy_needs(run->dependencies, &run->evidence); /* a check gets a first verdict */
    run->evidence.ended_ns = run->loop.mono_ns;
    if (run->watch != NULL)
        groups_note_open_gaps(watch_groups(run->watch), &run->evidence);
    /* Keep the tables' key names. The judge needs them to match a failed write with its retry. */
    if (run->watch != NULL && run_has_program(run) && run->evidence.table_count == 0)
        replica_history_list_unjudged(watch_history(run->watch), &run->evidence);
    watch_add_peaks(run->watch, &run->evidence);
    load_conclude(&run->load, &run->evidence);
    note_down(run);
    run_end_faults(run);
}

/* Faults end first, so that nothing is started again. */
static void end(struct run *run)
{
    close_evidence(run);
    listing_end(run);
    recount_stop(run->recount);
    load_cancel(run->table_load);
    instances_stop(run->cluster.instances);
    cluster_stop(&run->cluster);
    run_end_loop(run);
}

/* Why the Regions cannot count what the loss took; NULL: they can. What a Region still has of a
 * store that was damaged, or not synced, nobody can tell from outside. */
static const char *uncounted(const struct evidence_loss *loss)
{
    switch (loss->why) {
    case EVIDENCE_LOSS_WIPED:
    case EVIDENCE_LOSS_DISCARDED:
    case EVIDENCE_LOSS_FORGOTTEN:
        return loss->kept ? NULL : "not counted: what the lost disk held was not kept";
    case EVIDENCE_LOSS_DAMAGED:
        return "not counted: a Region serves what was left of its damaged store";
    case EVIDENCE_LOSS_UNSYNCED:
    case EVIDENCE_LOSS_REWOUND:
        return "not counted: it had not reached the disk";
    case EVIDENCE_LOSS_DOWN:
        return "not counted: a Region did not come back";
    case EVIDENCE_LOSS_WHY_COUNT:
        break;
    }
    check_unreachable();
}

/* Of one Region that lost its disk. Of several nobody kept the books: what one had of another went
 * down with it, and a disk that is lost again leaves only its last data. */
static void begin_recount(struct run *run)
{
    struct evidence *evidence = &run->evidence;
    const struct evidence_loss *lost = NULL;
    uint32_t losses = 0;
    note_down(run);
    for (uint32_t i = 0; i < evidence->disk_loss_count && (run_has_program(run) || !is_strong(run));
         i++)
        if (evidence->disk_losses[i].region < run->scenario->cluster.data_count) {
            lost = &evidence->disk_losses[i];
            losses++;
        }
    const char *why = losses > 1 ? "not counted: several losses" : lost ? uncounted(lost) : NULL;
    if (why != NULL)
        on_recounted(run, UINT64_MAX, why);
    else if (lost != NULL)
        run->recount = recount_begin(&run->cluster, watch_history(run->watch), lost,
                                     running(run, true), on_recounted, run);
    if (run->recount == NULL && run->stage == STAGE_RECOUNT)
        end_recount(run);
}

void stage_enter(struct run *run, enum run_stage stage)
{
    run->stage = stage;
    run->stage_ns = run->loop.mono_ns;
    run->entered = false;
    dependencies_set_running(run->dependencies, stage == STAGE_PHASES);
    switch (stage) {
    case STAGE_PREPARE:
        progress_stage(run, "making the tables");
        workload_prepare(run->workload, PREPARE_NS, on_prepared, run);
        return;
    case STAGE_READY:
        timeline_begin(run);
        return;
    case STAGE_PHASES:
        run->evidence.began_wall_ms = run->loop.wall_ms;
        aws_record(&run->cluster, &run->evidence);
        progress_begin(run);
        return;
    case STAGE_DRAIN:
        progress_stage(run, "waiting for the last answers");
        program_tick(run);
        step_stop(run);
        /* End the users' history before their load, because the stop is no error. */
        instances_copy_logs(run->cluster.instances, 0, &run->evidence.balancer_log,
                            &run->evidence.operations);
        run->operations.stopped_ns = run->loop.mono_ns;
        requests_end(run);
        workload_stop(run->workload, on_drained, run);
        return;
    case STAGE_HOMES:
        if (run->scenario->homes != NULL)
            home_counts_ask(run);
        else
            stage_enter(run, STAGE_RECOUNT);
        return;
    case STAGE_RECOUNT:
        begin_recount(run);
        return;
    case STAGE_START:
    case STAGE_HEAL: /* the engine says when */
    case STAGE_CHECK:
    case STAGE_END: /* not from within what is to be freed */
        return;
    case STAGE_SETTLE:
        progress_stage(run, is_strong(run) ? "waiting until all have caught up"
                                           : "waiting until all Regions have the same");
        return;
    case STAGE_LOOK:
        progress_stage(run, "reading everything once more");
        begin_look(run);
        return;
    case STAGE_LEDGERS:
        run->ledger = ledger_read(&run->cluster, run->workload, &run->evidence, on_ledgers, run);
        if (run->ledger == NULL)
            run_fail(run, "no Region is running any more");
        return;
    case STAGE_SCAN:
    case STAGE_RESCAN:
        if (stage == STAGE_SCAN && run_has_program(run))
            program_tables_list(run, running(run, true));
        if (run_has_program(run))
            listing_begin(run, readable(run), on_scanned);
        else
            workload_scan(run->workload, readable(run), SCAN_NS, on_scanned, run);
        return;
    case STAGE_TOMBSTONES:
        progress_stage(run, "letting tombstones go, to see whether anything comes back");
        tombstone_expiry_begin(run);
        return;
    }
    check_unreachable();
}

/* ---- Waiting ---- */

void stage_tick(struct run *run)
{
    late_writes_check(run);
    switch (run->stage) {
    case STAGE_READY:
    case STAGE_PHASES:
    case STAGE_HEAL:
    case STAGE_SETTLE:
        workers_tick(run);
        timeline_tick(run);
        return;
    case STAGE_SCAN:
    case STAGE_RESCAN:
        if (run_has_program(run))
            listing_tick(run);
        return;
    case STAGE_TOMBSTONES:
        tombstone_expiry_tick(run);
        return;
    case STAGE_HOMES:
        if (home_counts_answered(run))
            stage_enter(run, STAGE_RECOUNT);
        return;
    case STAGE_CHECK:
        if (!run->evidence_closed) {
            close_evidence(run);
            user_check_begin(run);
        }
        user_check_tick(run);
        return;
    case STAGE_END:
        if (!run->entered) {
            run->entered = true;
            end(run);
        }
        return;
    case STAGE_PREPARE:
        setup_command_tick(run);
        return;
    case STAGE_START:
    case STAGE_DRAIN:
    case STAGE_LOOK:
    case STAGE_LEDGERS:
    case STAGE_RECOUNT:
        return;
    }
    check_unreachable();
}
