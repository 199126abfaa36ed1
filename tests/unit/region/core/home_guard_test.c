/* SPDX-License-Identifier: Apache-2.0 */
/* The modes reject and forward, and the fence, at moments that a live test cannot choose. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/core/forward.h"
#include "region/state/home_tally.h"
#include "tests/lib/core/fixture.h"

enum { US, EU, AP, NODES };

static struct fixture f;
static struct home_policy policy;
static struct home_view view;

static void tell(void)
{
    for (uint32_t node = 0; node < NODES; node++)
        fixture_step(&f, node, &(struct region_input){.kind = REGION_HOMES, .homes = &view});
}

/* Of a batch, pk1 and pk10 to pk19 belong to EU, and pk2 to AP. */
static int begin(void **state)
{
    (void)state;
    fixture_init(&f, NODES);
    fixture_global(&f);
    struct buf third cleanup(buf_deinit) = {0};
    buf_printf(&third, "pk=pk2:%s", region_id_name(f.nodes[AP].region));
    policy = (struct home_policy){"tbl", home_rules_new(0), .version = 1, .mode = HOME_FORWARD};
    assert_null(home_rules_add(policy.rules, buf_view(&third)));
    assert_null(home_rules_add(policy.rules, bytes_text("pk=pk1*:eu-west-1")));
    assert_null(home_rules_add(policy.rules, bytes_text("v=eu:eu-west-1")));
    assert_null(home_rules_add(policy.rules, bytes_text("us-east-1")));
    view = (struct home_view){.policies = &policy, .policy_count = 1};
    tell();
    return 0;
}

static int end(void **state)
{
    (void)state;
    fixture_deinit(&f);
    home_rules_free(policy.rules);
    return 0;
}

static uint64_t count_of(uint32_t node, enum home_class class)
{
    const struct home_table *table = home_table_find(f.nodes[node].core, "tbl");
    uint64_t sum = 0;
    for (uint32_t i = 0; i < table->tally_count; i++)
        sum += table->tallies[i].kind == class ? table->tallies[i].value : 0;
    return sum;
}

static struct op *send_to_us(struct op *op)
{
    fixture_send(&f, US, op);
    fixture_run(&f);
    return op;
}

static struct op *transaction(const char *first, const char *second, const char *value)
{
    struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 2, 0);
    fixture_action(op, OP_PUT_ITEM, "tbl", first, value);
    fixture_action(op, OP_PUT_ITEM, "tbl", second, value);
    return op;
}

static void expect_undone(const struct op *op, enum api_error error, const char *words)
{
    assert_true(fixture_replied(&f, op));
    assert_int_equal(op->result.error, error);
    assert_int_equal(op->result.outcome, OP_OUTCOME_NOT_DONE);
    assert_non_null(strstr(op->result.message, words));
}

static void release_reads(uint32_t node)
{
    f.nodes[node].hold_reads = false;
    fixture_release_reads(&f, node);
    fixture_run(&f);
}

static void a_batch_is_refused_whole_though_its_first_item_is_cached(void **state)
{
    (void)state;
    policy.mode = HOME_REJECT;
    send_to_us(fixture_put(&f, "tbl", "pk0", "old"));
    expect_undone(send_to_us(fixture_batch(&f, "tbl", 4, "new")), API_HOME_REGION, "\"pk1\"");
    fixture_restart(&f, US);
    tell();
    assert_string_equal(fixture_value(&f, US, "tbl", "pk0"), "old");
    assert_int_equal(count_of(US, HOME_STRAY), 2);
    assert_int_equal(count_of(US, HOME_AT_HOME), 1);
    f.nodes[US].disk_full = true;
    expect_undone(send_to_us(fixture_delete(&f, "tbl", "pk1")), API_HOME_REGION, "eu-west-1");
}

static void no_waiting_write_crosses_a_fence(void **state)
{
    (void)state;
    fixture_step(&f, US, &(struct region_input){.kind = REGION_HOLD, .ms = 100});
    f.nodes[US].hold_disk = f.nodes[EU].hold_reads = true;
    struct op *passed = send_to_us(fixture_put(&f, "tbl", "a", "v")), *waiting[4];
    waiting[0] = send_to_us(fixture_put(&f, "tbl", "pk10", "v"));
    f.nodes[US].hold_reads = true;
    waiting[1] = send_to_us(fixture_put(&f, "tbl", "b", "v"));
    waiting[2] = send_to_us(fixture_batch(&f, "tbl", 2, "v"));
    waiting[3] = send_to_us(transaction("c", "d", "v"));
    policy.mode = HOME_OBSERVE;
    struct op *unguarded = send_to_us(fixture_batch(&f, "tbl", 2, "v"));
    policy.mode = HOME_FORWARD;
    policy.moving.to = f.nodes[AP].region;
    tell();
    fixture_sync(&f, US, UINT32_MAX);
    release_reads(US);
    release_reads(EU);
    assert_true(fixture_replied(&f, passed) && passed->result.error == API_OK);
    fixture_advance(&f, 200);
    for (size_t i = 0; i < array_len(waiting); i++)
        expect_undone(waiting[i], API_INTERNAL, "tbl is moving home");
    assert_true(unguarded->keys[0].unprocessed && unguarded->keys[1].unprocessed);
    tell();
    assert_int_equal(home_table_find(f.nodes[US].core, "tbl")->fenced, 5);
    assert_int_equal(home_table_find(f.nodes[EU].core, "tbl")->fenced, 1);
}

static void a_batch_is_split_by_home_and_by_size(void **state)
{
    (void)state;
    f.nodes[US].core->config.call_bytes_max = 200;
    struct op *op = send_to_us(fixture_batch(&f, "tbl", 20, "v"));
    assert_int_equal(op->result.error, API_OK);
    for (uint32_t i = 0; i < op->key_count; i++)
        assert_int_equal(op->keys[i].version.origin, f.nodes[i == 2              ? AP
                                                             : i == 1 || i >= 10 ? EU
                                                                                 : US]
                                                         .region);
    fixture_restart(&f, EU);
    tell();
    assert_int_equal(count_of(EU, HOME_FORWARDED), 11);
    assert_int_equal(count_of(US, HOME_STRAY), 0);
    f.nodes[US].core->config.call_bytes_max = 100;
    expect_undone(send_to_us(transaction("pk10", "pk11", "w")), API_HOME_REGION, "too large");
}

static void only_a_call_that_left_is_unknown_and_none_is_repeated(void **state)
{
    (void)state;
    fixture_cut(&f, US, AP, true);
    expect_undone(send_to_us(fixture_put(&f, "tbl", "pk2", "v")), API_INTERNAL, "cannot reach");
    struct op *batch = send_to_us(fixture_batch(&f, "tbl", 3, "v"));
    assert_int_equal(batch->result.error, API_OK);
    assert_true(batch->keys[2].unprocessed && !batch->keys[1].unprocessed);
    f.nodes[EU].hold_disk = true;
    struct op *lost[] = {send_to_us(fixture_batch(&f, "tbl", 2, "w")),
                         send_to_us(transaction("pk10", "pk11", "w"))};
    fixture_restart(&f, EU);
    fixture_advance(&f, 5000);
    for (size_t i = 0; i < array_len(lost); i++) {
        assert_int_equal(lost[i]->result.outcome, OP_OUTCOME_UNKNOWN);
        assert_int_equal(lost[i]->keys[1].effect, OP_EFFECT_NONE);
    }
    assert_string_equal(fixture_value(&f, EU, "tbl", "pk1"), "v");
}

static void the_answer_takes_the_link_back(void **state)
{
    (void)state;
    fixture_cut(&f, EU, US, true);
    struct op *op = send_to_us(fixture_put(&f, "tbl", "pk1", "v"));
    assert_int_equal(op->result.outcome, OP_OUTCOME_UNKNOWN);
    assert_string_equal(fixture_value(&f, EU, "tbl", "pk1"), "v");
}

static void an_answer_from_before_a_restart_fits_no_new_call(void **state)
{
    (void)state;
    struct op *op = NULL;
    f.nodes[EU].hold_disk = true;
    for (int life = 0; life < 2; life++, f.mono_ns++) {
        fixture_restart(&f, US);
        tell();
        f.nodes[US].core->call_last = 1000;
        op = send_to_us(fixture_put(&f, "tbl", "pk1", "v"));
    }
    fixture_sync(&f, EU, UINT32_MAX);
    fixture_run(&f);
    assert_false(version_is_none(op->keys->found));
}

static void a_home_that_disagrees_does_not_send_on(void **state)
{
    (void)state;
    send_to_us(fixture_put(&f, "tbl", "a", "eu"));
    fixture_advance(&f, 100);
    f.blocked = FIXTURE_LOGS;
    assert_int_equal(fixture_do(&f, EU, fixture_put(&f, "tbl", "a", "us")), API_OK);
    expect_undone(send_to_us(fixture_delete(&f, "tbl", "a")), API_HOME_REGION,
                  "us-east-1 forwarded it by version 1 of the rules; version 1 is");
    f.nodes[EU].hold_reads = true;
    struct op *op = send_to_us(fixture_put(&f, "tbl", "pk1", "v"));
    policy.moves = &(struct home_move){.to = f.nodes[AP].region, .version = ++policy.version};
    policy.move_count = 1;
    release_reads(EU);
    expect_undone(op, API_INTERNAL, "version 1 of the rules; version 2 is");
    assert_int_equal(count_of(EU, HOME_STRAY), 1);
}

static void a_slow_home_throttles_only_its_own_writes(void **state)
{
    (void)state;
    f.nodes[EU].hold_disk = true;
    for (int i = 0; i < FORWARD_CALLS_MAX; i++)
        assert_false(fixture_replied(&f, send_to_us(fixture_put(&f, "tbl", "pk1", "v"))));
    expect_undone(send_to_us(fixture_batch(&f, "tbl", 3, "v")), API_THROTTLING, "Too many");
    assert_null(fixture_value(&f, US, "tbl", "pk0"));
    assert_int_equal(fixture_do(&f, US, fixture_put(&f, "tbl", "pk2", "v")), API_OK);
    fixture_sync(&f, EU, UINT32_MAX);
    fixture_run(&f);
    assert_false(fixture_replied(&f, send_to_us(fixture_put(&f, "tbl", "pk1", "v"))));
}

static void bytes_are_bounded_at_both_ends(void **state)
{
    (void)state;
    static char large[FORWARD_BYTES_MAX / 100];
    memset(large, 'x', sizeof(large) - 1);
    send_to_us(fixture_put(&f, "tbl", "pk10", large));
    f.nodes[EU].core->config.call_bytes_max = 1000;
    struct op *op = transaction("pk10", "pk11", "v");
    fixture_condition(&op->transaction->actions->op, "attribute_not_exists(pk)");
    op->transaction->actions->op.return_old_on_failure = true;
    expect_undone(send_to_us(op), API_HOME_REGION, "TransactionCanceledException");
    f.nodes[EU].hold_reads = true;
    for (int i = 0; i < 100; i++)
        op = send_to_us(fixture_put(&f, "tbl", "pk1", large));
    expect_undone(op, API_THROTTLING, "wait for their home");
    fixture_restart(&f, US);
    tell();
    expect_undone(send_to_us(fixture_put(&f, "tbl", "pk1", large)), API_THROTTLING, "in eu-west-1");
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_batch_is_refused_whole_though_its_first_item_is_cached),
        TEST(no_waiting_write_crosses_a_fence),
        TEST(a_batch_is_split_by_home_and_by_size),
        TEST(only_a_call_that_left_is_unknown_and_none_is_repeated),
        TEST(the_answer_takes_the_link_back),
        TEST(an_answer_from_before_a_restart_fits_no_new_call),
        TEST(a_home_that_disagrees_does_not_send_on),
        TEST(a_slow_home_throttles_only_its_own_writes),
        TEST(bytes_are_bounded_at_both_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
