/* SPDX-License-Identifier: Apache-2.0 */

#include "region/data/home_late.h"

#include "conflict/base/plant.h"
#include "region/data/ledger_rows.h"
#include "region/state/home_find.h"
#include "region/state/stray.h"

/* Empty for the deletion of an item that is not there. */
static struct bytes deciding_item(const struct record *stored, const struct record *record)
{
    return stored && stored->item.len > 0 ? stored->item : record->item;
}

bool home_is_away(const struct region *region, const struct table *table,
                  const struct record *stored, const struct record *record)
{
    struct home_found found;
    if (!home_find(region, table, deciding_item(stored, record), &found))
        return false;
    if (found.moving && planted(PLANT_LATE_MARK_EARLY))
        return true;
    return found.table->policy->move_count > 0 && found.fit.home != region->config.region;
}

/* A snapshot also brings writes that were here before, or that the stored write rests on. */
static bool is_news(const struct batch *batch, const struct record *incoming,
                    struct resolution outcome)
{
    if (vv_knows(&batch->partition->meta.vv, incoming->version.origin, incoming->version.seq))
        return false;
    return outcome.winner == RESOLVE_INCOMING ||
           (outcome.winner == RESOLVE_STORED && outcome.relation != RESOLVE_SUCCESSION);
}

void home_judge_arrival(struct region *region, struct batch *batch, const struct record *stored,
                        const struct record *incoming, struct resolution outcome)
{
    const struct table *table = &batch->partition->table->d.table;
    uint16_t own = region->config.region, origin = incoming->version.origin;
    struct buf key cleanup(buf_deinit) = {0};
    struct buf changes cleanup(buf_deinit) = {0};
    struct bytes item = deciding_item(stored, incoming);
    struct home_found found;
    if (incoming->away || incoming->kind == RECORD_TTL_DELETE || origin == own ||
        !is_news(batch, incoming, outcome) ||
        !key_to_item(&table->schema->key, incoming->key, &key))
        return;
    if (!home_find(region, table, item.len > 0 ? item : buf_view(&key), &found) ||
        found.home != own || !(found.old_homes & home_region_bit(origin)))
        return;
    /* A store that has lost data since the move also gets writes again that had come in time. */
    if (version_epoch(batch->partition->meta.seq) > found.arrival->epoch)
        return;
    const struct home_policy *policy = found.table->policy;
    bool deleted = record_is_tombstone(incoming);
    struct late_write late = {.write = {.table = bytes_text(policy->table),
                                        .key = buf_view(&key),
                                        .operation = deleted ? OP_DELETE_ITEM : OP_PUT_ITEM,
                                        .outcome = deleted ? STRAY_DELETED : STRAY_WRITTEN,
                                        .home = own,
                                        .rules = found.arrival->version,
                                        .since_ms = policy->since_ms,
                                        .version = incoming->version},
                              .kept = incoming->version};
    if (stored && outcome.winner == RESOLVE_STORED)
        late.kept = stored->version;
    else
        late.write.change_count = stray_changes_make(
            late.write.key, stored ? stored->item : BYTES_NONE, incoming->item, &changes);
    late.write.changes = buf_view(&changes);
    buf_reset(&region->log_scratch);
    late_write_encode(&late, &region->log_scratch);
    ledger_add(region, batch, LEDGER_LATE, home_row_ms(region, policy),
               buf_view(&region->log_scratch));
}
