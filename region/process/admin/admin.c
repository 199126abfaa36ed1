/* SPDX-License-Identifier: Apache-2.0 */
/* Routes and their guard. A browser sends a page's requests to whatever address the page names,
 * loopback included, so a route that changes something refuses what a page has asked for: such a
 * request bears an Origin, and from current browsers Sec-Fetch-Site. Programs send neither. Other
 * machines may look, but change nothing, whatever address the Region listens on. */

#include "region/process/admin/admin.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include <jansson.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "net/browser.h"
#include "net/cors.h"
#include "net/query.h"

enum { CONFLICTS_LIMIT = 100, CONFLICTS_LIMIT_MAX = 1000, CLOCK_BODY_MAX = 4096 };
enum { ITEMS_LIMIT = 1000, ITEMS_LIMIT_MAX = 10000 };
#define BAD_TOKEN "after: expected the token of a page before, or nothing"

void admin_respond(struct exchange *exchange, int status, const char *type, const struct buf *body)
{
    struct http_header headers[3 + CORS_HEADERS_MAX] = {
        {bytes_literal("server"), bytes_literal("tidemark")},
        {bytes_literal("content-type"), bytes_text(type)},
        {bytes_literal("cache-control"), bytes_literal("no-store")},
    };
    uint32_t count = 3 + cors_headers(exchange_request(exchange), headers + 3);
    exchange_respond(exchange, status, headers, count, buf_view(body));
}

/* {"error":"..."}; the text holds nothing that JSON would have to escape. */
void admin_respond_error(struct exchange *exchange, int status, const char *text)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    buf_printf(&body, "{\"error\":\"%s\"}\n", text);
    admin_respond(exchange, status, "application/json", &body);
}

/* ---- Requests ---- */

bool admin_parse_count(struct bytes text, uint32_t min, uint32_t max, uint32_t *ret)
{
    uint64_t value = 0;
    if (text.len == 0 || text.len > 9)
        return false;
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] < '0' || text.at[i] > '9')
            return false;
        value = value * 10 + (text.at[i] - '0');
    }
    if (value < min || value > max)
        return false;
    *ret = (uint32_t)value;
    return true;
}

/* No page of ours changes anything, so any page is another site's: comparing its Origin with our
 * Host would only let in one whose name has been made to point here. */
bool admin_from_a_page(const struct http_request *request)
{
    return http_request_header(request, "origin").len > 0 ||
           http_request_header(request, "sec-fetch-site").len > 0;
}

/* ---- PUT /tidemark/clock ---- */

/* Tells when a clock that was ahead has left the versions ahead of both itself and the machine's.
 * They may lead by a little at any time, since they follow those of peers. */
static void write_versions_ahead(const struct admin *admin, struct buf *to)
{
    uint64_t floor_ms = region_version_floor_ms(driver_core(admin->driver));
    uint64_t machine_ms = admin->loop->wall_ms;
    uint64_t own_ms = clock_wall_ms(admin->clock, machine_ms);
    uint64_t usual_ms = admin->config->core.clock_ahead_ms_max + HLC_RESERVATION_MS;
    if (floor_ms > own_ms + usual_ms && floor_ms > machine_ms + usual_ms)
        buf_printf(to, ",\"versions_ahead_ms\":%" PRIu64, floor_ms - machine_ms);
}

static void handle_clock(struct admin *admin, struct exchange *exchange)
{
    const struct http_request *request = exchange_request(exchange);
    if (admin_from_a_page(request)) {
        admin_respond_error(exchange, 403, "requests made by a web page are refused");
        return;
    }
    if (request->body.len > CLOCK_BODY_MAX) {
        admin_respond_error(exchange, 413, "the body is too large");
        return;
    }
    json_t *body =
        json_loadb((const char *)request->body.at, request->body.len, JSON_REJECT_DUPLICATES, NULL);
    bool good = clock_set_json(admin->clock, admin->loop->wall_ms, body);
    json_decref(body);
    if (!good) {
        admin_respond_error(exchange, 400, "expected " CLOCK_JSON_EXPECTED ", both optional");
        return;
    }
    /* Point-in-time recovery must see a setback when it happens (region/data/window.h). And a wait
     * of region/catalog/denial.h must end before its cause can. */
    driver_push(admin->driver, &(struct region_input){.kind = REGION_TIMEOUT, .clock_set = true},
                0);
    int64_t offset_ms = admin->clock->offset_ms, rate_ppm = admin->clock->rate_ppm;
    log_line(admin->log, TRACE_INFO, "clock: offset %" PRId64 " ms, rate %" PRId64 " ppm",
             offset_ms, rate_ppm);
    struct buf answer cleanup(buf_deinit);
    buf_init(&answer);
    buf_printf(&answer, "{\"offset_ms\":%" PRId64 ",\"rate_ppm\":%" PRId64, offset_ms, rate_ppm);
    write_versions_ahead(admin, &answer);
    buf_append_text(&answer, "}\n");
    admin_respond(exchange, 200, "application/json", &answer);
}

/* ---- GET ---- */

static void handle_health(const struct admin *admin, struct exchange *exchange)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    uint16_t region = admin->config->core.region;
    if (admin->config->core.witness_only)
        buf_printf(&body, "healthy: witness in %s", region_id_name(region));
    else
        buf_printf(&body, "healthy: dynamodb.%s.%s", region_id_name(region),
                   region_id_partition(region)->domain);
    admin_respond(exchange, 200, "text/plain", &body);
}

static void handle_status(const struct admin *admin, struct exchange *exchange)
{
    struct bytes path = exchange_request(exchange)->path;
    struct bytes from_text = query_value(path, "removed_from");
    uint32_t from = UINT32_MAX;
    if (from_text.len > 0 && !admin_parse_count(from_text, 0, UINT32_MAX, &from)) {
        admin_respond_error(exchange, 400, "removed_from: expected a number of up to nine digits");
        return;
    }
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    admin_write_status(admin, from, query_value(path, "table"), &body);
    admin_respond(exchange, 200, "application/json", &body);
}

static void handle_metrics(const struct admin *admin, struct exchange *exchange)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    admin_write_metrics(admin, &body);
    admin_respond(exchange, 200, "text/plain; version=0.0.4; charset=utf-8", &body);
}

static struct admin_refusal write_conflicts(const struct admin *admin, struct store *store,
                                            const struct http_request *request, struct buf *to)
{
    struct bytes path = request->path;
    struct bytes limit_text = query_value(path, "limit");
    struct bytes newest_text = query_value(path, "newest");
    uint32_t limit = CONFLICTS_LIMIT;
    bool newest = newest_text.len > 0;
    enum ledger_kind kind =
        bytes_is(query_value(path, "kind"), "overtaken") ? LEDGER_OVERTAKEN : LEDGER_LOST;
    if ((newest || limit_text.len > 0) &&
        !admin_parse_count(newest ? newest_text : limit_text, 1, CONFLICTS_LIMIT_MAX, &limit))
        return (struct admin_refusal){400, newest ? "newest: expected a number from 1 to 1000"
                                                  : "limit: expected a number from 1 to 1000"};
    bool written =
        newest ? admin_write_newest_conflicts(admin, store, limit, to)
               : admin_write_conflicts(admin, store, kind, query_value(path, "after"), limit, to);
    return written ? (struct admin_refusal){0} : (struct admin_refusal){400, BAD_TOKEN};
}

static void handle_items(const struct admin *admin, struct exchange *exchange, bool range)
{
    struct bytes path = exchange_request(exchange)->path;
    struct bytes limit_text = query_value(path, "limit"), name = query_value(path, "table");
    uint32_t limit = ITEMS_LIMIT;
    if (limit_text.len > 0 && !admin_parse_count(limit_text, 1, ITEMS_LIMIT_MAX, &limit)) {
        admin_respond_error(exchange, 400, "limit: expected a number from 1 to 10000");
        return;
    }
    const struct table *table = name.len > 0 ? admin_find_table(admin, name) : NULL;
    if (!table) {
        admin_respond_error(exchange, name.len > 0 ? 404 : 400,
                            "table: expected the id or the name of a table in this Region");
        return;
    }
    struct buf body cleanup(buf_deinit) = {0};
    struct bytes format = query_value(path, "format"), after = query_value(path, "after");
    bool packed = range || bytes_is(format, "packed");
    enum admin_page outcome =
        range ? admin_write_range(admin, table, after, query_value(path, "until"),
                                  bytes_is(format, "listed"), &body)
              : admin_write_items(admin, table, after, limit, packed, &body);
    switch (outcome) {
    case ADMIN_PAGE_OK:
        admin_respond(exchange, 200, packed ? "application/octet-stream" : "application/json",
                      &body);
        return;
    case ADMIN_PAGE_BAD_TOKEN:
        admin_respond_error(exchange, 400, BAD_TOKEN);
        return;
    case ADMIN_PAGE_DAMAGED:
        admin_respond_error(exchange, 500, "a row of the table cannot be read");
        return;
    }
    check_unreachable();
}

bool admin_handle(struct admin *admin, struct exchange *exchange)
{
    const struct http_request *request = exchange_request(exchange);
    struct bytes path = query_strip(request->path);
    bool get = bytes_is(request->method, "GET") || bytes_is(request->method, "HEAD");
    bool put = bytes_is(request->method, "PUT");
    bool ours = bytes_is(path, "/metrics") || bytes_starts_with(path, bytes_literal("/tidemark/"));
    if (get && bytes_is(path, "/"))
        handle_health(admin, exchange);
    else if (!ours)
        return false;
    /* Refuse programs too: in some browsers a page can give its GET a program's User-Agent. */
    else if (!bytes_is(path, "/metrics") &&
             browser_host_is_foreign(request->host, admin->config->allowed_hosts))
        admin_respond_error(exchange, 403,
                            "a web page could point this host name at this machine: use localhost "
                            "or an address, or allow the name with --allow-host");
    else if (put && !exchange_is_local(exchange))
        admin_respond_error(exchange, 403,
                            "only programs on this Region's own machine may change it: send the "
                            "request from there");
    else if (admin->config->auth && !bytes_is(path, "/metrics") && !exchange_is_local(exchange))
        admin_respond_error(exchange, 403,
                            "under --auth only programs on this Region's own machine may ask this");
    else if (get && bytes_is(path, "/metrics"))
        handle_metrics(admin, exchange);
    else if (get && bytes_is(path, "/tidemark/status"))
        handle_status(admin, exchange);
    else if (get && bytes_is(path, "/tidemark/conflicts"))
        admin_page_begin(admin, exchange, write_conflicts);
    else if (get && (bytes_is(path, "/tidemark/items") || bytes_is(path, "/tidemark/range")))
        handle_items(admin, exchange, bytes_is(path, "/tidemark/range"));
    else if (get && (bytes_is(path, "/tidemark/homes") || bytes_is(path, "/tidemark/strays")))
        admin_page_begin(admin, exchange, admin_write_homes);
    else if (put && bytes_is(path, "/tidemark/look"))
        admin_page_begin(admin, exchange, admin_write_look);
    else if (put && bytes_is(path, "/tidemark/destinations"))
        admin_page_begin(admin, exchange, admin_write_destinations);
    else if (put && bytes_is(path, "/tidemark/resources"))
        admin_put_resources(admin, exchange);
    else if (put && bytes_is(path, "/tidemark/replication-lag"))
        admin_put_lag(admin, exchange);
    else if (put && bytes_is(path, "/tidemark/skipped"))
        admin_put_skipped(admin, exchange);
    else if (put && bytes_is(path, "/tidemark/clock"))
        handle_clock(admin, exchange);
    else if (!(get && admin_handle_keys(admin, exchange, path)) &&
             !((get || put) && admin_handle_holding(admin, exchange, path)) &&
             !admin_handle_copies(admin, exchange, path) &&
             !admin_handle_ranges(admin, exchange, path) &&
             !admin_handle_faults(admin, exchange, path) &&
             !admin_handle_replication(admin, exchange, path) &&
             !admin_handle_expiry(admin, exchange, path))
        admin_respond_error(
            exchange, 404,
            "no such route: GET /metrics, GET /tidemark/status, GET /tidemark/conflicts, "
            "GET /tidemark/items, GET /tidemark/range, GET /tidemark/keys, GET /tidemark/schemas, "
            "GET /tidemark/homes, GET /tidemark/strays, PUT /tidemark/look, PUT /tidemark/clock, "
            "GET /tidemark/ranges, PUT /tidemark/range-split, "
            "GET or PUT /tidemark/faults, PUT /tidemark/transfer, PUT "
            "/tidemark/stream-split, PUT /tidemark/transaction-hold, PUT /tidemark/index-delay, "
            "PUT /tidemark/ttl-sweep, PUT /tidemark/ttl-hold, PUT /tidemark/ttl-release, "
            "PUT /tidemark/replication-hold, PUT /tidemark/replication-wait, PUT "
            "/tidemark/read-delay, PUT /tidemark/stale-window, PUT /tidemark/zones, PUT "
            "/tidemark/flush, PUT /tidemark/zone-wipe, PUT /tidemark/scrub, PUT "
            "/tidemark/resources, PUT /tidemark/destinations, PUT /tidemark/skipped, "
            "GET /tidemark/holding, PUT /tidemark/marks, PUT /tidemark/replication-lag, "
            "PUT /tidemark/replication-rows, PUT /tidemark/replication-early, "
            "PUT /tidemark/setup-begin, PUT /tidemark/setup-end");
    return true;
}
