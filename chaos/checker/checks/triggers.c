/* SPDX-License-Identifier: Apache-2.0 */
/* The check `triggers`: each change that passes a function's filter is handled once. */

#include "chaos/checker/checks/checks.h"

void check_of_triggers(struct check_finding *finding)
{
    check_take_thresholds(finding, METRIC_HANDLED_TWICE);
    check_take_thresholds(finding, METRIC_NEVER_HANDLED);
    check_take_thresholds(finding, METRIC_HANDLED_LOST);
}
