/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_CONNECT_WATCH_H
#define BASE_OS_CONNECT_WATCH_H

/* Finds the connects that hang at a listening socket which drops their packets. The socket counts
 * these packets, and /proc lists the clients in the same network that still wait in SYN_SENT. Both
 * must be polled, so times are as exact as the polls. */

#include <stdint.h>
#include <sys/types.h>

enum {
    CONNECT_WATCH_MAX = 4096
}; /* that hang at once; newer ones are followed once there is room */

struct hanging_connect {
    uint64_t inode;             /* of the client's socket */
    uint64_t first_ns, last_ns; /* of the polls that have found it */
};

struct connect_watch {
    int fd;
    pid_t network; /* a process in the socket's network namespace; 0: ours */
    /* A connect has ended. One that was too short or too far away for /proc has no length. */
    void (*ended)(struct connect_watch *watch, uint64_t from_ns, uint64_t to_ns);
    struct hanging_connect *at; /* by inode */
    uint32_t count, cap;
    uint32_t drops; /* the socket's count at the last poll */
};

/* Returns the number of packets that the socket has dropped since the last call. */
uint32_t connect_watch_take_drops(struct connect_watch *watch);
/* Updates the list. `drops` is of that function, or 0 while the socket accepts connections. */
void connect_watch_poll(struct connect_watch *watch, uint32_t drops, uint64_t now_ns);
/* Ends all connects now, and frees the list. */
void connect_watch_flush(struct connect_watch *watch, uint64_t now_ns);

#endif
