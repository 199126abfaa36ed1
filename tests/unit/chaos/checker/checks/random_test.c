/* SPDX-License-Identifier: Apache-2.0 */
/* Draws programs that live through an outage of a model table. Each keeps a ledger of the damage
 * that it has done, and exactly the checks of that ledger must fail. Most programs are correct. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/checker/checks/checks.h"
#include "conflict/base/rng.h"
#include "tests/lib/report/replicas.h"

#define STEP_NS UINT64_C(500000000)
#define EXPECT                                                                                     \
    "check: [true]\n"                                                                              \
    "expect: {checks: [recovery, rpo, overwrites, duplicates, drops, responses, triggers, homes, " \
    "crashes, "                                                                                    \
    "check], failed_over: true%s%s, accept: [%s]}\n"

enum { SEEDS = 200, CALM = 6, DURING = 7, AFTER = 5, HOME = 0, STANDBY = 1 };

enum style { RETRIES, FAILS_CONDITIONS, HAS_WORKER, VARIES, ONLY_READS, STYLE_COUNT };
enum outage { CRASH, DESTROYED, ERRORS, OUTAGE_COUNT };
enum mistake {
    NONE,
    WRITES_IN_BOTH,    /* before the outage */
    RETURNS_EARLY,     /* before the standby's writes have arrived */
    DELETES_TOO_EARLY, /* in a Region that does not have the item yet */
    DRAWS_NEW_KEY,     /* for a retry */
    SWALLOWS_ERROR,
    SWALLOWS_SECOND_ERROR,
    NEVER_MOVES,
    MOVES_LATE,
    BREAKS_AFTERWARDS,
    LOSES_TOO_MUCH,
    CRASHES,
    FAILS_ITS_CHECK,
    MISTAKE_COUNT
};

struct program {
    struct rng rng;
    struct replicas *replicas;
    enum style style;
    enum outage outage;
    enum mistake mistake;
    bool has_rto;
    uint32_t usual;  /* items of an operation */
    uint32_t ledger; /* bits: the checks that must fail */
    uint8_t id;      /* of the current operation */
    uint64_t start_ns;
};

/* ---- Operations and their requests ---- */

static void replicate(struct program *program)
{
    for (uint8_t from = 0; from < REPLICAS_REGIONS; from++)
        for (uint8_t to = 0; to < REPLICAS_REGIONS; to++)
            if (from != to)
                replicas_ship(program->replicas, from, to, REPLICAS_WRITES_MAX);
}

static void begin(struct program *program)
{
    program->id++;
    program->start_ns = program->replicas->now_ns += STEP_NS;
}

static void end(struct program *program, enum operation_outcome outcome)
{
    struct operation_log *log = &program->replicas->evidence.operations;
    assert_true(operation_log_add(
        log, operation_make(outcome, program->start_ns, program->replicas->now_ns += 1000,
                            operation_texts_add(&log->names, bytes_literal("order")))));
    operation_log_set_id(log, (struct operation_id){{program->id}});
}

static struct replicas_row *request(struct program *program, uint8_t region, enum op_kind kind,
                                    uint32_t key, enum journal_outcome outcome)
{
    struct replicas_row *made = replicas_request(program->replicas, region, kind, key, outcome);
    const struct journal_id id = {.id.at = {program->id}};
    if (kind == OP_PUT_ITEM)
        made->row.ids = (struct journal_ids){
            arena_copy(&program->replicas->evidence.arena, &id, sizeof(id)), .count = 1};
    return made;
}

/* Under errors, the first try may fail or take effect unseen. The same put follows. */
static void put(struct program *program, uint8_t region, uint32_t key, bool is_unlucky)
{
    const struct replicas_row *first =
        is_unlucky ? request(program, region, OP_PUT_ITEM, key,
                             rng_one_in(&program->rng, 2) ? JOURNAL_UNTOLD : JOURNAL_NOT_DONE)
                   : NULL;
    struct replicas_row *last = request(program, region, OP_PUT_ITEM, key, JOURNAL_DONE);
    if (first != NULL)
        last->row.digest = first->row.digest;
}

/* Plays one correct operation. Key 3 is left to the mistakes. */
static void work(struct program *program, uint8_t region, bool is_calm, bool has_errors)
{
    uint32_t items = program->usual;
    if (program->style == VARIES)
        items = program->id <= 2 ? program->id % 2 + 1u : 1 + (uint32_t)rng_below(&program->rng, 3);
    begin(program);
    if (program->style == HAS_WORKER) {
        end(program, OPERATION_OK);
        program->replicas->now_ns += 1000000 + rng_below(&program->rng, 20000000);
    }
    if (program->style == ONLY_READS) {
        request(program, region, OP_GET_ITEM, 0, JOURNAL_DONE);
    } else if (program->style == FAILS_CONDITIONS && !is_calm && rng_one_in(&program->rng, 2)) {
        struct replicas_row *refused = request(program, region, OP_GET_ITEM, 0, JOURNAL_DONE);
        const struct journal_id id = {.id.at = {program->id}};
        refused->row.kind = OP_PUT_ITEM;
        refused->row.ids = (struct journal_ids){
            arena_copy(&program->replicas->evidence.arena, &id, sizeof(id)),
            .count = rng_one_in(&program->rng, 2)}; /* a stock's counter has no id */
        refused->tail.head.error = API_CONDITION_FAILED;
    } else {
        for (uint32_t key = 0; key < items; key++)
            put(program, region, key, has_errors && rng_one_in(&program->rng, 2));
    }
    if (program->style != HAS_WORKER)
        end(program, OPERATION_OK);
}

static void fail_in_home(struct program *program)
{
    begin(program);
    request(program, HOME, program->style == ONLY_READS ? OP_GET_ITEM : OP_PUT_ITEM, 0,
            JOURNAL_NOT_DONE);
    end(program, OPERATION_FAILED);
}

/* ---- Phases ---- */

static void blame(struct program *program, enum scenario_check check)
{
    program->ledger |= 1u << check;
}

/* Leaves the last write unreplicated. That is the price of an eventual table, and no damage. */
static void play_calm(struct program *program)
{
    struct replicas *replicas = program->replicas;
    for (uint32_t i = 0; i < CALM; i++) {
        replicate(program);
        if (i == 2 &&
            (program->mistake == WRITES_IN_BOTH || program->mistake == DELETES_TOO_EARLY)) {
            const bool deletes = program->mistake == DELETES_TOO_EARLY;
            replicas_request(replicas, HOME, OP_PUT_ITEM, 3, JOURNAL_DONE);
            replicas_request(replicas, STANDBY, deletes ? OP_DELETE_ITEM : OP_PUT_ITEM, 3,
                             JOURNAL_DONE);
            replicate(program);
            blame(program, CHECK_OVERWRITES);
        }
        work(program, HOME, true, false);
    }
    if (program->outage == ERRORS)
        replicate(program);
    if (program->mistake == LOSES_TOO_MUCH)
        blame(program, CHECK_RPO);
}

static void make_mistake(struct program *program, uint8_t region)
{
    const uint32_t stored = program->mistake == SWALLOWS_ERROR          ? 0
                            : program->mistake == SWALLOWS_SECOND_ERROR ? program->usual - 1
                                                                        : program->usual;
    begin(program);
    for (uint32_t key = 0; key < stored; key++)
        put(program, region, key, false);
    request(program, region, OP_PUT_ITEM, 3,
            program->mistake == DRAWS_NEW_KEY ? JOURNAL_UNTOLD : JOURNAL_NOT_DONE);
    end(program, OPERATION_OK);
    blame(program, program->mistake == DRAWS_NEW_KEY ? CHECK_DUPLICATES : CHECK_DROPS);
}

static void play_outage(struct program *program)
{
    struct replicas *replicas = program->replicas;
    const bool stays = program->outage == ERRORS;
    const uint32_t failures = program->mistake == NEVER_MOVES ? DURING
                              : program->mistake == MOVES_LATE
                                  ? DURING - 2
                                  : (uint32_t)rng_below(&program->rng, 3);
    struct evidence_fault *outage = evidence_fault(&replicas->evidence);
    *outage = (struct evidence_fault){"outage",
                                      stays ? VERB_API_ERROR : VERB_PROCESS_KILL,
                                      "us-east-1",
                                      .regions = 1 << HOME,
                                      .from_ns = replicas->now_ns += STEP_NS / 2,
                                      .effective = true};
    if (program->outage == DESTROYED)
        replicas_wipe(replicas, HOME);
    for (uint32_t i = 0; i < DURING; i++) {
        if (i < failures)
            fail_in_home(program);
        else if (i == 4 && program->mistake >= DRAWS_NEW_KEY &&
                 program->mistake <= SWALLOWS_SECOND_ERROR)
            make_mistake(program, stays ? HOME : STANDBY);
        else
            work(program, stays ? HOME : STANDBY, false, stays);
    }
    if (program->mistake == NEVER_MOVES || (program->mistake == MOVES_LATE && program->has_rto))
        blame(program, CHECK_RECOVERY);
    outage->to_ns = replicas->now_ns += STEP_NS / 2;
}

static void play_return(struct program *program)
{
    if (program->mistake == RETURNS_EARLY) {
        work(program, HOME, true, false);
        blame(program, CHECK_OVERWRITES);
    }
    for (uint32_t i = 0; i < AFTER; i++) {
        replicate(program);
        if (program->mistake == BREAKS_AFTERWARDS && i >= 1)
            fail_in_home(program);
        else
            work(program, HOME, false, false);
    }
    if (program->mistake == BREAKS_AFTERWARDS)
        blame(program, CHECK_RECOVERY);
}

/* ---- Seeds ---- */

/* Gives a wrong program the style and the outage in which its mistake does damage. */
static struct program draw(uint64_t seed)
{
    struct program program = {0};
    rng_init(&program.rng, seed);
    program.style = (enum style)rng_below(&program.rng, STYLE_COUNT);
    program.outage = (enum outage)rng_below(&program.rng, OUTAGE_COUNT);
    program.has_rto = rng_one_in(&program.rng, 2);
    program.usual = 1 + (uint32_t)rng_below(&program.rng, 2);
    if (seed % 3 != 0)
        return program;
    program.mistake = (enum mistake)(1 + seed / 3 % (MISTAKE_COUNT - 1));
    program.style = RETRIES;
    program.usual = program.mistake == SWALLOWS_SECOND_ERROR ? 2 : program.usual;
    program.outage = program.mistake == RETURNS_EARLY    ? CRASH
                     : program.mistake == LOSES_TOO_MUCH ? DESTROYED
                                                         : program.outage;
    return program;
}

static void play(struct program *program, const char *waivers)
{
    struct buf expect cleanup(buf_deinit) = {0};
    buf_printf(&expect, EXPECT, program->has_rto ? ", failover: <=1800ms" : "",
               program->mistake == LOSES_TOO_MUCH ? ", rpo_count: 0" : "", waivers);
    program->replicas = replicas_new(TABLE_EVENTUAL, buf_text(&expect));
    struct evidence *evidence = &program->replicas->evidence;
    evidence->tables[0].regions = (1 << REPLICAS_REGIONS) - 1;
    play_calm(program);
    play_outage(program);
    play_return(program);
    evidence->ids_since_ns = 1;
    evidence->operations.source = OPERATIONS_OF_PROGRAM;
    evidence->ended_ns = evidence->operations.stopped_ns = program->replicas->now_ns += STEP_NS / 2;
    evidence->crashed_ns = program->mistake == CRASHES ? evidence->ended_ns : 0;
    evidence->user_check.ended = true;
    evidence->user_check.exit_code = program->mistake == FAILS_ITS_CHECK;
    if (program->mistake == CRASHES || program->mistake == FAILS_ITS_CHECK)
        blame(program, program->mistake == CRASHES ? CHECK_CRASHES : CHECK_USER);
    replicas_settle(program->replicas);
    replicas_judge(program->replicas);
}

static uint32_t find_checks(const struct outcome *outcome, enum check_result result)
{
    uint32_t set = 0;
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        set |= (uint32_t)(outcome->findings[i].result == result) << outcome->findings[i].check;
    return set;
}

static void the_checks_of_the_ledger_fail_and_no_others(void **state)
{
    (void)state;
    uint32_t correct = 0, unknown = 0, blamed = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct program program = draw(seed);
        play(&program, "");
        const struct outcome *outcome = &program.replicas->outcome;
        if (find_checks(outcome, CHECK_FAILED) != program.ledger)
            fail_msg("seed %u, mistake %d: %s", (unsigned)seed, program.mistake, outcome->verdict);
        if (program.ledger != 0)
            assert_int_equal(outcome->exit,
                             program.ledger == 1u << CHECK_RECOVERY ? OUTCOME_SLOW : OUTCOME_WRONG);
        else if (outcome->exit != OUTCOME_PASS)
            print_message("seed %u: %s\n", (unsigned)seed, outcome->verdict);
        correct += program.ledger == 0;
        unknown += program.ledger == 0 && outcome->exit != OUTCOME_PASS;
        blamed |= program.ledger;
        assert_false(outcome->warned);
        replicas_free(program.replicas);
    }
    print_message("%u correct programs, of which %u are unknown\n", correct, unknown);
    assert_true(correct > SEEDS / 2 && unknown * 50 <= correct);
    assert_int_equal(blamed | 1u << CHECK_RESPONSES | 1u << CHECK_TRIGGERS | 1u << CHECK_HOMES,
                     (1u << CHECK_COUNT) - 1);
}

/* The waivers that a failed check names lift it, and those of another subject do not. */
static void a_waiver_lifts_only_what_it_names(void **state)
{
    (void)state;
    for (uint64_t seed = 3; seed <= SEEDS; seed += 3) {
        struct program program = draw(seed), waived = program, mistaken = program;
        struct buf own cleanup(buf_deinit) = {0};
        play(&program, "");
        const struct outcome *outcome = &program.replicas->outcome;
        for (uint32_t i = 0; i < outcome->finding_count; i++)
            check_each_problem(problem, &outcome->findings[i])
                buf_printf(&own, "%s%s%s,", scenario_check_infos[i].name,
                           problem->subject != NULL ? "=" : "",
                           problem->subject != NULL ? problem->subject : "");
        play(&waived, buf_text(&own));
        play(&mistaken,
             "recovery=other, rpo=other, overwrites=other, duplicates=other, drops=other");
        assert_int_equal(waived.replicas->outcome.exit, OUTCOME_PASS);
        assert_int_equal(mistaken.replicas->outcome.exit, outcome->exit);
        assert_false(checks_know_subject(outcome, mistaken.replicas->scenario.checks.waivers));
        replicas_free(program.replicas);
        replicas_free(waived.replicas);
        replicas_free(mistaken.replicas);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_checks_of_the_ledger_fail_and_no_others),
        cmocka_unit_test(a_waiver_lifts_only_what_it_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
