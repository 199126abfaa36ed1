/* SPDX-License-Identifier: Apache-2.0 */
/* All that is expected is in the set door_trace.expected. Unless it is a count, a value is the
 * place of the struck call, from 1. */

#include "chaos/front_door/door_followup.h"

#include "chaos/base/text/json_get.h"
#include "chaos/history/journal/line.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum expected {
    KEY,        /* of an item that was given back */
    PAGE,       /* of a shape: its newest page that was cut */
    OLDER_PAGE, /* of such a place: the one before */
    RETRY,      /* of a place whose response was lost: itself */
    REPETITION, /* of the body of such a call, and of its shape and first item */
    STREAK,     /* of a shape and an item: the count of its lost responses in a row */
    RETRIES     /* of a shape, and of 0 for all: their count */
};

static uint64_t key_of(enum expected what, uint64_t value)
{
    return hash_on(what, bytes_make(&value, sizeof(value)));
}

static uint32_t place_of(const struct door_trace *trace, const struct trace_try *attempt)
{
    return (uint32_t)(attempt->call - trace->trace.calls) + 1;
}

/* ---- Unprocessed keys ---- */

/* Only a tail knows which attributes of an item are its key. */
static void learn_key_names(struct door_trace *trace, const struct tail *tail)
{
    if (trace->sample_keys == NULL)
        trace->sample_keys = json_object();
    for (const struct tail_table *at = tail->tables; at < tail->tables + tail->table_count; at++)
        if (at->item_count > 0)
            json_object_setn_new(trace->sample_keys, (const char *)at->name.at, at->name.len,
                                 call_name_key_json(&at->items[0]));
}

/* A table that is made anew has other items. 0: the attributes are no key. */
static uint64_t hash_item(const struct door_trace *trace, const struct body_target *target)
{
    struct arena arena cleanup(arena_deinit) = {0};
    json_t *sample =
        json_object_getn(trace->sample_keys, (const char *)target->table.at, target->table.len);
    void *first = json_object_iter(sample);
    const char *const names[2] = {json_object_iter_key(first),
                                  json_object_iter_key(json_object_iter_next(sample, first))};
    struct bytes key;
    if (sample != NULL ? !body_target_encode_key(target, names, &arena, &key)
                       : !journal_key_encode(target->attributes, &arena, &key))
        return 0;
    uint64_t table = hash_on(0, target->table);
    table += 2 * (uint64_t)set_get(trace->creations, table) + (target->action != TAIL_ACTION_NONE);
    return key_of(KEY, hash_on(table, key));
}

/* In the order of the request. Returns their number. */
static uint32_t hash_items(const struct door_trace *trace, const struct body_targets *targets,
                           uint64_t ret[TAIL_ITEMS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < targets->count; i++) {
        struct body_target target = targets->at[i];
        const json_t *keys = json_object_get(target.part, "Keys");
        for (size_t j = 0; (j == 0 || j < json_array_size(keys)) && count < TAIL_ITEMS_MAX; j++) {
            target.attributes = keys != NULL ? json_array_get(keys, j) : target.attributes;
            ret[count++] = target.attributes != NULL ? hash_item(trace, &target) : 0;
        }
    }
    return count;
}

static void expect_keys(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t items[TAIL_ITEMS_MAX];
    learn_key_names(trace, &attempt->tail);
    for (uint32_t i = 1, count = hash_items(trace, &attempt->targets, items); i < count; i++) {
        if (items[i] == 0 || set_find(trace->expected, items[i]) != NULL)
            continue;
        set_put(&trace->expected, items[i], place_of(trace, attempt));
        attempt->call->unsent++;
    }
}

static bool sends_keys_again(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t items[TAIL_ITEMS_MAX];
    uint32_t count = trace->sample_keys != NULL ? hash_items(trace, &attempt->targets, items) : 0;
    bool again = false;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t place = set_get(trace->expected, items[i]);
        if (place == 0)
            continue;
        trace->trace.calls[place - 1].unsent--;
        set_remove(trace->expected, items[i]);
        again = true;
    }
    return again;
}

/* ---- Pages ---- */

static void expect_page(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t newest = key_of(PAGE, attempt->call->named_shape);
    uint32_t place = place_of(trace, attempt);
    set_put(&trace->expected, key_of(OLDER_PAGE, place), set_get(trace->expected, newest));
    set_put(&trace->expected, newest, place);
    attempt->call->unread = true;
}

static bool reads_on(struct door_trace *trace, const struct trace_try *attempt)
{
    const json_t *root = attempt->targets.root;
    uint64_t newest = key_of(PAGE, attempt->call->named_shape);
    uint32_t place = set_get(trace->expected, newest);
    if (!json_is_object(json_object_get(root, "ExclusiveStartKey")) &&
        json_get_text(root, "NextToken") == NULL)
        return false;
    if (place > 0) {
        trace->trace.calls[place - 1].unread = false;
        set_put(&trace->expected, newest, set_get(trace->expected, key_of(OLDER_PAGE, place)));
    }
    return true;
}

unsigned door_followup_request(struct door_trace *trace, const struct trace_try *attempt)
{
    return (unsigned)sends_keys_again(trace, attempt) << REQUEST_UNPROCESSED |
           (unsigned)reads_on(trace, attempt) << REQUEST_SHORT_PAGE;
}

void door_followup_expect(struct door_trace *trace, const struct trace_try *attempt,
                          enum request_fault kind)
{
    if (kind == REQUEST_UNPROCESSED)
        expect_keys(trace, attempt);
    else if (kind == REQUEST_SHORT_PAGE)
        expect_page(trace, attempt);
}

/* ---- Lost responses ---- */

/* A program's own loop may put the time into each body, so the item counts as well. */
static void hash_repetition(const struct trace_try *attempt, uint64_t ret[2])
{
    const struct tail *tail = &attempt->tail;
    ret[0] = ret[1] = key_of(REPETITION, attempt->body_hash);
    if (tail->table_count > 0 && tail->tables[0].item_count > 0)
        ret[1] =
            key_of(REPETITION, hash_on(attempt->call->named_shape, tail->tables[0].items[0].key));
}

static void count_retry(struct door_trace *trace, const struct call *call, int change)
{
    const uint64_t counts[] = {key_of(RETRIES, 0), key_of(RETRIES, call->named_shape)};
    for (size_t i = 0; i < array_len(counts); i++) {
        uint32_t count = set_get(trace->expected, counts[i]);
        set_put(&trace->expected, counts[i], count == 0 && change < 0 ? 0 : count + change);
    }
}

static bool awaits_retry(const struct door_trace *trace, uint32_t place)
{
    return set_find(trace->expected, key_of(RETRY, place)) != NULL;
}

static void take_retry(struct door_trace *trace, uint32_t place)
{
    if (awaits_retry(trace, place))
        count_retry(trace, &trace->trace.calls[place - 1], -1);
    set_remove(trace->expected, key_of(RETRY, place));
}

/* Lists the streak of each written item, and returns their number. Each shape has its own streaks,
 * or three writes of a test's setup would shield the write under test. */
static uint32_t list_streaks(const struct trace_try *attempt, uint64_t ret[TAIL_ITEMS_MAX])
{
    const struct tail *tail = &attempt->tail;
    uint32_t count = 0;
    for (const struct tail_table *at = tail->tables; at < tail->tables + tail->table_count; at++) {
        uint64_t table = hash_on(attempt->call->named_shape, at->name);
        for (uint32_t i = 0; i < at->item_count && count < TAIL_ITEMS_MAX; i++)
            if (door_trace_is_written(tail, &at->items[i]))
                ret[count++] = key_of(STREAK, hash_on(table, at->items[i].key));
    }
    return count;
}

/* Ends the write's streaks if one of them is full. Returns whether it did. */
static bool end_streaks(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t streaks[TAIL_ITEMS_MAX];
    uint32_t count = list_streaks(attempt, streaks);
    bool is_full = false;
    for (uint32_t i = 0; i < count; i++)
        is_full |= set_get(trace->expected, streaks[i]) >= DOOR_LOST_IN_A_ROW_MAX;
    for (uint32_t i = 0; i < count && is_full; i++)
        set_remove(trace->expected, streaks[i]);
    return is_full;
}

/* While an SDK has a retry to make, an equal call is another one. It is spared all the same. */
bool door_followup_response(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t hashes[2];
    if (attempt->index > 0) {
        take_retry(trace, place_of(trace, attempt));
        return false;
    }
    bool ends_streak = end_streaks(trace, attempt);
    hash_repetition(attempt, hashes);
    for (size_t i = 0; i < array_len(hashes); i++) {
        uint32_t place = set_get(trace->expected, hashes[i]);
        if (!awaits_retry(trace, place))
            continue;
        if (!trace->trace.calls[place - 1].may_retry)
            take_retry(trace, place);
        return false;
    }
    uint32_t awaited = set_get(trace->expected, key_of(RETRIES, 0));
    bool of_new_shape = set_get(trace->expected, key_of(RETRIES, attempt->call->named_shape)) == 0;
    return !ends_streak && awaited < (of_new_shape ? 2 * DOOR_AWAITED_MAX : DOOR_AWAITED_MAX);
}

void door_followup_expect_retry(struct door_trace *trace, const struct trace_try *attempt)
{
    uint64_t hashes[2], streaks[TAIL_ITEMS_MAX];
    uint32_t place = place_of(trace, attempt);
    for (uint32_t i = 0, count = list_streaks(attempt, streaks); i < count; i++)
        set_put(&trace->expected, streaks[i], set_get(trace->expected, streaks[i]) + 1);
    hash_repetition(attempt, hashes);
    for (size_t i = 0; i < array_len(hashes); i++)
        set_put(&trace->expected, hashes[i], place);
    set_put(&trace->expected, key_of(RETRY, place), place);
    count_retry(trace, attempt->call, 1);
}
