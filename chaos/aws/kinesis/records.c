/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that write and read records. An iterator holds its whole position, so nothing is kept
 * for a reader. A sequence number names its stream and shard, and is refused anywhere else. */

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "chaos/aws/kinesis/kinesis_internal.h"
#include "chaos/base/text/text.h"
#include "conflict/base/crc32c.h"
#include "region/api/json/value_json.h"
#include "region/table/destination.h"

#define SHARD_FORMAT "shardId-%012u"

enum {
    KEY_LEN_MAX = 256,
    PUT_RECORDS_MAX = 500,
    GET_RECORDS_MAX = 10000,
    GET_BYTES_FULL = 8 << 20,
    ITERATOR_MS_MAX = 5 * 60 * 1000,
    NUMBER_DIGITS = 20
};

static json_t *sequence_number(const struct data_stream *stream, uint32_t shard, uint64_t number)
{
    return json_sprintf("49%010u%024u%020" PRIu64, crc32c(0, bytes_text(stream->arn)), shard,
                        number);
}

json_t *kinesis_describe_shard(const struct data_stream *stream, uint32_t shard)
{
    struct buf start cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    hash_key_write(hash_key_start(shard, stream->shard_count), &start);
    hash_key_write(hash_key_start(shard + 1, stream->shard_count) - 1, &end);
    return json_pack("{s:o, s:{s:s, s:s}, s:{s:o}}", "ShardId", json_sprintf(SHARD_FORMAT, shard),
                     "HashKeyRange", "StartingHashKey", buf_text(&start), "EndingHashKey",
                     buf_text(&end), "SequenceNumberRange", "StartingSequenceNumber",
                     sequence_number(stream, shard, 0));
}

uint64_t kinesis_expire(struct data_stream *stream, uint64_t now_ms)
{
    uint64_t kept_ms = json_get_whole(stream->saved, "RetentionPeriodHours") * 3600 * 1000;
    uint64_t oldest_ms = now_ms > kept_ms ? now_ms - kept_ms : 0;
    record_log_trim(&stream->log, oldest_ms);
    return oldest_ms;
}

/* ---- Writing ---- */

/* The largest stream gives up its oldest records. */
static void keep_limit(struct kinesis *kinesis, struct data_stream *largest, uint64_t now_ms)
{
    size_t bytes = 0;
    list_each_of(struct data_stream, stream, &kinesis->streams) {
        kinesis_expire(stream, now_ms);
        bytes += stream->log.bytes;
        largest = stream->log.bytes > largest->log.bytes ? stream : largest;
    }
    for (size_t others = bytes - largest->log.bytes;
         largest->log.bytes > 0 && others + largest->log.bytes > KINESIS_BYTES_MAX;
         largest->dropped++)
        record_log_drop_oldest(&largest->log);
}

json_t *kinesis_store(struct aws_region *region, struct data_stream *stream, const json_t *record)
{
    const char *key = json_get_text_or(record, "PartitionKey", "");
    hash_key hash;
    if (!hash_key_read(json_get_text_or(record, "ExplicitHashKey", ""), &hash))
        hash = hash_key_of(key);
    uint32_t shard = hash_key_shard(hash, stream->shard_count);
    uint64_t now_ms = aws_now_ms(region);
    uint64_t number =
        record_log_add(&stream->log, shard, now_ms, key, json_get_text_or(record, "Data", ""));
    keep_limit(kinesis_of(region), stream, now_ms);
    return json_pack("{s:o, s:o}", "ShardId", json_sprintf(SHARD_FORMAT, shard), "SequenceNumber",
                     sequence_number(stream, shard, number));
}

static bool check_record(struct aws_call *call, const json_t *record)
{
    const char *data = json_get_text_or(record, "Data", "");
    size_t digits = strspn(data, BASE64_DIGITS), padding = strspn(data + digits, "="), key_len = 0;
    for (const char *at = json_get_text_or(record, "PartitionKey", ""); *at != 0; at++)
        key_len += (*at & 0xc0) != 0x80;
    if (data[digits + padding] != 0 || padding > 2 || (digits + padding) % 4 != 0)
        return aws_refuse(call, "SerializationException", "Data is not in base64.");
    if (digits * 3 / 4 > KINESIS_DATA_BYTES_MAX || key_len == 0 || key_len > KEY_LEN_MAX)
        return aws_refuse(
            call, "ValidationException",
            "A record has at most %d bytes of Data, and a PartitionKey of 1 to %d characters.",
            KINESIS_DATA_BYTES_MAX, KEY_LEN_MAX);
    return hash_key_read(json_get_text_or(record, "ExplicitHashKey", "0"), &(hash_key){0}) ||
           aws_refuse(call, NULL, "ExplicitHashKey must be from 0 to 2^128 - 1.");
}

json_t *kinesis_put_record(struct aws_call *call)
{
    struct data_stream *stream = kinesis_need(call);
    return stream != NULL && check_record(call, call->body)
               ? kinesis_store(call->region, stream, call->body)
               : NULL;
}

json_t *kinesis_put_records(struct aws_call *call)
{
    struct data_stream *stream = kinesis_need(call);
    const json_t *records = json_object_get(call->body, "Records");
    if (stream == NULL || json_array_size(records) == 0 ||
        json_array_size(records) > PUT_RECORDS_MAX)
        return aws_refuse(call, "ValidationException", "Records must have 1 to %d elements.",
                          PUT_RECORDS_MAX);
    json_each(record, records)
        if (!aws_check(call, record, "Data! PartitionKey! ExplicitHashKey") ||
            !check_record(call, record))
            return NULL;
    json_t *results = json_array();
    json_each(record, records)
        json_array_append_new(results, kinesis_store(call->region, stream, record));
    return json_pack("{s:i, s:o}", "FailedRecordCount", 0, "Records", results);
}

/* ---- Reading ---- */

struct iterator {
    uint64_t shard, next, from_ms, born_ms;
};

static json_t *write_iterator(const struct data_stream *stream, struct iterator at)
{
    return json_sprintf("%" PRIu64 "+%" PRIu64 "+%" PRIu64 "+%" PRIu64 "+%s", at.shard, at.next,
                        at.from_ms, at.born_ms, stream->arn);
}

/* Returns the stream's ARN, or NULL. */
static const char *read_iterator(const struct aws_call *call, struct iterator *to)
{
    json_t *given = json_object_get(call->body, "ShardIterator");
    struct bytes whole = json_is_string(given) ? json_text(given) : BYTES_NONE;
    /* AWS also takes it in the quotes in which its CLI prints it. */
    if (whole.len >= 2 && whole.at[0] == '"' && whole.at[whole.len - 1] == '"')
        json_string_setn(given, (const char *)whole.at + 1, whole.len - 2);
    const char *text = json_get_text_or(call->body, "ShardIterator", "");
    uint64_t *const parts[] = {&to->shard, &to->next, &to->from_ms, &to->born_ms};
    for (size_t i = 0; i < array_len(parts); i++) {
        char *end;
        *parts[i] = strtoull(text, &end, 10);
        if (*end != '+')
            return NULL;
        text = end + 1;
    }
    return text;
}

const char *kinesis_iterator_arn(const struct aws_call *call)
{
    return read_iterator(call, &(struct iterator){0});
}

static bool read_sequence_number(const struct aws_call *call, const struct data_stream *stream,
                                 struct iterator *at)
{
    const char *text = json_get_text_or(call->body, "StartingSequenceNumber", "");
    at->next =
        strlen(text) > NUMBER_DIGITS ? strtoull(text + strlen(text) - NUMBER_DIGITS, NULL, 10) : 0;
    json_t *own cleanup(json_release) = sequence_number(stream, (uint32_t)at->shard, at->next);
    return at->next < stream->log.end && strcmp(text, json_string_value(own)) == 0;
}

json_t *kinesis_get_iterator(struct aws_call *call)
{
    const struct data_stream *stream = kinesis_need(call);
    const char *type = json_get_text_or(call->body, "ShardIteratorType", ""),
               *shard = json_get_text_or(call->body, "ShardId", "");
    if (stream == NULL ||
        !aws_check_word(
            call, call->body, "ShardIteratorType",
            "TRIM_HORIZON LATEST AT_SEQUENCE_NUMBER AFTER_SEQUENCE_NUMBER AT_TIMESTAMP"))
        return NULL;
    struct iterator at = {.next = strcmp(type, "LATEST") == 0 ? stream->log.end : 0,
                          .born_ms = aws_now_ms(call->region)};
    struct bytes digits = bytes_text(shard);
    if (!text_take_prefix(&digits, "shardId-") ||
        !text_parse_whole((const char *)digits.at, UINT32_MAX, &at.shard) ||
        at.shard >= stream->shard_count)
        return aws_refuse(call, "ResourceNotFoundException", "Shard %s in stream %s does not exist",
                          shard, stream->name);
    if (strstr(type, "SEQUENCE") != NULL && !read_sequence_number(call, stream, &at))
        return aws_refuse(
            call, NULL,
            "StartingSequenceNumber is invalid because it did not come from %s of this stream.",
            shard);
    at.next += strcmp(type, "AFTER_SEQUENCE_NUMBER") == 0;
    if (strcmp(type, "AT_TIMESTAMP") == 0) {
        double ms = round(json_get_number(call->body, "Timestamp") * 1000);
        if (json_object_get(call->body, "Timestamp") == NULL || ms < 0 || ms > 0x1p53)
            return aws_refuse(call, NULL, "AT_TIMESTAMP needs a valid Timestamp.");
        at.from_ms = (uint64_t)ms;
    }
    return json_pack("{s:o}", "ShardIterator", write_iterator(stream, at));
}

json_t *kinesis_get_records(struct aws_call *call)
{
    struct iterator at = {0};
    if (read_iterator(call, &at) == NULL)
        return aws_refuse(call, NULL, "Invalid ShardIterator.");
    struct data_stream *stream = kinesis_need(call);
    uint64_t now_ms = aws_now_ms(call->region), limit = json_get_whole(call->body, "Limit");
    if (stream == NULL || !aws_check_range(call, call->body, "Limit", 1, GET_RECORDS_MAX))
        return NULL;
    if (now_ms > at.born_ms + ITERATOR_MS_MAX)
        return aws_refuse(call, "ExpiredIteratorException",
                          "Iterator expired. It is valid for %d milliseconds.", ITERATOR_MS_MAX);
    uint64_t oldest_ms = kinesis_expire(stream, now_ms);
    json_t *records = json_array();
    const struct kinesis_record *record;
    for (size_t bytes = 0;
         (record = record_log_seek(&stream->log, (uint32_t)at.shard, &at.next)) != NULL;
         at.next++) {
        if (json_array_size(records) == (limit > 0 ? limit : GET_RECORDS_MAX) ||
            bytes >= GET_BYTES_FULL)
            break;
        if (record->arrived_ms < at.from_ms || record->arrived_ms < oldest_ms)
            continue;
        at.from_ms = 0;
        bytes += record->size;
        json_array_append_new(records, json_pack("{s:o, s:f, s:s, s:s}", "SequenceNumber",
                                                 sequence_number(stream, record->shard, at.next),
                                                 "ApproximateArrivalTimestamp",
                                                 (double)record->arrived_ms / 1000, "Data",
                                                 record->data, "PartitionKey", record->key));
    }
    /* Readers take 0 for the shard's end. */
    uint64_t behind_ms = record == NULL                ? 0
                         : now_ms > record->arrived_ms ? now_ms - record->arrived_ms
                                                       : 1;
    at.born_ms = now_ms;
    return json_pack("{s:o, s:o, s:I}", "Records", records, "NextShardIterator",
                     write_iterator(stream, at), "MillisBehindLatest", (json_int_t)behind_ms);
}
