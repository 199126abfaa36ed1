/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/base/text/parameters.h"

#include <ctype.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"

#define SPACES " \t\r\n"
#define KEY "ParameterKey"
#define VALUE "ParameterValue"
#define NOT_PREVIOUS ",UsePreviousValue=false"

static bool set(json_t *to, struct bytes name, struct bytes value, struct buf *error)
{
    return json_object_setn_new(
               to, (const char *)name.at, name.len,
               json_stringn(value.len > 0 ? (const char *)value.at : "", value.len)) == 0 ||
           text_fail(error, "--parameters: names and values must be UTF-8\n");
}

static bool read_pair(const char *text, json_t *to, struct buf *error)
{
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text)
        return text_fail(error, "expected --parameters NAME=VALUE, but got '%.256s'\n", text);
    return set(to, bytes_make(text, (size_t)(equals - text)), bytes_text(equals + 1), error);
}

/* ---- Several in one text ---- */

/* Whether the next word of the text begins with NAME=. */
static bool precedes_pair(const char *text)
{
    const char *name = text + strspn(text, SPACES), *end = name;
    while (isalnum((uint8_t)*end) || (*end != 0 && strchr(":.-_", *end) != NULL))
        end++;
    return name > text && end > name && *end == '=';
}

static bool ends_value(const char *text)
{
    return precedes_pair(text) || text_skip_prefix(&text, NOT_PREVIOUS);
}

/* Takes a value up to its closing quote, or else up to the next pair. A backslash keeps a comma, a
 * space, a quote or a backslash in the value. */
static bool take_value(const char **at, struct buf *to)
{
    char quote = **at == '"' || **at == '\'' ? *(*at)++ : '\0';
    for (; **at != 0 && (quote != 0 ? **at != quote : !ends_value(*at)); ++*at) {
        *at += **at == '\\' && (*at)[1] != 0 && strchr(", \"'\\", (*at)[1]) != NULL;
        buf_append_u8(to, (uint8_t) * *at);
        /* Copy a run of spaces at once, or ends_value would scan it again for each space. */
        for (; isspace((uint8_t) * *at) && isspace((uint8_t)(*at)[1]); ++*at)
            buf_append_u8(to, (uint8_t)(*at)[1]);
    }
    return quote == 0 || text_skip_prefix(at, (char[]){quote, 0});
}

static bool read_pairs(const char *text, json_t *to, struct buf *error)
{
    for (const char *at = text; *(at += strspn(at, SPACES)) != 0;) {
        struct buf value cleanup(buf_deinit) = {0};
        bool is_long = text_skip_prefix(&at, KEY "=");
        const struct bytes name = bytes_make(at, strcspn(at, is_long ? "," SPACES : "=" SPACES));
        at += name.len;
        if (name.len == 0 || !text_skip_prefix(&at, is_long ? "," VALUE "=" : "=") ||
            !take_value(&at, &value))
            return text_fail(error,
                             "expected --parameters NAME=VALUE or " KEY "=NAME," VALUE
                             "=VALUE, but got '%.256s'\n",
                             text);
        (void)text_skip_prefix(&at, NOT_PREVIOUS);
        if (!set(to, name, buf_view(&value), error))
            return false;
    }
    return true;
}

static bool is_long_form(const char *text)
{
    return text_skip_prefix(&text, KEY "=");
}

static bool is_json(const char *text)
{
    text += strspn(text, SPACES);
    return *text == '[' || *text == '{';
}

/* Whether the text is no list of NAME=VALUE. */
static bool has_other_form(const char *text)
{
    return is_long_form(text) || is_json(text) || parameters_file(text) != NULL;
}

json_t *parameters_later_names(const char *text)
{
    struct buf ignored cleanup(buf_deinit) = {0};
    json_t *all cleanup(json_decrefp) = json_object();
    if (has_other_form(text) || !read_pairs(text, all, &ignored) || json_object_size(all) < 2)
        return NULL;
    json_object_del(all, json_object_iter_key(json_object_iter(all)));
    return steal(&all);
}

void parameters_append(json_t **texts, const char *name, const char *value)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "%s=%s", name, value);
    json_t *later cleanup(json_decrefp) = parameters_later_names(buf_text(&text));
    if (later != NULL || has_other_form(buf_text(&text))) {
        buf_reset(&text);
        buf_printf(&text, KEY "=%s," VALUE "=\"", name);
        for (; *value != 0; value++)
            buf_printf(&text, *value == '"' || *value == '\\' ? "\\%c" : "%c", *value);
        buf_append_u8(&text, '"');
    }
    if (*texts == NULL)
        *texts = json_array();
    json_array_append_new(*texts, json_string(buf_text(&text)));
}

/* ---- JSON and YAML ---- */

const char *parameters_file(const char *text)
{
    return text_skip_prefix(&text, "file://") ? text : NULL;
}

/* Reads a member of a mapping, or an element of the lists of `create-stack` and `deploy`. */
static bool read_entry(const char *path, const struct node *entry, json_t *to, struct buf *error)
{
    const struct node *key = node_find(entry, KEY), *value = node_find(entry, VALUE);
    if (entry->key != NULL && entry->text != NULL)
        return set(to, bytes_text(entry->key), bytes_text(entry->text), error);
    if (entry->text != NULL && strchr(entry->text, '=') != NULL)
        return is_long_form(entry->text) ? read_pairs(entry->text, to, error)
                                         : read_pair(entry->text, to, error);
    if (key != NULL && key->text != NULL && value != NULL && value->text != NULL)
        return set(to, bytes_text(key->text), bytes_text(value->text), error);
    return text_fail(error,
                     "%s:%u: expected a " KEY " with a " VALUE ", or a name with one value\n", path,
                     entry->line);
}

static bool read_document(const char *path, struct bytes text, json_t *to, struct buf *error)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    if (text.len > PARAMETERS_FILE_BYTES_MAX)
        return text_fail(error, "%s: too large: at most %d bytes are read\n", path,
                         PARAMETERS_FILE_BYTES_MAX);
    if (!document_parse(&arena, path, text, 0, documents, &count, error))
        return false;
    const struct node *all = node_find(*documents, "Parameters"); /* as CodePipeline has them */
    all = all != NULL && all->kind != NODE_SCALAR ? all : *documents;
    if (all->kind == NODE_SCALAR || count > 1)
        return text_fail(error, "%s:%u: expected one list or mapping of parameters\n", path,
                         all->line);
    if (node_find(all, KEY) != NULL)
        return read_entry(path, all, to, error);
    for (const struct node *entry = all->first; entry != NULL; entry = entry->next)
        if (!read_entry(path, entry, to, error))
            return false;
    return true;
}

bool parameters_read(const char *text, bool split, json_t *to, struct buf *error)
{
    struct buf content cleanup(buf_deinit) = {0};
    const char *path = parameters_file(text);
    if (path != NULL)
        return document_read_file(path, PARAMETERS_FILE_BYTES_MAX + 1, &content, error) &&
               read_document(path, buf_view(&content), to, error);
    if (is_json(text))
        return read_document("--parameters", bytes_text(text), to, error);
    return split || is_long_form(text) ? read_pairs(text, to, error) : read_pair(text, to, error);
}
