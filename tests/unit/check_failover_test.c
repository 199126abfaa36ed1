/* SPDX-License-Identifier: Apache-2.0 */
/* What programs do when a write fails. The twin is a random program that times itself. */

#include "tests/lib/check/history_make.h"

#include "chaos/check/availability/failover.h"
#include "chaos/history/items.h"

#define MS UINT64_C(1000000)

static struct history history;
static bool retries;

static struct history_op *attempt(uint32_t key, uint64_t from_ms, uint64_t to_ms, bool good)
{
    const struct history_op op = {.intended_ns = from_ms * MS,
                                  .invoke_ns = from_ms * MS,
                                  .return_ns = to_ms * MS,
                                  .key = key,
                                  .kind = HISTORY_PUT,
                                  .outcome = good ? HISTORY_OK : HISTORY_INFO};
    uint32_t index = history_append(&history, &op, NULL);
    return &history.ops[index];
}

static struct failover_figures figures(void)
{
    const struct rto_fault fault = {1000 * MS, UINT64_MAX, .regions = 1};
    struct failover_figures found;
    failover_measure(
        &history, &(struct failover_options){retries, &fault, 1, false, &fault, 1, .keyless = NULL},
        &found);
    return found;
}

static int write_once(void **state)
{
    (void)state;
    history = new_history();
    retries = true;
    attempt(1, 900, 905, true);
    return 0;
}

static int forget(void **state)
{
    (void)state;
    history_deinit(&history);
    return 0;
}

static void a_write_moves_to_another_region(void **state)
{
    (void)state;
    attempt(1, 0, 9000, false)->role = HISTORY_EVIDENCE;
    attempt(1, 0, 800, true)->kind = HISTORY_READ;
    assert_int_equal(figures().slowest_ns, 5 * MS);
    attempt(1, 1000, 1501, false)->role = HISTORY_FURTHER;
    assert_int_equal(figures().slowest_ns, RTO_NEVER);
    assert_int_equal(figures().stall.ns, RTO_NEVER);
    assert_int_equal(figures().items.never, 1);
    attempt(1, 1500, 1514, true)->region = 1;
    assert_int_equal(figures().slowest_ns, 514 * MS);
    assert_int_equal(figures().slowest_op, 3);
    assert_int_equal(figures().given_up, 0);
    assert_int_equal(figures().stall.from_ns, 1000 * MS);
    attempt(1, 2000, 2001, false)->region = 1; /* which no fault has struck */
    assert_int_equal(figures().items.max_ns, 514 * MS);
}

static void others_write_the_hot_item_meanwhile(void **state)
{
    (void)state;
    for (uint64_t at = 1000; at < 60000; at += 100)
        attempt(1, at, at + 5, true);
    attempt(1, 1010, 1011, false)->call = 7;
    attempt(1, 51000, 51010, true)->call = 7;
    assert_int_equal(figures().surely_ns, 50000 * MS);
    assert_int_equal(figures().stall.ns, 100 * MS);
}

static void a_write_is_given_up(void **state)
{
    (void)state;
    attempt(1, 1000, 1001, false);
    attempt(1, 1100, 1101, false);
    attempt(2, 1110, 1120, true)->table = 1;
    attempt(2, 1200, 1210, true);
    attempt(1, 61000, 61005, true);
    assert_int_equal(figures().slowest_ns, 210 * MS);
    assert_int_equal(figures().given_up, 1);
    attempt(1, 6000, 6005, true); /* a retry, or not */
    assert_int_equal(figures().slowest_ns, 5005 * MS);
    assert_int_equal(figures().surely_ns, 210 * MS);
    retries = false;
    assert_int_equal(figures().slowest_ns, 210 * MS);
    assert_int_equal(figures().given_up, 2);
}

static void the_last_write_fails_by_chance(void **state)
{
    (void)state;
    attempt(2, 1000, 1001, false);
    attempt(2, 1050, 1055, true);
    attempt(3, 1100, 1101, false);
    assert_int_equal(figures().slowest_ns, 55 * MS);
    attempt(3, 5000, 5001, false);
    assert_int_equal(figures().slowest_ns, RTO_NEVER);
}

static void a_conflict_ends_with_the_write_that_it_met(void **state)
{
    (void)state;
    attempt(2, 1000, 3500, true);
    attempt(2, 1300, 1301, false)->reason = HISTORY_REASON_CONFLICT;
    assert_int_equal(figures().slowest_ns, 2500 * MS);
}

static void conflicts_and_unknown_items(void **state)
{
    (void)state;
    attempt(2, 1000, 1001, false)->reason = HISTORY_REASON_CONFLICT;
    attempt(2, 4000, 4005, true);
    attempt(3, 1100, 1105, true);
    assert_int_equal(figures().surely_ns, 3005 * MS);
    attempt(HISTORY_KEY_NONE, 5000, 5001, false)->table = HISTORY_TABLE_NONE;
    attempt(4, 9000, 9005, true);
    assert_int_equal(figures().slowest_ns, 4005 * MS);
    assert_int_equal(figures().given_up, 0);
}

/* ---- The twin ---- */

enum { THREADS = 5, WRITES = 12, CLOCK_MS = 60000 };

struct stopwatch {
    uint64_t slowest_ms, item_ms[THREADS];
    bool waiting[CLOCK_MS], succeeded[CLOCK_MS];
};

/* With `hot`, all threads write one item and their SDK retries. Else each retries its own item. */
static void run_thread(struct rng *rng, uint32_t thread, bool hot, struct stopwatch *watch)
{
    uint64_t now = 1000;
    for (uint32_t write = 0; write < WRITES; write++) {
        uint64_t from = now += 1 + rng_below(rng, 300);
        uint64_t failures = write == 0 ? 0 : write == 1 ? 1 : rng_below(rng, 4);
        for (uint64_t i = 0; i <= failures; i++) {
            uint64_t start = now + (i == 0 ? 0 : rng_below(rng, 900));
            now = start + 1 + rng_below(rng, 200);
            attempt(hot ? 1 : thread, start, now, i == failures)->call =
                hot ? 1 + write * THREADS + thread : 0;
        }
        numbers_raise(&watch->slowest_ms, now - from);
        numbers_raise(&watch->item_ms[thread], failures > 0 ? now - from : 0);
        watch->succeeded[now] = true;
        while (from < now)
            watch->waiting[from++] = true;
    }
}

static void against_a_stopwatch(void **state)
{
    (void)state;
    struct rng rng;
    rng_init(&rng, 5);
    for (int round = 0; round < 200; round++) {
        struct stopwatch watch = {0};
        uint64_t stall_ms = 0, stalled_ms = 0;
        bool hot = round % 2 == 0;
        history.count = 0;
        for (uint32_t thread = 0; thread < THREADS; thread++)
            run_thread(&rng, thread, hot, &watch);
        for (uint32_t ms = 0; ms < CLOCK_MS; ms++) {
            stalled_ms = (watch.succeeded[ms] ? 0 : stalled_ms) + watch.waiting[ms];
            numbers_raise(&stall_ms, stalled_ms);
        }
        const struct failover_figures found = figures();
        assert_int_equal(found.slowest_ns, watch.slowest_ms * MS);
        assert_int_equal(found.surely_ns, found.slowest_ns);
        assert_int_equal(found.stall.ns, stall_ms * MS);
        assert_int_equal(found.given_up, 0);
        if (hot)
            continue;
        numbers_sort(watch.item_ms, THREADS);
        assert_int_equal(found.items.count, THREADS);
        assert_int_equal(found.items.median_ns, watch.item_ms[THREADS / 2] * MS);
        assert_int_equal(found.items.max_ns, watch.item_ms[THREADS - 1] * MS);
    }
}

static struct history_op *reject(uint32_t key, uint64_t at_ms)
{
    struct history_op *op = attempt(key, at_ms, at_ms + 1, false);
    op->outcome = HISTORY_FAILED;
    op->reason = HISTORY_REASON_CONDITION;
    return op;
}

static void retries_end_in_a_failed_condition(void **state)
{
    (void)state;
    reject(1, 950); /* a first try */
    attempt(2, 1000, 1001, false)->call = 7;
    reject(2, 1100)->call = 7;
    attempt(3, 1000, 1001, false);
    attempt(3, 1050, 1051, false);
    reject(3, 1100);
    attempt(HISTORY_KEY_NONE, 1000, 1001, false);
    assert_int_equal(figures().rejected, 2);
    assert_int_equal(figures().untraced, 1);
}

static void one_table_does_not_recover(void **state)
{
    (void)state;
    attempt(2, 1000, 1001, false)->table = 1;
    assert_int_equal(figures().stuck_tables, 1);
    assert_int_equal(figures().others_ns, 5 * MS);
    struct history_op *unnamed = attempt(HISTORY_KEY_NONE, 500, 900, true);
    unnamed->table = HISTORY_TABLE_NONE; /* it may be the stuck one */
    assert_int_equal(figures().others_ns, 5 * MS);
    attempt(1, 1000, 3000, false)->kind = HISTORY_READ;
    attempt(1, 3000, 3005, true)->kind = HISTORY_READ;
    attempt(1, 3005, 3010, true);
    assert_true(figures().others_ns >= 2010 * MS); /* the write waited for its read */
    attempt(1, 3100, 3101, false);
    attempt(1, 3200, 3201, true);
    attempt(1, 3300, 3301, false); /* perhaps by chance, so its wait is not known */
    assert_int_equal(figures().stuck_tables, 1);
    assert_int_equal(figures().others_ns, 0);
}

static void throttle(uint32_t key, uint64_t from_ms, uint64_t to_ms)
{
    struct history_op *op = attempt(key, from_ms, to_ms, false);
    op->outcome = HISTORY_FAILED;
    op->reason = HISTORY_REASON_THROTTLED;
}

static void a_throttled_item_does_not_stall_its_table(void **state)
{
    (void)state;
    for (uint64_t ms = 1000; ms < 9000; ms += 1500) { /* a batch gives item 2 back */
        throttle(2, ms, ms + 1);
        attempt(1, ms, ms + 1, true);
    }
    assert_int_equal(figures().throttled_items, 1);
    assert_int_equal(figures().slowest_ns, RTO_NEVER);
    assert_int_equal(figures().stall.ns, 5 * MS);
    throttle(3, 8000, 8001); /* single writes, before and after the last good one */
    throttle(3, 8604, 8605);
    assert_int_equal(figures().throttled_items, 2);
    assert_int_equal(figures().stall.ns, 5 * MS);
    throttle(1, 8700, 8701); /* now no item is known to be served */
    assert_int_equal(figures().throttled_items, 0);
    assert_int_equal(figures().stall.ns, RTO_NEVER);
}

static void a_waiting_write_ends_that_of_a_refused_one(void **state)
{
    (void)state;
    attempt(2, 1000, 3000, true);
    throttle(2, 1300, 1301);
    assert_int_equal(figures().slowest_ns, 2000 * MS);
}

static void the_outage_of_a_read_names_no_other_table(void **state)
{
    (void)state;
    attempt(1, 1000, 3000, true)->kind = HISTORY_READ;
    attempt(2, 3000, 3005, true)->table = 1;
    assert_int_equal(figures().stall.ns, 2005 * MS);
    assert_int_equal(figures().stall.table, HISTORY_TABLE_NONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, write_once, forget)
    const struct CMUnitTest tests[] = {TEST(a_write_moves_to_another_region),
                                       TEST(others_write_the_hot_item_meanwhile),
                                       TEST(a_write_is_given_up),
                                       TEST(retries_end_in_a_failed_condition),
                                       TEST(one_table_does_not_recover),
                                       TEST(a_waiting_write_ends_that_of_a_refused_one),
                                       TEST(the_outage_of_a_read_names_no_other_table),
                                       TEST(a_throttled_item_does_not_stall_its_table),
                                       TEST(the_last_write_fails_by_chance),
                                       TEST(conflicts_and_unknown_items),
                                       TEST(a_conflict_ends_with_the_write_that_it_met),
                                       TEST(against_a_stopwatch)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
