/* SPDX-License-Identifier: Apache-2.0 */
/* The ring of a cluster's events. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/cluster/cluster.h"

static void expect(const struct event_log *log, uint64_t after, uint64_t newest, size_t count,
                   const char *first)
{
    json_t *told = events_json(log, after, newest), *events = json_object_get(told, "events");
    assert_int_equal(json_array_size(events), count);
    assert_int_equal(json_integer_value(json_object_get(told, "last")), log->last);
    if (count > 0)
        assert_string_equal(json_string_value(json_object_get(json_array_get(events, 0), "text")),
                            first);
    json_decref(told);
}

static void test_the_newest_are_kept(void **state)
{
    struct loop loop;
    struct cluster cluster = {.loop = &loop};
    (void)state;
    loop_init(&loop);
    expect(&cluster.events, 0, 1, 0, "");
    for (int id = 1; id <= EVENTS_KEPT_MAX + 5; id++)
        events_add(&cluster, "note", NULL, "tidemark", "%d", id);
    expect(&cluster.events, 0, UINT64_MAX, EVENTS_KEPT_MAX, "6");
    expect(&cluster.events, 10002, 5, 3, "10003");
    expect(&cluster.events, 10002, 2, 2, "10004");
    expect(&cluster.events, UINT64_MAX, 2, 0, "");
    events_add(&cluster, "note", NULL, NULL, "\xff");
    expect(&cluster.events, 0, 1, 1, "The text of this event is not UTF-8.");
    events_deinit(&cluster.events);
    loop_deinit(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_newest_are_kept)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
