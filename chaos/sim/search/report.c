/* SPDX-License-Identifier: Apache-2.0 */
/* The page that `tidemark chaos run` makes of a run, of a scenario that was played. Nothing lies
 * beside it, for the command that plays it again brings back all of it. */

#include "chaos/sim/search/trial.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "chaos/base/text/file.h"
#include "chaos/report/report.h"
#include "chaos/scenario/shipped.h"
#include "conflict/base/alloc.h"

/* It has been read once, so it can be; if it is gone by now, the page does without. */
static void add_text(struct outcome *outcome, const char *name)
{
    const struct embedded_file *shipped = shipped_find(name);
    struct buf text cleanup(buf_deinit) = {0};
    if (shipped != NULL)
        buf_append(&text, shipped->text, shipped->len);
    else
        (void)file_read(name, SCENARIO_FILE_MAX, &text);
    outcome->scenario_text = bytes_copy_text(&outcome->arena, buf_view(&text));
}

bool simulate_report(struct outcome *outcome, const char *file, const char *again, const char *path)
{
    struct buf page cleanup(buf_deinit) = {0};
    outcome->scenario_file = file;
    outcome->simulated = again;
    add_text(outcome, file);
    report_html(outcome, &page);
    bool good = file_write(path, buf_view(&page));
    if (!good)
        fprintf(stderr, "tidemark: %s can't be written: %s\n", path, strerror(errno));
    return good;
}
