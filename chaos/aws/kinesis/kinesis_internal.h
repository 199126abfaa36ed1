/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_KINESIS_KINESIS_INTERNAL_H
#define AWS_KINESIS_KINESIS_INTERNAL_H

/* What the files of Kinesis share. A stream's definition is saved, in the form of
 * DescribeStreamSummary. Its records are in memory. */

#include "chaos/aws/kinesis/kinesis.h"
#include "chaos/aws/kinesis/record_log.h"
#include "chaos/aws/view/view.h"

enum { KINESIS_BYTES_MAX = 64 << 20 }; /* of all records of a Region */

struct data_stream {
    struct list link;
    json_t *saved;
    const char *name, *arn;
    uint32_t shard_count;
    struct record_log log;
    uint64_t dropped; /* because of KINESIS_BYTES_MAX */
};

struct kinesis {
    struct aws_region *region;
    struct list streams;
    /* The rest is of delivery.c. */
    bool delivering; /* the timer is set, or a call is under way */
    struct aws_timer timer;
    uint64_t rest_ms;
    uint64_t asked_ns;    /* when the latest page was asked for */
    uint64_t counted_ns;  /* the changes from before this time are delivered, or are stuck */
    uint64_t wanted_ns;   /* a report has asked for those before this time */
    json_t *page;         /* the Region's answer that is being delivered */
    void *turn;           /* an iterator of `page` */
    size_t repeats;       /* which the fault has added to the records of this turn */
    bool moved, has_more; /* of this page: a stream has taken records; further ones are ready */
    bool unread;          /* the Region has not answered the last call */
    json_t *tally;        /* by destination; see `announce` for those that no page has listed */
    json_t *refused;      /* by table: the ARN of its last Enable, if that has failed */
    json_t *duplicates;   /* by table */
    struct client *outside;
    struct client_request *sending;
};

/* kinesis.c */
/* Makes it if there is none. */
struct kinesis *kinesis_of(struct aws_region *region);
struct data_stream *kinesis_find(struct aws_region *region, const char *name_or_arn);
/* The stream that the call names. NULL: the call is refused. */
struct data_stream *kinesis_need(struct aws_call *call);
/* Whether --kinesis names a server for the Region. */
bool kinesis_find_outside(const struct aws_region *region, struct address *ret);

/* records.c */
aws_handler kinesis_put_record, kinesis_put_records, kinesis_get_iterator, kinesis_get_records;
/* Stores a valid element of PutRecords, and returns its result. */
json_t *kinesis_store(struct aws_region *region, struct data_stream *stream, const json_t *record);
/* Returns the time before which records have expired. After a clock was put back, some of them
 * stay in the log, behind a record with a later time. */
uint64_t kinesis_expire(struct data_stream *stream, uint64_t now_ms);
json_t *kinesis_describe_shard(const struct data_stream *stream, uint32_t shard);
/* The ARN of the stream whose iterator the call has, or NULL. */
const char *kinesis_iterator_arn(const struct aws_call *call);

/* delivery.c */
aws_handler delivery_make_destination;
void delivery_start(struct aws_region *region);
void delivery_stop(struct kinesis *kinesis);
void delivery_observe(const struct door_answered *call);
/* The destinations that the page lacks have ended. NULL: all have. */
void delivery_note_ends(struct kinesis *kinesis, const json_t *page);
bool delivery_is_behind(struct aws_region *region, uint64_t at_ns);
void delivery_describe(const struct kinesis *kinesis, json_t *lines);

#endif
