/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of exports, imports and bulk puts, as shape_tables.c has those of tables. Their
 * patterns are checked in s3_parse.c. */

#include "region/api/shape/shape_parts.h"

#define TEXT(name, low, high)                                                                      \
    static const struct shape name = {                                                             \
        .kind = SHAPE_STRING, .min_given = true, .min = low, .max_given = true, .max = high}
#define FIELDS(name, class, ...)                                                                   \
    const struct shape name = {.kind = SHAPE_STRUCT,                                               \
                               .class_name = class,                                                \
                               .members = (const struct shape_member[]){__VA_ARGS__, END}}

static const struct shape seconds = {.kind = SHAPE_LONG};
static const struct shape page_size = {
    .kind = SHAPE_INTEGER, .min_given = true, .min = 1, .max_given = true, .max = 25};
static const struct shape bulk_units = {.kind = SHAPE_LONG, .min_given = true, .min = 1024};
TEXT(table_arn, 1, 1024);
TEXT(job_arn, 37, 1024);
TEXT(bucket, 0, 255);
TEXT(prefix, 0, 1024);
TEXT(kms_key, 1, 2048);
TEXT(delimiter, 1, 1);
TEXT(column, 1, 65536);
TEXT(page_token, S3_PAGE_TOKEN_LEN, 1024);
ENUMERATION(sse_algorithm, "AES256", "KMS");
ENUMERATION(item_format, "DYNAMODB_JSON", "ION");
ENUMERATION(import_format, "DYNAMODB_JSON", "ION", "CSV");
ENUMERATION(compression, "GZIP", "ZSTD", "NONE");
ENUMERATION(export_type, "FULL_EXPORT", "INCREMENTAL_EXPORT");
ENUMERATION(export_view, "NEW_IMAGE", "NEW_AND_OLD_IMAGES");
ENUMERATION(output_type, "ERROR", "CONDITION_CHECK_FAILURE");
ENUMERATION(tier, "STANDARD", "ACCELERATED");
LIST(output_types, output_type);
LIST_BOUNDED(columns, column, 1, 255);

/* clang-format off */
static FIELDS(incremental, "IncrementalExportSpecification",
    {"ExportFromTime", &seconds, false},
    {"ExportToTime", &seconds, false},
    {"ExportViewType", &export_view, false});
static FIELDS(filter, "FilterSpecification",
    {"KeyConditionExpression", &string, false},
    {"FilterExpression", &string, false},
    {"ProjectionExpression", &string, false},
    {"ExpressionAttributeNames", &name_map, false},
    {"ExpressionAttributeValues", &value_map, false});
FIELDS(shape_start_export, "ExportTableToPointInTimeInput",
    {"TableArn", &table_arn, true},
    {"ExportTime", &seconds, false},
    {"ClientToken", &string, false},
    {"S3Bucket", &bucket, true},
    {"S3BucketOwner", &string, false},
    {"S3Prefix", &prefix, false},
    {"S3SseAlgorithm", &sse_algorithm, false},
    {"S3SseKmsKeyId", &kms_key, false},
    {"ExportFormat", &item_format, false},
    {"ExportType", &export_type, false},
    {"IncrementalExportSpecification", &incremental, false},
    {"FilterSpecification", &filter, false});
FIELDS(shape_describe_export, "DescribeExportInput",
    {"ExportArn", &job_arn, true});
FIELDS(shape_list_exports, "ListExportsInput",
    {"TableArn", &table_arn, false},
    {"MaxResults", &page_size, false},
    {"NextToken", &string, false});

static FIELDS(source, "S3BucketSource",
    {"S3BucketOwner", &string, false},
    {"S3Bucket", &bucket, true},
    {"S3KeyPrefix", &prefix, false});
static FIELDS(csv, "CsvOptions",
    {"Delimiter", &delimiter, false},
    {"HeaderList", &columns, false});
static FIELDS(format_options, "InputFormatOptions",
    {"Csv", &csv, false});
/* TableCreationParameters has a part of the members of CreateTable. */
FIELDS(shape_start_import, "ImportTableInput",
    {"ClientToken", &string, false},
    {"S3BucketSource", &source, true},
    {"InputFormat", &import_format, true},
    {"InputFormatOptions", &format_options, false},
    {"InputCompressionType", &compression, false},
    {"TableCreationParameters", &shape_create_table, true});
FIELDS(shape_describe_import, "DescribeImportInput",
    {"ImportArn", &job_arn, true});
FIELDS(shape_list_imports, "ListImportsInput",
    {"TableArn", &table_arn, false},
    {"PageSize", &page_size, false},
    {"NextToken", &page_token, false});

static FIELDS(bulk_input, "InputS3Configuration",
    {"S3BucketOwner", &string, false},
    {"S3Bucket", &bucket, true},
    {"S3KeyPrefix", &prefix, false},
    {"InputFormat", &item_format, true},
    {"InputCompressionType", &compression, false});
static FIELDS(bulk_output, "OutputS3Configuration",
    {"S3BucketOwner", &string, false},
    {"S3Bucket", &bucket, false},
    {"S3KeyPrefix", &prefix, false},
    {"S3SseAlgorithm", &sse_algorithm, false},
    {"S3SseKmsKeyId", &kms_key, false},
    {"OutputType", &output_types, true});
FIELDS(shape_start_bulk_put, "StartBulkPutItemsInput",
    {"ClientToken", &string, false},
    {"InputS3Configuration", &bulk_input, true},
    {"OutputS3Configuration", &bulk_output, true},
    {"TableName", &table_name, true},
    {"MaxWriteRequestUnits", &bulk_units, false},
    {"PerformanceTier", &tier, false});
FIELDS(shape_one_bulk_put, "DescribeBulkOperationInput",
    {"BulkOperationArn", &string, false});
FIELDS(shape_list_bulk_puts, "ListBulkOperationsInput",
    {"MaxResults", &page_size, false},
    {"NextToken", &page_token, false});
/* clang-format on */
