/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/history/journal/hits.h"

#include "chaos/history/calls.h"
#include "conflict/base/array.h"
#include "conflict/hlc.h"

struct journal_hit {
    uint32_t first, end; /* its operations */
    bool doubtful;
};

struct known { /* of one item, up to some row */
    uint64_t acked_ns, answered_ns;
    uint32_t acked, made; /* the newest acknowledged version, and the newest of all */
    bool unseen;          /* since then, a retry has acknowledged what no Region has told */
    bool gone; /* since then, the Region of that write has lacked the item, as after its expiry */
    bool deleted; /* since then, a delete was acknowledged that found nothing */
    uint8_t region;
};

/* An entry can outlive its table, and the versions of two tables cannot be compared. */
void journal_hits_add(struct journal_history *builder, uint32_t first, bool doubtful)
{
    const struct versions *versions = builder->versions;
    for (uint32_t i = first; i < builder->history->count; i++) {
        const struct history_op *op = &builder->history->ops[i];
        doubtful |= op->key != HISTORY_KEY_NONE &&
                    versions->items[op->key].table != versions->names[op->table].served[op->region];
    }
    builder->tally->hits.count++;
    *array_add(builder->hits, builder->hit_count, builder->hit_cap) =
        (struct journal_hit){first, builder->history->count, doubtful || versions->keys_unknown};
}

static bool is_newer(const struct versions *versions, uint32_t one, uint32_t other)
{
    return other == 0 ||
           version_compare(versions->at[one].version, versions->at[other].version) > 0;
}

static void follow_write(const struct calls *calls, const struct versions *versions, uint32_t index,
                         struct known *known)
{
    const struct history_op *op = &calls->history->ops[index];
    const struct call call = calls_of(calls, index);
    uint32_t version = op->written != 0 ? (uint32_t)op->written : call.version;
    const struct versions_entry *entry = &versions->at[version];
    bool acked = op->written != 0 ? entry->told : op->outcome == HISTORY_OK;
    if (op->written == 0 && (version == 0 || entry->guessed || entry->maker > index)) {
        known->unseen |= acked && call.unanswered > 0;
        known->deleted |= acked && op->kind == HISTORY_DELETE;
        return;
    }
    if (is_newer(versions, version, known->made))
        known->made = version;
    if (acked && is_newer(versions, version, known->acked))
        *known = (struct known){op->written != 0 ? entry->made_ns : op->return_ns, op->return_ns,
                                .acked = version, .made = known->made, .region = op->region};
}

/* Only a read shows that Time to Live has deleted the item. */
static void follow_read(const struct versions *versions, const struct history_op *op,
                        struct known *known)
{
    bool absent = op->saw == HISTORY_SAW_ABSENT ||
                  (op->saw == HISTORY_SAW_VALUE && versions->at[op->value].deletion);
    known->gone |= absent && !op->cached && !op->stale && op->region == known->region &&
                   op->invoke_ns >= known->acked_ns &&
                   versions_final_state(versions, &versions->items[op->key])->expiring;
}

/* Whether the newest version may be from before the history. A fast clock makes one last longer. */
static bool past_may_win(const struct versions *versions, const struct history_op *op,
                         const struct known *known)
{
    if (known->acked == 0)
        return versions->has_past;
    return versions->items[op->key].modes & VERSIONS_EVENTUAL &&
           hlc_ms(versions->at[known->acked].version.hlc) < versions->past_ms;
}

static void judge(struct journal_history *builder, struct journal_hit hit, const struct known *all)
{
    const struct versions *versions = builder->versions;
    bool stale = false, excused = false;
    for (uint32_t i = hit.first; i < hit.end; i++) {
        const struct history_op *op = &builder->history->ops[i];
        const struct known *known = &all[op->key == HISTORY_KEY_NONE ? 0 : op->key];
        uint32_t found = op->saw == HISTORY_SAW_VALUE ? (uint32_t)op->value : 0;
        bool absent = found == 0 || versions->at[found].deletion;
        hit.doubtful |= known->unseen || past_may_win(versions, op, known);
        /* The table has changed in a way that no response has named to the program. */
        hit.doubtful |= known->deleted && !absent;
        hit.doubtful |= known->made != known->acked && is_newer(versions, known->made, found) &&
                        !(absent && versions->at[known->made].deletion);
        if (known->acked == 0 || !is_newer(versions, known->acked, found))
            continue;
        if (absent && (known->gone || versions->at[known->acked].deletion ||
                       versions->at[known->made].deletion)) {
            excused = true;
            continue;
        }
        bool may_be_deleted = versions->keys_unknown || versions->items[op->key].unanswered_delete;
        stale |= known->acked_ns <= op->invoke_ns && !(absent && may_be_deleted);
        hit.doubtful = true;
        if (op->invoke_ns > known->answered_ns + builder->tally->hits.stale_ns)
            builder->tally->hits.stale_ns = op->invoke_ns - known->answered_ns;
    }
    builder->tally->hits.stale += stale;
    builder->tally->hits.doubtful += hit.doubtful && !stale;
    builder->tally->hits.excused += excused && !hit.doubtful;
}

void journal_hits_judge(struct journal_history *builder)
{
    if (builder->hit_count == 0)
        return;
    struct versions *versions = builder->versions;
    struct known *known cleanup(array_free) = xcalloc(versions->item_count, sizeof(*known));
    struct calls calls cleanup(calls_deinit);
    calls_init(&calls, builder->history, versions, builder->region_ids);
    for (uint32_t nth = 0, index = 0; nth < builder->hit_count; nth++) {
        for (; index < builder->hits[nth].first; index++) {
            const struct history_op *op = &builder->history->ops[index];
            if (op->key == HISTORY_KEY_NONE)
                continue;
            if (op->kind == HISTORY_READ)
                follow_read(versions, op, &known[op->key]);
            else
                follow_write(&calls, versions, index, &known[op->key]);
        }
        judge(builder, builder->hits[nth], known);
    }
    builder->hit_count = 0;
}
