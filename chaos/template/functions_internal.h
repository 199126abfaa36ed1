/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_FUNCTIONS_INTERNAL_H
#define TEMPLATE_FUNCTIONS_INTERNAL_H

/* What the files functions*.c share. */

#include "chaos/template/functions.h"

struct function_stack {
    struct template_scope scope;
    struct function_stack *self; /* for the hooks, which get `scope` as a constant */
    const char *file;
    json_t *json;      /* of its Region */
    const char *doubt; /* why a value was unknown, the first since this was cleared; or NULL */
};

/* ---- functions_values.c ---- */

/* A value that only a deployment knows has this before it, and keeps it through all functions and
 * exports. The Ref of most resources is then their logical ID. */
#define FUNCTIONS_MADE_UP PLAN_REFERENCE

template_refer functions_refer;
/* Returns a copy of the text without that mark. */
json_t *functions_unmarked(const char *text);
/* The value at a path below the node. NULL: it is absent, or `doubt` says why it is unknown. */
const struct node *functions_find(struct function_stack *stack, const struct node *node,
                                  const char *path);
/* Likewise for a single value. `otherwise` takes the place of NULL. */
const char *functions_text(struct function_stack *stack, const struct node *node, const char *path,
                           const char *otherwise);
/* Returns the name of the function that the value at the path names or has the ARN of, or NULL. */
const char *functions_name_at(struct function_stack *stack, const struct node *node,
                              const char *path);
/* Returns the resource that ends the value at the path, as in "integrations/ID"; or NULL. */
const struct node *functions_resource_at(struct function_stack *stack, const struct node *node,
                                         const char *path);
/* `type` is without AWS::. */
bool functions_has_type(const struct node *resource, const char *type);
bool functions_is_function(const struct node *resource);
const char *functions_name_of(struct function_stack *stack, const struct node *function);
/* The result lives as long as the stack. */
const char *functions_format(struct function_stack *stack, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void functions_note_untested(struct function_stack *stack, const char *sentence);

/* ---- functions_routes.c ---- */

/* Adds the routes that the resource defines, if any. */
void functions_read_routes(struct function_stack *stack, const struct node *resource);

#endif
