/* SPDX-License-Identifier: Apache-2.0 */
/* What a forgotten Region means for the members of one table; see forgotten.h. Each step follows
 * from the member entries, so it is taken again after a crash or after stale gossip. */

#include "conflict/region_id.h"
#include "region/catalog/membership.h"

static bool is_stale(const struct region *region, const struct member *member)
{
    return member->generation < forgotten_number(region, member->region);
}

bool forget_is_due(const struct region *region, const struct description *d,
                   const struct member *member)
{
    return is_stale(region, member) && member->state != MEMBER_REMOVED &&
           !strong_setup_runs(&d->strong);
}

bool forget_bars_call(const struct region *region, uint16_t caller, struct description *asked)
{
    const struct member *theirs = group_member(asked, caller);
    const struct member *own = group_member(asked, region->config.region);
    return (theirs && is_stale(region, theirs)) ||
           (own && own->generation > forgotten_number(region, own->region));
}

/* A source that was forced out of the table fills nobody either. The least id decides, since the
 * order of the members differs from Region to Region. */
uint16_t forget_find_source(const struct description *d, const struct member *member)
{
    bool orphan = false;
    uint16_t heir = REGION_ID_NONE;
    for (const struct member *at = d->members; at < d->members + d->member_count; at++) {
        orphan |= at->region == member->source && at->state == MEMBER_REMOVED &&
                  (at->generation > 0 || at->kept);
        bool complete = at->state == MEMBER_ACTIVE || at->state == MEMBER_SPLITTING;
        if (complete && (heir == REGION_ID_NONE || at->region < heir))
            heir = at->region;
    }
    return orphan ? heir : member->source;
}

static void remove_member(struct region *region, struct table_state *table, uint16_t id)
{
    struct change_op *change = change_new(table);
    *group_member(&change->next, id) = (struct member){.region = id,
                                                       .generation = forgotten_number(region, id),
                                                       .state = MEMBER_REMOVED,
                                                       .source = id,
                                                       .stamp = {1, id}};
    trace_emit(&region->config.trace, TRACE_INFO, "forgotten replica removed table=%s region=%s",
               table->d.table.name, region_id_name(id));
    change_write(region, change);
}

/* A replica that stayed CREATING could be neither read nor deleted. */
static void serve_unfilled(struct region *region, struct table_state *table)
{
    struct change_op *change = change_new(table);
    group_set_member(region, &change->next, region->config.region, MEMBER_ACTIVE);
    trace_emit(&region->config.trace, TRACE_WARN,
               "writes may be lost: the only complete replica is forgotten or has left, and this "
               "one serves the items that it has received table=%s",
               table->d.table.name);
    change_write(region, change);
}

bool forget_advance(struct region *region, struct table_state *table, const struct member *own)
{
    for (uint32_t i = 0; i < table->d.member_count; i++) {
        const struct member *member = &table->d.members[i];
        if (member != own && forget_is_due(region, &table->d, member)) {
            remove_member(region, table, member->region);
            return true;
        }
    }
    if (own->state != MEMBER_CREATING || forget_find_source(&table->d, own) != REGION_ID_NONE)
        return false;
    serve_unfilled(region, table);
    return true;
}
