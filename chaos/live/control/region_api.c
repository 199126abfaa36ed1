/* SPDX-License-Identifier: Apache-2.0 */
/* What only a Region itself can do: let its indexes lag, split a stream, hold its transactions,
 * fail requests. The control API checks what came, asks the Region at its own port, and answers
 * once the Region has. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/live/control/control.h"
#include "chaos/live/control/region_ask.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

/* ---- Answers ---- */

static json_t *on_split(const struct region_ask *ask, const json_t *response)
{
    const char *table = status_text(ask->body, "table");
    json_t *json = cluster_api_region(ask->region);
    json_object_set_new(json, "table", json_string(table));
    json_object_set(json, "shards", json_object_get(response, "shards"));
    events_add(ask->region->cluster, "stream", ask->region, ask->command,
               "The stream of table %s in %s is split.", table, ask->region->name);
    return json;
}

static json_t *on_set(const struct region_ask *ask, const json_t *response)
{
    (void)response;
    struct region_process *region = ask->region;
    uint64_t ms = json_get_whole(ask->body, "ms");
    region->settings_ms[ask->setting] = ms;
    events_add(region->cluster, "setting", region, ask->command, "%s %s %llu ms.", region->name,
               ask->setting == SETTING_INDEX_DELAY ? "delays its global indexes by"
                                                   : "holds its transactions for",
               (unsigned long long)ms);
    json_t *json = cluster_api_region(region); /* which leaves out what is 0 */
    json_object_set_new(json, setting_info(ask->setting)->field, json_integer((json_int_t)ms));
    return json;
}

/* ---- Requests ---- */

/* The body's only member is `name`; NULL: it is not. */
static json_t *only_member(const struct control_request *request, const char *name)
{
    return json_object_size(request->body) == 1 ? json_object_get(request->body, name) : NULL;
}

static bool check_ms(struct control_request *request)
{
    const json_t *ms = only_member(request, "ms");
    json_int_t value = json_is_integer(ms) ? json_integer_value(ms) : -1;
    if (value < 0 || value > SETTING_MS_MAX) {
        control_fail(request->control, request->exchange, 400,
                     "expected {\"ms\": N} with a whole number from 0 to %lld",
                     (long long)SETTING_MS_MAX);
        return false;
    }
    return true;
}

static bool check_table(struct control_request *request)
{
    const char *table = json_string_value(only_member(request, "table"));
    if (table == NULL || !table_name_allowed(table)) {
        control_fail(request->control, request->exchange, 400,
                     "expected {\"table\": T} with " TABLE_NAME_EXPECTED);
        return false;
    }
    return true;
}

/* ---- Errors of the API ---- */

static void on_told(struct cluster_wait *wait, bool json)
{
    struct region_answer *answer = container_of(wait, struct region_answer, wait);
    if (json)
        control_answer(answer->control, answer->exchange, 200, cluster_api_region(answer->region));
    else
        control_fail(answer->control, answer->exchange, 503,
                     "region %s gave no answer, so the change may not hold yet: ask again",
                     answer->region->name);
    free(answer);
}

static bool read_fault(struct control_request *request, enum api_fault_verb verb,
                       struct api_fault *ret)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (exchange_request(request->exchange)->body.len == 0)
        request->body = json_object();
    if (api_fault_read(verb, request->body, &error, ret))
        return true;
    control_fail(request->control, request->exchange, 400, "%.*s", (int)error.len,
                 (const char *)error.at);
    return false;
}

/* The newest fault is the first line of what the command prints. */
static void note_faults(const struct control_request *request, const struct region_process *region,
                        enum api_fault_verb verb)
{
    uint32_t count = region->api.faults.count;
    if (verb == API_FAULT_HEAL && count > 0) {
        control_note(request, "api", region, "%s still has %u API fault%s.", region->name, count,
                     plural(count));
        return;
    }
    struct buf lines cleanup(buf_deinit) = {0};
    json_t *json cleanup(json_release) = cluster_api_region(region);
    render_api_faults(json, &lines);
    const char *text = buf_text(&lines);
    control_note(request, "api", region, "%.*s.", (int)strcspn(text, "\n"), text);
}

static void change_faults(struct control_request *request, struct region_process *region,
                          enum api_fault_verb verb)
{
    struct api_fault fault;
    bool at_next_start = region->state == REGION_DEAD && !region->witness;
    if (!read_fault(request, verb, &fault) ||
        (!at_next_start && !region_ask_possible(request, region)))
        return;
    if (verb == API_FAULT_HEAL) {
        api_fault_heal(&region->api.faults, &fault);
    } else if (!api_fault_add(&region->api.faults, &fault)) {
        control_fail(
            request->control, request->exchange, 409,
            "region %s has %d such faults, which is the limit: `tidemark api heal %s` ends them",
            region->name, FAULTS_STANDING_MAX, region->name);
        return;
    }
    region->api.untold = true;
    note_faults(request, region, verb);
    region_api_tell(region, cluster_api_wait(request, region, REGION_RUNNING, on_told));
}

bool region_api(struct control_request *request, struct region_process *region)
{
    const char *verb = request->path[3];
    enum api_fault_verb change;
    if (strncmp(verb, "api-", 4) == 0 && api_fault_find_verb(verb + 4, &change)) {
        change_faults(request, region, change);
        return true;
    }
    if (strcmp(verb, "stream-split") == 0) {
        const struct region_ask split = {.region = region, .done = on_split, .once = true};
        if (check_table(request) && region_ask_possible(request, region))
            region_ask_send(request, &split, "/tidemark/stream-split", request->body);
        return true;
    }
    struct region_ask ask = {.region = region, .done = on_set};
    if (strcmp(verb, "index-delay") == 0)
        ask.setting = SETTING_INDEX_DELAY;
    else if (strcmp(verb, "transaction-hold") == 0)
        ask.setting = SETTING_TRANSACTION_HOLD;
    else
        return time_api(request, region);
    if (check_ms(request) && region_ask_possible(request, region))
        region_ask_send(request, &ask, setting_info(ask.setting)->route, request->body);
    return true;
}
