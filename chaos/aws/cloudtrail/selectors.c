/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a trail's basic or advanced event selectors, and applies them to events. */

#include "chaos/aws/cloudtrail/cloudtrail.h"

#define INVALID "InvalidEventSelectorsException"
enum { BASIC_MAX = 5, VALUES_MAX = 500, VALUE_BYTES_MAX = 2048 };

static bool ends_with(struct bytes text, struct bytes end)
{
    return text.len >= end.len &&
           bytes_equal(bytes_make(text.at + text.len - end.len, end.len), end);
}

static const struct {
    const char *name, *opposite;
    bool (*holds)(struct bytes value, struct bytes operand);
} conditions[] = {{"Equals", "NotEquals", bytes_equal},
                  {"StartsWith", "NotStartsWith", bytes_starts_with},
                  {"EndsWith", "NotEndsWith", ends_with}};

static bool any_holds(const json_t *object, const char *list, const char *value,
                      bool (*holds)(struct bytes, struct bytes))
{
    json_each(operand, json_object_get(object, list))
        if (holds(bytes_text(value), json_text(operand)))
            return true;
    return false;
}

/* ---- Matching ---- */

/* "arn:aws:dynamodb" stands for all tables. */
static bool names_table(struct bytes arn, struct bytes value)
{
    return bytes_equal(arn, value) ||
           (ends_with(value, bytes_literal(":dynamodb")) && bytes_starts_with(arn, value));
}

static bool basic_matches(const json_t *selector, const json_t *event, const json_t *resource)
{
    if (json_has_text(selector, "ReadWriteType",
                      json_get_flag(event, "readOnly") ? "WriteOnly" : "ReadOnly"))
        return false;
    if (json_get_flag(event, "managementEvent"))
        return json_get_flag(selector, "IncludeManagementEvents") &&
               !any_holds(selector, "ExcludeManagementEventSources",
                          json_get_text_or(event, "eventSource", ""), bytes_equal);
    json_each(wanted, json_object_get(selector, "DataResources"))
        if (json_has_text(wanted, "Type", json_get_text_or(resource, "type", "")) &&
            any_holds(wanted, "Values", json_get_text_or(resource, "ARN", ""), names_table))
            return true;
    return false;
}

static const char *value_of(const char *field, const json_t *event, const json_t *resource)
{
    if (strcmp(field, "readOnly") == 0)
        return json_get_flag(event, field) ? "true" : "false";
    if (strcmp(field, "userIdentity.arn") == 0)
        return json_get_text_or(json_object_get(event, "userIdentity"), "arn", "");
    const char *dot = strchr(field, '.');
    return dot != NULL ? json_get_text_or(resource, dot + 1, "")
                       : json_get_text_or(event, field, "");
}

/* One of the positive conditions must hold, if there are any, and all of the negative ones. */
static bool field_matches(const json_t *field, const char *value)
{
    bool asked = false, held = false;
    for (size_t i = 0; i < array_len(conditions); i++) {
        if (any_holds(field, conditions[i].opposite, value, conditions[i].holds))
            return false;
        asked |= json_array_size(json_object_get(field, conditions[i].name)) > 0;
        held |= any_holds(field, conditions[i].name, value, conditions[i].holds);
    }
    return held || !asked;
}

static bool advanced_matches(const json_t *selector, const json_t *event, const json_t *resource)
{
    json_each(field, json_object_get(selector, "FieldSelectors"))
        if (!field_matches(field, value_of(json_get_text_or(field, "Field", ""), event, resource)))
            return false;
    return true;
}

bool selectors_match(const json_t *selectors, const json_t *event)
{
    const json_t *resources = json_object_get(event, "resources");
    for (size_t i = 0; i == 0 || i < json_array_size(resources); i++) {
        json_each(selector, json_object_get(selectors, "EventSelectors"))
            if (basic_matches(selector, event, json_array_get(resources, i)))
                return true;
        json_each(selector, json_object_get(selectors, "AdvancedEventSelectors"))
            if (advanced_matches(selector, event, json_array_get(resources, i)))
                return true;
    }
    return false;
}

static const json_t *find_field(const json_t *selector, const char *name)
{
    json_each(field, json_object_get(selector, "FieldSelectors"))
        if (json_has_text(field, "Field", name))
            return field;
    return NULL;
}

bool selectors_want_data(const json_t *selectors)
{
    json_each(selector, json_object_get(selectors, "EventSelectors"))
        if (json_array_size(json_object_get(selector, "DataResources")) > 0)
            return true;
    json_each(selector, json_object_get(selectors, "AdvancedEventSelectors"))
        if (field_matches(find_field(selector, "eventCategory"), "Data"))
            return true;
    return false;
}

/* ---- Checking ---- */

static json_t *basic_default(void)
{
    return json_pack("{s:s, s:b, s:[], s:[]}", "ReadWriteType", "All", "IncludeManagementEvents",
                     true, "DataResources", "ExcludeManagementEventSources");
}

json_t *selectors_default(void)
{
    return json_pack("{s:[o]}", "EventSelectors", basic_default());
}

static bool check_values(struct aws_call *call, const json_t *list, uint32_t *count)
{
    json_each(value, list)
        if (json_string_length(value) == 0 || json_string_length(value) > VALUE_BYTES_MAX ||
            ++*count > VALUES_MAX)
            return aws_refuse(
                call, INVALID,
                "Selectors take at most %d values, and each is a text of at most %d bytes.",
                VALUES_MAX, VALUE_BYTES_MAX);
    return true;
}

/* Each event is matched against each of them, also against those without a value. */
static bool check_parts(struct aws_call *call, const json_t *selectors, const char *member)
{
    size_t count = 0;
    json_each(selector, selectors)
        count += json_array_size(json_object_get(selector, member));
    return count <= VALUES_MAX ||
           aws_refuse(call, INVALID, "Selectors take at most %d %s.", VALUES_MAX, member);
}

static bool check_type(struct aws_call *call, const json_t *type)
{
    return bytes_is(json_text(type), "AWS::DynamoDB::Table") ||
           bytes_is(json_text(type), "AWS::DynamoDB::Stream") ||
           aws_refuse(call, INVALID,
                      "Tidemark has data events only of AWS::DynamoDB::Table and "
                      "AWS::DynamoDB::Stream, and not of %s.",
                      json_string_value(type));
}

static bool check_basic(struct aws_call *call, json_t *selector, uint32_t *count)
{
    if (!aws_check(call, selector,
                   "ReadWriteType IncludeManagementEvents? DataResources[ "
                   "ExcludeManagementEventSources[") ||
        !aws_check_word(call, selector, "ReadWriteType", "All ReadOnly WriteOnly"))
        return false;
    json_object_update_missing_new(selector, basic_default());
    json_each(resource, json_object_get(selector, "DataResources"))
        if (!aws_check(call, resource, "Type! Values[") ||
            !check_type(call, json_object_get(resource, "Type")) ||
            !check_values(call, json_object_get(resource, "Values"), count))
            return false;
    return check_values(call, json_object_get(selector, "ExcludeManagementEventSources"), count);
}

static bool check_advanced(struct aws_call *call, json_t *selector, uint32_t *count)
{
    if (!aws_check(call, selector, "Name FieldSelectors[!"))
        return false;
    json_each(field, json_object_get(selector, "FieldSelectors")) {
        if (!aws_check(
                call, field,
                "Field! Equals[ NotEquals[ StartsWith[ NotStartsWith[ EndsWith[ NotEndsWith[") ||
            !aws_check_word(call, field, "Field",
                            "eventCategory eventName eventSource eventType readOnly resources.type "
                            "resources.ARN userIdentity.arn"))
            return false;
        json_each_member(name, list, field)
            if (!check_values(call, list, count))
                return false;
    }
    const json_t *category = find_field(selector, "eventCategory");
    const json_t *types = json_object_get(find_field(selector, "resources.type"), "Equals");
    json_each(type, types)
        if (!check_type(call, type))
            return false;
    return (field_matches(category, "Data") ? category != NULL && json_array_size(types) > 0
                                            : field_matches(category, "Management")) ||
           aws_refuse(
               call, INVALID,
               "A selector needs the eventCategory Management, or Data with a resources.type.");
}

json_t *selectors_read(struct aws_call *call)
{
    json_t *basic = json_object_get(call->body, "EventSelectors");
    json_t *advanced = json_object_get(call->body, "AdvancedEventSelectors");
    bool is_basic = json_array_size(basic) > 0;
    uint32_t count = 0;
    if (is_basic == (json_array_size(advanced) > 0) || json_array_size(basic) > BASIC_MAX)
        return aws_refuse(call, INVALID,
                          "Give either 1 to %d EventSelectors, or AdvancedEventSelectors.",
                          BASIC_MAX);
    if (!check_parts(call, basic, "DataResources") ||
        !check_parts(call, advanced, "FieldSelectors"))
        return NULL;
    json_each(selector, is_basic ? basic : advanced)
        if (!(is_basic ? check_basic : check_advanced)(call, selector, &count))
            return NULL;
    return json_pack("{s:O}", is_basic ? "EventSelectors" : "AdvancedEventSelectors",
                     is_basic ? basic : advanced);
}
