/* SPDX-License-Identifier: Apache-2.0 */
/* The check `duplicates`: no request takes effect twice, and no operation stores more items than
 * usual. */

#include "chaos/checker/checks/checks.h"

void check_of_duplicates(struct check_finding *finding)
{
    check_take_thresholds(finding, METRIC_REPEATED_WRITES);
    check_take_harm(finding, HARM_DUPLICATED, "stored more items than usual",
                    "Retry with the same key, because a write that got an error may have taken "
                    "effect.");
}
