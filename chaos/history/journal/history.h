/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_HISTORY_H
#define HISTORY_JOURNAL_HISTORY_H

/* Makes the history of a program (chaos/history/versions.h) from the rows of its journal.
 * Each item of a request becomes an operation:
 *
 *   in the journal                      in the history
 *   a write that was done               PUT or DELETE of its version, which saw the version found
 *   a write that changed nothing        the same without a version; FAILED if by its condition
 *   a read                              READ of the version found
 *   untold                              as above, but INFO
 *   done, with reset_ns                 as done, and marked maybe_read
 *   unknown                             INFO, with the keys of the request's body
 *   not done, or an unprocessed key     FAILED
 *   a mistake of the program            FAILED and only evidence; mostly it is left out
 *   a bad or hung call without items    a `probe` without a table
 *   a write of the table loader         as untold: it explains a version, and promises nothing
 *
 * A request whose items are not known is one operation without a key. */

#include "chaos/history/journal/row.h"
#include "chaos/history/journal/sampler.h"
#include "chaos/history/journal/tally.h"
#include "chaos/history/versions.h"

struct journal_history {
    struct history *history;
    struct versions *versions;   /* it has the tables whose keys' names are known */
    struct journal_tally *tally; /* says which tables count, and learns if the history is full */
    uint16_t region_ids[HISTORY_REGIONS_MAX]; /* by Region index; 0: no Region with data */
    struct sampler *sampler;                  /* NULL: all reads are kept */
    bool units_by_trace; /* a request that names no unit has its trace id as one */

    /* These begin all zero. */
    struct buf text;
    struct departure *departures; /* requests whose client left soon */
    uint32_t departure_count, departure_cap;
    struct journal_hit *hits; /* hits.h */
    uint32_t hit_count, hit_cap;
    struct sampler_lane lanes[SAMPLER_LANES];
    uint64_t last_start_ns;
    bool has_failed_write;
};

void journal_history_row(struct journal_history *builder, const struct journal_row *row,
                         const struct tail *tail);
/* After the last row. Clients that left after the last request had begun, or
 * after stopped_ns, left because the program ended. Before stopped_ns, that does not excuse a
 * request that no Region got. */
void journal_history_end(struct journal_history *builder, uint64_t stopped_ns);
void journal_history_deinit(struct journal_history *builder);

#endif
