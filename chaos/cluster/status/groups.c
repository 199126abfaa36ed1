/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/cluster/status/groups.h"

#include <string.h>

/* Finds the member's own view of a group. NULL: it has none, or does not run. */
static const struct status_group *find_group(const struct groups_member *member,
                                             const struct status_group *group)
{
    if (!member->runs)
        return NULL;
    status_each(own, member->status->groups)
        if (strcmp(own->id, group->id) == 0 && own->partition == group->partition)
            return own;
    return NULL;
}

/* A data member has applied what anyone has, and follows a leader or is it. */
static bool member_caught_up(const struct groups_member *member, const struct status_group *group,
                             uint64_t last)
{
    const struct status_group *own = find_group(member, group);
    if (own == NULL)
        return member->witness;
    return own->full && (own->witness || (own->applied == last && own->has_leader));
}

static bool group_caught_up(const struct groups *groups, const struct status_group *group)
{
    uint64_t last = 0;
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct status_group *own = find_group(&groups->members[i], group);
        if (own != NULL && own->last > last)
            last = own->last;
    }
    for (uint32_t i = 0; i < groups->count; i++)
        if (group->member_id_set >> groups->members[i].id & 1 &&
            !member_caught_up(&groups->members[i], group, last))
            return false;
    return true;
}

static bool group_led(const struct groups *groups, const struct status_group *group)
{
    uint32_t leaders = 0;
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct status_group *own = find_group(&groups->members[i], group);
        leaders += own != NULL && own->leads && own->serving;
    }
    return leaders == 1;
}

/* Whether at least `running_min` Regions run, and `holds` is true of every group that they know. */
static bool all_groups(const struct groups *groups, uint32_t running_min,
                       bool (*holds)(const struct groups *groups, const struct status_group *group))
{
    uint32_t running = 0;
    for (uint32_t i = 0; i < groups->count; i++) {
        if (!groups->members[i].runs)
            continue;
        running++;
        status_each(group, groups->members[i].status->groups)
            if (scenario_counts_table(groups->scenario, group->table) && !holds(groups, group))
                return false;
    }
    return running >= running_min;
}

bool groups_caught_up(const struct groups *groups)
{
    return all_groups(groups, groups->count, group_caught_up);
}

bool groups_led(const struct groups *groups)
{
    return all_groups(groups, groups->count / 2 + 1, group_led);
}

uint32_t groups_count_led(const struct groups_member *member, const char *table)
{
    uint32_t count = 0;
    if (member->status == NULL)
        return 0;
    status_each(group, member->status->groups)
        count += group->leads && (table == NULL || strcmp(group->table, table) == 0);
    return count;
}

uint64_t groups_leader_set(const struct groups *groups)
{
    uint64_t leaders = 0;
    for (uint32_t i = 0; i < groups->count; i++)
        leaders |= (uint64_t)(groups_count_led(&groups->members[i], NULL) > 0) << i;
    return leaders;
}

uint8_t groups_leader_of(const struct groups *groups, const char *table)
{
    uint8_t best = SCENARIO_REGION_NONE;
    uint32_t most = 0;
    for (uint8_t i = 0; i < groups->count; i++) {
        uint32_t leads = groups_count_led(&groups->members[i], table);
        if (leads > most) {
            most = leads;
            best = i;
        }
    }
    return best;
}

/* ---- Evidence ---- */

void groups_note_leaders(const struct groups *groups, uint64_t now_ns, uint64_t *noted_set,
                         struct evidence *evidence)
{
    for (uint8_t i = 0; i < groups->count; i++) {
        uint32_t leads = groups_count_led(&groups->members[i], NULL);
        if (leads > 0 && !(*noted_set >> i & 1))
            evidence_event(evidence, now_ns, i, "leader", "leads %u partition%s", leads,
                           plural(leads));
    }
    *noted_set = groups_leader_set(groups);
}

void groups_note_gaps(const struct region_status *status, uint64_t *noted_ns,
                      struct evidence *evidence)
{
    uint64_t before_ns = *noted_ns;
    status_each(group, status->groups) {
        if (group->gap_to_ns > before_ns && evidence->began_ns != 0)
            evidence_add_leader_gap(evidence,
                                    (struct evidence_leader_gap){group->table, group->gap_from_ns,
                                                                 .to_ns = group->gap_to_ns});
        if (group->gap_to_ns > *noted_ns)
            *noted_ns = group->gap_to_ns;
    }
}

/* Whether no other running member has had a leader since this one lost its own. */
static bool was_last_led(const struct groups *groups, const struct status_group *group)
{
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct status_group *own = find_group(&groups->members[i], group);
        if (own != NULL &&
            (own->has_leader || own->leaderless_since_ns > group->leaderless_since_ns))
            return false;
    }
    return true;
}

void groups_note_open_gaps(const struct groups *groups, struct evidence *evidence)
{
    for (uint32_t i = 0; i < groups->count; i++) {
        if (!groups->members[i].runs)
            continue;
        status_each(group, groups->members[i].status->groups)
            if (group->leaderless_since_ns != 0 && was_last_led(groups, group))
                evidence_add_leader_gap(
                    evidence, (struct evidence_leader_gap){group->table, group->leaderless_since_ns,
                                                           evidence->ended_ns, .open = true});
    }
}
