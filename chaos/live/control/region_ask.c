/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/control/region_ask.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { ANSWER_MS_MAX = 5000 };

static void on_answer(void *context, const struct http_answer *answer)
{
    struct control_request *request = context;
    const char *name = request->region->name;
    json_t *response cleanup(json_release) =
        json_loadb((const char *)answer->body.at, answer->body.len, 0, NULL);
    const char *error = json_get_text(response, "error");
    if (answer->status == 200 && response != NULL)
        control_reply(request, request->region_done(request, response));
    else if (answer->status == 0)
        control_refuse(request, 503,
                       "region %s gave no answer (%s): it may have done it or not; see `tidemark "
                       "status`, and ask again",
                       name, answer->failure);
    else
        control_refuse(request, answer->status >= 400 ? answer->status : 500,
                       "region %s refuses: %s", name,
                       error != NULL ? error : "it does not say why");
}

bool region_ask_possible(struct control_request *request)
{
    const struct region_process *region = request->region;
    const char *name = region->name;
    if (region->witness)
        control_refuse(request, 409,
                       "region %s holds a witness, which has no items, indexes or streams: name a "
                       "region that has",
                       name);
    else if (region->state == REGION_DEAD)
        control_refuse(
            request, 409,
            "region %s is dead and can't be told: `tidemark region restart %s` starts it", name,
            name);
    else if (region->state == REGION_PAUSED)
        control_refuse(
            request, 409,
            "region %s is paused and can't be told: `tidemark region resume %s` lets it run on",
            name, name);
    else if (region->state == REGION_STARTING)
        control_refuse(request, 409, "region %s is still starting: ask again once it is running",
                       name);
    else
        return true;
    return false;
}

void region_ask(struct control_request *request, struct region_ask ask)
{
    if (!region_ask_possible(request))
        return;
    request->region_done = ask.done;
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(request->region->dial)},
        {bytes_literal("content-type"), bytes_literal("application/json")},
    };
    char *text = json_dumps(ask.body, JSON_COMPACT);
    const struct client_call call = {.method = bytes_literal("PUT"),
                                     .path = bytes_text(ask.path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .body = bytes_text(text != NULL ? text : ""),
                                     .timeout_ms =
                                         ask.timeout_ms > 0 ? ask.timeout_ms : ANSWER_MS_MAX,
                                     .once = ask.once};
    client_send(request->region->admin, &call, on_answer, request);
    free(text);
}

struct poll {
    struct control_request *request;
    region_ask_sum *sum;
    uint32_t waiting;
    json_t *response[REGION_ID_MAX];
    struct poll *askers[REGION_ID_MAX]; /* the context of a request is its Region's element */
};

static void poll_settle(struct poll *poll)
{
    if (--poll->waiting > 0)
        return;
    control_reply(poll->request, poll->sum(poll->request->control->cluster, poll->response,
                                           control_table(poll->request)));
    for (uint32_t i = 0; i < REGION_ID_MAX; i++)
        json_decref(poll->response[i]);
    free(poll);
}

static void on_polled(void *context, const struct http_answer *answer)
{
    struct poll **asker = context, *poll = *asker;
    if (answer->status == 200)
        poll->response[asker - poll->askers] =
            json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    poll_settle(poll);
}

void region_ask_all(struct control_request *request, const char *path, region_ask_sum *sum,
                    uint32_t timeout_ms)
{
    struct cluster *cluster = request->control->cluster;
    struct poll *poll = xmalloc(sizeof(*poll));
    *poll = (struct poll){.request = request,

                          .sum = sum,
                          .waiting = 1};
    const struct client_call call = {
        .method = bytes_literal("GET"), .path = bytes_text(path), .timeout_ms = timeout_ms};
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        if (cluster->regions[i].witness || cluster->regions[i].state != REGION_RUNNING)
            continue;
        poll->waiting++;
        poll->askers[i] = poll;
        client_send(cluster->regions[i].admin, &call, on_polled, &poll->askers[i]);
    }
    poll_settle(poll);
}
