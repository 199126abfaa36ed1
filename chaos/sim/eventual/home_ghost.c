/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/sim/eventual/home_ghost.h"

#include <stdio.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/data/home_tally.h"
#include "region/data/stray.h"
#include "region/item/key.h"
#include "region/store/ledger_store.h"

/* Now and then a Region without a replica. */
static uint16_t draw_home(const struct sim_cluster *cluster, struct rng *rng)
{
    return rng_one_in(rng, 8) ? REGION_ID_MAX
                              : cluster->nodes[rng_below(rng, cluster->node_count)].region;
}

static void add_rule(struct home_ghost *ghost, const char *text)
{
    const char *problem = home_rules_add(ghost->policy.rules, bytes_text(text));
    check(problem == NULL);
}

void home_ghost_draw_rules(struct home_ghost *ghost, struct rng *rng)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < ghost->cluster->node_count; i++)
        regions |= home_region_bit(ghost->cluster->nodes[i].region);
    home_ghost_forget_moves(ghost);
    home_rules_free(ghost->policy.rules);
    ghost->policy.rules = home_rules_new(regions);
    ghost->policy.version++;
    ghost->policy.settle_ms = 200 * rng_below(rng, 4);
    for (uint32_t key = 0; key < HOME_GHOST_KEYS; key++) {
        char text[64];
        ghost->home_of_key[key] = rng_one_in(rng, 3) ? draw_home(ghost->cluster, rng) : 0;
        if (!ghost->home_of_key[key])
            continue;
        snprintf(text, sizeof(text), "pk=%s%u:%s", rng_one_in(rng, 2) ? "home" : "h*", key,
                 region_id_name(ghost->home_of_key[key]));
        add_rule(ghost, text);
    }
    /* A refused request does not tell which version it met, so its owner would be unknown. */
    ghost->by_owner = !rng_one_in(rng, 4) && ghost->policy.mode == HOME_OBSERVE;
    ghost->fallback = rng_one_in(rng, 2) ? draw_home(ghost->cluster, rng) : 0;
    if (ghost->by_owner)
        add_rule(ghost, "owner={region}");
    if (ghost->fallback)
        add_rule(ghost, region_id_name(ghost->fallback));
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
const struct ghost_home_write *home_ghost_find(const struct home_ghost *ghost, struct bytes key,
                                               struct version version)
{
    for (uint32_t i = ghost->write_count; i-- > 0;)
        if (ghost->writes[i].key == key_of(key) &&
            version_compare(ghost->writes[i].version, version) == 0)
            return &ghost->writes[i];
    return NULL;
}

static uint16_t deciding_owner(const struct home_ghost *ghost, const struct op_key *key)
{
    if (version_is_none(key->found) || key->found_deleted)
        return owner_of(key->attributes);
    const struct ghost_home_write *stored = home_ghost_find(ghost, key->attributes, key->found);
    check(stored != NULL);
    return stored->owner;
}

const struct ghost_place *home_ghost_place(const struct home_ghost *ghost, uint32_t key,
                                           uint16_t owner)
{
    uint16_t home = ghost->home_of_key[key];
    if (!home && ghost->by_owner)
        home = owner;
    return &ghost->places[key][home ? home : ghost->fallback];
}

static void note_write(struct home_ghost *ghost, uint32_t node, const struct op_key *key,
                       bool at_home)
{
    check(ghost->write_count < HOME_GHOST_VERSIONS_MAX);
    ghost->writes[ghost->write_count++] =
        (struct ghost_home_write){.node = node,
                                  .key = key_of(key->attributes),
                                  .partition = key_partition(key->key, key->table->partition_count),
                                  .key_hash = key_hash64(key->key),
                                  .version = key->version,
                                  .owner = owner_of(key->attributes),
                                  .knew_better = !at_home && ghost->policy.move_count > 0};
}

static enum home_class classify(struct home_ghost *ghost, uint32_t node,
                                const struct ghost_place *place)
{
    uint32_t at = 0;
    while (at < ghost->cluster->node_count && ghost->outages[at].region != place->home)
        at++;
    if (at == ghost->cluster->node_count)
        return HOME_NO_RULE;
    if (at == node)
        return HOME_AT_HOME;
    const struct home_outage *outage = &ghost->outages[at];
    uint64_t *took_over = &ghost->pending[node].took_over[at];
    if (outage->back_ns == 0) {
        *took_over = outage->down_ms;
        return HOME_FAILOVER;
    }
    bool soon = ghost->cluster->sim.now_ns < outage->back_ns + ghost->policy.settle_ms * 1000000;
    if (soon && *took_over == outage->down_ms && place->arrived_ns < outage->back_ns)
        return HOME_SETTLING;
    uint64_t left_ms = place->left_ns[node] / 1000000;
    soon = ghost->cluster->sim.now_ns / 1000000 < left_ms + ghost->policy.settle_ms;
    return soon && left_ms > 0 && ghost->policy.mode == HOME_OBSERVE ? HOME_SETTLING : HOME_STRAY;
}

static uint64_t hash_row(uint16_t region, const struct stray *stray)
{
    const uint64_t facts[] = {region,       key_of(stray->key), stray->operation,  stray->home,
                              stray->rules, stray->version.hlc, stray->version.seq};
    return XXH3_64bits(facts, sizeof(facts));
}

uint16_t home_ghost_judge(struct home_ghost *ghost, uint32_t node, const struct op *op)
{
    struct home_books *books = &ghost->pending[node];
    uint16_t first_stray = 0;
    bool refused = op->result.error == API_HOME_REGION; /* then only its strays count */
    *books = ghost->durable[node];
    books->first_write = ghost->write_count;
    for (const struct op_key *key = op->keys; key < op->keys + op->key_count; key++) {
        const struct ghost_place *place =
            home_ghost_place(ghost, key_of(key->attributes), deciding_owner(ghost, key));
        uint16_t home = place->home;
        enum home_class class = classify(ghost, node, place);
        if (refused && class != HOME_STRAY)
            continue;
        if (!refused && ghost->policy.mode == HOME_REJECT)
            ghost->guard_failed |=
                class == HOME_STRAY ||
                home_ghost_moves(ghost, &ghost->policy.moving, key_of(key->attributes), home);
        books->counts[class]++;
        if (op_effect_writes(key->effect))
            note_write(ghost, node, key, class == HOME_AT_HOME);
        if (class != HOME_STRAY)
            continue;
        const struct stray row = {.key = key->attributes,
                                  .operation = op->kind,
                                  .home = home,
                                  .rules = ghost->policy.version,
                                  .version = key->version};
        books->stray_digest += hash_row(ghost->cluster->nodes[node].region, &row);
        first_stray = first_stray ? first_stray : home;
    }
    if (refused)
        memcpy(books->took_over, ghost->durable[node].took_over, sizeof(books->took_over));
    books->end_write = ghost->write_count;
    return first_stray;
}

void home_ghost_commit(struct home_ghost *ghost, uint32_t node)
{
    ghost->durable[node] = ghost->pending[node];
    for (uint32_t i = ghost->durable[node].first_write; i < ghost->durable[node].end_write; i++)
        ghost->writes[i].durable = true;
}

/* ---- The end ---- */

static uint64_t digest_rows(const struct sim_node *node)
{
    const struct ledger_query query = {
        .kind = LEDGER_STRAY, .region = node->region, .rows_max = HOME_GHOST_VERSIONS_MAX};
    struct arena arena cleanup(arena_deinit);
    struct ledger_page page;
    struct stray stray;
    uint64_t digest = 0;
    arena_init(&arena);
    bool listed = ledger_list(node->store, &query, &arena, &page);
    check(listed);
    for (uint32_t i = 0; i < page.count; i++)
        digest += stray_decode(page.at[i].value, &stray) ? hash_row(page.at[i].origin, &stray) : 1;
    return digest;
}

const char *home_ghost_difference(struct home_ghost *ghost, uint32_t node)
{
    const struct sim_node *shown = &ghost->cluster->nodes[node];
    const struct home_table *table = home_table_find(shown->core, ghost->policy.table);
    uint64_t counts[HOME_CLASS_COUNT] = {0}, digest = 0;
    if (ghost->guard_failed)
        return "a stray or a fenced write was executed in mode reject";
    for (uint32_t i = 0; i < ghost->write_count; i++)
        if (ghost->writes[i].durable && ghost->writes[i].undrained)
            return "a home has moved without a write from before the fence";
    for (uint32_t i = 0; i < table->tally_count; i++)
        if (table->tallies[i].kind < HOME_CLASS_COUNT)
            counts[table->tallies[i].kind] += table->tallies[i].value;
    if (memcmp(counts, ghost->durable[node].counts, sizeof(counts)) != 0)
        return "a write is not counted exactly once in the class that its home gives it";
    for (uint32_t i = 0; i < ghost->cluster->node_count; i++)
        digest += ghost->durable[i].stray_digest;
    return digest_rows(shown) == digest ? NULL : "the rows of strays are not the misrouted writes";
}
