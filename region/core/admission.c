/* SPDX-License-Identifier: Apache-2.0 */
/* See admission.h. */

#include "region/core/admission.h"

#include "region/catalog/catalog.h"
#include "region/item/item_json.h"
#include "region/item/key.h"
#include "region/item/number.h"
#include "region/op/transact.h"
#include "region/state/meter.h"
#include "region/state/range.h"
#include "region/state/request.h"

/* ---- Faults ---- */

/* Whether `text` is the value as a request would write it. */
static bool value_is(struct value value, struct bytes text)
{
    struct buf written cleanup(buf_deinit) = {0}, expected cleanup(buf_deinit) = {0};
    struct number number;
    uint8_t encoded[NUMBER_ENCODED_MAX];
    if (value.type == VALUE_S)
        return bytes_equal(value.payload, text);
    if (value.type == VALUE_N)
        return number_parse(text, &number) == NUMBER_OK &&
               bytes_equal(value.payload, bytes_make(encoded, number_encode(&number, encoded)));
    value_write_json(&written, value);
    buf_printf(&expected, "{\"B\":\"%.*s\"}", (int)text.len, (const char *)text.at);
    return bytes_equal(buf_view(&written), buf_view(&expected));
}

static bool partition_is(const struct meter_use *use, struct bytes text)
{
    const struct index_definition *index = use->charge.index;
    struct buf payload cleanup(buf_deinit) = {0};
    struct bytes partition = use->charge.partition;
    enum value_type type = index ? index->key[0].type : use->table->d.table.schema->key.hash_type;
    return key_take_hash(&partition, &payload) &&
           value_is((struct value){.type = type, .payload = buf_view(&payload)}, text);
}

/* Whether a write gives the index's partition key this value, as far as the request shows. */
static bool write_sets(const struct op *op, uint32_t key, const struct index_definition *index,
                       struct bytes text)
{
    const struct op *write = op->transaction ? &op->transaction->actions[key].op : op;
    struct bytes name = index->key[0].name;
    struct value value;
    if (item_find(op->keys[key].attributes, name, &value))
        return value_is(value, text);
    const struct value *given = write->update ? expr_update_given(write->update, name) : NULL;
    return given && value_is(*given, text);
}

static bool names(struct bytes wanted, struct bytes name)
{
    return wanted.len == 0 || bytes_equal(wanted, name);
}

/* A fault of an index meets a write of its table. `use` becomes the use of that index. */
static bool matches_index_write(const struct op *op, const struct throttle_fault *fault,
                                struct meter_use *use)
{
    const struct schema *schema = use->table->d.table.schema;
    for (uint32_t i = 0; i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        if (index_is_global(index) && names(fault->index_name, index->name) &&
            (fault->key.len == 0 || write_sets(op, use->key, index, fault->key))) {
            use->charge = (struct capacity_charge){.index = index};
            return true;
        }
    }
    return false;
}

static bool matches(const struct op *op, const struct throttle_fault *fault,
                    enum throttle_limit limit, struct meter_use *use)
{
    const struct index_definition *index = use->charge.index;
    bool global = index && index_is_global(index);
    if (!names(fault->table_name, bytes_text(use->table->d.table.name)))
        return false;
    if (use->write && fault->reasons >> throttle_reason_of(true, true, limit) & 1)
        return matches_index_write(op, fault, use);
    return (fault->reasons >> throttle_reason_of(global, use->write, limit) & 1) &&
           (!global || names(fault->index_name, index->name)) &&
           (fault->key.len == 0 || partition_is(use, fault->key));
}

static bool passes_faults(struct region *region, struct op *op, const struct meter_use *use)
{
    for (uint32_t i = 0; i < op->throttle->fault_count; i++) {
        struct throttle_fault *fault = &op->throttle->faults[i];
        struct meter_use struck = *use;
        check(fault->reasons != 0);
        enum throttle_limit limit =
            throttle_reason_limit((enum throttle_reason)__builtin_ctz(fault->reasons));
        if (!matches(op, fault, limit, &struck) || rng_unit(&region->rng) >= fault->share)
            continue;
        struct throttle_event event = meter_event(region, &struck, limit);
        event.injected = true;
        throttle_add_event(op, &event);
        fault->hit = true;
        return false;
    }
    return true;
}

/* ---- Keys and pages ---- */

/* The first event of the use; NULL: it is admitted. */
static const struct throttle_event *ask(struct region *region, struct op *op,
                                        const struct meter_use *use)
{
    struct op_throttle *throttle = op->throttle;
    uint32_t first = throttle->event_count;
    if (passes_faults(region, op, use) && (!throttle->reserved || meter_admits(region, op, use)))
        return NULL;
    return &throttle->events[first];
}

static void reserve(struct region *region, struct op *op, const struct meter_use *use)
{
    if (!op->throttle->reserved)
        return;
    op->throttle->reserved[use->key == THROTTLE_NO_KEY ? 0 : use->key] = use->charge.half_units;
    meter_take(region, use);
}

/* The least that the key can cost: the stored item is not known yet. */
static struct meter_use use_of_key(const struct op *op, uint32_t index)
{
    const struct op_key *key = &op->keys[index];
    bool write = op_writes(op->kind);
    bool consistent =
        op->transaction ||
        (op->group_count > 0 ? op->groups[key->group].consistent_read : op->consistent_read);
    uint64_t half_units =
        write ? capacity_write(item_size(key->attributes)) : capacity_read(0, consistent);
    return (struct meter_use){table_of(key->table),
                              write,
                              index,
                              {NULL, key_hash_part(key->key, 1),
                               op->transaction ? 2 * half_units : half_units, key->key}};
}

static bool admit_keys(struct region *region, struct op *op)
{
    uint32_t admitted = 0;
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (op->keys[i].unprocessed)
            continue;
        const struct meter_use use = use_of_key(op, i);
        op->keys[i].unprocessed = ask(region, op, &use) != NULL;
        if (op->keys[i].unprocessed)
            continue;
        reserve(region, op, &use);
        admitted++;
    }
    return admitted > 0 || op->throttle->event_count == 0 ||
           throttle_fail(op, op->throttle->events, false);
}

/* All actions are asked before any takes its units. Otherwise a transaction that costs more than a
 * bucket holds could never succeed. */
static bool admit_transaction(struct region *region, struct op *op)
{
    for (uint32_t i = 0; i < op->key_count; i++) {
        const struct meter_use use = use_of_key(op, i);
        const struct throttle_event *event = ask(region, op, &use);
        /* A cancellation has no code for the account's quota. */
        if (event && throttle_reason_limit(event->reason) == THROTTLE_ACCOUNT)
            return throttle_fail(op, event, false);
        if (event)
            throttle_fail(&op->transaction->actions[i].op, event, true);
    }
    if (op->throttle->event_count > 0)
        return transact_cancel(op);
    for (uint32_t i = 0; i < op->key_count; i++) {
        const struct meter_use use = use_of_key(op, i);
        reserve(region, op, &use);
    }
    return true;
}

static bool admit_page(struct region *region, struct op *op)
{
    struct op_throttle *throttle = op->throttle;
    const struct index_definition *index = op->range.index;
    uint64_t half_units = capacity_read(0, op->consistent_read); /* of each 4 KB */
    if (region->config.capacity_ranges)
        throttle->page_key = range_page_key(op);
    const struct meter_use use = {catalog_find(region, op->table_name),
                                  false,
                                  THROTTLE_NO_KEY,
                                  {index, op->range.partition, half_units, throttle->page_key}};
    const struct throttle_event *event = ask(region, op, &use);
    if (event)
        return throttle_fail(op, event, false);
    if (!throttle->reserved)
        return true;
    uint64_t bytes =
        meter_page_half_units(region, &use, &throttle->page_end) / half_units * READ_UNIT_BYTES;
    if (bytes < PAGE_BYTES_MAX)
        op_shorten_page(op, bytes);
    reserve(region, op, &use);
    return true;
}

bool admission_grant(struct region *region, struct op *op)
{
    if (op->search) /* AWS bills it in bytes, and not from the table's throughput */
        return true;
    struct op_throttle *throttle = throttle_get(op);
    bool page = op_shape(op->kind) == OP_SHAPE_RANGE;
    if (region->config.capacity_declared && !op->exempt) {
        op->metered = true;
        throttle->reserved = arena_array(op->arena, uint64_t, page ? 1 : op->key_count);
    }
    bool granted = page              ? admit_page(region, op)
                   : op->transaction ? admit_transaction(region, op)
                                     : admit_keys(region, op);
    region->counters.throttled += !granted;
    if (!granted && op->monitored)
        request_measure(region, op, page ? catalog_find(region, op->table_name) : NULL);
    return granted;
}
