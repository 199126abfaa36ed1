/* SPDX-License-Identifier: Apache-2.0 */
/* The oracle's books of moves: where each item lives, what a drain must have delivered, and which
 * arrivals are late. */

#include "chaos/sim/eventual/eventual_internal.h"
#include "chaos/sim/eventual/home_oracle.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/key.h"
#include "region/state/stray.h"
#include "region/store/keyspace.h"
#include "region/store/ledger_store.h"

void home_oracle_forget_moves(struct home_oracle *oracle)
{
    oracle->policy.moves = oracle->moves;
    while (oracle->policy.move_count > 0)
        home_move_deinit(&oracle->moves[--oracle->policy.move_count]);
    for (uint32_t key = 0; key < HOME_ORACLE_KEYS; key++)
        for (unsigned first = 0; first <= REGION_ID_MAX; first++)
            oracle->places[key][first] = (struct oracle_place){.home = (uint16_t)first};
}

bool home_oracle_moves(const struct home_oracle *oracle, const struct home_move *move, uint32_t key,
                       uint16_t home)
{
    return home && move->to && home != move->to && (!move->from || move->from == home) &&
           (oracle->moving_keys >> key & 1);
}

void home_oracle_take_move(struct home_oracle *oracle, struct home_move *move)
{
    uint64_t now_ns = oracle->cluster->sim.now_ns;
    for (uint32_t key = 0; key < HOME_ORACLE_KEYS; key++) {
        for (unsigned first = 1; first <= REGION_ID_MAX; first++) {
            struct oracle_place *place = &oracle->places[key][first];
            if (!home_oracle_moves(oracle, move, key, place->home))
                continue;
            for (uint32_t i = 0; i < oracle->cluster->node_count; i++)
                if (oracle->cluster->nodes[i].region == place->home)
                    place->left_ns[i] = now_ns;
            place->home = move->to;
            place->arrived_ns = now_ns;
        }
    }
    move->version = ++oracle->policy.version;
    move->at_ms = sim_clock_wall_ms(&(struct sim_clock){0}, now_ns);
    oracle->moves[oracle->policy.move_count++] = *move;
    *move = (struct home_move){0};
}

static bool has_arrived(const struct sim_node *node, const struct oracle_home_write *write)
{
    struct region_log log;
    return region_log_at(region_table_at(node->core, 0), node->region, write->partition, &log) &&
           vv_knows(&log.vv, write->version.origin, write->version.seq);
}

void home_oracle_note_drained(struct home_oracle *oracle, uint64_t old_homes, uint16_t to,
                              uint32_t count)
{
    const struct sim_node *home = oracle->cluster->nodes;
    while (home->region != to)
        home++;
    for (struct oracle_home_write *write = oracle->writes; write < oracle->writes + count; write++)
        write->undrained |= (old_homes >> write->version.origin & 1) && !has_arrived(home, write);
}

/* ---- Late writes ---- */

/* What a batch does with a write. */
enum { STORED = 1, LISTED = 2 };

/* The home may depend on the owner of the item that the write meets. This counts the owners, none
 * included, for which the write is late in this node. */
static uint32_t count_late_cases(const struct home_oracle *oracle, uint32_t node,
                                 const struct oracle_home_write *write)
{
    const struct sim_cluster *cluster = oracle->cluster;
    uint32_t count = 0;
    for (uint32_t i = 0; i <= cluster->node_count && !write->knew_better; i++) {
        const struct oracle_place *place = home_oracle_place(
            oracle, write->key, i < cluster->node_count ? cluster->nodes[i].region : 0);
        count += write->node != node && place->home == cluster->nodes[node].region &&
                 place->left_ns[write->node] != 0;
    }
    return count;
}

/* The index of the write that an item's row holds; write_count if it is of an earlier phase. */
static uint32_t find_stored(const struct home_oracle *oracle, struct bytes key, struct bytes value)
{
    struct record record;
    for (uint32_t i = eventual_row_record(key, value, &record) ? oracle->write_count : 0; i-- > 0;)
        if (version_compare(oracle->writes[i].version, record.version) == 0 &&
            oracle->writes[i].key_hash == key_hash64(eventual_item_key(key)))
            return i;
    return oracle->write_count;
}

static bool take_own_late_row(uint16_t region, struct bytes key, struct bytes value,
                              struct late_write *ret)
{
    struct feed_name feed;
    struct ledger_body body;
    uint8_t tag;
    return bytes_take_u8(&key, &tag) && tag == KEYSPACE_LEDGER_ROW && feed_name_take(&key, &feed) &&
           feed.kind == LEDGER_LATE && feed.origin == region &&
           ledger_body_decode(LEDGER_LATE, value, &body) && late_write_decode(body.value, ret);
}

const char *home_oracle_check_late(const struct home_oracle *oracle, uint32_t node,
                                   struct bytes batch)
{
    const struct sim_node *here = &oracle->cluster->nodes[node];
    uint8_t done[HOME_ORACLE_VERSIONS_MAX + 1] = {0};
    enum store_operation operation;
    struct late_write late;
    for (struct bytes key, value; store_batch_take(&batch, &operation, &key, &value);) {
        if (key.at[0] == KEYSPACE_ITEM)
            done[find_stored(oracle, key, value)] |= STORED;
        if (!take_own_late_row(here->region, key, value, &late))
            continue;
        const struct oracle_home_write *write =
            home_oracle_find(oracle, late.write.key, late.write.version);
        if (!write || has_arrived(here, write) || count_late_cases(oracle, node, write) == 0)
            return "a write is listed as late that is not";
        done[write - oracle->writes] |= LISTED;
    }
    for (uint32_t i = 0; i < oracle->write_count; i++)
        if (done[i] == STORED &&
            count_late_cases(oracle, node, &oracle->writes[i]) > oracle->cluster->node_count)
            return "a late write of an old home is not listed";
    return NULL;
}
