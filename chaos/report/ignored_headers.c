/* SPDX-License-Identifier: Apache-2.0 */
/* A header with a bad value fails no request, so only this sentence tells the user of it. */

#include "chaos/journal/work.h"
#include "chaos/report/report.h"

void report_ignored_headers(const struct outcome *outcome, struct buf *to)
{
#define GOOD(enumerator, name, good) good,
    static const char *const good_values[] = {WORK_HEADER_MAP(GOOD)};
#undef GOOD
    for (enum journal_work_header header = 0; header < WORK_HEADER_COUNT; header++) {
        uint64_t count = outcome->tally.ignored_headers[header];
        if (count > 0)
            buf_printf(to, "Tidemark ignored the header %s of %s: it expects %s. ",
                       journal_work_header_names[header], text_counted(count, "request").text,
                       good_values[header]);
    }
}
