/* SPDX-License-Identifier: Apache-2.0 */
/* The home's answer to a forwarded write, as bytes and back.
 *
 *   answer     result | number of keys | key... | number of events | event... | capacity...
 *   result     error u8 | outcome u8 | message | item of the error | returned attributes
 *   key        effect and flags u8 | [found 18] | [version 18 | size] | collection
 *              | [result of the transaction's action]
 *   event      reason u8 | on demand u8 | Region | table's name | index's name, or empty
 *   capacity   table's name | index's name, or empty | local or read u8 | half units
 *              or, of a vector index: table's name | index's name | 2 | bytes
 *
 * Numbers are varints unless a width is given. Texts and items are length-prefixed. An answer has
 * all keys of its call, or none if the call was refused before they were read. */

#include "region/op/forward_wire.h"

#include "conflict/region_id.h"
#include "region/op/op_internal.h"
#include "region/op/throttle.h"

enum {
    MESSAGE_BYTES_MAX = 32 * 1024,
    CHARGES_MAX = TRANSACT_ACTIONS_MAX * (1 + INDEX_REGISTERS_MAX)
};
enum {
    KEY_EFFECT = 7,
    KEY_FOUND = 1 << 3,
    KEY_DELETED = 1 << 4,
    KEY_UNPROCESSED = 1 << 5,
    KEY_CLAIMED = 1 << 6,
    KEY_UNCHANGED = 1 << 7 /* earlier releases ignore it */
};
enum { CHARGE_VECTOR = 2 };

/* ---- Writing ---- */

static void append_result(const struct op_result *result, struct buf *to)
{
    struct bytes message = result->error != API_OK ? bytes_text(result->message) : BYTES_NONE;
    buf_append_u8(to, (uint8_t)result->error);
    buf_append_u8(to, (uint8_t)result->outcome);
    buf_append_prefixed(to, utf8_prefix(message, MESSAGE_BYTES_MAX));
    buf_append_prefixed(to, result->error_item);
    buf_append_prefixed(to, result->attributes);
}

static void append_key(const struct op_key *key, struct buf *to)
{
    bool found = !version_is_none(key->found);
    buf_append_u8(
        to,
        (uint8_t)(key->effect | (found ? KEY_FOUND : 0) | (key->found_deleted ? KEY_DELETED : 0) |
                  (key->unprocessed ? KEY_UNPROCESSED : 0) | (key->claimed ? KEY_CLAIMED : 0) |
                  (key->unchanged ? KEY_UNCHANGED : 0)));
    if (found)
        version_encode(key->found, to);
    if (op_effect_writes(key->effect)) {
        version_encode(key->version, to);
        buf_append_varint(to, item_size(key->written));
    }
    buf_append_prefixed(to, key->collection);
}

static void append_charge(struct bytes table, struct bytes index, uint8_t flag, uint64_t half_units,
                          struct buf *to)
{
    buf_append_prefixed(to, table);
    buf_append_prefixed(to, index);
    buf_append_u8(to, flag);
    buf_append_varint(to, half_units);
}

static void append_events(const struct op_throttle *throttle, struct buf *to)
{
    uint32_t count = throttle ? throttle->event_count : 0;
    buf_append_varint(to, count);
    for (uint32_t i = 0; i < count; i++) {
        const struct throttle_event *event = &throttle->events[i];
        buf_append_u8(to, (uint8_t)event->reason);
        buf_append_u8(to, event->on_demand);
        buf_append_varint(to, event->region);
        buf_append_prefixed(to, event->table_name);
        buf_append_prefixed(to, event->index_name);
    }
}

void forward_answer_encode(const struct op *op, struct buf *to)
{
    append_result(&op->result, to);
    buf_append_varint(to, op->key_count);
    for (uint32_t i = 0; i < op->key_count; i++) {
        append_key(&op->keys[i], to);
        if (op->transaction)
            append_result(&op->transaction->actions[i].op.result, to);
    }
    append_events(op->throttle, to);
    for (uint32_t i = 0; i < op->result.capacity_count; i++) {
        const struct op_capacity *table = &op->result.capacity[i];
        append_charge(table->table_name, BYTES_NONE, table->read, table->half_units, to);
        for (uint32_t j = 0; j < table->index_count; j++)
            append_charge(table->table_name, table->indexes[j].name, table->indexes[j].local,
                          table->indexes[j].half_units, to);
        for (uint32_t j = 0; j < table->vector_count; j++)
            append_charge(table->table_name, table->vectors[j].name, CHARGE_VECTOR,
                          table->vectors[j].bytes, to);
    }
}

/* ---- Reading ---- */

struct answered_key {
    struct op_key key;
    uint64_t size;
    struct op_result action;
};

struct charge {
    uint32_t group;
    struct bytes index;
    uint8_t flag;
    uint64_t half_units;
};

static bool take_words(struct bytes *from, struct bytes *ret)
{
    return bytes_take_prefixed(from, ret) && utf8_prefix(*ret, MESSAGE_BYTES_MAX).len == ret->len;
}

static bool take_item(struct bytes *from, struct bytes *ret)
{
    return bytes_take_prefixed(from, ret) && (ret->len == 0 || item_check(*ret));
}

static bool take_result(struct bytes *from, struct arena *arena, struct op_result *result)
{
    struct bytes message;
    uint8_t error, outcome;
    if (!bytes_take_u8(from, &error) || error >= API_ERROR_COUNT ||
        !bytes_take_u8(from, &outcome) || outcome > OP_OUTCOME_UNKNOWN ||
        (error == API_OK) != (outcome == OP_OUTCOME_DONE) || !take_words(from, &message))
        return false;
    result->error = (enum api_error)error;
    result->outcome = (enum op_outcome)outcome;
    result->message = bytes_copy_text(arena, message);
    return take_item(from, &result->error_item) && take_item(from, &result->attributes);
}

static bool take_version(struct bytes *from, struct version *ret)
{
    return version_decode(from, ret) && !version_is_none(*ret);
}

static bool is_reason(enum api_error error)
{
    return error == API_OK || error == API_CONDITION_FAILED || error == API_VALIDATION ||
           error == API_COLLECTION_TOO_LARGE || error == API_TRANSACTION_CONFLICT ||
           error == API_THROTTLED || error == API_THROTTLING;
}

static bool take_key(struct bytes *from, const struct op *op, struct answered_key *answered)
{
    struct op_key *key = &answered->key;
    uint8_t flags;
    if (!bytes_take_u8(from, &flags))
        return false;
    key->effect = (enum op_effect)(flags & KEY_EFFECT);
    key->found_deleted = flags & KEY_DELETED;
    key->unprocessed = flags & KEY_UNPROCESSED;
    key->claimed = flags & KEY_CLAIMED;
    key->unchanged = flags & KEY_UNCHANGED;
    if (key->effect >= OP_EFFECT_COUNT || key->effect == OP_EFFECT_CHECK ||
        (flags & KEY_FOUND ? !take_version(from, &key->found) : key->found_deleted))
        return false;
    if (op_effect_writes(key->effect) &&
        (!take_version(from, &key->version) || !bytes_take_varint(from, &answered->size) ||
         answered->size > (key->effect == OP_EFFECT_PUT ? ITEM_SIZE_MAX : 0)))
        return false;
    return take_item(from, &key->collection) &&
           (!op->transaction ||
            (take_result(from, op->arena, &answered->action) && is_reason(answered->action.error)));
}

static bool take_event(struct bytes *from, struct throttle_event *event)
{
    uint8_t reason, on_demand;
    uint64_t region;
    if (!bytes_take_u8(from, &reason) || reason >= THROTTLE_REASON_COUNT ||
        !bytes_take_u8(from, &on_demand) || !bytes_take_varint(from, &region) ||
        region > REGION_ID_MAX || !region_id_valid((uint16_t)region))
        return false;
    *event = (struct throttle_event){.reason = (enum throttle_reason)reason,
                                     .region = (uint16_t)region,
                                     .key = THROTTLE_NO_KEY,
                                     .on_demand = on_demand};
    return take_words(from, &event->table_name) && take_words(from, &event->index_name);
}

/* Checks the events and takes them off. ret: their bytes. */
static bool take_events(struct bytes *from, struct bytes *ret)
{
    struct throttle_event event;
    uint64_t count;
    if (!bytes_take_varint(from, &count) || count > CHARGES_MAX)
        return false;
    struct bytes start = *from;
    for (uint64_t i = 0; i < count; i++)
        if (!take_event(from, &event))
            return false;
    *ret = bytes_make(start.at, start.len - from->len);
    return true;
}

static bool take_charge(struct bytes *from, const struct op *op, struct charge *charge)
{
    struct bytes table;
    if (!bytes_take_prefixed(from, &table) || !take_words(from, &charge->index) ||
        !bytes_take_u8(from, &charge->flag) || !bytes_take_varint(from, &charge->half_units))
        return false;
    for (charge->group = 0; charge->group < op->result.capacity_count; charge->group++)
        if (bytes_equal(op->result.capacity[charge->group].table_name, table))
            return true;
    return false;
}

/* Adds all of them, or none. */
static bool add_charges(struct bytes from, struct op *op)
{
    struct charge charge;
    uint32_t count = 0;
    for (struct bytes rest = from; rest.len > 0; count++)
        if (count == CHARGES_MAX || !take_charge(&rest, op, &charge))
            return false;
    while (take_charge(&from, op, &charge)) {
        if (charge.index.len > 0 && charge.flag == CHARGE_VECTOR) {
            capacity_add_vector(op, charge.group, charge.index, charge.half_units);
        } else if (charge.index.len > 0) {
            const struct index_definition index = {.name = charge.index, .local = charge.flag};
            capacity_add_forwarded(op, charge.group, &index, charge.half_units);
        } else {
            op->result.capacity[charge.group].read = charge.flag;
            capacity_add_forwarded(op, charge.group, NULL, charge.half_units);
        }
    }
    return true;
}

bool forward_answer_take(struct bytes answer, struct op *op, const struct forward_part *part,
                         struct op_result *ret)
{
    struct bytes from = bytes_copy(op->arena, answer);
    struct answered_key *keys = arena_array(op->arena, struct answered_key, part->count);
    struct op_result result = {0};
    uint64_t count;
    if (!take_result(&from, op->arena, &result) || !bytes_take_varint(&from, &count) ||
        (count != part->count && (count > 0 || result.error == API_OK)) ||
        (result.error == API_TRANSACTION_CANCELED && !op->transaction))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        keys[i].key = op->keys[part->keys[i]];
        if (!take_key(&from, op, &keys[i]))
            return false;
    }
    struct bytes events;
    if (!take_events(&from, &events) || !add_charges(from, op))
        return false;
    for (struct throttle_event event; take_event(&events, &event);)
        throttle_add_event(op, &event);
    for (uint32_t i = 0; i < count; i++) {
        op->keys[part->keys[i]] = keys[i].key;
        op->routes[part->keys[i]].written_size = (uint32_t)keys[i].size;
        if (op->transaction)
            op->transaction->actions[part->keys[i]].op.result = keys[i].action;
    }
    *ret = result;
    return true;
}
