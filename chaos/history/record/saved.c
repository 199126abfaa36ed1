/* SPDX-License-Identifier: Apache-2.0 */
/* Frames the saved files of a run with their end records, and writes and reads the lines of its
 * history and its journal. */

#include "chaos/history/record/saved.h"

#include <inttypes.h>
#include <string.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/history/journal/body.h"
#include "chaos/history/journal/line.h"
#include "chaos/history/journal/reader.h"
#include "chaos/history/journal/value_owners.h"
#include "chaos/history/record/intake.h"
#include "conflict/base/alloc.h"
#include "conflict/base/crc32c.h"

enum { SINK_FULL = 1 << 16 };

static const struct line_field op_fields[] = {
    {LINE_OF(history_op, kind), .type = LINE_NAME, .names = history_kinds, .required = true},
    {LINE_OF(history_op, outcome), .type = LINE_NAME, .names = history_outcomes, .required = true},
    {LINE_OF(history_op, reason), .type = LINE_NAME, .names = history_reasons,
     .none = HISTORY_REASON_NONE},
    {LINE_OF(history_op, region), .type = LINE_REGION, .required = true},
    {LINE_OF(history_op, client), .type = LINE_U32, .required = true},
    {LINE_OF(history_op, table), .type = LINE_U16},
    {LINE_OF(history_op, key), .type = LINE_U32, .required = true},
    {LINE_OF(history_op, intended_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(history_op, invoke_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(history_op, return_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(history_op, written), .type = LINE_U64},
    {LINE_OF(history_op, expected), .type = LINE_U64},
    {LINE_OF(history_op, saw), .type = LINE_NAME, .names = history_observations,
     .none = HISTORY_SAW_NOTHING},
    {LINE_OF(history_op, value), .type = LINE_U64},
    {LINE_OF(history_op, bytes), .type = LINE_U32},
    {LINE_OF(history_op, stamp), .type = LINE_U32},
    {LINE_OF(history_op, strong), .type = LINE_BOOL},
    {LINE_OF(history_op, final), .type = LINE_BOOL},
    {0},
};

/* ---- Writing ---- */

static void file_begin(struct saved_sink *sink, const struct evidence *evidence)
{
    sink->summed = sink->to.len;
    sink->sum = (struct saved_sum){0};
    sink->lines =
        (struct lines){.cluster = &evidence->scenario->cluster, .began_ns = evidence->began_ns};
}

void saved_line_begin(struct saved_sink *sink, const char *type, const struct line_field *fields,
                      const void *from)
{
    buf_append_text(&sink->to, "{\"type\":\"");
    buf_append_text(&sink->to, type);
    buf_append_u8(&sink->to, '"');
    line_write(&sink->lines, fields, from, false, &sink->to);
}

void saved_line_end(struct saved_sink *sink)
{
    buf_append_text(&sink->to, "}\n");
    sink->sum.lines++;
    sink->sum.crc =
        crc32c(sink->sum.crc, bytes_make(sink->to.at + sink->summed, sink->to.len - sink->summed));
    if (sink->to.len >= SINK_FULL && sink->drain != NULL)
        sink->drain(sink);
    sink->summed = sink->to.len;
}

static void file_end(struct saved_sink *sink, const char *key, uint64_t began_ns)
{
    buf_printf(&sink->to,
               "{\"%s\":\"end\",\"lines\":%" PRIu64 ",\"crc32c\":%" PRIu32 ",\"began_ns\":", key,
               sink->sum.lines, sink->sum.crc);
    line_u64_write(began_ns, &sink->to);
    buf_append_text(&sink->to, "}\n");
}

void saved_history_write(const struct evidence *evidence, struct saved_sink *sink)
{
    const struct history *history = &evidence->history;
    file_begin(sink, evidence);
    /* A program's history is made again from its journal. */
    for (uint32_t i = 0; i < history->count && !evidence->has_journal; i++) {
        const struct history_op *op = &history->ops[i];
        buf_append_u8(&sink->to, '{');
        line_write(&sink->lines, op_fields, op, true, &sink->to);
        if (op->saw == HISTORY_SAW_LIST) {
            const uint64_t *list = history_list(history, op);
            buf_append_text(&sink->to, ",\"list\":[");
            for (uint32_t j = 0; j < op->list_count; j++) {
                if (j > 0)
                    buf_append_u8(&sink->to, ',');
                line_u64_write(list[j], &sink->to);
            }
            buf_append_u8(&sink->to, ']');
        }
        saved_line_end(sink);
    }
    file_end(sink, "kind", evidence->began_ns);
}

void saved_events_write(const struct evidence *evidence, struct saved_sink *sink)
{
    file_begin(sink, evidence);
    event_lines_write(evidence, sink);
    file_end(sink, "type", evidence->began_ns);
}

void saved_final_state_write(const struct evidence *evidence, struct saved_sink *sink)
{
    file_begin(sink, evidence);
    final_lines_write(evidence, sink);
    file_end(sink, "type", evidence->began_ns);
}

void saved_operations_write(const struct evidence *evidence, struct saved_sink *sink)
{
    file_begin(sink, evidence);
    operation_lines_write(&evidence->operations, sink);
    file_end(sink, "type", evidence->began_ns);
}

void saved_requests_write(const struct evidence *evidence, struct saved_sink *sink)
{
    file_begin(sink, evidence);
    operation_lines_write(&evidence->requests, sink);
    file_end(sink, "type", evidence->began_ns);
}

void saved_journeys_write(const struct evidence *evidence, struct saved_sink *sink)
{
    file_begin(sink, evidence);
    operation_lines_write(&evidence->journeys, sink);
    file_end(sink, "type", evidence->began_ns);
}

/* ---- Reading ---- */

void saved_reader_init(struct saved_reader *reader, struct evidence *evidence)
{
    *reader = (struct saved_reader){
        .evidence = evidence,
        .lines = {.cluster = &evidence->scenario->cluster, .arena = &evidence->arena}};
}

bool saved_take_number(json_t *line, const char *key, uint64_t max, uint64_t *ret)
{
    const json_t *json = json_object_get(line, key);
    bool good = json != NULL && line_u64_read(json, max, ret);
    json_object_del(line, key);
    return good;
}

/* ---- The end of a file ---- */

/* Counts a line that was taken. Always true. */
static bool sum_line(struct saved_sum *sum, struct bytes text)
{
    sum->lines++;
    sum->crc = crc32c(crc32c(sum->crc, text), bytes_literal("\n"));
    return true;
}

bool saved_end_read(struct saved_sum *sum, uint64_t began_ns, json_t *line, struct buf *why)
{
    uint64_t lines, crc, own_ns;
    sum->names_run = json_object_get(line, "began_ns") != NULL;
    if (sum->names_run &&
        (!saved_take_number(line, "began_ns", UINT64_MAX, &own_ns) || own_ns != began_ns))
        return text_fail(why, SAVED_OF_ANOTHER_RUN);
    if (!saved_take_number(line, "lines", UINT64_MAX, &lines) ||
        !saved_take_number(line, "crc32c", UINT32_MAX, &crc) || json_object_size(line) > 0)
        return text_fail(why, "expected an end record: the numbers lines and crc32c");
    if (lines != sum->lines)
        return text_fail(why,
                         "the file is not whole: it ends with a record of %" PRIu64
                         " lines, but has %" PRIu64,
                         lines, sum->lines);
    if (crc != sum->crc)
        return text_fail(why, "the file is not as it was written: its checksum differs");
    sum->ended = true;
    return true;
}

static bool check_end(const struct saved_sum *sum, struct buf *why)
{
    return sum->ended || text_fail(why,
                                   "the file is not whole: after %" PRIu64
                                   " line%s it has no end record, so what follows is missing",
                                   sum->lines, plural(sum->lines));
}

bool saved_history_end(const struct saved_reader *reader, struct buf *why)
{
    return check_end(&reader->history, why);
}

bool saved_events_end(const struct saved_reader *reader, struct buf *why)
{
    if (!reader->begun)
        return text_fail(why, "the file is empty; its first line must have the type run");
    return check_end(&reader->events, why);
}

/* NULL: `why` says what is wrong with the line. */
static json_t *parse(const struct saved_sum *sum, struct bytes line, size_t flags, struct buf *why)
{
    if (sum->ended || line.len == 0) {
        buf_append_text(why, sum->ended ? "a line after the end record" : "an empty line");
        return NULL;
    }
    json_error_t error;
    json_t *json cleanup(json_decrefp) =
        json_loadb((const char *)line.at, line.len, JSON_REJECT_DUPLICATES | flags, &error);
    if (json_is_object(json))
        return steal(&json);
    buf_append_text(why, json == NULL ? "not JSON: " : "expected an object");
    if (json == NULL)
        text_clean(bytes_text(error.text), why);
    return NULL;
}

/* Whether the line is an end record; it then loses the member that says so. */
static bool take_end(json_t *line, const char *key)
{
    return json_has_text(line, key, "end") && json_object_del(line, key) == 0;
}

static bool read_typed(struct saved_reader *reader, struct saved_sum *sum, struct bytes text,
                       size_t flags,
                       bool (*read)(struct saved_reader *, const char *, json_t *, struct buf *),
                       struct buf *why)
{
    json_t *line cleanup(json_decrefp) = parse(sum, text, flags, why);
    if (line == NULL)
        return false;
    json_t *type cleanup(json_decrefp) = json_incref(json_object_get(line, "type"));
    json_object_del(line, "type");
    if (!json_is_string(type))
        return text_fail(why, "type: expected a text");
    return read(reader, json_string_value(type), line, why) && sum_line(sum, text);
}

bool saved_event_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    return read_typed(reader, &reader->events, text, 0, event_line_read, why);
}

bool saved_final_state_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    return read_typed(reader, &reader->final, text, JSON_ALLOW_NUL, final_line_read, why);
}

bool saved_final_state_end(const struct saved_reader *reader, struct buf *why)
{
    return check_end(&reader->final, why);
}

static bool read_operation(const struct lines *lines, struct operation_log *log,
                           struct saved_sum *sum, struct bytes text, struct buf *why)
{
    if (!sum->ended && operation_line_read(lines, log, text, why))
        return sum_line(sum, text);
    json_t *line cleanup(json_decrefp) = why->len > 0 ? NULL : parse(sum, text, 0, why);
    if (take_end(line, "type"))
        return saved_end_read(sum, lines->began_ns, line, why);
    return line != NULL && text_fail(why, "outcome: expected the outcome of an operation");
}

bool saved_operation_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    return read_operation(&reader->lines, &reader->evidence->operations, &reader->operations, text,
                          why);
}

bool saved_request_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    return read_operation(&reader->lines, &reader->evidence->requests, &reader->user_requests, text,
                          why);
}

bool saved_journey_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    return read_operation(&reader->lines, &reader->evidence->journeys, &reader->journeys, text,
                          why);
}

bool saved_journeys_end(const struct saved_reader *reader, struct buf *why)
{
    return check_end(&reader->journeys, why);
}

bool saved_requests_end(const struct saved_reader *reader, struct buf *why)
{
    return check_end(&reader->user_requests, why);
}

bool saved_operations_end(const struct saved_reader *reader, struct buf *why)
{
    return check_end(&reader->operations, why);
}

static bool read_list(json_t *line, struct history_op *op, struct buf *values, struct buf *why)
{
    json_t *list = json_object_get(line, "list");
    if (list == NULL)
        return true;
    size_t count = json_array_size(list);
    if (!json_is_array(list) || count > UINT32_MAX)
        return text_fail(why, "list: expected a list of whole numbers");
    for (size_t i = 0; i < count; i++) {
        uint64_t value;
        if (!line_u64_read(json_array_get(list, i), UINT64_MAX, &value))
            return text_fail(why, "list: expected a list of whole numbers");
        buf_append(values, &value, sizeof(value));
    }
    op->list_count = (uint32_t)count;
    json_object_del(line, "list");
    return true;
}

bool saved_history_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    struct history_op op = {0};
    struct buf values cleanup(buf_deinit) = {0}; /* what realloc gives is aligned */
    json_t *line cleanup(json_decrefp) = parse(&reader->history, text, 0, why);
    if (take_end(line, "kind"))
        return saved_end_read(&reader->history, reader->lines.began_ns, line, why);
    bool listed = json_object_get(line, "list") != NULL;
    if (line == NULL || !read_list(line, &op, &values, why) ||
        !line_read(&reader->lines, op_fields, line, &op, why))
        return false;
    const char *fault = history_op_fault(&op);
    if (fault != NULL)
        return text_fail(why, "%s", fault);
    if (listed != (op.saw == HISTORY_SAW_LIST))
        return text_fail(why, "a list where none was seen, or the other way round");
    if (history_append(&reader->evidence->history, &op, (const uint64_t *)(void *)values.at) ==
        HISTORY_FULL)
        return text_fail(why, "more operations than the scenario's budget allows");
    return sum_line(&reader->history, text);
}

/* ---- The journal ---- */

struct saved_journal saved_journal_of(struct evidence *evidence)
{
    return (struct saved_journal){.began_ns = evidence->began_ns,
                                  .intake = intake_begin(evidence),
                                  .owners = evidence->value_owners};
}

static void pass_row(void *context, const struct journal_row *row, const struct tail *tail)
{
    const struct saved_journal *journal = context;
    struct journal_row parsed = *row;
    if (journal->owners != NULL)
        parsed.ids = value_owners_extend(journal->owners, row, tail);
    if (journal->sink == NULL) {
        intake_row(journal->intake, &parsed, tail);
        return;
    }
    struct body_targets room cleanup(body_targets_deinit);
    parsed.targets = body_targets_of_row(&room, row, tail);
    if (journal->intake != NULL)
        intake_row(journal->intake, &parsed, tail);
    const struct line_notes notes = journal_listing_row(journal->listing, &parsed, tail);
    journal_line_row(&parsed, tail, &notes, journal->began_ns, &journal->sink->to);
    saved_line_end(journal->sink);
}

static void pass_gap(void *context, const struct journal_gap *gap)
{
    const struct saved_journal *journal = context;
    if (journal->intake != NULL)
        intake_gap(journal->intake, gap);
    if (journal->sink != NULL) {
        journal_line_gap(gap, &journal->sink->to);
        saved_line_end(journal->sink);
    }
}

static void pass_life(void *context, const struct journal_life *life)
{
    const struct saved_journal *journal = context;
    (void)life;
    if (journal->intake != NULL)
        intake_life(journal->intake);
}

/* Ends the sink's file, and returns whether the intake needs another pass. */
static bool end_pass(void *context)
{
    struct saved_journal *journal = context;
    if (journal->sink != NULL)
        file_end(steal(&journal->sink), "type", journal->began_ns);
    intake_end(journal->intake);
    if (journal->add_rows != NULL)
        journal->add_rows(journal->context);
    return intake_again(journal->intake);
}

bool saved_journal_convert(struct saved_journal journal, const char *path, struct buf *error)
{
    const struct journal_visitor visitor = {pass_row, pass_gap, pass_life, &journal, end_pass};
    if (journal_read(path, journal.recent, &visitor, error))
        return true;
    pass_gap(&journal, &(struct journal_gap){.why = JOURNAL_GAP_MISSING});
    (void)end_pass(&journal);
    return false;
}

bool saved_journal_read(struct saved_reader *reader, struct bytes text, struct buf *why)
{
    const struct journal_visitor visitor = {pass_row, pass_gap, .context = &reader->journal};
    json_t *line cleanup(json_decrefp) = parse(&reader->requests, text, JSON_ALLOW_NUL, why);
    if (take_end(line, "type"))
        return saved_end_read(&reader->requests, reader->journal.began_ns, line, why);
    return line != NULL && journal_line_read(line, reader->journal.began_ns, &visitor, why) &&
           sum_line(&reader->requests, text);
}

bool saved_journal_end(const struct saved_reader *reader, struct buf *why)
{
    if (reader->journal.intake != NULL)
        intake_end(reader->journal.intake);
    if (reader->requests.ended && reader->journal.sink != NULL)
        file_end(reader->journal.sink, "type", reader->journal.began_ns);
    return check_end(&reader->requests, why);
}
