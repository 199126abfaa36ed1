/* SPDX-License-Identifier: Apache-2.0 */
/* All spellings of a key give one text. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/journal/line.h"

static void test_spellings(void **state)
{
    static const char *const cases[][2] = {
        {"{\"b\": {\"N\": \"1.50e1\"}, \"a\": {\"S\": \"\\u00e4\\u0000\\/\"}}",
         "{\"a\":{\"S\":\"\xc3\xa4\\u0000/\"},\"b\":{\"N\":\"15\"}}"},
        {"{\"a\": {\"B\": \"AAE=\"}}", "{\"a\":{\"B\":\"AAE=\"}}"},
        {"{\"a\": {\"B\": \"A\"}}", ""},
        {"{\"a\": {\"N\": \"x\"}}", ""},
        {"{\"a\": {\"S\": 1}}", ""},
        {"{\"a\": null}", ""},
        {"{}", ""},
        {"[1]", ""},
        {"", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf text = {0};
        json_t *key = json_loads(cases[i][0], JSON_ALLOW_NUL, NULL);
        assert_int_equal(journal_key_text(key, &text), *cases[i][1] != 0);
        buf_append_u8(&text, 0);
        assert_string_equal((const char *)text.at, cases[i][1]);
        buf_deinit(&text);
        json_decref(key);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_spellings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
