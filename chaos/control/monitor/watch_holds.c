/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the Regions' last answers: whether they are equal, and who leads. */

#include <string.h>

#include "chaos/control/monitor/watch_internal.h"

enum { SETTLED_ANSWERS = 2 };

static bool is_known(const struct watched *region, uint64_t since_ns)
{
    return region->region->state == REGION_RUNNING && region->status->json != NULL &&
           region->status_asked_ns >= since_ns;
}

uint64_t watch_tombstones(const struct watch *watch, uint64_t since_ns)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        if (region->region->witness || region->region->state == REGION_DEAD)
            continue;
        if (!is_known(region, since_ns))
            return UINT64_MAX;
        status_each(table, region->status->tables)
            count += table->tombstones;
    }
    return count;
}

static const struct status_table *find_table(const struct watched *region, const char *id)
{
    status_each(table, region->status->tables)
        if (strcmp(table->id, id) == 0)
            return table;
    return NULL;
}

/* Every Region that shall have the table has it, with as many items. */
static bool table_converged(const struct watch *watch, const struct status_table *table)
{
    uint64_t members = watch_members(watch, table);
    for (uint32_t i = 0; i < watch->count; i++) {
        if (!(members >> i & 1))
            continue;
        const struct status_table *other = find_table(&watch->regions[i], table->id);
        if (other == NULL || other->items != table->items)
            return false;
    }
    return true;
}

/* Whether every counted table is in all its members (replica_history_members), has nothing to send
 * and as many items as elsewhere, in two answers of each data Region. A table that no Region has is
 * not waited for. */
static bool tables_converged(const struct watch *watch)
{
    for (uint32_t i = 0; i < watch->count; i++)
        if (!watch->regions[i].region->witness && watch->regions[i].settled < SETTLED_ANSWERS)
            return false;
    for (uint32_t i = 0; i < watch->count; i++)
        status_each(table, watch->regions[i].status->tables)
            if (!table_converged(watch, table))
                return false;
    return true;
}

const struct groups *watch_groups(struct watch *watch)
{
    watch->groups = (struct groups){.scenario = watch->evidence->scenario, .count = watch->count};
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        bool runs = is_known(region, 0);
        watch->groups.members[i] = (struct groups_member){
            .status = runs || region->region->process != NULL ? region->status : NULL,
            .id = region->region->id,
            .witness = region->region->witness,
            .runs = runs};
    }
    return &watch->groups;
}

struct engine_replicas watch_replicas(struct watch *watch)
{
    const struct groups *groups = watch_groups(watch);
    struct engine_replicas replicas = {.as_of_ns = UINT64_MAX,
                                       .caught_up = groups_caught_up(groups),
                                       .led = groups_led(groups),
                                       .grown_ns = watch->replicas.grown_ns};
    replicas.converged = replicas.caught_up && replicas.led && tables_converged(watch);
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        if (region->region->state != REGION_RUNNING)
            continue;
        if (region->status_asked_ns < replicas.as_of_ns)
            replicas.as_of_ns = region->status_asked_ns;
        if (region->region->witness)
            continue;
        replicas.running |= UINT64_C(1) << i;
        if (region->had_tables && is_known(region, 0) && region->status->tables.count == 0)
            replicas.gone |= UINT64_C(1) << i;
    }
    return replicas;
}

bool watch_lacks_global(const struct watch *watch, uint32_t index, struct bytes table)
{
    if (index >= watch->count || !watch->regions[index].status->lists_tables)
        return false;
    status_each(shown, watch->regions[index].status->tables)
        if (bytes_is(table, shown->name))
            return shown->regional;
    return true;
}
