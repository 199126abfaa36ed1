/* SPDX-License-Identifier: Apache-2.0 */
/* A change is made to a copy of the list, which is adopted once it is on the disk. */

#include "chaos/live/cluster/forgotten_sites.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster.h"
#include "chaos/live/cluster/store_action.h"
#include "conflict/base/alloc.h"

uint64_t cluster_survivors(const struct cluster *cluster)
{
    return cluster_region_set(cluster) & ~cluster->forgotten.list.away;
}

uint16_t site_region(const struct site *site)
{
    return site->region;
}

bool site_is_forgotten(const struct site *site)
{
    return site->cluster->forgotten.list.away >> site_region(site) & 1;
}

struct generation site_generation(const struct site *site)
{
    return site->cluster->forgotten.list.of[site_region(site)];
}

bool site_has_store(const struct site *site)
{
    if (site_store_url(site) != NULL)
        return !site->wiped;
    char *path = text_new("%s/%s/CURRENT", site->cluster->data, site->name); /* LevelDB's */
    bool has = access(path, F_OK) == 0 || errno != ENOENT;
    free(path);
    return has;
}

char *site_lost_path(const struct site *site, const char *suffix)
{
    return text_new("%s/lost/%s%s", site->cluster->data, site->name, suffix);
}

void site_keep_status(struct site *site, json_t *status)
{
    if (!json_is_true(json_object_get(status, "ready")))
        return;
    json_t *before = site->last_tables;
    site->last_tables = json_incref(json_object_get(status, "tables"));
    site->last_tables_ms = site->cluster->loop->wall_ms;
    json_decref(before);
}

/* ---- The file ---- */

static bool adopt(struct cluster *cluster, const struct forgotten_list *list, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    forgotten_json_write(list, &text);
    buf_append_u8(&text, 0);
    if (!paths_replace_file(cluster->forgotten.path, (const char *)text.at)) {
        buf_printf(error, "%s can't be written: %s", cluster->forgotten.path, strerror(errno));
        return false;
    }
    cluster->forgotten.list = *list;
    atomic_fetch_add(&cluster->outages.board->forgotten, 1);
    return true;
}

bool forgotten_sites_init(struct cluster *cluster, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    const char *path = cluster->forgotten.path = text_new("%s/forgotten.json", cluster->data);
    if (access(path, F_OK) != 0)
        return true;
    if (!document_read_file(path, FORGOTTEN_FILE_BYTES_MAX, &text, error))
        return false;
    if (!forgotten_json_read(buf_view(&text), &cluster->forgotten.list)) {
        buf_printf(error,
                   "%s is damaged: expected {REGION: {\"generation\": N, \"at_ms\": N, \"away\": "
                   "true or false}}",
                   path);
        return false;
    }
    if (cluster_survivors(cluster) == 0)
        buf_printf(error,
                   "all of these regions are forgotten in %s: add one that is not to --regions",
                   path);
    return cluster_survivors(cluster) != 0;
}

void forgotten_sites_deinit(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        json_decref(steal(&cluster->sites[i].last_tables));
    free(cluster->forgotten.path);
}

/* ---- Forgetting and returning ---- */

static const char *find_objection(const struct site *site)
{
    if (site->witness)
        return "a witness has no items, and `tidemark region wipe` replaces its store";
    if (site->store.eraser != NULL)
        return "`tidemark region wipe` has not ended yet";
    if (site->process != NULL)
        return "its process still runs; `tidemark region kill` ends it";
    if (restart_is_due(site))
        return "it is about to start again; `tidemark region kill` prevents that";
    if (cluster_survivors(site->cluster) == UINT64_C(1) << site_region(site))
        return "no other region would be left";
    if (site_generation(site).number == GENERATION_MAX)
        return "it has been forgotten too often";
    return NULL;
}

/* Frees both paths. A source that is missing is no failure. */
static bool move_aside(char *from, char *to, struct buf *error)
{
    bool good = rename(from, to) == 0 || errno == ENOENT;
    if (!good)
        buf_printf(error, "%s can't be renamed to %s: %s", from, to, strerror(errno));
    free(from);
    free(to);
    return good;
}

bool site_forget(struct site *site, struct buf *error)
{
    const char *objection = find_objection(site);
    if (objection != NULL) {
        buf_printf(error, "region %s can't be forgotten: %s", site->name, objection);
        return false;
    }
    struct forgotten_list list = site->cluster->forgotten.list;
    struct generation *generation = &list.of[site_region(site)];
    char earlier[32];
    snprintf(earlier, sizeof(earlier), ".%u.ndjson", generation->number);
    *generation = (struct generation){generation->number + 1, site->cluster->loop->wall_ms};
    list.away |= UINT64_C(1) << site_region(site);
    return move_aside(site_lost_path(site, ".ndjson"), site_lost_path(site, earlier), error) &&
           adopt(site->cluster, &list, error);
}

static bool set_store_aside(const struct site *site, struct buf *error)
{
    const char *data = site->cluster->data;
    if (site_store_url(site) != NULL)
        return store_action_mark(site, SITE_ACTION_SET_ASIDE, data, error);
    return move_aside(
        text_new("%s/%s", data, site->name),
        text_new("%s/%s.forgotten-%u", data, site->name, site_generation(site).number), error);
}

bool site_restart_empty(struct site *site, struct buf *error)
{
    struct cluster *cluster = site->cluster;
    if (!site_is_forgotten(site) || site->forgetting != NULL) {
        buf_printf(error, "region %s can't be started empty: %s", site->name,
                   site->forgetting != NULL
                       ? "`tidemark region forget` has not ended yet"
                       : "it is not forgotten; `tidemark region wipe` deletes its data");
        return false;
    }
    if (site_has_store(site) && !set_store_aside(site, error))
        return false;
    struct forgotten_list list = cluster->forgotten.list;
    list.away &= ~(UINT64_C(1) << site_region(site));
    json_decref(steal(&site->last_tables));
    return adopt(cluster, &list, error) && site_restart(site, error);
}
