/* SPDX-License-Identifier: Apache-2.0 */
/* AWS offers strong tables in fifteen Regions. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "conflict/region_id.h"

static void exactly_these_regions_have_strong_tables(void **state)
{
    (void)state;
    static const char *const names[] = {
        "us-east-1",      "us-east-2",      "us-west-2",      "ca-central-1", "eu-west-1",
        "eu-west-2",      "eu-west-3",      "eu-central-1",   "eu-north-1",   "eu-south-2",
        "ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1",   "ap-southeast-1"};
    size_t count = 0;
    for (size_t i = 0; i < array_len(names); i++)
        assert_true(region_id_strong(region_id_find(bytes_text(names[i]))));
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        count += region_id_valid(id) && region_id_strong(id);
    assert_int_equal(count, array_len(names));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(exactly_these_regions_have_strong_tables)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
