/* SPDX-License-Identifier: Apache-2.0 */
/* The second half of an operation on keys: from what a key holds now to what it shall hold and what
 * the client is told. `item` is lent for the call, so whatever is kept of it is copied. The strong
 * mode's leader is to call the same function. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/key.h"
#include "region/op/op_internal.h"

static struct bytes keep(struct op *op, const struct buf *from)
{
    return bytes_copy(op->arena, buf_view(from));
}

/* A read's answer: whole, or what the projection leaves of it. */
static struct bytes read_item(struct op *op, const struct expr_projection *projection,
                              struct bytes item)
{
    if (item.len == 0)
        return BYTES_NONE;
    if (!projection)
        return bytes_copy(op->arena, item);
    struct buf to cleanup(buf_deinit);
    buf_init(&to);
    expr_project(projection, item, &to);
    return keep(op, &to);
}

/* ---- The functions of OP_KEYS_MAP: `item` or `old` is what the key holds now ---- */

static void execute_get(struct op *op, struct op_key *key, struct bytes item, struct op_change *ret)
{
    (void)ret;
    if (!op->filter || expr_condition_holds(op->filter, item)) /* only a SELECT has one */
        op->result.attributes = read_item(op, op->projection, item);
    if (op_is_metered(op))
        capacity_add_key(op, key, capacity_read(item_size(item), op->consistent_read));
}

/* What a batch has returned of this key's partition so far. A batch has at most 100 keys. */
static uint64_t partition_bytes(const struct op *op, const struct op_key *key)
{
    struct bytes partition = key_hash_part(key->key, 1);
    uint64_t bytes = 0;
    for (const struct op_key *other = op->keys + op->groups[key->group].first; other < key; other++)
        bytes += bytes_starts_with(other->key, partition) ? other->batch_bytes : 0;
    return bytes;
}

static void execute_batch_get(struct op *op, struct op_key *key, struct bytes item,
                              struct op_change *ret)
{
    (void)ret;
    const struct op_group *group = &op->groups[key->group];
    size_t size = item_size(item);
    if (key->unprocessed || op->batch_bytes + size > BATCH_GET_BYTES_MAX ||
        partition_bytes(op, key) + size > BATCH_GET_PARTITION_BYTES_MAX) {
        key->unprocessed = true;
        return;
    }
    op->batch_bytes += size;
    key->batch_bytes = (uint32_t)size;
    key->item = read_item(op, group->projection, item);
    capacity_add_key(op, key, capacity_read(size, group->consistent_read));
}

static bool condition_holds(struct op *op, struct bytes item)
{
    if (!op->condition || expr_condition_holds(op->condition, item))
        return true;
    if (op->return_old_on_failure && item.len > 0)
        op->result.error_item = bytes_copy(op->arena, item);
    return op_fail(op, API_CONDITION_FAILED, "The conditional request failed");
}

/* A write that changes nothing makes no stream record, as on AWS, so it is none at all where there
 * is a stream. In a global table it is a write like any other: it is the later one, and another
 * Region may have changed the item meanwhile. */
static void change_to(const struct op_key *key, struct bytes old, struct bytes new,
                      struct op_change *ret)
{
    if (key->table->stream != STREAM_NONE && key->table->mode == TABLE_REGIONAL &&
        bytes_equal(old, new))
        return;
    ret->kind = OP_CHANGE_PUT;
    ret->item = new;
}

/* ItemCollectionMetrics are for tables with local indexes only. */
static void note_collection(struct op *op, struct op_key *key)
{
    const struct schema *schema = key->table->schema;
    if (!op->return_collection_metrics || schema->local_count == 0)
        return;
    struct key_schema hash = schema->key;
    hash.has_range = false;
    key->collection = op_key_of_item(op, &hash, key->attributes);
}

/* What the client is told of a write beside its outcome. */
static void account_write(struct op *op, struct op_key *key, struct bytes old, struct bytes new)
{
    note_collection(op, key);
    if (!op_is_metered(op))
        return; /* nobody will see it, and a size takes a walk through the item */
    capacity_add_key(op, key, capacity_of_change(old, new));
    capacity_add_entries(op, key, old, new);
}

/* A write that adds more to its item collection than there is room for is refused. */
static bool collection_holds(struct op *op, const struct op_key *key, struct bytes old,
                             struct bytes new)
{
    if (!key->collection_limited)
        return true;
    uint64_t before = old.len > 0 ? op_collected_bytes(key->schema, key->key, old) : 0;
    uint64_t after = op_collected_bytes(key->schema, key->key, new);
    if (after <= before || after - before <= key->collection_room)
        return true;
    op_fail(op, API_COLLECTION_TOO_LARGE, "Collection size exceeded.");
    if (op->key_count > 1) /* other parts of the batch may be written */
        op->result.outcome = OP_OUTCOME_UNKNOWN;
    return false;
}

static void execute_put(struct op *op, struct op_key *key, struct bytes old, struct op_change *ret)
{
    if (!condition_holds(op, old) || !collection_holds(op, key, old, key->attributes))
        return;
    change_to(key, old, key->attributes, ret);
    account_write(op, key, old, key->attributes);
    if (op->return_values == RETURN_ALL_OLD && old.len > 0)
        op->result.attributes = bytes_copy(op->arena, old);
}

static void execute_delete(struct op *op, struct op_key *key, struct bytes old,
                           struct op_change *ret)
{
    if (!condition_holds(op, old))
        return;
    if (old.len > 0)
        ret->kind = OP_CHANGE_DELETE;
    account_write(op, key, old, BYTES_NONE);
    if (op->return_values == RETURN_ALL_OLD && old.len > 0)
        op->result.attributes = bytes_copy(op->arena, old);
}

static void return_updated(struct op *op, struct bytes old, struct bytes new)
{
    struct bytes from = BYTES_NONE;
    switch (op->return_values) {
    case RETURN_NONE:
        return;
    case RETURN_ALL_OLD:
        if (old.len > 0)
            op->result.attributes = bytes_copy(op->arena, old);
        return;
    case RETURN_ALL_NEW:
        op->result.attributes = new;
        return;
    case RETURN_UPDATED_OLD:
        from = old;
        break;
    case RETURN_UPDATED_NEW:
        from = new;
        break;
    }
    if (!op->update || from.len == 0)
        return;
    struct buf touched cleanup(buf_deinit);
    buf_init(&touched);
    expr_update_touched(op->update, from, &touched);
    if (item_attributes(buf_view(&touched)).len > 0)
        op->result.attributes = keep(op, &touched);
}

/* What an update has made of an item must be one that can be stored. */
static bool check_updated(struct op *op, const struct op_key *key, struct bytes new)
{
    const struct schema *schema = key->schema;
    const char *problem = schema ? index_write_check(op, schema, new) : NULL;
    if (problem)
        return op_fail(op, API_VALIDATION, "%s", problem);
    bool fits = schema ? index_write_fits(schema, key->key, new) : item_fits(new);
    return fits ||
           op_fail(op, API_VALIDATION, "Item size to update has exceeded the maximum allowed size");
}

static void execute_update(struct op *op, struct op_key *key, struct bytes old,
                           struct op_change *ret)
{
    if (!condition_holds(op, old))
        return;
    if (op->update && old.len == 0 && !expr_update_creates(op->update)) {
        account_write(op, key, BYTES_NONE, BYTES_NONE);
        return;
    }
    struct bytes new;
    if (op->update) {
        struct buf to cleanup(buf_deinit);
        buf_init(&to);
        const char *problem = expr_update_apply(op->update, old, key->attributes, op->arena, &to);
        if (problem) {
            op_fail(op, API_VALIDATION, "%s", problem);
            return;
        }
        new = keep(op, &to);
        if (!check_updated(op, key, new))
            return;
        key->changes = expr_update_changes(op->update, old, new, op->arena);
    } else {
        new = old.len > 0 ? bytes_copy(op->arena, old) : key->attributes;
    }
    if (!collection_holds(op, key, old, new))
        return;
    change_to(key, old, new, ret);
    account_write(op, key, old, new);
    return_updated(op, old, new);
}

static void execute_batch_write(struct op *op, struct op_key *key, struct bytes old,
                                struct op_change *ret)
{
    if (key->put)
        execute_put(op, key, old, ret);
    else
        execute_delete(op, key, old, ret);
}

void op_execute_key(struct op *op, uint32_t index, struct bytes item, struct op_change *ret)
{
    check(index < op->key_count);
    struct op_key *key = &op->keys[index];
    check(!key->done);
    check(key->table != NULL);
    key->done = true;
    *ret = (struct op_change){.kind = OP_CHANGE_NONE};
    switch ((int)op->kind) {
#define OP(enumerator, name, service, access, shape, function)                                     \
    case OP_##enumerator:                                                                          \
        function(op, key, item, ret);                                                              \
        break;
        OP_KEYS_MAP(OP)
#undef OP
    default:
        check_unreachable();
    }
    if (op->result.error == API_CONDITION_FAILED && op_is_metered(op))
        capacity_add_key(op, key, capacity_of_change(item, capacity_unwritten(op, key, item)));
}
