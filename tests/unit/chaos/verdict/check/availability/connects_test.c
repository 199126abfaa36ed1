/* SPDX-License-Identifier: Apache-2.0 */
/* The waits that failed connects may hide. In each case the program has written ORDERS at the
 * endpoint of HOME, which is then unreachable from 1 s to 9 s. No request fails. */

#include "tests/lib/check/program_make.h"

static struct incident unreachable_span;
static struct incidents incidents;
static struct failover_options options;
static struct failover_table tables[TABLE_END];
static uint16_t stayed;

static struct history_op *send_to(uint8_t kind, uint8_t region, uint16_t table, uint64_t end_ms)
{
    struct history_op *op = request(kind, region, table, NEW_ITEM, end_ms - 5, true);
    op->at_endpoint = true;
    return op;
}

static struct history_op *order(uint8_t region, uint64_t end_ms)
{
    return send_to(HISTORY_PUT, region, ORDERS, end_ms);
}

static void on_outage(void *context, struct failover_outage outage)
{
    (void)context;
    assert_int_equal(outage.conduct, FAILOVER_PERHAPS_STAYED);
    stayed = outage.table;
}

static int begin(void **state)
{
    (void)state;
    history_deinit(&history);
    history = new_history();
    unreachable_span = (struct incident){INCIDENT_UNREACHABLE, 1 << HOME, 1000 * MS, 9000 * MS, 0};
    incidents = (struct incidents){&unreachable_span, .count = 1};
    options = (struct failover_options){true,
                                        .tables = tables,
                                        .table_count = TABLE_END,
                                        .incidents = &incidents,
                                        .judged_until_ns = 20000 * MS,
                                        .on_outage = on_outage};
    order(HOME, 500);
    return 0;
}

/* Returns the upper bound. The lower one stays the time of one write. */
static uint64_t bound_ms(void)
{
    memset(tables, 0, sizeof(tables));
    stayed = 0;
    const struct failover_bounds time = measure_program(&options, 0).time;
    assert_int_equal(ms_of(time.least), 5);
    return ms_of(time.most);
}

static void the_longest_pause_is_the_bound(void **state)
{
    (void)state;
    order(HOME, 1002); /* it was under way */
    assert_int_equal(bound_ms(), RTO_UNKNOWN);
    assert_int_equal(stayed, ORDERS);
    order(SPARE, 1300);
    assert_int_equal(bound_ms(), 300);
    assert_int_equal(stayed, 0);
    order(SPARE, 5000);
    assert_int_equal(bound_ms(), 3700);
    options.ran_to_the_end = true;
    assert_int_equal(bound_ms(), 15000);
    order(HOME, 10000);
    order(HOME, 19000);
    assert_int_equal(bound_ms(), 5000);
    options.judged_until_ns = 900 * MS;
    assert_int_equal(bound_ms(), 5);
}

static void only_tables_that_may_use_the_endpoint_count(void **state)
{
    (void)state;
    order(SPARE, 1100);
    send_to(HISTORY_PUT, HOME, ACCOUNTS, 600)->at_endpoint = false;
    send_to(HISTORY_PUT, SPARE, LOG, 600);
    assert_int_equal(bound_ms(), 100);
    send_to(HISTORY_PUT, SPARE, PRICES, 1150); /* its first try may have been refused */
    assert_int_equal(bound_ms(), 150);
}

static void a_table_that_is_only_read_waits_for_a_read(void **state)
{
    (void)state;
    send_to(HISTORY_READ, HOME, PRICES, 600);
    send_to(HISTORY_PUT, SPARE, PRICES, 1050);
    order(SPARE, 1100);
    assert_int_equal(bound_ms(), RTO_UNKNOWN);
    assert_int_equal(stayed, 0);
    assert_bounds(tables[ORDERS].time, 5, 100);
    send_to(HISTORY_READ, SPARE, PRICES, 1400);
    assert_int_equal(bound_ms(), 400);
}

static void another_regions_writer_hides_nothing(void **state)
{
    (void)state;
    for (uint64_t ms = 600; ms < 4000; ms += 100)
        order(SPARE, ms)->home = 1 + SPARE;
    order(SPARE, 3050)->home = 1 + HOME;
    assert_int_equal(bound_ms(), RTO_UNKNOWN);
    assert_int_equal(tables[ORDERS].time.most.doubt, FAILOVER_TABLE_SHARED);
    history.ops[0].home = 1 + HOME;
    assert_int_equal(bound_ms(), 2050);
    order(SPARE, 700)->home = 1 + HOME; /* a stray */
    assert_int_equal(bound_ms(), RTO_UNKNOWN);
}

static void an_earlier_failover_is_no_other_writer(void **state)
{
    const struct rto_fault errors = {600 * MS, 700 * MS, 1 << HOME, .stops = true};
    for (uint8_t has_rules = 0; has_rules < 2; has_rules++) {
        begin(state);
        options.on_outage = NULL;
        options.faults = &errors;
        options.fault_count = 1;
        uint8_t home = history.ops[0].home = has_rules ? 1 + HOME : 0;
        order(HOME, 620)->home = home;
        order(SPARE, 650)->home = home;
        order(SPARE, 800)->home = home;
        order(SPARE, 1700)->home = home;
        assert_int_equal(bound_ms(), 700);
        order(HOME, 750)->home = home; /* both Regions have taken writes after the stop */
        assert_int_equal(bound_ms(), has_rules ? 700 : RTO_UNKNOWN);
    }
}

static void a_program_that_tells_its_waits_must_only_fail_over(void **state)
{
    (void)state;
    history.ops[0].timed = true;
    order(HOME, 9500)->timed = true;
    assert_int_equal(bound_ms(), 8500);
    order(SPARE, 5000)->timed = true;
    assert_int_equal(bound_ms(), 5);
}

static void a_connect_that_hangs_raises_the_bound(void **state)
{
    (void)state;
    for (uint64_t ms = 1100; ms < 5000; ms += 100)
        order(SPARE, ms);
    struct history_op *connect = as_probe(request(HISTORY_READ, HOME, 0, 0, 2000, false));
    connect->connect = true;
    connect->return_ns = 4500 * MS;
    assert_int_equal(bound_ms(), 2500);
    assert_bounds(tables[ORDERS].time, 5, 2500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_longest_pause_is_the_bound, begin),
        cmocka_unit_test_setup(only_tables_that_may_use_the_endpoint_count, begin),
        cmocka_unit_test_setup(a_table_that_is_only_read_waits_for_a_read, begin),
        cmocka_unit_test_setup(another_regions_writer_hides_nothing, begin),
        cmocka_unit_test_setup(an_earlier_failover_is_no_other_writer, begin),
        cmocka_unit_test_setup(a_program_that_tells_its_waits_must_only_fail_over, begin),
        cmocka_unit_test_setup(a_connect_that_hangs_raises_the_bound, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
