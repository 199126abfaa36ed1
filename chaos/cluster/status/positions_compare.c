/* SPDX-License-Identifier: Apache-2.0 */
/* What one Region has and another lacks. Writes are counted for each epoch by itself, because a
 * Region that has all of a new epoch may still lack the end of an old one. */

#include "chaos/cluster/status/positions.h"

struct comparison {
    const struct positions_goal *goal;
    const struct positions *noted;
    struct positions *now;
    struct positions_gap gap;
    uint32_t lack_cap;
};

static const struct positions_copy *copy_among(const struct positions_table *table,
                                               uint64_t regions, uint16_t region)
{
    return regions >> region & 1 ? table->copies[region] : NULL;
}

/* ---- Eventual tables ---- */

struct vv positions_join(const struct positions_table *table, uint32_t partition, uint64_t regions,
                         uint16_t origin)
{
    struct vv join = {0};
    for (uint16_t id = 1; id <= REGION_ID_MAX && partition < table->partition_count; id++) {
        const struct positions_copy *copy = copy_among(table, regions, id);
        const struct vv *known = copy != NULL ? &copy->logs[partition].known : NULL;
        for (uint32_t i = 0; known != NULL && i < known->count; i++)
            if (known->at[i].origin == origin)
                vv_raise(&join, origin, known->at[i].seq);
    }
    return join;
}

/* The writes of one epoch up to `seq` that none of the holders has. Each holder's own vector is
 * asked, as only that tells whether it has dropped an old epoch for want of room. */
static uint64_t count_in_epoch(const struct positions_table *table, uint32_t partition,
                               uint64_t holders, uint16_t origin, uint64_t seq)
{
    uint64_t most = version_epoch_base(version_epoch(seq));
    for (uint16_t id = 1; id <= REGION_ID_MAX && partition < table->partition_count; id++) {
        const struct positions_copy *copy = copy_among(table, holders, id);
        if (copy == NULL)
            continue;
        /* The origin has all of its present epoch, even if it answered before the write. */
        bool wrote = id == origin && copy->logs[partition].epoch == version_epoch(seq);
        if (wrote || vv_knows(&copy->logs[partition].known, origin, seq))
            return 0;
        uint64_t has = vv_in_epoch(&copy->logs[partition].known, origin, version_epoch(seq));
        most = has > most ? has : most;
    }
    return seq - most;
}

static uint64_t count_writes(const struct positions_table *noted, const struct positions_table *now,
                             uint16_t origin, uint64_t sources, uint64_t holders)
{
    uint64_t count = 0;
    for (uint32_t partition = 0; partition < noted->partition_count; partition++) {
        struct vv ends = positions_join(noted, partition, sources, origin);
        for (uint32_t i = 0; i < ends.count; i++)
            count += count_in_epoch(now, partition, holders, origin, ends.at[i].seq);
    }
    return count;
}

uint64_t positions_count_lacking(const struct positions_table *table, uint16_t origin,
                                 uint64_t sources, uint64_t holders)
{
    return count_writes(table, table, origin, sources, holders);
}

/* ---- Strong tables ---- */

bool positions_is_strong(const struct positions_table *table)
{
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if (table->copies[id] != NULL && table->copies[id]->strong)
            return true;
    return false;
}

static bool has_two_whole_copies(const struct positions_table *table)
{
    uint32_t count = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        count += table->copies[id] != NULL && !table->copies[id]->filling;
    return count >= 2;
}

/* The logs of the witnesses in `witnessed` count too, unless it is NULL. */
static uint64_t longest_log(const struct positions_table *table, uint32_t partition,
                            uint64_t regions, const struct positions *witnessed)
{
    uint64_t last = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX && partition < table->partition_count; id++) {
        const struct positions_copy *copy = copy_among(table, regions, id);
        if (copy != NULL && copy->logs[partition].last > last)
            last = copy->logs[partition].last;
        for (const struct positions_witnessed *log = witnessed ? witnessed->witnessed[id] : NULL;
             log; log = log->next)
            if (log->partition == partition && log->last > last && strcmp(log->id, table->id) == 0)
                last = log->last;
    }
    return last;
}

/* The end is the longest log, since a restarted member has forgotten how much is committed. A new
 * leader may cut off entries that were never acknowledged, and the end then moves back. Two whole
 * copies have each acknowledged entry between them. Otherwise only the witness may have it. */
static uint64_t count_entries(const struct comparison *comparison,
                              const struct positions_table *noted,
                              const struct positions_table *now, uint16_t holder)
{
    bool strong = now->copies[holder]->strong;
    const struct positions *before =
        strong && !has_two_whole_copies(noted) ? comparison->noted : NULL;
    const struct positions *after = strong && !has_two_whole_copies(now) ? comparison->now : NULL;
    uint64_t count = 0;
    for (uint32_t i = 0; i < now->partition_count; i++) {
        uint64_t was = longest_log(noted, i, comparison->goal->sources, before);
        uint64_t is = longest_log(now, i, POSITIONS_ALL, after);
        uint64_t end = is < was ? is : was, applied = now->copies[holder]->logs[i].applied;
        count += end > applied ? end - applied : 0;
    }
    return count;
}

/* ---- All tables ---- */

static void add_lack(struct comparison *comparison, enum positions_lack_kind kind,
                     struct positions_lack lack)
{
    struct positions_gap *gap = &comparison->gap;
    lack.kind = kind;
    gap->lacks = arena_grow(&comparison->now->arena, gap->lacks, gap->lack_count,
                            &comparison->lack_cap, sizeof(*gap->lacks));
    gap->lacks[gap->lack_count++] = lack;
}

static void compare_copy(struct comparison *comparison, const struct positions_table *noted,
                         const struct positions_table *now, uint16_t holder)
{
    const struct positions_goal *goal = comparison->goal;
    const struct positions_copy *copy = now->copies[holder];
    struct positions_lack lack = {.table = now->name, .region = holder};
    lack.left = copy == NULL && positions_has_relative(comparison->now, now, UINT64_C(1) << holder);
    if (copy == NULL || copy->filling)
        add_lack(comparison, copy == NULL ? POSITIONS_TABLE : POSITIONS_FILLING, lack);
    if (copy == NULL)
        return;
    lack.count = count_entries(comparison, noted, now, holder);
    if (lack.count > 0)
        add_lack(comparison, POSITIONS_ENTRIES, lack);
    for (lack.origin = 1; lack.origin <= REGION_ID_MAX && !copy->strong; lack.origin++) {
        if (goal->origin != REGION_ID_NONE && goal->origin != lack.origin)
            continue;
        lack.count = count_writes(noted, now, lack.origin, goal->sources, UINT64_C(1) << holder);
        /* The last writes of a replica that has left may arrive during the wait. */
        if (lack.count == 0 && now->copies[lack.origin] == NULL &&
            comparison->now->heard >> lack.origin & 1)
            lack.count = count_writes(now, now, lack.origin, goal->sources, UINT64_C(1) << holder);
        if (lack.count > 0)
            add_lack(comparison, POSITIONS_WRITES, lack);
    }
}

/* A member cannot leave a strong table before it is filled. */
static bool is_member(const struct positions_table *table, uint16_t region)
{
    const struct positions_copy *copy = table->copies[region];
    return table->members >> region & 1 || (copy != NULL && copy->strong && copy->filling);
}

static bool is_meant(const struct positions_table *table, const struct positions_goal *goal)
{
    return (goal->origin == REGION_ID_NONE || !positions_is_strong(table)) &&
           (table->members & (goal->sources | goal->holders)) != 0 &&
           (goal->table == NULL || strcmp(goal->table, table->name) == 0);
}

struct positions_gap positions_compare(const struct positions *noted, struct positions *now,
                                       const struct positions_goal *goal)
{
    struct comparison comparison = {.goal = goal, .noted = noted, .now = now};
    struct positions_gap *gap = &comparison.gap;
    uint64_t needed = 0;
    for (const struct positions_table *was = noted->tables; was != NULL; was = was->hh.next) {
        if (!is_meant(was, goal))
            continue;
        const struct positions_table *is = positions_find(now, was->id);
        needed |= is != NULL ? is->members : was->members;
        gap->table_count += is != NULL;
        for (uint16_t id = 1; id <= REGION_ID_MAX && is != NULL; id++)
            if ((goal->holders & now->heard) >> id & 1 && is_member(is, id))
                compare_copy(&comparison, was, is, id);
    }
    if (goal->table == NULL || needed == 0)
        needed = now->regions; /* a silent Region may have a table that no other knows */
    gap->silent = needed & ((goal->sources & ~noted->heard) | (goal->holders & ~now->heard));
    gap->closed = gap->silent == 0 && gap->lack_count == 0;
    return *gap;
}

json_t *positions_lacks_json(const struct positions_gap *gap)
{
    static const char *const kinds[] = {[POSITIONS_WRITES] = "writes",
                                        [POSITIONS_ENTRIES] = "entries",
                                        [POSITIONS_TABLE] = "table",
                                        [POSITIONS_ZONE] = "zone",
                                        [POSITIONS_FILLING] = "filling"};
    json_t *all = json_array();
    for (uint32_t i = 0; i < gap->lack_count; i++) {
        const struct positions_lack *lack = &gap->lacks[i];
        const char *origin = lack->origin != REGION_ID_NONE ? region_id_name(lack->origin) : NULL;
        json_t *count = lack->count > 0 ? json_integer((json_int_t)lack->count) : NULL;
        json_array_append_new(all, json_pack("{s:s, s:s, s:s, s:s*, s:o*, s:o*}", "table",
                                             lack->table, "region", region_id_name(lack->region),
                                             "lacks", kinds[lack->kind], "origin", origin, "count",
                                             count, "left", lack->left ? json_true() : NULL));
    }
    return all;
}
