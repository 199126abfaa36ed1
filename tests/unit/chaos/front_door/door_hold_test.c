/* SPDX-License-Identifier: Apache-2.0 */
/* The books of withheld writes: what is released follows the order of each partition's log. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chaos/front_door/door_hold.h"
#include "conflict/base/alloc.h"

enum { HERE = 1, THERE = 2, ITEMS_MAX = 100 };

static struct held_item item_of(uint32_t partition, uint64_t seq, uint32_t number)
{
    struct held_item item = {.write = {"orders", partition, {.origin = HERE, .seq = seq}, false},
                             .number = number,
                             .due_ns = 100 + seq};
    snprintf(item.name, sizeof(item.name), "item %u", (unsigned)seq);
    return item;
}

/* One item for each digit, which is its partition. They are the writes 1, 2 and so on. */
static struct door_hold hold_of(const char *partitions)
{
    struct door_hold hold = {xcalloc(ITEMS_MAX, sizeof(*hold.at)), (uint32_t)strlen(partitions)};
    for (uint32_t i = 0; i < hold.count; i++)
        hold.at[i] = item_of((uint32_t)(partitions[i] - '0'), i + 1, i + 1);
    return hold;
}

static uint32_t released(const struct door_hold *hold)
{
    uint32_t mask = 0;
    for (uint32_t i = 0; i < hold->count; i++)
        mask |= (uint32_t)hold->at[i].released << i;
    return mask;
}

static void only_the_last_writes_stay_and_only_until_they_are_due(void **state)
{
    (void)state;
    struct door_hold hold cleanup(door_hold_deinit) = hold_of("0101");
    struct item_write taken[4];
    door_hold_keep(&hold, HERE, 3, 0);
    assert_int_equal(door_hold_take_released(&hold, taken), 2);
    assert_int_equal(taken[1].version.seq, 2);
    assert_int_equal(hold.at[0].number, 3);
    door_hold_keep(&hold, HERE, 3, 103);
    assert_int_equal(released(&hold), 0x1);
}

static void a_released_item_releases_those_before_it_in_its_log(void **state)
{
    (void)state;
    struct door_hold hold cleanup(door_hold_deinit) = hold_of("0100");
    hold.at[2].number = 0;
    door_hold_keep(&hold, HERE, 1, 0);
    assert_int_equal(released(&hold), 0x5);
}

static void strong_and_foreign_writes_are_never_held(void **state)
{
    (void)state;
    struct door_hold hold cleanup(door_hold_deinit) = hold_of("012");
    hold.at[0].write.strong = true;
    hold.at[1].write.version.origin = THERE;
    assert_int_equal(door_hold_count_logged(&hold, 0, HERE), 1);
    door_hold_keep(&hold, HERE, 1, 0);
    assert_int_equal(released(&hold), 0x3);
}

static void an_item_joins_only_behind_a_held_one_of_its_log(void **state)
{
    (void)state;
    struct door_hold hold cleanup(door_hold_deinit) = hold_of("01");
    const struct held_item apart = item_of(2, 7, 0), behind = item_of(0, 7, 0);
    assert_false(door_hold_join(&hold, &apart));
    assert_true(door_hold_join(&hold, &behind));
    door_hold_keep(&hold, HERE, 2, 0);
    assert_int_equal(released(&hold), 0x5);
}

static void a_transaction_tears_into_distinct_proper_parts(void **state)
{
    (void)state;
    for (uint32_t count = 1; count <= 6; count++) {
        uint32_t proper = (1u << count) - 2, parts = transact_count_parts(count);
        uint64_t seen = 0;
        assert_int_equal(parts, proper < STORY_PARTS_MAX ? proper : STORY_PARTS_MAX);
        for (uint32_t i = 0; i < parts; i++) {
            struct door_hold hold cleanup(door_hold_deinit) = hold_of(&"012345"[6 - count]);
            door_hold_release_part(&hold, 0, i);
            assert_in_range(released(&hold), 1, proper);
            assert_false(seen >> released(&hold) & 1);
            seen |= UINT64_C(1) << released(&hold);
        }
    }
}

static void a_long_transaction_is_cut_from_end_to_end_and_told_briefly(void **state)
{
    (void)state;
    char partitions[ITEMS_MAX + 1] = "";
    struct item_write taken[ITEMS_MAX];
    struct buf text cleanup(buf_deinit) = {0};
    memset(partitions, '0', ITEMS_MAX);
    struct door_hold hold cleanup(door_hold_deinit) = hold_of(partitions);
    door_hold_describe(&hold, &text);
    assert_in_range(text.len, 1, TRACE_TEXT_MAX);
    assert_non_null(strstr(buf_text(&text), " more items had not replicated."));
    door_hold_release_part(&hold, 0, STORY_PARTS_MAX / 2 - 1);
    assert_int_equal(door_hold_take_released(&hold, taken), ITEMS_MAX - 1);
    buf_reset(&text);
    door_hold_describe(&hold, &text);
    assert_string_equal(buf_text(&text), "The write of item 100 had not replicated.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_last_writes_stay_and_only_until_they_are_due),
        cmocka_unit_test(a_released_item_releases_those_before_it_in_its_log),
        cmocka_unit_test(strong_and_foreign_writes_are_never_held),
        cmocka_unit_test(an_item_joins_only_behind_a_held_one_of_its_log),
        cmocka_unit_test(a_transaction_tears_into_distinct_proper_parts),
        cmocka_unit_test(a_long_transaction_is_cut_from_end_to_end_and_told_briefly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
