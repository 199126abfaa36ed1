/* SPDX-License-Identifier: Apache-2.0 */
/* A request that waits holds no table, so all checks are made again when it begins again. */

#include "region/control/newcomer.h"

#include "conflict/home.h"
#include "conflict/region_id.h"
#include "region/catalog/membership.h"
#include "region/control/control.h"

struct newcomer_wait {
    struct list link;
    struct op *op;
    uint64_t token;
    uint64_t missing;
};

void newcomer_init(struct region *region)
{
    list_init(&region->newcomers.waiting);
}

void newcomer_deinit(struct region *region)
{
    for (struct list *link; (link = list_take(&region->newcomers.waiting)) != NULL;)
        free(container_of(link, struct newcomer_wait, link));
}

/* ---- What the owner tells ---- */

void newcomer_add(struct region *region, uint16_t peer)
{
    check(peer != region->config.region);
    check(peer_index(region, peer) == VV_MAX);
    check(region->config.peer_count < VV_MAX - 1);
    region->config.peers[region->config.peer_count++] = peer;
    region->newcomers.starting |= home_region_bit(peer);
    replicator_add_peer(region->replicator, peer);
    if (!region->ready)
        return;
    /* The store may know the newcomer from an earlier cluster. */
    forgotten_tell_replicator(region, peer);
    for (uint32_t i = 0; i < region->table_count; i++) {
        struct table_state *table = region->tables[i];
        if (group_member(&table->d, peer) != NULL)
            group_join(region, table);
    }
}

static void refuse(struct region *region, const struct newcomer_wait *wait,
                   const struct region_input *in)
{
    op_fail(wait->op, API_VALIDATION, "Region %s cannot be started: %.*s.",
            region_id_name(in->peer), (int)in->bytes.len, (const char *)in->bytes.at);
    struct region_effect *effect = effect_add(region, REGION_REPLY);
    effect->token = wait->token;
    effect->op = wait->op;
}

void newcomer_started(struct region *region, const struct region_input *in)
{
    uint64_t bit = home_region_bit(in->peer);
    struct list waiting;
    check(in->failed || peer_index(region, in->peer) != VV_MAX);
    region->newcomers.starting &= ~bit;
    region->newcomers.wanted &= ~bit;
    list_init(&waiting);
    list_append_all(&waiting, &region->newcomers.waiting);
    for (struct list *link; (link = list_take(&waiting)) != NULL;) {
        struct newcomer_wait *wait = container_of(link, struct newcomer_wait, link);
        bool refused = in->failed && (wait->missing & bit) != 0;
        wait->missing &= ~bit;
        if (!refused && wait->missing != 0) {
            list_append(&region->newcomers.waiting, link);
            continue;
        }
        region->newcomers.waiting_count--;
        if (refused)
            refuse(region, wait, in);
        else
            control_begin(region, wait->op, wait->token);
        free(wait);
    }
}

/* ---- Requests ---- */

uint64_t newcomer_missing(const struct region *region, const uint16_t *regions, uint32_t count)
{
    uint64_t missing = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t bit = home_region_bit(regions[i]);
        if (regions[i] != region->config.region &&
            (peer_index(region, regions[i]) == VV_MAX || (region->newcomers.starting & bit) != 0))
            missing |= bit;
    }
    return missing;
}

bool newcomer_await(struct region *region, uint64_t missing, struct op *op, uint64_t token)
{
    uint64_t outside = missing & ~region->newcomers.starting;
    if (outside != 0 && !region->config.cluster_grows)
        return replicas_refuse_region(
            region, op, bytes_text(region_id_name((uint16_t)__builtin_ctzll(outside))));
    uint32_t size = 1 + region->config.peer_count;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if ((outside & home_region_bit(id)) != 0 && ++size > VV_MAX)
            return op_fail(op, API_VALIDATION,
                           "Region %s cannot be started: a cluster has at most %d Regions, "
                           "witnesses included.",
                           region_id_name(id), VV_MAX);
    if (region->newcomers.waiting_count == NEWCOMER_WAITING_MAX)
        return op_fail(op, API_THROTTLING, "Too many requests wait for a Region to start.");
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if ((outside & ~region->newcomers.wanted & home_region_bit(id)) != 0)
            effect_add(region, REGION_WANT_PEER)->peer = id;
    region->newcomers.wanted |= outside;
    struct newcomer_wait *wait = xmalloc(sizeof(*wait));
    *wait = (struct newcomer_wait){.op = op, .token = token, .missing = missing};
    list_append(&region->newcomers.waiting, &wait->link);
    region->newcomers.waiting_count++;
    return true;
}
