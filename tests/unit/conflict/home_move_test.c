/* SPDX-License-Identifier: Apache-2.0 */
/* A pruned list of moves against a twin that keeps the home of every item. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "conflict/home_move.h"

enum { REGIONS = 4, KEYS = 30 };

static struct home_move moves[HOME_MOVES_MAX];
static uint32_t count;
static uint16_t twin[KEYS][REGIONS + 1]; /* by key and first home; 0: not moved */

/* Attribute k is the key's two digits, and any other is the last of them. */
static bool attribute(void *item, struct bytes name, struct bytes *ret)
{
    *ret = bytes_text((char *)item + !bytes_is(name, "k"));
    return true;
}

static void move(uint16_t from, uint16_t to, const char *only)
{
    assert_true(count < HOME_MOVES_MAX);
    moves[count] = (struct home_move){.from = from, .to = to};
    assert_null(only ? home_move_set_only(&moves[count], bytes_text(only)) : NULL);
    count = home_moves_prune(moves, count + 1);
    for (int key = 0; key < KEYS; key++) {
        char item[] = {(char)('0' + key / 10), (char)('0' + key % 10), 0};
        for (uint16_t first = 1; first <= REGIONS; first++) {
            uint16_t home = first, expected = twin[key][first] ? twin[key][first] : first;
            if (home_move_takes(&moves[count - 1], expected, attribute, item))
                expected = twin[key][first] = to;
            for (uint32_t i = 0; i < count; i++)
                home = home_move_takes(&moves[i], home, attribute, item) ? moves[i].to : home;
            assert_int_equal(home, expected);
            assert_true(home_moves_homes(moves, count, home_region_bit(first)) >> home & 1);
        }
    }
}

static void end_with_at_most(uint32_t old)
{
    assert_in_range(count, HOME_MOVES_RECENT, HOME_MOVES_RECENT + old);
    while (count > 0)
        home_move_deinit(&moves[--count]);
    memset(twin, 0, sizeof(twin));
}

static void pruning_changes_no_home(void **state)
{
    (void)state;
    static const char *const patterns[] = {NULL, "k=1*", "k=2*", "k=12", "k=*2", "d=2", "k=\\1*"};
    struct rng rng;
    rng_init(&rng, 1);
    for (int i = 1; i <= 600; i++) {
        uint16_t to = (uint16_t)(1 + rng_below(&rng, 3)), from = (uint16_t)rng_below(&rng, 4);
        move(from == to ? to % 3 + 1 : from, to, patterns[rng_below(&rng, array_len(patterns))]);
        if (i % 100 == 0)
            end_with_at_most(16);
    }
}

static void repeated_moves_do_not_pile_up(void **state)
{
    (void)state;
    for (uint16_t i = 0; i < 60; i++)
        move(1 + i % 2, 2 - i % 2, NULL);
    end_with_at_most(1);
    for (int i = 0; i < 20; i++) { /* two homes change places by way of a third */
        move(1, 3, "k=1*");
        move(2, 1, "k=1*");
        move(3, 2, "k=1*");
    }
    end_with_at_most(6);
    for (int i = 0; i < 5 * KEYS; i++) { /* each tenant goes back and forth between its own two */
        char only[16];
        int key = i % KEYS, back = i / KEYS % 2;
        snprintf(only, sizeof(only), "k=%02d", key);
        move((uint16_t)(1 + (key + back) % 3), (uint16_t)(1 + (key + !back) % 3), only);
    }
    end_with_at_most(KEYS);
}

static void a_pattern_names_no_home(void **state)
{
    (void)state;
    static const char *const bad[] = {"", "a*", "us-east-1", "k=a:us-east-1", "k={region}", "k=\\"};
    for (size_t i = 0; i < array_len(bad); i++)
        assert_non_null(home_move_set_only(&(struct home_move){.to = 1}, bytes_text(bad[i])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pruning_changes_no_home),
        cmocka_unit_test(repeated_moves_do_not_pile_up),
        cmocka_unit_test(a_pattern_names_no_home),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
