/* SPDX-License-Identifier: Apache-2.0 */
/* See door_route.h. Each refusal says what to change. */

#include "chaos/front_door/door_route.h"

#include <stdio.h>

#include "chaos/front_door/door_endpoint.h"
#include "chaos/history/journal/tally.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "net/cors.h"
#include "region/api/api.h"
#include "region/api/service.h"
#include "region/api/sigv4.h"
#include "region/cloudwatch/cbor.h"

enum { NAME_SHOWN_MAX = 64 };

struct bytes door_signed_service(const struct http_request *request)
{
    struct sigv4 signature;
    return sigv4_read(http_request_header(request, "authorization"), request->path, &signature) &&
                   signature.credential_whole
               ? signature.service
               : BYTES_NONE;
}

/* An unsigned request is a call of a service if it has a target, or the header of AWS's SDKs. */
static bool is_for_other_service(const struct http_request *request)
{
    struct bytes target = http_request_header(request, "x-amz-target"), name;
    enum op_service service;
    if (bytes_starts_with(target, bytes_literal("DynamoDB")) ||
        api_service_find(target, &service, &name))
        return false;
    name = door_signed_service(request);
    return name.len > 0
               ? !bytes_is(name, "dynamodb")
               : target.len > 0 || http_request_header(request, "amz-sdk-invocation-id").len > 0;
}

/* ---- Our own responses ---- */

/* Without an error, an empty one. */
void door_route_response(struct door_route *route, struct exchange *exchange, enum api_error error,
                         const char *message)
{
    struct buf body cleanup(buf_deinit) = {0}, scratch cleanup(buf_deinit) = {0};
    struct api_answer response;
    if (error != API_OK)
        api_respond_error(error, message, &body);
    struct bytes view = buf_view(&body);
    api_finish(error, BYTES_NONE, uv_hrtime(), ++route->answers, &view, &scratch, &response);
    struct http_header headers[3 + CORS_HEADERS_MAX] = {
        {bytes_literal("content-type"), bytes_literal("application/x-amz-json-1.0")},
        {bytes_literal("x-amzn-requestid"), bytes_text(response.request_id)},
        {bytes_literal("x-amz-crc32"), bytes_text(response.crc32)},
    };
    uint32_t count = 3 + cors_headers(exchange_request(exchange), headers + 3);
    exchange_respond(exchange, response.status, headers, count, view);
}

static void answer_self(struct door_route *route, struct exchange *exchange, enum api_error error,
                        const char *message)
{
    if (error != API_OK)
        door_record_refusal(route->recorder, exchange, error, message);
    door_route_response(route, exchange, error, message);
}

void door_route_refuse_starting(struct door_route *route, struct exchange *exchange,
                                const struct region_process *region, struct door_record *record)
{
    char message[200];
    const struct http_answer unsent = {.status = api_error_status(API_UNAVAILABLE)};
    snprintf(message, sizeof(message), "Region '%s' was started on demand, but %s.", region->name,
             region->state == REGION_DEAD ? "its process has ended; see the log of `tidemark up`"
                                          : "is still starting; try again shortly");
    door_record_end(route->recorder, record, exchange, &unsent);
    door_route_response(route, exchange, API_UNAVAILABLE, message);
}

void door_route_refuse(struct door_route *route, int status, struct buf *body,
                       const char **ret_content_type)
{
    static const char busy[] = "The front door holds too many large bodies. Try again shortly.";
    static const char large[] = "The request body is too large";
    if (status == 503) {
        door_record_refusal(route->recorder, NULL, API_UNAVAILABLE, busy);
        api_respond_error(API_UNAVAILABLE, busy, body);
    } else if (status == 413) {
        door_record_refusal(route->recorder, NULL, API_REQUEST_TOO_LARGE, large);
        api_respond_error(API_REQUEST_TOO_LARGE, large, body);
    } else {
        api_respond_error(API_SERIALIZATION, "The request can't be read as HTTP", body);
    }
    *ret_content_type = "application/x-amz-json-1.0";
}

static void refuse_mismatch(struct door_route *route, struct exchange *exchange,
                            struct bytes signed_for, struct bytes named)
{
    char message[400];
    snprintf(
        message, sizeof(message),
        "Credential should be scoped to a valid region: the request is signed for '%.*s', but its "
        "Host names '%.*s'. Sign for the region that you send to.",
        (int)(signed_for.len < NAME_SHOWN_MAX ? signed_for.len : NAME_SHOWN_MAX),
        (const char *)signed_for.at, (int)(named.len < NAME_SHOWN_MAX ? named.len : NAME_SHOWN_MAX),
        (const char *)named.at);
    answer_self(route, exchange, API_INVALID_SIGNATURE, message);
}

/* Starts the Region of that name. NULL: the exchange is answered. */
static struct region_process *start_region(struct door_route *route, struct exchange *exchange,
                                           struct bytes name)
{
    struct buf reason cleanup(buf_deinit) = {0};
    struct buf message cleanup(buf_deinit) = {0};
    uint16_t region = region_id_find(name);
    struct region_process *process =
        region == REGION_ID_NONE ? NULL : cluster_add_region(route->cluster, region, &reason);
    if (process != NULL)
        return process;
    name = utf8_prefix(name, NAME_SHOWN_MAX);
    buf_printf(&message, TALLY_UNKNOWN_REGION "%.*s' is not in this cluster, which has ",
               (int)name.len, (const char *)name.at);
    cluster_names(route->cluster, false, &message);
    if (region == REGION_ID_NONE)
        buf_append_text(&reason, "no AWS Region has this name");
    buf_printf(&message,
               ". It cannot be started: %s. Set the client's region to one of the cluster's.",
               buf_text(&reason));
    answer_self(route, exchange, API_UNRECOGNIZED_CLIENT, buf_text(&message));
    return NULL;
}

static void refuse_witness(struct door_route *route, struct exchange *exchange,
                           const struct region_process *region)
{
    struct buf message cleanup(buf_deinit) = {0};
    buf_printf(&message,
               TALLY_UNKNOWN_REGION
               "%s' holds a witness in this cluster: it has no items and answers no "
               "DynamoDB requests. Set the client's region to one that has a replica: ",
               region->name);
    cluster_names(route->cluster, false, &message);
    buf_append_text(&message, ".");
    struct bytes target = http_request_header(exchange_request(exchange), "x-amz-target");
    answer_self(route, exchange, api_witness_error(target), buf_text(&message));
}

uint32_t door_cluster_number(const struct cluster *cluster)
{
    return crc32c(0, bytes_make(cluster->door_word, DOOR_WORD_LEN));
}

static void answer_admin(struct door_route *route, struct exchange *exchange)
{
    const struct http_header type = {bytes_literal("content-type"),
                                     bytes_literal("application/json")};
    struct buf body cleanup(buf_deinit) = {0};
    bool own = bytes_is(exchange_request(exchange)->path, "/tidemark/cluster");
    if (own)
        buf_printf(&body, "{\"cluster\":%u}\n", door_cluster_number(route->cluster));
    else
        buf_printf(&body,
                   "{\"error\":\"the front door has no routes under /tidemark/: ask a region's own "
                   "port, such as http://%s\"}\n",
                   route->cluster->regions[0].dial);
    exchange_respond(exchange, own ? 200 : 404, &type, 1, buf_view(&body));
}

/* What stands around the <Error> of a service that answers in XML. */
struct envelope {
    const char *service, *open, *close;
};

/* NULL: the service does not answer in XML. The last row is also that of each Query service. */
static const struct envelope *find_envelope(const struct http_request *request)
{
    static const struct envelope rows[] = {{"s3", "", ""},
                                           {"ec2", "<Response><Errors>", "</Errors></Response>"},
                                           {"cloudfront", "<ErrorResponse>", "</ErrorResponse>"},
                                           {"route53", "<ErrorResponse>", "</ErrorResponse>"}};
    for (size_t i = 0; i < array_len(rows); i++)
        if (bytes_is(door_signed_service(request), rows[i].service))
            return &rows[i];
    bool query = bytes_starts_with(http_request_header(request, "content-type"),
                                   bytes_literal("application/x-www-form-urlencoded"));
    return query ? &rows[array_len(rows) - 1] : NULL;
}

/* Records the call under the name of its service, whatever its method is. */
static void record_service(struct door_route *route, struct exchange *exchange, const char *text)
{
    const struct http_request *request = exchange_request(exchange);
    struct buf message cleanup(buf_deinit) = {0};
    struct bytes name = door_signed_service(request);
    if (name.len == 0)
        name = http_request_header(request, "x-amz-target");
    buf_append_text(&message, TALLY_UNKNOWN_SERVICE);
    buf_append_bytes(&message, utf8_prefix(name, NAME_SHOWN_MAX));
    buf_printf(&message, "': %s", text);
    door_record_refusal(route->recorder, bytes_is(request->method, "POST") ? exchange : NULL,
                        API_UNKNOWN_OPERATION, buf_text(&message));
}

void door_route_refuse_in_kind(struct door_route *route, struct exchange *exchange,
                               enum api_error error, const char *text)
{
    const struct http_request *request = exchange_request(exchange);
    const char *code = api_error_name(error);
    const struct envelope *xml = find_envelope(request);
    struct buf body cleanup(buf_deinit) = {0};
    if (xml != NULL) {
        const struct http_header type = {bytes_literal("content-type"), bytes_literal("text/xml")};
        buf_printf(&body, "%s<Error><Code>%s</Code><Message>%s</Message></Error>%s", xml->open,
                   code, text, xml->close);
        exchange_respond(exchange, 400, &type, 1, buf_view(&body));
    } else if (bytes_is(http_request_header(request, "smithy-protocol"), "rpc-v2-cbor")) {
        const struct http_header headers[] = {
            {bytes_literal("content-type"), bytes_literal("application/cbor")},
            {bytes_literal("smithy-protocol"), bytes_literal("rpc-v2-cbor")}};
        json_t *tree = json_pack("{s:s, s:s}", "__type", code, "message", text);
        cbor_write(tree, &body);
        json_decref(tree);
        exchange_respond(exchange, 400, headers, array_len(headers), buf_view(&body));
    } else {
        door_route_response(route, exchange, error, text);
    }
}

static void refuse_service(struct door_route *route, struct exchange *exchange)
{
    static const char text[] =
        "This is Tidemark, which here serves DynamoDB and the services around a table. "
        "AWS_ENDPOINT_URL sends all AWS services here: use AWS_ENDPOINT_URL_DYNAMODB "
        "instead. In a scenario, say "
        "`workload: {endpoint: dynamodb}`, or set AWS_ENDPOINT_URL yourself.";
    record_service(route, exchange, text);
    door_route_refuse_in_kind(route, exchange, API_UNKNOWN_OPERATION, text);
}

/* ---- Choosing ---- */

enum door_choice door_choose(struct cluster *cluster, const struct http_request *request,
                             const struct region_process *only, struct bytes *ret_signed_for,
                             struct bytes *ret_named, struct region_process **ret)
{
    struct bytes signed_for =
        sigv4_region(http_request_header(request, "authorization"), request->path);
    struct bytes named = only != NULL ? bytes_text(only->name) : host_region(request->host);
    *ret_signed_for = signed_for;
    *ret_named = named;
    if (sigv4_means_first(signed_for))
        signed_for = bytes_text(cluster->regions[0].name);
    if (bytes_starts_with(request->path, bytes_literal("/tidemark/")))
        return DOOR_ADMIN;
    if (is_for_other_service(request) && !door_is_for_cloudwatch(request) &&
        (cluster->aws == NULL || !cluster->aws->claims(cluster, request)))
        return DOOR_SERVICE;
    if (signed_for.len == 0 && named.len == 0) {
        *ret = &cluster->regions[0];
        return DOOR_ASSUMED;
    }
    if (signed_for.len > 0 && named.len > 0 && !bytes_equal(signed_for, named))
        return DOOR_MISMATCH;
    *ret = cluster_find(cluster, signed_for.len > 0 ? signed_for : named);
    if (*ret == NULL)
        return DOOR_UNKNOWN;
    return (*ret)->witness ? DOOR_WITNESS : DOOR_FOUND;
}

/* Logs the first placeholder Region, because one such as "undefined" may be the client's bug. */
static void log_placeholder(struct door_route *route, struct bytes name)
{
    if (route->placeholder_logged || !sigv4_means_first(name))
        return;
    route->placeholder_logged = true;
    fprintf(stderr, "tidemark: '%.*s' is no AWS Region. Requests for such placeholders go to %s\n",
            (int)(name.len < NAME_SHOWN_MAX ? name.len : NAME_SHOWN_MAX), (const char *)name.at,
            route->cluster->regions[0].name);
}

struct region_process *door_route(struct door_route *route, struct exchange *exchange,
                                  bool *ret_assumed)
{
    struct bytes signed_for, named;
    struct region_process *region;
    const struct http_request *request = exchange_request(exchange);
    const struct door_listener_config *listener = door_listener_of(exchange);
    enum door_choice choice =
        door_choose(route->cluster, request, listener != NULL ? listener->region : NULL,
                    &signed_for, &named, &region);
    /* A browser asks without a signature, so this may be for any Region, even for one that is up
     * while the assumed one is down. What else is wrong the page learns from its request. */
    if (choice != DOOR_FOUND && cors_is_preflight(request)) {
        answer_self(route, exchange, API_OK, NULL);
        return NULL;
    }
    if (exchange_is_still_encoded(exchange)) {
        answer_self(route, exchange, API_INTERNAL, API_UNKNOWN_ENCODING);
        return NULL;
    }
    log_placeholder(route, signed_for);
    *ret_assumed = choice == DOOR_ASSUMED;
    switch (choice) {
    case DOOR_MISMATCH:
        refuse_mismatch(route, exchange, signed_for, named);
        return NULL;
    case DOOR_UNKNOWN:
        return start_region(route, exchange, signed_for.len > 0 ? signed_for : named);
    case DOOR_WITNESS:
        refuse_witness(route, exchange, region);
        return NULL;
    case DOOR_ADMIN:
        answer_admin(route, exchange);
        return NULL;
    case DOOR_SERVICE: /* no Region has it, but it may be a global one */
        if (route->cluster->aws == NULL ||
            !route->cluster->aws->serve(route->cluster->regions, exchange))
            refuse_service(route, exchange);
        return NULL;
    case DOOR_ASSUMED:
    case DOOR_FOUND:
        return region;
    }
    check_unreachable();
}
