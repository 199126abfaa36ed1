/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_TEMPLATE_INTERNAL_H
#define TEMPLATE_TEMPLATE_INTERNAL_H

/* What the files that evaluate values share. A result of NULL or false means that scope_fail
 * has noted a reason. A new node takes its line and key from `at`. */

#include "chaos/template/template.h"

#define TEMPLATE_TOO_DEEP "the value depends on itself, or on too long a chain of values"
/* A function of ours that fails. Its argument is the reason. */
#define TEMPLATE_UNRESOLVED "Fn::Unresolved"

enum { STEP_BYTES = 64 };

extern const struct node template_no_value; /* AWS::NoValue */

const struct node *scope_fail(struct template_scope *scope, const struct node *node,
                              const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Counts one step against TEMPLATE_STEPS_MAX. */
bool scope_spend(struct template_scope *scope, const struct node *node);

const struct node *scope_make_text(struct template_scope *scope, const struct node *at,
                                   struct bytes text);
const struct node *scope_make_truth(struct template_scope *scope, const struct node *at, bool is);
/* Splits the text. `trim` removes the spaces around each part. */
const struct node *scope_make_list(struct template_scope *scope, const struct node *at,
                                   const char *text, const char *separator, bool trim);

const struct node *scope_evaluate(struct template_scope *scope, const struct node *node);
const char *scope_text_of(struct template_scope *scope, const struct node *node);
const struct node *scope_list_of(struct template_scope *scope, const struct node *node);
bool scope_truth_of(struct template_scope *scope, const struct node *node, bool *ret);
/* `name` is without Fn::. */
const struct node *scope_call(struct template_scope *scope, const char *name,
                              const struct node *argument);

/* An entry of a section such as Conditions. NULL is no failure here. */
const struct node *scope_find_in(const struct template_scope *scope, const char *section,
                                 const char *name);
/* What the user has given as REGION:NAME for the stack's Region, or else as NAME. May be NULL. */
const char *scope_find_given(struct template_scope *scope, const char *name);
/* What the user has given under this name, or else a pseudo parameter. */
const struct node *scope_given_value(struct template_scope *scope, const struct node *at,
                                     const char *name);
/* What Ref gives, or ${name} in Sub. */
const struct node *scope_named_value(struct template_scope *scope, const struct node *at,
                                     const char *name);

#endif
