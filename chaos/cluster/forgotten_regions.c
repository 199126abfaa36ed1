/* SPDX-License-Identifier: Apache-2.0 */
/* A change is made to a copy of the list, which is adopted once it is on the disk. */

#include "chaos/cluster/forgotten_regions.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/cluster.h"
#include "chaos/cluster/store_action.h"
#include "conflict/base/alloc.h"

uint64_t cluster_survivors(const struct cluster *cluster)
{
    return cluster_region_set(cluster) & ~cluster->forgotten.list.away;
}

bool region_is_forgotten(const struct region_process *region)
{
    return region->cluster->forgotten.list.away >> region->id & 1;
}

struct generation region_generation(const struct region_process *region)
{
    return region->cluster->forgotten.list.of[region->id];
}

bool region_has_store(const struct region_process *region)
{
    if (region_store_url(region) != NULL)
        return !region->wiped;
    char *path cleanup(text_release) =
        text_new("%s/%s/CURRENT", region->cluster->data, region->name); /* LevelDB's */
    return access(path, F_OK) == 0 || errno != ENOENT;
}

char *region_lost_path(const struct region_process *region, const char *suffix)
{
    return text_new("%s/lost/%s%s", region->cluster->data, region->name, suffix);
}

void region_keep_status(struct region_process *region, struct region_status *status)
{
    if (!status->ready || !status->lists_tables)
        return;
    status_release(&region->last_status);
    region->last_status = status_ref(status);
    region->last_status_ms = region->cluster->loop->wall_ms;
    /* A status may be older than the end of a stop, whose answer had the last word. */
    const json_t *zones = json_object_get(status->json, "zones");
    region_keep_stop_effects(region, zones,
                             (uint8_t)(region->stopped & json_get_whole(zones, "stopped")));
    if (!zones_majority_runs(region->stopped)) /* a log replica may have come or gone */
        outages_update(region);
}

/* ---- The file ---- */

static bool adopt(struct cluster *cluster, const struct forgotten_list *list, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    forgotten_json_write(list, &text);
    if (!file_replace(cluster->forgotten.path, buf_text(&text)))
        return text_fail(error, "%s can't be written: %s", cluster->forgotten.path,
                         strerror(errno));
    cluster->forgotten.list = *list;
    atomic_fetch_add(&cluster->outages.board->forgotten, 1);
    return true;
}

bool forgotten_regions_init(struct cluster *cluster, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    const char *path = cluster->forgotten.path = text_new("%s/forgotten.json", cluster->data);
    if (access(path, F_OK) != 0)
        return true;
    if (!document_read_file(path, FORGOTTEN_FILE_BYTES_MAX, &text, error))
        return false;
    if (!forgotten_json_read(buf_view(&text), &cluster->forgotten.list))
        return text_fail(
            error,
            "%s is damaged: expected {REGION: {\"generation\": N, \"at_ms\": N, \"away\": "
            "true or false}}",
            path);
    return cluster_survivors(cluster) != 0 ||
           text_fail(error,
                     "all of these regions are forgotten in %s: add one that is not to --regions",
                     path);
}

void forgotten_regions_deinit(struct cluster *cluster)
{
    cluster_each(region, cluster)
        status_release(&region->last_status);
    free(cluster->forgotten.path);
}

/* ---- Forgetting and returning ---- */

static const char *find_objection(const struct region_process *region)
{
    if (region->witness)
        return "a witness has no items, and `tidemark region wipe` replaces its store";
    if (region->store.eraser != NULL)
        return "`tidemark region wipe` has not ended yet";
    if (region->process != NULL)
        return "its process still runs; `tidemark region kill` ends it";
    if (restart_is_due(region))
        return "it is about to start again; `tidemark region kill` prevents that";
    if (cluster_survivors(region->cluster) == UINT64_C(1) << region->id)
        return "no other region would be left";
    if (region_generation(region).number == GENERATION_MAX)
        return "it has been forgotten too often";
    return NULL;
}

/* A source that is missing is no failure. */
static bool move_aside(const char *from, const char *to, struct buf *error)
{
    return rename(from, to) == 0 || errno == ENOENT ||
           text_fail(error, "%s can't be renamed to %s: %s", from, to, strerror(errno));
}

bool region_forget(struct region_process *region, struct buf *error)
{
    const char *objection = find_objection(region);
    if (objection != NULL)
        return text_fail(error, "region %s can't be forgotten: %s", region->name, objection);
    struct forgotten_list list = region->cluster->forgotten.list;
    struct generation *generation = &list.of[region->id];
    char *list_path cleanup(text_release) = region_lost_path(region, ".ndjson");
    char *stem cleanup(text_release) = region_lost_path(region, "");
    char *earlier cleanup(text_release) = text_new("%s.%u.ndjson", stem, generation->number);
    *generation = (struct generation){generation->number + 1, region->cluster->loop->wall_ms};
    list.away |= UINT64_C(1) << region->id;
    return move_aside(list_path, earlier, error) && adopt(region->cluster, &list, error);
}

static bool set_store_aside(const struct region_process *region, struct buf *error)
{
    const char *data = region->cluster->data;
    if (region_store_url(region) != NULL)
        return store_action_mark(region, STORE_ACTION_SET_ASIDE, data, error);
    char *store cleanup(text_release) = text_new("%s/%s", data, region->name);
    char *aside cleanup(text_release) =
        text_new("%s.forgotten-%u", store, region_generation(region).number);
    return move_aside(store, aside, error);
}

bool region_restart_empty(struct region_process *region, struct buf *error)
{
    struct cluster *cluster = region->cluster;
    if (!region_is_forgotten(region) || region->forgetting != NULL)
        return text_fail(error, "region %s can't be started empty: %s", region->name,
                         region->forgetting != NULL
                             ? "`tidemark region forget` has not ended yet"
                             : "it is not forgotten; `tidemark region wipe` deletes its data");
    if (region_has_store(region) && !set_store_aside(region, error))
        return false;
    region_notify(region, NOTICE_WIPED);
    struct forgotten_list list = cluster->forgotten.list;
    list.away &= ~(UINT64_C(1) << region->id);
    status_release(&region->last_status);
    return adopt(cluster, &list, error) && region_restart(region, error);
}
