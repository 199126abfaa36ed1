/* SPDX-License-Identifier: Apache-2.0 */
/* What auto scaling tells: its activities, and its lines in the status and in reports. */

#include "chaos/aws/scaling/scaling.h"

#include "chaos/base/text/text_output.h"

#define UNENDED " (begun, but not seen to end)"

enum { ACTIVITIES_MAX = 1000, LOG_MAX = 4096, STEPS_NAMED_MAX = 12, TARGETS_NAMED_MAX = 8 };

struct scaler *scaler_of(struct aws_region *region)
{
    void **state = aws_state(region, &aws_scaling);
    if (*state == NULL) {
        struct scaler *scaler = *state = xmalloc(sizeof(*scaler));
        *scaler = (struct scaler){region,
                                  json_object(),
                                  json_array(),
                                  json_array(),
                                  .log = json_array(),
                                  .open = json_object(),
                                  .wiped = json_object()};
    }
    return *state;
}

static void changed(struct aws_region *region, enum aws_change change)
{
    void **state = aws_state(region, &aws_scaling);
    struct scaler *scaler = *state;
    if (change == AWS_STARTED && region->cluster->config->auto_scaling) {
        alarms_of(region)->owner = &scaler_owner;
        alarms_wake(region);
    } else if (change == AWS_STARTED) { /* an earlier cluster may have had the option */
        scaler_prune(region, NULL);
    } else if (change == AWS_STOPPED && scaler != NULL) {
        scaler->held_up = false;
    } else if (change == AWS_WIPED && scaler != NULL) {
        json_array_clear(scaler->activities);
        json_object_clear(scaler->open);
        if (json_object_size(scaler->wiped) > scaled_kind.count_max)
            json_object_clear(scaler->wiped);
        json_object_update(scaler->wiped, aws_all(region, &scaled_kind));
    } else if (change > AWS_WIPED && scaler != NULL) {
        json_decref(scaler->listed);
        json_decref(scaler->due);
        json_decref(scaler->activities);
        json_decref(scaler->log);
        json_decref(scaler->open);
        json_decref(scaler->wiped);
        free(steal(state));
    }
}

/* ---- Noting ---- */

static void add_to_log(struct scaler *scaler, const json_t *scaled, json_t *entry)
{
    if (json_array_size(scaler->log) == LOG_MAX) {
        scaler->dropped_ns = json_get_whole(json_array_get(scaler->log, 0), "at_ns");
        json_array_remove(scaler->log, 0);
    }
    json_object_set(entry, "name", json_object_get(scaled, "name"));
    json_object_set_new(entry, "at_ns", json_integer((json_int_t)uv_hrtime()));
    json_array_append_new(scaler->log, entry);
}

/* A minute ends again after the clock was put back. Only a new process counts it from zero. */
void scaling_note_throttled(struct scaler *scaler, const json_t *scaled, double count)
{
    const struct region_process *process = scaler->region->process;
    json_t *minute cleanup(json_release) = json_sprintf(
        "%lld of start %lld", json_get_integer(scaled, "uncounted_s"), (json_int_t)process->starts);
    json_int_t added = (json_int_t)count;
    json_each(entry, scaler->log)
        if (json_equal(json_object_get(entry, "minute"), minute) &&
            json_has_text(entry, "name", json_get_text(scaled, "name")))
            added -= json_get_integer(entry, "throttled");
    if (added > 0)
        add_to_log(scaler, scaled, json_pack("{s:I, s:O}", "throttled", added, "minute", minute));
}

static const char *side_in(const char *name)
{
    return name[0] == 'w' ? "write" : "read";
}

static json_t *describe_acceptance(const json_t *entry, const char *progress)
{
    return json_sprintf("Successfully set %s capacity units to %lld. %s",
                        side_in(json_get_text(entry, "name")), json_get_integer(entry, "to"),
                        progress);
}

/* Takes `message`. */
static void end_activity(const struct scaler *scaler, json_t *activity, const char *status,
                         json_t *message)
{
    json_object_update_new(activity, json_pack("{s:I, s:s, s:o}", "EndTime",
                                               (json_int_t)(aws_now_ms(scaler->region) / 1000),
                                               "StatusCode", status, "StatusMessage", message));
}

void scaling_note_step(struct scaler *scaler, const json_t *scaled, const char *failure)
{
    struct aws_region *region = scaler->region;
    const json_t *target = json_object_get(scaled, "target");
    const char *name = json_get_text(scaled, "name");
    json_int_t from = json_get_integer(scaled, "units"), to = json_get_integer(scaled, "step");
    json_t *entry = json_pack("{s:I, s:I, s:s*, s:s}", "from", from, "to", to, "failure", failure,
                              "remark", UNENDED);
    add_to_log(scaler, scaled, entry);
    char id[AWS_UUID_SIZE];
    aws_uuid(id);
    json_t *activity = json_pack(
        "{s:s, s:s, s:s, s:s, s:o, s:s, s:I, s:s, s:o}", "ActivityId", id, "ServiceNamespace",
        "dynamodb", "ResourceId", json_get_text(target, "ResourceId"), "ScalableDimension",
        json_get_text(target, "ScalableDimension"), "Description",
        json_sprintf("Setting %s capacity units to %lld.", side_in(name), to), "Cause",
        json_get_text(scaled, "cause"), "StartTime", (json_int_t)(aws_now_ms(region) / 1000),
        "StatusCode", "InProgress", "StatusMessage",
        describe_acceptance(entry, "Waiting for change to be fulfilled by dynamodb."));
    json_array_remove(scaler->activities, ACTIVITIES_MAX - 1);
    json_array_insert_new(scaler->activities, 0, activity);
    if (failure == NULL) {
        json_object_set_new(scaler->open, name,
                            json_pack("{s:O, s:O}", "activity", activity, "entry", entry));
        return;
    }
    end_activity(scaler, activity, "Failed",
                 json_sprintf("Failed to set %s capacity units to %lld. Reason: %s", side_in(name),
                              to, failure));
    aws_event(region, "Auto scaling in %s could not set the %s to %lld: %s", region->name, name, to,
              failure);
}

void scaling_end_step(struct scaler *scaler, const char *name, uint64_t units)
{
    static const struct {
        const char *status, *progress, *verb, *remark;
    } ends[] = {
        {"Successful", "Change successfully fulfilled by dynamodb.", "changed", ""},
        {"Overridden", "Another change has replaced it.", "began to change", " (overridden)"},
        {"Unfulfilled", "The target was removed before the change had ended.", "began to change",
         UNENDED}};
    const json_t *step = json_object_get(scaler->open, name);
    json_t *entry = json_object_get(step, "entry");
    if (step == NULL)
        return;
    size_t end = units == json_get_whole(entry, "to") ? 0 : units != 0 ? 1 : 2;
    end_activity(scaler, json_object_get(step, "activity"), ends[end].status,
                 describe_acceptance(entry, ends[end].progress));
    aws_event(scaler->region, "Auto scaling in %s %s the %s from %lld to %lld.",
              scaler->region->name, ends[end].verb, name, json_get_integer(entry, "from"),
              json_get_integer(entry, "to"));
    json_object_set_new(entry, "remark", json_string(ends[end].remark));
    json_object_del(scaler->open, name);
}

/* ---- Telling ---- */

static json_t *list_activities(struct aws_call *call)
{
    static const struct aws_paging paging = {"ScalingActivities", "NextToken", "MaxResults",
                                             "NextToken",         50,          50};
    const char *id = json_get_text(call->body, "ResourceId"),
               *dimension = json_get_text(call->body, "ScalableDimension");
    json_t *list = json_array();
    json_each(activity, scaler_of(call->region)->activities)
        if ((id == NULL || json_has_text(activity, "ResourceId", id)) &&
            (dimension == NULL || json_has_text(activity, "ScalableDimension", dimension)))
            json_array_append(list, activity);
    return aws_page(call, &paging, list);
}

static json_t *describe_activities(struct aws_call *call)
{
    if (json_get_flag(call->body, "IncludeNotScaledActivities"))
        return aws_refuse(call, NULL, "Tidemark does not support IncludeNotScaledActivities.");
    return aws_check_word(call, call->body, "ServiceNamespace", "dynamodb")
               ? alarms_await(call, list_activities)
               : NULL;
}

static void report_failures(const struct aws_region *region, const char *name,
                            const json_t *entries, json_t *lines)
{
    const json_t *last = NULL;
    uint64_t count = 0;
    json_each(entry, entries) {
        if (json_get_text(entry, "failure") != NULL) {
            last = entry;
            count++;
        }
    }
    const char *reason = json_get_text_or(last, "failure", ""), *dot = strrchr(reason, '.');
    if (count > 0)
        aws_line(
            lines, true, "Auto scaling in %s failed in %s for the %s, last from %lld to %lld: %s%s",
            region->name, text_counted(count, "step").text, name, json_get_integer(last, "from"),
            json_get_integer(last, "to"), reason, dot != NULL && dot[1] == 0 ? "" : ".");
}

/* Why the units cannot rise now, as a further sentence; or "". */
static const char *obstacle_of(const json_t *scaled)
{
    const json_t *target = json_object_get(scaled, "target");
    if (json_get_flag(json_object_get(target, "SuspendedState"), "DynamicScalingOutSuspended"))
        return " Scaling out is suspended.";
    return target != NULL &&
                   json_get_whole(scaled, "units") >= json_get_whole(target, "MaxCapacity")
               ? " The target's maximum allows no more."
               : "";
}

static void report_target(const struct aws_region *region, const char *name, const json_t *entries,
                          json_t *lines)
{
    struct buf steps cleanup(buf_deinit) = {0};
    json_t *minutes cleanup(json_release) = json_object();
    uint64_t throttled = 0, count = 0;
    json_int_t last = 0, newest = 0;
    json_each(entry, entries) {
        json_int_t from = json_get_integer(entry, "from");
        throttled += json_get_whole(entry, "throttled");
        if (from == 0)
            json_object_set_new(minutes, json_get_text(entry, "minute"), json_true());
        if (from == 0 || json_get_text(entry, "failure") != NULL)
            continue;
        newest = json_get_integer(entry, "to");
        if (count++ >= STEPS_NAMED_MAX)
            continue;
        if (from != last)
            buf_printf(&steps, "%sfrom %lld", count > 1 ? ", then " : "", from);
        last = newest;
        buf_printf(&steps, " to %lld%s", last, json_get_text(entry, "remark"));
    }
    if (count > STEPS_NAMED_MAX)
        buf_printf(&steps, ", and in %s to %lld",
                   text_counted(count - STEPS_NAMED_MAX, "more step").text, newest);
    if (throttled == 0 && count > 0)
        aws_line(lines, false, "Auto scaling in %s changed the %s %s.", region->name, name,
                 buf_text(&steps));
    else if (throttled > 0)
        aws_line(lines, true,
                 "Too few %s in %s throttled at least %s in %s of its clock. Auto scaling %s%s.%s",
                 name, region->name, text_counted(throttled, side_in(name)).text,
                 text_counted(json_object_size(minutes), "minute").text,
                 count > 0 ? "sees only consumed units, and went " : "completed no step there",
                 buf_text(&steps), obstacle_of(aws_find(region, &scaled_kind, name)));
    report_failures(region, name, entries, lines);
}

static void report_region(const struct scaler *scaler, uint64_t since_ns, json_t *lines)
{
    json_t *by_name cleanup(json_release) = json_object();
    uint32_t count = 0;
    /* Targets with throttles or failures get the first places. */
    for (int pass = 0; pass < 2; pass++) {
        json_each(entry, scaler->log) {
            const char *name = json_get_text(entry, "name");
            if (json_get_whole(entry, "at_ns") < since_ns ||
                (pass == 0 && json_get_whole(entry, "throttled") == 0 &&
                 json_get_text(entry, "failure") == NULL))
                continue;
            json_object_update_missing_new(by_name, json_pack("{s:[]}", name));
            if (pass == 1)
                json_array_append(json_object_get(by_name, name), entry);
        }
    }
    json_each_member(name, entries, by_name)
        if (count++ < TARGETS_NAMED_MAX)
            report_target(scaler->region, name, entries, lines);
    if (count > TARGETS_NAMED_MAX || scaler->dropped_ns > since_ns)
        aws_line(lines, false, "Further steps and throttled minutes in %s are not named here.",
                 scaler->region->name);
    if (scaler->held_up_ns > since_ns &&
        json_object_size(aws_all(scaler->region, &scaled_kind)) > 0)
        aws_line(lines, scaler->held_up, "Auto scaling in %s %s, because %s.", scaler->region->name,
                 scaler->held_up ? "is held up" : "was held up for a time", scaler->last_problem);
}

static void tell_targets(struct aws_region *region, json_t *lines)
{
    size_t count = json_object_size(aws_all(region, &scaled_kind));
    if (count == 0)
        return;
    size_t on_demand = 0;
    json_each_member(name, scaled, aws_all(region, &scaled_kind))
        on_demand +=
            json_object_get(scaled, "units") != NULL && json_get_whole(scaled, "units") == 0;
    if (!region->started || region->paused)
        aws_line(lines, true, "Auto scaling in %s is held up, because the Region does not run.",
                 region->name);
    else if (!scaler_of(region)->held_up && on_demand > 0)
        aws_line(lines, false, "Auto scaling in %s follows %s. It ignores %s of on-demand tables.",
                 region->name, text_counted(count - on_demand, "target").text,
                 text_counted(on_demand, "target").text);
    else if (!scaler_of(region)->held_up)
        aws_line(lines, false, "Auto scaling in %s follows %s.", region->name,
                 text_counted(count, "target").text);
}

static void status(struct aws_region *region, json_t *lines)
{
    tell_targets(region, lines);
    if (region->cluster->config->auto_scaling)
        report_region(scaler_of(region), 0, lines);
}

static void report(struct cluster *cluster, struct aws_span span, json_t *lines)
{
    cluster_each(process, cluster)
        if (!process->witness && cluster->config->auto_scaling)
            report_region(scaler_of(aws_region_of(process)), span.since_ns, lines);
}

static bool is_off(const struct cluster *cluster)
{
    return !cluster->config->auto_scaling;
}

static const struct aws_operation operations[] = {
    {"DescribeScalingActivities",
     "ServiceNamespace! ResourceId ScalableDimension MaxResults# NextToken "
     "IncludeNotScaledActivities?",
     .run = describe_activities},
    {0}};

const struct aws_service aws_scaling = {.signing_name = "application-autoscaling",
                                        .title = "Application Auto Scaling",
                                        .shared = true,
                                        .is_off = is_off,
                                        .operations = operations,
                                        .changed = changed,
                                        .status = status,
                                        .report = report};
