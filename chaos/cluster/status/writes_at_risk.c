/* SPDX-License-Identifier: Apache-2.0 */
/* A write is gone with a Region if no other Region has it. Survivors exchange what they have of a
 * lost log, so one other copy is enough. */

#include "chaos/cluster/status/positions.h"

#include "conflict/base/alloc.h"
#include "region/api/json/json.h"
#include "witness/consensus.h"

#define UNKNOWN UINT64_MAX

struct risk {
    const struct positions_table *table;
    uint16_t region;
    uint64_t others;   /* the table's other members */
    uint64_t whole;    /* of these, with a copy that is not being filled */
    uint64_t unsure;   /* of these, that may have more than the sample shows */
    uint64_t keyless;  /* of these, that cannot be read for want of their KMS key */
    uint64_t disabled; /* of these, whose Region is disabled */
};

static json_t *figure(uint64_t value)
{
    return value == UNKNOWN ? json_null() : json_integer((json_int_t)value);
}

static bool has_applied_all(const struct risk *risk, uint16_t other)
{
    const struct positions_table *table = risk->table;
    for (uint32_t i = 0; i < table->partition_count; i++)
        if (table->copies[other]->logs[i].applied < table->copies[risk->region]->logs[i].last)
            return false;
    return true;
}

/* An acknowledged write is on two disks, unless one of them has been lost since. */
static uint64_t count_strong(const struct risk *risk, bool intact)
{
    uint64_t readable = risk->whole & ~risk->keyless & ~risk->disabled;
    bool both_others_readable = __builtin_popcountll(readable) == CONSENSUS_MEMBERS - 1;
    bool safe = (intact && (risk->keyless | risk->disabled) == 0) || both_others_readable;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        safe |= readable >> id & 1 && has_applied_all(risk, id);
    return safe ? 0 : UNKNOWN;
}

static uint64_t count_of(const struct risk *risk, uint16_t origin, uint64_t holders)
{
    return positions_count_lacking(risk->table, origin, UINT64_C(1) << risk->region, holders);
}

/* After an earlier loss the Region may also have the only copy of another Region's writes. */
static uint64_t count_eventual(const struct risk *risk)
{
    uint64_t count = 0;
    if (risk->table->copies[risk->region]->ever_strong && risk->whole == 0)
        return UNKNOWN;
    for (uint16_t origin = 1; origin <= REGION_ID_MAX; origin++)
        count += count_of(risk, origin, risk->others & ~risk->keyless & ~risk->disabled);
    return count;
}

/* A write carries the data of those that it was written over. It may have come to a third Region
 * without them. The logs do not show that once a Region on its way has been wiped. Say A's write
 * reaches only B, and B writes over it. B's write reaches C, and B is wiped. C's log lacks A's
 * write, though C's item has its data. */
static bool may_be_carried(const struct risk *risk, uint64_t wiped)
{
    int writers = 0, lost = __builtin_popcountll(risk->others & wiped);
    for (uint16_t origin = 1; origin <= REGION_ID_MAX; origin++)
        writers += count_of(risk, origin, 0) > 0;
    return __builtin_popcountll(risk->others) > 1 && (lost > 1 || (lost == 1 && writers > 1));
}

/* Every peer lacks a write that would be gone, so each peer's oldest gives an upper bound. */
static uint64_t bound_age(const struct risk *risk, uint64_t gone)
{
    const struct positions_copy *copy = risk->table->copies[risk->region];
    uint64_t least_ms = UNKNOWN;
    if (gone == 0 || gone != count_of(risk, risk->region, risk->others))
        return UNKNOWN;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if ((risk->whole & copy->timed) >> id & 1 && copy->oldest_ms[id] < least_ms)
            least_ms = copy->oldest_ms[id];
    return least_ms;
}

static json_t *list_missing(const struct risk *risk)
{
    json_t *missing = json_object();
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        uint64_t other = risk->others & UINT64_C(1) << id;
        if (other == 0)
            continue;
        uint64_t count = other & risk->unsure ? UNKNOWN : count_of(risk, risk->region, other);
        json_object_set_new(missing, region_id_name(id), figure(count));
    }
    return missing;
}

static json_t *table_json(const struct risk_view *view, const struct positions_table *table,
                          uint16_t region)
{
    const struct positions_copy *copy = table->copies[region];
    struct risk risk = {table, region, .others = table->members & ~(UINT64_C(1) << region)};
    risk.unsure = risk.others & ~view->sample->heard & ~view->wiped;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        if (!(risk.others >> id & 1) || table->copies[id] == NULL)
            continue;
        risk.unsure |= (uint64_t)table->copies[id]->filling << id;
        risk.keyless |= (uint64_t)table->copies[id]->keyless << id;
        risk.disabled |= (uint64_t)table->copies[id]->disabled << id;
        risk.whole |= (uint64_t)!table->copies[id]->filling << id;
    }
    uint64_t gone = copy->strong ? count_strong(&risk, view->intact) : count_eventual(&risk);
    const char *kind = copy->strong ? "strong" : risk.others == 0 ? "alone" : "eventual";
    bool estimate = gone != 0 && gone != UNKNOWN && may_be_carried(&risk, view->wiped);
    /* A table that was split off keeps its earlier writes. The logs do not show which. */
    bool may_be_elsewhere = (risk.unsure | risk.keyless | risk.disabled) != 0 || estimate ||
                            positions_has_relative(view->sample, table, POSITIONS_ALL);
    bool exact = gone == 0 || (gone != UNKNOWN && !may_be_elsewhere);
    return json_pack("{s:s, s:s, s:o, s:o, s:b, s:o*, s:o*, s:o*, s:o, s:o}", "table", table->name,
                     "kind", kind, "items", figure(copy->items), "gone", figure(gone), "exact",
                     exact, "estimate", estimate ? json_true() : NULL, "keyless_peer",
                     risk.keyless != 0 && !exact ? json_true() : NULL, "disabled_peer",
                     risk.disabled != 0 && !exact ? json_true() : NULL, "oldest_ms",
                     figure(bound_age(&risk, gone)), "missing",
                     copy->strong ? json_object() : list_missing(&risk));
}

/* Whether the replicas surely have all that their witness has. */
static bool is_covered(const struct risk_view *view, const struct positions_witnessed *log)
{
    const struct positions_table *table = positions_find(view->sample, log->id);
    uint32_t whole = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX && table != NULL; id++) {
        const struct positions_copy *copy = table->copies[id];
        if (copy == NULL || copy->filling || log->partition >= table->partition_count)
            continue;
        if (++whole == CONSENSUS_MEMBERS - 1 || copy->logs[log->partition].applied >= log->last)
            return true;
    }
    return view->intact;
}

/* A witness has no items, so a table is listed only if the witness may have a write's last copy. */
static void add_witnessed(const struct risk_view *view, uint16_t region, json_t *tables)
{
    json_t *listed cleanup(json_release) = json_object();
    for (const struct positions_witnessed *log = view->sample->witnessed[region]; log;
         log = log->next) {
        if ((view->table != NULL && strcmp(view->table, log->name) != 0) ||
            json_object_get(listed, log->id) != NULL || is_covered(view, log))
            continue;
        json_object_set_new(listed, log->id, json_true());
        json_array_append_new(tables, json_pack("{s:s, s:s, s:n, s:n, s:b, s:n, s:{}}", "table",
                                                log->name, "kind", "strong", "items", "gone",
                                                "exact", false, "oldest_ms", "missing"));
    }
}

json_t *writes_at_risk_json(const struct risk_view *view, uint16_t region)
{
    json_t *tables = json_array();
    for (const struct positions_table *table = view->sample->tables; table; table = table->hh.next)
        if (table->copies[region] != NULL && table->members != 0 &&
            (view->table == NULL || strcmp(view->table, table->name) == 0))
            json_array_append_new(tables, table_json(view, table, region));
    add_witnessed(view, region, tables);
    return tables;
}
