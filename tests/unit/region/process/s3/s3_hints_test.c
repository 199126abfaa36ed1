/* SPDX-License-Identifier: Apache-2.0 */
/* What an import tells a user who has made one of the common mistakes. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/node/s3_rig.h"

/* The table is named like the prefix. Returns the description of the import that has ended. */
static const char *import(struct s3_rig *rig, const char *prefix, const char *compression)
{
    return rig_run(
        rig, "ImportTable",
        rig_text(
            rig,
            "{'S3BucketSource':{'S3Bucket':'bkt','S3KeyPrefix':'%s'},'InputFormat':'DYNAMODB_JSON',"
            "'InputCompressionType':'%s','TableCreationParameters':{'TableName':'%s',"
            "'BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],"
            "'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'}]}}",
            prefix, compression, prefix));
}

static void keep_line(void *context, enum trace_level level, const char *line)
{
    (void)level;
    rig_put(context, "../log", line);
}

static void test_a_prefix_without_files_is_logged(void **state)
{
    struct s3_rig *rig = *state;
    rig->f.config.trace = (struct trace){keep_line, rig, TRACE_WARN};
    rig_restart(rig);
    rig_put(rig, "../log", "");
    rig_put(rig, "empty", "");
    rig_has(rig, import(rig, "empty", "NONE"), "COMPLETED");
    rig_has(rig, rig_read(rig, "../log"), "!no file");
    rig_has(rig, import(rig, "typo", "NONE"), "COMPLETED");
    rig_has(rig, rig_read(rig, "../log"), "no file has a key that begins with|table=typo");
}

static void test_an_item_outside_a_record(void **state)
{
    struct s3_rig *rig = *state;
    rig_put(rig, "bare", "{'pk':'a'}");
    rig_has(rig, import(rig, "bare", "NONE"), "has no Item: put its attributes|!without");
}

static void test_the_whole_folder_of_an_export(void **state)
{
    struct s3_rig *rig = *state;
    rig_put(rig, "export/manifest-files.checksum", "0");
    rig_has(rig, import(rig, "export", "GZIP"), "a manifest of an export|data/|!is NONE");
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, s3_rig_setup, s3_rig_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_prefix_without_files_is_logged),
        TEST(test_an_item_outside_a_record),
        TEST(test_the_whole_folder_of_an_export),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
