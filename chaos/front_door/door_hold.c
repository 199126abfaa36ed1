/* SPDX-License-Identifier: Apache-2.0 */
/* A transaction logs its items in the order of its request. So its first items are always a part
 * that the logs allow, whichever partitions their keys fall into, and these parts are numbered
 * first. Only the further parts depend on the keys. */

#include "chaos/front_door/door_hold.h"

#include <stdio.h>

#include "chaos/front_door/call_name.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { WORDS_LEN_MAX = 64 }; /* of the sentence, without its names */

void door_hold_deinit(struct door_hold *hold)
{
    free(hold->at);
    *hold = (struct door_hold){0};
}

static void name_item(struct held_item *held, const struct tail_item *item)
{
    struct buf name cleanup(buf_deinit) = {0};
    buf_printf(&name, "%s ", held->write.table);
    call_name_item(item, &name);
    struct bytes cut = utf8_prefix(buf_view(&name), TRACE_TEXT_MAX - WORDS_LEN_MAX);
    snprintf(held->name, sizeof(held->name), "%.*s", (int)cut.len, (const char *)cut.at);
}

void door_hold_add(struct door_hold *hold, const struct tail *tail, uint32_t number,
                   uint64_t now_ns)
{
    for (uint32_t i = 0; i < tail->table_count; i++) {
        const struct tail_table *table = &tail->tables[i];
        if (!table->identified || table->mode == TABLE_REGIONAL || table->item_count == 0)
            continue;
        hold->at = xrealloc(hold->at, (hold->count + table->item_count) * sizeof(*hold->at));
        for (const struct tail_item *item = table->items; item < table->items + table->item_count;
             item++) {
            if (!op_effect_writes(item->effect) || version_is_none(item->version))
                continue;
            struct held_item *held = &hold->at[hold->count++];
            *held = (struct held_item){
                {"", item->partition, item->version, table->mode == TABLE_STRONG},
                .key_hash = hash_on(0, item->key),
                .number = number,
                .due_ns = now_ns + DOOR_HOLD_MS_MAX * UINT64_C(1000000)};
            snprintf(held->write.table, sizeof(held->write.table), "%.*s", (int)table->name.len,
                     (const char *)table->name.at);
            name_item(held, item);
        }
    }
}

static bool comes_before(const struct item_write *a, const struct item_write *b)
{
    return a->partition == b->partition && a->version.origin == b->version.origin &&
           a->version.seq < b->version.seq && strcmp(a->table, b->table) == 0;
}

bool door_hold_join(struct door_hold *hold, const struct held_item *item)
{
    uint32_t i = hold->count;
    while (i > 0 &&
           (hold->at[i - 1].released || !comes_before(&hold->at[i - 1].write, &item->write)))
        i--;
    if (i == 0 || hold->count >= DOOR_HOLD_ITEMS_MAX)
        return false;
    hold->at = xrealloc(hold->at, (hold->count + 1) * sizeof(*hold->at));
    struct held_item *added = &hold->at[hold->count++];
    *added = *item;
    added->number = hold->at[i - 1].number;
    added->due_ns = hold->at[i - 1].due_ns;
    added->released = false;
    return true;
}

static void release(struct door_hold *hold, uint32_t index)
{
    hold->at[index].released = true;
    for (uint32_t i = 0; i < hold->count; i++)
        hold->at[i].released |= comes_before(&hold->at[i].write, &hold->at[index].write);
}

static bool is_logged_in(const struct item_write *write, uint16_t region)
{
    return !write->strong && write->version.origin == region;
}

uint32_t door_hold_count_logged(const struct door_hold *hold, uint32_t first, uint16_t region)
{
    uint32_t count = 0;
    for (uint32_t i = first; i < hold->count; i++)
        count += is_logged_in(&hold->at[i].write, region);
    return count;
}

void door_hold_keep(struct door_hold *hold, uint16_t region, uint32_t first, uint64_t now_ns)
{
    for (uint32_t i = 0; i < hold->count; i++) {
        const struct held_item *held = &hold->at[i];
        if (!is_logged_in(&held->write, region) || held->number < first || held->due_ns <= now_ns)
            release(hold, i);
    }
}

uint32_t door_hold_take_released(struct door_hold *hold, struct item_write *ret)
{
    uint32_t kept = 0, taken = 0;
    for (uint32_t i = 0; i < hold->count; i++) {
        if (hold->at[i].released)
            ret[taken++] = hold->at[i].write;
        else
            hold->at[kept++] = hold->at[i];
    }
    hold->count = kept;
    return taken;
}

void door_hold_describe(const struct door_hold *hold, struct buf *to)
{
    if (hold->count > 0)
        buf_printf(to, "The write%s of ", plural(hold->count));
    size_t len_max = to->len + TRACE_TEXT_MAX - WORDS_LEN_MAX;
    uint32_t named = 0;
    for (; named < hold->count; named++) {
        const char *before = named == 0 ? "" : named + 1 == hold->count ? " and " : ", ";
        if (to->len + strlen(before) + strlen(hold->at[named].name) > len_max)
            break;
        buf_printf(to, "%s%s", before, hold->at[named].name);
    }
    if (named < hold->count)
        buf_printf(to, " and %u more item%s", hold->count - named, plural(hold->count - named));
    buf_append_text(to, hold->count > 0 ? " had not replicated." : "No write was held back.");
}

void door_hold_release_part(struct door_hold *hold, uint32_t first, uint32_t index)
{
    for (uint32_t i = first; i < hold->count; i++)
        if (transact_is_in_part(hold->count - first, index, i - first))
            release(hold, i);
}
