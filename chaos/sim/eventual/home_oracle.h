/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_EVENTUAL_HOME_ORACLE_H
#define SIM_EVENTUAL_HOME_ORACLE_H

/* What each write of a simulated run must be called. The oracle keeps rules as a small table of
 * numbers and remembers the owner that each version of an item names, so it shares no code with
 * the Region's judge. Each node has at most one request under way.
 *
 * An item's key is "home" and a digit. Its attribute "owner" may name a Region. */

#include "chaos/sim/core/cluster.h"
#include "region/state/home_view.h"

enum { HOME_ORACLE_KEYS = 5, HOME_ORACLE_VERSIONS_MAX = 2048 };

/* Of the writes that one node has taken. */
struct home_books {
    uint64_t counts[HOME_CLASS_COUNT];
    uint64_t stray_digest;             /* the sum of the rows' hashes */
    uint64_t took_over[SIM_NODES_MAX]; /* by home: the last outage with a failover write */
    uint32_t first_write, end_write;   /* of the last request, in home_oracle.writes */
};

/* Where the items live that have one key, and one home by the rules. A time of 0 is never. */
struct oracle_place {
    uint16_t home;
    uint64_t arrived_ns, left_ns[SIM_NODES_MAX];
};

struct oracle_home_write {
    uint32_t node, key, partition;
    uint64_t key_hash;
    struct version version;
    uint16_t owner;
    bool knew_better; /* its Region knew of a move, and was not the home */
    bool durable;
    bool undrained; /* a drain that had to deliver it has ended without it */
};

struct home_oracle {
    struct sim_cluster *cluster;
    /* The rules, in their order. A home is a Region's id, or 0 where there is no such rule. */
    uint16_t home_of_key[HOME_ORACLE_KEYS];
    bool by_owner;
    uint16_t fallback;
    uint32_t moving_keys;      /* a bit for each key that fits the move under way */
    bool guard_failed;         /* a request was executed that had to be refused */
    struct home_policy policy; /* the same for the Regions */
    struct home_outage outages[SIM_NODES_MAX];
    struct home_move moves[HOME_MOVES_RECENT]; /* of the policy */
    struct oracle_place places[HOME_ORACLE_KEYS][REGION_ID_MAX + 1];

    struct home_books durable[SIM_NODES_MAX];
    struct home_books pending[SIM_NODES_MAX]; /* with the request under way */
    struct oracle_home_write writes[HOME_ORACLE_VERSIONS_MAX];
    uint32_t write_count;
};

void home_oracle_draw_rules(struct home_oracle *oracle, struct rng *rng);
/* The node has just executed the request: fills `pending`. Returns the home of the first stray. */
uint16_t home_oracle_judge(struct home_oracle *oracle, uint32_t node, const struct op *op);
/* The batch of that request is on the disk. */
void home_oracle_commit(struct home_oracle *oracle, uint32_t node);
/* Whether some item of this executed request must be counted. */
bool home_oracle_counts(const struct home_oracle *oracle, const struct op *op);
/* NULL if the node has its own counts and the strays of all nodes. */
const char *home_oracle_difference(struct home_oracle *oracle, uint32_t node);

/* ---- Moves ---- */
void home_oracle_forget_moves(struct home_oracle *oracle);
bool home_oracle_moves(const struct home_oracle *oracle, const struct home_move *move, uint32_t key,
                       uint16_t home);
/* The switch. */
void home_oracle_take_move(struct home_oracle *oracle, struct home_move *move);
/* A drain is over: of the first `count` writes, `to` must have those of the old homes. */
void home_oracle_note_drained(struct home_oracle *oracle, uint64_t old_homes, uint16_t to,
                              uint32_t count);
/* For a batch that the node hands to its disk. NULL if its rows of late writes are right. */
const char *home_oracle_check_late(const struct home_oracle *oracle, uint32_t node,
                                   struct bytes batch);

#endif
