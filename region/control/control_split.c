/* SPDX-License-Identifier: Apache-2.0 */
/* Checks UpdateTable's Disassociate, and takes the first step of split.h. */

#include "conflict/region_id.h"
#include "region/catalog/membership.h"
#include "region/control/control.h"

bool split_is_asked(const struct op_control *control)
{
    for (uint32_t i = 0; i < control->replica_count; i++) {
        if (control->replicas[i].kind == REPLICA_UPDATE_DISASSOCIATE)
            return true;
    }
    return false;
}

static bool may_split(const struct region *region, struct op *op, const struct table *table)
{
    const char *own = region_id_name(region->config.region);
    if (table->mode == TABLE_STRONG)
        return op_fail(op, API_VALIDATION,
                       "Disassociating a replica is not supported for global tables with "
                       "MultiRegionConsistency set to STRONG.");
    if (table->mode == TABLE_REGIONAL)
        return op_fail(op, API_VALIDATION,
                       "Cannot disassociate table %s in region %s because it is not a replica of a "
                       "global table.",
                       table->name, own);
    if (!bytes_is(op->control->replicas[0].region, own))
        return op_fail(op, API_VALIDATION,
                       "A replica can only be disassociated in its own region. This request was "
                       "sent to %s.",
                       own);
    if (!table->split_allowed)
        return op_fail(op, API_VALIDATION,
                       "Cannot disassociate table %s in region %s because it has disassociation "
                       "protection enabled. Set DisassociationProtectionEnabled to false first.",
                       table->name, own);
    return true;
}

bool split_begin(struct region *region, struct op *op, uint64_t token, struct table_state *table)
{
    check(op->control->replica_count == 1);
    if (!may_split(region, op, &table->d.table))
        return false;
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    group_set_member(region, &next, region->config.region, MEMBER_SPLITTING);
    control_change(region, table, &next, op, token, false);
    return true;
}
