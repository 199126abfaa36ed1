/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a line of journal.ndjson.gz. What is accepted is written, and that text is read and
 * written again unchanged. */

#include "chaos/history/journal/line.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "tests/lib/journal_listed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { BEGAN_NS = 1000 };

static void on_row(void *to, const struct journal_row *row, const struct tail *tail)
{
    listed_line(row, tail, BEGAN_NS, to);
}

static void on_gap(void *to, const struct journal_gap *gap)
{
    journal_line_gap(gap, to);
}

static bool rewrite(struct bytes text, struct buf *to)
{
    json_t *line = json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
    bool good = journal_line_read(line, BEGAN_NS,
                                  &(struct journal_visitor){on_row, on_gap, .context = to}, to);
    buf_append_u8(to, '}');
    json_decref(line);
    return good;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf first cleanup(buf_deinit) = {0}, second cleanup(buf_deinit) = {0};
    if (!rewrite(bytes_make(data, size), &first))
        return 0;
    bool read = rewrite(buf_view(&first), &second);
    check(read);
    check(bytes_equal(buf_view(&first), buf_view(&second)));
    return 0;
}
