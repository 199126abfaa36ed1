/* SPDX-License-Identifier: Apache-2.0 */
/* See registers.h. The registers of a table are one array in the order of their keys. */

#include "region/table/registers.h"

#include "conflict/base/check.h"
#include "conflict/base/search.h"

static const struct {
    enum register_scope scope;
    const char *name;
} kinds[REGISTER_KIND_COUNT] = {
#define REGISTER(enumerator, scope, name) [REGISTER_##enumerator] = {SCOPE_##scope, name},
    REGISTER_MAP(REGISTER)
#undef REGISTER
};

enum register_scope register_scope(enum register_kind kind)
{
    return kinds[kind].scope;
}

bool register_is_shared(enum register_kind kind)
{
    return kinds[kind].scope == SCOPE_SHARED || kinds[kind].scope == SCOPE_HIGHEST;
}

const char *register_name(enum register_kind kind)
{
    return kinds[kind].name;
}

/* ---- Finding ---- */

int register_key_compare(struct register_key a, struct register_key b)
{
    int order = bytes_compare(a.index, b.index);
    if (order != 0)
        return order;
    return a.kind != b.kind ? (int)a.kind - (int)b.kind : a.region - b.region;
}

/* Where a key is or would be. */
static uint32_t position(const struct table_lists *lists, struct register_key key)
{
    return partition_point(i, lists->register_count,
                           register_key_compare(lists->registers[i].key, key) < 0);
}

static bool is_at(const struct table_lists *lists, uint32_t at, struct register_key key)
{
    return at < lists->register_count && register_key_compare(lists->registers[at].key, key) == 0;
}

const struct table_register *registers_find(const struct table_lists *lists,
                                            struct register_key key)
{
    uint32_t at = lists ? position(lists, key) : 0;
    return lists && is_at(lists, at, key) ? &lists->registers[at] : NULL;
}

uint64_t registers_value(const struct table_lists *lists, struct bytes index,
                         enum register_kind kind)
{
    const struct table_register *found =
        registers_find(lists, (struct register_key){index, kind, 0});
    return found ? found->value : 0;
}

const struct table_register *registers_resolve(const struct table_lists *lists,
                                               struct register_key key)
{
    const struct table_register *own = registers_find(lists, key);
    key.region = 0;
    const struct table_register *common = registers_find(lists, key);
    if (!own || !common)
        return own ? own : common;
    return stamp_compare(own->revision.stamp, common->revision.stamp) > 0 ? own : common;
}

struct stamp registers_last(const struct table_lists *lists)
{
    struct stamp last = {0};
    for (uint32_t i = 0; lists && i < lists->register_count; i++) {
        if (stamp_compare(lists->registers[i].revision.stamp, last) > 0)
            last = lists->registers[i].revision.stamp;
    }
    return last;
}

/* ---- Changing ---- */

static struct table_register copy_register(struct arena *memory, const struct table_register *from)
{
    struct table_register copy = *from;
    copy.key.index = bytes_copy(memory, from->key.index);
    if (from->target) {
        struct scaling_target *target = arena_copy(memory, from->target, sizeof(*target));
        target->role = bytes_copy(memory, target->role);
        target->policy.name = bytes_copy(memory, target->policy.name);
        copy.target = target;
    }
    struct tag *tags = from->tag_count ? arena_array(memory, struct tag, from->tag_count) : NULL;
    for (uint32_t i = 0; i < from->tag_count; i++)
        tags[i] = (struct tag){bytes_copy(memory, from->tags[i].key),
                               bytes_copy(memory, from->tags[i].value)};
    copy.tags = tags;
    return copy;
}

/* Most tables have a few registers, and each is large: arena_grow would begin with too many. */
static void make_room(struct table_lists *lists)
{
    if (lists->register_count < lists->register_cap)
        return;
    lists->register_cap = lists->register_cap ? 2 * lists->register_cap : 4;
    struct table_register *larger =
        arena_array(&lists->memory, struct table_register, lists->register_cap);
    for (uint32_t i = 0; i < lists->register_count; i++)
        larger[i] = lists->registers[i];
    lists->registers = larger;
}

void registers_put(struct table_lists *lists, const struct table_register *from)
{
    check(lists->references == 1);
    struct table_register copy = copy_register(&lists->memory, from);
    uint32_t at = position(lists, copy.key);
    if (!is_at(lists, at, copy.key)) {
        make_room(lists);
        memmove(lists->registers + at + 1, lists->registers + at,
                sizeof(copy) * (lists->register_count++ - at));
    }
    lists->registers[at] = copy;
}

static void remove_run(struct table_lists *lists, uint32_t begin, uint32_t end)
{
    check(lists->references == 1);
    if (begin == end)
        return;
    memmove(lists->registers + begin, lists->registers + end,
            sizeof(*lists->registers) * (lists->register_count - end));
    lists->register_count -= end - begin;
}

void registers_remove(struct table_lists *lists, struct register_key key)
{
    uint32_t at = position(lists, key);
    remove_run(lists, at, at + is_at(lists, at, key));
}

void registers_remove_index(struct table_lists *lists, struct bytes index)
{
    remove_run(lists, position(lists, (struct register_key){index, 0, 0}),
               position(lists, (struct register_key){index, REGISTER_KIND_COUNT, 0}));
}

/* ---- Joining ---- */

/* `ours` may be NULL. */
static bool wins(const struct table_register *theirs, const struct table_register *ours)
{
    if (!register_is_shared(theirs->key.kind))
        return false;
    if (!ours)
        return true;
    if (register_scope(theirs->key.kind) == SCOPE_HIGHEST && theirs->value != ours->value)
        return theirs->value > ours->value;
    return stamp_compare(theirs->revision.stamp, ours->revision.stamp) > 0;
}

bool registers_have_news(const struct table_lists *to, const struct table_lists *from)
{
    for (uint32_t i = 0; i < from->register_count; i++) {
        if (wins(&from->registers[i], registers_find(to, from->registers[i].key)))
            return true;
    }
    return false;
}

/* Whether a register of `side` is of the table, or of an index's definition that has won. */
static bool survives(const struct table_lists *joined, const struct table_lists *side,
                     const struct table_register *at)
{
    if (at->key.index.len == 0)
        return true;
    const struct index_register *kept = lists_find_index(joined, at->key.index);
    const struct index_register *meant = lists_find_index(side, at->key.index);
    return kept && meant && !kept->dropped &&
           stamp_compare(kept->defined.stamp, meant->defined.stamp) == 0;
}

void registers_join(struct table_lists *joined, const struct table_lists *to,
                    const struct table_lists *from)
{
    for (uint32_t i = 0; i < to->register_count; i++) {
        if (survives(joined, to, &to->registers[i]))
            registers_put(joined, &to->registers[i]);
    }
    for (uint32_t i = 0; i < from->register_count; i++) {
        const struct table_register *theirs = &from->registers[i];
        if (survives(joined, from, theirs) && wins(theirs, registers_find(joined, theirs->key)))
            registers_put(joined, theirs);
    }
}
