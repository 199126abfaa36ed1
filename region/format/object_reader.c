/* SPDX-License-Identifier: Apache-2.0 */

#include "region/format/object_reader.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json_scan.h"
#include "region/format/csv_rows.h"
#include "region/format/ion_binary.h"

struct object_reader {
    enum object_format format;
    uint64_t line, record_line;
    struct buf text;
    /* JSON */
    enum { BETWEEN_VALUES, IN_VALUE, IN_BAD_LINE } place;
    struct json_scan scan;
    /* Ion */
    size_t used;   /* of `text` */
    size_t wanted; /* so much unused text is needed before the parser tries again */
    struct buf json;
    bool begun, is_binary; /* in binary Ion, records count as lines */
    struct ion_symbols symbols;
    /* CSV */
    struct csv_rows *rows;
};

struct object_reader *object_reader_new(const struct object_options *options)
{
    struct object_reader *reader = xcalloc(1, sizeof(*reader));
    reader->format = options->format;
    reader->line = reader->wanted = 1;
    if (options->format == OBJECT_CSV)
        reader->rows = csv_rows_new(options);
    return reader;
}

struct object_reader *object_reader_free(struct object_reader *reader)
{
    if (reader != NULL) {
        csv_rows_free(reader->rows);
        buf_deinit(&reader->text);
        buf_deinit(&reader->json);
        ion_symbols_deinit(&reader->symbols);
        free(reader);
    }
    return NULL;
}

static void skip(struct bytes *rest, size_t len)
{
    if (len > 0)
        *rest = bytes_make(rest->at + len, rest->len - len);
}

static enum object_outcome refuse(enum object_outcome outcome, const char *problem,
                                  struct object_record *ret)
{
    ret->problem = problem;
    return outcome;
}

/* ---- DynamoDB JSON: a sequence of objects, usually one a line ---- */

static void find_value(struct object_reader *reader, struct bytes *rest)
{
    for (; rest->len > 0; skip(rest, 1)) {
        if (*rest->at == '\n') {
            reader->line++;
            reader->place = BETWEEN_VALUES;
        } else if (reader->place == BETWEEN_VALUES && !json_is_blank(*rest->at)) {
            return;
        }
    }
}

static enum object_outcome take_json(struct object_reader *reader, struct bytes *rest, bool last,
                                     struct object_record *ret)
{
    if (reader->place != IN_VALUE) {
        find_value(reader, rest);
        if (rest->len == 0)
            return last ? OBJECT_END : OBJECT_WANTS_TEXT;
        ret->line = reader->record_line = reader->line;
        reader->place = *rest->at == '{' ? IN_VALUE : IN_BAD_LINE;
        if (*rest->at == '[')
            return refuse(OBJECT_BROKEN,
                          "expected one {\"Item\": {...}} on each line, not a list of them", ret);
        if (reader->place == IN_BAD_LINE)
            return refuse(OBJECT_BAD_RECORD, "expected a line such as {\"Item\": {...}}", ret);
        reader->scan = (struct json_scan){0};
        buf_reset(&reader->text);
    }
    ret->line = reader->record_line;
    size_t len = json_scan_part(&reader->scan, *rest, &reader->line);
    if (reader->text.len + len > ITEM_TEXT_BYTES_MAX)
        return refuse(OBJECT_BROKEN, ITEM_TEXT_TOO_LONG, ret);
    buf_append(&reader->text, rest->at, len);
    skip(rest, len);
    if (!reader->scan.ended && last)
        return refuse(OBJECT_BROKEN,
                      "a bracket or a quote is not closed before the end of the file", ret);
    if (!reader->scan.ended)
        return OBJECT_WANTS_TEXT;
    reader->place = BETWEEN_VALUES;
    ret->json = buf_view(&reader->text);
    return OBJECT_RECORD;
}

/* ---- Ion ---- */

static uint64_t count_lines(struct bytes text, size_t len)
{
    uint64_t count = 0;
    for (size_t i = 0; i < len; i++)
        count += text.at[i] == '\n';
    return count;
}

static struct bytes unused_text(const struct object_reader *reader)
{
    struct bytes text = buf_view(&reader->text);
    skip(&text, reader->used);
    return text;
}

/* OBJECT_WANTS_TEXT: no record was read. */
static enum object_outcome parse_ion(struct object_reader *reader, bool whole,
                                     struct object_record *ret)
{
    struct bytes text = unused_text(reader);
    struct ion_record record;
    if (!reader->begun)
        reader->is_binary = text.len > 0 && *text.at == ION_BINARY_FIRST_BYTE;
    reader->begun = true;
    enum ion_outcome outcome =
        reader->is_binary ? ion_binary_read(&reader->symbols, text, whole, &reader->json, &record)
                          : ion_read_record(&reader->symbols, text, whole, &reader->json, &record);
    ret->line = reader->line + count_lines(text, record.begin);
    if (outcome == ION_END)
        return OBJECT_END;
    if (outcome == ION_REFUSED)
        return refuse(OBJECT_BROKEN, record.problem, ret);
    if ((outcome == ION_RECORD ? record.end : text.len) > ITEM_TEXT_BYTES_MAX)
        return refuse(OBJECT_BROKEN, ITEM_TEXT_TOO_LONG, ret);
    if (outcome == ION_CUT_SHORT) {
        reader->wanted =
            text.len < ITEM_TEXT_BYTES_MAX / 2 ? 2 * text.len : ITEM_TEXT_BYTES_MAX + 1;
        return OBJECT_WANTS_TEXT;
    }
    ret->json = buf_view(&reader->json);
    reader->line += reader->is_binary ? ret->json.len > 0 : count_lines(text, record.end);
    reader->used += record.end;
    reader->wanted = 1;
    return ret->json.len > 0 ? OBJECT_RECORD : OBJECT_WANTS_TEXT;
}

/* The parsers need a whole record. If the text ends within one, they begin again when the text has
 * doubled, so the work is linear. */
static enum object_outcome take_ion(struct object_reader *reader, struct bytes *rest, bool last,
                                    struct object_record *ret)
{
    for (;;) {
        struct bytes text = unused_text(reader);
        bool whole = last && rest->len == 0;
        if (text.len >= reader->wanted || whole) {
            enum object_outcome outcome = parse_ion(reader, whole, ret);
            if (outcome != OBJECT_WANTS_TEXT)
                return outcome;
            continue;
        }
        if (rest->len == 0)
            return OBJECT_WANTS_TEXT;
        if (reader->used > 0)
            memmove(reader->text.at, text.at, text.len);
        reader->text.len = text.len;
        reader->used = 0;
        buf_append_bytes(&reader->text, *rest);
        skip(rest, rest->len);
    }
}

enum object_outcome object_reader_take(struct object_reader *reader, struct bytes *rest, bool last,
                                       struct object_record *ret)
{
    *ret = (struct object_record){.line = reader->line};
    switch (reader->format) {
    case OBJECT_DYNAMODB_JSON:
        return take_json(reader, rest, last, ret);
    case OBJECT_ION:
        return take_ion(reader, rest, last, ret);
    case OBJECT_CSV:
        return csv_rows_take(reader->rows, rest, last, ret);
    }
    check_unreachable();
}
