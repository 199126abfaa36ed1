/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes of a cluster are ports on one pair of caches. A node keeps its port while its Region is
 * dead, so that clients find it again. */

#include "chaos/aws/dax/dax_internal.h"

#include <unistd.h>

#include "chaos/aws/dax/groups.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/front_door/door_guest.h"
#include "chaos/sandbox/sandbox.h"
#include "net/tls/tls.h"

enum { FIRST_PORT = 8111 };

/* Of a Region that has had a cluster. Clients keep the ids of lists, so these last to the end. */
struct state {
    struct list clusters;
    struct dax_cache lists;
    struct gaps {     /* in the journal, since the last reset */
        bool stopped; /* the Region has closed the ports of its clusters */
        bool deleted; /* a cluster or a node, whose clients may still try its ports */
        const char *why;
        uint64_t unseen_ns; /* the latest call of dax_note_unseen */
        uint64_t refusals, refused_ns;
    } gaps;
};

static struct state *state_of(struct aws_region *region)
{
    return region == NULL ? NULL : *aws_state(region, &aws_dax);
}

static const char *name_of(const struct dax_cluster *cluster)
{
    return json_get_text_or(cluster->saved, "ClusterName", "");
}

struct dax_cluster *dax_find(struct aws_region *region, const char *name)
{
    list_each_of(struct dax_cluster, cluster, &state_of(region)->clusters) {
        if (strcmp(name_of(cluster), name) == 0)
            return cluster;
    }
    return NULL;
}

/* ---- Calls that the journal lacks ---- */

void dax_note_unseen(struct aws_region *region, const char *why)
{
    state_of(region)->gaps.why = why;
    state_of(region)->gaps.unseen_ns = uv_hrtime();
}

void dax_note_refusal(struct aws_region *region)
{
    state_of(region)->gaps.refusals++;
    state_of(region)->gaps.refused_ns = uv_hrtime();
}

void dax_note_deletion(struct aws_region *region)
{
    state_of(region)->gaps.deleted = true;
}

/* Notes what lasts until now. */
static void note_outages(struct aws_region *region)
{
    list_each_of(struct dax_cluster, cluster, &state_of(region)->clusters) {
        dax_note_waits(cluster);
        for (uint32_t i = 0; i < DAX_NODES_MAX; i++)
            if (cluster->nodes[i].rebooting)
                dax_note_unseen(region, "a node has rebooted");
    }
    if (state_of(region)->gaps.deleted)
        dax_note_unseen(region, "a node or a cluster was deleted or wiped");
    if (state_of(region)->gaps.stopped)
        dax_note_unseen(region, "its ports were closed with its Region");
}

static void on_report(struct cluster *cluster, struct aws_span span, json_t *lines)
{
    cluster_each(process, cluster) {
        struct aws_region *region = aws_region_of(process);
        if (state_of(region) == NULL)
            continue;
        const struct gaps *gaps = &state_of(region)->gaps;
        note_outages(region);
        if (gaps->why != NULL && gaps->unseen_ns >= span.since_ns) {
            aws_line(lines, true,
                     "Calls to DAX in %s may have failed or waited without being counted, because "
                     "%s.",
                     region->name, gaps->why);
            json_object_set_new(json_array_get(lines, json_array_size(lines) - 1), "unseen_calls",
                                json_true());
        }
        if (gaps->refusals > 0 && gaps->refused_ns >= span.since_ns)
            aws_line(lines, false,
                     "DAX in %s has itself refused %s in all, as for a bad request or a missing "
                     "permission or table. The other counts leave these out.",
                     region->name, text_counted(gaps->refusals, "call").text);
    }
}

/* ---- Nodes ---- */

static void free_handle(uv_handle_t *handle)
{
    free(handle);
}

static void close_node(struct dax_node *node, bool keeps_port)
{
    if (node->listener != NULL) {
        uv_close((uv_handle_t *)steal(&node->listener), free_handle);
        sandbox_end_forward(node->cluster->region->cluster->sandbox, &node->address);
    }
    dax_disconnect(node);
    if (keeps_port || node->hold_fd < 0)
        return;
    aws_timer_stop(&node->reboot);
    close(node->hold_fd);
    descriptors_release(&node->cluster->region->cluster->loop->descriptors, &node->reserve);
    *node = (struct dax_node){node->cluster, .hold_fd = -1};
}

/* Returns 0 or a negative errno. */
static int open_node(struct dax_node *node)
{
    struct sockaddr_storage numeric;
    check(address_numeric(&node->address, &numeric));
    node->listener = xmalloc(sizeof(*node->listener));
    check(uv_tcp_init(&node->cluster->region->cluster->loop->uv, node->listener) == 0);
    node->listener->data = node;
    int status = uv_tcp_bind(node->listener, (struct sockaddr *)&numeric, 0);
    if (status == 0)
        status = uv_listen((uv_stream_t *)node->listener, SOMAXCONN, dax_accept);
    return status < 0 ? status
                      : sandbox_forward(node->cluster->region->cluster->sandbox, &node->address);
}

static uint16_t port_of_option(const struct aws_region *region)
{
    const struct config *config = region->cluster->config;
    const struct config_dax *option = &config->dax[region->process->id];
    if (option->has_port || config->port == 0)
        return option->port;
    return (uint16_t)(FIRST_PORT + option->place - 1);
}

static bool update_node(struct dax_cluster *cluster, uint32_t index, struct buf *error)
{
    const struct aws_region *region = cluster->region;
    struct dax_node *node = &cluster->nodes[index];
    node->saved = dax_saved_node(cluster->saved, index);
    if (node->saved == NULL && index > 0) {
        close_node(node, false);
        return true;
    }
    if (node->hold_fd < 0) {
        snprintf(node->address.host, sizeof(node->address.host), "%s",
                 region->cluster->config->listen);
        if (index == 0 && strcmp(name_of(cluster), DAX_OPTION_CLUSTER) == 0)
            node->address.port = port_of_option(region);
        node->hold_fd = address_hold(&node->address);
        if (node->hold_fd >= 0)
            node->reserve = descriptors_reserve(&region->cluster->loop->descriptors, 2);
    }
    node->rebooting &= region->started;
    bool listens =
        (region->started || region->cluster->resetting) && (index == 0 || !node->rebooting);
    int status =
        node->hold_fd >= 0 && listens && node->listener == NULL ? open_node(node) : node->hold_fd;
    if (!listens || status < 0)
        close_node(node, true);
    return status >= 0 || text_fail(error, "DAX in %s can't listen on port %u: %s. ", region->name,
                                    node->address.port, uv_strerror(status));
}

json_t *dax_endpoint(const struct dax_node *node)
{
    struct address address = node->address;
    char text[ADDRESS_MAX];
    address_make_dialled(&address);
    address_print(&address, text);
    return json_pack("{s:s, s:i, s:s+}", "Address", address.host, "Port", address.port, "URL",
                     node->cluster->tls != NULL ? "daxs://" : "dax://", text);
}

/* ---- Clusters ---- */

static void free_cluster(struct dax_cluster *cluster)
{
    for (uint32_t i = 0; i < DAX_NODES_MAX; i++)
        close_node(&cluster->nodes[i], false);
    list_remove(&cluster->link);
    dax_caches_clear(&cluster->caches);
    SSL_CTX_free(cluster->tls);
    json_decref(cluster->saved);
    free(cluster);
}

static struct dax_cluster *get_cluster(struct aws_region *region, const char *name)
{
    struct state *state = state_of(region);
    if (state == NULL) {
        state = *aws_state(region, &aws_dax) = xcalloc(1, sizeof(*state));
        door_expect_guests(region->door);
        list_init(&state->clusters);
        dax_cache_init(&state->lists, DAX_LIST_BYTES_MAX);
    }
    struct dax_cluster *cluster = dax_find(region, name);
    if (cluster != NULL)
        return cluster;
    cluster = xcalloc(1, sizeof(*cluster));
    cluster->region = region;
    list_append(&state->clusters, &cluster->link);
    list_init(&cluster->connections);
    dax_caches_init(&cluster->caches, &state->lists);
    for (uint32_t i = 0; i < DAX_NODES_MAX; i++)
        cluster->nodes[i] = (struct dax_node){cluster, .hold_fd = -1};
    return cluster;
}

static bool update_tls(struct dax_cluster *cluster, struct buf *error)
{
    const struct cluster_tls *tls = &cluster->region->cluster->tls;
    char reason[256] = "start `tidemark up` with --tls";
    if (!json_has_text(cluster->saved, "ClusterEndpointEncryptionType", "TLS")) {
        SSL_CTX_free(steal(&cluster->tls));
        return true;
    }
    if (cluster->tls == NULL && tls->certificate_file != NULL)
        cluster->tls =
            tls_context_new(tls->certificate_file, tls->key_file, reason, sizeof(reason));
    return cluster->tls != NULL ||
           text_fail(error, "The DAX cluster %s in %s needs a certificate: %s. ", name_of(cluster),
                     cluster->region->name, reason);
}

static bool update_cluster(struct dax_cluster *cluster, json_t *saved, struct buf *error)
{
    json_decref(cluster->saved);
    cluster->saved = json_incref(saved);
    cluster->caches.items.ttl_ms = dax_parameter(cluster->region, saved, "record-ttl-millis");
    cluster->caches.pages.ttl_ms = dax_parameter(cluster->region, saved, "query-ttl-millis");
    bool good = update_tls(cluster, error);
    for (uint32_t i = 0; i < DAX_NODES_MAX; i++)
        good &= update_node(cluster, i, error);
    for (uint32_t i = 0; i < DAX_NODES_MAX && !dax_node_serves(&cluster->nodes[cluster->leader]);
         i++) {
        cluster->leader = i;
        cluster->elections++;
    }
    if (!cluster->region->started || !dax_node_serves(&cluster->nodes[cluster->leader]))
        dax_caches_clear(&cluster->caches);
    dax_wake(cluster, !cluster->region->started);
    return good;
}

bool dax_update(struct aws_region *region, struct buf *error)
{
    bool good = true;
    json_each_member(name, saved, aws_all(region, &dax_cluster_kind))
        good &= update_cluster(get_cluster(region, name), saved, error);
    if (state_of(region) == NULL)
        return good;
    list_each_of(struct dax_cluster, cluster, &state_of(region)->clusters) {
        if (aws_find(region, &dax_cluster_kind, name_of(cluster)) == NULL)
            free_cluster(cluster);
    }
    return good;
}

static void update_or_tell(struct aws_region *region)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (!dax_update(region, &error))
        aws_event(region, "%s", buf_text(&error));
}

static void on_rebooted(void *context)
{
    struct dax_node *node = context;
    note_outages(node->cluster->region);
    node->rebooting = false;
    update_or_tell(node->cluster->region);
}

void dax_reboot(struct dax_node *node)
{
    struct aws_region *region = node->cluster->region;
    node->rebooting = true;
    dax_disconnect(node);
    aws_timer_at(region, &node->reboot, aws_now_ms(region) + DAX_REBOOT_MS, on_rebooted, node);
    aws_event(region, "The DAX node %s in %s reboots.", json_get_text(node->saved, "NodeId"),
              region->name);
}

/* ---- The row ---- */

static bool on_open(struct cluster *cluster, struct buf *error)
{
    cluster_each(process, cluster) {
        struct aws_region *region = aws_region_of(process);
        if (region == NULL)
            continue;
        dax_apply_option(region);
        if (!dax_update(region, error)) {
            error->len -= strlen(". ");
            return false;
        }
    }
    return true;
}

static void on_changed(struct aws_region *region, enum aws_change change)
{
    struct state *state = state_of(region);
    if (state != NULL && (change == AWS_STARTED || change == AWS_STOPPED)) {
        note_outages(region);
        state->gaps.stopped = change == AWS_STOPPED && !list_empty(&state->clusters);
    }
    if (change == AWS_STARTED)
        dax_apply_option(region);
    if (change == AWS_STARTED || change == AWS_STOPPED || change == AWS_RESUMED)
        update_or_tell(region);
    if (state == NULL)
        return;
    if (change == AWS_RESUMED)
        door_release(region->door, region->process);
    if (change == AWS_RESET)
        state->gaps = (struct gaps){0};
    list_each_of(struct dax_cluster, cluster, &state->clusters) {
        bool wiped = change == AWS_WIPED && strcmp(name_of(cluster), DAX_OPTION_CLUSTER) != 0;
        state->gaps.deleted |= wiped;
        if (change == AWS_CLOSED || wiped)
            free_cluster(cluster);
        else if (change == AWS_RESET) /* they are empty, and the counts begin anew */
            dax_caches_init(&cluster->caches, &state->lists);
    }
    if (change == AWS_CLOSED) {
        dax_cache_clear(&state->lists);
        free(steal(aws_state(region, &aws_dax)));
    }
}

static bool is_up(const struct dax_cluster *cluster)
{
    const struct dax_node *leader = &cluster->nodes[cluster->leader];
    return cluster->region->started && !cluster->region->paused && dax_node_serves(leader) &&
           leader->listener != NULL;
}

static void on_status(struct aws_region *region, json_t *lines)
{
    if (state_of(region) == NULL)
        return;
    list_each_of(const struct dax_cluster, cluster, &state_of(region)->clusters) {
        json_t *endpoint cleanup(json_release) = dax_endpoint(cluster->nodes);
        aws_line(lines, !is_up(cluster), "The DAX cluster %s in %s %s at %s.", name_of(cluster),
                 region->name, is_up(cluster) ? "serves" : "does not answer",
                 json_get_text(endpoint, "URL"));
    }
}

const struct aws_service aws_dax = {"dax",
                                    "DAX",
                                    AWS_JSON,
                                    .target = "AmazonDAXV3.",
                                    .invalid = "InvalidParameterValueException",
                                    .operations = dax_operations,
                                    .resources = dax_resources,
                                    .resource_of = dax_resource_of,
                                    .open = on_open,
                                    .changed = on_changed,
                                    .status = on_status,
                                    .report = on_report};

/* ---- The control API ---- */

static json_t *describe_cache(const struct dax_cache *cache, struct dax_counts counts)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "hits", (json_int_t)counts.hits, "misses",
                     (json_int_t)counts.misses, "entries", (json_int_t)cache->count, "bytes",
                     (json_int_t)cache->bytes, "evictions", (json_int_t)cache->evictions);
}

json_t *dax_describe(const struct cluster *cluster)
{
    json_t *list = json_array();
    cluster_each(process, cluster) {
        struct state *state = state_of(aws_region_of(process));
        if (state == NULL)
            continue;
        list_each_of(const struct dax_cluster, each, &state->clusters) {
            json_t *endpoint cleanup(json_release) = dax_endpoint(each->nodes);
            json_array_append_new(
                list,
                json_pack("{s:s, s:s, s:s, s:b, s:o, s:o}", "region", process->name, "name",
                          name_of(each), "url", json_get_text(endpoint, "URL"), "serves",
                          is_up(each), "items",
                          describe_cache(&each->caches.items, each->caches.item_counts), "queries",
                          describe_cache(&each->caches.pages, each->caches.page_counts)));
        }
    }
    return list;
}

bool dax_flush(const struct region_process *process)
{
    struct aws_region *region = aws_region_of(process);
    if (state_of(region) == NULL || list_empty(&state_of(region)->clusters))
        return false;
    list_each_of(struct dax_cluster, cluster, &state_of(region)->clusters)
        dax_caches_clear(&cluster->caches);
    aws_event(region, "The DAX caches of %s are emptied.", region->name);
    return true;
}
