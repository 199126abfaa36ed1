/* SPDX-License-Identifier: Apache-2.0 */
/* Each form of --parameters gives the same names and values. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/parameters.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"

#define BOTH "{\"A\":\"1\",\"B\":\"x y\"}"

/* `wanted` is NULL if the text is to be refused. */
static void expect(const char *text, const char *wanted)
{
    struct buf error cleanup(buf_deinit) = {0};
    json_t *later cleanup(json_decrefp) = parameters_later_names(text);
    json_t *found cleanup(json_decrefp) = json_object();
    bool good = parameters_read(text, later != NULL, found, &error);
    char *json cleanup(text_release) = json_dumps(found, JSON_COMPACT);
    assert_int_equal(error.len > 0, !good);
    assert_string_equal(good ? json : "refused", wanted != NULL ? wanted : "refused");
}

static void expect_of_file(struct bytes content, const char *wanted)
{
    char text[] = "file:///tmp/tidemark-parameters-XXXXXX", *path = text + strlen("file://");
    close(mkstemp(path));
    assert_true(file_write(path, content));
    expect(text, wanted);
    unlink(path);
}

static void the_forms_of_the_cli_and_of_sam(void **state)
{
    (void)state;
    expect("A=1 B=x y", BOTH);
    expect("A=\"1\"  B='x y'", BOTH);
    expect("A=1\nB=x\\ y", BOTH);
    expect("ParameterKey=A,ParameterValue=1 ParameterKey=B,ParameterValue=\"x y\"", BOTH);
    expect("ParameterKey=A,ParameterValue=a\\,b,c=d", "{\"A\":\"a,b,c=d\"}");
    expect("ParameterKey=A,ParameterValue=", "{\"A\":\"\"}");
    expect("eu-west-1:A=1 AWS::Region=a,b", "{\"eu-west-1:A\":\"1\",\"AWS::Region\":\"a,b\"}");
    expect("ParameterKey=A,UsePreviousValue=true", NULL);
    expect("ParameterKey=A,ParameterValue=1,UsePreviousValue=false", "{\"A\":\"1\"}");
    expect("ParameterKey=A,ParameterValue=\"1", NULL);
    expect("[\"A=1\", {\"ParameterKey\": \"B\", \"ParameterValue\": \"x y\"}]", BOTH);
    expect("=1", NULL);
    expect("A=\xff", NULL);
}

static void a_single_value_is_taken_as_it_is(void **state)
{
    (void)state;
    expect("A=\"x\\, y\"", "{\"A\":\"\\\"x\\\\, y\\\"\"}");
    expect("A=x  y", "{\"A\":\"x  y\"}");
    expect("A=", "{\"A\":\"\"}");
}

static void the_forms_of_a_file(void **state)
{
    (void)state;
    const char *const same[] = {
        "[{\"ParameterKey\": \"A\", \"ParameterValue\": \"1\"},\n\t{\"ParameterKey\": \"B\", "
        "\"ParameterValue\": \"x y\", \"UsePreviousValue\": false}]",
        "\xef\xbb\xbf[\"A=1\", \"B=x y\"]\r\n", "{\"Parameters\": " BOTH ", \"Tags\": {}}",
        "A: 1\nB: x y\n"};
    const char *const wrong[] = {"",       "A",   "[{\"ParameterKey\": \"A\"}]",
                                 "A: [1]", "[A]", "[\"A=1\""};
    for (size_t i = 0; i < array_len(same); i++)
        expect_of_file(bytes_text(same[i]), BOTH);
    for (size_t i = 0; i < array_len(wrong); i++)
        expect_of_file(bytes_text(wrong[i]), NULL);
    expect("file:///no/such/file", NULL);
    struct buf large cleanup(buf_deinit) = {0};
    buf_printf(&large, "%-*s", PARAMETERS_FILE_BYTES_MAX, BOTH);
    expect_of_file(buf_view(&large), BOTH);
    buf_append_u8(&large, ' ');
    expect_of_file(buf_view(&large), NULL);
}

/* This also fuzzes the reader, with the pieces that mean something to it. */
static void any_value_of_a_mapping_comes_back_whole(void **state)
{
    (void)state;
    static const char *const pieces[] = {" ",
                                         "\"",
                                         "'",
                                         "\\",
                                         ",",
                                         "=",
                                         "B",
                                         " B=",
                                         "\n",
                                         "ParameterKey=",
                                         ",ParameterValue=",
                                         ",UsePreviousValue=false"};
    struct rng rng;
    rng_init(&rng, 1);
    for (int round = 0; round < 20000; round++) {
        struct buf value cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
        json_t *texts cleanup(json_decrefp) = NULL, *found cleanup(json_decrefp) = json_object();
        for (uint64_t left = rng_below(&rng, 8); left > 0; left--)
            buf_append_text(&value, pieces[rng_below(&rng, array_len(pieces))]);
        (void)parameters_read(buf_text(&value), true, found, &error);
        json_object_clear(found);
        parameters_append(&texts, "A", buf_text(&value));
        const char *text = json_string_value(json_array_get(texts, 0));
        assert_null(parameters_later_names(text));
        assert_true(parameters_read(text, false, found, &error));
        assert_int_equal(json_object_size(found), 1);
        assert_string_equal(json_string_value(json_object_get(found, "A")), buf_text(&value));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_forms_of_the_cli_and_of_sam),
        cmocka_unit_test(a_single_value_is_taken_as_it_is),
        cmocka_unit_test(the_forms_of_a_file),
        cmocka_unit_test(any_value_of_a_mapping_comes_back_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
