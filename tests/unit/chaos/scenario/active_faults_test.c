/* SPDX-License-Identifier: Apache-2.0 */
/* Checks what faults aim at, and what overlapping ones want of a Region and of a link. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/scenario/active_faults.h"
#include "conflict/base/alloc.h"

enum { ALL = SCENARIO_REGION_ALL, NONE = SCENARIO_REGION_NONE, LEADER = SCENARIO_REGION_LEADER };
enum { FAULTS_MAX = 8 };

static struct scenario_cluster cluster;
static struct active_faults faults;
static struct scenario_fault specs[FAULTS_MAX];
static struct active_fault begun[FAULTS_MAX];
static uint32_t begun_count;

/* Two Regions with data, and a witness. */
static int reset(void **state)
{
    (void)state;
    cluster = (struct scenario_cluster){
        .region_count = 3, .data_count = 2, .region = {{1, "a"}, {2, "b"}, {3, "w"}}};
    active_faults_init(&faults, &cluster);
    begun_count = 0;
    return 0;
}

/* Region 1 leads. The fault's number is its time. */
static struct active_fault *begin(struct scenario_fault spec)
{
    struct buf refusal cleanup(buf_deinit) = {0};
    assert_true(begun_count < FAULTS_MAX);
    struct active_fault *fault = &begun[begun_count];
    specs[begun_count] = spec;
    *fault = (struct active_fault){.spec = &specs[begun_count]};
    assert_true(active_faults_aim(&faults, fault, 1, 2, &refusal));
    active_faults_begin(&faults, fault, begun_count++);
    return fault;
}
#define BEGIN(name, ...) begin((struct scenario_fault){.verb = VERB_##name, __VA_ARGS__})

static void check_pairs(uint8_t count, uint8_t a, uint8_t b, bool both)
{
    struct buf refusal cleanup(buf_deinit) = {0};
    const struct scenario_fault spec = {.from = a, .to = b, .direction = both};
    struct active_fault fault = {.spec = &spec};
    bool found = active_faults_aim(&faults, &fault, NONE, 0, &refusal), any = false;
    for (unsigned i = 0; i < SCENARIO_REGIONS_MAX; i++) {
        for (unsigned j = 0; j < SCENARIO_REGIONS_MAX; j++) {
            bool there = (a == i || a == ALL) && (b == j || b == ALL);
            bool back = both && (a == j || a == ALL) && (b == i || b == ALL);
            bool wanted = i < count && j < count && i != j && (there || back);
            assert_int_equal(fault.pairs[i] >> j & 1, wanted);
            any |= wanted;
        }
    }
    assert_int_equal(found, any);
}

/* Against the plain definition, over all there is. */
static void pairs_are_what_from_and_to_mean(void **state)
{
    (void)state;
    static const uint8_t others[] = {ALL, NONE};
    for (uint8_t count = 1; count <= SCENARIO_REGIONS_MAX; count++) {
        cluster.region_count = count;
        cluster.region[count - 1].name = "any";
        for (uint8_t from = 0; from < count + 2; from++)
            for (uint8_t to = 0; to < count + 2; to++)
                for (int both = 0; both < 2; both++)
                    check_pairs(count, from < count ? from : others[from - count],
                                to < count ? to : others[to - count], both);
    }
}

static void the_verb_decides_what_all_and_leader_mean(void **state)
{
    (void)state;
    assert_int_equal(BEGIN(PROCESS_KILL, .region = ALL)->regions, 7);
    assert_int_equal(BEGIN(API_ERROR, .region = ALL)->regions, 3);
    assert_int_equal(BEGIN(LEADER_KILL, .region = NONE)->regions, 2);
    assert_int_equal(BEGIN(LINK_CUT, .from = 0, .to = LEADER)->pairs[0], 2);

    struct buf refusal cleanup(buf_deinit) = {0};
    const struct scenario_fault spec = {.verb = VERB_PARTITION, .region = LEADER};
    struct active_fault fault = {.spec = &spec};
    assert_false(active_faults_aim(&faults, &fault, NONE, 0, &refusal));
    assert_string_equal(buf_text(&refusal), "no Region is known to lead");
}

static void the_last_pause_to_release_lets_a_region_go_on(void **state)
{
    (void)state;
    struct active_fault *pause = BEGIN(PROCESS_PAUSE, .region = 0);
    struct active_fault *hiccup = BEGIN(PROCESS_HICCUP, .region = ALL);
    active_faults_hold(&faults, pause, 0);
    active_faults_hold(&faults, hiccup, 0);
    assert_false(active_faults_paused(&faults, 1));
    assert_true(active_fault_release(pause, 0));
    assert_false(active_fault_release(pause, 0));
    assert_true(active_faults_paused(&faults, 0));
    assert_true(active_fault_release(hiccup, 0));
    assert_false(active_faults_paused(&faults, 0));
}

static void a_kill_ends_the_pauses_of_its_process(void **state)
{
    (void)state;
    struct active_fault *pause = BEGIN(PROCESS_PAUSE, .region = ALL);
    struct active_fault *restart = BEGIN(PROCESS_RESTART, .region = 0);
    active_faults_hold(&faults, pause, 0);
    active_faults_hold(&faults, pause, 1);
    active_faults_hold(&faults, restart, 0);
    active_fault_end(restart);
    assert_true(active_faults_dead(&faults, 0));
    assert_false(active_faults_paused(&faults, 0));
    assert_false(active_faults_dead(&faults, 1));
    assert_true(active_faults_paused(&faults, 1));
}

static void a_verb_ends_its_own_faults_on_its_own_regions(void **state)
{
    (void)state;
    struct active_fault *kill = BEGIN(PROCESS_KILL, .region = 0, .id = "kill");
    struct active_fault *pause = BEGIN(PROCESS_PAUSE, .region = 0, .id = "pause");
    struct active_fault *start = BEGIN(PROCESS_START, .region = ALL);
    struct active_fault *undo = BEGIN(UNDO, .fault = "pause"),
                        *heal = BEGIN(HEAL_ALL, .id = "heal");
    assert_true(active_fault_ends(start, kill));
    assert_false(active_fault_ends(start, pause));
    assert_false(active_fault_ends(BEGIN(PROCESS_START, .region = 1), kill));
    assert_true(active_fault_ends(undo, pause));
    assert_false(active_fault_ends(undo, kill));
    assert_true(active_fault_ends(heal, kill));
    active_fault_end(kill);
    assert_false(active_fault_ends(heal, kill));
}

static void the_latest_offset_and_rate_count_and_steps_add_up(void **state)
{
    (void)state;
    BEGIN(CLOCK_OFFSET, .region = ALL, .offset_ns = 1000);
    struct active_fault *later = BEGIN(CLOCK_OFFSET, .region = 0, .offset_ns = 2000);
    struct active_fault *strobe = BEGIN(CLOCK_STROBE, .region = 0, .offset_ns = 30);
    BEGIN(CLOCK_STEP, .region = 0, .offset_ns = 4);
    BEGIN(CLOCK_RATE, .region = 0, .ppm = 5);
    struct active_fault *rate = BEGIN(CLOCK_RATE, .region = 0, .ppm = 6);
    struct wanted_clock clock = active_faults_clock(&faults, 0);
    assert_int_equal(clock.offset_ns, 2034);
    assert_int_equal(clock.rate_ppm, 6);
    assert_int_equal(clock.rate_since_ns, rate->began_ns);
    active_fault_step(strobe);
    active_fault_end(later);
    assert_int_equal(active_faults_clock(&faults, 0).offset_ns, 1004);
    assert_int_equal(active_faults_clock(&faults, 1).offset_ns, 1000);
}

static void a_link_is_cut_while_any_fault_cuts_it(void **state)
{
    (void)state;
    struct active_fault *cut = BEGIN(LINK_CUT, .from = 0, .to = 1);
    struct active_fault *flap =
        BEGIN(LINK_FLAP, .from = 0, .to = ALL, .period_ns = 10, .down_ns = 3);
    assert_int_equal(active_faults_step_ns(&faults, flap), 3);
    assert_true(active_faults_link(&faults, 0, 2).cut);
    active_fault_step(flap);
    assert_int_equal(active_faults_step_ns(&faults, flap), 7);
    assert_false(active_faults_link(&faults, 0, 2).cut);
    assert_true(active_faults_link(&faults, 0, 1).cut);
    active_fault_end(cut);
    assert_false(active_faults_link(&faults, 0, 1).cut);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(pairs_are_what_from_and_to_mean, reset),
        cmocka_unit_test_setup(the_verb_decides_what_all_and_leader_mean, reset),
        cmocka_unit_test_setup(the_last_pause_to_release_lets_a_region_go_on, reset),
        cmocka_unit_test_setup(a_kill_ends_the_pauses_of_its_process, reset),
        cmocka_unit_test_setup(a_verb_ends_its_own_faults_on_its_own_regions, reset),
        cmocka_unit_test_setup(the_latest_offset_and_rate_count_and_steps_add_up, reset),
        cmocka_unit_test_setup(a_link_is_cut_while_any_fault_cuts_it, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
