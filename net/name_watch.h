/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_NAME_WATCH_H
#define NET_NAME_WATCH_H

/* Notices that a peer has moved away from an open connection. A machine that vanishes closes no
 * connection, and silence alone may be a slow link, so the limit on silence must be long. But if a
 * silent peer's name stands for another address, there is nothing to wait for.
 *
 * The name is looked up only while the peer does not answer pings. So a name with several
 * addresses never costs a connection that works. */

#include "net/loop.h"

struct name_watch;

struct name_watch_events {
    uint64_t (*silent_ms)(void *context); /* since the connection's last byte came */
    void (*ping)(void *context);
    void (*moved)(void *context); /* may stop the watch */
    void *context;
};

/* `address` is such as "b.example:8476", and is borrowed. `connected` is what it stood for, and is
 * copied. Silence is checked every period_ms: a ping follows one period of it, a lookup two. */
struct name_watch *name_watch_start(struct loop *loop, const char *address,
                                    const struct sockaddr *connected, uint64_t period_ms,
                                    const struct name_watch_events *events);
/* No event comes any more. Takes NULL. */
void name_watch_stop(struct name_watch *watch);

#endif
