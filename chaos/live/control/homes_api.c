/* SPDX-License-Identifier: Apache-2.0 */
/* The routes /v1/homes and /v1/strays. Each makes its change, if it has one, then asks all running
 * Regions for their counts, and answers with the sum. */

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/live/control/control.h"
#include "chaos/live/control/homes_sum.h"
#include "chaos/live/control/region_poll.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "net/query.h"
#include "region/api/harness/home_json.h"

enum { ANSWER_MS_MAX = 10000, CONSOLE_ANSWER_MS_MAX = 1000, TOKEN_BYTES_MAX = 64 };

/* `page` is the query for a page of rows; NULL asks for the counts alone. */
static void poll_with(struct control_request *request, const char *table, const char *page,
                      region_poll_sum *sum, uint32_t timeout_ms)
{
    char *path = text_new("/tidemark/%s?table=%s%s", page ? "strays" : "homes", table ? table : "",
                          page ? page : "");
    region_poll(request, path, table, sum, timeout_ms);
    free(path);
}

static void poll_rules(struct control_request *request, const char *table)
{
    poll_with(request, table, NULL, homes_sum_rules, ANSWER_MS_MAX);
}

static void serve_console(struct control_request *request)
{
    char *page = text_new("&newest=%d", HOMES_CONSOLE_STRAYS);
    poll_with(request, NULL, page, homes_sum_console, CONSOLE_ANSWER_MS_MAX);
    free(page);
}

static void refuse(struct control_request *request, int status, const struct buf *error)
{
    control_fail(request->control, request->exchange, status, "%.*s", (int)error->len,
                 (const char *)error->at);
}

static void change_rules(struct control_request *request, const char *table, bool off)
{
    struct cluster *cluster = request->control->cluster;
    struct buf error cleanup(buf_deinit) = {0};
    if (!off && !home_json_check_set(request->body, cluster_region_set(cluster), &error)) {
        refuse(request, 400, &error);
    } else if (!homes_set(cluster, table, off ? NULL : request->body, &error)) {
        refuse(request, 409, &error);
    } else {
        control_note(request, "homes", NULL, "The home rules of %s are %s.", table,
                     off ? "off" : "set");
        poll_rules(request, table);
    }
}

static void reset_counts(struct control_request *request, const char *table)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (homes_reset(request->control->cluster, table, &error))
        poll_rules(request, table);
    else
        refuse(request, 409, &error);
}

/* No stray that is asked for lies before this time. */
static uint64_t counting_began_ms(json_t *tables, const char *only)
{
    json_int_t earliest_ms = INT64_MAX;
    const char *name;
    json_t *table;
    json_object_foreach(tables, name, table)
    {
        json_int_t since_ms = json_get_integer(table, "since_ms");
        if ((only == NULL || strcmp(name, only) == 0) && since_ms < earliest_ms)
            earliest_ms = since_ms;
    }
    return (uint64_t)earliest_ms;
}

static void list_rows(struct control_request *request, const char *table, bool late)
{
    struct bytes after = query_value(exchange_request(request->exchange)->path, "after");
    uint64_t since_ms = 0;
    uint8_t token[TOKEN_BYTES_MAX];
    if (!control_query_whole(request, "since_ms", 0, INT64_MAX, &since_ms))
        return;
    if (after.len > 2 * sizeof(token) || !hex_decode(after, token)) {
        control_fail(request->control, request->exchange, 400,
                     "after: expected \"next\" of the page before");
        return;
    }
    uint64_t began_ms = counting_began_ms(request->control->cluster->homes.tables, table);
    char *page = text_new("&kind=%s&since_ms=%" PRIu64 "&after=%.*s", late ? "late" : "stray",
                          since_ms > began_ms ? since_ms : began_ms, (int)after.len,
                          after.len > 0 ? (const char *)after.at : "");
    poll_with(request, table, page, late ? homes_sum_late : homes_sum_strays, ANSWER_MS_MAX);
    free(page);
}

static void serve(struct control_request *request, bool strays, const char *table)
{
    bool late = strays && request->path_len == 3 && strcmp(request->path[2], "late") == 0;
    bool move = request->path_len == 4, post = bytes_is(request->method, "POST");
    bool deep = request->path_len == 3 && !late, get = bytes_is(request->method, "GET");
    bool off = bytes_is(request->method, "DELETE");
    if (table != NULL && !table_name_allowed(table))
        control_fail(request->control, request->exchange, 400, "expected " TABLE_NAME_EXPECTED);
    else if (move && post)
        moves_begin(request, table);
    else if (!strays && !move && get)
        poll_rules(request, table);
    else if (!strays && deep && (off || bytes_is(request->method, "PUT")))
        change_rules(request, table, off);
    else if (strays && !deep && get)
        list_rows(request, table, late);
    else if (strays && deep && post)
        reset_counts(request, table);
    else
        control_fail(request->control, request->exchange, 405, "method not allowed: expected %s",
                     move || (strays && deep) ? "POST"
                     : deep                   ? "GET, PUT or DELETE"
                                              : "GET");
}

bool homes_api(struct control_request *request)
{
    uint32_t len = request->path_len;
    bool move =
        len == 4 && strcmp(request->path[1], "homes") == 0 && strcmp(request->path[3], "move") == 0;
    if (len < 2 || (len > 3 && !move) || strcmp(request->path[0], "v1") != 0)
        return false;
    if (strcmp(request->path[1], "homes") == 0) {
        serve(request, false, len > 2 ? request->path[2] : NULL);
        return true;
    }
    if (len == 3 && bytes_is(request->method, "GET") && strcmp(request->path[1], "console") == 0 &&
        strcmp(request->path[2], "homes") == 0) {
        serve_console(request);
        return true;
    }
    if (strcmp(request->path[1], "strays") != 0 ||
        (len == 3 && strcmp(request->path[2], "reset") != 0 &&
         strcmp(request->path[2], "late") != 0))
        return false;
    struct bytes named = query_value(exchange_request(request->exchange)->path, "table");
    char *table = named.len > 0 ? xstrndup((const char *)named.at, named.len) : NULL;
    serve(request, true, table);
    free(table);
    return true;
}
