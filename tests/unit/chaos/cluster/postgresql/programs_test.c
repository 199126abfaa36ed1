/* SPDX-License-Identifier: Apache-2.0 */
/* Where PostgreSQL's programs are looked for, among directories of shell scripts. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/postgresql/programs.h"

static char root[] = "/tmp/tidemark-programs-XXXXXX";

static void add_program(const char *directory, const char *name, const char *body)
{
    char *folder = text_new("%s/%s", root, directory), *path = text_new("%s/%s", folder, name);
    char *text = text_new("#!/bin/sh\n%s\n", body);
    assert_true(paths_make(folder, 0700) && file_replace(path, text));
    assert_int_equal(chmod(path, 0700), 0);
    free(text);
    free(path);
    free(folder);
}

static void add_server(const char *directory)
{
    add_program(directory, "initdb", "");
    add_program(directory, "postgres", "");
    add_program(directory, "pg_basebackup", "");
    add_program(directory, "psql", "echo \"[$PGHOST] $PGPASSWORD\"; exit $1");
}

static void must_find(const char *directory)
{
    char *found = pg_programs_find(root), *wanted = text_new("%s/%s", root, directory);
    assert_non_null(found);
    assert_string_equal(found, wanted);
    free(wanted);
    free(found);
}

static void path_comes_before_pg_config_and_debian(void **state)
{
    (void)state;
    char *path = text_new("%s/none::%s/path", root, root), *echo = text_new("echo %s/told", root);
    assert_int_equal(setenv("PATH", path, 1), 0);
    add_program("path", "initdb", ""); /* it is not enough alone */
    add_program("16/bin", "psql", "");
    assert_null(pg_programs_find(root));
    add_server("9.6/bin");
    add_server("15/bin");
    must_find("15/bin");
    add_program("path", "pg_config", echo);
    must_find("15/bin");
    add_server("told");
    must_find("told");
    add_server("path");
    must_find("path");
    free(echo);
    free(path);
}

static void a_program_gets_our_password_and_no_other_variable(void **state)
{
    (void)state;
    struct buf said = {0};
    add_server("run");
    char *directory = text_new("%s/run", root);
    const struct pg_programs programs = {.directory = directory, .password = "word"};
    assert_int_equal(setenv("PGHOST", root, 1), 0);
    assert_true(pg_programs_run(&programs, (const char *[]){"psql", "0", NULL}, &said));
    assert_string_equal((const char *)said.at, "[] word");
    assert_false(pg_programs_run(&programs, (const char *[]){"psql", "3", NULL}, &said));
    assert_false(pg_programs_run(&programs, (const char *[]){"absent", NULL}, &said));
    assert_non_null(strstr((const char *)said.at, "absent can't be run"));
    buf_deinit(&said);
    free(directory);
}

static int set_up(void **state)
{
    (void)state;
    return mkdtemp(root) == NULL;
}

static int tear_down(void **state)
{
    (void)state;
    return paths_empty(root) < 0 || rmdir(root) != 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(path_comes_before_pg_config_and_debian),
        cmocka_unit_test(a_program_gets_our_password_and_no_other_variable),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
