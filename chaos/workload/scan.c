/* SPDX-License-Identifier: Apache-2.0 */
/* All that the table of a built-in workload holds, in each Region: one lane a Region, page after
 * page. An item is known by its key and carries its value. */

#include <stdlib.h>

#include "chaos/base/text/json_get.h"
#include "chaos/workload/workload_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"

static void lane_ask(struct lane *lane);

static uint64_t digest_of(const json_t *item)
{
    char *text = json_dumps(item, JSON_COMPACT | JSON_SORT_KEYS);
    check(text != NULL);
    uint64_t digest = XXH3_64bits(text, strlen(text));
    free(text);
    return digest;
}

void scan_free(struct workload *workload)
{
    for (uint8_t region_index = 0; region_index < workload->data_count; region_index++)
        free(workload->scan_items[region_index].at);
}

/* What is not of our making gets a key of its own, so that it differs from everything. */
static struct converge_item read_item(struct workload *workload, const json_t *item)
{
    struct converge_item ret = {.digest = digest_of(item)};
    const char *pk = json_get_text(json_object_get(item, "pk"), "S");
    if (pk == NULL || !request_read_key(bytes_text(pk), &ret.key)) {
        ret.key = UINT32_MAX;
        ret.element = ret.digest;
        ret.value = ANSWER_STRANGE;
    } else if (workload->style.shape == REQUEST_SET) {
        ret.element = ret.value = answer_number(json_object_get(item, "sk"));
    } else if (workload->settings->kind != SCENARIO_COUNTER &&
               workload->style.shape == REQUEST_REGISTER) {
        ret.value = answer_number(json_object_get(item, "v"));
        ret.value = ret.value > 0 ? ret.value : ANSWER_STRANGE;
    }
    return ret;
}

static void end_if_done(struct workload *workload)
{
    for (uint32_t i = 0; i < workload->lane_count; i++)
        if (!workload->lanes[i].done)
            return;
    for (uint32_t i = 0; i < workload->lane_count; i++) {
        uint8_t region_index = workload->lanes[i].region;
        workload->scans[i] =
            (struct converge_scan){workload->scan_items[region_index].at,
                                   workload->scan_items[region_index].count, region_index};
    }
    workload->scan_count = workload->lane_count;
    retry_end(workload, true);
}

static void next_page(struct lane *lane, json_t *next)
{
    json_decref(lane->next);
    lane->next = json_incref(next);
    lane->done = next == NULL;
    if (lane->done)
        end_if_done(lane->workload);
    else
        lane_ask(lane);
}

static void on_page(void *context, const struct http_answer *answer)
{
    struct lane *lane = context;
    struct workload *workload = lane->workload;
    lane->request = NULL;
    if (workload->freeing)
        return;
    json_t *root cleanup(answer_json_free) =
        json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    const json_t *items = json_object_get(root, "Items");
    if (answer->status != 200 || !json_is_array(items)) {
        retry_trouble(workload, lane->region, "Scan", answer); /* again at the next tick */
    } else {
        struct scan_result *result = &workload->scan_items[lane->region];
        for (size_t i = 0; i < json_array_size(items); i++)
            *array_add(result->at, result->count, result->cap) =
                read_item(workload, json_array_get(items, i));
        next_page(lane, json_object_get(root, "LastEvaluatedKey"));
    }
}

static void lane_ask(struct lane *lane)
{
    struct workload *workload = lane->workload;
    char *start = lane->next != NULL ? json_dumps(lane->next, JSON_COMPACT) : NULL;
    buf_reset(&workload->body);
    request_write_scan(start ? bytes_text(start) : BYTES_NONE, &workload->body);
    free(start);
    lane->request = workload_ask(workload, workload->regions[lane->region].admin, lane->region,
                                 "Scan", buf_view(&workload->body),
                                 workload_timeout_ms(workload) + 1000, on_page, lane);
}

static void scan_tick(struct workload *workload)
{
    for (uint32_t i = 0; i < workload->lane_count; i++)
        if (!workload->lanes[i].done && workload->lanes[i].request == NULL)
            lane_ask(&workload->lanes[i]);
    end_if_done(workload); /* there may be no Region to scan */
}

void workload_scan(struct workload *workload, uint64_t regions, uint64_t timeout_ns,
                   workload_done *done, void *context)
{
    retry_free_lanes(workload);
    workload->scan_count = 0;
    workload->lanes = xcalloc(workload->data_count, sizeof(*workload->lanes));
    for (uint8_t region_index = 0; region_index < workload->data_count; region_index++) {
        workload->scan_items[region_index].count = 0;
        if (regions >> region_index & 1)
            workload->lanes[workload->lane_count++] =
                (struct lane){.workload = workload, .region = region_index};
    }
    retry_begin(workload, timeout_ns, scan_tick, done, context);
}

const struct converge_scan *workload_scans(const struct workload *workload, uint32_t *ret_count)
{
    *ret_count = workload->scan_count;
    return workload->scans;
}

bool workload_find_key(const struct workload *workload, struct bytes table_name,
                       struct bytes key_json, uint16_t *ret_table, uint32_t *ret_key)
{
    if (workload->settings->kind == SCENARIO_EXEC || !bytes_is(table_name, REQUEST_TABLE))
        return false;
    json_t *root cleanup(answer_json_free) = answer_json(key_json);
    const char *pk = json_get_text(json_object_get(root, "pk"), "S");
    if (pk == NULL || !request_read_key(bytes_text(pk), ret_key))
        return false;
    *ret_table = 0;
    return true;
}
