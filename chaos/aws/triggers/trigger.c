/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one mapping: filters what its follower reads, and does what the batchers decide. The saved
 * positions stay at the oldest record that is not done, so a Region that dies loses no record. */

#include "chaos/aws/lambda/payload.h"
#include "chaos/aws/triggers/filter.h"
#include "chaos/aws/triggers/lambda_internal.h"
#include "chaos/base/text/text_output.h"
#include "region/api/shape/stream_names.h"

struct trigger_call {
    struct list link;
    struct trigger *trigger;
    struct follower_shard *shard;
    struct batcher_lane *lane;
    const struct function *function; /* the trigger may get another during the call */
    struct client_request *request;
    struct audit *audit; /* of the function that was called; may be NULL */
    bool last;           /* it is among that audit's last_calls */
};

static void on_answer(void *context, const struct http_answer *answer);

/* Takes `value`. An idle mapping must not write the Region's file. */
static void save(struct trigger *trigger, json_t *object, const char *name, json_t *value)
{
    if (!json_equal(json_object_get(object, name), value))
        aws_touch(trigger->follower.region);
    json_object_set_new(object, name, value);
}

static void save_positions(struct trigger *trigger)
{
    save(trigger, trigger->mapping, "positions", follower_positions(&trigger->follower));
}

/* ---- Discarding ---- */

static json_t *sequence_number_of(const struct batcher_record *record)
{
    struct buf text cleanup(buf_deinit) = {0};
    sequence_number_write(&text, record->change.number);
    return json_string(buf_text(&text));
}

static json_t *arrival_of(const struct batcher_record *record)
{
    return json_sprintf("%.19sZ", text_date(record->made_ms).text);
}

/* Returns the batch as text if the destination is a bucket. A queue or a topic gets none: NULL. */
static json_t *payload_of(const struct trigger *trigger, const struct batcher_lane *lane,
                          uint32_t count)
{
    const json_t *config = json_object_get(mapping_config(trigger->mapping), "DestinationConfig");
    const char *arn = json_get_text_or(json_object_get(config, "OnFailure"), "Destination", "");
    if (strstr(arn, ":s3:::") == NULL)
        return NULL;
    struct buf event cleanup(buf_deinit) = {0};
    batcher_write_event(lane, count, &event);
    return json_string(buf_text(&event));
}

/* Removes the payloads of the oldest notes until the rest fit their limit. */
static void trim_payloads(json_t *notes)
{
    enum { PAYLOADS_BYTES_MAX = 8 << 20 };
    for (size_t i = json_array_size(notes), bytes = 0; i > 0; i--) {
        json_t *note = json_array_get(notes, i - 1);
        bytes += json_string_length(json_object_get(note, "payload"));
        if (bytes > PAYLOADS_BYTES_MAX)
            json_object_del(note, "payload");
    }
}

/* What Lambda sends to the destination of OnFailure. */
static json_t *make_note(const struct trigger *trigger, const struct follower_shard *shard,
                         const struct batcher_lane *lane, struct batcher_step step)
{
    const struct batcher_record *first = lane->records, *last = first + step.count - 1;
    char id[AWS_UUID_SIZE];
    aws_uuid(id);
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:i}", "requestId", id, "functionArn",
                  json_get_text(mapping_config(trigger->mapping), "FunctionArn"), "condition",
                  step.kind == BATCHER_TOO_OLD ? "RecordAgeExceeded" : "RetryAttemptsExhausted",
                  "approximateInvokeCount", (int)lane->failures);
    json_t *response =
        lane->failures == 0
            ? NULL
            : json_pack("{s:i, s:s, s:s?}", "statusCode", 200, "executedVersion", "$LATEST",
                        "functionError", lane->crashed ? "Unhandled" : NULL);
    json_t *batch = json_pack("{s:s, s:o, s:o, s:o, s:o, s:i, s:s}", "shardId", shard->id,
                              "startSequenceNumber", sequence_number_of(first), "endSequenceNumber",
                              sequence_number_of(last), "approximateArrivalOfFirstRecord",
                              arrival_of(first), "approximateArrivalOfLastRecord", arrival_of(last),
                              "batchSize", (int)step.count, "streamArn", trigger->follower.arn);
    return json_pack("{s:o, s:o*, s:s, s:s, s:o, s:o*}", "requestContext", request,
                     "responseContext", response, "version", "1.0", "timestamp",
                     text_date(aws_now_ms(trigger->follower.region)).text, "DDBStreamBatchInfo",
                     batch, "payload", payload_of(trigger, lane, step.count));
}

/* Only the first notes are events too, or they would push all other events out of the log. */
static void discard(struct trigger *trigger, struct follower_shard *shard,
                    struct batcher_lane *lane, struct batcher_step step)
{
    struct aws_region *region = trigger->follower.region;
    json_t *notes = trigger->lambda->notes;
    json_t *note = make_note(trigger, shard, lane, step);
    json_array_append_new(notes, note);
    if (json_object_get(note, "payload") != NULL)
        trim_payloads(notes);
    if (json_array_size(notes) > NOTES_MAX)
        json_array_remove(notes, 0);
    else
        aws_event(region, "The trigger of function %s in %s discarded %s of table %s %s.",
                  trigger->function->target.name, region->name,
                  text_counted(step.count, "record").text, json_get_text(trigger->mapping, "table"),
                  step.kind == BATCHER_TOO_OLD ? "as too old" : "after the last retry");
    save(trigger, trigger->mapping, "discarded",
         json_integer(json_get_integer(trigger->mapping, "discarded") + step.count));
    for (uint32_t i = 0; i < step.count && trigger->audit != NULL; i++) {
        change_note(&trigger->audit->tally, &lane->records[i].change, region->process->index,
                    CHANGE_DISCARDED, uv_hrtime());
        trigger->audit->discarded++;
    }
    batcher_remove(&shard->batcher, lane, step.count);
}

/* ---- Calls ---- */

static void free_call(struct trigger_call *call)
{
    if (call->last)
        call->audit->last_calls--;
    list_remove(&call->link);
    free(call);
}

/* Of the call's first `count` records. */
static void note_records(const struct trigger_call *call, uint32_t count, enum change_event event)
{
    for (uint32_t i = 0; i < count && call->audit != NULL; i++)
        change_note(&call->audit->tally, &call->lane->records[i].change,
                    call->trigger->follower.region->process->index, event, uv_hrtime());
}

static void settle(const struct trigger_call *call, enum batcher_result result, struct bytes body)
{
    struct trigger *trigger = call->trigger;
    struct aws_region *region = trigger->follower.region;
    uint32_t sent = call->lane->sent;
    uint64_t now_ms = aws_now_ms(region);
    uint32_t handled = batcher_answered(call->lane, &trigger->rules, result, body, now_ms);
    note_records(call, handled, CHANGE_HANDLED);
    if (handled < sent && result != BATCHER_NOT_RUN && call->audit != NULL) {
        call->audit->failed_calls++;
        change_note(&call->audit->tally, &call->lane->records[handled].change,
                    region->process->index, CHANGE_FAILED, uv_hrtime());
    }
    if (handled < sent && result == BATCHER_RETURNED) {
        buf_reset(&trigger->problem);
        bool is_json = payload_find(body, "", &(struct bytes){0});
        buf_printf(&trigger->problem, "the function's answer %s",
                   is_json ? "has batchItemFailures" : "cannot be read as JSON");
    }
    batcher_remove(&call->shard->batcher, call->lane, handled);
    save(trigger, mapping_config(trigger->mapping), "LastProcessingResult",
         json_string(handled == sent ? "OK" : "PROBLEM: Function call failed"));
}

static void send_batch(struct trigger_call made)
{
    struct buf event cleanup(buf_deinit) = {0};
    if (made.function->client == NULL) {
        settle(&made, BATCHER_RETURNED, BYTES_NONE);
        return;
    }
    struct trigger_call *call = xmalloc(sizeof(*call));
    *call = made;
    batcher_write_event(call->lane, call->lane->sent, &event);
    call->trigger->lambda->called_ns = uv_hrtime();
    call->request = invoke_send(call->function, buf_view(&event), on_answer, call);
    list_append(&call->trigger->calls, &call->link);
}

static void serve_lane(struct trigger *trigger, struct follower_shard *shard,
                       struct batcher_lane *lane)
{
    const struct aws_region *region = trigger->follower.region;
    while (trigger->running && !region->paused) {
        struct batcher_step step =
            batcher_next(&shard->batcher, &trigger->rules, lane, aws_now_ms(region));
        if (step.kind == BATCHER_WAIT)
            return;
        if (step.kind == BATCHER_SEND)
            send_batch((struct trigger_call){.trigger = trigger,
                                             .shard = shard,
                                             .lane = lane,
                                             .function = trigger->function,
                                             .audit = trigger->audit});
        else
            discard(trigger, shard, lane, step);
    }
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct trigger_call *call = context;
    struct trigger *trigger = call->trigger;
    struct buf problem = {0};
    trigger->lambda->called_ns = uv_hrtime();
    enum batcher_result result = invoke_result(call->function, answer, &problem);
    if (result != BATCHER_RETURNED) {
        buf_deinit(&trigger->problem);
        trigger->problem = problem;
    }
    if (result == BATCHER_FAILED && answer->failure != NULL)
        note_records(call, call->lane->sent, CHANGE_BROKEN_OFF);
    settle(call, result, answer->body);
    serve_lane(trigger, call->shard, call->lane);
    save_positions(trigger);
    free_call(call);
}

static void on_round(struct follower *follower, bool rested)
{
    struct trigger *trigger = container_of(follower, struct trigger, follower);
    list_each_of(struct follower_shard, shard, &follower->shards)
        for (uint32_t i = 0; i < shard->batcher.lane_count; i++)
            serve_lane(trigger, shard, &shard->batcher.lanes[i]);
    if (!rested)
        save_positions(trigger);
    if (trigger->audit == NULL || follower->caught_up_ns == 0)
        return;
    const char *uuid = mapping_uuid(trigger->mapping);
    json_object_set_new(trigger->audit->done_ns, uuid,
                        json_integer((json_int_t)follower->caught_up_ns));
    if (!follower->has_gap)
        json_object_set_new(trigger->audit->backlogs, uuid, json_false());
}

static void on_record(struct follower *follower, struct follower_shard *shard, const json_t *record,
                      const struct change *change)
{
    struct trigger *trigger = container_of(follower, struct trigger, follower);
    if (!filter_passes(trigger->patterns, record))
        return;
    if (trigger->audit != NULL)
        change_note(&trigger->audit->tally, change, follower->region->process->index, CHANGE_TAKEN,
                    uv_hrtime());
    batcher_add(&shard->batcher, &trigger->rules, record, change, aws_now_ms(follower->region));
}

/* ---- Life ---- */

struct trigger *trigger_find(struct lambda *lambda, const json_t *mapping)
{
    list_each_of(struct trigger, trigger, &lambda->triggers)
        if (trigger->mapping == mapping)
            return trigger;
    return NULL;
}

static struct trigger *trigger_new(struct aws_region *region, json_t *mapping)
{
    struct trigger *trigger = xcalloc(1, sizeof(*trigger));
    trigger->lambda = lambda_get(region->cluster);
    trigger->mapping = json_incref(mapping);
    trigger->follower = (struct follower){
        .region = region, .rules = &trigger->rules, .take = on_record, .after_round = on_round};
    follower_init(&trigger->follower,
                  json_get_text_or(mapping_config(mapping), "EventSourceArn", ""),
                  json_object_get(mapping, "positions"));
    if (region->process->store.rewound &&
        json_object_size(json_object_get(mapping, "positions")) > 0)
        save(trigger, mapping, "rewound", json_true());
    list_init(&trigger->calls);
    list_append(&trigger->lambda->triggers, &trigger->link);
    return trigger;
}

static void read_config(struct trigger *trigger, const json_t *config)
{
    struct buf error cleanup(buf_deinit) = {0};
    uint64_t age_s = json_get_whole(config, "MaximumRecordAgeInSeconds");
    trigger->rules = (struct batcher_rules){
        .size = (uint32_t)json_get_whole(config, "BatchSize"),
        .lanes = (uint32_t)json_get_whole(config, "ParallelizationFactor"),
        .window_ms = json_get_whole(config, "MaximumBatchingWindowInSeconds") * 1000,
        .age_ms = (age_s == 0 || age_s > STREAM_KEPT_S ? STREAM_KEPT_S : age_s) * 1000,
        .retries = json_get_integer(config, "MaximumRetryAttempts"),
        .bisect = json_get_flag(config, "BisectBatchOnFunctionError"),
        .item_failures = json_array_size(json_object_get(config, "FunctionResponseTypes")) > 0};
    json_decref(trigger->patterns);
    trigger->patterns = json_array();
    json_each(filter, json_object_get(json_object_get(config, "FilterCriteria"), "Filters"))
        json_array_append_new(
            trigger->patterns,
            filter_parse(bytes_text(json_get_text_or(filter, "Pattern", "")), &error));
    trigger->function =
        invoke_find(trigger->follower.region, json_get_text_or(config, "FunctionArn", ""));
}

/* The trigger has got another function. Its calls under way still count for the former one. */
static void hand_over(struct trigger *trigger, struct audit *former)
{
    former->blind = "one of its triggers has got another function";
    if (trigger->audit != NULL)
        trigger->audit->blind = "it has taken over the trigger of another function";
    list_each_of(struct trigger_call, call, &trigger->calls) {
        former->last_calls += call->audit == former && !call->last;
        call->last |= call->audit == former;
    }
}

void trigger_apply(struct aws_region *region, json_t *mapping)
{
    struct trigger *trigger = trigger_find(lambda_get(region->cluster), mapping);
    if (trigger == NULL)
        trigger = trigger_new(region, mapping);
    read_config(trigger, mapping_config(mapping));
    trigger->running = mapping_is_enabled(mapping) && trigger->function != NULL;
    follower_run(&trigger->follower, trigger->running);
    bool has_begun = json_object_get(mapping, "positions") != NULL;
    bool latest = json_has_text(mapping_config(mapping), "StartingPosition", "LATEST");
    if (trigger->function == NULL || (latest && !trigger->running && !has_begun)) {
        audit_take_dormant_filters(trigger->lambda);
        return;
    }
    trigger->follower.start = json_object_get(mapping, "start");
    if (trigger->running)
        save_positions(trigger);
    struct audit *before = trigger->audit;
    trigger->audit = audit_join(trigger, latest, has_begun);
    if (before != NULL && before != trigger->audit)
        hand_over(trigger, before);
    audit_rest_if_unused(before);
    audit_take_dormant_filters(trigger->lambda);
}

void trigger_free(struct trigger *trigger)
{
    list_each_of(struct trigger_call, call, &trigger->calls) {
        if (call->audit != NULL && client_is_sent(call->request)) {
            call->audit->failed_calls++;
            note_records(call, call->lane->sent, CHANGE_BROKEN_OFF);
        }
        client_cancel(call->request);
        free_call(call);
    }
    follower_deinit(&trigger->follower);
    json_decref(trigger->mapping);
    json_decref(trigger->patterns);
    buf_deinit(&trigger->problem);
    list_remove(&trigger->link);
    free(trigger);
}
