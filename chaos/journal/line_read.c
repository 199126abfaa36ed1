/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the lines of line.h. Each getter returns a value within its limit, and notes the first
 * member that is wrong. Nothing is visited unless the whole line is right. */

#include "chaos/journal/line.h"

#include "chaos/journal/key.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "conflict/region_id.h"
#include "conflict/version_text.h"
#include "region/api/json/json.h"

struct parse {
    struct arena arena;
    uint64_t began_ns;
    const char *wrong; /* the name of a member; NULL: all is well */
};

struct object {
    struct parse *parse;
    const json_t *json;
    size_t taken; /* members that were asked for and are there */
};

/* ---- Getters ---- */

static bool require(const struct object *object, const char *name, bool holds)
{
    if (!holds && object->parse->wrong == NULL)
        object->parse->wrong = name;
    return holds;
}

/* NULL: absent, or of another type. */
static const json_t *get(struct object *object, const char *name, json_type type)
{
    const json_t *member = json_object_get(object->json, name);
    object->taken += member != NULL;
    return member != NULL && require(object, name, json_typeof(member) == type) ? member : NULL;
}

static void require_no_more(const struct object *object, const char *name)
{
    require(object, name,
            json_is_object(object->json) && object->taken == json_object_size(object->json));
}

static uint64_t get_number(struct object *object, const char *name, uint64_t max)
{
    uint64_t number = (uint64_t)json_integer_value(get(object, name, JSON_INTEGER));
    return require(object, name, number <= max) ? number : 0;
}

static uint64_t get_moment(struct object *object, const char *name, bool required)
{
    const json_t *member = get(object, name, JSON_INTEGER);
    uint64_t ns = member ? object->parse->began_ns + (uint64_t)json_integer_value(member) : 0;
    require(object, name, member ? ns <= INT64_MAX : !required);
    return ns;
}

static struct bytes get_text(struct object *object, const char *name, size_t len_max)
{
    const json_t *member = get(object, name, JSON_STRING);
    bool fits = member != NULL && require(object, name, json_string_length(member) <= len_max);
    return fits ? json_text(member) : BYTES_NONE;
}

static int get_word(struct object *object, const char *name, const char *const *words)
{
    struct bytes text = get_text(object, name, SIZE_MAX);
    for (int i = 0; words[i] != NULL; i++) {
        if (bytes_is(text, words[i]))
            return i;
    }
    require(object, name, false);
    return 0;
}

static bool get_hex(struct object *object, const char *name, uint8_t *to, size_t len)
{
    struct bytes text = get_text(object, name, 2 * len);
    return text.len > 0 && require(object, name, text.len == 2 * len && hex_decode(text, to));
}

static struct version get_version(struct object *object, const char *name, const char *epoch_name)
{
    struct version version = VERSION_NONE;
    struct bytes text = get_text(object, name, VERSION_TEXT_MAX);
    if (text.len > 0)
        require(object, name,
                version_parse(text, get_number(object, epoch_name, VERSION_EPOCH_MAX), &version));
    return version;
}

static const json_t *get_list(struct object *object, const char *name, uint32_t count_max,
                              uint32_t *ret_count)
{
    const json_t *list = get(object, name, JSON_ARRAY);
    size_t count = json_array_size(list);
    *ret_count = require(object, name, count <= count_max) ? (uint32_t)count : 0;
    return list;
}

static enum api_error get_error(struct object *object)
{
    struct bytes name = get_text(object, "error", SIZE_MAX);
    for (enum api_error error = API_OK + 1; name.len > 0 && error < API_ERROR_COUNT; error++) {
        if (bytes_is(name, api_error_name(error)))
            return error;
    }
    require(object, "error", name.len == 0);
    return API_OK;
}

/* ---- Objects ---- */

static void read_action(struct object *object, struct tail_item *ret)
{
    if (json_object_get(object->json, "action") != NULL)
        ret->action = (enum tail_action)get_word(object, "action", journal_action_words);
    ret->conditional = get(object, "conditional", JSON_TRUE) != NULL;
    struct bytes hex = get_text(object, "paths", (size_t)2 * TAIL_PATHS_MAX * TAIL_PATH_LEN);
    uint8_t *paths = arena_alloc(&object->parse->arena, hex.len / 2);
    if (require(object, "paths", hex_decode(hex, paths)))
        ret->paths = bytes_make(paths, hex.len / 2);
}

static void read_item(struct object object, struct tail_item *ret)
{
    const json_t *key = get(&object, "key", JSON_OBJECT);
    require(&object, "key", journal_key_encode(key, &object.parse->arena, &ret->key));
    ret->partition = (uint32_t)get_number(&object, "partition", TABLE_PARTITIONS_MAX - 1);
    read_action(&object, ret);
    ret->effect = (enum op_effect)get_word(&object, "effect", journal_effect_words);
    ret->version = get_version(&object, "version", "epoch");
    ret->found = get_version(&object, "found", "found_epoch");
    ret->found_deleted = get(&object, "found_deleted", JSON_TRUE) != NULL;
    ret->size = (uint32_t)get_number(&object, "bytes", ITEM_SIZE_MAX);
    ret->error = get_error(&object);
    ret->unknown = get(&object, "unknown", JSON_TRUE) != NULL;
    require(&object, "effect", tail_item_check(ret));
    require_no_more(&object, "items");
}

static void read_table(struct object object, struct tail_table *ret)
{
    ret->name = get_text(&object, "name", TABLE_NAME_MAX);
    ret->consistent = get(&object, "consistent", JSON_TRUE) != NULL;
    ret->unprocessed = (uint32_t)get_number(&object, "unprocessed", TAIL_ITEMS_MAX);
    ret->identified = get_hex(&object, "id", ret->id, TABLE_ID_LEN);
    if (ret->identified) {
        ret->mode = (enum table_mode)get_word(&object, "mode", journal_mode_words);
        const json_t *items = get_list(&object, "items", TAIL_ITEMS_MAX, &ret->item_count);
        ret->items = arena_array(&object.parse->arena, struct tail_item, ret->item_count);
        for (uint32_t i = 0; i < ret->item_count; i++)
            read_item((struct object){object.parse, json_array_get(items, i), 0}, &ret->items[i]);
    }
    require_no_more(&object, "tables");
}

static void read_tail(struct object *object, struct tail *ret)
{
    ret->head.error = get_error(object);
    ret->message = get_text(object, "message", TAIL_MESSAGE_MAX);
    ret->count = (uint32_t)get_number(object, "count", UINT32_MAX);
    const json_t *tables = get_list(object, "tables", TAIL_TABLES_MAX, &ret->table_count);
    ret->tables = arena_array(&object->parse->arena, struct tail_table, ret->table_count);
    for (uint32_t i = 0; i < ret->table_count; i++) {
        read_table((struct object){object->parse, json_array_get(tables, i), 0}, &ret->tables[i]);
        ret->head.has_items |= ret->tables[i].item_count > 0;
    }
}

static void read_row(struct object *object, struct journal_row *ret)
{
    uint8_t call[sizeof(ret->call)];
    ret->start_ns = get_moment(object, "start_ns", true);
    ret->end_ns = get_moment(object, "end_ns", true);
    require(object, "end_ns", ret->start_ns <= ret->end_ns);
    ret->left_ns = get_moment(object, "left_ns", false);
    ret->connection = (uint32_t)get_number(object, "connection", UINT32_MAX);
    struct bytes region = get_text(object, "region", SIZE_MAX);
    ret->region = region_id_find(region);
    require(object, "region", region.len == 0 || ret->region != REGION_ID_NONE);
    struct bytes operation = get_text(object, "operation", SIZE_MAX);
    struct bytes stands_for = get_text(object, "stands_for", SIZE_MAX);
    ret->statement = stands_for.len > 0;
    ret->kind = op_find(ret->statement ? stands_for : operation);
    require(object, "stands_for", !ret->statement || journal_row_called(ret) != OP_KIND_COUNT);
    require(object, "operation", bytes_is(operation, op_name(journal_row_called(ret))));
    ret->outcome = (enum journal_outcome)get_word(object, "outcome", journal_outcome_words);
    ret->status = (uint16_t)get_number(object, "status", UINT16_MAX);
    ret->call = get_hex(object, "call", call, sizeof(call)) ? be64_decode(call) : 0;
    ret->digest = (uint32_t)get_number(object, "digest", UINT32_MAX);
    ret->token = (uint32_t)get_number(object, "token", UINT32_MAX);
    ret->attempt = (uint8_t)get_number(object, "attempt", UINT8_MAX);
    ret->loader = get(object, "loader", JSON_TRUE) != NULL;
    ret->request = get_text(object, "request", JOURNAL_REQUEST_MAX);
    ret->request_len = (uint32_t)get_number(object, "request_bytes", UINT32_MAX);
    require(object, "request_bytes", ret->request.len <= ret->request_len);
}

bool journal_line_read(const json_t *line, uint64_t began_ns, const struct journal_visitor *visitor,
                       struct buf *why)
{
    static const char *const types[] = {"request", "gap", NULL};
    struct parse parse = {.began_ns = began_ns};
    struct object object = {&parse, line, 0};
    struct journal_row row = {0};
    struct tail tail = {0};
    struct journal_gap gap = {0};
    arena_init(&parse.arena);
    bool is_gap = get_word(&object, "type", types) == 1;
    if (is_gap) {
        gap.why = (enum journal_gap_why)get_word(&object, "why", journal_gap_words);
        gap.requests = get_number(&object, "requests", INT64_MAX);
    } else {
        read_row(&object, &row);
        read_tail(&object, &tail);
    }
    require_no_more(&object, "a member");
    if (parse.wrong != NULL)
        buf_printf(why, "%s: is missing, or is not as a run writes it", parse.wrong);
    else if (is_gap)
        visitor->gap(visitor->context, &gap);
    else
        visitor->row(visitor->context, &row, &tail);
    arena_deinit(&parse.arena);
    return parse.wrong == NULL;
}
