/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_ACCESS_API_H
#define LIVE_CONTROL_ACCESS_API_H

/* Gives the commands `tidemark keys` and `tidemark access` the limits of their routes. */

#include "chaos/live/control/control.h"

enum { WATCH_LEASE_MS = 60000, KEYS_LIMIT_DEFAULT = 10 };

#endif
