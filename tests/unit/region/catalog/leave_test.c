/* SPDX-License-Identifier: Apache-2.0 */
/* A replica that is deleted hands its writes over first. If it cannot, the removal ends after a
 * timeout, with a warning. Node 1 (eu-west-1) is the one that leaves. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/core/fixture.h"

enum { TIMEOUT_MS = 30000 };

static char warnings[4096];

static void keep_warning(void *context, enum trace_level level, const char *line)
{
    (void)context, (void)level;
    size_t len = strlen(warnings);
    if (strstr(line, "writes may be lost"))
        snprintf(warnings + len, sizeof(warnings) - len, "%s\n", line);
}

static void begin(struct fixture *f, uint32_t count)
{
    warnings[0] = 0;
    fixture_init(f, count);
    f->config.leave_timeout_ms = TIMEOUT_MS;
    f->config.trace = (struct trace){keep_warning, NULL, TRACE_WARN};
    for (uint32_t i = 0; i < count; i++)
        fixture_restart(f, i);
    fixture_global(f);
}

static void ask_removal(struct fixture *f, uint32_t node)
{
    struct op *op = node == 1 ? fixture_op(f, OP_DELETE_TABLE, "tbl")
                              : fixture_replica(f, "tbl", false, "eu-west-1");
    assert_int_equal(fixture_do(f, node, op), API_OK);
    fixture_advance(f, 1000);
    assert_non_null(fixture_table(f, 1, "tbl"));
    assert_int_equal(fixture_table(f, 1, "tbl")->status, TABLE_DELETING);
}

static void remove_with_a_write_behind(struct fixture *f, uint32_t asked)
{
    f->blocked = FIXTURE_LOGS;
    assert_int_equal(fixture_do(f, 1, fixture_put(f, "tbl", "k", "last")), API_OK);
    ask_removal(f, asked);
    assert_int_equal(fixture_do(f, 1, fixture_put(f, "tbl", "k", "late")), API_RESOURCE_NOT_FOUND);
}

static void cut_off(struct fixture *f, uint32_t node, bool cut)
{
    for (uint32_t i = 0; i < f->count; i++) {
        if (i == node)
            continue;
        fixture_cut(f, i, node, cut);
        fixture_cut(f, node, i, cut);
    }
}

static void expect_handed_over(struct fixture *f)
{
    f->blocked = 0;
    fixture_advance(f, TIMEOUT_MS / 2);
    assert_null(fixture_table(f, 1, "tbl"));
    for (uint32_t i = 0; i < f->count; i += 2) {
        assert_int_equal(fixture_table(f, i, "tbl")->replica_count, f->count - 2);
        assert_non_null(fixture_value(f, i, "tbl", "k"));
    }
    assert_string_equal(warnings, "");
    fixture_deinit(f);
}

static void writes_arrive_whoever_is_asked_and_whoever_crashes(void **state)
{
    (void)state;
    for (uint32_t asked = 0; asked < 3; asked++) {
        for (uint32_t crashed = 0; crashed <= 3; crashed++) {
            struct fixture f;
            begin(&f, 3);
            remove_with_a_write_behind(&f, asked);
            if (crashed < 3)
                fixture_restart(&f, crashed);
            expect_handed_over(&f);
        }
    }
}

static void a_write_under_way_is_waited_for(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2);
    struct op *put = fixture_put(&f, "tbl", "k", "last");
    f.nodes[1].hold_reads = true;
    fixture_send(&f, 1, put);
    ask_removal(&f, 0);
    assert_false(fixture_replied(&f, put));
    f.nodes[1].hold_reads = false;
    fixture_release_reads(&f, 1);
    expect_handed_over(&f);
}

static void a_member_that_loses_its_disk_is_filled_first(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2);
    remove_with_a_write_behind(&f, 0);
    fixture_kill(&f, 0);
    fixture_lose_disk(&f, 0);
    f.blocked = 0;
    fixture_start(&f, 0);
    expect_handed_over(&f);
}

static void one_member_that_has_all_passes_it_on(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 3);
    fixture_cut(&f, 1, 2, true);
    assert_int_equal(fixture_do(&f, 1, fixture_put(&f, "tbl", "k", "last")), API_OK);
    ask_removal(&f, 0);
    fixture_advance(&f, TIMEOUT_MS);
    expect_handed_over(&f);
}

static void both_sides_give_up_and_warn(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2);
    remove_with_a_write_behind(&f, 0);
    cut_off(&f, 1, true);
    fixture_advance(&f, TIMEOUT_MS - 3000);
    assert_string_equal(warnings, "");
    fixture_advance(&f, 4000);
    assert_null(fixture_table(&f, 1, "tbl"));
    assert_int_equal(fixture_table(&f, 0, "tbl")->mode, TABLE_REGIONAL);
    assert_non_null(strstr(warnings, "peer=us-east-1 unconfirmed=1 table=tbl"));
    assert_non_null(strstr(warnings, "replica=eu-west-1 table=tbl"));
    fixture_deinit(&f);
}

static void a_replica_that_was_given_up_can_join_and_leave_again(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 3);
    remove_with_a_write_behind(&f, 0);
    fixture_kill(&f, 1);
    f.blocked = 0;
    fixture_advance(&f, TIMEOUT_MS + 2000);
    assert_int_equal(fixture_table(&f, 2, "tbl")->replica_count, 1);
    fixture_start(&f, 1);
    fixture_advance(&f, 2000);
    assert_null(fixture_table(&f, 1, "tbl"));
    assert_non_null(strstr(warnings, "unconfirmed=1"));
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tbl", true, "eu-west-1")), API_OK);
    fixture_advance(&f, 2000);
    warnings[0] = 0;
    remove_with_a_write_behind(&f, 0);
    expect_handed_over(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_arrive_whoever_is_asked_and_whoever_crashes),
        cmocka_unit_test(a_write_under_way_is_waited_for),
        cmocka_unit_test(a_member_that_loses_its_disk_is_filled_first),
        cmocka_unit_test(one_member_that_has_all_passes_it_on),
        cmocka_unit_test(both_sides_give_up_and_warn),
        cmocka_unit_test(a_replica_that_was_given_up_can_join_and_leave_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
