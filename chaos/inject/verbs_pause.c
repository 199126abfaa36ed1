/* SPDX-License-Identifier: Apache-2.0 */
/* Processes that are stopped as they are, and go on. Several faults may want one stopped; the last
 * that ends lets it go on. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "chaos/base/text/file.h"
#include "chaos/inject/inject_internal.h"
#include "conflict/base/alloc.h"

/* What the kernel says: T is stopped. */
static bool is_stopped(const struct fault_target *target)
{
    char path[64];
    struct buf text cleanup(buf_deinit) = {0};
    if (target->region->process == NULL)
        return false;
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)process_pid(target->region->process));
    const char *name_end = file_read(path, 512, &text) ? strrchr(buf_text(&text), ')') : NULL;
    return name_end != NULL && strncmp(name_end, ") T", 3) == 0;
}

/* False: none of its Regions runs. */
static bool pause_all(struct fault *fault)
{
    struct buf error cleanup(buf_deinit) = {0};
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        if (target->region->process != NULL)
            undo_add_process(fault->inject->undo, process_pid(target->region->process));
        if (target->region->state != REGION_PAUSED && !region_pause(target->region, &error))
            continue;
        active_faults_hold(&fault->inject->faults, &fault->active, target->index);
        fault->seen = fault->seen || is_stopped(target);
    }
    fault->times++;
    return fault->active.held != 0;
}

static void resume_all(struct fault *fault)
{
    struct buf error cleanup(buf_deinit) = {0};
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        if (!active_fault_release(&fault->active, target->index) ||
            active_faults_paused(&fault->inject->faults, target->index))
            continue;
        if (target->region->state == REGION_PAUSED)
            (void)region_resume(target->region, &error);
        if (!fault_target_killed(target))
            spare_release(target->region);
    }
}

static bool pause_begin(struct fault *fault)
{
    fault_schedule_step(fault, fault->active.began_ns);
    return pause_all(fault) || fault_refuse(fault, "it does not run");
}

static void hiccup_step(struct fault *fault, uint64_t now_ns)
{
    active_fault_step(&fault->active);
    fault_schedule_step(fault, now_ns);
    if (active_fault_is_on(&fault->active))
        pause_all(fault);
    else
        resume_all(fault);
}

static void pause_end(struct fault *fault)
{
    fault->next_ns = NEVER;
    resume_all(fault);
}

static void pause_evidence(struct fault *fault)
{
    if (fault->active.spec->verb == VERB_PROCESS_HICCUP)
        buf_printf(&fault->note, "stopped %" PRIu64 " time%s; ", fault->times,
                   plural(fault->times));
    buf_printf(&fault->note, "the process was %sseen frozen", fault->seen ? "" : "not ");
}

const struct verb verb_pause = {
    .begin = pause_begin, .step = hiccup_step, .end = pause_end, .evidence = pause_evidence};

/* ---- resume ---- */

static bool resume_begin(struct fault *fault)
{
    fault_end_others(fault);
    bool any_paused = fault->times > 0;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        any_paused = any_paused || target->region->state == REGION_PAUSED;
    return any_paused || fault_refuse(fault, "it is not paused");
}

static void resume_evidence(struct fault *fault)
{
    fault->seen = true;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        fault->seen = fault->seen && target->region->state != REGION_PAUSED;
        fault_note_state(fault, target);
    }
}

const struct verb verb_resume = {.begin = resume_begin, .evidence = resume_evidence};
