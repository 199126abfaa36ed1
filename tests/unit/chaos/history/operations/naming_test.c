/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the load balancer's requests, and which names are shared. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/text_output.h"
#include "chaos/history/operations/naming.h"
#include "conflict/base/array.h"

enum { CALM_NS = 100 };

static uint16_t add_location(struct operation_texts *locations, struct bytes url, struct buf *path)
{
    buf_reset(path);
    naming_print_location(url, path);
    return operation_texts_add(locations, buf_view(path));
}

static void a_request_is_named_by_its_route(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"GET / HTTP/1.1\r\n", "GET /"},
        {"\r\nPOST /orders?id=/7 HTTP/1.1\r\n", "POST /orders"},
        {"PUT /v2/users/17/carts/a1b2/ HTTP/1.1\r\n", "PUT /v2/users/*/carts/*/"},
        {"GET /v1234/abcdefghijklmnopqrstuvwxy HTTP/1.1\r\n", "GET /*/*"},
        {"GET http://shop:80/carts HTTP/1.1\r\n", "GET /carts"},
        {"OPTIONS * HTTP/1.1\r\n", "OPTIONS "},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct buf name cleanup(buf_deinit) = {0};
        struct operation_log log cleanup(operation_log_deinit) = {0};
        uint16_t number = naming_add_request(&log.names, bytes_text(cases[i][0]), &name);
        assert_string_equal(operation_texts_get(&log.names, number), cases[i][1]);
    }
}

static void a_redirect_keeps_only_its_path(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"/login?next=/carts", "/login"},
        {"https://me:secret@shop:8443/orders/17#top", "/orders/*"},
        {"//shop/login", "/login"},
        {"http://shop?a=/b", "/"},
        {"../carts/a1", "../carts/*"},
        {"/a//b", "/a//b"},
        {"?page=2", NULL},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct buf scratch cleanup(buf_deinit) = {0};
        struct operation_log log cleanup(operation_log_deinit) = {0};
        uint16_t number = add_location(&log.locations, bytes_text(cases[i][0]), &scratch);
        if (cases[i][1] == NULL)
            assert_int_equal(number, 0);
        else
            assert_string_equal(operation_texts_get(&log.locations, number), cases[i][1]);
    }
}

/* Otherwise the paths that failed before the limit could never be seen to recover. */
static void paths_beyond_the_limit_share_the_name_of_rare_ones(void **state)
{
    (void)state;
    struct operation_log log cleanup(operation_log_deinit) = {.source = OPERATIONS_OF_BALANCER};
    struct buf name cleanup(buf_deinit) = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    struct naming naming;
    for (int i = 0; i < 2 * OPERATION_TEXTS_MAX; i++) {
        const struct phrase head =
            text_phrase("GET /%c%c%c ", 'a' + i % 16, 'a' + i / 16 % 16, 'a' + i / 256);
        uint16_t number = naming_add_request(&log.names, bytes_text(head.text), &name);
        assert_true(operation_log_add(&log, operation_make(OPERATION_OK, 0, 0, number)));
    }
    naming_choose(&log, CALM_NS, &arena, &naming);
    assert_int_equal(naming.count, 1);
    assert_string_equal(naming.names[0], "GET (other)");
}

static struct operation add(struct operation_log *log, const char *name,
                            enum operation_outcome outcome, uint64_t at_ns, uint32_t count)
{
    const struct operation row =
        operation_make(outcome, at_ns, at_ns, operation_texts_add(&log->names, bytes_text(name)));
    for (uint32_t i = 0; i < count; i++)
        assert_true(operation_log_add(log, row));
    return row;
}

static void rare_routes_share_a_name_and_usual_rejections_succeed(void **state)
{
    (void)state;
    struct operation_log log cleanup(operation_log_deinit) = {.source = OPERATIONS_OF_BALANCER};
    struct arena arena cleanup(arena_deinit) = {0};
    struct naming naming;
    add(&log, "GET /carts", OPERATION_OK, CALM_NS, 2);
    const struct operation rows[] = {add(&log, "GET /carts", OPERATION_REJECTED, CALM_NS, 2),
                                     add(&log, "GET /absent", OPERATION_REJECTED, CALM_NS, 3),
                                     add(&log, "GET /ada", OPERATION_OK, CALM_NS, 2),
                                     add(&log, "GET /late", OPERATION_REJECTED, CALM_NS + 1, 9),
                                     add(&log, "PUT /ada", OPERATION_FAILED, CALM_NS, 1)};
    static const char *const names[] = {"GET /carts", "GET /absent", "GET (other)", "GET (other)",
                                        "PUT (other)"};
    naming_choose(&log, CALM_NS, &arena, &naming);
    assert_int_equal(naming.count, 4);
    for (size_t i = 0; i < array_len(rows); i++) {
        const struct operation row = naming_apply(&naming, rows[i]);
        assert_string_equal(naming.names[row.name], names[i]);
        assert_int_equal(row.outcome, i == 1 ? OPERATION_OK : rows[i].outcome);
    }
}

static void only_a_usual_redirect_succeeds(void **state)
{
    (void)state;
    static const struct {
        const char *name, *location;
        uint16_t status;
        uint64_t at_ns;
        enum operation_outcome outcome;
    } cases[] = {{"POST /orders", "/orders/17", 303, CALM_NS, OPERATION_OK},
                 {"GET /account", "", 200, CALM_NS, OPERATION_OK},
                 {"POST /orders", "/orders/18?new", 302, CALM_NS + 1, OPERATION_OK},
                 {"POST /orders", "/orders/once", 303, CALM_NS + 1, OPERATION_OK},
                 {"POST /orders", "/orders/sorry", 303, CALM_NS + 1, OPERATION_FAILED},
                 {"POST /orders", "/login", 303, CALM_NS + 1, OPERATION_FAILED},
                 {"GET /account", "/orders/17", 307, CALM_NS + 1, OPERATION_FAILED},
                 {"GET /account", "?login", 302, CALM_NS + 1, OPERATION_FAILED},
                 {"GET /account", "", 304, CALM_NS + 1, OPERATION_OK}};
    struct operation_log log cleanup(operation_log_deinit) = {.source = OPERATIONS_OF_BALANCER};
    struct buf scratch cleanup(buf_deinit) = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    struct naming naming;
    for (size_t i = 0; i < array_len(cases); i++) {
        add(&log, cases[i].name, OPERATION_OK, cases[i].at_ns, 1);
        log.rows[i].count = strstr(cases[i].location, "once") != NULL ? 1 : 3;
        log.rows[i].status = cases[i].status;
        log.rows[i].location =
            add_location(&log.locations, bytes_text(cases[i].location), &scratch);
    }
    naming_choose(&log, CALM_NS, &arena, &naming);
    for (size_t i = 0; i < array_len(cases); i++)
        assert_int_equal(naming_apply(&naming, log.rows[i]).outcome, cases[i].outcome);
}

static void the_rarest_of_too_many_names_are_shared(void **state)
{
    (void)state;
    for (uint8_t source = OPERATIONS_OF_BALANCER; source <= OPERATIONS_OF_PROGRAM; source++) {
        struct operation_log log cleanup(operation_log_deinit) = {.source = source};
        struct arena arena cleanup(arena_deinit) = {0};
        struct naming naming;
        for (uint32_t i = 0; i < 2 * OPERATION_TEXTS_MAX; i++)
            add(&log, text_phrase("M%u /", i).text, OPERATION_OK, 0, i == 500 ? 4 : 3);
        naming_choose(&log, CALM_NS, &arena, &naming);
        assert_in_range(naming.count, NAMES_MAX - 1, NAMES_MAX);
        assert_string_equal(naming.names[naming.of[501].name], "M500 /");
        assert_string_equal(naming.names[naming.of[900].name], "(other)");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_is_named_by_its_route),
        cmocka_unit_test(a_redirect_keeps_only_its_path),
        cmocka_unit_test(paths_beyond_the_limit_share_the_name_of_rare_ones),
        cmocka_unit_test(rare_routes_share_a_name_and_usual_rejections_succeed),
        cmocka_unit_test(only_a_usual_redirect_succeeds),
        cmocka_unit_test(the_rarest_of_too_many_names_are_shared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
