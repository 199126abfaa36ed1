/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/item_reader.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/tables/item_form.h"
#include "chaos/tables/item_text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json_scan.h"
#include "region/item/item.h"

#define STRAY_COMMA "this is not valid JSON: a comma is not allowed here, or a value is missing"

enum { END_OF_FILE = -1, CONTROL_Z = 0x1a };

void item_reader_init(struct item_reader *reader, const struct table_plan *plan)
{
    *reader = (struct item_reader){.plan = plan};
    arena_init(&reader->arena);
}

void item_reader_deinit(struct item_reader *reader)
{
    text_file_close(&reader->file);
    object_reader_free(reader->ion);
    buf_deinit(&reader->text);
    buf_deinit(&reader->typed);
    buf_deinit(&reader->ahead);
    arena_deinit(&reader->arena);
}

/* ---- Characters and values ---- */

static bool fill(struct item_reader *reader)
{
    if (reader->rest.len == 0)
        reader->rest = text_stream_read(reader->file.stream);
    return reader->rest.len > 0;
}

static void advance(struct item_reader *reader, size_t len)
{
    reader->rest = bytes_make(reader->rest.at + len, reader->rest.len - len);
}

/* The next character after white space. It stays unread. */
static int peek(struct item_reader *reader)
{
    for (; fill(reader); advance(reader, 1)) {
        if (!json_is_blank(*reader->rest.at))
            return *reader->rest.at;
        reader->line += *reader->rest.at == '\n';
    }
    return END_OF_FILE;
}

static bool take(struct item_reader *reader, int wanted)
{
    if (peek(reader) != wanted)
        return false;
    advance(reader, 1);
    return true;
}

/* Copies the next value to reader->text. Returns NULL, or the reason why there is none. */
static const char *take_value(struct item_reader *reader)
{
    struct json_scan scan = {0};
    buf_reset(&reader->text);
    peek(reader);
    while (!scan.ended && fill(reader)) {
        size_t len = json_scan_part(&scan, reader->rest, &reader->line);
        if (reader->text.len + len > ITEM_TEXT_BYTES_MAX)
            return "the item has more than 20 MiB of text, or a bracket is not closed";
        buf_append(&reader->text, reader->rest.at, len);
        advance(reader, len);
    }
    if (!scan.ended)
        return "a bracket or a quote is not closed before the end of the file";
    return reader->text.len > 0 ? NULL : STRAY_COMMA;
}

/* The next value, which stays unread. It is cut soon after ITEM_TEXT_BYTES_MAX. */
static struct bytes look_ahead(struct item_reader *reader)
{
    struct json_scan scan = {0};
    uint64_t lines = 0;
    size_t len = json_scan_part(&scan, reader->rest, &lines);
    if (scan.ended)
        return bytes_make(reader->rest.at, len);
    struct buf ahead = {0};
    buf_append_bytes(&ahead, reader->rest);
    for (struct bytes part; !scan.ended && len <= ITEM_TEXT_BYTES_MAX &&
                            (part = text_stream_read(reader->file.stream)).len > 0;) {
        len += json_scan_part(&scan, part, &lines);
        buf_append_bytes(&ahead, part);
    }
    buf_deinit(&reader->ahead);
    reader->ahead = ahead;
    reader->rest = buf_view(&ahead);
    return bytes_make(ahead.at, len);
}

/* ---- One item ---- */

static void copy_name(struct bytes name, char to[static ITEM_NAME_BYTES_MAX])
{
    name = utf8_prefix(name, ITEM_NAME_BYTES_MAX - 1);
    snprintf(to, ITEM_NAME_BYTES_MAX, "%.*s", (int)name.len, (const char *)name.at);
}

static void note_unread(struct item_reader *reader, struct bytes name)
{
    if (name.len == 0 || reader->unread_path != NULL)
        return;
    reader->unread_path = reader->path;
    reader->unread_line = reader->item_line;
    copy_name(name, reader->unread_name);
}

static const char *read_item(struct item_reader *reader, struct plan_item *ret)
{
    struct bytes text = buf_view(&reader->text), unread = BYTES_NONE;
    const char *reason =
        reader->place == ITEMS_IN_LIST ? item_form_unwrap(reader->plan, &text, &unread) : NULL;
    note_unread(reader, unread);
    if (reason != NULL)
        return reason;
    struct bytes key = item_text_member(text, item_form_key(reader->plan));
    /* Any values will do in an item without its key, so that this is the mistake that is told. */
    bool plain = key.len == 0 || *key.at != '{';
    if (!plain && (item_text_has(key, "s") || item_text_has(key, "n") || item_text_has(key, "b")))
        return "the types are in lower case, as Data Pipeline writes them: write S, N, BOOL and so "
               "on";
    if (reader->form == FORM_UNKNOWN)
        reader->form = plain ? FORM_PLAIN : FORM_TYPED;
    if (reader->form == FORM_PLAIN || key.len == 0) {
        if (!plain)
            return "expected plain JSON, as in the file's first item";
        buf_reset(&reader->typed);
        if (item_text_add_types(text, &reader->typed))
            reader->doubtful_path = reader->path;
        text = buf_view(&reader->typed);
    }
    return plan_read_item(reader->plan, text, &reader->arena, ret);
}

/* ---- The outer value ---- */

/* `object` is the next value, if that is an object. */
static const char *enter_value(struct item_reader *reader, struct bytes object)
{
    bool own = item_form_has_list(reader->plan, object);
    reader->standard = item_text_has(object, "Item") || (item_text_has(object, "Items") && !own) ||
                       item_text_has(object, "RequestItems") ||
                       item_text_peek(object, "Responses") == '{';
    reader->named = reader->standard || own;
    reader->listed = reader->place == ITEMS_IN_LIST;
    reader->in_object = take(reader, '{');
    reader->place = reader->in_object ? ITEMS_IN_OBJECT : ITEMS_IN_LIST;
    reader->first = true;
    reader->has_items = reader->partial = false;
    return reader->in_object || take(reader, '[') ? NULL : ITEM_FORM_EXPECTED;
}

/* Of an object or a list. */
static bool is_empty(struct bytes value)
{
    return (json_take(&value, '{') && json_take(&value, '}')) ||
           (json_take(&value, '[') && json_take(&value, ']'));
}

/* Each step returns NULL or a reason, and sets *found if reader->text is an item. */
static const char *step_in_list(struct item_reader *reader, bool *found)
{
    if (take(reader, ']')) {
        reader->place = reader->in_object ? ITEMS_IN_OBJECT : ITEMS_AT_TOP;
        reader->first = reader->of_responses = false;
        return NULL;
    }
    bool separated = reader->first || take(reader, ',');
    peek(reader);
    reader->item_line = reader->line;
    reader->first = false;
    if (!separated)
        return "expected a comma or ] after an item";
    struct bytes object =
        !reader->in_object && peek(reader) == '{' ? look_ahead(reader) : BYTES_NONE;
    if (reader->of_responses && peek(reader) == '{' && is_empty(look_ahead(reader)))
        return take_value(reader); /* an item that TransactGetItems has not found */
    *found = !item_form_is_wrapper(reader->plan, object);
    return *found ? take_value(reader) : enter_value(reader, object);
}

static const char *enter_list(struct item_reader *reader)
{
    reader->place = ITEMS_IN_LIST;
    reader->first = reader->has_items = true;
    return take(reader, '[') ? NULL : ITEM_FORM_EXPECTED;
}

/* reader->text is the name that the file has for its items. Returns NULL or a reason. */
static const char *check_name(struct item_reader *reader)
{
    struct bytes name = buf_view(&reader->text);
    reader->of_responses = bytes_is(name, "\"Responses\"");
    if (reader->of_responses || bytes_is(name, "\"TransactItems\""))
        return NULL;
    bool own = item_form_names_table(reader->plan, name),
         renamed = reader->renamed_path == reader->path;
    name = utf8_prefix(name, sizeof(reader->other_name) - 1);
    if (renamed ? !bytes_is(name, reader->other_name) : !own && reader->own_path == reader->path)
        return "the file has items of several tables: give each table a file of its own";
    *(own ? &reader->own_path : &reader->renamed_path) = reader->path;
    if (!own)
        copy_name(name, reader->other_name);
    return NULL;
}

static const char *take_member(struct item_reader *reader, bool *found)
{
    if (take_value(reader) != NULL || !take(reader, ':'))
        return ITEM_FORM_EXPECTED;
    struct bytes name = buf_view(&reader->text);
    bool list = peek(reader) == '[' && !bytes_is(name, "\"ConsumedCapacity\"");
    bool own = list && !reader->standard && item_form_names_table(reader->plan, name);
    if (bytes_is(name, "\"Items\"") && (reader->standard || !reader->named))
        return enter_list(reader);
    list &= own || reader->named || !is_empty(look_ahead(reader)); /* such as "errors": [] */
    if (list && !reader->named && reader->has_items)
        return "the object has several lists, and none has the table's name";
    if (own || (list && !reader->named)) {
        const char *mixed = check_name(reader);
        return mixed != NULL ? mixed : enter_list(reader);
    }
    bool skipped = list && (reader->nested || !reader->standard || !is_empty(look_ahead(reader)));
    if (skipped)
        reader->skipped_path = reader->path;
    if (!reader->nested && peek(reader) == '{' &&
        (bytes_is(name, "\"RequestItems\"") || bytes_is(name, "\"Responses\""))) {
        reader->named = item_form_has_list(reader->plan, look_ahead(reader));
        reader->standard = false;
        reader->nested = reader->first = take(reader, '{');
        return NULL;
    }
    if (bytes_is(name, "\"NewImage\"") || bytes_is(name, "\"Keys\""))
        return "this is an incremental export: give a full export";
    if (!reader->standard && peek(reader) == '{' && item_form_names_table(reader->plan, name) &&
        item_text_has(look_ahead(reader), "Keys"))
        return "this is a request of `batch-get-item`, which has only keys: give its output";
    bool token = bytes_is(name, "\"LastEvaluatedKey\"") || bytes_is(name, "\"NextToken\"") ||
                 (bytes_is(name, "\"UnprocessedKeys\"") && !is_empty(look_ahead(reader)));
    *found = bytes_is(name, "\"Item\"");
    reader->has_items |= *found;
    if (!*found && !skipped && !item_form_is_of_dynamodb(name))
        note_unread(reader, name);
    reader->partial |= token && peek(reader) != 'n'; /* null */
    bool table = bytes_is(name, "\"TableName\"") && peek(reader) == '"';
    const char *reason = take_value(reader);
    return table && reason == NULL ? check_name(reader) : reason;
}

static const char *step_in_object(struct item_reader *reader, bool *found)
{
    if (take(reader, '}')) {
        reader->place = reader->nested   ? ITEMS_IN_OBJECT
                        : reader->listed ? ITEMS_IN_LIST
                                         : ITEMS_AT_TOP;
        reader->in_object = reader->nested;
        reader->named = reader->standard = true;
        reader->nested = reader->first = false;
        return reader->has_items ? NULL : ITEM_FORM_EXPECTED;
    }
    if (!reader->first && !take(reader, ','))
        return "expected a comma or }: is this object cut short?";
    reader->first = false;
    if (peek(reader) == '}' || peek(reader) == ',')
        return STRAY_COMMA;
    return peek(reader) == '"' ? take_member(reader, found) : ITEM_FORM_EXPECTED;
}

static const char *step_at_top(struct item_reader *reader, bool *found)
{
    if (peek(reader) == END_OF_FILE && text_stream_failure(reader->file.stream) == NULL) {
        text_file_close(&reader->file);
        reader->partial_path = reader->partial ? reader->path : reader->partial_path;
        reader->partial = false;
        return NULL;
    }
    reader->item_line = reader->line;
    if (peek(reader) == ',')
        return STRAY_COMMA;
    if (peek(reader) == '/' || peek(reader) == '`')
        return "this is not valid JSON: remove the comment or the Markdown fence";
    if (peek(reader) == 0 || (reader->rest.len > 1 && reader->rest.at[1] == 0))
        return "this has a zero byte, as UTF-32 has, or UTF-16 without its mark: save it as UTF-8";
    if (peek(reader) == 0xef)
        return "this is a byte order mark within the file: remove it";
    if (peek(reader) == CONTROL_Z)
        return "this is not valid JSON: remove the character Ctrl-Z";
    if (peek(reader) != '{' && peek(reader) != '[' && reader->form == FORM_UNKNOWN)
        return "this is not JSON: convert it, or give a file of CSV to ImportTable";
    struct bytes object = peek(reader) == '{' ? look_ahead(reader) : BYTES_NONE;
    *found = item_form_is_item(reader->plan, object);
    return *found ? take_value(reader) : enter_value(reader, object);
}

static const char *step_in_ion(struct item_reader *reader, bool *found)
{
    static const char before[] = "{\"Item\":", after[] = "}";
    struct object_record record;
    bool last = !fill(reader);
    if (text_stream_failure(reader->file.stream) != NULL)
        return text_stream_failure(reader->file.stream);
    enum object_outcome outcome = object_reader_take(reader->ion, &reader->rest, last, &record);
    reader->item_line = reader->ion_lines_before + record.line;
    if (outcome == OBJECT_END) {
        reader->ion = object_reader_free(reader->ion);
        text_file_close(&reader->file);
    }
    if (outcome != OBJECT_RECORD)
        return record.problem;
    if (!bytes_starts_with(record.json, bytes_text(before)))
        return "expected a record such as {Item:{id:\"a\"}}";
    buf_reset(&reader->text);
    buf_append(&reader->text, record.json.at + strlen(before),
               record.json.len - strlen(before) - strlen(after));
    *found = true;
    return NULL;
}

static const char *step(struct item_reader *reader, bool *found)
{
    if (reader->ion != NULL)
        return step_in_ion(reader, found);
    switch (reader->place) {
    case ITEMS_AT_TOP:
        return step_at_top(reader, found);
    case ITEMS_IN_OBJECT:
        return step_in_object(reader, found);
    case ITEMS_IN_LIST:
        return step_in_list(reader, found);
    }
    check_unreachable();
}

static enum item_outcome refuse(struct item_reader *reader, const char *reason, struct buf *error)
{
    const char *failure =
        reader->file.stream == NULL ? strerror(errno) : text_stream_failure(reader->file.stream);
    size_t start = error->len;
    if (failure != NULL)
        buf_printf(error, "%s: cannot be read: %s", reader->path, failure);
    else
        buf_printf(error, "%s:%" PRIu64 ": %.1024s", reader->path, reader->item_line, reason);
    for (size_t i = start; i < error->len; i++)
        if (iscntrl(error->at[i]))
            error->at[i] = '?';
    buf_append_u8(error, '\n');
    return ITEM_REFUSED;
}

static bool open_file(struct item_reader *reader)
{
    const json_t *texts = reader->plan->item_texts;
    if (texts == NULL)
        return text_file_open(&reader->file, reader->path);
    return text_file_open_text(&reader->file, json_text(json_object_get(texts, reader->path)));
}

enum item_outcome item_reader_next(struct item_reader *reader, struct plan_item *ret,
                                   struct buf *error)
{
    const json_t *own = json_array_get(reader->plan->items, reader->next_item);
    const char *reason = NULL;
    if (own != NULL) {
        reader->next_item++;
        arena_reset(&reader->arena);
        reason = plan_read_item(reader->plan, json_text(own), &reader->arena, ret);
        check(reason == NULL); /* it was checked when it was added */
        return ITEM_READ;
    }
    for (bool found = false; !found && reason == NULL;) {
        if (reader->file.stream == NULL) {
            const json_t *path = json_array_get(reader->plan->item_paths, reader->next_path++);
            if (path == NULL)
                return ITEM_END;
            reader->path = json_string_value(path);
            reader->line = 1;
            reader->form = FORM_UNKNOWN;
            if (!open_file(reader))
                return refuse(reader, "", error);
            if (peek(reader) == '$') { /* the version marker of Ion */
                reader->ion = object_reader_new(&(struct object_options){.format = OBJECT_ION});
                reader->ion_lines_before = reader->line - 1;
            }
        }
        reason = step(reader, &found);
    }
    arena_reset(&reader->arena);
    if (reason == NULL)
        reason = read_item(reader, ret);
    return reason == NULL ? ITEM_READ : refuse(reader, reason, error);
}
