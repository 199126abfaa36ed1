/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that meet. Each is a register of its own, so a setting can only lose against a later one
 * of the same kind. That is what the later client wants if it knew the earlier value; if it did
 * not, an acknowledged change is gone, and the log of the Region that loses it says so. */

#include "conflict/region_id.h"
#include "region/catalog/membership.h"
#include "region/item/vector.h"
#include "region/state/home_view.h"

/* ---- Lost settings ---- */

static void write_setting(struct buf *to, const struct description *d, enum setting setting)
{
    static const char *const streams[] = {[STREAM_NONE] = "off",
                                          [STREAM_KEYS_ONLY] = "KEYS_ONLY",
                                          [STREAM_NEW_IMAGE] = "NEW_IMAGE",
                                          [STREAM_OLD_IMAGE] = "OLD_IMAGE",
                                          [STREAM_BOTH] = "NEW_AND_OLD_IMAGES"};
    const struct table *table = &d->table;
    switch (setting) {
    case SETTING_CAPACITY:
        if (table->billing == BILLING_PAY_PER_REQUEST)
            buf_append_text(to, "PAY_PER_REQUEST");
        else
            buf_printf(to, "PROVISIONED, %llu read and %llu write units",
                       (unsigned long long)table->read_units,
                       (unsigned long long)table->write_units);
        return;
    case SETTING_SSE:
        buf_append_text(to, table->sse_enabled ? "on" : "off");
        for (uint32_t i = 0; i < table->key_count; i++)
            buf_printf(to, ", %s %s", region_id_name(table->keys[i].region), table->keys[i].name);
        return;
    case SETTING_STREAM:
        buf_append_text(to, streams[table->stream]);
        return;
    case SETTING_EXPIRY:
        if (table->schema->expiry.len == 0)
            buf_append_text(to, "off");
        buf_append_bytes(to, table->schema->expiry);
        return;
    case SETTING_COUNT:
        break;
    }
    check_unreachable();
}

static void write_index(struct buf *to, const struct index_register *index)
{
    static const char *const projections[] = {[PROJECTION_ALL] = "ALL",
                                              [PROJECTION_KEYS_ONLY] = "KEYS_ONLY",
                                              [PROJECTION_INCLUDE] = "INCLUDE"};
    const struct index_definition *definition = &index->definition;
    if (index->dropped) {
        buf_append_text(to, "dropped");
        return;
    }
    buf_append_text(to, projections[definition->projection]);
    for (uint32_t i = 0; i < definition->included_count; i++) {
        buf_append_text(to, i == 0 ? " " : ",");
        buf_append_bytes(to, definition->included[i]);
    }
    for (uint32_t i = 0; i < (uint32_t)definition->hash_count + definition->range_count; i++) {
        buf_append_text(to, i == 0 ? ", HASH " : i == definition->hash_count ? ", RANGE " : ",");
        buf_append_bytes(to, definition->key[i].name);
    }
    const struct vector_definition *vector = definition->vector;
    if (!vector)
        return;
    for (uint32_t i = 0; i < vector->filter_count; i++) {
        buf_append_text(to, i == 0 ? ", INLINE_FILTER " : ",");
        buf_append_bytes(to, vector->filters[i].name);
    }
    buf_printf(to, ", %s over %u dimensions of ", vector_distance_name(vector->distance),
               vector->dimensions);
    buf_append_bytes(to, vector->attribute);
}

static void write_units(struct buf *to, const struct index_register *index)
{
    buf_printf(to, "%llu read and %llu write units", (unsigned long long)index->read_units,
               (unsigned long long)index->write_units);
}

/* Two values of one register, the later one last. */
struct meeting {
    const char *setting;
    struct bytes index; /* empty: of the table */
    const struct revision *before, *after;
    struct buf lost, kept;
};

static bool lost_unknown(const struct meeting *meeting)
{
    return meeting->before->stamp.time > 0 &&
           stamp_compare(meeting->before->stamp, meeting->after->stamp) != 0 &&
           !revision_knows(meeting->after, meeting->before->stamp) &&
           !bytes_equal(buf_view(&meeting->lost), buf_view(&meeting->kept));
}

/* Ends the meeting. */
static void tell(struct region *region, const struct description *d, struct meeting *meeting)
{
    enum { SHOWN_MAX = 100 }; /* both values shall fit into a line */
    struct bytes lost = buf_view(&meeting->lost), kept = buf_view(&meeting->kept);
    if (lost_unknown(meeting))
        trace_emit(&region->config.trace, TRACE_WARN,
                   "setting lost against a later one table=%s setting=%s%s%.*s lost=%.*s from=%s "
                   "kept=%.*s from=%s",
                   d->table.name, meeting->setting, meeting->index.len > 0 ? " index=" : "",
                   (int)meeting->index.len, (const char *)meeting->index.at,
                   (int)(lost.len < SHOWN_MAX ? lost.len : SHOWN_MAX), (const char *)lost.at,
                   region_id_name(meeting->before->stamp.region),
                   (int)(kept.len < SHOWN_MAX ? kept.len : SHOWN_MAX), (const char *)kept.at,
                   region_id_name(meeting->after->stamp.region));
    buf_deinit(&meeting->lost);
    buf_deinit(&meeting->kept);
}

static void tell_lost_index(struct region *region, const struct description *d,
                            const struct index_register *before, const struct index_register *after)
{
    struct meeting defined = {.setting = "definition",
                              .index = before->definition.name,
                              .before = &before->defined,
                              .after = &after->defined};
    write_index(&defined.lost, before);
    write_index(&defined.kept, after);
    tell(region, d, &defined);
    struct meeting provisioned = {.setting = "capacity",
                                  .index = before->definition.name,
                                  .before = &before->provisioned,
                                  .after = &after->provisioned};
    write_units(&provisioned.lost, before);
    write_units(&provisioned.kept, after);
    tell(region, d, &provisioned);
}

static void write_register(struct buf *to, const struct table_register *at)
{
    const struct scaling_target *target = at->target;
    if (target)
        buf_printf(to, "%llu to %llu units at %g %%", (unsigned long long)target->minimum,
                   (unsigned long long)target->maximum, target->policy.utilization);
    else if (at->value == 0)
        buf_append_text(to, "none");
    else if (at->key.kind == REGISTER_CLASS)
        buf_append_text(to, at->value == CLASS_STANDARD ? "STANDARD" : "INFREQUENT_ACCESS");
    else
        buf_printf(to, "%llu units", (unsigned long long)at->value);
    if (at->key.region != 0)
        buf_printf(to, " in %s", region_id_name(at->key.region));
}

static void tell_lost_registers(struct region *region, const struct description *before,
                                const struct description *after)
{
    const struct table_lists *lists = before->table.lists;
    for (uint32_t i = 0; lists && lists != after->table.lists && i < lists->register_count; i++) {
        const struct table_register *had = &lists->registers[i];
        const struct table_register *now = registers_find(after->table.lists, had->key);
        if (!now || register_scope(had->key.kind) != SCOPE_SHARED ||
            register_is_of_member(had->key.kind))
            continue;
        struct meeting meeting = {.setting = register_name(had->key.kind),
                                  .index = had->key.index,
                                  .before = &had->revision,
                                  .after = &now->revision};
        write_register(&meeting.lost, had);
        write_register(&meeting.kept, now);
        tell(region, before, &meeting);
    }
}

void settings_tell_lost(struct region *region, const struct description *before,
                        const struct description *after)
{
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        struct meeting meeting = {.setting = setting_name(setting),
                                  .before = &before->settings[setting],
                                  .after = &after->settings[setting]};
        /* What release 0.1.0 wrote does not say what it replaced. */
        if (meeting.after->known_count == 0 && setting != SETTING_EXPIRY)
            continue;
        write_setting(&meeting.lost, before, setting);
        write_setting(&meeting.kept, after, setting);
        tell(region, before, &meeting);
    }
    const struct table_lists *lists = before->table.lists;
    for (uint32_t i = 0; lists && lists != after->table.lists && i < lists->index_count; i++) {
        const struct index_register *index = &lists->indexes[i];
        const struct index_register *now =
            lists_find_index(after->table.lists, index->definition.name);
        if (now)
            tell_lost_index(region, before, index, now);
    }
    tell_lost_registers(region, before, after);
}

/* ---- Contradictions ---- */

void settings_resolve(struct region *region, struct description *d)
{
    const struct index_register *index;
    while ((index = description_find_contradiction(d)) != NULL) {
        trace_emit(&region->config.trace, TRACE_WARN,
                   "index dropped: an earlier one gives an attribute of its key another type "
                   "table=%s index=%.*s from=%s",
                   d->table.name, (int)index->definition.name.len,
                   (const char *)index->definition.name.at,
                   region_id_name(index->defined.stamp.region));
        description_drop_index(d, index->definition.name, index->defined.stamp);
    }
}

/* ---- Sizes ---- */

static bool refuse_all(struct op *op)
{
    return op_fail(op, API_LIMIT_EXCEEDED,
                   "Subscriber limit exceeded: The definitions of all global tables take %d bytes "
                   "at most",
                   DESCRIPTIONS_BYTES_MAX);
}

bool settings_check_size(const struct region *region, struct op *op,
                         const struct description *before, const struct description *next)
{
    /* Only its lists and policies make a description large. */
    if (before && before->table.lists == next->table.lists && before->policies == next->policies)
        return true;
    size_t size = description_size(next, true);
    if (before && size <= description_size(before, true))
        return true; /* a table that became too large by joining can get smaller again */
    if (size > DESCRIPTION_BYTES_MAX)
        return op_fail(op, API_LIMIT_EXCEEDED,
                       "Subscriber limit exceeded: The definition of table %s, with its indexes "
                       "and tags, takes %zu bytes, and %d is the limit",
                       next->table.name, size, DESCRIPTION_BYTES_MAX);
    if (next->member_count > 0 && region->told_bytes + size > DESCRIPTIONS_BYTES_MAX)
        return refuse_all(op);
    return true;
}

bool settings_check_room(const struct region *region, struct op *op, const struct description *d)
{
    return region->told_bytes + description_size(d, false) <= DESCRIPTIONS_BYTES_MAX ||
           refuse_all(op);
}

struct bytes region_home_tag(const struct table *table)
{
    for (uint32_t i = 0; table->lists && i < table->lists->tag_count; i++)
        if (bytes_is(table->lists->tags[i].key, HOME_TAG))
            return table->lists->tags[i].value;
    return BYTES_NONE;
}

void settings_note_home_tag(struct region *region, const struct change_op *change)
{
    struct bytes before = region_home_tag(&change->table->d.table);
    bool comes_or_goes = change->kind == CHANGE_CREATE || change->kind == CHANGE_DROP;
    region->home_tag_changes += !bytes_equal(before, region_home_tag(&change->next.table)) ||
                                (comes_or_goes && before.len > 0);
}
