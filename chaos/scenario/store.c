/* SPDX-License-Identifier: Apache-2.0 */
/* Regions whose rows are in PostgreSQL or in three copies: the keys of `cluster` that ask for them,
 * and the verbs that can and cannot strike them. */

#include "chaos/scenario/fields.h"

#include "conflict/base/check.h"

enum { MEMBERS_STANDARD = 3 };

void scenario_finish_store(struct reader *reader, const struct node *node,
                           struct scenario_cluster *cluster)
{
    static const char *const keys[] = {"store_members", "store_regions", "spares"};
    if (cluster->copies == 2)
        reader_fail(reader, node_find(node, "copies"), "expected 1 or 3");
    if (scenario_has_copies(cluster) && cluster->store != SCENARIO_LEVELDB)
        reader_fail(reader, node_find(node, "copies"),
                    "copies are for LevelDB: PostgreSQL has `store_members`");
    if (cluster->store == SCENARIO_LEVELDB) {
        for (size_t i = 0; i < array_len(keys); i++)
            if (node_find(node, keys[i]) != NULL)
                reader_fail(reader, node_find(node, keys[i]), "it needs `store: postgresql`");
        return;
    }
    const struct node *named = node_find(node, "store_regions");
    if (cluster->store_members == 0)
        cluster->store_members = MEMBERS_STANDARD;
    if (named == NULL)
        cluster->store_regions = (uint8_t)scenario_data_index_set(cluster);
    else if (named->kind == NODE_LIST && named->count == 0)
        reader_fail(reader, named, "name at least one Region, or leave the key out");
    uint8_t strangers = cluster->spares & (uint8_t)~cluster->store_regions;
    if (strangers != 0)
        reader_fail(reader, node_find(node, "spares"),
                    "%s uses LevelDB, which only one process can open: add it to store_regions",
                    cluster->region[__builtin_ctz(strangers)].name);
}

static const char needs_copies[] = "it needs `cluster: {copies: 3}`, or `tidemark up --copies 3`";

const char *scenario_copies_refusal(const struct scenario_cluster *cluster,
                                    const struct scenario_fault *fault)
{
    if (fault->zone == 0 || fault->verb == VERB_ZONE_STOP)
        return NULL;
    if (!scenario_has_copies(cluster))
        return needs_copies;
    bool witness =
        fault->region < cluster->region_count && !scenario_has_data(cluster, fault->region);
    return witness ? "a witness has no zones" : NULL;
}

const char *scenario_store_refusal(const struct scenario_cluster *cluster, enum scenario_verb verb,
                                   uint8_t region)
{
    bool named = region < cluster->region_count;
    if (verb == VERB_ZONE_WIPE && !scenario_has_copies(cluster))
        return needs_copies;
    if (scenario_verb_target(verb) == TARGET_DISK &&
        (named ? scenario_has_store(cluster, region) : cluster->store_regions != 0))
        return named ? "this Region has its rows in PostgreSQL, not on its disk: use a store.* verb"
                     : "some Regions have their rows in PostgreSQL, so a fault of a disk must name "
                       "a Region that uses LevelDB";
    if (scenario_verb_target(verb) != TARGET_STORE)
        return NULL;
    if (cluster->store_regions == 0)
        return "it needs `cluster: {store: postgresql}`";
    if (named && !scenario_has_store(cluster, region))
        return "this Region uses LevelDB: name one of store_regions";
    if (region == SCENARIO_REGION_LEADER &&
        cluster->store_regions != scenario_data_index_set(cluster))
        return "the leader may be a Region that uses LevelDB: name one of store_regions";
    if ((verb == VERB_STORE_KILL_PRIMARY || verb == VERB_STORE_HANG) &&
        cluster->durability == SCENARIO_OS)
        return "it needs `durability: fsync`: with `os` a commit waits for no standby, and nobody "
               "could tell which writes the server may lose";
    return NULL;
}
