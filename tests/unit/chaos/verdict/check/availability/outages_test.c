/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a program has failed over. In each case it has written to ACCOUNTS and ORDERS in the
 * Region HOME, which is then stopped from 1 s to 9 s. */

#include "tests/lib/check/program_make.h"

static struct rto_fault stops[2];
static struct failover_options options;

static struct history_op *write_to(uint8_t region, uint16_t table, uint64_t ms, bool good)
{
    return request(HISTORY_PUT, region, table, NEW_ITEM, ms, good);
}

static int begin(void **state)
{
    (void)state;
    history = new_history();
    stops[0] = (struct rto_fault){1000 * MS, 9000 * MS, 1 << HOME, .stops = true};
    options = (struct failover_options){true, false, stops, .fault_count = 1};
    write_to(HOME, ACCOUNTS, 800, true);
    write_to(HOME, ORDERS, 900, true);
    return 0;
}

static int forget(void **state)
{
    (void)state;
    history_deinit(&history);
    return 0;
}

static void keep_worst(void *context, struct failover_outage outage)
{
    numbers_raise((uint64_t *)context + outage.table, outage.conduct);
}

/* Table 0 stands for the outages themselves. */
static uint64_t conduct_of(uint16_t table)
{
    uint64_t worst[TABLE_END] = {0};
    struct failover_options asking = options;
    asking.on_outage = keep_worst;
    asking.context = worst;
    measure_program(&asking, 0);
    return worst[table];
}

static void each_outage_needs_a_try(void **state)
{
    (void)state;
    write_to(HOME, ORDERS, 1001, true); /* it slips through */
    request(HISTORY_READ, HOME, ORDERS, 1, 1500, false);
    assert_int_equal(conduct_of(0), FAILOVER_IDLE);
    write_to(SPARE, ORDERS, 2000, true);
    assert_int_equal(conduct_of(0), FAILOVER_MOVED);
    assert_int_equal(conduct_of(ACCOUNTS), FAILOVER_UNTRIED);
    stops[options.fault_count++] =
        (struct rto_fault){8000 * MS, UINT64_MAX, 1 << HOME, .stops = true};
    assert_int_equal(conduct_of(0), FAILOVER_MOVED);
    stops[1].from_ns = 9500 * MS;
    assert_int_equal(conduct_of(0), FAILOVER_IDLE);
}

static void a_table_waits_for_the_repair(void **state)
{
    (void)state;
    write_to(SPARE, LOG, 1200, true);
    write_to(HOME, ORDERS, 1100, false);
    struct history_op *next = write_to(HOME, ORDERS, 9100, true);
    assert_int_equal(conduct_of(ORDERS), FAILOVER_STAYED);
    assert_true(measure_program(&options, 0).time.most.ended_by_repair);
    next->region = SPARE; /* too late */
    assert_int_equal(conduct_of(ORDERS), FAILOVER_STAYED);
    assert_false(measure_program(&options, 0).time.most.ended_by_repair);
    stops[0].to_ns = UINT64_MAX;
    assert_int_equal(conduct_of(ORDERS), FAILOVER_MOVED);
    stops[0].table = ORDERS;
    assert_int_equal(conduct_of(ORDERS), FAILOVER_MOVED);
    assert_int_equal(conduct_of(LOG), FAILOVER_UNTRIED);
}

static void failed_reads_are_tries_of_a_written_table(void **state)
{
    (void)state;
    request(HISTORY_READ, HOME, HEALTH, 1, 1100, false);
    request(HISTORY_READ, HOME, ACCOUNTS, 1, 1100, false);
    assert_int_equal(conduct_of(HEALTH), FAILOVER_UNTRIED);
    assert_int_equal(conduct_of(ACCOUNTS), FAILOVER_STAYED);
    request(HISTORY_READ, SPARE, ACCOUNTS, 2, 1200, true);
    assert_int_equal(conduct_of(ACCOUNTS), FAILOVER_UNTRIED);
    request(HISTORY_READ, HOME, ACCOUNTS, 3, 8500, false);
    assert_int_equal(conduct_of(ACCOUNTS), FAILOVER_STAYED);
}

static void some_writes_are_given_up_to_the_end(void **state)
{
    (void)state;
    write_to(SPARE, ORDERS, 8995, true);
    write_to(HOME, ORDERS, 1100, false);
    write_to(HOME, ORDERS, 7900, false);
    assert_int_equal(conduct_of(ORDERS), FAILOVER_MOVED);
    request(HISTORY_PUT, HOME, ORDERS, 1, 8100, false);
    assert_int_equal(conduct_of(ORDERS), FAILOVER_GAVE_UP);
    request(HISTORY_PUT, SPARE, ORDERS, 1, 8200, true);
    assert_int_equal(conduct_of(ORDERS), FAILOVER_MOVED);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, forget)
    const struct CMUnitTest tests[] = {
        TEST(each_outage_needs_a_try),
        TEST(a_table_waits_for_the_repair),
        TEST(failed_reads_are_tries_of_a_written_table),
        TEST(some_writes_are_given_up_to_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
