/* SPDX-License-Identifier: Apache-2.0 */
/* Serves POST /v1/tables, which does what `tidemark tables load` does with files that come in its
 * body. A worker thread reads and checks them, since that can take a second. The loader then sends
 * them to the front door, and the baseline is taken last. One load is under way at a time. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/parameters.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/control/routes.h"
#include "chaos/tables/load.h"
#include "chaos/template/sources.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/item.h"

enum { FILES_MAX = 2500, NAME_BYTES_MAX = 1024, REFUSAL_BYTES_MAX = 1000 };

#define EXPECTED_BODY                                                                              \
    "expected {\"tables\": {FILE: TEXT}, \"items\": {TABLE: {FILE: TEXT}}, \"parameters\": "       \
    "{NAME: TEXT}} with at least one file of tables"

struct tables_job {
    struct control *control;
    struct control_request *request; /* NULL: a reset or a stop has ended it */
    struct table_load *load;         /* NULL: it has not begun */
    bool loading;
    uv_work_t work;
    uv_timer_t closer; /* a load cannot be freed within its own callback */
    struct baseline_wait baseline;
    /* The worker thread owns these while it runs. */
    struct buf body, error;
    struct table_plans plans;
    bool good;
};

/* ---- The body ---- */

/* `table` is NULL for files of tables. Several tables may have their items in one file. */
static bool add_files(json_t *files, const char *table, struct table_sources *to, struct buf *error)
{
    if (json_object_size(files) == 0 || (table != NULL && strchr(table, '=') != NULL))
        return text_fail(error, EXPECTED_BODY);
    json_each_member(name, text, files) {
        const json_t *known = json_object_get(to->texts, name);
        if (!json_is_string(text))
            return text_fail(error, EXPECTED_BODY);
        if (*name == 0 || strlen(name) > NAME_BYTES_MAX)
            buf_printf(error, "the name of a file must have 1 to %d bytes", NAME_BYTES_MAX);
        else if (known != NULL && !json_equal(known, text))
            buf_printf(error, "two different files have the name %s", name);
        else if (json_array_size(to->tables) + json_array_size(to->items) == FILES_MAX)
            buf_printf(error, "the body has more than %d files", FILES_MAX);
        if (error->len > 0)
            return false;
        json_object_set(to->texts, name, text);
        json_array_append_new(table == NULL ? to->tables : to->items,
                              table == NULL ? json_string(name)
                                            : json_sprintf("%s=%s", table, name));
    }
    return true;
}

static bool read_sources(json_t *body, struct table_sources *to, struct buf *error)
{
    json_t *tables, *items = NULL, *parameters = NULL;
    if (json_unpack(body, "{s:o, s?o, s?o !}", "tables", &tables, "items", &items, "parameters",
                    &parameters) != 0 ||
        (items != NULL && !json_is_object(items)) ||
        (parameters != NULL && !json_is_object(parameters)))
        return text_fail(error, EXPECTED_BODY);
    json_each_member(name, value, parameters) {
        if (!json_is_string(value) || strchr(name, '=') != NULL)
            return text_fail(error, EXPECTED_BODY);
        parameters_append(&to->parameters, name, json_string_value(value));
    }
    json_each_member(name, value, items)
        if (!add_files(value, name, to, error))
            return false;
    return add_files(tables, NULL, to, error);
}

static void read_body(uv_work_t *work)
{
    struct tables_job *job = container_of(work, struct tables_job, work);
    struct table_sources sources cleanup(sources_deinit) = {.tables = json_array(),
                                                            .items = json_array(),
                                                            .parameters = json_array(),
                                                            .texts = json_object()};
    if (json_limit_exceeded(buf_view(&job->body))) {
        job->good = text_fail(&job->error, "the body has " JSON_LIMIT_REFUSAL);
        return;
    }
    json_error_t mistake;
    json_t *body cleanup(json_release) =
        json_loadb((const char *)job->body.at, job->body.len, JSON_REJECT_DUPLICATES, &mistake);
    if (body == NULL)
        buf_printf(&job->error, "the body is not JSON (byte %d): " EXPECTED_BODY, mistake.position);
    job->good = body != NULL && read_sources(body, &sources, &job->error) &&
                sources_read(&sources, &job->plans, &job->error);
}

/* ---- The end ---- */

static void on_closed(uv_handle_t *closer)
{
    struct tables_job *job = container_of((uv_timer_t *)closer, struct tables_job, closer);
    load_free(job->load);
    plans_deinit(&job->plans);
    buf_deinit(&job->body);
    buf_deinit(&job->error);
    free(job);
}

/* The caller answers the request. */
static struct control_request *take_request(struct tables_job *job)
{
    job->control->tables_job = NULL;
    return steal(&job->request);
}

static json_t *notes_of(struct table_plans *plans)
{
    json_t *lines = json_array();
    char *text cleanup(text_release) = xstrndup(buf_text(&plans->notes), plans->notes.len), *rest;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
        json_array_append_new(lines, text_json_new(line));
    return lines;
}

/* `error` is NULL after a success. */
static void finish(struct tables_job *job, enum refusal refusal, const char *prefix,
                   const char *error)
{
    if (job->request != NULL && error == NULL) {
        control_reply(take_request(job), json_pack("{s:o, s:o}", "tables", load_report(job->load),
                                                   "notes", notes_of(&job->plans)));
    } else if (job->request != NULL) {
        struct bytes shown = utf8_prefix(bytes_text(error), REFUSAL_BYTES_MAX);
        shown.len -= shown.len > 0 && shown.at[shown.len - 1] == '\n';
        control_refuse(take_request(job), refusal, "%s%.*s", prefix, (int)shown.len,
                       (const char *)shown.at);
    }
    uv_close((uv_handle_t *)&job->closer, on_closed);
}

void tables_api_stop(struct control *control)
{
    struct tables_job *job = control->tables_job;
    if (job == NULL)
        return;
    const char *why = cluster_interruption(control->cluster);
    control_refuse(take_request(job), REFUSAL_INTERRUPTED, "%s",
                   why != NULL ? why : "the cluster is stopping");
    if (job->loading) { /* the worker thread and the baseline call back in any case */
        load_cancel(job->load);
        uv_close((uv_handle_t *)&job->closer, on_closed);
    }
}

/* ---- The stages ---- */

static void on_taken(struct baseline_wait *wait, const char *error)
{
    finish(container_of(wait, struct tables_job, baseline), REFUSAL_WRONG_STATE,
           "no baseline was taken: ", error);
}

static void on_loaded(void *context, const char *error)
{
    struct tables_job *job = context;
    job->loading = false;
    job->baseline.done = on_taken;
    if (error == NULL && life_api_has_baseline(job->control))
        baseline_take(job->control->cluster, &job->baseline);
    else
        finish(job, REFUSAL_WRONG_STATE, "", error);
}

static void on_read(uv_work_t *work, int status)
{
    struct tables_job *job = container_of(work, struct tables_job, work);
    check(status == 0);
    buf_deinit(&job->body);
    if (job->request == NULL || !job->good) {
        finish(job, REFUSAL_BAD_FILE, "", buf_text(&job->error));
        return;
    }
    struct cluster *cluster = job->control->cluster;
    char door[ADDRESS_MAX], control[ADDRESS_MAX];
    control_find_addresses(job->control, door, control);
    job->loading = true;
    job->load =
        load_start(cluster->loop, (struct caller_addresses){door, control, cluster->auth.key},
                   &job->plans, on_loaded, job);
}

void tables_api_load(struct control_request *request)
{
    struct control *control = request->control;
    struct cluster *cluster = control->cluster;
    if (cluster->stopping) {
        control_refuse(request, REFUSAL_INTERRUPTED, "%s", cluster_interruption(cluster));
        return;
    }
    if (control->tables_job != NULL) {
        control_refuse(request, REFUSAL_BUSY,
                       "another load is under way: ask again when it has ended");
        return;
    }
    struct tables_job *job = control->tables_job = xmalloc(sizeof(*job));
    *job = (struct tables_job){.control = control, .request = request};
    buf_append_bytes(&job->body, exchange_request(request->exchange)->body);
    plans_init(&job->plans, cluster->regions[0].id, &cluster->config->accounts);
    check(uv_timer_init(&cluster->loop->uv, &job->closer) == 0);
    check(uv_queue_work(&cluster->loop->uv, &job->work, read_body, on_read) == 0);
}
