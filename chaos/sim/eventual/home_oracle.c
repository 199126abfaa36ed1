/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/sim/eventual/home_oracle.h"

#include <stdio.h>

#include "chaos/sim/eventual/eventual_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/item/key.h"
#include "region/state/home_tally.h"
#include "region/state/stray.h"
#include "region/store/keyspace.h"
#include "region/store/ledger_store.h"

/* Now and then a Region without a replica. */
static uint16_t draw_home(const struct sim_cluster *cluster, struct rng *rng)
{
    return rng_one_in(rng, 8) ? REGION_ID_MAX
                              : cluster->nodes[rng_below(rng, cluster->node_count)].region;
}

static void add_rule(struct home_oracle *oracle, const char *text)
{
    const char *problem = home_rules_add(oracle->policy.rules, bytes_text(text));
    check(problem == NULL);
}

void home_oracle_draw_rules(struct home_oracle *oracle, struct rng *rng)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < oracle->cluster->node_count; i++)
        regions |= home_region_bit(oracle->cluster->nodes[i].region);
    home_oracle_forget_moves(oracle);
    home_rules_free(oracle->policy.rules);
    oracle->policy.rules = home_rules_new(regions);
    oracle->policy.version++;
    oracle->policy.settle_ms = 200 * rng_below(rng, 4);
    for (uint32_t key = 0; key < HOME_ORACLE_KEYS; key++) {
        char text[64];
        oracle->home_of_key[key] = rng_one_in(rng, 3) ? draw_home(oracle->cluster, rng) : 0;
        if (!oracle->home_of_key[key])
            continue;
        snprintf(text, sizeof(text), "pk=%s%u:%s", rng_one_in(rng, 2) ? "home" : "h*", key,
                 region_id_name(oracle->home_of_key[key]));
        add_rule(oracle, text);
    }
    /* A refused request does not tell which version it met, so its owner would be unknown. */
    oracle->by_owner = !rng_one_in(rng, 4) && oracle->policy.mode == HOME_OBSERVE;
    oracle->fallback = rng_one_in(rng, 2) ? draw_home(oracle->cluster, rng) : 0;
    if (oracle->by_owner)
        add_rule(oracle, "owner={region}");
    if (oracle->fallback)
        add_rule(oracle, region_id_name(oracle->fallback));
}

/* ---- Writes ---- */

static uint32_t key_of(struct bytes item)
{
    struct value name;
    bool found = item_find(item, bytes_literal("pk"), &name);
    check(found);
    return name.payload.at[name.payload.len - 1] - '0';
}

static uint16_t owner_of(struct bytes item)
{
    struct value name;
    return item_find(item, bytes_literal("owner"), &name) ? region_id_find(name.payload) : 0;
}

/* Newest first, as the version of a void write may be given out again. */
/* NULL: no such write was made in this phase. */
static const struct oracle_home_write *home_oracle_find(const struct home_oracle *oracle,
                                                        struct bytes key, struct version version)
{
    for (uint32_t i = oracle->write_count; i-- > 0;)
        if (oracle->writes[i].key == key_of(key) &&
            version_compare(oracle->writes[i].version, version) == 0)
            return &oracle->writes[i];
    return NULL;
}

static uint16_t deciding_owner(const struct home_oracle *oracle, const struct op_key *key)
{
    if (version_is_none(key->found) || key->found_deleted)
        return owner_of(key->attributes);
    const struct oracle_home_write *stored = home_oracle_find(oracle, key->attributes, key->found);
    check(stored != NULL);
    return stored->owner;
}

static const struct oracle_place *home_oracle_place(const struct home_oracle *oracle, uint32_t key,
                                                    uint16_t owner)
{
    uint16_t home = oracle->home_of_key[key];
    if (!home && oracle->by_owner)
        home = owner;
    return &oracle->places[key][home ? home : oracle->fallback];
}

/* Whether only an owner could name the home, and the request neither finds nor makes an item. */
static bool has_unknown_home(const struct home_oracle *oracle, const struct op_key *key)
{
    return oracle->by_owner && !oracle->home_of_key[key_of(key->attributes)] &&
           (version_is_none(key->found) || key->found_deleted) && key->effect != OP_EFFECT_PUT &&
           !owner_of(key->attributes);
}

bool home_oracle_counts(const struct home_oracle *oracle, const struct op *op)
{
    for (uint32_t i = 0; i < op->key_count; i++)
        if (!has_unknown_home(oracle, &op->keys[i]))
            return true;
    return false;
}

static void note_write(struct home_oracle *oracle, uint32_t node, const struct op_key *key,
                       bool at_home)
{
    check(oracle->write_count < HOME_ORACLE_VERSIONS_MAX);
    oracle->writes[oracle->write_count++] = (struct oracle_home_write){
        .node = node,
        .key = key_of(key->attributes),
        .partition = key_partition(key->key, key->table->partition_count),
        .key_hash = key_hash64(key->key),
        .version = key->version,
        .owner = owner_of(key->attributes),
        .knew_better = !at_home && oracle->policy.move_count > 0};
}

static enum home_class classify(struct home_oracle *oracle, uint32_t node,
                                const struct oracle_place *place)
{
    uint32_t at = 0;
    while (at < oracle->cluster->node_count && oracle->outages[at].region != place->home)
        at++;
    if (at == oracle->cluster->node_count)
        return HOME_NO_RULE;
    if (at == node)
        return HOME_AT_HOME;
    const struct home_outage *outage = &oracle->outages[at];
    uint64_t *took_over = &oracle->pending[node].took_over[at];
    if (outage->back_ns == 0) {
        *took_over = outage->down_ms;
        return HOME_FAILOVER;
    }
    bool soon = oracle->cluster->sim.now_ns < outage->back_ns + oracle->policy.settle_ms * 1000000;
    if (soon && *took_over == outage->down_ms && place->arrived_ns < outage->back_ns)
        return HOME_SETTLING;
    uint64_t left_ms = place->left_ns[node] / 1000000;
    soon = oracle->cluster->sim.now_ns / 1000000 < left_ms + oracle->policy.settle_ms;
    return soon && left_ms > 0 && oracle->policy.mode == HOME_OBSERVE ? HOME_SETTLING : HOME_STRAY;
}

static uint64_t hash_row(uint16_t region, const struct stray *stray)
{
    const uint64_t facts[] = {region,       key_of(stray->key), stray->operation,  stray->home,
                              stray->rules, stray->version.hlc, stray->version.seq};
    return XXH3_64bits(facts, sizeof(facts));
}

uint16_t home_oracle_judge(struct home_oracle *oracle, uint32_t node, const struct op *op)
{
    struct home_books *books = &oracle->pending[node];
    uint16_t first_stray = 0;
    bool refused = op->result.error == API_HOME_REGION; /* then only its strays count */
    *books = oracle->durable[node];
    books->first_write = oracle->write_count;
    for (const struct op_key *key = op->keys; key < op->keys + op->key_count; key++) {
        if (has_unknown_home(oracle, key))
            continue;
        const struct oracle_place *place =
            home_oracle_place(oracle, key_of(key->attributes), deciding_owner(oracle, key));
        uint16_t home = place->home;
        enum home_class class = classify(oracle, node, place);
        if (refused && class != HOME_STRAY)
            continue;
        if (!refused && oracle->policy.mode == HOME_REJECT)
            oracle->guard_failed |=
                class == HOME_STRAY ||
                home_oracle_moves(oracle, &oracle->policy.moving, key_of(key->attributes), home);
        books->counts[class]++;
        if (op_effect_writes(key->effect))
            note_write(oracle, node, key, class == HOME_AT_HOME);
        if (class != HOME_STRAY)
            continue;
        const struct stray row = {.key = key->attributes,
                                  .operation = op->kind,
                                  .home = home,
                                  .rules = oracle->policy.version,
                                  .version = key->version};
        books->stray_digest += hash_row(oracle->cluster->nodes[node].region, &row);
        first_stray = first_stray ? first_stray : home;
    }
    if (refused)
        memcpy(books->took_over, oracle->durable[node].took_over, sizeof(books->took_over));
    books->end_write = oracle->write_count;
    return first_stray;
}

void home_oracle_commit(struct home_oracle *oracle, uint32_t node)
{
    oracle->durable[node] = oracle->pending[node];
    for (uint32_t i = oracle->durable[node].first_write; i < oracle->durable[node].end_write; i++)
        oracle->writes[i].durable = true;
}

/* ---- The end ---- */

static uint64_t digest_rows(const struct sim_node *node)
{
    const struct ledger_query query = {
        .kind = LEDGER_STRAY, .region = node->region, .rows_max = HOME_ORACLE_VERSIONS_MAX};
    struct arena arena cleanup(arena_deinit) = {0};
    struct ledger_page page;
    struct stray stray;
    uint64_t digest = 0;
    bool listed = ledger_list(node->store, &query, &arena, &page);
    check(listed);
    for (uint32_t i = 0; i < page.count; i++)
        digest += stray_decode(page.at[i].value, &stray) ? hash_row(page.at[i].origin, &stray) : 1;
    return digest;
}

const char *home_oracle_difference(struct home_oracle *oracle, uint32_t node)
{
    const struct sim_node *shown = &oracle->cluster->nodes[node];
    const struct home_table *table = home_table_find(shown->core, oracle->policy.table);
    uint64_t counts[HOME_CLASS_COUNT] = {0}, digest = 0;
    if (oracle->guard_failed)
        return "a stray or a fenced write was executed in mode reject";
    for (uint32_t i = 0; i < oracle->write_count; i++)
        if (oracle->writes[i].durable && oracle->writes[i].undrained)
            return "a home has moved without a write from before the fence";
    for (uint32_t i = 0; i < table->tally_count; i++)
        if (table->tallies[i].kind < HOME_CLASS_COUNT)
            counts[table->tallies[i].kind] += table->tallies[i].value;
    if (memcmp(counts, oracle->durable[node].counts, sizeof(counts)) != 0)
        return "a write is not counted exactly once in the class that its home gives it";
    for (uint32_t i = 0; i < oracle->cluster->node_count; i++)
        digest += oracle->durable[i].stray_digest;
    return digest_rows(shown) == digest ? NULL : "the rows of strays are not the misrouted writes";
}

/* ---- Moves ---- */

/* The oracle's books of moves: where each item lives, what a drain must have delivered, and which
 * arrivals are late. */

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
            oracle->writes[i].key_hash == key_hash64(sim_store_item_key(key)))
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
