/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of backups, point-in-time recovery and restores; see shapes.h. */

#include "region/api/shape/shape_parts.h"
#include "region/op/op_backup.h"

#define BOUNDED(name, of_kind, low, high)                                                          \
    static const struct shape name = {                                                             \
        .kind = of_kind, .min_given = true, .min = low, .max_given = true, .max = high}

BOUNDED(backup_arn, SHAPE_STRING, 37, 1024);
BOUNDED(source_arn, SHAPE_STRING, 1, 1024);
BOUNDED(days, SHAPE_INTEGER, 1, RECOVERY_DAYS_MAX);
BOUNDED(page_limit, SHAPE_INTEGER, 1, BACKUPS_LISTED_MAX);
static const struct shape seconds = {.kind = SHAPE_LONG}; /* may have a fraction */
ENUMERATION(backup_type, "USER", "SYSTEM", "AWS_BACKUP", "ALL");

MEMBERS(recovery_members) = {
    {"PointInTimeRecoveryEnabled", &boolean, true}, {"RecoveryPeriodInDays", &days, false}, END};
STRUCT(recovery, "PointInTimeRecoverySpecification", recovery_members);
MEMBERS(update_members) = {
    {"TableName", &table_name, true}, {"PointInTimeRecoverySpecification", &recovery, true}, END};
REQUEST(update_recovery, "UpdateContinuousBackupsInput", update_members);
MEMBERS(table_members) = {{"TableName", &table_name, true}, END};
REQUEST(describe_recovery, "DescribeContinuousBackupsInput", table_members);

MEMBERS(create_members) = {
    {"TableName", &table_name, true}, {"BackupName", &plain_name, true}, END};
REQUEST(create_backup, "CreateBackupInput", create_members);
MEMBERS(backup_members) = {{"BackupArn", &backup_arn, true}, END};
REQUEST(describe_backup, "DescribeBackupInput", backup_members);
REQUEST(delete_backup, "DeleteBackupInput", backup_members);
MEMBERS(list_members) = {{"TableName", &table_name, false},
                         {"Limit", &page_limit, false},
                         {"TimeRangeLowerBound", &seconds, false},
                         {"TimeRangeUpperBound", &seconds, false},
                         {"ExclusiveStartBackupArn", &backup_arn, false},
                         {"BackupType", &backup_type, false},
                         END};
REQUEST(list_backups, "ListBackupsInput", list_members);

#define RESTORE_MEMBERS                                                                            \
    {"TargetTableName", &plain_name, true}, {"BillingModeOverride", &billing_mode, false},         \
        {"GlobalSecondaryIndexOverride", &global_indexes, false},                                  \
        {"LocalSecondaryIndexOverride", &local_indexes, false},                                    \
        {"VectorIndexOverride", &shape_vector_indexes, false},                                     \
        {"ProvisionedThroughputOverride", &throughput, false},                                     \
        {"OnDemandThroughputOverride", &on_demand, false},                                         \
        {"SSESpecificationOverride", &sse, false}, END
MEMBERS(from_backup_members) = {{"BackupArn", &backup_arn, true}, RESTORE_MEMBERS};
REQUEST(restore_backup, "RestoreTableFromBackupInput", from_backup_members);
MEMBERS(to_time_members) = {{"SourceTableArn", &source_arn, false},
                            {"SourceTableName", &plain_name, false},
                            {"UseLatestRestorableTime", &boolean, false},
                            {"RestoreDateTime", &seconds, false},
                            RESTORE_MEMBERS};
REQUEST(restore_time, "RestoreTableToPointInTimeInput", to_time_members);
