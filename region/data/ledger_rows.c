/* SPDX-License-Identifier: Apache-2.0 */
/* The feeds of the ledger that a Region holds. A batch that changes a feed writes the feed's meta
 * row too, and remembers the one before, so that it can be undone. */

#include "region/data/ledger_rows.h"

#include "region/data/ledger_lost.h"
#include "region/data/ledger_repeats.h"
#include "region/state/fetch.h"

enum { ID_DRAWN_BITS = 20 };

struct feed_touch {
    struct feed_touch *next; /* batch.feeds */
    struct ledger_feed *feed;
    struct feed_meta before;
    uint64_t last; /* with this batch */
};

/* ---- Feeds ---- */

static struct ledger_feed *feed_new(struct region *region, struct feed_name name)
{
    struct ledger_feed *feed = xmalloc(sizeof(*feed));
    *feed = (struct ledger_feed){.next = region->feeds, .name = name};
    region->feeds = feed;
    return feed;
}

static void note_feed(struct region *region, const struct ledger_feed *feed)
{
    const struct feed_state state = {feed->name, feed->meta.last, feed->durable, feed->meta.own};
    replicator_note_feed(region->replicator, &state);
}

/* The id must differ from those of this Region's earlier disks, also if its clock was set back. */
static struct ledger_feed *own_feed(struct region *region, enum ledger_kind kind)
{
    for (struct ledger_feed *feed = region->feeds; feed; feed = feed->next)
        if (feed->meta.own && feed->name.kind == kind)
            return feed;
    struct rng rng;
    rng_init(&rng, region->mono_ns);
    uint64_t id = region->wall_ms << ID_DRAWN_BITS | rng_below(&rng, 1 << ID_DRAWN_BITS);
    struct ledger_feed *feed =
        feed_new(region, (struct feed_name){kind, region->config.region, id});
    feed->meta.own = true;
    return feed;
}

bool ledger_take_meta(struct region *region, struct bytes key, struct bytes value)
{
    struct feed_name name;
    struct feed_meta meta;
    if (key.len == 0)
        return ledger_counts_decode(value, &region->ledger);
    if (!feed_name_take(&key, &name) || key.len > 0 || !feed_meta_decode(value, &meta))
        return false;
    struct ledger_feed *feed = feed_new(region, name);
    feed->meta = meta;
    feed->durable = meta.last;
    note_feed(region, feed);
    return true;
}

struct ledger_figures region_ledger_figures(const struct region *region, enum ledger_kind kind)
{
    struct ledger_figures figures = {0};
    if (kind == LEDGER_LOST) {
        figures.rows = figures.own = region->ledger.rows;
        figures.trimmed = region->ledger.trimmed;
    }
    for (const struct ledger_feed *feed = region->feeds; feed; feed = feed->next) {
        if (feed->name.kind != kind)
            continue;
        const uint64_t position[] = {feed->name.origin, feed->name.id, feed->durable};
        figures.rows += feed->meta.rows;
        figures.own += feed->name.origin == region->config.region ? feed->meta.rows : 0;
        figures.trimmed += feed->meta.last - feed->meta.rows;
        figures.digest += feed->durable > 0 ? XXH3_64bits(position, sizeof(position)) : 0;
    }
    return figures;
}

void ledger_deinit(struct region *region)
{
    while (region->feeds) {
        struct ledger_feed *feed = region->feeds;
        region->feeds = feed->next;
        free(feed);
    }
    ledger_repeats_forget(region);
    ledger_copy_deinit(region);
    buf_deinit(&region->ledger_begin);
    buf_deinit(&region->ledger_scratch);
}

/* ---- Batches ---- */

static void touch_feed(struct batch *batch, struct ledger_feed *feed)
{
    for (const struct feed_touch *touch = batch->feeds; touch; touch = touch->next)
        if (touch->feed == feed)
            return;
    struct feed_touch *touch = xmalloc(sizeof(*touch));
    *touch = (struct feed_touch){.next = batch->feeds, .feed = feed, .before = feed->meta};
    batch->feeds = touch;
}

struct ledger_feed *ledger_touch(struct region *region, struct batch *batch, struct feed_name name)
{
    struct ledger_feed *feed = region->feeds;
    while (feed && !feed_name_equal(feed->name, name))
        feed = feed->next;
    if (!feed)
        feed = feed_new(region, name);
    touch_feed(batch, feed);
    return feed;
}

void ledger_batch_emit(struct region *region, struct batch *batch)
{
    struct buf *value = &region->ledger_scratch;
    for (struct feed_touch *touch = batch->feeds; touch; touch = touch->next) {
        const struct ledger_feed *feed = touch->feed;
        touch->last = feed->meta.last;
        note_feed(region, feed);
        buf_reset(value);
        feed_meta_encode(&feed->meta, value);
        store_batch_replace(&batch->bytes, ledger_key_meta(&region->key_scratch, feed->name),
                            buf_view(value));
    }
}

static void end_touches(struct region *region, struct batch *batch, bool durable)
{
    while (batch->feeds) {
        struct feed_touch *touch = batch->feeds;
        batch->feeds = touch->next;
        if (durable) {
            touch->feed->durable = touch->last;
        } else {
            region->ledger_voids += !touch->before.own && touch->last > touch->before.last;
            touch->feed->meta = touch->before;
        }
        note_feed(region, touch->feed);
        free(touch);
    }
}

void ledger_end_own_feeds(struct region *region, struct batch *batch)
{
    for (struct ledger_feed *feed = region->feeds; feed; feed = feed->next) {
        if (!feed->meta.own)
            continue;
        touch_feed(batch, feed);
        feed->meta.own = false;
    }
}

void ledger_batch_durable(struct region *region, struct batch *batch)
{
    end_touches(region, batch, true);
    ledger_trim(region);
}

void ledger_batch_undo(struct region *region, struct batch *batch)
{
    region->ledger = batch->ledger_before;
    if (batch->feeds)
        ledger_repeats_forget(region);
    end_touches(region, batch, false);
}

/* ---- Adding rows ---- */

bool ledger_put(struct region *region, struct batch *batch, struct ledger_feed *feed,
                uint64_t number, struct bytes encoded)
{
    struct ledger_body body;
    struct ledger_repeat repeat;
    struct buf *key = &region->key_scratch;
    check(number > feed->meta.last);
    if (!ledger_body_decode(feed->name.kind, encoded, &body))
        return false;
    touch_feed(batch, feed);
    if (ledger_repeats_find(region, feed, number, encoded, &repeat)) {
        struct buf *value = &region->log_scratch;
        buf_reset(value);
        ledger_repeat_encode(&repeat, value);
        store_batch_put(&batch->bytes, ledger_key_row(key, feed->name, number), buf_view(value));
    } else {
        store_batch_put(&batch->bytes, ledger_key_row(key, feed->name, number), encoded);
        store_batch_put(&batch->bytes, ledger_key_order(key, feed->name, number, body.order),
                        BYTES_NONE);
    }
    feed->meta.last = number;
    feed->meta.rows++;
    return true;
}

void ledger_append(struct region *region, struct batch *batch, enum ledger_kind kind,
                   struct ledger_body body)
{
    struct ledger_feed *feed = own_feed(region, kind);
    struct buf *encoded = &region->ledger_scratch;
    buf_reset(encoded);
    ledger_body_encode(body, encoded);
    bool put = ledger_put(region, batch, feed, feed->meta.last + 1, buf_view(encoded));
    check(put);
}

void ledger_add(struct region *region, struct batch *batch, enum ledger_kind kind, uint64_t time,
                struct bytes value)
{
    check(kind != LEDGER_LOST);
    check(kind == LEDGER_OVERTAKEN || value.len <= LEDGER_VALUE_MAX);
    struct buf order cleanup(buf_deinit) = {0};
    buf_append_be64(&order, time);
    ledger_append(region, batch, kind, (struct ledger_body){buf_view(&order), value});
}

/* ---- Dropping the oldest rows ---- */

static void trimmed(struct region *region, const struct batch *batch, bool durable)
{
    (void)batch;
    region->ledger_trimming = false;
    if (durable)
        ledger_trim(region);
}

static void take_oldest(struct region *region, const struct read *read,
                        const struct region_input *in)
{
    struct ledger_feed *feed = read->owner;
    if (in->outcome != STORE_OK || in->rows->count == 0) {
        region->ledger_trimming = false;
        return;
    }
    struct batch *batch = batch_begin(region, NULL, trimmed, NULL);
    touch_feed(batch, feed);
    for (uint32_t i = 0; i < in->rows->count; i++) {
        const struct store_row *row = &in->rows->at[i];
        struct ledger_body body;
        uint64_t number = ledger_key_number(row->key);
        store_batch_delete(&batch->bytes, row->key);
        if (ledger_body_decode(feed->name.kind, row->value, &body))
            store_batch_delete(&batch->bytes, ledger_key_order(&region->key_scratch, feed->name,
                                                               number, body.order));
        feed->meta.trimmed = number;
        feed->meta.rows--;
    }
    batch_emit(region, batch);
}

/* How many rows of the feed must go. Feeds of the same Region's later disks are kept first. */
static uint64_t excess(const struct region *region, const struct ledger_feed *feed)
{
    uint64_t rows = 0;
    for (const struct ledger_feed *other = region->feeds; other; other = other->next) {
        bool later = other->meta.own || (!feed->meta.own && other->name.id >= feed->name.id);
        if (later && other->name.kind == feed->name.kind && other->name.origin == feed->name.origin)
            rows += other->meta.rows;
    }
    return rows > region->config.ledger_rows_max ? rows - region->config.ledger_rows_max : 0;
}

void ledger_trim(struct region *region)
{
    ledger_trim_old(region);
    uint64_t all = 0;
    for (const struct ledger_feed *feed = region->feeds; feed; feed = feed->next)
        all += feed->meta.rows;
    if (all <= region->config.ledger_rows_max)
        return;
    for (struct ledger_feed *feed = region->feeds; feed && !region->ledger_trimming;
         feed = feed->next) {
        uint64_t over = feed->meta.rows > 0 ? excess(region, feed) : 0, id;
        if (over == 0 || feed->meta.trimmed == feed->durable)
            continue;
        region->ledger_trimming = true;
        read_new(region, take_oldest, feed, NULL, &id);
        read_emit_range(region, id,
                        ledger_key_row(&region->key_scratch, feed->name, feed->meta.trimmed + 1),
                        ledger_key_row(&region->end_scratch, feed->name, feed->durable + 1), false,
                        over < LEDGER_TRIM_ROWS_MAX ? (uint32_t)over : LEDGER_TRIM_ROWS_MAX,
                        LEDGER_TRIM_BYTES_MAX);
    }
}
