/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_HOME_GUARD_H
#define REGION_HOME_GUARD_H

/* The modes `reject` and `forward`, and the fence of a move. The guard looks at all items of a
 * request before any of them is written. It refuses the whole request, or sends its strays to
 * their homes (forward.h). A request that was forwarded once is never sent on.
 *
 * No write crosses a fence. The guard is asked only when the items have been read and a
 * transaction's hold is over, and the writes get their log numbers in that same step. A forwarded
 * write meets the guard again at its home. So each write that passed before a fence has its number
 * by then. It may not be durable yet: a move must wait for the numbers that were given out
 * (region_log.given), and not only for the durable end of the log. */

#include "region/state/request.h"

/* Whether the request has to pass the guard. Call these two only while region.home_view is set. */
bool home_guard_watches(const struct region *region, const struct op *op);
/* stored[i] is the item that keys[i] holds now, or empty. False: nothing is to be executed here.
 * True: the caller executes, in this step, the keys that are not op_key_is_forwarded. In both cases
 * it settles all keys as usual; the reply waits for whatever the guard has begun. */
bool home_guard_admit(struct region *region, struct request *request, const struct bytes *stored);

#endif
