/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the Regions' answers into a sample. A Region under test may say anything: an answer that
 * cannot be read whole leaves no numbers behind. */

#include "chaos/live/status/positions.h"

#include "chaos/base/text/json_get.h"
#include "chaos/live/status/status.h"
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

static struct positions_table *find_or_add(struct positions *sample, const json_t *shown)
{
    struct positions_table *table = find(sample, status_text(shown, "id"));
    if (table != NULL)
        return table;
    table = arena_new(&sample->arena, struct positions_table);
    table->id = bytes_copy_text(&sample->arena, bytes_text(status_text(shown, "id")));
    table->name = bytes_copy_text(&sample->arena, bytes_text(status_text(shown, "name")));
    table->partition_count = (uint32_t)json_get_whole(shown, "partitions");
    HASH_ADD_KEYPTR(hh, sample->tables, table->id, STATUS_ID_LEN, table);
    return table;
}

static uint64_t read_members(const json_t *shown, uint16_t region)
{
    size_t i;
    json_t *replica;
    uint64_t members = UINT64_C(1) << region;
    json_array_foreach(json_object_get(shown, "replicas"), i, replica)
    {
        if (!json_has_text(replica, "status", "DELETING") &&
            !json_has_text(replica, "status", "CREATION_FAILED"))
            members |= UINT64_C(1) << status_region(replica, "region");
    }
    return json_has_text(shown, "status", "DELETING") ? 0 : members;
}

static bool read_table(struct positions *sample, uint16_t region, const json_t *shown)
{
    if (!status_check_table(shown) || sample->arena.used > POSITIONS_BYTES_MAX)
        return false;
    size_t i;
    json_t *peer, *log, *logs = json_object_get(shown, "logs");
    struct positions_table *table = find_or_add(sample, shown);
    struct positions_copy *copy = arena_new(&sample->arena, struct positions_copy);
    table->copies[region] = copy;
    table->named |= read_members(shown, region);
    table->members = table->named & sample->regions;
    copy->strong = json_has_text(shown, "mode", "strong");
    copy->ever_strong = json_get_flag(shown, "ever_strong");
    copy->denied = json_get_flag(shown, "denied");
    copy->filling = json_has_text(shown, "status", "CREATING") && !status_is_loading(shown);
    copy->fenced = json_get_whole(shown, "fenced");
    copy->items = json_get_whole(shown, "items");
    copy->logs = arena_array(&sample->arena, struct positions_log, table->partition_count);
    json_array_foreach(json_object_get(shown, "replication"), i, peer)
    {
        uint16_t to = status_region(peer, "to");
        copy->oldest_ms[to] = json_get_whole(peer, "oldest_ms");
        if (json_get_whole(peer, "pending") > 0 && json_get_whole(peer, "untimed") == 0)
            copy->timed |= UINT64_C(1) << to;
    }
    if (json_array_size(logs) != (copy->strong ? 0 : table->partition_count))
        return false;
    json_array_foreach(logs, i, log)
    {
        copy->logs[i].epoch = json_get_whole(log, "epoch");
        /* Nobody is left to complete the snapshot of a table without other replicas. */
        copy->filling |= json_get_flag(log, "partial") && !json_has_text(shown, "mode", "regional");
        const json_t *given = json_object_get(log, "given");
        copy->logs[i].given =
            version_epoch_base(json_get_whole(given, "epoch")) + json_get_whole(given, "count");
        if (!status_read_known(log, &copy->logs[i].known))
            return false;
    }
    return true;
}

static bool read_group(struct positions *sample, uint16_t region, const json_t *group)
{
    struct positions_table *table = find(sample, status_text(group, "id"));
    struct positions_copy *copy = table != NULL ? table->copies[region] : NULL;
    uint64_t partition = json_get_whole(group, "partition");
    if (copy == NULL || !copy->strong)
        return true; /* the Region is the table's witness, or the group is being dissolved */
    if (partition >= table->partition_count)
        return false;
    /* A group shows the term 0 until it has read its log. */
    copy->filling |=
        !json_has_text(group, "standing", "full") || json_get_whole(group, "term") == 0;
    copy->logs[partition].last = json_get_whole(group, "last");
    copy->logs[partition].applied = json_get_whole(group, "applied");
    return true;
}

void positions_hear(struct positions *sample, uint16_t region, const json_t *status)
{
    check(region_id_valid(region));
    check(!(sample->heard >> region & 1));
    const json_t *tables = json_object_get(status, "tables");
    const json_t *groups = json_object_get(status, "groups");
    bool good = json_get_flag(status, "ready") && json_is_array(tables);
    for (size_t i = 0; good && i < json_array_size(tables); i++)
        good = read_table(sample, region, json_array_get(tables, i));
    for (size_t i = 0; good && i < json_array_size(groups); i++)
        good = read_group(sample, region, json_array_get(groups, i));
    if (good)
        sample->forgotten[region] = json_incref(json_object_get(status, "forgotten"));
    sample->heard |= (uint64_t)good << region;
    for (struct positions_table *table = sample->tables; table && !good; table = table->hh.next)
        table->copies[region] = NULL;
}
