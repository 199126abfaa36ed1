/* SPDX-License-Identifier: Apache-2.0 */
/* Which faults of a scenario make a write elsewhere a failover, on a real cluster. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/fault/grounds.h"

static struct grounds grounds;

/* Writes an item of the first Region in the second. */
static void expect_class(const char *id, const char *class)
{
    char wanted[64];
    struct buf error = {0};
    assert_true(homes_reset(&grounds.cluster, NULL, &error));
    assert_int_equal(grounds_api(&grounds, 1, "PutItem",
                                 "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"a\"}}}"),
                     200);
    assert_int_equal(grounds_ask(&grounds, 1, "GET", "/tidemark/homes", NULL, ""), 200);
    snprintf(wanted, sizeof(wanted), "\"class\":\"%s\"", class);
    if (strstr(grounds.body, wanted) == NULL)
        fail_msg("%s: expected %s in %s", id, class, grounds.body);
}

static void only_faults_that_stop_writes_are_outages(void **state)
{
    (void)state;
    static const char *const ids[] = {
        "stop-block", "stop-error", "stop-full", "stop-pause", "few",  "reads",
        "slow",       "cut",        "stop-dns",  "stop-half",  "some", "stop-stall",
        "stop-html",  "stop-late",  "late",      "stop-vary",  "vary"};
    struct buf error = {0};
    grounds_open(
        &grounds,
        "name: outages\n"
        "cluster: {mode: eventual, durability: os, regions: [us-east-1, us-east-2]}\n"
        "phases:\n"
        "  - name: all\n"
        "    for: 1h\n"
        "    faults:\n"
        "      - {at: 0s, id: stop-block, do: client.block, region: us-east-1}\n"
        "      - {at: 0s, id: stop-error, do: api.error, region: us-east-1}\n"
        "      - {at: 0s, id: stop-full, do: disk.full, region: us-east-1}\n"
        "      - {at: 0s, id: few, do: api.throttle, region: us-east-1, percent: 1}\n"
        "      - {at: 0s, id: reads, do: api.error, region: us-east-1, operations: [Query]}\n"
        "      - {at: 0s, id: slow, do: disk.slow, region: us-east-1, delay: 1ms}\n"
        "      - {at: 0s, id: cut, do: replication.pause, region: us-east-1}\n"
        "      - {at: 0s, id: stop-dns, do: dns.fail, region: us-east-1}\n"
        "      - {at: 0s, id: stop-half, do: client.block, percent: 50, region: us-east-1}\n"
        "      - {at: 0s, id: some, do: client.block, percent: 49, region: us-east-1}\n"
        "      - {at: 0s, id: stop-stall, do: client.block, how: stall, region: us-east-1}\n"
        "      - {at: 0s, id: stop-html, do: api.error, form: html, region: us-east-1}\n"
        "      - {at: 0s, id: stop-late, do: api.delay, delay: 1s, region: us-east-1}\n"
        "      - {at: 0s, id: late, do: api.delay, delay: 999ms, region: us-east-1}\n"
        "      - {at: 0s, id: stop-vary, do: api.delay, delay: 1s, jitter: 1s, region: us-east-1}\n"
        "      - {at: 0s, id: vary, do: api.delay, delay: 1s, jitter: 1s, percent: 90, region: "
        "us-east-1}\n"
        "      - {at: 1s, id: stop-pause, do: process.pause, region: us-east-1}\n",
        false);
    grounds.load = false;
    json_t *set = json_pack("{s:[s], s:i}", "rules", "us-east-1", "settle_ms", 0);
    assert_true(homes_set(&grounds.cluster, "tab", set, &error));
    json_decref(set);
    for (size_t i = 0; i < array_len(ids); i++) {
        grounds_begin(&grounds, ids[i]);
        expect_class(ids[i], strncmp(ids[i], "stop-", 5) == 0 ? "failover" : "stray");
        grounds_undo(&grounds, ids[i]);
        expect_class(ids[i], "stray");
    }
    grounds_close(&grounds);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_faults_that_stop_writes_are_outages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
