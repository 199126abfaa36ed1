/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/front_door/door_observer.h"

#include "chaos/front_door/door_internal.h"
#include "chaos/history/journal/quality.h"
#include "conflict/base/alloc.h"
#include "net/http.h"
#include "region/api/shape/large_json.h"

enum { INFLATED_BYTES_MAX = 32 * 1024 * 1024 }; /* an error may come with whole items */

json_t *door_answered_json(const struct door_answered *call)
{
    struct buf plain cleanup(buf_deinit) = {0};
    bool compressed = http_answer_header(call->response, "content-encoding").len > 0;
    if (compressed && http_inflate(call->body, INFLATED_BYTES_MAX, &plain) != HTTP_INFLATED)
        return NULL;
    return large_json_read_answer(compressed ? buf_view(&plain) : call->body);
}

void door_observe(struct door *door, door_observer *observer, bool data)
{
    door->observer = observer;
    door->observes_data = data;
}

struct bytes door_call_record(struct door_call *call, const struct http_answer *response)
{
    struct door *door = call->door;
    struct bytes body = door_record_end(&door->recorder, &call->record, call->exchange, response);
    enum op_kind kind = call->record.row.kind;
    bool data =
        quality_is_about_items(kind) || kind == OP_GET_SHARD_ITERATOR || kind == OP_GET_RECORDS;
    if ((!data || door->observes_data) && door->observer != NULL && kind != OP_KIND_COUNT &&
        response->status != 0 && !call->record.row.loader && !call->record.hit)
        door->observer(&(struct door_answered){call->region, call->exchange, response, body,
                                               door_record_tail(response), kind, data});
    return body;
}
