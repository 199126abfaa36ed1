/* SPDX-License-Identifier: Apache-2.0 */
/* TableDescription. A regional table shows no member of a global table's at all; a member of a
 * global table lists the other Regions and never its own. */

#include <inttypes.h>

#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/answer/respond.h"
#include "region/api/shape/stream_names.h"
#include "region/catalog/key_loss.h"
#include "region/item/item_json.h"
#include "region/table/kms.h"
#include "region/table/throughput.h"

#define INACCESSIBLE "INACCESSIBLE_ENCRYPTION_CREDENTIALS"

const char *table_status_name(enum table_status status)
{
    switch (status) {
    case TABLE_CREATING:
        return "CREATING";
    case TABLE_ACTIVE:
        return "ACTIVE";
    case TABLE_UPDATING:
        return "UPDATING";
    case TABLE_DELETING:
        return "DELETING";
    }
    check_unreachable();
}

const char *replica_status_name(enum replica_status status)
{
    switch (status) {
    case REPLICA_CREATING:
        return "CREATING";
    case REPLICA_ACTIVE:
        return "ACTIVE";
    case REPLICA_UPDATING:
        return "UPDATING";
    case REPLICA_DELETING:
        return "DELETING";
    case REPLICA_CREATION_FAILED:
        return "CREATION_FAILED";
    }
    check_unreachable();
}

/* An active member whose replication is denied, or whose key is lost, shows that instead. An update
 * may wait for the key, so a lost key also replaces UPDATING. */
static const char *unless_denied(const char *status, const struct table *table, uint16_t region)
{
    bool inaccessible = table->inaccessible_regions >> region & 1;
    if (strcmp(status, "ACTIVE") != 0 && !(inaccessible && strcmp(status, "UPDATING") == 0))
        return status;
    if (table_is_archived(table))
        return table->archiving ? "ARCHIVING" : "ARCHIVED";
    if (inaccessible)
        return INACCESSIBLE;
    return table->denied_regions >> region & 1 ? "REPLICATION_NOT_AUTHORIZED" : status;
}

const char *stream_view_name(enum stream_view view)
{
    switch (view) {
    case STREAM_KEYS_ONLY:
        return "KEYS_ONLY";
    case STREAM_NEW_IMAGE:
        return "NEW_IMAGE";
    case STREAM_OLD_IMAGE:
        return "OLD_IMAGE";
    case STREAM_BOTH:
        return "NEW_AND_OLD_IMAGES";
    case STREAM_NONE:
        break;
    }
    check_unreachable();
}

static void write_text(struct buf *to, const char *before, const char *text)
{
    buf_append_text(to, before);
    json_write_string(to, bytes_text(text));
}

void describe_key(struct buf *to, const struct key_schema *key)
{
    write_text(to, "\"KeySchema\":[{\"AttributeName\":", key->hash_name);
    buf_append_text(to, ",\"KeyType\":\"HASH\"}");
    if (key->has_range) {
        write_text(to, ",{\"AttributeName\":", key->range_name);
        buf_append_text(to, ",\"KeyType\":\"RANGE\"}");
    }
    buf_append_text(to, "]");
}

void describe_seconds(struct buf *to, uint64_t wall_ms)
{
    buf_printf(to, "%" PRIu64 ".%03u", wall_ms / 1000, (unsigned)(wall_ms % 1000));
}

/* The name is of a table, so it needs no escaping. */
void describe_arn(struct buf *to, const struct table *table, struct arn_scope scope)
{
    table_arn_write(to, bytes_text(table->name), scope);
}

static void write_stream(struct buf *to, const struct table *table, struct arn_scope scope)
{
    if (table->stream != STREAM_NONE)
        buf_printf(to,
                   ",\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"%s\"}",
                   stream_view_name(table->stream));
    if (table->stream_wall_ms == 0)
        return; /* never had one */
    buf_append_text(to, ",\"LatestStreamLabel\":\"");
    label_write(to, table->stream_wall_ms);
    buf_append_text(to, "\",\"LatestStreamArn\":\"");
    struct stream_name name = {bytes_text(table->name), table->stream_wall_ms};
    stream_arn_write(to, &name, scope);
    buf_append_text(to, "\"");
}

/* Under STRONG alone: EVENTUAL is never said. The witness's Region is no replica. */
static void write_strong(struct buf *to, const struct table *table)
{
    if (table->mode != TABLE_STRONG)
        return;
    buf_append_text(to, ",\"MultiRegionConsistency\":\"STRONG\"");
    if (table->witness == REGION_ID_NONE)
        return;
    buf_printf(to, ",\"GlobalTableWitnesses\":[{\"RegionName\":\"%s\",\"WitnessStatus\":\"%s\"}]",
               region_id_name(table->witness), replica_status_name(table->witness_status));
}

static void write_key_arn(struct buf *to, const char *before, uint16_t region, const char *key)
{
    buf_printf(to, "%s\"arn:%s:kms:%s:%s\"", before, region_id_partition(region)->name,
               region_id_name(region), key);
}

/* Without a key of the user's it is the one that AWS manages, which has an id, too. */
void describe_encryption(struct buf *to, const struct table *table, struct arn_scope scope,
                         const char *status)
{
    char managed[KMS_KEY_LEN_MAX + 1];
    const char *key = table_key_find(table, scope.region);
    buf_printf(to, "{\"Status\":\"%s\"", status);
    write_key_arn(to, ",\"SSEType\":\"KMS\",\"KMSMasterKeyArn\":", scope.region,
                  key ? key : kms_managed_key(scope.account, managed));
    if (table->inaccessible_ms > 0 && table->mode == TABLE_REGIONAL) {
        buf_append_text(to, ",\"InaccessibleEncryptionDateTime\":");
        describe_seconds(to, table->inaccessible_ms);
    }
    buf_append_text(to, "}");
}

static void write_encryption(struct buf *to, const struct table *table, struct arn_scope scope)
{
    if (!table->sse_enabled)
        return;
    bool updating = registers_value(table->lists, BYTES_NONE, REGISTER_SSE_END) > 0;
    buf_append_text(to, ",\"SSEDescription\":");
    describe_encryption(to, table, scope, updating ? "UPDATING" : "ENABLED");
}

static void write_archival(struct buf *to, const struct table *table, struct arn_scope scope)
{
    buf_append_text(to, ",\"ArchivalSummary\":{\"ArchivalDateTime\":");
    describe_seconds(to, table_archive(table).ms);
    buf_append_text(to, ",\"ArchivalReason\":\"" INACCESSIBLE "\",\"ArchivalBackupArn\":\"");
    backup_arn_write(to, bytes_text(table->name), scope, table_archive(table));
    buf_append_text(to, "\"}");
}

static void write_replicas(struct buf *to, const struct table *table,
                           const struct accounts *accounts)
{
    if (table->mode == TABLE_REGIONAL) {
        uint64_t mode = registers_value(table->lists, BYTES_NONE, REGISTER_SETTINGS_MODE);
        if (mode != SETTINGS_MODE_UNSET)
            buf_printf(to, ",\"GlobalTableSettingsReplicationMode\":\"%s\"",
                       mode == SETTINGS_MODE_ENABLED ? "ENABLED" : "DISABLED");
        return;
    }
    const char *mode = table->spans_accounts ? "ENABLED" : "ENABLED_WITH_OVERRIDES";
    buf_append_text(to, ",\"GlobalTableVersion\":\"2019.11.21\",\"Replicas\":[");
    for (uint32_t i = 0; i < table->replica_count; i++) {
        const struct table_replica *replica = &table->replicas[i];
        buf_printf(to, "%s{\"RegionName\":\"%s\",\"ReplicaStatus\":\"%s\"", i > 0 ? "," : "",
                   region_id_name(replica->region),
                   replica->disabled_ms > 0 ? "REGION_DISABLED"
                                            : unless_denied(replica_status_name(replica->status),
                                                            table, replica->region));
        if (replica->disabled_ms > 0) {
            buf_append_text(to, ",\"ReplicaInaccessibleDateTime\":");
            describe_seconds(to, replica->disabled_ms);
        }
        const char *key = table_key_find(table, replica->region);
        if (key)
            write_key_arn(to, ",\"KMSMasterKeyId\":", replica->region, key);
        describe_overrides(to, table, replica->region);
        if (table->spans_accounts) {
            buf_append_text(to, ",\"ReplicaArn\":\"");
            describe_arn(to, table, arn_scope_of(accounts, replica->region));
            buf_append_u8(to, '"');
        }
        buf_printf(to, ",\"GlobalTableSettingsReplicationMode\":\"%s\"}", mode);
    }
    buf_printf(to, "],\"GlobalTableSettingsReplicationMode\":\"%s\"", mode);
    write_strong(to, table);
}

void describe_id(struct buf *to, const uint8_t id[TABLE_ID_LEN])
{
    static const char digits[] = "0123456789abcdef";
    char text[37];
    size_t len = 0;
    for (size_t i = 0; i < TABLE_ID_LEN; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            text[len++] = '-';
        text[len++] = digits[id[i] >> 4];
        text[len++] = digits[id[i] & 15];
    }
    buf_append(to, text, len);
}

/* DeleteTable leaves this out, and also the indexes and WarmThroughput. */
static void write_schema(struct buf *to, const struct table *table)
{
    describe_definitions(to, table->schema);
    buf_append_text(to, ",");
    describe_key(to, &table->schema->key);
    buf_append_text(to, ",\"CreationDateTime\":");
    describe_seconds(to, table->created_wall_ms);
    buf_append_text(to, ",");
}

void table_write_json(struct buf *to, const struct op *op)
{
    const struct table *table = op->result.table;
    const struct arn_scope scope = op_scope(op);
    check(table != NULL);
    buf_append_text(to, "{");
    if (op->kind != OP_DELETE_TABLE)
        write_schema(to, table);
    buf_printf(to, "\"TableName\":\"%s\",\"TableStatus\":\"%s\"", table->name,
               unless_denied(table_status_name(table->status), table, scope.region));
    describe_units(to, table, THROUGHPUT_TABLE);
    describe_billing(to, table, op->kind == OP_CREATE_TABLE);
    buf_printf(to, ",\"TableSizeBytes\":%" PRIu64 ",\"ItemCount\":%" PRIu64 ",\"TableArn\":\"",
               table->size_bytes, table->item_count);
    describe_arn(to, table, scope);
    buf_append_text(to, "\",\"TableId\":\"");
    describe_id(to, table->id);
    buf_append_text(to, "\"");
    if (op->kind != OP_DELETE_TABLE)
        describe_indexes(to, op);
    write_stream(to, table, scope);
    write_replicas(to, table, op->accounts);
    write_encryption(to, table, scope);
    if (table_is_archived(table))
        write_archival(to, table, scope);
    if (op->result.restore)
        describe_restore(to, op);
    describe_class(to, "TableClassSummary", table, table->region);
    buf_printf(to, ",\"DeletionProtectionEnabled\":%s",
               table->deletion_protection ? "true" : "false");
    if (table->mode == TABLE_EVENTUAL)
        buf_printf(to, ",\"DisassociationProtectionEnabled\":%s",
                   table->split_allowed ? "false" : "true");
    bool created = op->kind == OP_CREATE_TABLE;
    if (created ? op_limits_have_warm(&op->control->limits) : op->kind != OP_DELETE_TABLE)
        describe_warm(to, table, THROUGHPUT_TABLE, created);
    buf_append_text(to, "}");
}
