/* SPDX-License-Identifier: Apache-2.0 */
/* See control_scaling.h. */

#include "region/control/control_scaling.h"

#include <stdio.h>

#include "conflict/region_id.h"
#include "region/catalog/cross_account.h"
#include "region/catalog/membership.h"
#include "region/control/control.h"
#include "region/control/control_throughput.h"
#include "region/op/op_scaling.h"

static bool is_usable(const struct table_state *table)
{
    return table && !table->hidden &&
           (table->d.table.status == TABLE_ACTIVE || table->d.table.status == TABLE_UPDATING);
}

static bool may_replicate(const struct region *region, struct op *op, const struct description *d)
{
    return !d->table.spans_accounts || cross_account_admits_settings(region, op, d);
}

/* ---- Targets ---- */

static const struct scaling_target *target_at(const struct table *table,
                                              struct scaling_address address)
{
    return throughput_scaling_in(table, address.index, address.writes, table->region);
}

/* The id is computed, so that each Region has another for a target that all share. */
static struct scaling_found found_of(const struct table *table, struct scaling_address address,
                                     const struct scaling_target *target)
{
    struct scaling_found found = {.address = address, .target = *target};
    uint64_t seed =
        XXH3_64bits_withSeed(table->id, TABLE_ID_LEN, target->created_ms * 2 + address.writes);
    XXH128_canonical_t id;
    XXH128_canonicalFromHash(&id, XXH3_128bits_withSeed(address.index.at, address.index.len, seed));
    memcpy(found.id, id.digest, SCALING_ID_LEN);
    return found;
}

/* `replica`: whose reads. `target`: NULL deregisters. */
static void set_target(struct region *region, struct description *d, struct scaling_address address,
                       uint16_t replica, const struct scaling_target *target)
{
    bool own = !address.writes && d->table.replica_count > 0;
    enum register_kind kind = address.writes ? REGISTER_WRITE_SCALING : REGISTER_READ_SCALING;
    throughput_set(
        region, d,
        (struct table_register){.key = {address.index, kind, own ? replica : 0}, .target = target});
}

void scaling_inherit_writes(struct region *region, struct description *d, struct bytes index)
{
    const struct table *table = &d->table;
    const struct scaling_target *of_table =
        throughput_scaling_in(table, BYTES_NONE, true, table->region);
    if (table->replica_count == 0 || table->billing != BILLING_PROVISIONED || !of_table ||
        of_table->policy.name.len == 0)
        return;
    char name[SCALING_POLICY_NAME_MAX + 1];
    snprintf(name, sizeof(name), "%s:table/%s/index/%.*s", scaling_metric_name(true), table->name,
             (int)index.len, (const char *)index.at);
    struct scaling_target target = *of_table;
    target.policy.name = bytes_text(name);
    target.created_ms = target.policy.created_ms = region->wall_ms;
    set_target(region, d, (struct scaling_address){BYTES_NONE, index, true}, 0, &target);
}

/* A walk over a table's targets, in the order of index names, reads first. */
struct target_walk {
    const struct table *table;
    uint32_t step;
};

static bool walk_next(struct target_walk *walk, struct scaling_found *ret)
{
    const struct table_lists *lists = walk->table->lists;
    while (lists && lists->register_count > 0 && walk->step / 2 <= lists->index_count) {
        uint32_t step = walk->step++;
        struct scaling_address address = {
            bytes_text(walk->table->name),
            step < 2 ? BYTES_NONE : lists->indexes[step / 2 - 1].definition.name, step % 2};
        const struct scaling_target *target = target_at(walk->table, address);
        if (target) {
            *ret = found_of(walk->table, address, target);
            return true;
        }
    }
    return false;
}

/* ---- Tags ---- */

static struct register_key tags_key(struct scaling_address address)
{
    return (struct register_key){
        address.index, address.writes ? REGISTER_WRITE_SCALING_TAGS : REGISTER_READ_SCALING_TAGS,
        0};
}

/* The register's value is the time of its target's creation. A target that was deregistered in
 * another Region has left its tags here, and they are not those of the next one. */
static const struct table_register *find_tags(const struct table *table,
                                              const struct scaling_found *found)
{
    const struct table_register *tags = registers_find(table->lists, tags_key(found->address));
    return tags && tags->value == found->target.created_ms ? tags : NULL;
}

static bool edit_tags(struct op *op, struct description *next, const struct scaling_found *found)
{
    const struct table_register *had = find_tags(&next->table, found);
    struct tag_set set;
    tag_set_edit(had ? had->tags : NULL, had ? had->tag_count : 0, op->control,
                 op->kind == OP_UNTAG_SCALABLE_TARGET, &set);
    if (set.count > TAGS_MAX)
        return op_fail(op, API_TOO_MANY_TAGS, "A scalable target can have at most %d tags",
                       TAGS_MAX);
    struct table_register tags = {.key = tags_key(found->address),
                                  .value = found->target.created_ms,
                                  .tags = set.at,
                                  .tag_count = set.count};
    registers_put(description_own_lists(next), &tags);
    return true;
}

/* NULL: no target has the op's id. */
static struct table_state *find_by_id(const struct region *region, const struct op *op,
                                      struct scaling_found *ret)
{
    for (uint32_t i = 0; i < region->named_count; i++) {
        struct target_walk walk = {&region->tables[i]->d.table, 0};
        while (is_usable(region->tables[i]) && walk_next(&walk, ret)) {
            if (memcmp(ret->id, op->control->scaling->id, SCALING_ID_LEN) == 0)
                return region->tables[i];
        }
    }
    return NULL;
}

bool scaling_tags(struct region *region, struct op *op, uint64_t token)
{
    struct scaling_found found;
    struct table_state *table = find_by_id(region, op, &found);
    struct bytes arn = op->control->resource;
    if (!table)
        return op_fail(op, API_RESOURCE_NOT_FOUND, "Resource %.*s was not found", (int)arn.len,
                       (const char *)arn.at);
    if (op->kind == OP_LIST_SCALABLE_TARGET_TAGS) {
        const struct table_register *tags = find_tags(&table->d.table, &found);
        lists_hold(table->d.table.lists, op->arena);
        op->result.tags = tags ? tags->tags : NULL;
        op->result.tag_count = tags ? tags->tag_count : 0;
        return false;
    }
    if (table->changing) {
        control_park(table, op, token);
        return true;
    }
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    if (!edit_tags(op, &next, &found) || !settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, true);
    return true;
}

/* ---- Changing a target ---- */

static bool check_scalable(struct op *op, const struct table_state *table)
{
    struct scaling_address address = op->control->scaling->address;
    const char *name = bytes_copy_text(op->arena, address.table);
    uint32_t at;
    if (!is_usable(table))
        return op_fail(op, API_VALIDATION, "DynamoDB table does not exist: table/%s", name);
    if (!throughput_find(&table->d.table, address.index, &at))
        return op_fail(op, API_VALIDATION, "DynamoDB index does not exist: table/%s/index/%s", name,
                       bytes_copy_text(op->arena, address.index));
    if (table->d.table.billing == BILLING_PAY_PER_REQUEST)
        return op_fail(op, API_VALIDATION,
                       "Validation failed for scalable target. Reason: PAY_PER_REQUEST table mode "
                       "is not scalable.");
    return true;
}

/* `had` is NULL for a new target. Members that are absent stay as they are. */
static bool register_target(const struct region *region, struct op *op,
                            const struct scaling_target *had, struct scaling_target *target)
{
    const struct op_scaling *asked = op->control->scaling;
    if (!had && (!asked->minimum.given || !asked->maximum.given))
        return op_fail(op, API_VALIDATION,
                       "MinCapacity and MaxCapacity are required to register a new scalable "
                       "target");
    if (had && op->control->tag_count > 0)
        return op_fail(op, API_VALIDATION,
                       "The scalable target that you tried to tag already exists. To update tags "
                       "on an existing scalable target, use the TagResource API.");
    if (!had)
        target->created_ms = region->wall_ms;
    if (asked->minimum.given)
        target->minimum = (uint64_t)asked->minimum.value;
    if (asked->maximum.given)
        target->maximum = (uint64_t)asked->maximum.value;
    if (asked->role.len > 0)
        target->role = asked->role;
    target->suspended = (target->suspended & ~asked->suspended_given) | asked->suspended;
    return target->minimum <= target->maximum ||
           op_fail(op, API_VALIDATION, "Maximum capacity cannot be less than minimum capacity");
}

static void set_policy(const struct region *region, struct scaling_target *target,
                       struct scaling_policy policy)
{
    bool same = bytes_equal(target->policy.name, policy.name);
    policy.created_ms = same ? target->policy.created_ms : region->wall_ms;
    target->policy = policy;
}

/* `target` is a copy of `had`, or empty. */
static bool edit_target(const struct region *region, struct op *op,
                        const struct scaling_target *had, struct scaling_target *target)
{
    const struct op_scaling *asked = op->control->scaling;
    struct bytes name = asked->policy.name;
    if (op->kind == OP_REGISTER_SCALABLE_TARGET)
        return register_target(region, op, had, target);
    if (op->kind == OP_DELETE_SCALING_POLICY) {
        if (!bytes_equal(target->policy.name, name))
            return op_fail(op, API_OBJECT_NOT_FOUND,
                           "No scaling policy found for %s, policy name: %.*s", asked->address_text,
                           (int)name.len, (const char *)name.at);
        target->policy = (struct scaling_policy){0};
        return true;
    }
    if (!had)
        return op_fail(op, API_OBJECT_NOT_FOUND, "No scalable target %s for %s",
                       op->kind == OP_PUT_SCALING_POLICY ? "registered" : "found",
                       asked->address_text);
    if (op->kind != OP_PUT_SCALING_POLICY)
        return true;
    if (target->policy.name.len > 0 && !bytes_equal(target->policy.name, name))
        return op_fail(op, API_VALIDATION,
                       "Only one TargetTrackingScaling policy for a given metric specification is "
                       "allowed.");
    set_policy(region, target, asked->policy);
    return true;
}

bool scaling_change(struct region *region, struct op *op, uint64_t token)
{
    struct op_scaling *asked = op->control->scaling;
    struct table_state *table = catalog_find(region, asked->address.table);
    if (is_usable(table) && (table->changing || table->offering)) {
        control_park(table, op, token);
        return true;
    }
    if (op->kind == OP_REGISTER_SCALABLE_TARGET && !check_scalable(op, table))
        return false;
    const struct scaling_target *had =
        is_usable(table) ? target_at(&table->d.table, asked->address) : NULL;
    struct scaling_target target = had ? *had : (struct scaling_target){0};
    if (!edit_target(region, op, had, &target))
        return false;
    check(table != NULL);
    /* A read target is a replica's own, even across accounts (V2globaltables_MA_HowItWorks). */
    if (asked->address.writes && !may_replicate(region, op, &table->d))
        return false;
    lists_hold(table->d.table.lists, op->arena);
    asked->found = arena_new(op->arena, struct scaling_found);
    *asked->found = found_of(&table->d.table, asked->address, &target);
    bool stays = op->kind != OP_DEREGISTER_SCALABLE_TARGET;
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    set_target(region, &next, asked->address, region->config.region, stays ? &target : NULL);
    if (!stays)
        description_note(&next, tags_key(asked->address), 0);
    if ((op->control->tag_count > 0 && !edit_tags(op, &next, asked->found)) ||
        !settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, false);
    return true;
}

/* ---- Listing ---- */

static int address_compare(struct scaling_address a, struct scaling_address b)
{
    int order = bytes_compare(a.table, b.table);
    order = order != 0 ? order : bytes_compare(a.index, b.index);
    return order != 0 ? order : a.writes - b.writes;
}

static bool matches(const struct op *op, const struct scaling_found *found)
{
    const struct scaling_filter *filter = op->control->scaling->filter;
    struct scaling_address address = found->address;
    bool named = !filter->resources_given;
    for (uint32_t i = 0; i < filter->resource_count; i++)
        named |= bytes_equal(filter->resources[i].table, address.table) &&
                 bytes_equal(filter->resources[i].index, address.index);
    if (!named || address_compare(address, filter->after) <= 0 ||
        (filter->dimension_given &&
         (filter->writes != address.writes || filter->of_index != (address.index.len > 0))))
        return false;
    if (op->kind != OP_DESCRIBE_SCALING_POLICIES)
        return true;
    named = filter->policy_count == 0;
    for (uint32_t i = 0; i < filter->policy_count; i++)
        named |= bytes_equal(filter->policies[i], found->target.policy.name);
    return named && found->target.policy.name.len > 0;
}

bool scaling_list(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct op_scaling *list = op->control->scaling;
    list->found = arena_array(op->arena, struct scaling_found, list->filter->limit);
    for (uint32_t i = 0; i < region->named_count && !list->more; i++) {
        const struct table *table = &region->tables[i]->d.table;
        struct target_walk walk = {table, 0};
        struct scaling_found found;
        while (!list->more && is_usable(region->tables[i]) && walk_next(&walk, &found)) {
            if (!matches(op, &found))
                continue;
            list->more = list->found_count == list->filter->limit;
            if (list->more)
                break;
            lists_hold(table->lists, op->arena);
            found.address.table = bytes_copy(op->arena, found.address.table);
            list->found[list->found_count++] = found;
        }
    }
    return false;
}

/* ---- DynamoDB's own operations ---- */

static struct table_state *find_global(const struct region *region, struct op *op)
{
    struct table_state *table = catalog_find(region, op->table_name);
    if (table && !table->hidden && table->d.table.replica_count > 0)
        return table;
    op_fail(op, API_RESOURCE_NOT_FOUND, "Global table with name: '%.*s' does not exist.",
            (int)op->table_name.len, (const char *)op->table_name.at);
    return NULL;
}

bool scaling_describe_replicas(struct region *region, struct op *op, uint64_t token)
{
    return find_global(region, op) && control_describe(region, op, token);
}

static bool refuse_on_demand(struct op *op, const struct table *table,
                             const struct scaling_update *update)
{
    cleanup(buf_deinit) struct buf regions = {0};
    buf_printf(&regions, "'%s'", region_id_name(table->region));
    for (uint32_t i = 0; i < table->replica_count; i++)
        buf_printf(&regions, ", '%s'", region_id_name(table->replicas[i].region));
    const char *member = update->writes          ? "ProvisionedWrite"
                         : update->index.len > 0 ? "ProvisionedRead"
                                                 : "ReplicaProvisionedRead";
    return op_fail(op, API_VALIDATION,
                   "Failed to update global table with name ‘%s‘. Replicas %.*s BillingMode is "
                   "PayPerRequest. You must convert table's BillingMode to PROVISIONED to set "
                   "parameters: '%sCapacityAutoScalingUpdate'.",
                   table->name, (int)regions.len, (const char *)regions.at, member);
}

static bool check_update(struct op *op, const struct table *table,
                         const struct scaling_update *update)
{
    uint16_t replica = region_id_find(update->region);
    uint32_t at;
    if (!update->writes && replica != table->region && !table_has_replica(table, replica))
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Replica %s for table %s",
                       bytes_copy_text(op->arena, update->region), table->name);
    if (!throughput_find(table, update->index, &at))
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Index %s for table %s",
                       bytes_copy_text(op->arena, update->index), table->name);
    return update->disable || table->billing == BILLING_PROVISIONED ||
           refuse_on_demand(op, table, update);
}

static void apply_update(struct region *region, const struct table *before,
                         const struct scaling_update *update, struct description *next)
{
    uint16_t replica = region_id_find(update->region);
    const struct scaling_target *had =
        throughput_scaling_in(before, update->index, update->writes, replica);
    struct scaling_target target = {.created_ms = region->wall_ms};
    if (had)
        target = *had;
    target.minimum = update->target.minimum;
    target.maximum = update->target.maximum;
    if (update->target.role.len > 0)
        target.role = update->target.role;
    set_policy(region, &target, update->target.policy);
    set_target(region, next, (struct scaling_address){BYTES_NONE, update->index, update->writes},
               replica, update->disable ? NULL : &target);
}

bool scaling_update_replicas(struct region *region, struct op *op, uint64_t token)
{
    const struct op_scaling *asked = op->control->scaling;
    struct table_state *table = find_global(region, op);
    if (!table)
        return false;
    if (table->changing || table->offering) {
        control_park(table, op, token);
        return true;
    }
    if (!is_usable(table))
        return op_fail(op, API_RESOURCE_IN_USE,
                       "The resource which you are attempting to change is in use.");
    if (!may_replicate(region, op, &table->d))
        return false;
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    for (uint32_t i = 0; i < asked->update_count; i++) {
        if (!check_update(op, &table->d.table, &asked->updates[i]))
            return false;
        apply_update(region, &table->d.table, &asked->updates[i], &next);
    }
    if (!settings_check_size(region, op, &table->d, &next))
        return false;
    control_change(region, table, &next, op, token, false);
    return true;
}
