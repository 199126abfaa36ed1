/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/live/control/request_command.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/control/control.h"
#include "conflict/base/alloc.h"

static void spell_curl(const struct control_request *request, struct buf *to)
{
    struct address address = request->control->address;
    char host[ADDRESS_MAX];
    address_make_dialled(&address);
    address_print(&address, host);
    buf_printf(to, "curl -X %.*s 'http://%s", (int)request->method.len,
               (const char *)request->method.at, host);
    for (uint32_t i = 0; i < request->path_len; i++) {
        buf_append_u8(to, '/');
        text_percent_encode(request->path[i], to);
    }
    buf_append_u8(to, '\'');
    char *body =
        json_dumps(request->body, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(15));
    if (body == NULL)
        return;
    buf_append_text(to, " -d '");
    for (const char *at = strlen(body) <= REQUEST_COMMAND_BODY_MAX ? body : "@body.json"; *at != 0;
         at++)
        buf_printf(to, *at == '\'' ? "\\u%04x" : "%c", *at);
    buf_append_u8(to, '\'');
    free(body);
}

static long long whole(const struct control_request *request, const char *member)
{
    return json_get_integer(request->body, member);
}

static void spell_api_options(const struct control_request *request, enum api_fault_verb verb,
                              struct buf *to)
{
    struct api_fault fault;
    const char *before = " --operations ";
    check(api_fault_read(verb, request->body, to, &fault));
    if (json_object_get(request->body, "error") != NULL)
        buf_printf(to, " --error %s", api_error_name(fault.error));
    for (enum op_kind kind = 0; kind < OP_KIND_COUNT; kind++) {
        if (op_set_has(&fault.operations, kind)) {
            buf_printf(to, "%s%s", before, op_name(kind));
            before = ",";
        }
    }
    if (fault.table[0] != 0)
        buf_printf(to, " --table %s", fault.table);
    static const char *const aimed[] = {"index", "key", "reason"};
    for (size_t i = 0; i < array_len(aimed); i++) {
        const char *value = json_get_text(request->body, aimed[i]);
        if (value == NULL)
            continue;
        buf_printf(to, " --%s ", aimed[i]);
        text_append_shell_word(to, value);
    }
    if (fault.percent < 100)
        buf_printf(to, " --percent %g", fault.percent);
}

/* The route's verb is the command's verb, or its noun and verb with a hyphen between them. */
static void spell_region(const struct control_request *request, struct buf *to)
{
    const char *region = request->path[2], *verb = request->path[3], *hyphen = strchr(verb, '-');
    const char *table = json_get_text(request->body, "table");
    enum api_fault_verb change;
    if (hyphen == NULL) {
        buf_printf(to, "tidemark region %s %s", verb, region);
        if (strcmp(verb, "restart") == 0 && json_get_flag(request->body, "discard_damaged_store"))
            buf_append_text(to, " --discard-damaged-store");
        if (strcmp(verb, "restart") == 0 && json_get_flag(request->body, "empty"))
            buf_append_text(to, " --empty");
        return;
    }
    buf_printf(to, "tidemark %.*s %s %s", (int)(hyphen - verb), verb, hyphen + 1, region);
    if (api_fault_find_verb(hyphen + 1, &change))
        spell_api_options(request, change, to);
    else if (table != NULL)
        buf_printf(to, " %s%s", strcmp(verb, "ttl-sweep") == 0 ? "--table " : "", table);
    else if (json_object_get(request->body, "ms") != NULL)
        buf_printf(to, " %lld", whole(request, "ms"));
}

static void spell_clock(const struct control_request *request, struct buf *to)
{
    const char *region = request->path[2];
    long long offset_ms = whole(request, "offset_ms"), rate_ppm = whole(request, "rate_ppm");
    if (json_object_get(request->body, "rate_ppm") == NULL)
        buf_printf(to, "tidemark clock offset %s %lld", region, offset_ms);
    else if (json_object_get(request->body, "offset_ms") == NULL)
        buf_printf(to, "tidemark clock rate %s %lld", region, rate_ppm);
    else if (offset_ms == 0 && rate_ppm == 0)
        buf_printf(to, "tidemark clock reset %s", region);
    else
        spell_curl(request, to);
}

static void spell_link(const struct control_request *request, struct buf *to)
{
    buf_printf(to, "tidemark link %s %s %s", request->path[4], request->path[2], request->path[3]);
    if (strcmp(request->path[4], "delay") == 0)
        buf_printf(to, " %lld", whole(request, "delay_ms"));
}

/* Whether a shell and a terminal take the text between single quotes as it is. */
static bool is_quotable(const char *text)
{
    for (; text != NULL && *text != 0; text++)
        if (*text < ' ' || *text > '~' || *text == '\'')
            return false;
    return true;
}

static void spell_move(const struct control_request *request, struct buf *to)
{
    const char *from = json_get_text(request->body, "from");
    const char *only = json_get_text(request->body, "only");
    if (!is_quotable(only) || request->path[2][0] == '-') {
        spell_curl(request, to);
        return;
    }
    buf_printf(to, "tidemark home move %s --to %s", request->path[2],
               json_get_text(request->body, "to"));
    if (from != NULL)
        buf_printf(to, " --from %s", from);
    if (only != NULL)
        buf_printf(to, " --only '%s'", only);
    if (json_get_flag(request->body, "now"))
        buf_append_text(to, " --now");
    else if (json_object_get(request->body, "wait_ms") != NULL &&
             whole(request, "wait_ms") != MOVE_WAIT_MS_DEFAULT)
        buf_printf(to, " --wait %lldms", whole(request, "wait_ms"));
}

char *request_command_write(const struct control_request *request)
{
    struct buf to = {0};
    const char *noun = strcmp(request->path[0], "v1") == 0 ? request->path[1] : "";
    if (strcmp(noun, "regions") == 0 && strcmp(request->path[3], "clock") == 0)
        spell_clock(request, &to);
    else if (strcmp(noun, "regions") == 0)
        spell_region(request, &to);
    else if (strcmp(noun, "links") == 0 && whole(request, "jitter_ms") == 0)
        spell_link(request, &to);
    else if (strcmp(noun, "homes") == 0 && request->path_len == 4)
        spell_move(request, &to);
    else
        spell_curl(request, &to);
    buf_append_u8(&to, 0);
    return (char *)to.at;
}
