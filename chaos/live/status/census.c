/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the Regions' answers into the census. A Region under test may say anything: a table that
 * cannot be read makes the census incomplete, and no figure is taken from such a census. */

#include "chaos/live/status/census.h"

#include "chaos/live/status/status.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

void census_init(struct census *census, const struct scenario *scenario)
{
    *census = (struct census){.scenario = scenario};
    arena_init(&census->arena);
}

void census_deinit(struct census *census)
{
    HASH_CLEAR(hh, census->tables);
    arena_deinit(&census->arena);
}

/* ---- Questions ---- */

static struct census_table *find(const struct census *census, const char *id)
{
    struct census_table *table;
    HASH_FIND_STR(census->tables, id, table);
    return table;
}

const struct census_table *census_find(const struct census *census, const char *id)
{
    return find(census, id);
}

uint64_t census_region(const struct census *census, const char *name)
{
    const struct scenario_cluster *cluster = &census->scenario->cluster;
    for (uint8_t i = 0; i < cluster->region_count; i++)
        if (strcmp(cluster->region[i].name, name) == 0)
            return UINT64_C(1) << i;
    return 0;
}

const struct census_copy *census_copy_at(const struct census_table *table, uint8_t region,
                                         uint64_t at_ns)
{
    const struct census_copy *copy = table->copies[region];
    while (copy != NULL && copy->first_ns > at_ns)
        copy = copy->before;
    return copy;
}

uint64_t census_holders(const struct census_table *table, uint64_t living)
{
    uint64_t holders = 0;
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        if (table->copies[i] != NULL && table->copies[i]->state == CENSUS_HELD)
            holders |= UINT64_C(1) << i;
    return holders & living;
}

uint64_t census_members(const struct census *census, const struct census_table *table,
                        uint64_t living)
{
    uint64_t holders = census_holders(table, living), awaited = 0;
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        if (holders >> i & 1)
            awaited |= table->copies[i]->replicas & living & ~holders;
    for (const struct census_table *other = census->tables; other && awaited;
         other = other->hh.next)
        if (strcmp(other->name, table->name) == 0)
            awaited &= ~census_holders(other, living);
    return holders | awaited;
}

uint64_t census_copy_writes(const struct census_copy *copy)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < copy->log_count; i++) {
        const struct vv *known = &copy->logs[i].known;
        for (uint32_t j = 0; j < known->count; j++)
            count += known->at[j].seq - version_epoch_base(version_epoch(known->at[j].seq));
    }
    return count;
}

/* ---- Reading one table ---- */

static void read_family(struct census *census, const json_t *shown, struct census_table *table)
{
    const char *id = status_text(shown, "first_id");
    if (strlen(id) != STATUS_ID_LEN)
        return;
    if (table->family == NULL)
        table->family = bytes_copy_text(&census->arena, bytes_text(id));
    struct census_table *first = find(census, id);
    if (first != NULL)
        first->family = first->id;
}

/* NULL: it is left out. */
static struct census_table *read_table(struct census *census, const json_t *shown)
{
    const char *id = status_text(shown, "id"), *name = status_text(shown, "name");
    uint64_t partitions = status_whole(shown, "partitions");
    struct census_table *table = find(census, id);
    if (status_is_loading(shown))
        return NULL;
    if (!status_check_table(shown) || census->arena.used > CENSUS_BYTES_MAX ||
        (table == NULL && HASH_COUNT(census->tables) == OUTCOME_TABLES_MAX)) {
        census->incomplete = true;
        return NULL;
    }
    if (table == NULL) {
        table = arena_new(&census->arena, struct census_table);
        table->id = bytes_copy_text(&census->arena, bytes_text(id));
        table->name = bytes_copy_text(&census->arena, bytes_text(name));
        table->counted = scenario_counts_table(census->scenario, name);
        HASH_ADD_KEYPTR(hh, census->tables, table->id, STATUS_ID_LEN, table);
    }
    for (size_t i = 0; i < array_len(table->key); i++) {
        const char *key = json_string_value(json_array_get(json_object_get(shown, "key"), i));
        if (key != NULL && table->key[i] == NULL)
            table->key[i] = bytes_copy_text(&census->arena, bytes_text(key));
    }
    read_family(census, shown, table);
    if (partitions > 0)
        table->partition_count = (uint32_t)partitions;
    table->ever_strong |= json_is_true(json_object_get(shown, "ever_strong"));
    table->expiring |= json_is_true(json_object_get(shown, "expiring"));
    return table;
}

static bool read_log(const json_t *shown, struct census_log *log)
{
    log->epoch = status_whole(shown, "epoch");
    log->partial = json_is_true(json_object_get(shown, "partial"));
    return status_read_known(shown, &log->known) && log->epoch <= VERSION_EPOCH_MAX;
}

static void read_copy(struct census *census, const json_t *shown, struct census_copy *copy)
{
    size_t i;
    json_t *replica, *log, *logs = json_object_get(shown, "logs");
    copy->deleting = status_is(shown, "status", "DELETING");
    copy->split = json_is_true(json_object_get(shown, "disassociated"));
    copy->direct_writes = status_whole(shown, "direct_writes");
    copy->replicas = 0;
    json_array_foreach(json_object_get(shown, "replicas"), i, replica)
    {
        if (!status_is(replica, "status", "DELETING"))
            copy->replicas |= census_region(census, status_text(replica, "region"));
    }
    copy->filling = status_is(shown, "status", "CREATING") && copy->replicas != 0;
    size_t count = json_array_size(logs);
    if (copy->logs == NULL && count > 0 && count <= STATUS_PARTITIONS_MAX) {
        copy->logs = arena_array(&census->arena, struct census_log, count);
        copy->log_count = (uint32_t)count;
    }
    json_array_foreach(logs, i, log)
    {
        if (count != copy->log_count || !read_log(log, &copy->logs[i]))
            census->incomplete = true;
    }
}

/* ---- Reading an answer ---- */

static void note_others_knew(struct census_copy *dead, const char *name,
                             const struct census_copy *other)
{
    uint16_t origin = region_id_find(bytes_text(name));
    for (uint32_t i = 0; i < dead->log_count && i < other->log_count; i++) {
        const struct vv *known = &other->logs[i].known;
        for (uint32_t j = 0; j < known->count; j++)
            if (known->at[j].origin == origin)
                vv_raise(&dead->logs[i].others_knew, origin, known->at[j].seq);
    }
}

static void set_state(struct census_copy *copy, enum census_state state,
                      const struct census_answer *answer)
{
    copy->state = state;
    if (state != CENSUS_HELD)
        copy->gone_ns = answer->answered_ns != 0 ? answer->answered_ns : answer->asked_ns;
}

static void hear_table(struct census *census, const struct census_answer *answer,
                       const json_t *shown, enum census_state state)
{
    struct census_table *table = read_table(census, shown);
    if (table == NULL)
        return;
    struct census_copy *copy = table->copies[answer->region];
    if (copy == NULL || copy->state != CENSUS_HELD || copy->start != answer->start) {
        copy = arena_new(&census->arena, struct census_copy);
        *copy = (struct census_copy){.before = table->copies[answer->region],
                                     .start = answer->start,
                                     .first_ns = answer->asked_ns};
        table->copies[answer->region] = copy;
    }
    set_state(copy, state, answer);
    copy->answer = census->answers;
    copy->last_ns = answer->asked_ns;
    uint64_t writes = census_copy_writes(copy), items = status_whole(shown, "items");
    uint64_t direct_before = copy->direct_writes;
    read_copy(census, shown, copy);
    if (copy->direct_writes > direct_before)
        table->direct_ns = answer->answered_ns;
    if (table->counted && (census_copy_writes(copy) > writes || items > copy->most_items))
        census->grown_ns = answer->asked_ns;
    copy->most_items = items > copy->most_items ? items : copy->most_items;
    if (state == CENSUS_HELD && !copy->deleting)
        copy->serving_ns = answer->asked_ns;
    uint64_t dead = census_holders(table, answer->dead);
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++) {
        if (!(dead >> i & 1))
            continue;
        note_others_knew(table->copies[i], census->scenario->cluster.region[i].name, copy);
        table->copies[i]->others_heard |= UINT64_C(1) << answer->region;
    }
}

/* Whether the Region holds a relative of the table in its place. */
static bool has_successor(const struct census *census, const struct census_table *table,
                          uint8_t region)
{
    for (const struct census_table *other = census->tables; other && table->family;
         other = other->hh.next)
        if (other->family != NULL && strcmp(other->family, table->family) == 0 &&
            other->copies[region] != NULL && other->copies[region]->answer == census->answers)
            return true;
    return false;
}

void census_hear(struct census *census, const struct census_answer *answer)
{
    size_t i;
    json_t *shown;
    check(answer->region < SCENARIO_REGIONS_MAX);
    if (!json_is_true(json_object_get(answer->status, "ready")))
        return; /* it has not read all its tables yet */
    census->answers++;
    census->began_with_tables |= !(census->heard >> answer->region & 1) &&
                                 json_array_size(json_object_get(answer->status, "tables")) > 0;
    census->heard |= UINT64_C(1) << answer->region;
    /* Removed ones first: a replica may have been removed and added again since the last answer. */
    json_array_foreach(json_object_get(answer->status, "removed"), i, shown)
    {
        hear_table(census, answer, shown, CENSUS_REMOVED);
    }
    json_array_foreach(json_object_get(answer->status, "tables"), i, shown)
    {
        hear_table(census, answer, shown, CENSUS_HELD);
    }
    for (struct census_table *table = census->tables; table; table = table->hh.next) {
        struct census_copy *copy = table->copies[answer->region];
        if (copy == NULL || copy->state != CENSUS_HELD || copy->answer == census->answers)
            continue;
        copy->split = has_successor(census, table, answer->region);
        set_state(copy,
                  copy->split || copy->start == answer->start ? CENSUS_REMOVED_UNSEEN
                                                              : CENSUS_MISSING,
                  answer);
    }
}

void census_read_disk(struct census *census, const struct outcome_loss *loss, const json_t *status)
{
    size_t i;
    json_t *shown, *tables = json_object_get(status, "tables");
    check(!census->disk_read);
    census->disk_read = true;
    census->disk = *loss;
    census->incomplete |= !json_is_array(tables);
    json_array_foreach(tables, i, shown)
    {
        struct census_table *table = read_table(census, shown);
        if (table == NULL)
            continue;
        table->on_disk = arena_new(&census->arena, struct census_copy);
        table->on_disk->last_ns = loss->at_ns;
        read_copy(census, shown, table->on_disk);
    }
}

/* Of the copies that share an epoch, the newest counts. After a split it is of another table. */
static uint64_t own_writes(const struct census_copy *copy, uint16_t origin, uint32_t partition)
{
    uint64_t count = 0, epoch = UINT64_MAX;
    for (; copy != NULL; copy = copy->before) {
        if (partition >= copy->log_count || copy->logs[partition].epoch == epoch)
            continue;
        epoch = copy->logs[partition].epoch;
        uint64_t seq = vv_in_epoch(&copy->logs[partition].known, origin, epoch);
        count += seq > 0 && !copy->split ? seq - version_epoch_base(epoch) : 0;
    }
    return count;
}

uint64_t census_count_writes(const struct census *census)
{
    const struct scenario_cluster *cluster = &census->scenario->cluster;
    uint64_t count = 0;
    for (const struct census_table *table = census->tables; table != NULL; table = table->hh.next)
        for (uint8_t i = 0; i < cluster->region_count; i = scenario_next_data(cluster, i))
            for (uint32_t j = 0; j < STATUS_PARTITIONS_MAX; j++)
                count += own_writes(table->copies[i], cluster->region[i].id, j);
    return count;
}
