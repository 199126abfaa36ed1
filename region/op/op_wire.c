/* SPDX-License-Identifier: Apache-2.0 */
/* One write as bytes:
 *
 *   format u8 = 1 | kind u8 | row key, length-prefixed | flags u8
 *     | attributes, length-prefixed | condition | update | index keys
 *   index keys   count, then of each index: HASH count u8 | RANGE count u8 | attributes, each a
 *                length-prefixed name and a type u8. A vector index has ff in place of the RANGE
 *                count, then filter count u8 | dimensions be16 | vector attribute, length-prefixed,
 *                and its filters follow its HASH attribute
 *
 * The origin has checked the write by the secondary indexes that it knew, and checks it by them
 * once more when it executes it. So the leader checks by the same, whatever indexes it knows.
 *
 * The row key could be worked out of the attributes, but stands in front, so that whoever orders
 * writes by key need not read the rest. The decoder works it out all the same, through op_plan: a
 * write is done to the item that its attributes name, or not at all. */

#include "region/op/op_wire.h"

#include "conflict/base/check.h"

enum { WIRE_FORMAT = 1 };
enum wire_kind { WIRE_PUT = 1, WIRE_DELETE, WIRE_UPDATE };
enum {
    FLAG_CONDITION = 1 << 0,
    FLAG_UPDATE = 1 << 1,
    FLAG_INDEXES = 1 << 2,
    FLAGS_ALL = FLAG_CONDITION | FLAG_UPDATE | FLAG_INDEXES
};
/* As many as Regions that cannot reach each other may make; see lists.h. */
enum { INDEXES_WIRE_MAX = INDEX_REGISTERS_MAX };
enum { WIRE_VECTOR = 0xff, ATTRIBUTE_NAME_BYTES_MAX = 4 * TABLE_KEY_NAME_MAX };
/* Of all that is no key, attributes, condition or update; and room for small ones of those. */
enum { RESERVE_LEN = 256 };

/* ---- Index keys ---- */

static void append_indexes(const struct schema *schema, struct buf *to)
{
    buf_append_varint(to, schema->index_count);
    for (uint32_t i = 0; i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        buf_append_u8(to, index->hash_count);
        buf_append_u8(to, index->vector ? WIRE_VECTOR : index->range_count);
        if (index->vector) {
            buf_append_u8(to, index->vector->filter_count);
            buf_append_be16(to, (uint16_t)index->vector->dimensions);
            buf_append_prefixed(to, index->vector->attribute);
        }
        for (uint32_t j = 0; j < index_attribute_count(index); j++) {
            buf_append_prefixed(to, index_attribute(index, j)->name);
            buf_append_u8(to, (uint8_t)index_attribute(index, j)->type);
        }
    }
}

static bool take_name(struct bytes *from, struct bytes *ret)
{
    return bytes_take_prefixed(from, ret) && ret->len > 0 && ret->len <= ATTRIBUTE_NAME_BYTES_MAX;
}

static bool take_attribute(struct bytes *from, struct key_attribute *ret)
{
    uint8_t type;
    if (!take_name(from, &ret->name) || !bytes_take_u8(from, &type) ||
        (type != VALUE_S && type != VALUE_N && type != VALUE_B))
        return false;
    ret->type = (enum value_type)type;
    return true;
}

static bool take_vector_index(struct bytes *from, struct arena *arena, struct index_definition *ret)
{
    struct vector_definition *vector = arena_new(arena, struct vector_definition);
    uint16_t dimensions;
    if (ret->hash_count > 1 || !bytes_take_u8(from, &vector->filter_count) ||
        vector->filter_count > VECTOR_FILTERS_MAX || !bytes_take_be16(from, &dimensions) ||
        dimensions < 1 || dimensions > VECTOR_DIMENSIONS_MAX ||
        !take_name(from, &vector->attribute) ||
        (ret->hash_count > 0 && !take_attribute(from, &ret->key[0])))
        return false;
    for (uint32_t i = 0; i < vector->filter_count; i++) {
        if (!take_attribute(from, &vector->filters[i]))
            return false;
    }
    vector->dimensions = dimensions;
    ret->range_count = 0;
    ret->vector = vector;
    return true;
}

static bool take_index(struct bytes *from, struct arena *arena, struct index_definition *ret)
{
    if (!bytes_take_u8(from, &ret->hash_count) || !bytes_take_u8(from, &ret->range_count))
        return false;
    if (ret->range_count == WIRE_VECTOR)
        return take_vector_index(from, arena, ret);
    if (ret->hash_count < 1 || ret->hash_count > INDEX_HASH_MAX ||
        ret->range_count > INDEX_RANGE_MAX)
        return false;
    for (int i = 0; i < ret->hash_count + ret->range_count; i++) {
        if (!take_attribute(from, &ret->key[i]))
            return false;
    }
    return true;
}

static bool same_vector(const struct vector_definition *a, const struct vector_definition *b)
{
    if (!a || !b)
        return a == b;
    return a->filter_count == b->filter_count && a->dimensions == b->dimensions &&
           bytes_equal(a->attribute, b->attribute);
}

static bool same_keys(const struct schema *schema, const struct index_definition *indexes,
                      uint32_t count)
{
    if (schema->index_count != count)
        return false;
    for (uint32_t i = 0; i < count; i++) {
        const struct index_definition *a = &schema->indexes[i], *b = &indexes[i];
        if (a->hash_count != b->hash_count || a->range_count != b->range_count ||
            !same_vector(a->vector, b->vector))
            return false;
        for (uint32_t j = 0; j < index_attribute_count(a); j++) {
            const struct key_attribute *own = index_attribute(a, j), *sent = index_attribute(b, j);
            if (own->type != sent->type || !bytes_equal(own->name, sent->name))
                return false;
        }
    }
    return true;
}

/* The table as the origin knew it: *table is replaced if its indexes have other keys here. */
static bool take_indexes(struct bytes *from, bool given, struct arena *arena,
                         const struct table **table)
{
    uint64_t count = 0;
    if (given && (!bytes_take_varint(from, &count) || count == 0 || count > INDEXES_WIRE_MAX))
        return false;
    struct index_definition *indexes = arena_array(arena, struct index_definition, count);
    for (uint64_t i = 0; i < count; i++) {
        if (!take_index(from, arena, &indexes[i]))
            return false;
    }
    const struct schema *own = (*table)->schema;
    if (same_keys(own, indexes, (uint32_t)count))
        return true;
    struct table *other = arena_copy(arena, *table, sizeof(*other));
    other->schema = schema_new(&own->key, indexes, (uint32_t)count, BYTES_NONE);
    schema_hold(other->schema, arena);
    schema_unref(other->schema);
    *table = other;
    return true;
}

/* ---- Writes ---- */

static enum wire_kind wire_kind_of(const struct op *op, const struct op_key *key)
{
    bool batch = op->kind == OP_BATCH_WRITE_ITEM;
    check(op_writes(op->kind));
    if (op->kind == OP_UPDATE_ITEM)
        return WIRE_UPDATE;
    return op->kind == OP_PUT_ITEM || (batch && key->put) ? WIRE_PUT : WIRE_DELETE;
}

bool op_wire_encode(const struct op *op, uint32_t index, struct buf *to)
{
    check(index < op->key_count);
    const struct op_key *key = &op->keys[index];
    check(key->key.len > 0);
    size_t start = to->len;
    buf_reserve(to, RESERVE_LEN + key->key.len + key->attributes.len);
    buf_append_u8(to, WIRE_FORMAT);
    buf_append_u8(to, (uint8_t)wire_kind_of(op, key));
    buf_append_prefixed(to, key->key);
    buf_append_u8(to, (uint8_t)((op->condition ? FLAG_CONDITION : 0) |
                                (op->update ? FLAG_UPDATE : 0) | (key->schema ? FLAG_INDEXES : 0)));
    buf_append_prefixed(to, key->attributes);
    bool fits = (!op->condition || expr_condition_encode(op->condition, to)) &&
                (!op->update || expr_update_encode(op->update, to));
    if (fits && key->schema)
        append_indexes(key->schema, to);
    fits = fits && to->len - start <= OP_WIRE_BYTES_MAX;
    if (!fits)
        to->len = start;
    return fits;
}

static bool take_head(struct bytes *from, uint8_t *ret_kind, struct bytes *ret_key)
{
    uint8_t format;
    return bytes_take_u8(from, &format) && format == WIRE_FORMAT && bytes_take_u8(from, ret_kind) &&
           *ret_kind >= WIRE_PUT && *ret_kind <= WIRE_UPDATE && bytes_take_prefixed(from, ret_key);
}

bool op_wire_key(struct bytes from, struct bytes *ret)
{
    uint8_t kind;
    return take_head(&from, &kind, ret);
}

static const struct table *find_given(void *context, struct bytes name)
{
    (void)name;
    return *(const struct table *const *)context;
}

static enum op_kind op_kind_of(enum wire_kind kind)
{
    switch (kind) {
    case WIRE_PUT:
        return OP_PUT_ITEM;
    case WIRE_DELETE:
        return OP_DELETE_ITEM;
    case WIRE_UPDATE:
        return OP_UPDATE_ITEM;
    }
    check_unreachable();
}

static bool take_trees(struct bytes *from, uint8_t flags, struct op *op)
{
    if ((flags & FLAG_CONDITION) && !(op->condition = expr_condition_decode(from, op->arena)))
        return false;
    return !(flags & FLAG_UPDATE) || (op->update = expr_update_decode(from, op->arena));
}

bool op_wire_decode(struct bytes from, const struct table *table, struct arena *arena,
                    struct op *ret)
{
    uint8_t kind, flags;
    struct bytes key, attributes;
    if (from.len > OP_WIRE_BYTES_MAX)
        return false;
    struct bytes rest = bytes_copy(arena, from);
    if (!take_head(&rest, &kind, &key) || !bytes_take_u8(&rest, &flags) || flags > FLAGS_ALL ||
        (kind != WIRE_UPDATE && (flags & FLAG_UPDATE)) ||
        !bytes_take_prefixed(&rest, &attributes) || !item_check(attributes) ||
        !item_fits(attributes))
        return false;
    struct op op = {.kind = op_kind_of((enum wire_kind)kind),
                    .arena = arena,
                    .table_name = bytes_text(table->name),
                    .keys = arena_new(arena, struct op_key),
                    .key_count = 1};
    op.keys[0].table_name = op.table_name;
    op.keys[0].attributes = attributes;
    if (!take_trees(&rest, flags, &op) ||
        !take_indexes(&rest, flags & FLAG_INDEXES, arena, &table) || rest.len > 0 ||
        !op_plan(&op, find_given, &table) || !bytes_equal(op.keys[0].key, key))
        return false;
    *ret = op;
    return true;
}
