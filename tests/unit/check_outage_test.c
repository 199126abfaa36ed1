/* SPDX-License-Identifier: Apache-2.0 */
/* Outages that a program spends outside of its writes, and idle times that are no outage. In each
 * case the program has written to ORDERS in the Region HOME at 900 ms. A request takes 5 ms. */

#include "tests/lib/check/history_make.h"

#include "chaos/check/availability/failover.h"

#define MS UINT64_C(1000000)

enum { HOME, SPARE };
enum { ORDERS, HEALTH, AUDIT };

static struct history history;
static struct rto_fault stop;
static struct failover_options options;

static struct history_op *request(uint8_t kind, uint8_t region, uint16_t table, uint64_t ms,
                                  bool good)
{
    const struct history_op op = {.intended_ns = ms * MS,
                                  .invoke_ns = ms * MS,
                                  .return_ns = (ms + 5) * MS,
                                  .key = history.count,
                                  .table = table,
                                  .region = region,
                                  .kind = kind,
                                  .outcome = good ? HISTORY_OK : HISTORY_FAILED,
                                  .reason = good ? HISTORY_REASON_NONE : HISTORY_REASON_REFUSED};
    uint32_t index = history_append(&history, &op, NULL);
    return &history.ops[index];
}

static struct history_op *write_to(uint8_t region, uint16_t table, uint64_t ms, bool good)
{
    return request(HISTORY_PUT, region, table, ms, good);
}

/* One each 500 ms. Returns the last. */
static struct history_op *reads(uint8_t region, uint16_t table, uint64_t from_ms, uint64_t to_ms,
                                bool good)
{
    for (; from_ms < to_ms; from_ms += 500)
        request(HISTORY_READ, region, table, from_ms, good);
    return request(HISTORY_READ, region, table, to_ms, good);
}

static struct history_op *probe(uint8_t region, uint64_t ms)
{
    struct history_op *op = request(HISTORY_SCAN, region, HISTORY_TABLE_NONE, ms, false);
    op->role = HISTORY_EVIDENCE;
    op->probe = true;
    return op;
}

static struct failover_figures figures(void)
{
    struct failover_figures found;
    failover_measure(&history, &options, &found);
    return found;
}

#define assert_between(least_ms, most_ms)                                                          \
    do {                                                                                           \
        assert_int_equal(figures().surely_ns, (least_ms)*MS);                                      \
        assert_int_equal(figures().slowest_ns, (most_ms)*MS);                                      \
        assert_int_equal(figures().stall.surely_ns, (least_ms)*MS);                                \
        assert_int_equal(figures().stall.ns, (most_ms)*MS);                                        \
        assert_int_equal(figures().idle, (least_ms) < (most_ms));                                  \
    } while (false)

static int begin(void **state)
{
    (void)state;
    history = new_history();
    stop = (struct rto_fault){1000 * MS, UINT64_MAX, .regions = 1 << HOME};
    options = (struct failover_options){true, &stop, 1, false, &stop, 1, .keyless = NULL};
    write_to(HOME, ORDERS, 900, true);
    return 0;
}

static int forget(void **state)
{
    (void)state;
    history_deinit(&history);
    return 0;
}

static void the_read_before_the_write_fails(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 1100, 3600, false);
    reads(SPARE, ORDERS, 4000, 4000, true);
    write_to(SPARE, AUDIT, 4050, true);
    write_to(SPARE, ORDERS, 4095, true);
    assert_between(3000, 3000);
    assert_int_equal(figures().cause, FAILOVER_READ);
    assert_int_equal(figures().stall.from_ns, 1100 * MS);
    for (uint64_t ms = 5000; ms <= 9000; ms += 500) /* the program has left that Region */
        reads(HOME, HEALTH, ms, ms, false)->key = 1000;
    write_to(SPARE, ORDERS, 9500, true);
    assert_between(3000, 3000);
    assert_int_equal(figures().withheld, WITHHELD_NONE);
    assert_int_equal(figures().health_checks.ns, 4005 * MS);
    reads(HOME, ORDERS, 5000, 9000, false); /* one of its threads has not */
    assert_int_equal(figures().withheld, WITHHELD_FOR_READS);
    options.retries = false;
    assert_between(5, 5);
}

static void a_read_hangs_while_the_last_write_gets_through(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 901, 901, true)->return_ns = 4000 * MS;
    write_to(HOME, ORDERS, 4000, true);
    assert_between(3100, 3100);
}

static void failed_writes_carry_an_outage_on(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 1000, 2000, false);
    reads(SPARE, ORDERS, 2100, 2100, true);
    write_to(SPARE, ORDERS, 2200, false)->return_ns = 3900 * MS;
    write_to(SPARE, ORDERS, 3995, true);
    assert_between(3000, 3000);
}

static void health_checks_fail(void **state)
{
    (void)state;
    write_to(HOME, AUDIT, 100, true);
    probe(HOME, 1100);
    reads(HOME, HEALTH, 1600, 3600, false);
    reads(SPARE, HEALTH, 1200, 3700, true);
    write_to(SPARE, ORDERS, 4095, true);
    write_to(SPARE, AUDIT, 60000, true); /* seldom written, and without an outage of its own */
    assert_between(3000, 3000);
    assert_int_equal(figures().cause, FAILOVER_READ);
}

static void harmless_probes(void **state)
{
    (void)state;
    options.stop_count = 0;
    probe(SPARE, 1000);
    struct history_op *slow = probe(HOME, 1000);
    slow->outcome = HISTORY_OK;
    slow->return_ns = 3000 * MS;
    write_to(HOME, ORDERS, 9000, true);
    probe(HOME, 9500)->reason = HISTORY_REASON_DISCONNECTED; /* by the program's end */
    assert_between(5, 5);
    assert_false(figures().unended);
}

static void writes_move_without_a_failure(void **state)
{
    (void)state;
    struct history_op *moved = write_to(SPARE, ORDERS, 1795, true);
    assert_between(800, 800);
    assert_int_equal(figures().cause, FAILOVER_FAULT);
    stop.from_ns = 890 * MS; /* it took effect a little later */
    assert_between(895, 895);
    stop.from_ns = 1000 * MS;
    moved->intended_ns = 3995 * MS;
    moved->return_ns = 4000 * MS;
    assert_between(5, 3000);
    options.stop_count = 0; /* a fault of a link */
    assert_between(5, 5);
    options.stop_count = 1;
    moved->region = HOME;
    assert_between(5, 5);
    moved->region = SPARE;
    write_to(HOME, ORDERS, 3900, false); /* the program had not noticed the fault before */
    assert_between(100, 100);
}

static void a_circuit_breaker_is_open(void **state)
{
    (void)state;
    write_to(HOME, ORDERS, 1000, false);
    reads(SPARE, ORDERS, 5900, 5900, true);
    write_to(SPARE, ORDERS, 5995, true);
    assert_between(5000, 5000);
    stop.to_ns = 5500 * MS;
    assert_between(5000, 5000);
    stop.to_ns = 3000 * MS;
    assert_between(2000, 5000);
    options.retries = false;
    assert_between(5000, 5000);
}

static void the_program_only_reads_after_it_gave_up(void **state)
{
    (void)state;
    write_to(HOME, ORDERS, 1000, false);
    probe(HOME, 1495);
    reads(SPARE, HEALTH, 1600, 5600, true);
    write_to(SPARE, ORDERS, 5995, true);
    assert_between(500, 5000);
    assert_int_equal(figures().cause, FAILOVER_WRITE);
}

static void reads_recover_long_before_the_next_write(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 1000, 1995, false);
    reads(SPARE, ORDERS, 2100, 2100, true);
    for (uint64_t ms = 2500; ms < 9000; ms += 500)
        probe(SPARE + 1, ms);
    write_to(SPARE, ORDERS, 8995, true);
    assert_between(1000, 8000);
}

static void the_longest_stretch_is_the_lower_bound(void **state)
{
    (void)state;
    stop.from_ns = 6000 * MS;
    reads(HOME, ORDERS, 1000, 1000, false);
    reads(HOME, ORDERS, 6000, 8500, false);
    write_to(SPARE, ORDERS, 8995, true);
    assert_between(3000, 8000);
}

static void no_write_follows(void **state)
{
    (void)state;
    struct history_op *last = reads(HOME, ORDERS, 1000, 3995, false);
    assert_true(figures().unended);
    assert_between(3000, 3000);
    reads(SPARE, HEALTH, 4100, 4100, true);
    reads(HOME, ORDERS, 950, 950, true);
    assert_true(figures().unended);
    reads(SPARE, ORDERS, 3900, 3900, true);
    assert_false(figures().unended);
    assert_between(5, 5);
    options.ongoing = true;
    last->reason = HISTORY_REASON_UNFINISHED;
    assert_true(figures().unended);
}

static void the_last_read_fails_by_chance(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 1000, 1000, false);
    write_to(HOME, ORDERS, 1045, true);
    reads(HOME, ORDERS, 1100, 1100, false);
    assert_false(figures().unended);
    reads(HOME, ORDERS, 1600, 5000, false);
    assert_true(figures().unended);
}

static void writes_that_fail_to_the_end_are_no_chance(void **state)
{
    (void)state;
    write_to(HOME, ORDERS, 1000, false);
    write_to(SPARE, ORDERS, 1100, true);
    write_to(SPARE, ORDERS, 1200, false);
    assert_int_equal(figures().slowest_ns, 105 * MS);
    assert_false(figures().last_failed);
    options.ongoing = true;
    assert_true(figures().last_failed);
    write_to(SPARE, ORDERS, 2900, false);
    assert_int_equal(figures().slowest_ns, RTO_NEVER);
}

static void one_thread_waits_while_another_writes(void **state)
{
    (void)state;
    enum { KEY = 1000 };
    for (uint64_t ms = 950; ms < 9000; ms += 100) {
        write_to(SPARE, ORDERS, ms, true);
        if (ms % 500 == 50 && ms < 4000)
            reads(HOME, ORDERS, ms, ms, false)->key = KEY;
        if (ms == 4050 || ms == 7050)
            reads(SPARE, ORDERS, ms, ms, true)->key = KEY;
    }
    struct history_op *awaited = write_to(SPARE, ORDERS, 4060, true);
    awaited->key = KEY;
    assert_int_equal(figures().surely_ns, 3015 * MS);
    assert_int_equal(figures().cause, FAILOVER_READ);
    assert_int_equal(figures().stall.ns, 5 * MS);
    /* A write long after the reads have recovered has not waited for them. Another may have. */
    awaited->intended_ns = awaited->invoke_ns = 7060 * MS;
    awaited->return_ns = 7065 * MS;
    assert_int_equal(figures().surely_ns, 5 * MS);
    assert_int_equal(figures().slowest_ns, 4005 * MS);
}

static void a_hit_or_a_spared_table_is_no_way_out(void **state)
{
    (void)state;
    const struct rto_fault key = {950 * MS, UINT64_MAX, 1 << HOME, .selective = true};
    reads(HOME, ORDERS, 1000, 5000, false);
    reads(HOME, ORDERS, 5100, 5100, true)->cached = true;
    assert_true(figures().unended);
    write_to(HOME, AUDIT, 5200, true);
    reads(HOME, AUDIT, 5300, 5300, true);
    assert_false(figures().unended);
    options.faults = &key;
    options.fault_count = 1;
    assert_true(figures().unended);
}

static void reads_of_several_items_are_no_health_check(void **state)
{
    (void)state;
    write_to(SPARE, ORDERS, 950, true);
    for (uint64_t ms = 1000; ms < 5000; ms += 500)
        reads(HOME, ORDERS, ms, ms, false)->key = 0;
    reads(HOME, ORDERS, 4700, 4700, true);
    assert_true(figures().unended); /* the program may have moved there */
    write_to(SPARE, ORDERS, 1100, true);
    assert_false(figures().unended);
    reads(HOME, ORDERS, 5000, 5000, false);
    assert_true(figures().unended);
}

static void a_write_after_other_work_need_not_have_waited(void **state)
{
    (void)state;
    reads(HOME, ORDERS, 1000, 1000, false)->key = 0;
    reads(SPARE, ORDERS, 1010, 1010, true)->key = 0;
    for (uint64_t ms = 1020; ms < 1700; ms += 80)
        write_to(SPARE, AUDIT, ms, true);
    write_to(SPARE, ORDERS, 1745, true)->key = 0;
    assert_between(25, 750);
}

static void a_hot_partition_spares_other_items(void **state)
{
    (void)state;
    options.fault_count = options.stop_count = 0;
    for (uint64_t ms = 1000; ms < 6000; ms += 100) {
        if (ms < 4000)
            write_to(HOME, ORDERS, ms, false)->reason = HISTORY_REASON_THROTTLED;
        write_to(HOME, ORDERS, ms + 50, true);
    }
    assert_int_equal(figures().slowest_ns, 3055 * MS);
}

static void a_transaction_with_other_items_is_no_retry(void **state)
{
    (void)state;
    for (uint64_t ms = 1000; ms < 4000; ms += 100)
        for (uint32_t i = 0; i < 3; i++) { /* the good one has a second item */
            struct history_op *op =
                write_to(i > 0 ? SPARE : HOME, ORDERS, i > 0 ? ms + 6 : ms, i > 0);
            op->transactional = true;
            op->key = i / 2;
        }
    assert_int_equal(figures().withheld, WITHHELD_RETRIED);
}

static void a_thread_sleeps_after_a_failed_read(void **state)
{
    (void)state;
    reads(HOME, HEALTH, 800, 800, true);
    reads(HOME, HEALTH, 1000, 1000, false);
    for (uint64_t ms = 1010; ms < 3900; ms += 100)
        write_to(HOME, AUDIT, ms, true);
    assert_int_equal(figures().withheld, WITHHELD_FOR_READS);
    reads(SPARE, HEALTH, 3900, 3900, true);
    write_to(SPARE, ORDERS, 3995, true);
    assert_between(15, 3000);
}

static void a_spared_write_does_not_end_the_wait_after_one_failure(void **state)
{
    (void)state;
    stop.scoped = true;
    write_to(HOME, ORDERS, 1000, false);
    for (uint64_t ms = 1010; ms < 6000; ms += 100)
        write_to(HOME, ORDERS, ms, true);
    assert_int_equal(figures().withheld, WITHHELD_RETRIED);
    write_to(SPARE, ORDERS, 3995, true);
    assert_int_equal(figures().withheld, WITHHELD_NONE);
    assert_int_equal(figures().slowest_ns, 3000 * MS);
    for (uint64_t ms = 100; ms < 900; ms += 100) /* other clients have always written there */
        write_to(ms % 200 == 0 ? HOME : SPARE, ORDERS, ms, true);
    assert_int_equal(figures().withheld, WITHHELD_RETRIED);
}

static void all_conditions_fail_after(uint64_t from_ms)
{
    for (uint64_t ms = from_ms + 100; ms < from_ms + 2900; ms += 100)
        write_to(SPARE, ORDERS, ms, false)->reason = HISTORY_REASON_CONDITION;
    assert_int_not_equal(figures().withheld, WITHHELD_NONE);
    write_to(SPARE, ORDERS, from_ms + 2995, true);
    assert_int_equal(figures().withheld, WITHHELD_NONE);
    assert_int_equal(figures().surely_ns, 105 * MS);
    assert_int_equal(figures().slowest_ns, 3000 * MS);
}

static void failed_conditions_do_not_end_a_write_that_was_given_up(void **state)
{
    (void)state;
    write_to(HOME, ORDERS, 1000, false);
    all_conditions_fail_after(1000);
}

static void failed_conditions_do_not_end_a_pause(void **state)
{
    (void)state;
    stop.from_ns = 3000 * MS;
    for (uint64_t ms = 1000; ms < 3000; ms += 100)
        write_to(HOME, ORDERS, ms, true);
    probe(HOME, 3000);
    all_conditions_fail_after(3000);
}

static void one_failed_condition_ends_only_a_write_without_an_answer(void **state)
{
    (void)state;
    struct history_op *first = write_to(HOME, ORDERS, 1000, false);
    struct history_op *retry = write_to(SPARE, ORDERS, 3000, false);
    retry->reason = HISTORY_REASON_CONDITION;
    assert_int_equal(figures().withheld, WITHHELD_RETRIED);
    retry->key = first->key;
    retry->digest = first->digest = 1;
    first->outcome = HISTORY_INFO;
    assert_int_equal(figures().withheld, WITHHELD_NONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, forget)
    const struct CMUnitTest tests[] = {
        TEST(a_hit_or_a_spared_table_is_no_way_out),
        TEST(reads_of_several_items_are_no_health_check),
        TEST(the_read_before_the_write_fails),
        TEST(a_read_hangs_while_the_last_write_gets_through),
        TEST(failed_writes_carry_an_outage_on),
        TEST(health_checks_fail),
        TEST(harmless_probes),
        TEST(one_failed_condition_ends_only_a_write_without_an_answer),
        TEST(failed_conditions_do_not_end_a_write_that_was_given_up),
        TEST(failed_conditions_do_not_end_a_pause),
        TEST(a_spared_write_does_not_end_the_wait_after_one_failure),
        TEST(a_hot_partition_spares_other_items),
        TEST(a_transaction_with_other_items_is_no_retry),
        TEST(a_thread_sleeps_after_a_failed_read),
        TEST(a_write_after_other_work_need_not_have_waited),
        TEST(writes_move_without_a_failure),
        TEST(a_circuit_breaker_is_open),
        TEST(the_program_only_reads_after_it_gave_up),
        TEST(reads_recover_long_before_the_next_write),
        TEST(the_longest_stretch_is_the_lower_bound),
        TEST(no_write_follows),
        TEST(writes_that_fail_to_the_end_are_no_chance),
        TEST(one_thread_waits_while_another_writes),
        TEST(the_last_read_fails_by_chance)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
