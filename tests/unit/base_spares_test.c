/* SPDX-License-Identifier: Apache-2.0 */
/* Spares come back newest first, whole, and only up to their limit. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

#include "conflict/base/spares.h"

enum { SIZE = 40, COUNT = SPARES_KEPT_MAX + 3 };

static void the_newest_of_those_kept_comes_first(void **state)
{
    (void)state;
    struct spares spares = {0};
    void *objects[COUNT];
    for (size_t i = 0; i < COUNT; i++)
        objects[i] = memset(spares_take(&spares, SIZE), 0xff, SIZE);
    for (size_t i = 0; i < COUNT; i++)
        spares_give(&spares, objects[i], SIZE);
    assert_int_equal(spares.count, SPARES_KEPT_MAX);
    for (size_t i = SPARES_KEPT_MAX; i-- > 0;)
        assert_ptr_equal(memset(spares_take(&spares, SIZE), 0xff, SIZE), objects[i]);
    assert_int_equal(spares.count, 0);
    for (size_t i = 0; i < SPARES_KEPT_MAX; i++)
        spares_give(&spares, objects[i], SIZE);
#ifdef __SANITIZE_ADDRESS__
    assert_true(__asan_address_is_poisoned((char *)objects[0] + SIZE - 1));
#endif
    spares_deinit(&spares);
    assert_null(spares.first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_newest_of_those_kept_comes_first)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
