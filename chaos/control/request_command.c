/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a request as the command that a user would type for it: a `tidemark` command where its
 * route has one, else `curl`. The result is safe to paste into a shell. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/control/routes.h"
#include "conflict/base/alloc.h"

enum { BODY_MAX = 512 }; /* a longer body is written as @body.json */

static void write_curl(const struct control_request *request, struct buf *to)
{
    struct address address = request->control->address;
    char host[ADDRESS_MAX];
    address_make_dialled(&address);
    address_print(&address, host);
    buf_printf(to, "curl -X %s 'http://%s", request->route->method, host);
    for (uint32_t i = 0; i < request->path_len; i++) {
        buf_append_u8(to, '/');
        text_percent_encode(request->path[i], to);
    }
    buf_append_u8(to, '\'');
    char *body cleanup(text_release) =
        json_dumps(request->body, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(15));
    if (body == NULL)
        return;
    buf_append_text(to, " -d '");
    for (const char *at = strlen(body) <= BODY_MAX ? body : "@body.json"; *at != 0; at++)
        buf_printf(to, *at == '\'' ? "\\u%04x" : "%c", *at);
    buf_append_u8(to, '\'');
}

static void write_value(const json_t *value, struct buf *to)
{
    buf_append_u8(to, ' ');
    if (json_is_string(value))
        text_append_shell_word(to, json_string_value(value));
    else
        buf_printf(to, "%lld", json_integer_value(value));
}

/* `word` is {x}. */
static void write_argument(const struct control_request *request, struct bytes word, struct buf *to)
{
    for (uint32_t i = 0; i < request->path_len; i++) {
        if (bytes_equal(router_segment(request->route, i), word)) {
            buf_append_u8(to, ' ');
            text_append_shell_word(to, request->path[i]);
            return;
        }
    }
    write_value(json_object_getn(request->body, (const char *)word.at + 1, word.len - 2), to);
}

/* `word` is [--x]. The member has underscores where the option has hyphens. */
static void write_option(const json_t *body, struct bytes word, struct buf *to)
{
    struct buf member cleanup(buf_deinit) = {0};
    for (size_t i = strlen("[--"); i + 1 < word.len; i++)
        buf_append_u8(&member, word.at[i] == '-' ? '_' : word.at[i]);
    const json_t *value = json_object_get(body, buf_text(&member));
    if (value == NULL || json_is_false(value) || json_is_null(value))
        return;
    buf_printf(to, " %.*s", (int)word.len - 2, (const char *)word.at + 1);
    if (!json_is_true(value))
        write_value(value, to);
}

bool request_command_members(const struct control_request *request, struct buf *to)
{
    json_each_member(key, value, request->body) {
        if (strcmp(key, "do") == 0)
            continue;
        struct buf text cleanup(buf_deinit) = {0};
        for (size_t i = 0; i < (json_is_array(value) ? json_array_size(value) : 1); i++) {
            json_t *one = json_is_array(value) ? json_array_get(value, i) : value;
            char *plain cleanup(text_release) =
                json_dumps(one, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
            buf_printf(&text, "%s%s", i > 0 ? "," : "",
                       json_is_string(one) ? json_string_value(one) : plain);
        }
        buf_printf(to, " %s=", key);
        text_append_shell_word(to, buf_text(&text));
    }
    return true;
}

static bool write_form(const struct control_request *request, struct buf *to)
{
    const struct route *route = request->route;
    buf_append_text(to, "tidemark");
    for (const char *form = route->command; *form != 0;) {
        struct bytes word = router_next_word(&form);
        if (word.at[0] == '{')
            write_argument(request, word, to);
        else if (word.at[0] == '[')
            write_option(request->body, word, to);
        else
            buf_printf(to, " %.*s", (int)word.len, (const char *)word.at);
    }
    return route->command_end == NULL || route->command_end(request, to);
}

char *request_command_write(const struct control_request *request)
{
    struct buf to = {0};
    if (request->route->command == NULL || !write_form(request, &to)) {
        to.len = 0;
        write_curl(request, &to);
    }
    buf_append_u8(&to, 0);
    return (char *)to.at;
}

const char *control_command(struct control_request *request)
{
    if (request->command == NULL)
        request->command = request_command_write(request);
    return request->command;
}
