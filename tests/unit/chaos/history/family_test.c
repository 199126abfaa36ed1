/* SPDX-License-Identifier: Apache-2.0 */
/* In which table a write is judged after a split. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "chaos/history/versions.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { FIRST = 1, SPLIT = 2 };

struct side {
    enum { LIVES, DELETED, LOST } fate;
    uint64_t seen_ns, known;
};

static uint32_t choose(const struct side sides[2], uint32_t named, const char *family)
{
    struct versions versions cleanup(versions_deinit);
    struct final_log logs[2] = {0};
    versions_init(&versions);
    uint16_t name = versions_get_name(&versions, bytes_text("orders"));
    for (uint32_t i = 0; i < 2; i++) {
        uint32_t table = versions_get_table(&versions, name, bytes_text(i ? "b" : "a"));
        vv_raise(&logs[i].known, 1, sides[i].known);
        versions.tables[table].final = (struct final_state){.family = i ? family : "a",
                                                            .seen_ns = sides[i].seen_ns,
                                                            .lost = sides[i].fate == LOST,
                                                            .deleted = sides[i].fate == DELETED,
                                                            .logs = &logs[i],
                                                            .log_count = sides[i].fate != LOST};
    }
    return family_choose_table(&versions, named, 0, (struct version){.origin = 1, .seq = 5});
}

static void write_number_five_goes_to_one_table(void **state)
{
    (void)state;
    static const struct {
        struct side sides[2];
        uint32_t named, chosen;
    } cases[] = {
        {{{LIVES, 1, 5}, {LIVES, 2, 5}}, FIRST, FIRST},
        {{{LIVES, 1, 4}, {LIVES, 1, 5}}, FIRST, SPLIT},
        {{{LIVES, 1, 4}, {LIVES, 1, 4}}, FIRST, FIRST},
        {{{LIVES, 2, 4}, {DELETED, 1, 5}}, FIRST, SPLIT},
        {{{LIVES, 1, 5}, {LOST, 2, 0}}, FIRST, FIRST},
        {{{LOST, 1, 0}, {LIVES, 1, 5}}, FIRST, SPLIT},
        {{{LOST, 1, 0}, {DELETED, 2, 5}}, FIRST, SPLIT},
        {{{LOST, 2, 0}, {DELETED, 1, 5}}, FIRST, FIRST},
        {{{DELETED, 1, 5}, {LIVES, 2, 5}}, FIRST, FIRST},
        {{{DELETED, 1, 5}, {LOST, 2, 0}}, FIRST, SPLIT},
        {{{DELETED, 2, 5}, {LOST, 1, 0}}, FIRST, FIRST},
        {{{LOST, 2, 0}, {DELETED, 1, 5}}, SPLIT, SPLIT},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        assert_int_equal(choose(cases[i].sides, cases[i].named, "a"), cases[i].chosen);
        assert_int_equal(choose(cases[i].sides, cases[i].named, NULL), cases[i].named);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(write_number_five_goes_to_one_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
