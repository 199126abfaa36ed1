/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_STREAM_H
#define REGION_STREAM_H

/* A stream is a window on the history of its table (history.h): from the record with which it was
 * switched on to the one with which it was switched off. In each partition the window is cut into
 * shards, one behind the other, of which only the last is open.
 *
 *      history of a partition   1 2 3 4 5 6 7 8 9 10 11 ...
 *      stream                       [3 ................ on
 *      its shards                   [3 4 5] [6 7 8 9] [10 ...
 *
 * A `struct shard` is a generation: clients see it as one shard for each key range (state/range.h),
 * by the cuts whose `since` is not above its first record. A generation never changes, so a cut
 * begins a new one.
 *
 * Streams and shards move in memory when the batch that says so is emitted, so that later batches
 * go by them. Clients see that once the batch is durable; a void batch moves them back. */

#include "region/data/batch.h"

enum { STREAM_SHARDS_MAX = 1000 }; /* of one stream in one partition */

/* Records, and whatever is closed, can be read for so long. */
#define STREAM_KEPT_MS ((uint64_t)24 * 3600 * 1000)

struct shard {
    uint64_t first;     /* its first record, perhaps one that is still to come */
    uint64_t opened_ms; /* tells it from others of its partition */
    bool shown;         /* durable */
};

struct stream_part {
    uint64_t first, last; /* last: once the stream is off; first - 1 if there is no record */
    struct shard *shards; /* the first begins with the window and has no row of its own */
    uint32_t count, cap;
    uint32_t expiring; /* shards behind the first whose rows the batch of stream_expire deletes */
};

struct stream {
    struct list link; /* table_state.streams */
    struct table_state *table;
    uint64_t label_ms; /* when it was switched on; unique among the streams of all tables that ever
                          had the name */
    enum stream_view view;
    uint64_t off_ms;           /* when it was switched off; 0: it is on */
    bool shown, shown_off;     /* that it is there, and that it is off, is durable */
    struct stream_part *parts; /* one for each partition */
};

/* Makes the table's streams fit a description that the batch writes. Gives `next` the label. */
void stream_switch(struct region *region, struct batch *batch, struct table_state *table,
                   struct description *next);
/* The partition is about to get a record of this number: a shard of a certain age ends before it.
 * A generation that was empty when a cut was made ends behind it. */
void stream_advance(struct region *region, struct batch *batch, struct partition *partition,
                    uint64_t number);
/* How many ranges a generation has that begins at this record. */
uint32_t stream_range_count(const struct partition *partition, uint64_t first);
/* Begins a generation at this record, if it would have more ranges than the open one. */
void stream_fork(struct region *region, struct batch *batch, struct partition *partition,
                 uint64_t first);
/* Whether the open shard has a record, and so may be followed by another. */
bool stream_can_split(const struct stream *stream, uint32_t partition);
/* Ends all open shards that may be followed, and opens those that follow them. */
void stream_split(struct region *region, struct table_state *table);

/* The batch is durable, or void. */
void stream_steps_kept(struct batch *batch);
void stream_steps_undone(struct region *region, struct batch *batch);

/* What clients see of a shard. */
struct shard_view {
    const struct shard *shard;
    uint64_t last; /* of its records; first - 1: none. Of an open shard the last durable one */
    bool closed;
};
/* False if the shard is not there yet, or not any more. */
bool stream_shard_view(const struct region *region, const struct stream *stream, uint32_t partition,
                       uint32_t index, struct shard_view *ret);

/* Whether clients can see the stream: it is durable, and was not switched off a day ago. */
bool stream_seen(const struct region *region, const struct stream *stream);

/* When something of the stream will be too old to be kept; UINT64_MAX: not for now. */
uint64_t stream_due_ms(const struct stream *stream);
/* Removes what is too old, or, with `whole`, all of it, in a batch, whose end is to be passed on to
 * stream_expired. */
void stream_expire(struct region *region, struct stream *stream, bool whole, batch_done *done);
void stream_expired(struct region *region, const struct batch *batch, bool durable);

/* At the start: rows of the store, in their order, and then once for each table. */
bool stream_take(struct table_state *table, struct bytes key, struct bytes value);
bool stream_take_shard(struct table_state *table, struct bytes key, struct bytes value);
void stream_start(struct table_state *table);

void streams_free(struct table_state *table);

#endif
