/* SPDX-License-Identifier: Apache-2.0 */
/* Which failed call an operation, or a further instance, blames. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/checker/judge.h"
#include "chaos/checker/measure/blame.h"
#include "conflict/base/array.h"
#include "conflict/base/time_units.h"
#include "tests/lib/report/drawn_program.h"

enum { QUEUE, METRICS, OF_PRIMARY };

/* Region 0 fails from 10 s to 30 s, and the RTO is 5 s. Region 1 makes the first two needs. */
static struct replicas *begin(void)
{
    static struct need needs[] = {
        [QUEUE].caller = 1, [METRICS].caller = 1, [OF_PRIMARY].caller = 0};
    struct replicas *model = replicas_new(TABLE_EVENTUAL, "expect: {failover: <=5s}\n");
    *evidence_fault(&model->evidence) =
        (struct evidence_fault){.regions = 1, .from_ns = 10 * SECOND_NS, .to_ns = 30 * SECOND_NS};
    model->evidence.operations.source = OPERATIONS_OF_BALANCER;
    model->evidence.needs = (struct needs){needs, .count = array_len(needs)};
    outcome_init(&model->outcome, &model->evidence);
    return model;
}

static void fail_call(struct replicas *model, struct need_failure failure)
{
    struct needs *needs = &model->evidence.needs;
    *arena_add(&model->evidence.arena, needs->failures, needs->failure_count, needs->failure_cap) =
        failure;
}

/* Adds a request to Region 1 that takes half a second. Each need in `bits` fails in it. */
static void request(struct replicas *model, uint64_t at_s, uint16_t status, uint32_t bits)
{
    struct operation row = operation_make(status < 500 ? OPERATION_OK : OPERATION_FAILED,
                                          at_s * SECOND_NS, at_s * SECOND_NS + 500 * MS_NS, 0);
    row.region = 1;
    row.status = status;
    assert_true(operation_log_add(&model->evidence.operations, row));
    for (uint32_t need = 0; need <= OF_PRIMARY; need++)
        if (bits >> need & 1)
            fail_call(model,
                      (struct need_failure){row.start_ns + 1 + need, need, .kind = NEED_DOWN});
}

/* Returns the index of the only need that is blamed, or -1. */
static ptrdiff_t blamed(struct replicas *model)
{
    model->outcome.blames = (struct blames){0};
    blame_find(&model->outcome);
    assert_in_range(model->outcome.blames.count, 0, 1);
    return model->outcome.blames.count > 0
               ? model->outcome.blames.at[0].need - model->evidence.needs.at
               : -1;
}

static void only_a_late_bad_request_blames_a_call_of_its_region(void **state)
{
    (void)state;
    struct replicas *model = begin();
    request(model, 11, 500, 1 << QUEUE);
    request(model, 16, 200, 1 << METRICS);
    request(model, 17, 500, 1 << OF_PRIMARY);
    assert_int_equal(blamed(model), -1);
    request(model, 18, 401, 1 << QUEUE);
    assert_int_equal(blamed(model), QUEUE);
    replicas_free(model);
}

static void a_call_that_requests_tolerate_is_passed_over(void **state)
{
    (void)state;
    struct replicas *model = begin();
    request(model, 16, 500, 1 << QUEUE | 1 << METRICS);
    assert_int_equal(blamed(model), METRICS);
    request(model, 17, 200, 1 << METRICS);
    assert_int_equal(blamed(model), QUEUE);
    replicas_free(model);
}

static void a_further_instance_blames_only_its_own_call_to_a_dead_region(void **state)
{
    (void)state;
    struct replicas *model = begin();
    evidence_event(&model->evidence, 29 * SECOND_NS, 1, EVIDENCE_SCALE_OUT_FAILED, "ended");
    fail_call(model, (struct need_failure){25 * SECOND_NS, METRICS, .kind = NEED_DOWN});
    fail_call(model, (struct need_failure){26 * SECOND_NS, METRICS, NEED_NOT_FOUND, true});
    assert_int_equal(blamed(model), -1);
    fail_call(model, (struct need_failure){27 * SECOND_NS, QUEUE, NEED_DOWN, true});
    assert_int_equal(blamed(model), QUEUE);
    replicas_free(model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_late_bad_request_blames_a_call_of_its_region),
        cmocka_unit_test(a_call_that_requests_tolerate_is_passed_over),
        cmocka_unit_test(a_further_instance_blames_only_its_own_call_to_a_dead_region)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
