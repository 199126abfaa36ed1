/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_NODE_INTERNAL_H
#define PROCESS_NODE_INTERNAL_H

/* The parts of a node. node.c wires them, and node_round.c gives each its turn. */

#include "net/mux/mux_server.h"
#include "region/api/harness/clock.h"
#include "region/api/harness/faults.h"
#include "region/process/admin/admin.h"
#include "region/process/admin/forgotten_watch.h"
#include "region/process/base/metrics.h"
#include "region/process/driver/driver.h"
#include "region/process/driver/gate.h"
#include "region/process/driver/home_watch.h"
#include "region/process/driver/monitoring.h"
#include "region/process/driver/serve.h"
#include "region/process/node.h"
#include "region/process/peers/peer_watch.h"
#include "region/process/peers/peers.h"

enum drain_state { SERVING, DRAINING, SETTLING, DRAINED };

struct node {
    struct loop *loop;
    const struct config *config;
    const struct log *log;
    struct node_events events;
    struct region_config core; /* config's, with what is this process's own */
    struct clock clock;
    struct metrics metrics;
    struct monitoring monitoring;
    struct faults faults;
    struct gate gate;
    struct home_watch homes;
    struct forgotten_watch forgotten;
    struct peer_watch peer_watch;
    bool is_forgotten;
    struct admin admin;
    struct store *store;
    struct store_readers *readers;       /* NULL with LevelDB */
    const struct store *postgresql;      /* within `store`; NULL with LevelDB */
    struct store *copies;                /* within `store`; NULL with one copy */
    struct server *server, *peer_server; /* peer_server: NULL without --peer-listen */
    struct mux_server *mux;              /* NULL without a front door */
    struct peers *peers;
    struct serve *serve;
    struct driver *driver;
    struct s3_thread *s3; /* NULL until the first task */
    enum drain_state drain;
    uint64_t drain_until_ns;
};

#endif
