/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_JOURNAL_LISTED_H
#define TESTS_JOURNAL_LISTED_H

/* Rows as lines, in a cluster whose Region us-east-1 has a table "t" with the key "pk". */

#include "chaos/history/journal/listing.h"
#include "conflict/base/alloc.h"

static inline void listed_add_table(struct journal_history *builder)
{
    struct versions *versions = builder->versions;
    uint32_t table = versions_get_table(versions, versions_get_name(versions, bytes_literal("t")),
                                        bytes_literal("00000000000000000000000000000001"));
    versions->tables[table].final.key_names[0] = "pk";
    builder->region_ids[0] = 1;
}

/* As the first row of a journal. */
static inline void listed_line(const struct journal_row *row, const struct tail *tail,
                               uint64_t began_ns, struct buf *to)
{
    struct journal_listing listing cleanup(journal_listing_deinit);
    journal_listing_init(&listing);
    listed_add_table(&listing.builder);
    const struct line_notes notes = journal_listing_row(&listing, row, tail);
    journal_line_row(row, tail, &notes, began_ns, to);
}

#endif
