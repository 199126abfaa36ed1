/* SPDX-License-Identifier: Apache-2.0 */
/* What the last answers of the Regions say together: whether they are equal, and who leads. */

#include "chaos/base/text/json_get.h"
#include "chaos/live/monitor/watch_internal.h"

enum { SETTLED_ANSWERS = 2 };

/* ---- What holds ---- */

static bool is_known(const struct watched *region, uint64_t since_ns)
{
    return region->region->state == REGION_RUNNING && region->response != NULL &&
           region->said_asked_ns >= since_ns;
}

static bool all_known(const struct watch *watch, uint64_t since_ns)
{
    for (uint32_t i = 0; i < watch->count; i++)
        if (!is_known(&watch->regions[i], since_ns))
            return false;
    return true;
}

uint64_t watch_gone(const struct watch *watch, uint64_t since_ns)
{
    uint64_t gone = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        bool has = json_array_size(json_object_get(region->response, "tables")) > 0;
        if (!region->region->witness && region->had_tables && is_known(region, since_ns) && !has)
            gone |= UINT64_C(1) << i;
    }
    return gone;
}

uint64_t watch_tombstones(const struct watch *watch, uint64_t since_ns)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        size_t j;
        json_t *table;
        if (region->region->witness || region->region->state == REGION_DEAD)
            continue;
        if (!is_known(region, since_ns))
            return UINT64_MAX;
        json_array_foreach(json_object_get(region->response, "tables"), j, table) count +=
            json_get_whole(table, "tombstones");
    }
    return count;
}

/* The member's own view of a group; NULL if it has none. */
static const json_t *find_group(const struct watched *region, const json_t *group)
{
    size_t i;
    json_t *own;
    json_array_foreach(json_object_get(region->response, "groups"), i,
                       own) if (json_has_text(own, "id", status_text(group, "id")) &&
                                json_get_whole(own, "partition") ==
                                    json_get_whole(group, "partition")) return own;
    return NULL;
}

/* A data member has applied what anyone has, and follows a leader or is it. */
static bool member_caught_up(const struct watched *region, const json_t *own, uint64_t last)
{
    if (own == NULL)
        return region->region->witness;
    if (strcmp(status_text(own, "standing"), "full") != 0)
        return false;
    return json_get_flag(own, "witness") ||
           (json_get_whole(own, "applied") == last && *status_text(own, "leader") != 0);
}

static bool group_caught_up(const struct watch *watch, const json_t *group)
{
    uint64_t last = 0, members = 0;
    size_t j;
    json_t *member;
    json_array_foreach(json_object_get(group, "members"), j, member)
    {
        if (json_is_string(member))
            members |= replica_history_region(&watch->replicas, json_string_value(member));
    }
    for (uint32_t i = 0; i < watch->count; i++) {
        const json_t *own = find_group(&watch->regions[i], group);
        if (own != NULL && json_get_whole(own, "last") > last)
            last = json_get_whole(own, "last");
    }
    for (uint32_t i = 0; i < watch->count; i++)
        if (members >> i & 1 &&
            !member_caught_up(&watch->regions[i], find_group(&watch->regions[i], group), last))
            return false;
    return true;
}

static bool group_led(const struct watch *watch, const json_t *group)
{
    uint32_t leaders = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        const json_t *own = find_group(&watch->regions[i], group);
        leaders += own != NULL && json_get_flag(own, "leads") && json_get_flag(own, "serving");
    }
    return leaders == 1;
}

/* Of every group that some member knows. */
static bool all_groups(const struct watch *watch, uint64_t since_ns,
                       bool (*holds)(const struct watch *watch, const json_t *group))
{
    size_t j;
    json_t *group;
    if (!all_known(watch, since_ns))
        return false;
    for (uint32_t i = 0; i < watch->count; i++)
        json_array_foreach(json_object_get(watch->regions[i].response, "groups"), j, group)
        {
            if (watch_counts(watch, status_text(group, "table")) && !holds(watch, group))
                return false;
        }
    return true;
}

bool watch_caught_up(const struct watch *watch, uint64_t since_ns)
{
    return all_groups(watch, since_ns, group_caught_up);
}

bool watch_led(const struct watch *watch, uint64_t since_ns)
{
    return all_groups(watch, since_ns, group_led);
}

/* Every Region that shall have the table has it, with as many items. */
static bool table_converged(const struct watch *watch, const json_t *table)
{
    uint64_t members = watch_members(watch, table);
    for (uint32_t i = 0; i < watch->count; i++) {
        if (!(members >> i & 1))
            continue;
        const json_t *other =
            status_find_table(watch->regions[i].response, status_text(table, "id"));
        if (other == NULL || json_get_whole(other, "items") != json_get_whole(table, "items"))
            return false;
    }
    return true;
}

/* Strong tables are the same when all members have applied the same. A program may also keep tables
 * of one Region alone. */
bool watch_converged(const struct watch *watch, uint64_t since_ns)
{
    size_t j;
    json_t *table;
    for (uint32_t i = 0; i < watch->count; i++) {
        const struct watched *region = &watch->regions[i];
        if (region->region->witness)
            continue;
        if (!is_known(region, since_ns) || region->settled < SETTLED_ANSWERS)
            return false;
    }
    for (uint32_t i = 0; i < watch->count; i++)
        json_array_foreach(json_object_get(watch->regions[i].response, "tables"), j, table)
        {
            if (!table_converged(watch, table))
                return false;
        }
    return watch_caught_up(watch, since_ns) && watch_led(watch, since_ns);
}

/* ---- Leaders ---- */

static bool may_lead(const struct watched *region)
{
    return region->region->process != NULL && region->response != NULL;
}

uint64_t watch_leaders(const struct watch *watch)
{
    uint64_t leaders = 0;
    for (uint32_t i = 0; i < watch->count; i++)
        if (may_lead(&watch->regions[i]) && status_leads(watch->regions[i].response) > 0)
            leaders |= UINT64_C(1) << i;
    return leaders;
}

uint8_t watch_leader_of(const struct watch *watch, const char *table)
{
    uint8_t best = SCENARIO_REGION_NONE;
    uint32_t most = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        uint32_t leads = 0;
        size_t j;
        json_t *group;
        if (!may_lead(&watch->regions[i]))
            continue;
        json_array_foreach(json_object_get(watch->regions[i].response, "groups"), j, group) leads +=
            json_get_flag(group, "leads") &&
            (table == NULL || strcmp(status_text(group, "table"), table) == 0);
        if (leads > most) {
            most = leads;
            best = (uint8_t)i;
        }
    }
    return best;
}
