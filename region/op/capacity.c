/* SPDX-License-Identifier: Apache-2.0 */
/* The prices of capacity.h, and an operation's account of what it has consumed. */

#include "region/op/capacity.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/key.h"
#include "region/op/op_internal.h"
#include "region/op/throttle.h"

/* ---- Prices ---- */

uint64_t capacity_read(uint64_t bytes, bool consistent)
{
    uint64_t units = (bytes + READ_UNIT_BYTES - 1) / READ_UNIT_BYTES;
    if (units == 0)
        units = 1;
    return consistent ? 2 * units : units;
}

uint64_t capacity_write(uint64_t bytes)
{
    uint64_t units = (bytes + WRITE_UNIT_BYTES - 1) / WRITE_UNIT_BYTES;
    return 2 * (units ? units : 1);
}

uint64_t capacity_of_change(struct bytes old, struct bytes new)
{
    if (item_size_bound(old) <= WRITE_UNIT_BYTES && item_size_bound(new) <= WRITE_UNIT_BYTES)
        return capacity_write(WRITE_UNIT_BYTES);
    size_t old_size = item_size(old), new_size = item_size(new);
    return capacity_write(old_size > new_size ? old_size : new_size);
}

uint64_t capacity_vector(uint64_t bytes)
{
    return bytes > VECTOR_BILLED_BYTES_MIN ? bytes : VECTOR_BILLED_BYTES_MIN;
}

void capacity_scratch_deinit(struct capacity_scratch *scratch)
{
    buf_deinit(&scratch->old_key);
    buf_deinit(&scratch->old_item);
    buf_deinit(&scratch->new_key);
    buf_deinit(&scratch->new_item);
}

/* An entry of a local index lies in the partition of its item. */
static struct capacity_charge entry_charge(const struct index_definition *index,
                                           struct bytes row_key, const struct buf *entry_key,
                                           struct bytes old, struct bytes new)
{
    struct bytes key = index->local ? row_key : buf_view(entry_key);
    return (struct capacity_charge){
        index, key_hash_part(key, index->hash_count), capacity_of_change(old, new),
        index->local ? BYTES_NONE : key_hash_part(key, index->hash_count + index->range_count)};
}

/* The entries that a write deletes and puts in one index. Each is empty if there is none. */
struct entry_writes {
    struct bytes deleted;       /* the old entry, if none takes its key */
    struct bytes replaced, put; /* the entry at the new key, before and after */
};

/* Views into the scratch, which also has their keys. */
static struct entry_writes find_writes(const struct schema *schema,
                                       const struct index_definition *index, struct bytes row_key,
                                       struct bytes old, struct bytes new,
                                       struct capacity_scratch *scratch)
{
    bool was = index_entry(schema, index, row_key, old, &scratch->old_key, &scratch->old_item);
    bool is = index_entry(schema, index, row_key, new, &scratch->new_key, &scratch->new_item);
    struct bytes before = was ? buf_view(&scratch->old_item) : BYTES_NONE;
    struct bytes after = is ? buf_view(&scratch->new_item) : BYTES_NONE;
    if (!was || !is || !bytes_equal(buf_view(&scratch->old_key), buf_view(&scratch->new_key)))
        return (struct entry_writes){.deleted = before, .put = after};
    if (bytes_equal(before, after))
        return (struct entry_writes){0};
    return (struct entry_writes){.replaced = before, .put = after};
}

void capacity_of_entries(const struct schema *schema, struct bytes row_key, struct bytes old,
                         struct bytes new, struct capacity_scratch *scratch, capacity_visit *visit,
                         void *context)
{
    for (uint32_t i = 0; i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        if (index->vector)
            continue;
        struct entry_writes writes = find_writes(schema, index, row_key, old, new, scratch);
        struct capacity_charge charge;
        if (writes.deleted.len > 0) {
            charge = entry_charge(index, row_key, &scratch->old_key, writes.deleted, BYTES_NONE);
            visit(context, &charge);
        }
        if (writes.put.len > 0) {
            charge = entry_charge(index, row_key, &scratch->new_key, writes.replaced, writes.put);
            visit(context, &charge);
        }
    }
}

/* ---- An operation's account ---- */

void capacity_prepare(struct op *op)
{
    bool read = !op_writes(op->kind);
    uint32_t count = op->group_count > 0 ? op->group_count : 1;
    op->result.capacity = arena_array(op->arena, struct op_capacity, count);
    op->result.capacity_count = count;
    for (uint32_t i = 0; i < count; i++) {
        op->result.capacity[i].table_name =
            op->group_count > 0 ? op->groups[i].table_name : op->table_name;
        op->result.capacity[i].read = read;
    }
}

void capacity_add(struct op *op, uint32_t group, uint64_t half_units)
{
    check(group < op->result.capacity_count);
    op->result.capacity[group].half_units += half_units;
}

/* Indexes are told apart by name: a batch may meet a table before and after a change of its schema.
 */
static struct op_index_capacity *find_index(const struct op *op, struct op_capacity *capacity,
                                            const struct index_definition *index)
{
    for (uint32_t i = 0; i < capacity->index_count; i++) {
        if (bytes_equal(capacity->indexes[i].name, index->name))
            return &capacity->indexes[i];
    }
    capacity->indexes = arena_grow(op->arena, capacity->indexes, capacity->index_count,
                                   &capacity->index_cap, sizeof(*capacity->indexes));
    struct op_index_capacity *found = &capacity->indexes[capacity->index_count++];
    found->name = bytes_copy(op->arena, index->name);
    found->local = index->local;
    return found;
}

void capacity_add_index(struct op *op, uint32_t group, const struct index_definition *index,
                        uint64_t half_units)
{
    check(group < op->result.capacity_count);
    find_index(op, &op->result.capacity[group], index)->half_units += half_units;
}

void capacity_add_forwarded(struct op *op, uint32_t group, const struct index_definition *index,
                            uint64_t half_units)
{
    check(group < op->result.capacity_count);
    struct op_capacity *capacity = &op->result.capacity[group];
    struct op_index_capacity *of_index = index ? find_index(op, capacity, index) : NULL;
    *(index ? &of_index->half_units : &capacity->half_units) += half_units;
    *(index ? &of_index->forwarded_half_units : &capacity->forwarded_half_units) += half_units;
}

void capacity_add_vector(struct op *op, uint32_t group, struct bytes name, uint64_t bytes)
{
    check(group < op->result.capacity_count);
    struct op_capacity *capacity = &op->result.capacity[group];
    uint32_t at = 0;
    while (at < capacity->vector_count && !bytes_equal(capacity->vectors[at].name, name))
        at++;
    if (at == capacity->vector_count) {
        capacity->vectors = arena_grow(op->arena, capacity->vectors, capacity->vector_count++,
                                       &capacity->vector_cap, sizeof(*capacity->vectors));
        capacity->vectors[at] = (struct op_vector_capacity){.name = bytes_copy(op->arena, name)};
    }
    capacity->vectors[at].bytes += bytes;
}

static void add_vector_writes(struct op *op, const struct op_key *key, struct bytes name,
                              struct entry_writes writes)
{
    size_t replaced = item_size(writes.replaced), put = item_size(writes.put);
    if (writes.deleted.len > 0)
        capacity_add_vector(op, key->group, name, capacity_vector(item_size(writes.deleted)));
    if (writes.put.len > 0)
        capacity_add_vector(op, key->group, name, capacity_vector(replaced > put ? replaced : put));
}

struct charged_key {
    struct op *op;
    const struct op_key *key;
};

static void add_charge(void *context, const struct capacity_charge *charge)
{
    const struct charged_key *charged = context;
    struct op *op = charged->op;
    struct op_throttle *throttle = op->throttle;
    if (charge->index)
        capacity_add_index(op, charged->key->group, charge->index, charge->half_units);
    else
        capacity_add(op, charged->key->group, charge->half_units);
    if (!throttle || (!throttle->reserved && !throttle->itemised))
        return;
    throttle->charges = arena_grow(op->arena, throttle->charges, throttle->charge_count,
                                   &throttle->charge_cap, sizeof(*throttle->charges));
    throttle->charges[throttle->charge_count++] =
        (struct throttle_charge){(uint32_t)(charged->key - op->keys),
                                 {charge->index, bytes_copy(op->arena, charge->partition),
                                  charge->half_units, bytes_copy(op->arena, charge->item)}};
}

void capacity_add_key(struct op *op, const struct op_key *key, uint64_t half_units)
{
    const struct capacity_charge charge = {NULL, key_hash_part(key->key, 1), half_units, key->key};
    add_charge(&(struct charged_key){op, key}, &charge);
}

void capacity_add_entries(struct op *op, const struct op_key *key, struct bytes old,
                          struct bytes new)
{
    struct capacity_scratch scratch cleanup(capacity_scratch_deinit) = {0};
    const struct schema *schema = key->schema;
    if (!schema)
        return;
    capacity_of_entries(schema, key->key, old, new, &scratch, add_charge,
                        &(struct charged_key){op, key});
    for (uint32_t i = 0; schema->vector_count > 0 && i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        if (index->vector)
            add_vector_writes(op, key, index->name,
                              find_writes(schema, index, key->key, old, new, &scratch));
    }
}

struct bytes capacity_unwritten(const struct op *write, const struct op_key *key, struct bytes old)
{
    struct buf item cleanup(buf_deinit) = {0};
    if (!write->update)
        return write->kind == OP_PUT_ITEM ? key->attributes : BYTES_NONE;
    if (expr_update_apply(write->update, old, key->attributes, write->arena, &item) ||
        item_size(buf_view(&item)) > ITEM_SIZE_MAX)
        return BYTES_NONE;
    return bytes_copy(write->arena, buf_view(&item));
}

void capacity_reset(struct op *op)
{
    for (uint32_t i = 0; i < op->result.capacity_count; i++) {
        op->result.capacity[i].half_units = op->result.capacity[i].forwarded_half_units = 0;
        op->result.capacity[i].indexes = NULL;
        op->result.capacity[i].index_count = op->result.capacity[i].index_cap = 0;
        op->result.capacity[i].vector_count = 0;
    }
    if (op->throttle)
        op->throttle->charge_count = 0;
}
