/* SPDX-License-Identifier: Apache-2.0 */
/* Seeded programs with several tables. Each knows how long its orders waited, and the bounds of the
 * failover time must hold that wait, whatever else the program writes. A request takes 5 ms. */

#include "tests/lib/check/history_make.h"

#include <stdlib.h>

#include "chaos/check/availability/failover.h"
#include "chaos/history/items.h"

#define MS UINT64_C(1000000)

enum { HOME, SPARE };
enum { ORDERS, ACCOUNTS, LOG, PRICES, REPORTS, HEALTH, TABLE_COUNT };
enum { FAULT_MS = 10000, END_MS = 40000, FOREVER_MS = 1000000, SEEDS = 2000 };

/* What the program asks before each order. The front door does not see the last one. */
enum gate { ONE_ITEM, NEW_ITEM, BATCH, QUERY, PROBE, OUTSIDE, GATE_COUNT };
/* What it does if that fails. */
enum reaction { RETRY, BACK_OFF, SLEEP, DROP, IGNORE, REACTION_COUNT };
enum log { NO_LOG, HEARTBEAT, ERRORS, LOG_COUNT };

struct program {
    enum gate gate;
    enum reaction reaction;
    enum log log;
    uint8_t log_region;
    uint64_t pace_ms, fault_ms, move_ms; /* it moves to SPARE after waiting for move_ms */
    bool health_checks, reports;
};

static struct history history;

static struct history_op *request(uint8_t kind, uint8_t region, uint16_t table, uint32_t item,
                                  uint64_t ms, bool good)
{
    struct history_op op = make_op(kind, item * TABLE_COUNT + table, ms * MS, (ms + 5) * MS);
    op.table = table;
    op.region = region;
    op.outcome = good ? HISTORY_OK : HISTORY_FAILED;
    op.reason = good ? HISTORY_REASON_NONE : HISTORY_REASON_REFUSED;
    uint32_t index = history_append(&history, &op, NULL);
    return &history.ops[index];
}

static void write_to(uint8_t region, uint16_t table, uint64_t ms)
{
    request(HISTORY_PUT, region, table, history.count, ms, true);
}

static bool serves(const struct program *program, uint8_t region, uint64_t ms)
{
    return region != HOME || ms < FAULT_MS || ms >= FAULT_MS + program->fault_ms;
}

static bool ask(const struct program *program, uint8_t region, uint32_t order, uint64_t ms)
{
    bool good = serves(program, region, ms);
    if (program->gate == OUTSIDE || (program->gate == PROBE && good))
        return good;
    if (program->gate == BATCH) /* the fault spares its other item */
        request(HISTORY_READ, region, ACCOUNTS, 1, ms, true);
    struct history_op *op =
        request(HISTORY_READ, region, ACCOUNTS, program->gate == NEW_ITEM ? order : 0, ms, good);
    if (program->gate >= QUERY)
        op->key = HISTORY_KEY_NONE;
    if (program->gate == PROBE) {
        op->table = HISTORY_TABLE_NONE;
        op->role = HISTORY_EVIDENCE;
        op->probe = true;
    }
    return good;
}

/* Returns the longest wait for an order, or FOREVER_MS. */
static uint64_t take_orders(const struct program *program)
{
    uint64_t failed_ms = 0, longest_ms = 5;
    uint8_t region = HOME;
    uint32_t order = 0;
    for (uint64_t ms = 500; ms < END_MS;) {
        if (failed_ms != 0 && ms - failed_ms >= program->move_ms)
            region = SPARE;
        bool good = ask(program, region, order, ms);
        if (!good && program->log == ERRORS)
            write_to(program->log_region, LOG, ms + 6);
        if (good || program->reaction == IGNORE) {
            write_to(region, ORDERS, ms + 12);
            numbers_raise(&longest_ms, failed_ms == 0 ? 0 : ms + 17 - failed_ms);
            failed_ms = 0;
            order++;
            ms += program->pace_ms;
            continue;
        }
        failed_ms = failed_ms == 0 ? ms : failed_ms;
        order += program->reaction == DROP;
        const uint64_t pauses_ms[] = {[RETRY] = 100,
                                      [BACK_OFF] = 50 + ms - failed_ms,
                                      [SLEEP] = 3000,
                                      [DROP] = program->pace_ms};
        ms += pauses_ms[program->reaction];
    }
    return failed_ms == 0 ? longest_ms : FOREVER_MS;
}

/* None of this waits for anything. */
static void do_other_work(const struct program *program)
{
    for (uint64_t ms = 10; ms < 200; ms += 10)
        write_to(HOME, ms < 100 ? PRICES : ACCOUNTS, ms);
    for (uint64_t ms = 503; ms < END_MS && program->log == HEARTBEAT; ms += 200)
        write_to(program->log_region, LOG, ms);
    for (uint64_t ms = 507; ms < END_MS && program->health_checks; ms += 500)
        for (uint8_t region = HOME; region <= SPARE; region++)
            request(HISTORY_READ, region, HEALTH, 0, ms, serves(program, region, ms));
    for (uint64_t ms = 300; ms < END_MS && program->reports; ms += 35000)
        write_to(HOME, REPORTS, ms);
}

static int by_answer(const void *a, const void *b)
{
    const struct history_op *x = a, *y = b;
    return numbers_order(x->return_ns, y->return_ns);
}

/* Frees the history. */
static struct failover_figures measure(uint64_t fault_ms)
{
    const struct rto_fault stop = {FAULT_MS * MS, (FAULT_MS + fault_ms) * MS, .regions = 1 << HOME};
    const struct failover_options options = {true, &stop, 1, false, &stop, 1, .keyless = NULL};
    struct failover_figures figures;
    qsort(history.ops, history.count, sizeof(*history.ops), by_answer);
    failover_measure(&history, &options, &figures);
    /* The judge adds this. */
    figures.untried = history.ops[history.count - 1].return_ns < (FAULT_MS + 20) * MS;
    history_deinit(&history);
    return figures;
}

static struct program draw_program(uint64_t seed)
{
    struct rng rng;
    struct program program;
    rng_init(&rng, seed);
    program.gate = (enum gate)rng_below(&rng, GATE_COUNT);
    program.reaction = (enum reaction)rng_below(&rng, REACTION_COUNT);
    program.log = (enum log)rng_below(&rng, LOG_COUNT);
    program.log_region = rng_one_in(&rng, 2) ? HOME : SPARE;
    /* Without reads only the pause shows the wait, and that needs frequent orders. */
    program.pace_ms = rng_between(&rng, 50, program.gate < PROBE && seed % 2 ? 6000 : 200);
    program.fault_ms = rng_one_in(&rng, 3) ? FOREVER_MS : rng_between(&rng, 1500, 8000);
    program.move_ms = rng_one_in(&rng, 2) ? FOREVER_MS : rng_between(&rng, 1500, 6000);
    program.health_checks = rng_one_in(&rng, 3) && program.pace_ms <= 200;
    program.reports = rng_one_in(&rng, 3);
    return program;
}

static bool holds_wait(const struct program *program, uint64_t waited_ms, uint64_t least_ms,
                       uint64_t most_ms)
{
    /* The wait may be timed from a health check or from the fault. */
    uint64_t early_ms = program->gate == OUTSIDE || program->health_checks ? 700 : 20;
    /* A pause is seen only if it exceeds the other waits by twice the pace. */
    uint64_t unseen_ms = 100 + (program->gate >= PROBE ? 2 * program->pace_ms : 0);
    if (program->gate == OUTSIDE && program->health_checks) /* the first one fails later */
        unseen_ms += 500;
    /* Failed reads beside good writes may be those of a thread that waits. */
    uint64_t doubt_ms = program->reaction == IGNORE ? program->fault_ms + program->pace_ms : 0;
    return least_ms <= waited_ms + early_ms && most_ms + unseen_ms >= waited_ms &&
           most_ms <= waited_ms + doubt_ms + 1000 + early_ms;
}

static void the_bounds_hold_the_wait_of_each_program(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        const struct program program = draw_program(seed);
        history = new_history();
        do_other_work(&program);
        uint64_t waited_ms = take_orders(&program);
        const struct failover_figures figures = measure(program.fault_ms);
        uint64_t most_ms = failover_is_open(&figures) ? FOREVER_MS : figures.slowest_ns / MS;
        if (!holds_wait(&program, waited_ms, figures.surely_ns / MS, most_ms))
            fail_msg("seed %u: the orders waited %u ms, and the bounds are %u and %u ms", seed,
                     (unsigned)waited_ms, (unsigned)(figures.surely_ns / MS), (unsigned)most_ms);
    }
}

/* One thread reads its account in HOME for 3 s, and then in this Region. Another writes orders. */
static struct failover_figures beside_another_thread(uint8_t region)
{
    history = new_history();
    for (uint64_t ms = 9000; ms <= 13000; ms += 100) {
        request(HISTORY_READ, ms < 13000 ? HOME : region, ACCOUNTS, 1, ms,
                ms < FAULT_MS || ms == 13000);
        request(HISTORY_READ, SPARE, ACCOUNTS, 2, ms + 10, true);
        write_to(SPARE, ORDERS, ms + 20);
    }
    return measure(3000);
}

static void a_read_that_moves_may_be_the_wait_of_one_thread(void **state)
{
    (void)state;
    const struct failover_figures figures = beside_another_thread(SPARE);
    assert_int_equal(figures.slowest_ns, 3025 * MS);
    assert_int_equal(figures.surely_ns, 5 * MS);
    assert_int_equal(figures.stall.ns, 5 * MS);
    assert_int_equal(beside_another_thread(HOME).slowest_ns, 3025 * MS);
    assert_int_equal(figures.cause, FAILOVER_REREAD);
    assert_int_equal(figures.cause_table, ACCOUNTS);
}

static void reads_of_different_items_move_together(void **state)
{
    (void)state;
    history = new_history();
    for (uint32_t ms = FAULT_MS; ms <= 13000; ms += 100) {
        request(HISTORY_READ, ms < 13000 ? HOME : SPARE, ACCOUNTS, ms, ms, ms == 13000);
        write_to(SPARE, ORDERS, ms + 20);
    }
    assert_int_equal(measure(3000).slowest_ns, 3025 * MS);
}

/* A transaction fails for 3 s. A put of this item precedes each try, and one follows the last. */
static struct failover_figures retry_beside_puts(uint32_t item, bool one_body, bool conflicts,
                                                 bool recovers)
{
    history = new_history();
    for (uint32_t ms = FAULT_MS; ms <= 13000; ms += 100) {
        request(HISTORY_PUT, HOME, ORDERS, item, ms, true)->digest = 1;
        struct history_op *op =
            request(HISTORY_PUT, HOME, ORDERS, 0, ms + 10, recovers && ms == 13000);
        op->transactional = true;
        op->digest = one_body ? 2 : ms;
        if (conflicts && op->outcome != HISTORY_OK)
            op->reason = HISTORY_REASON_CONFLICT;
    }
    request(HISTORY_PUT, HOME, ORDERS, item, 13100, true)->digest = 1;
    return measure(3000);
}

static void other_writes_do_not_end_a_write_that_is_retried(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 8; i++) {
        uint32_t item = i / 2 % 2;
        bool one_body = i % 2, conflicts = i >= 4;
        const struct failover_figures figures = retry_beside_puts(item, one_body, conflicts, true);
        assert_false(failover_is_open(&figures));
        assert_int_equal(figures.slowest_ns, 3005 * MS);
        assert_int_equal(figures.surely_ns, (item == 0 ? 95 : 3005) * MS);
        assert_int_equal(retry_beside_puts(item, one_body, conflicts, false).withheld,
                         WITHHELD_RETRIED);
    }
}

static void puts_do_not_end_the_outage_of_transactions(void **state)
{
    (void)state;
    history = new_history();
    for (uint32_t ms = FAULT_MS; ms <= 13000; ms += 100) {
        write_to(HOME, ORDERS, ms);
        request(HISTORY_PUT, HOME, ORDERS, ms, ms + 10, ms == 13000)->transactional = true;
    }
    const struct failover_figures figures = measure(3000);
    assert_int_equal(figures.surely_ns, 95 * MS);
    assert_int_equal(figures.slowest_ns, 3005 * MS);
}

/* Of two transactions that look alike, the second fails for 3 s. */
static void spared_writes_do_not_end_the_outage_of_the_others(void **state)
{
    (void)state;
    struct rto_fault stop = {FAULT_MS * MS, 13000 * MS, .regions = 1 << HOME};
    struct failover_options options = {true, &stop, 1, false, &stop, 1, .keyless = NULL};
    struct failover_figures figures;
    history = new_history();
    for (uint32_t ms = FAULT_MS; ms < 15000; ms += 50)
        request(HISTORY_PUT, HOME, ORDERS, 0, ms, ms % 100 == 0 || ms > 13000)->transactional =
            true;
    failover_measure(&history, &options, &figures);
    assert_int_equal(figures.slowest_ns, 55 * MS); /* errors by chance */
    stop.scoped = true;
    for (uint32_t faults = 0; faults < 2; faults++) { /* without one, capacity is lacking */
        options.fault_count = options.stop_count = faults;
        failover_measure(&history, &options, &figures);
        assert_int_equal(figures.surely_ns, 55 * MS);
        assert_in_range(figures.slowest_ns, 3005 * MS, 3200 * MS);
        assert_false(failover_is_open(&figures));
    }
    history_deinit(&history);
}

static void a_write_is_retried_beyond_a_failed_condition(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool recovers = i % 2;
        history = new_history();
        for (uint32_t ms = FAULT_MS; ms <= 13000; ms += 100) {
            bool good = recovers && ms == 13000;
            struct history_op *op =
                request(HISTORY_PUT, ms == FAULT_MS ? HOME : SPARE, ORDERS, 0, ms, good);
            op->transactional = i < 2;
            if (ms > FAULT_MS && !good)
                op->reason = HISTORY_REASON_CONDITION;
        }
        const struct failover_figures figures = measure(FOREVER_MS);
        assert_int_equal(figures.surely_ns, 105 * MS);
        assert_int_equal(figures.slowest_ns, 3005 * MS);
        assert_int_equal(failover_is_open(&figures), !recovers);
    }
}

static void a_retry_may_come_long_after_a_failed_condition(void **state)
{
    (void)state;
    history = new_history();
    request(HISTORY_PUT, HOME, ORDERS, 0, FAULT_MS, false);
    request(HISTORY_PUT, SPARE, ORDERS, 0, FAULT_MS + 10, false)->reason = HISTORY_REASON_CONDITION;
    request(HISTORY_PUT, SPARE, ORDERS, 0, FAULT_MS + 2000, true);
    assert_int_equal(measure(FOREVER_MS).slowest_ns, 2005 * MS);
}

static void rare_conflicts_are_no_long_wait(void **state)
{
    (void)state;
    history = new_history();
    for (uint32_t ms = 100; ms < 20000; ms += 100) {
        struct history_op *op = request(HISTORY_PUT, HOME, ORDERS, 0, ms, ms % 3000 != 0);
        op->transactional = true;
        op->digest = ms;
        op->reason = op->outcome == HISTORY_OK ? HISTORY_REASON_NONE : HISTORY_REASON_CONFLICT;
    }
    const struct failover_figures figures = measure(0);
    assert_false(failover_is_open(&figures));
    assert_int_equal(figures.slowest_ns, 105 * MS);
}

static void a_read_is_repeated_until_its_item_has_come(void **state)
{
    (void)state;
    for (int of_many = 0; of_many < 2; of_many++) {
        history = new_history();
        for (uint32_t ms = FAULT_MS - 100; ms <= 13000; ms += 100) {
            struct history_op *op = request(HISTORY_READ, ms <= FAULT_MS ? HOME : SPARE, ACCOUNTS,
                                            0, ms, ms != FAULT_MS);
            op->of_many = of_many;
            op->returned = ms < FAULT_MS || ms == 13000;
            op->saw = op->returned > 0 ? HISTORY_SAW_VALUE : HISTORY_SAW_ABSENT;
            write_to(SPARE, ORDERS, ms + 20);
        }
        assert_int_equal(measure(FOREVER_MS).slowest_ns, 3025 * MS);
    }
}

static void a_loaded_table_needs_no_write_after_its_key_is_lost(void **state)
{
    (void)state;
    const struct rto_fault keyless[TABLE_COUNT] = {
        [ACCOUNTS] = {FAULT_MS * MS, UINT64_MAX, .regions = 1 << HOME}};
    const struct failover_options options = {.retries = true, .keyless = keyless};
    struct failover_figures figures;
    history = new_history();
    write_to(HOME, ACCOUNTS, 100);
    request(HISTORY_READ, HOME, ACCOUNTS, 0, 200, true);
    write_to(SPARE, ORDERS, 300);
    failover_measure(&history, &options, &figures);
    assert_int_equal(figures.withheld, WITHHELD_FOR_KEY);
    assert_int_equal(figures.withheld_table, ACCOUNTS);
    request(HISTORY_READ, SPARE, ACCOUNTS, 0, 12000, true);
    failover_measure(&history, &options, &figures);
    assert_int_equal(figures.withheld, WITHHELD_NONE);
    history_deinit(&history);
}

/* The orders move at once. They then pause up to to_ms, while a cache is read up to reads_ms. */
static struct failover_figures poll_cache(uint64_t reads_ms, uint64_t to_ms)
{
    const struct rto_fault stop = {FAULT_MS * MS, UINT64_MAX, .regions = 1 << HOME};
    const struct failover_options options = {true, &stop, 1, false, &stop, 1, .keyless = NULL};
    struct failover_figures figures;
    history = new_history();
    request(HISTORY_PUT, HOME, ORDERS, 0, FAULT_MS, false);
    request(HISTORY_PUT, SPARE, ORDERS, 0, FAULT_MS + 6, true);
    for (uint64_t ms = 550; ms < END_MS; ms += 100) {
        uint8_t region = ms < FAULT_MS ? HOME : SPARE;
        if (ms % 500 == 50 && ms > FAULT_MS - 1500 && ms < FAULT_MS + 100)
            write_to(region, HEALTH, ms + 20); /* a flag that names the Region */
        if (ms < FAULT_MS || ms > to_ms)
            write_to(region, ORDERS, ms);
        else if (ms < reads_ms)
            request(HISTORY_READ, region, PRICES, 0, ms, true)->cached = true;
    }
    failover_measure(&history, &options, &figures);
    history_deinit(&history);
    return figures;
}

static void a_stale_cache_may_hold_up_writes_after_their_move(void **state)
{
    (void)state;
    assert_int_equal(poll_cache(END_MS, FAULT_MS + 4000).slowest_ns, 4044 * MS);
    assert_int_equal(poll_cache(END_MS, FAULT_MS + 4000).withheld, WITHHELD_NONE);
    assert_int_equal(poll_cache(END_MS, END_MS).withheld, WITHHELD_AT_FAILURE);
    assert_int_equal(poll_cache(FAULT_MS + 500, FAULT_MS + 4000).slowest_ns, 11 * MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bounds_hold_the_wait_of_each_program),
        cmocka_unit_test(other_writes_do_not_end_a_write_that_is_retried),
        cmocka_unit_test(a_loaded_table_needs_no_write_after_its_key_is_lost),
        cmocka_unit_test(puts_do_not_end_the_outage_of_transactions),
        cmocka_unit_test(spared_writes_do_not_end_the_outage_of_the_others),
        cmocka_unit_test(a_write_is_retried_beyond_a_failed_condition),
        cmocka_unit_test(a_stale_cache_may_hold_up_writes_after_their_move),
        cmocka_unit_test(a_retry_may_come_long_after_a_failed_condition),
        cmocka_unit_test(rare_conflicts_are_no_long_wait),
        cmocka_unit_test(a_read_is_repeated_until_its_item_has_come),
        cmocka_unit_test(reads_of_different_items_move_together),
        cmocka_unit_test(a_read_that_moves_may_be_the_wait_of_one_thread)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
