/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/load_internal.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/shape/stream_names.h"

enum { JOBS_AT_ONCE = 4 };

static void survey(struct load_job *job);

/* ---- Jobs ---- */

void load_finish(struct table_load *load, const char *error)
{
    load->over = true;
    caller_cancel(load->caller);
    load->done(load->context, error);
}

/* A replica of another account's table needs its source's policy, which comes after the items. */
static void begin_job(struct load_job *job)
{
    const bool is_later = job->load->plans->part == PLANS_UP_TO_ITEMS && plan_joins(job->plan);
    job_advance(job, 0);
    if (!job->load->building)
        survey(job);
    else if (job->finding != JOB_KEPT && !is_later)
        job_build(job);
    else
        job_end(job);
}

/* Whether the next job must wait. A replica of another account's table waits for all earlier jobs.
 * If its source's job is a later one, the two change places first. */
static bool must_wait_for_source(struct table_load *load)
{
    struct load_job *next = &load->jobs[load->begun], *end = load->jobs + load->plans->count;
    for (uint32_t hops = 0; load->building && hops < VV_MAX && plan_joins(next->plan); hops++) {
        struct load_job joiner = *next, *at = next + 1;
        if (load->ended < load->begun)
            return true;
        while (at < end && (strcmp(at->plan->name, joiner.plan->name) != 0 ||
                            plan_find_replica(at->plan, joiner.plan->source.region) == NULL))
            at++;
        if (at == end)
            break;
        *next = *at;
        *at = joiner;
    }
    return false;
}

/* A job may end, or fail, from within this. */
static void begin_jobs(struct table_load *load)
{
    uint32_t count = load->plans->count;
    if (load->beginning)
        return;
    load->beginning = true;
    while (!load->over) {
        if (load->ended == count && load->building) {
            if (load->plans->part == PLANS_UP_TO_ITEMS)
                load_finish(load, NULL);
            else
                load_make_resources(load);
            break;
        }
        if (load->ended == count) {
            load->building = true;
            load->begun = load->ended = 0;
        } else if (load->begun < count && load->begun - load->ended < JOBS_AT_ONCE &&
                   !must_wait_for_source(load)) {
            begin_job(&load->jobs[load->begun++]);
        } else {
            break;
        }
    }
    load->beginning = false;
}

void job_end(struct load_job *job)
{
    json_release(&job->seen);
    job->load->ended++;
    begin_jobs(job->load);
}

void job_fail(struct load_job *job, const char *reason)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "%s: %s: %s", job->plan->origin, job->plan->name, reason);
    load_finish(job->load, buf_text(&text));
}

bool job_heard(struct load_job *job, const struct caller_reply *reply)
{
    if (reply->failure != NULL)
        job_fail(job, reply->failure);
    return reply->failure == NULL;
}

void job_advance(struct load_job *job, uint32_t replica)
{
    job->replica = replica;
    job->delay_ms = 0;
    job->deadline_ms = uv_now(&job->load->loop->uv) + CALLER_PATIENCE_MS;
}

bool job_wait(struct load_job *job, const char *reason)
{
    job->delay_ms = caller_back_off(job->delay_ms);
    if (uv_now(&job->load->loop->uv) < job->deadline_ms)
        return true;
    job_fail(job, reason);
    return false;
}

void job_send(struct load_job *job, const char *operation, json_t *body, caller_done *done)
{
    /* An update follows a look that has waited already. It is sent once, because a second one
     * would be refused if the first had taken effect. */
    bool updates = strncmp(operation, "Update", 6) == 0;
    const struct caller_request request = {.region = job_region(job),
                                           .name = operation,
                                           .delay_ms = updates ? 0 : job->delay_ms,
                                           .once = updates};
    caller_send_json(job->load->caller, request, body, done, job);
}

void job_ask(struct load_job *job, const char *operation, caller_done *done)
{
    job_send(job, operation, json_pack("{s:s}", "TableName", job->plan->name), done);
}

json_t *job_resource(const struct load_job *job, const char *key, json_t *value)
{
    struct buf arn cleanup(buf_deinit) = {0};
    table_arn_write(&arn, bytes_text(job->plan->name),
                    arn_scope_of(&job->load->plans->accounts, job_region(job)));
    json_t *body = json_pack("{s:s%}", "ResourceArn", (const char *)arn.at, arn.len);
    json_object_set_new(body, key, value);
    return body;
}

/* ---- The first phase: what is there ---- */

/* NULL: the cluster did not have the Region when the load began. */
static const json_t *find_region(const struct table_load *load, uint16_t region)
{
    for (size_t i = 0; i < json_array_size(load->regions); i++) {
        const json_t *process = json_array_get(load->regions, i);
        if (json_has_text(process, "name", region_id_name(region)))
            return process;
    }
    return NULL;
}

static bool is_forgotten(const struct table_load *load, uint16_t region)
{
    return json_get_flag(find_region(load, region), "forgotten");
}

const char *load_find_obstacle(const struct table_load *load, uint16_t region, bool as_witness)
{
    const json_t *process = find_region(load, region);
    struct bytes state = json_text(json_object_get(process, "state"));
    if (is_forgotten(load, region))
        return "is forgotten";
    if (bytes_is(state, "dead") || bytes_is(state, "paused"))
        return bytes_is(state, "dead") ? "is dead" : "is paused";
    if (!as_witness && json_has_text(process, "kind", "witness"))
        return "holds only witnesses (--witness), and cannot have a replica";
    return NULL;
}

static bool has_same_key(const json_t *index, const json_t *other)
{
    static const char *const members[] = {"KeySchema", "SearchSchema", "VectorAttribute",
                                          "Dimensions", "DistanceFunction"};
    bool same = true;
    for (size_t i = 0; i < array_len(members); i++) {
        const json_t *own = json_object_get(index, members[i]);
        const json_t *there = json_object_get(other, members[i]);
        same &= own == there || json_equal(own, there);
    }
    return same;
}

static bool has_index(const json_t *list, const json_t *index)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *other = json_array_get(list, i);
        if (json_equal(json_object_get(other, "IndexName"), json_object_get(index, "IndexName")))
            return has_same_key(index, other);
    }
    return false;
}

static bool has_same_keys(const struct table_plan *plan, const json_t *table)
{
    static const char *const lists[] = {"GlobalSecondaryIndexes", "LocalSecondaryIndexes",
                                        "VectorIndexes"};
    if (plan_joins(plan))
        return true;
    bool same =
        json_equal(json_object_get(plan->create, "KeySchema"), json_object_get(table, "KeySchema"));
    json_each(own, json_object_get(plan->create, "AttributeDefinitions")) {
        json_each(there, json_object_get(table, "AttributeDefinitions"))
            if (json_equal(json_object_get(own, "AttributeName"),
                           json_object_get(there, "AttributeName")))
                same &= json_equal(json_object_get(own, "AttributeType"),
                                   json_object_get(there, "AttributeType"));
    }
    for (size_t i = 0; i < array_len(lists); i++) {
        const json_t *wanted = json_object_get(plan->create, lists[i]);
        const json_t *there = json_object_get(table, lists[i]);
        same &= json_array_size(wanted) == json_array_size(there);
        for (size_t j = 0; j < json_array_size(wanted); j++)
            same &= has_index(there, json_array_get(wanted, j));
    }
    return same;
}

/* A Region of the plan has described the table, and lists the other replicas. Those of other
 * accounts may come from other files. */
static bool has_same_regions(const struct load_job *job)
{
    const struct table_plan *plan = job->plan;
    const uint64_t *accounts = job->load->plans->accounts.of_region;
    uint64_t wanted = plan_regions(plan) | (uint64_t)plan_joins(plan) << plan->source.region;
    int shared = 0;
    json_each(other, json_object_get(job->seen, "Replicas")) {
        uint16_t id = region_id_find(json_text(json_object_get(other, "RegionName")));
        if (wanted >> id & 1)
            shared++;
        else if (accounts[id] == accounts[plan->replicas[0].region])
            return false;
    }
    return shared + 1 == __builtin_popcountll(wanted);
}

/* As check_regions. */
static bool check_source(struct load_job *job)
{
    const struct arn_scope source = job->plan->source;
    const uint64_t *accounts = job->load->plans->accounts.of_region;
    uint16_t own = job->plan->replicas[0].region;
    if (!plan_joins(job->plan) ||
        (accounts[source.region] == source.account && accounts[own] != source.account))
        return true;
    char *reason cleanup(text_release) =
        text_new("its source is in the account %s, and it needs another: start the cluster with "
                 "--account %s=%s --account %s=ID",
                 account_text(source.account).text, region_id_name(source.region),
                 account_text(source.account).text, region_id_name(own));
    job_fail(job, reason);
    return false;
}

/* Whether the table can be made. If not, the load has failed. */
static bool check_regions(struct load_job *job)
{
    const struct table_plan *plan = job->plan;
    for (uint32_t i = 0; i < plan->replica_count + (plan->witness != REGION_ID_NONE); i++) {
        bool witness = i == plan->replica_count;
        uint16_t region = witness ? plan->witness : plan->replicas[i].region;
        const char *obstacle = load_find_obstacle(job->load, region, witness);
        char reason[128];
        if (obstacle == NULL)
            continue;
        snprintf(reason, sizeof(reason), "Region %s %s", region_id_name(region), obstacle);
        job_fail(job, reason);
        return false;
    }
    return true;
}

/* Whether the front door has refused to start a Region. If so, the load has failed. The door's
 * last sentence is advice for programs. */
static bool is_refused(struct load_job *job, const struct caller_reply *reply)
{
    if (strcmp(reply->type, "UnrecognizedClientException") != 0)
        return false;
    const char *begin = strstr(reply->failure, ": ") + 2, *end = strstr(begin, " Set the client");
    char *reason = xstrndup(begin, end != NULL ? (size_t)(end - begin) : strlen(begin));
    job_fail(job, reason);
    free(reason);
    return true;
}

static void on_witness_asked(void *context, const struct caller_reply *reply)
{
    if (!is_refused(context, reply))
        job_end(context);
}

static void conclude_survey(struct load_job *job)
{
    const struct table_plan *plan = job->plan;
    struct table_load *load = job->load;
    if (plan->replica_count == 1 && is_forgotten(load, plan->replicas[0].region)) {
        /* The table is in that Region's store. This must not keep `up` from starting. */
        plans_note(load->plans, plan, "is not loaded: its Region is forgotten");
        job->finding = JOB_KEPT;
        job_end(job);
    } else if (job->finding == JOB_KEPT) {
        if (!has_same_keys(plan, job->seen) || !has_same_regions(job))
            plans_note(load->plans, plan,
                       "the table that exists has other keys, indexes or Regions; delete it to "
                       "load this one");
        job_end(job);
    } else if (job->finding == JOB_UNFINISHED && !has_same_keys(plan, job->seen)) {
        job_fail(job, "an unfinished load has left a table with other keys or indexes: delete it");
    } else if (!check_regions(job) || !check_source(job)) {
        return;
    } else if (plan->witness != REGION_ID_NONE && find_region(load, plan->witness) == NULL) {
        caller_send_json(load->caller,
                         (struct caller_request){.region = plan->witness, .name = "ListTables"},
                         json_object(), on_witness_asked, job);
    } else {
        job_end(job);
    }
}

static void survey_next(struct load_job *job)
{
    job_advance(job, job->replica + 1);
    survey(job);
}

static void on_tags_listed(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    const json_t *tags = json_object_get(reply->json, "Tags");
    if (!job_heard(job, reply))
        return;
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (json_has_text(json_array_get(tags, i), "Key", LOAD_UNFINISHED_TAG))
            job->finding = JOB_UNFINISHED;
    survey_next(job);
}

static void on_surveyed(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    json_t *table = json_object_get(reply->json, "Table");
    if (is_refused(job, reply) ||
        (strcmp(reply->type, "ResourceNotFoundException") != 0 && !job_heard(job, reply)))
        return;
    if (json_has_text(table, "TableStatus", "DELETING")) {
        if (job_wait(job, "a table of this name is still being deleted"))
            survey(job);
        return;
    }
    if (table != NULL && job->finding == JOB_ABSENT) {
        job->finding = JOB_KEPT;
        job->seen = json_incref(table);
    }
    if (table != NULL && job->replica == 0)
        job_send(job, "ListTagsOfResource", job_resource(job, NULL, NULL), on_tags_listed);
    else
        survey_next(job);
}

/* Asks every Region, also after one has shown the table, so that all of them are started. */
static void survey(struct load_job *job)
{
    uint32_t count = job->plan->replica_count;
    while (job->replica < count && load_find_obstacle(job->load, job_region(job), false) != NULL)
        job->replica++;
    if (job->replica < count)
        job_ask(job, "DescribeTable", on_surveyed);
    else
        conclude_survey(job);
}

static void on_regions(void *context, const struct caller_reply *reply)
{
    struct table_load *load = context;
    load->regions = json_incref(reply->json);
    if (reply->failure != NULL)
        load_finish(load, reply->failure);
    else
        begin_jobs(load);
}

/* ---- The load ---- */

struct table_load *load_start(struct loop *loop, struct caller_addresses addresses,
                              struct table_plans *plans,
                              void (*done)(void *context, const char *error), void *context)
{
    struct table_load *load = xmalloc(sizeof(*load));
    *load = (struct table_load){.loop = loop,
                                .caller = caller_new(loop, addresses),
                                .plans = plans,
                                .jobs = xcalloc(plans->count, sizeof(*load->jobs)),
                                .tables = json_object(),
                                .done = done,
                                .context = context};
    struct load_job *job = load->jobs;
    for (struct table_plan *plan = plans->first; plan != NULL; plan = plan->next)
        *job++ = (struct load_job){.load = load, .plan = plan};
    caller_send(load->caller, &(struct caller_request){.name = "/v1/regions"}, on_regions, load);
    return load;
}

void load_cancel(struct table_load *load)
{
    if (load != NULL)
        caller_cancel(load->caller);
}

struct table_load *load_free(struct table_load *load)
{
    if (load == NULL)
        return NULL;
    caller_free(load->caller);
    for (uint32_t i = 0; i < load->plans->count; i++) {
        json_decref(load->jobs[i].seen);
        item_window_free(load->jobs[i].window);
    }
    json_decref(load->regions);
    json_decref(load->tables);
    buf_deinit(&load->asked);
    free(load->jobs);
    free(load);
    return NULL;
}

json_t *load_report(const struct table_load *load)
{
    json_t *rows = json_array();
    for (uint32_t i = 0; i < load->plans->count; i++) {
        const struct load_job *job = &load->jobs[i];
        const struct table_plan *plan = job->plan;
        if (job->finding == JOB_KEPT) {
            json_array_append_new(rows,
                                  json_pack("{s:s, s:s}", "name", plan->name, "state", "kept"));
            continue;
        }
        json_t *regions = json_array();
        for (uint32_t j = 0; j < plan->replica_count; j++)
            json_array_append_new(regions, json_string(region_id_name(plan->replicas[j].region)));
        const char *witness =
            plan->witness != REGION_ID_NONE ? region_id_name(plan->witness) : NULL;
        const char *source = plan_joins(plan) ? region_id_name(plan->source.region) : NULL;
        json_array_append_new(rows,
                              json_pack("{s:s, s:s, s:o, s:s*, s:s*, s:I}", "name", plan->name,
                                        "state", "loaded", "regions", regions, "witness", witness,
                                        "source", source, "items", (json_int_t)job->item_count));
    }
    return rows;
}

void load_print_row(const json_t *row, struct buf *to)
{
    const json_t *regions = json_object_get(row, "regions");
    const char *witness = json_get_text(row, "witness");
    uint64_t items = (uint64_t)json_get_integer(row, "items");
    if (regions == NULL) {
        buf_append_text(to, "kept as it is; gets no settings and no items");
        return;
    }
    if (json_get_text(row, "source") != NULL)
        buf_printf(to, "replicated from %s to", json_get_text(row, "source"));
    else
        buf_printf(to, "%" PRIu64 " item%s in", items, plural(items));
    for (size_t i = 0; i < json_array_size(regions); i++)
        buf_printf(to, "%s %s", i > 0 ? "," : "", json_string_value(json_array_get(regions, i)));
    if (witness != NULL)
        buf_printf(to, "; witness in %s", witness);
}
