/* SPDX-License-Identifier: Apache-2.0 */
#ifndef WORKLOAD_SENDER_H
#define WORKLOAD_SENDER_H

/* Sends a workload's requests to the load balancer on a fixed schedule, whether or not earlier ones
 * have ended. The load balancer records their outcomes, as it does for any user.
 *
 * The sender shares the loop of the load balancer and the front door, and sends only a few requests
 * in one round. So if Tidemark is overloaded, its requests leave late. They do not queue up inside
 * Tidemark, where their wait would count against the service. */

#include "chaos/scenario/request_list.h"
#include "net/loop.h"

enum {
    SENDER_OPEN_MAX = 8192, /* or an eighth of the process's descriptors, if that is less */
    SENDER_OPEN_BYTES_MAX = 1 << 30, /* of their bodies */
    SENDER_LATE_MS = 100,
    SENDER_SKIPPED_MS = 1000 /* a request that is this late is not sent at all */
};

struct sender;

struct sender_config {
    struct loop *loop;
    const char *address;                 /* HOST:PORT of the load balancer */
    const struct request_list *requests; /* outlives the sender */
    double rate;
    uint64_t timeout_ns, seed;
    /* Hears of a request beyond the limit of open ones. `line` is its method and its path. */
    void (*turned_away)(void *context, uint64_t user, struct bytes line);
    void *context;
};

struct sender_counts {
    uint64_t due;
    uint64_t late; /* of those: they left over SENDER_LATE_MS late, or could not leave */
};

struct sender *sender_new(const struct sender_config *config);
/* Closes the connections of the open requests too. */
void sender_free(struct sender *sender);
/* Starts a new schedule unless one runs, or stops it. Open requests go on. */
void sender_set_running(struct sender *sender, bool running);
struct sender_counts sender_counts(const struct sender *sender);

#endif
