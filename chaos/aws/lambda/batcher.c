/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/lambda/batcher.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/array.h"
#include "region/api/json/json.h"
#include "region/api/shape/stream_names.h"

#define EVENT_BEGIN "{\"Records\":["
#define EVENT_END "]}"

void batcher_deinit(struct batcher *batcher)
{
    for (uint32_t i = 0; i < BATCHER_LANES_MAX; i++)
        batcher_remove(batcher, &batcher->lanes[i], batcher->lanes[i].count);
}

/* Another number of lanes moves keys between them, so the old lanes must run empty first. */
bool batcher_has_room(const struct batcher *batcher, const struct batcher_rules *rules)
{
    return batcher->count == 0 ||
           (batcher->lane_count == rules->lanes && batcher->count < BATCHER_RECORDS_MAX &&
            batcher->bytes < BATCHER_BYTES_MAX);
}

void batcher_add(struct batcher *batcher, const struct batcher_rules *rules, const json_t *record,
                 const struct change *change, uint64_t now_ms)
{
    const json_t *data = json_object_get(record, "dynamodb");
    struct batcher_record added = {.change = *change,
                                   .made_ms =
                                       json_get_whole(data, "ApproximateCreationDateTime") * 1000,
                                   .read_ms = now_ms,
                                   .json = json_dumps(record, JSON_COMPACT)};
    check(added.json != NULL);
    check(rules->lanes >= 1 && rules->lanes <= BATCHER_LANES_MAX);
    if (batcher->count++ == 0)
        batcher->lane_count = rules->lanes;
    added.len = strlen(added.json);
    batcher->bytes += added.len;
    struct batcher_lane *lane = &batcher->lanes[added.change.item % batcher->lane_count];
    *array_add(lane->records, lane->count, lane->cap) = added;
}

uint64_t batcher_oldest(const struct batcher *batcher)
{
    uint64_t oldest = UINT64_MAX;
    for (uint32_t i = 0; i < batcher->lane_count; i++)
        if (batcher->lanes[i].count > 0 && batcher->lanes[i].records->change.number < oldest)
            oldest = batcher->lanes[i].records->change.number;
    return oldest;
}

void batcher_remove(struct batcher *batcher, struct batcher_lane *lane, uint32_t count)
{
    check(count <= lane->count);
    for (uint32_t i = 0; i < count; i++) {
        if (lane->records[i].ends_batch)
            lane->failures = lane->pauses = 0;
        batcher->bytes -= lane->records[i].len;
        free(lane->records[i].json);
    }
    batcher->count -= count;
    lane->count -= count;
    if (lane->count > 0) {
        memmove(lane->records, lane->records + count, lane->count * sizeof(*lane->records));
        return;
    }
    free(lane->records);
    *lane = (struct batcher_lane){0};
}

/* ---- Sending ---- */

static uint32_t first_batch(const struct batcher_lane *lane, const struct batcher_rules *rules)
{
    uint32_t count = 1;
    size_t bytes = strlen(EVENT_BEGIN EVENT_END) + lane->records[0].len;
    for (; count < lane->count && count < rules->size && !lane->records[count - 1].ends_batch;
         count++) {
        bytes += 1 + lane->records[count].len;
        if (bytes > BATCHER_BYTES_MAX)
            break;
    }
    return count;
}

/* A clock that was set back ends the wait. */
static bool is_within(uint64_t now_ms, uint64_t since_ms, uint64_t span_ms)
{
    return now_ms >= since_ms && now_ms - since_ms < span_ms;
}

static bool is_old(const struct batcher_record *record, const struct batcher_rules *rules,
                   uint64_t now_ms)
{
    return record->made_ms + rules->age_ms < now_ms;
}

/* Whether both cut a failed batch alike. If not, a new try may save its good records. */
static bool cut_alike(const struct batcher_rules *a, const struct batcher_rules *b)
{
    return a->size == b->size && a->bisect == b->bisect && a->item_failures == b->item_failures;
}

struct batcher_step batcher_next(struct batcher *batcher, const struct batcher_rules *rules,
                                 struct batcher_lane *lane, uint64_t now_ms)
{
    const struct batcher_step wait = {BATCHER_WAIT, 0};
    if (lane->count == 0 || lane->sent > 0)
        return wait;
    /* After a clock was set back, an old record may follow a young one. */
    bool old = is_old(lane->records, rules, now_ms);
    uint32_t most = first_batch(lane, rules), count = 1;
    while (count < most && is_old(&lane->records[count], rules, now_ms) == old)
        count++;
    if (old)
        return (struct batcher_step){BATCHER_TOO_OLD, count};
    if (!cut_alike(rules, &lane->sent_by))
        lane->failures = lane->pauses = 0;
    if (rules->retries >= 0 && lane->failures > rules->retries)
        return (struct batcher_step){BATCHER_EXHAUSTED, count};
    if (lane->pauses > 0 &&
        is_within(now_ms, lane->paused_ms, (uint64_t)BATCHER_PAUSE_MS << (lane->pauses - 1)))
        return wait;
    bool may_grow = count == lane->count && count < rules->size &&
                    !lane->records[count - 1].ends_batch && batcher_has_room(batcher, rules);
    if (may_grow && is_within(now_ms, lane->records[0].read_ms, rules->window_ms))
        return wait;
    lane->records[count - 1].ends_batch = true;
    lane->sent = count;
    lane->sent_by = *rules;
    return (struct batcher_step){BATCHER_SEND, count};
}

void batcher_write_event(const struct batcher_lane *lane, struct buf *to)
{
    for (uint32_t i = 0; i < lane->sent; i++) {
        buf_append_text(to, i == 0 ? EVENT_BEGIN : ",");
        buf_append(to, lane->records[i].json, lane->records[i].len);
    }
    buf_append_text(to, EVENT_END);
}

/* ---- Answers ---- */

static json_t *parse(const void *text, size_t len)
{
    return json_loadb(text, len, JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
}

/* The length of the number at the front, also if it is spelled as by Python; or 0. */
static size_t measure_number(const char *text)
{
    size_t sign = *text == '-';
    return strncmp(text + sign, "Infinity", 8) == 0 ? sign + 8
           : strncmp(text, "NaN", 3) == 0           ? 3
           : isdigit((unsigned char)text[sign])     ? strspn(text, "0123456789+-.eE")
                                                    : 0;
}

json_t *batcher_read_answer(struct bytes body)
{
    if (!json_is_within_bounds(body))
        return NULL;
    json_t *json = parse(body.at, body.len);
    if (json != NULL || body.len == 0)
        return json;
    char *text = xcalloc(body.len + 1, 1);
    memcpy(text, body.at, body.len);
    bool quoted = false;
    for (size_t at = 0, len; at < body.len; at += len) {
        size_t number = quoted ? 0 : measure_number(text + at);
        len = 1;
        if (number > 0) {
            len = number;
            memset(text + at, ' ', len);
            text[at] = '0';
        } else if (quoted && text[at] == '\\') {
            len = 2;
            if (strncasecmp(text + at, "\\ud", 3) == 0 || strncmp(text + at, "\\u0000", 6) == 0)
                text[at + 2] = 'f';
        } else if (quoted && (text[at] & 0x80) != 0) {
            text[at] = '?';
        } else {
            quoted ^= text[at] == '"';
        }
    }
    json = parse(text, body.len);
    free(text);
    return json;
}

/* An error may come as broken JSON. */
static bool has_member(const json_t *json, struct bytes body, const char *quoted_name)
{
    size_t len = strlen(quoted_name);
    if (json == NULL)
        return body.len > 0 && memmem(body.at, body.len, quoted_name, len) != NULL;
    const json_t *value = json_object_getn(json, quoted_name + 1, len - 2);
    return value != NULL && !json_is_null(value);
}

/* AWS's Runtime Interface Emulator sends no header, so its errors are known by their bodies. */
enum batcher_result batcher_result_of(int status, bool flagged, struct bytes body)
{
    json_t *json cleanup(json_decrefp) = batcher_read_answer(body);
    if (flagged || status == 502 || has_member(json, body, "\"errorType\"") ||
        has_member(json, body, "\"errorMessage\"") ||
        bytes_starts_with(body, bytes_literal("Task timed out after")))
        return BATCHER_FAILED;
    return status / 100 == 2 ? BATCHER_RETURNED : BATCHER_NOT_RUN;
}

/* The records before the lowest of batchItemFailures. A malformed list fails the whole batch. */
static uint32_t count_before_failure(const struct batcher_lane *lane, struct bytes body)
{
    json_t *json cleanup(json_decrefp) = batcher_read_answer(body);
    const json_t *failures = json_object_get(json, "batchItemFailures");
    uint32_t lowest = lane->sent;
    if ((json == NULL && body.len > 0) ||
        (failures != NULL && !json_is_null(failures) && !json_is_array(failures)))
        return 0;
    json_each(failure, failures) {
        uint64_t number;
        uint32_t index = 0;
        if (!sequence_number_read(bytes_text(json_get_text_or(failure, "itemIdentifier", "")),
                                  &number))
            return 0;
        while (index < lane->sent && lane->records[index].change.number != number)
            index++;
        if (index == lane->sent)
            return 0;
        lowest = index < lowest ? index : lowest;
    }
    return lowest;
}

uint32_t batcher_answered(struct batcher_lane *lane, const struct batcher_rules *rules,
                          enum batcher_result result, struct bytes body, uint64_t now_ms)
{
    uint32_t sent = lane->sent, handled = 0;
    check(sent > 0);
    if (result == BATCHER_RETURNED)
        handled = rules->item_failures ? count_before_failure(lane, body) : sent;
    lane->sent = 0;
    if (handled == sent)
        return handled;
    if (result != BATCHER_NOT_RUN && rules->bisect && sent > 1) {
        lane->records[(handled > 0 ? handled : sent / 2) - 1].ends_batch = true;
        return handled;
    }
    lane->failures += result != BATCHER_NOT_RUN;
    lane->pauses += lane->pauses <= BATCHER_DOUBLINGS_MAX;
    lane->paused_ms = now_ms;
    return handled;
}
