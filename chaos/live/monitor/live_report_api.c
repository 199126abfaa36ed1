/* SPDX-License-Identifier: Apache-2.0 */
/* The routes /v1/live-report and /v1/lost. The hook also holds back each command that silences or
 * starts a Region until all Regions have told their status, which takes about a millisecond.
 * Otherwise the replica history could miss a table that was made just before its Region was wiped.
 */

#include <time.h>

#include "chaos/base/text/value.h"
#include "chaos/live/monitor/live_report_internal.h"
#include "conflict/base/alloc.h"
#include "net/query.h"

enum { AHEAD_MS_MAX = 1000 }; /* a later since_ms is a mistake, such as a wrong unit */

/* ---- Commands ---- */

struct held_command {
    struct watch_wait wait;
    struct control *control;
    struct exchange *exchange;
};

static void release(struct watch_wait *wait, bool heard)
{
    struct held_command *held = container_of(wait, struct held_command, wait);
    if (heard && !held->control->cluster->stopping)
        control_serve(held->control, held->exchange);
    else
        control_fail(held->control, held->exchange, 503, "%s",
                     live_report_end_reason(held->control->cluster));
    free(held);
}

static bool hold(struct watch *watch, const struct control_request *request)
{
    struct bytes verb = bytes_text(request->path[3]);
    if (!bytes_is(verb, "kill") && !bytes_is(verb, "wipe") && !bytes_is(verb, "pause") &&
        !bytes_is(verb, "restart"))
        return false;
    struct held_command *held = xmalloc(sizeof(*held));
    *held = (struct held_command){{.done = release}, request->control, request->exchange};
    watch_refresh(watch, &held->wait);
    return true;
}

/* ---- Questions ---- */

static struct bytes parameter(const struct control_request *request, const char *name)
{
    return query_value(exchange_request(request->exchange)->path, name);
}

static bool refuse(const struct control_request *request, int status, const char *why)
{
    control_fail(request->control, request->exchange, status, "%s", why);
    return false;
}

static bool read_since(struct control_request *request, struct live_report_job *job)
{
    struct timespec wall;
    uint64_t now_ns = uv_hrtime(), since_ms = 0;
    clock_gettime(CLOCK_REALTIME, &wall);
    uint64_t wall_ns = (uint64_t)wall.tv_sec * 1000 * LIVE_REPORT_MS_NS + (uint64_t)wall.tv_nsec;
    if (!control_query_whole(request, "since_ms", 0, wall_ns / LIVE_REPORT_MS_NS + AHEAD_MS_MAX,
                             &since_ms))
        return false;
    uint64_t ago_ns =
        wall_ns > since_ms * LIVE_REPORT_MS_NS ? wall_ns - since_ms * LIVE_REPORT_MS_NS : 0;
    struct bytes ago = parameter(request, "since");
    if (ago.at != NULL && (since_ms != 0 || !value_time(ago, &ago_ns)))
        return refuse(request, 400, "since: expected a time such as 90s or 10m, and no since_ms");
    job->since_ns = now_ns > ago_ns ? now_ns - ago_ns : 0;
    return true;
}

static bool read_scope(const struct control_request *request, struct live_report_job *job)
{
    const struct cluster *cluster = request->control->cluster;
    uint64_t from;
    if (!control_query_regions(request, "from", 404, &from))
        return false;
    for (uint32_t i = 0; i < cluster->region_count && from != cluster_region_set(cluster); i++)
        job->from |= (from >> cluster->regions[i].id & 1) << i;
    job->kind = LIVE_REPORT_LOST;
    return control_query_table(request, job->table);
}

static bool read_format(const struct control_request *request, struct live_report_job *job)
{
    static const char *const formats[] = {
        [LIVE_REPORT_HTML] = "html", [LIVE_REPORT_JSON] = "json", [LIVE_REPORT_BOTH] = "both"};
    struct bytes format = parameter(request, "format");
    for (job->kind = LIVE_REPORT_HTML; job->kind < array_len(formats); job->kind++)
        if (format.at == NULL || bytes_is(format, formats[job->kind]))
            return true;
    return refuse(request, 400, "format: expected html, json or both");
}

static bool can_judge(const struct live_report_config *config,
                      const struct control_request *request)
{
    if (!bytes_is(request->method, "GET"))
        return refuse(request, 405, "method not allowed: expected GET");
    if (config->refusal != NULL)
        return refuse(request, 409, config->refusal);
    return config->record->began_ns != 0 || refuse(request, 409, "the run has not begun");
}

bool live_report_api(void *context, struct control_request *request)
{
    const struct live_report_config *config = live_report_config(context);
    struct bytes noun = bytes_text(strcmp(request->path[0], "v1") == 0 ? request->path[1] : "");
    if (request->path_len == 4 && bytes_is(noun, "regions"))
        return config->refusal == NULL && hold(config->watch, request);
    bool lost = bytes_is(noun, "lost");
    if (request->path_len != 2 || !(lost || bytes_is(noun, "live-report")))
        return false;
    struct live_report_job *job = xcalloc(1, sizeof(*job));
    job->exchange = request->exchange;
    if (can_judge(config, request) && read_since(request, job) &&
        (lost ? read_scope(request, job) : read_format(request, job)))
        live_report_enqueue(context, job);
    else
        free(job);
    return true;
}
