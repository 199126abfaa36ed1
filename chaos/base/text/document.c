/* SPDX-License-Identifier: Apache-2.0 */
/* The tree is built from libyaml's events, one by one, so that a bound is met before the memory
 * beyond it is used. */

#include "chaos/base/text/document.h"

#include <ctype.h>
#include <yaml.h>

#include "chaos/base/text/document_text.h"
#include "chaos/base/text/text.h"
#include "conflict/base/check.h"

#define NO_ANCHORS "anchors and aliases (& and *) are not taken: write the value out"

enum { MISTAKES_MAX = 10, TAG_LEN_MAX = 64 };

struct builder {
    struct arena *arena;
    const char *file;
    struct bytes text;
    struct buf *error;
    struct node **documents;
    uint32_t document_count;
    uint32_t nodes;
    uint32_t depth;
    struct node *open; /* the innermost collection that is not closed; NULL: none */
    const char *key;   /* of the next child of a mapping; NULL: a key is due */
    bool in_document;  /* between its beginning and its root */
    uint32_t mistakes; /* that leave a tree to be read all the same */
    uint32_t key_line;
    unsigned flags;
    struct node *newest;
    struct {
        const char *name;
        const struct node *node;
    } anchors[DOCUMENT_ANCHORS_MAX];
    uint32_t anchor_count;
    size_t copied_bytes;
};

static bool fail(struct builder *builder, size_t line, const char *reason)
{
    return text_fail(builder->error, "%s:%zu: %s\n", builder->file, line + 1, reason);
}

/* A mistake after which the rest can still be read, so that all are told at once. */
static bool go_on(struct builder *builder, size_t line, const char *key, const char *reason)
{
    if (++builder->mistakes > MISTAKES_MAX)
        return fail(builder, line, "and more");
    buf_printf(builder->error, "%s:%zu: %s%s%s\n", builder->file, line + 1, key,
               *key == 0 ? "" : ": ", reason);
    return true;
}

static const char *copy_text(struct builder *builder, const yaml_event_t *event)
{
    struct bytes text = bytes_make(event->data.scalar.value, event->data.scalar.length);
    if (text.len > 0 && memchr(text.at, 0, text.len) != NULL)
        return NULL;
    return bytes_copy_text(builder->arena, text);
}

/* A key as it may stand in a message: one line of ours stays one line. */
static const char *printable(struct builder *builder, const char *key)
{
    char *copy = arena_copy(builder->arena, key, strlen(key) + 1);
    for (char *at = copy; *at != 0; at++)
        if (iscntrl((unsigned char)*at))
            *at = '?';
    return copy;
}

static bool take_key(struct builder *builder, const yaml_event_t *event)
{
    size_t line = event->start_mark.line;
    if (event->type != YAML_SCALAR_EVENT)
        return fail(builder, line, "a key must be a word, not a list or a mapping");
    const char *key = copy_text(builder, event);
    if (key == NULL || *key == 0 || strlen(key) > 255)
        return fail(builder, line, "a key must have 1 to 255 characters, and no NUL");
    builder->key = key;
    builder->key_line = (uint32_t)line + 1;
    return (builder->flags & DOCUMENT_REPEATS) || node_find(builder->open, key) == NULL ||
           go_on(builder, line, printable(builder, key), "the key is here twice");
}

/* Puts a new node where the next value belongs. NULL: refused. */
static struct node *add_node(struct builder *builder, const yaml_event_t *event,
                             enum node_kind kind)
{
    size_t line = event->start_mark.line;
    bool large = builder->flags & DOCUMENT_LARGE;
    if (++builder->nodes > (large ? DOCUMENT_LARGE_NODES_MAX : DOCUMENT_NODES_MAX)) {
        fail(builder, line,
             large ? "the file has too many values (more than 1048576)"
                   : "the file has too many values (more than 65536)");
        return NULL;
    }
    struct node *node = arena_new(builder->arena, struct node);
    struct node *parent = builder->open;
    node->kind = kind;
    node->line = (uint32_t)line + 1;
    node->key_line = builder->key_line;
    node->parent = parent;
    builder->newest = node;
    if (parent == NULL) {
        check(builder->in_document);
        builder->documents[builder->document_count - 1] = node;
        builder->in_document = false;
        return node;
    }
    if (parent->kind == NODE_MAP && parent->count == DOCUMENT_KEYS_MAX) {
        fail(builder, line, "the mapping has too many keys (more than 512)");
        return NULL;
    }
    struct node *twin = builder->flags & DOCUMENT_REPEATS
                            ? (struct node *)(uintptr_t)node_find(parent, builder->key)
                            : NULL;
    if (twin != NULL)
        twin->repeated = node->repeated = true;
    node->key = builder->key;
    node->index = parent->count++;
    if (parent->last == NULL)
        parent->first = node;
    else
        parent->last->next = node;
    parent->last = node;
    builder->key = NULL;
    return node;
}

static bool open_collection(struct builder *builder, const yaml_event_t *event, enum node_kind kind)
{
    bool large = builder->flags & DOCUMENT_LARGE;
    if (builder->depth == (large ? DOCUMENT_LARGE_DEPTH_MAX : DOCUMENT_DEPTH_MAX))
        return fail(builder, event->start_mark.line,
                    large ? "nested too deeply (more than 128)"
                          : "nested too deeply (more than 24)");
    struct node *node = add_node(builder, event, kind);
    if (node == NULL)
        return false;
    builder->depth++;
    builder->open = node;
    return true;
}

static void close_collection(struct builder *builder)
{
    check(builder->open != NULL);
    builder->depth--;
    /* The parent was const only for readers. */
    builder->open = (struct node *)(uintptr_t)builder->open->parent;
    builder->key = NULL;
}

static bool take_scalar(struct builder *builder, const yaml_event_t *event)
{
    struct node *node = add_node(builder, event, NODE_SCALAR);
    if (node == NULL)
        return false;
    node->quoted = event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
    node->text = copy_text(builder, event);
    if (node->text != NULL)
        return true;
    node->text = "?";
    return go_on(builder, event->start_mark.line, "", "the text holds a NUL");
}

/* The copy counts against the limits like a value that is written out. */
static bool copy_node(struct builder *builder, const yaml_event_t *alias, const struct node *from)
{
    bool scalar = from->kind == NODE_SCALAR;
    builder->copied_bytes += scalar ? strlen(from->text) : 0;
    if (builder->copied_bytes > DOCUMENT_COPIED_BYTES_MAX)
        return fail(builder, alias->start_mark.line, "aliases stand for more than 1 MiB of text");
    if (scalar ? add_node(builder, alias, NODE_SCALAR) == NULL
               : !open_collection(builder, alias, from->kind))
        return false;
    builder->newest->text = from->text;
    builder->newest->quoted = from->quoted;
    builder->newest->tag = from->tag;
    for (const struct node *at = from->first; at != NULL; at = at->next) {
        builder->key = at->key;
        builder->key_line = at->key_line;
        if (!copy_node(builder, alias, at))
            return false;
    }
    if (!scalar)
        close_collection(builder);
    return true;
}

/* An alias inside its own anchor ends at the limit of depth. */
static bool take_alias(struct builder *builder, const yaml_event_t *event)
{
    if (!(builder->flags & DOCUMENT_FULL))
        return fail(builder, event->start_mark.line, NO_ANCHORS);
    for (uint32_t i = builder->anchor_count; i-- > 0;)
        if (strcmp(builder->anchors[i].name, (const char *)event->data.alias.anchor) == 0)
            return copy_node(builder, event, builder->anchors[i].node);
    return fail(builder, event->start_mark.line, "no earlier value has the anchor of this alias");
}

static bool keep_properties(struct builder *builder, size_t line, const char *anchor,
                            const char *tag)
{
    if (builder->key != NULL) /* they are of a key */
        return true;
    if (tag != NULL)
        builder->newest->tag =
            bytes_copy_text(builder->arena, bytes_make(tag, strnlen(tag, TAG_LEN_MAX)));
    if (anchor == NULL)
        return true;
    if (builder->anchor_count == DOCUMENT_ANCHORS_MAX)
        return fail(builder, line, "too many anchors (more than 512)");
    builder->anchors[builder->anchor_count].name =
        bytes_copy_text(builder->arena, bytes_text(anchor));
    builder->anchors[builder->anchor_count++].node = builder->newest;
    return true;
}

/* The anchor and the tag of an event that has been taken. */
static bool take_properties(struct builder *builder, const yaml_event_t *event)
{
    const yaml_char_t *anchor = NULL, *tag = NULL;
    if (event->type == YAML_SCALAR_EVENT) {
        anchor = event->data.scalar.anchor;
        tag = event->data.scalar.tag;
    } else if (event->type == YAML_SEQUENCE_START_EVENT) {
        anchor = event->data.sequence_start.anchor;
        tag = event->data.sequence_start.tag;
    } else if (event->type == YAML_MAPPING_START_EVENT) {
        anchor = event->data.mapping_start.anchor;
        tag = event->data.mapping_start.tag;
    }
    if (builder->flags & DOCUMENT_FULL)
        return keep_properties(builder, event->start_mark.line, (const char *)anchor,
                               (const char *)tag);
    if (anchor != NULL && !go_on(builder, event->start_mark.line, "", NO_ANCHORS))
        return false;
    return tag == NULL ||
           go_on(builder, event->start_mark.line, "", "tags (!) are not taken: leave it out");
}

static bool take_event(struct builder *builder, const yaml_event_t *event)
{
    bool is_value = event->type == YAML_SCALAR_EVENT || event->type == YAML_SEQUENCE_START_EVENT ||
                    event->type == YAML_MAPPING_START_EVENT || event->type == YAML_ALIAS_EVENT;
    if (is_value && builder->open != NULL && builder->open->kind == NODE_MAP &&
        builder->key == NULL)
        return take_key(builder, event);
    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        if (builder->document_count == DOCUMENTS_MAX)
            return fail(builder, event->start_mark.line, "too many documents (more than 64)");
        builder->document_count++;
        builder->in_document = true;
        return true;
    case YAML_SCALAR_EVENT:
        return take_scalar(builder, event);
    case YAML_ALIAS_EVENT:
        return take_alias(builder, event);
    case YAML_SEQUENCE_START_EVENT:
        return open_collection(builder, event, NODE_LIST);
    case YAML_MAPPING_START_EVENT:
        return open_collection(builder, event, NODE_MAP);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        close_collection(builder);
        return true;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        return true;
    }
    check_unreachable();
}

/* libyaml compares each %TAG line with all before it, and gives no event until the last. So its
 * input ends when it holds too many. Its own two directives count as well. */
static bool has_too_many_directives(const yaml_parser_t *parser)
{
    return parser->tag_directives.top - parser->tag_directives.start >
           DOCUMENT_TAG_DIRECTIVES_MAX + 2;
}

struct source {
    const yaml_parser_t *parser;
    struct bytes rest;
};

static int read_source(void *context, unsigned char *to, size_t room, size_t *ret_len)
{
    struct source *source = context;
    struct bytes piece;
    *ret_len = room < source->rest.len ? room : source->rest.len;
    if (*ret_len > 0 && bytes_take(&source->rest, *ret_len, &piece))
        memcpy(to, piece.at, piece.len);
    return !has_too_many_directives(source->parser);
}

static bool take_events(struct builder *builder, yaml_parser_t *parser)
{
    for (bool ended = false; !ended;) {
        yaml_event_t event;
        bool parsed = yaml_parser_parse(parser, &event);
        if (has_too_many_directives(parser)) {
            yaml_event_delete(&event);
            return fail(builder, parser->mark.line, "too many %TAG lines (more than 64)");
        }
        if (!parsed) {
            document_tell_syntax(builder->file, builder->text, parser, builder->error);
            return false;
        }
        ended = event.type == YAML_STREAM_END_EVENT;
        bool good = take_event(builder, &event) && take_properties(builder, &event);
        yaml_event_delete(&event);
        if (!good)
            return false;
    }
    return builder->document_count > 0 || (builder->flags & DOCUMENT_MAY_BE_EMPTY) ||
           fail(builder, 0, "the file is empty");
}

bool document_parse(struct arena *arena, const char *file, struct bytes text, unsigned flags,
                    struct node *ret[DOCUMENTS_MAX], uint32_t *ret_count, struct buf *error)
{
    text = document_join_surrogates(arena, text);
    struct builder builder = {.arena = arena,
                              .file = file,
                              .text = text,
                              .error = error,
                              .documents = ret,
                              .flags = flags};
    yaml_parser_t parser;
    if (!yaml_parser_initialize(&parser))
        return fail(&builder, 0, "no memory for a parser");
    struct source source = {&parser, text};
    yaml_parser_set_input(&parser, read_source, &source);
    bool good = take_events(&builder, &parser);
    yaml_parser_delete(&parser);
    *ret_count = good ? builder.document_count : 0;
    return good && builder.mistakes == 0;
}

const struct node *node_find(const struct node *map, const char *key)
{
    if (map == NULL || map->kind != NODE_MAP)
        return NULL;
    for (const struct node *at = map->first; at != NULL; at = at->next)
        if (strcmp(at->key, key) == 0)
            return at;
    return NULL;
}

const struct node *node_find_merged(const struct node *map, const char *key)
{
    const struct node *found = node_find(map, key), *merged = node_find(map, "<<");
    if (found != NULL || merged == NULL)
        return found;
    if (merged->kind != NODE_LIST)
        return node_find_merged(merged, key);
    for (const struct node *at = merged->first; at != NULL && found == NULL; at = at->next)
        found = node_find_merged(at, key);
    return found;
}

const struct node *node_find_first(const struct node *map, const char *key)
{
    const struct node *value = node_find(map, key);
    return value != NULL ? value->first : NULL;
}

bool node_has_text(const struct node *node, const char *text)
{
    return node != NULL && node->kind == NODE_SCALAR && strcmp(node->text, text) == 0;
}

bool node_is_null(const struct node *node)
{
    return node->kind == NODE_SCALAR && !node->quoted &&
           (*node->text == 0 || strcmp(node->text, "~") == 0 || strcmp(node->text, "null") == 0);
}

void node_make_list(struct arena *arena, const struct node *node)
{
    if (node->kind == NODE_LIST || node_is_null(node))
        return;
    struct node *list = (struct node *)(uintptr_t)node;
    struct node *value = arena_copy(arena, node, sizeof(*node));
    value->key = NULL;
    value->index = 0;
    value->next = NULL;
    value->parent = list;
    for (struct node *child = value->first; child != NULL; child = child->next)
        child->parent = value;
    list->kind = NODE_LIST;
    list->text = NULL;
    list->count = 1;
    list->first = list->last = value;
}

void node_path(const struct node *node, struct buf *to)
{
    if (node->parent == NULL)
        return;
    node_path(node->parent, to);
    if (node->key == NULL)
        buf_printf(to, "[%u]", node->index);
    else
        buf_printf(to, "%s%.64s", node->parent->parent == NULL ? "" : ".", node->key);
}
