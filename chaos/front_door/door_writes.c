/* SPDX-License-Identifier: Apache-2.0 */
/* A tail has the version that a request found of each item. So two writes conflict if neither found
 * the other's version or a higher one, in whichever order their responses come. */

#include "chaos/front_door/door_writes.h"

#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

/* A page that notices one kind of change without showing the item also notices the later kinds. */
enum change { CREATED, REPLACED, DELETED, CHANGE_COUNT };

struct run_write {
    struct call *call; /* NULL: the run was paused */
    uint32_t item;     /* its index among the call's */
    uint32_t older;    /* the next in its list of door_writes.unread */
    struct version version, found;
    uint64_t failures; /* count_failures at its time */
    enum change change;
    bool conditional;
};

void door_writes_deinit(struct door_writes *writes)
{
    free(writes->at);
    json_decref(writes->winners);
    json_decref(writes->unread);
    *writes = (struct door_writes){0};
}

/* A table that is made anew has other items. */
static uint64_t hash_table(const struct door_trace *trace, struct bytes name)
{
    return hash_on(set_get(trace->creations, hash_on(0, name)), name);
}

static uint64_t hash_list(uint64_t table, uint16_t origin, enum change change)
{
    return table + (uint64_t)origin * CHANGE_COUNT + change;
}

/* ---- Writes that another Region could notice ---- */

static void notice(const struct run_write *write)
{
    if (write->call == NULL || write->item >= STORY_ITEMS_MAX)
        return;
    write->call->fits |= REQUEST_KINDS_REPLICATION;
    write->call->replication.noticed[write->item / 8] |= (uint8_t)(1u << write->item % 8);
}

/* Marks the writes that may have shaped a page although the tail does not name their items. */
static void notice_unnamed(struct door_writes *writes, const struct door_trace *trace,
                           const struct trace_try *page)
{
    const struct tail *tail = &page->tail;
    uint64_t table = hash_table(trace, page->targets.at[0].table);
    bool names_all =
        tail->table_count > 0 && tail->count <= tail->tables[0].item_count && page->position == 0;
    enum change first = !names_all ? CREATED : door_trace_selects(page) ? REPLACED : DELETED;
    for (uint16_t origin = 1; origin <= REGION_ID_MAX; origin++) {
        if (origin == page->call->point.region || (writes->origins >> origin & 1) == 0)
            continue;
        for (enum change change = first; change < CHANGE_COUNT; change++) {
            uint64_t list = hash_list(table, origin, change);
            for (uint32_t at = set_get(writes->unread, list); at > 0; at = writes->at[at - 1].older)
                notice(&writes->at[at - 1]);
            set_remove(writes->unread, list);
        }
    }
}

/* ---- Conflicts ---- */

/* Returns a number that changes whenever a Region dies or is paused. */
static uint64_t count_failures(struct cluster *cluster)
{
    uint64_t count = 0;
    cluster_each(region, cluster)
        count += region->starts - (region->process != NULL && region->state != REGION_PAUSED);
    return count;
}

static bool has_seen(const struct run_write *write, const struct run_write *other)
{
    /* The tombstone may have been collected. */
    bool found_gone = other->change == DELETED && version_is_none(write->found) &&
                      version_compare(write->version, other->version) > 0;
    return found_gone || version_compare(write->found, other->version) >= 0;
}

static void note_conflict(const struct door_trace *trace, const struct run_write *first,
                          const struct run_write *second)
{
    bool granted_twice = first->conditional && second->conditional;
    bool agree = first->change == DELETED && second->change == DELETED && !granted_twice;
    if (first->call == NULL || second->call == NULL || agree ||
        first->version.origin == second->version.origin || first->failures != second->failures ||
        has_seen(second, first) || has_seen(first, second) ||
        first->call->replication.granted_twice)
        return;
    first->call->replication.rival = door_trace_place(trace, second->call);
    first->call->replication.overwritten = version_compare(first->version, second->version) < 0;
    first->call->replication.granted_twice = granted_twice;
}

/* ---- Responses ---- */

static enum change change_of(const struct tail_item *item)
{
    if (item->effect == OP_EFFECT_DELETE)
        return DELETED;
    return version_is_none(item->found) || item->found_deleted ? CREATED : REPLACED;
}

static void add_write(struct door_writes *writes, const struct door_trace *trace, uint64_t table,
                      uint64_t item, struct run_write write)
{
    uint64_t list = hash_list(table, write.version.origin, write.change);
    uint32_t winner = set_get(writes->winners, item);
    if (writes->count == writes->cap) {
        writes->cap = writes->cap * 2 + 16;
        writes->at = xrealloc(writes->at, writes->cap * sizeof(*writes->at));
    }
    write.older = set_get(writes->unread, list);
    writes->at[writes->count++] = write;
    writes->origins |= UINT64_C(1) << write.version.origin;
    set_put(&writes->unread, list, writes->count);
    if (winner > 0)
        note_conflict(trace, &writes->at[winner - 1], &write);
    if (winner == 0 || version_compare(write.version, writes->at[winner - 1].version) > 0)
        set_put(&writes->winners, item, writes->count);
}

void door_writes_note(struct door_writes *writes, struct door_trace *trace,
                      const struct trace_try *attempt, struct cluster *cluster)
{
    struct call *call = attempt->call;
    uint32_t written = 0;
    if (attempt->tail.head.outcome != OP_OUTCOME_DONE)
        return;
    if (call != NULL && !door_trace_names_items(attempt))
        notice_unnamed(writes, trace, attempt);
    for (uint32_t i = 0; i < attempt->tail.table_count; i++) {
        const struct tail_table *table = &attempt->tail.tables[i];
        uint64_t of_table = hash_table(trace, table->name);
        for (uint32_t j = 0; j < table->item_count && table->mode == TABLE_EVENTUAL; j++) {
            const struct tail_item *item = &table->items[j];
            uint64_t of_item = hash_on(of_table, item->key);
            uint32_t winner = set_get(writes->winners, of_item);
            bool wrote = op_effect_writes(item->effect) && !version_is_none(item->version);
            /* A home rule may have forwarded the write. */
            if (call != NULL && winner > 0 &&
                writes->at[winner - 1].version.origin !=
                    (wrote ? item->version.origin : call->point.region))
                notice(&writes->at[winner - 1]);
            if (wrote && writes->count < DOOR_WRITES_MAX)
                add_write(writes, trace, of_table, of_item,
                          (struct run_write){
                              call, written++, .version = item->version, .found = item->found,
                              .failures = count_failures(cluster), .change = change_of(item),
                              .conditional = item->conditional});
        }
    }
    if (call != NULL && written > call->replication.item_count)
        call->replication.item_count = written;
}
