/* SPDX-License-Identifier: Apache-2.0 */
/* span_end against the obvious loop, for every length, start and place of the byte that ends it. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/span.h"

static const struct span_set set = {' ', 0xf0, {'"', '\\'}};

static void every_byte_is_in_or_out(void **state)
{
    (void)state;
    for (unsigned byte = 0; byte < 256; byte++) {
        bool in = byte >= ' ' && byte <= 0xf0 && byte != '"' && byte != '\\';
        uint8_t text[SPAN_STEP];
        memset(text, (int)byte, sizeof(text));
        assert_int_equal(span_end(bytes_make(text, 1), 0, set), in ? 1 : 0);
        assert_int_equal(span_end(bytes_make(text, SPAN_STEP), 0, set), in ? SPAN_STEP : 0);
    }
}

static void the_first_byte_outside_ends_it(void **state)
{
    (void)state;
    assert_int_equal(span_end(BYTES_NONE, 0, set), 0);
    for (size_t len = 1; len <= 3 * SPAN_STEP + 1; len++) {
        uint8_t *text = xmalloc(len); /* exact, so that a sanitizer sees a read beyond it */
        for (size_t from = 0; from <= len; from++) {
            for (size_t end = from; end <= len; end++) {
                memset(text, '"', len);
                memset(text + from, 'a', end - from);
                assert_int_equal(span_end(bytes_make(text, len), from, set), end);
            }
        }
        assert_int_equal(span_end(bytes_make(text, len), len + 1, set), len + 1);
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_byte_is_in_or_out),
        cmocka_unit_test(the_first_byte_outside_ends_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
