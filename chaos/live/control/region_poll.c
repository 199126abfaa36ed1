/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/control/region_poll.h"

#include "conflict/base/alloc.h"

struct poll {
    struct control *control;
    struct exchange *exchange;
    char *table; /* NULL: all */
    region_poll_sum *sum;
    uint32_t waiting;
    json_t *response[REGION_ID_MAX];
    struct poll *askers[REGION_ID_MAX]; /* the context of a request is its Region's element */
};

static void poll_settle(struct poll *poll)
{
    if (--poll->waiting > 0)
        return;
    control_answer(poll->control, poll->exchange, 200,
                   poll->sum(poll->control->cluster, poll->response, poll->table));
    for (uint32_t i = 0; i < REGION_ID_MAX; i++)
        json_decref(poll->response[i]);
    free(poll->table);
    free(poll);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct poll **asker = context, *poll = *asker;
    if (answer->status == 200)
        poll->response[asker - poll->askers] =
            json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    poll_settle(poll);
}

void region_poll(const struct control_request *request, const char *path, const char *table,
                 region_poll_sum *sum, uint32_t timeout_ms)
{
    struct cluster *cluster = request->control->cluster;
    struct poll *poll = xmalloc(sizeof(*poll));
    *poll = (struct poll){.control = request->control,
                          .exchange = request->exchange,
                          .table = table ? xstrdup(table) : NULL,
                          .sum = sum,
                          .waiting = 1};
    const struct client_call call = {
        .method = bytes_literal("GET"), .path = bytes_text(path), .timeout_ms = timeout_ms};
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        if (cluster->regions[i].witness || cluster->regions[i].state != REGION_RUNNING)
            continue;
        poll->waiting++;
        poll->askers[i] = poll;
        client_send(cluster->regions[i].admin, &call, on_answer, &poll->askers[i]);
    }
    poll_settle(poll);
}
