/* SPDX-License-Identifier: Apache-2.0 */
/* ListStreams, DescribeStream, GetShardIterator and GetRecords. Only GetRecords and an iterator for
 * a time read the store. An iterator holds the whole position, so nothing is remembered for a
 * client, and a restart of the Region takes no iterator away.
 *
 * Clients see what is durable, and nothing else: a record in flight may become void, and its number
 * is then given to another. */

#include "conflict/base/plant.h"
#include "region/catalog/catalog.h"
#include "region/core/core.h"
#include "region/core/records.h"
#include "region/data/history.h"
#include "region/data/stream.h"
#include "region/data/window.h"
#include "region/op/op_stream.h"
#include "region/state/fetch.h"
#include "region/state/range.h"

static read_rows take_times;

static const uint64_t ITERATOR_MS_MAX = (uint64_t)15 * 60 * 1000;

/* ---- Finding ---- */

/* A bijection for each Region, so that key ranges have unlike marks. */
static uint32_t mark_of(const struct region *region, uint32_t partition, uint32_t ordinal)
{
    return ((uint32_t)region->config.region << 16 | ordinal << 8 | partition) * 0x9e3779b1U;
}

static bool same_shard(struct shard_name a, struct shard_name b)
{
    return a.opened_ms == b.opened_ms && a.mark == b.mark;
}

static struct stream *find_in(const struct region *region, struct table_state *table,
                              const struct stream_name *name)
{
    if (!bytes_is(name->table, table->d.table.name))
        return NULL;
    for (struct list *link = table->streams.next; link != &table->streams; link = link->next) {
        struct stream *stream = container_of(link, struct stream, link);
        if (stream->label_ms == name->label_ms && stream_seen(region, stream))
            return stream;
    }
    return NULL;
}

static struct stream *find_stream(struct region *region, struct op *op)
{
    const struct op_stream *ask = op->stream;
    struct stream *found = NULL;
    for (uint32_t i = 0; i < region->named_count && !found && !ask->elsewhere; i++)
        found = find_in(region, region->tables[i], &ask->name);
    for (struct list *link = region->erasing.next;
         link != &region->erasing && !found && !ask->elsewhere; link = link->next)
        found = find_in(region, container_of(link, struct table_state, link), &ask->name);
    if (!found)
        op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: Stream: %.*s not found",
                (int)ask->arn.len, (const char *)ask->arn.at);
    return found;
}

struct place {
    struct stream *stream;
    uint32_t partition, ordinal, range_count;
    struct shard_view view;
};

static bool find_in_partition(const struct region *region, struct shard_name name,
                              struct place *place)
{
    const struct stream_part *part = &place->stream->parts[place->partition];
    const struct partition *partition = &place->stream->table->partitions[place->partition];
    while (name.mark != mark_of(region, place->partition, place->ordinal))
        if (++place->ordinal == range_count_in(partition))
            return false;
    for (uint32_t i = 0; i < part->count; i++) {
        if (part->shards[i].opened_ms != name.opened_ms)
            continue;
        place->range_count = stream_range_count(partition, part->shards[i].first);
        return place->ordinal < place->range_count &&
               stream_shard_view(region, place->stream, place->partition, i, &place->view);
    }
    return false;
}

static bool find_shard(struct region *region, struct op *op, struct shard_name name,
                       struct place *ret)
{
    struct stream *stream = find_stream(region, op);
    if (!stream)
        return false;
    for (uint32_t i = 0; i < stream->table->d.table.partition_count; i++) {
        struct place place = {.stream = stream, .partition = i};
        if (find_in_partition(region, name, &place)) {
            *ret = place;
            return true;
        }
    }
    return op_fail(op, API_RESOURCE_NOT_FOUND,
                   "Requested resource not found: Shard does not exist");
}

/* The number of the oldest record of the shard that is left, or of the next one to come. */
static uint64_t horizon_of(const struct place *place)
{
    const struct partition_meta *meta = &place->stream->table->partitions[place->partition].meta;
    uint64_t first = place->view.shard->first;
    uint64_t left =
        meta->history_aged < meta->history_first ? meta->history_first : meta->history_aged + 1;
    if (history_empty(meta) || left > place->view.last + 1)
        return place->view.last + 1;
    return left > first ? left : first;
}

/* ---- ListStreams ---- */

static int compare_names(const void *a, const void *b)
{
    const struct stream_name *left = a, *right = b;
    int order = bytes_compare(left->table, right->table);
    if (order != 0)
        return order;
    return left->label_ms < right->label_ms ? -1 : left->label_ms > right->label_ms;
}

static void list_table(const struct region *region, struct op *op, struct table_state *table,
                       uint32_t *cap)
{
    struct op_stream *ask = op->stream;
    struct bytes name = bytes_text(table->d.table.name);
    if (op->table_name.len > 0 && !bytes_equal(op->table_name, name))
        return;
    for (struct list *link = table->streams.next; link != &table->streams; link = link->next) {
        struct stream *stream = container_of(link, struct stream, link);
        struct stream_name found = {name, stream->label_ms};
        if (!stream_seen(region, stream) ||
            (ask->arn.len > 0 && compare_names(&found, &ask->name) <= 0))
            continue;
        ask->streams = arena_grow(op->arena, ask->streams, ask->stream_count, cap, sizeof(found));
        found.table = bytes_copy(op->arena, name);
        ask->streams[ask->stream_count++] = found;
    }
}

static bool list_streams(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct op_stream *ask = op->stream;
    uint32_t cap = 0;
    for (uint32_t i = 0; i < region->named_count; i++)
        list_table(region, op, region->tables[i], &cap);
    for (struct list *link = region->erasing.next; link != &region->erasing; link = link->next)
        list_table(region, op, container_of(link, struct table_state, link), &cap);
    if (ask->stream_count > 0)
        qsort(ask->streams, ask->stream_count, sizeof(*ask->streams), compare_names);
    ask->more = ask->stream_count > ask->limit;
    if (ask->more)
        ask->stream_count = ask->limit;
    return false;
}

/* ---- DescribeStream ---- */

static int compare_shards(const void *a, const void *b)
{
    const struct op_shard *left = a, *right = b;
    if (left->name.opened_ms != right->name.opened_ms)
        return left->name.opened_ms < right->name.opened_ms ? -1 : 1;
    return left->name.mark < right->name.mark ? -1 : left->name.mark > right->name.mark;
}

/* The shard of a generation that has the first key of a range. */
static struct shard_name name_of(const struct region *region, const struct partition *partition,
                                 const struct shard *generation, uint32_t ordinal)
{
    ordinal = range_ordinal(partition, stream_range_count(partition, generation->first),
                            range_first_key(partition, ordinal));
    return (struct shard_name){generation->opened_ms, mark_of(region, partition->index, ordinal)};
}

static void list_shards(const struct region *region, struct op *op, const struct stream *stream,
                        const struct partition *partition, uint32_t *cap)
{
    struct op_stream *ask = op->stream;
    uint64_t base = partition->index * STREAM_SEQUENCE_SPAN;
    for (uint32_t i = 0; i < stream->parts[partition->index].count; i++) {
        struct shard_view view;
        if (!stream_shard_view(region, stream, partition->index, i, &view))
            continue;
        for (uint32_t j = 0; j < stream_range_count(partition, view.shard->first); j++) {
            struct op_shard shard = {.name = name_of(region, partition, view.shard, j),
                                     .has_parent = i > 0,
                                     .closed = view.closed,
                                     .first = base + view.shard->first,
                                     .last = base + view.last};
            if (shard.has_parent)
                shard.parent = name_of(region, partition, view.shard - 1, j);
            if (ask->children && !(shard.has_parent && same_shard(shard.parent, ask->shard)))
                continue;
            ask->shards = arena_grow(op->arena, ask->shards, ask->shard_count, cap, sizeof(shard));
            ask->shards[ask->shard_count++] = shard;
        }
    }
}

/* Oldest first, so that parents come before their children. */
static void cut_page(struct op_stream *ask)
{
    uint32_t skipped = 0;
    if (ask->shard_count > 0)
        qsort(ask->shards, ask->shard_count, sizeof(*ask->shards), compare_shards);
    struct op_shard start = {.name = ask->start};
    while (ask->start_given && skipped < ask->shard_count &&
           compare_shards(&ask->shards[skipped], &start) <= 0)
        skipped++;
    if (skipped > 0)
        ask->shards += skipped;
    ask->shard_count -= skipped;
    ask->more = ask->shard_count > ask->limit;
    if (ask->more)
        ask->shard_count = ask->limit;
}

static void describe(struct op *op, const struct stream *stream)
{
    struct op_stream *ask = op->stream;
    ask->on = !stream->shown_off;
    ask->view = stream->view;
    ask->schema = schema_hold(stream->table->d.table.schema, op->arena);
}

static bool describe_stream(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    const struct stream *stream = find_stream(region, op);
    if (!stream)
        return false;
    describe(op, stream);
    for (uint32_t i = 0, cap = 0; i < stream->table->d.table.partition_count; i++)
        list_shards(region, op, stream, &stream->table->partitions[i], &cap);
    cut_page(op->stream);
    return false;
}

/* ---- GetShardIterator ---- */

static struct request *begin_reading(struct region *region, struct op *op, uint64_t token,
                                     const struct place *place)
{
    struct request *request = request_new(region, op, token, 0);
    request->pending = 1;
    request->table = place->stream->table;
    request->table->users++;
    return request;
}

/* Moves the iterator over the records before the time. They are read in order, because a clock that
 * was set back makes times fall, and a bisection would then skip later records. */
static void seek_time(struct region *region, struct request *request)
{
    struct op_stream *ask = request->op->stream;
    struct place place;
    if (find_shard(region, request->op, ask->shard, &place)) {
        uint64_t horizon = horizon_of(&place), *next = &ask->iterator.next;
        *next = *next > horizon ? *next : horizon;
        if (*next <= place.view.last) {
            records_read(region, request, place.partition, place.view.last, STREAM_RECORDS_MAX,
                         take_times);
            return;
        }
    }
    request_settle(region, request);
}

static void take_times(struct region *region, const struct read *read,
                       const struct region_input *in)
{
    struct request *request = read->owner;
    struct op_stream *ask = request->op->stream;
    struct arena room cleanup(arena_deinit) = {0};
    enum store_outcome outcome = in->outcome;
    bool found = false;
    for (uint32_t i = 0; outcome == STORE_OK && !found && i < in->rows->count; i++) {
        struct history_record record = {0};
        arena_reset(&room);
        if (!keyspace_history_number(in->rows->at[i].key, &ask->iterator.next) ||
            !history_decode(in->rows->at[i].value, &room, &record))
            outcome = STORE_CORRUPT;
        found = record.ms >= ask->time_ms;
        ask->iterator.next += !found;
    }
    if (outcome != STORE_OK)
        request_fail(request, API_INTERNAL, read_failure(outcome));
    else if (in->rows->count == 0)
        ask->iterator.next = 0; /* all have been trimmed since they were asked for */
    if (outcome != STORE_OK || found || in->rows->count == 0)
        request_settle(region, request);
    else
        seek_time(region, request);
}

static bool get_iterator(struct region *region, struct op *op, uint64_t token)
{
    struct op_stream *ask = op->stream;
    struct place place;
    if (!find_shard(region, op, ask->shard, &place))
        return false;
    struct shard_iterator *iterator = &ask->iterator;
    *iterator = (struct shard_iterator){.shard = ask->shard, .born_ms = region->wall_ms};
    switch (ask->type) {
    case ITERATOR_TRIM_HORIZON:
        /* While the shard's oldest records go, a fixed place would often be gone at the first read.
         */
        if (horizon_of(&place) == place.view.shard->first || horizon_of(&place) > place.view.last)
            iterator->next = planted(PLANT_HORIZON_FLOATS) ? 0 : horizon_of(&place);
        return false;
    case ITERATOR_LATEST:
        iterator->next = place.view.last + 1;
        return false;
    case ITERATOR_AT_TIMESTAMP:
        if (ask->time_ms > region->wall_ms)
            return op_fail(op, API_VALIDATION, "Timestamp must not be in the future");
        seek_time(region, begin_reading(region, op, token, &place));
        return true;
    case ITERATOR_AT_SEQUENCE_NUMBER:
    case ITERATOR_AFTER_SEQUENCE_NUMBER:
        break;
    }
    uint64_t number = ask->number % STREAM_SEQUENCE_SPAN;
    /* As on AWS, the number just before a shard's start stands for that start. */
    bool before_start = number + 1 == place.view.shard->first;
    number += before_start;
    if (ask->number / STREAM_SEQUENCE_SPAN != place.partition || number < place.view.shard->first ||
        number > place.view.last + 1)
        return op_fail(op, API_VALIDATION, "Invalid SequenceNumber");
    if (number < horizon_of(&place))
        return op_fail(op, API_TRIMMED_DATA, "%s", RECORDS_TRIMMED);
    iterator->next = number + (ask->type == ITERATOR_AFTER_SEQUENCE_NUMBER && !before_start);
    return false;
}

/* ---- GetRecords ---- */

static bool get_records(struct region *region, struct op *op, uint64_t token)
{
    struct op_stream *ask = op->stream;
    struct shard_iterator *iterator = &ask->iterator;
    struct place place;
    if (region->wall_ms > iterator->born_ms &&
        region->wall_ms - iterator->born_ms > ITERATOR_MS_MAX)
        return op_fail(op, API_EXPIRED_ITERATOR,
                       "The provided iterator exceeds the maximum age allowed.");
    if (!find_shard(region, op, iterator->shard, &place))
        return false;
    describe(op, place.stream);
    uint64_t horizon = horizon_of(&place), last = place.view.last;
    if (iterator->next == 0)
        iterator->next = horizon;
    else if (iterator->next < horizon)
        return op_fail(op, API_TRIMMED_DATA, "%s", RECORDS_TRIMMED);
    iterator->born_ms = region->wall_ms;
    if (iterator->next > last) {
        ask->ended = place.view.closed;
        return false;
    }
    ask->reading = (struct shard_reading){place.partition, place.ordinal, place.range_count, last,
                                          place.view.closed};
    records_begin(region, begin_reading(region, op, token, &place));
    return true;
}

/* ---- Other requests ---- */

void streams_split(struct region *region, struct bytes table_name)
{
    struct table_state *table = region->ready ? catalog_find(region, table_name) : NULL;
    if (table && !table->hidden && !table->witness)
        stream_split(region, table);
}

bool region_stream_shards(const struct region *region, struct bytes table_name, uint32_t *ret)
{
    struct table_state *table = catalog_find(region, table_name);
    if (!table || table->hidden || !table->stream)
        return false;
    *ret = 0;
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        const struct stream_part *part = &table->stream->parts[i];
        if (stream_can_split(table->stream, i))
            *ret += stream_range_count(&table->partitions[i], part->shards[part->count - 1].first);
    }
    return true;
}

/* ---- Beginning ---- */

/* The functions of OP_STREAM_MAP return false when there is nothing to wait for. */
static bool begin(struct region *region, struct op *op, uint64_t token)
{
    switch ((int)op->kind) {
#define OP(enumerator, name, service, access, shape, function)                                     \
    case OP_##enumerator:                                                                          \
        return function(region, op, token);
        OP_STREAM_MAP(OP)
#undef OP
    default:
        check_unreachable();
    }
}

void streams_begin(struct region *region, struct op *op, uint64_t token)
{
    check(op->stream != NULL);
    if (begin(region, op, token))
        return;
    struct region_effect *effect = effect_add(region, REGION_REPLY);
    effect->token = token;
    effect->op = op;
}
