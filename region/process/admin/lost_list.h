/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_ADMIN_LOST_LIST_H
#define PROCESS_ADMIN_LOST_LIST_H

/* `--list-lost PATH`: reads the store of a lost Region, and lists the writes that no survivor has.
 * No core runs, because a core would delete expired items and cut logs.
 *
 *   PATH.held   in    {table id: [for each partition [each survivor's vector in hexadecimal]]};
 *                     a strong table has no partitions here
 *   PATH.list   out   a line for each write
 *   PATH.sums   out   [for each table that has lost something {table, listed, writes, oldest_ms},
 *                     or {table, items} if no survivor has the table; that has `global`
 *                     if the store names another replica]
 *
 * The vectors give the number of writes, and the log gives the writes. Where the log does not reach
 * back, the items give the last write of each key. Then `listed` may be less than `writes`. */

#include <jansson.h>

#include "region/process/base/config.h"
#include "region/process/base/log.h"

enum { LOST_LIST_HELD_BYTES_MAX = 256 << 20 };

/* The survivors' vectors of one partition. They are not joined: a join may drop old epochs. */
struct lost_holders {
    struct vv at[VV_MAX];
    uint32_t count;
};
bool lost_list_read_holders(const json_t *vectors, struct lost_holders *into);

/* False: the log says why. */
bool lost_list_run(const struct config *config, const struct log *log);

#endif
