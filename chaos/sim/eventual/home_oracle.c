/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/sim/eventual/home_oracle.h"

#include <stdio.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/item/key.h"
#include "region/state/home_tally.h"
#include "region/state/stray.h"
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
const struct oracle_home_write *home_oracle_find(const struct home_oracle *oracle, struct bytes key,
                                                 struct version version)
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

const struct oracle_place *home_oracle_place(const struct home_oracle *oracle, uint32_t key,
                                             uint16_t owner)
{
    uint16_t home = oracle->home_of_key[key];
    if (!home && oracle->by_owner)
        home = owner;
    return &oracle->places[key][home ? home : oracle->fallback];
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
