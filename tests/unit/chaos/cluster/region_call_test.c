/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a ledger from a server that plays a Region, and compares the paths that were asked for. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/cluster/region_call.h"
#include "conflict/base/check.h"
#include "net/exchange.h"

struct stage {
    struct loop loop;
    struct region_process region;
    struct region_calls calls;
    const char *const *bodies; /* of the next answers; "" is a failure */
    struct buf transcript;
    bool done;
};

static void on_request(void *context, struct exchange *exchange)
{
    struct stage *stage = context;
    struct bytes path = exchange_request(exchange)->path;
    const char *body = *stage->bodies++;
    assert_non_null(body);
    buf_printf(&stage->transcript, "%.*s\n", (int)path.len, (const char *)path.at);
    exchange_respond(exchange, *body != 0 ? 200 : 500, NULL, 0, bytes_text(body));
}

static bool take_page(void *context, struct region_process *region, const struct region_page *page)
{
    struct stage *stage = context;
    assert_ptr_equal(region, &stage->region);
    if (page->rows == NULL)
        buf_append_text(&stage->transcript, "failed\n");
    else
        buf_printf(&stage->transcript, "%zu rows%s\n", json_array_size(page->rows),
                   page->last ? ", last" : "");
    return true;
}

static void on_done(void *context)
{
    struct stage *stage = context;
    stage->done = true;
}

static void expect(const char *const *bodies, const char *transcript)
{
    struct stage stage = {
        .region.state = REGION_RUNNING, .calls = {&stage, .done = on_done}, .bodies = bodies};
    const struct server_limits limits = server_limits_default();
    const struct server_handler handler = {.request = on_request, .context = &stage};
    char error[256];
    loop_init(&stage.loop);
    struct server *server =
        server_listen(&stage.loop, "127.0.0.1:0", &limits, NULL, &handler, error, sizeof(error));
    assert_non_null(server);
    snprintf(stage.region.dial, sizeof(stage.region.dial), "127.0.0.1:%u", server_port(server));
    stage.region.admin =
        client_new(&stage.loop, &(struct client_config){.address = stage.region.dial});
    region_call_pages(&stage.calls, &stage.region,
                      (struct region_pages){"limit", 100, .spare_tries = 1, .take = take_page});
    while (!stage.done)
        uv_run(&stage.loop.uv, UV_RUN_ONCE);
    assert_string_equal(buf_text(&stage.transcript), transcript);
    buf_deinit(&stage.transcript);
    client_free(stage.region.admin);
    server_close(server);
    loop_deinit(&stage.loop);
}

static void a_failed_page_is_asked_for_again_with_fewer_rows(void **state)
{
    (void)state;
    expect((const char *[]){"{\"conflicts\": [1, 2], \"next\": \"a&b\"}", "",
                            "{\"conflicts\": [3]}", NULL},
           "/tidemark/conflicts?limit=100\n"
           "2 rows\n"
           "/tidemark/conflicts?limit=100&after=a%26b\n"
           "/tidemark/conflicts?limit=7&after=a%26b\n"
           "1 rows, last\n");
}

static void the_tries_are_limited(void **state)
{
    (void)state;
    expect((const char *[]){"", "no JSON", "{\"conflicts\": 1, \"next\": \"a\"}", "", NULL},
           "/tidemark/conflicts?limit=100\n"
           "/tidemark/conflicts?limit=7\n"
           "/tidemark/conflicts?limit=1\n"
           "/tidemark/conflicts?limit=1\n"
           "failed\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_page_is_asked_for_again_with_fewer_rows),
        cmocka_unit_test(the_tries_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
