/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_JOURNEY_STORY_H
#define CHECKER_MEASURE_JOURNEY_STORY_H

/* Tells one journey for a finding, from the requests that the load balancer has logged with its id.
 * It names steps, Regions and tables, and no key, because a key may be a saved value. */

#include "chaos/checker/measure/outcome.h"

struct journey_story {
    const char *text; /* whole sentences, in the outcome's arena */
    bool has_moved;   /* its requests went to several Regions */
    bool was_stale;   /* its last request used an item before the journey's own write had arrived */
};

/* `row` is one of evidence->journeys. */
struct journey_story journey_story_tell(struct outcome *outcome, const struct operation *row);

#endif
