/* SPDX-License-Identifier: Apache-2.0 */
/* The resource policies of a replica and of its stream. A request and a saved table have a policy
 * as a string of JSON. A template has it under PolicyDocument, where any value may be a function.
 */

#include "chaos/template/definition.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* False: a value cannot be evaluated. *ret is NULL for AWS::NoValue. */
static bool evaluate_all(struct definition *definition, const struct node *node, uint32_t depth,
                         json_t **ret)
{
    const struct node *value;
    *ret = NULL;
    if (depth > TEMPLATE_DEPTH_MAX || !template_evaluate(definition->scope, node, &value))
        return false;
    if (value == NULL)
        return true;
    if (value->kind == NODE_SCALAR)
        return (*ret = json_string(value->text)) != NULL;
    json_t *all cleanup(json_release) = value->kind == NODE_MAP ? json_object() : json_array();
    for (const struct node *at = value->first; at != NULL; at = at->next) {
        json_t *part;
        if (!evaluate_all(definition, at, depth + 1, &part))
            return false;
        if (part != NULL && value->kind == NODE_MAP)
            json_object_set_new(all, at->key, part);
        else if (part != NULL)
            json_array_append_new(all, part);
    }
    *ret = steal(&all);
    return true;
}

/* Leaves *policy as it is if the map has no such key. */
static void read_policy(struct definition *definition, const struct node *map, const char *key,
                        uint16_t region, const char **policy)
{
    struct table_plans *plans = definition->scope->plans;
    json_t *json cleanup(json_release) = NULL;
    if (!evaluate_all(definition, node_find(map, key), 0, &json))
        definition_leave_out(definition, "a ResourcePolicy", DEFINITION_UNKNOWN);
    if (json == NULL)
        return;
    const json_t *document = json_member(json, "PolicyDocument");
    if (document == NULL)
        document = json;
    char *dumped = json_is_string(document) ? NULL : json_dumps(document, JSON_COMPACT);
    *policy =
        bytes_copy_text(&plans->arena, dumped != NULL ? bytes_text(dumped) : json_text(document));
    free(dumped);
    const char *refusal = plan_check_policy(plans, region, *policy);
    if (refusal != NULL)
        definition_fail(definition, node_find(map, key), refusal);
}

void definition_read_policies(struct definition *definition, const struct node *map,
                              struct replica_plan *replica)
{
    static const char *const of_stream[] = {"ResourcePolicy"};
    const struct node *stream,
        *of_replica = definition_member(definition, map, "ReplicaStreamSpecification", NODE_MAP);
    definition_check_keys(definition, of_replica, of_stream, array_len(of_stream));
    if (of_replica != NULL ||
        !template_evaluate(definition->scope, node_find(map, "StreamSpecification"), &stream))
        stream = of_replica;
    struct replica_policies *to = &replica->policies;
    read_policy(definition, map, "ResourcePolicy", replica->region, &to->of_table);
    read_policy(definition, map, "StreamResourcePolicy", replica->region, &to->of_stream);
    read_policy(definition, stream, "ResourcePolicy", replica->region, &to->of_stream);
}
