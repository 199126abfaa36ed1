/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_OVERWRITES_H
#define CHECKER_MEASURE_OVERWRITES_H

/* Finds when each of a program's writes was overwritten: at the end of the request that made the
 * item's next kept version. The write's own time would blame an outage for a hasty failback. */

#include "chaos/checker/measure/outcome.h"

struct overwrite {
    uint64_t at_ns;  /* 0: the write is not overwritten, or the journal lacks that request */
    uint32_t winner; /* that request, in the history; VERSIONS_NO_OP: there is none */
    uint8_t region;  /* that took the request */
};

/* Returns an entry for each of `outcome->missing`. The caller frees them. */
struct overwrite *overwrites_new(const struct outcome *outcome);

#endif
