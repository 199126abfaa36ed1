/* SPDX-License-Identifier: Apache-2.0 */
/* Calls whose tries end in ways that a live test cannot arrange: a Region dies between a write and
 * its answer, or the journal is of an earlier release. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/history/calls.h"
#include "chaos/report/facts.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "region/expr/expr.h"
#include "tests/lib/report/replicas.h"

enum { US, EU, KEY = 1 };

static struct replicas_row *put(struct replicas *model, uint8_t region,
                                enum journal_outcome outcome)
{
    return replicas_request(model, region, OP_PUT_ITEM, KEY, outcome);
}

static void ship(struct replicas *model, uint8_t from, uint8_t to)
{
    replicas_ship(model, from, to, REPLICAS_WRITES_MAX);
}

/* The two requests take turns in their Regions, but `late` began and was given up first. */
static void send_first(struct replicas_row *late)
{
    late->row.start_ns = 1;
    late->row.left_ns = 2;
}

static const struct missing_writes *judge(struct replicas *model)
{
    replicas_settle(model);
    replicas_judge(model);
    return &model->outcome.missing;
}

static struct range figure(const struct replicas *model, enum scenario_metric metric)
{
    return measure(&model->outcome, metric);
}

/* The answer to a repeated token names the item, and neither an effect nor a version. */
static void repeat_token(struct replicas *model, const struct replicas_row *first)
{
    struct replicas_row *retry = replicas_request(model, US, OP_GET_ITEM, KEY, JOURNAL_DONE);
    retry->row.kind = OP_TRANSACT_WRITE_ITEMS;
    retry->row.digest = first->row.digest;
    retry->item = (struct tail_item){.key = retry->item.key, .action = TAIL_ACTION_PUT};
}

static void a_token_acknowledges_a_version_that_no_answer_named(void **state)
{
    (void)state;
    for (int shipped = 0; shipped < 2; shipped++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        repeat_token(model, put(model, US, JOURNAL_UNKNOWN));
        if (shipped)
            ship(model, US, EU);
        replicas_wipe(model, US);
        const struct missing_writes *missing = judge(model);
        assert_int_equal(model->evidence.tally.promised, 1);
        assert_int_equal(missing->count, !shipped);
        assert_true(shipped || (version_is_none(missing->at->version) && !missing->at->doubtful));
        assert_notes(&model->outcome, shipped ? "lost {'count':0} overwritten {'count':0}"
                                              : "lost {'count':1,'rpo':0.001}");
        replicas_free(model);
    }
}

static void a_first_try_stands_for_the_retry_unless_it_was_replaced(void **state)
{
    (void)state;
    for (int replaced = 0; replaced < 2; replaced++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        const struct replicas_row *first = put(model, US, JOURNAL_UNTOLD);
        if (replaced)
            put(model, US, JOURNAL_DONE);
        ship(model, US, EU);
        put(model, US, JOURNAL_DONE)->row.digest = first->row.digest;
        replicas_wipe(model, US);
        assert_int_equal(judge(model)->count, replaced);
        assert_true(figure(model, METRIC_REPEATED_WRITES).most == replaced);
        replicas_free(model);
    }
}

/* ON and OFF got no answer. The second ON may be a retry, or may have meant to undo OFF. */
static void an_equal_put_after_another_may_be_no_retry(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    const struct replicas_row *first = put(model, US, JOURNAL_UNTOLD);
    put(model, US, JOURNAL_UNTOLD);
    ship(model, US, EU);
    put(model, US, JOURNAL_DONE)->row.digest = first->row.digest;
    replicas_wipe(model, US);
    const struct missing_writes *missing = judge(model);
    assert_true(missing->count == 1 && missing->at->doubtful);
    assert_int_equal(missing->at->reason, MISSING_DISK);
    replicas_free(model);
}

static void an_equal_delete_that_finds_nothing_is_undone(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    put(model, US, JOURNAL_DONE);
    const struct replicas_row *first =
        replicas_request(model, US, OP_DELETE_ITEM, KEY, JOURNAL_UNTOLD);
    ship(model, US, EU);
    put(model, EU, JOURNAL_DONE);
    struct replicas_row *again = replicas_request(model, US, OP_GET_ITEM, KEY, JOURNAL_DONE);
    again->row.kind = OP_DELETE_ITEM;
    again->row.digest = first->row.digest;
    again->item.action = TAIL_ACTION_DELETE;
    judge(model);
    assert_true(figure(model, METRIC_RESURRECTED).least == 1);
    replicas_free(model);
}

static void an_answered_write_is_not_repeated_by_an_equal_one(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    const struct replicas_row *first = put(model, US, JOURNAL_DONE);
    put(model, US, JOURNAL_DONE)->row.digest = first->row.digest;
    put(model, US, JOURNAL_UNTOLD);
    judge(model);
    assert_true(figure(model, METRIC_REPEATED_WRITES).most == 0);
    replicas_free(model);
}

/* A strong table is linearizable all the same, so the run is not wrong. */
static void a_late_request_without_an_answer_overwrites(void **state)
{
    (void)state;
    for (int rival = 0; rival < 2; rival++) {
        struct replicas *model = replicas_new(TABLE_STRONG, "");
        put(model, EU, JOURNAL_DONE);
        struct replicas_row *late = put(model, US, JOURNAL_UNKNOWN);
        if (rival) { /* a later try, which may as well have made that version */
            struct replicas_row *other = &model->rows[model->row_count++];
            *other = *late;
            other->row.call = other->row.digest = 99;
        }
        send_first(late);
        const struct missing_writes *missing = judge(model);
        assert_int_equal(missing->count, !rival);
        assert_true(rival || (missing->at->late && !missing->at->doubtful));
        assert_int_equal(model->outcome.exit, OUTCOME_PASS);
        replicas_free(model);
    }
}

static void a_write_just_before_the_client_left_is_perhaps_overwritten(void **state)
{
    (void)state;
    for (uint64_t overlaps = 0; overlaps < 2; overlaps++) {
        struct replicas *model = replicas_new(TABLE_STRONG, "");
        model->now_ns += 2 * CALLS_OVERLAP_NS;
        uint64_t began_ns = put(model, EU, JOURNAL_DONE)->row.start_ns;
        model->now_ns += 2 * CALLS_OVERLAP_NS;
        struct replicas_row *late = put(model, US, JOURNAL_UNKNOWN);
        send_first(late);
        late->row.left_ns = began_ns + 1 + overlaps * CALLS_OVERLAP_NS;
        const struct missing_writes *missing = judge(model);
        assert_int_equal(missing->count, !overlaps);
        assert_true(overlaps || (missing->at->late && missing->at->doubtful));
        replicas_free(model);
    }
}

/* Its clock was ahead, so it wins over a write that began after it was carried out. */
static void a_request_that_ended_first_is_not_late(void **state)
{
    (void)state;
    for (int ended_first = 0; ended_first < 2; ended_first++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        put(model, EU, JOURNAL_DONE);
        struct replicas_row *winner = put(model, US, JOURNAL_UNTOLD);
        send_first(winner);
        winner->row.end_ns = ended_first ? 3 : winner->row.end_ns;
        const struct missing_writes *missing = judge(model);
        assert_int_equal(missing->count, 1);
        assert_int_equal(missing->at->late, !ended_first);
        replicas_free(model);
    }
}

static void an_older_journal_leaves_unknown_what_it_lacks(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    put(model, US, JOURNAL_DONE);
    struct replicas_row *late = put(model, US, JOURNAL_UNTOLD);
    late->row.kind = OP_UPDATE_ITEM;
    send_first(late);
    for (uint32_t i = 0; i < model->row_count; i++) {
        model->rows[i].row.digest = 0;
        model->rows[i].item.action = TAIL_ACTION_NONE;
    }
    judge(model);
    assert_false(figure(model, METRIC_GRANTED_TWICE).measured);
    assert_true(range_is_open(figure(model, METRIC_REPEATED_WRITES)));
    assert_true(figure(model, METRIC_RESURRECTED).most == 0);
    assert_notes(&model->outcome, "overwritten {'count':{'at_least':0,'at_most':1}}");
    replicas_free(model);
}

static void stale_reads_count_only_where_they_are_known(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    struct journal_tally *tally = &model->evidence.tally;
    put(model, US, JOURNAL_DONE);
    judge(model);
    for (enum journal_outcome end = 0; end < JOURNAL_OUTCOME_COUNT; end++)
        journal_tally_row(tally, &(struct journal_row){.kind = OP_SCAN, .outcome = end},
                          &(struct tail){.head.stale = true});
    assert_true(figure(model, METRIC_STALE_READS).most == 1);
    gaps_add(&model->outcome.gaps, &model->outcome.arena, (struct gap){.kind = GAP_FORGOTTEN});
    assert_true(range_is_open(figure(model, METRIC_STALE_READS)));
    model->outcome.gaps.count--;
    journal_tally_gap(tally, &(struct journal_gap){JOURNAL_GAP_FULL, 1});
    judge_gaps(&model->outcome);
    assert_true(range_is_open(figure(model, METRIC_STALE_READS)));
    assert_summary(
        &model->outcome,
        "stale_reads {'count':{'at_least':1,'at_most':null}} journal_gap !reads_in_doubt");
    model->evidence.marks_stale = false;
    assert_false(figure(model, METRIC_STALE_READS).measured);
    replicas_free(model);
}

static void tables_that_are_not_judged_leave_doubt(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    struct journal_tally *tally = &model->evidence.tally;
    struct tail_item item = {.effect = OP_EFFECT_PUT};
    struct tail_table tables[] = {{bytes_literal("orders"), .items = &item, .item_count = 1},
                                  {bytes_literal("log"), .items = &item, .item_count = 1}};
    const struct journal_row row = {.kind = OP_TRANSACT_WRITE_ITEMS, .outcome = JOURNAL_DONE};
    put(model, US, JOURNAL_DONE);
    judge(model);
    tally->tables = (const char *const[]){"orders"};
    for (uint32_t count = 0; count < 2; count++) {
        tally->table_count = count;
        journal_tally_row(tally, &row, &(struct tail){.tables = tables, .table_count = 2});
        assert_true(figure(model, METRIC_TORN).most == count);
    }
    replicas_free(model);
}

static void a_lock_that_is_lost_is_granted_twice(void **state)
{
    (void)state;
    for (int shipped = 0; shipped < 2; shipped++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "expect: {granted_twice: 0}");
        put(model, US, JOURNAL_DONE)->item.conditional = true;
        put(model, US, JOURNAL_DONE);
        if (shipped)
            ship(model, US, EU);
        replicas_wipe(model, US);
        put(model, US, JOURNAL_DONE)->item.conditional = true;
        assert_int_equal(judge(model)->finding_count, !shipped);
        assert_int_equal(model->outcome.exit, shipped ? OUTCOME_PASS : OUTCOME_WRONG);
        replicas_free(model);
    }
}

static void a_lock_without_an_answer_may_be_held(void **state)
{
    (void)state;
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
    put(model, US, JOURNAL_UNTOLD)->item.conditional = true;
    put(model, EU, JOURNAL_DONE)->item.conditional = true;
    judge(model);
    const struct range twice = figure(model, METRIC_GRANTED_TWICE);
    assert_true(twice.least == 0 && twice.most == 1);
    replicas_free(model);
}

/* An update of one attribute, in the numbers of tail.h. */
static struct replicas_row *update(struct replicas *model, enum journal_outcome outcome,
                                   uint8_t name, enum expr_method method, enum expr_change change)
{
    struct replicas_row *row = put(model, US, outcome);
    const uint8_t path[TAIL_PATH_LEN] = {0, name, 0, (uint8_t)(change << 2 | method)};
    row->row.kind = OP_UPDATE_ITEM;
    row->item.action = TAIL_ACTION_UPDATE;
    row->item.paths = bytes_copy(&model->evidence.arena, bytes_make(path, sizeof(path)));
    return row;
}

static void an_item_is_perhaps_back_if_an_update_replaced_its_data(void **state)
{
    (void)state;
    for (uint8_t name = 1; name <= 2; name++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        update(model, JOURNAL_DONE, 1, EXPR_REPLACES, EXPR_CREATED);
        replicas_request(model, EU, OP_DELETE_ITEM, KEY, JOURNAL_DONE);
        update(model, JOURNAL_DONE, name, EXPR_REPLACES, name == 1 ? EXPR_CHANGED : EXPR_CREATED);
        judge(model);
        const struct range back = figure(model, METRIC_RESURRECTED);
        assert_true(back.least == name - 1 && back.most == 1);
        replicas_free(model);
    }
}

/* The late update has changed an attribute that the put had, or that an update between created. */
static void a_put_is_perhaps_whole_if_it_lacked_the_attribute(void **state)
{
    (void)state;
    for (int created = 0; created < 2; created++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        put(model, US, JOURNAL_DONE);
        update(model, JOURNAL_DONE, created ? 1 : 2, EXPR_REPLACES, EXPR_CREATED);
        send_first(update(model, JOURNAL_UNTOLD, 1, EXPR_REPLACES, EXPR_CHANGED));
        const struct missing_writes *missing = judge(model);
        assert_int_equal(missing->count, 1 + created);
        assert_true(missing->at->late && missing->at->doubtful == created);
        replicas_free(model);
    }
}

/* The acknowledged put had a first try, which was carried out after the late request. */
static void a_further_try_may_have_restored_the_write(void **state)
{
    (void)state;
    for (int retried = 0; retried < 2; retried++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        const struct replicas_row *told = put(model, US, JOURNAL_DONE);
        send_first(put(model, US, JOURNAL_UNTOLD));
        if (retried) {
            struct journal_row *first = &put(model, US, JOURNAL_UNTOLD)->row;
            first->call = told->row.call;
            first->digest = told->row.digest;
            first->start_ns = 3;
            first->left_ns = 4;
        }
        judge(model);
        assert_true(figure(model, METRIC_LOST_UPDATES).least == !retried);
        replicas_free(model);
    }
}

static void an_equal_request_is_a_retry_only_within_30_s(void **state)
{
    (void)state;
    for (uint64_t seconds = 29; seconds <= 31; seconds += 2) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        const struct replicas_row *first = put(model, US, JOURNAL_UNTOLD);
        put(model, US, JOURNAL_DONE);
        model->now_ns += seconds * 1000000000;
        put(model, US, JOURNAL_DONE)->row.digest = first->row.digest;
        judge(model);
        assert_true(figure(model, METRIC_REPEATED_WRITES).least == (seconds < 30));
        if (seconds < 30)
            assert_notes(&model->outcome, "repeated {'item':{'key':'1','table':'orders'}}");
        replicas_free(model);
    }
}

static void a_lost_write_is_named_if_its_retry_failed_on_it(void **state)
{
    (void)state;
    for (int shipped = 0; shipped < 2; shipped++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "");
        const struct replicas_row *first = put(model, US, JOURNAL_UNTOLD);
        struct replicas_row *retry = replicas_request(model, US, OP_GET_ITEM, KEY, JOURNAL_DONE);
        retry->row.kind = OP_PUT_ITEM;
        retry->row.call = first->row.call;
        retry->row.digest = first->row.digest;
        retry->row.status = 400;
        retry->tail.head.error = API_CONDITION_FAILED;
        retry->item.action = TAIL_ACTION_PUT;
        retry->item.conditional = true;
        replicas_request(model, EU, OP_PUT_ITEM, KEY + 1, JOURNAL_DONE);
        if (shipped)
            ship(model, US, EU);
        replicas_wipe(model, US);
        assert_int_equal(judge(model)->count, 0);
        assert_true(measure(&model->outcome, METRIC_MISSING).most == !shipped);
        assert_notes(&model->outcome,
                     shipped ? "!self_refused"
                             : "self_refused {'count':1,'item':{'key':'1','table':'orders'}}");
        replicas_free(model);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_acknowledges_a_version_that_no_answer_named),
        cmocka_unit_test(a_first_try_stands_for_the_retry_unless_it_was_replaced),
        cmocka_unit_test(an_equal_put_after_another_may_be_no_retry),
        cmocka_unit_test(an_equal_delete_that_finds_nothing_is_undone),
        cmocka_unit_test(a_lock_without_an_answer_may_be_held),
        cmocka_unit_test(an_answered_write_is_not_repeated_by_an_equal_one),
        cmocka_unit_test(a_late_request_without_an_answer_overwrites),
        cmocka_unit_test(a_write_just_before_the_client_left_is_perhaps_overwritten),
        cmocka_unit_test(a_request_that_ended_first_is_not_late),
        cmocka_unit_test(an_older_journal_leaves_unknown_what_it_lacks),
        cmocka_unit_test(stale_reads_count_only_where_they_are_known),
        cmocka_unit_test(tables_that_are_not_judged_leave_doubt),
        cmocka_unit_test(a_lock_that_is_lost_is_granted_twice),
        cmocka_unit_test(a_lost_write_is_named_if_its_retry_failed_on_it),
        cmocka_unit_test(an_item_is_perhaps_back_if_an_update_replaced_its_data),
        cmocka_unit_test(a_put_is_perhaps_whole_if_it_lacked_the_attribute),
        cmocka_unit_test(a_further_try_may_have_restored_the_write),
        cmocka_unit_test(an_equal_request_is_a_retry_only_within_30_s),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
