/* SPDX-License-Identifier: Apache-2.0 */
/* Stopped zones and metadata, leases, and the routers' tokens, in virtual time. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/core/router.h"
#include "region/data/cut.h"
#include "region/item/key.h"
#include "region/state/portion.h"
#include "tests/lib/region_call.h"

enum { A = 1, B = 2, C = 4, KEYS = 25, IN_FLIGHT_MAX = 200 };

static int begin(void **state)
{
    struct fixture *f = *state = xmalloc(sizeof(*f));
    fixture_init(f, 1);
    f->config.lease_ms = ZONE_LEASE_MS;
    f->config.partitions_per_table = 4;
    f->config.operations_in_flight_max = IN_FLIGHT_MAX;
    fixture_restart(f, 0);
    return (int)fixture_do(f, 0, fixture_create(f, "tab"));
}

static int end(void **state)
{
    fixture_deinit(*state);
    free(*state);
    return 0;
}

static void stop(struct fixture *f, uint8_t parts)
{
    fixture_step(f, 0, &(struct region_input){.kind = REGION_ZONES, .stopped = parts});
    fixture_run(f);
}

/* Valid until the next call. */
static const char *key_at(uint32_t index)
{
    static char key[16];
    snprintf(key, sizeof(key), "pk%u", index);
    return key;
}

static uint32_t leader_of(struct fixture *f, const char *key)
{
    const struct table *table = fixture_table(f, 0, "tab");
    struct buf row_key cleanup(buf_deinit) = {0};
    key_write_hash(&row_key, (struct value){.type = VALUE_S, .payload = bytes_text(key)});
    struct range_id id = range_of(table_of(table), buf_view(&row_key));
    return region_range_leader(f->nodes[0].core, table, id.partition, id.ordinal);
}

static const char *key_led_by(struct fixture *f, uint32_t zone)
{
    uint32_t index = 0;
    while (leader_of(f, key_at(index)) != zone)
        assert_true(++index < 1000);
    return key_at(index);
}

static bool waits(struct fixture *f, struct op *op)
{
    fixture_send(f, 0, op);
    fixture_run(f);
    return !fixture_replied(f, op);
}

static struct op *waiting_put(struct fixture *f, const char *v)
{
    struct op *op = fixture_put(f, "tab", key_led_by(f, ZONE_COUNT), v);
    assert_true(waits(f, op));
    return op;
}

static void assert_answer(struct fixture *f, const struct op *op, enum api_error error)
{
    assert_true(fixture_replied(f, op));
    assert_int_equal(op->result.error, error);
    assert_int_equal(op->result.outcome, error ? OP_OUTCOME_NOT_DONE : OP_OUTCOME_DONE);
}

static void assert_effect(struct fixture *f, uint32_t part, const char *words)
{
    struct buf text cleanup(buf_deinit) = {0};
    region_describe_stop(f->nodes[0].core, part, f->nodes[0].core->mono_ns, &text);
    if (!strstr(buf_text(&text), words))
        fail_msg("%s", buf_text(&text));
}

static struct op *read_of(struct fixture *f, const char *key, bool query, bool consistent)
{
    char body[200];
    snprintf(body, sizeof(body),
             "{\"TableName\":\"tab\",\"KeyConditionExpression\":\"pk = :p\","
             "\"ExpressionAttributeValues\":{\":p\":{\"S\":\"%s\"}}}",
             key);
    struct op *op = query ? region_parse(f, 0, "Query", body) : fixture_get(f, "tab", key);
    op->consistent_read = consistent;
    return op;
}

static void split(struct fixture *f)
{
    struct cut_order order = {.table = fixture_table(f, 0, "tab")->number};
    fixture_step(f, 0, &(struct region_input){.kind = REGION_CUT, .cut = &order});
    fixture_run(f);
    assert_int_equal(order.made, 4);
}

static void only_the_ranges_of_the_stopped_leader_wait_for_its_lease(void **state)
{
    struct fixture *f = *state;
    uint32_t leaders[KEYS], stalled = 0;
    struct op *puts[KEYS];
    split(f);
    for (uint32_t i = 0; i < KEYS; i++)
        leaders[i] = leader_of(f, key_at(i));
    stop(f, A);
    for (uint32_t i = 0; i < KEYS; i++) {
        stalled += leaders[i] == 0;
        puts[i] = fixture_put(f, "tab", key_at(i), "v");
        assert_int_equal(waits(f, puts[i]), leaders[i] == 0);
        for (int query = 0; query < 2; query++) {
            assert_int_equal(waits(f, read_of(f, key_at(i), query, true)), leaders[i] == 0);
            assert_false(waits(f, read_of(f, key_at(i), query, false)));
        }
    }
    assert_in_range(stalled, 1, KEYS - 1);
    fixture_advance(f, ZONE_LEASE_MS - 50);
    assert_int_equal(region_counters(f->nodes[0].core).operations_in_flight, 3 * stalled);
    fixture_advance(f, 50);
    for (uint32_t i = 0; i < KEYS; i++) {
        assert_answer(f, puts[i], API_OK);
        assert_in_range(leader_of(f, key_at(i)), 1, 2);
    }
    fixture_advance(f, 500);
    assert_effect(f, 0, " of 8 ranges of tab had no leader for 2.0 s");
    stop(f, 0);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_int_equal(leader_of(f, key_at(i)), leaders[i]);
}

static void a_lease_holds_the_keys_that_its_zone_led_at_the_stop(void **state)
{
    struct fixture *f = *state;
    uint32_t leaders[KEYS];
    for (uint32_t i = 0; i < KEYS; i++)
        leaders[i] = leader_of(f, key_at(i));
    stop(f, A);
    split(f);
    assert_int_equal(fixture_do(f, 0, fixture_create(f, "new")), API_OK);
    for (uint32_t i = 0; i < KEYS; i++) {
        assert_int_equal(waits(f, fixture_put(f, "tab", key_at(i), "v")), leaders[i] == 0);
        assert_int_equal(waits(f, read_of(f, key_at(i), true, true)), leaders[i] == 0);
        assert_false(waits(f, fixture_put(f, "new", key_at(i), "v")));
        leaders[i] = leader_of(f, key_at(i));
    }
    stop(f, B);
    for (uint32_t i = 0; i < KEYS; i++)
        assert_int_equal(waits(f, fixture_put(f, "tab", key_at(i), "v")), leaders[i] == 1);
}

static void a_batch_returns_stalled_keys_and_other_requests_wait_whole(void **state)
{
    struct fixture *f = *state;
    stop(f, (uint8_t)(1 << leader_of(f, "pk0")));
    struct op *batch = fixture_batch(f, "tab", KEYS, "v");
    assert_int_equal(fixture_do(f, 0, batch), API_OK);
    for (uint32_t i = 0; i < KEYS; i++) {
        assert_int_equal(batch->keys[i].unprocessed, leader_of(f, key_at(i)) == ZONE_COUNT);
        assert_int_equal(batch->keys[i].unprocessed, !fixture_value(f, 0, "tab", key_at(i)));
    }
    struct op *whole[] = {fixture_scan(f, "tab"), fixture_batch(f, "tab", 1, "v"),
                          region_parse(f, 0, "ExecuteStatement",
                                       "{\"Statement\":\"SELECT * FROM tab WHERE pk IN "
                                       "['pk0','pk1']\",\"ConsistentRead\":true}"),
                          fixture_transaction(f, OP_TRANSACT_WRITE_ITEMS, KEYS, 0)};
    whole[0]->consistent_read = true;
    for (uint32_t i = 0; i < KEYS; i++)
        fixture_action(whole[3], OP_PUT_ITEM, "tab", key_at(i), "t");
    for (size_t i = 0; i < array_len(whole); i++)
        assert_true(waits(f, whole[i]));
    assert_int_equal(fixture_do(f, 0, fixture_batch(f, "tab", KEYS, "unclaimed")), API_OK);
    fixture_advance(f, ZONE_LEASE_MS);
    for (size_t i = 0; i < array_len(whole); i++)
        assert_answer(f, whole[i], API_OK);
    assert_string_equal(fixture_value(f, 0, "tab", "pk0"), "t");
}

static void a_zone_that_returns_serves_its_waiters_in_order(void **state)
{
    struct fixture *f = *state;
    stop(f, B);
    waiting_put(f, "first");
    waiting_put(f, "second");
    fixture_advance(f, 300);
    stop(f, B); /* they are routed again, and still count once */
    stop(f, 0);
    assert_string_equal(fixture_value(f, 0, "tab", key_led_by(f, 1)), "second");
    assert_effect(f, 1, "for 0.3 s, and 2 requests waited");
}

static void a_waiter_finds_neither_a_deleted_table_nor_its_namesake(void **state)
{
    struct fixture *f = *state;
    for (int made_again = 1; made_again >= 0; made_again--) {
        stop(f, A);
        struct op *put = waiting_put(f, "v");
        assert_int_equal(fixture_do(f, 0, fixture_op(f, OP_DELETE_TABLE, "tab")), API_OK);
        if (made_again)
            assert_int_equal(fixture_do(f, 0, fixture_create(f, "tab")), API_OK);
        fixture_advance(f, ZONE_LEASE_MS);
        assert_answer(f, put, API_RESOURCE_NOT_FOUND);
        stop(f, 0);
    }
}

static void waiters_leave_room_for_other_requests(void **state)
{
    struct fixture *f = *state;
    stop(f, A);
    for (uint32_t i = 0; i < IN_FLIGHT_MAX / 2; i++)
        waiting_put(f, "v");
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tab", key_led_by(f, ZONE_COUNT), "v")),
                     API_INTERNAL);
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tab", key_led_by(f, 1), "v")), API_OK);
    assert_effect(f, 0, "100 requests waited; 1 request failed");
}

static void one_zone_has_a_quorum_only_with_a_log_replica(void **state)
{
    struct fixture *f = *state;
    stop(f, A);
    struct op *put = waiting_put(f, "v");
    stop(f, A | C);
    assert_answer(f, put, API_INTERNAL);
    fixture_advance(f, 3000);
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tab", "k", "v")), API_INTERNAL);
    assert_int_equal(fixture_do(f, 0, read_of(f, "k", true, true)), API_INTERNAL);
    assert_null(fixture_value(f, 0, "tab", "k"));
    assert_effect(f, 2, "no quorum for 3.0 s, and 3 requests failed");
    fixture_step(f, 0, &(struct region_input){.kind = REGION_LOG_REPLICA, .stands_in = true});
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "tab", "k", "v")), API_OK);
}

static uint32_t errors_in_six(struct fixture *f, const char *table)
{
    uint32_t errors = 0;
    for (uint32_t i = 0; i < 6; i++)
        errors += fixture_do(f, 0, fixture_get(f, table, "k")) == API_INTERNAL;
    return errors;
}

static void without_metadata_a_router_serves_the_tables_that_it_knows(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(fixture_do(f, 0, fixture_create(f, "cold")), API_OK);
    errors_in_six(f, "tab");
    split(f);
    stop(f, ZONES_METADATA);
    assert_int_equal(errors_in_six(f, "tab"), 0);
    assert_int_equal(region_counters(f->nodes[0].core).router_redirects, 6);
    assert_int_equal(errors_in_six(f, "cold"), 6);
    assert_int_equal(errors_in_six(f, "absent"), 6);
    assert_int_equal(fixture_do(f, 0, fixture_op(f, OP_DESCRIBE_TABLE, "tab")), API_INTERNAL);
    stop(f, ZONES_METADATA | B);
    assert_int_equal(errors_in_six(f, "tab"), 0);
    stop(f, ZONES_METADATA);
    assert_int_equal(errors_in_six(f, "tab"), 2);
    assert_effect(f, ZONE_PART_METADATA, "15 requests failed");
    stop(f, 0);
    assert_int_equal(errors_in_six(f, "cold") + errors_in_six(f, "tab"), 0);
}

static uint32_t write_until_all_routers_throttle(struct fixture *f)
{
    uint32_t served = 0;
    for (uint32_t refused = 0; refused < ZONE_COUNT && served < 1000;) {
        bool done = fixture_do(f, 0, fixture_put(f, "paid", key_at(served), "v")) == API_OK;
        served += done;
        refused = done ? 0 : refused + 1;
    }
    return served;
}

static void routers_neither_make_nor_lose_tokens(void **state)
{
    struct fixture *f = *state;
    f->config.capacity_declared = f->config.capacity_ranges = true;
    fixture_restart(f, 0);
    struct op *create = fixture_create(f, "paid");
    create->control->billing = BILLING_PROVISIONED;
    create->control->throughput_given = true;
    create->control->read_units = create->control->write_units = 100;
    assert_int_equal(fixture_do(f, 0, create), API_OK);
    assert_int_equal(write_until_all_routers_throttle(f), 100);
    fixture_advance(f, 100);
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "paid", "k", "v")), API_OK);
    assert_int_equal(fixture_do(f, 0, fixture_put(f, "paid", "k", "v")), API_THROTTLED);
    stop(f, (uint8_t)(1 << (table_of(fixture_table(f, 0, "paid"))->routing.turn + 2) % ZONE_COUNT));
    fixture_advance(f, ZONE_LEASE_MS);
    assert_int_equal(write_until_all_routers_throttle(f), 9 + 200);
}

static void no_range_splits_without_metadata(void **state)
{
    struct fixture *f = *state;
    f->config.capacity_declared = f->config.capacity_ranges = true;
    f->config.range_bytes_max = 16;
    fixture_restart(f, 0);
    errors_in_six(f, "tab");
    stop(f, ZONES_METADATA);
    assert_int_equal(fixture_do(f, 0, fixture_batch(f, "tab", KEYS, "v")), API_OK);
    fixture_advance(f, 1000);
    assert_int_equal(range_count(table_of(fixture_table(f, 0, "tab"))), 4);
    stop(f, 0);
    fixture_advance(f, 1000);
    assert_true(range_count(table_of(fixture_table(f, 0, "tab"))) > 4);
}

static void a_portion_goes_back_after_a_second(void **state)
{
    (void)state;
    const struct bucket_rate rate = {100, BUCKET_BURST_S};
    struct bucket bucket = bucket_make(rate, 0);
    struct portion portion = {0};
    assert_true(portion_covers(&portion, &bucket, rate, 2));
    for (uint64_t ms = PORTION_KEPT_MS - 1; ms <= PORTION_KEPT_MS; ms++) {
        assert_int_equal(portion.half_units, 20);
        bucket_fill(&bucket, rate, ms);
        portion_expire(&portion, &bucket, rate, false);
    }
    assert_int_equal(portion.half_units, 0);
    assert_int_equal(bucket_half_units(&bucket), 400);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_the_ranges_of_the_stopped_leader_wait_for_its_lease),
        TEST(a_lease_holds_the_keys_that_its_zone_led_at_the_stop),
        TEST(a_batch_returns_stalled_keys_and_other_requests_wait_whole),
        TEST(a_zone_that_returns_serves_its_waiters_in_order),
        TEST(a_waiter_finds_neither_a_deleted_table_nor_its_namesake),
        TEST(waiters_leave_room_for_other_requests),
        TEST(one_zone_has_a_quorum_only_with_a_log_replica),
        TEST(without_metadata_a_router_serves_the_tables_that_it_knows),
        TEST(routers_neither_make_nor_lose_tokens),
        TEST(no_range_splits_without_metadata),
        TEST(a_portion_goes_back_after_a_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
