/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes behind `tidemark keys` and `tidemark access`. The harness keeps the survey, so
 * a watch outlasts resets and the deaths of Regions. */

#include "chaos/control/control.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/control/region_ask.h"
#include "chaos/control/routes.h"
#include "chaos/tables/access/survey.h"
#include "conflict/base/alloc.h"
#include "region/api/harness/home_board.h"
#include "region/api/json/json.h"
#include "region/monitor/key_tally.h"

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
        json_each(element, response[i]) {
            json_t *entry = json_pack("{s:s}", "region", cluster->regions[i].name);
            json_object_update(entry, element);
            json_array_append_new(counts, entry);
        }
    }
    json_object_update_new(answer,
                           json_pack("{s:s, s:o}", "table", table ? table : "", "counts", counts));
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
        json_each(element, response[i]) {
            struct buf text cleanup(buf_deinit) = {0};
            json_append(element, &text);
            json_t *regions = json_object_getn(seen, (const char *)text.at, text.len);
            if (regions == NULL) {
                regions = json_array();
                json_object_setn_new(seen, (const char *)text.at, text.len, regions);
                json_object_set(element, "regions", regions);
                json_array_append(keys, element);
            }
            json_array_append_new(regions, json_string(cluster->regions[i].name));
        }
    }
    json_object_set_new(answer, "keys", keys);
    return answer;
}

void access_api_keys(struct control_request *request)
{
    uint64_t limit = KEYS_LIMIT_DEFAULT;
    if (!control_query_table(request) ||
        !control_query_whole(request, "limit", 0, KEY_TALLY_MAX, &limit))
        return;
    char *path cleanup(text_release) =
        text_new("/tidemark/keys?table=%s&limit=%" PRIu64, request->table, limit);
    region_ask_all(request, path, sum_keys, ANSWER_MS_MAX);
}

void access_api_schemas(struct control_request *request)
{
    region_ask_all(request, "/tidemark/schemas", sum_schemas, ANSWER_MS_MAX);
}

/* ---- The watch ---- */

static void renew(struct control_request *request, uint64_t watch)
{
    atomic_store(&request->control->cluster->outages.board->watch_until_ns,
                 request->began_ns + (uint64_t)WATCH_LEASE_MS * 1000000);
    control_reply(request, json_pack("{s:I}", "watch", (json_int_t)watch));
}

void access_api_begin_watch(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    survey_free(cluster->survey);
    cluster->survey = survey_new();
    cluster->survey_began_ns = request->began_ns;
    renew(request, atomic_fetch_add(&cluster->outages.board->watch, 1) + 1);
}

/* The variant ends the watch. */
void access_api_keep_watch(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    struct home_board *board = cluster->outages.board;
    uint64_t now_ns = request->began_ns, watch = 0;
    if (!control_query_whole(request, "watch", 1, INT64_MAX, &watch))
        return;
    if (cluster->survey == NULL || watch != atomic_load(&board->watch)) {
        control_refuse(request, REFUSAL_SUPERSEDED,
                       "the watch has been ended: a cluster has one watch at a time");
        return;
    }
    if (now_ns >= atomic_load(&board->watch_until_ns))
        survey_note_gap(cluster->survey, "The watch was stopped for more than a minute.");
    if (!request->route->variant) {
        renew(request, watch);
        return;
    }
    atomic_store(&board->watch_until_ns, 0);
    control_reply(request, survey_report(cluster->survey,
                                         (double)(now_ns - cluster->survey_began_ns + 1) / 1e9));
    cluster->survey = survey_free(cluster->survey);
}
