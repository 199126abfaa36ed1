/* SPDX-License-Identifier: Apache-2.0 */
/* How the console's files are sent. The policy lets the page load its own files and ask its own
 * origin, and nothing else; no other page may frame it, where a click could be led astray. */

#include "chaos/control/console.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/query.h"

#define POLICY                                                                                     \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "                    \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
/* `sandbox` takes the origin away: a script in a report could draw, and not cut a link. */
#define REPORT_POLICY                                                                              \
    "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline'; "                      \
    "style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'; "              \
    "frame-ancestors 'none'"

const struct embedded_file *console_find(const struct http_request *request)
{
    if (!bytes_is(request->method, "GET") && !bytes_is(request->method, "HEAD"))
        return NULL;
    struct bytes path = query_strip(request->path);
    struct buf name cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < console_file_count; i++) {
        const struct embedded_file *file = &console_files[i];
        buf_reset(&name);
        buf_printf(&name, "/%s%s", file->name, file->extension);
        if (bytes_is(path, strcmp(file->name, "index") == 0 ? "/" : buf_text(&name)))
            return file;
    }
    return NULL;
}

static const char *type_of(const struct embedded_file *file)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".mjs", "text/javascript; charset=utf-8"},
                                           {".svg", "image/svg+xml"}};
    for (size_t i = 0; i < array_len(types); i++)
        if (strcmp(file->extension, types[i][0]) == 0)
            return types[i][1];
    check_unreachable();
}

void console_serve(const struct embedded_file *file, struct exchange *exchange)
{
    const struct http_header headers[] = {
        {bytes_literal("content-type"), bytes_text(type_of(file))},
        {bytes_literal("content-security-policy"), bytes_literal(POLICY)},
        {bytes_literal("cross-origin-resource-policy"), bytes_literal("same-origin")},
        {bytes_literal("cross-origin-opener-policy"), bytes_literal("same-origin")},
        {bytes_literal("referrer-policy"), bytes_literal("no-referrer")},
        {bytes_literal("x-content-type-options"), bytes_literal("nosniff")},
        {bytes_literal("cache-control"), bytes_literal("no-cache")},
        {bytes_literal("etag"), bytes_text(file->etag)},
    };
    struct bytes known = http_request_header(exchange_request(exchange), "if-none-match");
    bool fresh = bytes_is(known, file->etag);
    /* Of a 304, only the length is told. */
    exchange_respond(exchange, fresh ? 304 : 200, headers, array_len(headers),
                     bytes_make(file->text, file->len));
}

void console_serve_report(struct bytes content, struct exchange *exchange)
{
    const struct http_header headers[] = {
        {bytes_literal("content-type"), bytes_literal("text/html; charset=utf-8")},
        {bytes_literal("content-security-policy"), bytes_literal(REPORT_POLICY)},
        {bytes_literal("cross-origin-resource-policy"), bytes_literal("same-origin")},
        {bytes_literal("referrer-policy"), bytes_literal("no-referrer")},
        {bytes_literal("x-content-type-options"), bytes_literal("nosniff")},
        {bytes_literal("cache-control"), bytes_literal("no-store")},
    };
    exchange_respond(exchange, 200, headers, array_len(headers), content);
}
