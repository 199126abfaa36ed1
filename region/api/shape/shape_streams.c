/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of DynamoDB Streams, as shape_tables.c has those of DynamoDB. */

#include "region/api/shape/shape_parts.h"
#include "region/op/op_stream.h"

#define TEXT(name, low, high)                                                                      \
    static const struct shape name = {                                                             \
        .kind = SHAPE_STRING, .min_given = true, .min = low, .max_given = true, .max = high}
#define LIMIT(name, high)                                                                          \
    static const struct shape name = {                                                             \
        .kind = SHAPE_INTEGER, .min_given = true, .min = 1, .max_given = true, .max = high}

TEXT(stream_arn, 37, 1024);
TEXT(shard_id, 28, 65);
TEXT(sequence_number, 21, 40);
TEXT(iterator, 1, 2048);
LIMIT(page_limit, STREAM_LIMIT_MAX);
LIMIT(record_limit, STREAM_RECORDS_MAX);
ENUMERATION(iterator_kind, "AT_SEQUENCE_NUMBER", "TRIM_HORIZON", "LATEST", "AFTER_SEQUENCE_NUMBER",
            "AT_TIMESTAMP");
static const struct shape seconds = {.kind = SHAPE_LONG}; /* may have a fraction */
ENUMERATION(filter_type, "CHILD_SHARDS");

MEMBERS(list_members) = {{"TableName", &table_name, false},
                         {"Limit", &page_limit, false},
                         {"ExclusiveStartStreamArn", &stream_arn, false},
                         END};
REQUEST(list_streams, "ListStreamsInput", list_members);

MEMBERS(filter_members) = {{"Type", &filter_type, true}, {"ShardId", &shard_id, true}, END};
static const struct shape filter = {
    .kind = SHAPE_STRUCT, .class_name = "ShardFilter", .members = filter_members};
MEMBERS(describe_members) = {{"StreamArn", &stream_arn, true},
                             {"Limit", &page_limit, false},
                             {"ExclusiveStartShardId", &shard_id, false},
                             {"ShardFilter", &filter, false},
                             END};
REQUEST(describe_stream, "DescribeStreamInput", describe_members);

MEMBERS(iterator_members) = {{"StreamArn", &stream_arn, true},
                             {"ShardId", &shard_id, true},
                             {"ShardIteratorType", &iterator_kind, true},
                             {"SequenceNumber", &sequence_number, false},
                             {"Timestamp", &seconds, false},
                             END};
REQUEST(get_iterator, "GetShardIteratorInput", iterator_members);

MEMBERS(records_members) = {
    {"ShardIterator", &iterator, true}, {"Limit", &record_limit, false}, END};
REQUEST(get_records, "GetRecordsInput", records_members);
