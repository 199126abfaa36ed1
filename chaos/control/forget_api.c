/* SPDX-License-Identifier: Apache-2.0 */
/* The steps after a Region is forgotten: wait until the running survivors hold the same of its
 * logs, have its disk read, answer. A complete report from the disk is kept and given again, since
 * the survivors' positions go when their tables are deleted. */

#include "chaos/control/forget.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/base/os/handle.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/cluster/store_action.h"
#include "chaos/control/routes.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { PAUSE_MS_MIN = 5, PAUSE_MS_MAX = 500, REPORT_BYTES_MAX = 16 << 20 };

/* In DATA/lost. The first three are the reader's (region/process/admin/lost_list.h), and are
 * removed. */
enum { FILE_HELD, FILE_LIST, FILE_SUMS, FILE_WRITES, FILE_REPORT, FILE_STEM, FILE_COUNT };
static const char *const suffixes[FILE_COUNT] = {".held", ".list", ".sums", ".ndjson", ".json", ""};

struct forgetting {
    struct region_process *region;
    struct control_request *request;
    uint64_t wait_ms;
    uint64_t asked; /* the survivors that were up when the last round began */
    uv_timer_t timer;
    struct process *reader;
    json_t *report;
    char *paths[FILE_COUNT];
};

static void finish(struct forgetting *forgetting)
{
    struct region_process *region = forgetting->region;
    for (size_t i = 0; i <= FILE_SUMS; i++)
        unlink(forgetting->paths[i]);
    region->forgetting = NULL;
    if (region->cluster->stopping) {
        control_refuse(forgetting->request, REFUSAL_INTERRUPTED,
                       "region %s is forgotten, but the cluster is stopping: repeat the command "
                       "after its next start",
                       region->name);
    } else if (region->cluster->resetting) {
        control_refuse(forgetting->request, REFUSAL_INTERRUPTED,
                       "the cluster is being reset, which brings region %s back", region->name);
    } else {
        json_object_set_new(forgetting->report, "homes",
                            homes_tables_of(region->cluster, region->id, NULL));
        control_reply(forgetting->request, steal(&forgetting->report));
    }
    for (size_t i = 0; i < FILE_COUNT; i++)
        free(forgetting->paths[i]);
    json_decref(forgetting->report);
    handle_close(&forgetting->timer, forgetting);
}

/* ---- The disk ---- */

static json_t *load(const char *path)
{
    struct buf text cleanup(buf_deinit) = {0};
    return file_read(path, REPORT_BYTES_MAX, &text)
               ? json_loadb((const char *)text.at, text.len, 0, NULL)
               : NULL;
}

static void on_read(void *context, int code, int signal)
{
    struct forgetting *forgetting = context;
    struct region_process *region = forgetting->region;
    char *const *paths = forgetting->paths;
    json_t *sums cleanup(json_release) = code == 0 && signal == 0 ? load(paths[FILE_SUMS]) : NULL;
    if (json_is_array(sums) && rename(paths[FILE_LIST], paths[FILE_WRITES]) == 0) {
        forget_report_take_sums(forgetting->report, sums, paths[FILE_WRITES]);
        (void)json_dump_file(forgetting->report, paths[FILE_REPORT], JSON_COMPACT);
    }
    finish(forgetting);
    if (cluster_interruption(region->cluster) != NULL)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

static bool start_reader(struct forgetting *forgetting, const struct positions *sample)
{
    const struct region_process *region = forgetting->region;
    const struct cluster *cluster = region->cluster;
    char *directory cleanup(text_release) = text_new("%s/lost", cluster->data);
    struct text_list argv cleanup(text_list_deinit) = {0};
    text_list_add(&argv, "%stidemark-region", cluster->programs);
    text_list_extend(&argv, "--region", region->name, "--data", NULL);
    text_list_add(&argv, "%s/%s", cluster->data, region->name);
    text_list_extend(&argv, "--list-lost", forgetting->paths[FILE_STEM], NULL);
    region_store_arguments(region, &argv);
    const struct process_events events = {
        .exited = on_read, .context = forgetting, .errors = cluster->log_fd};
    json_t *held cleanup(json_release) = forget_report_held(sample);
    if (paths_make(directory, 0700) &&
        json_dump_file(held, forgetting->paths[FILE_HELD], JSON_COMPACT) == 0)
        forgetting->reader = process_start(cluster->loop, argv.at, NULL, &events);
    if (forgetting->reader == NULL)
        fprintf(stderr, "tidemark: the lost writes cannot be listed in %s: %s\n", directory,
                strerror(errno));
    return forgetting->reader != NULL;
}

/* ---- The survivors' exchange ---- */

static bool is_exchanged(const struct forgetting *forgetting, const struct positions_result *result)
{
    /* No replica is filled while a member is down, so then only writes are waited for. */
    bool all_up = forgetting->asked == cluster_survivors(forgetting->region->cluster);
    for (uint32_t i = 0; i < result->gap.lack_count; i++)
        if (all_up || result->gap.lacks[i].kind == POSITIONS_WRITES)
            return false;
    return (forgetting->asked & ~forget_report_settled(forgetting->region, result->now)) == 0;
}

static void ask(uv_timer_t *timer);

static void on_positions(void *context, const struct positions_result *result)
{
    struct forgetting *forgetting = context;
    uint64_t waited_ms = (uv_hrtime() - forgetting->request->began_ns) / 1000000;
    if (result == NULL) {
        finish(forgetting);
        return;
    }
    if (!is_exchanged(forgetting, result) && waited_ms < forgetting->wait_ms &&
        !exchange_abandoned(forgetting->request->exchange)) {
        uint64_t pause_ms = PAUSE_MS_MIN + waited_ms / 4;
        uv_timer_start(&forgetting->timer, ask, pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX,
                       0);
        return;
    }
    forgetting->report = forget_report_new(forgetting->region, result->now, &result->gap);
    /* Rows that a reset has yet to put back would give a wrong list. */
    if (!region_has_store(forgetting->region) ||
        store_action_due(forgetting->region) == STORE_ACTION_RESTORE ||
        !start_reader(forgetting, result->now))
        finish(forgetting);
}

/* Each round takes a new sample: positions from before a survivor had settled may be too low. */
static void ask(uv_timer_t *timer)
{
    struct forgetting *forgetting = container_of(timer, struct forgetting, timer);
    struct cluster *cluster = forgetting->region->cluster;
    forgetting->asked = 0;
    cluster_each(region, cluster)
        if (region->state == REGION_RUNNING || region->state == REGION_STARTING)
            forgetting->asked |= UINT64_C(1) << region->id;
    forgetting->asked &= cluster_region_set(cluster);
    const struct positions_goal goal = {.sources = forgetting->asked,
                                        .holders = forgetting->asked,
                                        .origin = forgetting->region->id};
    positions_wait(cluster, &goal, 0, NULL, on_positions, forgetting);
}

/* ---- The route ---- */

static void begin(struct control_request *request, struct region_process *region, uint64_t wait_ms)
{
    struct forgetting *forgetting = region->forgetting = xmalloc(sizeof(*forgetting));
    *forgetting = (struct forgetting){.region = region,
                                      .request = request,

                                      .wait_ms = wait_ms};
    for (size_t i = 0; i < FILE_COUNT; i++)
        forgetting->paths[i] = region_lost_path(region, suffixes[i]);
    check(uv_timer_init(&region->cluster->loop->uv, &forgetting->timer) == 0);
    json_t *kept = load(forgetting->paths[FILE_REPORT]);
    if (json_get_flag(kept, "complete") &&
        json_get_whole(kept, "generation") == region_generation(region).number &&
        access(forgetting->paths[FILE_WRITES], F_OK) == 0) {
        forgetting->report = kept;
        finish(forgetting);
        return;
    }
    json_decref(kept);
    ask(&forgetting->timer);
}

void forget_api(struct control_request *request)
{
    struct region_process *region = request->region;
    struct buf error cleanup(buf_deinit) = {0};
    uint64_t wait_ms = FORGET_WAIT_MS_DEFAULT;
    if (!control_query_whole(request, "wait_ms", 0, FORGET_WAIT_MS_MAX, &wait_ms))
        return;
    if (request->control->of_run)
        buf_append_text(&error, "a run can count only the losses that its scenario causes");
    else if (region->forgetting != NULL)
        buf_printf(&error, "another `tidemark region forget %s` has not ended yet", region->name);
    else if (!region_is_forgotten(region) && region_forget(region, &error))
        control_note(request, "forget", region, "%s is forgotten.", region->name);
    if (error.len > 0)
        control_refuse(request, REFUSAL_WRONG_STATE, "%s", buf_text(&error));
    else
        begin(request, region, wait_ms);
}

void forget_stop(struct cluster *cluster)
{
    cluster_each(region, cluster) {
        struct forgetting *forgetting = region->forgetting;
        if (forgetting != NULL && forgetting->reader != NULL)
            process_signal(forgetting->reader, SIGKILL);
        else if (forgetting != NULL)
            finish(forgetting);
    }
}
