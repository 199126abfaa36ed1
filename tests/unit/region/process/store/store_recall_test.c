/* SPDX-License-Identifier: Apache-2.0 */
/* Reads in passes, over readers that answer from the store in memory, newest question first. */

#include "region/process/store/store_recall.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { ROWS = 200, KEY_LEN = 2 };

struct fixture {
    struct store_readers readers;
    struct store *memory;
    struct store_recall *recall;
    struct {
        struct store_read read;
        uint8_t begin[KEY_LEN], end[KEY_LEN];
        struct store_asker *asker;
        uint64_t id;
    } asked[RECALL_READS_PER_PASS_MAX];
    uint32_t waiting, questions;
    enum store_outcome outcome;
};

static void ask(struct store_readers *readers, const struct store_read *read,
                struct store_asker *asker, uint64_t id)
{
    struct fixture *fixture = container_of(readers, struct fixture, readers);
    assert_true(fixture->waiting < RECALL_READS_PER_PASS_MAX);
    __typeof__(&fixture->asked[0]) question = &fixture->asked[fixture->waiting++];
    question->read = *read;
    question->read.begin.at = memcpy(question->begin, read->begin.at, KEY_LEN);
    if (read->range)
        question->read.end.at = memcpy(question->end, read->end.at, KEY_LEN);
    question->asker = asker;
    question->id = id;
    fixture->questions++;
}

static void answer_all(struct fixture *fixture)
{
    while (fixture->waiting > 0) {
        __typeof__(&fixture->asked[0]) question = &fixture->asked[--fixture->waiting];
        struct store_rows rows;
        assert_true(store_recall_waits(fixture->recall));
        check(fixture->memory->ops->read(fixture->memory, &question->read, &rows) == STORE_OK);
        question->asker->answered(question->asker, question->id, fixture->outcome, &rows);
    }
    assert_false(store_recall_waits(fixture->recall));
}

/* Row {1, i} names row {2, i}, which holds i. */
static int setup(void **state)
{
    static const struct store_readers_ops ops = {.ask = ask};
    struct fixture *fixture = xcalloc(1, sizeof(*fixture));
    struct buf batch cleanup(buf_deinit) = {0};
    fixture->readers.ops = &ops;
    fixture->memory = store_mem_new();
    fixture->recall = store_recall_new(&fixture->readers);
    for (unsigned i = 0; i < ROWS; i++) {
        const uint8_t name[] = {1, (uint8_t)i}, named[] = {2, (uint8_t)i};
        store_batch_put(&batch, bytes_make(name, KEY_LEN), bytes_make(named, KEY_LEN));
        store_batch_put(&batch, bytes_make(named, KEY_LEN), bytes_make(name + 1, 1));
    }
    check(fixture->memory->ops->write(fixture->memory, buf_view(&batch), false) == STORE_OK);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    store_recall_free(fixture->recall);
    fixture->memory->ops->free(fixture->memory);
    free(fixture);
    return 0;
}

/* The sum of the rows that the first `count` rows name; -1 if a read fails. */
static int sum_named(struct store *store, uint32_t count)
{
    const struct store_read range = {.range = true,
                                     .begin = bytes_literal("\1\0"),
                                     .end = bytes_literal("\2\0"),
                                     .rows_max = count,
                                     .bytes_max = 1 << 20};
    struct store_rows names, named;
    int sum = 0;
    if (store->ops->read(store, &range, &names) != STORE_OK)
        return -1;
    for (uint32_t i = 0; i < names.count; i++) {
        const struct store_read read = {.begin = names.at[i].value};
        if (store->ops->read(store, &read, &named) != STORE_OK)
            return -1;
        sum += named.count > 0 ? named.at[0].value.at[0] : 0;
    }
    return sum;
}

static int sum_in_passes(struct fixture *fixture, uint32_t count, unsigned expected_passes)
{
    for (unsigned passes = 1;; passes++) {
        int sum = sum_named(store_recall_store(fixture->recall), count);
        if (!store_recall_waits(fixture->recall)) {
            assert_int_equal(passes, expected_passes);
            return sum;
        }
        answer_all(fixture);
    }
}

static void test_independent_reads_share_a_pass(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(sum_in_passes(fixture, ROWS, 1 + 4 + 1), ROWS * (ROWS - 1) / 2);
    assert_int_equal(fixture->questions, 1 + ROWS);
}

static void test_a_range_with_another_limit_is_another_read(void **state)
{
    assert_int_equal(sum_in_passes(*state, 5, 3), 10);
    assert_int_equal(sum_in_passes(*state, 3, 2), 3);
}

static void test_a_failure_reaches_the_next_pass(void **state)
{
    struct fixture *fixture = *state;
    fixture->outcome = STORE_CORRUPT;
    assert_int_equal(sum_in_passes(fixture, ROWS, 2), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_independent_reads_share_a_pass, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_range_with_another_limit_is_another_read, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_failure_reaches_the_next_pass, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
