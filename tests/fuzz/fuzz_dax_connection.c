/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of a DAX connection. Its frames must be the same however the bytes arrive. Each request
 * runs as a call against a made-up Region, in which the last two letters of a table's name are the
 * types of its keys. Every question must be JSON, and every answer whole values of CBOR. */

#include "chaos/aws/dax/core/call.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void describe(struct bytes table, struct buf *to)
{
    char types[2] = {'S', 0};
    for (size_t i = 0; i < 2 && table.len >= 2; i++) {
        if (memchr("SNB", table.at[table.len - 2 + i], 3) != NULL)
            types[i] = (char)table.at[table.len - 2 + i];
    }
    buf_printf(to,
               "{\"Table\":{\"KeySchema\":[{\"AttributeName\":\"pk\"}%s],\"AttributeDefinitions\":["
               "{\"AttributeName\":\"pk\",\"AttributeType\":\"%c\"},{\"AttributeName\":\"sk\","
               "\"AttributeType\":\"%c\"}]}}",
               types[1] ? ",{\"AttributeName\":\"sk\"}" : "", types[0], types[1] ? types[1] : 'S');
}

/* The Region has served the first target, so it reaches the cache. */
static void reply(struct dax_call *call)
{
    const struct dax_request *request = &call->request;
    struct buf body cleanup(buf_deinit) = {0}, tail cleanup(buf_deinit) = {0};
    if (call->stage == DAX_DESCRIBING) {
        describe(request->targets[request->count - 1].table, &body);
    } else if (call->stage == DAX_ASKING || call->stage == DAX_REREADING) {
        json_error_t error;
        json_t *json cleanup(json_release) =
            json_loadb((char *)call->question.at, call->question.len, JSON_ALLOW_NUL, &error);
        check(json != NULL || json_error_code(&error) == json_error_null_byte_in_key);
        struct tail_item item = {request->targets->key, .effect = OP_EFFECT_READ};
        struct tail_table table = {request->targets->table, true, .items = &item,
                                   .item_count = item.key.len > 0};
        if (table.name.len <= TABLE_NAME_MAX)
            tail_encode(
                &(struct tail){{.has_items = item.key.len > 0}, .tables = &table, .table_count = 1},
                &tail);
        buf_append_text(&body, "{\"Items\":[{\"l\":{\"L\":[{\"M\":{\"a\":{\"N\":\"1.5\"}}}]}}]}");
    }
    dax_call_step(call, (struct dax_reply){200, buf_view(&body), buf_view(&tail)}, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dax_cache lists cleanup(dax_cache_clear);
    struct dax_caches caches cleanup(dax_caches_clear);
    struct dax_call call cleanup(dax_call_deinit) = {0};
    struct dax_framer at_once = {0}, in_parts = {0};
    struct dax_frame frame, again = {0};
    dax_cache_init(&lists, 1024);
    dax_caches_init(&caches, &lists);
    caches.items.bytes_max = caches.pages.bytes_max = 2048;
    while (dax_frame(&at_once, bytes_make(data, size), &frame) == DAX_WHOLE) {
        for (size_t len = 0; len <= frame.len; len++)
            check(dax_frame(&in_parts, bytes_make(data, len), &again) ==
                  (len < frame.len ? DAX_PARTIAL : DAX_WHOLE));
        check(again.method == frame.method);
        data += frame.len;
        size -= frame.len;
        if (frame.method < DAX_KEY_SCHEMA || frame.method == DAX_GREETING)
            continue;
        for (dax_call_begin(&call, &caches, frame); call.stage != DAX_ANSWERED;)
            reply(&call);
        uint32_t values = call.answer.at[0] != DAX_SUCCESS || frame.method == DAX_BATCH_GET ? 3
                          : frame.method == DAX_BATCH_WRITE                                 ? 4
                                                                                            : 2;
        struct dax_scan scan = {.left = {values}};
        check(dax_scan(&scan, buf_view(&call.answer)) == DAX_WHOLE);
        check(scan.len == call.answer.len);
    }
    return 0;
}
