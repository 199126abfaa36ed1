/* SPDX-License-Identifier: Apache-2.0 */
/* A description's registers: how each is set, and how two descriptions are joined. The schema and
 * the lists never change, so a description gets new ones when one of their members is set. */

#include "region/table/description.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"
#include "region/table/description_wire.h"
#include "region/table/kms.h"
#include "region/table/policies.h"

const char *setting_name(enum setting setting)
{
    static const char *const names[SETTING_COUNT] = {
#define SETTING(enumerator, name) [SETTING_##enumerator] = name,
        SETTING_MAP(SETTING)
#undef SETTING
    };
    return names[setting];
}

/* ---- Owning ---- */

struct description description_copy(const struct description *from)
{
    struct description copy = *from;
    if (copy.table.schema)
        schema_ref(copy.table.schema);
    lists_ref(copy.table.lists);
    policies_ref(copy.policies);
    return copy;
}

void description_replace(struct description *to, const struct description *from)
{
    struct description before = *to;
    *to = description_copy(from);
    description_deinit(&before);
}

void description_deinit(struct description *description)
{
    description->table.schema = schema_unref(description->table.schema);
    description->table.lists = lists_unref(description->table.lists);
    description->policies = policies_unref(description->policies);
}

struct description description_bury(const struct description *from)
{
    struct description grave = *from;
    grave.grave = true;
    grave.table.schema = schema_new(&from->table.schema->key, NULL, 0, BYTES_NONE);
    grave.table.lists = NULL;
    grave.policies = NULL;
    return grave;
}

/* ---- The schema ---- */

/* The indexes that there are, by the stamps of their definitions. */
static uint32_t live_indexes(const struct table_lists *lists, struct index_definition *to,
                             struct arena *memory)
{
    uint32_t count = 0;
    struct stamp *stamps = arena_array(memory, struct stamp, lists->index_count);
    for (uint32_t i = 0; i < lists->index_count; i++) {
        const struct index_register *index = &lists->indexes[i];
        uint32_t at = count;
        if (index->dropped)
            continue;
        for (; at > 0 && stamp_compare(stamps[at - 1], index->defined.stamp) > 0; at--) {
            stamps[at] = stamps[at - 1];
            to[at] = to[at - 1];
        }
        stamps[at] = index->defined.stamp;
        to[at] = index->definition;
        count++;
    }
    return count;
}

/* `expiry` may lie in the schema that there is. */
static void make_schema(struct description *d, struct bytes expiry)
{
    struct schema *before = d->table.schema;
    const struct table_lists *lists = d->table.lists;
    cleanup(arena_deinit) struct arena memory = {0};
    struct index_definition *indexes = NULL;
    uint32_t count = 0;
    if (lists) {
        indexes = arena_array(&memory, struct index_definition, lists->index_count);
        count = live_indexes(lists, indexes, &memory);
    }
    d->table.schema = schema_new(&before->key, indexes, count, expiry);
    schema_unref(before);
}

void description_make_schema(struct description *d)
{
    make_schema(d, d->table.schema->expiry);
}

void description_take_lists(struct description *d, struct table_lists *lists)
{
    lists_unref(d->table.lists);
    d->table.lists = lists;
}

/* ---- Setting ---- */

void description_set(struct description *d, enum setting setting, struct stamp now)
{
    revision_set(&d->settings[setting], now);
}

void description_set_expiry(struct description *d, struct bytes attribute, struct stamp now)
{
    make_schema(d, attribute);
    revision_set(&d->settings[SETTING_EXPIRY], now);
}

void description_set_index(struct description *d, const struct index_definition *definition,
                           struct stamp now)
{
    struct table_lists *lists = lists_new(d->table.lists, 1);
    struct index_register *index = lists_index(lists, definition->name);
    index_definition_copy(&lists->memory, definition, &index->definition);
    index->dropped = false;
    registers_remove_index(lists, definition->name);
    revision_set(&index->defined, now);
    description_take_lists(d, lists);
    description_make_schema(d);
}

void description_drop_index(struct description *d, struct bytes name, struct stamp now)
{
    struct table_lists *lists = lists_new(d->table.lists, 0);
    check(lists_find_index(lists, name) != NULL);
    struct index_register *index = lists_index(lists, name);
    index->definition = (struct index_definition){.name = index->definition.name};
    index->dropped = true;
    registers_remove_index(lists, name);
    if (stamp_compare(now, index->defined.stamp) != 0)
        revision_set(&index->defined, now);
    lists_trim(lists);
    description_take_lists(d, lists);
    description_make_schema(d);
}

void description_set_index_units(struct description *d, struct bytes name, uint64_t read_units,
                                 uint64_t write_units, struct stamp now)
{
    struct table_lists *lists = lists_new(d->table.lists, 0);
    check(lists_find_index(lists, name) != NULL);
    struct index_register *index = lists_index(lists, name);
    index->read_units = read_units;
    index->write_units = write_units;
    revision_set(&index->provisioned, now);
    description_take_lists(d, lists);
}

struct table_lists *description_own_lists(struct description *d)
{
    if (!d->table.lists || d->table.lists->references > 1)
        description_take_lists(d, lists_new(d->table.lists, 0));
    return d->table.lists;
}

void description_set_register(struct description *d, struct table_register value, struct stamp now)
{
    check(register_is_shared(value.key.kind));
    const struct table_register *before = registers_find(d->table.lists, value.key);
    value.revision = before ? before->revision : (struct revision){0};
    revision_set(&value.revision, now);
    registers_put(description_own_lists(d), &value);
}

void description_note(struct description *d, struct register_key key, uint64_t value)
{
    check(!register_is_shared(key.kind));
    if (value > 0)
        registers_put(description_own_lists(d),
                      &(struct table_register){.key = key, .value = value});
    else if (registers_find(d->table.lists, key))
        registers_remove(description_own_lists(d), key);
}

struct stamp description_last_index(const struct description *d)
{
    struct stamp last = {0};
    for (uint32_t i = 0; d->table.lists && i < d->table.lists->index_count; i++) {
        struct stamp stamp = d->table.lists->indexes[i].defined.stamp;
        if (stamp_compare(stamp, last) > 0)
            last = stamp;
    }
    return last;
}

void description_set_tags(struct description *d, const struct tag *tags, uint32_t count)
{
    check(count <= TAGS_MAX);
    struct table_lists given = {.tags = (struct tag *)(uintptr_t)tags, .tag_count = count};
    if (d->table.lists) {
        given.indexes = d->table.lists->indexes;
        given.index_count = d->table.lists->index_count;
        given.registers = d->table.lists->registers;
        given.register_count = d->table.lists->register_count;
    }
    description_take_lists(d, lists_new(&given, 0));
}

bool description_encryption_differs(const struct description *a, const struct description *b,
                                    uint16_t region)
{
    const char *one = table_key_find(&a->table, region), *other = table_key_find(&b->table, region);
    return a->table.sse_enabled != b->table.sse_enabled ||
           strcmp(one ? one : "", other ? other : "") != 0;
}

/* ---- Joining ---- */

bool denial_join(struct denial *to, struct denial from)
{
    /* A store that lost its newest batches may have used a time twice. */
    bool later = from.time != to->time           ? from.time > to->time
                 : from.since_ms != to->since_ms ? from.since_ms > to->since_ms
                 : from.key != to->key           ? from.key > to->key
                                                 : from.lapsed_epoch > to->lapsed_epoch;
    if (later)
        *to = from;
    return later;
}

static void take_setting(struct description *to, const struct description *from,
                         enum setting setting, uint64_t wall_ms)
{
    switch (setting) {
    case SETTING_CAPACITY:
        to->table.billing = from->table.billing;
        to->table.read_units = from->table.read_units;
        to->table.write_units = from->table.write_units;
        break;
    case SETTING_SSE:
        to->table.sse_enabled = from->table.sse_enabled;
        memcpy(to->table.keys, from->table.keys, sizeof(to->table.keys));
        to->table.key_count = from->table.key_count;
        break;
    case SETTING_STREAM:
        if (to->table.stream == STREAM_NONE && from->table.stream != STREAM_NONE)
            to->table.stream_wall_ms = wall_ms;
        to->table.stream = from->table.stream;
        break;
    case SETTING_EXPIRY:
        make_schema(to, from->table.schema->expiry);
        break;
    case SETTING_COUNT:
        check_unreachable();
    }
    to->settings[setting] = from->settings[setting];
}

/* PLANT_ONE_STAMP: that of the whole description. */
static struct stamp last_set(const struct description *d)
{
    struct stamp last = {0};
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        if (stamp_compare(d->settings[setting].stamp, last) > 0)
            last = d->settings[setting].stamp;
    }
    return last;
}

bool description_join_settings(struct description *to, const struct description *from,
                               uint64_t wall_ms)
{
    bool changed = false, later = false;
    if (planted(PLANT_ONE_STAMP))
        later = stamp_compare(last_set(from), last_set(to)) > 0;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        if (!planted(PLANT_ONE_STAMP))
            later = stamp_compare(from->settings[setting].stamp, to->settings[setting].stamp) > 0;
        /* Each member of a strong table has a stream of its own or none. */
        if (!later || (setting == SETTING_STREAM && strong_setup_runs(&to->strong)))
            continue;
        take_setting(to, from, setting, wall_ms);
        changed = true;
    }
    return changed;
}

bool description_join_indexes(struct description *to, const struct description *from,
                              bool *ret_too_large)
{
    struct table_lists *joined = lists_join(to->table.lists, from->table.lists);
    *ret_too_large = false;
    if (!joined)
        return false;
    struct description next = *to;
    next.table.lists = joined;
    if (joined->index_count > INDEX_REGISTERS_MAX || joined->register_count > REGISTERS_MAX ||
        description_size(&next, false) > DESCRIPTION_JOINED_BYTES_MAX) {
        *ret_too_large = true;
        lists_unref(joined);
        return false;
    }
    description_take_lists(to, joined);
    description_make_schema(to);
    return true;
}

/* ---- Contradictions ---- */

/* Whether the table's key, or an index before this one, gives an attribute another type. */
static bool contradicts(const struct schema *schema, uint32_t index)
{
    struct index_definition table = index_of_table_key(&schema->key);
    bool found = index_contradicts(&table, &schema->indexes[index]);
    for (uint32_t before = 0; before < index && !found; before++)
        found = index_contradicts(&schema->indexes[before], &schema->indexes[index]);
    return found;
}

const struct index_register *description_find_contradiction(const struct description *d)
{
    const struct schema *schema = d->table.schema;
    for (uint32_t i = 0; schema->types_differ && i < schema->index_count; i++) {
        if (contradicts(schema, i))
            return lists_find_index(d->table.lists, schema->indexes[i].name);
    }
    return NULL;
}
