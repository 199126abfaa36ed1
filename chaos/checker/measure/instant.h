/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_INSTANT_H
#define CHECKER_MEASURE_INSTANT_H

/* Keeps instant links from meeting an RPO that AWS would miss. A link is instant if it has no lag,
 * and the user has set none. With such a link, a threshold on the age of an eventual table's lost,
 * stranded or unreplicated writes holds only if it also holds with the longest usual lag
 * added. */

#include "chaos/checker/measure/outcome.h"
#include "chaos/scenario/realistic.h"

/* An RPO is the age of the oldest write, which may have waited twice the mean (schedule.h). */
enum { INSTANT_MARGIN_NS = 2 * REALISTIC_LAG_MS * 1000000 };

/* Decides a threshold as range_compare does, except that it is unknown if it holds only thanks to
 * instant links. */
enum threshold_result instant_compare(const struct outcome *outcome, struct range range,
                                      const struct scenario_expect *threshold);

#endif
