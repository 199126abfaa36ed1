/* SPDX-License-Identifier: Apache-2.0 */
/* YAML and CloudFormation have only text where the API has numbers. The API's own
 * table of members (region/api/shape/shapes.h) says which type each value gets. */

#include "chaos/template/definition.h"

#include "chaos/base/text/value.h"
#include "conflict/base/check.h"
#include "region/api/shape/shapes.h"

enum { STRUCT_MEMBERS_MAX = 16 };

static json_t *convert(struct definition *definition, const struct node *node,
                       const struct shape *shape);

/* An empty list is left out: templates may have one, and CreateTable refuses it. */
static json_t *convert_list(struct definition *definition, const struct node *list,
                            const struct shape *element)
{
    json_t *json = json_array();
    for (const struct node *at = list->first; at != NULL; at = at->next)
        json_array_append_new(json, convert(definition, at, element));
    if (json_array_size(json) == 0)
        json_release(&json);
    return json;
}

static json_t *convert_struct(struct definition *definition, const struct node *map,
                              const struct shape_member *members)
{
    const char *known[STRUCT_MEMBERS_MAX] = {
        INSIGHTS_PROPERTY}; /* of an index, and read elsewhere */
    uint32_t count = 1;
    json_t *json = json_object();
    for (; members->name != NULL; members++) {
        check(count < STRUCT_MEMBERS_MAX);
        known[count++] = members->name;
        json_object_set_new(json, members->name,
                            convert(definition, node_find(map, members->name), members->shape));
    }
    definition_check_keys(definition, map, known, count);
    return json;
}

static json_t *convert_number(struct definition *definition, const struct node *value)
{
    uint64_t number;
    const char *point = value->text + strcspn(value->text, ".");
    bool whole = *point == 0 || point[1 + strspn(point + 1, "0")] == 0; /* some tools write 5.0 */
    if (whole && value_whole(bytes_make(value->text, (size_t)(point - value->text)), &number) &&
        number <= INT64_MAX)
        return json_integer((json_int_t)number);
    definition_fail(definition, value, "expected a whole number");
    return NULL;
}

/* NULL: there is no value. Jansson then adds nothing. */
static json_t *convert(struct definition *definition, const struct node *node,
                       const struct shape *shape)
{
    enum node_kind kind = shape->kind == SHAPE_LIST     ? NODE_LIST
                          : shape->kind == SHAPE_STRUCT ? NODE_MAP
                                                        : NODE_SCALAR;
    const struct node *value = definition_value(definition, node, kind);
    if (value == NULL)
        return NULL;
    if (kind == NODE_LIST)
        return convert_list(definition, value, shape->element);
    if (kind == NODE_MAP)
        return convert_struct(definition, value, shape->members);
    if (shape->kind == SHAPE_LONG)
        return convert_number(definition, value);
    check(shape->kind == SHAPE_STRING);
    return json_string(value->text);
}

void definition_copy(struct definition *definition, const char *key)
{
    const struct shape_member *member = shape_find_member(&shape_create_table, bytes_text(key));
    check(member != NULL);
    json_object_set_new(definition->plan->create, key,
                        convert(definition, node_find(definition->table, key), member->shape));
}
