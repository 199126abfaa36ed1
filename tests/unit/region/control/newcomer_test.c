/* SPDX-License-Identifier: Apache-2.0 */
/* Regions that join a running cluster, with the test in the place of the harness. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "region/control/newcomer.h"
#include "tests/lib/core/fixture.h"

enum { EUROPE = 9, JAPAN = 17 };

/* Restarts a cluster of three with its first Region alone, which keeps its store. */
static void shrink(struct fixture *f)
{
    for (uint32_t i = 0; i < f->count; i++)
        fixture_kill(f, i);
    f->count = 1;
    f->config.cluster_grows = true;
    fixture_start(f, 0);
    fixture_run(f);
}

static int set_up(void **state)
{
    static struct fixture f;
    fixture_init(&f, 3);
    assert_int_equal(fixture_do(&f, 0, fixture_create(&f, "tbl")), API_OK);
    shrink(&f);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    f->count = 3;
    fixture_deinit(f);
    return 0;
}

static void add_node(struct fixture *f)
{
    uint32_t node = f->count++;
    for (uint32_t i = 0; i < node; i++)
        fixture_step(
            f, i, &(struct region_input){.kind = REGION_PEER_ADD, .peer = f->nodes[node].region});
    fixture_start(f, node);
    fixture_run(f);
}

/* `failure` is NULL if the Region serves. */
static void tell_started(struct fixture *f, uint16_t region, const char *failure)
{
    fixture_step(f, 0,
                 &(struct region_input){.kind = REGION_PEER_STARTED,
                                        .peer = region,
                                        .failed = failure != NULL,
                                        .bytes = failure ? bytes_text(failure) : BYTES_NONE});
    fixture_run(f);
}

static struct op *submit(struct fixture *f, struct op *op)
{
    fixture_send(f, 0, op);
    fixture_run(f);
    return op;
}

static void a_request_waits_until_its_region_serves(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tbl", "a", "before")), API_OK);
    struct op *first = submit(f, fixture_replica(f, "tbl", true, "eu-west-1"));
    struct op *second = submit(f, fixture_replica(f, "tbl", true, "eu-west-1"));
    assert_int_equal(f->nodes[0].wishes[EUROPE], 1);
    add_node(f);
    assert_false(fixture_replied(f, first));
    tell_started(f, EUROPE, NULL);
    assert_true(fixture_replied(f, first) && fixture_replied(f, second));
    assert_int_equal(first->result.error, API_OK);
    assert_int_equal(second->result.error, API_RESOURCE_IN_USE);
    fixture_advance(f, 1000);
    assert_string_equal(fixture_value(f, 1, "tbl", "a"), "before");
}

static void a_strong_table_waits_for_both(void **state)
{
    struct fixture *f = *state;
    struct op *op = submit(f, fixture_strong(f, "tbl", "eu-west-1", NULL, "ap-northeast-1"));
    assert_int_equal(f->nodes[0].wishes[EUROPE], 1);
    assert_int_equal(f->nodes[0].wishes[JAPAN], 1);
    add_node(f);
    add_node(f);
    tell_started(f, JAPAN, NULL);
    assert_false(fixture_replied(f, op));
    tell_started(f, EUROPE, NULL);
    fixture_advance(f, 3000);
    assert_true(fixture_replied(f, op));
    assert_int_equal(fixture_table(f, 1, "tbl")->mode, TABLE_STRONG);
    assert_int_equal(fixture_table(f, 1, "tbl")->status, TABLE_ACTIVE);
}

static void a_failed_start_refuses_only_its_own_requests(void **state)
{
    struct fixture *f = *state;
    struct op *europe = submit(f, fixture_replica(f, "tbl", true, "eu-west-1"));
    struct op *japan = submit(f, fixture_replica(f, "tbl", true, "ap-northeast-1"));
    tell_started(f, EUROPE, "no port");
    assert_int_equal(europe->result.error, API_VALIDATION);
    assert_string_equal(europe->result.message, "Region eu-west-1 cannot be started: no port.");
    assert_false(fixture_replied(f, japan));
    submit(f, fixture_replica(f, "tbl", true, "eu-west-1"));
    assert_int_equal(f->nodes[0].wishes[EUROPE], 2);
}

static void a_table_may_go_while_a_request_waits(void **state)
{
    struct fixture *f = *state;
    struct op *op = submit(f, fixture_replica(f, "tbl", true, "eu-west-1"));
    assert_int_equal(fixture_do(f, 0, fixture_op(f, OP_DELETE_TABLE, "tbl")), API_OK);
    add_node(f);
    tell_started(f, EUROPE, NULL);
    assert_int_equal(op->result.error, API_RESOURCE_NOT_FOUND);
}

static void waiting_requests_are_limited(void **state)
{
    struct fixture *f = *state;
    for (uint32_t i = 0; i < NEWCOMER_WAITING_MAX; i++)
        assert_false(fixture_replied(f, submit(f, fixture_replica(f, "tbl", true, "eu-west-1"))));
    assert_int_equal(fixture_do(f, 0, fixture_replica(f, "tbl", true, "eu-west-1")),
                     API_THROTTLING);
}

static void a_member_of_an_earlier_cluster_catches_up(void **state)
{
    struct fixture *f = *state;
    add_node(f);
    tell_started(f, EUROPE, NULL);
    assert_int_equal(fixture_do(f, 0, fixture_replica(f, "tbl", true, "eu-west-1")), API_OK);
    fixture_advance(f, 1000);
    shrink(f);
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tbl", "a", "meanwhile")), API_OK);
    add_node(f);
    fixture_advance(f, 1000);
    assert_string_equal(fixture_value(f, 1, "tbl", "a"), "meanwhile");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_request_waits_until_its_region_serves),
        TEST(a_strong_table_waits_for_both),
        TEST(a_failed_start_refuses_only_its_own_requests),
        TEST(a_table_may_go_while_a_request_waits),
        TEST(waiting_requests_are_limited),
        TEST(a_member_of_an_earlier_cluster_catches_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
