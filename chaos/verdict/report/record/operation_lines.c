/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and reads the lines of operations.ndjson. A run may have millions, so they bypass the
 * tables of lines.h, which build a tree for each line. Compressing them would take a quarter of the
 * judge's time. */

#include <inttypes.h>
#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/verdict/operations/flat_json.h"
#include "chaos/verdict/report/record/saved.h"
#include "conflict/base/alloc.h"

#define NAME_OF(name, text) text,
static const char *const outcomes[] = {OPERATION_OUTCOMES(NAME_OF)};

enum { OUTCOME, START, END, NAME, ERROR, REGION, COUNT, WAIT, ID };
static const char *const keys[] = {"outcome", "start_ns", "end_ns",  "name", "error",
                                   "region",  "count",    "wait_ns", "id",   NULL};
_Static_assert(array_len(keys) - 1 <= FLAT_MEMBERS_MAX, "each key has a value");

/* ---- Writing ---- */

/* Makes the member of each text, once for all lines. */
static void list_members(const char *key, const struct operation_texts *texts, struct text_list *to)
{
    text_list_add(to, "%s", "");
    for (uint32_t i = 0; i < texts->count; i++) {
        struct buf text cleanup(buf_deinit) = {0};
        text_json(texts->at[i].text, &text);
        text_list_add(to, ",\"%s\":%s", key, buf_text(&text));
    }
}

static void put_moment(const char *before, uint64_t at_ns, uint64_t began_ns, struct buf *to)
{
    char digits[DECIMAL_LEN_MAX];
    buf_append_text(to, before);
    buf_append_text(to, at_ns < began_ns ? "-" : "");
    buf_append(to, digits,
               decimal_encode(digits, at_ns < began_ns ? began_ns - at_ns : at_ns - began_ns));
}

void operation_lines_write(const struct evidence *evidence, struct saved_sink *sink)
{
    const struct operation_log *log = &evidence->operations;
    struct text_list names cleanup(text_list_deinit) = {0}, errors cleanup(text_list_deinit) = {0};
    list_members(keys[NAME], &log->names, &names);
    list_members(keys[ERROR], &log->errors, &errors);
    operations_each(row, log) {
        put_moment("{\"start_ns\":", row->start_ns, evidence->began_ns, &sink->to);
        put_moment(",\"end_ns\":", row->end_ns, evidence->began_ns, &sink->to);
        buf_append_text(&sink->to, names.at[row->name]);
        buf_append_text(&sink->to, ",\"outcome\":\"");
        buf_append_text(&sink->to, outcomes[row->outcome]);
        buf_append_u8(&sink->to, '"');
        buf_append_text(&sink->to, errors.at[row->error]);
        if (log->source == OPERATIONS_OF_SWITCH)
            buf_printf(&sink->to, ",\"region\":\"%s\"",
                       sink->lines.cluster->region[row->region].name);
        if (operation_log_id(log, row) != NULL) {
            buf_append_text(&sink->to, ",\"id\":\"");
            operation_id_print(operation_log_id(log, row), &sink->to);
            buf_append_u8(&sink->to, '"');
        }
        if (row->count > 1)
            buf_printf(&sink->to, ",\"count\":%" PRIu32 ",\"wait_ns\":%" PRIu64,
                       (uint32_t)row->count, row->wait_ns);
        saved_line_end(sink);
    }
}

/* ---- Reading ---- */

static bool is_whole(const struct flat_value *value, double least, double most)
{
    return value->kind == FLAT_NUMBER && value->number >= least && value->number <= most &&
           value->number == floor(value->number);
}

static bool read_times(const struct flat_value *values, uint64_t began_ns, struct operation *row)
{
    const double most_ns = 0x1p62;
    if (!is_whole(&values[START], -(double)began_ns, most_ns) ||
        !is_whole(&values[END], values[START].number, most_ns))
        return false;
    row->start_ns = began_ns + (uint64_t)(int64_t)values[START].number;
    row->end_ns = began_ns + (uint64_t)(int64_t)values[END].number;
    row->wait_ns = row->end_ns - row->start_ns;
    if (values[COUNT].kind == FLAT_ABSENT)
        return row->start_ns <= row->end_ns;
    if (!is_whole(&values[COUNT], 2, OPERATION_COUNT_MAX) ||
        !is_whole(&values[WAIT], 0, values[END].number - values[START].number))
        return false;
    row->count = (uint32_t)values[COUNT].number & OPERATION_COUNT_MAX;
    row->wait_ns = (uint64_t)values[WAIT].number;
    return row->start_ns <= row->end_ns;
}

static bool read_region(const struct scenario_cluster *cluster, const struct flat_value *value,
                        struct operation *row)
{
    for (uint8_t i = 0; i < cluster->region_count && value->kind == FLAT_TEXT; i++)
        if (bytes_is(value->text, cluster->region[i].name)) {
            row->region = i & 15u;
            return true;
        }
    return value->kind == FLAT_ABSENT;
}

bool operation_line_read(struct saved_reader *reader, struct bytes line, struct buf *why)
{
    struct operation_log *log = &reader->evidence->operations;
    struct flat_object object cleanup(flat_object_deinit) = {0};
    const struct flat_value *values = object.values;
    uint32_t outcome = flat_object_read(&object, keys, line) ? 0 : OPERATION_OUTCOME_COUNT;
    while (outcome < OPERATION_OUTCOME_COUNT && !bytes_is(values[OUTCOME].text, outcomes[outcome]))
        outcome++;
    if (outcome == OPERATION_OUTCOME_COUNT)
        return false;
    struct operation row =
        operation_make(outcome, 0, 0, operation_texts_add(&log->names, values[NAME].text));
    row.error = operation_texts_add(&log->errors, values[ERROR].text);
    if (!read_times(values, reader->lines.began_ns, &row))
        return text_fail(why, "expected whole numbers, and a start_ns that is not after end_ns");
    if (!read_region(reader->lines.cluster, &values[REGION], &row))
        return text_fail(why, "region: expected a Region of the scenario");
    const struct operation_id id = operation_id_parse(values[ID].text);
    if (values[ID].kind != FLAT_ABSENT && operation_id_is_none(&id))
        return text_fail(why, "id: expected a UUID that begins with " OPERATION_ID_PREFIX);
    if (!operation_log_add(log, row))
        return text_fail(why, "more operations than a run can have");
    operation_log_set_id(log, id);
    return true;
}
