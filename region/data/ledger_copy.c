/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of the ledger on their way between Regions: performs the replicator's effects on feeds. The
 * rows that a peer sends are new by their numbers, so they are written without a read. Rows are
 * sent whole: a page with repeats waits until their originals have been read. */

#include "conflict/region_id.h"
#include "region/data/ledger_rows.h"
#include "region/data/replicate.h"
#include "region/state/fetch.h"

struct feed_page {
    struct feed_page *next; /* region.feed_pages */
    struct replicator_input input;
    struct replicator_row *rows;
    struct arena arena;
    uint32_t reads; /* that have no answer yet */
};

static void page_free(struct region *region, struct feed_page *page)
{
    struct feed_page **link = &region->feed_pages;
    while (*link != page)
        link = &(*link)->next;
    *link = page->next;
    arena_deinit(&page->arena);
    free(page);
}

void ledger_copy_deinit(struct region *region)
{
    while (region->feed_pages)
        page_free(region, region->feed_pages);
}

/* Empty if the original has been dropped. */
static struct bytes make_whole(struct arena *arena, struct bytes encoded,
                               const struct store_rows *original)
{
    struct ledger_repeat repeat;
    bool decoded = ledger_repeat_decode(encoded, &repeat);
    check(decoded);
    if (original->count == 0 || original->at[0].value.len < repeat.shared_len)
        return BYTES_NONE;
    struct bytes from = original->at[0].value;
    size_t len = repeat.front.len + repeat.shared_len;
    uint8_t *whole = arena_array(arena, uint8_t, len);
    memcpy(whole, repeat.front.at, repeat.front.len);
    memcpy(whole + repeat.front.len, from.at + from.len - repeat.shared_len, repeat.shared_len);
    return bytes_make(whole, len);
}

static void take_original(struct region *region, const struct read *read,
                          const struct region_input *in)
{
    struct feed_page *page = read->owner;
    struct replicator_row *row = &page->rows[read->index];
    if (in->outcome == STORE_OK)
        row->body = make_whole(&page->arena, row->body, in->rows);
    else
        page->input.failed = true;
    if (--page->reads > 0)
        return;
    page->input.rows = page->rows;
    replicate(region, &page->input);
    page_free(region, page);
}

static void read_originals(struct region *region, const struct replicator_input *input)
{
    struct feed_page *page = xcalloc(1, sizeof(*page));
    page->next = region->feed_pages;
    region->feed_pages = page;
    page->input = *input;
    page->rows = arena_array(&page->arena, struct replicator_row, input->row_count);
    for (uint32_t i = 0; i < input->row_count; i++) {
        struct ledger_repeat repeat;
        uint64_t id;
        page->rows[i] = input->rows[i];
        page->rows[i].body = bytes_copy(&page->arena, input->rows[i].body);
        if (!ledger_repeat_decode(input->rows[i].body, &repeat))
            continue;
        read_new(region, take_original, page, NULL, &id)->index = i;
        read_emit_key(region, id, ledger_key_row(&region->key_scratch, repeat.feed, repeat.number));
        page->reads++;
    }
    check(page->reads > 0);
}

/* Takes as many rows as fill a read once they are whole. Returns whether one of them is a repeat.
 */
static bool take_page(struct region *region, const struct store_rows *from,
                      struct replicator_input *to)
{
    struct replicator_row *rows = arena_array(&region->out, struct replicator_row, from->count);
    bool repeats = false;
    uint32_t count = 0;
    for (uint64_t bytes = 0; count < from->count && bytes < FEED_READ_BYTES_MAX; count++) {
        const struct store_row *row = &from->at[count];
        struct ledger_repeat repeat;
        rows[count] =
            (struct replicator_row){.body = row->value, .seq = ledger_key_number(row->key)};
        bytes += row->value.len;
        if (ledger_repeat_decode(row->value, &repeat)) {
            bytes += repeat.shared_len;
            repeats = true;
        }
    }
    to->rows = rows;
    to->row_count = count;
    to->more = from->more || count < from->count;
    return repeats;
}

static void take_rows(struct region *region, const struct read *read, const struct region_input *in)
{
    struct replicator_input to = {.kind = REPLICATOR_FEED_ROWS,
                                  .peer = (uint16_t)read->index,
                                  .id = read->owner_id,
                                  .failed = in->outcome != STORE_OK};
    if (!to.failed && take_page(region, in->rows, &to))
        read_originals(region, &to);
    else
        replicate(region, &to);
}

void ledger_copy_read(struct region *region, const struct replicator_effect *effect)
{
    uint64_t id;
    struct read *read = read_new(region, take_rows, NULL, NULL, &id);
    read->index = effect->peer;
    read->owner_id = effect->id;
    read_emit_numbered(region, id, ledger_key_row(&region->key_scratch, effect->feed, effect->seq),
                       ledger_key_row(&region->end_scratch, effect->feed, effect->last + 1),
                       effect->seq, effect->last, effect->rows_max, effect->bytes_max);
}

static void refuse(struct region *region, uint16_t peer)
{
    replicate(region, &(struct replicator_input){.kind = REPLICATOR_FEED_FAILED, .peer = peer});
}

static void take_end(struct region *region, const struct batch *batch, bool durable)
{
    uint64_t *flying_bytes = batch->owner;
    *flying_bytes -= batch->owner_seq;
    if (!durable)
        refuse(region, region->config.peers[flying_bytes - region->ledger_copy_bytes]);
}

void ledger_copy_apply(struct region *region, const struct replicator_effect *effect)
{
    uint64_t *flying_bytes = &region->ledger_copy_bytes[peer_index(region, effect->peer)];
    if (*flying_bytes > region->config.replication.window_bytes_max + FEED_PAGE_BYTES_MAX) {
        refuse(region, effect->peer);
        return;
    }
    struct batch *batch = batch_begin(region, NULL, take_end, flying_bytes);
    struct ledger_feed *feed = ledger_touch(region, batch, effect->feed);
    for (uint32_t i = 0; i < effect->row_count; i++) {
        batch->owner_seq += effect->rows[i].body.len;
        if (!ledger_put(region, batch, feed, effect->rows[i].seq, effect->rows[i].body))
            trace_emit(&region->config.trace, TRACE_WARN, "malformed ledger row left out peer=%s",
                       region_id_name(effect->peer));
    }
    feed->meta.last = effect->last;
    *flying_bytes += batch->owner_seq;
    batch_emit(region, batch);
}
