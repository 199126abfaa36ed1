/* SPDX-License-Identifier: Apache-2.0 */
/* From descriptions to protobuf-c's structs, all in an arena, and to bytes. */

#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"
#include "region/table/description_internal.h"
#include "region/table/description_wire.h"
#include "region/table/policies.h"

static PB(Stamp) * pack_stamp(struct stamp from, struct arena *arena)
{
    PB(Stamp) *to = PB_NEW(arena, Stamp, STAMP);
    to->time = from.time;
    to->region = from.region;
    return to;
}

PB(Revision) * pack_revision(const struct revision *from, struct arena *arena)
{
    if (from->stamp.time == 0)
        return NULL;
    PB(Revision) *to = PB_NEW(arena, Revision, REVISION);
    to->stamp = pack_stamp(from->stamp, arena);
    to->known = arena_array(arena, PB(Stamp) *, from->known_count);
    for (; to->n_known < from->known_count; to->n_known++)
        to->known[to->n_known] = pack_stamp(from->known[to->n_known], arena);
    return to;
}

static PB(KeySchema) * pack_key(const struct key_schema *from, struct arena *arena)
{
    PB(KeySchema) *to = PB_NEW(arena, KeySchema, KEY_SCHEMA);
    to->hash_name = (char *)(uintptr_t)from->hash_name;
    to->hash_type = from->hash_type;
    if (from->has_range) {
        to->range_name = (char *)(uintptr_t)from->range_name;
        to->range_type = from->range_type;
    }
    return to;
}

static PB(Settings) * pack_settings(const struct description *from, struct arena *arena)
{
    const struct table *table = &from->table;
    PB(Settings) *to = PB_NEW(arena, Settings, SETTINGS);
    to->billing = table->billing;
    to->read_units = table->read_units;
    to->write_units = table->write_units;
    to->stream = table->stream;
    to->sse_enabled = table->sse_enabled;
    to->expiry = binary(table->schema->expiry);
    to->keys = arena_array(arena, PB(Key) *, table->key_count);
    for (; to->n_keys < table->key_count; to->n_keys++) {
        PB(Key) *key = to->keys[to->n_keys] = PB_NEW(arena, Key, KEY);
        key->region = table->keys[to->n_keys].region;
        key->name = (char *)(uintptr_t)table->keys[to->n_keys].name;
    }
    to->set = arena_array(arena, PB(Setting) *, SETTING_COUNT);
    for (uint32_t i = 0; i < SETTING_COUNT; i++) {
        if (from->settings[i].stamp.time == 0)
            continue;
        PB(Setting) *setting = PB_NEW(arena, Setting, SETTING);
        setting->setting = i;
        setting->revision = pack_revision(&from->settings[i], arena);
        to->set[to->n_set++] = setting;
    }
    return to;
}

static void pack_members(const struct description *from, PB(Table) * to, struct arena *arena)
{
    check(from->member_count <= VV_MAX);
    to->members = arena_array(arena, PB(Member) *, from->member_count);
    for (; to->n_members < from->member_count; to->n_members++) {
        const struct member *member = &from->members[to->n_members];
        PB(Member) *at = to->members[to->n_members] = PB_NEW(arena, Member, MEMBER);
        at->region = member->region;
        at->generation = member->generation;
        at->state = member->state;
        at->source = member->source;
        at->stamp = member->stamp.time;
        at->stamp_region = member->stamp.region;
        at->since_ms = member->since_ms;
        at->kept = member->kept;
        at->denial_time = member->denial.time;
        at->denied_since_ms = member->denial.since_ms;
        at->lapsed_epoch = member->denial.lapsed_epoch;
        at->key_effects = member->denial.key;
    }
}

static PB(Strong) * pack_strong(const struct strong_setup *from, struct arena *arena)
{
    if (from->epoch == 0)
        return NULL;
    PB(Strong) *to = PB_NEW(arena, Strong, STRONG);
    to->epoch = from->epoch;
    bool blank = from->ended && from->dissolver == 0;
    to->n_regions = to->n_incarnations = blank ? 0 : STRONG_MEMBERS;
    to->regions = arena_array(arena, uint32_t, STRONG_MEMBERS);
    to->incarnations = arena_array(arena, uint64_t, STRONG_MEMBERS);
    for (int i = 0; i < STRONG_MEMBERS; i++) {
        to->regions[i] = from->regions[i];
        to->incarnations[i] = from->incarnations[i];
    }
    to->witness = from->witness;
    to->dissolver = from->dissolver;
    to->dissolved = from->dissolved.time;
    to->dissolved_region = from->dissolved.region;
    to->ended = from->ended;
    to->history_on_demand = from->history_on_demand;
    return to;
}

/* ---- Indexes ---- */

static PB(KeyAttribute) *
    *pack_attributes(const struct key_attribute *from, uint32_t count, struct arena *arena)
{
    PB(KeyAttribute) **list = arena_array(arena, PB(KeyAttribute) *, count);
    for (uint32_t i = 0; i < count; i++) {
        list[i] = PB_NEW(arena, KeyAttribute, KEY_ATTRIBUTE);
        list[i]->name = binary(from[i].name);
        list[i]->type = from[i].type;
    }
    return list;
}

static PB(Vector) * pack_vector(const struct vector_definition *from, struct arena *arena)
{
    PB(Vector) *to = PB_NEW(arena, Vector, VECTOR);
    to->attribute = binary(from->attribute);
    to->dimensions = from->dimensions;
    to->distance = from->distance;
    to->n_filters = from->filter_count;
    to->filters = pack_attributes(from->filters, from->filter_count, arena);
    to->hash_position = from->hash_position;
    return to;
}

static PB(Index) * pack_index(const struct index_register *from, struct arena *arena)
{
    const struct index_definition *definition = &from->definition;
    PB(Index) *to = PB_NEW(arena, Index, INDEX);
    to->name = binary(definition->name);
    to->dropped = from->dropped;
    to->defined = pack_revision(&from->defined, arena);
    to->read_units = from->read_units;
    to->write_units = from->write_units;
    to->provisioned = pack_revision(&from->provisioned, arena);
    if (from->dropped)
        return to;
    to->local = definition->local;
    if (definition->vector)
        to->vector = pack_vector(definition->vector, arena);
    to->n_hash = definition->hash_count;
    to->hash = pack_attributes(definition->key, definition->hash_count, arena);
    to->n_range = definition->range_count;
    to->range =
        pack_attributes(definition->key + definition->hash_count, definition->range_count, arena);
    to->projection = definition->projection;
    to->included = arena_array(arena, ProtobufCBinaryData, definition->included_count);
    for (; to->n_included < definition->included_count; to->n_included++)
        to->included[to->n_included] = binary(definition->included[to->n_included]);
    return to;
}

static void pack_indexes(const struct table_lists *from, PB(Table) * to, struct arena *arena)
{
    if (!from)
        return;
    to->indexes = arena_array(arena, PB(Index) *, from->index_count);
    for (; to->n_indexes < from->index_count; to->n_indexes++)
        to->indexes[to->n_indexes] = pack_index(&from->indexes[to->n_indexes], arena);
}

/* ---- The whole ---- */

static void pack_policies(const struct table_policies *from, PB(Local) * to, struct arena *arena)
{
    if (!from)
        return;
    to->policy_revision = from->last_revision;
    to->policies = arena_array(arena, PB(Policy) *, from->count);
    for (; to->n_policies < from->count; to->n_policies++) {
        const struct attached_policy *attached = &from->at[to->n_policies];
        PB(Policy) *policy = to->policies[to->n_policies] = PB_NEW(arena, Policy, POLICY);
        policy->stream_ms = attached->stream_ms;
        policy->revision = attached->revision;
        policy->text = binary(attached->text);
        policy->document = binary(attached->document);
    }
}

static PB(Local) * pack_local(const struct description *from, struct arena *arena)
{
    const struct table *table = &from->table;
    const struct table_lists *lists = table->lists;
    PB(Local) *to = PB_NEW(arena, Local, LOCAL);
    to->number = table->number;
    to->id = binary(bytes_make(table->id, TABLE_ID_LEN));
    to->status = table->status;
    to->created_ms = table->created_wall_ms;
    to->stream_ms = table->stream_wall_ms;
    to->deletion_protection = table->deletion_protection;
    to->split_allowed = table->split_allowed;
    to->class_infrequent = table->table_class_infrequent;
    to->epoch = from->epoch;
    to->dropped = from->dropped;
    to->index_next = from->index_next;
    pack_policies(from->policies, to, arena);
    to->recovery_days = table->recovery_days;
    to->recovery_ms = table->recovery_wall_ms;
    to->tags = arena_array(arena, PB(Tag) *, lists ? lists->tag_count : 0);
    for (; lists && to->n_tags < lists->tag_count; to->n_tags++) {
        PB(Tag) *tag = to->tags[to->n_tags] = PB_NEW(arena, Tag, TAG);
        tag->key = binary(lists->tags[to->n_tags].key);
        tag->value = binary(lists->tags[to->n_tags].value);
    }
    return to;
}

static PB(Table) * pack(const struct description *from, bool local, struct arena *arena)
{
    const struct table *table = &from->table;
    PB(Table) *to = PB_NEW(arena, Table, TABLE);
    to->name = (char *)(uintptr_t)table->name;
    to->group_id = binary(bytes_make(table->group_id, TABLE_ID_LEN));
    if (table->has_split)
        to->first_group_id = binary(bytes_make(table->first_group_id, TABLE_ID_LEN));
    to->forced_splits = table->forced_splits;
    to->partition_count = table->partition_count;
    to->grave = from->grave;
    to->key = pack_key(&table->schema->key, arena);
    to->settings = pack_settings(from, arena);
    pack_members(from, to, arena);
    pack_indexes(table->lists, to, arena);
    registers_pack(table->lists, local, to, arena);
    to->strong = pack_strong(&from->strong, arena);
    if (local)
        to->local = pack_local(from, arena);
    return to;
}

static void append_message(const ProtobufCMessage *message, struct buf *to)
{
    size_t len = protobuf_c_message_get_packed_size(message);
    uint8_t *at = buf_reserve(to, len);
    size_t packed = protobuf_c_message_pack(message, at);
    check(packed == len);
    to->len += len;
}

void description_encode(const struct description *description, bool local, struct buf *to)
{
    cleanup(arena_deinit) struct arena arena = {0};
    buf_append_u8(to, DESCRIPTION_FORMAT);
    append_message(&pack(description, local, &arena)->base, to);
}

size_t description_size(const struct description *description, bool local)
{
    cleanup(arena_deinit) struct arena arena = {0};
    return 1 + protobuf_c_message_get_packed_size(&pack(description, local, &arena)->base);
}

void descriptions_append(const struct description *description, struct buf *to)
{
    cleanup(buf_deinit) struct buf one = {0};
    description_encode(description, false, &one);
    buf_append_prefixed(to, buf_view(&one));
}

void call_encode(enum call_kind kind, uint16_t from, const struct description *table,
                 struct buf *to)
{
    cleanup(arena_deinit) struct arena arena = {0};
    PB(Call) call = TIDEMARK__CONTROL__V1__CALL__INIT;
    call.kind = kind;
    call.from = from;
    call.table = pack(table, false, &arena);
    append_message(&call.base, to);
}

void answer_encode(enum call_outcome outcome, const struct description *table, struct buf *to)
{
    cleanup(arena_deinit) struct arena arena = {0};
    PB(Answer) answer = TIDEMARK__CONTROL__V1__ANSWER__INIT;
    answer.outcome = outcome;
    if (table)
        answer.table = pack(table, false, &arena);
    append_message(&answer.base, to);
}
