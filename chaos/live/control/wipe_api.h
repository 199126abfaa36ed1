/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_WIPE_API_H
#define LIVE_CONTROL_WIPE_API_H

/* POST /v1/regions/{r}/wipe: deletes a Region's files, or has its rows in PostgreSQL erased. */

#include "chaos/live/control/control.h"

/* The Region is dead, or has been killed. Answers when its data is deleted. */
void wipe_api(struct control_request *request, struct region_process *region);
/* For a stop or a reset. cluster->changed tells when each erase has ended. */
void wipe_stop(struct cluster *cluster);

#endif
