/* SPDX-License-Identifier: Apache-2.0 */
/* Clients change the table's settings in all Regions, amid the faults. In the end all Regions have
 * the same ones, and an acknowledged setting gave way only to a later one of its kind. What is each
 * Region's own, deletion protection, stays what was last set there.
 *
 * Only runs that lose no disk have such a client, as a setting may be on the lost one and on no
 * other. It draws from a generator of its own, so that all other runs are what they were. */

#include "chaos/sim/eventual/eventual_internal.h"

#include <inttypes.h>

#include "chaos/sim/core/low_capacity.h"
#include "chaos/sim/core/sim_store.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/table/description_wire.h"

static const uint64_t ms = 1000000;

/* ---- What is durable ---- */

/* The caller owns it. False: the node has no table. */
static bool node_description(struct run *run, uint32_t node, struct description *ret)
{
    struct store_rows rows = sim_store_rows(run->cluster.nodes[node].store, KEYSPACE_TABLE);
    return rows.count > 0 && description_decode(rows.at[0].value, true, ret);
}

/* A setting's value as a number. */
static uint64_t value_of(const struct description *d, enum setting setting)
{
    switch (setting) {
    case SETTING_CAPACITY:
        return d->table.read_units;
    case SETTING_SSE:
        return d->table.sse_enabled;
    case SETTING_STREAM:
        return d->table.stream;
    case SETTING_EXPIRY:
        return d->table.schema->expiry.len;
    case SETTING_COUNT:
        break;
    }
    unreachable();
}

/* ---- The client ---- */

void eventual_settings_later(struct run *run)
{
    struct settings_client *client = &run->settings;
    sim_schedule_in(&run->cluster.sim, rng_between(&client->rng, 1, 400 * ms), EVENT_SETTINGS, 0);
}

void eventual_settings_begin(struct run *run)
{
    struct settings_client *client = &run->settings;
    rng_init(&client->rng, run->replay->seed ^ UINT64_C(0x73657474696e6773));
    if (!run->loses && rng_one_in(&client->rng, 2))
        eventual_settings_later(run);
}

static struct op *build(struct run *run)
{
    struct settings_client *client = &run->settings;
    struct op *op = workload_op_new(&client->arena, OP_UPDATE_TABLE);
    struct op_control *control = op->control;
    client->value = ++client->calls;
    if (eventual_registers_ask(run, op))
        return op;
    /* A provisioned table without auto scaling gets no more replicas. */
    bool all = run->joined == run->cluster.node_count;
    switch (rng_below(&client->rng, all ? 4 : 2)) {
    case 0:
        client->asked = SETTING_COUNT; /* deletion protection */
        client->value &= 1;
        control->protection_given = true;
        control->protection = client->value;
        return op;
    case 1:
        client->asked = SETTING_SSE;
        client->value &= 1;
        control->sse_given = true;
        control->sse_enabled = client->value;
        return op;
    default:
        client->asked = SETTING_CAPACITY;
        control->billing_given = control->throughput_given = true;
        control->billing = BILLING_PROVISIONED;
        control->read_units = client->value;
        control->write_units = client->value + low_capacity_write_units(run->replay->seed);
        return op;
    }
}

void eventual_settings_call(struct run *run)
{
    struct settings_client *client = &run->settings;
    if (run->clients_stopped)
        return;
    client->node = (uint32_t)rng_below(&client->rng, run->cluster.node_count);
    const struct sim_node *node = &run->cluster.nodes[client->node];
    if (!node->ready || client->node >= run->joined) {
        eventual_settings_later(run);
        return;
    }
    arena_reset(&client->arena);
    client->busy = true;
    client->token = ++run->next_token << 8 | SETTINGS_CLIENT;
    sim_cluster_request(&run->cluster, client->node, client->token, build(run));
}

static void acknowledged(struct run *run)
{
    struct settings_client *client = &run->settings;
    cleanup(description_deinit) struct description d = {0};
    if (!node_description(run, client->node, &d)) {
        eventual_violate(run, "a setting was acknowledged in a region without the table");
        return;
    }
    if (client->of_register) {
        eventual_registers_acknowledged(run, &d);
        return;
    }
    if (client->asked == SETTING_COUNT) {
        client->protection[client->node] = client->value ? PROTECTION_ON : PROTECTION_OFF;
        return;
    }
    if (value_of(&d, client->asked) != client->value) {
        eventual_violate(run, "a setting was acknowledged before it was durable");
        return;
    }
    struct stamp stamp = d.settings[client->asked].stamp;
    if (stamp_compare(stamp, client->last[client->asked].stamp) > 0)
        client->last[client->asked] = (struct known_setting){stamp, client->value};
}

void eventual_settings_replied(struct run *run, const struct op *op)
{
    struct settings_client *client = &run->settings;
    check(client->busy);
    client->busy = false;
    if (op->result.error == API_OK)
        acknowledged(run);
    eventual_settings_later(run);
}

void eventual_settings_died(struct run *run, uint32_t node)
{
    struct settings_client *client = &run->settings;
    if (!client->busy || client->node != node)
        return;
    client->busy = false;
    if (!client->of_register && client->asked == SETTING_COUNT)
        client->protection[node] = PROTECTION_UNKNOWN;
    eventual_settings_later(run);
}

/* ---- The end ---- */

static const char *setting_differs(struct run *run, const struct description *d,
                                   const struct description *first, enum setting setting)
{
    const struct known_setting *last = &run->settings.last[setting];
    struct stamp stamp = d->settings[setting].stamp;
    if (stamp_compare(stamp, first->settings[setting].stamp) != 0 ||
        value_of(d, setting) != value_of(first, setting))
        return "the regions have different settings";
    int order = stamp_compare(stamp, last->stamp);
    if (last->stamp.time > 0 && (order < 0 || (order == 0 && value_of(d, setting) != last->value)))
        return "an acknowledged setting is gone, and no later one took its place";
    return NULL;
}

void eventual_settings_tell(struct run *run)
{
    struct buf *to = &run->verdict->detail;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        const struct known_setting *last = &run->settings.last[setting];
        buf_printf(to, "%s:", setting_name(setting));
        for (uint32_t i = 0; i < run->cluster.node_count; i++) {
            cleanup(description_deinit) struct description d = {0};
            if (node_description(run, i, &d))
                buf_printf(to, " %" PRIu64 " in node %u,", value_of(&d, setting), i);
        }
        buf_printf(to, " last acknowledged %" PRIu64 " by %s\n", last->value,
                   last->stamp.time > 0 ? region_id_name(last->stamp.region) : "nobody");
    }
}

const char *eventual_settings_difference(struct run *run)
{
    cleanup(description_deinit) struct description first = {0};
    if (!node_description(run, 0, &first))
        return "a replica never gets back its table";
    for (uint32_t i = 0; i < run->cluster.node_count; i++) {
        cleanup(description_deinit) struct description d = {0};
        if (!node_description(run, i, &d))
            return "a replica never gets back its table";
        const char *difference = eventual_registers_difference(run, &d, &first);
        for (enum setting setting = 0; setting < SETTING_COUNT && !difference; setting++)
            difference = setting_differs(run, &d, &first, setting);
        if (difference)
            return difference;
        enum protection protection = run->settings.protection[i];
        if (protection != PROTECTION_UNKNOWN && !run->lost[i] &&
            d.table.deletion_protection != (protection == PROTECTION_ON))
            return "a region's deletion protection is not what was set there";
    }
    return NULL;
}
