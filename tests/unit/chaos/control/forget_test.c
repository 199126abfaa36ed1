/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds of a loss without a disk, from what two survivors say. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "chaos/cluster/status/status.h"
#include "chaos/control/forget.h"
#include "conflict/base/alloc.h"

#define ID "000102030405060708090a0b0c0d0e0f"
#define LOST "ap-northeast-1"
enum { US = 1, EU = 9, AP = 17 };

static void hear(struct positions *sample, uint16_t region, int generation, int has, int announced)
{
    json_t *table =
        json_pack("{s:s, s:s, s:i, s:[{s:[{s:s, s:i, s:i}]}]}", "id", ID, "name", "orders",
                  "partitions", 1, "logs", "known", "region", LOST, "epoch", 7, "count", has);
    json_t *word =
        json_pack("{s:i, s:b, s:[{s:s, s:i, s:i, s:i}]}", "generation", generation, "settled", true,
                  "announced", "id", ID, "partition", 0, "epoch", 7, "count", announced);
    json_t *status =
        json_pack("{s:b, s:[o], s:{s:o}}", "ready", true, "tables", table, "forgotten", LOST, word);
    struct region_status *parsed cleanup(status_release) = status_parse(status);
    positions_hear(sample, region, parsed);
    json_decref(status);
}

static void expect(int generation_in_europe, uint64_t at_least, bool complete)
{
    struct region_process regions[] = {{.id = US}, {.id = EU}, {.id = AP}};
    static const struct config defaults;
    struct cluster cluster = {.config = &defaults,
                              .regions = regions,
                              .region_count = array_len(regions),
                              .data = "no-such-directory",
                              .forgotten.list = {.of[AP].number = 2, .away = 1 << AP}};
    const struct region_process region = {.cluster = &cluster, .name = LOST, .id = AP};
    struct positions sample;
    positions_init(&sample, cluster_survivors(&cluster));
    hear(&sample, US, 2, 30, 35);
    hear(&sample, EU, generation_in_europe, 10, 42);
    json_t *report = forget_report_new(&region, &sample, &(struct positions_gap){0});
    const json_t *lost = json_object_get(report, "lost");
    assert_int_equal(json_is_true(json_object_get(report, "complete")), complete);
    assert_int_equal(json_get_whole(lost, "at_least"), at_least);
    assert_true(json_is_null(json_object_get(lost, "writes")));
    assert_true(json_is_null(json_object_get(lost, "only_there")));
    json_decref(report);
    positions_deinit(&sample);
}

static void the_most_announced_is_held_against_the_most_received(void **state)
{
    (void)state;
    expect(2, 12, true);
}

static void word_of_an_earlier_loss_does_not_count(void **state)
{
    (void)state;
    expect(1, 5, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_most_announced_is_held_against_the_most_received),
        cmocka_unit_test(word_of_an_earlier_loss_does_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
