/* SPDX-License-Identifier: Apache-2.0 */
/* A program's missing writes. lost.ndjson has their exact keys, which a program can pass to
 * GetItem. Sentences and pages have the keys' values alone, on one line and of bounded length. */

#include "chaos/report/lost.h"

#include <inttypes.h>

#include "chaos/base/text/text_output.h"
#include "chaos/history/items.h"
#include "chaos/journal/work.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/report.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/hex.h"
#include "conflict/version_text.h"

enum { VALUE_SHOWN_MAX = 100 }; /* bytes */

/* ---- For programs ---- */

bool report_has_lost(const struct outcome *outcome)
{
    double count;
    if (!outcome_is_program(outcome) || measure_check(outcome, "rpo") == NULL)
        return false;
    return outcome->missing.count > 0 ||
           (!outcome->tally.has_gap && measure_known(outcome, METRIC_RPO_COUNT, &count) &&
            measure_known(outcome, METRIC_LOST_UPDATES, &count));
}

#define WORD(name, text) text,
static const char *const reason_names[] = {MISSING_REASONS(WORD)};
static const char *const state_names[] = {MISSING_STATES(WORD)};
#undef WORD

const char *lost_reason_name(enum missing_reason reason)
{
    return reason_names[reason];
}

enum standing { PAUSED, DEAD, FILLING, REMOVING, KEYLESS };

static const struct {
    const char *name, *one, *many;
} standings[] = {
    [PAUSED] = {"paused", "which is paused", "which are paused"},
    [DEAD] = {"dead", "which is down", "which are down"},
    [FILLING] = {"filling", "whose replica is still being filled",
                 "whose replicas are still being filled"},
    [REMOVING] = {"removing", "whose replica is being removed", "whose replicas are being removed"},
    [KEYLESS] = {"keyless", "whose copy was stopped by the loss of a KMS key",
                 "whose copies were stopped by the loss of a KMS key"}};

/* Why a Region does not serve a table, as bits of enum standing. NULL: any of its tables. */
static uint32_t find_standings(const struct outcome *outcome, const char *table_id, uint8_t region)
{
    uint32_t found = 0;
    if (outcome->paused_regions >> region & 1)
        return 1u << PAUSED;
    if (outcome->down_regions >> region & 1 || !outcome->ongoing)
        return 1u << DEAD;
    for (uint32_t i = 0; i < outcome->table_count; i++) {
        const struct final_state *final = &outcome->tables[i].final;
        if (!(final->away >> region & 1) ||
            (table_id != NULL && strcmp(outcome->tables[i].id, table_id) != 0))
            continue;
        enum standing standing = FILLING;
        for (uint32_t j = 0; j < final->removal_count; j++)
            if (final->removals[j].under_way && final->removals[j].region == region)
                standing = final->removals[j].keyless ? KEYLESS : REMOVING;
        found |= 1u << standing;
    }
    return found != 0 ? found : 1u << FILLING;
}

static void put_holders(const struct outcome *outcome, const struct missing_write *loss,
                        struct buf *to)
{
    buf_append_text(to, ",\"held_by\":[");
    for (uint64_t rest = loss->held_by; rest != 0; rest &= rest - 1) {
        uint8_t region = (uint8_t)__builtin_ctzll(rest);
        int standing = __builtin_ctz(find_standings(outcome, loss->table_id, region));
        buf_printf(to, "%s{\"region\":\"%s\",\"state\":\"%s\"}", rest == loss->held_by ? "" : ",",
                   facts_region(outcome, region),
                   loss->reason == MISSING_DOWN ? standings[standing].name : "serving");
    }
    buf_printf(to, "]%s%s,\"lost_in\":", loss->or_witness ? ",\"or_witness\":true" : "",
               missing_is_held_by_some(loss) ? ",\"held_by_some\":true" : "");
    if (loss->reason == MISSING_DISK || loss->reason == MISSING_REMOVED)
        text_json(facts_region(outcome, loss->lost_in), to);
    else
        buf_append_text(to, "null");
}

struct lost_work lost_work(const struct history *history, const struct history_op *op)
{
    const struct versions_work work = versions_work_of(history, op);
    struct lost_work named = {.unit = work.unit == 0 ? NULL : history->versions->units[work.unit]};
    struct buf digits cleanup(buf_deinit) = {0};
    if (journal_work_is_trace(work.trace)) {
        hex_encode(bytes_make(work.trace, sizeof(work.trace)), &digits);
        named.trace = text_phrase("%s", buf_text(&digits));
    }
    return named;
}

void report_lost_entry(const struct outcome *outcome, const struct missing_write *loss,
                       struct buf *to)
{
    const struct history_op *op = &outcome->history.ops[loss->op];
    char version[VERSION_TEXT_MAX];
    buf_append_text(to, "{\"table\":");
    text_json(loss->table, to);
    buf_append_text(to, ",\"table_id\":");
    text_json(loss->table_id, to);
    buf_printf(to, ",\"key\":%s,\"region\":\"%s\",\"at_ms\":%" PRIu64 ",\"at_ns\":%" PRId64,
               loss->key, facts_region(outcome, history_writer(op)),
               facts_wall_ms(outcome, op->return_ns), (int64_t)(op->return_ns - outcome->began_ns));
    if (version_is_none(loss->version))
        buf_append_text(to, ",\"version\":null");
    else
        buf_printf(to, ",\"version\":\"%.*s\"", (int)version_print(loss->version, version),
                   version);
    buf_printf(
        to, ",\"operation\":\"%s\",\"why\":\"%s\",\"now\":\"%s\",\"doubtful\":%s,\"late\":%s",
        loss->deletion ? "delete" : "put", reason_names[loss->reason], state_names[loss->now],
        loss->doubtful ? "true" : "false", loss->late ? "true" : "false");
    put_holders(outcome, loss, to);
    const struct lost_work work = lost_work(&outcome->history, op);
    if (work.unit != NULL) {
        buf_append_text(to, ",\"unit\":");
        text_json(work.unit, to);
    }
    if (work.trace.text[0] != 0)
        buf_printf(to, ",\"trace\":\"%s\"", work.trace.text);
    if (loss->image != NULL) {
        buf_append_text(to, ",\"item\":");
        buf_append_text(to, loss->image);
    }
    buf_append_u8(to, '}');
}

/* ---- For people ---- */

void lost_holders(const struct outcome *outcome, const char *table_id, uint64_t regions,
                  struct buf *to)
{
    uint32_t found = regions == 0 ? 1u << DEAD : 0;
    for (uint64_t rest = regions; rest != 0; rest &= rest - 1)
        found |= find_standings(outcome, table_id, (uint8_t)__builtin_ctzll(rest));
    bool many = __builtin_popcountll(regions) > 1;
    int standing = __builtin_ctz(found);
    facts_regions(outcome, regions, to);
    if (__builtin_popcount(found) > 1)
        buf_printf(to, ", which %s not serving that data", many ? "are" : "is");
    else
        buf_printf(to, ", %s", many ? standings[standing].many : standings[standing].one);
}

static void put_value(json_t *attribute, struct buf *to)
{
    const json_t *value = json_object_iter_value(json_object_iter(attribute));
    text_line(bytes_make(json_string_value(value), json_string_length(value)), VALUE_SHOWN_MAX, to);
}

static bool is_partition_key(const struct versions *versions, uint32_t item, const char *name)
{
    if (versions == NULL)
        return false;
    const char *wanted = versions_final_state(versions, &versions->items[item])->key_names[0];
    return wanted != NULL && strcmp(wanted, name) == 0;
}

void lost_key(const struct versions *versions, uint32_t item, const char *json, struct buf *to)
{
    json_t *key cleanup(json_decrefp) = json_loads(json, JSON_ALLOW_NUL, NULL);
    void *first = json_object_iter(key), *second = json_object_iter_next(key, first);
    if (first == NULL) { /* jansson refuses an attribute's name with a NUL */
        text_line(bytes_text(json), VALUE_SHOWN_MAX, to);
    } else if (second == NULL) {
        put_value(json_object_iter_value(first), to);
    } else {
        bool swap = is_partition_key(versions, item, json_object_iter_key(second));
        put_value(json_object_iter_value(swap ? second : first), to);
        buf_append_text(to, " / ");
        put_value(json_object_iter_value(swap ? first : second), to);
    }
}

/* ---- Groups ---- */

enum { TABLE_NUMBERS = UINT16_MAX + 1 };

static const struct history_op *op_of(const struct outcome *outcome, uint32_t index)
{
    return &outcome->history.ops[outcome->missing.at[index].op];
}

bool lost_is_in(const struct missing_write *loss, uint32_t reasons)
{
    if (reasons & LOST_ONLY_UNTOUCHED && !missing_is_untouched(loss))
        return false;
    uint32_t set = loss->doubtful                        ? LOST_DOUBTFUL
                   : loss->reason != MISSING_OVERWRITTEN ? 1u << loss->reason
                   : loss->held_by != 0                  ? LOST_PENDING
                   : loss->late                          ? LOST_LATE
                                                         : LOST_CONFLICT;
    return (reasons & set) != 0;
}

/* The tables take turns: round n takes the nth entry of each table, while there is room. */
uint32_t lost_share(const struct outcome *outcome, uint32_t *list, uint32_t count, uint32_t most)
{
    if (count <= most)
        return count;
    uint32_t *seen cleanup(array_free) = xcalloc(TABLE_NUMBERS, sizeof(*seen));
    uint32_t *round_sizes cleanup(array_free) = xcalloc(count, sizeof(*round_sizes));
    uint32_t last_round = 0, room = most, kept = 0;
    for (uint32_t i = 0; i < count; i++)
        round_sizes[seen[op_of(outcome, list[i])->table]++]++;
    while (round_sizes[last_round] < room)
        room -= round_sizes[last_round++];
    memset(seen, 0, TABLE_NUMBERS * sizeof(*seen));
    for (uint32_t i = 0; i < count; i++) {
        uint32_t round = seen[op_of(outcome, list[i])->table]++;
        if (round > last_round || (round == last_round && room == 0))
            continue;
        room -= round == last_round;
        list[kept++] = list[i];
    }
    return kept;
}

/* Lists one write for each item, by state. An item has the first state that any of its writes has.
 */
static void list_items(struct lost_group *group, uint32_t reasons, uint32_t *list)
{
    const struct outcome *outcome = group->outcome;
    uint64_t key_max = 0;
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        numbers_raise(&key_max, op_of(outcome, i)->key);
    bool *listed cleanup(array_free) = xcalloc(key_max + 1, sizeof(*listed));
    for (uint32_t state = 0; state < MISSING_STATE_COUNT; state++)
        for (uint32_t i = 0; i < outcome->missing.count; i++) {
            const struct missing_write *loss = &outcome->missing.at[i];
            if (loss->state != state || !lost_is_in(loss, reasons) ||
                listed[op_of(outcome, i)->key])
                continue;
            listed[op_of(outcome, i)->key] = true;
            group->states[state]++;
            group->back += state == MISSING_OLDER && loss->deletion;
            list[group->items++] = i;
        }
}

static void count_writes(struct lost_group *group, uint32_t reasons, struct lost_table *tables)
{
    const struct outcome *outcome = group->outcome;
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *loss = &outcome->missing.at[i];
        if (!lost_is_in(loss, reasons))
            continue;
        group->writes++;
        group->held_by |= loss->held_by;
        group->held_by_some |= missing_is_held_by_some(loss);
        group->or_witness |= loss->or_witness;
        tables[op_of(outcome, i)->table].writes++;
        if (loss->table_deleted && group->deleted_table == NULL)
            group->deleted_table = loss->table;
        else if (loss->table_deleted)
            group->more_deleted |= strcmp(group->deleted_table, loss->table) != 0;
    }
}

void lost_group(const struct outcome *outcome, uint32_t reasons, struct lost_group *ret)
{
    *ret = (struct lost_group){.outcome = outcome};
    if (outcome->missing.count == 0)
        return;
    struct lost_table *tables cleanup(array_free) = xcalloc(TABLE_NUMBERS, sizeof(*tables));
    uint32_t *list cleanup(array_free) = xcalloc(outcome->missing.count, sizeof(*list));
    count_writes(ret, reasons, tables);
    list_items(ret, reasons, list);
    for (uint32_t i = 0; i < ret->items; i++)
        ret->table_count += tables[op_of(outcome, list[i])->table].items++ == 0;
    ret->named_count = lost_share(outcome, list, ret->items, LOST_NAMED_MAX);
    for (uint32_t i = 0, taken = 0; i < ret->named_count; i++) {
        struct lost_table *table = &tables[op_of(outcome, list[i])->table];
        ret->named[i] = &outcome->missing.at[list[i]];
        if (table->first != NULL)
            continue;
        table->first = ret->named[i];
        ret->tables[taken++] = *table;
        if (ret->table_count == 1)
            ret->table = table->first->table;
    }
}

static void name_items(const struct lost_group *group, const struct lost_table *table,
                       uint32_t names_max, struct buf *to)
{
    const struct history_op *ops = group->outcome->history.ops;
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->named_count && count < names_max; i++) {
        const struct missing_write *loss = group->named[i];
        if (ops[loss->op].table != ops[table->first->op].table)
            continue;
        buf_append_text(to, text_separator(count++, table->items));
        lost_key(group->outcome->versions, ops[loss->op].key, loss->key, to);
    }
    if (count < table->items)
        buf_printf(to, " and %s more", text_count(table->items - count).text);
}

void lost_names(const struct lost_group *group, uint32_t tables_max, uint32_t names_max,
                struct buf *to)
{
    uint32_t rest = group->writes;
    check(tables_max <= LOST_NAMED_MAX);
    if (group->table_count == 1) {
        name_items(group, &group->tables[0], names_max, to);
        return;
    }
    for (uint32_t i = 0; i < group->table_count && i < tables_max; i++) {
        const struct lost_table *table = &group->tables[i];
        buf_printf(to, "%s%s in table %s (", text_separator(i, group->table_count),
                   text_count(table->writes).text, table->first->table);
        name_items(group, table, names_max, to);
        buf_append_u8(to, ')');
        rest -= table->writes;
    }
    if (rest > 0)
        buf_printf(to, " and %s in %s", text_count(rest).text,
                   text_counted(group->table_count - tables_max, "more table").text);
}

bool lost_may_be_in_departed_replica(const struct lost_group *group)
{
    for (uint32_t i = 0; i < group->outcome->table_count; i++) {
        const struct outcome_table *table = &group->outcome->tables[i];
        if (table->fate == OUTCOME_TABLE_KEPT && table->final.forced_splits > 0 &&
            (group->table == NULL || strcmp(group->table, table->name) == 0))
            return true;
    }
    return false;
}

void lost_states(const struct lost_group *group, struct buf *to)
{
    const uint32_t *states = group->states;
    const struct {
        uint32_t count;
        const char *one, *many;
    } rows[] = {
        {states[MISSING_GONE], "is gone", "are gone"},
        {states[MISSING_OLDER] - group->back, "has an older value", "have an older value"},
        {group->back, "was deleted and is back", "were deleted and are back"},
        {states[MISSING_WRITTEN_AGAIN], "has a later write, made without the lost one",
         "have later writes, made without the lost ones"},
        {states[MISSING_DELETED_LATER], "was deleted later", "were deleted later"},
        {states[MISSING_UNREAD], "could not be read", "could not be read"},
    };
    uint32_t kinds = 0, written = 0;
    if (group->items == 0)
        return;
    for (size_t i = 0; i < array_len(rows); i++)
        kinds += rows[i].count > 0;
    buf_append_text(to, kinds > 1          ? "Of these items, "
                        : group->items > 1 ? "These items"
                                           : "This item");
    for (size_t i = 0; i < array_len(rows); i++) {
        if (rows[i].count == 0)
            continue;
        buf_append_text(to, text_separator(written++, kinds));
        if (kinds > 1)
            buf_append_text(to, text_count(rows[i].count).text);
        buf_printf(to, " %s", rows[i].count > 1 ? rows[i].many : rows[i].one);
    }
    if (lost_may_be_in_departed_replica(group))
        buf_append_text(to, ", except perhaps in a replica that was forced out");
    buf_append_text(to, ". ");
    if (group->deleted_table != NULL)
        buf_printf(to, "That was the state before table %s %s deleted. ", group->deleted_table,
                   group->more_deleted ? "and others were" : "was");
}
