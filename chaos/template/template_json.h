/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_TEMPLATE_JSON_H
#define TEMPLATE_TEMPLATE_JSON_H

/* Evaluates a whole tree of a template, such as a resource's properties, into JSON. */

#include "chaos/template/template.h"

/* Which keys of the top map are read, and how. Each list is NULL, or of the form " A B ". */
struct template_keys {
    const char *only, *except;
    const char *texts; /* NULL: all values are texts. Otherwise, bare numbers and truths keep their
                          types under all keys but these. */
};

/* `keys` may be NULL. JSON's null stands for no value. NULL: scope->reason says why. */
json_t *template_json(struct template_scope *scope, const struct node *node,
                      const struct template_keys *keys);

#endif
