/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/live/status/inventory.h"

#include <jansson.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hex.h"
#include "region/api/harness/item_page.h"
#include "region/api/json/json.h"
#include "region/item/item_json.h"

enum { PAGE_ROWS = 10000, KEY_SHOWN_MAX = 200 /* characters of a key in a verdict */ };
enum { FIRST, SECOND, PASSES };

struct source { /* one Region's rows of the present table */
    struct buf page;
    struct bytes rest;        /* of the page */
    struct item_page_row row; /* the next one; when the page is used up, its last */
    bool has_row, more, serving;
};

struct entry { /* one key in all Regions */
    struct bytes place, key;
    uint64_t holders[PASSES]; /* bits: where the item is there to be compared */
    uint64_t digests[PASSES][SCENARIO_REGIONS_MAX];
};

struct findings { /* of one pass */
    struct converge_counts omitted;
    uint32_t wrong_count;
    struct wrong_items {
        struct converge_item *at;
        uint32_t count, cap;
    } wrong[PASSES][SCENARIO_REGIONS_MAX];
};

struct item_list { /* the remains of one table */
    struct arena keys;
    struct buf items;    /* struct remains_item */
    const char *failure; /* why the list is not whole; NULL: it is */
};

struct inventory {
    struct outcome *outcome;
    struct inventory_config left; /* what the listed tables leave of the limits */
    struct inventory_moment now;
    uint32_t pass, table;
    uint8_t region_count;
    uint64_t scanned[PASSES];
    struct source sources[SCENARIO_REGIONS_MAX];
    struct findings findings;
    struct item_list list;
    /* The first pass's entries: place | key | holders | their digests. An empty place ends a table.
     */
    struct buf kept;
    struct bytes kept_rest;
    struct buf text;
};

static struct outcome_table *table_of(const struct inventory *inventory)
{
    check(inventory->table < inventory->outcome->table_count);
    return &inventory->outcome->tables[inventory->table];
}

static struct bytes key_text(struct inventory *inventory, struct bytes key)
{
    buf_reset(&inventory->text);
    item_write_json(&inventory->text, key);
    return buf_view(&inventory->text);
}

/* ---- Listing ---- */

static void list_release(void *object)
{
    struct item_list *list = object;
    arena_deinit(&list->keys);
    buf_deinit(&list->items);
}

static uint32_t list_count(const struct item_list *list)
{
    return (uint32_t)(list->items.len / sizeof(struct remains_item));
}

/* `rows` are those of one key. Each of their versions is listed once. */
static void list_rows(struct inventory *inventory, const struct item_page_row *rows, uint32_t count)
{
    struct item_list *list = &inventory->list;
    for (uint32_t i = 0; i < count; i++) {
        bool listed = false;
        for (uint32_t j = 0; j < i; j++)
            listed |= version_compare(rows[j].version, rows[i].version) == 0;
        if (listed)
            continue;
        const char *key = bytes_copy_text(&list->keys, key_text(inventory, rows[i].key));
        const struct remains_item item = {key, rows[i].version, rows[i].deleted};
        buf_append(&list->items, &item, sizeof(item));
    }
    if (list_count(list) > inventory->left.items_max ||
        list->keys.used > inventory->left.key_bytes_max)
        list->failure = "the tables have more keys than a run keeps";
}

static void list_end(struct inventory *inventory)
{
    struct outcome *outcome = inventory->outcome;
    struct outcome_table *table = table_of(inventory);
    struct item_list *list = &inventory->list;
    if (list->failure != NULL) {
        outcome_event(outcome, inventory->now.now_ns, SCENARIO_REGION_NONE, "note",
                      "the items of table %s were not listed: %s",
                      outcome_table_text(outcome, table), list->failure);
        list_release(list);
    } else {
        table->remains.listed = true;
        table->remains.items = (struct remains_item *)(void *)list->items.at;
        table->remains.item_count = list_count(list);
        inventory->left.items_max -= list_count(list);
        inventory->left.key_bytes_max -= list->keys.used;
        arena_hold(&outcome->arena, list_release, arena_copy(&outcome->arena, list, sizeof(*list)));
    }
    *list = (struct item_list){0};
}

/* ---- Comparing ---- */

/* For people: the partition key comes first. The text is ASCII, so it can be cut anywhere. */
static const char *name_of(struct inventory *inventory, struct bytes key)
{
    struct bytes text = key_text(inventory, key);
    const char *first = table_of(inventory)->remains.key_names[0];
    json_t *sorted cleanup(json_release) =
        json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
    json_t *shown cleanup(json_release) = json_object();
    json_object_set(shown, first, json_object_get(sorted, first));
    json_object_update(shown, sorted);
    char *ascii = json_dumps(shown, JSON_COMPACT | JSON_ENSURE_ASCII);
    check(ascii != NULL);
    const char *name = outcome_text(inventory->outcome, "%.*s%s", KEY_SHOWN_MAX, ascii,
                                    strlen(ascii) > KEY_SHOWN_MAX ? "..." : "");
    free(ascii);
    return name;
}

static void note_wrong(struct inventory *inventory, const struct entry *entry)
{
    struct converge_item item = {.key = inventory->findings.wrong_count++,
                                 .table = (uint16_t)inventory->table,
                                 .name = name_of(inventory, entry->key)};
    for (uint32_t pass = FIRST; pass < PASSES; pass++)
        for (uint8_t i = 0; i < inventory->region_count; i++) {
            struct wrong_items *to = &inventory->findings.wrong[pass][i];
            if (!(entry->holders[pass] >> i & 1))
                continue;
            item.digest = entry->digests[pass][i];
            to->at =
                arena_grow(&inventory->outcome->arena, to->at, to->count, &to->cap, sizeof(item));
            to->at[to->count++] = item;
        }
}

static void compare(struct inventory *inventory, const struct entry *entry)
{
    struct converge_sight sights[PASSES] = {{.scanned = inventory->scanned[FIRST]},
                                            {.scanned = inventory->scanned[SECOND]}};
    for (uint32_t pass = FIRST; pass < PASSES; pass++)
        for (uint8_t i = 0; i < inventory->region_count; i++)
            if (entry->holders[pass] >> i & 1)
                converge_see(&sights[pass], i, entry->digests[pass][i]);
    struct converge_counts counts = converge_count(sights, table_of(inventory)->regions);
    if (converge_any_wrong(counts) && inventory->findings.wrong_count < INVENTORY_WRONG_MAX)
        note_wrong(inventory, entry);
    else
        converge_add(&inventory->findings.omitted, counts);
}

static struct converge_scan *scans_of(struct inventory *inventory, uint32_t pass,
                                      uint32_t *ret_count)
{
    struct converge_scan *scans =
        arena_array(&inventory->outcome->arena, struct converge_scan, SCENARIO_REGIONS_MAX);
    const struct wrong_items *wrong = inventory->findings.wrong[pass];
    *ret_count = 0;
    for (uint8_t i = 0; i < inventory->region_count; i++)
        if (inventory->scanned[pass] >> i & 1)
            scans[(*ret_count)++] = (struct converge_scan){wrong[i].at, wrong[i].count, i};
    return scans;
}

/* ---- Between the passes ---- */

static void keep(struct inventory *inventory, const struct entry *entry)
{
    buf_append_prefixed(&inventory->kept, entry->place);
    buf_append_prefixed(&inventory->kept, entry->key);
    buf_append_varint(&inventory->kept, entry->holders[FIRST]);
    for (uint8_t i = 0; i < inventory->region_count; i++)
        if (entry->holders[FIRST] >> i & 1)
            buf_append_be64(&inventory->kept, entry->digests[FIRST][i]);
}

/* Takes the next kept entry of the table, unless it comes after entry->place. */
static void recall(struct inventory *inventory, struct entry *entry)
{
    struct bytes rest = inventory->kept_rest, place;
    check(bytes_take_prefixed(&rest, &place));
    if (entry->place.len > 0 && (place.len == 0 || bytes_compare(place, entry->place) > 0))
        return;
    entry->place = place;
    if (place.len > 0) {
        check(bytes_take_prefixed(&rest, &entry->key));
        check(bytes_take_varint(&rest, &entry->holders[FIRST]));
    }
    for (uint8_t i = 0; i < inventory->region_count; i++)
        if (entry->holders[FIRST] >> i & 1)
            check(bytes_take_be64(&rest, &entry->digests[FIRST][i]));
    inventory->kept_rest = rest;
}

/* ---- Merging ---- */

/* Empty: no Region has another row. */
static struct bytes least_place(const struct inventory *inventory)
{
    struct bytes least = BYTES_NONE;
    for (uint8_t i = 0; i < inventory->region_count; i++) {
        const struct source *source = &inventory->sources[i];
        if (source->has_row && (least.len == 0 || bytes_compare(source->row.place, least) < 0))
            least = source->row.place;
    }
    return least;
}

/* False: the table has no more keys. */
static bool merge_key(struct inventory *inventory)
{
    struct entry entry = {.place = least_place(inventory)};
    struct item_page_row rows[SCENARIO_REGIONS_MAX];
    uint32_t count = 0, pass = inventory->pass;
    if (pass == SECOND)
        recall(inventory, &entry);
    if (entry.place.len == 0)
        return false;
    for (uint8_t i = 0; i < inventory->region_count; i++) {
        struct source *source = &inventory->sources[i];
        const struct item_page_row *row = &source->row;
        if (!source->has_row || !bytes_equal(row->place, entry.place))
            continue;
        if (source->serving && !row->deleted && row->expiry_s > inventory->now.expiring_s)
            entry.holders[pass] |= UINT64_C(1) << i;
        entry.digests[pass][i] = row->digest;
        entry.key = row->key;
        rows[count++] = *row;
        source->has_row = item_page_take(&source->rest, &source->row);
    }
    compare(inventory, &entry);
    if (pass == FIRST && inventory->list.failure == NULL)
        list_rows(inventory, rows, count);
    if (pass == FIRST && inventory->left.twice && entry.holders[FIRST] != 0)
        keep(inventory, &entry);
    return true;
}

static uint64_t holders_of(const struct outcome_table *table)
{
    return table->fate == OUTCOME_TABLE_KEPT ? table->regions & ~table->missing : 0;
}

/* Begins the present table, or ends the pass after the last one. */
static void open_table(struct inventory *inventory)
{
    struct outcome *outcome = inventory->outcome;
    if (inventory->table == outcome->table_count) {
        outcome->scans = scans_of(inventory, FIRST, &outcome->scan_count);
        outcome->rescans = scans_of(inventory, SECOND, &outcome->rescan_count);
        outcome->omitted = inventory->findings.omitted;
        inventory->pass++;
        return;
    }
    uint64_t asked = holders_of(table_of(inventory)) & inventory->scanned[inventory->pass];
    for (uint8_t i = 0; i < inventory->region_count; i++) {
        struct source *source = &inventory->sources[i];
        *source = (struct source){.page = source->page, .more = asked >> i & 1};
    }
}

static void merge(struct inventory *inventory, struct inventory_moment now)
{
    inventory->now = now;
    while (inventory->table < inventory->outcome->table_count && inventory_wanted(inventory) == 0) {
        if (merge_key(inventory))
            continue;
        if (inventory->pass == FIRST)
            buf_append_prefixed(&inventory->kept, BYTES_NONE);
        if (inventory->pass == FIRST && holders_of(table_of(inventory)) != 0)
            list_end(inventory);
        inventory->table++;
        open_table(inventory);
    }
}

/* ---- Pages ---- */

uint64_t inventory_wanted(const struct inventory *inventory)
{
    uint64_t wanted = 0;
    for (uint8_t i = 0; i < inventory->region_count; i++)
        wanted |= (uint64_t)(inventory->sources[i].more && !inventory->sources[i].has_row) << i;
    return wanted;
}

void inventory_path(const struct inventory *inventory, uint8_t region, struct buf *to)
{
    buf_printf(to, "/tidemark/items?format=packed&limit=%d&table=%s&after=", PAGE_ROWS,
               table_of(inventory)->id);
    hex_encode(inventory->sources[region].row.place, to);
}

bool inventory_take(struct inventory *inventory, uint8_t region, struct bytes page,
                    struct inventory_moment now)
{
    struct source *source = &inventory->sources[region];
    check(inventory_wanted(inventory) >> region & 1);
    if (!item_page_check(page, source->row.place))
        return false;
    source->more = page.at[0] & ITEM_PAGE_MORE;
    source->serving = page.at[0] & ITEM_PAGE_SERVING;
    buf_reset(&source->page);
    buf_append(&source->page, page.at + 1, page.len - 1);
    source->rest = buf_view(&source->page);
    source->has_row = item_page_take(&source->rest, &source->row);
    merge(inventory, now);
    return true;
}

void inventory_take_absence(struct inventory *inventory, uint8_t region,
                            struct inventory_moment now)
{
    check(inventory_wanted(inventory) >> region & 1);
    inventory->sources[region].more = false;
    inventory->list.failure = "one of its replicas was deleted meanwhile";
    merge(inventory, now);
}

void inventory_begin(struct inventory *inventory, uint64_t regions, struct inventory_moment now)
{
    check(inventory->pass == FIRST || (inventory->pass == SECOND && inventory->left.twice));
    inventory->scanned[inventory->pass] = regions;
    inventory->findings = (struct findings){0};
    inventory->kept_rest = buf_view(&inventory->kept);
    inventory->table = 0;
    open_table(inventory);
    merge(inventory, now);
}

struct inventory *inventory_new(struct outcome *outcome, struct inventory_config config)
{
    struct inventory *inventory = xcalloc(1, sizeof(*inventory));
    inventory->outcome = outcome;
    inventory->left = config;
    inventory->region_count = outcome->scenario->cluster.data_count;
    return inventory;
}

void inventory_free(struct inventory *inventory)
{
    if (inventory == NULL)
        return;
    for (uint8_t i = 0; i < inventory->region_count; i++)
        buf_deinit(&inventory->sources[i].page);
    list_release(&inventory->list);
    buf_deinit(&inventory->kept);
    buf_deinit(&inventory->text);
    free(inventory);
}
