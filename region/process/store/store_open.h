/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_STORE_STORE_OPEN_H
#define PROCESS_STORE_STORE_OPEN_H

/* Opens a Region's store. A damaged store is refused, so that the user can inspect it. On request
 * it is set aside instead, and the other Regions refill a new one. A witness always does that,
 * because the two data members have everything that it had. */

#include "region/process/base/log.h"
#include "region/process/store/store_leveldb.h"

enum store_damage {
    STORE_REFUSE_DAMAGE, /* what opening shows, and what a start must read */
    STORE_DISCARD_DAMAGE /* all of the store is read first */
};

/* NULL: the reason is in error. */
struct store *store_open(const struct store_leveldb_config *config, enum store_damage damage,
                         const struct log *log, char *error, size_t error_len);

#endif
