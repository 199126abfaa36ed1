/* SPDX-License-Identifier: Apache-2.0 */
/* CreateTable, DescribeTable, ListTables, UpdateTable and DeleteTable. A change is written before
 * anybody sees it, and the client is answered when it is durable. States move at once: the answer
 * says CREATING, UPDATING or DELETING as AWS's does, and the next DescribeTable the final state,
 * unless other Regions have a part in it or transitions take time (transition.h). */

#include "region/control/control.h"
#include "conflict/region_id.h"
#include "region/catalog/denial.h"
#include "region/catalog/index_life.h"
#include "region/catalog/key_loss.h"
#include "region/catalog/membership.h"
#include "region/catalog/quota.h"
#include "region/catalog/transition.h"
#include "region/control/control_insights.h"
#include "region/control/control_scaling.h"
#include "region/control/control_throughput.h"
#include "region/control/join.h"
#include "region/control/restore.h"
#include "region/control/s3_jobs.h"
#include "region/op/index_check.h"
#include "region/strong/strong.h"
#include "region/table/kms.h"

enum { LIST_TABLES_MAX = 100 };

/* As clients see it. The mode that requests go by is ahead of it while a table becomes strong and
 * that is not durable yet, and while the other members of a dissolved one are leaving. */
static struct table *shown_table(struct op *op, const struct table_state *table)
{
    struct table *shown = arena_copy(op->arena, &table->d.table, sizeof(*shown));
    schema_hold(shown->schema, op->arena);
    index_life_show(table, shown, op->arena);
    lists_hold(shown->lists, op->arena);
    transition_show(shown);
    if (table->restore)
        op->result.restore =
            arena_copy(op->arena, &table->restore->source, sizeof(struct restore_source));
    bool others = shown->replica_count > 0 || shown->witness != 0;
    if (shown->mode == TABLE_STRONG && !strong_setup_runs(&table->d.strong))
        shown->mode = TABLE_REGIONAL;
    else if (shown->mode == TABLE_REGIONAL && others)
        shown->mode = TABLE_STRONG;
    return shown;
}

/* The functions of OP_CONTROL_MAP begin an operation. They return false when there is nothing to
 * wait for, as the result is there. */

/* ---- Reading ---- */

bool control_find_table(const struct region *region, struct op *op, struct table_state **ret)
{
    struct table_state *table = catalog_find(region, op->table_name);
    if (!table || table->hidden || (table->restore && op->kind != OP_DESCRIBE_TABLE))
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Table: %.*s not found",
                       (int)op->table_name.len, (const char *)op->table_name.at);
    *ret = table;
    return true;
}

void control_name_new_replica(const struct region *region, struct op *op)
{
    for (uint32_t i = 0; i < op_table_count(op); i++) {
        const struct table_state *table = catalog_find(region, op_table_name(op, i));
        if (!table || table->hidden || table->d.table.status != TABLE_CREATING ||
            table->d.table.mode == TABLE_REGIONAL)
            continue;
        op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: Table: %s not found",
                table->d.table.name);
        return;
    }
}

bool control_describe(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct table_state *table = NULL;
    if (!control_find_table(region, op, &table))
        return false;
    struct table *shown = shown_table(op, table);
    shown->shown_ms = region->wall_ms;
    const struct image *archive =
        table_is_archived(shown) ? image_find(region, table_archive(shown)) : NULL;
    shown->archiving = archive && archive->progress.state < IMAGE_READY;
    transition_show_leaving(region, &table->d.table, shown);
    op->result.table = shown;
    return false;
}

static bool list_tables(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct bytes after = op->control ? op->control->start_table : BYTES_NONE;
    uint32_t limit = op->control && op->control->limit > 0 ? op->control->limit : LIST_TABLES_MAX;
    struct op_result *result = &op->result;
    result->names = arena_array(op->arena, struct bytes, limit);
    for (uint32_t i = 0; i < region->named_count; i++) {
        const struct table_state *table = region->tables[i];
        struct bytes name = bytes_text(table->d.table.name);
        if (table->hidden || (after.len > 0 && bytes_compare(name, after) <= 0))
            continue;
        if (result->name_count == limit) {
            result->names_more = true;
            break;
        }
        result->names[result->name_count++] = bytes_copy(op->arena, name);
    }
    return false;
}

/* ---- CreateTable ---- */

static void describe_new(struct region *region, const struct op *op, struct description *d)
{
    const struct op_control *control = op->control;
    struct table *table = &d->table;
    memcpy(table->name, op->table_name.at, op->table_name.len);
    for (int i = 0; i < TABLE_ID_LEN; i++)
        table->group_id[i] = (uint8_t)rng_next(&region->rng);
    table->schema = schema_new(&control->key, NULL, 0, BYTES_NONE);
    table->partition_count = region->config.partitions_per_table;
    table->billing = control->billing_given ? control->billing : BILLING_PROVISIONED;
    table->read_units = control->read_units;
    table->write_units = control->write_units;
    table->stream = control->stream_enabled ? control->stream : STREAM_NONE;
    table->sse_enabled = control->sse_enabled;
    table_key_set(table, region->config.region, control->sse_key);
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        if (setting != SETTING_EXPIRY) /* a new table has none: it was never set */
            group_set(region, d, setting);
    }
    for (uint32_t i = 0; i < control->index_count; i++)
        indexes_add(region, d, &control->indexes[i], &control->index_units[i]);
    tags_create(op, d);
    table_prepare(region, d);
    table->deletion_protection = control->protection;
    throughput_set_options(region, control, d);
}

bool control_may_create(const struct region *region, struct op *op)
{
    check(op->control != NULL);
    if (op->table_name.len < TABLE_NAME_MIN || op->table_name.len > TABLE_NAME_MAX)
        return op_fail(op, API_VALIDATION,
                       "TableName must be at least 3 characters long and at most 255 characters "
                       "long");
    if (catalog_find(region, op->table_name) || join_is_under_way(region, op->table_name))
        return op_fail(op, API_RESOURCE_IN_USE, "Table already exists: %.*s",
                       (int)op->table_name.len, (const char *)op->table_name.at);
    if (region->named_count >= region->config.tables_max)
        return op_fail(op, API_LIMIT_EXCEEDED,
                       "Subscriber limit exceeded: There is a limit of %u tables per subscriber",
                       region->config.tables_max);
    return true;
}

struct request *control_request(struct region *region, struct op *op, uint64_t token)
{
    struct request *request = request_new(region, op, token, 0);
    request->pending = 1;
    return request;
}

/* Answers the client with the table as its change has left it. */
static void answer_change(struct region *region, struct change_op *change)
{
    struct op *op = change->request->op;
    struct table *shown = shown_table(op, change->table);
    if (change->answer_status != TABLE_ACTIVE) /* else a new index may hold the table */
        shown->status = change->answer_status;
    shown->shown_ms = region->wall_ms;
    if (change->answer_lists)
        shown->lists = change->answer_lists;
    transition_show(shown);
    indexes_show_change(shown);
    if (op->kind == OP_UPDATE_TABLE && op->control->sse_given && !op->control->sse_enabled) {
        shown->sse_enabled = true;
        table_key_set(shown, region->config.region, op->control->sse_key);
    }
    op->result.table = shown;
    if (op->kind == OP_UPDATE_RECOVERY)
        recovery_show(region, change->table, op);
    if (op->detail != OP_DETAIL_NONE)
        op_note_table(op, shown);
    request_settle(region, change->request);
}

void control_await(struct change_op *change, struct request *request)
{
    change->request = request;
    change->answer = answer_change;
}

void control_change(struct region *region, struct table_state *table,
                    const struct description *next, struct op *op, uint64_t token, bool told)
{
    struct change_op *change = change_new(table);
    description_replace(&change->next, next);
    change->told = told;
    control_await(change, control_request(region, op, token));
    change_write(region, change);
}

bool control_describe_new(struct region *region, struct op *op, struct description *ret)
{
    if (!control_may_create(region, op))
        return false;
    describe_new(region, op, ret);
    return policy_create(region, op, ret) && quota_check_change(region, op, NULL, ret) &&
           settings_check_size(region, op, NULL, ret);
}

struct change_op *control_creation(struct table_state *table)
{
    table->hidden = true;
    struct change_op *change = change_new(table);
    change->kind = CHANGE_CREATE;
    change->answer_status = TABLE_CREATING;
    return change;
}

/* A client that hears that the name is in use must then find the table. So it waits until an
 * earlier creation is durable, or has failed. */
static bool create_table(struct region *region, struct op *op, uint64_t token)
{
    struct table_state *earlier = catalog_find(region, op->table_name);
    if (earlier && earlier->hidden) {
        control_park(earlier, op, token);
        return true;
    }
    if (op->control->source.region != REGION_ID_NONE)
        return join_begin(region, op, token);
    cleanup(description_deinit) struct description d = {0};
    if (!control_describe_new(region, op, &d))
        return false;
    struct change_op *change = control_creation(catalog_add(region, &d));
    control_await(change, control_request(region, op, token));
    change_write(region, change);
    return true;
}

/* ---- UpdateTable ---- */

static bool refuse_busy(struct op *op)
{
    return op_fail(op, API_RESOURCE_IN_USE,
                   "The resource which you are attempting to change is in use.");
}

static bool refuse_in_use(struct op *op, const struct table *table)
{
    return op_fail(op, API_RESOURCE_IN_USE,
                   "Attempt to change a resource which is still in use: Table is being %s: %s",
                   table->status == TABLE_CREATING   ? "created"
                   : table->status == TABLE_DELETING ? "deleted"
                                                     : "updated",
                   table->name);
}

static bool changeable(const struct region *region, struct op *op, struct table_state *table)
{
    const struct table *shown = &table->d.table;
    if (transition_runs(shown, REGISTER_CREATING_END) ||
        transition_runs(shown, REGISTER_DELETING_END))
        return refuse_in_use(op, shown);
    if (shown->status == TABLE_CREATING && op->control && op->control->replicas_given)
        return op_fail(op, API_VALIDATION,
                       "Create/Update/Delete of replica is not allowed while the replica is being "
                       "added to table with name: ‘%s’ in region: ‘%s’.",
                       shown->name, region_id_name(region->config.region));
    if (shown->status == TABLE_CREATING)
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Table: %s not found", shown->name);
    bool busy = shown->status != TABLE_ACTIVE || (table->changing && table->change->request);
    for (uint32_t i = 0; i < shown->replica_count; i++)
        busy |= shown->replicas[i].status != REPLICA_ACTIVE;
    busy |= shown->witness != 0 && shown->witness_status != REPLICA_ACTIVE;
    return !busy || refuse_busy(op);
}

void control_park(struct table_state *table, struct op *op, uint64_t token)
{
    struct parked *parked = xcalloc(1, sizeof(*parked));
    parked->op = op;
    parked->token = token;
    list_append(&table->parked, &parked->link);
}

/* A change that no client has asked for takes in what a peer said; one that no other Region is told
 * is of tags. Both are over in a moment, so nobody is refused for them. A request also waits
 * for the answer to an offer of ACTIVE: its client may have seen the new replica serve already. */
static bool park(struct table_state *table, struct op *op, uint64_t token)
{
    bool brief = table->changing && (!table->change->request || table->change->told);
    if (!brief && !table->offering)
        return false;
    control_park(table, op, token);
    return true;
}

void control_resume(struct region *region, struct table_state *table)
{
    while (!table->changing && !table->offering && !list_empty(&table->parked)) {
        struct parked *parked = container_of(list_take(&table->parked), struct parked, link);
        control_begin(region, parked->op, parked->token);
        free(parked);
    }
}

bool control_admits_update(struct region *region, struct op *op, struct table_state *table)
{
    if (!throughput_check_expected(op, &table->d.table) || !changeable(region, op, table) ||
        !denial_admits_change(region, op, &table->d))
        return false;
    const struct table *shown = shown_table(op, table);
    if (!index_check_update(op, shown))
        return false;
    if (shown->status != TABLE_ACTIVE)
        return refuse_busy(op);
    if (!op->control->replicas_given)
        return control_check_settings(op, &table->d.table);
    return !s3_bulk_put_runs(region, table) ||
           op_fail(op, API_RESOURCE_IN_USE, "Table has ongoing bulk operations: %s", shown->name);
}

static bool update_table(struct region *region, struct op *op, uint64_t token)
{
    struct op_control *control = op->control;
    struct table_state *table = NULL;
    check(control != NULL);
    if (!replicas_check_shape(op) || !quota_check_shape(region, op) ||
        !control_find_table(region, op, &table))
        return false;
    if (park(table, op, token))
        return true;
    if (!control_admits_update(region, op, table))
        return false;
    const struct table *shown = shown_table(op, table);
    if (control->replicas_given)
        return replicas_begin(region, op, token, table);
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    control_set_settings(region, control, &next);
    if (!quota_check_change(region, op, &table->d, &next) ||
        !settings_check_size(region, op, &table->d, &next))
        return false;
    if (control->stream_given && control->stream_enabled && strong_history_missing(table)) {
        strong_history_await(region, table, op, token, control_begin);
        return true;
    }
    if (control->sse_given && !control->sse_enabled) /* the answer shows the former key */
        control->sse_key = table_key_find(shown, region->config.region);
    struct change_op *change = change_new(table);
    description_replace(&change->next, &next);
    bool stays_active = !control->billing_given && !control->throughput_given &&
                        !control->stream_given && !control->class_given;
    if (stays_active && table->d.table.replica_count == 0)
        change->answer_status = TABLE_ACTIVE;
    control_await(change, control_request(region, op, token));
    change_write(region, change);
    return true;
}

/* ---- DeleteTable ---- */

static bool may_delete(struct region *region, struct op *op, struct table_state *table)
{
    const struct table *shown = &table->d.table;
    if (shown->status != TABLE_ACTIVE || table->changing)
        return refuse_in_use(op, shown);
    if (shown->mode == TABLE_STRONG)
        return op_fail(op, API_VALIDATION,
                       "Deletion of only one table replica is not supported for global tables with "
                       "MultiRegionConsistency set to STRONG.");
    if (shown->deletion_protection)
        return op_fail(op, API_VALIDATION,
                       "Resource cannot be deleted as it is currently protected against deletion. "
                       "Disable deletion protection first.");
    if (leave_is_too_soon(region, table))
        return op_fail(op, API_VALIDATION, "%s", replicas_source_message);
    return true;
}

static bool delete_table(struct region *region, struct op *op, uint64_t token)
{
    struct table_state *table = NULL;
    if (!control_find_table(region, op, &table))
        return false;
    if (park(table, op, token))
        return true;
    if (!may_delete(region, op, table) || !denial_admits_change(region, op, &table->d) ||
        !index_check_delete_table(op, shown_table(op, table)))
        return false;
    struct change_op *change = change_new(table);
    change->answer_status = TABLE_DELETING;
    control_await(change, control_request(region, op, token));
    if (table->d.table.replica_count > 0) {
        replicas_leave(region, change);
        return true;
    }
    if (!transition_begin_deleting(region, &change->next))
        group_drop(region, change);
    change_write(region, change);
    return true;
}

/* ---- Beginning and end ---- */

static bool begin(struct region *region, struct op *op, uint64_t token)
{
    switch ((int)op->kind) {
#define OP(enumerator, name, service, access, shape, function)                                     \
    case OP_##enumerator:                                                                          \
        return function(region, op, token);
        OP_CONTROL_MAP(OP)
        OP_S3_MAP(OP)
        OP_DESTINATION_MAP(OP)
#undef OP
    default:
        check_unreachable();
    }
}

void control_begin(struct region *region, struct op *op, uint64_t token)
{
    if (key_loss_admits_control(region, op) && begin(region, op, token))
        return;
    struct region_effect *effect = effect_add(region, REGION_REPLY);
    effect->token = token;
    effect->op = op;
}
