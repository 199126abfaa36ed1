/* SPDX-License-Identifier: Apache-2.0 */
/* The actions and resources that backups and restores need under --auth. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "tests/lib/signed_call.h"

#define BACKUP TABLE_ARN "tbl/backup/01735045200000-1a2b3c4d"
#define LATEST "'UseLatestRestorableTime':true"

/* The user may restore from "tbl" and its backups, and may write only to "new". */
static const char users_file[] =
    "{'Users':[{'UserName':'u','AccessKeys':[{'AccessKeyId':'key','SecretAccessKey':'secret of "
    "key'}],'Policies':[{'Version':'2012-10-17','Statement':["
    "{'Effect':'Allow','Action':['dynamodb:Restore*','dynamodb:CreateBackup',"
    "'dynamodb:DescribeBackup','dynamodb:ListBackups'],"
    "'Resource':['" TABLE_ARN "tbl','" TABLE_ARN "tbl/backup/*']},"
    "{'Effect':'Allow','Action':'dynamodb:*','Resource':'" TABLE_ARN "new'}]}]}]}";

static void a_restore_needs_rights_on_its_source_and_its_target(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"CreateBackup", "{'TableName':'tbl','BackupName':'one'}", "BackupDetails"},
        {"CreateBackup", "{'TableName':'other','BackupName':'one'}", "AccessDenied"},
        {"ListBackups", "{'TableName':'tbl'}", "BackupSummaries"},
        {"ListBackups", "{}", "AccessDenied"},
        {"DescribeBackup", "{'BackupArn':'" BACKUP "'}", "BackupNotFound"},
        {"DeleteBackup", "{'BackupArn':'" BACKUP "'}", "DeleteBackup on resource: " BACKUP},
        {"DescribeContinuousBackups", "{'TableName':'tbl'}", "AccessDenied"},
        {"RestoreTableFromBackup", "{'BackupArn':'" BACKUP "','TargetTableName':'new'}",
         "BackupNotFound"},
        {"RestoreTableFromBackup", "{'BackupArn':'" BACKUP "','TargetTableName':'other'}",
         "on resource: " TABLE_ARN "other"},
        {"RestoreTableToPointInTime",
         "{'SourceTableArn':'" TABLE_ARN "tbl','TargetTableName':'new'," LATEST "}",
         "PointInTimeRecoveryUnavailable"},
        {"RestoreTableToPointInTime",
         "{'SourceTableName':'other','TargetTableName':'new'," LATEST "}",
         "on resource: " TABLE_ARN "other"}};
    struct fixture f;
    struct users *users = users_of(users_file);
    fixture_init(&f, 1);
    assert_int_equal(fixture_do(&f, 0, fixture_create(&f, "tbl")), API_OK);
    for (size_t i = 0; i < array_len(cases); i++)
        signed_expect(&f, 0, users, "key", cases[i][0], cases[i][1], cases[i][2]);
    fixture_deinit(&f);
    users_free(users);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restore_needs_rights_on_its_source_and_its_target),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
