/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that are changed in several Regions while none can reach another: changes of different
 * settings all hold, and of the same setting the log tells which one was lost. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "region/state/state.h"
#include "tests/lib/core/fixture.h"

enum { LINES_MAX = 16 };

/* What the Regions' logs say of lost settings. */
struct told {
    uint32_t count;
    char lines[LINES_MAX][400];
};

static void note(void *context, enum trace_level level, const char *line)
{
    struct told *told = context;
    if (level == TRACE_WARN && strncmp(line, "setting lost", 12) == 0 && told->count < LINES_MAX)
        snprintf(told->lines[told->count++], sizeof(told->lines[0]), "%s", line);
}

/* A global table in `count` Regions, all of whose logs are read. */
static void begin(struct fixture *f, uint32_t count, struct told *told)
{
    *told = (struct told){0};
    fixture_init(f, count);
    f->config.trace = (struct trace){note, told, TRACE_WARN};
    for (uint32_t i = 0; i < count; i++)
        fixture_restart(f, i);
    fixture_run(f);
    fixture_global(f);
}

static void cut(struct fixture *f, uint32_t a, uint32_t b, bool cut)
{
    fixture_cut(f, a, b, cut);
    fixture_cut(f, b, a, cut);
}

static void heal(struct fixture *f)
{
    for (uint32_t i = 0; i < f->count; i++) {
        for (uint32_t j = 0; j < i; j++)
            cut(f, i, j, false);
    }
    fixture_advance(f, 5000);
}

static struct op *update(struct fixture *f)
{
    struct op *op = fixture_op(f, OP_UPDATE_TABLE, "tbl");
    op->control = arena_new(op->arena, struct op_control);
    return op;
}

static void set_units(struct fixture *f, uint32_t node, uint64_t units)
{
    struct op *op = update(f);
    op->control->billing_given = op->control->throughput_given = true;
    op->control->billing = BILLING_PROVISIONED;
    op->control->read_units = op->control->write_units = units;
    assert_int_equal(fixture_do(f, node, op), API_OK);
    fixture_advance(f, 10);
}

static void set_encryption(struct fixture *f, uint32_t node, bool on)
{
    struct op *op = update(f);
    op->control->sse_given = true;
    op->control->sse_enabled = on;
    assert_int_equal(fixture_do(f, node, op), API_OK);
    fixture_advance(f, 10);
}

static void different_settings_all_hold(void **state)
{
    (void)state;
    struct fixture f;
    struct told told;
    for (uint32_t first = 0; first < 2; first++) {
        begin(&f, 2, &told);
        cut(&f, 0, 1, true);
        if (first == 0)
            set_units(&f, 0, 7);
        set_encryption(&f, 1, true);
        if (first == 1)
            set_units(&f, 0, 7);
        heal(&f);
        for (uint32_t i = 0; i < 2; i++) {
            const struct table *table = fixture_table(&f, i, "tbl");
            assert_int_equal(table->billing, BILLING_PROVISIONED);
            assert_int_equal(table->read_units, 7);
            assert_true(table->sse_enabled);
        }
        assert_int_equal(told.count, 0);
        fixture_deinit(&f);
    }
}

static void a_lost_setting_is_told(void **state)
{
    (void)state;
    struct fixture f;
    struct told told;
    begin(&f, 2, &told);
    set_units(&f, 0, 5);
    set_units(&f, 1, 6); /* in the knowledge of 5: nothing is lost */
    fixture_advance(&f, 1000);
    assert_int_equal(told.count, 0);
    cut(&f, 0, 1, true);
    set_units(&f, 1, 7);
    set_units(&f, 0, 8);
    set_units(&f, 0, 9);
    heal(&f);
    assert_int_equal(fixture_table(&f, 0, "tbl")->read_units, 9);
    assert_int_equal(fixture_table(&f, 1, "tbl")->read_units, 9);
    assert_int_equal(told.count, 1);
    assert_string_equal(told.lines[0],
                        "setting lost against a later one table=tbl setting=capacity "
                        "lost=PROVISIONED, 7 read and 7 write units from=eu-west-1 "
                        "kept=PROVISIONED, 9 read and 9 write units from=us-east-1");
    fixture_deinit(&f);
}

/* Two Regions in turn on one side, so that the last value there was not set over the lost one's
 * predecessor. */
static void a_chain_of_values_hides_no_loss(void **state)
{
    (void)state;
    struct fixture f;
    struct told told;
    begin(&f, 3, &told);
    cut(&f, 0, 2, true);
    cut(&f, 1, 2, true);
    set_units(&f, 2, 30);
    set_units(&f, 0, 10);
    fixture_advance(&f, 1000);
    set_units(&f, 1, 20);
    fixture_advance(&f, 1000);
    assert_int_equal(told.count, 0);
    heal(&f);
    for (uint32_t i = 0; i < 3; i++)
        assert_int_equal(fixture_table(&f, i, "tbl")->read_units, 20);
    assert_int_equal(told.count, 1);
    assert_non_null(strstr(told.lines[0], "lost=PROVISIONED, 30 read"));
    /* The same value on both sides is no loss. */
    cut(&f, 0, 2, true);
    cut(&f, 1, 2, true);
    set_encryption(&f, 2, true);
    set_encryption(&f, 0, true);
    heal(&f);
    assert_int_equal(told.count, 1);
    fixture_deinit(&f);
}

/* What is each Region's own stays there, and in its store. */
static void own_settings_stay(void **state)
{
    (void)state;
    struct fixture f;
    struct told told;
    begin(&f, 2, &told);
    struct op *op = update(&f);
    op->control->protection_given = op->control->protection = true;
    assert_int_equal(fixture_do(&f, 0, op), API_OK);
    set_encryption(&f, 1, true);
    fixture_advance(&f, 1000);
    fixture_restart(&f, 0);
    fixture_advance(&f, 1000);
    assert_true(fixture_table(&f, 0, "tbl")->deletion_protection);
    assert_false(fixture_table(&f, 1, "tbl")->deletion_protection);
    assert_true(fixture_table(&f, 0, "tbl")->sse_enabled);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(different_settings_all_hold),
        cmocka_unit_test(a_lost_setting_is_told),
        cmocka_unit_test(a_chain_of_values_hides_no_loss),
        cmocka_unit_test(own_settings_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
