/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_HTML_CHART_H
#define REPORT_HTML_CHART_H

/* The time axis that the charts of operations and of writes share, with the marks of the faults.
 * Heights are in pixels. */

#include "chaos/report/html/page.h"

enum { CHART_ROW = 14, CHART_LABEL_ROWS = 3, CHART_TOP = CHART_LABEL_ROWS * CHART_ROW + 4 };

struct chart {
    struct page *page;
    uint64_t from_ns, span_ns, step_ns;
    uint64_t first_ns; /* the start of the first write or operation */
    uint32_t bottom;   /* of the drawing, above the times */
};

static inline bool chart_is_write(const struct history_op *op)
{
    return history_is_request(op) && history_kind_writes(op->kind);
}

/* Chooses the span and the step. All charts of a page get the same. */
struct chart chart_lay_out(struct page *page, uint32_t bottom);
/* Returns the time since the chart's start, within its span. */
uint64_t chart_offset_ns(const struct chart *chart, uint64_t at_ns);
double chart_percent(const struct chart *chart, uint64_t at_ns);
void chart_put_axis(const struct chart *chart);
/* Marks the faults that the timeline names, and their ends. A label without room is left out. */
void chart_put_faults(const struct chart *chart);
/* Whether the note is of a link's delay that began before the chart, and so has no mark. */
bool chart_is_standing_delay(const struct chart *chart, const json_t *note);

#endif
