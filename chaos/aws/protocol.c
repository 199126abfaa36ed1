/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a request of any of AWS's protocols into an operation and a tree, and the answer back. */

#include <stdio.h>

#include "chaos/aws/aws_internal.h"
#include "chaos/aws/host.h"
#include "chaos/base/text/text.h"
#include "chaos/front_door/door_record.h"
#include "chaos/front_door/door_route.h"
#include "net/cors.h"
#include "region/api/service.h"
#include "region/api/sigv4.h"
#include "region/cloudwatch/cbor.h"

enum { NAME_SHOWN_MAX = 256 };
enum encoding { JSON_1_1, JSON_1_0, REST_JSON, CBOR_1_1, CBOR_V2, FORM };

static const char *const content_types[] = {[JSON_1_1] = "application/x-amz-json-1.1",
                                            [JSON_1_0] = "application/x-amz-json-1.0",
                                            [REST_JSON] = "application/json",
                                            [CBOR_1_1] = "application/x-amz-cbor-1.1",
                                            [CBOR_V2] = "application/cbor",
                                            [FORM] = "text/xml"};

static enum encoding encoding_of(const struct aws_service *service,
                                 const struct http_request *request)
{
    if (service->protocol == AWS_REST)
        return REST_JSON;
    if (service->protocol == AWS_JSON_1_0)
        return JSON_1_0;
    if (service->protocol == AWS_JSON)
        return service->cbor_read != NULL && bytes_is(http_request_header(request, "content-type"),
                                                      content_types[CBOR_1_1])
                   ? CBOR_1_1
                   : JSON_1_1;
    if (bytes_starts_with(request->path, bytes_literal("/service/")))
        return CBOR_V2;
    return http_request_header(request, "x-amz-target").len > 0 ? JSON_1_0 : FORM;
}

/* ---- The request ---- */

static struct bytes form_find(struct bytes form, const char *name_and_sign)
{
    for (struct bytes pair; sigv4_take_until(&form, '&', &pair);)
        if (text_take_prefix(&pair, name_and_sign))
            return pair;
    return BYTES_NONE;
}

/* Clients differ in the prefix of a target. */
static struct bytes operation_name(enum encoding encoding, const struct http_request *request)
{
    if (encoding == FORM)
        return form_find(request->body, "Action=");
    struct bytes name = BYTES_NONE;
    struct bytes rest =
        encoding == CBOR_V2 ? request->path : http_request_header(request, "x-amz-target");
    for (struct bytes part; sigv4_take_until(&rest, encoding == CBOR_V2 ? '/' : '.', &part);)
        name = part;
    return name;
}

const struct aws_operation *aws_operation_find(const struct aws_operation *table, struct bytes name)
{
    for (; table != NULL && table->name != NULL; table++)
        if (bytes_is(name, table->name))
            return table;
    return NULL;
}

/* The services that a Region shares are known as it knows them. Empty: the request is unsigned. */
static struct bytes signing_name(const struct http_request *request)
{
    enum op_service service;
    struct bytes name;
    if (api_service_find(http_request_header(request, "x-amz-target"), &service, &name))
        return bytes_text(api_service(service)->signing_name);
    if (door_is_for_cloudwatch(request))
        return bytes_literal("monitoring");
    return door_signed_service(request);
}

/* The paths of a REST service begin with the date of a version, as in /2015-03-31/. */
static bool is_unsigned_call(const struct aws_service *service, const struct http_request *request)
{
    struct bytes target = http_request_header(request, "x-amz-target"), path = request->path;
    if (target.len > 0)
        return service->target != NULL && text_contains(target, service->target);
    if (service->protocol == AWS_REST)
        return path.len > strlen("/2015-03-31/") && bytes_starts_with(path, bytes_literal("/20")) &&
               path.at[strlen("/2015")] == '-' && !cors_is_preflight(request);
    return service->version != NULL &&
           bytes_is(form_find(request->body, "Version="), service->version);
}

const struct aws_service *aws_service_asked(const struct cluster *cluster,
                                            const struct http_request *request)
{
    struct bytes name = signing_name(request);
    aws_each_service(service, cluster)
        if ((name.len > 0 ? bytes_is(name, service->signing_name)
                          : is_unsigned_call(service, request)) &&
            (service->is_off == NULL || !service->is_off(cluster)) &&
            (!service->shared ||
             aws_operation_find(service->operations,
                                operation_name(encoding_of(service, request), request)) != NULL))
            return service;
    return NULL;
}

/* A parameter that the operation lists as a list may repeat. */
static void add_parameter(struct aws_call *call, struct bytes name, struct bytes escaped)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    const char *key = bytes_copy_text(&arena, name), *members = call->operation->members;
    char *as_list cleanup(text_release) = text_new("%s[", key);
    json_t *value = json_string(bytes_copy_text(&arena, sigv4_unescape(&arena, escaped)));
    json_t *known = json_object_get(call->body, key);
    if (members != NULL && strstr(members, as_list) != NULL && known == NULL)
        value = json_pack("[o]", value);
    if ((json_is_array(known) ? json_array_append_new(known, value)
                              : json_object_set_new(call->body, key, value)) != 0)
        aws_refuse(call, NULL, "A parameter of the URL is not UTF-8.");
}

/* Writes the method and the path, in the form of a row's route. Returns the query. */
static struct bytes write_route(const struct http_request *request, struct buf *to)
{
    struct bytes query = request->path, path = BYTES_NONE;
    (void)sigv4_take_until(&query, '?', &path);
    path.len -= path.len > 1 && path.at[path.len - 1] == '/';
    buf_append_bytes(to, request->method);
    buf_append_u8(to, ' ');
    buf_append_bytes(to, path);
    return query;
}

/* `asked` gets the request's name for the operation, or its route. */
static const struct aws_operation *find_operation(const struct aws_service *service,
                                                  const struct http_request *request,
                                                  struct buf *asked)
{
    enum encoding encoding = encoding_of(service, request);
    if (encoding != REST_JSON) {
        buf_append_bytes(asked, utf8_prefix(operation_name(encoding, request), NAME_SHOWN_MAX));
        return aws_operation_find(service->operations, buf_view(asked));
    }
    (void)write_route(request, asked);
    for (const struct aws_operation *row = service->operations; row->name != NULL; row++) {
        size_t fixed = strcspn(row->route, "{");
        if (strncmp(buf_text(asked), row->route, fixed) == 0 &&
            (row->route[fixed] != 0) == (fixed < asked->len))
            return row;
    }
    return NULL;
}

static void read_url(struct aws_call *call, const struct http_request *request)
{
    struct buf asked cleanup(buf_deinit) = {0};
    struct bytes query = write_route(request, &asked), pair, name;
    const char *route = call->operation->route;
    size_t fixed = strcspn(route, "{"), all = strlen(route);
    if (fixed < all)
        add_parameter(call, bytes_make(route + fixed + 1, all - fixed - 2),
                      bytes_make(asked.at + fixed, asked.len - fixed));
    while (sigv4_take_until(&query, '&', &pair))
        if (sigv4_take_until(&pair, '=', &name) && !text_take_prefix(&name, "X-Amz-"))
            add_parameter(call, name, pair);
}

bool aws_has_operation(const struct cluster *cluster, const struct http_request *request)
{
    struct buf asked cleanup(buf_deinit) = {0};
    const struct aws_service *service = aws_service_asked(cluster, request);
    return service != NULL && find_operation(service, request, &asked) != NULL;
}

bool aws_is_served(struct aws_call *call)
{
    const struct aws_service *service = call->service;
    struct buf asked cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    if (find_operation(service, exchange_request(call->exchange), &asked) != NULL)
        return true;
    for (const struct aws_operation *row = service->operations; row->name != NULL; row++)
        buf_printf(&text, "%s, ", row->name);
    buf_append_text(&text, "and not '");
    buf_append_bytes(&text, utf8_prefix(buf_view(&asked), NAME_SHOWN_MAX));
    return aws_refuse(call, "UnknownOperationException",
                      "This is Tidemark. Of %s it serves only %s'. %s", service->title,
                      buf_text(&text),
                      service->advice != NULL ? service->advice : API_SEND_ELSEWHERE);
}

static json_t *read_body(const struct aws_service *service, enum encoding encoding,
                         struct bytes body)
{
    if (body.len == 0)
        return json_object();
    if (encoding == CBOR_1_1 || encoding == CBOR_V2)
        return encoding == CBOR_V2 ? cbor_read(body) : service->cbor_read(body);
    if (encoding != FORM)
        return json_read(NULL, body);
    json_t *form = form_read(body);
    json_object_del(form, "Action");
    json_object_del(form, "Version");
    return form;
}

bool aws_read_request(struct aws_call *call)
{
    const struct http_request *request = exchange_request(call->exchange);
    const struct aws_service *service = call->service;
    enum encoding encoding = encoding_of(service, request);
    size_t bytes_max = service->body_bytes_max > 0 ? service->body_bytes_max : AWS_BODY_BYTES_MAX;
    struct buf asked cleanup(buf_deinit) = {0};
    if (request->body.len <= bytes_max)
        call->body = read_body(service, encoding, request->body);
    if (!json_is_object(call->body))
        return aws_refuse(call, "SerializationException",
                          "The request's body is malformed, or larger than %zu bytes.", bytes_max);
    call->operation = find_operation(service, request, &asked);
    if (encoding == REST_JSON)
        read_url(call, request);
    return call->error == NULL;
}

/* ---- The answer ---- */

static void write_xml(struct aws_call *call, const json_t *answer, struct buf *to)
{
    json_t *error cleanup(json_release) =
        json_pack("{s:s, s:s?, s:s}", "Type", "Sender", "Code", call->error, "Message",
                  buf_text(&call->message));
    xml_write_answer(call->service->xml_namespace, answer != NULL ? call->operation->name : NULL,
                     answer != NULL ? answer : error, call->id, to);
}

void aws_respond(struct aws_call *call, const json_t *answer)
{
    const struct http_request *request = exchange_request(call->exchange);
    enum encoding encoding =
        call->logical_id != NULL ? JSON_1_1 : encoding_of(call->service, request);
    int status = call->status != 0 ? call->status : answer != NULL ? 200 : 400;
    struct buf body cleanup(buf_deinit) = {0}, code cleanup(buf_deinit) = {0};
    json_t *error cleanup(json_release) = NULL;
    struct http_header headers[4 + CORS_HEADERS_MAX] = {
        {bytes_literal("content-type"), bytes_text(content_types[encoding])},
        {bytes_literal("x-amzn-requestid"), bytes_text(call->id)}};
    uint32_t count = 2;
    if (encoding == CBOR_V2)
        headers[count++] =
            (struct http_header){bytes_literal("smithy-protocol"), bytes_literal("rpc-v2-cbor")};
    if (answer == NULL) {
        bool query = call->service->protocol == AWS_QUERY;
        error = json_pack("{s:s, s:s}", "__type", call->error, "message", buf_text(&call->message));
        json_object_update(error, call->details);
        /* Lambda's own errors say whose fault they are. Those of its API's model do not. */
        if (encoding == REST_JSON && status < 500 &&
            strcmp(call->error, "ValidationException") != 0)
            json_object_set_new(error, "Type", json_string("User"));
        buf_printf(&code, "%s%s", call->error, query ? ";Sender" : "");
        headers[count++] = (struct http_header){
            bytes_text(query ? "x-amzn-query-error" : "x-amzn-errortype"), buf_view(&code)};
    }
    const json_t *tree = answer != NULL ? answer : error;
    if (encoding == FORM)
        write_xml(call, answer, &body);
    else if (encoding == CBOR_V2)
        cbor_write(tree, &body);
    else if (encoding == CBOR_1_1)
        call->service->cbor_write(tree, &body);
    else if (status != 204)
        json_append(tree, &body);
    count += cors_headers(request, headers + count);
    exchange_respond(call->exchange, status, headers, count, buf_view(&body));
}
