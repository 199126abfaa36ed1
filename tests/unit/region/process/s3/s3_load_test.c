/* SPDX-License-Identifier: Apache-2.0 */
/* ImportTable and StartBulkPutItems, from the JSON of a request to real files. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "region/control/s3_job.h"
#include "tests/lib/node/s3_rig.h"
#include "tests/lib/signed_call.h"

#define KEY "'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],'BillingMode':'PAY_PER_REQUEST'"
#define PK "{'AttributeName':'pk','AttributeType':'S'}"
#define PLAIN "'AttributeDefinitions':[" PK "]," KEY
#define BY_G                                                                                       \
    "{'IndexName':'by-g','KeySchema':[{'AttributeName':'g','KeyType':'HASH'}],'Projection':{'"     \
    "ProjectionType':'ALL'}}"
#define DEFINED "'AttributeDefinitions':[" PK ",{'AttributeName':'g','AttributeType':'N'}]"
#define INDEXED DEFINED ",'GlobalSecondaryIndexes':[" BY_G "]," KEY
#define AS_JSON "'InputFormat':'DYNAMODB_JSON'"
#define BOTH "'OutputType':['ERROR','CONDITION_CHECK_FAILURE']"
#define ARN "arn:aws:dynamodb:us-east-1:000000000000:"
#define ID "01764500000000-00000000"

static const char *import(struct s3_rig *rig, const char *table, const char *prefix,
                          const char *more)
{
    return rig_text(rig,
                    "{'S3BucketSource':{'S3Bucket':'bkt','S3KeyPrefix':'%s'},%s,"
                    "'TableCreationParameters':{'TableName':'%s'," INDEXED "}}",
                    prefix, more, table);
}

static const char *bulk(struct s3_rig *rig, const char *table, const char *more)
{
    return rig_text(
        rig,
        "{'TableName':'%s','InputS3Configuration':{'S3Bucket':'bkt','S3KeyPrefix':'in/'," AS_JSON
        "},'OutputS3Configuration':{'S3Bucket':'bkt','S3KeyPrefix':'out'," BOTH "}%s}",
        table, more);
}

static void create(struct s3_rig *rig, const char *table, const char *members)
{
    rig_expect(rig, "CreateTable", rig_text(rig, "{'TableName':'%s',%s}", table, members),
               "CREATING");
}

static const char *scan(struct s3_rig *rig, const char *table)
{
    return rig_call(rig, "Scan", rig_text(rig, "{'TableName':'%s'}", table));
}

static const char *output(struct s3_rig *rig, const char *ending)
{
    return rig_read(rig, rig_text(rig, "out/AWSDynamoDB/BulkOperation/000000000000:%s%s",
                                  strrchr(rig->arn, '/') + 1, ending));
}

static void test_requests_that_are_refused(void **state)
{
    struct s3_rig *rig = *state;
#define SOURCE(bucket) "{'S3BucketSource':{'S3Bucket':'" bucket "'},"
#define NEW ",'TableCreationParameters':{'TableName':'new'," PLAIN "}}"
#define INPUT "{'TableName':'tbl','InputS3Configuration':{'S3Bucket':'bkt'," AS_JSON "},"
    const char *const cases[][3] = {
        {"ImportTable", SOURCE("../x") AS_JSON NEW, "s3BucketSource.s3Bucket|expression pattern"},
        {"ImportTable", SOURCE("..") AS_JSON NEW, "expression pattern"},
        {"ImportTable", SOURCE("bkt") "'InputFormat':'XML'" NEW, "inputFormat|enum value"},
        {"ImportTable", SOURCE("bkt") AS_JSON ",'InputCompressionType':'XZ'" NEW, "enum value"},
        {"ImportTable", SOURCE("bkt") AS_JSON ",'ClientToken':'$'" NEW, "clientToken|pattern"},
        {"ImportTable", SOURCE("bkt") AS_JSON ",'InputFormatOptions':{'Csv':{}}" NEW,
         "Unsupported"},
        {"ImportTable",
         SOURCE("bkt") "'InputFormat':'CSV','InputFormatOptions':{'Csv':{'Delimiter':'x'}}" NEW,
         "csv.delimiter"},
        {"ImportTable", SOURCE("bkt") AS_JSON "}", "tableCreationParameters|must not be null"},
        {"ImportTable", import(rig, "tbl", "", AS_JSON), "ResourceInUse|Table already exists: tbl"},
        {"DescribeImport", "{'ImportArn':'" ARN "table/tbl/import/" ID "'}", "ImportNotFound"},
        {"DescribeImport", "{'ImportArn':'" ARN "table/tbl/export/" ID "'}", "Invalid Import ARN"},
        {"ListImports", "{'PageSize':26}", "pageSize"},
        {"ListImports", rig_text(rig, "{'NextToken':'%0112d'}", 0), "nextToken is invalid"},
        {"StartBulkPutItems", bulk(rig, "none", ""), "ResourceNotFound"},
        {"StartBulkPutItems", bulk(rig, "tbl", ""), "Validation|not supported on global tables"},
        {"StartBulkPutItems", bulk(rig, "tbl", ",'MaxWriteRequestUnits':1023"), "equal to 1024"},
        {"StartBulkPutItems", bulk(rig, "tbl", ",'PerformanceTier':'TURBO'"), "enum value"},
        {"StartBulkPutItems", INPUT "'OutputS3Configuration':{" BOTH "}}", "S3Bucket is invalid"},
        {"StartBulkPutItems", INPUT "'OutputS3Configuration':{'S3Bucket':'bkt','OutputType':[]}}",
         "OutputType cannot be empty"},
        {"DescribeBulkOperation", "{'BulkOperationArn':'" ARN "bulk-operation/" ID "'}",
         "ResourceNotFound"},
        {"CancelBulkOperation", "{}", "Invalid Bulk operation ARN"},
        {"ListBulkOperations", "{}", "{'BulkOperationsSummaryList':[]}"},
    };
    fixture_global(&rig->f);
    for (size_t i = 0; i < array_len(cases); i++)
        rig_expect(rig, cases[i][0], cases[i][1], cases[i][2]);
}

static void test_an_import_makes_a_table(void **state)
{
    struct s3_rig *rig = *state;
    rig_put(rig, "in/a.json", "{'Item':{'pk':{'S':'a'},'g':{'N':'1'}}}\n");
    rig_put(rig, "in/deep/b", "{'Item':{'pk':{'S':'b'}}}\n{'Item':{'pk':{'S':'b'},'v':{'S':'2'}}}");
    rig_put(rig, "inner", "{'Item':{'pk':{'S':'c'}}}");
    rig_put(rig, "other", "{'Item':{'pk':{'S':'not read'}}}");
    const char *request = import(rig, "new", "in", AS_JSON ",'ClientToken':'t'");
    rig_has(rig, rig_start(rig, "ImportTable", request),
            "IN_PROGRESS|'TableArn':'" ARN
            "table/new'|table/new/import/0176|'InputCompressionType':'NONE'|by-g|!EndTime");
    rig_expect(rig, "DescribeTable", "{'TableName':'new'}", "'TableStatus':'CREATING'");
    rig_has(rig, scan(rig, "new"), "ResourceNotFound");
    rig_expect(rig, "DeleteTable", "{'TableName':'new'}", "ResourceInUse");
    rig_expect(rig, "ImportTable", request, rig->arn);
    rig_expect(rig, "ImportTable", import(rig, "else", "in", AS_JSON ",'ClientToken':'t'"),
               "ImportConflictException|Import conflict: Duplicate request");
    rig_has(rig, rig_finish(rig),
            "COMPLETED|'ErrorCount':0|'ProcessedItemCount':4|'ImportedItemCount':4|'"
            "ProcessedSizeBytes':130|!Failure");
    rig_expect(rig, "DescribeTable", "{'TableName':'new'}",
               "'TableStatus':'ACTIVE'|'ItemCount':3|!Replicas|!Stream");
    rig_has(rig, scan(rig, "new"), "'v':{'S':'2'}|!not read");
    rig_expect(rig, "Scan", "{'TableName':'new','IndexName':'by-g'}", "'Count':1,");
    assert_true(rig_lacks_rows(rig, KEYSPACE_HISTORY));
    rig_expect(rig, "DescribeImport",
               rig_text(rig, "{'ImportArn':'arn:aws:dynamodb:eu-west-1%s'}",
                        rig->arn + strlen("arn:aws:dynamodb:us-east-1")),
               "ImportNotFound");
}

static void test_formats_and_bad_records(void **state)
{
    struct s3_rig *rig = *state;
#define CSV "'InputFormat':'CSV'"
    static const char *const cases[][4] = {
        {CSV, "pk,g,n,e\na,1,2,\n", "COMPLETED", "{'g':{'N':'1'},'n':{'S':'2'},'pk':{'S':'a'}}"},
        {CSV ",'InputFormatOptions':{'Csv':{'Delimiter':';','HeaderList':['pk','v']}}", "a;x,y",
         "COMPLETED", "'v':{'S':'x,y'}"},
        {CSV, "pk,g\na,x\nb,2\n", "FAILED|line 2|numeric", "'Count':1,"},
        {"'InputFormat':'ION'", "$ion_1_0 {Item:{pk:'a',n:6d2}}", "COMPLETED", "'n':{'N':'600'}"},
        {"'InputFormat':'ION'", "\xe0\x01\x01\xea", "FAILED|not version 1.0 of binary Ion",
         "'Count':0,"},
        {AS_JSON,
         "{'Item':{'pk':{'S':'a'}}}\nnonsense "
         "here\n{'Item':{}}\n{'Item':{'pk':'x'}}\n{'Item':{'pk':{'S':'b'}}}",
         "FAILED|ItemValidationError|'ErrorCount':3|'ProcessedItemCount':5|'ImportedItemCount':2|"
         "bkt/5, line 2",
         "'Count':2,"},
        {AS_JSON, "{'Item':{'pk':{'S':'a'},'g':{'S':'1'}}}", "FAILED|Type mismatch for Index Key",
         "'Count':0,"},
        {AS_JSON, "{'Item':{'pk':{'S':'a'}},'ConditionExpression':'a=b'}", "FAILED|without",
         "'Count':0,"},
        {AS_JSON, "{'Keys':{},'NewImage':{}}", "FAILED|incremental export", "'Count':0,"},
        {AS_JSON ",'InputCompressionType':'GZIP'", "{}", "FAILED|compression type is NONE",
         "'Count':0,"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        const char *key = rig_text(rig, "%zu", i), *table = rig_text(rig, "table%zu", i);
        rig_put(rig, key, cases[i][1]);
        rig_has(rig, rig_run(rig, "ImportTable", import(rig, table, key, cases[i][0])),
                cases[i][2]);
        rig_has(rig, scan(rig, table), cases[i][3]);
    }
    const char *page = rig_call(rig, "ListImports", "{'PageSize':9}");
    rig_has(rig, page,
            "{'ImportSummaryList':[{'ImportArn':'" ARN "table/table9/|S3BucketSource|!table0");
    rig_expect(rig, "ListImports",
               rig_text(rig, "{'NextToken':'%s'}", rig_member(rig, page, "NextToken")),
               "table0|!table1|!NextToken");
    rig_expect(rig, "ListImports", "{'TableArn':'" ARN "table/table3'}", "table3|'ION'|!table4");
}

static void test_nothing_outside_the_bucket_is_read(void **state)
{
    struct s3_rig *rig = *state;
    rig_put(rig, "../../outside/secret", "{'Item':{'pk':{'S':'secret'}}}");
    const char *outside = rig_text(rig, "%s/outside", rig->top);
    assert_int_equal(symlink(outside, rig_path(rig, "folder")), 0);
    assert_int_equal(symlink(outside, rig_path(rig, "../linked")), 0);
    assert_int_equal(symlink(rig_text(rig, "%s/secret", outside), rig_path(rig, "link")), 0);
    assert_int_equal(mkfifo(rig_path(rig, "pipe"), 0600), 0);
    rig_put(rig, "name\xff", "");
    static const char *const denied[] = {"folder/", "folder/secret", "link", "pipe", "name"};
    for (size_t i = 0; i < array_len(denied); i++) {
        rig_has(rig, rig_run(rig, "ImportTable", import(rig, "new", denied[i], AS_JSON)),
                "FAILED|S3AccessDenied");
        rig_expect(rig, "DescribeTable", "{'TableName':'new'}", "ResourceNotFound");
    }
    rig_has(rig, rig_run(rig, "ImportTable", SOURCE("linked") AS_JSON NEW), "S3AccessDenied");
    rig_has(rig, rig_run(rig, "ImportTable", SOURCE("none") AS_JSON NEW), "FAILED|S3NoSuchBucket");
    const char *const empty[] = {"../../outside/", outside, "./link"};
    for (size_t i = 0; i < array_len(empty); i++)
        rig_has(
            rig,
            rig_run(rig, "ImportTable", import(rig, rig_text(rig, "new%zu", i), empty[i], AS_JSON)),
            "COMPLETED|'ProcessedItemCount':0");

    /* A file that becomes a pipe after the listing. */
    rig_put_records(rig, "in/1", 0, 1, false);
    rig_put_records(rig, "in/2", 1, 1, false);
    rig_start(rig, "ImportTable", import(rig, "late", "in/", AS_JSON));
    rig_turn(rig);
    assert_int_equal(rename(rig_path(rig, "pipe"), rig_path(rig, "in/2")), 0);
    rig_has(rig, rig_finish(rig), "FAILED|ObjectModifiedInS3DuringImport|'ImportedItemCount':1");
}

static void test_an_import_survives_crashes_and_a_full_disk(void **state)
{
    struct s3_rig *rig = *state;
    struct fixture_node *node = &rig->f.nodes[0];
    rig_put_records(rig, "in/1", 0, 600, false);
    rig_put_records(rig, "in/2", 600, 10, false);
    node->disk_full = true;
    rig_expect(rig, "ImportTable", import(rig, "new", "in/", AS_JSON), "InternalServerError");
    rig_expect(rig, "ListImports", "{}", "[]");
    node->disk_full = false;
    rig_start(rig, "ImportTable", import(rig, "new", "in/", AS_JSON));
    for (int turn = 0; turn < 4; turn++) {
        node->hold_disk = true; /* this page is lost */
        rig_turn(rig);
        node->hold_disk = false;
        if (turn % 2 == 0) {
            rig_restart(rig);
            rig_turn(rig);
        } else {
            fixture_fail(&rig->f, 0);
            fixture_advance(&rig->f, 300);
        }
        rig_restart(rig);
        rig_expect(rig, "DescribeTable", "{'TableName':'new'}", "'TableStatus':'CREATING'");
    }
    rig_has(rig, rig_finish(rig), "COMPLETED|'ProcessedItemCount':610,");
    rig_restart(rig);
    rig_has(rig, rig_describe(rig), "COMPLETED");
    rig_expect(rig, "DescribeTable", "{'TableName':'new'}",
               "'TableStatus':'ACTIVE'|'ItemCount':610,");
}

static void test_a_bulk_put_writes_and_reports(void **state)
{
    struct s3_rig *rig = *state;
    create(rig, "tbl",
           INDEXED ",'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'NEW_IMAGE'}");
    rig_put(
        rig, "in/1",
        "{'Item':{'pk':{'S':'a'},'gone':{'N':'1'}}}\n\n{'Item':{'pk':{'S':'a'},'g':{'N':'5'}}}\n"
        "{'Item':{'pk':{'S':'a'}},'ConditionExpression':'#g > "
        ":g','ExpressionAttributeNames':{'#g':'g'},'ExpressionAttributeValues':{':g':{'N':'9'}}}\n"
        "{'Item':{'pk':{'S':'b'}},'ConditionExpression':'attribute_not_exists(pk)'}\n");
    rig_has(rig, rig_start(rig, "StartBulkPutItems", bulk(rig, "tbl", "")),
            ARN "bulk-operation/"
                "0176|IN_PROGRESS|'PerformanceTier':'STANDARD'|'TableDetails':[{'TableName':'tbl'|!"
                "Usage|!TotalInputBytes");
    rig_has(rig, rig_finish(rig),
            "'COMPLETED'|'ProcessedItemCount':4|'FailedItemCount':0|'Table':{'BulkPutBytes':4096}|{"
            "'by-g':{'BulkPutBytes':1024}},'BulkPutBytes':5120");
    rig_has(rig, scan(rig, "tbl"), "'Count':2,|!gone");
    rig_expect(rig, "Scan", "{'TableName':'tbl','IndexName':'by-g'}", "'Count':1,");
    assert_false(rig_lacks_rows(rig, KEYSPACE_HISTORY));
    assert_string_equal(
        output(rig, "-0/output/condition-check-failures/output-0.json.gz"),
        rig_quotes(rig, "{'itemLocation':{'inputSourceArn':'arn:aws:s3:::bkt/in/1','itemIndex':2},"
                        "'errorMessages':['The conditional request "
                        "failed'],'newImage':{'Item':{'pk':{'S':'a'}}},"
                        "'oldImage':{'Item':{'g':{'N':'5'},'pk':{'S':'a'}}}}\n"));

    rig_put(rig, "in/1",
            "{'Item':{'v':{'S':'a'}}}\n{'Item':{'pk':{'S':'c'}}}\n{'Item':1}\n{'Item':{'pk':{'S':'"
            "d'}}}");
    rig_put(rig, "in/2", "");
    rig_has(rig, rig_run(rig, "StartBulkPutItems", bulk(rig, "tbl", "")),
            "COMPLETED_WITH_ERRORS|'ProcessedItemCount':3|'FailedItemCount':2|'ProcessedInputBytes'"
            ":87,'TotalInputBytes':87|!Failure");
    rig_has(rig, output(rig, "-0/output/errors/output-0.json.gz"),
            "'itemIndex':0|Missing the key pk|in/1'},'errorMessages'|Remainder of the file");
    rig_has(rig, output(rig, "/manifest-files.json"),
            "in/1','fileProcessingStatus':'PARTIALLY_PROCESSED','processedRanges':[[0,1]]|"
            "in/"
            "2','fileProcessingStatus':'FULLY_PROCESSED','processedRanges':[],'etag':'"
            "d41d8cd98f00b204e9800998ecf8427e'");
    assert_true(rig_lacks_rows(rig, KEYSPACE_S3_SCRATCH));
    rig_has(rig,
            rig_run(rig, "StartBulkPutItems",
                    INPUT "'OutputS3Configuration':{'S3Bucket':'none'," BOTH "}}"),
            "FAILED|S3NoSuchBucket|Manifest is not available.");
}

static void test_a_bulk_put_excludes_other_work_and_can_be_cancelled(void **state)
{
    struct s3_rig *rig = *state;
    create(rig, "tbl", PLAIN);
    rig_put_records(rig, "in/1", 0, 600, false);
    rig_put_records(rig, "in/2", 600, 1, false);
    const char *request = bulk(rig, "tbl", ",'ClientToken':'t','MaxWriteRequestUnits':1024");
    rig_start(rig, "StartBulkPutItems", request);
    rig_expect(rig, "StartBulkPutItems", request, rig->arn);
    rig_expect(rig, "StartBulkPutItems", bulk(rig, "tbl", ",'ClientToken':'t'"),
               "IdempotentParameterMismatch");
    rig_expect(rig, "StartBulkPutItems", bulk(rig, "tbl", ""),
               "ResourceInUse|ongoing bulk operations");
    rig_expect(rig, "UpdateTable",
               "{'TableName':'tbl','ReplicaUpdates':[{'Create':{'RegionName':'eu-west-1'}}]}",
               "ongoing bulk operations");
    /* 256 units are a quarter of a second. */
    assert_true(rig_turn(rig));
    fixture_advance(&rig->f, 200);
    assert_false(rig_turn(rig));
    fixture_advance(&rig->f, 100);
    assert_true(rig_turn(rig));
    const char *cancel = rig_text(rig, "{'BulkOperationArn':'%s'}", rig->arn);
    rig_expect(rig, "CancelBulkOperation", cancel, "CANCELLING");
    rig_restart(rig);
    rig_expect(rig, "CancelBulkOperation", cancel, "CANCELLING");
    rig_has(rig, rig_finish(rig), "'CANCELLED'|RequestCancelled|'ProcessedItemCount':512,");
    rig_expect(rig, "DescribeTable", "{'TableName':'tbl'}", "'ItemCount':512,");
    rig_has(rig, output(rig, "/manifest-files.json"),
            "[[0,511]]|in/2','fileProcessingStatus':'NOT_PROCESSED'");
    rig_expect(rig, "CancelBulkOperation", cancel, "already in terminal state: CANCELLED");
    rig_expect(rig, "ListBulkOperations", "{}", "'CANCELLED','StartTime'|EndTime");

    const char *first = rig->arn;
    rig->f.wall_ms += 8 * 3600 * 1000 - 1000;
    rig_expect(rig, "StartBulkPutItems", request, first);
    rig->f.wall_ms += 1000;
    rig_has(rig, rig_start(rig, "StartBulkPutItems", request), rig_text(rig, "!%s", first));
    rig_turn(rig);
    rig_expect(rig, "DeleteTable", "{'TableName':'tbl'}", "DELETING");
    rig_has(rig, rig_finish(rig), "FAILED|DynamoDBResourceNotFoundException");

    rig->f.config.index_allocation_ms = 1000;
    rig_restart(rig);
    create(rig, "tbl", PLAIN);
    rig_expect(rig, "UpdateTable",
               "{'TableName':'tbl'," DEFINED ",'GlobalSecondaryIndexUpdates':[{'Create':" BY_G
               "}]}",
               "CREATING");
    rig_expect(rig, "StartBulkPutItems", bulk(rig, "tbl", ""),
               "ResourceInUse|ongoing index operations");
}

static void test_a_bulk_put_repeats_no_record_and_waits_for_a_transaction(void **state)
{
    struct s3_rig *rig = *state;
    create(rig, "tbl", PLAIN);
    rig_put_records(rig, "in/1", 0, 300, true);
    rig_put_records(rig, "in/2", 299, 2, true);
    fixture_step(&rig->f, 0, &(struct region_input){.kind = REGION_HOLD, .ms = 100});
    struct op *transaction = fixture_transaction(&rig->f, OP_TRANSACT_WRITE_ITEMS, 1, 0);
    fixture_action(transaction, OP_PUT_ITEM, "tbl", "k7", "kept");
    fixture_send(&rig->f, 0, transaction);
    rig_start(rig, "StartBulkPutItems", bulk(rig, "tbl", ""));
    rig_turn(rig);
    rig_has(rig, rig_describe(rig), "'ProcessedItemCount':7,");
    fixture_advance(&rig->f, 200);
    for (int turn = 0; turn < 4; turn++) {
        rig_restart(rig);
        rig_turn(rig);
    }
    rig_has(rig, rig_finish(rig), "'COMPLETED'|'ProcessedItemCount':302,");
    assert_string_equal(fixture_value(&rig->f, 0, "tbl", "k7"), "kept");
    const char *failures = output(rig, "-0/output/condition-check-failures/output-0.json.gz");
    rig_has(rig, failures, "in/1','itemIndex':7}|in/2','itemIndex':0}");
    assert_string_equal(strchr(strchr(failures, '\n') + 1, '\n'), "\n");
}

static void test_a_bulk_put_uses_no_capacity(void **state)
{
    struct s3_rig *rig = *state;
    rig->f.config.capacity_declared = true;
    rig_restart(rig);
    create(rig, "tbl",
           "'AttributeDefinitions':[" PK
           "],'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],'ProvisionedThroughput':{'"
           "ReadCapacityUnits':1,'WriteCapacityUnits':1}");
    rig_put_records(rig, "in/1", 0, 400, false);
    rig_has(rig, rig_run(rig, "StartBulkPutItems", bulk(rig, "tbl", "")),
            "'COMPLETED'|'ProcessedItemCount':400,");
    rig_expect(rig, "PutItem", "{'TableName':'tbl','Item':{'pk':{'S':'a'}}}", "{}");
}

static void test_an_import_and_a_bulk_put_fill_a_vector_index(void **state)
{
    struct s3_rig *rig = *state;
    rig_put(rig, "in/1", "{'Item':{'pk':{'S':'a'},'v':{'L':[{'N':'1'},{'N':'0'}]}}}");
    rig_has(rig,
            rig_run(rig, "ImportTable",
                    SOURCE("bkt") AS_JSON
                    ",'TableCreationParameters':{'TableName':'tbl'," PLAIN
                    ",'VectorIndexes':[{'IndexName':'near','VectorAttribute':{'AttributeName':'v'},"
                    "'Dimensions':2,'DistanceFunction':'COSINE','Projection':{'ProjectionType':'"
                    "KEYS_ONLY'}}]}}"),
            "COMPLETED|'IndexName':'near'");
    rig_put(rig, "in/1", "{'Item':{'pk':{'S':'b'},'v':{'L':[{'N':'0'},{'N':'1'}]}}}");
    rig_expect(rig, "StartBulkPutItems", bulk(rig, "tbl", ",'PerformanceTier':'ACCELERATED'"),
               "not supported for tables with vector indexes");
    rig_has(rig, rig_run(rig, "StartBulkPutItems", bulk(rig, "tbl", "")),
            "'VectorIndexes':{'near':{'BulkPutVectorBytes':1024}},'BulkPutBytes':1024");
    rig_expect(
        rig, "SearchVectors",
        "{'TableName':'tbl','IndexName':'near','SearchVector':[{'N':'1'},{'N':'1'}],'TopK':5}",
        "{'S':'a'}|{'S':'b'}");
}

static void test_the_actions_are_those_of_aws(void **state)
{
    struct s3_rig *rig = *state;
    struct users *users = users_of(
        "{'Users':[{'UserName':'u','AccessKeys':[{'AccessKeyId':'LOADER','SecretAccessKey':'secret "
        "of "
        "LOADER'}],'Policies':[{'Version':'2012-10-17','Statement':[{'Effect':'Allow','Action':'"
        "dynamodb:StartBulkOperation','Resource':'" ARN "bulk-operation/*'}]}]}]}");
    const char *const cases[][3] = {
        {"ImportTable", import(rig, "new", "in/", AS_JSON),
         "dynamodb:ImportTable on resource: " ARN "table/new "},
        {"ExportTableToPointInTime", "{'TableArn':'" ARN "table/tbl','S3Bucket':'bkt'}",
         "ToPointInTime on resource: " ARN "table/tbl "},
        {"StartBulkPutItems", bulk(rig, "tbl", ""),
         "dynamodb:BulkPutItems on resource: " ARN "table/tbl "},
        {"ListBulkOperations", "{}", "ListBulkOperations on resource: " ARN "bulk-operation/* "},
        {"DescribeExport", "{'ExportArn':'" ARN "table/tbl/export/" ID "'}",
         "DescribeExport on resource: " ARN "table/tbl/export/" ID},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        signed_expect(&rig->f, 0, users, "LOADER", cases[i][0], cases[i][1], cases[i][2]);
    users_free(users);
}

static void test_limits_of_jobs(void **state)
{
    struct s3_rig *rig = *state;
    rig->f.config.tables_max = 100;
    rig_restart(rig);
    for (int i = 0; i <= 50; i++)
        rig_expect(rig, "ImportTable", import(rig, rig_text(rig, "new%d", i), "in/", AS_JSON),
                   i < 50 ? "IN_PROGRESS" : "LimitExceeded");
    uint32_t tasks = 0;
    list_each(link, spare, &rig->f.nodes[0].s3_tasks)
    {
        tasks++;
    }
    assert_int_equal(tasks, S3_JOBS_RUNNING_MAX);
    while (rig_turn(rig))
        continue;
    for (int i = 0; i <= 5; i++)
        rig_expect(rig, "StartBulkPutItems", bulk(rig, rig_text(rig, "new%d", 49 - i), ""),
                   i < 5 ? "IN_PROGRESS" : "LimitExceeded");
    rig_expect(rig, "StartBulkPutItems", bulk(rig, "new0", ",'PerformanceTier':'ACCELERATED'"),
               "IN_PROGRESS");
    for (int i = 56; i <= S3_JOBS_KEPT_MAX; i++) {
        rig_expect(rig, "StartBulkPutItems",
                   "{'TableName':'new1','InputS3Configuration':{'S3Bucket':'none'," AS_JSON
                   "},'OutputS3Configuration':{'S3Bucket':'bkt'," BOTH "}}",
                   i == 56 ? "LimitExceeded" : "IN_PROGRESS");
        while (rig_turn(rig))
            continue;
    }
    rig_expect(rig, "ListImports", "{'TableArn':'" ARN "table/new0'}", "COMPLETED");
    rig_run(rig, "ImportTable", import(rig, "last", "in/", AS_JSON));
    rig_restart(rig);
    rig_expect(rig, "ListImports", "{'TableArn':'" ARN "table/new0'}", "[]");
    rig_expect(rig, "ListImports", "{'TableArn':'" ARN "table/new1'}", "COMPLETED");
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, s3_rig_setup, s3_rig_teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_requests_that_are_refused),
        TEST(test_an_import_makes_a_table),
        TEST(test_formats_and_bad_records),
        TEST(test_nothing_outside_the_bucket_is_read),
        TEST(test_an_import_survives_crashes_and_a_full_disk),
        TEST(test_a_bulk_put_writes_and_reports),
        TEST(test_a_bulk_put_excludes_other_work_and_can_be_cancelled),
        TEST(test_a_bulk_put_repeats_no_record_and_waits_for_a_transaction),
        TEST(test_a_bulk_put_uses_no_capacity),
        TEST(test_an_import_and_a_bulk_put_fill_a_vector_index),
        TEST(test_the_actions_are_those_of_aws),
        TEST(test_limits_of_jobs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
