/* SPDX-License-Identifier: Apache-2.0 */
/* See api_fault.h. An unknown member is refused: a misspelt `table` would strike all tables. */

#include "chaos/cluster/config/api_fault.h"

#include <stdio.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/config/setting.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

#define PERCENT_MIN 0.001
enum { ECHO_MAX = 80 };

/* ---- Reading ---- */

bool api_fault_find_verb(const char *word, enum api_fault_verb *ret)
{
    static const char *const verbs[] = {"fail", "throttle", "heal", "delay"};
    for (enum api_fault_verb verb = API_FAULT_FAIL; verb < array_len(verbs); verb++) {
        if (strcmp(word, verbs[verb]) == 0) {
            *ret = verb;
            return true;
        }
    }
    return false;
}

static bool refuse(struct buf *error, const char *expected, const json_t *came)
{
    char *text cleanup(text_release) =
        json_dumps(came, JSON_ENCODE_ANY | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(6));
    return text_fail(error, "expected %s, but got %.*s%s", expected, ECHO_MAX,
                     text != NULL ? text : "no JSON",
                     text != NULL && strlen(text) > ECHO_MAX ? "..." : "");
}

static bool read_error(enum api_fault_verb verb, const json_t *name, struct buf *error,
                       struct api_fault *fault)
{
    fault->error = faults_find_error(json_string_value(name));
    if (verb == API_FAULT_THROTTLE && fault->error != API_THROTTLED &&
        fault->error != API_THROTTLING)
        return refuse(error, "ProvisionedThroughputExceededException or ThrottlingException", name);
    return fault->error != API_OK ||
           refuse(error, "an error's name, such as ServiceUnavailableException", name);
}

static bool read_operations(const json_t *names, struct buf *error, struct api_fault *fault)
{
    json_each(name, names) {
        enum op_kind kind =
            op_find(bytes_text(json_is_string(name) ? json_string_value(name) : ""));
        if (kind == OP_KIND_COUNT)
            return refuse(error, "an operation's name, such as PutItem", name);
        op_set_add(&fault->operations, kind);
    }
    return !op_set_is_empty(&fault->operations) ||
           refuse(error, "a list of operations' names", names);
}

static bool read_table(const json_t *name, struct buf *error, struct api_fault *fault)
{
    if (!json_is_string(name) || !table_name_allowed(json_string_value(name)))
        return refuse(error, TABLE_NAME_EXPECTED, name);
    snprintf(fault->table, sizeof(fault->table), "%s", json_string_value(name));
    return true;
}

static bool read_percent(enum api_fault_verb verb, const json_t *number, struct buf *error,
                         struct api_fault *fault)
{
    if (verb == API_FAULT_HEAL)
        return refuse(error, "no percent with heal", number);
    fault->percent = json_number_value(number);
    return (fault->percent >= PERCENT_MIN && fault->percent <= 100) ||
           refuse(error, "a percent from 0.001 to 100", number);
}

/* The text of {"S": text}, {"N": text} or {"B": text}; NULL: it is none of these. */
static json_t *typed_text(json_t *value)
{
    const char *type = json_object_iter_key(json_object_iter(value));
    if (json_object_size(value) != 1 || strlen(type) != 1 || strchr("SNB", type[0]) == NULL)
        return NULL;
    json_t *text = json_object_get(value, type);
    return json_is_string(text) ? text : NULL;
}

/* `tidemark keys` prints a key as {"pk":{"S":"a"}}. This replaces such a key by its value. */
static bool unwrap_key(json_t *members, struct buf *error)
{
    const char *key = json_get_text(members, "key");
    json_t *printed cleanup(json_release) = key == NULL ? NULL : json_loads(key, 0, NULL);
    json_t *value = typed_text(json_object_iter_value(json_object_iter(printed)));
    if (value != NULL && json_object_size(printed) > 1)
        return refuse(error, "only the partition key's value, such as --key 42", printed);
    if (value == NULL)
        value = typed_text(printed);
    if (value != NULL)
        json_object_set(members, "key", value);
    return true;
}

/* The members are added one by one, so that an error can show the one at fault. */
static bool read_aim(enum api_fault_verb verb, const json_t *body, struct buf *error,
                     struct api_fault *fault)
{
    static const char *const names[] = {"key", "index", "reason"};
    json_t *members cleanup(json_release) = json_object();
    for (size_t i = 0; i < array_len(names); i++) {
        json_t *member = json_object_get(body, names[i]);
        if (member == NULL)
            continue;
        if (verb == API_FAULT_FAIL)
            return refuse(error, "a reason, an index or a key only with throttle or heal", member);
        json_object_set(members, names[i], member);
        if (i == 0 && !unwrap_key(members, error))
            return false;
        const char *expected = throttle_aim_read(members, &fault->aim);
        if (expected != NULL)
            return refuse(error, expected, member);
    }
    const json_t *name = json_object_get(body, "error");
    return name == NULL || !throttle_aim_is_set(&fault->aim) ||
           refuse(error, "no error beside a reason, an index or a key: the reason decides it",
                  name);
}

static bool check_reach(const struct api_fault *fault, const json_t *operations, struct buf *error)
{
    struct buf expected cleanup(buf_deinit) = {0};
    const char *before = "an operation that this reason, index or key can throttle (";
    for (enum op_kind kind = 0; kind < OP_KIND_COUNT; kind++) {
        if (!throttle_aim_reaches(&fault->aim, kind))
            continue;
        if (op_set_has(&fault->operations, kind))
            return true;
        buf_printf(&expected, "%s%s", before, op_name(kind));
        before = ", ";
    }
    buf_append_u8(&expected, ')');
    return refuse(error, buf_text(&expected), operations);
}

/* Reads the members that choose the requests. Each may be NULL. */
static bool read_scope(enum api_fault_verb verb, const json_t *operations, const json_t *table,
                       const json_t *percent, struct buf *error, struct api_fault *fault)
{
    return (operations == NULL || read_operations(operations, error, fault)) &&
           (table == NULL || read_table(table, error, fault)) &&
           (percent == NULL || read_percent(verb, percent, error, fault));
}

static bool read_delay(json_t *body, struct buf *error, struct api_fault *ret)
{
    json_t *operations = NULL, *table = NULL, *percent = NULL;
    json_int_t delay_ms = 0, jitter_ms = 0;
    if (json_unpack(body, "{s:I, s?I, s?o, s?o, s?o !}", "delay_ms", &delay_ms, "jitter_ms",
                    &jitter_ms, "operations", &operations, "table", &table, "percent",
                    &percent) != 0)
        return refuse(
            error, "a whole delay_ms, and any of jitter_ms, operations, table and percent", body);
    if (delay_ms < 1 || delay_ms > SETTING_MS_MAX || jitter_ms < 0 || jitter_ms > SETTING_MS_MAX)
        return refuse(error, "a delay from 1 ms to 1 h, and a jitter of at most 1 h", body);
    struct api_fault fault = {
        .percent = 100, .delay_ms = (uint32_t)delay_ms, .jitter_ms = (uint32_t)jitter_ms};
    if (!read_scope(API_FAULT_DELAY, operations, table, percent, error, &fault))
        return false;
    *ret = fault;
    return true;
}

bool api_fault_read(enum api_fault_verb verb, json_t *body, struct buf *error,
                    struct api_fault *ret)
{
    static const enum api_error usual[] = {[API_FAULT_FAIL] = API_INTERNAL,
                                           [API_FAULT_THROTTLE] = API_THROTTLED,
                                           [API_FAULT_HEAL] = API_OK};
    if (verb == API_FAULT_DELAY)
        return read_delay(body, error, ret);
    struct api_fault fault = {.error = usual[verb], .percent = 100};
    json_t *name = NULL, *operations = NULL, *table = NULL, *percent = NULL;
    json_t *aim; /* read_aim reads these members */
    if (json_unpack(body, "{s?o, s?o, s?o, s?o, s?o, s?o, s?o !}", "error", &name, "operations",
                    &operations, "table", &table, "percent", &percent, "reason", &aim, "index",
                    &aim, "key", &aim) != 0)
        return refuse(error,
                      "an object with any of error, operations, table and percent, or of reason, "
                      "index and key",
                      body);
    if (!read_aim(verb, body, error, &fault) ||
        (name != NULL && !read_error(verb, name, error, &fault)) ||
        !read_scope(verb, operations, table, percent, error, &fault))
        return false;
    if (verb == API_FAULT_THROTTLE && operations != NULL && throttle_aim_is_set(&fault.aim) &&
        !check_reach(&fault, operations, error))
        return false;
    *ret = fault;
    return true;
}

/* ---- The list ---- */

static bool agrees(const struct api_fault *fault, const struct api_fault *like)
{
    return throttle_aim_agrees(&fault->aim, &like->aim) &&
           (like->error == API_OK || like->error == fault->error) &&
           (op_set_is_empty(&like->operations) ||
            op_set_equal(&like->operations, &fault->operations)) &&
           (like->table[0] == 0 || strcmp(like->table, fault->table) == 0);
}

bool api_fault_add(struct api_fault_list *list, const struct api_fault *fault)
{
    uint32_t at = 0;
    while (at < list->count && !(agrees(&list->at[at], fault) && agrees(fault, &list->at[at])))
        at++;
    if (at == FAULTS_STANDING_MAX)
        return false;
    list->count += at == list->count;
    memmove(list->at + 1, list->at, at * sizeof(*fault));
    list->at[0] = *fault;
    return true;
}

void api_fault_heal(struct api_fault_list *list, const struct api_fault *like)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->count; i++)
        if (!agrees(&list->at[i], like))
            list->at[kept++] = list->at[i];
    list->count = kept;
}

/* ---- Writing ---- */

/* Adds the members that a Region's rule and the control API have in common. */
static json_t *describe(const struct api_fault *fault, json_t *object)
{
    if (throttle_aim_is_set(&fault->aim))
        throttle_aim_write(&fault->aim, object);
    else if (fault->delay_ms > 0)
        json_object_update_new(object, json_pack("{s:i, s:i}", "delay_ms", (int)fault->delay_ms,
                                                 "jitter_ms", (int)fault->jitter_ms));
    else
        json_object_set_new(object, "error", json_string(api_error_name(fault->error)));
    if (fault->table[0] != 0)
        json_object_set_new(object, "table", json_string(fault->table));
    if (op_set_is_empty(&fault->operations))
        return object;
    json_t *names = json_array();
    for (enum op_kind kind = 0; kind < OP_KIND_COUNT; kind++)
        if (op_set_has(&fault->operations, kind))
            json_array_append_new(names, json_string(op_name(kind)));
    json_object_set_new(object, "operations", names);
    return object;
}

json_t *api_fault_json(const struct api_fault_list *list)
{
    json_t *all = json_array();
    for (const struct api_fault *fault = list->at; fault < list->at + list->count; fault++)
        json_array_append_new(all, describe(fault, json_pack("{s:f}", "percent", fault->percent)));
    return all;
}

char *api_fault_rules(const struct api_fault_list *list)
{
    json_t *rules = json_array(), *body cleanup(json_release) = json_pack("{s:o}", "faults", rules);
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->at[i].delay_ms > 0)
            continue;
        const char *kind = throttle_aim_is_set(&list->at[i].aim) ? "throttle" : "error";
        json_t *rule = json_pack("{s:o, s:s, s:f}", "id", json_sprintf("%u", i), "kind", kind,
                                 "share", list->at[i].percent / 100);
        json_array_append_new(rules, describe(&list->at[i], rule));
    }
    char *text = json_dumps(body, JSON_COMPACT);
    check(text != NULL);
    return text;
}
