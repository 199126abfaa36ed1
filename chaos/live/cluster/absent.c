/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/cluster/absent.h"

#include <stdio.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

static bool is_absent(const struct cluster *cluster, const json_t *replica)
{
    uint16_t region = status_region(replica, "region");
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].id == region)
            return false;
    return region != REGION_ID_NONE && !json_has_text(replica, "status", "DELETING") &&
           !json_has_text(replica, "status", "CREATION_FAILED");
}

/* `found` has each pair once, however many Regions name it. */
static void add_table(const struct cluster *cluster, const json_t *table, json_t *found)
{
    size_t i;
    json_t *replica;
    json_array_foreach(json_object_get(table, "replicas"), i, replica)
    {
        if (!is_absent(cluster, replica))
            continue;
        const char *name = status_text(table, "name"), *region = status_text(replica, "region");
        char *key = text_new("%s %s", region, name);
        json_object_set_new(found, key, json_pack("{s:s, s:s}", "table", name, "region", region));
        free(key);
    }
}

json_t *absent_replicas(const struct cluster *cluster)
{
    json_t *found cleanup(json_release) = json_object(), *each;
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        const struct region_process *region = &cluster->regions[i];
        size_t j;
        if (region->witness || region->state != REGION_RUNNING)
            continue;
        json_array_foreach(region->last_tables, j, each) add_table(cluster, each, found);
    }
    json_t *list = json_object_size(found) > 0 ? json_array() : NULL;
    const char *key;
    json_object_foreach(found, key, each) json_array_append(list, each);
    return list;
}

void absent_warn(const struct cluster *cluster)
{
    json_t *absent cleanup(json_release) = absent_replicas(cluster);
    for (size_t i = 0; i < json_array_size(absent); i++) {
        struct buf text cleanup(buf_deinit) = {0};
        render_absent(json_array_get(absent, i), &text);
        fprintf(stderr, "tidemark: %.*s\n", (int)text.len, (const char *)text.at);
    }
}
