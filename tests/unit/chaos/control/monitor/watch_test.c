/* SPDX-License-Identifier: Apache-2.0 */
/* What a Region's process has said is not held to be so of the next one. The Region is a server of
 * a few lines, its process a sleep. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "chaos/cluster/traffic.h"
#include "chaos/control/monitor/watch.h"
#include "conflict/base/check.h"
#include "net/exchange.h"
#include "net/server.h"

struct stage {
    struct loop loop;
    struct server *server;
    bool silent, exited;
    struct watch_wait wait;
    bool heard;
    struct exchange *held;
    struct cluster cluster;
    struct region_process region;
    struct scenario scenario;
    struct evidence evidence;
    struct watch *watch;
};

static void answer(struct exchange *exchange)
{
    exchange_respond(exchange, 200, NULL, 0,
                     bytes_literal("{\"groups\": [{\"table\": \"t\", \"partition\": 0, \"leads\": "
                                   "true, \"serving\": true}]}"));
}

static void on_request(void *context, struct exchange *exchange)
{
    struct stage *stage = context;
    if (stage->silent)
        stage->held = exchange;
    else
        answer(exchange);
}

static void on_exited(void *context, int code, int number)
{
    (void)code, (void)number;
    ((struct stage *)context)->exited = true;
}

static void tick(struct stage *stage)
{
    loop_update_time(&stage->loop);
    watch_tick(stage->watch, stage->loop.mono_ns);
}

static uint32_t led(const struct stage *stage)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < stage->evidence.event_count; i++)
        count += strcmp(stage->evidence.events[i].kind, "leader") == 0;
    return count;
}

static void open_stage(struct stage *stage)
{
    static char sleep[] = "/bin/sleep", long_time[] = "1000";
    char *const argv[] = {sleep, long_time, NULL};
    const struct process_events events = {.exited = on_exited, .context = stage};
    const struct server_limits limits = server_limits_default();
    const struct server_handler handler = {.request = on_request, .context = stage};
    char error[256];
    *stage = (struct stage){.silent = false};
    loop_init(&stage->loop);
    stage->server =
        server_listen(&stage->loop, "127.0.0.1:0", &limits, NULL, &handler, error, sizeof(error));
    if (stage->server == NULL)
        fail_msg("%s", error);
    snprintf(stage->region.dial, sizeof(stage->region.dial), "127.0.0.1:%u",
             server_port(stage->server));
    const struct client_config client = {.address = stage->region.dial};
    stage->region.name = "us-east-1";
    stage->region.admin = client_new(&stage->loop, &client);
    stage->region.process = process_start(&stage->loop, argv, NULL, &events);
    assert_non_null(stage->region.process);
    stage->region.state = REGION_RUNNING;
    stage->region.starts = 1;
    stage->region.cluster = &stage->cluster;
    stage->cluster.loop = &stage->loop;
    stage->cluster.regions = &stage->region;
    stage->cluster.region_count = 1;
    stage->cluster.traffic = traffic_new(1, stage->loop.mono_ns, stage->loop.wall_ms);
    scenario_init(&stage->scenario);
    evidence_init(&stage->evidence, &stage->scenario);
    stage->watch = watch_new(&stage->cluster, &stage->evidence);
}

static void close_stage(struct stage *stage)
{
    watch_free(stage->watch);
    events_deinit(&stage->cluster.events);
    traffic_free(stage->cluster.traffic);
    forgotten_regions_deinit(&stage->cluster);
    client_free(stage->region.admin);
    server_close(stage->server);
    process_signal(stage->region.process, SIGKILL);
    while (!stage->exited)
        uv_run(&stage->loop.uv, UV_RUN_ONCE);
    loop_deinit(&stage->loop);
    evidence_deinit(&stage->evidence);
    scenario_deinit(&stage->scenario);
}

/* Asks, and waits for the answer. */
static void hear(struct stage *stage, uint64_t leaders)
{
    tick(stage);
    while (groups_leader_set(watch_groups(stage->watch)) != leaders)
        uv_run(&stage->loop.uv, UV_RUN_ONCE);
    tick(stage);
}

static void test_dead_and_started_again(void **state)
{
    struct stage stage;
    (void)state;
    open_stage(&stage);
    hear(&stage, 1);
    assert_int_equal(led(&stage), 1);
    stage.silent = true;
    stage.region.state = REGION_DEAD;
    tick(&stage);
    assert_int_equal(groups_leader_set(watch_groups(stage.watch)), 0);
    stage.region.state = REGION_RUNNING;
    stage.region.starts = 2;
    tick(&stage);
    tick(&stage);
    assert_int_equal(groups_leader_set(watch_groups(stage.watch)), 0);
    assert_int_equal(groups_leader_of(watch_groups(stage.watch), NULL), SCENARIO_REGION_NONE);
    assert_int_equal(led(&stage), 1);
    close_stage(&stage);
}

/* So quickly that nobody saw it dead; and what the former one still says comes after that. */
static void test_started_again_unseen(void **state)
{
    struct stage stage;
    (void)state;
    open_stage(&stage);
    stage.silent = true;
    tick(&stage);
    while (stage.held == NULL)
        uv_run(&stage.loop.uv, UV_RUN_ONCE);
    stage.region.starts = 2;
    tick(&stage);
    struct exchange *late = stage.held;
    stage.held = NULL;
    answer(late);
    while (stage.held == NULL) { /* until it is asked again, the answer has come */
        uv_run(&stage.loop.uv, UV_RUN_ONCE);
        tick(&stage);
    }
    assert_int_equal(groups_leader_set(watch_groups(stage.watch)), 0);
    assert_int_equal(led(&stage), 0);
    stage.silent = false;
    answer(stage.held);
    hear(&stage, 1);
    assert_int_equal(led(&stage), 1);
    close_stage(&stage);
}

static void on_heard(struct watch_wait *wait, bool heard)
{
    container_of(wait, struct stage, wait)->heard = heard;
}

/* Each answer has a new table in place of the one before. */
static void test_the_history_forgets_old_tables(void **state)
{
    struct stage stage;
    uint64_t made_ns[60];
    char text[128];
    (void)state;
    open_stage(&stage);
    stage.silent = true;
    stage.wait.done = on_heard;
    for (unsigned i = 0; i < array_len(made_ns); i++) {
        made_ns[i] = uv_hrtime();
        watch_refresh(stage.watch, &stage.wait);
        for (stage.held = NULL; stage.held == NULL;)
            uv_run(&stage.loop.uv, UV_RUN_ONCE);
        snprintf(text, sizeof(text),
                 "{\"ready\":true,\"tables\":[{\"name\":\"abc\",\"id\":\"%032u\"}]}", i);
        exchange_respond(stage.held, 200, NULL, 0, bytes_text(text));
        for (stage.heard = false; !stage.heard;)
            uv_run(&stage.loop.uv, UV_RUN_ONCE);
        uint64_t whole_ns = watch_renew_history(stage.watch, 20000);
        assert_in_range(HASH_COUNT(watch_history(stage.watch)->tables), i < 10 ? i : 10, 22);
        for (unsigned j = 0; j <= i; j++) {
            snprintf(text, sizeof(text), "%032u", j);
            assert_true(made_ns[j] < whole_ns ||
                        replica_history_find(watch_history(stage.watch), text));
        }
    }
    close_stage(&stage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_dead_and_started_again),
                                       cmocka_unit_test(test_the_history_forgets_old_tables),
                                       cmocka_unit_test(test_started_again_unseen)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
