/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/item_form.h"

#include "chaos/base/text/json_get.h"
#include "chaos/tables/item_text.h"
#include "conflict/base/check.h"
#include "region/api/json/json_scan.h"

static bool is_among(struct bytes name, const char *const *names)
{
    while (*names != NULL && !item_text_is_name(name, *names))
        names++;
    return *names != NULL;
}

const char *item_form_key(const struct table_plan *plan)
{
    const json_t *key = json_array_get(json_object_get(plan->create, "KeySchema"), 0);
    return json_get_text(key, "AttributeName");
}

/* A key may have the name of a member that DynamoDB writes beside Item or Items. */
bool item_form_is_item(const struct table_plan *plan, struct bytes object)
{
    static const char *const beside[] = {
        "Item", "Items", "Count", "ScannedCount", "TableName", "NextToken", "LastEvaluatedKey"};
    bool holds = item_text_peek(object, "Item") == '{' || item_text_peek(object, "Items") == '[';
    for (size_t i = 0; i < array_len(beside); i++)
        if (strcmp(item_form_key(plan), beside[i]) == 0 && holds)
            return false;
    return item_text_has(object, item_form_key(plan));
}

bool item_form_has_list(const struct table_plan *plan, struct bytes object)
{
    return item_text_peek(object, plan->name) == '[' ||
           item_text_peek(object, plan->logical_id) == '[';
}

bool item_form_names_table(const struct table_plan *plan, struct bytes name)
{
    const uint8_t *slash =
        bytes_starts_with(name, bytes_literal("\"arn:")) ? memrchr(name.at, '/', name.len) : NULL;
    if (slash != NULL) /* it stands for the opening quote */
        return item_text_is_name(bytes_make(slash, (size_t)(name.at + name.len - slash)),
                                 plan->name);
    return item_text_is_name(name, plan->name) || item_text_is_name(name, plan->logical_id);
}

bool item_form_is_of_dynamodb(struct bytes name)
{
    static const char *const beside[] = {"Count",
                                         "ScannedCount",
                                         "LastEvaluatedKey",
                                         "NextToken",
                                         "ConsumedCapacity",
                                         "UnprocessedKeys",
                                         "ResponseMetadata",
                                         "$metadata",
                                         "TableName",
                                         "ClientRequestToken",
                                         "ReturnConsumedCapacity",
                                         "ReturnItemCollectionMetrics",
                                         NULL};
    return is_among(name, beside);
}

bool item_form_is_wrapper(const struct table_plan *plan, struct bytes object)
{
    static const char *const holders[] = {"Items", "RequestItems", "Responses", "TransactItems",
                                          NULL};
    bool holds = false;
    if (item_form_is_item(plan, object))
        return false;
    for (char before = '{'; json_take(&object, before); before = ',') {
        struct bytes name = json_take_value(&object);
        struct bytes value = json_take(&object, ':') ? json_take_value(&object) : BYTES_NONE;
        if (is_among(name, holders) ||
            (json_take(&value, '[') &&
             (item_form_names_table(plan, name) || item_text_has(value, "PutRequest") ||
              item_text_has(value, "DeleteRequest"))))
            holds = true;
        else if (!item_form_is_of_dynamodb(name))
            return false;
    }
    return holds;
}

/* The name of the first member beside Item that has data. Empty: there is none. */
static struct bytes find_unread(struct bytes request)
{
    for (char before = '{'; json_take(&request, before); before = ',') {
        struct bytes name = json_take_value(&request);
        if (!item_text_is_name(name, "Item") && !item_form_is_of_dynamodb(name))
            return name;
        if (json_take(&request, ':'))
            json_take_value(&request);
    }
    return BYTES_NONE;
}

/* The value of {"Item": VALUE}, which is each line of an export. Empty for any other object. */
static struct bytes find_sole_item(struct bytes object)
{
    if (!json_take(&object, '{') || !bytes_is(json_take_value(&object), "\"Item\"") ||
        !json_take(&object, ':'))
        return BYTES_NONE;
    struct bytes item = json_take_value(&object);
    return json_is_next(&object, '}') ? item : BYTES_NONE;
}

const char *item_form_unwrap(const struct table_plan *plan, struct bytes *element,
                             struct bytes *unread)
{
    static const char *const others[] = {"DeleteRequest", "Delete", "Update", "ConditionCheck",
                                         "Get"};
    if (item_text_has(*element, item_form_key(plan)))
        return NULL;
    struct bytes item = find_sole_item(*element); /* each question below scans the whole element */
    if (item.len > 0) {
        *element = item;
        return NULL;
    }
    for (size_t i = 0; i < array_len(others); i++)
        if (item_text_has(*element, others[i]))
            return "an entry of this request puts no item: take out each Delete, Update, Get and "
                   "ConditionCheck";
    if (item_text_has(*element, "eventName") && item_text_has(*element, "dynamodb"))
        return "this is a stream's record, not an item: give a list of the records' NewImage";
    const char *put = item_text_has(*element, "Put") ? "Put" : "PutRequest";
    if (item_text_has(*element, put) && item_text_count_members(*element) > 1)
        return "this entry has more than one request: is a },{ missing?";
    if (item_text_has(*element, put))
        *element = item_text_member(*element, put);
    if (!item_text_has(*element, "Item"))
        return *element->at == '{' ? NULL : ITEM_FORM_EXPECTED;
    struct bytes table = item_text_member(*element, "TableName");
    *unread = find_unread(*element);
    *element = item_text_member(*element, "Item");
    return table.len == 0 || item_form_names_table(plan, table)
               ? NULL
               : "this request names another table: give each table a file of its own";
}
