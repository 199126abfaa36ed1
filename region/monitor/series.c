/* SPDX-License-Identifier: Apache-2.0 */

#include "region/monitor/series.h"

#include <float.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/search.h"
#include "region/monitor/hash.h"

struct stored_series {
    struct series series; /* its name points into `key` */
    UT_hash_handle hh;
    uint8_t key[];
};

struct series_store {
    struct stored_series *all; /* uthash */
    uint64_t minute, turn, numbers;
    uint64_t bytes, bytes_max;
    struct buf key;
};

/* ---- Names ---- */

static const struct {
    const char *name, *unit;
} metrics[] = {
#define METRIC(enumerator, name, unit) {name, unit},
    METRIC_MAP(METRIC)
#undef METRIC
};

static const char *const dimensions[DIMENSION_COUNT] = {
    "TableName",   "GlobalSecondaryIndexName", "Operation", "Source", "ReceivingRegion",
    "StreamLabel", "DelegatedOperation"};

const char *metric_name(enum metric metric)
{
    return metrics[metric].name;
}

const char *metric_unit(enum metric metric)
{
    return metrics[metric].unit;
}

enum metric metric_find(struct bytes name)
{
    enum metric metric = 0;
    while (metric < METRIC_COUNT && !bytes_is(name, metrics[metric].name))
        metric++;
    return metric;
}

const char *dimension_name(enum dimension dimension)
{
    return dimensions[dimension];
}

enum dimension dimension_find(struct bytes name)
{
    enum dimension dimension = 0;
    while (dimension < DIMENSION_COUNT && !bytes_is(name, dimensions[dimension]))
        dimension++;
    return dimension;
}

/* ---- Series ---- */

/* Leaves the name's key in store->key. */
static struct stored_series *find(struct series_store *store, const struct series_name *name)
{
    struct stored_series *found;
    buf_reset(&store->key);
    buf_append_u8(&store->key, (uint8_t)name->metric);
    for (uint32_t i = 0; i < DIMENSION_COUNT; i++)
        buf_append_prefixed(&store->key, name->values[i]);
    if (name->metric == METRIC_COUNT) {
        buf_append_prefixed(&store->key, name->custom_unit);
        buf_append_bytes(&store->key, name->custom_id);
    }
    HASH_FIND(hh, store->all, store->key.at, store->key.len, found);
    return found;
}

/* For the key that `find` has left. */
static struct stored_series *add_series(struct series_store *store, enum metric metric)
{
    size_t len = store->key.len;
    struct stored_series *stored = xcalloc(1, sizeof(*stored) + len);
    memcpy(stored->key, store->key.at, len);
    struct bytes values = bytes_make(stored->key + 1, len - 1);
    for (uint32_t i = 0; i < DIMENSION_COUNT; i++)
        check(bytes_take_prefixed(&values, &stored->series.name.values[i]));
    if (metric == METRIC_COUNT)
        check(bytes_take_prefixed(&values, &stored->series.name.custom_unit));
    stored->series.name.custom_id = values;
    stored->series.name.metric = metric;
    stored->series.number = ++store->numbers;
    HASH_ADD_KEYPTR(hh, store->all, stored->key, len, stored);
    store->bytes += sizeof(*stored) + len;
    return stored;
}

const struct series *series_find(struct series_store *store, const struct series_name *name)
{
    const struct stored_series *found = find(store, name);
    return found ? &found->series : NULL;
}

const struct series *series_next(const struct series_store *store, const struct series *series)
{
    const struct stored_series *next =
        series ? ((const struct stored_series *)series)->hh.next : store->all;
    return next ? &next->series : NULL;
}

uint32_t series_seek(const struct series *series, uint64_t time_s)
{
    return partition_point(i, series->count, series->points[i].time_s < time_s);
}

/* Opens a gap in an array of `count` elements. An array holds no spare room, so that the store's
 * count of bytes is true. */
static void *insert(struct series_store *store, void *array, uint32_t count, uint32_t at,
                    size_t size)
{
    uint8_t *grown = xrealloc(array, (count + 1) * size);
    memmove(grown + (at + 1) * size, grown + at * size, (count - at) * size);
    store->bytes += size;
    return grown;
}

struct series_point *series_open_at(struct series_store *store, const struct series_name *name,
                                    uint64_t time_s)
{
    struct stored_series *stored = find(store, name);
    bool full = store->bytes >= store->bytes_max;
    if (!stored && full)
        return NULL;
    struct series *series = &(stored ? stored : add_series(store, name->metric))->series;
    uint32_t at = series_seek(series, time_s);
    if (at == series->count || series->points[at].time_s != time_s) {
        if (full)
            return NULL;
        series->points =
            insert(store, series->points, series->count++, at, sizeof(*series->points));
        series->points[at] = (struct series_point){.time_s = time_s};
    }
    series->points[at].turn = store->turn;
    return &series->points[at];
}

struct series_point *series_open(struct series_store *store, const struct series_name *name)
{
    return series_open_at(store, name, store->minute * 60);
}

uint64_t series_bytes_needed(const struct series_name *name, uint32_t value_count)
{
    enum { LENGTHS_BYTES_MAX = 32 }; /* of a key, beside its texts */
    uint64_t key_len = LENGTHS_BYTES_MAX + name->custom_id.len + name->custom_unit.len;
    for (uint32_t i = 0; i < DIMENSION_COUNT; i++)
        key_len += name->values[i].len;
    return sizeof(struct stored_series) + key_len + sizeof(struct series_point) +
           (value_count + UINT64_C(1)) * sizeof(struct point_bucket);
}

/* ---- Samples ---- */

static float bucket_of(double value)
{
    enum { DROPPED_BITS = 18 }; /* of the 24 significant bits of a float */
    float rounded = (float)value;
    uint32_t bits;
    memcpy(&bits, &rounded, sizeof(bits));
    bits = (bits + (1U << (DROPPED_BITS - 1))) >> DROPPED_BITS << DROPPED_BITS;
    memcpy(&rounded, &bits, sizeof(bits));
    return rounded;
}

static void add_to_bucket(struct series_store *store, struct series_point *point, double sample,
                          double count)
{
    float value = bucket_of(sample);
    uint32_t at = partition_point(i, point->bucket_count, point->buckets[i].value < value);
    if (at == point->bucket_count || point->buckets[at].value != value) {
        point->buckets =
            insert(store, point->buckets, point->bucket_count++, at, sizeof(*point->buckets));
        point->buckets[at] = (struct point_bucket){value, 0};
    }
    count += point->buckets[at].count;
    point->buckets[at].count = count < UINT32_MAX ? (uint32_t)count : UINT32_MAX;
}

static void add_totals(struct series_point *point, struct series_summary more)
{
    point->min = point->count == 0 || more.min < point->min ? more.min : point->min;
    point->max = point->count == 0 || more.max > point->max ? more.max : point->max;
    point->count += more.count;
    point->sum += more.sum;
}

/* AWS has no percentiles of negative values. The other bounds are those of a bucket's members. */
static bool fits_bucket(double value, double count)
{
    return (value == 0 || (value >= FLT_MIN && value <= FLT_MAX / 2)) && count <= UINT32_MAX &&
           count == (uint32_t)count;
}

void series_add(struct series_store *store, struct series_point *point, double value, double count)
{
    if (!point || count == 0)
        return;
    point->summarized |= !fits_bucket(value, count);
    if (!point->summarized && point->count > 0 && (point->buckets || value != point->min)) {
        if (!point->buckets)
            add_to_bucket(store, point, point->min, point->count);
        add_to_bucket(store, point, value, count);
    }
    add_totals(point, (struct series_summary){count, value * count, value, value});
}

void series_add_summary(struct series_point *point, struct series_summary summary)
{
    point->summarized = true;
    add_totals(point, summary);
}

void series_set(struct series_point *point, double value)
{
    if (!point)
        return;
    check(!point->buckets);
    point->count = 1;
    point->sum = point->min = point->max = value;
}

/* ---- The store ---- */

static void drop_turns_before(struct series_store *store, uint64_t turn)
{
    struct stored_series *stored = store->all;
    HASH_CLEAR(hh, store->all);
    for (struct stored_series *next; stored; stored = next) {
        struct series *series = &stored->series;
        uint32_t kept = 0, key_len = stored->hh.keylen;
        next = stored->hh.next;
        for (uint32_t i = 0; i < series->count; i++) {
            const struct series_point *point = &series->points[i];
            if (point->turn >= turn) {
                series->points[kept++] = *point;
                continue;
            }
            store->bytes -= sizeof(*point) + point->bucket_count * sizeof(*point->buckets);
            free(point->buckets);
        }
        series->count = kept;
        if (kept > 0) {
            series->points = xrealloc(series->points, kept * sizeof(*series->points));
            HASH_ADD_KEYPTR(hh, store->all, stored->key, key_len, stored);
            continue;
        }
        store->bytes -= sizeof(*stored) + key_len;
        free(series->points);
        free(stored);
    }
}

static uint64_t oldest_turn(const struct series_store *store)
{
    uint64_t oldest = store->turn;
    for (const struct series *at = NULL; (at = series_next(store, at)) != NULL;) {
        for (uint32_t i = 0; i < at->count; i++)
            oldest = at->points[i].turn < oldest ? at->points[i].turn : oldest;
    }
    return oldest;
}

/* A quarter of the limit stays free for the minute that begins. Nothing is freed within a minute,
 * so a point that was refused once stays absent, and no point lacks some of its samples. */
void series_store_turn(struct series_store *store, uint64_t minute)
{
    store->minute = minute;
    store->turn++;
    while (store->bytes > store->bytes_max / 4 * 3) {
        uint64_t oldest = oldest_turn(store);
        drop_turns_before(store, oldest + 1 + (store->turn - oldest) / 8);
    }
}

uint32_t series_store_count(const struct series_store *store)
{
    return HASH_COUNT(store->all);
}

uint64_t series_store_room(const struct series_store *store)
{
    return store->bytes < store->bytes_max ? store->bytes_max - store->bytes : 0;
}

uint64_t series_store_bytes(const struct series_store *store)
{
    return store->bytes;
}

struct series_store *series_store_new(uint64_t bytes_max)
{
    struct series_store *store = xcalloc(1, sizeof(*store));
    store->bytes_max = bytes_max;
    return store;
}

struct series_store *series_store_free(struct series_store *store)
{
    if (!store)
        return NULL;
    drop_turns_before(store, UINT64_MAX);
    check(store->bytes == 0);
    buf_deinit(&store->key);
    free(store);
    return NULL;
}
