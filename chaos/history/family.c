/* SPDX-License-Identifier: Apache-2.0 */
/* A replica that is disassociated becomes a table with a new id. The tables that come from one
 * global table are a `family`, and they share the writes from before the split. Each write is
 * judged in one of them: in the table that its response named, but for these cases.
 *
 *   the named table                        the write is judged in
 *   lacks the write                        the relative that has it
 *   was lost                               a relative that had it afterwards
 *   is the first one, and was deleted      a relative that was lost afterwards, if none outlived it
 *
 * The first case is a write that a replica took in the last moments of its membership. It does not
 * apply to a relative that a policy or a KMS key has forced out, or that descends from such a one:
 * the global table has lost that backlog.
 *
 * A log number names one write in the whole family: a replica that leaves takes its epoch along,
 * and a new replica gets a new one. */

#include "chaos/history/versions.h"

#include <string.h>

static bool has_write(const struct final_state *final, uint32_t partition, struct version version)
{
    return partition < final->log_count &&
           version.seq <= vv_in_epoch(&final->logs[partition].known, version.origin,
                                      version_epoch(version.seq));
}

static uint64_t end_ns(const struct final_state *final)
{
    return final->lost || final->deleted ? final->seen_ns : UINT64_MAX;
}

/* The relative that had the write longest; 0: none had it. A lost table tells no numbers. */
static uint32_t find_relative(const struct versions *versions, uint32_t table, uint32_t partition,
                              struct version version)
{
    const struct versions_table *all = versions->tables, *named = &all[table];
    bool lost_counts = named->final.deleted && strcmp(named->id, named->final.family) == 0;
    bool lacks = !named->final.lost && !has_write(&named->final, partition, version);
    uint32_t best = 0;
    for (uint32_t i = versions->names[named->name].table; i != 0; i = all[i].namesake) {
        const struct final_state *other = &all[i].final;
        if (i == table || other->family == NULL || strcmp(other->family, named->final.family) != 0)
            continue;
        if (lacks && other->forced_splits > named->final.forced_splits)
            continue;
        bool had = other->lost ? lost_counts : has_write(other, partition, version);
        if (had && (best == 0 || end_ns(other) > end_ns(&all[best].final)))
            best = i;
    }
    return best;
}

uint32_t family_choose_table(struct versions *versions, uint32_t table, uint32_t partition,
                             struct version version)
{
    const struct final_state *named = &versions->tables[table].final;
    uint32_t number = named->family ? find_relative(versions, table, partition, version) : 0;
    if (number == 0)
        return table;
    const struct final_state *relative = &versions->tables[number].final;
    bool outlived = end_ns(relative) > end_ns(named);
    bool kept = has_write(named, partition, version);
    bool moves = kept ? relative->lost && outlived : !named->lost || outlived;
    versions->writes_moved |= moves && (kept || named->log_count == 0);
    return moves ? number : table;
}
