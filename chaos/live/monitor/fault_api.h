/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_FAULT_API_H
#define LIVE_MONITOR_FAULT_API_H

/* Serves /v1/faults for `tidemark up`. The reader of scenarios checks each fault and chaos/inject
 * carries it out, so this module has no code for any one verb. */

#include "chaos/live/control/control.h"
#include "chaos/live/monitor/recorder_faults.h"
#include "chaos/live/monitor/watch.h"

struct fault_api *fault_api_open(struct control *control, struct door *door, struct watch *watch,
                                 struct recorder_faults *recorder);
/* Ends all faults without starting a Region, and answers the requests that wait. */
void fault_api_close(struct fault_api *api);

#endif
