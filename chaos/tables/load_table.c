/* SPDX-License-Identifier: Apache-2.0 */
/* Makes one table. A step that changes something first asks what there is, so the same steps finish
 * a table that an earlier load has left. The functions stand in the reverse order of the steps:
 *
 *     create -> scale writes -> spread -> enable expiry
 *            -> in each Region: settle, await expiry, probe, scale reads, tag, enable recovery
 *               and insights
 *            -> write items -> converge -> attach policies -> remove LOAD_UNFINISHED_TAG
 *
 * Items come after the replicas, because only an empty table can become strong. */

#include "chaos/tables/load_internal.h"

#include "chaos/base/text/json_get.h"
#include "chaos/scenario/accounts.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

enum { CONVERGE_MS = 10000 }; /* without any progress */

static void spread(struct load_job *job);
static void enable_expiry(struct load_job *job);
static void settle(struct load_job *job);
static void await_expiry(struct load_job *job);
static void converge(struct load_job *job);

/* After an update, whose outcome the next look shows. False: the load has failed. */
static bool may_look_again(struct load_job *job, const struct caller_reply *reply)
{
    if (reply->failure == NULL) {
        job->delay_ms = 0;
        return true;
    }
    if (reply->may_pass || strcmp(reply->type, "ResourceInUseException") == 0)
        return job_wait(job, reply->failure);
    return job_heard(job, reply);
}

static void send_tags(struct load_job *job, caller_done *done)
{
    json_t *tags = json_incref(job->plan->replicas[job->replica].tags);
    job_send(job, "TagResource", job_resource(job, "Tags", tags), done);
}

/* LOAD_UNFINISHED_TAG takes one of the places. */
static bool tags_must_wait(const struct load_job *job)
{
    return job->replica == 0 && json_array_size(job->plan->replicas[0].tags) == TAGS_MAX;
}

/* ---- Auto scaling ---- */

static void on_scaled(void *context, const struct caller_reply *reply);

/* A request that is repeated changes nothing, so these steps do not look first. */
static void scale_next(struct load_job *job)
{
    json_t *request = json_array_get(job->scaling, job->scaled++);
    job_advance(job, job->replica);
    if (request != NULL)
        job_send(job, plan_scaling_operation(request), json_incref(request), on_scaled);
    else
        job->after_scaling(job);
}

static void on_scaled(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        scale_next(context);
}

static void scale(struct load_job *job, const json_t *requests, void (*then)(struct load_job *job))
{
    job->scaling = requests;
    job->scaled = 0;
    job->after_scaling = then;
    scale_next(job);
}

/* ---- The end ---- */

static void on_complete(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        job_end(context);
}

static void unmark(struct load_job *job, uint32_t replica);

/* The first Region's mark goes last: the next load looks for that one. */
static void on_unmarked(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (reply->failure == NULL && job->replica > 0)
        unmark(job, job->replica - 1);
    else if (reply->failure == NULL && tags_must_wait(job))
        send_tags(job, on_complete);
    else
        on_complete(job, reply);
}

static void unmark(struct load_job *job, uint32_t replica)
{
    job_advance(job, replica);
    job_send(job, "UntagResource",
             job_resource(job, "TagKeys", json_pack("[s]", LOAD_UNFINISHED_TAG)), on_unmarked);
}

void job_unmark(struct load_job *job)
{
    unmark(job, job->plan->replica_count - 1);
}

static void on_converged(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    json_t *lacking = json_object_get(reply->json, "lacking");
    if (!job_heard(job, reply))
        return;
    if (json_get_flag(reply->json, "converged") && job->load->plans->part == PLANS_UP_TO_ITEMS) {
        job_end(job);
    } else if (json_get_flag(reply->json, "converged")) {
        job_attach_policies(job);
    } else if (json_array_size(lacking) > 0 && !json_equal(lacking, job->seen)) {
        json_decref(job->seen);
        job->seen = json_incref(lacking);
        converge(job);
    } else {
        job_fail(job, "its items do not reach all replicas; `tidemark wait converged` tells more");
    }
}

static void converge(struct load_job *job)
{
    const struct table_plan *plan = job->plan;
    struct buf route cleanup(buf_deinit) = {0};
    buf_printf(&route, "/v1/converged?table=%s&timeout_ms=%d&regions=", plan->name, CONVERGE_MS);
    for (uint32_t i = 0; i < plan->replica_count; i++)
        buf_printf(&route, "%s,", region_id_name(plan->replicas[i].region));
    route.at[route.len - 1] = 0;
    job_advance(job, 0);
    caller_send(job->load->caller, &(struct caller_request){.name = (const char *)route.at},
                on_converged, job);
}

/* ---- In each Region ---- */

static void next_region(struct load_job *job)
{
    bool last = job->replica + 1 == job->plan->replica_count;
    job_advance(job, last ? 0 : job->replica + 1);
    if (last && job->load->plans->part == PLANS_AFTER_ITEMS)
        converge(job);
    else if (last)
        job_write_items(job, converge);
    else
        settle(job);
}

static void enable_insights(struct load_job *job);

static void on_insights_enabled(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        enable_insights(context);
}

static void enable_insights(struct load_job *job)
{
    json_t *request =
        json_array_get(job->plan->replicas[job->replica].insights, job->insights_sent);
    job->insights_sent = request != NULL ? job->insights_sent + 1 : 0;
    if (request != NULL)
        job_send(job, "UpdateContributorInsights", json_incref(request), on_insights_enabled);
    else
        next_region(job);
}

static void on_recovery_enabled(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        enable_insights(context);
}

static void enable_recovery(struct load_job *job)
{
    uint32_t days = job->plan->replicas[job->replica].recovery_days;
    if (days > 0)
        job_send(job, "UpdateContinuousBackups",
                 json_pack("{s:s, s:{s:b, s:i}}", "TableName", job->plan->name,
                           "PointInTimeRecoverySpecification", "PointInTimeRecoveryEnabled", true,
                           "RecoveryPeriodInDays", (int)days),
                 on_recovery_enabled);
    else
        enable_insights(job);
}

static void on_tagged(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        enable_recovery(context);
}

/* The other replicas get the mark too, if there is room, so that the items reach them whatever
 * capacity they have. */
static void tag(struct load_job *job)
{
    json_t *tags = json_array();
    json_array_extend(tags, job->plan->replicas[job->replica].tags);
    if (job->replica > 0 && json_array_size(tags) < TAGS_MAX)
        json_array_append_new(tags,
                              json_pack("{s:s, s:s}", "Key", LOAD_UNFINISHED_TAG, "Value", "true"));
    if (json_array_size(tags) > 0 && !tags_must_wait(job)) {
        job_send(job, "TagResource", job_resource(job, "Tags", tags), on_tagged);
        return;
    }
    json_decref(tags);
    enable_recovery(job);
}

/* After all replicas exist, because a new one would inherit the targets for reads. */
static void scale_reads(struct load_job *job)
{
    scale(job, job->plan->replicas[job->replica].read_scaling, tag);
}

static void on_probed(void *context, const struct caller_reply *reply)
{
    if (job_heard(context, reply))
        scale_reads(context);
}

/* A consistent scan of a strong table is answered once its partitions have leaders. */
static void probe(struct load_job *job)
{
    job_advance(job, job->replica);
    if (job->plan->strong)
        job_send(job, "Scan",
                 json_pack("{s:s, s:b, s:i}", "TableName", job->plan->name, "ConsistentRead", true,
                           "Limit", 1),
                 on_probed);
    else
        scale_reads(job);
}

static bool expires(const struct caller_reply *reply)
{
    return json_has_text(json_object_get(reply->json, "TimeToLiveDescription"), "TimeToLiveStatus",
                         "ENABLED");
}

static void on_expiry_awaited(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (!job_heard(job, reply))
        return;
    if (expires(reply))
        probe(job);
    else if (job_wait(job, "its TTL does not reach all replicas"))
        await_expiry(job);
}

static void await_expiry(struct load_job *job)
{
    if (job->plan->expiry != NULL && job->replica > 0)
        job_ask(job, "DescribeTimeToLive", on_expiry_awaited);
    else
        probe(job);
}

/* False: the table, or one of the other members that it shows, is not ACTIVE yet. */
static bool read_members(const json_t *table, uint64_t *ret_replicas)
{
    const json_t *replicas = json_object_get(table, "Replicas");
    const json_t *witness = json_array_get(json_object_get(table, "GlobalTableWitnesses"), 0);
    bool active = json_has_text(table, "TableStatus", "ACTIVE") &&
                  (witness == NULL || json_has_text(witness, "WitnessStatus", "ACTIVE"));
    *ret_replicas = 0;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const json_t *replica = json_array_get(replicas, i);
        active &= json_has_text(replica, "ReplicaStatus", "ACTIVE");
        *ret_replicas |= UINT64_C(1)
                         << region_id_find(json_text(json_object_get(replica, "RegionName")));
    }
    return active;
}

/* The replicas of the plan that the Region of job->replica does not show. */
static uint64_t missing_of(const struct load_job *job, uint64_t shown)
{
    return plan_regions(job->plan) & ~shown & ~(UINT64_C(1) << job_region(job));
}

/* One member for UpdateTable; NULL: the table has all the settings. A setting that it does not show
 * does not apply to it, but for a stream that is off. A stream gets another view by being switched
 * off first. */
static json_t *next_change(json_t *settings, const json_t *table)
{
    const char *key;
    json_t *wanted;
    json_object_foreach(settings, key, wanted)
    {
        const json_t *there = json_object_get(table, key);
        bool is_stream = json_is_object(wanted);
        if (there == NULL ? !json_get_flag(wanted, "StreamEnabled") : json_equal(there, wanted))
            continue;
        return is_stream && there != NULL ? json_pack("{s:{s:b}}", key, "StreamEnabled", false)
                                          : json_pack("{s:O}", key, wanted);
    }
    return NULL;
}

static void on_setting_sent(void *context, const struct caller_reply *reply)
{
    if (may_look_again(context, reply))
        settle(context);
}

static void on_settling(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    const json_t *table = json_object_get(reply->json, "Table");
    uint64_t shown;
    if (strcmp(reply->type, "ResourceNotFoundException") != 0 && !job_heard(job, reply))
        return;
    if (!read_members(table, &shown) || missing_of(job, shown) != 0) {
        if (job_wait(job, "it does not become ACTIVE in all its Regions"))
            settle(job);
        return;
    }
    json_t *change = next_change(job->plan->replicas[job->replica].settings, table);
    if (change == NULL) {
        job_advance(job, job->replica);
        await_expiry(job);
    } else if (job_wait(job, "a replica does not take its settings")) {
        json_object_set_new(change, "TableName", json_string(job->plan->name));
        job_send(job, "UpdateTable", change, on_setting_sent);
    } else {
        json_decref(change);
    }
}

static void settle(struct load_job *job)
{
    job_ask(job, "DescribeTable", on_settling);
}

/* ---- In the first Region ---- */

static void on_expiry_sent(void *context, const struct caller_reply *reply)
{
    if (may_look_again(context, reply))
        enable_expiry(context);
}

static void on_expiry_described(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (!job_heard(job, reply))
        return;
    if (expires(reply))
        settle(job);
    else
        job_send(job, "UpdateTimeToLive",
                 json_pack("{s:s, s:{s:s, s:b}}", "TableName", job->plan->name,
                           "TimeToLiveSpecification", "AttributeName", job->plan->expiry, "Enabled",
                           true),
                 on_expiry_sent);
}

static void enable_expiry(struct load_job *job)
{
    if (job->plan->expiry != NULL)
        job_ask(job, "DescribeTimeToLive", on_expiry_described);
    else
        settle(job);
}

static json_t *creation_of(const struct replica_plan *replica)
{
    json_t *action = json_pack("{s:s, s:s*}", "RegionName", region_id_name(replica->region),
                               "KMSMasterKeyId", replica->kms_key);
    json_object_update(action, replica->overrides);
    return json_pack("{s:o}", "Create", action);
}

/* An eventual table takes one replica at a time, and a strong table all at once. */
static json_t *replica_request(const struct table_plan *plan, uint64_t missing)
{
    json_t *updates = json_array();
    for (uint32_t i = 0; i < plan->replica_count; i++) {
        const struct replica_plan *replica = &plan->replicas[i];
        if ((missing >> replica->region & 1) && (plan->strong || json_array_size(updates) == 0))
            json_array_append_new(updates, creation_of(replica));
    }
    json_t *witnesses =
        plan->witness != REGION_ID_NONE
            ? json_pack("[o]", creation_of(&(struct replica_plan){.region = plan->witness}))
            : NULL;
    return json_pack("{s:s, s:o, s:s*, s:o*}", "TableName", plan->name, "ReplicaUpdates", updates,
                     "MultiRegionConsistency", plan->strong ? "STRONG" : NULL,
                     "GlobalTableWitnessUpdates", witnesses);
}

static void on_replica_sent(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    job->replica = 0;
    if (reply->failure == NULL)
        job_advance(job, 0);
    if (may_look_again(job, reply))
        spread(job);
}

/* Whether these are the saved replicas of a table in several accounts. Their policies may no longer
 * let anyone join, so the table has others until job_attach_policies. */
static bool spans_accounts(const struct load_job *job)
{
    const struct table_plan *plan = job->plan;
    const uint64_t *accounts = job->load->plans->accounts.of_region;
    bool spans = plan->logical_id == NULL && !plan->strong && plan->replica_count > 1 &&
                 accounts[plan->replicas[0].region] != accounts[plan->replicas[1].region];
    for (uint32_t i = 0; i < plan->replica_count; i++)
        spans &= plan->replicas[i].policies.of_table != NULL;
    return spans;
}

static void join(struct load_job *job, uint64_t missing)
{
    const struct table_plan *plan = job->plan;
    const struct accounts *accounts = &job->load->plans->accounts;
    json_t *request = accounts_join_request(plan->name, arn_scope_of(accounts, job_region(job)));
    accounts_open_table(request, accounts, plan_regions(plan));
    while (!(missing >> job_region(job) & 1))
        job->replica++;
    if (plan->replicas[job->replica].kms_key != NULL)
        json_object_set_new(request, "SSESpecification",
                            json_pack("{s:b, s:s, s:s}", "Enabled", true, "SSEType", "KMS",
                                      "KMSMasterKeyId", plan->replicas[job->replica].kms_key));
    job_send(job, "CreateTable", request, on_replica_sent);
}

static void on_spreading(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    uint64_t shown;
    if (!job_heard(job, reply))
        return;
    if (!read_members(json_object_get(reply->json, "Table"), &shown)) {
        if (job_wait(job, "it or one of its replicas does not become ACTIVE"))
            spread(job);
    } else if (missing_of(job, shown) != 0 && spans_accounts(job)) {
        join(job, missing_of(job, shown));
    } else if (missing_of(job, shown) != 0) {
        job_send(job, "UpdateTable", replica_request(job->plan, missing_of(job, shown)),
                 on_replica_sent);
    } else {
        job_advance(job, 0);
        enable_expiry(job);
    }
}

static void spread(struct load_job *job)
{
    job_ask(job, "DescribeTable", on_spreading);
}

static void on_created(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (job_heard(job, reply))
        scale(job, job->plan->replicas[0].write_scaling, spread);
}

void job_build(struct load_job *job)
{
    if (job->finding == JOB_UNFINISHED) {
        plans_note(job->load->plans, job->plan,
                   "an unfinished load has made it, and its settings from then may stay: delete it "
                   "if you have changed them");
        scale(job, job->plan->replicas[0].write_scaling, spread);
        return;
    }
    json_t *request = json_copy(job->plan->create);
    json_object_set_new(request, "Tags",
                        json_pack("[{s:s, s:s}]", "Key", LOAD_UNFINISHED_TAG, "Value", "true"));
    if (plan_joins(job->plan))
        json_object_set_new(request, "ResourcePolicy",
                            json_string(job->plan->replicas[0].policies.of_table));
    else if (spans_accounts(job))
        accounts_open_table(request, &job->load->plans->accounts, plan_regions(job->plan));
    job_send(job, "CreateTable", request, on_created);
}
