/* SPDX-License-Identifier: Apache-2.0 */
/* A model of NoSQL Workbench has its tables under DataModel. Keys carry their types, and sample
 * items stand in a table or in its facets. A table's capacity also applies to its indexes. */

#include "chaos/template/translate.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "chaos/tables/item_text.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* Adds to `types` the attributes that it lacks. The parts of a key may be lists. */
static json_t *key_schema(const json_t *owner, json_t *types)
{
    static const char *const parts[][2] = {{"PartitionKey", "HASH"}, {"SortKey", "RANGE"}};
    json_t *schema = json_array();
    for (size_t i = 0; i < array_len(parts); i++) {
        json_t *part = json_object_get(json_object_get(owner, "KeyAttributes"), parts[i][0]);
        for (size_t j = 0; j < (json_is_array(part) ? json_array_size(part) : 1); j++) {
            json_t *key = json_is_array(part) ? json_array_get(part, j) : part;
            const char *name = json_get_text(key, "AttributeName");
            if (name == NULL || *name == 0)
                continue;
            json_array_append_new(
                schema, json_pack("{s:s, s:s}", "AttributeName", name, "KeyType", parts[i][1]));
            if (json_object_get(types, name) == NULL)
                json_object_set(types, name, key);
        }
    }
    return schema;
}

/* Workbench's names for auto scaling, as the lists that `tables save` writes. */
static void add_scaling(json_t *description, const char *table, const json_t *capacity)
{
    static const char *const kinds[][2] = {
        {"AutoScalingRead", "dynamodb:table:ReadCapacityUnits"},
        {"AutoScalingWrite", "dynamodb:table:WriteCapacityUnits"}};
    json_t *targets = json_array(), *policies = json_array();
    for (size_t i = 0; i < array_len(kinds); i++) {
        const json_t *scaling = json_object_get(capacity, kinds[i][0]);
        json_t *target cleanup(json_release) =
            json_pack("{s:s+, s:s, s:O*}", "ResourceId", "table/", table, "ScalableDimension",
                      kinds[i][1], "TargetTrackingScalingPolicyConfiguration",
                      json_object_get(scaling, "ScalingPolicyConfiguration"));
        if (json_object_update(target, json_object_get(scaling, "ScalableTargetRequest")) == 0) {
            json_array_append(targets, target);
            json_array_append(policies, target);
        }
    }
    json_object_set_new(description, "ScalableTargets", targets);
    json_object_set_new(description, "ScalingPolicies", policies);
}

static json_t *indexes_of(const json_t *model, const char *key, json_t *types, json_t *units)
{
    json_t *indexes = json_array();
    const json_t *list = json_object_get(model, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *index = json_array_get(list, i);
        json_array_append_new(indexes, json_pack("{s:O*, s:o, s:O*, s:O*}", "IndexName",
                                                 json_object_get(index, "IndexName"), "KeySchema",
                                                 key_schema(index, types), "Projection",
                                                 json_object_get(index, "Projection"),
                                                 "ProvisionedThroughput", units));
    }
    return indexes;
}

static json_t *describe(const json_t *model)
{
    const json_t *capacity = json_object_get(model, "ProvisionedCapacitySettings");
    json_t *units = json_object_get(capacity, "ProvisionedThroughput"), *key;
    json_t *types cleanup(json_release) = json_object();
    json_t *schema = key_schema(model, types), *definitions = json_array();
    bool on_demand = units == NULL ||
                     bytes_is(json_text(json_object_get(model, "BillingMode")), "PAY_PER_REQUEST");
    const char *name = json_get_text(model, "TableName"), *attribute;
    json_t *description = json_pack(
        "{s:{s:s*, s:o, s:o, s:o, s:o, s:s, s:O*}}", "Table", "TableName", name, "KeySchema",
        schema, "AttributeDefinitions", definitions, "GlobalSecondaryIndexes",
        indexes_of(model, "GlobalSecondaryIndexes", types, units), "LocalSecondaryIndexes",
        indexes_of(model, "LocalSecondaryIndexes", types, NULL), "BillingMode",
        on_demand ? "PAY_PER_REQUEST" : "PROVISIONED", "ProvisionedThroughput", units);
    json_object_foreach(types, attribute, key)
    {
        json_array_append(definitions, key);
    }
    add_scaling(description, name != NULL ? name : "", capacity);
    return description;
}

/* The only member of a value that is not null. NULL: there is none, or there are several. */
static const struct node *content_of(const struct node *value)
{
    const struct node *content = NULL;
    for (const struct node *at = value->kind == NODE_MAP ? value->first : NULL; at; at = at->next) {
        if (node_is_null(at))
            continue;
        if (content != NULL)
            return NULL;
        content = at;
    }
    return content;
}

/* Whether the content, which may be NULL, is a map under M or a list under L. */
static bool is_document(const struct node *content)
{
    return content != NULL && content->kind != NODE_SCALAR &&
           strcmp(content->key, content->kind == NODE_MAP ? "M" : "L") == 0;
}

/* Whether the value has the form of DynamoDB JSON throughout. */
static bool has_types(const struct node *value)
{
    const struct node *content = content_of(value);
    if (content == NULL || (content->kind == NODE_MAP && !is_document(content)))
        return false;
    if (!is_document(content)) {
        char *word cleanup(text_release) = text_new(" %s ", content->key);
        return strstr(content->kind == NODE_LIST ? " SS NS BS " : " S N B BOOL NULL ", word) !=
               NULL;
    }
    bool some = content->count == 0;
    for (const struct node *at = content->first; at != NULL; at = at->next) {
        if (!node_is_null(at) && !has_types(at))
            return false;
        some |= !node_is_null(at);
    }
    return some;
}

/* Workbench keeps the text of a map or a list as the user has typed it: in DynamoDB JSON, in plain
 * JSON, or with a second wrapper. *doubtful is set if plain JSON has a part that looks typed. */
static json_t *read_value(const struct node *value, bool *doubtful)
{
    const struct node *content = content_of(value);
    if (content == NULL || has_types(value))
        return translate_node(value);
    const struct node *inner = content_of(content);
    if (is_document(inner) && strcmp(inner->key, content->key) == 0)
        return read_value(content, doubtful);
    if (!is_document(content))
        return translate_node(value);
    struct buf plain cleanup(buf_deinit) = {0}, typed cleanup(buf_deinit) = {0};
    buf_append_text(&plain, "{\"value\":");
    translate_write_plain(content, &plain);
    buf_append_u8(&plain, '}');
    *doubtful |= item_text_add_types(buf_view(&plain), &typed);
    json_t *item cleanup(json_release) = json_loadb((const char *)typed.at, typed.len, 0, NULL);
    /* Past the limit of an item's text, the item is refused as it is written. */
    return item != NULL ? json_incref(json_object_get(item, "value")) : translate_node(value);
}

static void add_items(struct reader *reader, struct table_plans *plans, struct table_plan *plan,
                      const struct node *owner)
{
    const struct node *items = node_find(owner, "TableData");
    for (const struct node *at = items != NULL ? items->first : NULL; at != NULL; at = at->next) {
        struct buf text cleanup(buf_deinit) = {0};
        if (!reader_wants(reader, at, NODE_MAP, "an item"))
            continue;
        json_t *item cleanup(json_release) = json_object();
        bool doubtful = false;
        for (const struct node *value = at->first; value != NULL; value = value->next)
            json_object_set_new(item, value->key, read_value(value, &doubtful));
        if (doubtful)
            plans_note_at(plans, reader->file, at->line, plan->name,
                          "a map or list of this item is partly plain JSON, so values such as "
                          "{\"N\": \"1\"} in it are loaded as maps");
        json_append(item, &text);
        translate_add_item(reader, plan, at->line, buf_view(&text));
    }
}

static void note_keys(struct table_plans *plans, const char *file, const char *name,
                      const struct node *table)
{
    static const char *const of_table[] = {
        "TableName",         "KeyAttributes", "NonKeyAttributes",           "TableFacets",
        "TableData",         "DataAccess",    "GlobalSecondaryIndexes",     "LocalSecondaryIndexes",
        "SampleDataFormats", "BillingMode",   "ProvisionedCapacitySettings"};
    static const char *const lists[] = {"TableFacets", "GlobalSecondaryIndexes",
                                        "LocalSecondaryIndexes"};
    static const char *const of_element[] = {
        "FacetName",         "KeyAttributeAlias", "TableData",     "NonKeyAttributes", "DataAccess",
        "SampleDataFormats", "IndexName",         "KeyAttributes", "Projection"};
    static const char *const of_key[] = {"PartitionKey", "SortKey"};
    unread_note_keys(plans, file, name, table, of_table, array_len(of_table));
    unread_note_keys(plans, file, name, node_find(table, "KeyAttributes"), of_key,
                     array_len(of_key));
    for (size_t i = 0; i < array_len(lists); i++) {
        const struct node *list = node_find(table, lists[i]);
        for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next) {
            unread_note_keys(plans, file, name, at, of_element, array_len(of_element));
            unread_note_keys(plans, file, name, node_find(at, "KeyAttributes"), of_key,
                             array_len(of_key));
        }
    }
}

static void read_table(struct reader *reader, struct template_scope *scope,
                       const struct node *table)
{
    json_t *model cleanup(json_release) = translate_node(table);
    json_t *description cleanup(json_release) = describe(model);
    struct table_plan *plan = translate_read(reader, scope, description, "DataModel", table->line);
    const struct node *facets = node_find(table, "TableFacets");
    if (plan == NULL)
        return;
    note_keys(scope->plans, reader->file, plan->name, table);
    add_items(reader, scope->plans, plan, table);
    for (const struct node *at = facets != NULL ? facets->first : NULL; at; at = at->next)
        add_items(reader, scope->plans, plan, at);
}

void workbench_read(struct reader *reader, struct template_scope *scope,
                    const struct node *document)
{
    const struct node *tables = node_find(document, "DataModel");
    if (tables == NULL)
        read_table(reader, scope, document);
    else if (reader_wants(reader, tables, NODE_LIST, "a list of tables"))
        for (const struct node *table = tables->first; table != NULL; table = table->next)
            read_table(reader, scope, table);
}
