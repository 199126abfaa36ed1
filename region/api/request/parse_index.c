/* SPDX-License-Identifier: Apache-2.0 */
/* Secondary indexes as CreateTable and UpdateTable ask for them. AWS first compares the attributes
 * of all keys with AttributeDefinitions, so one definition too many hides every other mistake; the
 * rules of each index come after that. What depends on the table as it is, is for
 * op/index_check.c to refuse. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/request/parse.h"
#include "region/op/index_check.h"

#define INVALID "One or more parameter values were invalid: "

/* All keys of a table cannot use more than this. */
enum {
    DEFINITIONS_MAX = 2 + INDEXES_LOCAL_MAX * 2 + INDEXES_GLOBAL_MAX * INDEX_KEY_MAX +
                      INDEXES_VECTOR_MAX * VECTOR_FILTERS_MAX,
    NAMES_SHOWN_MAX = 16,
    UPDATES_MAX = 256 /* elements of GlobalSecondaryIndexUpdates; no table has so many indexes */
};

struct definition {
    struct bytes name;
    enum value_type type;
    bool used;
};

/* AttributeDefinitions of a request. */
struct definitions {
    const json_t *json;
    struct definition at[DEFINITIONS_MAX];
    uint32_t count;
    bool too_many; /* only the first are in `at` */
};

static struct bytes member_text(const json_t *object, const char *name)
{
    const json_t *member = json_member(object, name);
    return member ? json_text(member) : BYTES_NONE;
}

static bool refuse_named(struct request *request, const char *before, struct bytes name)
{
    return op_fail(request->op, API_VALIDATION, INVALID "%s%.*s", before, (int)name.len,
                   (const char *)name.at);
}

static void read_definitions(const struct request *request, struct definitions *ret)
{
    ret->json = json_member(request->body, "AttributeDefinitions");
    ret->count = 0;
    ret->too_many = json_array_size(ret->json) > DEFINITIONS_MAX;
    size_t i;
    json_t *json;
    json_array_foreach(ret->json, i, json)
    {
        if (i == DEFINITIONS_MAX)
            break;
        struct bytes type = member_text(json, "AttributeType");
        ret->at[ret->count++] = (struct definition){.name = member_text(json, "AttributeName"),
                                                    .type = bytes_is(type, "N")   ? VALUE_N
                                                            : bytes_is(type, "B") ? VALUE_B
                                                                                  : VALUE_S};
    }
}

static struct definition *find_definition(struct definitions *definitions, struct bytes name)
{
    for (uint32_t i = 0; i < definitions->count; i++) {
        if (bytes_equal(definitions->at[i].name, name))
            return &definitions->at[i];
    }
    return NULL;
}

static bool check_distinct(struct request *request, struct definitions *definitions)
{
    for (uint32_t i = 0; i < definitions->count; i++) {
        struct bytes name = definitions->at[i].name;
        if (find_definition(definitions, name) != &definitions->at[i])
            return op_fail(request->op, API_VALIDATION, "Attribute Name is duplicated: %.*s",
                           (int)name.len, (const char *)name.at);
    }
    return true;
}

/* ---- AttributeDefinitions against the keys ---- */

static bool use_key(struct request *request, struct definitions *definitions,
                    const json_t *key_schema)
{
    size_t i;
    json_t *element;
    json_array_foreach(key_schema, i, element)
    {
        struct bytes name = member_text(element, "AttributeName");
        if (name.len == 0 || memchr(name.at, 0, name.len))
            return request_refuse(request, "Invalid KeySchema: an attribute has no proper name");
        struct definition *definition = find_definition(definitions, name);
        if (!definition && !definitions->too_many)
            return request_refuse_undefined(request, definitions->json, key_schema);
        if (definition)
            definition->used = true;
    }
    return true;
}

static bool use_keys(struct request *request, struct definitions *definitions,
                     const json_t *indexes)
{
    size_t i;
    json_t *index;
    json_array_foreach(indexes, i, index)
    {
        if (!json_is_object(index))
            return request_refuse(request, INVALID "An index must not be null");
        if (!use_key(request, definitions, json_member(index, "KeySchema")))
            return false;
    }
    return true;
}

static void use_search_schema(struct definitions *definitions, const struct index_definition *index)
{
    for (uint32_t i = 0; i < index_attribute_count(index); i++) {
        struct definition *found = find_definition(definitions, index_attribute(index, i)->name);
        if (found)
            found->used = true;
    }
}

static void list_definitions(struct buf *to, const struct definitions *definitions, bool used_only)
{
    uint32_t shown = 0;
    for (uint32_t i = 0; i < definitions->count; i++) {
        if (used_only && !definitions->at[i].used)
            continue;
        if (shown > 0)
            buf_append_text(to, ", ");
        if (shown++ == NAMES_SHOWN_MAX) {
            buf_append_text(to, "...");
            return;
        }
        buf_append_bytes(to, definitions->at[i].name);
    }
}

static bool check_all_used(struct request *request, const struct definitions *definitions,
                           bool indexes)
{
    bool unused = definitions->too_many;
    for (uint32_t i = 0; i < definitions->count; i++)
        unused = unused || !definitions->at[i].used;
    if (!unused)
        return true;
    if (!indexes)
        return request_refuse(request, INVALID
                              "Number of attributes in KeySchema does not exactly match number of "
                              "attributes defined in AttributeDefinitions");
    struct buf message cleanup(buf_deinit);
    buf_init(&message);
    buf_append_text(&message, INVALID "Some AttributeDefinitions are not used. "
                                      "AttributeDefinitions: [");
    list_definitions(&message, definitions, false);
    buf_append_text(&message, "], keys used: [");
    list_definitions(&message, definitions, true);
    buf_append_text(&message, "]");
    return request_refuse(request, bytes_copy_text(request->arena, buf_view(&message)));
}

/* ---- One index ---- */

/* The rules of a key that need nothing but its elements. */
static bool check_key(struct request *request, const struct index_definition *index,
                      const json_t *key_schema)
{
    uint32_t count = (uint32_t)json_array_size(key_schema);
    bool range_given = false;
    uint32_t hash_count = 0;
    if (!bytes_is(member_text(json_array_get(key_schema, 0), "KeyType"), "HASH"))
        return request_refuse(
            request, "Invalid KeySchema: The first KeySchemaElement is not a HASH key type");
    if (index->local && count == 2 &&
        !bytes_is(member_text(json_array_get(key_schema, 1), "KeyType"), "RANGE"))
        return request_refuse(
            request, "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type");
    for (uint32_t i = 0; i < count; i++) {
        const json_t *element = json_array_get(key_schema, i);
        bool hash = bytes_is(member_text(element, "KeyType"), "HASH");
        hash_count += hash;
        for (uint32_t before = 0; before < i; before++) {
            if (!bytes_equal(member_text(element, "AttributeName"),
                             member_text(json_array_get(key_schema, before), "AttributeName")))
                continue;
            return request_refuse(
                request,
                count == 2 && !hash
                    ? "Both the Hash Key and the Range Key element in the KeySchema have the same "
                      "name"
                    : "The KeySchema contains multiple key attributes with the same name");
        }
        if (hash && range_given)
            return request_refuse(request, INVALID "All HASH key attributes must precede RANGE key "
                                                   "attributes in the KeySchema");
        range_given = range_given || !hash;
    }
    if (hash_count > INDEX_HASH_MAX || count - hash_count > INDEX_RANGE_MAX)
        return op_fail(request->op, API_VALIDATION,
                       INVALID "The KeySchema exceeds the maximum allowed number of %s key "
                               "attributes",
                       hash_count > INDEX_HASH_MAX ? "HASH" : "RANGE");
    return true;
}

static bool read_key(struct request *request, struct definitions *definitions, const json_t *json,
                     struct index_definition *to)
{
    const json_t *key_schema = json_member(json, "KeySchema");
    if (!check_key(request, to, key_schema))
        return false;
    size_t i;
    json_t *element;
    json_array_foreach(key_schema, i, element)
    {
        const struct definition *definition =
            find_definition(definitions, member_text(element, "AttributeName"));
        to->key[i].name = bytes_copy(request->arena, definition->name);
        to->key[i].type = definition->type;
        if (bytes_is(member_text(element, "KeyType"), "HASH"))
            to->hash_count++;
        else
            to->range_count++;
    }
    return true;
}

/* A local index shares the partitions of its table. */
static bool check_local(struct request *request, const struct index_definition *index)
{
    const struct key_schema *table = &request->op->control->key;
    struct bytes hash = index->key[0].name;
    if (!table->has_range)
        return request_refuse(request, INVALID
                              "Table KeySchema does not have a range key, which is required when "
                              "specifying a LocalSecondaryIndex");
    if (!bytes_is(hash, table->hash_name))
        return op_fail(request->op, API_VALIDATION,
                       INVALID "Index KeySchema does not have the same leading hash key as table "
                               "KeySchema for index: %.*s. index hash key: %.*s, table hash key: "
                               "%s",
                       (int)index->name.len, (const char *)index->name.at, (int)hash.len,
                       (const char *)hash.at, table->hash_name);
    return index->range_count > 0 ||
           refuse_named(request,
                        "Index KeySchema does not have a range key for index: ", index->name);
}

static bool read_included(struct request *request, const json_t *names, struct index_definition *to)
{
    struct bytes *included = arena_array(request->arena, struct bytes, json_array_size(names));
    size_t i;
    json_t *name;
    json_array_foreach(names, i, name)
    {
        if (!json_is_string(name))
            return request_refuse(request, INVALID "An element of NonKeyAttributes must not be "
                                                   "null");
        included[i] = json_copy_text(request->arena, name);
        for (size_t before = 0; before < i; before++) {
            if (bytes_equal(included[before], included[i]))
                return refuse_named(request,
                                    "Duplicate element in NonKeyAttributes: ", included[i]);
        }
    }
    to->included = included;
    to->included_count = (uint32_t)json_array_size(names);
    return true;
}

bool request_read_index_projection(struct request *request, const json_t *json,
                                   struct index_definition *to)
{
    const json_t *projection = json_member(json, "Projection");
    const json_t *names = json_member(projection, "NonKeyAttributes");
    struct bytes type = member_text(projection, "ProjectionType");
    if (type.len == 0)
        return request_refuse(request, INVALID "Unknown ProjectionType: null");
    if (bytes_is(type, "INCLUDE")) {
        to->projection = PROJECTION_INCLUDE;
        return names ? read_included(request, names, to)
                     : request_refuse(request, INVALID "ProjectionType is INCLUDE, but "
                                                       "NonKeyAttributes is not specified");
    }
    to->projection = bytes_is(type, "ALL") ? PROJECTION_ALL : PROJECTION_KEYS_ONLY;
    return !names || op_fail(request->op, API_VALIDATION,
                             INVALID "ProjectionType is %.*s, but NonKeyAttributes is specified",
                             (int)type.len, (const char *)type.at);
}

static bool read_units(struct request *request, const json_t *json, struct op_units *ret)
{
    const json_t *throughput = json_member(json, "ProvisionedThroughput");
    ret->given = throughput != NULL;
    return request_read_limits(request, json, member_text(json, "IndexName"), &ret->limits) &&
           (!throughput || request_read_units(request, throughput, &ret->read, &ret->write));
}

/* The name and whether it is local stand in *to already. */
static bool read_index(struct request *request, struct definitions *definitions, const json_t *json,
                       struct index_definition *to)
{
    return read_key(request, definitions, json, to) && (!to->local || check_local(request, to)) &&
           request_read_index_projection(request, json, to);
}

/* ---- CreateTable ---- */

static bool check_name(struct request *request, struct bytes name)
{
    const struct op_control *control = request->op->control;
    for (uint32_t before = 0; before < control->index_count; before++) {
        if (bytes_equal(control->indexes[before].name, name))
            return refuse_named(request, "Duplicate index name: ", name);
    }
    return true;
}

static bool read_list(struct request *request, struct definitions *definitions, const json_t *list,
                      bool local)
{
    struct op_control *control = request->op->control;
    size_t i;
    json_t *json;
    json_array_foreach(list, i, json)
    {
        struct index_definition *index = &control->indexes[control->index_count];
        struct op_units *units = &control->index_units[control->index_count];
        *index = (struct index_definition){
            .name = json_copy_text(request->arena, json_member(json, "IndexName")), .local = local};
        if (!check_name(request, index->name) || !read_index(request, definitions, json, index) ||
            (!local && (!read_units(request, json, units) ||
                        !index_check_units(request->op, index->name, units, control->billing))))
            return false;
        control->index_count++;
    }
    return true;
}

/* How many indexes there are, once their attributes are known to be defined. */
static bool check_counts(struct request *request, const json_t *local, const json_t *global,
                         uint32_t vector_count)
{
    if (local && json_array_size(local) == 0)
        return request_refuse(request, INVALID "List of LocalSecondaryIndexes is empty");
    if (global && json_array_size(global) == 0)
        return request_refuse(request, INVALID "List of GlobalSecondaryIndexes is empty");
    if (json_array_size(local) > INDEXES_LOCAL_MAX)
        return request_refuse(request, INVALID "Number of LocalSecondaryIndexes exceeds per-table "
                                               "limit of 5");
    if (json_array_size(global) + vector_count > INDEXES_GLOBAL_MAX)
        return request_refuse(request, INVALID "GlobalSecondaryIndex count exceeds the per-table "
                                               "limit of 20");
    return true;
}

bool request_read_indexes(struct request *request)
{
    struct op_control *control = request->op->control;
    const json_t *local = json_member(request->body, "LocalSecondaryIndexes");
    const json_t *global = json_member(request->body, "GlobalSecondaryIndexes");
    struct definitions definitions;
    read_definitions(request, &definitions);
    struct index_definition *vectors;
    uint32_t vector_count;
    if (!request_read_vector_indexes(request, &vectors, &vector_count))
        return false;
    for (uint32_t i = 0; i < vector_count; i++)
        use_search_schema(&definitions, &vectors[i]);
    size_t count = json_array_size(local) + json_array_size(global) + vector_count;
    if (!use_key(request, &definitions, json_member(request->body, "KeySchema")) ||
        !use_keys(request, &definitions, local) || !use_keys(request, &definitions, global) ||
        !check_all_used(request, &definitions, count > 0) ||
        !check_counts(request, local, global, vector_count))
        return false;
    if (count == 0)
        return true;
    control->indexes = arena_array(request->arena, struct index_definition, count);
    control->index_units = arena_array(request->arena, struct op_units, count);
    if (!read_list(request, &definitions, local, true) ||
        !read_list(request, &definitions, global, false))
        return false;
    for (uint32_t i = 0; i < vector_count; i++) {
        if (!check_name(request, vectors[i].name))
            return false;
        control->indexes[control->index_count++] = vectors[i];
    }
    return index_check_projected(request->op, control->indexes, control->index_count);
}

/* ---- UpdateTable ---- */

/* The one action of an element of GlobalSecondaryIndexUpdates. */
static bool find_action(struct request *request, const json_t *json, struct op_index_update *to,
                        const json_t **ret)
{
    static const char *const names[] = {[INDEX_UPDATE_CREATE] = "Create",
                                        [INDEX_UPDATE_UPDATE] = "Update",
                                        [INDEX_UPDATE_DELETE] = "Delete"};
    *ret = NULL;
    for (size_t i = 0; i < array_len(names); i++) {
        const json_t *action = json_member(json, names[i]);
        if (!action)
            continue;
        if (*ret)
            return request_refuse(request,
                                  INVALID "Only one global secondary index action is allowed per "
                                          "GlobalSecondaryIndexUpdate object");
        *ret = action;
        to->kind = (unsigned)i;
    }
    return *ret ||
           request_refuse(request, INVALID "One of GlobalSecondaryIndexUpdate.Update, "
                                           "GlobalSecondaryIndexUpdate.Create, "
                                           "GlobalSecondaryIndexUpdate.Delete must not be null");
}

/* An index is created or deleted alone, but for changes of billing and of other indexes. */
static bool check_beside(struct request *request)
{
    const struct op_control *control = request->op->control;
    uint32_t changed = 0;
    for (uint32_t i = 0; i < control->index_update_count; i++)
        changed += control->index_updates[i].kind != INDEX_UPDATE_UPDATE;
    if (changed == 0)
        return true;
    if (json_member(request->body, "ProvisionedThroughput"))
        return request_refuse(request, INVALID "You cannot create or delete index while updating "
                                               "table IOPS");
    if (json_member(request->body, "StreamSpecification"))
        return request_refuse(request, INVALID "You cannot create or delete index while changing "
                                               "stream status");
    return changed == 1 || index_check_refuse_several(request->op);
}

static bool read_creation(struct request *request, const json_t *action,
                          struct index_definition *to)
{
    struct definitions definitions;
    read_definitions(request, &definitions);
    if (definitions.count == 0)
        return refuse_named(request, "AttributeDefinitions is not specified for index: ", to->name);
    definitions.too_many = false; /* superfluous ones are ignored */
    return check_distinct(request, &definitions) &&
           use_key(request, &definitions, json_member(action, "KeySchema")) &&
           read_index(request, &definitions, action, to);
}

static bool read_update(struct request *request, const json_t *json, struct op_index_update *to)
{
    const struct op_control *control = request->op->control;
    const json_t *action;
    if (!find_action(request, json, to, &action))
        return false;
    struct index_definition *index = &to->definition;
    index->name = json_copy_text(request->arena, json_member(action, "IndexName"));
    for (const struct op_index_update *before = control->index_updates; before < to; before++) {
        if (bytes_equal(before->definition.name, index->name))
            return refuse_named(request,
                                "Only one global secondary index update per index is allowed "
                                "simultaneously. Index: ",
                                index->name);
    }
    return read_units(request, action, &to->units) &&
           (to->kind != INDEX_UPDATE_CREATE || read_creation(request, action, index));
}

bool request_read_index_updates(struct request *request)
{
    struct op_control *control = request->op->control;
    const json_t *list = json_member(request->body, "GlobalSecondaryIndexUpdates");
    size_t count = json_array_size(list);
    control->index_updates_given = count > 0;
    if (count > UPDATES_MAX)
        return request_refuse(request, INVALID "GlobalSecondaryIndexUpdates has more elements than "
                                               "a table can have indexes");
    control->index_updates = arena_array(request->arena, struct op_index_update, count);
    size_t i;
    json_t *json;
    json_array_foreach(list, i, json)
    {
        if (!read_update(request, json, &control->index_updates[i]))
            return false;
        control->index_update_count++;
    }
    return request_read_vector_updates(request) && check_beside(request);
}
