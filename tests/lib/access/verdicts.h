/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_ACCESS_VERDICTS_H
#define TESTS_ACCESS_VERDICTS_H

/* Judges a text of access patterns, for the tests of its readers and writers. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/tables/access/catalog.h"
#include "chaos/tables/access/verdict.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

static const char shop[] =
    "[{\"table\":\"shop\",\"partition\":[\"customer\"],\"sort\":[\"placed\"]},"
    "{\"table\":\"shop\",\"index\":\"by-status\",\"partition\":[\"status\"],\"sort\":[\"due\"]},"
    "{\"table\":\"shop\",\"index\":\"wide\",\"partition\":[\"a\",\"b\"],\"sort\":[\"c\",\"d\"]},"
    "{\"table\":\"users\",\"partition\":[\"id\"],\"sort\":[]}]";

/* The rows' verdicts, each with ! if it is a finding; or the reader's message. */
static inline const char *verdicts(struct bytes text, const char *keys, struct buf *to)
{
    struct access_patterns patterns cleanup(patterns_deinit) = {0};
    json_t *targets cleanup(json_release) = json_loads(keys, 0, NULL);
    buf_reset(to);
    json_t *verdict cleanup(json_release) =
        patterns_read("f", text, &patterns, to) ? verdict_of_patterns(&patterns, targets) : NULL;
    const json_t *rows = json_object_get(verdict, "patterns");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        buf_printf(to, "%s%s%s", i > 0 ? " " : "",
                   json_string_value(json_object_get(row, "served_by")),
                   json_is_true(json_object_get(row, "finding")) ? "!" : "");
    }
    buf_append_u8(to, 0);
    const char *said = (const char *)to->at;
    if (verdict)
        assert_int_equal(json_typeof(json_object_get(verdict, "passes")),
                         strchr(said, '!')         ? JSON_FALSE
                         : strstr(said, "unknown") ? JSON_NULL
                                                   : JSON_TRUE);
    return said;
}

#endif
