/* SPDX-License-Identifier: Apache-2.0 */
/* The scanner skips over long strings. It must still meet each byte that has a meaning. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "region/api/json/json_scan.h"

static void a_long_string_ends_at_any_place(void **state)
{
    (void)state;
    uint8_t text[1200];
    static const struct {
        const char *inside;
        size_t end; /* from its start; 0: the string goes on */
    } cases[] = {{"\"", 1}, {"\n", 1}, {"\\\\\"", 3}, {"\\\"", 0}, {"\\n", 0}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        for (size_t at = 1; at < 1020; at++) {
            memset(text, 'x', sizeof(text));
            text[0] = text[1024] = '"';
            memcpy(text + at, cases[i].inside, strlen(cases[i].inside));
            struct bytes rest = bytes_make(text, sizeof(text));
            assert_int_equal(json_take_value(&rest).len, cases[i].end ? at + cases[i].end : 1025);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_long_string_ends_at_any_place)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
