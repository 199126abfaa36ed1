/* SPDX-License-Identifier: Apache-2.0 */
/* Tags of tables in the region core: when a change is answered, what a restart leaves of it, and
 * that each Region has its own. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/state/home_view.h"
#include "tests/lib/core/fixture.h"

/* "a=1 b=2": for UntagResource the values are left out. */
static void set_tags(struct op *op, const char *text)
{
    struct op_control *control = op->control = arena_new(op->arena, struct op_control);
    control->resource = bytes_literal("the ARN");
    control->tags = arena_array(op->arena, struct tag, TAGS_MAX);
    char *copy = bytes_copy_text(op->arena, bytes_text(text)), *rest = NULL;
    for (char *word = strtok_r(copy, " ", &rest); word; word = strtok_r(NULL, " ", &rest)) {
        size_t len = strcspn(word, "=");
        control->tags[control->tag_count++] = (struct tag){
            bytes_make(word, len), word[len] ? bytes_text(word + len + 1) : BYTES_NONE};
    }
}

static struct op *change(struct fixture *f, enum op_kind kind, const char *tags)
{
    struct op *op = fixture_op(f, kind, "tbl");
    set_tags(op, tags);
    return op;
}

static void create(struct fixture *f, const char *tags)
{
    struct op *op = fixture_create(f, "tbl");
    struct op_control *control = op->control;
    set_tags(op, tags);
    control->tags = op->control->tags;
    control->tag_count = op->control->tag_count;
    op->control = control;
    assert_int_equal(fixture_do(f, 0, op), API_OK);
}

static struct op *list(struct fixture *f, uint32_t node)
{
    struct op *op = change(f, OP_LIST_TAGS, "");
    assert_int_equal(fixture_do(f, node, op), API_OK);
    return op;
}

static void expect_tags(struct fixture *f, uint32_t node, const char *expected)
{
    struct op *op = list(f, node);
    struct buf text cleanup(buf_deinit);
    buf_init(&text);
    for (uint32_t i = 0; i < op->result.tag_count; i++) {
        buf_append_text(&text, i > 0 ? " " : "");
        buf_append_bytes(&text, op->result.tags[i].key);
        buf_append_text(&text, "=");
        buf_append_bytes(&text, op->result.tags[i].value);
    }
    buf_append_u8(&text, 0);
    assert_string_equal((const char *)text.at, expected);
}

static void tags_come_and_go_and_last(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    create(&f, "team=shop stage=test");
    expect_tags(&f, 0, "stage=test team=shop");
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_TAG_RESOURCE, "stage=live new=")), API_OK);
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_UNTAG_RESOURCE, "team unknown")), API_OK);
    expect_tags(&f, 0, "new= stage=live");
    fixture_restart(&f, 0);
    expect_tags(&f, 0, "new= stage=live");
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_UNTAG_RESOURCE, "new stage")), API_OK);
    expect_tags(&f, 0, "");
    fixture_deinit(&f);
}

/* For each change that is counted, the Region's process reads the tags of all tables. */
static void only_changes_of_the_home_tag_are_counted(void **state)
{
    (void)state;
    static const struct {
        enum op_kind kind;
        const char *tags;
        uint64_t count;
    } steps[] = {
        {OP_TAG_RESOURCE, "team=shop", 1},   {OP_TAG_RESOURCE, HOME_TAG "=a", 1},
        {OP_TAG_RESOURCE, HOME_TAG "=b", 2}, {OP_UNTAG_RESOURCE, HOME_TAG, 3},
        {OP_TAG_RESOURCE, HOME_TAG "=c", 4}, {OP_DELETE_TABLE, "", 5},
    };
    struct fixture f;
    fixture_init(&f, 1);
    create(&f, HOME_TAG "=a");
    assert_int_equal(fixture_do(&f, 0, fixture_create(&f, "untagged")), API_OK);
    for (size_t i = 0; i < array_len(steps); i++) {
        assert_int_equal(fixture_do(&f, 0, change(&f, steps[i].kind, steps[i].tags)), API_OK);
        assert_int_equal(region_home_tag_changes(f.nodes[0].core), steps[i].count);
    }
    fixture_deinit(&f);
}

static void a_change_is_answered_once_it_is_durable(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    create(&f, "");
    f.nodes[0].hold_disk = true;
    struct op *first = change(&f, OP_TAG_RESOURCE, "a=1");
    struct op *second = change(&f, OP_TAG_RESOURCE, "b=2");
    fixture_send(&f, 0, first);
    fixture_send(&f, 0, second);
    fixture_run(&f);
    assert_int_equal(fixture_replied(&f, first), 0);
    expect_tags(&f, 0, "");
    fixture_sync(&f, 0, 1);
    fixture_run(&f);
    assert_int_not_equal(fixture_replied(&f, first), 0);
    assert_int_equal(fixture_replied(&f, second), 0);
    expect_tags(&f, 0, "a=1");
    fixture_sync(&f, 0, UINT32_MAX);
    fixture_run(&f);
    assert_int_equal(second->result.error, API_OK);
    assert_int_not_equal(fixture_replied(&f, second), 0);
    fixture_kill(&f, 0);
    f.nodes[0].hold_disk = false;
    fixture_start(&f, 0);
    fixture_run(&f);
    expect_tags(&f, 0, "a=1 b=2");
    fixture_deinit(&f);
}

static void other_changes_wait_for_tags(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    create(&f, "");
    f.nodes[0].hold_disk = true;
    struct op *ops[] = {change(&f, OP_TAG_RESOURCE, "a=1"), fixture_op(&f, OP_UPDATE_TABLE, "tbl"),
                        fixture_op(&f, OP_DELETE_TABLE, "tbl")};
    ops[1]->control = arena_new(ops[1]->arena, struct op_control);
    ops[1]->control->class_given = ops[1]->control->class_infrequent = true;
    for (size_t i = 0; i < array_len(ops); i++)
        fixture_send(&f, 0, ops[i]);
    fixture_run(&f);
    for (size_t i = 0; i < array_len(ops); i++)
        assert_int_equal(fixture_replied(&f, ops[i]), 0);
    fixture_sync(&f, 0, UINT32_MAX);
    fixture_run(&f);
    for (size_t i = 0; i < array_len(ops); i++) {
        assert_int_equal(ops[i]->result.error, API_OK);
        assert_int_not_equal(fixture_replied(&f, ops[i]), 0);
    }
    assert_null(fixture_table(&f, 0, "tbl"));
    fixture_deinit(&f);
}

static void each_region_has_its_own(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    create(&f, "home=usa");
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tbl", true, "eu-west-1")), API_OK);
    fixture_advance(&f, 5000);
    expect_tags(&f, 1, "");
    assert_int_equal(fixture_do(&f, 1, change(&f, OP_TAG_RESOURCE, "home=europe")), API_OK);
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_TAG_RESOURCE, "more=1")), API_OK);
    fixture_advance(&f, 5000);
    expect_tags(&f, 0, "home=usa more=1");
    expect_tags(&f, 1, "home=europe");
    fixture_deinit(&f);
}

static void fifty_tags_at_once(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    create(&f, "");
    char text[TAGS_MAX * 8] = "";
    for (int i = 0; i < TAGS_MAX; i++)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), "k%02d=v ", i);
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_TAG_RESOURCE, text)), API_OK);
    struct op *op = change(&f, OP_TAG_RESOURCE, "k00=w one-more=v");
    assert_int_equal(fixture_do(&f, 0, op), API_VALIDATION);
    assert_string_equal(op->result.message,
                        "Number of Tags exceed the current limit for the provided ResourceArn");
    assert_int_equal(fixture_do(&f, 0, change(&f, OP_TAG_RESOURCE, "k00=w")), API_OK);

    op = list(&f, 0);
    assert_int_equal(op->result.tag_count, TAGS_MAX);
    for (uint32_t i = 0; i < TAGS_MAX; i++) {
        char key[8];
        snprintf(key, sizeof(key), "k%02u", i);
        assert_true(bytes_is(op->result.tags[i].key, key));
    }
    fixture_deinit(&f);
}

static void unknown_tables_are_named_by_their_arn(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    static const enum op_kind kinds[] = {OP_TAG_RESOURCE, OP_UNTAG_RESOURCE, OP_LIST_TAGS};
    for (size_t i = 0; i < array_len(kinds); i++) {
        struct op *op = change(&f, kinds[i], "a=1");
        assert_int_equal(fixture_do(&f, 0, op), API_RESOURCE_NOT_FOUND);
        assert_string_equal(op->result.message,
                            "Requested resource not found: ResourceArn: the ARN not found");
    }
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tags_come_and_go_and_last),
        cmocka_unit_test(only_changes_of_the_home_tag_are_counted),
        cmocka_unit_test(a_change_is_answered_once_it_is_durable),
        cmocka_unit_test(other_changes_wait_for_tags),
        cmocka_unit_test(each_region_has_its_own),
        cmocka_unit_test(fifty_tags_at_once),
        cmocka_unit_test(unknown_tables_are_named_by_their_arn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
