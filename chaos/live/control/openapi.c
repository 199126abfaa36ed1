/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the table of routes as an OpenAPI 3.1 document. The document has each route's parameters
 * and body. The members of answers are in the manual. */

#include "chaos/live/control/routes.h"

#include <ctype.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* Reads the words NAME[:TYPE][!] of a row, each as an OpenAPI parameter. */
static json_t *read_parameters(const char *words)
{
    json_t *all = json_array();
    while (words != NULL && *words != 0) {
        struct bytes word = router_next_word(&words);
        const char *name = (const char *)word.at;
        size_t name_len = strcspn(name, ":! ");
        const char *type = name[name_len] == ':' ? name + name_len + 1 : "string";
        json_array_append_new(all, json_pack("{s:s%, s:s, s:b, s:{s:s%}}", "name", name, name_len,
                                             "in", "query", "required", name[word.len - 1] == '!',
                                             "schema", "type", type, strcspn(type, "! ")));
    }
    return all;
}

static json_t *describe_parameters(const struct route *route)
{
    json_t *all = read_parameters(route->query);
    struct bytes segment;
    size_t count = 0;
    for (uint32_t i = 0; (segment = router_segment(route, i)).at != NULL; i++)
        if (segment.at[0] == '{')
            json_array_insert_new(all, count++,
                                  json_pack("{s:s%, s:s, s:b, s:{s:s}}", "name", segment.at + 1,
                                            segment.len - 2, "in", "path", "required", true,
                                            "schema", "type", "string"));
    return all;
}

static json_t *describe_body(const char *words)
{
    bool is_array = strncmp(words, "[] ", 3) == 0;
    json_t *members cleanup(json_release) = read_parameters(is_array ? words + 3 : words);
    json_t *properties = json_object(), *required = json_array(), *member;
    size_t i;
    json_array_foreach(members, i, member)
    {
        json_object_set(properties, json_get_text(member, "name"),
                        json_object_get(member, "schema"));
        if (json_get_flag(member, "required"))
            json_array_append(required, json_object_get(member, "name"));
    }
    json_t *schema = json_pack("{s:s, s:o, s:o}", "type", "object", "properties", properties,
                               "required", required);
    if (is_array)
        schema = json_pack("{s:s, s:o}", "type", "array", "items", schema);
    return json_pack("{s:b, s:{s:{s:o}}}", "required", json_array_size(required) > 0, "content",
                     "application/json", "schema", schema);
}

static json_t *describe_operation(const struct route *route)
{
    char status[12];
    const char *type = route->flags & ROUTE_HTML ? "text/html" : "application/json";
    snprintf(status, sizeof(status), "%d", route->status != 0 ? route->status : 200);
    return json_pack("{s:s, s:[s], s:o, s:o*, s:{s:{s:s, s:o*}, s:{s:s}}}", "summary",
                     route->summary, "tags", router_is_v1(route) ? "Tidemark" : "Toxiproxy",
                     "parameters", describe_parameters(route), "requestBody",
                     route->body != NULL ? describe_body(route->body) : NULL, "responses", status,
                     "description", "Success.", "content",
                     route->status != 204 ? json_pack("{s:{}}", type) : NULL, "default", "$ref",
                     "#/components/responses/refusal");
}

static json_t *describe_paths(void)
{
    json_t *paths = json_object();
    for (const struct route *route = routes; route < routes + route_count; route++) {
        char method[sizeof("OPTIONS")] = "";
        if (route->flags & ROUTE_UNLISTED)
            continue;
        for (size_t i = 0; route->method[i] != 0; i++)
            method[i] = (char)tolower((unsigned char)route->method[i]);
        if (json_object_get(paths, route->path) == NULL)
            json_object_set_new(paths, route->path, json_object());
        json_object_set_new(json_object_get(paths, route->path), method, describe_operation(route));
    }
    return paths;
}

void openapi_serve(struct control_request *request)
{
    json_t *refusal = describe_body("error! status:integer!");
    json_object_del(refusal, "required");
    json_object_set_new(refusal, "description", json_string("The request is refused, or failed."));
    json_t *document cleanup(json_release) =
        json_pack("{s:s, s:{s:s, s:s}, s:[{s:s}], s:o, s:{s:{s:o}}}", "openapi", "3.1.0", "info",
                  "title", "The control API of Tidemark", "version", "1", "servers", "url", "/",
                  "paths", describe_paths(), "components", "responses", "refusal", refusal);
    char *text = json_dumps(document, JSON_INDENT(2));
    control_reply_text(request, bytes_text(text));
    free(text);
}
