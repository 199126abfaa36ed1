/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/caller.h"

#include <stdio.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "net/client.h"
#include "region/api/client_proof.h"
#include "region/api/harness/door_word.h"
#include "region/api/service.h"
#include "region/api/shape/large_json.h"

enum { PAUSE_MS_MAX = 100, HEADER_BYTES_MAX = 128, FAILURE_BYTES_MAX = 1024 };
enum { ANSWER_BYTES_MAX = 64 << 20 };

struct caller {
    struct loop *loop;
    struct client *door, *control;
    char cluster_key[CLUSTER_KEY_LEN + 1];
    struct list calls;
};

struct call {
    struct list link;
    struct caller *caller;
    struct caller_request request; /* owns its name; its body is in `body` */
    struct buf body;
    uv_timer_t timer;
    struct client_request *sent; /* NULL: it waits for the timer */
    uint64_t deadline_ms;
    caller_done *done;
    void *context;
};

uint64_t caller_back_off(uint64_t delay_ms)
{
    uint64_t next_ms = delay_ms + delay_ms / 2 + 1;
    return next_ms < PAUSE_MS_MAX ? next_ms : PAUSE_MS_MAX;
}

static void on_timer_closed(uv_handle_t *timer)
{
    struct call *call = timer->data;
    free((char *)(uintptr_t)call->request.name);
    buf_deinit(&call->body);
    free(call);
}

static void call_end(struct call *call)
{
    list_remove(&call->link);
    uv_close((uv_handle_t *)&call->timer, on_timer_closed);
}

static bool may_pass(const struct http_answer *answer, const char *type)
{
    return answer->status >= 500 || (answer->status == 0 && answer->sent) ||
           strcmp(type, "ThrottlingException") == 0 || strcmp(type, "RequestLimitExceeded") == 0 ||
           strcmp(type, "ProvisionedThroughputExceededException") == 0 ||
           strcmp(type, "ReplicatedWriteConflictException") == 0;
}

static const char *reason_of(const struct http_answer *answer, const json_t *json)
{
    static const char *const members[] = {"message", "Message", "error", "__type"};
    for (size_t i = 0; i < array_len(members); i++)
        if (json_is_string(json_object_get(json, members[i])))
            return json_get_text(json, members[i]);
    return answer->failure != NULL ? answer->failure : "the answer is not one of Tidemark's";
}

static void send_now(uv_timer_t *timer);

static void on_answer(void *context, const struct http_answer *answer)
{
    struct call *call = context;
    struct caller_request *request = &call->request;
    char failure[FAILURE_BYTES_MAX];
    json_t *json cleanup(json_release) = large_json_read_answer(answer->body);
    const char *type = json_get_text(json, "__type");
    type = type != NULL && strchr(type, '#') != NULL ? strchr(type, '#') + 1 : "";
    struct caller_reply reply = {
        .type = type, .may_pass = may_pass(answer, type), .json = json, .text = answer->body};
    call->sent = NULL;
    if (reply.may_pass && !request->once && uv_now(call->timer.loop) < call->deadline_ms) {
        request->delay_ms = caller_back_off(request->delay_ms);
        uv_timer_start(&call->timer, send_now, request->delay_ms, 0);
        return;
    }
    if (answer->status != 200 || (json == NULL && answer->body.len > 0)) {
        snprintf(failure, sizeof(failure), "%s in %s: %s", request->name,
                 request->region != REGION_ID_NONE ? region_id_name(request->region)
                                                   : "the control API",
                 reason_of(answer, json));
        reply.failure = failure;
    } else {
        reply.type = "";
    }
    call_end(call);
    call->done(call->context, &reply);
}

static void send_now(uv_timer_t *timer)
{
    struct call *call = timer->data;
    const struct caller_request *request = &call->request;
    if (request->region == REGION_ID_NONE) {
        const struct client_call get = {.method = bytes_literal("GET"),
                                        .path = bytes_text(request->name),
                                        .timeout_ms = CALLER_PATIENCE_MS};
        call->sent = client_send(call->caller->control, &get, on_answer, call);
        return;
    }
    const struct api_service *service = api_service_of(op_find(bytes_text(request->name)));
    char target[HEADER_BYTES_MAX], host[HEADER_BYTES_MAX];
    snprintf(target, sizeof(target), "%s%s",
             bytes_starts_with(bytes_text(request->name), bytes_literal(CALLER_LOADER))
                 ? ""
                 : service->target_prefix,
             request->name);
    snprintf(host, sizeof(host), "%s.localhost", region_id_name(request->region));
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(host)}, /* chooses the Region */
        {bytes_literal("content-type"), bytes_text(service->content_type)},
        {bytes_literal("x-amz-target"), bytes_text(target)},
        {bytes_literal(LOAD_HEADER), bytes_literal("1")},
        {bytes_literal(CLUSTER_KEY_HEADER), bytes_text(call->caller->cluster_key)},
    };
    const struct client_call post = {.method = bytes_literal("POST"),
                                     .path = bytes_literal("/"),
                                     .headers = headers,
                                     .header_count =
                                         array_len(headers) - (*call->caller->cluster_key == 0),
                                     .body = buf_view(&call->body),
                                     .timeout_ms = CALLER_PATIENCE_MS,
                                     .once = request->once};
    call->sent = client_send(call->caller->door, &post, on_answer, call);
}

void caller_send(struct caller *caller, const struct caller_request *request, caller_done *done,
                 void *context)
{
    struct call *call = xmalloc(sizeof(*call));
    *call = (struct call){.caller = caller,
                          .request = *request,
                          .deadline_ms = uv_now(&caller->loop->uv) + CALLER_PATIENCE_MS,
                          .done = done,
                          .context = context};
    call->request.name = xstrdup(request->name);
    call->request.body = BYTES_NONE;
    buf_append_bytes(&call->body, request->body);
    list_append(&caller->calls, &call->link);
    uv_timer_init(&caller->loop->uv, &call->timer);
    call->timer.data = call;
    if (request->delay_ms > 0)
        uv_timer_start(&call->timer, send_now, request->delay_ms, 0);
    else
        send_now(&call->timer);
}

void caller_send_json(struct caller *caller, struct caller_request request, json_t *body,
                      caller_done *done, void *context)
{
    char *text = json_dumps(body, JSON_COMPACT);
    check(text != NULL);
    request.body = bytes_text(text);
    caller_send(caller, &request, done, context);
    free(text);
    json_decref(body);
}

void caller_cancel(struct caller *caller)
{
    for (struct list *link; (link = list_take(&caller->calls)) != NULL;) {
        struct call *call = container_of(link, struct call, link);
        if (call->sent != NULL)
            client_cancel(call->sent);
        call_end(call);
    }
}

static struct client *connect_to(struct loop *loop, const char *address)
{
    return client_new(
        loop, &(struct client_config){.address = address, .answer_bytes_max = ANSWER_BYTES_MAX});
}

struct caller *caller_new(struct loop *loop, struct caller_addresses addresses)
{
    struct caller *caller = xmalloc(sizeof(*caller));
    *caller = (struct caller){.loop = loop,
                              .door = connect_to(loop, addresses.door),
                              .control = connect_to(loop, addresses.control)};
    if (addresses.cluster_key != NULL)
        snprintf(caller->cluster_key, sizeof(caller->cluster_key), "%s", addresses.cluster_key);
    list_init(&caller->calls);
    return caller;
}

struct caller *caller_free(struct caller *caller)
{
    if (caller != NULL) {
        caller_cancel(caller);
        client_free(caller->door);
        client_free(caller->control);
        free(caller);
    }
    return NULL;
}
