/* SPDX-License-Identifier: Apache-2.0 */
/* The records of a Kinesis stream, and the hash keys of its shards. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/aws/kinesis/record_log.h"

static void records_keep_their_numbers_while_the_ring_wraps_and_grows(void **state)
{
    (void)state;
    struct record_log log = {.first = 7, .end = 7};
    for (uint32_t i = 7; i < 1000; i++) {
        assert_int_equal(record_log_add(&log, i % 3, i, "key", "ZGF0YQ=="), i);
        record_log_trim(&log, i / 2);
    }
    uint64_t number = 0;
    for (uint64_t expected = 500; expected < 1000; expected += 3, number++) {
        assert_int_equal(record_log_seek(&log, 2, &number)->arrived_ms, expected);
        assert_int_equal(number, expected);
    }
    assert_null(record_log_seek(&log, 2, &number));
    assert_int_equal(number, 1000);
    record_log_deinit(&log);
    assert_int_equal(log.bytes, 0);
}

static void shards_cover_all_hash_keys(void **state)
{
    (void)state;
    for (uint32_t count = 1; count <= 100; count++) {
        for (uint32_t shard = 0; shard < count; shard++) {
            assert_int_equal(hash_key_shard(hash_key_start(shard, count), count), shard);
            assert_int_equal(hash_key_shard(hash_key_start(shard + 1, count) - 1, count), shard);
        }
    }
    hash_key key;
    assert_true(hash_key_read("340282366920938463463374607431768211455", &key) && key + 1 == 0);
    assert_false(hash_key_read("340282366920938463463374607431768211456", &key));
    assert_false(hash_key_read("", &key) || hash_key_read("-1", &key));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_keep_their_numbers_while_the_ring_wraps_and_grows),
        cmocka_unit_test(shards_cover_all_hash_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
