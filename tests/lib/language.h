/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_LANGUAGE_H
#define TESTS_LANGUAGE_H

/* A DynamoDB of one Region without its core: requests go through the API's parser, the plan and
 * execute halves and the answer's writer, over a sorted array for a store. For tests of the
 * language alone; a header, as only programs of the api room can link it. */

#include <stdio.h>
#include <string.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/api.h"
#include "region/api/json/json.h"
#include "region/op/index_check.h"
#include "region/op/op.h"
#include "region/op/statement.h"
#include "region/op/transact.h"

enum { LANGUAGE_TABLES_MAX = 8, LANGUAGE_ROWS_MAX = 4096 };

struct language_row {
    const struct table *table;
    struct buf key, item;
};

struct language {
    struct arena arena;
    struct api_config config;
    struct table tables[LANGUAGE_TABLES_MAX];
    uint32_t table_count;
    struct language_row rows[LANGUAGE_ROWS_MAX];
    uint32_t row_count;
    uint32_t rows_per_read; /* how much the store gives at once; 0: as much as asked */
    struct buf answer;      /* of the last request; NUL-terminated, the NUL not counted */
    struct op *op;          /* the last */
    uint32_t writes;        /* since the start */
    uint32_t fetched;       /* items that pages of indexes waited for, since the start */
};

static inline struct language *language_new(void)
{
    struct language *language = xcalloc(1, sizeof(*language));
    arena_init(&language->arena);
    buf_init(&language->answer);
    language->config.region = 1; /* us-east-1 */
    language->config.json = json_reader_new();
    return language;
}

static inline void language_free(struct language *language)
{
    for (uint32_t i = 0; i < language->row_count; i++) {
        buf_deinit(&language->rows[i].key);
        buf_deinit(&language->rows[i].item);
    }
    for (uint32_t i = 0; i < language->table_count; i++) {
        schema_unref(language->tables[i].schema);
        free(language->tables[i].indexes);
    }
    json_reader_free(language->config.json);
    buf_deinit(&language->answer);
    arena_deinit(&language->arena);
    free(language);
}

static inline struct table *language_find(struct language *language, struct bytes name)
{
    for (uint32_t i = 0; i < language->table_count; i++) {
        if (bytes_is(name, language->tables[i].name))
            return &language->tables[i];
    }
    return NULL;
}

static inline const struct table *language_find_usable(void *context, struct bytes name)
{
    return language_find(context, name);
}

static inline struct table *language_add_table(struct language *language, const char *name,
                                               const struct key_schema *key)
{
    check(language->table_count < LANGUAGE_TABLES_MAX);
    struct table *table = &language->tables[language->table_count++];
    check(strlen(name) <= TABLE_NAME_MAX);
    memcpy(table->name, name, strlen(name) + 1);
    table->schema = schema_new(key, NULL, 0, BYTES_NONE);
    table->status = TABLE_ACTIVE;
    table->billing = BILLING_PAY_PER_REQUEST;
    table->created_wall_ms = 1700000000123;
    for (int i = 0; i < TABLE_ID_LEN; i++)
        table->id[i] = (uint8_t)(i * 17);
    return table;
}

/* Gives a table, still empty, these indexes, all of them active. */
static inline void language_set_indexes(struct table *table, const struct index_definition *indexes,
                                        uint32_t count)
{
    struct schema *schema = schema_new(&table->schema->key, indexes, count, BYTES_NONE);
    schema_unref(table->schema);
    table->schema = schema;
    free(table->indexes);
    table->indexes = xcalloc(count + 1, sizeof(*table->indexes));
    for (uint32_t i = 0; i < count; i++)
        table->indexes[i].status = INDEX_ACTIVE;
}

/* Where the key is, or is to go. */
static inline uint32_t language_place(const struct language *language, const struct table *table,
                                      struct bytes key)
{
    uint32_t at = 0;
    while (at < language->row_count &&
           (language->rows[at].table < table ||
            (language->rows[at].table == table &&
             bytes_compare(buf_view(&language->rows[at].key), key) < 0)))
        at++;
    return at;
}

static inline struct language_row *language_row(struct language *language,
                                                const struct table *table, struct bytes key)
{
    uint32_t at = language_place(language, table, key);
    struct language_row *row = &language->rows[at];
    return at < language->row_count && row->table == table && bytes_equal(buf_view(&row->key), key)
               ? row
               : NULL;
}

static inline void language_apply(struct language *language, const struct op_key *key,
                                  const struct op_change *change)
{
    if (change->kind == OP_CHANGE_NONE)
        return;
    language->writes++;
    struct language_row *row = language_row(language, key->table, key->key);
    if (!row) {
        check(language->row_count < LANGUAGE_ROWS_MAX);
        uint32_t at = language_place(language, key->table, key->key);
        row = &language->rows[at];
        memmove(row + 1, row, sizeof(*row) * (language->row_count - at));
        language->row_count++;
        row->table = key->table;
        buf_init(&row->key);
        buf_init(&row->item);
        buf_append_bytes(&row->key, key->key);
    }
    buf_reset(&row->item); /* a delete leaves a tombstone: a row without an item */
    if (change->kind == OP_CHANGE_PUT)
        buf_append_bytes(&row->item, change->item);
}

static inline void language_run_keys(struct language *language, struct op *op)
{
    for (uint32_t i = 0; i < op->key_count && op->result.error == API_OK; i++) {
        struct language_row *row = language_row(language, op->keys[i].table, op->keys[i].key);
        struct op_change change;
        op_execute_key(op, i, row ? buf_view(&row->item) : BYTES_NONE, &change);
        check(change.kind == OP_CHANGE_NONE || op->result.error == API_OK);
        language_apply(language, &op->keys[i], &change);
    }
}

static inline void language_run_transaction(struct language *language, struct op *op)
{
    struct bytes items[TRANSACT_ACTIONS_MAX];
    for (uint32_t i = 0; i < op->key_count; i++) {
        struct language_row *row = language_row(language, op->keys[i].table, op->keys[i].key);
        items[i] = row ? buf_view(&row->item) : BYTES_NONE;
    }
    if (!transact_execute(op, items))
        return;
    for (uint32_t i = 0; i < op->key_count; i++)
        language_apply(language, &op->keys[i], &op->transaction->actions[i].change);
}

/* A row of what a range reads: an item of the table, or an entry of an index. */
struct language_entry {
    struct buf key, item;
};

static inline int language_entry_order(const void *a, const void *b)
{
    const struct language_entry *left = a, *right = b;
    return bytes_compare(buf_view(&left->key), buf_view(&right->key));
}

/* All rows that a range may read, in order, in a new array. */
static inline struct language_entry *language_entries(const struct language *language,
                                                      const struct table *table,
                                                      const struct index_definition *index,
                                                      uint32_t *ret_count)
{
    struct language_entry *entries = xcalloc(language->row_count + 1, sizeof(*entries));
    uint32_t count = 0;
    for (uint32_t i = 0; i < language->row_count; i++) {
        const struct language_row *row = &language->rows[i];
        struct language_entry *entry = &entries[count];
        if (row->table != table)
            continue;
        if (!index) {
            buf_append_bytes(&entry->key, buf_view(&row->key));
            buf_append_bytes(&entry->item, buf_view(&row->item));
            count++;
        } else if (index_entry(table->schema, index, buf_view(&row->key), buf_view(&row->item),
                               &entry->key, &entry->item)) {
            count++;
        }
    }
    if (count > 1)
        qsort(entries, count, sizeof(*entries), language_entry_order);
    *ret_count = count;
    return entries;
}

/* Reads the items that a page waits for, as the region core does. */
static inline bool language_fetch(struct language *language, struct op *op,
                                  const struct table *table)
{
    for (uint32_t i = 0; i < op->fetch_count; i++) {
        const struct language_row *row = language_row(language, table, op->fetches[i].key);
        op->fetches[i].item = row ? bytes_copy(op->arena, buf_view(&row->item)) : BYTES_NONE;
    }
    language->fetched += op->fetch_count;
    return op_page_items(op);
}

static inline bool language_read(struct language *language, struct op *op,
                                 const struct table *table)
{
    struct op_row rows[LANGUAGE_ROWS_MAX];
    uint32_t count = 0, entry_count;
    uint32_t max = language->rows_per_read ? language->rows_per_read : op->range.rows_max;
    bool more = false;
    struct language_entry *entries =
        language_entries(language, table, op->range.index, &entry_count);
    for (uint32_t i = 0; i < entry_count; i++) {
        const struct language_entry *entry = &entries[op->range.reverse ? entry_count - 1 - i : i];
        struct bytes key = buf_view(&entry->key);
        if (bytes_compare(key, op->range.begin) < 0 ||
            (op->range.end.len > 0 && bytes_compare(key, op->range.end) >= 0))
            continue;
        if (count == max) {
            more = true;
            break;
        }
        rows[count++] = (struct op_row){.key = key, .item = buf_view(&entry->item)};
    }
    bool complete = op_page_rows(op, rows, count, more);
    for (uint32_t i = 0; i < entry_count; i++) {
        buf_deinit(&entries[i].key);
        buf_deinit(&entries[i].item);
    }
    free(entries);
    return op->fetch_count > 0 ? language_fetch(language, op, table) : complete;
}

static inline void language_run_control(struct language *language, struct op *op)
{
    /* Backups and auto scaling need a core, so no table is found for them. */
    bool needs_core =
        op->control->backup || op->control->scaling || op->kind == OP_DESCRIBE_REPLICA_SCALING;
    struct table *table = needs_core ? NULL : language_find(language, op->table_name);
    if (op->kind == OP_CREATE_TABLE) {
        char name[TABLE_NAME_MAX + 1] = {0};
        memcpy(name, op->table_name.at, op->table_name.len);
        table = language_add_table(language, name, &op->control->key);
        table->stream = op->control->stream_enabled ? op->control->stream : STREAM_NONE;
        language_set_indexes(table, op->control->indexes, op->control->index_count);
        for (uint32_t i = 0; i < op->control->index_count; i++) {
            table->indexes[i].read_units = op->control->index_units[i].read;
            table->indexes[i].write_units = op->control->index_units[i].write;
        }
    }
    if (op->kind == OP_LIST_TABLES) {
        op->result.names = arena_array(op->arena, struct bytes, LANGUAGE_TABLES_MAX);
        for (uint32_t i = 0; i < language->table_count; i++)
            op->result.names[op->result.name_count++] = bytes_text(language->tables[i].name);
    } else if (!table) {
        op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: Table: %.*s not found",
                (int)op->table_name.len, (const char *)op->table_name.at);
    }
    if (table && op->kind == OP_UPDATE_TABLE)
        (void)index_check_update(op, table);
    if (table && op->kind == OP_DELETE_TABLE)
        (void)index_check_delete_table(op, table);
    op->result.table = table;
}

static inline void language_run(struct language *language, struct op *op)
{
    if (op->statement)
        statement_lower(op, language_find_usable, language);
    switch (op_shape(op->kind)) {
    case OP_SHAPE_KEYS:
        if (op_plan(op, language_find_usable, language))
            language_run_keys(language, op);
        break;
    case OP_SHAPE_RANGE:
        if (op_plan(op, language_find_usable, language)) {
            const struct table *table = language_find(language, op->table_name);
            while (!language_read(language, op, table))
                continue;
        }
        break;
    case OP_SHAPE_TRANSACTION:
        if (op_plan(op, language_find_usable, language))
            language_run_transaction(language, op);
        break;
    case OP_SHAPE_STATEMENT:
        for (bool done = !op_plan(op, language_find_usable, language); !done;) {
            struct op *part = statement_take_part(op);
            if (part->result.error == API_OK)
                language_run(language, part);
            done = statement_end_part(part);
        }
        break;
    case OP_SHAPE_CONTROL:
        language_run_control(language, op);
        break;
    case OP_SHAPE_STREAM: /* there are none here */
        if (op->kind != OP_LIST_STREAMS)
            op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
        break;
    case OP_SHAPE_FIXED:
        check_unreachable();
    }
}

/* Runs a request made of these parts; the answer's body is returned and kept until the next. */
static inline const char *language_send(struct language *language,
                                        const struct api_request *request)
{
    arena_reset(&language->arena);
    struct op *op = language->op = api_parse(&language->config, request, &language->arena);
    if (!op->answered)
        language_run(language, op);
    buf_reset(&language->answer);
    api_respond(op, &language->answer);
    buf_append_u8(&language->answer, 0);
    language->answer.len--;
    return (const char *)language->answer.at;
}

static inline struct api_request language_request(const char *operation, struct bytes body,
                                                  char target[64])
{
    snprintf(target, 64, "DynamoDB_20120810.%s", operation);
    return (struct api_request){
        .method = bytes_literal("POST"),
        .path = bytes_literal("/"),
        .target = bytes_text(target),
        .content_type = bytes_literal("application/x-amz-json-1.0"),
        .host = bytes_literal("localhost:8001"),
        .body = body,
    };
}

static inline const char *language_call(struct language *language, const char *operation,
                                        const char *body)
{
    char target[64];
    struct api_request request = language_request(operation, bytes_text(body), target);
    return language_send(language, &request);
}

#endif
