/* SPDX-License-Identifier: Apache-2.0 */
/* See denial.h. AWS has not published the texts of these refusals, so those here are Tidemark's,
 * except that for a disabled Region. */

#include "region/catalog/denial.h"

#include "conflict/hlc.h"
#include "conflict/region_id.h"
#include "region/catalog/cross_account.h"
#include "region/catalog/key_loss.h"
#include "region/catalog/membership.h"
#include "region/catalog/split.h"
#include "region/op/op_policy.h"
#include "region/table/arn.h"
#include "region/table/policies.h"
#include "region/table/resource.h"

static uint64_t bit_of(uint16_t region)
{
    return UINT64_C(1) << region;
}

/* ---- The policies ---- */

static bool denies_any(const struct region *region, const struct description *d, uint64_t stream_ms,
                       const char *const *actions)
{
    const struct attached_policy *attached = policies_find(d->policies, stream_ms);
    if (!attached)
        return false;
    struct buf arn cleanup(buf_deinit) = {0};
    resource_arn_write(&arn, bytes_text(d->table.name), stream_ms, region_scope(region));
    const struct principal role = principal_of_replication();
    const struct bytes secure = bytes_literal("true");
    struct policy_request request = {.principal = &role,
                                     .region = region->config.region,
                                     .account = region_scope(region).account,
                                     .wall_ms = region->wall_ms,
                                     .resource = buf_view(&arn),
                                     .values[POLICY_KEY_SECURE_TRANSPORT] = {&secure, 1}};
    if (d->table.lists && stream_ms == 0) {
        request.resource_tags = d->table.lists->tags;
        request.resource_tag_count = d->table.lists->tag_count;
    }
    for (uint64_t steps = 0; *actions; actions++) {
        request.action = bytes_text(*actions);
        enum policy_verdict verdict = policy_decide(&request, attached->policy, &steps);
        if (verdict == POLICY_DENIED_BY_RESOURCE || verdict == POLICY_TOO_COSTLY)
            return true;
    }
    return false;
}

/* The actions are those that AWS FIS denies to pause replication. Only an eventual table is
 * replicated through its stream. */
static bool policies_deny(const struct region *region, const struct description *d)
{
    static const char *const on_table[] = {"dynamodb:GetItem",
                                           "dynamodb:PutItem",
                                           "dynamodb:UpdateItem",
                                           "dynamodb:DeleteItem",
                                           "dynamodb:Scan",
                                           "dynamodb:DescribeTable",
                                           "dynamodb:UpdateTable",
                                           "dynamodb:DescribeTimeToLive",
                                           "dynamodb:UpdateTimeToLive",
                                           NULL};
    static const char *const on_stream[] = {"dynamodb:DescribeStream", "dynamodb:GetShardIterator",
                                            "dynamodb:GetRecords", NULL};
    if (d->table.spans_accounts)
        return cross_account_denies(region, d);
    return denies_any(region, d, 0, on_table) ||
           (d->table.mode != TABLE_STRONG && d->table.stream != STREAM_NONE &&
            denies_any(region, d, d->table.stream_wall_ms, on_stream));
}

static bool policies_read_clock(const struct table_policies *policies)
{
    for (uint32_t i = 0; policies && i < policies->count; i++) {
        if (policy_reads_clock(policies->at[i].policy))
            return true;
    }
    return false;
}

/* ---- The state ---- */

bool denial_has_lapsed(const struct description *d, const struct member *member)
{
    return strong_setup_runs(&d->strong) && member->denial.lapsed_epoch == d->strong.epoch;
}

static void show_key(struct table *table, uint16_t region, uint32_t effects)
{
    table->keyless_regions |= effects & KEY_FAILS ? bit_of(region) : 0;
    table->inaccessible_regions |= effects & KEY_SHOWS ? bit_of(region) : 0;
}

/* A witness has no key. */
static struct key_loss own_key(const struct region *region, const struct table_state *table)
{
    return table->witness ? (struct key_loss){0} : key_loss_of(region, &table->d);
}

/* Returns whether the key or a disabled Region halts replication. A deleted strong replica must let
 * its log end. */
static bool settle_keys(struct region *region, struct table_state *table)
{
    struct description *d = &table->d;
    struct key_loss loss = own_key(region, table);
    region->checks_keys |= loss.cause || loss.effects;
    d->table.keyless_regions = d->table.inaccessible_regions = 0;
    d->table.inaccessible_ms = loss.effects & KEY_SHOWS ? loss.shown_ms : 0;
    d->table.key_lapsed = loss.effects && !loss.cause;
    show_key(&d->table, region->config.region, loss.effects);
    for (uint32_t i = 0; i < d->member_count; i++) {
        const struct member *member = &d->members[i];
        if (member->region != region->config.region && member->state != MEMBER_REMOVED)
            show_key(&d->table, member->region, member->denial.key);
    }
    return ((loss.effects & KEY_FAILS) || region->disabled) &&
           (d->table.status != TABLE_DELETING || d->table.mode != TABLE_STRONG);
}

uint64_t denial_disabled_ms(const struct region *region, uint16_t id)
{
    const struct resource *fault =
        resource_find(&region->resources, RESOURCE_REGION, bytes_text(region_id_name(id)));
    return fault ? fault->lost_ms : 0;
}

/* Marks the replicas in disabled Regions. They are as unreadable as those without a key. */
static void settle_disabled(const struct region *region, struct table *table)
{
    table->keyless_regions |= region->disabled ? bit_of(region->config.region) : 0;
    for (uint32_t i = 0; i < table->replica_count; i++) {
        struct table_replica *replica = &table->replicas[i];
        replica->disabled_ms = denial_disabled_ms(region, replica->region);
        table->keyless_regions |= replica->disabled_ms > 0 ? bit_of(replica->region) : 0;
    }
}

/* Returns the members that a fault of this kind names, as bits by id. */
static uint64_t members_under(const struct region *region, const struct description *d,
                              enum resource_kind kind)
{
    const struct resource *fault =
        resource_find(&region->resources, kind, bytes_text(d->table.name));
    uint64_t members = 0;
    for (uint32_t i = 0; fault && d->table.mode != TABLE_REGIONAL && i < d->member_count; i++) {
        if (d->members[i].state != MEMBER_REMOVED)
            members |= fault->regions & bit_of(d->members[i].region);
    }
    return members;
}

void denial_settle(struct region *region, struct table_state *table)
{
    struct description *d = &table->d;
    bool denied = false;
    d->table.denied_regions = 0;
    for (uint32_t i = 0; d->table.mode != TABLE_REGIONAL && i < d->member_count; i++) {
        const struct member *member = &d->members[i];
        bool own = member->region == region->config.region;
        if (member->state == MEMBER_REMOVED ||
            !(own ? (denial_has_lapsed(d, member) && !(member->denial.key & KEY_FAILS)) ||
                        policies_deny(region, d)
                  : member->denial.since_ms > 0))
            continue;
        d->table.denied_regions |= bit_of(member->region);
        denied |= own;
    }
    region->has_denied_strong |= denied && d->table.mode == TABLE_STRONG;
    if (denied != table->denied)
        trace_emit(&region->config.trace, denied ? TRACE_WARN : TRACE_INFO,
                   denied ? "replication is denied by a resource policy table=%s"
                          : "replication is no longer denied table=%s",
                   d->table.name);
    table->denied_ms = denied != table->denied ? region->wall_ms : table->denied_ms;
    table->denied = denied;
    d->table.paused_regions = table->witness ? 0 : members_under(region, d, RESOURCE_PAUSE);
    bool paused = d->table.paused_regions & bit_of(region->config.region);
    bool halted = settle_keys(region, table) || denied || paused;
    settle_disabled(region, &d->table);
    if (halted == table->halted)
        return;
    table->halted = halted;
    for (uint32_t i = 0; i < d->table.partition_count; i++) {
        if (table->partitions[i].replica)
            replica_hold(table->partitions[i].replica, halted);
    }
}

bool denial_holds(const struct region *region, const struct table *table, uint64_t *ret_changed_ms)
{
    const struct description *d = &table_of(table)->d;
    struct denial written = {0};
    for (uint32_t i = 0; i < d->member_count; i++) {
        if (d->members[i].region == region->config.region && d->members[i].state != MEMBER_REMOVED)
            written = d->members[i].denial;
    }
    *ret_changed_ms = written.key & KEY_CHANGED_ALONE ? 0 : hlc_ms(written.time);
    /* The end counts once it is written, so that it comes together with its time. */
    return table_of(table)->denied || (written.since_ms > 0 && table->mode != TABLE_REGIONAL);
}

static void write_denial(struct region *region, struct table_state *table, uint64_t since_ms,
                         uint32_t lapsed_epoch)
{
    struct change_op *change = change_new(table);
    struct denial *denial = &group_member(&change->next, region->config.region)->denial;
    struct stamp now = group_stamp(region, (struct stamp){.time = denial->time});
    uint32_t alone = since_ms == 0 && denial->since_ms == 0 ? KEY_CHANGED_ALONE : 0;
    *denial =
        (struct denial){now.time, since_ms, lapsed_epoch, own_key(region, table).effects | alone};
    change_write(region, change);
}

/* As a replica that is disassociated, but without the exchange of pending writes. */
static void leave_group(struct region *region, struct table_state *table)
{
    trace_emit(&region->config.trace, TRACE_WARN,
               "replication has been stopped for 20 hours: the replica becomes a table of its own "
               "table=%s",
               table->d.table.name);
    struct change_op *change = change_new(table);
    if (table->denied && group_is_creating(region, &table->d)) {
        group_drop(region, change); /* it has only a part of the items, and has taken no write */
    } else {
        group_set_member(region, &change->next, region->config.region, MEMBER_REMOVED);
        group_member(&change->next, region->config.region)->kept = true;
        split_detach(region, change, true);
    }
    change_write(region, change);
}

bool denial_advance(struct region *region, struct table_state *table, const struct member *own)
{
    const struct description *d = &table->d;
    uint64_t since_ms = own->denial.since_ms;
    bool timed = d->table.mode != TABLE_REGIONAL && policies_read_clock(d->policies);
    if (timed)
        denial_settle(region, table);
    bool disabled = region->disabled && d->table.mode == TABLE_EVENTUAL;
    if (timed || table->denied || disabled)
        retry_at(region, region->mono_ns + DENIAL_LOOK_NS);
    struct key_loss loss = own_key(region, table);
    bool lapsed = denial_has_lapsed(d, own), strong = d->table.mode == TABLE_STRONG;
    uint64_t wait_ms = strong ? DENIAL_STRONG_MS : DENIAL_EVENTUAL_MS;
    /* After a jump of the clock, the key could return while its loss is still being written. */
    bool key_over = d->table.mode != TABLE_REGIONAL && own->state != MEMBER_DELETING &&
                    key_loss_has_lasted(region, loss, wait_ms);
    if (table->denied != (since_ms > 0) ||
        (loss.effects != (own->denial.key & (KEY_FAILS | KEY_SHOWS)) && !lapsed && !key_over)) {
        /* Count from when the policy took effect, as the clock may have been moved since then. */
        since_ms = since_ms > 0 ? since_ms : table->denied_ms + (table->denied_ms == 0);
        write_denial(region, table, table->denied ? since_ms : 0, lapsed ? d->strong.epoch : 0);
        return true;
    }
    bool over = key_over || (table->denied && region->wall_ms >= since_ms + wait_ms) ||
                (disabled && region->wall_ms >= denial_disabled_ms(region, own->region) + wait_ms);
    if (!over || lapsed || own->state == MEMBER_DELETING)
        return false;
    if (strong)
        write_denial(region, table, since_ms, d->strong.epoch);
    else
        leave_group(region, table);
    return true;
}

/* ---- Refusals ---- */

static bool refuse(struct op *op, const struct table *table, uint16_t region)
{
    return op_fail(op, API_ACCESS_DENIED,
                   DENIAL_MESSAGE_START "%s in region %s is in the state "
                                        "REPLICATION_NOT_AUTHORIZED: a resource-based policy %s.",
                   table->name, region_id_name(region),
                   table->spans_accounts
                       ? "does not allow " PRINCIPAL_REPLICATION_SERVICE " both " CROSS_ACCOUNT_READ
                         " and " CROSS_ACCOUNT_WRITE " for all members"
                       : "has denied access to the role AWSServiceRoleForDynamoDBReplication");
}

bool denial_admits_region(const struct region *region, struct op *op, uint16_t id)
{
    return denial_disabled_ms(region, id) == 0 ||
           op_fail(op, API_VALIDATION,
                   "Failed to access the region: ‘%s’. User is missing the permissions since "
                   "the region is disabled.",
                   region_id_name(id));
}

bool denial_admits_items(const struct region *region, struct op *op)
{
    for (uint32_t i = 0; i < op_table_count(op); i++) {
        const struct table_state *table = catalog_find(region, op_table_name(op, i));
        bool consistent = op->group_count > 0 ? op->groups[i].consistent_read : op->consistent_read;
        if (table && table->denied && table->d.table.mode == TABLE_STRONG &&
            (consistent || op_writes(op->kind)))
            return refuse(op, &table->d.table, region->config.region);
    }
    return true;
}

static bool is_replicated(const struct op *op, const struct description *d)
{
    const struct op_control *control = op->control;
    return op->kind != OP_UPDATE_TABLE || control->replicas_given || control->billing_given ||
           control->throughput_given || control->stream_given || control->sse_given ||
           control->index_updates_given || control->limits_given ||
           (control->class_given && !d->table.spans_accounts);
}

/* Refuses a change that a paused replica would have to take. While only links are held, replicas
 * may still come and go, as behind a cut. */
static bool pauses_admit(const struct region *region, struct op *op, const struct description *d)
{
    uint64_t paused = d->table.paused_regions;
    if (op->kind != OP_DELETE_TABLE && !op->control->replicas_given)
        paused |= members_under(region, d, RESOURCE_HOLD);
    return paused == 0 || !is_replicated(op, d) ||
           op_fail(op, API_ACCESS_DENIED,
                   DENIAL_MESSAGE_START "%s in region %s cannot take this change while the fault "
                                        "replication.pause lasts.",
                   d->table.name, region_id_name((uint16_t)__builtin_ctzll(paused)));
}

bool denial_admits_change(const struct region *region, struct op *op, const struct description *d)
{
    for (uint32_t i = 0; d->table.denied_regions != 0 && i < d->member_count; i++) {
        const struct member *member = &d->members[i];
        /* The only change of a strong table's replicas is their deletion. */
        bool frees = denial_has_lapsed(d, member) && op->control->replicas_given;
        if ((d->table.denied_regions & bit_of(member->region)) && !frees && is_replicated(op, d))
            return refuse(op, &d->table, member->region);
    }
    if (!pauses_admit(region, op, d))
        return false;
    return !d->table.spans_accounts || op->kind == OP_DELETE_TABLE || !is_replicated(op, d) ||
           cross_account_admits_settings(region, op, d);
}
