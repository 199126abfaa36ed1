/* SPDX-License-Identifier: Apache-2.0 */
/* The order of an addition: all that can be refused (ports, links, directory, file), then the
 * board, then the process. A refusal leaves the cluster as it was. */

#include "chaos/live/cluster/newcomers.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster_ports.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { FILE_BYTES_MAX = 64 * 1024 };

static struct peer_board *board_of(const struct cluster *cluster)
{
    return &cluster->outages.board->peers;
}

/* ---- The board ---- */

void newcomers_post(struct cluster *cluster)
{
    struct peer_board *board = board_of(cluster);
    uint32_t posted = atomic_load(&board->count);
    if (posted == 0)
        board->grows = !cluster->config->only_regions;
    for (uint32_t i = posted; i < cluster->site_count; i++)
        board->regions[i] = cluster->sites[i].region;
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        const struct cluster_link *link = &cluster->links[i];
        if (link->from->index >= posted || link->to->index >= posted)
            board->ports[link->from->index][link->to->index] = link->proxy->listen.port;
    }
    atomic_store(&board->count, cluster->site_count);
}

void newcomers_before_start(const struct site *site)
{
    const struct cluster *cluster = site->cluster;
    bool on_demand = site->index >= cluster->config->region_count + cluster->config->witness_count;
    if (site_is_arriving(site) || (on_demand && cluster->resetting))
        atomic_fetch_or(&board_of(cluster)->fresh, home_region_bit(site->region));
    else
        atomic_fetch_and(&board_of(cluster)->fresh, ~home_region_bit(site->region));
}

static void post_failure(struct cluster *cluster, uint16_t region, struct bytes reason)
{
    struct peer_failure *failure = &board_of(cluster)->failures[region];
    reason = utf8_prefix(reason, sizeof(failure->reason) - 1);
    snprintf(failure->reason, sizeof(failure->reason), "%.*s", (int)reason.len,
             (const char *)reason.at);
    atomic_fetch_add(&failure->count, 1);
}

void newcomers_take_line(struct site *site, struct bytes line)
{
    struct buf error cleanup(buf_deinit) = {0};
    struct bytes word;
    if (!bytes_take(&line, strlen(PEER_LINE_WANT), &word) || !bytes_is(word, PEER_LINE_WANT))
        return;
    uint16_t region = region_id_find(line);
    if (region != REGION_ID_NONE && cluster_add_region(site->cluster, region, &error) == NULL)
        post_failure(site->cluster, region, buf_view(&error));
}

/* ---- Arrivals ---- */

bool site_is_arriving(const struct site *site)
{
    return site->arrival.due_ms != 0;
}

void site_await_arrival(struct site *site, struct cluster_wait *wait)
{
    check(site_is_arriving(site));
    list_append(&site->arrival.waits, &wait->link);
}

/* `failure` is NULL if the site serves. */
static void end_arrival(struct site *site, const char *failure)
{
    site->arrival.due_ms = 0;
    if (failure != NULL)
        post_failure(site->cluster, site->region, bytes_text(failure));
    atomic_fetch_and(&board_of(site->cluster)->starting, ~home_region_bit(site->region));
    for (struct list *link; (link = list_take(&site->arrival.waits)) != NULL;) {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        wait->done(wait, failure == NULL);
    }
}

void newcomers_follow_state(struct site *site)
{
    if (site_is_arriving(site) && site->state == SITE_RUNNING)
        end_arrival(site, NULL);
    else if (site_is_arriving(site) && site->state == SITE_DEAD && !site->restarting)
        end_arrival(site, "its process has ended; see the log of `tidemark up`");
}

static void end_late_arrivals(uv_timer_t *timer)
{
    struct cluster *cluster = container_of(timer, struct cluster, newcomers.timer);
    uint64_t now_ms = uv_now(timer->loop);
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site *site = &cluster->sites[i];
        if (site->arrival.due_ms > now_ms) { /* later sites are due later */
            uv_timer_start(timer, end_late_arrivals, site->arrival.due_ms - now_ms, 0);
            return;
        }
        if (site_is_arriving(site))
            end_arrival(site, "it does not serve yet; try again");
    }
}

static void begin_arrival(struct site *site)
{
    uv_timer_t *timer = &site->cluster->newcomers.timer;
    site->arrival.due_ms = uv_now(timer->loop) + PEER_START_MS_MAX;
    atomic_fetch_or(&board_of(site->cluster)->starting, home_region_bit(site->region));
    if (!uv_is_active((uv_handle_t *)timer))
        uv_timer_start(timer, end_late_arrivals, PEER_START_MS_MAX, 0);
}

/* ---- Adding ---- */

/* The user has not chosen this port, so any other will do if it is taken. The control API's port is
 * avoided by its number: a Region of the data directory gets its port before that API listens. */
static bool hold_port(struct site *site, struct buf *error)
{
    uint16_t usual = site_usual_port(site);
    struct address control;
    bool is_control = usual != 0 &&
                      address_parse(bytes_text(site->cluster->config->control), &control) &&
                      control.port == usual;
    int failed = is_control ? -EADDRINUSE : site_hold_port(site, usual), usual_failed = failed;
    if (failed != 0 && usual != 0)
        failed = site_hold_port(site, 0);
    if (failed != 0)
        buf_printf(error, "no port for region %s: %s", site->name, strerror(-failed));
    else if (usual_failed != 0)
        fprintf(stderr, "tidemark: port %u can't be taken (%s), so region %s has port %u\n", usual,
                strerror(-usual_failed), site->name, site->address.port);
    return failed == 0;
}

static bool make_directory(const struct site *site, struct buf *error)
{
    char *path = text_new("%s/%s", site->cluster->data, site->name);
    bool good = paths_make(path, 0700);
    if (!good)
        buf_printf(error, "directory %s can't be made: %s", path, strerror(errno));
    free(path);
    return good;
}

static bool save_with(struct newcomers *newcomers, const char *name, struct buf *error)
{
    json_array_append_new(newcomers->names, json_string(name));
    char *text = json_dumps(newcomers->names, JSON_COMPACT);
    bool good = paths_replace_file(newcomers->path, text);
    if (!good) {
        buf_printf(error, "%s can't be written: %s", newcomers->path, strerror(errno));
        json_array_remove(newcomers->names, json_array_size(newcomers->names) - 1);
    }
    free(text);
    return good;
}

static bool may_add(const struct cluster *cluster, uint16_t region, struct buf *error)
{
    if (cluster->config->only_regions)
        buf_append_text(error, "the cluster keeps to its Regions (--only-regions)");
    else if (cluster->stopping || cluster->resetting)
        buf_append_text(error, cluster_interruption(cluster));
    else if ((cluster->forgotten.list.away & home_region_bit(region)) != 0)
        buf_printf(error,
                   "it is forgotten; to use it again, name it in --regions and run `tidemark "
                   "region restart %s --empty`",
                   region_id_name(region));
    else if (cluster->site_count == CLUSTER_MAX)
        buf_printf(error, "a cluster has at most %d Regions, witnesses included", CLUSTER_MAX);
    else
        return true;
    return false;
}

struct site *cluster_add_region(struct cluster *cluster, uint16_t region, struct buf *error)
{
    struct site *site = cluster_find(cluster, bytes_text(region_id_name(region)));
    if (site != NULL || !may_add(cluster, region, error))
        return site;
    site = cluster_append_site(cluster, region, false);
    if (!hold_port(site, error) || !cluster_link_sites(cluster, site->index, error) ||
        !make_directory(site, error) || !site_store_check_directory(site, error) ||
        !cluster_tls_add_region(&cluster->tls, region, error) ||
        !save_with(&cluster->newcomers, site->name, error)) {
        cluster_drop_site(cluster);
        return NULL;
    }
    begin_arrival(site);
    newcomers_post(cluster);
    homes_note_newcomer(cluster);
    outages_update(site);
    bool started = site_restart(site, error);
    events_add(cluster, NEWCOMER_EVENT, site, NULL, "%s is started on demand, at %s.", site->name,
               site->dial);
    if (!started) {
        site_changed(site, SITE_DEAD, "a region could not be started on demand");
        return NULL;
    }
    fprintf(stderr, "tidemark: region %s is started on demand, at %s://%s\n", site->name,
            cluster_tls_scheme(&cluster->tls), site->dial);
    return site;
}

/* ---- Life ---- */

static bool load(struct newcomers *newcomers, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!document_read_file(newcomers->path, FILE_BYTES_MAX, &text, error))
        return false;
    json_t *names = json_loadb((const char *)text.at, text.len, 0, NULL);
    bool good = json_is_array(names);
    for (size_t i = 0; good && i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        good = name != NULL && region_id_find(bytes_text(name)) != REGION_ID_NONE;
    }
    if (good)
        json_array_extend(newcomers->names, names);
    else
        buf_printf(error, "%s is damaged: expected a list of Regions, such as [\"eu-central-1\"]",
                   newcomers->path);
    json_decref(names);
    return good;
}

bool newcomers_init(struct cluster *cluster, struct buf *error)
{
    struct newcomers *newcomers = &cluster->newcomers;
    newcomers->path = text_new("%s/regions.json", cluster->data);
    newcomers->names = json_array();
    check(uv_timer_init(&cluster->loop->uv, &newcomers->timer) == 0);
    if (cluster->config->only_regions || access(newcomers->path, F_OK) != 0)
        return true;
    if (!load(newcomers, error))
        return false;
    for (size_t i = 0; i < json_array_size(newcomers->names); i++) {
        struct bytes name = bytes_text(json_string_value(json_array_get(newcomers->names, i)));
        if (cluster_find(cluster, name) != NULL)
            continue;
        if (cluster->site_count == CLUSTER_MAX) {
            buf_printf(error,
                       "with the regions of %s, the cluster would have more than %d: name fewer in "
                       "--regions, or use --only-regions",
                       newcomers->path, CLUSTER_MAX);
            return false;
        }
        struct site *site = cluster_append_site(cluster, region_id_find(name), false);
        if (!hold_port(site, error) || !make_directory(site, error))
            return false;
    }
    return true;
}

void newcomers_deinit(struct cluster *cluster)
{
    struct newcomers *newcomers = &cluster->newcomers;
    if (newcomers->path == NULL)
        return;
    uv_close((uv_handle_t *)&newcomers->timer, NULL);
    json_decref(newcomers->names);
    free(newcomers->path);
}
