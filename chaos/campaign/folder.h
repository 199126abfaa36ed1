/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CAMPAIGN_FOLDER_H
#define CAMPAIGN_FOLDER_H

/* The folder that `merge` reads, and the files that it writes. The folder comes from other
 * machines, so no link below it is followed. A run's folder is found by its seed, beside its
 * share's file; no path is taken from a file's content. */

#include "chaos/campaign/campaign.h"

#define FOLDER_JUNIT_NAME "junit.xml"

struct folder_runs {
    uint64_t count, first_seed;
};

static inline void folder_count_run(struct folder_runs *runs, uint64_t seed)
{
    if (runs->count++ == 0)
        runs->first_seed = seed;
}

/* folder_read.c: adds every share-*.ndjson below the directory. False: there is none, or the
 * directory can't be read; error says which. */
bool folder_read(struct campaign *campaign, const char *directory, struct buf *error);
/* Gives the failures of a concluded campaign their folders, and notes those that are absent or of
 * another run. */
void folder_find_runs(struct campaign *campaign);
/* Notes "`before` 3 failed runs, first for seed 7.", unless the count is 0. */
void folder_note_runs(struct campaign *campaign, const char *before, struct folder_runs runs);

/* folder_write.c: removes the files of an earlier merge. False: a file of such a name is not
 * merge's own, and error says so. */
bool folder_clear(const char *directory, struct buf *error);
/* Writes lost.ndjson if the campaign has_lost, junit.xml and report.html, each whole or not at all.
 * Notes the lists of missing writes that could not be read. */
bool folder_write(struct campaign *campaign, const char *directory, struct buf *error);

#endif
