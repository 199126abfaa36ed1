/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/workload/crossings.h"

void crossings_note_served(struct crossings *crossings, uint32_t user, uint8_t region)
{
    __typeof__(*crossings->users) *own = &crossings->users[user];
    if (!own->seen)
        own->home = region;
    own->seen = true;
    if (region == own->home)
        return;
    own->moved = true;
    own->away = region;
}

void crossings_note_success(struct crossings *crossings, uint32_t user, uint32_t journey,
                            uint8_t region)
{
    __typeof__(*crossings->journeys) *own = &crossings->journeys[journey];
    if (own->due || !crossings->users[user].moved || crossings->users[user].home != region)
        return;
    own->due = true;
    own->from = crossings->users[user].away;
    own->to = region;
}

struct crossing crossings_take(struct crossings *crossings, const struct request_list *list,
                               uint32_t journey)
{
    __typeof__(*crossings->journeys) *own = &crossings->journeys[journey];
    const struct listed_journey *listed = &list->at[journey];
    while (own->due && own->next < 2 * listed->count) {
        const struct listed_request *step = &listed->steps[own->next / 2];
        const bool repeats = own->next++ % 2 == 1;
        if (repeats ? step->retry_ns > 0 : step > listed->steps)
            return (struct crossing){step, repeats, own->from, own->to};
    }
    return (struct crossing){0};
}
