/* SPDX-License-Identifier: Apache-2.0 */
/* A table's Regions, and what each has for itself: tags, protection, recovery and its key. */

#include "chaos/template/definition.h"

#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/api.h"
#include "region/op/op_backup.h"
#include "region/table/kms.h"

/* REGION_ID_NONE after a mistake. */
static uint16_t find_region(struct definition *definition, const struct node *at, struct bytes name)
{
    uint16_t region = region_id_find(name);
    if (region == REGION_ID_NONE)
        reader_fail(definition->reader, at, "no AWS Region is named '%.*s'",
                    (int)(name.len < 64 ? name.len : 64), (const char *)name.at);
    return region;
}

static uint16_t read_region(struct definition *definition, const struct node *map)
{
    uint32_t errors = definition->reader->errors;
    const char *key = node_find(map, "RegionName") != NULL ? "RegionName" : "Region";
    const struct node *name = definition_member(definition, map, key, NODE_SCALAR);
    if (name == NULL && definition->reader->errors == errors)
        definition_fail(definition, map, "the Region is missing");
    return name != NULL ? find_region(definition, name, bytes_text(name->text)) : REGION_ID_NONE;
}

/* The Region in the TableArn of a description, else that of the stack or of the cluster. */
static uint16_t read_own_region(struct definition *definition)
{
    const char *at = definition_text(definition, definition->table, "TableArn");
    if (at == NULL)
        return definition->scope->region;
    for (int colons = 0; colons < 3 && *at != 0; at++)
        colons += *at == ':';
    size_t len = strcspn(at, ":");
    if (bytes_is(bytes_make(at, len), "ddblocal")) /* of DynamoDB Local */
        return definition->scope->region;
    return find_region(definition, node_find(definition->table, "TableArn"), bytes_make(at, len));
}

/* ---- What a replica has for itself ---- */

static void add_tag(struct definition *definition, struct replica_plan *replica, const char *key,
                    const char *value)
{
    if (key == NULL || value == NULL)
        definition_leave_out(definition, "a tag", DEFINITION_UNKNOWN);
    else if (strncmp(key, "aws:", 4) == 0)
        definition_leave_out(definition, "tags that begin with aws:", "only AWS sets these");
    else
        json_array_append_new(replica->tags, json_pack("{s:s, s:s}", "Key", key, "Value", value));
}

/* A list of Key and Value, or the mapping of a SimpleTable. */
static void read_tags(struct definition *definition, const struct node *map,
                      struct replica_plan *replica)
{
    const struct node *tags;
    if (!template_evaluate(definition->scope, node_find(map, "Tags"), &tags))
        add_tag(definition, replica, NULL, NULL);
    if (tags != NULL && tags->kind == NODE_SCALAR)
        definition_fail(definition, tags, "expected a list of tags");
    for (const struct node *at = tags != NULL ? tags->first : NULL; at != NULL; at = at->next) {
        if (tags->kind == NODE_MAP) {
            add_tag(definition, replica, at->key, definition_try_text(definition, at));
            continue;
        }
        const struct node *tag = definition_value(definition, at, NODE_MAP);
        const struct node *value = node_find(tag, "Value");
        if (tag != NULL && (value == NULL || node_find(tag, "Key") == NULL))
            definition_fail(definition, tag, "a tag needs Key and Value");
        else if (tag != NULL)
            add_tag(definition, replica, definition_try_text(definition, node_find(tag, "Key")),
                    definition_try_text(definition, value));
    }
}

/* The AliasName of the resource with this logical ID; NULL: it has none. */
static const struct node *find_alias(const struct template_scope *scope, const char *id)
{
    const struct node *resource = node_find(node_find(scope->root, "Resources"), id);
    return node_find(node_find(resource, "Properties"), "AliasName");
}

/* template_scope.refer. Each attribute of a key gives its id. An alias gives its logical ID. */
static bool refer_to_key(const struct template_scope *scope, const char *name, struct buf *to)
{
    char key[KMS_KEY_LEN_MAX + 1], *id cleanup(text_release) = xstrndup(name, strcspn(name, "."));
    const struct node *resource = node_find(node_find(scope->root, "Resources"), id);
    bool names_key = node_has_text(node_find(resource, "Type"), "AWS::KMS::Key");
    kms_key_of_template(bytes_text(id), 0, key);
    buf_append_text(to, names_key ? strchr(key, '/') + 1 : id);
    return names_key || find_alias(scope, id) != NULL;
}

/* A copy with an alias's name in place of its logical ID, which may end an ARN. */
static char *name_alias(struct definition *definition, const char *text)
{
    const char *id = strrchr(text, ':') != NULL ? strrchr(text, ':') + 1 : text;
    const char *name = definition_try_text(definition, find_alias(definition->scope, id));
    return text_new("%.*s%s", (int)(id - text), text, name != NULL ? name : id);
}

/* NULL: there is no key of the user's, or none that can be used. */
static const char *read_key(struct definition *definition, const struct node *node, uint16_t region)
{
    char kept[KMS_KEY_LEN_MAX + 1];
    const struct node *value;
    definition->scope->refer = refer_to_key;
    bool known = template_evaluate(definition->scope, node, &value);
    definition->scope->refer = NULL;
    if (known && value == NULL)
        return NULL;
    if (!known) {
        definition_leave_out(definition, "KMSMasterKeyId", definition->scope->reason);
        return NULL;
    }
    char *text cleanup(text_release) =
        name_alias(definition, value->text != NULL ? value->text : "");
    struct table_plans *plans = definition->scope->plans;
    enum kms_outcome outcome =
        kms_key_read(bytes_text(text), arn_scope_of(&plans->accounts, region), kept);
    if (outcome == KMS_AWS_MANAGED || strstr(text, KMS_MANAGED_KEY_ID) != NULL)
        return NULL;
    if (outcome == KMS_OK && definition->resource != NULL &&
        plans_is_foreign_arn(plans, region, text) &&
        json_object_get(plans->parameters, "AWS::AccountId") != NULL)
        plans_note(plans, definition->plan,
                   "its KMS key is of another account, and a template's own keys are in %s; `up "
                   "--account` sets that account",
                   plans_account(plans, region).text);
    if (outcome == KMS_OK)
        return bytes_copy_text(&plans->arena, bytes_text(text));
    definition_leave_out(definition, "KMSMasterKeyId", "it names no key in its replica's Region");
    return NULL;
}

/* A PointInTimeRecoverySpecification, or a PointInTimeRecoveryDescription. It may be NULL. */
static void read_recovery(struct definition *definition, const struct node *map,
                          struct replica_plan *replica)
{
    static const char *const known[] = {"PointInTimeRecoveryEnabled", "PointInTimeRecoveryStatus",
                                        "RecoveryPeriodInDays", "EarliestRestorableDateTime",
                                        "LatestRestorableDateTime"};
    definition_check_keys(definition, map, known, array_len(known));
    if (!definition_truth(definition, map, "PointInTimeRecoveryEnabled") &&
        !node_has_text(node_find(map, "PointInTimeRecoveryStatus"), "ENABLED"))
        return;
    const char *text = definition_text(definition, map, "RecoveryPeriodInDays");
    char *end = NULL;
    long days = text != NULL ? strtol(text, &end, 10) : RECOVERY_DAYS_MAX;
    if (days < 1 || days > RECOVERY_DAYS_MAX || (end != NULL && *end != 0))
        definition_fail(definition, map, "expected a RecoveryPeriodInDays of 1 to 35");
    else
        replica->recovery_days = (uint32_t)days;
}

/* SAM's Globals give each SimpleTable its default. */
static const struct node *find_encryption(struct definition *definition, const struct node *map)
{
    if (node_find(map, "SSESpecification") == NULL &&
        node_has_text(node_find(definition->resource, "Type"), "AWS::Serverless::SimpleTable"))
        map = node_find(node_find(definition->scope->root, "Globals"), "SimpleTable");
    return definition_member(definition, map, "SSESpecification", NODE_MAP);
}

/* Reads the table's members for its own Region, and a replica's members for that replica. */
static void read_own_settings(struct definition *definition, const struct node *map,
                              struct replica_plan *replica)
{
    static const char *const switches[] = {"DeletionProtectionEnabled",
                                           "DisassociationProtectionEnabled"};
    static const char *const of_encryption[] = {"Enabled", "SSEEnabled", "SSEType",
                                                "KMSMasterKeyId"};
    for (size_t i = 0; i < array_len(switches); i++)
        if (definition_text(definition, map, switches[i]) != NULL)
            json_object_set_new(replica->settings, switches[i],
                                json_boolean(definition_truth(definition, map, switches[i])));
    const char *mode = definition_try_text(definition, node_find(map, PLAN_SETTINGS_MODE));
    if (mode != NULL && strcmp(mode, "ENABLED") == 0) /* the others only describe a table */
        json_object_set_new(definition->plan->create, PLAN_SETTINGS_MODE, json_string(mode));
    read_tags(definition, map, replica);
    read_recovery(definition,
                  definition_member(definition, map, "PointInTimeRecoverySpecification", NODE_MAP),
                  replica);
    definition_read_policies(definition, map, replica);
    definition_read_insights(definition, map, replica);
    const struct node *encryption = find_encryption(definition, map);
    definition_check_keys(definition, encryption, of_encryption, array_len(of_encryption));
    const struct node *const keys[] = {
        node_find(map, "KMSMasterKeyId"), node_find(encryption, "KMSMasterKeyId"),
        node_find(node_find(map, "SSEDescription"), "KMSMasterKeyArn")};
    for (size_t i = 0; i < array_len(keys) && replica->kms_key == NULL; i++)
        replica->kms_key = read_key(definition, keys[i], replica->region);
}

/* ---- The Regions ---- */

static struct replica_plan *add_replica(struct definition *definition, const struct node *at,
                                        uint16_t region)
{
    if (region == REGION_ID_NONE)
        return NULL;
    struct replica_plan *replica = plan_find_replica(definition->plan, region);
    if (replica == NULL)
        replica = plan_add_replica(definition->scope->plans, definition->plan, region);
    if (replica == NULL)
        reader_fail(definition->reader, at, "a table can have at most %d replicas", VV_MAX);
    return replica;
}

/* Refuses an index of a template's replica that the table lacks. A table that joins another gets
 * its indexes from that one. */
static void check_index_exists(struct definition *definition, const struct node *index)
{
    if (definition->resource == NULL ||
        json_object_get(definition->plan->create, "GlobalTableSourceArn") != NULL)
        return;
    const char *name = definition_text(definition, index, "IndexName");
    if (name != NULL && definition_find_created(definition, name) == NULL)
        reader_fail(definition->reader, index,
                    "the table has no index '%.255s': define it in the table's own "
                    "GlobalSecondaryIndexes",
                    name);
}

static void read_replica(struct definition *definition, const struct node *map, uint16_t region)
{
    static const char *const known[] = {"Region",
                                        "RegionName",
                                        "ResourcePolicy",
                                        "ReplicaStreamSpecification",
                                        "Tags",
                                        "PointInTimeRecoverySpecification",
                                        "DeletionProtectionEnabled",
                                        "DisassociationProtectionEnabled",
                                        "SSESpecification",
                                        "KMSMasterKeyId",
                                        "TableClass",
                                        "ReplicaTableClassSummary",
                                        INSIGHTS_PROPERTY,
                                        "GlobalSecondaryIndexes"};
    static const char *const of_index[] = {INSIGHTS_PROPERTY, "IndexName"};
    struct replica_plan *replica = add_replica(definition, map, region);
    if (replica == NULL)
        return;
    if (replica->described && definition->resource != NULL)
        reader_fail(definition->reader, map,
                    "%s is listed twice, but each replica needs a Region of its own. If one "
                    "replica uses `Ref: AWS::Region`, set that with --parameters AWS::Region=NAME",
                    region_id_name(region));
    replica->described = definition->resource != NULL;
    read_own_settings(definition, map, replica);
    definition_read_reads(definition, map, replica);
    definition_check_keys(definition, map, known, array_len(known));
    const struct node *list =
        definition_member(definition, map, "GlobalSecondaryIndexes", NODE_LIST);
    for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next) {
        const struct node *index = definition_value(definition, at, NODE_MAP);
        definition_check_keys(definition, index, of_index, array_len(of_index));
        check_index_exists(definition, index);
    }
}

/* The replica in the table's own Region is read first, because the table is made there. */
static void read_replica_list(struct definition *definition, uint16_t own)
{
    const struct node *list =
        definition_member(definition, definition->table, "Replicas", NODE_LIST);
    uint32_t errors = definition->reader->errors;
    for (int pass = 0; list != NULL && pass < 2 && definition->reader->errors == errors; pass++) {
        for (const struct node *at = list->first; at != NULL; at = at->next) {
            const struct node *map = definition_value(definition, at, NODE_MAP);
            uint16_t region = map != NULL ? read_region(definition, map) : REGION_ID_NONE;
            if (region != REGION_ID_NONE && (region == own) == (pass == 0))
                read_replica(definition, map, region);
        }
    }
}

/* The CDK's Table with replicationRegions has one custom resource for each replica. */
static void read_custom_replicas(struct definition *definition)
{
    for (const struct node *at = definition->resource->parent->first; at != NULL; at = at->next) {
        if (!node_has_text(node_find(at, "Type"), "Custom::DynamoDBReplica"))
            continue;
        const struct node *properties = node_find(at, "Properties");
        const char *table = definition_try_text(definition, node_find(properties, "TableName"));
        bool included;
        if (table == NULL || strcmp(table, definition->plan->name) != 0)
            continue;
        json_object_set_new(definition->scope->read_by_tables, at->key, json_true());
        if (!template_includes(definition->scope, at, &included))
            definition_fail_evaluation(definition);
        else if (included)
            add_replica(definition, at, read_region(definition, properties));
    }
}

static void read_consistency(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    const struct node *mode =
        definition_member(definition, definition->table, "MultiRegionConsistency", NODE_SCALAR);
    plan->strong = node_has_text(mode, "STRONG");
    if (mode != NULL && !plan->strong && !node_has_text(mode, "EVENTUAL"))
        definition_fail(definition, mode, "expected EVENTUAL or STRONG");
    const struct node *list =
        definition_member(definition, definition->table, "GlobalTableWitnesses", NODE_LIST);
    for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next) {
        const struct node *map = definition_value(definition, at, NODE_MAP);
        if (map != NULL && plan->witness != REGION_ID_NONE)
            definition_fail(definition, map, "a table can have only one witness");
        else if (map != NULL)
            plan->witness = read_region(definition, map);
    }
}

void definition_read_replicas(struct definition *definition)
{
    const struct node *type = node_find(definition->resource, "Type");
    uint16_t own = read_own_region(definition);
    uint32_t errors = definition->reader->errors;
    struct replica_plan *first = node_has_text(type, "AWS::DynamoDB::GlobalTable")
                                     ? NULL
                                     : add_replica(definition, definition->table, own);
    read_replica_list(definition, own);
    if (first == NULL && definition->plan->replica_count > 0)
        first = definition->plan->replicas;
    if (first == NULL) {
        if (own != REGION_ID_NONE && definition->reader->errors == errors)
            definition_fail(definition, definition->table,
                            "Replicas must name at least one Region");
        return;
    }
    first->described = true;
    definition_read_writes(definition, first);
    read_own_settings(definition, definition->table, first);
    read_tags(definition, definition->beside, first);
    const struct node *backups = node_find(definition->beside, "ContinuousBackupsDescription");
    read_recovery(
        definition,
        definition_member(definition, backups, "PointInTimeRecoveryDescription", NODE_MAP), first);
    definition_read_policies(definition, definition->beside, first);
    if (node_has_text(type, "AWS::DynamoDB::Table"))
        read_custom_replicas(definition);
    read_consistency(definition);
    if (definition->plan->replica_count > 1) /* adding a replica sets the mode */
        json_object_del(definition->plan->create, PLAN_SETTINGS_MODE);
}

void definition_read_encryption(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    const struct node *table = definition->table;
    const struct node *wanted = find_encryption(definition, table);
    const char *status = definition_text(definition, node_find(table, "SSEDescription"), "Status");
    uint32_t keys = 0;
    for (uint32_t i = 0; i < plan->replica_count; i++)
        keys += plan->replicas[i].kms_key != NULL;
    if (keys > 0 && keys < plan->replica_count)
        definition_leave_out(definition, "KMSMasterKeyId",
                             "DynamoDB needs a key for every replica, or for none");
    for (uint32_t i = 0; keys < plan->replica_count && i < plan->replica_count; i++)
        plan->replicas[i].kms_key = NULL;
    bool enabled = definition_truth(definition, wanted, "Enabled") ||
                   definition_truth(definition, wanted, "SSEEnabled") ||
                   (status != NULL && strncmp(status, "DISABL", 6) != 0);
    if (plan->replicas[0].kms_key != NULL && !enabled && definition->resource != NULL)
        plans_note(definition->scope->plans, plan,
                   "gets its KMS key, but AWS would refuse a key unless the table's "
                   "SSESpecification has SSEEnabled: true");
    if (plan->replicas[0].kms_key != NULL || enabled)
        json_object_set_new(plan->create, "SSESpecification",
                            json_pack("{s:b, s:s, s:s*}", "Enabled", true, "SSEType", "KMS",
                                      "KMSMasterKeyId", plan->replicas[0].kms_key));
}
