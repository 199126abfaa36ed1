/* SPDX-License-Identifier: Apache-2.0 */
/* The URL and the name of a store: libpq's forms are taken, and a password is refused wherever it
 * stands. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/store_url.h"

static void assert_refused(const char *url, const char *reason)
{
    struct buf error cleanup(buf_deinit) = {0};
    bool good = store_url_check(url, &error);
    buf_append_u8(&error, 0);
    const char *told = (const char *)error.at;
    if (good || strstr(told, reason) == NULL || strstr(told, "hush") != NULL)
        fail_msg("%s: '%s'", url, told);
}

static void the_forms_of_libpq_are_taken(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"postgresql://", ""},
        {"postgres://db", "db"},
        {"postgresql://me@a:1,b,[::1]:3/staging?sslmode=verify-full", "a:1,b,[::1]:3"},
        {"postgresql://a:1/passwords?user=me@corp&passfile=/secret/password", "a:1"},
        {"postgresql://me%40corp@%2Frun%2Fdb:5/x", "%2Frun%2Fdb:5"},
        {"postgresql:///x?service=team", ""},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct buf error cleanup(buf_deinit) = {0};
        assert_true(store_url_check(cases[i][0], &error));
        assert_true(bytes_is(store_url_hosts(cases[i][0]), cases[i][1]));
    }
}

static void passwords_are_refused(void **state)
{
    (void)state;
    static const char *const urls[] = {
        "postgresql://me:hush@db",
        "postgresql://:hush@db",
        "postgresql://me%3ahush@db",
        "postgresql://me:12/hush@db/x",
        "postgresql://me:hu?sh@db/x",
        "postgresql://me@corp:hush@db/x",
        "postgresql://db?password=hush",
        "postgresql://db?password=hush@x",
        "postgresql://db/x?user=me&%70ass%77ord=hush",
        "postgresql://db/x?PASSWORD=hush",
        "postgresql://db/x&password=hush",
        "postgresql://db/x?sslpassword=hush",
        "postgresql://db/x?oauth_client_secret=hush",
    };
    for (size_t i = 0; i < array_len(urls); i++)
        assert_refused(urls[i], "has a password");
    assert_refused("postgresql://me:hush/a?b@db", "wrong host");
}

static void other_mistakes_are_refused(void **state)
{
    (void)state;
    char url[STORE_URL_BYTES_MAX + 2] = "postgresql://";
    struct buf error cleanup(buf_deinit) = {0};
    assert_refused("host=db password=hush", "expected a URL");
    assert_refused("postgresql://[::1/x", "wrong host");
    assert_refused("postgresql://db/x password=hush", "a space");
    memset(url + strlen(url), 'a', STORE_URL_BYTES_MAX - strlen(url));
    assert_true(store_url_check(url, &error));
    url[STORE_URL_BYTES_MAX] = 'a';
    assert_refused(url, "too long");
}

static void names_have_at_most_forty_plain_bytes(void **state)
{
    (void)state;
    struct buf error cleanup(buf_deinit) = {0};
    assert_true(store_name_check("Ab_-567890123456789012345678901234567890", &error));
    assert_false(store_name_check("Ab_-5678901234567890123456789012345678901", &error));
    assert_false(store_name_check("", &error));
    assert_false(store_name_check("a\"b", &error));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_forms_of_libpq_are_taken),
        cmocka_unit_test(passwords_are_refused),
        cmocka_unit_test(other_mistakes_are_refused),
        cmocka_unit_test(names_have_at_most_forty_plain_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
