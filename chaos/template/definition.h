/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_DEFINITION_H
#define TEMPLATE_DEFINITION_H

/* One table of a file becomes a plan. A description, a CreateTable request and the properties of a
 * resource share most of their members, so one reader serves all three. definition.c reads what the
 * replicas share, and definition_replicas.c the Regions. definition_values.c reads single values,
 * and definition_copy.c the members that go into CreateTable as they are. */

#include "chaos/template/template.h"

struct reader;

struct definition {
    struct reader *reader; /* takes the mistakes */
    struct template_scope *scope;
    const struct node *resource; /* in a template; else NULL */
    const struct node *table;    /* the description, the request or the resource's properties */
    const struct node *beside;   /* the document around a description; may be NULL */
    /* Set by definition_read. */
    struct table_plan *plan;
    json_t *left_out; /* its keys are the notes of definition_leave_out */
};

/* Adds the table to scope->plans, or tells the reader why not. */
void definition_read(struct definition *definition);

/* ---- Among these files ---- */

void definition_read_replicas(struct definition *definition);
#define INSIGHTS_PROPERTY "ContributorInsightsSpecification"
#define INSIGHTS_SAVED "ContributorInsightsSummaries"
/* `map` is the table, or one of its Replicas. */
void definition_read_insights(struct definition *definition, const struct node *map,
                              struct replica_plan *replica);
void definition_read_encryption(struct definition *definition);
/* definition_throughput.c. `map` is an element of Replicas. */
void definition_read_writes(struct definition *definition, struct replica_plan *first);
void definition_read_reads(struct definition *definition, const struct node *map,
                           struct replica_plan *replica);
/* Finds the members in CreateTable of the table, or of a global index. NULL: it has no such index.
 */
json_t *definition_find_created(const struct definition *definition, const char *index);
/* Of a provisioned GlobalTable. */
void definition_supply_units(struct definition *definition);
/* These two need the billing mode. */
void definition_trim_warm(struct definition *definition);
void definition_read_scaling(struct definition *definition);
/* After all tables of a template: notes the targets and policies that none of them has taken. */
void definition_note_unread_scaling(struct template_scope *scope, const char *file);
/* `target` has the members of RegisterScalableTarget, and `policy`, which may be NULL, those of
 * PutScalingPolicy. */
void definition_add_target(struct definition *definition, struct replica_plan *replica,
                           struct plan_dimension dimension, const struct node *target,
                           const struct node *policy);
/* From the members of a table or of a replica, or from those beside a description. */
void definition_read_policies(struct definition *definition, const struct node *map,
                              struct replica_plan *replica);

void definition_fail(struct definition *definition, const struct node *node, const char *reason);
/* Tells why the scope could not evaluate a value. Each reason is told once for a file, because many
 * values may depend on one parameter. */
void definition_fail_evaluation(struct definition *definition);
/* Each evaluates a node, which may be NULL. The result is NULL or false if there is no value, and
 * also after a mistake, which the reader has then been told. */
const struct node *definition_value(struct definition *definition, const struct node *node,
                                    enum node_kind kind);
const struct node *definition_member(struct definition *definition, const struct node *map,
                                     const char *key, enum node_kind kind);
const char *definition_text(struct definition *definition, const struct node *map, const char *key);
bool definition_truth(struct definition *definition, const struct node *map, const char *key);
json_t *definition_number(struct definition *definition, const struct node *map, const char *key);
/* For a value that the table can do without: NULL if it cannot be evaluated, and no mistake. */
const char *definition_try_text(struct definition *definition, const struct node *node);
/* Copies a member of CreateTable from the table to its plan, with the types that the API wants. */
void definition_copy(struct definition *definition, const char *key);
/* A key that is not `known` is left out with a note, refused as a misspelling, or ignored if it
 * only tells a table's state. */
void definition_check_keys(struct definition *definition, const struct node *map,
                           const char *const *known, uint32_t known_count);
/* For a map whose other keys are not the table's: refuses only misspellings of `known`. */
void definition_check_spelling(struct definition *definition, const struct node *map,
                               const char *const *known, uint32_t known_count);
#define DEFINITION_LACKED "Tidemark does not have this setting"
#define DEFINITION_UNKNOWN "only a deployment knows its value"
/* Gives one note, however many replicas or indexes have `what`. */
void definition_leave_out(struct definition *definition, const char *what, const char *why);

#endif
