/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/control/access_api.h"

#include <inttypes.h>

#include "chaos/access/survey.h"
#include "chaos/base/text/text.h"
#include "chaos/live/control/region_poll.h"
#include "conflict/base/alloc.h"
#include "region/api/harness/home_board.h"
#include "region/api/json/json.h"
#include "region/monitor/key_tally.h"
#include "region/monitor/sighting.h"

enum { ANSWER_MS_MAX = 10000 };

/* ---- What the Regions say ---- */

/* {"silent": [the Regions that gave no answer]} */
static json_t *begin_answer(const struct cluster *cluster, json_t *const *response)
{
    json_t *silent = json_array();
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        if (!cluster->regions[i].witness && !json_is_array(response[i]))
            json_array_append_new(silent, json_string(cluster->regions[i].name));
    }
    return json_pack("{s:o}", "silent", silent);
}

static json_t *sum_keys(const struct cluster *cluster, json_t *const *response, const char *table)
{
    json_t *answer = begin_answer(cluster, response), *counts = json_array();
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        for (size_t j = 0; j < json_array_size(response[i]); j++) {
            json_t *entry = json_pack("{s:s}", "region", cluster->regions[i].name);
            json_object_update(entry, json_array_get(response[i], j));
            json_array_append_new(counts, entry);
        }
    }
    json_object_update_new(answer, json_pack("{s:s, s:o}", "table", table, "counts", counts));
    return answer;
}

/* Replicas say the same, so each key is listed once, with the Regions that have it. */
static json_t *sum_schemas(const struct cluster *cluster, json_t *const *response,
                           const char *table)
{
    (void)table;
    json_t *answer = begin_answer(cluster, response), *keys = json_array();
    json_t *seen cleanup(json_release) = json_object();
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        for (size_t j = 0; j < json_array_size(response[i]); j++) {
            struct buf text cleanup(buf_deinit) = {0};
            json_append(json_array_get(response[i], j), &text);
            json_t *regions = json_object_getn(seen, (const char *)text.at, text.len);
            if (regions == NULL) {
                regions = json_array();
                json_object_setn_new(seen, (const char *)text.at, text.len, regions);
                json_object_set(json_array_get(response[i], j), "regions", regions);
                json_array_append(keys, json_array_get(response[i], j));
            }
            json_array_append_new(regions, json_string(cluster->regions[i].name));
        }
    }
    json_object_set_new(answer, "keys", keys);
    return answer;
}

static void serve_keys(struct control_request *request)
{
    char table[TABLE_NAME_BYTES_MAX + 1];
    uint64_t limit = KEYS_LIMIT_DEFAULT;
    if (!control_query_table(request, table) ||
        !control_query_whole(request, "limit", 0, KEY_TALLY_MAX, &limit))
        return;
    char *path = text_new("/tidemark/keys?table=%s&limit=%" PRIu64, table, limit);
    region_poll(request, path, table, sum_keys, ANSWER_MS_MAX);
    free(path);
}

/* ---- The watch ---- */

static void serve_watch(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    struct home_board *board = cluster->outages.board;
    uint64_t now_ns = uv_hrtime(), watch = 0;
    if (bytes_is(request->method, "POST")) {
        survey_free(cluster->survey);
        cluster->survey = survey_new();
        cluster->survey_began_ns = now_ns;
        watch = atomic_fetch_add(&board->watch, 1) + 1;
    } else if (!control_query_whole(request, "watch", 1, INT64_MAX, &watch)) {
        return;
    } else if (cluster->survey == NULL || watch != atomic_load(&board->watch)) {
        control_fail(request->control, request->exchange, 409,
                     "the watch has been ended: a cluster has one watch at a time");
        return;
    } else if (now_ns >= atomic_load(&board->watch_until_ns)) {
        survey_note_gap(cluster->survey, "The watch was stopped for more than a minute.");
    }
    bool ends = bytes_is(request->method, "DELETE");
    atomic_store(&board->watch_until_ns, ends ? 0 : now_ns + (uint64_t)WATCH_LEASE_MS * 1000000);
    control_answer(
        request->control, request->exchange, 200,
        ends ? survey_report(cluster->survey, (double)(now_ns - cluster->survey_began_ns + 1) / 1e9)
             : json_pack("{s:I}", "watch", (json_int_t)watch));
    if (ends)
        cluster->survey = survey_free(cluster->survey);
}

bool access_api(struct control_request *request)
{
    if (request->path_len != 2 || strcmp(request->path[0], "v1") != 0)
        return false;
    const char *route = request->path[1];
    struct bytes method = request->method;
    bool watch = strcmp(route, "watch") == 0, keys = strcmp(route, "keys") == 0;
    if (!watch && !keys && strcmp(route, "schemas") != 0)
        return false;
    if (watch ? !bytes_is(method, "POST") && !bytes_is(method, "PUT") && !bytes_is(method, "DELETE")
              : !bytes_is(method, "GET"))
        control_fail(request->control, request->exchange, 405, "method not allowed: expected %s",
                     watch ? "POST, PUT or DELETE" : "GET");
    else if (watch)
        serve_watch(request);
    else if (keys)
        serve_keys(request);
    else
        region_poll(request, "/tidemark/schemas", NULL, sum_schemas, ANSWER_MS_MAX);
    return true;
}
