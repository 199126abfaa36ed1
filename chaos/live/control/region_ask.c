/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/control/region_ask.h"

#include "chaos/base/text/json_get.h"
#include "chaos/live/control/request_command.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { ANSWER_MS_MAX = 5000 };

static void on_answer(void *context, const struct http_answer *answer)
{
    struct region_ask *ask = context;
    const char *name = ask->region->name;
    json_t *response cleanup(json_release) =
        json_loadb((const char *)answer->body.at, answer->body.len, 0, NULL);
    const char *error = json_get_text(response, "error");
    if (answer->status == 200 && response != NULL)
        control_answer(ask->control, ask->exchange, 200, ask->done(ask, response));
    else if (answer->status == 0)
        control_fail(ask->control, ask->exchange, 503,
                     "region %s gave no answer (%s): it may have done it or not; see `tidemark "
                     "status`, and ask again",
                     name, answer->failure);
    else
        control_fail(ask->control, ask->exchange, answer->status >= 400 ? answer->status : 500,
                     "region %s refuses: %s", name, error != NULL ? error : "it does not say why");
    json_decref(ask->body);
    free(ask->command);
    free(ask);
}

bool region_ask_possible(struct control_request *request, const struct region_process *region)
{
    const char *name = region->name;
    if (region->witness)
        control_fail(request->control, request->exchange, 409,
                     "region %s holds a witness, which has no items, indexes or streams: name a "
                     "region that has",
                     name);
    else if (region->state == REGION_DEAD)
        control_fail(request->control, request->exchange, 409,
                     "region %s is dead and can't be told: `tidemark region restart %s` starts it",
                     name, name);
    else if (region->state == REGION_PAUSED)
        control_fail(
            request->control, request->exchange, 409,
            "region %s is paused and can't be told: `tidemark region resume %s` lets it run on",
            name, name);
    else if (region->state == REGION_STARTING)
        control_fail(request->control, request->exchange, 409,
                     "region %s is still starting: ask again once it is running", name);
    else
        return true;
    return false;
}

void region_ask_send(const struct control_request *request, const struct region_ask *from,
                     const char *route, const json_t *body)
{
    struct region_ask *ask = xcalloc(1, sizeof(*ask));
    *ask = *from;
    ask->control = request->control;
    ask->exchange = request->exchange;
    ask->body = json_incref(request->body);
    ask->command = request_command_write(request);
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(ask->region->dial)},
        {bytes_literal("content-type"), bytes_literal("application/json")},
    };
    char *text = json_dumps(body, JSON_COMPACT);
    const struct client_call call = {.method = bytes_literal("PUT"),
                                     .path = bytes_text(route),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .body = bytes_text(text != NULL ? text : ""),
                                     .timeout_ms =
                                         ask->timeout_ms > 0 ? ask->timeout_ms : ANSWER_MS_MAX,
                                     .once = ask->once};
    client_send(ask->region->admin, &call, on_answer, ask);
    free(text);
}
