/* SPDX-License-Identifier: Apache-2.0 */
/* Each way in which a request can end, and its grade. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/journal/quality.h"
#include "conflict/region_id.h"
#include "region/api/harness/faults.h"

#define assert_quality(quality, its_grade, its_reason)                                             \
    do {                                                                                           \
        assert_int_equal((quality).grade, QUALITY_##its_grade);                                    \
        assert_int_equal((quality).reason, HISTORY_REASON_##its_reason);                           \
    } while (0)

static const struct quality_context plain = {0}, ended = {.cut_off = true};

static struct journal_row put_row(enum journal_outcome outcome, int status)
{
    return (struct journal_row){.start_ns = 10,
                                .end_ns = 20,
                                .region = 1,
                                .kind = OP_PUT_ITEM,
                                .outcome = outcome,
                                .status = (uint16_t)status};
}

static struct quality refused(enum api_error error, const char *message, bool was_there)
{
    const struct journal_row row = put_row(JOURNAL_NOT_DONE, api_error_status(error));
    const struct tail tail = tail_of_refusal(error, message);
    return quality_of(&row, &tail, (struct quality_context){.table_was_there = was_there});
}

static void answers(void **state)
{
    (void)state;
    struct journal_row row = put_row(JOURNAL_DONE, 200);
    struct tail tail = {0};
    assert_quality(quality_of(&row, &tail, ended), GOOD, NONE);
    tail.head.error = API_TRANSACTION_CANCELED;
    assert_quality(quality_of(&row, &tail, plain), GOOD, CONDITION);
    row.kind = OP_DESCRIBE_TABLE;
    assert_int_equal(quality_of(&row, &tail, plain).grade, QUALITY_NEITHER);
    row = put_row(JOURNAL_NOT_DONE, 503);
    row.region = REGION_ID_NONE;
    assert_int_equal(quality_of(&row, &tail, plain).grade, QUALITY_NEITHER);
}

static void refusals(void **state)
{
    (void)state;
    const char *no_table = faults_error_text(API_RESOURCE_NOT_FOUND);
    assert_quality(refused(API_VALIDATION, "no key", true), NEITHER, REJECTED);
    assert_quality(refused(API_RESOURCE_NOT_FOUND, no_table, false), NEITHER, REJECTED);
    assert_quality(refused(API_ACCESS_DENIED, "User: u is not authorized", true), NEITHER,
                   REJECTED);
    assert_quality(refused(API_ACCESS_DENIED, "The replica of table t in region", true), BAD,
                   REJECTED);
    assert_quality(refused(API_THROTTLING, "busy", true), BAD, THROTTLED);
    assert_quality(refused(API_UNAVAILABLE, "starting", true), BAD, SERVER);
    assert_quality(refused(API_REPLICATED_WRITE_CONFLICT, NULL, true), GOOD, CONFLICT);
    for (enum api_error error = API_OK + 1; error < API_ERROR_COUNT; error++) {
        struct quality made_up = refused(error, faults_error_text(error), true);
        assert_true(made_up.grade == QUALITY_BAD || made_up.reason == HISTORY_REASON_CONFLICT);
    }
}

static void cancellations(void **state)
{
    (void)state;
    const enum api_error error = API_TRANSACTION_CANCELED;
    assert_quality(refused(error, "[None, TransactionConflict]", true), GOOD, CONFLICT);
    assert_quality(refused(error, "[TransactionConflict, ThrottlingError]", true), BAD, THROTTLED);
    assert_quality(refused(error, "[ValidationError]", true), NEITHER, REJECTED);
    assert_quality(refused(error, "[None, None, No", true), BAD, REJECTED);
}

static void clients_that_left(void **state)
{
    (void)state;
    const struct tail none = {0}, invalid = tail_of_refusal(API_VALIDATION, "no key");
    struct journal_row row = put_row(JOURNAL_NOT_DONE, 0);
    assert_quality(quality_of(&row, &none, plain), BAD, REFUSED);
    row = put_row(JOURNAL_UNTOLD, 200);
    row.left_ns = 15;
    row.end_ns = 3000000000;
    assert_quality(quality_of(&row, &none, plain), BAD, DISCONNECTED);
    assert_quality(quality_of(&row, &none, ended), NEITHER, UNFINISHED);
    row.left_ns = 2000000000;
    assert_quality(quality_of(&row, &none, ended), BAD, UNFINISHED);
    row = put_row(JOURNAL_NOT_DONE, 400);
    row.left_ns = 15;
    assert_quality(quality_of(&row, &invalid, plain), BAD, REFUSED);
    row.left_ns = 25; /* a reset after the answer */
    assert_quality(quality_of(&row, &invalid, plain), NEITHER, REJECTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(answers), cmocka_unit_test(refusals),
                                       cmocka_unit_test(cancellations),
                                       cmocka_unit_test(clients_that_left)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
