/* SPDX-License-Identifier: Apache-2.0 */
/* See lists.h. */

#include "region/table/lists.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/search.h"
#include "region/table/registers.h"

static void copy_index(struct arena *memory, const struct index_register *from,
                       struct index_register *to)
{
    *to = *from;
    index_definition_copy(memory, &from->definition, &to->definition);
}

struct table_lists *lists_new(const struct table_lists *from, uint32_t more)
{
    struct table_lists *lists = xcalloc(1, sizeof(*lists));
    lists->references = 1;
    arena_init(&lists->memory);
    uint32_t index_count = from ? from->index_count : 0;
    lists->indexes = arena_array(&lists->memory, struct index_register, index_count + more);
    for (; lists->index_count < index_count; lists->index_count++)
        copy_index(&lists->memory, &from->indexes[lists->index_count],
                   &lists->indexes[lists->index_count]);
    for (uint32_t i = 0; from && i < from->register_count; i++)
        registers_put(lists, &from->registers[i]);
    if (!from || from->tag_count == 0)
        return lists;
    lists->tags = arena_array(&lists->memory, struct tag, from->tag_count);
    for (; lists->tag_count < from->tag_count; lists->tag_count++) {
        const struct tag *tag = &from->tags[lists->tag_count];
        lists->tags[lists->tag_count] = (struct tag){bytes_copy(&lists->memory, tag->key),
                                                     bytes_copy(&lists->memory, tag->value)};
    }
    return lists;
}

struct table_lists *lists_ref(struct table_lists *lists)
{
    if (lists)
        lists->references++;
    return lists;
}

struct table_lists *lists_unref(struct table_lists *lists)
{
    if (!lists)
        return NULL;
    check(lists->references > 0);
    if (--lists->references == 0) {
        arena_deinit(&lists->memory);
        free(lists);
    }
    return NULL;
}

static void release(void *lists)
{
    lists_unref(lists);
}

void lists_hold(struct table_lists *lists, struct arena *arena)
{
    if (lists)
        arena_hold(arena, release, lists_ref(lists));
}

/* Where a name is or would be. */
static uint32_t position(const struct table_lists *lists, struct bytes name)
{
    return partition_point(i, lists->index_count,
                           bytes_compare(lists->indexes[i].definition.name, name) < 0);
}

const struct index_register *lists_find_index(const struct table_lists *lists, struct bytes name)
{
    uint32_t at = lists ? position(lists, name) : 0;
    if (!lists || at == lists->index_count ||
        !bytes_equal(lists->indexes[at].definition.name, name))
        return NULL;
    return &lists->indexes[at];
}

struct index_register *lists_index(struct table_lists *lists, struct bytes name)
{
    uint32_t at = position(lists, name);
    struct index_register *index = &lists->indexes[at];
    if (at < lists->index_count && bytes_equal(index->definition.name, name))
        return index;
    memmove(index + 1, index, sizeof(*index) * (lists->index_count - at));
    lists->index_count++;
    *index = (struct index_register){.definition.name = bytes_copy(&lists->memory, name),
                                     .dropped = true};
    return index;
}

void lists_trim(struct table_lists *lists)
{
    for (;;) {
        uint32_t dropped = 0, first = 0;
        for (uint32_t i = 0; i < lists->index_count; i++) {
            const struct index_register *index = &lists->indexes[i];
            if (index->dropped &&
                (dropped++ == 0 ||
                 stamp_compare(index->defined.stamp, lists->indexes[first].defined.stamp) < 0))
                first = i;
        }
        if (dropped <= INDEXES_DROPPED_MAX)
            return;
        lists->index_count--;
        memmove(lists->indexes + first, lists->indexes + first + 1,
                sizeof(*lists->indexes) * (lists->index_count - first));
    }
}

/* ---- Joining ---- */

/* What is said of one name; either side may say nothing. */
struct said {
    const struct index_register *ours, *theirs;
};

/* The next name, in order. False: there is none. */
static bool next_name(const struct table_lists *to, const struct table_lists *from, uint32_t at[2],
                      struct said *ret)
{
    const struct index_register *ours = at[0] < to->index_count ? &to->indexes[at[0]] : NULL;
    const struct index_register *theirs = at[1] < from->index_count ? &from->indexes[at[1]] : NULL;
    if (ours && theirs) {
        int order = bytes_compare(ours->definition.name, theirs->definition.name);
        *ret = (struct said){order <= 0 ? ours : NULL, order >= 0 ? theirs : NULL};
    } else {
        *ret = (struct said){ours, theirs};
    }
    at[0] += ret->ours != NULL;
    at[1] += ret->theirs != NULL;
    return ret->ours || ret->theirs;
}

/* An index that contradicts an earlier one is dropped with the stamp that it was made with. */
static bool later_definition(const struct index_register *a, const struct index_register *b)
{
    int order = stamp_compare(a->defined.stamp, b->defined.stamp);
    return order > 0 || (order == 0 && a->dropped && !b->dropped);
}

static bool later_units(const struct index_register *a, const struct index_register *b)
{
    return stamp_compare(a->provisioned.stamp, b->provisioned.stamp) > 0;
}

static struct index_register join_index(const struct said *said)
{
    if (!said->ours || !said->theirs)
        return said->ours ? *said->ours : *said->theirs;
    struct index_register joined =
        later_definition(said->theirs, said->ours) ? *said->theirs : *said->ours;
    const struct index_register *units =
        later_units(said->theirs, said->ours) ? said->theirs : said->ours;
    joined.read_units = units->read_units;
    joined.write_units = units->write_units;
    joined.provisioned = units->provisioned;
    return joined;
}

static bool same_registers(const struct table_lists *a, const struct table_lists *b)
{
    if (a->index_count != b->index_count)
        return false;
    for (uint32_t i = 0; i < a->index_count; i++) {
        const struct index_register *one = &a->indexes[i], *other = &b->indexes[i];
        if (!bytes_equal(one->definition.name, other->definition.name) ||
            later_definition(one, other) || later_definition(other, one) ||
            later_units(one, other) || later_units(other, one))
            return false;
    }
    return true;
}

struct table_lists *lists_join(const struct table_lists *to, const struct table_lists *from)
{
    static const struct table_lists none;
    uint32_t at[2] = {0};
    bool news = false;
    to = to ? to : &none;
    from = from ? from : &none;
    for (struct said said; next_name(to, from, at, &said);)
        news |= said.theirs && (!said.ours || later_definition(said.theirs, said.ours) ||
                                later_units(said.theirs, said.ours));
    if (!news && !registers_have_news(to, from))
        return NULL;
    struct table_lists tags = {.tags = to->tags, .tag_count = to->tag_count};
    struct table_lists *joined = lists_new(&tags, to->index_count + from->index_count);
    memset(at, 0, sizeof(at));
    for (struct said said; next_name(to, from, at, &said);) {
        struct index_register index = join_index(&said);
        copy_index(&joined->memory, &index, &joined->indexes[joined->index_count++]);
    }
    lists_trim(joined);
    registers_join(joined, to, from);
    /* What they still know may be a drop that is long forgotten here. */
    bool same = same_registers(joined, to) && !registers_have_news(to, joined);
    return same ? lists_unref(joined) : joined;
}
