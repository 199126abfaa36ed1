/* SPDX-License-Identifier: Apache-2.0 */
/* The law of healing, over random phases in the simulator: each heal ends each earlier fault, and
 * no later one. A restart keeps a heal under way for seconds, so that later phases overlap with it.
 */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/sim/scenario/play.h"
#include "conflict/base/alloc.h"
#include "conflict/base/rng.h"

enum { SEEDS = 100, PHASES_MAX = 7 };

static const char *const faults[] = {
    "do: link.cut, from: us-east-1, to: eu-west-1",
    "do: link.delay, from: eu-west-1, to: us-east-1, delay: 50ms",
    "do: api.error, region: eu-west-1",
    "do: clock.offset, region: us-east-1, offset: 100ms",
    "do: process.kill, region: us-east-1",
    "do: process.pause, region: eu-west-1",
    "do: process.restart, region: ap-northeast-1, down: 3s",
};

/* A few phases outlast the minute after which an unfinished heal fails the run. */
static void draw_scenario(uint64_t seed, struct buf *to)
{
    struct rng rng;
    rng_init(&rng, seed);
    buf_append_text(to,
                    "name: drawn\nworkload: {kind: lww-conflict, keys: 3, rate: 2/s}\nphases:\n");
    for (uint64_t count = 2 + rng_below(&rng, PHASES_MAX - 1); count > 0; count--) {
        unsigned length_ms =
            rng_below(&rng, 30) == 0 ? 65000 : 300 + (unsigned)rng_below(&rng, 2000);
        buf_printf(to, "  - {for: %ums, %s faults: [", length_ms,
                   rng_below(&rng, 2) ? "do: heal-all," : "");
        for (uint64_t left = rng_below(&rng, 3); left > 0; left--)
            buf_printf(to, "{at: %ums, %s}, ", 100 * (unsigned)rng_below(&rng, 3),
                       faults[rng_below(&rng, array_len(faults))]);
        buf_append_text(to, "]}\n");
    }
}

/* The start of the first healing phase after this one, or else the run's own last heal. */
static uint64_t next_heal_ns(const struct evidence *evidence, uint32_t phase)
{
    while (++phase < evidence->phase_count)
        if (evidence->scenario->phases[phase].heal)
            return evidence->phases[phase].from_ns;
    return evidence->healed_ns;
}

/* Returns how many faults it has checked. A second kill of a dead Region is refused. */
static uint32_t check_ends(const struct evidence *evidence, const char *text)
{
    const struct evidence_fault *fault = evidence->faults;
    uint32_t checked = 0;
    for (uint32_t phase = 0; phase < evidence->phase_count; phase++) {
        for (uint32_t i = 0; i < evidence->scenario->phases[phase].fault_count; i++, fault++) {
            if (fault->refused || fault->verb == VERB_PROCESS_RESTART)
                continue;
            if (fault->to_ns != next_heal_ns(evidence, phase))
                fail_msg("fault %s did not end with the next heal of:\n%s", fault->id, text);
            checked++;
        }
    }
    return checked;
}

static void each_heal_ends_each_earlier_fault_and_no_later_one(void **state)
{
    (void)state;
    uint32_t checked = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct buf text cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
        struct scenario scenario cleanup(scenario_deinit);
        struct evidence evidence cleanup(evidence_deinit) = {0};
        struct outcome outcome cleanup(outcome_deinit) = {0};
        const struct sim_replay replay = sim_replay_whole(seed, false);
        draw_scenario(seed, &text);
        scenario_init(&scenario);
        if (!scenario_read(&scenario, "drawn", buf_view(&text), &error))
            fail_msg("%s", buf_text(&error));
        evidence_init(&evidence, &scenario);
        play_scenario(&scenario, &replay, &evidence, &outcome, &(struct sim_verdict){0});
        if (evidence.harness != NULL)
            fail_msg("%s, in:\n%s", evidence.harness, buf_text(&text));
        assert_int_equal(evidence.phase_count, scenario.phase_count);
        checked += check_ends(&evidence, buf_text(&text));
    }
    assert_true(checked > 2 * SEEDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_heal_ends_each_earlier_fault_and_no_later_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
