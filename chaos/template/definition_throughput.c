/* SPDX-License-Identifier: Apache-2.0 */
/* Throughput and class of a table's replicas. The first replica's values go into CreateTable, and
 * those of the others become overrides. An AWS::DynamoDB::GlobalTable has members of its own for
 * these; a description has the API's. */

#include "chaos/template/definition.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/check.h"
#include "region/op/op_throughput.h"
#include "region/table/throughput.h"

enum { SUPPLIED_UNITS = 5 };

/* The table (`index` is NULL) or one of its global indexes. */
struct subject {
    const struct node *map;
    const char *index;
};

json_t *definition_find_created(const struct definition *definition, const char *index)
{
    const json_t *indexes = json_object_get(definition->plan->create, "GlobalSecondaryIndexes");
    for (size_t i = 0; index != NULL && i < json_array_size(indexes); i++)
        if (bytes_is(json_text(json_object_get(json_array_get(indexes, i), "IndexName")), index))
            return json_array_get(indexes, i);
    return index == NULL ? definition->plan->create : NULL;
}

/* Takes the value. If that is NULL, nothing is set. */
static void set_within(json_t *owner, const char *outer, const char *inner, json_t *value)
{
    if (value == NULL)
        return;
    if (json_object_get(owner, outer) == NULL)
        json_object_set_new(owner, outer, json_object());
    json_object_set_new(json_object_get(owner, outer), inner, value);
}

static json_t *get_within(const json_t *owner, const char *outer, const char *inner)
{
    return json_object_get(json_object_get(owner, outer), inner);
}

static json_t *number_within(struct definition *definition, const struct node *map,
                             const char *outer, const char *inner)
{
    return definition_number(definition, definition_member(definition, map, outer, NODE_MAP),
                             inner);
}

/* Calls `read` for the map, and for each element of its GlobalSecondaryIndexes. */
static void each_subject(struct definition *definition, const struct node *map,
                         struct replica_plan *replica,
                         void (*read)(struct definition *, struct subject, struct replica_plan *))
{
    read(definition, (struct subject){map, NULL}, replica);
    const struct node *list =
        definition_member(definition, map, "GlobalSecondaryIndexes", NODE_LIST);
    uint32_t left = INDEXES_GLOBAL_MAX; /* CreateTable refuses more */
    for (const struct node *at = list != NULL ? list->first : NULL; at != NULL && left-- > 0;
         at = at->next) {
        const struct node *index = definition_value(definition, at, NODE_MAP);
        const char *name = definition_text(definition, index, "IndexName");
        if (name != NULL && definition_find_created(definition, name) != NULL)
            read(definition, (struct subject){index, name}, replica);
    }
}

/* Adds the target of a GlobalTable's ...CapacityAutoScalingSettings. Returns its first units.
 * SeedCapacity counts only when a deployed table leaves on-demand billing. */
static json_t *read_scaling(struct definition *definition, const struct node *owner,
                            struct plan_dimension dimension, struct replica_plan *replica)
{
    const struct node *scaling = definition_member(
        definition, owner,
        dimension.writes ? "WriteCapacityAutoScalingSettings" : "ReadCapacityAutoScalingSettings",
        NODE_MAP);
    if (scaling == NULL)
        return NULL;
    definition_add_target(definition, replica, dimension, scaling, scaling);
    return definition_number(definition, scaling, "MinCapacity");
}

/* ---- Writes, which all replicas share ---- */

static void read_writes(struct definition *definition, struct subject subject,
                        struct replica_plan *first)
{
    json_t *created = definition_find_created(definition, subject.index);
    const struct node *provisioned =
        definition_member(definition, subject.map, "WriteProvisionedThroughputSettings", NODE_MAP);
    set_within(
        created, "ProvisionedThroughput", "WriteCapacityUnits",
        read_scaling(definition, provisioned, (struct plan_dimension){subject.index, true}, first));
    set_within(created, "OnDemandThroughput", "MaxWriteRequestUnits",
               number_within(definition, subject.map, "WriteOnDemandThroughputSettings",
                             "MaxWriteRequestUnits"));
}

void definition_read_writes(struct definition *definition, struct replica_plan *first)
{
    each_subject(definition, definition->table, first, read_writes);
}

/* ---- Reads and class, which may differ ---- */

/* Where the subject's overrides go in the replica's Create action. */
static json_t *find_overrides(struct replica_plan *replica, const char *index)
{
    if (index == NULL)
        return replica->overrides;
    if (json_object_get(replica->overrides, "GlobalSecondaryIndexes") == NULL)
        json_object_set_new(replica->overrides, "GlobalSecondaryIndexes", json_array());
    json_t *entry = json_pack("{s:s}", "IndexName", index);
    json_array_append_new(json_object_get(replica->overrides, "GlobalSecondaryIndexes"), entry);
    return entry;
}

static json_t *read_units(struct definition *definition, struct subject subject,
                          struct replica_plan *replica)
{
    const struct node *provisioned =
        definition_member(definition, subject.map, "ReadProvisionedThroughputSettings", NODE_MAP);
    json_t *scaled = read_scaling(definition, provisioned,
                                  (struct plan_dimension){subject.index, false}, replica);
    if (provisioned == NULL)
        return number_within(definition, subject.map, "ProvisionedThroughputOverride",
                             "ReadCapacityUnits");
    return scaled != NULL ? scaled
                          : definition_number(definition, provisioned, "ReadCapacityUnits");
}

static void read_reads(struct definition *definition, struct subject subject,
                       struct replica_plan *replica)
{
    json_t *created = definition_find_created(definition, subject.index);
    bool template = definition->resource != NULL;
    json_t *units = read_units(definition, subject, replica);
    json_t *limit =
        number_within(definition, subject.map,
                      template ? "ReadOnDemandThroughputSettings" : "OnDemandThroughputOverride",
                      "MaxReadRequestUnits");
    if (replica == definition->plan->replicas) {
        set_within(created, "ProvisionedThroughput", "ReadCapacityUnits", units);
        set_within(created, "OnDemandThroughput", "MaxReadRequestUnits", limit);
        return;
    }
    /* In a template a replica has only the limit that it names. A description shows differences. */
    if (limit == NULL && template &&
        get_within(created, "OnDemandThroughput", "MaxReadRequestUnits") != NULL)
        limit = json_integer(OP_MAX_REMOVE);
    if (units == NULL && limit == NULL)
        return;
    json_t *overrides = find_overrides(replica, subject.index);
    set_within(overrides, "ProvisionedThroughputOverride", "ReadCapacityUnits", units);
    set_within(overrides, "OnDemandThroughputOverride", "MaxReadRequestUnits", limit);
}

static void read_class(struct definition *definition, const struct node *map,
                       struct replica_plan *replica)
{
    json_t *create = definition->plan->create;
    const char *name = definition_text(definition, map, "TableClass");
    if (name == NULL)
        name =
            definition_text(definition, node_find(map, "ReplicaTableClassSummary"), "TableClass");
    if (replica == definition->plan->replicas) {
        json_object_set_new(create, "TableClass", json_string(name));
        return;
    }
    const char *first = json_get_text(create, "TableClass");
    if (name == NULL && definition->resource != NULL)
        name = "STANDARD";
    if (name != NULL && strcmp(name, first != NULL ? first : "STANDARD") != 0)
        json_object_set_new(replica->overrides, "TableClassOverride", json_string(name));
}

void definition_read_reads(struct definition *definition, const struct node *map,
                           struct replica_plan *replica)
{
    each_subject(definition, map, replica, read_reads);
    read_class(definition, map, replica);
}

/* ---- Units that a template leaves out ---- */

static bool supply_units(json_t *created, int units)
{
    static const char *const members[] = {"ReadCapacityUnits", "WriteCapacityUnits"};
    bool supplied = false;
    for (size_t i = 0; i < array_len(members); i++) {
        if (get_within(created, "ProvisionedThroughput", members[i]) != NULL)
            continue;
        set_within(created, "ProvisionedThroughput", members[i], json_integer(units));
        supplied = true;
    }
    return supplied;
}

void definition_supply_units(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    const json_t *indexes = json_object_get(plan->create, "GlobalSecondaryIndexes");
    const int units = definition->scope->plans->throttles ? TABLE_UNITS_QUOTA : SUPPLIED_UNITS;
    bool supplied = supply_units(plan->create, units);
    for (size_t i = 0; i < json_array_size(indexes); i++)
        supplied |= supply_units(json_array_get(indexes, i), units);
    if (supplied)
        plans_note(definition->scope->plans, plan,
                   "gets %d capacity units wherever the template names none", units);
}

/* ---- Warm throughput ---- */

static void drop_unless_above(json_t *created, const char *member, json_int_t implied)
{
    json_t *warm = json_object_get(created, "WarmThroughput");
    if (json_get_integer(warm, member) <= implied)
        json_object_del(warm, member);
    if (json_object_size(warm) == 0)
        json_object_del(created, "WarmThroughput");
}

/* Every description has WarmThroughput, whether or not somebody has asked for it. */
static void trim_warm(struct definition *definition, struct subject subject,
                      struct replica_plan *unused)
{
    (void)unused;
    json_t *created = definition_find_created(definition, subject.index);
    const json_t *units = json_object_get(created, "ProvisionedThroughput");
    if (node_find(node_find(subject.map, "WarmThroughput"), "Status") == NULL)
        return;
    drop_unless_above(created, "ReadUnitsPerSecond",
                      units != NULL ? json_get_integer(units, "ReadCapacityUnits")
                                    : WARM_READ_ON_DEMAND);
    drop_unless_above(created, "WriteUnitsPerSecond",
                      units != NULL ? json_get_integer(units, "WriteCapacityUnits")
                                    : WARM_WRITE_ON_DEMAND);
}

void definition_trim_warm(struct definition *definition)
{
    each_subject(definition, definition->table, NULL, trim_warm);
}
