/* SPDX-License-Identifier: Apache-2.0 */
/* Grades each request of the front door (chaos/history/journal/quality.h), and counts it in the
 * cluster's traffic. In `tidemark up` a successful request is counted without a look at its tail or
 * body. */
#include "chaos/front_door/door_record.h"

#include "chaos/history/journal/body.h"
#include "chaos/history/journal/outline.h"
#include "chaos/history/journal/quality.h"
#include "conflict/base/alloc.h"
#include "region/api/harness/faults.h"
#include "region/api/json/json.h"
#include "region/api/shape/large_json.h"

/* What the tables of a request come to. */
struct subject {
    bool named, counts, consistent;
    bool strange; /* the Region has never served one of them */
};

static void add_table(const struct door_counter *counter, const struct door_seen *seen,
                      struct bytes name, bool consistent, struct subject *subject)
{
    subject->named = true;
    subject->consistent |= consistent;
    subject->strange |= !traffic_had_table(counter->traffic, seen->region, name);
    for (uint32_t i = 0; i < counter->table_count; i++)
        subject->counts |= bytes_is(name, counter->tables[i]);
}

static struct subject subject_of(const struct door_counter *counter, const struct door_seen *seen,
                                 const struct tail *tail)
{
    struct subject subject = {.counts = counter->table_count == 0,
                              .consistent = seen->row->kind == OP_TRANSACT_GET_ITEMS};
    for (uint32_t i = 0; i < tail->table_count; i++)
        add_table(counter, seen, tail->tables[i].name, tail->tables[i].consistent, &subject);
    if (subject.named)
        return subject;
    struct body_targets targets cleanup(body_targets_deinit);
    struct buf room cleanup(buf_deinit) = {0};
    enum op_kind called = journal_row_called(seen->row);
    body_targets_init(&targets, called, outline_make(called, seen->request, &room));
    for (uint32_t i = 0; i < targets.count; i++)
        add_table(counter, seen, targets.at[i].table, targets.at[i].consistent, &subject);
    return subject;
}

/* Stands in for the tail of a refusal. A response that is no JSON was long enough to be compressed,
 * as that of a failed condition is if it carries the item. */
static void read_refusal(struct bytes response, struct arena *arena, struct journal_row *row,
                         struct tail *tail)
{
    json_t *body cleanup(json_release) = large_json_read_answer(response);
    const char *type = "", *message = "";
    json_unpack(body, "{s?s, s?s, s?s}", "__type", &type, "message", &message, "Message", &message);
    const char *name = strchr(type, '#');
    tail->head.error = name == NULL ? API_CONDITION_FAILED : faults_find_error(name + 1);
    if (tail->head.error == API_DUPLICATE_ITEM)
        tail->head.error = API_CONDITION_FAILED;
    tail->head.has_items = true;
    tail->message = bytes_copy(arena, bytes_text(message));
    if (tail->head.error == API_CONDITION_FAILED)
        row->outcome = row->left_ns == 0 ? JOURNAL_DONE : JOURNAL_UNTOLD;
}

/* False: the request does not count. */
static bool grade(const struct door_counter *counter, const struct door_seen *seen,
                  struct traffic_request *request)
{
    struct journal_row row = *seen->row;
    struct tail tail = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    if (!tail_decode(seen->tail, &arena, &tail) && row.status == 400)
        read_refusal(seen->response, &arena, &row, &tail);
    const struct subject subject = subject_of(counter, seen, &tail);
    const struct quality quality =
        quality_of(&row, &tail,
                   (struct quality_context){.table_was_there = subject.named && !subject.strange});
    request->good = quality.grade == QUALITY_GOOD;
    request->conflict = quality.reason == HISTORY_REASON_CONFLICT;
    request->throttled = quality.reason == HISTORY_REASON_THROTTLED;
    for (uint32_t i = 0; i < tail.table_count; i++)
        request->throttled |= tail.tables[i].unprocessed > 0;
    if (request->class == RTO_WRITE)
        request->unknown = row.outcome == JOURNAL_UNKNOWN || row.outcome == JOURNAL_UNTOLD;
    else if (subject.consistent)
        request->class = RTO_READ_STRONG;
    return quality.grade != QUALITY_NEITHER && (subject.counts || !subject.named);
}

/* The Region's status tells of it too, but the program's next request may come first. */
static void note_deletion(const struct door_counter *counter, const struct door_seen *seen)
{
    struct body_targets targets cleanup(body_targets_deinit);
    body_targets_init(&targets, OP_DELETE_TABLE, seen->request);
    if (targets.count > 0)
        traffic_forget_table(counter->traffic, seen->region, targets.at[0].table);
}

/* Status 200 is also the response to a batch whose statements have all failed, and to a transaction
 * that only checks conditions. */
static bool has_succeeded(const struct door_seen *seen)
{
    struct tail tail = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    if (seen->row->outcome != JOURNAL_DONE || seen->row->status != 200)
        return false;
    bool transaction = seen->row->kind == OP_TRANSACT_WRITE_ITEMS;
    if ((!transaction && journal_row_called(seen->row) != OP_BATCH_EXECUTE) ||
        !tail_decode(seen->tail, &arena, &tail) || tail.table_count == 0)
        return true;
    for (uint32_t i = 0; i < tail.table_count; i++) {
        for (uint32_t j = 0; j < tail.tables[i].item_count; j++) {
            const struct tail_item *item = &tail.tables[i].items[j];
            if (transaction ? item->action != TAIL_ACTION_NONE : item->error == API_OK)
                return true;
        }
    }
    return false;
}

void door_count(const struct door_counter *counter, const struct door_seen *seen)
{
    const struct journal_row *row = seen->row;
    if (!quality_is_about_items(row->kind)) {
        if (row->kind == OP_DELETE_TABLE && row->status == 200)
            note_deletion(counter, seen);
        return;
    }
    struct traffic_request request = {.start_ns = row->start_ns,
                                      .end_ns = row->end_ns,
                                      .region = seen->region,
                                      .class = op_writes(row->kind) ? RTO_WRITE : RTO_READ_WEAK,
                                      .good = true,
                                      .succeeded = has_succeeded(seen)};
    if ((row->outcome == JOURNAL_DONE && !counter->detailed) || grade(counter, seen, &request))
        traffic_count(counter->traffic, &request);
}
