/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the list of rules; faults_strike.c applies them. A list is taken whole or not at
 * all. */

#include "region/api/harness/faults.h"

#include <inttypes.h>
#include <stdio.h>

#include <jansson.h>

#include "conflict/region_id.h"
#include "region/item/item_json.h"

enum { DELAY_MS_MAX = 3600000 };

static const char *const kind_names[] = {"loss",    "duplicate", "corrupt", "reorder",
                                         "clients", "error",     "throttle"};
static const char *const how_names[] = {"cut", "blackhole", "refuse", "reset", "dns"};

void faults_init(struct faults *faults, uint64_t seed)
{
    faults->count = faults->ended_count = faults->standing_count = 0; /* the rules are large */
    rng_init(&faults->rng, seed);
}

/* ---- Reading ---- */

static const char *text_of(const json_t *rule, const char *name)
{
    return json_string_value(json_object_get(rule, name));
}

/* The place of the member's text in the list. False when it is missing or none of them. */
static bool read_choice(const json_t *rule, const char *name, const char *const *names,
                        size_t count, unsigned *ret)
{
    const char *text = text_of(rule, name);
    for (size_t i = 0; text && i < count; i++) {
        if (strcmp(text, names[i]) == 0) {
            *ret = (unsigned)i;
            return true;
        }
    }
    return false;
}

enum api_error faults_find_error(const char *name)
{
    for (enum api_error error = API_OK + 1; name && error < API_ERROR_COUNT; error++)
        if (strcmp(name, api_error_name(error)) == 0)
            return error;
    return API_OK;
}

static bool read_operations(const json_t *json, struct op_set *ret)
{
    const json_t *list = json_object_get(json, "operations"), *at;
    size_t i;
    if (!list)
        return true;
    if (!json_is_array(list))
        return false;
    json_array_foreach(list, i, at)
    {
        enum op_kind kind =
            json_is_string(at) ? op_find(bytes_text(json_string_value(at))) : OP_KIND_COUNT;
        if (kind == OP_KIND_COUNT)
            return false;
        op_set_add(ret, kind);
    }
    return true;
}

static bool read_share(const json_t *json, double *ret)
{
    const json_t *share = json_object_get(json, "share");
    *ret = share ? json_number_value(share) : 1;
    return (!share || json_is_number(share)) && *ret > 0 && *ret <= 1;
}

static bool read_direct(const json_t *json, bool *ret)
{
    const json_t *direct = json_object_get(json, "direct");
    *ret = json_is_true(direct);
    return !direct || json_is_boolean(direct);
}

static bool read_table(const json_t *json, struct fault_rule *rule)
{
    const json_t *table = json_object_get(json, "table");
    size_t len = json_string_length(table);
    if (len == 0 || len > TABLE_NAME_MAX)
        return !table;
    memcpy(rule->table, json_string_value(table), len);
    return true;
}

static const char *read_message(const json_t *json, struct fault_rule *rule)
{
    const char *peer = text_of(json, "peer");
    const json_t *correlation = json_object_get(json, "correlation");
    rule->correlation = json_number_value(correlation);
    if (correlation &&
        (!json_is_number(correlation) || !(rule->correlation >= 0 && rule->correlation < 1)))
        return "correlation is to be from 0 to below 1";
    if (peer && (rule->peer = region_id_find(bytes_text(peer))) == REGION_ID_NONE)
        return "peer is to be the name of a Region";
    if (!read_share(json, &rule->share))
        return "share is to be above 0 and at most 1";
    const json_t *delay = json_object_get(json, "delay_ms");
    if (rule->kind != FAULTS_REORDER)
        return delay ? "only a rule of kind reorder has delay_ms" : NULL;
    json_int_t value = json_integer_value(delay);
    if (!json_is_integer(delay) || value < 1 || value > DELAY_MS_MAX)
        return "delay_ms is to be a whole number from 1 to 3600000";
    rule->delay_ms = (uint64_t)value;
    return NULL;
}

static const char *read_requests(const json_t *json, struct fault_rule *rule)
{
    if (!read_operations(json, &rule->operations))
        return "operations is to be a list of operations' names, such as PutItem";
    if (!read_table(json, rule))
        return "table is to be a text of 1 to 255 bytes";
    return read_share(json, &rule->share) ? NULL : "share is to be above 0 and at most 1";
}

static const char *read_body(const json_t *json, struct fault_rule *rule)
{
    unsigned how;
    switch (rule->kind) {
    case FAULTS_LOSS:
    case FAULTS_DUPLICATE:
    case FAULTS_CORRUPT:
    case FAULTS_REORDER:
        return read_message(json, rule);
    case FAULTS_CLIENTS:
        if (!read_choice(json, "how", how_names, sizeof(how_names) / sizeof(*how_names), &how))
            return "how is to be cut, blackhole, refuse, reset or dns";
        rule->how = (enum faults_how)how;
        return read_direct(json, &rule->direct) ? NULL : "direct is to be true or false";
    case FAULTS_ERROR:
        rule->error = faults_find_error(text_of(json, "error"));
        if (rule->error == API_OK)
            return "error is to be an error's name, such as InternalServerError";
        return read_requests(json, rule);
    case FAULTS_THROTTLE:
        return read_requests(json, rule);
    }
    return "unknown";
}

/* NULL, or what is wrong. */
static const char *read_rule(const json_t *json, struct fault_rule *rule)
{
    static const char *const members[] = {
        "id",    "kind",        "how",    "error", "operations", "delay_ms", "peer",
        "share", "correlation", "direct", "table", "reason",     "index",    "key"};
    const char *id = text_of(json, "id");
    size_t known = 0;
    unsigned kind;
    if (!json_is_object(json))
        return "each fault is to be an object";
    for (size_t i = 0; i < sizeof(members) / sizeof(*members); i++)
        known += json_object_get(json, members[i]) != NULL;
    if (known != json_object_size(json))
        return "it has members that no fault has";
    if (!id || *id == 0 || strlen(id) > FAULTS_ID_MAX)
        return "id is to be a text of 1 to 64 bytes";
    if (!read_choice(json, "kind", kind_names, sizeof(kind_names) / sizeof(*kind_names), &kind))
        return "kind is to be loss, duplicate, corrupt, reorder, clients, error or throttle";
    *rule = (struct fault_rule){.kind = (enum faults_kind)kind};
    snprintf(rule->id, sizeof(rule->id), "%s", id);
    const char *expected = throttle_aim_read(json, &rule->aim);
    if (expected)
        return expected;
    if (kind != FAULTS_THROTTLE && throttle_aim_is_set(&rule->aim))
        return "only a rule of kind throttle has reason, index or key";
    return read_body(json, rule);
}

static struct fault_rule *find(struct fault_rule *rules, uint32_t count,
                               const struct fault_rule *like)
{
    for (uint32_t i = 0; i < count; i++) {
        if (rules[i].kind == like->kind && strcmp(rules[i].id, like->id) == 0)
            return &rules[i];
    }
    return NULL;
}

static void replace(struct faults *faults, struct fault_rule *rules, uint32_t count,
                    uint64_t newest_connection)
{
    uint32_t old_count = faults->count - faults->standing_count;
    faults->ended_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct fault_rule *before = find(faults->rules, old_count, &rules[i]);
        rules[i].since = before ? before->since : newest_connection;
        rules[i].hits = before ? before->hits : 0;
        rules[i].closed = before ? before->closed : 0;
    }
    for (uint32_t i = 0; i < old_count; i++) {
        if (!find(rules, count, &faults->rules[i]))
            faults->ended[faults->ended_count++] = faults->rules[i];
    }
    memmove(faults->rules + count, faults->rules + old_count,
            faults->standing_count * sizeof(*rules));
    memcpy(faults->rules, rules, count * sizeof(*rules));
    faults->count = count + faults->standing_count;
}

static bool read_rules(struct bytes body, struct buf *error, struct fault_rule rules[FAULTS_MAX],
                       uint32_t *ret_count)
{
    json_t *root = json_loadb((const char *)body.at, body.len, JSON_REJECT_DUPLICATES, NULL), *at;
    const json_t *list = json_object_get(root, "faults");
    const char *wrong = NULL;
    size_t i, count = json_array_size(list);
    if (!json_is_array(list) || json_object_size(root) != 1)
        wrong = "a JSON object with the list `faults` is expected";
    else if (count > FAULTS_MAX)
        wrong = "at most 64 faults can be set";
    if (!wrong) {
        json_array_foreach(list, i, at)
        {
            wrong = read_rule(at, &rules[i]);
            if (!wrong && find(rules, (uint32_t)i, &rules[i]))
                wrong = "two faults of one kind have the same id";
            if (wrong)
                break;
        }
    }
    json_decref(root);
    if (wrong)
        buf_append_text(error, wrong);
    else
        *ret_count = (uint32_t)count;
    return !wrong;
}

bool faults_set(struct faults *faults, struct bytes body, uint64_t newest_connection,
                struct buf *error)
{
    struct fault_rule rules[FAULTS_MAX];
    uint32_t count = 0;
    if (!read_rules(body, error, rules, &count))
        return false;
    replace(faults, rules, count, newest_connection);
    return true;
}

bool faults_set_standing(struct faults *faults, struct bytes body, struct buf *error)
{
    struct fault_rule rules[FAULTS_MAX];
    uint32_t count = 0, first = faults->count - faults->standing_count;
    if (!read_rules(body, error, rules, &count))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        if (i == FAULTS_STANDING_MAX ||
            (rules[i].kind != FAULTS_ERROR && rules[i].kind != FAULTS_THROTTLE)) {
            buf_printf(error, "expected at most %d faults, all of kind error or throttle",
                       FAULTS_STANDING_MAX);
            return false;
        }
    }
    memcpy(faults->rules + first, rules, count * sizeof(*rules));
    faults->standing_count = count;
    faults->count = first + count;
    return true;
}

static void write_rules(const struct fault_rule *rules, uint32_t count, struct buf *to)
{
    for (uint32_t i = 0; i < count; i++) {
        buf_append_text(to, i == 0 ? "{\"id\":" : ",{\"id\":");
        json_write_string(to, bytes_text(rules[i].id));
        buf_printf(to, ",\"kind\":\"%s\",\"hits\":%" PRIu64, kind_names[rules[i].kind],
                   rules[i].hits);
        if (rules[i].kind == FAULTS_CORRUPT)
            buf_printf(to, ",\"closed\":%" PRIu64, rules[i].closed);
        buf_append_u8(to, '}');
    }
}

void faults_write(const struct faults *faults, struct buf *to)
{
    buf_append_text(to, "{\"faults\":[");
    write_rules(faults->rules, faults->count - faults->standing_count, to);
    buf_append_text(to, "],\"ended\":[");
    write_rules(faults->ended, faults->ended_count, to);
    buf_append_text(to, "]}\n");
}
