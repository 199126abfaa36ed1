/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the Regions' answers into a sample. A Region under test may say anything: an answer that
 * cannot be read whole leaves no numbers behind. */

#include "chaos/cluster/status/positions.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

void positions_init(struct positions *sample, uint64_t regions)
{
    *sample = (struct positions){.regions = regions};
    arena_init(&sample->arena);
}

void positions_deinit(struct positions *sample)
{
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        json_decref(steal(&sample->forgotten[id]));
    HASH_CLEAR(hh, sample->tables);
    arena_deinit(&sample->arena);
}

static struct positions_table *find(const struct positions *sample, const char *id)
{
    struct positions_table *table;
    HASH_FIND_STR(sample->tables, id, table);
    return table;
}

const struct positions_table *positions_find(const struct positions *sample, const char *id)
{
    return find(sample, id);
}

static const char *family_of(const struct positions_table *table)
{
    return table->first_id != NULL ? table->first_id : table->id;
}

bool positions_has_relative(const struct positions *sample, const struct positions_table *table,
                            uint64_t regions)
{
    for (const struct positions_table *other = sample->tables; other; other = other->hh.next) {
        if (other == table || (other->first_id == NULL && table->first_id == NULL) ||
            strcmp(family_of(other), family_of(table)) != 0)
            continue;
        for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
            if (regions >> id & 1 && other->copies[id] != NULL)
                return true;
    }
    return false;
}

static struct positions_table *find_or_add(struct positions *sample,
                                           const struct status_table *shown)
{
    struct positions_table *table = find(sample, shown->id);
    if (table != NULL)
        return table;
    table = arena_new(&sample->arena, struct positions_table);
    table->id = bytes_copy_text(&sample->arena, bytes_text(shown->id));
    table->name = bytes_copy_text(&sample->arena, bytes_text(shown->name));
    table->partition_count = (uint32_t)shown->partitions;
    HASH_ADD_KEYPTR(hh, sample->tables, table->id, STATUS_ID_LEN, table);
    return table;
}

static uint64_t read_members(const struct status_table *shown, uint16_t region)
{
    uint64_t members = UINT64_C(1) << region;
    status_each(replica, shown->replicas)
        if (!replica->deleting && !replica->failed)
            members |= UINT64_C(1) << replica->region_id;
    return shown->deleting ? 0 : members;
}

static bool read_table(struct positions *sample, uint16_t region, const struct status_table *shown)
{
    if (!shown->well_formed || sample->arena.used > POSITIONS_BYTES_MAX)
        return false;
    struct positions_table *table = find_or_add(sample, shown);
    struct positions_copy *copy = arena_new(&sample->arena, struct positions_copy);
    table->copies[region] = copy;
    if (shown->first_id[0] != 0)
        table->first_id = bytes_copy_text(&sample->arena, bytes_text(shown->first_id));
    table->named |= read_members(shown, region);
    table->members = table->named & sample->regions;
    copy->strong = shown->strong;
    copy->ever_strong = shown->ever_strong;
    copy->denied = shown->denied;
    copy->paused = shown->paused;
    copy->keyless = shown->keyless && !shown->disabled;
    copy->disabled = shown->disabled;
    copy->filling = shown->creating && !shown->loading;
    copy->fenced = shown->fenced;
    copy->items = shown->items;
    copy->logs = arena_array(&sample->arena, struct positions_log, table->partition_count);
    status_each(peer, shown->peers) {
        copy->oldest_ms[peer->region_id] = peer->oldest_ms;
        if (peer->pending > 0 && peer->untimed == 0)
            copy->timed |= UINT64_C(1) << peer->region_id;
    }
    if (shown->logs.count != (copy->strong ? 0 : table->partition_count))
        return false;
    for (size_t i = 0; i < shown->logs.count; i++) {
        const struct status_log *log = &shown->logs.at[i];
        copy->logs[i].epoch = log->epoch;
        copy->logs[i].given = log->given;
        /* Nobody is left to complete the snapshot of a table without other replicas. */
        copy->filling |= log->partial && !shown->regional;
        if (!status_read_known(log, &copy->logs[i].known))
            return false;
    }
    return true;
}

void positions_hear_witness(struct positions *sample, uint16_t region,
                            const struct region_status *status)
{
    if (sample->witnessed[region] != NULL)
        return;
    status_each(group, status->groups)
        if (group->witness) {
            struct positions_witnessed log = {
                bytes_copy_text(&sample->arena, bytes_text(group->id)),
                bytes_copy_text(&sample->arena, bytes_text(group->table)), group->partition,
                group->last, sample->witnessed[region]};
            sample->witnessed[region] = arena_copy(&sample->arena, &log, sizeof(log));
        }
}

static bool read_group(struct positions *sample, uint16_t region, const struct status_group *group)
{
    struct positions_table *table = find(sample, group->id);
    struct positions_copy *copy = table != NULL ? table->copies[region] : NULL;
    if (copy == NULL || !copy->strong)
        return true; /* the Region is the table's witness, or the group is being dissolved */
    if (group->partition >= table->partition_count)
        return false;
    /* A group shows the term 0 until it has read its log. */
    copy->filling |= !group->full || group->term == 0;
    copy->logs[group->partition].last = group->last;
    copy->logs[group->partition].applied = group->applied;
    return true;
}

static struct positions_zones read_zones(const json_t *copies)
{
    uint64_t committed = json_get_whole(copies, "committed"), applied = committed;
    json_each(member, json_object_get(copies, "members"))
        if (json_has_text(member, "state", "behind") && json_get_whole(member, "applied") < applied)
            applied = json_get_whole(member, "applied");
    return (struct positions_zones){committed, applied};
}

void positions_hear(struct positions *sample, uint16_t region, const struct region_status *status)
{
    check(region_id_valid(region));
    check(!(sample->heard >> region & 1));
    bool good = status->ready && status->lists_tables;
    status_each(table, status->tables)
        good = good && read_table(sample, region, table);
    status_each(group, status->groups)
        good = good && read_group(sample, region, group);
    if (good) {
        positions_hear_witness(sample, region, status);
        sample->forgotten[region] = json_incref(json_object_get(status->json, "forgotten"));
    }
    sample->zones[region] = read_zones(json_object_get(status->json, "copies"));
    sample->heard |= (uint64_t)good << region;
    for (struct positions_table *table = sample->tables; table && !good; table = table->hh.next)
        table->copies[region] = NULL;
}

void positions_note_halted(const struct positions *sample, json_t *notes)
{
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next)
        for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
            const struct positions_copy *copy = table->copies[id];
            if (copy != NULL && (copy->keyless || copy->denied))
                json_array_append_new(
                    notes,
                    json_sprintf(
                        "table %s in %s %s", table->name, region_id_name(id),
                        copy->keyless
                            ? "is still stopped by the loss of its KMS key; see `tidemark status`"
                            : "still has a resource policy that denies its replication"));
        }
}
