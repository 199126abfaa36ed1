/* SPDX-License-Identifier: Apache-2.0 */
/* Seeded programs with two threads. One meets a fault, and knows how long its orders waited. The
 * other writes the same table all the time. A request takes 5 ms. */

#include "tests/lib/check/history_make.h"

#include <stdlib.h>

#include "chaos/check/availability/failover.h"
#include "chaos/history/items.h"
#include "conflict/base/array.h"

#define MS UINT64_C(1000000)

enum { HOME, SPARE };
enum { ORDERS, ACCOUNTS, HEALTH, TABLE_COUNT };
enum { FAULT_MS = 5000, END_MS = 25000, FOREVER_MS = 1000000, SEEDS = 6000 };

/* The first request of an order. A put follows a read. The front door does not see OUTSIDE. */
enum step { GET, QUERY, OUTSIDE, PUT, TRANSACTION, STEP_COUNT };
enum item { OWN, SHARED, OF_ORDER, OF_TRY, ITEM_COUNT };
/* FALL_BACK repeats each failed request in SPARE at once. */
enum reaction { RETRY, BACK_OFF, FALL_BACK, REACTION_COUNT };
/* Why the other thread goes on. */
enum luck { SPARED, ELSEWHERE, MOVES, LUCK_COUNT };

struct program {
    enum step step;
    enum item item;
    enum reaction reaction;
    enum luck luck;
    uint16_t table; /* that is read */
    uint64_t pace_ms, fault_ms, move_ms;
    uint64_t lag_ms; /* for so long after the first move, SPARE lacks what the orders need */
    bool timestamps, health_checks;
};

static struct history history;

static struct history_op *request(enum step step, uint8_t region, uint16_t table, uint32_t item,
                                  uint64_t ms, bool good)
{
    struct history_op op = make_op(step >= PUT ? HISTORY_PUT : HISTORY_READ,
                                   step == QUERY ? HISTORY_KEY_NONE : item * TABLE_COUNT + table,
                                   ms * MS, (ms + 5) * MS);
    op.table = table;
    op.region = region;
    op.client = history.count;
    op.transactional = step == TRANSACTION;
    op.saw = good ? HISTORY_SAW_VALUE : HISTORY_SAW_NOTHING;
    op.digest = step == QUERY ? 1 + item : 0;
    op.returned = good && step == QUERY;
    op.outcome = good ? HISTORY_OK : HISTORY_FAILED;
    op.reason = good ? HISTORY_REASON_NONE : HISTORY_REASON_REFUSED;
    uint32_t index = history_append(&history, &op, NULL);
    return &history.ops[index];
}

static bool serves(const struct program *program, uint8_t region, uint64_t ms)
{
    return region != HOME || ms < FAULT_MS || ms >= FAULT_MS + program->fault_ms;
}

/* The numbers of one thread's orders are even, and those of the other are odd. */
static bool try_order(const struct program *program, uint8_t region, uint32_t order, uint64_t ms,
                      bool good)
{
    uint32_t unique = 5000 + history.count;
    const uint32_t items[] = {
        [OWN] = 1 + order % 2, [SHARED] = 0, [OF_ORDER] = 3 + order, [OF_TRY] = unique};
    if (program->step >= PUT)
        request(program->step, region, ORDERS, items[program->item], ms, good)->digest =
            program->timestamps || program->item == OF_TRY ? unique : 1 + order;
    else if (program->step != OUTSIDE)
        request(program->step, region, program->table, items[program->item], ms, good);
    if (good && program->step < PUT)
        request(PUT, region, ORDERS, 5000 + history.count, ms + 6, true);
    return good;
}

/* Turns the last request into one that has not found its item. */
static void miss_item(const struct program *program)
{
    struct history_op *op = &history.ops[history.count - 1];
    op->returned = 0;
    op->saw = program->step == QUERY ? HISTORY_SAW_NOTHING : HISTORY_SAW_ABSENT;
    op->outcome = program->step >= PUT ? HISTORY_FAILED : HISTORY_OK;
    op->reason = program->step >= PUT ? HISTORY_REASON_CONDITION : HISTORY_REASON_NONE;
}

/* Returns the longest wait for an order, or FOREVER_MS. */
static uint64_t take_orders(const struct program *program)
{
    uint64_t failed_ms = 0, longest_ms = 5, arrives_ms = 0;
    uint8_t region = HOME;
    uint32_t order = 0;
    for (uint64_t ms = 500; ms < END_MS;) {
        if (program->reaction == FALL_BACK)
            region = failed_ms == 0 ? HOME : SPARE;
        else if (failed_ms != 0 && ms - failed_ms >= program->move_ms)
            region = SPARE;
        if (region == SPARE && arrives_ms == 0)
            arrives_ms = ms + program->lag_ms;
        bool misses = ms < arrives_ms;
        if (try_order(program, region, order, ms, serves(program, region, ms) && !misses)) {
            numbers_raise(&longest_ms, failed_ms == 0 ? 0 : ms + 5 - failed_ms);
            failed_ms = 0;
            order += 2;
            ms += ms + 1000 < END_MS ? program->pace_ms : END_MS;
            continue;
        }
        if (misses)
            miss_item(program);
        failed_ms = failed_ms == 0 ? ms : failed_ms;
        const uint64_t pauses_ms[] = {
            [RETRY] = 100, [BACK_OFF] = 50 + ms - failed_ms, [FALL_BACK] = 6};
        ms += pauses_ms[program->reaction];
    }
    return failed_ms == 0 ? longest_ms : FOREVER_MS;
}

static void do_other_work(const struct program *program)
{
    for (uint32_t ms = 503, order = 1; ms < END_MS; ms += 70, order += 2) {
        bool away = program->luck == ELSEWHERE || (program->luck == MOVES && ms >= FAULT_MS);
        try_order(program, away ? SPARE : HOME, order, ms, true);
    }
    for (uint64_t ms = 507; ms < END_MS && program->health_checks; ms += 500)
        request(GET, HOME, HEALTH, 0, ms, program->luck == SPARED || serves(program, HOME, ms));
}

static struct program draw_program(uint64_t seed)
{
    struct rng rng;
    struct program program;
    rng_init(&rng, seed);
    program.step = (enum step)rng_below(&rng, STEP_COUNT);
    program.item = (enum item)rng_below(&rng, ITEM_COUNT);
    program.reaction = (enum reaction)rng_below(&rng, REACTION_COUNT);
    program.luck = (enum luck)rng_below(&rng, LUCK_COUNT);
    program.table = rng_one_in(&rng, 2) ? ORDERS : ACCOUNTS;
    program.pace_ms = rng_between(&rng, 50, 200);
    program.fault_ms = rng_one_in(&rng, 3) ? FOREVER_MS : rng_between(&rng, 1500, 6000);
    program.move_ms = rng_one_in(&rng, 2) ? FOREVER_MS : rng_between(&rng, 1500, 6000);
    program.timestamps = rng_one_in(&rng, 2);
    program.health_checks = rng_one_in(&rng, 3);
    bool lags = seed >= SEEDS / 2 && program.step != OUTSIDE &&
                (program.step != GET || program.item == OWN || program.item == OF_ORDER);
    program.lag_ms = lags ? rng_between(&rng, 300, 4000) : 0;
    if (program.step == OUTSIDE) /* it leaves no trace if both threads use one Region */
        program.luck = ELSEWHERE;
    if (program.luck == SPARED && program.item == SHARED && program.step <= QUERY)
        program.item = OWN; /* no fault tells equal requests apart */
    return program;
}

/* Whether the history shows which request ends each wait. */
static bool is_traceable(const struct program *program)
{
    return program->step != OUTSIDE && (program->step != QUERY || program->luck != ELSEWHERE) &&
           (program->lag_ms == 0 || program->reaction != FALL_BACK) &&
           (program->item == OWN || program->item == OF_ORDER) &&
           (!program->health_checks || program->luck != ELSEWHERE || program->step >= PUT);
}

static int by_answer(const void *a, const void *b)
{
    const struct history_op *x = a, *y = b;
    return numbers_order(x->return_ns, y->return_ns);
}

/* Frees the history. */
static struct failover_figures measure(const struct program *program)
{
    const struct rto_fault stop = {FAULT_MS * MS, (FAULT_MS + program->fault_ms) * MS, 1 << HOME,
                                   .scoped = program->luck == SPARED};
    const struct failover_options options = {true, &stop, 1, false, &stop, 1, .keyless = NULL};
    struct failover_figures figures;
    qsort(history.ops, history.count, sizeof(*history.ops), by_answer);
    failover_measure(&history, &options, &figures);
    history_deinit(&history);
    return figures;
}

static void the_bounds_hold_the_wait_of_one_thread(void **state)
{
    (void)state;
    unsigned wrong = 0;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        const struct program program = draw_program(seed);
        history = new_history();
        do_other_work(&program);
        uint64_t waited_ms = take_orders(&program);
        const struct failover_figures figures = measure(&program);
        uint64_t most_ms = failover_is_open(&figures) ? FOREVER_MS : figures.slowest_ns / MS;
        numbers_lower(&most_ms, FOREVER_MS);
        if ((waited_ms == FOREVER_MS || figures.surely_ns / MS <= waited_ms + 100) &&
            most_ms + 100 >= waited_ms && (!is_traceable(&program) || most_ms <= waited_ms + 1600))
            continue;
        print_error("seed %u: the orders waited %u ms, and the bounds are %u and %u ms\n", seed,
                    (unsigned)waited_ms, (unsigned)(figures.surely_ns / MS), (unsigned)most_ms);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

/* One thread reads one item before each order. After a failure it avoids HOME for so long. */
static struct failover_figures fall_back(enum step step, uint64_t avoids_ms, uint64_t checks_ms)
{
    const struct program program = {step, SHARED, .table = ORDERS, .fault_ms = FOREVER_MS};
    history = new_history();
    for (uint64_t ms = 500, back_ms = 0; ms < END_MS; ms += 50) {
        if (ms >= back_ms && try_order(&program, HOME, 0, ms, ms < FAULT_MS))
            continue;
        back_ms = ms >= back_ms ? ms + avoids_ms : back_ms;
        try_order(&program, SPARE, 0, ms + 6, true);
    }
    for (uint64_t ms = 520; ms < END_MS && checks_ms > 0; ms += checks_ms) {
        request(GET, HOME, ORDERS, 1, ms, ms < FAULT_MS)->saw = HISTORY_SAW_ABSENT;
        request(GET, HOME, ORDERS, 2, ms, ms < FAULT_MS);
        request(GET, SPARE, ORDERS, 2, ms + 6, true);
    }
    return measure(&program);
}

static void a_program_that_falls_back_gets_an_exact_time(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        const struct failover_figures figures =
            fall_back(i & 1 ? GET : QUERY, i & 2 ? 1000 : 0, i & 4 ? 500 : 0);
        assert_false(failover_is_open(&figures));
        assert_int_equal(figures.slowest_ns, 17 * MS);
        assert_int_equal(failover_omits_reads(&figures), i >= 4);
    }
}

/* The orders move at once. Then requests to ACCOUNTS, which have never failed, miss for so long. */
static struct failover_figures miss_accounts(enum step step, uint64_t from_ms, uint64_t to_ms,
                                             bool one_item)
{
    const struct program program = {step, .fault_ms = FOREVER_MS};
    history = new_history();
    request(PUT, HOME, ORDERS, FAULT_MS, FAULT_MS, false);
    for (uint32_t ms = 500; ms < END_MS; ms += 50) {
        uint8_t region = ms < FAULT_MS ? HOME : SPARE;
        request(PUT, region, ORDERS, ms, ms + 6, true);
        request(step, region, ACCOUNTS, 0, ms + 20, true);
        request(step, region, ACCOUNTS, one_item ? 1 : ms, ms + 30, true);
        if (ms >= from_ms && ms < to_ms)
            miss_item(&program);
    }
    return measure(&program);
}

static void an_order_may_wait_for_the_item_of_another_table(void **state)
{
    (void)state;
    static const enum step steps[] = {GET, QUERY, PUT};
    for (size_t i = 0; i < array_len(steps); i++) {
        uint64_t least_ms = steps[i] == PUT ? 3000 : 3900;
        assert_in_range(miss_accounts(steps[i], FAULT_MS, 8000, true).slowest_ns / MS, least_ms,
                        least_ms + 300);
        assert_int_equal(miss_accounts(steps[i], FAULT_MS, END_MS, true).withheld,
                         WITHHELD_FOR_ITEMS);
        /* Earlier misses excuse these, unless the old Region wrote the item. */
        assert_int_equal(miss_accounts(steps[i], 1000, 8000, true).slowest_ns,
                         (steps[i] == PUT ? 3016 : 11) * MS);
        assert_int_equal(miss_accounts(steps[i], 9000, 12000, true).slowest_ns, 11 * MS);
    }
    /* Rare ones do not. */
    assert_in_range(miss_accounts(QUERY, FAULT_MS - 100, 8000, true).slowest_ns / MS, 3900, 4200);
    assert_int_equal(miss_accounts(GET, FAULT_MS, 8000, false).slowest_ns, 11 * MS);
}

static void misses_add_to_the_wait_before_them(void **state)
{
    (void)state;
    const struct program program = {GET, .fault_ms = FOREVER_MS};
    history = new_history();
    request(PUT, HOME, ACCOUNTS, 1, FAULT_MS - 10, true);
    request(PUT, HOME, ORDERS, 1, FAULT_MS, false);
    request(PUT, SPARE, ORDERS, 1, FAULT_MS + 2000, true);
    for (uint64_t ms = FAULT_MS + 2100; ms < FAULT_MS + 3600; ms += 500) {
        request(GET, SPARE, ACCOUNTS, 1, ms, true);
        miss_item(&program);
    }
    request(GET, SPARE, ACCOUNTS, 1, FAULT_MS + 3600, true);
    request(PUT, SPARE, ORDERS, 2, FAULT_MS + 3610, true);
    assert_in_range(measure(&program).slowest_ns / MS, 3615, 4700);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_program_that_falls_back_gets_an_exact_time),
        cmocka_unit_test(misses_add_to_the_wait_before_them),
        cmocka_unit_test(an_order_may_wait_for_the_item_of_another_table),
        cmocka_unit_test(the_bounds_hold_the_wait_of_one_thread)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
