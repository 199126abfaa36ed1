/* SPDX-License-Identifier: Apache-2.0 */
/* Samples of one table with one partition in us-east-1, eu-west-1 and ap-northeast-1. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/status/positions.h"
#include "conflict/base/alloc.h"

enum { US = 1, EU = 9, AP = 17, THREE = 1 << US | 1 << EU | 1 << AP };
#define ID "'id':'0123456789abcdef0123456789abcdef'"
#define TABLE(more)                                                                                \
    "'tables':[{" ID ",'name':'orders','partitions':1,'replicas':[{'region':'us-east-1'},"         \
    "{'region':'eu-west-1'}]," more "}]"
#define OF_US(epoch, count) "{'region':'us-east-1','epoch':" #epoch ",'count':" #count "}"
#define KNOWS(known) TABLE("'logs':[{'known':[" known "]}]")
#define STRONG(last, applied)                                                                      \
    TABLE("'mode':'strong'")                                                                       \
    ",'groups':[{" ID ",'standing':'full','term':1,'last':" #last ",'applied':" #applied "}]"
#define EMPTY "'tables':[]"

static struct positions noted, now;
static struct positions_goal goal;

static int set_up(void **state)
{
    (void)state;
    positions_init(&noted, THREE);
    positions_init(&now, THREE);
    goal =
        (struct positions_goal){POSITIONS_ALL, POSITIONS_ALL, "orders", .origin = REGION_ID_NONE};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    positions_deinit(&noted);
    positions_deinit(&now);
    return 0;
}

static void hear(struct positions *sample, uint16_t region, const char *members)
{
    char *text = text_new("{'ready':true,%s}", members);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    json_t *status = json_loads(text, 0, NULL);
    assert_non_null(status);
    struct region_status *parsed cleanup(status_release) = status_parse(status);
    positions_hear(sample, region, parsed);
    json_decref(status);
    free(text);
}

static void take(struct positions *sample, const char *us, const char *eu)
{
    positions_deinit(sample);
    positions_init(sample, THREE);
    hear(sample, US, us);
    hear(sample, EU, eu);
}

static void assert_lack(enum positions_lack_kind kind, uint16_t region, uint64_t count)
{
    struct positions_gap gap = positions_compare(&noted, &now, &goal);
    assert_false(gap.closed);
    assert_int_equal(gap.lack_count, 1);
    assert_int_equal(gap.lacks[0].kind, kind);
    assert_int_equal(gap.lacks[0].region, region);
    assert_int_equal(gap.lacks[0].count, count);
}

static bool closed(void)
{
    return positions_compare(&noted, &now, &goal).closed;
}

static void later_writes_do_not_count(void **state)
{
    (void)state;
    take(&noted, KNOWS(OF_US(1, 10)), KNOWS(""));
    take(&now, KNOWS(OF_US(1, 50)), KNOWS(OF_US(1, 7)));
    assert_lack(POSITIONS_WRITES, EU, 3);
    goal.origin = AP;
    assert_true(closed());
    goal.origin = US;
    take(&now, KNOWS(OF_US(1, 90)), KNOWS(OF_US(1, 10)));
    assert_true(closed());
}

static void a_new_epoch_does_not_cover_an_old_one(void **state)
{
    (void)state;
    take(&noted, KNOWS(OF_US(1, 4) "," OF_US(2, 5)), KNOWS(OF_US(1, 10)));
    hear(&noted, AP, KNOWS(OF_US(2, 3)));
    assert_int_equal(positions_count_lacking(noted.tables, US, 1 << US, 1 << AP), 4 + 2);
    assert_int_equal(positions_count_lacking(noted.tables, US, 1 << US, 1 << EU | 1 << AP), 2);
    take(&now, KNOWS(OF_US(1, 4) "," OF_US(2, 5)), KNOWS(OF_US(1, 10) "," OF_US(2, 5)));
    assert_lack(POSITIONS_WRITES, US, 6);
}

static void a_member_needs_the_whole_table(void **state)
{
    (void)state;
    take(&noted, KNOWS(""), EMPTY);
    take(&now, KNOWS(""), EMPTY);
    assert_lack(POSITIONS_TABLE, EU, 0);
    take(&now, KNOWS(""), TABLE("'logs':[{'partial':true}]"));
    assert_lack(POSITIONS_FILLING, EU, 0);
    take(&now, KNOWS(""), TABLE("'status':'CREATING','logs':[{}]"));
    assert_lack(POSITIONS_FILLING, EU, 0);
    take(&now, EMPTY, EMPTY);
    assert_true(closed());
}

static void a_malformed_answer_is_silence(void **state)
{
    (void)state;
    take(&now, KNOWS(""), KNOWS(OF_US(1, 5) ",{'region':'nowhere'}"));
    assert_null(now.tables->copies[EU]);
    assert_int_equal(positions_compare(&now, &now, &goal).silent, 1 << EU);
    goal.table = NULL;
    assert_int_equal(positions_compare(&now, &now, &goal).silent, 1 << EU | 1 << AP);
    goal.sources = goal.holders = 1 << US;
    assert_true(positions_compare(&now, &now, &goal).closed);
}

static void a_strong_log_may_lose_its_end(void **state)
{
    (void)state;
    take(&noted, STRONG(9, 5), STRONG(5, 3));
    take(&now, STRONG(20, 20), STRONG(20, 7));
    assert_lack(POSITIONS_ENTRIES, EU, 2);
    take(&now, STRONG(6, 6), STRONG(6, 6));
    assert_true(closed());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(later_writes_do_not_count),      TEST(a_new_epoch_does_not_cover_an_old_one),
        TEST(a_member_needs_the_whole_table), TEST(a_malformed_answer_is_silence),
        TEST(a_strong_log_may_lose_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
