/* SPDX-License-Identifier: Apache-2.0 */
/* See change.h. */

#include "region/data/change.h"

#include "conflict/record.h"
#include "region/data/history.h"
#include "region/data/index.h"
#include "region/data/overlay.h"

/* All zero for no row, or one that is damaged. */
static void read_row(struct bytes body, struct record *ret)
{
    if (body.len == 0 || !record_decode_body(body, ret))
        *ret = (struct record){0};
}

void change_follow(struct table_state *table)
{
    const struct schema *schema = table->d.table.schema;
    table->followed = history_kept(table) || schema->index_count > 0 || schema->expiry.len > 0;
}

void row_change(struct region *region, struct batch *batch, struct bytes key, struct bytes old,
                struct bytes new)
{
    struct table_state *table = batch->partition->table;
    if (region->overlay)
        overlay_note_item(region, batch, key, old, new);
    if (!table->followed || (table->index_count == 0 && !history_kept_in(batch->partition)))
        return;
    struct record before, after;
    read_row(old, &before);
    read_row(new, &after);
    if (bytes_equal(before.item, after.item))
        return;
    /* The rows of indexes are appended last: `before` may lie in the batch's bytes, which move. */
    if (table->index_count > 0)
        index_change(region, batch, key, before.item, after.item);
    history_add(region, batch, key, &before, &after);
    if (table->index_count > 0)
        index_append(region, batch);
}
