/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the manual's table of refusals with refusal.h. With REWRITE=1 it writes the table anew.
 * A row that goes or changes its code or status in that difference breaks users' programs. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/refusal.h"
#include "tests/lib/golden.h"

#define HEAD "| code | status | meaning |\n"

static void the_manual_lists_every_code(void **state)
{
    (void)state;
    struct buf made cleanup(buf_deinit) = {0};
    buf_append_text(&made, HEAD "|---|---|---|\n");
    for (enum refusal refusal = 0; refusal < REFUSAL_COUNT; refusal++) {
        const struct phrase status = text_phrase("%d ", refusal_status(refusal));
        buf_printf(&made, "| `%s` | %s| %s |\n", refusal_code(refusal).text,
                   refusal_status(refusal) != 0 ? status.text : "", refusal_meaning(refusal));
    }
    golden_compare("docs/reference/refusals.md", HEAD, &made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_manual_lists_every_code)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
