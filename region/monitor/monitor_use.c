/* SPDX-License-Identifier: Apache-2.0 */
/* What operations and replicated writes consume, and where they are throttled: by table and index
 * for the metrics, and by key for Contributor Insights. */

#include "conflict/base/alloc.h"
#include "region/item/key.h"
#include "region/monitor/monitor_internal.h"
#include "region/op/throttle.h"

enum { WRITE_WEIGHT = 3 }; /* a partition serves three times as many read units as write units */

static struct bytes global_name(const struct index_definition *index)
{
    return index && !index->local ? index->name : BYTES_NONE;
}

/* ---- Units ---- */

struct spent {
    const struct table *table;
    struct monitored_table *own;
    enum use_kind kind;
};

static struct series_point *open_units(struct monitor *monitor, const struct spent *spent,
                                       struct bytes index, const char *source)
{
    struct series_name name =
        monitor_name(spent->kind == USE_READ ? METRIC_CONSUMED_READS : METRIC_CONSUMED_WRITES,
                     spent->own->name, DIMENSION_INDEX, index);
    if (source)
        name.values[DIMENSION_SOURCE] = bytes_text(source);
    return series_open(monitor->series, &name);
}

/* `open` may hold the point already. */
static void add_sample(struct monitor *monitor, const struct spent *spent, struct bytes index,
                       const char *source, struct series_point **open, uint64_t half_units)
{
    if (!*open)
        *open = open_units(monitor, spent, index, source);
    series_add(monitor->series, *open, (double)half_units / 2, 1);
}

/* The writes of a global table are also counted by their Source. */
static void add_units(struct monitor *monitor, const struct spent *spent, struct bytes index,
                      uint64_t half_units)
{
    struct series_point *all = NULL, *of_source = NULL;
    struct monitored_table *own = spent->own;
    struct series_point **kept = spent->kind == USE_READ ? &own->open.reads : &own->open.writes;
    if (half_units == 0)
        return;
    add_sample(monitor, spent, index, NULL, index.len > 0 ? &all : kept, half_units);
    if (spent->kind != USE_READ && spent->table->mode != TABLE_REGIONAL)
        add_sample(monitor, spent, index, spent->kind == USE_WRITE ? "Customer" : "GlobalTable",
                   index.len > 0 ? &of_source : &own->open.sources[spent->kind], half_units);
}

/* Local indexes count as their table. A forwarded write counts in its home. */
static void add_account(struct monitor *monitor, const struct spent *spent,
                        const struct op_capacity *account)
{
    uint64_t of_table = account->half_units - account->forwarded_half_units;
    for (uint32_t i = 0; i < account->index_count; i++) {
        const struct op_index_capacity *index = &account->indexes[i];
        uint64_t half_units = index->half_units - index->forwarded_half_units;
        if (index->local)
            of_table += half_units;
        else
            add_units(monitor, spent, index->name, half_units);
    }
    add_units(monitor, spent, BYTES_NONE, of_table);
}

/* ---- Keys ---- */

static void count(const struct monitor *monitor, struct counted *counted, enum insight_rule rule,
                  struct bytes key, const struct key_use *use)
{
    if (counted->has_rule[rule] && key.len > 0)
        contributors_add(&counted->rules[rule], monitor->minute, key, use);
}

static void count_charge(struct monitor *monitor, const struct spent *spent,
                         const struct capacity_charge *charge)
{
    bool read = spent->kind == USE_READ;
    /* The entry of a local index adds units to a write, but it is no further write. */
    bool whole = read || !charge->index || !charge->index->local;
    const struct key_use use = {.reads = read,
                                .writes = whole && spent->kind == USE_WRITE,
                                .replicated = whole && spent->kind == USE_REPLICATED,
                                .read_half_units = read ? charge->half_units : 0,
                                .write_half_units = read ? 0 : charge->half_units,
                                .weight = charge->half_units * (read ? 1 : WRITE_WEIGHT)};
    if (monitor->watch && charge->partition.len > 0)
        sight_charge(monitor, spent->table, charge, spent->kind);
    struct counted *counted = monitor_find_counted(spent->own, global_name(charge->index));
    /* As on AWS, a strong table counts only the keys of this Region's own clients. */
    if (!counted || (spent->kind == USE_REPLICATED && spent->table->mode == TABLE_STRONG))
        return;
    count(monitor, counted, RULE_USED_PARTITIONS, charge->partition, &use);
    count(monitor, counted, RULE_USED_ITEMS, charge->item, &use);
}

/* The index of a charge may have been dropped since, and its name be that of another. */
static bool is_current(const struct table *table, const struct index_definition *index)
{
    const struct index_definition *now =
        index ? schema_find_index(table->schema, index->name) : NULL;
    return now == index || (now && index_definition_equal(now, index));
}

static void count_page(struct monitor *monitor, const struct spent *spent, const struct op *op)
{
    const struct op_capacity *account = op->result.capacity;
    if (op->search) /* a vector index consumes no units */
        return;
    struct capacity_charge charge = {.index = op->range.index,
                                     .partition = op->range.partition,
                                     .half_units = account->half_units};
    for (uint32_t i = 0; i < account->index_count; i++)
        charge.half_units += account->indexes[i].half_units;
    if (charge.half_units > 0 && is_current(spent->table, charge.index))
        count_charge(monitor, spent, &charge);
}

static void count_keys(struct monitor *monitor, const struct spent *spent, const struct op *op)
{
    if (op_shape(op->kind) == OP_SHAPE_RANGE) {
        count_page(monitor, spent, op);
        return;
    }
    for (uint32_t i = 0; op->throttle && i < op->throttle->charge_count; i++) {
        const struct throttle_charge *charged = &op->throttle->charges[i];
        if (op->keys[charged->key].table == spent->table &&
            is_current(spent->table, charged->charge.index))
            count_charge(monitor, spent, &charged->charge);
    }
}

/* ---- Throttling ---- */

/* `item` is empty for a page. */
static void count_throttled(const struct monitor *monitor, struct counted *counted, bool write,
                            struct bytes partition, struct bytes item)
{
    const struct key_use use = {.reads = !write, .writes = write, .weight = 1};
    count(monitor, counted, RULE_THROTTLED_PARTITIONS,
          item.len > 0 ? key_hash_part(item, 1) : partition, &use);
    count(monitor, counted, RULE_THROTTLED_ITEMS, item, &use);
}

static void add_event(struct monitor *monitor, const struct spent *spent, const struct op *op,
                      const struct throttle_event *event)
{
    static const enum metric by_limit[THROTTLE_LIMIT_COUNT][2] = {
        [THROTTLE_PROVISIONED] = {METRIC_READ_PROVISIONED, METRIC_WRITE_PROVISIONED},
        [THROTTLE_ACCOUNT] = {METRIC_READ_ACCOUNT, METRIC_WRITE_ACCOUNT},
        [THROTTLE_KEY_RANGE] = {METRIC_READ_KEY_RANGE, METRIC_WRITE_KEY_RANGE},
        [THROTTLE_ON_DEMAND_MAX] = {METRIC_READ_ON_DEMAND, METRIC_WRITE_ON_DEMAND}};
    bool write = throttle_reason_is_write(event->reason);
    struct series_name name = monitor_name(write ? METRIC_WRITE_THROTTLES : METRIC_READ_THROTTLES,
                                           event->table_name, DIMENSION_INDEX, event->index_name);
    monitor_add(monitor, name, 1);
    name.metric = by_limit[throttle_reason_limit(event->reason)][write];
    monitor_add(monitor, name, 1);
    name.metric = write ? METRIC_WRITE_INJECTED : METRIC_READ_INJECTED;
    if (event->injected && throttle_reason_limit(event->reason) == THROTTLE_PROVISIONED)
        monitor_add(monitor, name, 1);

    /* AWS names no key when an index throttles a write of its table. */
    struct counted *counted = monitor_find_counted(spent->own, event->index_name);
    if (!counted || (write && event->index_name.len > 0) ||
        !is_current(spent->table, op->range.index))
        return;
    count_throttled(monitor, counted, write, event->partition,
                    event->key != THROTTLE_NO_KEY ? op->keys[event->key].key : BYTES_NONE);
}

/* Appends the row key of an item, unless the item does not fit the schema. */
static void write_row_key(const struct key_schema *schema, struct bytes item, struct buf *to)
{
    struct value hash, range;
    if (!item_find(item, bytes_text(schema->hash_name), &hash) || hash.type != schema->hash_type ||
        hash.payload.len > ITEM_PARTITION_KEY_MAX ||
        (schema->has_range &&
         (!item_find(item, bytes_text(schema->range_name), &range) ||
          range.type != schema->range_type || range.payload.len > ITEM_SORT_KEY_MAX)))
        return;
    key_write_hash(to, hash);
    if (schema->has_range)
        key_write_range(to, range);
}

void monitor_struck(struct monitor *monitor, const struct table *table, const struct op *op,
                    const struct op_key *key)
{
    const struct monitored_table *own = monitor_get_table(monitor, table);
    const struct index_definition *index =
        op->index_given ? schema_find_index(table->schema, op->index_name) : NULL;
    struct bytes name = global_name(index);
    bool write = op_writes(op->kind);
    monitor_add(monitor,
                monitor_name(write ? METRIC_WRITE_THROTTLES : METRIC_READ_THROTTLES, own->name,
                             DIMENSION_INDEX, name),
                1);
    struct counted *counted = monitor_find_counted(own, name);
    if (!counted)
        return;
    const struct query_key of =
        index ? query_key_of_index(index) : query_key_of_table(&table->schema->key);
    struct buf item cleanup(buf_deinit) = {0};
    struct key_range range = {0};
    if (key)
        write_row_key(&table->schema->key, key->attributes, &item);
    else if (op->key_condition &&
             expr_key_condition_bind(op->key_condition, &of, op->arena, &range))
        return;
    count_throttled(monitor, counted, write, range.partition, buf_view(&item));
}

/* ---- Operations ---- */

void monitor_begin(struct monitor *monitor, struct op *op)
{
    if (op->exempt)
        return;
    op->metered = op->monitored = true;
    for (uint32_t i = 0; i < op->key_count; i++) {
        const struct table *table = op->keys[i].table;
        if (monitor->watch || (table->lists && monitor_get_table(monitor, table)->counted)) {
            throttle_get(op)->itemised = true;
            return;
        }
    }
}

static const struct table *table_of_group(const struct op *op, uint32_t group,
                                          const struct table *of_page)
{
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (op->keys[i].group == group)
            return op->keys[i].table;
    }
    return of_page;
}

void monitor_end(struct monitor *monitor, const struct op *op, const struct table *of_page)
{
    for (uint32_t i = 0; i < op->result.capacity_count; i++) {
        const struct op_capacity *account = &op->result.capacity[i];
        struct spent spent = {.table = table_of_group(op, i, of_page),
                              .kind = account->read ? USE_READ : USE_WRITE};
        spent.own = monitor_get_table(monitor, spent.table);
        add_account(monitor, &spent, account);
        if (spent.own->counted || monitor->watch)
            count_keys(monitor, &spent, op);
        for (uint32_t j = 0; op->throttle && j < op->throttle->event_count; j++) {
            const struct throttle_event *event = &op->throttle->events[j];
            if (event->region == monitor->region && bytes_equal(event->table_name, spent.own->name))
                add_event(monitor, &spent, op, event);
        }
    }
    if (monitor->watch && op->forwarded_from == 0)
        sight_operation(monitor, op, of_page);
}

void monitor_replicated(struct monitor *monitor, const struct table *table,
                        const struct capacity_charge *charge)
{
    const struct spent spent = {table, monitor_get_table(monitor, table), USE_REPLICATED};
    add_units(monitor, &spent, global_name(charge->index), charge->half_units);
    if (spent.own->counted || monitor->watch)
        count_charge(monitor, &spent, charge);
}
