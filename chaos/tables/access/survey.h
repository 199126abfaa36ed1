/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_SURVEY_H
#define TABLES_ACCESS_SURVEY_H

/* `tidemark access watch`: sums up the sightings of all Regions (region/monitor/sighting.h) as a
 * table of access patterns with findings. Both forms of the result are input for pattern.h. */

#include <jansson.h>

#include "conflict/base/bytes.h"

enum {
    SURVEY_PATTERNS_MAX = 2000,
    SURVEY_ENTITIES_MAX = 100, /* beyond them, prefixes of keys are taken for data, not for names */
    SURVEY_HOT_KEYS_MAX = 100,
    SURVEY_INDEXES_MAX = 100000
};

struct survey;

struct survey *survey_new(void);
struct survey *survey_free(struct survey *survey);
/* A line without its SIGHTING_TAG. */
void survey_take(struct survey *survey, const char *region, struct bytes line);
/* Some requests were not seen. `why` is a static sentence. */
void survey_note_gap(struct survey *survey, const char *why);
/* {passes, seconds, patterns, findings: [{kind, table, index, text}], incomplete}. `passes` is null
 * if nothing was found, but no request or not all requests were seen. */
json_t *survey_report(const struct survey *survey, double seconds);
void survey_write_markdown(json_t *report, struct buf *to);

#endif
