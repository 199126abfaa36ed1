/* SPDX-License-Identifier: Apache-2.0 */
/* What only a Region itself can do: let its indexes lag, split a stream, hold its transactions,
 * fail requests. The control API checks what came, asks the Region at its own port, and answers
 * once the Region has. */

#include "chaos/base/text/table_name.h"
#include "chaos/live/control/control.h"
#include "chaos/live/control/site_ask.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- Answers ---- */

static json_t *on_split(const struct site_ask *ask, const json_t *said)
{
    const char *table = status_text(ask->body, "table");
    json_t *told = cluster_api_site(ask->site);
    json_object_set_new(told, "table", json_string(table));
    json_object_set(told, "shards", json_object_get(said, "shards"));
    events_add(ask->site->cluster, "stream", ask->site, ask->command,
               "The stream of table %s in %s is split.", table, ask->site->name);
    return told;
}

static json_t *on_set(const struct site_ask *ask, const json_t *said)
{
    (void)said;
    struct site *site = ask->site;
    uint64_t ms = status_whole(ask->body, "ms");
    site->settings_ms[ask->setting] = ms;
    events_add(site->cluster, "setting", site, ask->command, "%s %s %llu ms.", site->name,
               ask->setting == SETTING_INDEX_DELAY ? "delays its global indexes by"
                                                   : "holds its transactions for",
               (unsigned long long)ms);
    json_t *told = cluster_api_site(site); /* which leaves out what is 0 */
    json_object_set_new(told, setting_info(ask->setting)->field, json_integer((json_int_t)ms));
    return told;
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

static void on_told(struct cluster_wait *wait, bool told)
{
    struct region_answer *answer = container_of(wait, struct region_answer, wait);
    if (told)
        control_answer(answer->control, answer->exchange, 200, cluster_api_site(answer->site));
    else
        control_fail(answer->control, answer->exchange, 503,
                     "region %s gave no answer, so the change may not hold yet: ask again",
                     answer->site->name);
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
static void note_faults(const struct control_request *request, const struct site *site,
                        enum api_fault_verb verb)
{
    uint32_t count = site->api.faults.count;
    if (verb == API_FAULT_HEAL && count > 0) {
        control_note(request, "api", site, "%s still has %u API fault%s.", site->name, count,
                     plural(count));
        return;
    }
    struct buf lines cleanup(buf_deinit) = {0};
    json_t *told = cluster_api_site(site);
    render_api_faults(told, &lines);
    buf_append_u8(&lines, 0);
    const char *text = (const char *)lines.at;
    control_note(request, "api", site, "%.*s.", (int)strcspn(text, "\n"), text);
    json_decref(told);
}

static void change_faults(struct control_request *request, struct site *site,
                          enum api_fault_verb verb)
{
    struct api_fault fault;
    bool at_next_start = site->state == SITE_DEAD && !site->witness;
    if (!read_fault(request, verb, &fault) || (!at_next_start && !site_ask_possible(request, site)))
        return;
    if (verb == API_FAULT_HEAL) {
        api_fault_heal(&site->api.faults, &fault);
    } else if (!api_fault_add(&site->api.faults, &fault)) {
        control_fail(
            request->control, request->exchange, 409,
            "region %s has %d such faults, which is the limit: `tidemark api heal %s` ends them",
            site->name, FAULTS_STANDING_MAX, site->name);
        return;
    }
    site->api.untold = true;
    note_faults(request, site, verb);
    site_api_tell(site, cluster_api_wait(request, site, SITE_RUNNING, on_told));
}

bool site_api(struct control_request *request, struct site *site)
{
    const char *verb = request->path[3];
    enum api_fault_verb change;
    if (strncmp(verb, "api-", 4) == 0 && api_fault_find_verb(verb + 4, &change)) {
        change_faults(request, site, change);
        return true;
    }
    if (strcmp(verb, "stream-split") == 0) {
        const struct site_ask split = {.site = site, .done = on_split, .once = true};
        if (check_table(request) && site_ask_possible(request, site))
            site_ask_send(request, &split, "/tidemark/stream-split", request->body);
        return true;
    }
    struct site_ask ask = {.site = site, .done = on_set};
    if (strcmp(verb, "index-delay") == 0)
        ask.setting = SETTING_INDEX_DELAY;
    else if (strcmp(verb, "transaction-hold") == 0)
        ask.setting = SETTING_TRANSACTION_HOLD;
    else
        return site_time_api(request, site);
    if (check_ms(request) && site_ask_possible(request, site))
        site_ask_send(request, &ask, setting_info(ask.setting)->route, request->body);
    return true;
}
