/* SPDX-License-Identifier: Apache-2.0 */
/* In some runs the client of eventual_settings.c also sets the registers of
 * region/table/registers.h: limits, warm throughput, class, overrides and auto scaling. In the end
 * all Regions have the same shared registers, and an acknowledged value gave way only to a later
 * one, or to a higher one if it is of warm throughput. In all runs every transition ends. */

#include "chaos/sim/eventual/eventual_internal.h"

#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/op/op_scaling.h"
#include "region/table/throughput.h"

static bool sets_registers(uint64_t seed)
{
    return seed % 15 == 6 || seed % 15 == 8;
}

/* ---- Asking ---- */

static void ask_override(struct settings_client *client, struct op_control *control,
                         enum register_kind kind, uint16_t replica)
{
    struct op_replica_update *update = arena_new(&client->arena, struct op_replica_update);
    struct op_override *override = arena_new(&client->arena, struct op_override);
    if (kind == REGISTER_READ_UNITS)
        override->read_units = client->value;
    else
        override->read_max = (int64_t)client->value;
    *update = (struct op_replica_update){.kind = REPLICA_UPDATE_UPDATE,
                                         .region = bytes_text(region_id_name(replica)),
                                         .overrides = override,
                                         .override_count = 1};
    control->replicas_given = true;
    control->replicas = update;
    control->replica_count = 1;
    client->key = (struct register_key){BYTES_NONE, kind, replica};
}

static void ask_target(struct settings_client *client, struct op *op, bool writes, uint16_t own)
{
    struct op_scaling *scaling = arena_new(&client->arena, struct op_scaling);
    scaling->address = (struct scaling_address){op->table_name, BYTES_NONE, writes};
    scaling->minimum = (struct optional){true, 1};
    scaling->maximum = (struct optional){true, (int64_t)client->value};
    op->kind = OP_REGISTER_SCALABLE_TARGET;
    op->control->scaling = scaling;
    client->key = (struct register_key){
        BYTES_NONE, writes ? REGISTER_WRITE_SCALING : REGISTER_READ_SCALING, writes ? 0 : own};
}

bool eventual_registers_ask(struct run *run, struct op *op)
{
    struct settings_client *client = &run->settings;
    struct op_control *control = op->control;
    const struct sim_node *nodes = run->cluster.nodes;
    client->of_register = sets_registers(run->replay->seed) && client->calls % 4 != 0;
    if (!client->of_register)
        return false;
    uint16_t replica = nodes[rng_below(&client->rng, run->cluster.node_count)].region;
    client->key = (struct register_key){
        .kind = (enum register_kind)rng_below(&client->rng, REGISTER_WRITE_SCALING + 1)};
    enum register_kind kind = client->key.kind;
    if (kind == REGISTER_READ_UNITS || (kind == REGISTER_READ_MAX && client->calls % 2 == 0)) {
        ask_override(client, control, kind, replica);
    } else if (kind == REGISTER_READ_SCALING || kind == REGISTER_WRITE_SCALING) {
        ask_target(client, op, kind == REGISTER_WRITE_SCALING, nodes[client->node].region);
    } else if (kind == REGISTER_CLASS) {
        control->class_given = true;
        control->class_infrequent = client->value % 2;
        client->value = control->class_infrequent ? CLASS_INFREQUENT : CLASS_STANDARD;
    } else {
        /* Warm values rise only on the whole, so that a later one may be the lower one. */
        client->value += WARM_READ_ON_DEMAND + rng_below(&client->rng, 20);
        control->limits_given = true;
        control->limits =
            (struct op_limits){.read_max = kind == REGISTER_READ_MAX ? (int64_t)client->value : 0,
                               .write_max = kind == REGISTER_WRITE_MAX ? (int64_t)client->value : 0,
                               .warm_read = kind == REGISTER_WARM_READ ? client->value : 0,
                               .warm_write = kind == REGISTER_WARM_WRITE ? client->value : 0};
    }
    return true;
}

/* ---- Checking ---- */

static uint64_t value_of(const struct table_register *at)
{
    return at->target ? at->target->maximum : at->value;
}

/* Whether `now` is the known value, or has a right to its place. */
static bool honours(const struct table_register *now, struct known_setting known)
{
    if (register_scope(now->key.kind) == SCOPE_HIGHEST)
        return now->value >= known.value;
    int order = stamp_compare(now->revision.stamp, known.stamp);
    return order > 0 || (order == 0 && value_of(now) == known.value);
}

void eventual_registers_acknowledged(struct run *run, const struct description *d)
{
    struct settings_client *client = &run->settings;
    const struct table_register *now = registers_resolve(d->table.lists, client->key);
    /* While a transition shows the old warm throughput, a value below the new one is taken. */
    bool highest = register_scope(client->key.kind) == SCOPE_HIGHEST;
    if (!now || (highest ? now->value < client->value : value_of(now) != client->value)) {
        eventual_violate(run, "a setting was acknowledged before it was durable");
        return;
    }
    struct known_setting *last = &client->registers[now->key.kind][now->key.region];
    if (honours(now, *last))
        *last = (struct known_setting){now->revision.stamp, value_of(now)};
}

/* Whether `b` has each shared register of `a`, with the same stamp and value. */
static bool is_within(const struct table_lists *a, const struct table_lists *b)
{
    for (uint32_t i = 0; a && i < a->register_count; i++) {
        const struct table_register *one = &a->registers[i], *other = registers_find(b, one->key);
        if (register_is_shared(one->key.kind) &&
            (!other || value_of(one) != value_of(other) ||
             stamp_compare(one->revision.stamp, other->revision.stamp) != 0))
            return false;
    }
    return true;
}

const char *eventual_registers_difference(const struct run *run, const struct description *d,
                                          const struct description *first)
{
    const struct table_lists *lists = d->table.lists;
    if (!is_within(lists, first->table.lists) || !is_within(first->table.lists, lists))
        return "the regions have different settings";
    for (uint32_t i = 0; lists && i < lists->register_count; i++) {
        if (register_scope(lists->registers[i].key.kind) == SCOPE_DEADLINE)
            return "a transition never ends";
    }
    for (enum register_kind kind = 0; kind < REGISTER_KIND_COUNT; kind++) {
        for (uint32_t region = 0; region <= REGION_ID_MAX; region++) {
            struct known_setting last = run->settings.registers[kind][region];
            if (last.stamp.time == 0)
                continue;
            const struct table_register *now =
                registers_find(lists, (struct register_key){BYTES_NONE, kind, (uint16_t)region});
            if (!now || !honours(now, last))
                return "an acknowledged setting is gone, and no later one took its place";
        }
    }
    return NULL;
}
