/* SPDX-License-Identifier: Apache-2.0 */
/* The members of vector indexes and of SearchVectors. The upper bounds of Dimensions and TopK, and
 * those of a SearchSchema, have texts of their own in the parsers. */

#include "region/api/shape/shape_parts.h"

ENUMERATION(distance, "DOT_PRODUCT", "COSINE", "EUCLIDEAN");
ENUMERATION(element_type, "HASH", "INLINE_FILTER");
static const struct shape dimensions = {.kind = SHAPE_LONG, .min_given = true, .min = 1};
static const struct shape top = {.kind = SHAPE_INTEGER};

MEMBERS(attribute_members) = {{"AttributeName", &key_name, true}, END};
STRUCT(attribute, "VectorAttributeDefinition", attribute_members);
MEMBERS(element_members) = {
    {"AttributeName", &key_name, true}, {"SearchSchemaElementType", &element_type, true}, END};
STRUCT(element, "SearchSchemaElement", element_members);
LIST_BOUNDED(search_schema, element, 1, 0);
MEMBERS(index_members) = {{"IndexName", &plain_name, true},
                          {"VectorAttribute", &attribute, true},
                          {"SearchSchema", &search_schema, false},
                          {"Projection", &projection, true},
                          {"Dimensions", &dimensions, true},
                          {"DistanceFunction", &distance, true},
                          END};
STRUCT(vector_index, "VectorIndex", index_members);
const struct shape shape_vector_indexes = {.kind = SHAPE_LIST, .element = &vector_index};

MEMBERS(delete_members) = {{"IndexName", &plain_name, true}, END};
STRUCT(create_action, "CreateVectorIndexAction", index_members);
STRUCT(delete_action, "DeleteVectorIndexAction", delete_members);
MEMBERS(update_members) = {
    {"Create", &create_action, false}, {"Delete", &delete_action, false}, END};
STRUCT(update, "VectorIndexUpdate", update_members);
const struct shape shape_vector_updates = {.kind = SHAPE_LIST, .element = &update};

LIST_BOUNDED(search_vector, api_shape_value, 1, VECTOR_DIMENSIONS_MAX);
MEMBERS(search_members) = {{"TableName", &table_name, true},
                           {"IndexName", &plain_name, true},
                           {"ReturnConsumedCapacity", &return_capacity, false},
                           {"ExpressionAttributeNames", &name_map, false},
                           {"ExpressionAttributeValues", &value_map, false},
                           {"ProjectionExpression", &string, false},
                           {"SearchVector", &search_vector, true},
                           {"SearchConditionExpression", &string, false},
                           {"TopK", &top, true},
                           END};
REQUEST(search_vectors, "SearchVectorsInput", search_members);
