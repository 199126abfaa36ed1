/* SPDX-License-Identifier: Apache-2.0 */
/* Faults that an application meets with indexes, transactions and streams. The first two are
 * settings of a Region (chaos/live/config/setting.h), which fault_target.c sends; of several on one
 * Region the latest holds. A split is done once, by each Region that the fault names. */

#include <inttypes.h>

#include "chaos/inject/inject_internal.h"
#include "conflict/base/check.h"

/* ---- index.delay, transaction.hold ---- */

static enum setting setting_of(const struct fault *fault)
{
    return fault->active.spec->verb == VERB_INDEX_DELAY ? SETTING_INDEX_DELAY
                                                        : SETTING_TRANSACTION_HOLD;
}

const struct active_fault *fault_target_setting_fault(const struct fault_target *target,
                                                      enum setting setting)
{
    enum scenario_verb verb =
        setting == SETTING_INDEX_DELAY ? VERB_INDEX_DELAY : VERB_TRANSACTION_HOLD;
    return active_faults_latest(&target->inject->faults, verb, target->index);
}

uint64_t fault_target_setting_ms(const struct fault_target *target, enum setting setting)
{
    const struct active_fault *by = fault_target_setting_fault(target, setting);
    return by == NULL ? 0 : by->spec->delay_ns / NS_PER_MS;
}

static void change(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        fault_target_changed(target, TOPIC_SETTING + setting_of(fault));
}

static bool setting_begin(struct fault *fault)
{
    change(fault);
    return true;
}

static void setting_evidence(struct fault *fault)
{
    if (fault->seen)
        fault_note(fault, "%s read back: %" PRIu64 " ms",
                   setting_of(fault) == SETTING_INDEX_DELAY ? "delay of indexes"
                                                            : "hold of transactions",
                   fault->active.spec->delay_ns / NS_PER_MS);
    else
        fault_note(fault, "no Region has said that it does so");
}

const struct verb verb_setting = {.begin = setting_begin,
                                  .end = change,
                                  .settled = fault_targets_settled,
                                  .evidence = setting_evidence};

/* ---- stream.split ---- */

enum { SPLIT_MS_MAX = 10000, SPLIT_AGAIN_MS = 200 };

/* The Regions that run and have not answered yet. */
static uint8_t split_waits(const struct fault *fault)
{
    uint8_t waits = 0;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        if (fault_target_running(target))
            waits |= bit_of(target);
    return waits & (uint8_t)~fault->answered;
}

static bool split_begin(struct fault *fault)
{
    if (split_waits(fault) == 0)
        return fault_refuse(fault, "no Region that could split the stream is running");
    fault->patience_ns = SPLIT_MS_MAX * NS_PER_MS;
    fault->next_ns = fault->active.began_ns;
    return true;
}

static void split_step(struct fault *fault, uint64_t now_ns)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        if ((fault->answered & bit_of(target)) == 0)
            fault_target_ask_split(target, fault);
    fault->next_ns = now_ns + SPLIT_AGAIN_MS * NS_PER_MS;
}

static bool split_settled(struct fault *fault)
{
    return split_waits(fault) == 0;
}

static void split_evidence(struct fault *fault)
{
    uint64_t shards = 0;
    for (uint8_t i = 0; i < fault->inject->target_count; i++)
        shards += fault->hits[i].now;
    if (shards > 0 || fault->note.len == 0) /* else it was refused, and the note says why */
        fault_note(fault, "%" PRIu64 " shard%s closed, each with a child", shards, plural(shards));
    fault->seen = shards > 0;
}

const struct verb verb_split = {
    .begin = split_begin, .step = split_step, .settled = split_settled, .evidence = split_evidence};
