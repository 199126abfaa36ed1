/* SPDX-License-Identifier: Apache-2.0 */
/*   row      format u8 = 1 | table | key | operation's name, each prefixed | outcome u8 | split u8
 *            | home be16 | rules | since_ms | change count, each a varint
 *            | version 18, if the item was written or deleted | change...
 *   change   name | old value | new value, each prefixed
 *   late     format u8 = 1 | kept version 18 | row */

#include "region/state/stray.h"

#include "conflict/base/check.h"
#include "conflict/region_id.h"

enum { STRAY_FORMAT = 1 };

const char *stray_outcome_name(enum stray_outcome outcome)
{
#define OUTCOME(enumerator, name) name,
    static const char *const names[] = {STRAY_OUTCOME_MAP(OUTCOME)};
#undef OUTCOME
    check(outcome < STRAY_OUTCOME_COUNT);
    return names[outcome];
}

/* Takes the attribute with the lowest name off two sorted runs of attributes. */
static bool take_pair(struct bytes *old, struct bytes *new, struct stray_change *ret)
{
    struct bytes old_rest = *old, new_rest = *new;
    struct attribute before = {0}, after = {0};
    bool has_old = attribute_take(&old_rest, &before), has_new = attribute_take(&new_rest, &after);
    if (!has_old && !has_new)
        return false;
    int order = !has_new ? -1 : !has_old ? 1 : bytes_compare(before.name, after.name);
    *ret = (struct stray_change){.name = order <= 0 ? before.name : after.name};
    if (order <= 0) {
        ret->old = before.value;
        *old = old_rest;
    }
    if (order >= 0) {
        ret->new = after.value;
        *new = new_rest;
    }
    return true;
}

/* False: some did not fit. */
static bool list_changes(struct bytes key, struct bytes old, struct bytes new, bool with_values,
                         struct buf *to, uint64_t *ret_count)
{
    struct stray_change change;
    struct value in_key;
    bool whole = true;
    buf_reset(to);
    *ret_count = 0;
    for (old = item_attributes(old), new = item_attributes(new); take_pair(&old, &new, &change);) {
        if (bytes_equal(change.old.whole, change.new.whole) || item_find(key, change.name, &in_key))
            continue;
        ++*ret_count;
        size_t len = to->len;
        buf_append_prefixed(to, change.name);
        buf_append_prefixed(to, with_values ? change.old.whole : BYTES_NONE);
        buf_append_prefixed(to, with_values ? change.new.whole : BYTES_NONE);
        if (to->len > STRAY_CHANGES_BYTES_MAX) {
            to->len = len;
            whole = false;
        }
    }
    return whole;
}

uint64_t stray_changes_make(struct bytes key, struct bytes old, struct bytes new, struct buf *to)
{
    uint64_t count;
    if (!list_changes(key, old, new, true, to, &count))
        list_changes(key, old, new, false, to, &count);
    return count;
}

static bool take_text(struct bytes *from, struct bytes *ret)
{
    return bytes_take_prefixed(from, ret) && utf8_prefix(*ret, ret->len).len == ret->len;
}

static bool take_side(struct bytes *from, struct value *ret)
{
    struct bytes whole;
    *ret = (struct value){0};
    return bytes_take_prefixed(from, &whole) &&
           (whole.len == 0 || (value_take_checked(&whole, ret) && whole.len == 0));
}

bool stray_change_take(struct bytes *changes, struct stray_change *ret)
{
    return take_text(changes, &ret->name) && take_side(changes, &ret->old) &&
           take_side(changes, &ret->new);
}

static bool has_version(enum stray_outcome outcome)
{
    return outcome == STRAY_WRITTEN || outcome == STRAY_DELETED;
}

void stray_encode(const struct stray *stray, struct buf *to)
{
    buf_append_u8(to, STRAY_FORMAT);
    buf_append_prefixed(to, stray->table);
    buf_append_prefixed(to, stray->key);
    buf_append_prefixed(to, bytes_text(op_name(stray->operation)));
    buf_append_u8(to, (uint8_t)stray->outcome);
    buf_append_u8(to, stray->split);
    buf_append_be16(to, stray->home);
    buf_append_varint(to, stray->rules);
    buf_append_varint(to, stray->since_ms);
    buf_append_varint(to, stray->change_count);
    if (has_version(stray->outcome))
        version_encode(stray->version, to);
    buf_append_bytes(to, stray->changes);
}

/* Readers of JSON take no greater number. */
static bool take_number(struct bytes *from, uint64_t *ret)
{
    return bytes_take_varint(from, ret) && *ret <= INT64_MAX;
}

bool stray_decode(struct bytes from, struct stray *ret)
{
    struct stray stray = {0};
    struct bytes operation;
    uint8_t format, outcome, split;
    if (!bytes_take_u8(&from, &format) || format != STRAY_FORMAT ||
        !take_text(&from, &stray.table) || !bytes_take_prefixed(&from, &stray.key) ||
        !item_check(stray.key) || !bytes_take_prefixed(&from, &operation) ||
        !bytes_take_u8(&from, &outcome) || outcome >= STRAY_OUTCOME_COUNT ||
        !bytes_take_u8(&from, &split) || split > 1 || !bytes_take_be16(&from, &stray.home) ||
        !region_id_valid(stray.home) || !take_number(&from, &stray.rules) ||
        !take_number(&from, &stray.since_ms) || !take_number(&from, &stray.change_count))
        return false;
    stray.operation = op_find(operation);
    stray.outcome = (enum stray_outcome)outcome;
    stray.split = split;
    if (stray.operation == OP_KIND_COUNT ||
        (has_version(stray.outcome) && !version_decode(&from, &stray.version)))
        return false;
    stray.changes = from;
    for (struct stray_change change; from.len > 0;)
        if (!stray_change_take(&from, &change))
            return false;
    *ret = stray;
    return true;
}

void late_write_encode(const struct late_write *late, struct buf *to)
{
    buf_append_u8(to, STRAY_FORMAT);
    version_encode(late->kept, to);
    stray_encode(&late->write, to);
}

bool late_write_decode(struct bytes from, struct late_write *ret)
{
    uint8_t format;
    return bytes_take_u8(&from, &format) && format == STRAY_FORMAT &&
           version_decode(&from, &ret->kept) && !version_is_none(ret->kept) &&
           stray_decode(from, &ret->write) && !version_is_none(ret->write.version);
}
