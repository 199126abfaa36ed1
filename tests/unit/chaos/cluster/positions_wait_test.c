/* SPDX-License-Identifier: Apache-2.0 */
/* What a wait asks of a Region. A load waits for each of its tables, so such a wait must not read
 * the status of all tables. The Region is a server of a few lines. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "chaos/cluster/positions_wait.h"
#include "conflict/base/alloc.h"
#include "net/exchange.h"
#include "net/query.h"
#include "net/server.h"

enum { TABLES = 100 };

struct stage {
    struct loop loop;
    struct cluster cluster;
    struct region_process region;
    uint32_t told, compared; /* tables: by the Region, and by the last wait */
    bool done;
};

static void on_request(void *context, struct exchange *exchange)
{
    struct stage *stage = context;
    struct bytes wanted = query_value(exchange_request(exchange)->path, "table");
    struct buf body cleanup(buf_deinit) = {0};
    const char *comma = "";
    buf_append_text(&body, "{\"ready\":true,\"tables\":[");
    for (uint32_t i = 0; i < TABLES; i++) {
        char name[16];
        snprintf(name, sizeof(name), "table%u", i);
        if (wanted.len > 0 && !bytes_is(wanted, name))
            continue;
        buf_printf(&body,
                   "%s{\"name\":\"%s\",\"id\":\"%032x\",\"key\":[\"pk\"],\"partitions\":1,"
                   "\"logs\":[{\"known\":[]}]}",
                   comma, name, i);
        comma = ",";
        stage->told++;
    }
    buf_append_text(&body, "]}");
    exchange_respond(exchange, 200, NULL, 0, buf_view(&body));
}

static void on_done(void *context, const struct positions_result *result)
{
    struct stage *stage = context;
    stage->compared = result->gap.closed ? result->gap.table_count : 0;
    stage->done = true;
}

static void wait_for(struct stage *stage, const char *table)
{
    const struct positions_goal goal = {
        .sources = POSITIONS_ALL, .holders = POSITIONS_ALL, .table = table};
    stage->told = 0;
    stage->done = false;
    positions_wait(&stage->cluster, &goal, 0, NULL, on_done, stage);
    while (!stage->done)
        uv_run(&stage->loop.uv, UV_RUN_ONCE);
}

static void test_a_wait_for_one_table_reads_only_that_table(void **state)
{
    (void)state;
    struct stage stage = {.region = {.name = "us-east-1", .state = REGION_RUNNING}};
    const struct server_limits limits = server_limits_default();
    const struct server_handler handler = {.request = on_request, .context = &stage};
    char error[256];
    loop_init(&stage.loop);
    struct server *server =
        server_listen(&stage.loop, "127.0.0.1:0", &limits, NULL, &handler, error, sizeof(error));
    if (server == NULL)
        fail_msg("%s", error);
    snprintf(stage.region.dial, sizeof(stage.region.dial), "127.0.0.1:%u", server_port(server));
    stage.region.admin =
        client_new(&stage.loop, &(struct client_config){.address = stage.region.dial});
    stage.region.id = region_id_find(bytes_text(stage.region.name));
    stage.region.cluster = &stage.cluster;
    stage.cluster.loop = &stage.loop;
    stage.cluster.regions = &stage.region;
    stage.cluster.region_count = 1;
    list_init(&stage.cluster.position_waits);

    wait_for(&stage, NULL);
    assert_int_equal(stage.compared, TABLES);
    wait_for(&stage, "table7");
    assert_int_equal(stage.compared, 1);
    assert_int_equal(stage.told, 1);
    /* Reports rely on this list of all tables, which the short answer must not replace. */
    assert_int_equal(stage.region.last_status->tables.count, TABLES);

    status_release(&stage.region.last_status);
    client_free(stage.region.admin);
    server_close(server);
    loop_deinit(&stage.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_wait_for_one_table_reads_only_that_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
