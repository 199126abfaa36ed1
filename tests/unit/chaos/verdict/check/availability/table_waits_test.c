/* SPDX-License-Identifier: Apache-2.0 */
/* Which waits count, and for which tables. In each case the program has written to ACCOUNTS and
 * ORDERS in the Region HOME, which is then stopped from 1 s to 9 s. */

#include "tests/lib/check/program_make.h"

static struct rto_fault stops[2];
static struct failover_options options;
static struct failover_table tables[TABLE_END];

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

static struct history_op *read_account(uint8_t region, uint64_t ms, bool good)
{
    return request(HISTORY_READ, region, ACCOUNTS, 1, ms, good);
}

/* Table 0 stands for the whole program. */
static struct failover_bounds time_of(uint16_t table)
{
    for (size_t i = 0; i < TABLE_END; i++)
        tables[i] = (struct failover_table){0};
    options.tables = tables;
    options.table_count = TABLE_END;
    const struct failover_bounds whole = measure_program(&options, 0).time;
    return table == 0 ? whole : tables[table].time;
}

static void a_failed_read_may_hold_back_a_write(void **state)
{
    (void)state;
    read_account(HOME, 1100, false);
    write_to(SPARE, ORDERS, 1195, true);
    assert_bounds(time_of(0), 100, RTO_UNKNOWN);
    assert_bounds(time_of(ACCOUNTS), 100, RTO_UNKNOWN);
    assert_bounds(time_of(ORDERS), 5, 5);
    write_to(SPARE, ACCOUNTS, 7095, true);
    assert_bounds(time_of(ACCOUNTS), 100, 6000);
    read_account(SPARE, 3095, true);
    assert_bounds(time_of(ACCOUNTS), 100, 2000);
    write_to(SPARE, ACCOUNTS, 850, true); /* the table had left that Region */
    assert_bounds(time_of(ACCOUNTS), 100, 100);
    history.count--;
    stops[0].stops = false;
    assert_bounds(time_of(ACCOUNTS), 100, 100);
}

static void a_unit_waits_for_each_table_that_it_writes(void **state)
{
    (void)state;
    read_account(HOME, 1100, false)->work = 1;
    write_to(SPARE, LOG, 1200, true);
    write_to(SPARE, ORDERS, 4000, true)->work = 1;
    request(HISTORY_READ, SPARE, LOG, 1, 4095, true)->work = 1;
    assert_bounds(time_of(ORDERS), 3000, 3000);
    assert_bounds(time_of(LOG), 5, 5);
}

static void a_transaction_shares_the_waits_before_it(void **state)
{
    (void)state;
    history.ops[0].return_ns += 50 * MS; /* a mere latency is not shared */
    struct history_op *read = read_account(HOME, 1100, false);
    read->return_ns = 4000 * MS;
    write_to(SPARE, LOG, 1200, true);
    read_account(SPARE, 4095, true);
    write_to(SPARE, ACCOUNTS, 4150, true);
    struct history_op *order = write_to(SPARE, ORDERS, 4200, true);
    struct history_op *account = write_to(SPARE, ACCOUNTS, 4200, true);
    account->client = order->client;
    assert_bounds(time_of(ORDERS), 5, 5);
    account->transactional = order->transactional = true;
    assert_bounds(time_of(ORDERS), 5, 3000);
    assert_bounds(time_of(LOG), 5, 5);
    options.fault_count = 0;
    read->intended_ns = 5000 * MS;
    read->return_ns = 8000 * MS;
    write_to(SPARE, ACCOUNTS, 8000, true);
    assert_bounds(time_of(ORDERS), 5, 5);
}

static void a_request_in_flight_fails_with_the_stop(void **state)
{
    (void)state;
    write_to(HOME, ACCOUNTS, 950, false)->return_ns = 1001 * MS;
    write_to(SPARE, ACCOUNTS, 3995, true);
    write_to(SPARE, ORDERS, 4100, true);
    assert_bounds(time_of(ACCOUNTS), 3050, 3050);
    assert_bounds(time_of(ORDERS), 5, 5);
    write_to(HOME, ACCOUNTS, 960, true); /* another thread's write overtakes it */
    assert_bounds(time_of(ACCOUNTS), 3000, 3000);
}

static void a_unit_that_is_slow_before_the_fault_does_not_count(void **state)
{
    (void)state;
    history.ops[0].work = history.ops[1].work = 1;
    write_to(HOME, ORDERS, 9500, true);
    assert_bounds(time_of(0), 5, 5);
    assert_bounds(time_of(ORDERS), 5, 5);
    stops[0].from_ns = 850 * MS;
    assert_bounds(time_of(0), 105, 105);
    options.fault_count = 0;
    assert_bounds(time_of(0), 5, 5);
    read_account(SPARE, 100, false);
    assert_bounds(time_of(0), 105, 105);
}

static void a_reader_waits_for_no_write(void **state)
{
    (void)state;
    for (uint64_t ms = 1100; ms < 7000; ms += 100) {
        read_account(HOME, ms, false);
        read_account(SPARE, ms + 15, true);
    }
    assert_bounds(time_of(0), 20, RTO_UNKNOWN);
    write_to(SPARE, ORDERS, 8095, true);
    assert_bounds(time_of(0), 20, 7000);
    history.count--;
    history.ops[0].kind = history.ops[1].kind = HISTORY_READ;
    assert_bounds(time_of(0), 20, 20);
    read_account(HOME, 8000, false);
    assert_bounds(time_of(0), 20, RTO_UNKNOWN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, forget)
    const struct CMUnitTest tests[] = {
        TEST(a_failed_read_may_hold_back_a_write),
        TEST(a_unit_waits_for_each_table_that_it_writes),
        TEST(a_transaction_shares_the_waits_before_it),
        TEST(a_request_in_flight_fails_with_the_stop),
        TEST(a_unit_that_is_slow_before_the_fault_does_not_count),
        TEST(a_reader_waits_for_no_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
