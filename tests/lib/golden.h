/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_LIB_GOLDEN_H
#define TESTS_LIB_GOLDEN_H

/* Compares a file of the tree with the text that the code makes, or with REWRITE=1 writes it anew.
 * Include it after cmocka.h. */

#include <stdlib.h>

#include "chaos/base/text/file.h"
#include "conflict/base/alloc.h"

enum { GOLDEN_BYTES_MAX = 1 << 20 };

/* The file is written by hand up to `mark`, and is `made` from there on. */
static inline void golden_compare(const char *path, const char *mark, const struct buf *made)
{
    struct buf file cleanup(buf_deinit) = {0};
    (void)file_read(path, GOLDEN_BYTES_MAX, &file);
    const char *rest = strstr(buf_text(&file), mark);
    assert_non_null(rest);
    if (bytes_is(buf_view(made), rest))
        return;
    if (getenv("REWRITE") == NULL)
        fail_msg("%s is out of date: run this test with REWRITE=1", path);
    file.len = (size_t)(rest - buf_text(&file));
    buf_append_bytes(&file, buf_view(made));
    assert_true(file_write(path, buf_view(&file)));
}

#endif
