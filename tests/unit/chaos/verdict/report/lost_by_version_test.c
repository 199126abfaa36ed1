/* SPDX-License-Identifier: Apache-2.0 */
/* Random programs and faults on a model that knows the truth. What the judge is sure of must be
 * true. Where every write is in the journal, it must be sure of everything. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/verdict/judge/measure.h"
#include "conflict/base/rng.h"
#include "conflict/hlc.h"
#include "tests/lib/report/replicas.h"

enum { SEEDS = 400, STEPS = 60 };

struct plan {
    enum table_mode mode;
    bool faults, unanswered, expiring, deleted;
};

struct score {
    uint64_t rpo, overwritten, doubtful, wrong;
};

static void step(struct replicas *replicas, const struct plan *plan, struct rng *rng)
{
    static const enum op_kind kinds[] = {OP_PUT_ITEM, OP_PUT_ITEM, OP_DELETE_ITEM, OP_GET_ITEM};
    bool eventual = plan->mode == TABLE_EVENTUAL;
    uint8_t region = plan->mode == TABLE_REGIONAL ? 0 : (uint8_t)rng_below(rng, REPLICAS_REGIONS);
    uint32_t key = (uint32_t)rng_below(rng, REPLICAS_KEYS);
    for (uint8_t to = 0; eventual && to < REPLICAS_REGIONS; to++)
        replicas_ship(replicas, region, to, (uint32_t)rng_below(rng, 3));
    if (plan->faults && rng_one_in(rng, 25)) {
        uint8_t victim = eventual ? (uint8_t)rng_below(rng, REPLICAS_REGIONS) : 0;
        if (replicas->copies[victim].epoch == VV_EPOCHS_MAX)
            return; /* the model keeps no former epochs */
        if (eventual)
            replicas_wipe(replicas, victim);
        else
            replicas_cut_power(replicas, (uint32_t)rng_below(rng, 5));
    } else if (plan->expiring && rng_one_in(rng, 10)) {
        replicas_expire(replicas, region, key);
    } else {
        enum journal_outcome outcome = JOURNAL_DONE;
        if (plan->unanswered && rng_one_in(rng, 4))
            outcome = (enum journal_outcome)rng_below(rng, JOURNAL_OUTCOME_COUNT);
        struct replicas_row *row =
            replicas_request(replicas, region, kinds[rng_below(rng, 4)], key, outcome);
        if (plan->mode == TABLE_STRONG) { /* requests overlap */
            row->row.start_ns -= rng_below(rng, row->row.start_ns / 4);
            row->row.end_ns += rng_below(rng, 20000000);
        }
    }
}

static void compare(const struct replicas *replicas, uint64_t seed, struct score *score)
{
    const struct missing_writes *missing = &replicas->outcome.missing;
    const struct missing_write *told[REPLICAS_WRITES_MAX] = {0};
    uint64_t kept = 0;
    for (uint32_t key = 0; key < REPLICAS_KEYS; key++)
        for (uint32_t at = replicas->copies[0].stored[key]; at; at = replicas->writes[at].parent)
            kept |= UINT64_C(1) << at;
    for (uint32_t i = 0; i < missing->count; i++)
        told[hlc_ms(missing->at[i].version.hlc)] = &missing->at[i];
    for (uint32_t i = 1; i < replicas->write_count; i++) {
        bool lost = replicas->writes[i].promised && !(kept >> i & 1);
        int truth = !lost                              ? -1
                    : replicas->copies[0].has >> i & 1 ? MISSING_OVERWRITTEN
                                                       : MISSING_DISK;
        int said = told[i] == NULL ? -1 : told[i]->reason;
        score->rpo += truth == MISSING_DISK;
        score->overwritten += truth == MISSING_OVERWRITTEN;
        if (told[i] != NULL && told[i]->doubtful) {
            score->doubtful++;
        } else if (said != truth && score->wrong++ < 5) {
            print_message("seed %u, write %u: reason %d, not %d\n", (unsigned)seed, i, said, truth);
        }
    }
    if (replicas->outcome.exit != OUTCOME_PASS && score->wrong++ < 5)
        print_message("seed %u: %s\n", (unsigned)seed, replicas->outcome.verdict);
}

static struct score play(struct plan plan)
{
    struct score score = {0};
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        struct replicas *replicas = replicas_new(
            plan.mode, plan.mode == TABLE_STRONG ? "expect: {linearizable: true}" : "");
        for (uint32_t i = 0; i < STEPS; i++)
            step(replicas, &plan, &rng);
        replicas_settle(replicas);
        replicas->final->deleted = plan.deleted;
        replicas->final->listed = !plan.deleted;
        replicas_judge(replicas);
        compare(replicas, seed, &score);
        replicas_free(replicas);
    }
    assert_int_equal(score.wrong, 0);
    return score;
}

static void answered_writes_are_judged_exactly(void **state)
{
    (void)state;
    for (int deleted = 0; deleted < 2; deleted++) {
        struct score global =
            play((struct plan){TABLE_EVENTUAL, .faults = true, .deleted = deleted});
        struct score alone =
            play((struct plan){TABLE_REGIONAL, .faults = true, .deleted = deleted});
        assert_true(global.rpo > SEEDS && global.overwritten > SEEDS && alone.rpo > SEEDS);
        assert_int_equal(global.doubtful + alone.doubtful, 0);
    }
}

static void unnamed_writes_in_one_order_cause_no_doubt(void **state)
{
    (void)state;
    assert_int_equal(
        play((struct plan){TABLE_REGIONAL, .faults = true, .unanswered = true, .expiring = true})
            .doubtful,
        0);
    assert_int_equal(play((struct plan){TABLE_STRONG, .unanswered = true}).doubtful, 0);
}

static void unnamed_writes_among_conflicts_cause_no_false_claim(void **state)
{
    (void)state;
    struct plan plan = {TABLE_EVENTUAL, .unanswered = true, .expiring = true};
    struct score score = play(plan);
    assert_true(score.doubtful * 3 < score.overwritten);
    plan.faults = true;
    score = play(plan);
    assert_true(score.doubtful * 2 < score.overwritten);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answered_writes_are_judged_exactly),
        cmocka_unit_test(unnamed_writes_in_one_order_cause_no_doubt),
        cmocka_unit_test(unnamed_writes_among_conflicts_cause_no_false_claim),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
