/* SPDX-License-Identifier: Apache-2.0 */
/* Secondary indexes in CreateTable and UpdateTable: what becomes of a table's description, and what
 * the answer shows. What is refused, op/index_check.c says. */

#include "region/catalog/membership.h"
#include "region/control/control.h"
#include "region/control/control_scaling.h"
#include "region/control/control_throughput.h"

void indexes_add(struct region *region, struct description *d,
                 const struct index_definition *definition, const struct op_units *units)
{
    struct stamp now = group_stamp(region, description_last_index(d));
    description_set_index(d, definition, now);
    if (units->given)
        description_set_index_units(d, definition->name, units->read, units->write, now);
    throughput_set_limits(region, d, definition->name, &units->limits);
}

/* As for the table, read units that this Region has already leave all reads as they are. */
static void set_units(struct region *region, const struct op_index_update *update,
                      bool was_provisioned, struct description *next)
{
    struct bytes name = update->definition.name;
    throughput_set_limits(region, next, name, &update->units.limits);
    if (!update->units.given)
        return;
    const struct index_register *index = lists_find_index(next->table.lists, name);
    uint32_t at;
    bool same_reads = was_provisioned && throughput_find(&next->table, name, &at) &&
                      update->units.read == throughput_of_index(&next->table, at).read_units;
    description_set_index_units(next, name, same_reads ? index->read_units : update->units.read,
                                update->units.write, group_stamp(region, index->provisioned.stamp));
    if (!same_reads)
        throughput_end_overrides(region, next, name);
}

void indexes_change(struct region *region, const struct op_control *control, bool was_provisioned,
                    struct description *next)
{
    for (uint32_t i = 0; i < control->index_update_count; i++) {
        const struct op_index_update *update = &control->index_updates[i];
        struct bytes name = update->definition.name;
        struct stamp now = group_stamp(region, description_last_index(next));
        switch (update->kind) {
        case INDEX_UPDATE_CREATE:
            indexes_add(region, next, &update->definition, &update->units);
            scaling_inherit_writes(region, next, name);
            break;
        case INDEX_UPDATE_DELETE:
            description_drop_index(next, name, now);
            break;
        case INDEX_UPDATE_UPDATE:
            set_units(region, update, was_provisioned, next);
            break;
        }
    }
}

void indexes_show_change(struct table *shown)
{
    for (uint32_t i = 0; shown->status == TABLE_CREATING && i < shown->schema->index_count; i++)
        shown->indexes[i].status = INDEX_CREATING;
}
