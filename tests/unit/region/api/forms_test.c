/* SPDX-License-Identifier: Apache-2.0 */
/* The types of a form are checked once. No refusal may be lost by that. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "region/api/api.h"
#include "region/api/json/json.h"

enum { UNTIL_REMEMBERED = 4 };

static int setup(void **state)
{
    *state = json_reader_new();
    return 0;
}

static int teardown(void **state)
{
    json_reader_free(*state);
    return 0;
}

static void expect(struct json_reader *reader, const char *target, const char *body,
                   enum api_error error)
{
    const struct api_config config = {.region = 1, .json = reader};
    const struct api_request request = {.method = bytes_literal("POST"),
                                        .path = bytes_literal("/"),
                                        .target = bytes_text(target),
                                        .content_type = bytes_literal("application/json"),
                                        .body = bytes_text(body)};
    for (int time = 0; time < UNTIL_REMEMBERED; time++) {
        struct arena arena cleanup(arena_deinit) = {0};
        assert_int_equal(api_parse(&config, &request, &arena)->result.error, error);
    }
}

#define GET "DynamoDB_20120810.GetItem"
#define KEY(value) "{\"TableName\":\"orders\",\"Key\":{\"pk\":" value "}"

static void base64_is_checked_each_time(void **state)
{
    expect(*state, GET, KEY("{\"B\":\"AAAA\"}") "}", API_OK);
    expect(*state, GET, KEY("{\"B\":\"AA!A\"}") "}", API_SERIALIZATION);
}

static void another_operation_checks_the_form_anew(void **state)
{
    const char *body = KEY("{\"S\":\"a\"}") ",\"ConditionExpression\":5}";
    expect(*state, GET, body, API_OK);
    expect(*state, "DynamoDB_20120810.DeleteItem", body, API_SERIALIZATION);
}

/* More forms than the reader keeps, so that bad ones take the places of good ones. */
static void a_new_form_inherits_nothing(void **state)
{
    for (int form = 0; form < 200; form++) {
        char body[128];
        snprintf(body, sizeof(body), KEY("{\"S\":%s}") ",\"Unknown\":%d}",
                 form % 2 ? "true" : "\"a\"", form);
        expect(*state, GET, body, form % 2 ? API_SERIALIZATION : API_OK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(base64_is_checked_each_time, setup, teardown),
        cmocka_unit_test_setup_teardown(another_operation_checks_the_form_anew, setup, teardown),
        cmocka_unit_test_setup_teardown(a_new_form_inherits_nothing, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
