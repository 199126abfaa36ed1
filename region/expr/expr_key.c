/* SPDX-License-Identifier: Apache-2.0 */
/* Key conditions as far as their text goes: each clause compares one attribute, and no attribute
 * has two. expr_bind.c ties them to a key. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/expr/expr_internal.h"

#define INVALID "Invalid KeyConditionExpression: "

static enum expr_kind flip(enum expr_kind kind)
{
    switch (kind) {
    case EXPR_LT:
        return EXPR_GT;
    case EXPR_LE:
        return EXPR_GE;
    case EXPR_GT:
        return EXPR_LT;
    case EXPR_GE:
        return EXPR_LE;
    case EXPR_OR:
    case EXPR_AND:
    case EXPR_NOT:
    case EXPR_EQ:
    case EXPR_NE:
    case EXPR_BETWEEN:
    case EXPR_IN:
    case EXPR_FUNCTION:
    case EXPR_PLUS:
    case EXPR_MINUS:
    case EXPR_PATH:
    case EXPR_VALUE:
        return kind;
    }
    check_unreachable();
}

static bool is_key_operator(const struct expr_node *node)
{
    return (node->kind >= EXPR_EQ && node->kind <= EXPR_BETWEEN && node->kind != EXPR_NE) ||
           (node->kind == EXPR_FUNCTION && node->function == FUNCTION_BEGINS_WITH);
}

/* Finds the one key attribute of a comparison, and its values. */
static const char *term_read(struct arena *arena, const struct expr_node *node,
                             struct expr_key_term *ret)
{
    bool first_must = node->kind == EXPR_BETWEEN || node->kind == EXPR_FUNCTION;
    if (first_must && node->args->kind != EXPR_PATH)
        return expr_message(arena,
                            INVALID
                            "Invalid condition in KeyConditionExpression: %s operator must have "
                            "the key attribute as its first operand",
                            node->kind == EXPR_BETWEEN ? "BETWEEN" : "begins_with");
    const struct expr_node *path = NULL, *values[2] = {NULL, NULL};
    uint32_t count = 0;
    for (const struct expr_node *arg = node->args; arg; arg = arg->next) {
        if (arg->kind == EXPR_FUNCTION)
            return INVALID "KeyConditionExpressions cannot contain nested operations";
        if (arg->kind == EXPR_VALUE) {
            if (count < 2)
                values[count++] = arg;
            continue;
        }
        if (path)
            return INVALID
                "Invalid condition in KeyConditionExpression: Multiple attribute names used in "
                "one condition";
        if (arg->path.count > 1)
            return INVALID "KeyConditionExpressions cannot have conditions on nested attributes";
        path = arg;
    }
    if (!path)
        return INVALID "Invalid condition in KeyConditionExpression: No key attribute specified";
    ret->name = path->path.steps[0].name;
    ret->kind = path == node->args ? node->kind : flip(node->kind);
    ret->low = values[0]->value;
    ret->high = values[count - 1]->value;
    return NULL;
}

static const char *term_add(struct arena *arena, const struct expr_node *node,
                            struct expr_key_condition *ret)
{
    struct expr_key_term term;
    const char *error = term_read(arena, node, &term);
    if (error)
        return error;
    for (uint32_t i = 0; i < ret->count && i < array_len(ret->terms); i++) {
        if (bytes_equal(ret->terms[i].name, term.name))
            return INVALID "KeyConditionExpressions must only contain one condition per key";
    }
    if (ret->count < array_len(ret->terms))
        ret->terms[ret->count] = term;
    ret->count++;
    return NULL;
}

static const char *terms_add(struct arena *arena, const struct expr_node *node,
                             struct expr_key_condition *ret)
{
    const char *error = NULL;
    if (node->kind != EXPR_AND)
        return is_key_operator(node) ? term_add(arena, node, ret)
                                     : INVALID "Invalid operator used in KeyConditionExpression";
    for (const struct expr_node *arg = node->args; arg && !error; arg = arg->next)
        error = terms_add(arena, arg, ret);
    return error;
}

const char *expr_key_condition_shape(struct arena *arena, const struct expr_node *root,
                                     struct expr_key_condition *ret)
{
    *ret = (struct expr_key_condition){0};
    return terms_add(arena, root, ret);
}
