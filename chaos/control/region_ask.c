/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/control/region_ask.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/region_json.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/region_call.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum { ANSWER_MS_MAX = 5000 };

static void on_answer(void *context, const struct http_answer *answer)
{
    struct control_request *request = context;
    const char *name = request->region->name;
    json_t *response cleanup(json_release) = region_json_parse(answer->body);
    const char *error = json_get_text(response, "error");
    if (answer->status >= 400)
        request->partial = json_pack("{s:i}", "status", answer->status);
    if (answer->status == 200 && response != NULL)
        control_reply(request, request->region_done(request, response));
    else if (answer->status == 0)
        control_refuse(request, REFUSAL_NO_RESPONSE,
                       "region %s gave no answer (%s): it may have done it or not; see `tidemark "
                       "status`, and ask again",
                       name, answer->failure);
    else
        control_refuse(
            request, answer->status == 404 ? REFUSAL_NO_SUCH_TABLE : REFUSAL_REGION_REFUSED,
            "region %s refuses: %s", name, error != NULL ? error : "it does not say why");
}

bool region_ask_possible(struct control_request *request)
{
    const struct region_process *region = request->region;
    const char *name = region->name;
    if (region->witness)
        return control_refuse(
            request, REFUSAL_WRONG_STATE,
            "region %s holds a witness, which has no items, indexes or streams: name a "
            "region that has",
            name);
    if (region->state == REGION_DEAD)
        return control_refuse(
            request, REFUSAL_REGION_NOT_RUNNING,
            "region %s is dead and can't be told: `tidemark region restart %s` starts it", name,
            name);
    if (region->state == REGION_PAUSED)
        return control_refuse(
            request, REFUSAL_REGION_NOT_RUNNING,
            "region %s is paused and can't be told: `tidemark region resume %s` lets it run on",
            name, name);
    if (region->state == REGION_STARTING)
        return control_refuse(request, REFUSAL_REGION_NOT_RUNNING,
                              "region %s is still starting: ask again once it is running", name);
    return true;
}

void region_ask(struct control_request *request, struct region_ask ask)
{
    if (!region_ask_possible(request))
        return;
    request->region_done = ask.done;
    char *text cleanup(text_release) = json_dumps(ask.body, JSON_COMPACT);
    const struct region_call call = {ask.path, ask.timeout_ms > 0 ? ask.timeout_ms : ANSWER_MS_MAX,
                                     .put = !ask.get, .body = bytes_text(text != NULL ? text : ""),
                                     .once = ask.once};
    region_call_send(request->region, call, on_answer, request);
}

static void on_taken(struct command_wait *wait, const struct http_answer *answer)
{
    on_answer(container_of(wait, struct control_request, command_wait), answer);
}

struct command_wait *region_ask_wait(struct control_request *request, region_ask_done *done)
{
    request->region_done = done;
    request->command_wait = (struct command_wait){.done = on_taken};
    return &request->command_wait;
}

struct poll {
    struct control_request *request;
    region_ask_sum *sum;
    void (*reply)(struct control_request *request, json_t *answer);
    json_t *response[CLUSTER_MAX];
    struct region_calls calls;
};

static void take_response(void *context, struct region_process *region,
                          const struct http_answer *answer)
{
    struct poll *poll = context;
    poll->response[region->index] = region_call_json(answer);
}

static void reply_sum(void *context)
{
    struct poll *poll = context;
    struct control_request *request = poll->request;
    poll->reply(request,
                poll->sum(request->control->cluster, poll->response, control_table(request)));
    for (uint32_t i = 0; i < CLUSTER_MAX; i++)
        json_decref(poll->response[i]);
    free(poll);
}

void region_ask_all(struct control_request *request, const char *path, region_ask_sum *sum,
                    uint32_t timeout_ms)
{
    region_ask_all_then(request, path, sum, timeout_ms, control_reply);
}

void region_ask_all_then(struct control_request *request, const char *path, region_ask_sum *sum,
                         uint32_t timeout_ms,
                         void (*reply)(struct control_request *request, json_t *answer))
{
    struct poll *poll = xmalloc(sizeof(*poll));
    *poll = (struct poll){request, sum, reply, .calls = {poll, .done = reply_sum}};
    region_call_all(&poll->calls, request->control->cluster,
                    (struct region_call){path, .timeout_ms = timeout_ms}, take_response);
}
