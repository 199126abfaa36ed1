/* SPDX-License-Identifier: Apache-2.0 */
/* Key conditions tied to the key of a table or an index: does the condition fit the key, and which
 * range of keys does it select? All HASH attributes need a value; RANGE attributes have values from
 * the first on, and the last that is named may have bounds instead. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/expr/expr_internal.h"
#include "region/item/key.h"

#define INVALID "One or more parameter values were invalid: "

/* A condition on its way to a range. */
struct binding {
    struct arena *arena;
    const struct query_key *key;
    const struct expr_key_condition *condition;
    const struct expr_key_term *terms[INDEX_KEY_MAX]; /* of each attribute; NULL: none */
    uint32_t named;                                   /* how many there are */
};

static const char not_supported[] = "Query key condition not supported";

static bool has_value(const struct expr_key_term *term)
{
    return term && term->kind == EXPR_EQ;
}

static const char *fail_missed(const struct binding *binding, uint32_t at)
{
    return expr_message(binding->arena, "Query condition missed key schema element: %.*s",
                        EXPR_TEXT(binding->key->at[at].name));
}

/* A key of one HASH attribute, and at most one RANGE attribute. */
static const char *check_simple(const struct binding *binding)
{
    if (!binding->terms[0])
        return fail_missed(binding, 0);
    if (binding->named < binding->condition->count)
        return fail_missed(binding, 1);
    return has_value(binding->terms[0]) ? NULL : not_supported;
}

/* The names of the attributes from..to that have no value, or NULL if all have one. */
static const char *list_without_value(const struct binding *binding, uint32_t from, uint32_t to)
{
    const char *names = NULL;
    for (uint32_t i = from; i < to; i++) {
        if (!has_value(binding->terms[i]))
            names = expr_message(binding->arena, "%s%s%.*s", names ? names : "", names ? ", " : "",
                                 EXPR_TEXT(binding->key->at[i].name));
    }
    return names;
}

/* A key with several attributes on either side. */
static const char *check_multiple(const struct binding *binding)
{
    const struct query_key *key = binding->key;
    uint32_t key_count = (uint32_t)key->hash_count + key->range_count;
    const char *names = list_without_value(binding, 0, key->hash_count);
    if (names)
        return expr_message(binding->arena,
                            "HASH key attributes %s must have equality conditions specified in the "
                            "query",
                            names);
    uint32_t last = key_count - 1;
    while (!binding->terms[last]) /* the HASH attributes have one */
        last--;
    names = last < key->hash_count ? NULL : list_without_value(binding, key->hash_count, last);
    if (names)
        return expr_message(binding->arena,
                            "RANGE key attributes %s must have equality conditions specified in "
                            "the query because a condition is present on key attribute %.*s",
                            names, EXPR_TEXT(key->at[last].name));
    return binding->named < binding->condition->count ? fail_missed(binding, last + 1) : NULL;
}

/* A value that a key attribute is compared with must be one that it could have. */
static const char *check_value(const struct binding *binding, uint32_t at, struct value value)
{
    const struct key_attribute *attribute = &binding->key->at[at];
    if (value.type != attribute->type)
        return INVALID "Condition parameter type does not match schema type";
    if (value.payload.len > 0)
        return NULL;
    return expr_message(binding->arena,
                        "One or more parameter values are not valid. The AttributeValue for a "
                        "key attribute cannot contain an empty %s value. Key: %.*s",
                        value.type == VALUE_B ? "binary" : "string", EXPR_TEXT(attribute->name));
}

/* Checks the values of the attributes from..to, and adds up their sizes: of two bounds, the longer.
 */
static const char *measure_values(const struct binding *binding, uint32_t from, uint32_t to,
                                  size_t *ret_sum, size_t *ret_longest)
{
    *ret_sum = *ret_longest = 0;
    for (uint32_t i = from; i < to && binding->terms[i]; i++) {
        const struct expr_key_term *term = binding->terms[i];
        const char *error = check_value(binding, i, term->low);
        if (!error)
            error = check_value(binding, i, term->high);
        if (error)
            return error;
        size_t low = value_size(term->low), high = value_size(term->high);
        size_t size = low > high ? low : high;
        *ret_sum += size;
        *ret_longest = size > *ret_longest ? size : *ret_longest;
    }
    return NULL;
}

static const char *check_values(const struct binding *binding)
{
    const struct query_key *key = binding->key;
    size_t sum, longest;
    const char *error = measure_values(binding, 0, key->hash_count, &sum, &longest);
    if (error)
        return error;
    error = key_hash_problem(sum, longest);
    if (!error)
        error = measure_values(binding, key->hash_count,
                               (uint32_t)key->hash_count + key->range_count, &sum, &longest);
    return error ? error : key_range_problem(sum);
}

/* ---- The range ---- */

static struct bytes finish(struct arena *arena, struct buf *key)
{
    struct bytes copy = bytes_copy(arena, buf_view(key));
    buf_deinit(key);
    return copy;
}

/* The first key behind all that begin with the prefix. */
static struct bytes behind_prefix(struct arena *arena, struct bytes prefix)
{
    struct buf key = {0};
    /* There always is one: the end of a partition's prefix is no 0xff, but a terminator. */
    bool found = key_prefix_end(prefix, &key);
    check(found);
    return finish(arena, &key);
}

/* Where the keys begin whose next attribute has this value, or a greater one. */
static struct bytes at_value(const struct binding *binding, struct bytes prefix, struct value value)
{
    struct buf key = {0};
    buf_append_bytes(&key, prefix);
    if (binding->key->of_index)
        key_write_terminated(&key, value);
    else
        key_write_range(&key, value);
    return finish(binding->arena, &key);
}

/* Where the keys begin whose next attribute has a greater value. */
static struct bytes behind_value(const struct binding *binding, struct bytes prefix,
                                 struct value value)
{
    struct bytes start = at_value(binding, prefix, value);
    if (binding->key->of_index)
        return behind_prefix(binding->arena, start);
    /* No key lies between a key and itself with a zero behind it. */
    struct buf key = {0};
    buf_append_bytes(&key, start);
    buf_append_u8(&key, 0);
    return finish(binding->arena, &key);
}

/* What the keys begin with whose next attribute begins with this value. */
static struct bytes value_prefix(const struct binding *binding, struct bytes prefix,
                                 struct value value)
{
    struct bytes start = at_value(binding, prefix, value);
    if (binding->key->of_index)
        start.len -= KEY_TERMINATOR_LEN;
    return start;
}

/* Narrows the keys that begin with the prefix by the last condition. */
static void narrow(const struct binding *binding, const struct expr_key_term *term,
                   struct bytes prefix, struct key_range *range)
{
    switch (term->kind) {
    case EXPR_EQ:
    case EXPR_BETWEEN:
        range->begin = at_value(binding, prefix, term->low);
        range->end = behind_value(binding, prefix, term->high);
        return;
    case EXPR_LT:
        range->end = at_value(binding, prefix, term->low);
        return;
    case EXPR_LE:
        range->end = behind_value(binding, prefix, term->low);
        return;
    case EXPR_GT:
        range->begin = behind_value(binding, prefix, term->low);
        return;
    case EXPR_GE:
        range->begin = at_value(binding, prefix, term->low);
        return;
    case EXPR_FUNCTION:
        range->begin = value_prefix(binding, prefix, term->low);
        range->end = behind_prefix(binding->arena, range->begin);
        return;
    case EXPR_OR:
    case EXPR_AND:
    case EXPR_NOT:
    case EXPR_NE:
    case EXPR_IN:
    case EXPR_PLUS:
    case EXPR_MINUS:
    case EXPR_PATH:
    case EXPR_VALUE:
        break;
    }
    check_unreachable();
}

static struct bytes partition_of(const struct binding *binding)
{
    const struct query_key *key = binding->key;
    struct value values[INDEX_HASH_MAX];
    struct buf prefix = {0};
    for (uint32_t i = 0; i < key->hash_count; i++)
        values[i] = binding->terms[i]->low;
    if (key->of_index)
        key_write_index_hash(&prefix, values, key->hash_count);
    else
        key_write_hash(&prefix, values[0]);
    return finish(binding->arena, &prefix);
}

static void make_range(const struct binding *binding, struct key_range *ret)
{
    const struct query_key *key = binding->key;
    struct bytes prefix = partition_of(binding);
    *ret = (struct key_range){.partition = prefix,
                              .sort_condition = binding->named > key->hash_count,
                              .begin = prefix,
                              .end = behind_prefix(binding->arena, prefix)};
    for (uint32_t i = key->hash_count; i < binding->named; i++) {
        narrow(binding, binding->terms[i], prefix, ret);
        prefix = ret->begin; /* of further use only behind a value */
    }
}

const char *expr_key_condition_bind(const struct expr_key_condition *condition,
                                    const struct query_key *key, struct arena *arena,
                                    struct key_range *ret)
{
    struct binding binding = {.arena = arena, .key = key, .condition = condition};
    uint32_t key_count = (uint32_t)key->hash_count + key->range_count;
    if (condition->count > key_count && condition->legacy)
        return not_supported;
    if (condition->count > key_count)
        return expr_message(arena,
                            "The number of query conditions (%u) exceeds the number of key "
                            "attributes defined in the schema (%u)",
                            condition->count, key_count);
    for (uint32_t i = 0; i < key_count; i++) {
        for (uint32_t j = 0; j < condition->count; j++) {
            if (bytes_equal(condition->terms[j].name, key->at[i].name))
                binding.terms[i] = &condition->terms[j];
        }
        binding.named += binding.terms[i] != NULL;
    }
    bool simple = key->hash_count == 1 && key->range_count <= 1;
    const char *error = simple ? check_simple(&binding) : check_multiple(&binding);
    if (!error)
        error = check_values(&binding);
    if (!error)
        make_range(&binding, ret);
    return error;
}
