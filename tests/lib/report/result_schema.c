/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the published schema of result.json from the tables of result.c. */

#include "tests/lib/report/result_schema.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/base/text/text_output.h"
#include "chaos/history/history.h"
#include "chaos/report/report.h"
#include "conflict/base/check.h"

/* {"enum": the words of a text}; a word of digits is a number. */
static json_t *choice(const char *words)
{
    json_t *list = json_array();
    while (*words != 0) {
        size_t len = strcspn(words, " ");
        char *end;
        long number = strtol(words, &end, 10);
        json_array_append_new(list,
                              end == words + len ? json_integer(number) : json_stringn(words, len));
        words += len + (words[len] == ' ');
    }
    return json_pack("{s:o}", "enum", list);
}

static json_t *choice_of(const char *const *names)
{
    json_t *list = json_array();
    for (; *names != NULL; names++)
        json_array_append_new(list, json_string(*names));
    return json_pack("{s:o}", "enum", list);
}

static json_t *schema_of(const char *type)
{
    static const struct {
        const char *type, *schema;
    } simple[] = {
        {"text", "{\"type\":\"string\"}"},
        {"text?", "{\"type\":[\"string\",\"null\"]}"},
        {"truth", "{\"type\":\"boolean\"}"},
        {"truth?", "{\"type\":[\"boolean\",\"null\"]}"},
        {"count", "{\"type\":[\"integer\",\"string\"],\"minimum\":0,\"pattern\":\"^[0-9]+$\"}"},
        {"count?",
         "{\"type\":[\"integer\",\"string\",\"null\"],\"minimum\":0,\"pattern\":\"^[0-9]+$\"}"},
        {"moment", "{\"type\":\"integer\"}"},
        {"moment?", "{\"type\":[\"integer\",\"null\"]}"},
        {"number?", "{\"type\":[\"number\",\"null\"]}"},
        {"texts", "{\"type\":\"array\",\"items\":{\"type\":\"string\"}}"},
        {"points", "{\"type\":\"array\",\"items\":{\"type\":\"array\",\"minItems\":2,"
                   "\"maxItems\":2,\"items\":{\"type\":[\"number\",\"string\"]}}}"},
        {"figures", "{\"type\":\"object\",\"additionalProperties\":{\"type\":[\"integer\","
                    "\"string\",\"null\"]}}"},
        {"object", "{}"},
        {"list", "{\"type\":\"array\",\"items\":{}}"},
    };
    if (strncmp(type, "enum ", 5) == 0)
        return choice(type + 5);
    if (strcmp(type, "kinds") == 0)
        return choice_of(history_kinds);
    if (strcmp(type, "reasons") == 0)
        return choice_of(&history_reasons[HISTORY_REASON_NONE + 1]);
    for (size_t i = 0; i < array_len(simple); i++)
        if (strcmp(simple[i].type, type) == 0)
            return json_loads(simple[i].schema, 0, NULL);
    check_unreachable();
}

/* Every member is required, and no other is allowed. */
static void describe(json_t *object, const struct result_member *member)
{
    json_t *properties = json_object(), *required = json_array();
    for (; member->key != NULL; member++) {
        json_t *schema = schema_of(member->type), *items = json_object_get(schema, "items");
        if (member->members != NULL)
            describe(items != NULL ? items : schema, member->members);
        if (*member->help != 0)
            json_object_set_new(schema, "description", json_string(member->help));
        check(json_object_set_new(properties, member->key, schema) == 0);
        json_array_append_new(required, json_string(member->key));
    }
    json_object_update_new(object,
                           json_pack("{ss,so,so,sb}", "type", "object", "properties", properties,
                                     "required", required, "additionalProperties", false));
}

void report_result_schema(struct buf *to)
{
    json_t *schema =
        json_pack("{s:s, s:s}", "$schema", "https://json-schema.org/draft/2020-12/schema", "title",
                  "The result of a Tidemark run");
    describe(schema, result_members);
    text_document_take(schema, to);
}
