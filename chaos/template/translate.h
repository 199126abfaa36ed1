/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_TRANSLATE_H
#define TEMPLATE_TRANSLATE_H

/* Other tools describe tables in their own words. Each such table is translated into a description
 * with the names of the API, and is then read like any other. */

#include "chaos/template/template.h"

#define TERRAFORM_WAY_ON                                                                           \
    "give the output of `terraform show -json`, or of "                                            \
    "`terraform plan -out p && terraform show -json p`"

struct reader;

/* terraform*.c: the JSON of a state or a plan. */
bool terraform_is(const struct node *document);
void terraform_read(struct reader *reader, struct template_scope *scope,
                    const struct node *document);
/* `change` is a table's element of resource_changes. `expressions`, of its source, may be NULL. */
void terraform_check_unknowns(struct reader *reader, struct table_plans *plans,
                              const struct node *change, const json_t *expressions);
/* Whether a resource is DynamoDB's own, or acts on its tables. `values` may be NULL. */
bool terraform_concerns_tables(const char *type, const struct node *values);
/* The Table of a description, from the attributes of an aws_dynamodb_table. */
json_t *terraform_table(const json_t *values);
/* An element of its Replicas, from the attributes of an aws_dynamodb_table_replica. */
json_t *terraform_replica(const json_t *values, const char *region);

/* workbench.c: a model of NoSQL Workbench, or one of its tables. */
void workbench_read(struct reader *reader, struct template_scope *scope,
                    const struct node *document);

/* Numbers become strings, and members that are null are left out. NULL if the node is NULL. */
json_t *translate_node(const struct node *node);
/* Appends the node as compact JSON. Numbers stay numbers, with all their digits. */
void translate_write_plain(const struct node *node, struct buf *to);
/* Reads {"Table": ...} in scope->region. Mistakes are told at the line, under the name. NULL: the
 * reader has been told why. */
struct table_plan *translate_read(struct reader *reader, struct template_scope *scope,
                                  const json_t *description, const char *name, uint32_t line);
/* Gives the plan an item in DynamoDB JSON that stands in the file of tables. */
void translate_add_item(struct reader *reader, struct table_plan *plan, uint32_t line,
                        struct bytes text);

#endif
