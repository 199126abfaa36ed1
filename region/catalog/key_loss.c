/* SPDX-License-Identifier: Apache-2.0 */
/* See key_loss.h. The text for a disabled key is AWS's. The others are modelled on it. */

#include "region/catalog/key_loss.h"

#include "conflict/region_id.h"
#include "region/catalog/denial.h"
#include "region/catalog/membership.h"
#include "region/state/lane.h"
#include "region/table/kms.h"
#include "region/table/policies.h"
#include "region/table/resource.h"

enum { FAILS_MS = 5 * 60000, SHOWS_MS = 40 * 60000, EXPIRY_STOPS_MS = 30 * 60000 };

static const char *follow_alias(const struct region *region, const char *key)
{
    const struct resource *alias =
        resource_find(&region->resources, RESOURCE_ALIAS, bytes_text(key));
    return alias ? alias->target : key;
}

static const struct resource *find_key(const struct region *region, const char *key)
{
    return key ? resource_find(&region->resources, RESOURCE_KEY,
                               bytes_text(follow_alias(region, key)))
               : NULL;
}

/* A clock that was set back must not enable a key. */
static uint64_t elapsed_ms(uint64_t from_ms, uint64_t to_ms)
{
    return to_ms > from_ms ? to_ms - from_ms : 0;
}

static bool is_lost_for_good(const struct region *region, const struct description *d)
{
    for (uint32_t i = 0; i < d->member_count; i++) {
        const struct member *member = &d->members[i];
        if (member->region == region->config.region && denial_has_lapsed(d, member))
            return member->denial.key & KEY_FAILS;
    }
    return table_is_archived(&d->table);
}

struct key_loss key_loss_of(const struct region *region, const struct description *d)
{
    if (is_lost_for_good(region, d))
        return (struct key_loss){.effects = KEY_FAILS | KEY_SHOWS, .stops_expiry = true};
    const struct resource *fault =
        resource_find(&region->resources, RESOURCE_TABLE, bytes_text(d->table.name));
    const struct resource *own = find_key(region, table_key_find(&d->table, region->config.region));
    const struct resource *key = fault ? fault : own;
    if (!key)
        return (struct key_loss){0};
    uint64_t fails_ms = fault ? 0 : region_config_scale_ms(&region->config, FAILS_MS);
    uint64_t shows_ms = fault ? 0 : region_config_scale_ms(&region->config, SHOWS_MS);
    struct key_loss loss = {key, KEY_SHOWS, key->lost_ms + shows_ms, false};
    if (key->state == KEY_ENABLED) {
        bool lingers = loss.shown_ms <= key->end_ms && d->table.created_wall_ms < key->end_ms &&
                       elapsed_ms(key->end_ms, region->wall_ms) < shows_ms;
        return lingers ? loss : (struct key_loss){0};
    }
    uint64_t age_ms = elapsed_ms(key->lost_ms, region->wall_ms);
    loss.effects = (age_ms >= fails_ms ? KEY_FAILS : 0U) | (age_ms >= shows_ms ? KEY_SHOWS : 0U);
    loss.stops_expiry = age_ms >= EXPIRY_STOPS_MS;
    if (fault && own && own->state != KEY_ENABLED) { /* the fault does not restart its times */
        uint64_t shown_ms = own->lost_ms + region_config_scale_ms(&region->config, SHOWS_MS);
        loss.shown_ms = shown_ms < loss.shown_ms ? shown_ms : loss.shown_ms;
        loss.stops_expiry |= elapsed_ms(own->lost_ms, region->wall_ms) >= EXPIRY_STOPS_MS;
    }
    return loss;
}

bool key_loss_has_lasted(const struct region *region, struct key_loss loss, uint64_t ms)
{
    return loss.cause && (loss.effects & KEY_FAILS) &&
           elapsed_ms(loss.shown_ms, region->wall_ms) >= ms;
}

void key_loss_take_resources(struct region *region, struct bytes list)
{
    check(list.len % sizeof(struct resource) == 0);
    buf_reset(&region->resources);
    buf_append_bytes(&region->resources, list);
    region->disabled = denial_disabled_ms(region, region->config.region) > 0;
    for (uint32_t i = 0; region->ready && i < region->table_count; i++)
        if (i < region->named_count || region->tables[i]->witness)
            denial_settle(region, region->tables[i]);
    group_advance_all(region);
}

/* A write that was admitted before the loss must get into the archive's backup. */
static bool has_pending_write(const struct region *region, const struct table_state *table)
{
    for (const struct lane *lane = region->lanes; lane; lane = lane->hh.next)
        if (lane->table == table && (lane->claimed || lane->reading))
            return true;
    return false;
}

bool key_loss_advance(struct region *region, struct table_state *table)
{
    if (!region->checks_keys || table->witness)
        return false;
    struct key_loss loss = key_loss_of(region, &table->d);
    denial_settle(region, table);
    if (loss.cause)
        retry_at(region, region->mono_ns + DENIAL_LOOK_NS);
    if (table->d.table.mode != TABLE_REGIONAL || table->d.table.status != TABLE_ACTIVE ||
        !key_loss_has_lasted(region, loss, DENIAL_STRONG_MS) || has_pending_write(region, table))
        return false;
    trace_emit(&region->config.trace, TRACE_WARN,
               "the KMS key was unusable for 7 days: the table is archived table=%s",
               table->d.table.name);
    struct change_op *change = change_new(table);
    change->archives = true;
    change_write(region, change);
    return true;
}

/* ---- Refusals ---- */

static bool refuse(const struct region *region, struct op *op, const struct resource *cause,
                   const char *key)
{
    bool disabled = cause->state == KEY_DISABLED;
    bool deleted = !disabled && region->wall_ms >= cause->end_ms;
    const char *code = disabled ? "Disabled" : deleted ? "NotFound" : "KMSInvalidState";
    uint16_t id = region->config.region;
    char managed[KMS_KEY_LEN_MAX + 1];
    return op_fail(
        op, API_VALIDATION,
        KEY_LOSS_MESSAGE_START "%s error: com.amazonaws.services.kms.model.%sException: "
                               "arn:%s:kms:%s:%s %s. (Service: AWSKMS; Status Code: "
                               "400; Error Code: %sException; Proxy: null)",
        deleted ? "not found" : "disabled", code, region_id_partition(id)->name, region_id_name(id),
        key ? follow_alias(region, key) : kms_managed_key(region_scope(region).account, managed),
        disabled  ? "is disabled"
        : deleted ? "does not exist"
                  : "is pending deletion",
        code);
}

static bool admits_key(const struct region *region, struct op *op, const char *key)
{
    const struct resource *found = find_key(region, key);
    return !found || found->state == KEY_ENABLED || refuse(region, op, found, key);
}

bool key_loss_admits_source(const struct region *region, struct op *op, const struct table *source)
{
    const char *key = table_key_find(source, region->config.region);
    const struct resource *fault =
        resource_find(&region->resources, RESOURCE_TABLE, bytes_text(source->name));
    return fault ? refuse(region, op, fault, key) : admits_key(region, op, key);
}

static bool admits_table(const struct region *region, struct op *op,
                         const struct table_state *state)
{
    const struct table *table = &state->d.table;
    struct key_loss loss = key_loss_of(region, &state->d);
    if (!(loss.effects & KEY_FAILS))
        return true;
    if (loss.cause)
        return refuse(region, op, loss.cause, table_key_find(table, region->config.region));
    return op_fail(op, API_VALIDATION,
                   KEY_LOSS_MESSAGE_START "of table %s was inaccessible for 7 days. %s",
                   table->name,
                   table_is_archived(table) ? "The table is archived: restore its backup."
                                            : "This replica cannot return to its global table.");
}

bool key_loss_admits_items(const struct region *region, struct op *op)
{
    for (uint32_t i = 0; i < op_table_count(op); i++) {
        const struct table_state *table = catalog_find(region, op_table_name(op, i));
        if (table && !admits_table(region, op, table))
            return false;
    }
    return true;
}

static bool take_key(const struct region *region, struct op *op, const char **key)
{
    if (*key)
        *key = bytes_copy_text(op->arena, bytes_text(follow_alias(region, *key)));
    return admits_key(region, op, *key);
}

bool key_loss_admits_control(const struct region *region, struct op *op)
{
    struct op_control *control = op->control;
    if (!control || !op_writes(op->kind))
        return true;
    if (!take_key(region, op, &control->sse_key))
        return false;
    bool changes_key = control->sse_given;
    uint64_t rekeyed = control->sse_given ? UINT64_MAX : 0; /* Regions */
    for (uint32_t i = 0; i < control->replica_count; i++) {
        struct op_replica_update *update = &control->replicas[i];
        changes_key |= update->kms_key_given || update->kind == REPLICA_UPDATE_CREATE;
        uint16_t id = region_id_find(update->region);
        rekeyed |= (uint64_t)update->kms_key_given << id;
        if (id == region->config.region && !take_key(region, op, &update->kms_key))
            return false;
    }
    const struct table_state *table =
        region->checks_keys || rekeyed ? catalog_find(region, op->table_name) : NULL;
    if (!table)
        return true;
    bool needs_key = op->kind == OP_UPDATE_TABLE
                         ? changes_key || table_is_archived(&table->d.table)
                         : op->kind == OP_UPDATE_EXPIRY || op->kind == OP_CREATE_BACKUP ||
                               op->kind == OP_UPDATE_INSIGHTS || op->kind == OP_START_EXPORT ||
                               op->kind == OP_START_BULK_PUT;
    if (needs_key && !admits_table(region, op, table))
        return false;
    uint64_t keyless = op->kind == OP_UPDATE_TABLE ? rekeyed & table->d.table.keyless_regions : 0;
    if (keyless == 0)
        return true;
    uint16_t first = (uint16_t)__builtin_ctzll(keyless);
    return denial_admits_region(region, op, first) &&
           op_fail(op, API_VALIDATION,
                   KEY_LOSS_MESSAGE_START
                   "of the replica in %s is inaccessible, so it cannot be changed.",
                   region_id_name(first));
}
