/* SPDX-License-Identifier: Apache-2.0 */
/* When a data member trims its log: small entries wait for more, and large ones do not. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/witness/one_member.h"

enum { ENTRIES_MAX = 100, PAYLOAD_BYTES_MAX = 128 * 1024 };

/* The base of a follower, once all members have these entries and its items hold them. */
static uint64_t base_after(uint32_t count, size_t payload_bytes)
{
    static const uint8_t payload[PAYLOAD_BYTES_MAX];
    struct consensus_entry entries[ENTRIES_MAX];
    for (uint32_t i = 0; i < count; i++)
        entries[i] = (struct consensus_entry){.index = i + 1,
                                              .term = 1,
                                              .kind = CONSENSUS_WRITE,
                                              .payload = bytes_make(payload, payload_bytes)};
    struct one one = {.log_bytes_max = 1 << 20};
    one_start(&one, entries, count, 1);
    struct consensus_message m = append(1, 1, count, 1, NULL, 0);
    m.commit = m.all_durable = count;
    frame(&one, &m);
    step(&one,
         (struct consensus_input){.kind = CONSENSUS_APPLIED, .index = count, .stable = count});
    uint64_t base = consensus_status(one.core).base;
    one_end(&one);
    return base;
}

static void test_small_entries_wait_for_trim_entries(void **state)
{
    (void)state;
    assert_int_equal(base_after(ENTRIES_MAX - 1, 200), 0);
    assert_int_equal(base_after(ENTRIES_MAX, 200), ENTRIES_MAX);
}

static void test_large_entries_do_not_wait(void **state)
{
    (void)state;
    assert_int_equal(base_after(2, PAYLOAD_BYTES_MAX - 1), 0);
    assert_int_equal(base_after(2, PAYLOAD_BYTES_MAX), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_small_entries_wait_for_trim_entries),
                                       cmocka_unit_test(test_large_entries_do_not_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
