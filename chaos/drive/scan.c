/* SPDX-License-Identifier: Apache-2.0 */
/* All that the tables hold, in each Region: one lane a Region, page after page. For our own table
 * an item is known by its key and carries its value. Of a user's program's tables each key that is
 * met gets a number, and an item is what its digest says. */

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <uthash.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "chaos/drive/drive_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { KEY_SHOWN_MAX = 200 }; /* characters of a key in a verdict */

struct scan_number {
    uint64_t digest;
    uint32_t key;
    UT_hash_handle hh;
    char name[];
};

static void lane_ask(struct lane *lane);

static bool is_exec(const struct drive *drive)
{
    return drive->workload->kind == SCENARIO_EXEC;
}

static void add_item(struct scan_result *result, const struct converge_item *item)
{
    if (result->count == result->cap) {
        result->cap = result->cap > 0 ? 2 * result->cap : 256;
        result->at = xrealloc(result->at, result->cap * sizeof(*result->at));
    }
    result->at[result->count++] = *item;
}

static uint64_t digest_of(const json_t *item)
{
    char *text = json_dumps(item, JSON_COMPACT | JSON_SORT_KEYS);
    check(text != NULL);
    uint64_t digest = XXH3_64bits(text, strlen(text));
    free(text);
    return digest;
}

/* The key as a request would give it. It is ASCII, so it can be cut anywhere. The caller frees it.
 */
static char *key_text(const struct drive_table *table, const json_t *item)
{
    json_t *key cleanup(answer_json_free) = json_object();
    for (size_t i = 0; i < array_len(table->key) && table->key[i] != NULL; i++)
        json_object_set(key, table->key[i], json_object_get(item, table->key[i]));
    char *text = json_dumps(key, JSON_COMPACT | JSON_ENSURE_ASCII);
    check(text != NULL);
    return text;
}

static const struct scan_number *number_of(const struct lane *lane, const json_t *item)
{
    struct drive *drive = lane->drive;
    struct scan_number *number;
    char *text = key_text(&drive->tables[lane->table], item);
    size_t len = strlen(text), shown = len < KEY_SHOWN_MAX ? len : KEY_SHOWN_MAX;
    uint64_t digest = XXH3_64bits(text, len);
    HASH_FIND(hh, drive->numbers, &digest, sizeof(digest), number);
    if (number == NULL) {
        size_t size = shown + sizeof("...");
        number = xmalloc(sizeof(*number) + size);
        *number = (struct scan_number){.digest = digest, .key = HASH_COUNT(drive->numbers)};
        snprintf(number->name, size, "%.*s%s", (int)shown, text, shown < len ? "..." : "");
        HASH_ADD(hh, drive->numbers, digest, sizeof(digest), number);
    }
    free(text);
    return number;
}

void scan_free(struct drive *drive)
{
    struct scan_number *number, *spare;
    HASH_ITER(hh, drive->numbers, number, spare)
    {
        HASH_DEL(drive->numbers, number);
        free(number);
    }
    for (uint8_t place = 0; place < drive->data_count; place++)
        free(drive->scan_items[place].at);
}

/* What is not of our making gets a key of its own, so that it differs from everything. */
static struct converge_item read_item(struct drive *drive, const struct lane *lane,
                                      const json_t *item)
{
    struct converge_item ret = {.digest = digest_of(item), .table = (uint16_t)lane->table};
    if (is_exec(drive)) {
        const struct scan_number *number = number_of(lane, item);
        ret.key = number->key;
        ret.name = number->name;
        return ret;
    }
    const char *pk = json_string_value(json_object_get(json_object_get(item, "pk"), "S"));
    if (pk == NULL || !request_read_key(bytes_text(pk), &ret.key)) {
        ret.key = UINT32_MAX;
        ret.element = ret.digest;
        ret.value = ANSWER_STRANGE;
    } else if (drive->style.shape == REQUEST_SET) {
        ret.element = ret.value = answer_number(json_object_get(item, "sk"));
    } else if (drive->workload->kind != SCENARIO_COUNTER &&
               drive->style.shape == REQUEST_REGISTER) {
        ret.value = answer_number(json_object_get(item, "v"));
        ret.value = ret.value > 0 ? ret.value : ANSWER_STRANGE;
    }
    return ret;
}

/* Fractions and exponents do not matter here, nor do times so far back that items stay. */
static bool expires(const struct lane *lane, const json_t *item)
{
    if (lane->expiry == NULL)
        return false;
    const char *text = json_string_value(json_object_get(json_object_get(item, lane->expiry), "N"));
    return text != NULL && strtod(text, NULL) <= (double)lane->drive->scan_until_s;
}

static void end_if_done(struct drive *drive)
{
    for (uint32_t i = 0; i < drive->lane_count; i++)
        if (!drive->lanes[i].done)
            return;
    for (uint32_t i = 0; i < drive->lane_count; i++) {
        uint8_t place = drive->lanes[i].place;
        drive->scans[i] = (struct converge_scan){drive->scan_items[place].at,
                                                 drive->scan_items[place].count, place};
    }
    drive->scan_count = drive->lane_count;
    chore_end(drive, true);
}

/* Moves on to the first table from lane->table on that the lane's Region has. */
static void seek_table(struct lane *lane)
{
    const struct drive *drive = lane->drive;
    while (lane->table < drive->table_count &&
           !(drive->tables[lane->table].regions >> lane->place & 1))
        lane->table++;
    lane->done = lane->table >= (is_exec(drive) ? drive->table_count : 1);
}

static void next_page(struct lane *lane, json_t *next)
{
    json_decref(lane->next);
    lane->next = json_incref(next);
    if (next == NULL) {
        lane->expiry_known = false;
        lane->table++;
        seek_table(lane);
    }
    if (lane->done)
        end_if_done(lane->drive);
    else
        lane_ask(lane);
}

/* A replica that never became ACTIVE shows no item. */
static bool is_absent(const struct drive *drive, const struct http_answer *answer)
{
    char scratch[64];
    return is_exec(drive) && answer->status == 400 &&
           bytes_is(answer_error_type(answer->body, scratch), "ResourceNotFoundException");
}

static void on_page(void *context, const struct http_answer *answer)
{
    struct lane *lane = context;
    struct drive *drive = lane->drive;
    lane->request = NULL;
    if (drive->freeing)
        return;
    json_t *root cleanup(answer_json_free) =
        json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    const json_t *items = json_object_get(root, "Items");
    if (is_absent(drive, answer)) {
        next_page(lane, NULL);
    } else if (answer->status != 200 || !json_is_array(items)) {
        chore_trouble(drive, lane->place, "Scan", answer); /* again at the next tick */
    } else {
        for (size_t i = 0; i < json_array_size(items); i++) {
            const json_t *shown = json_array_get(items, i);
            if (expires(lane, shown))
                continue;
            struct converge_item item = read_item(drive, lane, shown);
            add_item(&drive->scan_items[lane->place], &item);
        }
        next_page(lane, json_object_get(root, "LastEvaluatedKey"));
    }
}

/* A cluster that knows no such call deletes nothing by itself. */
static void on_expiry(void *context, const struct http_answer *answer)
{
    struct lane *lane = context;
    lane->request = NULL;
    if (lane->drive->freeing)
        return;
    if (answer->status != 200 && answer->status != 400) {
        chore_trouble(lane->drive, lane->place, "DescribeTimeToLive", answer);
        return;
    }
    json_t *root cleanup(answer_json_free) = answer_json(answer->body);
    const char *name = json_string_value(
        json_object_get(json_object_get(root, "TimeToLiveDescription"), "AttributeName"));
    free(lane->expiry);
    lane->expiry = name == NULL ? NULL : xstrdup(name);
    lane->expiry_known = true;
    lane_ask(lane);
}

static void ask_expiry(struct lane *lane)
{
    struct drive *drive = lane->drive;
    buf_reset(&drive->body);
    buf_printf(&drive->body, "{\"TableName\":\"%s\"}", drive->tables[lane->table].name);
    lane->request =
        drive_ask(drive, drive->region[lane->place].admin, lane->place, "DescribeTimeToLive",
                  buf_view(&drive->body), drive_timeout_ms(drive) + 1000, on_expiry, lane);
}

static void lane_ask(struct lane *lane)
{
    struct drive *drive = lane->drive;
    if (is_exec(drive) && !lane->expiry_known) {
        ask_expiry(lane);
        return;
    }
    char *start = lane->next != NULL ? json_dumps(lane->next, JSON_COMPACT) : NULL;
    const char *table = is_exec(drive) ? drive->tables[lane->table].name : REQUEST_TABLE;
    buf_reset(&drive->body);
    request_write_scan(bytes_text(table), start ? bytes_text(start) : BYTES_NONE, &drive->body);
    free(start);
    lane->request =
        drive_ask(drive, drive->region[lane->place].admin, lane->place, "Scan",
                  buf_view(&drive->body), drive_timeout_ms(drive) + 1000, on_page, lane);
}

static void scan_tick(struct drive *drive)
{
    for (uint32_t i = 0; i < drive->lane_count; i++)
        if (!drive->lanes[i].done && drive->lanes[i].request == NULL)
            lane_ask(&drive->lanes[i]);
    end_if_done(drive); /* there may be no Region to scan */
}

void drive_set_tables(struct drive *drive, const struct drive_table *tables, uint32_t count)
{
    check(is_exec(drive));
    check(count <= UINT16_MAX);
    drive->tables = tables;
    drive->table_count = count;
}

void drive_scan(struct drive *drive, uint64_t regions, uint64_t expiring_s, uint64_t timeout_ns,
                drive_done *done, void *context)
{
    if (drive->scan_until_s == 0)
        drive->scan_until_s = (uint64_t)time(NULL) + expiring_s;
    chore_free_lanes(drive);
    drive->scan_count = 0;
    drive->lanes = xcalloc(drive->data_count, sizeof(*drive->lanes));
    for (uint8_t place = 0; place < drive->data_count; place++) {
        drive->scan_items[place].count = 0;
        if (regions >> place & 1)
            drive->lanes[drive->lane_count++] = (struct lane){.drive = drive, .place = place};
    }
    for (uint32_t i = 0; i < drive->lane_count; i++)
        seek_table(&drive->lanes[i]);
    chore_begin(drive, timeout_ns, scan_tick, done, context);
}

const struct converge_scan *drive_scans(const struct drive *drive, uint32_t *ret_count)
{
    *ret_count = drive->scan_count;
    return drive->scans;
}

bool drive_find_key(const struct drive *drive, struct bytes table_name, struct bytes key_json,
                    uint16_t *ret_table, uint32_t *ret_key)
{
    if (is_exec(drive) || !bytes_is(table_name, REQUEST_TABLE))
        return false;
    json_t *root cleanup(answer_json_free) = answer_json(key_json);
    const char *pk = json_string_value(json_object_get(json_object_get(root, "pk"), "S"));
    if (pk == NULL || !request_read_key(bytes_text(pk), ret_key))
        return false;
    *ret_table = 0;
    return true;
}
