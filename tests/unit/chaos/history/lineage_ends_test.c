/* SPDX-License-Identifier: Apache-2.0 */
/* Lost updates where items are deleted, or writes never answered: planted, and on small random
 * histories against all ways in which they can be explained. */

#include "tests/lib/check/history_make.h"

#include "chaos/checker/consistency/chain.h"
#include "chaos/history/lineage.h"

static const struct chain_options eventual = {.eventual = true};

static uint32_t erase(struct history *history, uint8_t region, uint64_t invoke_ns,
                      uint64_t return_ns, uint64_t old)
{
    struct history_op op = make_op(HISTORY_DELETE, 0, invoke_ns, return_ns);
    op.region = region;
    if (return_ns != NO_ANSWER)
        saw(&op, old);
    return add(history, &op);
}

static void expect_lost(const struct history *history, uint64_t lost, uint64_t unjudged)
{
    struct verdict verdict;
    check_chain(history, &eventual, NULL, &verdict);
    if (verdict.kind != VERDICT_OK || verdict_get(&verdict, COUNT_FORKS) != lost ||
        verdict_get(&verdict, COUNT_UNJUDGED) != unjudged)
        fail_msg("expected %d lost, %d unjudged: %s %s", (int)lost, (int)unjudged,
                 verdict_text(verdict.kind), said(&verdict));
    verdict_deinit(&verdict);
}

/* 1 was deleted in one Region and written over in another: one of the two is lost. The deletion, if
 * the other branch is what is there in the end; else that branch, as nobody deleted it. */
static void test_deletion_or_branch(void **state)
{
    (void)state;
    for (int after = 0; after < 2; after++) {
        struct history history = new_history();
        struct chain_forks forks;
        struct verdict verdict;
        put(&history, 0, 0, 1, 2, 1, 0);
        put(&history, 1, 0, 10, 11, 2, 1);
        uint32_t deletion = erase(&history, 0, 20, 21, 1);
        uint32_t branch = put(&history, 1, 0, 25, 26, 4, 2);
        if (after)
            put(&history, 0, 0, 30, 31, 3, 0);
        last_look(&history, 0, 0, 90, after ? 3 : 4);
        check_chain(&history, &eventual, &forks, &verdict);
        expect_verdict(&verdict, VERDICT_OK, "forks=1 late=0");
        assert_int_equal(forks.count, 1);
        assert_int_equal(forks.at[0].loser, after ? branch : deletion);
        assert_false(forks.at[0].open);
        chain_forks_deinit(&forks);
        verdict_deinit(&verdict);
        history_deinit(&history);
    }
}

/* Put, deleted, put again, in one Region after the other: nothing is lost. */
static void test_deletions_in_a_row(void **state)
{
    (void)state;
    struct history history = new_history();
    for (uint64_t i = 1; i < 20; i++) {
        put(&history, (uint8_t)(i % 3), 0, 100 * i, 100 * i + 5, i, 0);
        if (i < 19)
            erase(&history, (uint8_t)((i + 1) % 3), 100 * i + 10, 100 * i + 15, i);
    }
    uint32_t look = last_look(&history, 0, 0, 9000, 19);
    expect_lost(&history, 0, 0);
    saw(&history.ops[look], 0); /* 19 is gone, and nobody deleted it */
    expect_lost(&history, 1, 0);
    history_deinit(&history);
}

/* A value that nobody replaced, and a new beginning: lost, unless an unanswered deletion may have
 * taken it. Two such values and one such deletion: one is lost for certain. */
static void test_unanswered_deletion(void **state)
{
    (void)state;
    struct history history = new_history();
    put(&history, 0, 0, 1, 2, 1, 0);
    erase(&history, 0, 3, 4, 1);
    put(&history, 0, 0, 10, 11, 2, 0);
    put(&history, 1, 0, 10, 11, 3, 0);
    put(&history, 2, 0, 20, 21, 4, 0);
    last_look(&history, 0, 0, 90, 4);
    expect_lost(&history, 2, 0);
    uint32_t unknown = erase(&history, 0, 15, NO_ANSWER, 0);
    expect_lost(&history, 1, 2); /* the answered deletion may be beside the way, too */
    history.ops[unknown].invoke_ns = history.ops[unknown].intended_ns = 30; /* too late for 4 */
    history.ops[unknown].return_ns = 31;
    expect_lost(&history, 2, 0);
    history_deinit(&history);
}

/* One in two histories has a write that was not answered and was seen. */
static void test_unanswered_write(void **state)
{
    (void)state;
    struct history history = new_history();
    put(&history, 0, 0, 1, 2, 1, 0);
    put(&history, 0, 0, 3, NO_ANSWER, 2, 0);
    put(&history, 0, 0, 5, 6, 3, 2);
    uint32_t look = last_look(&history, 0, 0, 90, 3);
    expect_lost(&history, 0, 1); /* 1 may be what 2 was written over, or not */
    saw(&history.ops[look], 1);
    expect_lost(&history, 1, 0); /* and 3 is lost, whatever 2 stands on */
    history_deinit(&history);
}

/* ---- Against all explanations ---- */

/* A small history of one item. The twin gives every write of which nobody knows what it stands on
 * each parent that it may have, and each that nobody answered or saw a chance not to have been; and
 * counts the ends that the way to the last value does not meet. One deletion of each tree is spared
 * that the way does not touch. What the checker says is lost, is lost in every explanation,
 * and with what it leaves open, it is never too few. */
enum { TWIN_WRITES = 6 };

struct twin {
    struct history_op ops[TWIN_WRITES];
    uint32_t parent[TWIN_WRITES]; /* TWIN_WRITES: the first absence */
    bool loose[TWIN_WRITES], kid[TWIN_WRITES], maybe[TWIN_WRITES], happened[TWIN_WRITES];
    uint32_t count, final; /* TWIN_WRITES: absent */
    uint32_t least, most, least_unspared;
    bool tried;
    bool stood[TWIN_WRITES][TWIN_WRITES]; /* [b][a]: b stands on a, in some explanation */
    bool apart[TWIN_WRITES][TWIN_WRITES]; /* it does not, in some */
};

static bool is_deletion(const struct twin *twin, uint32_t op)
{
    return twin->ops[op].kind == HISTORY_DELETE;
}

/* Whether the parents make trees, with an order in time of all on the way from each. */
static bool possible(const struct twin *twin)
{
    for (uint32_t i = 0; i < twin->count; i++) {
        uint64_t by = UINT64_MAX;
        uint32_t steps = 0;
        for (uint32_t at = i; at != TWIN_WRITES && twin->happened[i]; at = twin->parent[at]) {
            uint64_t end = history_end(&twin->ops[at]);
            by = end < by ? end : by;
            if (++steps > twin->count || !twin->happened[at] || twin->ops[at].invoke_ns > by)
                return false;
        }
    }
    return true;
}

static uint32_t top_of(const struct twin *twin, uint32_t op)
{
    while (!twin->loose[op] && twin->parent[op] != TWIN_WRITES)
        op = twin->parent[op];
    return twin->loose[op] ? op : TWIN_WRITES;
}

static bool is_end(const struct twin *twin, uint32_t op)
{
    return !twin->kid[op] && !twin->maybe[op];
}

/* Whether the deletion, an end, is the one that its tree is spared. */
static bool is_spared(const struct twin *twin, uint32_t op, const bool *kept)
{
    for (uint32_t i = 0; i < twin->count; i++)
        if (i != op && !twin->maybe[i] && top_of(twin, i) == top_of(twin, op) &&
            (kept[i] || (is_end(twin, i) && is_deletion(twin, i) && i < op)))
            return false;
    return true;
}

static void count_lost(struct twin *twin, uint32_t last)
{
    bool kept[TWIN_WRITES] = {0};
    uint32_t lost = 0, spared = 0;
    for (uint32_t b = 0; b < twin->count; b++) {
        bool under[TWIN_WRITES] = {0};
        for (uint32_t at = b; at != TWIN_WRITES && twin->happened[b]; at = twin->parent[at])
            under[at] = true;
        for (uint32_t a = 0; a < twin->count; a++)
            *(under[a] ? &twin->stood[b][a] : &twin->apart[b][a]) = true;
    }
    for (uint32_t at = last; at != TWIN_WRITES; at = twin->parent[at])
        kept[at] = true;
    for (uint32_t i = 0; i < twin->count; i++) {
        if (!is_end(twin, i) || kept[i])
            continue;
        lost++;
        spared += is_deletion(twin, i) && is_spared(twin, i, kept);
    }
    if (!twin->tried || lost - spared < twin->least)
        twin->least = lost - spared;
    if (!twin->tried || lost < twin->least_unspared)
        twin->least_unspared = lost;
    if (lost - spared > twin->most)
        twin->most = lost - spared;
    twin->tried = true;
}

static void explain(struct twin *twin, uint32_t next)
{
    if (next == twin->count) {
        for (uint32_t i = 0; i < twin->count && possible(twin); i++)
            if (twin->final == TWIN_WRITES ? is_deletion(twin, i) && twin->happened[i]
                                           : i == twin->final)
                count_lost(twin, i);
        return;
    }
    twin->happened[next] = false;
    if (twin->maybe[next])
        explain(twin, next + 1);
    twin->happened[next] = true;
    if (!twin->loose[next]) {
        explain(twin, next + 1);
        return;
    }
    for (uint32_t parent = 0; parent <= TWIN_WRITES; parent++) {
        bool absence = parent == TWIN_WRITES || is_deletion(twin, parent);
        if ((parent >= twin->count && parent != TWIN_WRITES) || parent == next ||
            (twin->ops[next].outcome == HISTORY_OK && !absence))
            continue;
        twin->parent[next] = parent;
        explain(twin, next + 1);
    }
}

/* Writes in trees, as Regions that hear of each other late would make them. */
static void draw_twin(struct twin *twin, struct rng *rng, bool infos)
{
    *twin = (struct twin){.count = (uint32_t)rng_between(rng, 2, TWIN_WRITES)};
    for (uint32_t i = 0; i < twin->count; i++) {
        uint32_t parent = rng_one_in(rng, 4) ? (uint32_t)rng_below(rng, i + 1) : i;
        parent = parent == 0 ? TWIN_WRITES : parent - 1;
        bool absent = parent == TWIN_WRITES || is_deletion(twin, parent);
        bool info = infos && rng_one_in(rng, 4);
        struct history_op op =
            make_op((absent && !info) || !rng_one_in(rng, 3) ? HISTORY_PUT : HISTORY_DELETE, 0,
                    10 * i + 1, info ? NO_ANSWER : 10 * i + 1 + rng_between(rng, 1, 25));
        op.written = op.kind == HISTORY_PUT ? i + 1 : 0;
        if (!info)
            saw(&op, absent ? 0 : parent + 1);
        twin->ops[i] = op;
        twin->parent[i] = parent;
        twin->loose[i] = absent || info;
        if (!twin->loose[i])
            twin->kid[parent] = true;
    }
    uint64_t erased_ns =
        UINT64_MAX; /* what found nothing before that, stands on the first absence */
    for (uint32_t i = twin->count; i-- > 0;)
        erased_ns = is_deletion(twin, i) ? twin->ops[i].invoke_ns : erased_ns;
    for (uint32_t i = 0; i < twin->count; i++)
        if (twin->loose[i] && history_end(&twin->ops[i]) < erased_ns) {
            twin->loose[i] = false;
            twin->parent[i] = TWIN_WRITES;
        }
    twin->final = (uint32_t)rng_below(rng, twin->count + 1);
    if (twin->final == twin->count || is_deletion(twin, twin->final) || twin->kid[twin->final])
        twin->final = TWIN_WRITES; /* a late write is another matter */
    for (uint32_t i = 0; i < twin->count; i++)
        twin->maybe[i] = twin->ops[i].outcome == HISTORY_INFO && !twin->kid[i] && i != twin->final;
}

/* What lineage.h says of any two is true in all explanations. */
static void expect_standing(const struct twin *twin, const struct history *history)
{
    struct lineage lineage;
    lineage_init(&lineage, history);
    for (uint32_t i = 0; i < twin->count * twin->count; i++) {
        uint32_t b = i / twin->count, a = i % twin->count;
        if (twin->maybe[a] || twin->maybe[b])
            continue;
        enum lineage_response answer = lineage_stands_on(&lineage, b, a);
        if ((answer == LINEAGE_NO && twin->stood[b][a]) ||
            (answer == LINEAGE_YES && twin->apart[b][a]))
            fail_msg("%d stands on %d: %d", (int)b, (int)a, (int)answer);
    }
    lineage_deinit(&lineage);
}

static void against_all_explanations(uint64_t seed, bool infos, uint32_t *ret_open)
{
    struct rng rng;
    rng_init(&rng, seed);
    uint32_t some = 0, none = 0;
    *ret_open = 0;
    for (int round = 0; round < 20000; round++) {
        struct history history = new_history();
        struct twin twin;
        struct verdict verdict;
        bool deletes = false;
        draw_twin(&twin, &rng, infos);
        for (uint32_t i = 0; i < twin.count; i++) {
            add(&history, &twin.ops[i]);
            deletes = deletes || is_deletion(&twin, i);
        }
        last_look(&history, 0, 0, 1000, twin.final == TWIN_WRITES ? 0 : twin.final + 1);
        explain(&twin, 0);
        check_chain(&history, &eventual, NULL, &verdict);
        uint64_t lost = verdict_get(&verdict, COUNT_FORKS),
                 open = verdict_get(&verdict, COUNT_UNJUDGED);
        if (deletes && twin.tried) {
            if (lost > twin.least || lost > twin.least_unspared || twin.most > lost + open)
                fail_msg("round %d: %d lost, %d open, and %d to %d by the twin", round, (int)lost,
                         (int)open, (int)twin.least, (int)twin.most);
            expect_standing(&twin, &history);
            some += lost > 0;
            none += lost == 0;
            *ret_open += open > 0;
        }
        verdict_deinit(&verdict);
        history_deinit(&history);
    }
    assert_true(some > 2000 && none > 500);
}

static void test_deletions_against_all_explanations(void **state)
{
    (void)state;
    uint32_t open;
    against_all_explanations(11, false, &open);
    assert_int_equal(open, 0); /* so it was exact */
    against_all_explanations(12, true, &open);
    assert_true(open > 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deletion_or_branch),
        cmocka_unit_test(test_deletions_in_a_row),
        cmocka_unit_test(test_unanswered_deletion),
        cmocka_unit_test(test_unanswered_write),
        cmocka_unit_test(test_deletions_against_all_explanations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
