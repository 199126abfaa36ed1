/* SPDX-License-Identifier: Apache-2.0 */
/* What an answer tells a browser about pages of other sites. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/cors.h"

static void pages_may_use_the_api_and_nothing_else(void **state)
{
    (void)state;
    static const char asked[] = "access-control-allow-origin=*;access-control-expose-headers="
                                "x-amzn-RequestId,x-amzn-ErrorType,x-amzn-ErrorMessage,Date,"
                                "smithy-protocol,x-tidemark-version,x-tidemark-stray,x-tidemark-"
                                "forwarded,x-tidemark-stale;";
    static const char preflight[] = "access-control-allow-headers=authorization,x-amz-target;"
                                    "access-control-allow-methods=POST;"
                                    "access-control-max-age=172800;";
    static const struct {
        const char *method, *path;
        bool from_a_page, headers, preflight;
    } requests[] = {
        {"POST", "/", true, true, false},
        {"GET", "/", true, true, false},
        {"OPTIONS", "/", true, true, true},
        {"OPTIONS", "/", false, false, false},
        {"POST", "/", false, false, false},
        {"OPTIONS", "/tidemark/faults", true, false, false},
        {"GET", "/tidemark/status", true, false, false},
        {"GET", "/metrics?x", true, false, false},
    };
    struct http_header sent[] = {
        {bytes_literal("access-control-request-headers"),
         bytes_literal("authorization,x-amz-target")},
        {bytes_literal("access-control-request-method"), bytes_literal("POST")},
        {bytes_literal("origin"), bytes_literal("https://app.example")},
    };
    for (size_t i = 0; i < array_len(requests); i++) {
        const struct http_request request = {.method = bytes_text(requests[i].method),
                                             .path = bytes_text(requests[i].path),
                                             .headers = sent,
                                             .header_count = requests[i].from_a_page ? 3 : 2};
        struct http_header headers[CORS_HEADERS_MAX];
        uint32_t count = cors_headers(&request, headers);
        struct buf text cleanup(buf_deinit), expected cleanup(buf_deinit);
        buf_init(&text);
        buf_init(&expected);
        for (uint32_t at = 0; at < count; at++) {
            buf_append_bytes(&text, headers[at].name);
            buf_append_text(&text, "=");
            buf_append_bytes(&text, headers[at].value);
            buf_append_text(&text, ";");
        }
        buf_append_text(&expected, requests[i].headers ? asked : "");
        buf_append_text(&expected, requests[i].preflight ? preflight : "");
        assert_true(bytes_equal(buf_view(&text), buf_view(&expected)));
        assert_int_equal(cors_is_preflight(&request), requests[i].preflight);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_may_use_the_api_and_nothing_else),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
