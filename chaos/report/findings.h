/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_FINDINGS_H
#define REPORT_FINDINGS_H

/* The harm that is no missing write: the findings of chaos/checker/lost_writes/lost_by_version.h,
 * and tables that no Region serves. Every output takes its JSON from here. */

#include <jansson.h>

#include "chaos/checker/measure/outcome.h"

enum { FINDINGS_LISTED_MAX = 10000 }; /* of each kind */

/* An object with a list for each kind, and `lost_tables`. An empty list is null unless `complete`.
 */
json_t *findings_json(const struct outcome *outcome, bool complete);
/* Whether that item of a torn transaction is one that stands, or one that is missing. */
bool findings_is_part(const struct missing_finding *finding, uint32_t index, bool standing);

#endif
