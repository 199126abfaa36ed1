/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_OP_MAP_H
#define REGION_OP_MAP_H

/* The operations that are served, one row each:
 *
 *     OP(enumerator, name, service, access, shape, function)
 *
 *     service    enum op_service: the service that a client must name in X-Amz-Target
 *     access     READ or WRITE: whether it may change items or tables
 *     shape      how the region core carries it out: enum op_shape in op.h
 *     function   the part that is specific to this operation. Each block says which file calls it
 *
 * The API's half of the row (request, parser, answer) is in region/api/operations.c, and the IAM
 * actions and resources are in region/api/policy/permissions.c. Without those, or without the
 * function, the build fails. No other place lists operations.
 *
 * An operation that no shape fits brings a shape of its own: a block here, an enumerator in op.h,
 * and a branch in region_take_request (region/core/intake.c). */

/* clang-format off */

/* region/op/execute.c calls the function for each key, with the key's present item. */
#define OP_KEYS_MAP(OP) \
    OP(GET_ITEM,              "GetItem",             DYNAMODB, READ,  KEYS,    execute_get) \
    OP(PUT_ITEM,              "PutItem",             DYNAMODB, WRITE, KEYS,    execute_put) \
    OP(UPDATE_ITEM,           "UpdateItem",          DYNAMODB, WRITE, KEYS,    execute_update) \
    OP(DELETE_ITEM,           "DeleteItem",          DYNAMODB, WRITE, KEYS,    execute_delete) \
    OP(BATCH_GET_ITEM,        "BatchGetItem",        DYNAMODB, READ,  KEYS,    execute_batch_get) \
    OP(BATCH_WRITE_ITEM,      "BatchWriteItem",      DYNAMODB, WRITE, KEYS,    execute_batch_write)

/* region/op/query.c calls the function to find the range. */
#define OP_RANGE_MAP(OP) \
    OP(QUERY,                 "Query",               DYNAMODB, READ,  RANGE,   plan_query) \
    OP(SCAN,                  "Scan",                DYNAMODB, READ,  RANGE,   plan_scan) \
    OP(SEARCH_VECTORS,        "SearchVectors",       DYNAMODB, READ,  RANGE,   plan_search)

/* region/core/transaction.c calls the function once all items are known, at one instant. */
#define OP_TRANSACTION_MAP(OP) \
    OP(TRANSACT_GET_ITEMS,    "TransactGetItems",    DYNAMODB, READ,  TRANSACTION, answer_reads) \
    OP(TRANSACT_WRITE_ITEMS,  "TransactWriteItems",  DYNAMODB, WRITE, TRANSACTION, carry_out_writes)

/* There is no function: statement.h turns each into operations of the blocks above. */
#define OP_STATEMENT_MAP(OP) \
    OP(EXECUTE_STATEMENT,     "ExecuteStatement",    DYNAMODB, WRITE, STATEMENT, NULL) \
    OP(BATCH_EXECUTE,         "BatchExecuteStatement", DYNAMODB, WRITE, STATEMENT, NULL) \
    OP(EXECUTE_TRANSACTION,   "ExecuteTransaction",  DYNAMODB, WRITE, STATEMENT, NULL)

/* A part of OP_CONTROL_MAP. These operations have an op_control.backup. */
#define OP_BACKUP_MAP(OP) \
    OP(UPDATE_RECOVERY,   "UpdateContinuousBackups",   DYNAMODB, WRITE, CONTROL, recovery_update) \
    OP(DESCRIBE_RECOVERY, "DescribeContinuousBackups", DYNAMODB, READ, CONTROL, recovery_describe) \
    OP(CREATE_BACKUP,     "CreateBackup",              DYNAMODB, WRITE, CONTROL, backup_create) \
    OP(DESCRIBE_BACKUP,   "DescribeBackup",            DYNAMODB, READ,  CONTROL, backup_describe) \
    OP(DELETE_BACKUP,     "DeleteBackup",              DYNAMODB, WRITE, CONTROL, backup_delete) \
    OP(LIST_BACKUPS,      "ListBackups",               DYNAMODB, READ,  CONTROL, backup_list) \
    OP(RESTORE_BACKUP,    "RestoreTableFromBackup",    DYNAMODB, WRITE, CONTROL, restore_begin) \
    OP(RESTORE_TIME,      "RestoreTableToPointInTime", DYNAMODB, WRITE, CONTROL, restore_begin)

/* region/control/control.c calls the function to begin the operation. */
#define OP_CONTROL_MAP(OP) \
    OP_SCALING_MAP(OP) \
    OP(CREATE_TABLE,          "CreateTable",         DYNAMODB, WRITE, CONTROL, create_table) \
    OP(DESCRIBE_TABLE,        "DescribeTable",       DYNAMODB, READ,  CONTROL, control_describe) \
    OP(LIST_TABLES,           "ListTables",          DYNAMODB, READ,  CONTROL, list_tables) \
    OP(UPDATE_TABLE,          "UpdateTable",         DYNAMODB, WRITE, CONTROL, update_table) \
    OP(DELETE_TABLE,          "DeleteTable",         DYNAMODB, WRITE, CONTROL, delete_table) \
    OP(PUT_POLICY,            "PutResourcePolicy",   DYNAMODB, WRITE, CONTROL, policy_change) \
    OP(GET_POLICY,            "GetResourcePolicy",   DYNAMODB, READ,  CONTROL, policy_get) \
    OP(DELETE_POLICY,         "DeleteResourcePolicy", DYNAMODB, WRITE, CONTROL, policy_change) \
    OP_BACKUP_MAP(OP) \
    OP(TAG_RESOURCE,          "TagResource",         DYNAMODB, WRITE, CONTROL, tags_change) \
    OP(UNTAG_RESOURCE,        "UntagResource",       DYNAMODB, WRITE, CONTROL, tags_change) \
    OP(LIST_TAGS,             "ListTagsOfResource",  DYNAMODB, READ,  CONTROL, tags_list) \
    OP(UPDATE_INSIGHTS, "UpdateContributorInsights", DYNAMODB, WRITE, CONTROL, insights_update) \
    OP(SHOW_INSIGHTS, "DescribeContributorInsights", DYNAMODB, READ, CONTROL, insights_describe) \
    OP(LIST_INSIGHTS, "ListContributorInsights", DYNAMODB, READ, CONTROL, insights_list) \
    OP(UPDATE_EXPIRY,         "UpdateTimeToLive",    DYNAMODB, WRITE, CONTROL, expiry_update) \
    OP(DESCRIBE_EXPIRY,       "DescribeTimeToLive",  DYNAMODB, READ,  CONTROL, expiry_describe)

/* A part of OP_CONTROL_MAP. Names are unique among all services, so TagResource and UntagResource
 * of Application Auto Scaling have others here than on the wire (region/api/service.c). */
#define OP_SCALING_MAP(OP) \
    OP(DESCRIBE_REPLICA_SCALING, "DescribeTableReplicaAutoScaling", DYNAMODB, READ, CONTROL, \
       scaling_describe_replicas) \
    OP(UPDATE_REPLICA_SCALING, "UpdateTableReplicaAutoScaling", DYNAMODB, WRITE, CONTROL, \
       scaling_update_replicas) \
    OP(REGISTER_SCALABLE_TARGET, "RegisterScalableTarget", SCALING, WRITE, CONTROL, \
       scaling_change) \
    OP(DEREGISTER_SCALABLE_TARGET, "DeregisterScalableTarget", SCALING, WRITE, CONTROL, \
       scaling_change) \
    OP(PUT_SCALING_POLICY, "PutScalingPolicy", SCALING, WRITE, CONTROL, scaling_change) \
    OP(DELETE_SCALING_POLICY, "DeleteScalingPolicy", SCALING, WRITE, CONTROL, scaling_change) \
    OP(DESCRIBE_SCALABLE_TARGETS, "DescribeScalableTargets", SCALING, READ, CONTROL, scaling_list) \
    OP(DESCRIBE_SCALING_POLICIES, "DescribeScalingPolicies", SCALING, READ, CONTROL, scaling_list) \
    OP(TAG_SCALABLE_TARGET, "TagScalableTarget", SCALING, WRITE, CONTROL, scaling_tags) \
    OP(UNTAG_SCALABLE_TARGET, "UntagScalableTarget", SCALING, WRITE, CONTROL, scaling_tags) \
    OP(LIST_SCALABLE_TARGET_TAGS, "ListTagsForResource", SCALING, READ, CONTROL, scaling_tags)

/* The same, for exports, imports and bulk puts (region/control/s3_jobs.h). */
#define OP_S3_MAP(OP) \
    OP(START_EXPORT,     "ExportTableToPointInTime", DYNAMODB, WRITE, CONTROL, s3_start_export) \
    OP(DESCRIBE_EXPORT,       "DescribeExport",      DYNAMODB, READ,  CONTROL, s3_describe) \
    OP(LIST_EXPORTS,          "ListExports",         DYNAMODB, READ,  CONTROL, s3_list) \
    OP(START_IMPORT,          "ImportTable",         DYNAMODB, WRITE, CONTROL, s3_start_import) \
    OP(DESCRIBE_IMPORT,       "DescribeImport",      DYNAMODB, READ,  CONTROL, s3_describe) \
    OP(LIST_IMPORTS,          "ListImports",         DYNAMODB, READ,  CONTROL, s3_list) \
    OP(START_BULK_PUT,        "StartBulkPutItems",   DYNAMODB, WRITE, CONTROL, s3_start_bulk_put) \
    OP(DESCRIBE_BULK_PUT,     "DescribeBulkOperation", DYNAMODB, READ, CONTROL, s3_describe) \
    OP(LIST_BULK_PUTS,        "ListBulkOperations",  DYNAMODB, READ,  CONTROL, s3_list) \
    OP(CANCEL_BULK_PUT,       "CancelBulkOperation", DYNAMODB, WRITE, CONTROL, s3_cancel)

/* The same, for Kinesis destinations. */
#define OP_DESTINATION_MAP(OP) \
    OP(ENABLE_DESTINATION, "EnableKinesisStreamingDestination", DYNAMODB, WRITE, CONTROL, \
       destination_change) \
    OP(DISABLE_DESTINATION, "DisableKinesisStreamingDestination", DYNAMODB, WRITE, CONTROL, \
       destination_change) \
    OP(UPDATE_DESTINATION, "UpdateKinesisStreamingDestination", DYNAMODB, WRITE, CONTROL, \
       destination_change) \
    OP(SHOW_DESTINATIONS, "DescribeKinesisStreamingDestination", DYNAMODB, READ, CONTROL, \
       destination_describe)

/* region/core/streams.c calls the function to begin the operation. */
#define OP_STREAM_MAP(OP) \
    OP(LIST_STREAMS,          "ListStreams",         STREAMS,  READ,  STREAM,  list_streams) \
    OP(DESCRIBE_STREAM,       "DescribeStream",      STREAMS,  READ,  STREAM,  describe_stream) \
    OP(GET_SHARD_ITERATOR,    "GetShardIterator",    STREAMS,  READ,  STREAM,  get_iterator) \
    OP(GET_RECORDS,           "GetRecords",          STREAMS,  READ,  STREAM,  get_records)

/* There is no function: the parser in region/api gives the answer. */
#define OP_FIXED_MAP(OP) \
    OP(DESCRIBE_SCALING_ACTIVITIES, "DescribeScalingActivities", SCALING, READ, FIXED, NULL) \
    OP(DESCRIBE_SCHEDULED_ACTIONS,  "DescribeScheduledActions",  SCALING, READ, FIXED, NULL) \
    OP(DESCRIBE_LIMITS,       "DescribeLimits",      DYNAMODB, READ,  FIXED,   NULL) \
    OP(DESCRIBE_ENDPOINTS,    "DescribeEndpoints",   DYNAMODB, READ,  FIXED,   NULL) \
    OP(CREATE_GLOBAL_TABLE,   "CreateGlobalTable",   DYNAMODB, WRITE, FIXED,   NULL) \
    OP(UPDATE_GLOBAL_TABLE,   "UpdateGlobalTable",   DYNAMODB, WRITE, FIXED,   NULL) \
    OP(DESCRIBE_GLOBAL_TABLE, "DescribeGlobalTable", DYNAMODB, READ,  FIXED,   NULL) \
    OP(LIST_GLOBAL_TABLES,    "ListGlobalTables",    DYNAMODB, READ,  FIXED,   NULL)

/* clang-format on */

#define OP_MAP(OP)                                                                                 \
    OP_KEYS_MAP(OP)                                                                                \
    OP_RANGE_MAP(OP)                                                                               \
    OP_STATEMENT_MAP(OP)                                                                           \
    OP_TRANSACTION_MAP(OP)                                                                         \
    OP_CONTROL_MAP(OP) OP_S3_MAP(OP) OP_STREAM_MAP(OP) OP_FIXED_MAP(OP) OP_DESTINATION_MAP(OP)

#endif
