/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_FAULT_API_H
#define CONTROL_MONITOR_FAULT_API_H

/* Serves /v1/faults and /v1/heal. The reader of scenarios checks each fault and chaos/fault
 * carries it out, so this module has no code for any one verb. */

#include "chaos/control/control.h"
#include "chaos/control/monitor/watch.h"

/* Makes control->faults.inject from `config`, whose callbacks it sets itself. `watch` may be NULL
 * in a cluster that is too large for verbs. */
struct fault_api *fault_api_open(struct control *control, struct watch *watch,
                                 struct inject_config config);
/* Ends all faults without starting a Region, and answers the requests that wait. Takes NULL. */
void fault_api_close(struct fault_api *api);

#endif
