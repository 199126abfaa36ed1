/* SPDX-License-Identifier: Apache-2.0 */
/* Vector indexes as CreateTable and UpdateTable ask for them. The attributes of a SearchSchema must
 * be among the request's AttributeDefinitions, and the vector attribute must not. op/index_check.c
 * has the rules that depend on the table as it is. */

#include "region/api/request/parse.h"
#include "region/item/vector.h"
#include "region/op/index_check.h"

#define INVALID "One or more parameter values were invalid: "

static struct bytes attribute_name(const struct request *request, const json_t *json)
{
    return json_copy_text(request->arena, json_member(json, "AttributeName"));
}

/* False: AttributeDefinitions do not have the name. */
static bool find_type(const struct request *request, struct bytes name, enum value_type *ret)
{
    size_t i;
    json_t *json;
    json_array_foreach(json_member(request->body, "AttributeDefinitions"), i, json)
    {
        if (json_is_object(json) &&
            bytes_equal(json_text(json_member(json, "AttributeName")), name))
            return value_type_find(json_text(json_member(json, "AttributeType")), ret);
    }
    return false;
}

/* ---- One index ---- */

static bool read_element(struct request *request, const json_t *json, struct index_definition *to,
                         struct vector_definition *vector)
{
    if (!json_is_object(json))
        return request_refuse(request, INVALID "An element of SearchSchema must not be null");
    struct key_attribute attribute = {.name = attribute_name(request, json)};
    if (!find_type(request, attribute.name, &attribute.type))
        return request_refuse(request, INVALID "One element in SearchSchema is not defined in "
                                               "attribute definitions");
    if (index_find_attribute(to, attribute.name))
        return request_refuse(request, INVALID "The SearchSchema contains multiple attributes with "
                                               "the same name");
    if (bytes_is(json_text(json_member(json, "SearchSchemaElementType")), "HASH")) {
        if (to->hash_count > 0)
            return request_refuse(request, INVALID "The SearchSchema exceeds the maximum allowed "
                                                   "number of HASH attributes: 1");
        to->key[to->hash_count++] = attribute;
        vector->hash_position = vector->filter_count;
        return true;
    }
    if (vector->filter_count == VECTOR_FILTERS_MAX)
        return op_fail(request->op, API_VALIDATION,
                       INVALID "The SearchSchema exceeds the maximum allowed number of "
                               "INLINE_FILTER attributes: %d",
                       VECTOR_FILTERS_MAX);
    vector->filters[vector->filter_count++] = attribute;
    return true;
}

static bool read_vector(struct request *request, const json_t *json, struct vector_definition *to)
{
    enum value_type type;
    double dimensions = json_number_value(json_member(json, "Dimensions"));
    if (dimensions < 1 || dimensions >= VECTOR_DIMENSIONS_MAX + 1)
        return op_fail(request->op, API_VALIDATION,
                       INVALID "Number of dimensions must be between 1 and %d inclusive.",
                       VECTOR_DIMENSIONS_MAX);
    to->dimensions = (uint32_t)dimensions;
    struct bytes distance = json_text(json_member(json, "DistanceFunction"));
    while (!bytes_is(distance, vector_distance_name(to->distance)))
        to->distance++;
    to->attribute = attribute_name(request, json_member(json, "VectorAttribute"));
    return !find_type(request, to->attribute, &type) ||
           op_fail(request->op, API_VALIDATION,
                   INVALID "Conflicting attribute definition for '%.*s'. An attribute cannot be "
                           "defined in AttributeDefinitions when used as a VectorAttribute.",
                   (int)to->attribute.len, (const char *)to->attribute.at);
}

static bool read_index(struct request *request, const json_t *json, struct index_definition *to)
{
    if (!json_is_object(json))
        return request_refuse(request, INVALID "An index must not be null");
    struct vector_definition *vector = arena_new(request->arena, struct vector_definition);
    to->name = json_copy_text(request->arena, json_member(json, "IndexName"));
    to->vector = vector;
    size_t i;
    json_t *element;
    json_array_foreach(json_member(json, "SearchSchema"), i, element)
    {
        if (!read_element(request, element, to, vector))
            return false;
    }
    return read_vector(request, json, vector) && request_read_index_projection(request, json, to);
}

/* ---- CreateTable ---- */

static bool check_dimensions(struct request *request, const struct index_definition *indexes,
                             uint32_t last)
{
    struct bytes name = indexes[last].vector->attribute;
    for (uint32_t i = 0; i < last; i++) {
        if (index_vectors_clash(&indexes[i], &indexes[last]))
            return op_fail(request->op, API_VALIDATION,
                           INVALID "Conflicting attribute definition for '%.*s'. All VectorIndexes "
                                   "on the same vector attribute must use the same dimensions.",
                           (int)name.len, (const char *)name.at);
    }
    return true;
}

bool request_read_vector_indexes(struct request *request, struct index_definition **ret,
                                 uint32_t *ret_count)
{
    const json_t *list = json_member(request->body, "VectorIndexes");
    size_t count = json_array_size(list);
    if (count > INDEXES_VECTOR_MAX)
        return op_fail(request->op, API_VALIDATION,
                       INVALID "VectorIndex count exceeds the per-table limit of %d",
                       INDEXES_VECTOR_MAX);
    if (count > 0 && !vector_check_billing(request->op, request->op->control->billing))
        return false;
    struct index_definition *indexes = arena_array(request->arena, struct index_definition, count);
    for (uint32_t i = 0; i < count; i++) {
        if (!read_index(request, json_array_get(list, i), &indexes[i]) ||
            !check_dimensions(request, indexes, i))
            return false;
    }
    *ret = indexes;
    *ret_count = (uint32_t)count;
    return true;
}

/* ---- UpdateTable ---- */

static bool read_update(struct request *request, const json_t *json, struct op_index_update *to)
{
    const json_t *create = json_member(json, "Create"), *delete = json_member(json, "Delete");
    if (!create == !delete)
        return request_refuse(request, INVALID "Exactly one of VectorIndexUpdate.Create and "
                                               "VectorIndexUpdate.Delete must be given");
    to->of_vectors = true;
    to->kind = create ? INDEX_UPDATE_CREATE : INDEX_UPDATE_DELETE;
    if (create)
        return read_index(request, create, &to->definition);
    to->definition.name = json_copy_text(request->arena, json_member(delete, "IndexName"));
    return true;
}

bool request_read_vector_updates(struct request *request)
{
    struct op_control *control = request->op->control;
    const json_t *list = json_member(request->body, "VectorIndexUpdates");
    uint32_t before = control->index_update_count;
    if (json_array_size(list) == 0)
        return true;
    if (json_array_size(list) > 1)
        return index_check_refuse_several(request->op);
    struct op_index_update *updates =
        arena_array(request->arena, struct op_index_update, before + 1);
    for (uint32_t i = 0; i < before; i++)
        updates[i] = control->index_updates[i];
    control->index_updates = updates;
    control->index_update_count++;
    control->index_updates_given = true;
    return read_update(request, json_array_get(list, 0), &updates[before]);
}
