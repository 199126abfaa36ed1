/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_DELAYED_H
#define CHECK_DELAYED_H

/* The acknowledged writes to global tables that no other Region had while their own Region was
 * dead. They are not lost if it returns with its disk, but a failover had to do without them. */

#include "chaos/check/lost_by_version.h"

struct delayed_writes {
    uint64_t count;
    uint64_t overwritten; /* of them, by a write that had not seen them */
    uint64_t unknown;     /* further writes: no Region told what it had during the outage */
};

/* For the Region with this id, which was dead from down_ns to back_ns. */
struct delayed_writes delayed_count(const struct history *history,
                                    const struct missing_writes *losses, uint16_t region,
                                    uint64_t down_ns, uint64_t back_ns);

#endif
