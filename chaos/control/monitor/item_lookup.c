/* SPDX-License-Identifier: Apache-2.0 */
/* Each running Region is asked for the item's row, and then for the pages of its strays. The ledger
 * has no index by key, so the item's strays are picked from those of its table. */

#include "chaos/control/monitor/item_lookup.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/control/homes_sum.h"
#include "chaos/control/monitor/item_reads.h"
#include "chaos/history/journal/line.h"
#include "conflict/base/alloc.h"
#include "region/api/harness/item_page.h"
#include "region/api/json/json.h"
#include "region/api/sigv4.h"
#include "region/item/item_json.h"

enum { RESPONSE_MS_MAX = 2000, STRAY_PAGES_MAX = 20 };

/* ---- The key ---- */

/* Decodes a parameter as a form encodes it. BYTES_NONE: it is absent. */
static struct bytes read_parameter(const struct control_request *request, const char *name,
                                   struct arena *arena)
{
    const struct bytes sent = control_query(request, name);
    if (sent.len == 0)
        return sent;
    uint8_t *spaced = arena_alloc(arena, sent.len);
    for (size_t i = 0; i < sent.len; i++)
        spaced[i] = sent.at[i] == '+' ? ' ' : sent.at[i];
    return sigv4_unescape(arena, bytes_make(spaced, sent.len));
}

/* Makes a key with the table's names and types from the query. NULL: the query has other parts. */
static json_t *read_key(const struct control_request *request, const struct replica_table *table,
                        struct arena *arena)
{
    static const char *const parts[] = {"partition_key", "sort_key"};
    const struct bytes text = read_parameter(request, "key", arena);
    json_t *whole cleanup(json_release) =
        json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
    json_t *key cleanup(json_release) = json_object();
    for (size_t i = 0; i < array_len(parts); i++) {
        const struct bytes part = read_parameter(request, parts[i], arena);
        if ((part.at != NULL) != (text.at == NULL && table->key[i] != NULL))
            return NULL;
        if (table->key[i] == NULL)
            break;
        const char type[] = {table->key_types[i], 0};
        json_t *value =
            text.at == NULL
                ? json_stringn((const char *)part.at, part.len)
                : json_incref(json_object_get(json_object_get(whole, table->key[i]), type));
        if (json_object_set_new(key, table->key[i], json_pack("{s:o}", type, value)) != 0)
            return NULL;
    }
    return text.at == NULL || json_equal(key, whole) ? steal(&key) : NULL;
}

static const size_t key_bytes_max[] = {ITEM_PARTITION_KEY_MAX, ITEM_SORT_KEY_MAX};

static bool has_valid_sizes(const json_t *key, const char *const names[2], struct arena *arena)
{
    struct bytes item;
    struct value value;
    bool valid = journal_key_encode(key, arena, &item);
    for (size_t i = 0; valid && i < 2 && names[i] != NULL; i++)
        valid = item_find(item, bytes_text(names[i]), &value) && value.payload.len > 0 &&
                value.payload.len <= key_bytes_max[i];
    return valid;
}

static void refuse_key(struct control_request *request, const struct replica_table *table)
{
    struct buf parts cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < 2 && table->key[i] != NULL; i++) {
        buf_append_text(&parts, i == 0 ? "the partition key " : " and the sort key ");
        text_line(bytes_text(table->key[i]), SIZE_MAX, &parts);
        if (table->key_types[i] == 'N')
            buf_append_text(&parts, " (a number)");
        else
            buf_printf(&parts, " (1 to %zu bytes %s)", key_bytes_max[i],
                       table->key_types[i] == 'B' ? "in base64" : "of text");
    }
    control_refuse(request, REFUSAL_BAD_VALUE, "table %s: expected %s%s", table->name,
                   buf_text(&parts), table->key[1] == NULL ? " and no sort key" : "");
}

struct item_lookup *item_lookup_new(struct control_request *request,
                                    const struct replica_table *table)
{
    if (table->key_types == NULL) {
        control_refuse(request, REFUSAL_NO_SUCH_TABLE, "table %s: no Region has reported its keys",
                       table->name);
        return NULL;
    }
    struct item_lookup *lookup = xcalloc(1, sizeof(*lookup));
    struct arena *arena = &lookup->arena;
    lookup->table = bytes_copy_text(arena, bytes_text(table->name));
    lookup->key = read_key(request, table, arena);
    lookup->strays = json_object();
    if (has_valid_sizes(lookup->key, table->key, arena) &&
        journal_key_text(lookup->key, &lookup->key_text) &&
        item_reads_find_place(buf_text(&lookup->key_text), table->key, arena, &lookup->place))
        return lookup;
    refuse_key(request, table);
    item_lookup_free(lookup);
    return NULL;
}

/* ---- The Regions ---- */

static void keep_strays(struct item_lookup *lookup, const json_t *page)
{
    json_t *key cleanup(json_release) =
        json_loads(buf_text(&lookup->key_text), JSON_ALLOW_NUL, NULL);
    json_each(row, json_object_get(page, "strays")) {
        json_object_del(row, "since_ms");
        if (json_equal(json_object_get(row, "key"), key))
            json_object_set(lookup->strays, json_get_text(row, "id"), row);
    }
}

static region_call_take take_strays;

static void ask_strays(struct item_lookup *lookup, struct region_process *region, const char *after)
{
    char *path cleanup(text_release) =
        text_new("/tidemark/strays?table=%s&after=%s", lookup->table, after);
    if (region->state == REGION_RUNNING &&
        lookup->copies[region->index].stray_pages++ < STRAY_PAGES_MAX)
        region_call(&lookup->calls, region,
                    (struct region_call){path, .timeout_ms = RESPONSE_MS_MAX}, take_strays);
}

static void take_strays(void *context, struct region_process *region,
                        const struct http_answer *answer)
{
    struct item_lookup *lookup = context;
    json_t *page cleanup(json_release) = region_call_json(answer);
    keep_strays(lookup, page);
    if (json_get_text(page, "next") != NULL)
        ask_strays(lookup, region, json_get_text(page, "next"));
    else
        lookup->copies[region->index].strays_read = page != NULL;
}

static void take_row(void *context, struct region_process *region, const struct http_answer *answer)
{
    struct item_lookup *lookup = context;
    struct item_copy *copy = &lookup->copies[region->index];
    struct bytes body = answer->body;
    struct item_look_row row = {0};
    copy->answered = answer->status == 200 && item_look_take(&body, &row);
    copy->version = row.version;
    if (row.item.len > 0 && !row.deleted) {
        struct buf text cleanup(buf_deinit) = {0};
        item_write_json(&text, row.item);
        copy->item = json_loads(buf_text(&text), JSON_ALLOW_NUL, NULL);
        copy->answered = copy->item != NULL; /* jansson refuses an attribute's name with a NUL */
    }
    if (lookup->has_homes)
        ask_strays(lookup, region, "");
}

static void finish(void *context)
{
    struct item_lookup *lookup = context;
    lookup->done(lookup->context);
}

void item_lookup_begin(struct item_lookup *lookup, struct cluster *cluster,
                       void (*done)(void *context), void *context)
{
    json_t *wiped cleanup(json_release) = json_pack("{s:[]}", "strays");
    homes_sum_add_wiped(cluster, wiped, lookup->table, BYTES_NONE, 0);
    keep_strays(lookup, wiped);
    lookup->has_homes = json_object_get(cluster->homes.tables, lookup->table) != NULL;
    lookup->done = done;
    lookup->context = context;
    lookup->calls = (struct region_calls){lookup, .done = finish};

    char *path cleanup(text_release) = text_new("/tidemark/look?table=%s", lookup->table);
    struct buf body cleanup(buf_deinit) = {0};
    buf_append_u8(&body, true);
    buf_append_prefixed(&body, lookup->place);
    const struct region_call call = {path, RESPONSE_MS_MAX, .put = true, .body = buf_view(&body)};
    region_call_all(&lookup->calls, cluster, call, take_row);
}

void item_lookup_cancel(struct item_lookup *lookup)
{
    if (lookup != NULL)
        region_call_cancel(&lookup->calls);
}

void item_lookup_free(struct item_lookup *lookup)
{
    if (lookup == NULL)
        return;
    for (size_t i = 0; i < array_len(lookup->copies); i++)
        json_decref(lookup->copies[i].item);
    json_decref(lookup->key);
    json_decref(lookup->strays);
    buf_deinit(&lookup->key_text);
    arena_deinit(&lookup->arena);
    free(lookup);
}
