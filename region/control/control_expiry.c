/* SPDX-License-Identifier: Apache-2.0 */
/* UpdateTimeToLive and DescribeTimeToLive. The setting is one of a table's registers, so all
 * Regions of a global table get it. Each then makes its own entries (catalog/index_life.c). */

#include "conflict/region_id.h"
#include "region/catalog/denial.h"
#include "region/catalog/membership.h"
#include "region/control/control.h"

bool expiry_describe(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct table_state *table = NULL;
    if (!control_find_table(region, op, &table))
        return false;
    const char *state = table->d.table.status == TABLE_CREATING   ? "CREATING"
                        : table->d.table.status == TABLE_DELETING ? "DELETING"
                                                                  : NULL;
    if (state)
        return op_fail(op, API_VALIDATION,
                       "Cannot describe time to live while table is in %s state: Current table "
                       "state is %s",
                       state, state);
    op->result.expiry = bytes_copy(op->arena, table->d.table.schema->expiry);
    return false;
}

/* ---- UpdateTimeToLive ---- */

static bool check_state(struct op *op, const struct table *table)
{
    if (table->status == TABLE_CREATING)
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Table: %s not found", table->name);
    if (table->status == TABLE_DELETING)
        return op_fail(op, API_RESOURCE_IN_USE,
                       "Attempt to change a resource which is still in use: Table is being "
                       "deleted: %s",
                       table->name);
    if (table->mode == TABLE_STRONG)
        return op_fail(op, API_VALIDATION,
                       "Time To Live is not supported for global tables with "
                       "MultiRegionConsistency set to STRONG.");
    for (uint32_t i = 0; i < table->replica_count; i++) {
        if (table->replicas[i].status == REPLICA_CREATING)
            return op_fail(op, API_VALIDATION,
                           "Create/Update/Delete of replica is not allowed while the replica is "
                           "being added to table with name: ‘%s’ in region: ‘%s’.",
                           table->name, region_id_name(table->replicas[i].region));
    }
    return true;
}

static bool check_change(const struct region *region, struct op *op, const struct description *d)
{
    const struct op_control *control = op->control;
    struct bytes current = d->table.schema->expiry;
    if (current.len == 0 && !control->expiry_enabled)
        return op_fail(op, API_VALIDATION, "TimeToLive is already disabled");
    if (current.len > 0 && !bytes_equal(current, control->expiry))
        return op_fail(op, API_VALIDATION,
                       "TimeToLive is active on a different AttributeName: current AttributeName "
                       "is %.*s",
                       (int)current.len, (const char *)current.at);
    if (current.len > 0 && control->expiry_enabled)
        return op_fail(op, API_VALIDATION, "TimeToLive is already enabled");
    uint64_t changed_ms = hlc_ms(d->settings[SETTING_EXPIRY].stamp.time);
    uint64_t wait_ms = region->config.expiry_change_ms;
    /* A limit of 0 refuses nothing, even if the last change is ahead of this Region's clock. */
    if (wait_ms > 0 && changed_ms > 0 && region->wall_ms < changed_ms + wait_ms)
        return op_fail(op, API_VALIDATION,
                       "Time to live has been modified multiple times within a fixed interval");
    return true;
}

bool expiry_update(struct region *region, struct op *op, uint64_t token)
{
    struct table_state *table = NULL;
    if (!control_find_table(region, op, &table))
        return false;
    if (table->changing || table->offering) {
        control_park(table, op, token);
        return true;
    }
    if (!check_state(op, &table->d.table) || !check_change(region, op, &table->d) ||
        !denial_admits_change(op, &table->d))
        return false;
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    description_set_expiry(&next, op->control->expiry_enabled ? op->control->expiry : BYTES_NONE,
                           group_stamp(region, next.settings[SETTING_EXPIRY].stamp));
    if (!settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, false);
    return true;
}
