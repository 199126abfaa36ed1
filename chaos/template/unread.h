/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_UNREAD_H
#define TEMPLATE_UNREAD_H

/* A resource that Tidemark does not read gets a note if it names a table, or may hide one. The rule
 * looks at values and not at types, because anyone can write a custom resource or a plugin. Only
 * IAM's resources are exempt: nearly all stacks grant access to their tables, and that changes
 * none.
 */

#include "chaos/template/template.h"

/* A section that serverless.c adds to its template: the settings that plugins may read. */
#define UNREAD_PLUGINS "Tidemark::Plugins"

/* Whether a value below the node refers to a table of the template, or has an ARN of DynamoDB. A
 * bare name, which must be a key of `names`, counts only under a key with the word "table", or as
 * the dimension TableName. */
bool unread_names_table(struct template_scope *scope, const struct node *node, const json_t *names);
void unread_note_resources(const struct template_scope *of_tables, const char *file);
/* Notes each key of `map` that is not `known`, under `name`. `map` may be NULL, or no mapping. */
void unread_note_keys(struct table_plans *plans, const char *file, const char *name,
                      const struct node *map, const char *const *known, uint32_t known_count);

#endif
