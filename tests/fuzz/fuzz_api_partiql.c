/* SPDX-License-Identifier: Apache-2.0 */
/* PartiQL statements, parsed and then used. The input's first line is the statement, and the rest
 * is a NextToken. What is made must be sound: items pass item_check, trees survive the wire, and
 * the ranges of a SELECT hold the sample item exactly once if WHERE holds for it. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/shape/statement_json.h"
#include "region/expr/expr_wire.h"
#include "region/item/key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct key_schema schema = {.hash_name = "p",
                                         .hash_type = VALUE_S,
                                         .has_range = true,
                                         .range_name = "s",
                                         .range_type = VALUE_N};

static struct bytes sample_item(struct arena *arena)
{
    struct partiql_statement insert;
    struct bytes text = bytes_literal(
        "INSERT INTO t VALUE {'p':'a','s':1,'l':[1,'a'],'m':{'k':null},'t':<<'a'>>,'n':2}");
    check(!partiql_parse(arena, text, NULL, 0, &insert));
    return insert.item;
}

static void use_ranges(struct arena *arena, const struct partiql_statement *select,
                       struct bytes item)
{
    struct query_key key = query_key_of_table(&schema);
    struct partiql_reads reads;
    if (partiql_plan_reads(arena, select, &key, &reads) || reads.count == 0)
        return;
    struct buf row_key cleanup(buf_deinit) = {0};
    struct value hash, range;
    check(item_find(item, bytes_literal("p"), &hash) &&
          item_find(item, bytes_literal("s"), &range));
    key_write_hash(&row_key, hash);
    key_write_range(&row_key, range);
    bool holds = expr_condition_holds(select->where, item);
    uint32_t found = 0;
    for (const struct partiql_read *read = reads.at; read < reads.at + reads.count; read++)
        found += bytes_compare(read->range.begin, buf_view(&row_key)) <= 0 &&
                 bytes_compare(buf_view(&row_key), read->range.end) < 0 &&
                 (holds || !read->filtered);
    check(found == holds);
}

static void use_write(struct arena *arena, const struct partiql_statement *write, struct bytes item)
{
    struct partiql_target target;
    struct buf wire cleanup(buf_deinit) = {0}, updated cleanup(buf_deinit) = {0};
    partiql_find_target(arena, write, &schema, &target);
    check(item_check(target.key) && item_check(partiql_equalities(arena, write)));
    check(!target.condition || expr_condition_encode(target.condition, &wire));
    check(!write->update || expr_update_encode(write->update, &wire));
    struct bytes rest = buf_view(&wire);
    if (target.condition) {
        const struct expr_condition *copy = expr_condition_decode(&rest, arena);
        check(copy &&
              expr_condition_holds(copy, item) == expr_condition_holds(target.condition, item));
    }
    if (!write->update)
        return;
    check(expr_update_decode(&rest, arena) != NULL);
    check(expr_update_apply(write->update, item, target.key, arena, &updated) ||
          item_check(buf_view(&updated)));
}

/* As a token, and as the key in a token whose checksum is right. */
static void use_token(struct arena *arena, struct bytes text)
{
    static const uint8_t digest[STATEMENT_DIGEST_LEN] = {0};
    struct statement_position position;
    struct buf token cleanup(buf_deinit) = {0};
    if (!statement_token_read(arena, text, digest, &position))
        check(position.key.len == 0 || item_check(position.key));
    statement_token_write(digest, (struct statement_position){1, text}, &token);
    if (!statement_token_read(arena, buf_view(&token), digest, &position))
        check(position.read == 1 && bytes_equal(position.key, text) &&
              (text.len == 0 || item_check(text)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct bytes text = bytes_make(data, end ? (size_t)(end - data) : size);
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    if (end)
        use_token(&arena, bytes_make(end + 1, size - text.len - 1));

    /* Each question mark gets the next value of the sample item. */
    struct bytes item = sample_item(&arena), rest = item_attributes(item);
    struct value parameters[8];
    struct attribute attribute;
    uint32_t count = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == '?' && attribute_take(&rest, &attribute))
            parameters[count++] = attribute.value;
    }
    struct partiql_statement statement;
    const char *problem = partiql_parse(&arena, text, parameters, count, &statement);
    if (problem) {
        check(utf8_prefix(bytes_text(problem), SIZE_MAX).len == strlen(problem));
        return 0;
    }
    struct buf columns cleanup(buf_deinit) = {0};
    partiql_write_columns(&statement, item, &columns);
    check(item_check(buf_view(&columns)));
    check(statement.verb != PARTIQL_INSERT || item_check(statement.item));
    if (statement.verb == PARTIQL_SELECT)
        use_ranges(&arena, &statement, item);
    else
        use_write(&arena, &statement, item);
    return 0;
}
