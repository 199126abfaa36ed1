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

static uint32_t kept_by(const struct spares *spares)
{
    uint32_t count = 0;
    for (size_t i = 0; i < SPARES_CLASSES; i++)
        count += spares->classes[i].count;
    return count;
}

static void the_newest_of_those_kept_comes_first(void **state)
{
    (void)state;
    struct spares spares = {0};
    void *objects[COUNT];
    for (size_t i = 0; i < COUNT; i++)
        objects[i] = memset(spares_take(&spares, SIZE), 0xff, SIZE);
    for (size_t i = 0; i < COUNT; i++)
        spares_give(&spares, objects[i], SIZE);
    assert_int_equal(kept_by(&spares), SPARES_KEPT_MAX);
    for (size_t i = SPARES_KEPT_MAX; i-- > 0;)
        assert_ptr_equal(memset(spares_take(&spares, SIZE), 0xff, SIZE), objects[i]);
    assert_int_equal(kept_by(&spares), 0);
    for (size_t i = 0; i < SPARES_KEPT_MAX; i++)
        spares_give(&spares, objects[i], SIZE);
#ifdef __SANITIZE_ADDRESS__
    assert_true(__asan_address_is_poisoned((char *)objects[0] + SIZE - 1));
#endif
    spares_deinit(&spares);
    assert_int_equal(kept_by(&spares), 0);
}

/* Each object is written to its end, so a sanitizer sees one that is too small. */
static void one_object_serves_all_sizes_of_a_class(void **state)
{
    (void)state;
    struct spares spares = {0};
    void *before = NULL;
    for (size_t size = 1; size <= SPARES_CLASSES * SPARES_CLASS_BYTES; size++) {
        char *object = memset(spares_take(&spares, size), 0xff, size);
        assert_int_equal(object == before, size % SPARES_CLASS_BYTES != 1);
#ifdef __SANITIZE_ADDRESS__
        assert_true(size % SPARES_CLASS_BYTES == 0 || __asan_address_is_poisoned(object + size));
#endif
        spares_give(&spares, object, size);
        before = object;
    }
    assert_int_equal(kept_by(&spares), SPARES_CLASSES);
    spares_deinit(&spares);
    assert_int_equal(kept_by(&spares), 0);
}

static void nothing_large_or_empty_is_kept(void **state)
{
    (void)state;
    struct spares spares = {0};
    const size_t sizes[] = {0, SPARES_CLASSES * SPARES_CLASS_BYTES + 1, 400 * 1024};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        spares_give(&spares, memset(spares_take(&spares, sizes[i]), 0, sizes[i]), sizes[i]);
    assert_int_equal(kept_by(&spares), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_newest_of_those_kept_comes_first),
        cmocka_unit_test(one_object_serves_all_sizes_of_a_class),
        cmocka_unit_test(nothing_large_or_empty_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
