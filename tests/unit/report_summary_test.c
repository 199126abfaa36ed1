/* SPDX-License-Identifier: Apache-2.0 */
/* The summary, word for word, and the files that name a program's missing writes. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "chaos/journal/row.h"
#include <stdlib.h>

#include "chaos/judge/judge.h"
#include "chaos/report/facts.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "tests/lib/report/program.h"
#include "tests/lib/report/replicas.h"
#include "tests/lib/scratch.h"

#define MS UINT64_C(1000000)
#define WIPED "us-east-1 went down and lost all data on disk. "

static const char *text_of(struct buf *text)
{
    buf_append_u8(text, 0);
    text->len = 0;
    return (const char *)text->at;
}

static void says(const struct sample_run *run, enum report_topic topic, const char *wanted)
{
    struct buf text cleanup(buf_deinit) = {0};
    report_sentence(&run->outcome, topic, &text);
    assert_string_equal(text_of(&text), wanted);
}

static void has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("%s is not in %.600s", part, text);
}

static void faults_are_told(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct outcome *outcome = &run.outcome;
    program_begin(&run, "{}");
    says(&run, REPORT_FAULTS, "At 5.0 s, " WIPED "It was back at 8.2 s.");
    outcome->event_count = 0;
    outcome->down_regions = 1;
    says(&run, REPORT_FAULTS, "At 5.0 s, " WIPED "us-east-1 did not come back.");
    outcome->ongoing = true;
    says(&run, REPORT_FAULTS, "At 12:00:05 UTC, " WIPED "us-east-1 is still down.");
    outcome->down_regions = 0;
    outcome->faults[0].effective = false;
    says(&run, REPORT_FAULTS, "1 fault had no effect.");
    outcome->faults[0].verb = VERB_HEAL_ALL;
    says(&run, REPORT_FAULTS, "No fault was injected.");
}

static void many_faults_do_not_hide_a_lost_disk(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{}");
    struct outcome_fault *faults = run.outcome.faults;
    for (int i = 0; i < 9; i++) {
        *outcome_fault(&run.outcome) = faults[i];
        faults[i].verb = i == 0 ? VERB_LINK_CUT : VERB_LINK_FLAP;
        faults[i].regions = 3;
    }
    faults[1].to_ns = 0;
    says(
        &run, REPORT_FAULTS,
        "At 5.0 s, a network cut began between us-east-1 and eu-west-1. This fault ended at 8.0 s. "
        "At 5.0 s, the fault link.flap struck us-east-1 and eu-west-1. This fault lasted to the "
        "end. At 5.0 s, " WIPED "It was back at 8.2 s. 7 more faults took effect.");
}

#define COUNTED "1 of 398 requests failed or got no answer. Batches left 1 item unprocessed. "
#define PUT_3 "the start of a put (us-east-1, 0.030 s)"
#define PUT_4 "the end of a put (us-east-1, 0.042 s)"

static void service_is_told(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct failover_figures *failover = &run.outcome.failover;
    program_begin(&run, "{}");
    struct history_op *ops = run.outcome.history.ops;
    struct failover_wait *least = &failover->time.least, *most = &failover->time.most;
    *failover = (struct failover_figures){.writes = 9};
    *least = *most = (struct failover_wait){
        14 * MS, FAILOVER_OF_REQUEST, .from = {ops[3].intended_ns, .op = &ops[3]},
        .to = {ops[4].return_ns, .op = &ops[4]}, .history = &run.outcome.history};
    says(&run, REPORT_SERVICE,
         "0 of 400 requests failed or got no answer. The slowest write took 14 ms.");
    ops[1].outcome = ops[2].outcome = ops[3].outcome = HISTORY_FAILED;
    ops[1].role = HISTORY_FURTHER;
    run.outcome.tally.unprocessed = 1;
    ops[2].role = HISTORY_EVIDENCE;
    failover->error_span_ns = 12 * MS;
    says(&run, REPORT_SERVICE,
         COUNTED "The failover time was 14 ms. That is the wait of a request, from " PUT_3
                 " to " PUT_4 ". Errors spanned 12 ms.");
    failover->unretried = 1;
    least->ns = 300 * MS;
    most->ns = 3000 * MS;
    most->kind = FAILOVER_OF_PROGRAM;
    most->doubt = FAILOVER_PERHAPS_IDLE;
    most->from = (struct failover_mark){run.outcome.began_ns + 5000 * MS,
                                        .stop = {.regions = 2, true, .verb = "disk.wipe"}};
    says(&run, REPORT_SERVICE,
         COUNTED
         "The failover time was between 300 ms and 3.000 s: the program sent no write for "
         "a while, and may have had none to send. The lower bound is the wait of a request, "
         "from " PUT_3 " to " PUT_4 ". The upper bound is the wait of the program, from the "
         "start of the fault disk.wipe (eu-west-1, 5.000 s) to " PUT_4 ". Errors spanned "
         "12 ms. 1 failed write had no retry.");
    failover->unretried = 0;
    *least = *most = (struct failover_wait){RTO_NEVER, FAILOVER_OF_TABLE, .from = least->from,
                                            .history = least->history};
    says(&run, REPORT_SERVICE,
         COUNTED
         "Writes were not seen to recover from a failure. No end is known for the wait of a "
         "table, from " PUT_3 ". Errors spanned 12 ms.");
}

static void denied_requests_are_counted(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{}");
    const struct journal_row row = {.kind = OP_GET_ITEM};
    const struct tail wrong = {.head = {.error = API_VALIDATION}};
    const struct tail denied = {.head = {.error = API_ACCESS_DENIED}};
    journal_tally_mistake(&run.outcome.tally, &row, &wrong);
    journal_tally_mistake(&run.outcome.tally, &row, &denied);
    run.outcome.failover.writes = 0;
    says(&run, REPORT_SERVICE,
         "0 of 400 requests failed or got no answer. 2 further requests were refused as the "
         "program's own mistakes. 1 of them was denied by a policy. The first refusal was: "
         "GetItem, ValidationException.");
}

static void losses_are_named(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{rpo_count: ['<=300', '<5']}");
    program_lose(&run, 2, MISSING_DISK, MISSING_WRITTEN_AGAIN);
    program_lose(&run, 26, MISSING_DISK, MISSING_GONE);
    run.outcome.history.ops[3].key = 2;
    struct missing_write *update = program_lose(&run, 2, MISSING_OVERWRITTEN, MISSING_OLDER);
    update->table = "carts";
    run.outcome.history.ops[update->op].table = 1;
    update->key = "{\"a\":{\"S\":\"ada\\u001b\\n\"},\"b\":{\"N\":\"17\"}}";
    program_end(&run);
    says(&run, REPORT_MISSING,
         "28 acknowledged writes of 27 items in table orders are lost (expected <=300: kept; "
         "expected <5: broken): order-2, order-4, order-5 and 24 more. Of these items, 25 are gone "
         "and 2 "
         "have later writes, made without the lost ones. "
         "2 acknowledged writes were overwritten by "
         "writes that had not seen them: 1 in table carts (ada\uFFFD\uFFFD / 17) and 1 in table "
         "orders (order-29).");
}

static void nothing_is_missing_only_if_that_is_known(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{}");
    says(&run, REPORT_MISSING, "It is not known whether any writes are lost.");
    assert_false(report_has_lost(&run.outcome));
    program_end(&run);
    says(&run, REPORT_MISSING, "No acknowledged write is missing.");
    assert_true(report_has_lost(&run.outcome));
    run.outcome.tally.has_gap = true;
    says(&run, REPORT_MISSING,
         "It is not known whether any writes are lost, because the journal is not whole.");
    assert_false(report_has_lost(&run.outcome));
    run.outcome.tally = (struct journal_tally){0};
    says(&run, REPORT_MISSING,
         "Tidemark saw no acknowledged write that changed an item, so it could not look for "
         "losses.");
}

static void missing_writes_come_before_what_is_not_lost(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{}");
    program_lose(&run, 1, MISSING_OVERWRITTEN, MISSING_OLDER);
    program_end(&run);
    says(&run, REPORT_MISSING,
         "1 acknowledged write in table orders was overwritten by a write that had not seen it: "
         "order-0. No write was lost through the failure of a Region.");
}

static void doubt_gives_bounds(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    program_begin(&run, "{}");
    program_lose(&run, 2, MISSING_DISK, MISSING_GONE)->doubtful = true;
    program_end(&run);
    says(&run, REPORT_MISSING,
         "At least 1 acknowledged write in table orders is lost: order-1. This item is gone. Up to "
         "1 more write may "
         "be missing: order-0.");
    report_figures(&run.outcome, &text);
    const char *json = text_of(&text);
    has(json, "\"rpo_count\": null");
    has(json, "\"rpo_count\": {\n   \"at_least\": 1,\n   \"at_most\": 2\n");
}

static void a_running_cluster_may_get_writes_back(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    program_begin(&run, "{}");
    program_lose(&run, 1, MISSING_DOWN, MISSING_GONE);
    program_end(&run);
    says(&run, REPORT_MISSING,
         "1 acknowledged write in table orders is lost: order-0. This item is gone.");
    run.outcome.ongoing = true;
    run.outcome.down_regions = 1;
    says(&run, REPORT_MISSING,
         "1 acknowledged write in table orders is only in us-east-1, which is down: order-0.");
}

static void files_name_the_losses(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    program_make(&run);
    report_lost_entry(&run.outcome, &run.outcome.missing.at[2], &text);
    assert_string_equal(
        text_of(&text),
        "{\"table\":\"orders\",\"table_id\":\"7\",\"key\":{\"id\":{\"S\":\"order-2\"}},"
        "\"region\":\"us-east-1\",\"at_ms\":1767182400022,\"at_ns\":22000000,"
        "\"version\":\"5.0-us-east-1-3\",\"operation\":\"put\","
        "\"why\":\"lost_with_disk\",\"now\":\"gone\",\"doubtful\":false,\"late\":false,\"held_by\":"
        "[],\"lost_in\":\"us-east-1\"}");
    report_junit(&run.outcome, "a&b", &text);
    const char *junit = text_of(&text);
    has(junit, "in table orders: order-0, &lt;img");
    has(junit, "order-49 and 70 more. These items are gone.</failure>");
    has(junit, "name=\"report\" value=\"a&amp;b/report.html\"");
    has(junit, "name=\"lost\" value=\"a&amp;b/lost.ndjson\"");
    report_figures(&run.outcome, &text);
    const char *json = text_of(&text);
    has(json, "\"rpo_count\": 120,\n  \"rpo_seconds\": 1.2,\n  \"rpo_bytes\": null");
    has(json, "\"converge\": \"never\"");
}

static void a_journal_gives_names(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    struct replicas *replicas = replicas_new(TABLE_EVENTUAL, "");
    replicas_request(replicas, 0, OP_PUT_ITEM, 3, JOURNAL_DONE);
    replicas_wipe(replicas, 0);
    replicas_settle(replicas);
    replicas_judge(replicas);
    facts_operation(&replicas->outcome, 0, &text);
    has(text_of(&text), "3 in orders: us-east-1 put 1.0-us-east-1-1, found no item");
    replicas->outcome.missing.at[0].key = "{\"day\":{\"S\":\"Monday\"},\"id\":{\"N\":\"3\"}}";
    outcomes_summary(&replicas->outcome, &text);
    has(text_of(&text), "is lost: 3 / Monday. "); /* the partition key comes first */
    replicas->outcome.tables[0].fate = OUTCOME_TABLE_GONE_ALONE;
    replicas->outcome.tables[0].regions = 1;
    outcomes_summary(&replicas->outcome, &text);
    has(text_of(&text), "Table orders had no replica outside us-east-1, and is lost");
    replicas_free(replicas);
}

static void a_stale_list_is_removed(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf error cleanup(buf_deinit) = {0};
    char directory[] = "/tmp/tidemark-summary-XXXXXX";
    assert_non_null(mkdtemp(directory));
    program_make(&run);
    const char *path = outcome_text(&run.outcome, "%s/lost.ndjson", directory);
    assert_true(report_write(&run.outcome, directory, &error));
    assert_int_equal(access(path, F_OK), 0);
    run.outcome.check_count = run.outcome.missing.count = 0;
    assert_true(report_write(&run.outcome, directory, &error));
    assert_int_equal(access(path, F_OK), -1);
    remove_directory(directory);
}

static void a_running_cluster_tells_its_newest_faults(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    program_begin(&run, "{}");
    run.outcome.ongoing = true;
    struct outcome_fault *faults = run.outcome.faults;
    for (int i = 1; i < 4; i++) {
        *outcome_fault(&run.outcome) = faults[i - 1];
        faults[i].from_ns += 1000 * MS;
    }
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text),
        "At 12:00:08 UTC, " WIPED
        "It was back at 12:00:08 UTC. 1 more fault was injected, including 1 lost disk.");
    faults[0].verb = VERB_PARTITION;
    faults[1].verb = VERB_LINK_DELAY;
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text), "us-east-1 was isolated.");
}

static void a_large_table_hides_no_other(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    program_begin(&run, "{rpo_count: 0}");
    struct missing_write *losses = program_lose(&run, 202, MISSING_DISK, MISSING_GONE);
    for (uint32_t i = 0; i < 200; i++) {
        losses[i].table = "sessions";
        run.outcome.history.ops[i].table = 1;
    }
    program_end(&run);
    report_junit(&run.outcome, ".", &text);
    has(text_of(&text), "order-47 and 152 more) and 2 in table orders (order-200 and order-201).");
    report_html(&run.outcome, &text);
    const char *page = text_of(&text);
    has(page,
        "200 in table sessions (order-0, order-1, order-2 and 197 more) and 2 in table orders");
    has(page, "<th scope=\"row\">order-201 ");
    has(page, "100 are shown");
    has(page, "those of the worst Region");
    for (uint16_t i = 0; i < 200; i++)
        run.outcome.history.ops[i].table = i + 1;
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text), "(order-5) and 196 in 195 more tables.");
}

static void items_are_told_as_before_their_table_was_deleted(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    struct replicas *replicas = replicas_new(TABLE_EVENTUAL, "expect: {rpo_items: 0}");
    replicas_request(replicas, 0, OP_PUT_ITEM, 1, JOURNAL_DONE);
    replicas_request(replicas, 0, OP_PUT_ITEM, 2, JOURNAL_DONE);
    replicas_wipe(replicas, 0);
    replicas_request(replicas, 1, OP_PUT_ITEM, 1, JOURNAL_DONE);
    replicas_settle(replicas);
    replicas->final->listed = false;
    replicas->final->deleted = true;
    replicas_judge(replicas);
    report_junit(&replicas->outcome, ".", &text);
    has(text_of(&text),
        "orders: 2. This item is gone. That was the state before table orders was deleted.<");
    report_html(&replicas->outcome, &text);
    has(text_of(&text), "<td>gone; then its table was deleted");
    replicas_free(replicas);
}

static void a_refusal_outside_the_count_is_explained(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    struct replicas *replicas = replicas_new(TABLE_EVENTUAL, "");
    replicas_request(replicas, 0, OP_GET_ITEM, 1, JOURNAL_DONE);
    replicas_settle(replicas);
    replicas_judge(replicas);
    snprintf(replicas->outcome.tally.refusal, TALLY_REFUSAL_MAX,
             "CreateBackup, InternalServerError");
    outcomes_summary(&replicas->outcome, &text);
    has(text_of(&text),
        "0 of 1 request failed or got no answer. That counts only reads and writes of items. "
        "The first refusal was: CreateBackup");
    replicas_free(replicas);
}

static void mistakes_and_a_stuck_table_are_told(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    struct replicas *replicas = replicas_new(TABLE_EVENTUAL, "");
    struct replicas_row *early = replicas_request(replicas, 0, OP_GET_ITEM, 1, JOURNAL_NOT_DONE);
    early->row.status = 400;
    early->tail.head.error = API_RESOURCE_NOT_FOUND;
    replicas_request(replicas, 0, OP_PUT_ITEM, 1, JOURNAL_DONE);
    replicas_request(replicas, 0, OP_PUT_ITEM, 2, JOURNAL_NOT_DONE);
    replicas_settle(replicas);
    replicas_judge(replicas);
    outcomes_summary(&replicas->outcome, &text);
    judge_say_service(&replicas->outcome, &text);
    const char *told = text_of(&text);
    has(told, "1 further request was refused as the program's own mistake. The first refusal was: "
              "GetItem, ResourceNotFoundException.");
    has(told, "Writes to table orders were not seen to recover from a failure.");
    has(told, ", writes to table orders did not recover");
    replicas_free(replicas);
}

static void bounds_and_tables_left_out_are_told(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    struct rto_row row = {.region = 1, .rto_ns = 3000 * MS, .rto_least_ns = 80 * MS};
    program_begin(&run, "{rto: {eu-west-1: <=1s}}");
    run.outcome.rto = (struct rto_table){&row, 1};
    run.outcome.tally.table_count = 1;
    run.outcome.tally.left_out = 9;
    program_end(&run);
    says(&run, REPORT_MISSING,
         "None of the judged writes is missing. Only the tables of workload.tables were judged, "
         "which "
         "leaves out 9 acknowledged writes.");
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text), "Clients of eu-west-1 waited up to 3.000 s for normal service there.");
    report_junit(&run.outcome, ".", &text);
    has(text_of(&text), "at least 80 ms and at most 3 s: nobody asked the Region in between");
    run.outcome.rto = (struct rto_table){0};
}

static void each_of_several_denials_is_told_from_its_start(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    program_begin(&run, "{}");
    for (int i = 0; i < 6; i++)
        outcome_event(&run.outcome, run.outcome.began_ns, 1, i < 3 ? "denied" : "allowed",
                      "Change %d.", i);
    outcomes_summary(&run.outcome, &text);
    const char *told = text_of(&text);
    has(told, "Change 0.");
    has(told, "Change 5.");
}

static void service_that_is_not_normal_is_explained(void **state)
{
    (void)state;
    struct sample_run run cleanup(outcomes_free);
    struct buf text cleanup(buf_deinit) = {0};
    struct rto_row row = {.region = 1, .rto_ns = RTO_NEVER};
    program_begin(&run, "{}");
    run.outcome.rto = (struct rto_table){&row, 1};
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text),
        "Clients of eu-west-1 were not seen to get normal service again: their last write "
        "failed or got no answer.");
    struct rto_row rows[] = {{1, .rto_ns = MS}, {.rto_ns = RTO_UNKNOWN, .rto_least_ns = 2 * MS}};
    run.outcome.rto = (struct rto_table){rows, 2};
    outcomes_summary(&run.outcome, &text);
    has(text_of(&text), "there. The outage of us-east-1 was longer, and was not seen to end.");
    run.outcome.rto = (struct rto_table){0};
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(faults_are_told),
        cmocka_unit_test(many_faults_do_not_hide_a_lost_disk),
        cmocka_unit_test(service_is_told),
        cmocka_unit_test(denied_requests_are_counted),
        cmocka_unit_test(losses_are_named),
        cmocka_unit_test(nothing_is_missing_only_if_that_is_known),
        cmocka_unit_test(missing_writes_come_before_what_is_not_lost),
        cmocka_unit_test(doubt_gives_bounds),
        cmocka_unit_test(a_running_cluster_may_get_writes_back),
        cmocka_unit_test(files_name_the_losses),
        cmocka_unit_test(a_journal_gives_names),
        cmocka_unit_test(a_running_cluster_tells_its_newest_faults),
        cmocka_unit_test(a_large_table_hides_no_other),
        cmocka_unit_test(items_are_told_as_before_their_table_was_deleted),
        cmocka_unit_test(a_refusal_outside_the_count_is_explained),
        cmocka_unit_test(mistakes_and_a_stuck_table_are_told),
        cmocka_unit_test(bounds_and_tables_left_out_are_told),
        cmocka_unit_test(service_that_is_not_normal_is_explained),
        cmocka_unit_test(each_of_several_denials_is_told_from_its_start),
        cmocka_unit_test(a_stale_list_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
