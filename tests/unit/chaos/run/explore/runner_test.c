/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "chaos/base/text/file.h"
#include "chaos/run/explore/runner.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define JEST " --json --outputFile=r"
#define MOCHA " MOCHA_OPTIONS=--reporter json --reporter-option 'output=r' "

static void options_are_added_only_where_they_reach_the_runner(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        /* the program, the script `test`, what is added */
        {"npx --no-install jest -i", "", JEST},
        {"node node_modules/jest/bin/jest.js", "", JEST},
        {"vitest run", "", " --reporter=default --reporter=json --outputFile.json=r"},
        {"npm test", "cross-env A=b jest --ci", " --" JEST},
        {"npm run test -- cart", "jest", JEST},
        {"yarn test", "jest", JEST},
        {"npm t", "tsc && mocha", MOCHA},
        {"npm test", "mocha | tee log", ""},
        {"npm test", "jest && eslint .", ""},
        {"npm test", "npm run jest", ""},
        {"npm test", "jest --json --outputFile=own.json", ""},
        {"jest -- cart", "", ""},
        {"./all.sh jest", "", ""},
        {"npm run", "jest", ""}};
    char folder[] = "/tmp/tidemark-runner-XXXXXX";
    struct text_list environment cleanup(text_list_deinit) = {0};
    text_list_extend(&environment, "PYTEST_ADDOPTS=-q", NULL);
    assert_true(mkdtemp(folder) != NULL && chdir(folder) == 0);
    for (size_t i = 0; i < array_len(rows); i++) {
        struct text_list words cleanup(text_list_deinit) = {0};
        struct buf added cleanup(buf_deinit) = {0};
        struct runner runner cleanup(runner_deinit);
        char *package cleanup(text_release) =
            text_new("{\"scripts\": {\"test\": \"%s\"}}", rows[i][1]);
        char *line cleanup(text_release) = xstrdup(rows[i][0]);
        for (char *rest = line, *word; (word = strsep(&rest, " ")) != NULL;)
            text_list_extend(&words, word, NULL);
        assert_true(file_write("package.json", bytes_text(package)));
        runner_init(&runner, words.at, &environment, NULL, "r");
        for (uint32_t j = words.count; j < runner.words.count; j++)
            buf_printf(&added, " %s", runner.words.at[j]);
        for (uint32_t j = 1; j < runner.environment.count; j++)
            buf_printf(&added, " %s", runner.environment.at[j]);
        assert_string_equal(buf_text(&added), rows[i][2]);
        assert_string_equal(runner.environment.at[0], "PYTEST_ADDOPTS='--junitxml=r' -q");
    }
    assert_true(unlink("package.json") == 0 && rmdir(folder) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_are_added_only_where_they_reach_the_runner),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
