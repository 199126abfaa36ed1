/* SPDX-License-Identifier: Apache-2.0 */
/* The check `triggers`, on made-up deliveries. us-east-1 stops serving from 10 s to 20 s. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/checker/judge.h"
#include "chaos/history/record/saved.h"
#include "conflict/base/rng.h"
#include "conflict/base/time_units.h"
#include "tests/lib/report/replicas.h"

enum { US, EU, IN_US = 1, IN_EU = 2 };
#define STOP_NS (10000 * MS_NS)
#define BACK_NS (20000 * MS_NS)

static struct replicas *begin(enum scenario_verb verb)
{
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "expect: {checks: [triggers]}\n");
    struct evidence *evidence = &model->evidence;
    *evidence_fault(evidence) = (struct evidence_fault){
        "outage", verb, .regions = IN_US, .from_ns = STOP_NS, .to_ns = BACK_NS, .effective = true};
    if (verb == VERB_DISK_WIPE)
        evidence_lost(evidence, STOP_NS, US, EVIDENCE_LOSS_WIPED, false);
    evidence->ended_ns = 2 * BACK_NS;
    evidence->tables->regions = IN_US | IN_EU;
    evidence->lists_functions = true;
    assert_true(evidence_add_function(
        evidence, (struct evidence_function){"mail", "orders", .regions = IN_US | IN_EU}));
    return model;
}

/* Adds a change that replicates in 1 ms, and is an INSERT wherever it is handled. */
static struct evidence_change *add(struct replicas *model, uint64_t item, uint8_t region,
                                   uint64_t made_ns, uint64_t handlers)
{
    assert_true(evidence_add_change(&model->evidence,
                                    (struct evidence_change){item, made_ns, made_ns + MS_NS,
                                                             .takers = handlers, handlers, handlers,
                                                             .region = region}));
    return &model->evidence.functions->changes[model->evidence.functions->change_count - 1];
}

/* Judges the evidence, and checks the sum of its problems' counts. */
static void expect_of(const struct evidence *evidence, enum check_result result, uint64_t count)
{
    struct outcome outcome cleanup(outcome_deinit);
    outcome_init(&outcome, evidence);
    judge_conclude(&outcome);
    assert_int_equal(outcome.findings[CHECK_TRIGGERS].result, result);
    check_each_problem(problem, &outcome.findings[CHECK_TRIGGERS]) {
        if (problem->threshold == NULL)
            assert_string_equal(problem->subject, "mail");
        count -= problem->count;
    }
    assert_int_equal(count, 0);
}

/* Does so for the evidence itself, and again after it was saved and read. */
static void expect(struct replicas *model, enum check_result result, uint64_t count)
{
    struct saved_sink sink = {0};
    struct evidence read;
    struct saved_reader reader;
    struct buf why cleanup(buf_deinit) = {0};
    expect_of(&model->evidence, result, count);
    saved_events_write(&model->evidence, &sink);
    evidence_init(&read, &model->scenario);
    saved_reader_init(&reader, &read);
    for (const char *at = buf_text(&sink.to), *end; (end = strchr(at, '\n')) != NULL; at = end + 1)
        if (!saved_event_read(&reader, bytes_make(at, (size_t)(end - at)), &why))
            fail_msg("%s", buf_text(&why));
    expect_of(&read, result, count);
    evidence_deinit(&read);
    buf_deinit(&sink.to);
    replicas_free(model);
}

static void an_item_is_new_again_after_its_deletion(void **state)
{
    (void)state;
    for (int deleted = 0; deleted < 2; deleted++) {
        struct replicas *model = begin(VERB_PROCESS_KILL);
        add(model, 1, US, 100 * MS_NS, IN_US);
        add(model, 1, US, 200 * MS_NS, 0)->removal = deleted;
        add(model, 1, EU, 300 * MS_NS, IN_EU);
        expect(model, deleted ? CHECK_PASSED : CHECK_FAILED, !deleted);
    }
}

static void only_a_stop_strands_a_change_of_an_eventual_table(void **state)
{
    (void)state;
    for (int row = 0; row < 3; row++) {
        struct replicas *model = begin(row == 1 ? VERB_API_ERROR : VERB_PROCESS_KILL);
        add(model, 1, row == 2 ? SCENARIO_REGION_NONE : US, STOP_NS - MS_NS / 2, IN_US | IN_EU);
        expect(model, row == 0 ? CHECK_PASSED : CHECK_FAILED, row != 0);
    }
}

static void a_wipe_excuses_only_what_waited_for_its_trigger(void **state)
{
    (void)state;
    enum { WAITED, DISCARDED, TAKEN_ELSEWHERE, MADE_LATER, NO_TRIGGER_THERE, ROWS };
    for (int row = 0; row < ROWS; row++) {
        struct replicas *model = begin(VERB_DISK_WIPE);
        struct evidence_change *change = add(model, 1, US, row == MADE_LATER ? BACK_NS : MS_NS, 0);
        change->never = true;
        change->discarded = row == DISCARDED;
        change->takers = row == TAKEN_ELSEWHERE ? IN_EU : IN_US;
        model->evidence.functions->regions = row == NO_TRIGGER_THERE ? IN_EU : IN_US | IN_EU;
        expect(model, row == WAITED ? CHECK_PASSED : CHECK_FAILED, row != WAITED);
    }
}

static void a_threshold_replaces_only_its_part(void **state)
{
    (void)state;
    static const enum scenario_metric metrics[] = {METRIC_HANDLED_LOST, METRIC_NEVER_HANDLED,
                                                   METRIC_HANDLED_TWICE};
    for (size_t i = 0; i < array_len(metrics); i++) {
        struct replicas *model = begin(VERB_PROCESS_KILL);
        struct scenario_expect threshold = {.metric = metrics[i]};
        model->scenario.expect = (struct scenario_expects){.at = &threshold, .count = 1};
        add(model, 1, EU, MS_NS, IN_US | IN_EU);
        add(model, 2, EU, MS_NS, IN_US | IN_EU);
        add(model, 3, EU, MS_NS, 0)->never = true;
        expect(model, CHECK_FAILED, 3 - i);
    }
}

static void a_waiver_of_double_handling_excuses_no_missed_change(void **state)
{
    (void)state;
    static const char *const subjects[] = {"mail:twice", "mail"};
    for (int row = 0; row < 4; row++) {
        const bool misses = row & 1, is_whole = row & 2;
        struct replicas *model = begin(VERB_PROCESS_KILL);
        struct waiver waiver = {.subject = subjects[is_whole], .check = CHECK_TRIGGERS};
        model->scenario.checks.waivers = &waiver;
        model->scenario.checks.waiver_count = 1;
        add(model, 1, EU, MS_NS, IN_US | IN_EU);
        add(model, 2, EU, MS_NS, misses ? 0 : IN_EU)->never = misses;
        assert_true(checks_know_subject(&(struct outcome){.evidence = &model->evidence}, &waiver));
        expect(model, misses && !is_whole ? CHECK_FAILED : CHECK_PASSED, 1 + misses);
    }
}

static void changes_beyond_the_limit_are_a_gap(void **state)
{
    (void)state;
    struct replicas *model = begin(VERB_PROCESS_KILL);
    model->evidence.change_count = EVIDENCE_CHANGES_MAX - 1;
    add(model, 1, EU, MS_NS, IN_EU);
    assert_false(evidence_add_change(&model->evidence, (struct evidence_change){0}));
    assert_true(evidence_has_function(&model->evidence, "mail"));
    assert_false(evidence_has_function(&model->evidence, "orders"));
    expect(model, CHECK_UNKNOWN, 0);
}

static void a_run_without_deliveries_is_unknown_if_it_had_functions(void **state)
{
    (void)state;
    for (uint32_t functions = 0; functions < 2; functions++) {
        struct replicas *model = replicas_new(TABLE_EVENTUAL, "expect: {checks: [triggers]}\n");
        model->scenario.cluster.functions.count = functions;
        replicas_settle(model);
        replicas_judge(model);
        assert_int_equal(model->outcome.findings[CHECK_TRIGGERS].result,
                         functions ? CHECK_UNKNOWN : CHECK_NOTHING);
        replicas_free(model);
    }
}

static void the_journal_says_where_a_strong_change_was_made(void **state)
{
    (void)state;
    for (int both = 0; both < 2; both++) {
        struct replicas *model = begin(VERB_PROCESS_KILL);
        model->mode = TABLE_STRONG;
        for (uint8_t region = US; region <= EU; region++) {
            const uint64_t handlers = region == US || both ? 1u << region : 0;
            add(model, region, SCENARIO_REGION_NONE, MS_NS, handlers)->log_index =
                replicas_request(model, region, OP_PUT_ITEM, region, JOURNAL_DONE)
                    ->item.version.seq;
        }
        replicas_settle(model);
        replicas_judge(model);
        expect_of(&model->evidence, both ? CHECK_PASSED : CHECK_FAILED, !both);
        replicas_free(model);
    }
}

static void a_filter_may_skip_what_a_region_without_users_writes(void **state)
{
    (void)state;
    for (uint8_t users = US; users <= EU; users++) {
        struct replicas *model = begin(VERB_API_ERROR);
        struct operation request = operation_make(OPERATION_OK, STOP_NS, STOP_NS + MS_NS, 0);
        request.region = users & 1;
        model->evidence.operations.source = OPERATIONS_OF_BALANCER;
        assert_true(operation_log_add(&model->evidence.operations, request));
        add(model, 1, US, MS_NS, IN_US);
        add(model, 2, EU, MS_NS, 0);
        expect_of(&model->evidence, users == US ? CHECK_PASSED : CHECK_FAILED, users != US);
        replicas_free(model);
    }
}

enum program { CORRECT, DISCARDS, UNFILTERED, CREATES_TWICE, ONLY_IN_US, PROGRAM_COUNT };

/* Plays one order, and returns its entry in the ledger of damage. Each Region's trigger takes the
 * writes of its own Region, unless the program is wrong. */
static uint32_t draw_order(struct replicas *model, struct rng *rng, enum program program,
                           uint64_t item)
{
    const enum scenario_verb verb = model->evidence.faults->verb;
    const bool stops = verb != VERB_API_ERROR, wipes = verb == VERB_DISK_WIPE;
    const uint64_t made_ns = MS_NS + item * 300 * MS_NS,
                   lag_ns = (1 + rng_below(rng, 2000)) * MS_NS;
    const uint8_t region = made_ns >= STOP_NS && made_ns < BACK_NS ? EU : US;
    const bool before = stops && made_ns < STOP_NS,
               stranded = before && made_ns + lag_ns >= STOP_NS;
    const bool orphaned = wipes && before && made_ns + rng_below(rng, 3000) * MS_NS >= STOP_NS;
    const bool wrong = item % 10 == 0 || rng_below(rng, 10) == 0;
    struct evidence_change *change = add(model, item, region, made_ns, orphaned ? 0 : 1u << region);
    change->arrived_ns = !stranded ? made_ns + lag_ns : wipes ? 0 : BACK_NS + lag_ns;
    change->never = orphaned && !stranded;
    if (orphaned)
        return 0;
    if (wrong && program == DISCARDS) {
        change->handlers = change->as_new = 0;
        change->never = change->discarded = true;
    } else if (program == UNFILTERED) {
        change->takers = change->handlers = change->as_new = IN_US | IN_EU;
        return !stranded;
    } else if (stranded || (wrong && program == CREATES_TWICE && region == US)) {
        add(model, item, EU, stranded ? STOP_NS + MS_NS : made_ns + MS_NS / 2, IN_EU);
    } else {
        return 0;
    }
    return !stranded;
}

static void drawn_deliveries_agree_with_their_ledger(void **state)
{
    (void)state;
    static const enum scenario_verb verbs[] = {VERB_PROCESS_KILL, VERB_DISK_WIPE, VERB_CLIENT_BLOCK,
                                               VERB_API_ERROR};
    for (uint64_t seed = 0; seed < 200; seed++)
        for (enum program program = 0; program < PROGRAM_COUNT; program++) {
            struct replicas *model = begin(verbs[seed % array_len(verbs)]);
            struct rng rng;
            rng_init(&rng, seed);
            uint64_t damage = 0;
            for (uint64_t item = 0; item < 100; item++)
                damage += draw_order(model, &rng, program, item);
            const struct evidence_function *function = model->evidence.functions;
            for (uint32_t i = 0; program == ONLY_IN_US && i < function->change_count; i++)
                if (function->changes[i].region == EU) {
                    function->changes[i].handlers = function->changes[i].as_new = 0;
                    damage++;
                }
            assert_int_equal(damage > 0, program != CORRECT);
            expect(model, damage > 0 ? CHECK_FAILED : CHECK_PASSED, damage);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_item_is_new_again_after_its_deletion),
        cmocka_unit_test(only_a_stop_strands_a_change_of_an_eventual_table),
        cmocka_unit_test(a_wipe_excuses_only_what_waited_for_its_trigger),
        cmocka_unit_test(a_threshold_replaces_only_its_part),
        cmocka_unit_test(a_waiver_of_double_handling_excuses_no_missed_change),
        cmocka_unit_test(changes_beyond_the_limit_are_a_gap),
        cmocka_unit_test(a_run_without_deliveries_is_unknown_if_it_had_functions),
        cmocka_unit_test(the_journal_says_where_a_strong_change_was_made),
        cmocka_unit_test(a_filter_may_skip_what_a_region_without_users_writes),
        cmocka_unit_test(drawn_deliveries_agree_with_their_ledger),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
