/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the events of DynamoDB's calls, which the front door shows, and of the other services'
 * calls. */

#include "chaos/aws/cloudtrail/cloudtrail.h"
#include "chaos/aws/cloudtrail/parameters.h"
#include "chaos/base/text/region_json.h"
#include "chaos/base/text/text_output.h"
#include "chaos/front_door/door_observer.h"
#include "chaos/history/journal/body.h"
#include "net/http.h"
#include "region/api/service.h"
#include "region/api/sigv4.h"
#include "region/api/users.h"
#include "region/op/authorize.h"

/* An event shows no larger answer, and no larger parameters. Texts of clients are cut. */
enum { ELEMENTS_BYTES_MAX = 100 * 1024, TEXT_BYTES_MAX = 1024 };

struct trail_log *trail_log_of(struct aws_region *region)
{
    void **state = aws_state(region, &aws_cloudtrail);
    if (*state != NULL)
        return *state;
    struct trail_log *log = *state = xcalloc(1, sizeof(*log));
    log->region = region;
    list_init(&log->histories[0].events);
    list_init(&log->histories[1].events);
    list_init(&log->files);
    return log;
}

/* ---- An event ---- */

struct happening {
    struct aws_region *region;
    const struct exchange *exchange;
    const char *service, *name, *error, *message;
    struct bytes id;
    bool read_only, data;
    json_t *parameters, *response, *resources; /* taken; each may be NULL */
};

static json_t *shown(struct bytes text)
{
    struct buf line cleanup(buf_deinit) = {0};
    text_line(text, TEXT_BYTES_MAX, &line);
    return json_string(buf_text(&line));
}

/* Without --auth, each caller is the account's root. */
static json_t *identity_of(const struct aws_region *region, const struct http_request *request)
{
    struct sigv4 signature;
    struct buf arn cleanup(buf_deinit) = {0};
    bool is_signed =
        sigv4_read(http_request_header(request, "authorization"), request->path, &signature);
    struct bytes id = is_signed && signature.credential_whole ? signature.key : BYTES_NONE;
    const struct users *users = aws_users(region->cluster);
    const struct access_key *key = users != NULL ? users_find_key(users, id) : NULL;
    bool is_user = key != NULL && !key->principal->is_role;
    if (key != NULL)
        op_caller_arn_write(&arn, &(struct op_caller){.principal = key->principal, .session = id},
                            region->scope);
    else if (users == NULL)
        principal_arn_write(&arn, &(struct principal){.is_root = true}, region->scope);
    const struct arn_scope home =
        key != NULL ? principal_scope(key->principal, region->scope) : region->scope;
    const char *type = users == NULL ? "Root"
                       : key == NULL ? "Unknown"
                       : is_user     ? "IAMUser"
                                     : "AssumedRole";
    return json_pack("{s:s, s:s*, s:s, s:o, s:o*}", "type", type, "arn",
                     arn.len > 0 ? buf_text(&arn) : NULL, "accountId",
                     account_text(home.account).text, "accessKeyId", shown(id), "userName",
                     is_user ? shown(key->principal->name) : NULL);
}

static json_t *if_small(json_t *tree)
{
    if (json_dumpb(tree, NULL, 0, JSON_COMPACT) > ELEMENTS_BYTES_MAX)
        json_decref(steal(&tree));
    return tree;
}

/* A source is its service's signing name, with one exception. */
static json_t *source_of(const char *service)
{
    return json_sprintf("%s.amazonaws.com",
                        strcmp(service, "application-autoscaling") == 0 ? "autoscaling" : service);
}

static json_t *event_of(const struct happening *call)
{
    const struct http_request *request = exchange_request(call->exchange);
    bool denied = call->error != NULL && strcmp(call->error, "AccessDeniedException") == 0;
    struct address peer;
    char id[AWS_UUID_SIZE];
    aws_uuid(id);
    const struct {
        const char *name;
        json_t *value; /* NULL: it is left out */
    } members[] = {
        {"eventVersion", json_string("1.09")},
        {"userIdentity", identity_of(call->region, request)},
        {"eventTime", json_sprintf("%.19sZ", text_date(aws_now_ms(call->region)).text)},
        {"eventSource", source_of(call->service)},
        {"eventName", json_string(call->name)},
        {"awsRegion", json_string(call->region->name)},
        {"sourceIPAddress", address_parse(bytes_text(exchange_peer(call->exchange)), &peer)
                                ? json_string(peer.host)
                                : NULL},
        {"userAgent", shown(http_request_header(request, "user-agent"))},
        {"errorCode", json_string(denied ? "AccessDenied" : call->error)},
        {"errorMessage", call->message != NULL ? shown(bytes_text(call->message)) : NULL},
        {"requestParameters", json_pack("o?", if_small(call->parameters))},
        {"responseElements", json_pack("o?", if_small(call->response))},
        {"requestID", shown(call->id)},
        {"eventID", json_string(id)},
        {"readOnly", json_boolean(call->read_only)},
        {"resources", call->resources},
        {"eventType", json_string("AwsApiCall")},
        {"apiVersion", strcmp(call->service, "dynamodb") == 0 ? json_string("2012-08-10") : NULL},
        {"managementEvent", json_boolean(!call->data)},
        {"recipientAccountId", json_string(call->region->account.text)},
        {"eventCategory", json_string(call->data ? "Data" : "Management")},
    };
    json_t *event = json_object();
    for (size_t i = 0; i < array_len(members); i++)
        json_object_set_new(event, members[i].name, members[i].value);
    return event;
}

static bool is_logging(const json_t *trail)
{
    return json_get_flag(json_object_get(trail, "status"), "IsLogging");
}

static void record(const struct happening *call)
{
    struct trail_log *log = trail_log_of(call->region);
    json_t *event cleanup(json_release) = event_of(call);
    json_t *trails cleanup(json_release) = trail_list(call->region);
    struct buf text cleanup(buf_deinit) = {0};
    json_append(event, &text);
    if (!call->data)
        lookup_keep(log, event, buf_view(&text));
    json_each(trail, trails)
        if (is_logging(trail) && selectors_match(json_object_get(trail, "selectors"), event))
            delivery_add(log, trail, buf_view(&text));
}

/* ---- The two sources ---- */

static bool begins_with_any(const char *text, const char *words)
{
    for (struct bytes rest = bytes_text(words), word;
         text != NULL && sigv4_take_until(&rest, ' ', &word);)
        if (bytes_starts_with(bytes_text(text), word))
            return true;
    return false;
}

static void on_answered(const struct door_answered *seen)
{
    const struct http_request *http = exchange_request(seen->exchange);
    enum op_kind kind = op_find_target(http_request_header(http, "x-amz-target"));
    struct arena arena cleanup(arena_deinit) = {0};
    struct tail tail;
    if (kind == OP_KIND_COUNT)
        return;
    if (!tail_decode(seen->tail, &arena, &tail))
        tail = (struct tail){.head.kind = OP_KIND_COUNT};
    bool failed = seen->response->status != 200, read_only = !op_writes(seen->kind);
    json_t *answer cleanup(json_release) =
        failed || (!read_only && !seen->data) ? door_answered_json(seen) : NULL;
    const char *type = json_get_text_or(answer, "__type", "InternalFailure"),
               *mark = strchr(type, '#');
    const char *error = !failed ? NULL : mark != NULL ? mark + 1 : type;
    /* Nobody knows who has made a call with a bad signature. */
    if (begins_with_any(
            error,
            "UnrecognizedClient InvalidSignature IncompleteSignature MissingAuth ExpiredToken"))
        return;
    /* Other errors may quote an item, or come before the request is checked. */
    bool valid =
        !failed || begins_with_any(error, "ConditionalCheck Transaction ProvisionedThroughput");
    bool tells =
        failed && (!seen->data || valid || begins_with_any(error, "AccessDenied ResourceNotFound"));
    /* The tree of a request can take a hundred times the room of its text. */
    json_t *request cleanup(json_release) =
        json_is_within_bounds(http->body) ? region_json_parse(http->body) : NULL;
    struct body_targets statements cleanup(body_targets_deinit);
    bool untold = request != NULL && op_shape(kind) == OP_SHAPE_STATEMENT && tail.table_count == 0;
    body_targets_init(&statements, kind, untold ? http->body : BYTES_NONE);
    record(&(struct happening){
        .region = aws_region_of(seen->region),
        .exchange = seen->exchange,
        .service = api_service_of(kind)->signing_name,
        .name = op_name(kind),
        .error = error,
        .message =
            tells ? json_get_text_or(answer, "message", json_get_text(answer, "Message")) : NULL,
        .id = http_answer_header(seen->response, "x-amzn-requestid"),
        .read_only = read_only,
        .data = seen->data,
        .parameters = seen->data ? parameters_of_data(request, &tail, valid)
                                 : parameters_of_management(request),
        .response = failed ? NULL : parameters_of_management(answer),
        .resources = parameters_resources(request, &tail, statements.made,
                                          aws_region_of(seen->region)->scope)});
}

/* The resource that a service's call has made, or that a policy must allow for it; or NULL. */
static json_t *resources_of_call(const struct aws_call *call, const json_t *answer)
{
    static const char *const types[][2] = {
        {":alarm:", "AWS::CloudWatch::Alarm"},
        {":key/", "AWS::KMS::Key"},
        {":alias/", "AWS::KMS::Alias"},
        {":event-source-mapping:", "AWS::Lambda::EventSourceMapping"},
        {":trail/", "AWS::CloudTrail::Trail"},
        {":cache/", "AWS::DAX::Cluster"},
        {":stream/", "AWS::Kinesis::Stream"}};
    json_t *named cleanup(json_release) =
        call->service->resource_of != NULL ? call->service->resource_of(call) : NULL;
    const char *arn = json_get_text_or(answer, "EventSourceMappingArn", json_string_value(named));
    arn = json_get_text_or(json_object_get(answer, "KeyMetadata"), "Arn", arn);
    for (size_t i = 0; arn != NULL && strstr(arn, ":*") == NULL && i < array_len(types); i++)
        if (strstr(arn, types[i][0]) != NULL)
            return json_pack("[{s:s, s:s, s:o}]", "accountId", call->region->account.text, "type",
                             types[i][1], "ARN", shown(bytes_text(arn)));
    return NULL;
}

/* Lambda's names end with the version that their path begins with, as in ListTags20170331. Its two
 * calls that change tags have a second version of that date. */
static void write_event_name(const struct aws_call *call, struct buf *to)
{
    const struct aws_operation *operation = call->operation;
    buf_append_text(to, operation->name);
    if (strcmp(call->service->signing_name, "lambda") != 0)
        return;
    for (const char *at = strchr(operation->route, '/') + 1; *at != '/' && *at != 0; at++)
        if (*at != '-')
            buf_append_u8(to, (uint8_t)*at);
    if (begins_with_any(operation->name, "TagResource UntagResource"))
        buf_append_text(to, "v2");
}

/* The calls on records of Kinesis are data events, which no trail here can select. */
static void on_call(const struct aws_call *call, const json_t *answer)
{
    if (call->operation == NULL || call->logical_id != NULL ||
        begins_with_any(call->operation->name, "PutRecord GetRecords GetShardIterator"))
        return;
    bool read_only = begins_with_any(call->operation->name, "Get List Describe Lookup");
    json_t *response cleanup(json_release) = read_only ? NULL : json_deep_copy(answer);
    struct buf message cleanup(buf_deinit) = {0}, name cleanup(buf_deinit) = {0};
    write_event_name(call, &name);
    buf_append_bytes(&message, buf_view(&call->message));
    record(&(struct happening){.region = call->region,
                               .exchange = call->exchange,
                               .service = call->service->signing_name,
                               .name = buf_text(&name),
                               .error = call->error,
                               .message = call->error != NULL ? buf_text(&message) : NULL,
                               .id = bytes_text(call->id),
                               .read_only = read_only,
                               .parameters = parameters_of_management(call->body),
                               .response = parameters_of_management(response),
                               .resources = resources_of_call(call, answer)});
}

/* ---- The row ---- */

void trail_tell_door(struct aws_region *region)
{
    bool data = false;
    cluster_each(process, region->cluster)
        if (!process->witness)
            json_each_member(name, trail, aws_all(aws_region_of(process), &trail_kind))
                data |=
                    is_logging(trail) && selectors_want_data(json_object_get(trail, "selectors"));
    aws_observe_items(region->cluster, data);
}

static void on_changed(struct aws_region *region, enum aws_change change)
{
    void **state = aws_state(region, &aws_cloudtrail);
    if (change == AWS_STARTED)
        trail_tell_door(region);
    if (*state == NULL)
        return;
    delivery_flush(*state);
    if (change == AWS_WIPED || change == AWS_RESET || change == AWS_CLOSED) {
        lookup_clear(*state);
        free(steal(state));
    }
}

static void tell_status(struct aws_region *region, json_t *lines)
{
    const struct trail_log *log = *aws_state(region, &aws_cloudtrail);
    json_each_member(name, trail, aws_all(region, &trail_kind)) {
        uint64_t lost = json_get_whole(trail, "lost");
        bool runs = (region->started && !region->paused) ||
                    json_get_flag(json_object_get(trail, "trail"), "IsMultiRegionTrail");
        aws_line(lines, false, "Trail %s in %s is %s.", name, region->name,
                 !is_logging(trail) ? "stopped"
                 : runs             ? "logging"
                                    : "idle, because its Region does not run");
        if (lost > 0)
            aws_line(lines, true, "Trail %s in %s could not write %s.", name, region->name,
                     text_counted(lost, "event").text);
    }
    if (log != NULL && log->looked_up && log->dropped > 0)
        aws_line(lines, true, "LookupEvents in %s no longer has %s.", region->name,
                 text_counted(log->dropped, "older event").text);
}

const struct aws_service aws_cloudtrail = {
    .signing_name = "cloudtrail",
    .title = "CloudTrail",
    .target = "CloudTrail_20131101.",
    .protocol = AWS_JSON,
    .invalid = "InvalidParameterException",
    .operations = trail_operations,
    .resources = trail_resources,
    .resource_of = trail_resource_of,
    .changed = on_changed,
    .observe = on_call,
    .observe_region = on_answered,
    .status = tell_status,
};
