/* SPDX-License-Identifier: Apache-2.0 */
/* Serves /v1/status and /v1/console, which ask each Region once, and /v1/conflicts, which reads
 * each one's ledger page by page. A dead Region is not asked. One that is silent for a second is
 * shown without figures. Every Region has a copy of the ledger, so each loser is told only once. */

#include <uthash.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/region_json.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/live/cluster/absent.h"
#include "chaos/live/control/routes.h"
#include "chaos/live/status/missing.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/query.h"

enum { STATUS_MS = 1000, PAGE_MS = 10000, PAGE_ROWS = 1000, ROWS_MAX = 1000000 };
#define PAGES_BYTES_MAX (UINT64_C(256) * 1024 * 1024)

enum report_kind { REPORT_STATUS, REPORT_CONSOLE, REPORT_CONFLICTS };

struct ask {
    struct report *report;
    struct region_process *region;
    json_t *response; /* the status, or an array of all conflicts; NULL: nothing */
    char *after;      /* page to ask for; NULL: the first */
    uint32_t rows;    /* a page */
    bool overtaken;   /* its lost writes have been read, and these follow */
};

struct report {
    struct control_request *request;
    enum report_kind kind;
    uint32_t newest;     /* so many of the last conflicts; 0: all */
    uint32_t waiting;    /* asks without their last answer */
    json_t *pairs;       /* the rows that are kept, by their two writes */
    json_t *items;       /* has the name of each item with a lost write */
    uint64_t bytes;      /* of these rows, about */
    const char *failure; /* of the whole */
    uint32_t ask_count;  /* the Regions at the beginning: the cluster may grow meanwhile */
    struct ask asks[];
};

static void ask_next(struct ask *ask);
static void finish(struct report *report);
static bool join_copy(json_t *pairs, json_t *row);

static void ask_done(struct ask *ask)
{
    struct report *report = ask->report;
    check(report->waiting > 0);
    if (--report->waiting == 0)
        finish(report);
}

/* ---- Asking ---- */

static bool take_page(struct ask *ask, json_t *page, size_t bytes)
{
    json_t *rows = json_object_get(page, "conflicts");
    json_t *next = json_object_get(page, "next");
    if (!json_is_array(rows))
        return false;
    if (ask->response == NULL)
        ask->response = json_array();
    size_t i;
    json_t *row;
    json_array_foreach(rows, i, row)
    {
        if (!missing_wants(ask->report->items, row, ask->overtaken) ||
            join_copy(ask->report->pairs, row))
            continue;
        json_array_append(ask->response, row);
        ask->report->bytes += bytes / json_array_size(rows);
    }
    free(ask->after);
    ask->after = json_is_string(next) ? xstrdup(json_string_value(next)) : NULL;
    return true;
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct ask *ask = context;
    struct report *report = ask->report;
    json_t *response = answer->status == 200 ? region_json_parse(answer->body) : NULL;
    if (report->kind != REPORT_CONFLICTS) {
        ask->response = response;
        region_keep_status(ask->region, response);
        ask_done(ask);
        return;
    }
    bool good = response != NULL && take_page(ask, response, answer->body.len);
    json_decref(response);
    if (!good && ask->rows > 1 &&
        ask->region->state == REGION_RUNNING) { /* items of 400 KB: the page was too large */
        ask->rows = ask->rows / 16 + 1;
        ask_next(ask);
    } else if (!good) {
        report->failure =
            "a region did not tell its conflicts: see `tidemark status`, and ask again";
        ask_done(ask);
    } else if (report->bytes > PAGES_BYTES_MAX || json_array_size(ask->response) > ROWS_MAX) {
        report->failure = "there are more conflicts than can be merged at once: read each region's "
                          "own /tidemark/conflicts page by page";
        ask_done(ask);
    } else if (ask->after != NULL && report->failure == NULL) {
        ask_next(ask);
    } else if (!ask->overtaken && report->newest == 0 && report->failure == NULL &&
               json_object_size(report->items) > 0) {
        ask->overtaken = true;
        ask_next(ask);
    } else {
        ask_done(ask);
    }
}

static void ask_next(struct ask *ask)
{
    struct buf path cleanup(buf_deinit) = {0};
    bool conflicts = ask->report->kind == REPORT_CONFLICTS;
    if (conflicts) {
        buf_printf(&path, "/tidemark/conflicts?%s=%u", ask->report->newest > 0 ? "newest" : "limit",
                   ask->rows);
        buf_append_text(&path, ask->overtaken ? "&kind=overtaken" : "");
        if (ask->after != NULL) {
            buf_append_text(&path, "&after=");
            text_percent_encode(ask->after, &path);
        }
    } else {
        buf_append_text(&path, "/tidemark/status");
    }
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(ask->region->dial)},
        {bytes_literal("accept"), bytes_literal("application/json")},
    };
    const struct client_call call = {.method = bytes_literal("GET"),
                                     .path = buf_view(&path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .timeout_ms = conflicts ? PAGE_MS : STATUS_MS};
    client_send(ask->region->admin, &call, on_answer, ask);
}

static void start(struct control_request *request, enum report_kind kind, uint32_t newest)
{
    struct cluster *cluster = request->control->cluster;
    struct report *report =
        xcalloc(1, sizeof(*report) + cluster->region_count * sizeof(report->asks[0]));
    report->request = request;
    report->kind = kind;
    report->newest = newest;
    report->waiting = 1;
    report->ask_count = cluster->region_count;
    report->pairs = json_object();
    report->items = json_object();
    for (uint32_t i = 0; i < report->ask_count; i++) {
        struct ask *ask = &report->asks[i];
        *ask = (struct ask){.report = report,
                            .region = &cluster->regions[i],
                            .rows = newest > 0 ? newest : PAGE_ROWS};
        /* A paused region can't answer; it is shown as paused. */
        if (ask->region->state != REGION_RUNNING)
            continue;
        report->waiting++;
        ask_next(ask);
    }
    ask_done(&report->asks[0]);
}

void status_api_status(struct control_request *request)
{
    start(request, request->route->variant ? REPORT_CONSOLE : REPORT_STATUS, 0);
}

/* `newest` counts only at the start of the query, and nothing may follow it. */
void status_api_conflicts(struct control_request *request)
{
    struct bytes path = exchange_request(request->exchange)->path, name = bytes_literal("?newest=");
    size_t route_len = query_strip(path).len;
    struct bytes query = bytes_make(path.at + route_len, path.len - route_len);
    uint64_t newest = 0;
    if (!bytes_starts_with(query, name) ||
        (value_whole(bytes_make(query.at + name.len, query.len - name.len), &newest) &&
         newest > 0 && newest <= PAGE_ROWS))
        start(request, REPORT_CONFLICTS, (uint32_t)newest);
    else
        control_refuse(request, 400, "newest: expected a number from 1 to %d", PAGE_ROWS);
}

/* ---- Status ---- */

static void copy_as(json_t *to, const char *name, json_t *from, const char *field)
{
    json_t *value = json_object_get(from, field);
    json_object_set(to, name, value == NULL ? json_null() : value);
}

static void copy(json_t *to, json_t *from, const char *field)
{
    copy_as(to, field, from, field);
}

static void add_replication(json_t *all, const struct ask *ask)
{
    static const char *const fields[] = {"to", "pending", "oldest_ms", "lag_p50_ms", "lag_p99_ms"};
    size_t i, j;
    json_t *table, *peer;
    json_array_foreach(json_object_get(ask->response, "tables"), i, table)
    {
        json_array_foreach(json_object_get(table, "replication"), j, peer)
        {
            json_t *line = json_object();
            copy_as(line, "table", table, "name");
            json_object_set_new(line, "from", json_string(ask->region->name));
            for (size_t k = 0; k < array_len(fields); k++)
                copy(line, peer, fields[k]);
            json_array_append_new(all, line);
        }
    }
}

/* Each member's own view of each partition of a strong table. */
static void add_groups(json_t *all, const struct ask *ask)
{
    static const char *const fields[] = {"table", "partition", "members", "leader",
                                         "leads", "term",      "commit",  "applied",
                                         "last",  "standing",  "witness", "pending"};
    size_t i;
    json_t *group;
    json_array_foreach(json_object_get(ask->response, "groups"), i, group)
    {
        json_t *line = json_object();
        json_object_set_new(line, "region", json_string(ask->region->name));
        for (size_t k = 0; k < array_len(fields); k++)
            copy(line, group, fields[k]);
        json_array_append_new(all, line);
    }
}

/* Each region's own view of each of its tables. */
static void add_tables(json_t *all, const struct ask *ask)
{
    static const char *const fields[] = {"name", "status", "items", "bytes", "replicas"};
    size_t i;
    json_t *table;
    json_array_foreach(json_object_get(ask->response, "tables"), i, table)
    {
        json_t *line = json_object();
        json_object_set_new(line, "region", json_string(ask->region->name));
        for (size_t k = 0; k < array_len(fields); k++)
            copy(line, table, fields[k]);
        json_array_append_new(all, line);
    }
}

/* What the console shows beside the status. */
static void add_console(json_t *all, const struct report *report)
{
    const struct control_run *run = report->request->control->run;
    json_t *tables = json_array();
    for (uint32_t i = 0; i < report->ask_count; i++)
        add_tables(tables, &report->asks[i]);
    json_object_set_new(all, "tables", tables);
    json_object_set_new(all, "faults", run == NULL ? json_array() : run->faults(run->context));
}

static json_t *status_of(struct report *report)
{
    struct cluster *cluster = report->request->control->cluster;
    bool console = report->kind == REPORT_CONSOLE;
    json_t *regions = json_array(), *links = json_array(), *replication = json_array();
    json_t *groups = json_array();
    for (uint32_t i = 0; i < report->ask_count; i++) {
        const struct ask *ask = &report->asks[i];
        json_t *region = cluster_api_region(ask->region);
        copy_as(region, "conflicts", json_object_get(ask->response, "conflicts"), "rows");
        status_describe_region(ask->response, region);
        if (console) {
            copy_as(region, "clock_offset_ms", json_object_get(ask->response, "clock"),
                    "offset_ms");
            copy_as(region, "clock_rate_ppm", json_object_get(ask->response, "clock"), "rate_ppm");
        }
        json_array_append_new(regions, region);
        add_replication(replication, ask);
        add_groups(groups, ask);
    }
    for (uint32_t i = 0; i < report->ask_count * (report->ask_count - 1); i++)
        json_array_append_new(links, cluster_api_link(&cluster->links[i]));
    json_t *all =
        json_pack("{s:o, s:o, s:o, s:o, s:o*}", "regions", regions, "links", links, "replication",
                  replication, "groups", groups, "absent_replicas", absent_replicas(cluster));
    if (console)
        add_console(all, report);
    return all;
}

/* ---- Conflicts ---- */

struct loss {
    char *id; /* table, key, version of the loser */
    json_t *row;
    UT_hash_handle hh;
};

static const char *text_of(json_t *row, const char *part, const char *field)
{
    return json_get_text_or(part == NULL ? row : json_object_get(row, part), field, "");
}

static int64_t detected_ms(json_t *row)
{
    return json_get_integer(row, "detected_at_ms");
}

/* A region that saw a later winner knows more; of two that know the same, the first to notice
 * tells. */
static bool tells_more(json_t *row, json_t *than)
{
    int order = strcmp(text_of(row, "winner", "order"), text_of(than, "winner", "order"));
    return order != 0 ? order > 0 : detected_ms(row) < detected_ms(than);
}

/* False: the row is the first of its two writes. Else the first one takes from it an earlier
 * detection and a later version of the item. */
static bool join_copy(json_t *pairs, json_t *row)
{
    struct buf name cleanup(buf_deinit) = {0};
    char *item = missing_item_name(row);
    buf_printf(&name, "%s %s %s", item, text_of(row, "winner", "order"),
               text_of(row, "loser", "order"));
    buf_append_u8(&name, 0);
    free(item);
    json_t *first = json_object_get(pairs, (const char *)name.at);
    if (first == NULL) {
        json_object_set(pairs, (const char *)name.at, row);
        return false;
    }
    if (tells_more(row, first)) {
        copy(first, row, "detected_in");
        copy(first, row, "detected_at_ms");
    }
    if (strcmp(text_of(row, "current", "order"), text_of(first, "current", "order")) > 0)
        copy(first, row, "current");
    return true;
}

static void add_loss(struct loss **losses, json_t *row)
{
    if (!json_is_object(row) || missing_hides(row))
        return;
    char *key =
        json_dumps(json_object_get(row, "key"), JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    struct buf id;
    buf_init(&id);
    buf_printf(&id, "%s\n%s\n%s", text_of(row, NULL, "table"), key == NULL ? "" : key,
               text_of(row, "loser", "version"));
    buf_append_u8(&id, 0);
    free(key);
    struct loss *loss;
    HASH_FIND_STR(*losses, (const char *)id.at, loss);
    if (loss == NULL) {
        loss = xcalloc(1, sizeof(*loss));
        loss->id = (char *)steal(&id.at);
        loss->row = row;
        HASH_ADD_KEYPTR(hh, *losses, loss->id, strlen(loss->id), loss);
    } else {
        if (tells_more(row, loss->row))
            loss->row = row;
        buf_deinit(&id);
    }
}

static int by_time(const void *a, const void *b)
{
    const struct loss *x = *(struct loss *const *)a, *y = *(struct loss *const *)b;
    int64_t p = detected_ms(x->row), q = detected_ms(y->row);
    if (p != q)
        return p < q ? -1 : 1;
    return strcmp(x->id, y->id);
}

static json_t *side(json_t *row, const char *name)
{
    json_t *from = json_object_get(row, name), *to = json_object();
    copy(to, from, "region");
    copy(to, from, "version");
    copy(to, from, "item");
    if (json_object_get(from, "expired"))
        copy(to, from, "expired");
    return to;
}

static json_t *loss_encode(json_t *row)
{
    json_t *to = json_object();
    copy(to, row, "table");
    copy(to, row, "key");
    copy(to, row, "kind");
    copy(to, row, "detected_in");
    copy(to, row, "detected_at_ms");
    if (json_object_get(row, "missing"))
        copy(to, row, "missing");
    json_object_set_new(to, "winner", side(row, "winner"));
    json_object_set_new(to, "loser", side(row, "loser"));
    return to;
}

json_t *status_api_merge(json_t *const *rows_of, uint32_t region_count)
{
    struct loss *losses = NULL, *loss, *spare;
    for (uint32_t i = 0; i < region_count; i++) {
        size_t j;
        json_t *row;
        json_array_foreach(rows_of[i], j, row) add_loss(&losses, row);
    }
    size_t count = HASH_COUNT(losses), at = 0;
    struct loss **sorted = xcalloc(count, sizeof(struct loss *));
    HASH_ITER(hh, losses, loss, spare)
    sorted[at++] = loss;
    qsort(sorted, count, sizeof(struct loss *), by_time);
    json_t *all = json_array();
    for (size_t i = 0; i < count; i++)
        json_array_append_new(all, loss_encode(sorted[i]->row));
    HASH_ITER(hh, losses, loss, spare)
    {
        HASH_DEL(losses, loss);
        free(loss->id);
        free(loss);
    }
    free(sorted);
    return all;
}

static json_t *conflicts_of(struct report *report)
{
    json_t *rows_of[REGION_ID_MAX];
    uint32_t count = report->ask_count;
    for (uint32_t i = 0; i < count; i++)
        rows_of[i] = report->asks[i].response;
    if (report->newest == 0)
        missing_mark(rows_of, count);
    json_t *all = status_api_merge(rows_of, count);
    while (report->newest > 0 && json_array_size(all) > report->newest)
        json_array_remove(all, 0);
    return all;
}

/* Which regions have said nothing; empty when all have spoken. */
static void name_silent(const struct report *report, struct buf *note)
{
    for (uint32_t i = 0; i < report->ask_count; i++) {
        const struct ask *ask = &report->asks[i];
        if (ask->response == NULL && !region_is_forgotten(ask->region))
            buf_printf(note, "%s%s", note->len == 0 ? "without word from " : ", ",
                       ask->region->name);
    }
}

/* The same as a clause, with times in UTC, of the regions that have a ledger. */
static void tell_silent(const struct report *report, struct buf *to)
{
    for (uint32_t i = 0; i < report->ask_count; i++) {
        const struct region_process *region = report->asks[i].region;
        unsigned second = (unsigned)(region->silent_ms / 1000 % (24 * 3600));
        if (report->asks[i].response != NULL || region->witness || region_is_forgotten(region))
            continue;
        buf_printf(to, "%s%s has not answered", to->len == 0 ? "" : "; ", region->name);
        if (region->silent_ms > 0)
            buf_printf(to, " since %02u:%02u:%02u", second / 3600, second / 60 % 60, second % 60);
        buf_append_text(to, " and may know of more");
    }
}

static void finish(struct report *report)
{
    struct buf note cleanup(buf_deinit) = {0};
    struct buf silent cleanup(buf_deinit) = {0};
    bool conflicts = report->kind == REPORT_CONFLICTS;
    if (conflicts) {
        name_silent(report, &note);
        tell_silent(report, &silent);
    }
    if (report->failure != NULL)
        control_refuse(report->request, 503, "%s", report->failure);
    else
        control_reply_as(report->request,
                         (struct control_head){200, buf_view(&note), buf_view(&silent)},
                         conflicts ? conflicts_of(report) : status_of(report));
    json_decref(report->pairs);
    json_decref(report->items);
    for (uint32_t i = 0; i < report->ask_count; i++) {
        json_decref(report->asks[i].response);
        free(report->asks[i].after);
    }
    free(report);
}
