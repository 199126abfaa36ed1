/* SPDX-License-Identifier: Apache-2.0 */
/* Brings the changes of a Region's tables to their destinations. One call reads a page for all
 * destinations, and these then take turns. A position moves only once its records are in the
 * stream. So a failure of an outside server may repeat records, but skips none. */

#include "chaos/aws/kinesis/kinesis_internal.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/front_door/door_observer.h"
#include "net/client.h"

enum { POLL_MS = 100, RETRY_MS = 500, OUTSIDE_MS_MAX = 10000, TALLIES_MAX = 1000 };

/* The Region's limits of tables and destinations bound these. */
static const struct aws_kind position_kind = {"destination", UINT32_MAX, NULL, NULL};

static void add(json_t *counts, const char *name, size_t count)
{
    json_object_set_new(counts, name,
                        json_integer(json_get_integer(counts, name) + (json_int_t)count));
}

/* ---- kinesis.duplicate ---- */

void kinesis_duplicate(struct aws_region *region, const char *table, double share)
{
    json_t *all = kinesis_of(region)->duplicates;
    if (share > 0)
        json_object_set_new(all, table, json_pack("{s:f}", "share", share));
    else
        json_object_del(json_object_get(all, table), "share");
}

bool kinesis_awaits_repeats(struct aws_region *region, const char *table)
{
    const struct kinesis *kinesis = kinesis_of(region);
    return kinesis->sending != NULL && kinesis->repeats > 0 &&
           json_has_text(json_object_iter_value(kinesis->turn), "table", table);
}

uint64_t kinesis_take_repeats(struct aws_region *region, const char *table)
{
    json_t *all = kinesis_of(region)->duplicates, *fault = json_object_get(all, table);
    uint64_t hits = json_get_whole(fault, "hits");
    if (json_object_get(fault, "share") == NULL) /* else the next fault has begun */
        json_object_del(all, table);
    return hits;
}

/* A struck record A before B gives B A A, and B A A B if B is struck too. Strikes are spread
 * evenly. They count as hits only when the stream has taken them. */
static json_t *disturb(json_t *fault, json_t *records)
{
    json_t *sent = json_array();
    size_t place = 0;
    bool overtakes = false;
    json_each(record, records) {
        place = overtakes ? place : json_array_size(sent);
        json_array_insert(sent, place, record);
        add(fault, "seen", 1);
        bool struck = json_get_number(fault, "struck") <
                      json_get_number(fault, "seen") * json_get_number(fault, "share");
        if (struck)
            json_array_append(sent, record);
        add(fault, "struck", struck);
        overtakes = struck && !overtakes;
    }
    return sent;
}

/* ---- The tally ---- */

/* Borrowed. NULL: there are TALLIES_MAX. */
static json_t *add_tally(struct kinesis *kinesis, const char *id)
{
    if (json_object_size(kinesis->tally) < TALLIES_MAX)
        json_object_set_new(kinesis->tally, id,
                            json_pack("{s:n, s:n, s:n, s:b}", "table", "arn", "left", "active", 1));
    return json_object_get(kinesis->tally, id);
}

/* The id of a live tally of this table and stream that has the flag; or NULL. */
static const char *find_tally(const struct kinesis *kinesis, const json_t *destination,
                              const char *flag)
{
    json_each_member(id, tally, kinesis->tally)
        if (json_get_flag(tally, flag) && json_get_flag(tally, "active") &&
            !json_get_flag(tally, "ended") &&
            json_has_text(tally, "table", json_get_text_or(destination, "table", "")) &&
            json_has_text(tally, "arn", json_get_text_or(destination, "arn", "")))
            return id;
    return NULL;
}

/* A destination may end before a page has listed it, with changes waiting. So the answer to Enable
 * begins a tally that is `unlisted`, until a page replaces it. If the page has come first, its
 * tally is `unannounced` until that answer. */
static void announce(struct aws_region *region, const json_t *answer)
{
    struct kinesis *kinesis = kinesis_of(region);
    const char *arn = json_get_text_or(answer, "StreamArn", "");
    const char *table = json_get_text_or(answer, "TableName", "");
    json_t *here cleanup(json_release) = aws_arn(region, "kinesis", "stream/");
    json_t *fresh cleanup(json_release) =
        json_pack("{s:s, s:s, s:b, s:I}", "table", table, "arn", arn, "unlisted", true,
                  "announced_ns", (json_int_t)uv_hrtime());
    const char *listed = find_tally(kinesis, fresh, "unannounced");
    char id[AWS_UUID_SIZE];
    aws_uuid(id);
    json_object_del(kinesis->refused, table);
    if (listed != NULL)
        json_object_del(json_object_get(kinesis->tally, listed), "unannounced");
    else if (bytes_starts_with(bytes_text(arn), json_text(here)) &&
             (kinesis->outside != NULL || kinesis_find(region, arn) != NULL))
        json_object_update(add_tally(kinesis, id), fresh);
    else if (json_object_size(kinesis->refused) < TALLIES_MAX)
        json_object_set_new(kinesis->refused, table, json_string(arn));
}

void delivery_observe(const struct door_answered *call)
{
    if (call->kind != OP_ENABLE_DESTINATION || call->response->status != 200)
        return;
    json_t *answer cleanup(json_release) = door_answered_json(call);
    announce(aws_region_of(call->region), answer);
}

/* The records of a page are left until the stream has taken them. */
static void take_page(struct kinesis *kinesis, json_t *page)
{
    json_each_member(id, part, page) {
        json_t *tally = json_object_get(kinesis->tally, id);
        if (tally == NULL) {
            const char *announced = find_tally(kinesis, part, "unlisted");
            bool known = announced != NULL && json_object_del(kinesis->tally, announced) == 0;
            tally = add_tally(kinesis, id);
            json_object_set_new(tally, "unannounced", json_boolean(!known));
        }
        add(tally, "returns", json_get_flag(tally, "ended"));
        json_object_update_existing(tally, part);
        add(tally, "left", json_array_size(json_object_get(part, "records")));
        add(tally, "gaps", json_get_flag(part, "gap"));
    }
    delivery_note_ends(kinesis, page);
}

void delivery_note_ends(struct kinesis *kinesis, const json_t *page)
{
    json_each_member(id, tally, kinesis->tally)
        if (page == NULL || json_get_whole(tally, "announced_ns") < kinesis->asked_ns)
            json_object_set_new(tally, "ended", json_boolean(json_object_get(page, id) == NULL));
}

/* ---- One destination's turn ---- */

/* The Region may read a change several times, so it learns only now that the change is skipped. */
static void count_skipped(struct kinesis *kinesis, json_t *tally, const json_t *part)
{
    json_int_t count = json_get_integer(part, "oversized");
    if (count == 0)
        return;
    add(tally, "skipped", (size_t)count);
    kinesis->moved = true;
    aws_ask(kinesis->region, "/tidemark/skipped",
            json_pack("{s:s, s:I}", "table", json_get_text_or(part, "table", ""), "count", count),
            NULL, NULL);
}

/* `failure` is NULL if the records have arrived, or have no stream to go to. */
static void end_turn(struct kinesis *kinesis, const char *fate, const char *failure)
{
    const char *id = json_object_iter_key(kinesis->turn);
    json_t *part = json_object_iter_value(kinesis->turn),
           *position = json_object_get(part, "position");
    size_t count = json_array_size(json_object_get(part, "records"));
    json_t *tally = json_object_get(kinesis->tally, id);
    json_object_set_new(tally, "failure", json_pack("s?", failure));
    if (failure == NULL) {
        json_object_set(tally, "left", json_object_get(part, "left"));
        add(tally, fate, count);
        count_skipped(kinesis, tally, part);
    }
    if (failure == NULL && strcmp(fate, "sent") == 0)
        add(json_object_get(kinesis->duplicates, json_get_text(part, "table")), "hits",
            kinesis->repeats);
    if (failure == NULL && !json_equal(position, aws_find(kinesis->region, &position_kind, id)))
        (void)aws_put(kinesis->region, &position_kind, id, json_incref(position));
    kinesis->moved |= failure == NULL && count > 0;
    kinesis->has_more |= failure == NULL && json_get_whole(part, "left") > 0;
    if (failure != NULL)
        kinesis->rest_ms = RETRY_MS;
    kinesis->turn = json_object_iter_next(kinesis->page, kinesis->turn);
}

static void take_turns(struct kinesis *kinesis);

static void on_sent(void *context, const struct http_answer *answer)
{
    struct kinesis *kinesis = context;
    json_t *body cleanup(json_release) = json_read(NULL, answer->body);
    const json_t *sent = json_object_get(json_object_iter_value(kinesis->turn), "records");
    bool taken = answer->status == 200 &&
                 json_array_size(json_object_get(body, "Records")) ==
                     json_array_size(sent) + kinesis->repeats &&
                 json_get_integer(body, "FailedRecordCount") == 0;
    const char *refusal = json_get_text_or(body, "__type", "the server did not take all records");
    json_each(record, json_object_get(body, "Records")) {
        taken &= json_get_text(record, "ErrorCode") == NULL;
        refusal = json_get_text_or(record, "ErrorCode", refusal);
    }
    kinesis->sending = NULL;
    end_turn(kinesis, "sent", taken ? NULL : answer->failure != NULL ? answer->failure : refusal);
    take_turns(kinesis);
}

static const char *stream_name(const json_t *destination)
{
    const char *slash = strchr(json_get_text_or(destination, "arn", ""), '/');
    return slash != NULL ? slash + 1 : "";
}

/* Local servers want the form of a signature, and take the Region from it. */
static void send_outside(struct kinesis *kinesis, const char *stream, json_t *records)
{
    json_t *request cleanup(json_release) =
        json_pack("{s:s, s:O}", "StreamName", stream, "Records", records);
    char *body cleanup(text_release) = json_dumps(request, JSON_COMPACT);
    char *signature cleanup(text_release) =
        text_new("AWS4-HMAC-SHA256 Credential=tidemark/20260101/%s/kinesis/aws4_request, "
                 "SignedHeaders=host, Signature=0",
                 kinesis->region->name);
    const struct http_header headers[] = {
        {bytes_literal("content-type"), bytes_literal("application/x-amz-json-1.1")},
        {bytes_literal("x-amz-target"), bytes_literal("Kinesis_20131202.PutRecords")},
        {bytes_literal("x-amz-date"), bytes_literal("20260101T000000Z")},
        {bytes_literal("authorization"), bytes_text(signature)}};
    const struct client_call call = {
        bytes_literal("POST"), bytes_literal("/"), headers,
        array_len(headers),    bytes_text(body),   .timeout_ms = OUTSIDE_MS_MAX};
    kinesis->sending = client_send(kinesis->outside, &call, on_sent, kinesis);
}

/* ---- Pages ---- */

static void read_page(void *context);

/* Without a stream, no destination can become active. */
static bool has_work(struct aws_region *region)
{
    const struct kinesis *kinesis = *aws_state(region, &aws_kinesis);
    return json_object_size(aws_all(region, &position_kind)) > 0 ||
           (kinesis != NULL && (kinesis->outside != NULL || !list_empty(&kinesis->streams)));
}

static bool confirm_page(void *context, uint64_t at_ns)
{
    struct kinesis *kinesis = context;
    if (at_ns > kinesis->counted_ns)
        kinesis->counted_ns = at_ns;
    return true;
}

static void take_turns(struct kinesis *kinesis)
{
    while (kinesis->turn != NULL) {
        json_t *part = json_object_iter_value(kinesis->turn);
        json_t *records cleanup(json_release) =
            disturb(json_object_get(kinesis->duplicates, json_get_text(part, "table")),
                    json_object_get(part, "records"));
        kinesis->repeats =
            json_array_size(records) - json_array_size(json_object_get(part, "records"));
        if (kinesis->outside != NULL && json_array_size(records) > 0) {
            send_outside(kinesis, stream_name(part), records);
            return;
        }
        struct data_stream *stream =
            kinesis_find(kinesis->region, json_get_text_or(part, "arn", ""));
        for (size_t i = 0; stream != NULL && i < json_array_size(records); i++)
            json_decref(kinesis_store(kinesis->region, stream, json_array_get(records, i)));
        end_turn(kinesis, stream != NULL ? "sent" : "lost", NULL);
    }
    json_decref(steal(&kinesis->page));
    if (kinesis->moved && kinesis->has_more)
        kinesis->rest_ms = 0;
    else
        kinesis->counted_ns = kinesis->asked_ns;
    kinesis->delivering = has_work(kinesis->region);
    if (kinesis->delivering && kinesis->rest_ms == POLL_MS && !kinesis->moved && !kinesis->has_more)
        aws_timer_poll(kinesis->region, &kinesis->timer,
                       &(struct aws_poll){BYTES_NONE, kinesis->asked_ns, POLL_MS, read_page,
                                          confirm_page, kinesis});
    else if (kinesis->delivering)
        aws_timer_after(kinesis->region, &kinesis->timer, kinesis->rest_ms, read_page, kinesis);
}

static void on_page(void *context, const struct aws_reply *reply)
{
    struct kinesis *kinesis = context;
    json_t *known cleanup(json_release) = json_copy(aws_all(kinesis->region, &position_kind));
    json_each_member(id, position, known)
        if (reply->json != NULL && json_object_get(reply->json, id) == NULL)
            aws_remove(kinesis->region, &position_kind, id);
    if (reply->json != NULL)
        take_page(kinesis, reply->json);
    kinesis->moved = kinesis->has_more = false;
    kinesis->unread = reply->json == NULL;
    kinesis->rest_ms = kinesis->unread ? RETRY_MS : POLL_MS;
    kinesis->page = json_incref(reply->json);
    kinesis->turn = json_object_iter(kinesis->page);
    take_turns(kinesis);
}

static void read_page(void *context)
{
    struct kinesis *kinesis = context;
    json_t *positions = aws_all(kinesis->region, &position_kind);
    kinesis->asked_ns = uv_hrtime();
    aws_ask(kinesis->region, "/tidemark/destinations",
            positions != NULL ? json_incref(positions) : json_object(), on_page, kinesis);
}

void delivery_start(struct aws_region *region)
{
    struct address address;
    char text[ADDRESS_MAX];
    if (kinesis_find_outside(region, &address)) {
        address_print(&address, text);
        kinesis_of(region)->outside =
            client_new(region->cluster->loop,
                       &(struct client_config){.address = text, .connections_reserved = 1});
    }
    if (!has_work(region) || kinesis_of(region)->delivering)
        return;
    kinesis_of(region)->delivering = true;
    read_page(kinesis_of(region));
}

void delivery_stop(struct kinesis *kinesis)
{
    if (kinesis->sending != NULL)
        client_cancel(steal(&kinesis->sending));
    if (kinesis->outside != NULL)
        client_free(steal(&kinesis->outside));
    json_decref(steal(&kinesis->page));
    kinesis->delivering = false;
    kinesis->unread = true;
}

/* A Region that does not answer is not waited for. */
static bool is_behind(const struct kinesis *kinesis)
{
    return kinesis->delivering && !kinesis->unread && !kinesis->region->paused &&
           kinesis->counted_ns < kinesis->wanted_ns;
}

bool delivery_is_behind(struct aws_region *region, uint64_t at_ns)
{
    struct kinesis *kinesis = *aws_state(region, &aws_kinesis);
    if (kinesis == NULL)
        return false;
    kinesis->wanted_ns = at_ns;
    return is_behind(kinesis);
}

static void describe_mishaps(const json_t *tally, struct buf *trouble)
{
    if (json_get_whole(tally, "lost") > 0)
        buf_printf(trouble, " Lost because there was no such stream: %lld.",
                   json_get_integer(tally, "lost"));
    if (json_get_whole(tally, "skipped") > 0)
        buf_printf(trouble, " Skipped because their records exceed 1 MiB: %lld.",
                   json_get_integer(tally, "skipped"));
    if (json_get_whole(tally, "gaps") > 0)
        buf_append_text(trouble, " The table's history had a gap, so changes may be missing.");
    if (json_get_whole(tally, "returns") > 0)
        buf_append_text(trouble, " That destination had ended and came back, so changes may "
                                 "have been sent and counted twice.");
}

void delivery_describe(const struct kinesis *kinesis, json_t *lines)
{
    const struct aws_region *region = kinesis->region;
    bool silent = kinesis->unread || region->paused, any_active = false;
    json_each_member(id, tally, kinesis->tally) {
        struct buf trouble cleanup(buf_deinit) = {0};
        json_int_t sent = json_get_integer(tally, "sent");
        bool active = json_get_flag(tally, "active");
        any_active |= active;
        bool ended = json_get_flag(tally, "ended");
        if (json_get_whole(tally, "left") > 0)
            buf_printf(&trouble,
                       ended ? " Still waiting at the end, and not sent again: at least %lld."
                       : kinesis->sending != NULL ? " Not delivered yet: at least %lld."
                                                  : " Not delivered yet: %lld.",
                       json_get_integer(tally, "left"));
        if (json_get_text(tally, "failure") != NULL)
            buf_printf(&trouble, " The last PutRecords failed: %.200s.",
                       json_get_text(tally, "failure"));
        describe_mishaps(tally, &trouble);
        if (active && ended)
            buf_append_text(
                &trouble,
                " The Region no longer has that destination, as after a wipe or a deletion, so it "
                "gets no later change. Whether its last ones arrived is unknown.");
        else if (active && silent)
            buf_append_text(&trouble,
                            " The Region does not answer. Whether more are waiting is unknown.");
        if (!active && sent == 0 && trouble.len == 0)
            continue;
        aws_line(lines, trouble.len > 0,
                 "Table %s in %s has sent %lld change%s to Kinesis stream %s%s.%s",
                 json_get_text_or(tally, "table", ""), region->name, sent, sent == 1 ? "" : "s",
                 stream_name(tally),
                 active && ended ? " by an earlier destination"
                 : active        ? ""
                                 : ", whose destination is now disabled",
                 buf_text(&trouble));
    }
    json_each_member(table, arn, kinesis->refused)
        aws_line(lines, true,
                 "The last Kinesis destination of table %s in %s could not be enabled, because "
                 "that Region had no stream %s.",
                 table, region->name, json_string_value(arn));
    json_each_member(table, fault, kinesis->duplicates)
        aws_line(lines, false,
                 "So far, the fault kinesis.duplicate has repeated %s of table %s in %s.",
                 text_counted(json_get_whole(fault, "hits"), "record").text, table, region->name);
    /* A destination may have been enabled since the last page. */
    if (silent && !any_active && has_work(kinesis->region))
        aws_line(lines, false,
                 "%s does not answer. Whether changes are waiting for Kinesis there is unknown.",
                 region->name);
    if (kinesis->sending != NULL)
        aws_line(lines, false, "Changes of %s wait for an answer of its Kinesis server.",
                 region->name);
    if (is_behind(kinesis))
        aws_line(lines, true, "Whether the latest changes in %s have reached Kinesis is unknown.",
                 region->name);
    if (json_object_size(kinesis->tally) == TALLIES_MAX)
        aws_line(
            lines, true,
            "%s counts only its first %d Kinesis destinations. The state of others is unknown.",
            region->name, TALLIES_MAX);
}

/* ---- KinesisStreamSpecification in a template ---- */

static void on_enabled(void *context, const struct aws_reply *reply)
{
    struct aws_call *call = context;
    if (reply->json != NULL)
        announce(call->region, reply->json);
    aws_finish(call, reply->json != NULL ? json_pack("{s:s}", "Change", "enabled")
                                         : aws_refuse(call, NULL, "%s", reply->message));
}

/* A replica that has had this destination keeps it as it is, also if it is disabled. */
static void on_described(void *context, const struct aws_reply *reply)
{
    static const char precision[] = "ApproximateCreationDateTimePrecision";
    struct aws_call *call = context;
    const char *arn = json_get_text_or(call->body, "StreamArn", "");
    json_each(known, json_object_get(reply->json, "KinesisDataStreamDestinations")) {
        if (json_has_text(known, "StreamArn", arn) &&
            !json_has_text(known, "DestinationStatus", "ENABLE_FAILED")) {
            aws_finish(call, json_object());
            return;
        }
    }
    aws_ask(call->region, "EnableKinesisStreamingDestination",
            json_pack("{s:s, s:s, s:{s:s*}}", "TableName", json_get_text(call->body, "TableName"),
                      "StreamArn", arn, "EnableKinesisStreamingConfiguration", precision,
                      json_get_text(call->body, precision)),
            on_enabled, call);
}

json_t *delivery_make_destination(struct aws_call *call)
{
    const char *arn = json_get_text_or(call->body, "StreamArn", "");
    if (kinesis_of(call->region)->outside == NULL && kinesis_find(call->region, arn) == NULL)
        return aws_refuse(call, NULL, "%s has no stream %s.", call->region->name, arn);
    aws_ask(call->region, "DescribeKinesisStreamingDestination",
            json_pack("{s:s}", "TableName", json_get_text(call->body, "TableName")), on_described,
            call);
    return aws_later(call);
}
