/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_TEMPLATE_H
#define TEMPLATE_TEMPLATE_H

/* CloudFormation's intrinsic functions, in their long form and as YAML tags. A value is evaluated
 * only when a table asks for it. So a value that only a deployment knows, such as the ARN of a key,
 * hinders no table that can do without it. */

#include "chaos/base/text/document.h"
#include "chaos/tables/plan.h"

enum {
    TEMPLATE_DEPTH_MAX = 64, /* of functions and conditions within each other */
    TEMPLATE_STEPS_MAX =
        500000, /* of one file: a step looks at one value, or at 64 bytes of text */
    TEMPLATE_TEXT_MAX = 16 * 1024,   /* of one text */
    TEMPLATE_MEMORY_MAX = 256 << 20, /* of the file's tree and all results */
};

#define TEMPLATE_EXHAUSTED "the template's functions take too many steps or too much memory"

#define DESTINATION_PROPERTY "KinesisStreamSpecification"

#define TEMPLATE_REFERENCE "{{resolve:" /* begins a value that SSM or Secrets Manager has */

struct template_scope;
/* Writes a text for a name that only a deployment knows, or is false. */
typedef bool template_refer(const struct template_scope *scope, const char *name, struct buf *to);

struct template_scope {
    struct table_plans *plans; /* gives the parameters */
    struct arena *arena;       /* of the results */
    const struct node *root;   /* NULL: the document is no template, and has no functions */
    uint16_t region;           /* AWS::Region */
    const char *given_region;  /* the user's AWS::Region for this stack; may be NULL */
    const char *stack_region;  /* AWS::Region unless the user gives one; may be NULL */
    bool of_cdk, with_nested;  /* as in struct table_stack */
    bool of_service;           /* the Serverless Framework reads YAML 1.2, where `yes` is a text */
    bool only_functions;       /* it reads a further stack, whose tables have their plans already */
    bool keeps_references;     /* the emulator will resolve the value's dynamic references */
    bool used_region;          /* AWS::Region has been evaluated since this was cleared */
    bool named_stack;          /* stack_name has been used */
    const char *stack_name;    /* AWS::StackName likewise */
    const char *stage;         /* of the Serverless Framework; may be NULL */
    const struct node *stack_parameters; /* of ParameterKey and ParameterValue; may be NULL */
    uint32_t depth, steps;
    const struct node *failed; /* the value that could not be evaluated last */
    char reason[400];
    json_t *told;           /* its keys are the reasons that the user has been told */
    json_t *read_by_tables; /* its keys are the replicas and auto scaling that tables have taken */
    bool has_destination;   /* a table has DESTINATION_PROPERTY, which resources.c reads */
    template_refer *refer, *import; /* for a resource, and for an export; each may be NULL */
};

/* The node's value, whose children may still be functions. It has the node's key and line. *ret is
 * NULL if the node is NULL, null or AWS::NoValue. False: `failed` and `reason` say why. */
bool template_evaluate(struct template_scope *scope, const struct node *node,
                       const struct node **ret);
/* The same for the value at a path such as "A.B" below the node, which may be NULL. */
bool template_find(struct template_scope *scope, const struct node *node, const char *path,
                   const struct node **ret);
/* Whether a resource has no Condition, or one that holds. False as above. */
bool template_includes(struct template_scope *scope, const struct node *resource, bool *ret);
/* Whether a limit of the whole file has been reached. No value can be evaluated after that. */
bool template_exhausted(const struct template_scope *scope);
/* The name of a table without TableName. */
const char *template_default_name(struct arena *arena, const char *logical_id);
/* Whether the resource is one of the three types of tables. */
bool template_is_table(const struct node *resource);
/* Whether the node, or any node below it, passes the test. */
bool template_holds(const struct node *node, bool (*test)(const struct node *));
/* The type of table that the text is, or is a misspelling of. NULL: it is none of them. */
const char *template_nearest_type(const char *text);
/* Notes each table that is a member of this mapping, which is not Resources. */
void template_note_misplaced(struct template_scope *scope, const char *file,
                             const struct node *map);
/* Reads true or false, in any case. False: the text is neither. */
[[nodiscard]] bool template_read_truth(const char *text, bool *ret);
/* The scalar's text, or "true" or "false" for a bare word that the file's YAML takes for one. */
const char *template_scalar_text(const struct template_scope *scope, const struct node *scalar);

#endif
