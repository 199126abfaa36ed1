/* SPDX-License-Identifier: Apache-2.0 */

#include "region/core/home_guard.h"

#include <inttypes.h>

#include "region/control/control.h"
#include "region/core/forward.h"
#include "region/core/home.h"
#include "region/item/item_json.h"
#include "region/item/number.h"
#include "region/op/transact.h"
#include "region/state/home_tally.h"

struct guard {
    struct region *region;
    struct request *request;
    const struct bytes *stored;
    struct home_place *places; /* of each key */
    uint64_t homes;            /* the set of all their homes */
    uint8_t *strays;           /* the keys that must not be written here */
    uint32_t stray_count;
};

static bool is_guarded(const struct op *op, const struct home_policy *policy)
{
    return policy->mode != HOME_OBSERVE || op->forwarded_from != REGION_ID_NONE;
}

bool home_guard_watches(const struct region *region, const struct op *op)
{
    for (uint32_t i = 0; !op->loads && i < op->key_count; i++) {
        const struct home_table *table = home_table_find(region, op->keys[i].table->name);
        if (table && is_guarded(op, table->policy))
            return true;
    }
    return false;
}

/* ---- Where the items belong ---- */

/* The item that a write would create. Its condition is left for the home to judge. */
static struct bytes make_new_item(const struct op *op, uint32_t index)
{
    const struct op *write = op->transaction ? &op->transaction->actions[index].op : op;
    struct bytes given = op->keys[index].attributes;
    struct buf item cleanup(buf_deinit) = {0};
    if (!write->update || expr_update_apply(write->update, BYTES_NONE, given, op->arena, &item))
        return given;
    return bytes_copy(op->arena, buf_view(&item));
}

static bool is_delete(const struct op *op, uint32_t index)
{
    enum op_kind kind = op->transaction ? op->transaction->actions[index].op.kind : op->kind;
    return kind == OP_DELETE_ITEM || (kind == OP_BATCH_WRITE_ITEM && !op->keys[index].put);
}

static void place_key(struct guard *guard, uint32_t index)
{
    struct op *op = guard->request->op;
    const struct op_key *key = &op->keys[index];
    struct home_place *place = &guard->places[index];
    struct bytes item = guard->stored[index];
    if (key->unprocessed || table_of(key->table)->d.dropped)
        return;
    if (item.len == 0)
        item = op->routes[index].new_item = make_new_item(op, index);
    *place = home_place_of(guard->region, key->table, item);
    if (place->lacks_attribute && place->policy->mode == HOME_REJECT &&
        guard->stored[index].len == 0 && is_delete(op, index))
        return; /* it changes nothing, and this Region may have been the item's home */
    guard->homes |= place->home != REGION_ID_NONE ? home_region_bit(place->home) : 0;
    if (place->class == HOME_STRAY && is_guarded(op, place->policy))
        guard->strays[guard->stray_count++] = (uint8_t)index;
}

static bool is_split(const struct guard *guard)
{
    return guard->request->op->transaction && (guard->homes & (guard->homes - 1)) != 0;
}

/* ---- Refusals ---- */

static bool refuse_fenced(const struct guard *guard)
{
    struct op *op = guard->request->op;
    const char *table = NULL;
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (!guard->places[i].fenced)
            continue;
        table = guard->places[i].policy->table;
        home_table_find(guard->region, table)->fenced++;
    }
    if (table)
        op_fail(op, API_INTERNAL, "%s is moving home. Nothing was written. Try again.", table);
    return table != NULL;
}

/* The table's name and the key, whose strings and numbers are shown without their types. */
static void append_item_name(struct op *op, const struct op_key *key, struct buf *to)
{
    struct bytes rest =
        item_attributes(op_key_of_item(op, &key->table->schema->key, key->attributes));
    char number[NUMBER_TEXT_MAX];
    buf_printf(to, "%s {", key->table->name);
    for (struct attribute part; attribute_take(&rest, &part);) {
        json_write_string(to, part.name);
        buf_append_u8(to, ':');
        if (part.value.type == VALUE_S)
            json_write_string(to, part.value.payload);
        else if (part.value.type == VALUE_N)
            buf_append(to, number, number_format_encoded(part.value.payload, number));
        else
            value_write_json(to, part.value);
        buf_append_u8(to, rest.len > 0 ? ',' : '}');
    }
}

static void append_homes(uint64_t homes, struct buf *to)
{
    for (const char *before = "The transaction's items have several homes: "; homes != 0;
         homes &= homes - 1, before = ", ")
        buf_printf(to, "%s%s", before, region_id_name((uint16_t)__builtin_ctzll(homes)));
    buf_append_text(to, ". ");
}

/* The message names the stray `index`. `more` is empty, or a sentence and a space. */
static void refuse(const struct guard *guard, uint32_t index, const char *more)
{
    struct op *op = guard->request->op;
    const struct home_place *place = &guard->places[index];
    struct buf text cleanup(buf_deinit) = {0};
    append_item_name(op, &op->keys[index], &text);
    buf_printf(&text, " has its home in %s, which serves; this is %s. %s",
               region_id_name(place->home), region_id_name(guard->region->config.region), more);
    if (is_split(guard))
        append_homes(guard->homes, &text);
    bool forwarded = op->forwarded_from != REGION_ID_NONE;
    if (forwarded)
        buf_printf(&text,
                   "%s forwarded it by version %" PRIu64 " of the rules; version %" PRIu64
                   " is in force here. ",
                   region_id_name(op->forwarded_from), op->routes[index].rules,
                   place->policy->version);
    /* If the rules changed while the write was on its way, a retry finds the new home. */
    bool overtaken = forwarded && op->routes[index].rules != place->policy->version;
    op_fail(op, overtaken ? API_INTERNAL : API_HOME_REGION, "%.*sNothing was written.",
            (int)text.len, (const char *)text.at);
    if (overtaken)
        return;
    op->stray_home = place->home;
    home_judge_refused(guard->region, guard->request, guard->stored, guard->strays,
                       guard->stray_count, is_split(guard));
}

static bool refuse_strays(const struct guard *guard)
{
    bool may_forward = guard->request->op->forwarded_from == REGION_ID_NONE && !is_split(guard);
    for (uint32_t i = 0; i < guard->stray_count; i++) {
        const struct home_place *place = &guard->places[guard->strays[i]];
        if (!may_forward || place->policy->mode == HOME_REJECT ||
            peer_index(guard->region, place->home) == VV_MAX) {
            refuse(guard, guard->strays[i], "");
            return true;
        }
    }
    return false;
}

/* ---- Forwarding ---- */

static void set_route(const struct guard *guard, uint32_t index, uint16_t home)
{
    const struct home_policy *policy = guard->places[index].policy;
    guard->request->op->routes[index].home = home;
    guard->request->op->routes[index].rules = policy ? policy->version : 0;
}

/* A transaction goes as a whole, with its items that have no home. False: it cannot. */
static bool set_routes(const struct guard *guard)
{
    const struct op *op = guard->request->op;
    uint16_t home = guard->places[guard->strays[0]].home;
    for (uint32_t i = 0; i < guard->stray_count; i++)
        set_route(guard, guard->strays[i], guard->places[guard->strays[i]].home);
    for (uint32_t i = 0; op->transaction && i < op->key_count; i++) {
        if (!table_has_replica(op->keys[i].table, home))
            return false;
        set_route(guard, i, home);
    }
    return true;
}

/* False: the request is refused. */
static bool forward_strays(const struct guard *guard)
{
    if (!set_routes(guard)) {
        refuse(guard, guard->strays[0], "Another table of the transaction has no replica there. ");
        return false;
    }
    switch (forward_send(guard->region, guard->request)) {
    case FORWARD_SENT:
        return true;
    case FORWARD_TOO_LARGE:
        refuse(guard, guard->strays[0], "The request is too large to be forwarded. ");
        return false;
    case FORWARD_FULL:
        guard->region->counters.throttled++;
        return op_fail(guard->request->op, API_THROTTLING,
                       "Too many forwarded writes wait for their home. Nothing was written.");
    }
    check_unreachable();
}

bool home_guard_admit(struct region *region, struct request *request, const struct bytes *stored)
{
    struct op *op = request->op;
    struct guard guard = {.region = region,
                          .request = request,
                          .stored = stored,
                          .places = arena_array(op->arena, struct home_place, op->key_count),
                          .strays = arena_alloc(op->arena, op->key_count)};
    if (!op->routes)
        op->routes = arena_array(op->arena, struct op_route, op->key_count);
    for (uint32_t i = 0; i < op->key_count; i++)
        place_key(&guard, i);
    if (refuse_fenced(&guard) || refuse_strays(&guard))
        return false;
    if (guard.stray_count == 0)
        return true;
    if (forward_strays(&guard))
        return !op->transaction && guard.stray_count < op->key_count;
    op->routes = NULL;
    return false;
}
