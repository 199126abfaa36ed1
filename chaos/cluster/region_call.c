/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/region_call.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/region_json.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { PAGE_MS = 10000, PAGE_SHRINKS_BY = 16 };

struct client_request *
region_call_send(const struct region_process *region, struct region_call call,
                 void (*done)(void *context, const struct http_answer *answer), void *context)
{
    const struct client_call http = {.method = bytes_text(call.put ? "PUT" : "GET"),
                                     .path = bytes_text(call.path),
                                     .body = call.body,
                                     .timeout_ms = call.timeout_ms,
                                     .once = call.once};
    return client_send(region->admin, &http, done, context);
}

json_t *region_call_json(const struct http_answer *answer)
{
    return answer->status == 200 ? region_json_parse(answer->body) : NULL;
}

struct region_status *region_call_status(const struct http_answer *answer)
{
    json_t *json cleanup(json_release) = region_call_json(answer);
    return status_parse(json);
}

static void on_answer(void *context, const struct http_answer *answer);

static void ask_page(struct region_call_slot *slot)
{
    struct buf path cleanup(buf_deinit) = {0};
    buf_printf(&path, "/tidemark/conflicts?%s=%u", slot->pages.query, slot->pages.rows);
    text_add_parameter(&path, "after", slot->after);
    const struct region_call call = {buf_text(&path), .timeout_ms = PAGE_MS};
    slot->request = region_call_send(slot->region, call, on_answer, slot);
}

static void take_page(struct region_call_slot *slot, const struct http_answer *answer)
{
    struct region_pages *pages = &slot->pages;
    json_t *json cleanup(json_release) = region_call_json(answer);
    json_t *rows = json_object_get(json, "conflicts");
    const char *next = json_get_text(json, "next");
    const struct region_page page = {json_is_array(rows) ? rows : NULL, next == NULL, pages->rows,
                                     answer};
    if (page.rows == NULL && slot->region->state == REGION_RUNNING &&
        (pages->rows > 1 || pages->spare_tries > 0)) {
        pages->spare_tries -= pages->rows == 1;
        pages->rows = pages->rows / PAGE_SHRINKS_BY + 1;
        ask_page(slot);
        return;
    }
    free(steal(&slot->after));
    bool has_next = page.rows != NULL && next != NULL;
    if (pages->take(slot->calls->context, slot->region, &page) && has_next) {
        slot->after = xstrdup(next);
        ask_page(slot);
    }
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct region_call_slot *slot = context;
    struct region_calls *calls = slot->calls;
    void (*done)(void *context) = calls->done;
    slot->request = NULL;
    if (slot->pages.take != NULL)
        take_page(slot, answer);
    else if (slot->take != NULL)
        slot->take(calls->context, slot->region, answer);
    if (done != NULL && !region_call_is_open(calls, NULL))
        done(calls->context);
}

static struct region_call_slot *take_slot(struct region_calls *calls, struct region_process *region)
{
    check(!region_call_is_open(calls, region));
    calls->slots[region->index] = (struct region_call_slot){.calls = calls, .region = region};
    return &calls->slots[region->index];
}

void region_call(struct region_calls *calls, struct region_process *region, struct region_call call,
                 region_call_take *take)
{
    struct region_call_slot *slot = take_slot(calls, region);
    slot->take = take;
    slot->request = region_call_send(region, call, on_answer, slot);
}

void region_call_all(struct region_calls *calls, struct cluster *cluster, struct region_call call,
                     region_call_take *take)
{
    cluster_each(region, cluster)
        if (!region->witness && region->state == REGION_RUNNING)
            region_call(calls, region, call, take);
    if (calls->done != NULL && !region_call_is_open(calls, NULL))
        calls->done(calls->context);
}

void region_call_pages(struct region_calls *calls, struct region_process *region,
                       struct region_pages pages)
{
    struct region_call_slot *slot = take_slot(calls, region);
    slot->pages = pages;
    ask_page(slot);
}

bool region_call_is_open(const struct region_calls *calls, const struct region_process *region)
{
    if (region != NULL)
        return calls->slots[region->index].request != NULL;
    for (size_t i = 0; i < array_len(calls->slots); i++)
        if (calls->slots[i].request != NULL)
            return true;
    return false;
}

void region_call_cancel(struct region_calls *calls)
{
    for (size_t i = 0; i < array_len(calls->slots); i++) {
        if (calls->slots[i].request != NULL)
            client_cancel(steal(&calls->slots[i].request));
        free(steal(&calls->slots[i].after));
    }
}
