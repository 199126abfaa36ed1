/* SPDX-License-Identifier: Apache-2.0 */
/* The stages of a call: its Region's state, operation, signature, body, members, policy, room on
 * the disk, handler, file, answer. A handler cannot be undone, so the disk is tried first. Calls
 * that only read skip the disk. The loader of templates is a client too, and sends one resource in
 * each call.
 */

#include <inttypes.h>

#include "chaos/aws/aws_internal.h"
#include "chaos/base/text/text.h"
#include "chaos/tables/caller.h"
#include "chaos/tables/plan.h"
#include "conflict/base/hash.h"
#include "region/api/authenticate.h"
#include "region/api/users.h"
#include "region/op/authorize.h"

enum { WAITING_MAX = 256 }; /* requests for one paused Region; further ones are dropped */

struct served {
    struct list link;
    struct aws_call call;
    struct arena arena;
    struct op op;    /* carries only the caller */
    char *made_name; /* of a template's resource, in aws_made_kind */
    struct aws_wait wait;
    json_t *answer; /* while it waits for the file */
    bool later;
    bool has_room; /* and waits for the end of its Region's pause */
};

static const struct aws_service loader;

static struct served *served_of(struct aws_call *call)
{
    return container_of(call, struct served, call);
}

static void end(struct served *served)
{
    list_remove(&served->link);
    list_remove(&served->wait.link);
    json_decref(served->answer);
    json_decref(served->call.body);
    json_decref(served->call.details);
    buf_deinit(&served->call.message);
    arena_deinit(&served->arena);
    free(served->made_name);
    free(served);
}

json_t *aws_later(struct aws_call *call)
{
    served_of(call)->later = true;
    return NULL;
}

static bool may_change(const struct aws_call *call)
{
    static const char *const verbs[] = {"Get", "List", "Describe", "Lookup"};
    for (size_t i = 0; i < array_len(verbs); i++)
        if (bytes_starts_with(bytes_text(call->operation->name), bytes_text(verbs[i])))
            return false;
    return !call->service->global && !call->operation->changes_nothing;
}

/* Takes `answer`. */
static void respond(struct aws_call *call, json_t *answer)
{
    if (call->error != NULL)
        json_decref(steal(&answer));
    if ((call->error != NULL) != (call->status >= 400) || call->logical_id != NULL)
        call->status = 0;
    bool observed =
        !call->service->global && (call->service != &loader || call->logical_id != NULL);
    aws_each_service(service, call->region->cluster)
        if (service->observe != NULL && observed)
            service->observe(call, answer);
    aws_respond(call, answer);
    json_decref(answer);
    end(served_of(call));
}

static void on_saved(struct aws_wait *wait, int error)
{
    struct served *served = container_of(wait, struct served, wait);
    if (error != 0) {
        served->call.status = 500;
        aws_refuse(&served->call, "InternalFailure",
                   "The resources of %s could not be saved: %s. The call is in effect, but a new "
                   "start of the cluster may undo it.",
                   served->call.region->name, strerror(error));
    }
    respond(&served->call, steal(&served->answer));
}

void aws_finish(struct aws_call *call, json_t *answer)
{
    struct served *served = served_of(call);
    check(answer != NULL || call->error != NULL);
    if (call->error == NULL && served->made_name != NULL)
        (void)aws_add(call, &aws_made_kind, served->made_name, json_deep_copy(answer));
    if (call->error != NULL || call->logical_id != NULL || !may_change(call)) {
        respond(call, answer);
        return;
    }
    served->answer = answer;
    served->wait.done = on_saved;
    aws_wait_for_save(&served->wait);
}

/* ---- --auth ---- */

static bool is_trusted(const struct aws_call *call)
{
    const char *key = cluster_auth_key(&call->region->cluster->auth);
    return key == NULL || cluster_key_matches(bytes_text(key),
                                              http_request_header(exchange_request(call->exchange),
                                                                  CLUSTER_KEY_HEADER));
}

static bool deny(struct aws_call *call, const char *query_code)
{
    const struct op *op = &served_of(call)->op;
    enum aws_protocol protocol = call->service->protocol;
    call->status = protocol == AWS_JSON || protocol == AWS_JSON_1_0 ? 400 : 403;
    return aws_refuse(call, protocol == AWS_QUERY ? query_code : api_error_name(op->result.error),
                      "%s", op->result.message);
}

const struct users *aws_users(const struct cluster *cluster)
{
    struct aws_host *host = aws_host_of(cluster);
    struct buf error cleanup(buf_deinit) = {0};
    if (host->users == NULL && cluster_auth_key(&cluster->auth) != NULL) {
        host->users = users_read(cluster->config->auth, buf_view(&cluster->config->users),
                                 &cluster->config->accounts, &error);
        check(host->users != NULL);
    }
    return host->users;
}

static bool identify(struct aws_call *call)
{
    const struct cluster *cluster = call->region->cluster;
    const struct http_request *http = exchange_request(call->exchange);
    struct op *op = &served_of(call)->op;
    if (is_trusted(call))
        return true;
    uint64_t now_ms = aws_now_ms(call->region);
    const struct api_client client = {
        aws_users(cluster),
        client_proof_make(http, exchange_peer(call->exchange), exchange_is_secure(call->exchange)),
        http_request_header(http, "user-agent"), cluster->loop->wall_ms, now_ms};
    const struct api_request request = {.path = http->path,
                                        .target = http_request_header(http, "x-amz-target"),
                                        .authorization = http_request_header(http, "authorization"),
                                        .amz_date = http_request_header(http, "x-amz-date"),
                                        .amz_security_token =
                                            http_request_header(http, "x-amz-security-token"),
                                        .host = http->host,
                                        .client = &client};
    uint16_t signed_for = region_id_find(sigv4_region(request.authorization, request.path));
    if (call->service->global && signed_for != REGION_ID_NONE)
        op->region = signed_for;
    const struct api_config config = {op->region, .accounts = op->accounts,
                                      .is_first = call->region->process->index == 0};
    if (!api_check_authentication(op, &config, &request, call->service->signing_name))
        return deny(call, op->result.error == API_UNRECOGNIZED_CLIENT ? "InvalidClientTokenId"
                          : op->result.error == API_MISSING_TOKEN     ? "MissingAuthenticationToken"
                                                                      : "SignatureDoesNotMatch");
    call->caller = op->caller;
    return true;
}

bool aws_allow(struct aws_call *call, const char *action, const char *arn)
{
    const struct permission need = {.action = bytes_text(action), .resource = bytes_text(arn)};
    const struct authorizer authorizer = {&served_of(call)->op,
                                          .wall_ms = aws_now_ms(call->region)};
    return call->caller == NULL ||
           authorize_one(&authorizer, &need, NULL, &(struct policy_request){0}) ||
           deny(call, "AccessDenied");
}

static bool authorize(struct aws_call *call)
{
    const struct aws_service *service = call->service;
    const char *action = call->operation->action;
    if (call->caller == NULL || (action != NULL && *action == 0))
        return true;
    char *usual cleanup(text_release) =
        text_new("%s:%s", service->signing_name, call->operation->name);
    json_t *arn cleanup(json_release) =
        service->resource_of != NULL ? service->resource_of(call) : NULL;
    return aws_allow(call, action != NULL ? action : usual,
                     json_is_string(arn) ? json_string_value(arn) : "*");
}

/* ---- Serving ---- */

static bool check_members(struct aws_call *call)
{
    const char *members = call->operation->members;
    return members == NULL || aws_check(call, call->body, members);
}

/* Two stacks may use one logical ID, so a resource is known by all that the request says. */
static json_t *create_resource(struct aws_call *call)
{
    struct served *served = served_of(call);
    call->place = json_get_whole(call->body, "Place");
    json_object_del(call->body, "Place");
    char *text cleanup(text_release) = json_dumps(call->body, JSON_COMPACT | JSON_SORT_KEYS);
    check(text != NULL);
    json_t *resource cleanup(json_release) = steal(&call->body);
    const char *type = json_get_text(resource, "Type");
    call->body = json_incref(json_object_get(resource, "Properties"));
    call->logical_id =
        bytes_copy_text(&served->arena, bytes_text(json_get_text(resource, "LogicalId")));
    if (!is_trusted(call))
        return aws_refuse(call, "AccessDeniedException", "Only the cluster may load a template.");
    if (strcmp(type, PLAN_LEFT_OUT_MAPPING) != 0)
        served->made_name =
            text_new("%s %016" PRIx64, call->logical_id, (uint64_t)XXH3_64bits(text, strlen(text)));
    json_t *made = aws_find(call->region, &aws_made_kind, served->made_name);
    json_object_del(made, "Change"); /* this load changes nothing */
    if (made != NULL)
        return json_incref(made);
    aws_each_service(service, call->region->cluster) {
        const struct aws_operation *row = aws_operation_find(service->resources, bytes_text(type));
        if (row == NULL)
            continue;
        call->service = service;
        call->operation = row;
        return check_members(call) ? row->run(call) : NULL;
    }
    return aws_refuse(call, NULL, "Tidemark does not make a resource of type %s.", type);
}

/* aws_finish does the work. */
static json_t *save_resources(struct aws_call *call)
{
    (void)call;
    return json_object();
}

static const struct aws_operation loader_operations[] = {
    {CALLER_RESOURCE, "Type! LogicalId! Properties{! Place#", .run = create_resource},
    {CALLER_SAVE, "", .run = save_resources},
    {0}};
static const struct aws_service loader = {"tidemark", "loader", .operations = loader_operations};

static const struct aws_service *find_service(const struct cluster *cluster,
                                              const struct http_request *request)
{
    struct bytes target = http_request_header(request, "x-amz-target");
    if (bytes_starts_with(target, bytes_literal("DynamoDB")))
        return NULL;
    return bytes_starts_with(target, bytes_literal(CALLER_LOADER))
               ? &loader
               : aws_service_asked(cluster, request);
}

bool aws_claims(const struct cluster *cluster, const struct http_request *request)
{
    const struct aws_service *service = find_service(cluster, request);
    return service != NULL && !service->global;
}

static void run(struct served *served)
{
    struct aws_call *call = &served->call;
    served->has_room = false;
    json_t *answer = call->error == NULL ? call->operation->run(call) : NULL;
    if (!served->later)
        aws_finish(call, answer);
}

static void on_room(struct aws_wait *wait, int error)
{
    struct served *served = container_of(wait, struct served, wait);
    if (error != 0) {
        served->call.status = 500;
        aws_refuse(&served->call, "InternalFailure",
                   "The resources of %s cannot be saved: %s. The call has had no effect.",
                   served->call.region->name, strerror(error));
    }
    served->has_room = true;
    if (!served->call.region->paused)
        run(served);
}

static void begin(struct aws_region *region, const struct aws_service *service,
                  struct exchange *exchange)
{
    struct served *served = xmalloc(sizeof(*served));
    struct aws_call *call = &served->call;
    *served = (struct served){.call = {region, service, .exchange = exchange},
                              .op = {.kind = OP_KIND_COUNT,
                                     .arena = &served->arena,
                                     .region = region->process->id,
                                     .accounts = &region->cluster->config->accounts}};
    arena_init(&served->arena);
    served->wait = (struct aws_wait){region, .done = on_room};
    list_init(&served->wait.link);
    aws_uuid(call->id);
    list_append(&region->calls, &served->link);
    if (aws_site_of(region)->unreadable && !service->global)
        aws_refuse(call, "InternalFailure", "The file %s.aws in the data directory can't be read.",
                   region->name);
    bool good = aws_is_served(call) && identify(call) && aws_read_request(call) &&
                check_members(call) && authorize(call);
    if (good && may_change(call))
        aws_wait_for_room(&served->wait, exchange_request(exchange)->body.len);
    else
        run(served);
}

bool aws_serve(struct region_process *process, struct exchange *exchange)
{
    const struct aws_service *service = find_service(process->cluster, exchange_request(exchange));
    if (service == NULL)
        return false;
    struct aws_region *region = aws_region_of(process);
    struct backlog *waiting = &aws_site_of(region)->waiting;
    if (service->global || (region->started && !region->paused))
        begin(region, service, exchange);
    else if ((region->paused || region_is_arriving(process)) && waiting->count < WAITING_MAX)
        check(backlog_add(waiting, exchange));
    else
        exchange_abort(exchange);
    return true;
}

static void serve_again(void *process, struct exchange *exchange)
{
    check(aws_serve(process, exchange));
}

void aws_serve_waiting(struct aws_region *region)
{
    list_each_of(struct served, served, &region->calls)
        if (served->has_room && !region->paused)
            run(served);
    backlog_serve(&aws_site_of(region)->waiting, serve_again, region->process);
}

static void drop(void *context, struct exchange *exchange)
{
    (void)context;
    exchange_abort(exchange);
}

void aws_drop_calls(struct aws_region *region)
{
    backlog_serve(&aws_site_of(region)->waiting, drop, NULL);
    list_each_of(struct served, served, &region->calls) {
        exchange_abort(served->call.exchange);
        end(served);
    }
}
