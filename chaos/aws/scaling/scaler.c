/* SPDX-License-Identifier: Apache-2.0 */
/* A turn lists the Region's targets and policies, and then takes each target through these steps:
 *
 *     [count the last minute's throttled requests] -> DescribeTable -> set its alarms -> next
 *                                                          ^                  | it has a wish
 *                                                          +--- UpdateTable <-+
 *
 * A wish comes from an alarm or from new limits. It lapses when the units change, unless it is for
 * more than the old and the new ones. A call that fails is made again in the next turn. */

#include "chaos/aws/scaling/scaling.h"
#include "chaos/aws/scaling/tracking.h"
#include "chaos/base/text/text.h"

/* New limits wait so long, because a deployment may be about to replace inherited ones. */
enum { LIMITS_DELAY_MS = 900 };
enum { SCALED_MAX = 1000 };
enum { HIGH, LOW };

const struct aws_kind scaled_kind = {"scalable target", SCALED_MAX, NULL, NULL};

static const struct {
    const char *name, *metric, *statistic, *comparison;
    int period_s, periods;
} alarm_rows[] = {
    [HIGH] = {"AlarmHigh", "Consumed", "Sum", "GreaterThanThreshold", 60, 2},
    [LOW] = {"AlarmLow", "Consumed", "Sum", "LessThanThreshold", 60, 15},
    {"ProvisionedCapacityHigh", "Provisioned", "Average", "GreaterThanThreshold", 300, 3},
    {"ProvisionedCapacityLow", "Provisioned", "Average", "LessThanThreshold", 300, 3}};

static void set_whole(json_t *object, const char *name, uint64_t value)
{
    json_object_set_new(object, name, json_integer((json_int_t)value));
}

static const char *side_of(const json_t *scaled)
{
    return json_get_flag(scaled, "writes") ? "Write" : "Read";
}

static const char *units_member(const json_t *scaled)
{
    return json_get_flag(scaled, "writes") ? "WriteCapacityUnits" : "ReadCapacityUnits";
}

static struct tracking tracking_of(const json_t *scaled)
{
    const json_t *target = json_object_get(scaled, "target");
    const json_t *suspended = json_object_get(target, "SuspendedState");
    const json_t *policy = json_object_get(json_object_get(scaled, "policy"),
                                           "TargetTrackingScalingPolicyConfiguration");
    return (struct tracking){.units = json_get_whole(scaled, "units"),
                             .minimum = json_get_whole(target, "MinCapacity"),
                             .maximum = json_get_whole(target, "MaxCapacity"),
                             .percent = json_get_number(policy, "TargetValue"),
                             .may_raise = !json_get_flag(suspended, "DynamicScalingOutSuspended"),
                             .may_lower = !json_get_flag(suspended, "DynamicScalingInSuspended") &&
                                          !json_get_flag(policy, "DisableScaleIn"),
                             .out_cooldown_s = json_get_whole(policy, "ScaleOutCooldown"),
                             .in_cooldown_s = json_get_whole(policy, "ScaleInCooldown"),
                             .raised_s = json_get_whole(scaled, "raised_s"),
                             .lowered_s = json_get_whole(scaled, "lowered_s"),
                             .raised_to = json_get_whole(scaled, "raised_to")};
}

/* Takes `cause`. */
static void set_wish(json_t *scaled, uint64_t units, json_t *cause, uint64_t at_s)
{
    json_object_update_new(scaled, json_pack("{s:I, s:o, s:I}", "wish", (json_int_t)units, "cause",
                                             cause, "wished_s", (json_int_t)at_s));
}

/* ---- Alarms ---- */

static json_t *describe_metric(const json_t *scaled, json_t *name, const char *statistic,
                               int period_s, int periods)
{
    const char *index = json_get_text(scaled, "index");
    return json_pack(
        "{s:s, s:o, s:[{s:s, s:s}, o*], s:s, s:i, s:i}", "Namespace", ALARM_NAMESPACE, "MetricName",
        name, "Dimensions", "Name", "TableName", "Value", json_get_text(scaled, "table"),
        index == NULL ? NULL
                      : json_pack("{s:s, s:s}", "Name", "GlobalSecondaryIndexName", "Value", index),
        "Statistic", statistic, "Period", period_s, "EvaluationPeriods", periods);
}

/* An alarm's description is the name of its target, by which on_evaluated finds that. */
static void set_alarm(struct aws_region *region, json_t *scaled, size_t row)
{
    const struct tracking tracking = tracking_of(scaled);
    const json_t *policy = json_object_get(scaled, "policy");
    const char *kind = alarm_rows[row].name;
    if (policy == NULL || tracking.units == 0) {
        alarm_delete(region, json_get_text(scaled, kind));
        return;
    }
    if (json_get_whole(scaled, "unmeasured") != 0)
        snprintf(scaler_of(region)->problem, SCALER_PROBLEM_SIZE, "the Region gives no metrics");
    if (json_get_text(scaled, kind) == NULL) {
        char id[AWS_UUID_SIZE];
        aws_uuid(id);
        json_object_set_new(
            scaled, kind,
            json_sprintf("TargetTracking-%s-%s-%s", json_get_text(policy, "ResourceId"), kind, id));
    }
    const json_t *old = aws_find(region, &alarm_kind, json_get_text(scaled, kind));
    json_t *arn = json_object_get(policy, "PolicyARN");
    double threshold =
        row > LOW ? (double)tracking.units : tracking_threshold(&tracking, row == HIGH);
    if (json_get_number(old, "Threshold") == threshold &&
        json_equal(json_array_get(json_object_get(old, "AlarmActions"), 0), arn))
        return;
    json_t *alarm = describe_metric(
        scaled, json_sprintf("%s%s", alarm_rows[row].metric, units_member(scaled)),
        alarm_rows[row].statistic, alarm_rows[row].period_s, alarm_rows[row].periods);
    json_object_update_new(
        alarm, json_pack("{s:s, s:s, s:f, s:s, s:[O]}", "AlarmName", json_get_text(scaled, kind),
                         "AlarmDescription", json_get_text(scaled, "name"), "Threshold", threshold,
                         "ComparisonOperator", alarm_rows[row].comparison, "AlarmActions", arn));
    if (old != NULL)
        json_object_set(alarm, "ActionsEnabled", json_object_get(old, "ActionsEnabled"));
    if (!alarm_put(region, alarm))
        snprintf(scaler_of(region)->problem, SCALER_PROBLEM_SIZE, "the Region has too many alarms");
}

static void on_evaluated(struct aws_region *region, const json_t *alarm, double newest,
                         uint64_t end_s, bool refused)
{
    json_t *scaled = aws_find(region, &scaled_kind, json_get_text(alarm, "AlarmDescription"));
    const char *name = json_get_text(alarm, "AlarmName");
    bool high = json_has_text(scaled, alarm_rows[HIGH].name, name);
    if (!high && !json_has_text(scaled, alarm_rows[LOW].name, name))
        return;
    set_whole(scaled, "unmeasured", refused);
    const struct tracking tracking = tracking_of(scaled);
    uint64_t wish = tracking_wish(&tracking, high, newest, end_s);
    set_whole(scaled, "uncounted_s", end_s);
    if (json_get_whole(scaled, "wished_s") != end_s)
        json_object_del(scaled, "wish");
    if (json_get_flag(alarm, "ActionsEnabled") && wish != tracking.units)
        set_wish(
            scaled, wish,
            json_sprintf("monitor alarm %s in state ALARM triggered policy %s", name,
                         json_get_text_or(json_object_get(scaled, "policy"), "PolicyName", "")),
            end_s);
}

/* ---- One target ---- */

static void adjust_first(struct scaler *scaler);

static void adjust_next(struct scaler *scaler)
{
    json_array_remove(scaler->due, 0);
    adjust_first(scaler);
}

static void on_updated(void *context, const struct aws_reply *reply)
{
    struct scaler *scaler = context;
    json_t *scaled = json_array_get(scaler->due, 0);
    uint64_t step = json_get_whole(scaled, "step"), at_s = json_get_whole(scaled, "wished_s");
    bool raised = step > json_get_whole(scaled, "units");
    bool over_quota = reply->json == NULL && strcmp(reply->error, "LimitExceededException") == 0;
    if (reply->json == NULL && strcmp(reply->error, "ConditionalCheckFailedException") == 0) {
        adjust_next(scaler); /* the user or another Region has just changed the units */
        return;
    }
    if (reply->json != NULL || step != json_get_whole(scaled, "refused") ||
        (!over_quota && at_s / 60 != json_get_whole(scaled, "tried_minute")))
        scaling_note_step(scaler, scaled, reply->json != NULL ? NULL : reply->message);
    if (reply->json != NULL && step == json_get_whole(scaled, "refused") &&
        at_s / 60 == json_get_whole(scaled, "tried_minute")) /* a retry's cooldown begins now */
        at_s = aws_now_ms(scaler->region) / 1000;
    set_whole(scaled, "refused", reply->json != NULL ? 0 : step);
    set_whole(scaled, "tried_minute", at_s / 60);
    if (reply->json == NULL && !over_quota) {
        adjust_next(scaler);
        return;
    }
    if (reply->json != NULL) {
        set_whole(scaled, "stepped_from", json_get_whole(scaled, "units"));
        set_whole(scaled, "raised_s", raised ? at_s : 0);
        set_whole(scaled, "raised_to", raised ? step : 0);
        set_whole(scaled, "lowered_s", raised ? 0 : at_s);
    }
    json_object_del(scaled, "wish");
    set_whole(scaled, "quota_minute", over_quota ? aws_now_ms(scaler->region) / 60000 : 0);
    if (!over_quota)
        json_object_del(scaled, "limited_ms");
    aws_touch(scaler->region);
    adjust_first(scaler);
}

/* Replicas share their write units. Those in several accounts share their read units too. */
static bool is_override(const json_t *scaled, const json_t *replicas)
{
    return !json_get_flag(scaled, "writes") &&
           json_has_text(json_array_get(replicas, 0), "GlobalTableSettingsReplicationMode",
                         "ENABLED_WITH_OVERRIDES");
}

/* Repeating the read units leaves the other replicas' as they are. */
static json_t *describe_update(const struct scaler *scaler, const json_t *scaled,
                               const json_t *throughput, bool overrides)
{
    const char *index = json_get_text(scaled, "index");
    json_t *units = json_pack(
        "{s:O, s:O*}", "ReadCapacityUnits", json_object_get(throughput, "ReadCapacityUnits"),
        "WriteCapacityUnits", overrides ? NULL : json_object_get(throughput, "WriteCapacityUnits"));
    set_whole(units, units_member(scaled), json_get_whole(scaled, "step"));
    json_t *update =
        json_pack("{s:s*, s:o}", "IndexName", index,
                  overrides ? "ProvisionedThroughputOverride" : "ProvisionedThroughput", units);
    if (index != NULL)
        update = overrides
                     ? json_pack("{s:[o]}", "GlobalSecondaryIndexes", update)
                     : json_pack("{s:[{s:o}]}", "GlobalSecondaryIndexUpdates", "Update", update);
    if (overrides) {
        json_object_set_new(update, "RegionName", json_string(scaler->region->name));
        update = json_pack("{s:[{s:o}]}", "ReplicaUpdates", "Update", update);
    }
    json_object_update_new(update,
                           json_pack("{s:O, s:{s:s*, s:O}}", "TableName",
                                     json_object_get(scaled, "table"), "TidemarkExpected",
                                     "IndexName", index, "ProvisionedThroughput", throughput));
    return update;
}

static uint64_t wish_of(const json_t *scaled, uint64_t units)
{
    uint64_t wish = json_get_whole(scaled, "wish");
    return wish != 0 && json_get_whole(scaled, "units") == units ? wish : units;
}

/* Shared units follow the highest wish of the replicas that run. One may lack a read target. */
static uint64_t choose_step(struct aws_region *region, json_t *scaled, const json_t *replicas)
{
    const struct tracking tracking = tracking_of(scaled);
    uint64_t now_s = aws_now_ms(region) / 1000, limited_ms = json_get_whole(scaled, "limited_ms");
    uint64_t within = tracking_clamp(&tracking, tracking.units);
    if (within == tracking.units) {
        if (json_object_del(scaled, "limited_ms") == 0)
            aws_touch(region);
    } else if (limited_ms != 0 && region->cluster->loop->wall_ms - limited_ms >= LIMITS_DELAY_MS &&
               json_get_whole(scaled, "quota_minute") != now_s / 60) {
        set_wish(scaled, within,
                 json_sprintf("%s capacity was set to %lld",
                              within > tracking.units ? "minimum" : "maximum", (json_int_t)within),
                 now_s);
        return within;
    }
    uint64_t step = wish_of(scaled, tracking.units);
    if (step == tracking.units || is_override(scaled, replicas))
        return step;
    json_each(replica, replicas) {
        const struct region_process *process =
            cluster_find(region->cluster, bytes_text(json_get_text_or(replica, "RegionName", "")));
        const struct aws_region *other = process != NULL ? aws_region_of(process) : NULL;
        if (other == NULL || !other->started || other->paused)
            continue;
        const json_t *theirs = aws_find(other, &scaled_kind, json_get_text(scaled, "name"));
        if (theirs == NULL && !json_get_flag(scaled, "writes"))
            continue;
        uint64_t wish = wish_of(theirs, tracking.units);
        step = wish > step ? wish : step;
    }
    return step;
}

static void on_described(void *context, const struct aws_reply *reply)
{
    struct scaler *scaler = context;
    json_t *scaled = json_array_get(scaler->due, 0);
    const json_t *table = json_object_get(reply->json, "Table"),
                 *replicas = json_object_get(table, "Replicas");
    const json_t *subject = json_object_get(scaled, "index") == NULL ? table : NULL;
    json_each(index, json_object_get(table, "GlobalSecondaryIndexes"))
        if (json_equal(json_object_get(index, "IndexName"), json_object_get(scaled, "index")))
            subject = index;
    if (subject == NULL) {
        snprintf(scaler->problem, SCALER_PROBLEM_SIZE, "DescribeTable has failed for the %s",
                 json_get_text(scaled, "name"));
        adjust_next(scaler);
        return;
    }
    const json_t *throughput = json_object_get(subject, "ProvisionedThroughput");
    uint64_t units = json_get_whole(throughput, units_member(scaled)); /* 0: on demand */
    uint64_t before = json_get_whole(scaled, "units"), wish = json_get_whole(scaled, "wish");
    if (units != before && (units == 0 || wish <= before || wish <= units))
        json_object_del(scaled, "wish");
    set_whole(scaled, "units", units);
    for (size_t row = 0; row < array_len(alarm_rows); row++)
        set_alarm(scaler->region, scaled, row);
    bool ready = units > 0 && json_has_text(table, "TableStatus", "ACTIVE") &&
                 !json_has_text(subject, "IndexStatus", "UPDATING");
    if (ready || units != json_get_whole(scaled, "stepped_from"))
        scaling_end_step(scaler, json_get_text(scaled, "name"), units);
    if (units > 0 && json_has_text(table, "TableStatus", "INACCESSIBLE_ENCRYPTION_CREDENTIALS") &&
        choose_step(scaler->region, scaled, replicas) != units)
        snprintf(scaler->problem, SCALER_PROBLEM_SIZE, "a step of the %s waits for a KMS key",
                 json_get_text(scaled, "name"));
    uint64_t step = ready ? choose_step(scaler->region, scaled, replicas) : units;
    set_whole(scaled, "step", step);
    if (step == units)
        adjust_next(scaler);
    else
        aws_ask(scaler->region, "UpdateTable",
                describe_update(scaler, scaled, throughput, is_override(scaled, replicas)),
                on_updated, scaler);
}

static double count_in(const struct aws_reply *reply, size_t query)
{
    const json_t *result = json_array_get(json_object_get(reply->json, "MetricDataResults"), query);
    return json_number_value(json_array_get(json_object_get(result, "Values"), 0));
}

/* Asks for the minute's throttled requests, and then for those of them that a fault has caused. */
static json_t *describe_count(const json_t *scaled, uint64_t end_s)
{
    json_t *metric cleanup(json_release) = describe_metric(
        scaled, json_sprintf("%sProvisionedThroughputThrottleEvents", side_of(scaled)), "Sum", 60,
        1);
    json_t *request = alarm_query(metric, end_s);
    json_t *queries = json_object_get(request, "MetricDataQueries");
    json_t *injected = json_deep_copy(json_array_get(queries, 0));
    json_object_set_new(injected, "Id", json_string("injected"));
    json_object_set_new(json_object_get(json_object_get(injected, "MetricStat"), "Metric"),
                        "MetricName", json_sprintf("TidemarkInjected%ss", side_of(scaled)));
    json_array_append_new(queries, injected);
    set_whole(request, "StartTime", end_s - 60);
    return request;
}

static void on_counted(void *context, const struct aws_reply *reply)
{
    struct scaler *scaler = context;
    double count = count_in(reply, 0) - count_in(reply, 1);
    if (count > 0)
        scaling_note_throttled(scaler, json_array_get(scaler->due, 0), count);
    json_object_del(json_array_get(scaler->due, 0), "uncounted_s");
    adjust_first(scaler);
}

static void adjust_first(struct scaler *scaler)
{
    json_t *scaled = json_array_get(scaler->due, 0);
    uint64_t end_s = json_get_whole(scaled, "uncounted_s");
    if (scaled == NULL) {
        scaler->held_up = scaler->problem[0] != 0;
        if (scaler->held_up) {
            memcpy(scaler->last_problem, scaler->problem, SCALER_PROBLEM_SIZE);
            scaler->held_up_ns = uv_hrtime();
        }
        alarms_go_on(scaler->region);
    } else if (end_s == 0) {
        aws_ask(scaler->region, "DescribeTable",
                json_pack("{s:s}", "TableName", json_get_text(scaled, "table")), on_described,
                scaler);
    } else {
        aws_ask(scaler->region, "GetMetricData", describe_count(scaled, end_s), on_counted, scaler);
    }
}

/* ---- The list of targets ---- */

void scaler_prune(struct aws_region *region, const json_t *kept)
{
    json_t *all cleanup(json_release) = json_copy(aws_all(region, &scaled_kind));
    json_each_member(name, scaled, all) {
        if (json_object_get(kept, name) != NULL)
            continue;
        for (size_t row = 0; row < array_len(alarm_rows); row++)
            alarm_delete(region, json_get_text(scaled, alarm_rows[row].name));
        scaling_end_step(scaler_of(region), name, 0);
        aws_remove(region, &scaled_kind, name);
    }
}

static void take_listed(struct scaler *scaler)
{
    struct aws_region *region = scaler->region;
    scaler_prune(region, scaler->listed);
    json_each_member(name, listed, scaler->listed) {
        const json_t *wiped = json_object_get(scaler->wiped, name);
        if (aws_find(region, &scaled_kind, name) == NULL &&
            !aws_put(region, &scaled_kind, name,
                     json_pack("{s:O*, s:O*}", "target", json_object_get(wiped, "target"),
                               "limited_ms", json_object_get(wiped, "limited_ms")))) {
            snprintf(scaler->problem, SCALER_PROBLEM_SIZE, "the Region has too many targets");
            continue;
        }
        json_object_del(scaler->wiped, name);
        json_t *scaled = aws_find(region, &scaled_kind, name);
        if (!json_equal(json_object_get(scaled, "target"), json_object_get(listed, "target"))) {
            set_whole(scaled, "limited_ms", region->cluster->loop->wall_ms);
            json_object_del(scaled, "quota_minute");
            json_object_del(scaled, "wish");
            aws_touch(region);
        }
        if (!json_equal(json_object_get(scaled, "policy"), json_object_get(listed, "policy")))
            json_object_del(scaled, "wish");
        json_object_del(scaled, "policy");
        json_object_update(scaled, listed);
        json_array_append(scaler->due, scaled);
    }
}

/* A ResourceId is table/T or table/T/index/I. */
static void list_entry(struct scaler *scaler, json_t *entry, bool is_policy)
{
    const char *id = json_get_text(entry, "ResourceId"), *table = id + strlen("table/");
    bool writes = strstr(json_get_text(entry, "ScalableDimension"), "Write") != NULL;
    char *name cleanup(text_release) = text_new("%s units of %s", writes ? "write" : "read", id);
    size_t len = strcspn(table, "/");
    json_object_del(entry, "ScalableTargetARN"); /* a refilled replica has another */
    if (is_policy)
        json_object_set(json_object_get(scaler->listed, name), "policy", entry);
    else
        json_object_set_new(scaler->listed, name,
                            json_pack("{s:s, s:s%, s:s*, s:b, s:O}", "name", name, "table", table,
                                      len, "index",
                                      table[len] != 0 ? strrchr(table, '/') + 1 : NULL, "writes",
                                      writes, "target", entry));
}

static void ask_page(struct scaler *scaler, bool of_policies, const char *token);

static void on_page(void *context, const struct aws_reply *reply)
{
    struct scaler *scaler = context;
    const json_t *policies = json_object_get(reply->json, "ScalingPolicies");
    const char *token = json_get_text(reply->json, "NextToken");
    json_each(entry, policies != NULL ? policies : json_object_get(reply->json, "ScalableTargets"))
        list_entry(scaler, entry, policies != NULL);
    if (reply->json == NULL) {
        snprintf(scaler->problem, SCALER_PROBLEM_SIZE, "the targets could not be listed");
        adjust_first(scaler);
    } else if (token != NULL || policies == NULL) {
        ask_page(scaler, policies != NULL || token == NULL, token);
    } else {
        take_listed(scaler);
        adjust_first(scaler);
    }
}

static void ask_page(struct scaler *scaler, bool of_policies, const char *token)
{
    aws_ask(scaler->region, of_policies ? "DescribeScalingPolicies" : "DescribeScalableTargets",
            json_pack("{s:s, s:s*}", "ServiceNamespace", "dynamodb", "NextToken", token), on_page,
            scaler);
}

static void adjust(struct aws_region *region)
{
    struct scaler *scaler = scaler_of(region);
    json_object_clear(scaler->listed);
    json_array_clear(scaler->due);
    scaler->problem[0] = 0;
    ask_page(scaler, false, NULL);
}

const struct alarm_owner scaler_owner = {adjust, on_evaluated};
