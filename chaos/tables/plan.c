/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/plan.h"

#include <ctype.h>
#include <stdarg.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/api.h"
#include "region/api/service.h"
#include "region/format/object_reader.h"
#include "region/table/arn.h"

enum { STRONG_REGIONS = 3, NOTE_BYTES_MAX = 1024 };
enum { ALIKE_LINES_MAX = 3, ALIKE_NAMES_MAX = 8 };

struct plan_note { /* offsets into plans->notes of "ORIGIN: NAME: TEXT" */
    size_t start, name, name_end, end;
};

void plans_init(struct table_plans *plans, uint16_t region, const struct accounts *accounts)
{
    *plans = (struct table_plans){.region = region};
    if (accounts != NULL)
        plans->accounts = *accounts;
    arena_init(&plans->arena);
    plans->note_parts = arena_array(&plans->arena, struct plan_note, PLAN_NOTES_MAX);
    plans->parameters = plans_own(plans, json_object());
    plans->inputs = plans_own(plans, json_array());
    plans->used_parameters = plans_own(plans, json_object());
}

void plans_deinit(struct table_plans *plans)
{
    arena_deinit(&plans->arena);
    buf_deinit(&plans->notes);
}

bool plans_is_foreign_arn(const struct table_plans *plans, uint16_t region, const char *text)
{
    if (strncmp(text, "arn:", 4) != 0)
        return false;
    for (int colons = 0; colons < 3 && *text != 0; text++)
        colons += *text == ':';
    size_t len = strcspn(text, ":");
    uint16_t named = region_id_find(bytes_make(text, len));
    const struct account_text own = plans_account(plans, named != REGION_ID_NONE ? named : region);
    return text[len] == 0 || strncmp(text + len + 1, own.text, ACCOUNT_LEN) != 0;
}

static void release_json(void *json)
{
    json_decref(json);
}

json_t *plans_own(struct table_plans *plans, json_t *json)
{
    arena_hold(&plans->arena, release_json, json);
    return json;
}

void plans_note(struct table_plans *plans, const struct table_plan *plan, const char *format, ...)
{
    if (++plans->note_count > PLAN_NOTES_MAX) {
        size_t more = plans->note_count - PLAN_NOTES_MAX;
        plans->notes.len = plans->kept_notes_len;
        buf_printf(&plans->notes, "and %zu more note%s: a load shows at most %d\n", more,
                   plural(more), PLAN_NOTES_MAX);
        return;
    }
    char text[NOTE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    struct plan_note *note = &plans->note_parts[plans->note_count - 1];
    note->start = plans->notes.len;
    buf_printf(&plans->notes, "%s: ", plan->origin);
    note->name = plans->notes.len;
    buf_printf(&plans->notes, "%.255s", plan->name);
    if (plans->stack_region != NULL)
        buf_printf(&plans->notes, " in %s", plans->stack_region);
    note->name_end = plans->notes.len;
    buf_printf(&plans->notes, ": %s", text);
    note->end = plans->notes.len;
    for (size_t i = note->start; i < note->end; i++)
        if (iscntrl(plans->notes.at[i]))
            plans->notes.at[i] = '?';
    buf_append_u8(&plans->notes, '\n');
    plans->kept_notes_len = plans->notes.len;
}

void plans_note_at(struct table_plans *plans, const char *file, uint32_t line, const char *name,
                   const char *text)
{
    char origin[NOTE_BYTES_MAX];
    snprintf(origin, sizeof(origin), "%s:%u", file, line);
    plans_note(plans, &(struct table_plan){.origin = origin, .name = name}, "%s", text);
}

static struct bytes notes_between(const struct table_plans *plans, size_t from, size_t to)
{
    return bytes_make(plans->notes.at + from, to - from);
}

/* Writes a note's line, unless an earlier line has counted the note. */
static void summarize_note(const struct table_plans *plans, const struct plan_note *note,
                           const struct plan_note *end, struct buf *to)
{
    struct bytes text = notes_between(plans, note->name_end, note->end);
    struct buf names cleanup(buf_deinit) = {0};
    uint32_t others = 0;
    bool is_first = true;
    for (const struct plan_note *at = plans->note_parts; at < end; at++) {
        if (at == note || !bytes_equal(text, notes_between(plans, at->name_end, at->end)))
            continue;
        is_first &= at > note;
        if (++others > ALIKE_NAMES_MAX)
            continue;
        buf_append_text(&names, others > 1 ? ", " : "");
        buf_append_bytes(&names, notes_between(plans, at->name, at->name_end));
    }
    bool folds = others >= ALIKE_LINES_MAX;
    if (folds && !is_first)
        return;
    buf_append_bytes(to, notes_between(plans, note->start, note->end));
    if (folds)
        buf_printf(to, " (and %u more: %s%s)", others, buf_text(&names),
                   others > ALIKE_NAMES_MAX ? ", ..." : "");
    buf_append_u8(to, '\n');
}

struct bytes plans_summarize_notes(struct table_plans *plans)
{
    struct buf lines cleanup(buf_deinit) = {0};
    size_t kept = plans->note_count < PLAN_NOTES_MAX ? plans->note_count : PLAN_NOTES_MAX;
    for (size_t i = 0; i < kept; i++)
        summarize_note(plans, &plans->note_parts[i], plans->note_parts + kept, &lines);
    if (kept < plans->note_count)
        buf_append_bytes(&lines, notes_between(plans, plans->kept_notes_len, plans->notes.len));
    return bytes_copy(&plans->arena, buf_view(&lines));
}

json_t *plan_left_out_mapping(const char *logical_id, const json_t *properties)
{
    if (plan_is_other_source(json_get_text_or(properties, "EventSourceArn", "")))
        return NULL;
    return json_pack("{s:s, s:s, s:{}}", "Type", PLAN_LEFT_OUT_MAPPING, "LogicalId", logical_id,
                     "Properties");
}

struct table_plan *plan_new(struct table_plans *plans)
{
    struct table_plan *plan = arena_new(&plans->arena, struct table_plan);
    plan->create = plans_own(plans, json_object());
    plan->items = plans_own(plans, json_array());
    plan->item_paths = plans_own(plans, json_array());
    plan->item_texts = plans->texts;
    plan->stack_region = plans->stack_region;
    return plan;
}

struct replica_plan *plan_find_replica(struct table_plan *plan, uint16_t region)
{
    for (uint32_t i = 0; i < plan->replica_count; i++)
        if (plan->replicas[i].region == region)
            return &plan->replicas[i];
    return NULL;
}

struct replica_plan *plan_add_replica(struct table_plans *plans, struct table_plan *plan,
                                      uint16_t region)
{
    if (plan->replica_count == VV_MAX)
        return NULL;
    struct replica_plan *replica = &plan->replicas[plan->replica_count++];
    *replica = (struct replica_plan){.region = region,
                                     .tags = plans_own(plans, json_array()),
                                     .overrides = plans_own(plans, json_object()),
                                     .write_scaling = plans_own(plans, json_array()),
                                     .read_scaling = plans_own(plans, json_array()),
                                     .settings = plans_own(plans, json_object())};
    return replica;
}

uint64_t plan_regions(const struct table_plan *plan)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < plan->replica_count; i++)
        regions |= UINT64_C(1) << plan->replicas[i].region;
    return regions;
}

const char *plan_scaling_operation(const json_t *request)
{
    return json_object_get(request, "PolicyName") != NULL ? "PutScalingPolicy"
                                                          : "RegisterScalableTarget";
}

/* ---- Checks ---- */

static struct op *parse(const struct accounts *accounts, uint16_t region, const char *target,
                        struct bytes body, struct arena *arena)
{
    const struct api_config config = {.region = region, .accounts = accounts};
    const struct api_request request = {.method = bytes_literal("POST"),
                                        .path = bytes_literal("/"),
                                        .target = bytes_text(target),
                                        .content_type = bytes_literal("application/json"),
                                        .body = body,
                                        .of_file = true};
    return api_parse(&config, &request, arena);
}

static const char *refusal_of(const struct op *op)
{
    if (op->result.error == API_OK)
        return NULL;
    return op->result.message != NULL ? op->result.message
                                      : "this is not valid JSON in UTF-8, or has a name twice";
}

/* CreateTable with one replica's tags. */
static const char *check_create(struct table_plans *plans, struct table_plan *plan,
                                const struct replica_plan *replica)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    json_t *request cleanup(json_release) = json_copy(plan->create);
    json_object_set(request, "Tags", replica->tags);
    char *text = json_dumps(request, JSON_COMPACT);
    check(text != NULL);
    const struct op *op = parse(&plans->accounts, plan->replicas[0].region,
                                "DynamoDB_20120810.CreateTable", bytes_text(text), &arena);
    free(text);
    if (refusal_of(op) != NULL)
        return bytes_copy_text(&plans->arena, bytes_text(refusal_of(op)));
    plan->source = op->control->source;
    if (plan->shape.schema == NULL && !plan_joins(plan)) {
        const struct op_control *control = op->control;
        plan->shape.schema =
            schema_new(&control->key, control->indexes, control->index_count, BYTES_NONE);
        schema_hold(plan->shape.schema, &plans->arena);
        schema_unref(plan->shape.schema);
    }
    return NULL;
}

static const char *check_request(struct table_plans *plans, uint16_t region, const char *operation,
                                 const json_t *request)
{
    struct arena arena cleanup(arena_deinit) = {0};
    char target[64], *text = json_dumps(request, JSON_COMPACT);
    check(text != NULL);
    snprintf(target, sizeof(target), "%s%s",
             api_service_of(op_find(bytes_text(operation)))->target_prefix, operation);
    const char *refusal =
        refusal_of(parse(&plans->accounts, region, target, bytes_text(text), &arena));
    free(text);
    return refusal != NULL ? bytes_copy_text(&plans->arena, bytes_text(refusal)) : NULL;
}

/* One replica's overrides and auto scaling. */
static const char *check_throughput(struct table_plans *plans, const struct table_plan *plan,
                                    const struct replica_plan *replica)
{
    json_t *action = json_copy(replica->overrides);
    json_object_set_new(action, "RegionName", json_string(region_id_name(replica->region)));
    json_t *update cleanup(json_release) =
        json_pack("{s:s, s:[{s:o}]}", "TableName", plan->name, "ReplicaUpdates", "Create", action);
    const char *refusal = check_request(plans, replica->region, "UpdateTable", update);
    json_t *calls cleanup(json_release) = json_copy(replica->write_scaling);
    json_array_extend(calls, replica->read_scaling);
    for (size_t i = 0; i < json_array_size(calls) && refusal == NULL; i++) {
        const json_t *call = json_array_get(calls, i);
        refusal = check_request(plans, replica->region, plan_scaling_operation(call), call);
    }
    return refusal;
}

const char *plan_check_policy(struct table_plans *plans, uint16_t region, const char *policy)
{
    struct buf arn cleanup(buf_deinit) = {0};
    table_arn_write(&arn, bytes_literal("any"), arn_scope_of(&plans->accounts, region));
    json_t *request cleanup(json_release) = json_pack(
        "{s:s%, s:s}", "ResourceArn", (const char *)arn.at, (size_t)arn.len, "Policy", policy);
    return request ? check_request(plans, region, "PutResourcePolicy", request) : "is not UTF-8";
}

static const char *check_strong(const struct table_plan *plan)
{
    bool has_witness = plan->witness != REGION_ID_NONE;
    if (!plan->strong)
        return has_witness ? "a witness needs MultiRegionConsistency STRONG" : NULL;
    if (plan->replica_count + has_witness != STRONG_REGIONS ||
        (plan_regions(plan) >> plan->witness & 1))
        return "a strong table needs three Regions: three replicas, or two and a witness";
    for (uint32_t i = 0; i < STRONG_REGIONS; i++)
        if (!region_id_strong(i < plan->replica_count ? plan->replicas[i].region : plan->witness))
            return "AWS offers no strong tables in one of these Regions";
    if (plan->expiry != NULL || plan->shape.schema->local_count > 0)
        return "a strong table can have neither TTL nor a local secondary index";
    return NULL;
}

const char *plan_check(struct table_plans *plans, struct table_plan *plan)
{
    check(plan->replica_count > 0);
    for (uint32_t i = 0; i < plan->replica_count; i++) {
        const struct replica_plan *replica = &plan->replicas[i];
        const char *refusal = check_create(plans, plan, replica);
        if (refusal == NULL)
            refusal = check_throughput(plans, plan, replica);
        if (refusal != NULL)
            return refusal;
        if (region_id_partition(replica->region) != region_id_partition(plan->replicas[0].region))
            return "its Regions belong to different partitions of AWS";
    }
    if (plan_joins(plan) && (plan->replica_count > 1 || plan->strong))
        return "GlobalTableSourceArn adds one eventual replica: name only its own Region";
    if (plan_joins(plan) && (plan->replicas[0].policies.of_table == NULL ||
                             json_object_get(plan->create, PLAN_SETTINGS_MODE) == NULL))
        return "GlobalTableSourceArn needs a ResourcePolicy, and " PLAN_SETTINGS_MODE
               " must be ENABLED";
    return check_strong(plan);
}

/* Whether two Regions' stacks have the plans from one resource of their template. */
static bool is_same_resource(const struct table_plan *plan, const struct table_plan *other)
{
    return plan->stack_region != NULL && other->stack_region != NULL &&
           strcmp(plan->stack_region, other->stack_region) != 0 &&
           strcmp(plan->origin, other->origin) == 0 &&
           strcmp(plan->logical_id, other->logical_id) == 0;
}

const char *plans_add(struct table_plans *plans, struct table_plan *plan)
{
    for (struct table_plan *known = plans->first; known != NULL; known = known->next) {
        if (strcmp(known->name, plan->name) != 0 || !(plan_regions(known) & plan_regions(plan)))
            continue;
        if (is_same_resource(plan, known)) {
            plans_note(plans, plan,
                       "left out: the stack in %s makes this table, and AWS would refuse a second "
                       "one; give it a Condition that holds in one Region",
                       known->stack_region);
            return NULL;
        }
        struct replica_plan *replica = plan_find_replica(known, plan->replicas[0].region);
        if (plan_regions(known) != plan_regions(plan) || plan->logical_id != NULL ||
            replica->described) {
            struct buf reason cleanup(buf_deinit) = {0};
            buf_printf(&reason, "table %s is also defined at %s", plan->name, known->origin);
            if (plan->logical_id != NULL)
                buf_append_text(
                    &reason, ": give only one of the files, or each table a TableName of its own");
            return bytes_copy_text(&plans->arena, buf_view(&reason));
        }
        replica->described = true;
        replica->policies = plan->replicas[0].policies;
        replica->tags = plan->replicas[0].tags;
        replica->settings = plan->replicas[0].settings;
        replica->insights = plan->replicas[0].insights;
        replica->recovery_days = plan->replicas[0].recovery_days;
        replica->read_scaling = plan->replicas[0].read_scaling;
        json_array_extend(known->item_paths, plan->item_paths);
        plan->items = known->items;
        return NULL;
    }
    if (plans->count == TABLE_PLANS_MAX)
        return "there are too many tables (more than 2500)";
    *(plans->last != NULL ? &plans->last->next : &plans->first) = plan;
    plans->last = plan;
    plans->count++;
    return NULL;
}

/* ---- Items ---- */

static const struct table *give_table(void *context, struct bytes name)
{
    (void)name;
    return context;
}

/* A Region does not say what is wrong with a text. A tree of a long one would take too much memory.
 */
static void explain_syntax(struct bytes text, struct op *op)
{
    enum { EXPLAINED_BYTES_MAX = 1 << 20 };
    json_error_t error;
    if (text.len > EXPLAINED_BYTES_MAX)
        return;
    json_t *tree cleanup(json_release) = json_loadb(
        (const char *)text.at, text.len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (tree != NULL)
        return;
    enum json_error_code code = json_error_code(&error);
    if (code == json_error_duplicate_key || code == json_error_invalid_utf8 ||
        code == json_error_invalid_syntax)
        op_fail(op, API_SERIALIZATION, "%s",
                code == json_error_duplicate_key  ? "the item has a name twice"
                : code == json_error_invalid_utf8 ? "this is not valid JSON: it is not in UTF-8"
                                                  : "this is not valid JSON");
}

const char *plan_read_item(const struct table_plan *plan, struct bytes text, struct arena *arena,
                           struct plan_item *ret)
{
    struct buf body cleanup(buf_deinit) = {0};
    if (text.len > ITEM_TEXT_BYTES_MAX)
        return "the item is too large: as DynamoDB JSON it has more than 20 MiB of text";
    buf_printf(&body, "{\"TableName\":\"%s\",\"Item\":", plan->name);
    buf_append_bytes(&body, text);
    buf_append_u8(&body, '}');
    struct op *op =
        parse(NULL, plan->replicas[0].region, "DynamoDB_20120810.PutItem", buf_view(&body), arena);
    if (op->result.error == API_SERIALIZATION && op->result.message != NULL)
        op_fail(op, API_SERIALIZATION,
                "expected DynamoDB JSON, such as {\"id\": {\"N\": \"1\"}}: %s", op->result.message);
    else if (op->result.error == API_SERIALIZATION)
        explain_syntax(text, op);
    if (op->result.error != API_OK || !op_plan(op, give_table, (void *)(uintptr_t)&plan->shape))
        return refusal_of(op);
    *ret = (struct plan_item){op->keys[0].attributes, op->keys[0].key};
    return NULL;
}
