/* SPDX-License-Identifier: Apache-2.0 */
/* Point-in-time recovery as clients see it: UpdateContinuousBackups, DescribeContinuousBackups, and
 * the times that may be asked for. data/window.h keeps the window itself. */

#include "conflict/base/calendar.h"
#include "region/control/backup.h"
#include "region/control/control.h"
#include "region/data/window.h"
#include "region/strong/strong.h"

/* By which LatestRestorableDateTime is behind the clock on AWS. */
enum { LAG_MS = 5 * 60 * 1000 };

bool recovery_window(const struct region *region, const struct table_state *table,
                     struct recovery_window *ret)
{
    if (table->d.table.recovery_days == 0)
        return false;
    uint64_t earliest_ms = window_earliest_ms(region, table), now_ms = window_now_ms(region);
    uint64_t lag_ms = region_config_scale_ms(&region->config, LAG_MS);
    ret->earliest_ms = earliest_ms;
    ret->latest_ms = now_ms > earliest_ms + lag_ms ? now_ms - lag_ms : earliest_ms;
    return true;
}

/* Between the first records of a snapshot and the entry of its newest row, a strong member's items
 * are not the ones that its history leads to. */
static bool items_lag(const struct table_state *table)
{
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        const struct partition_meta *meta = &table->partitions[i].meta;
        if (strong_setup_runs(&table->d.strong) && meta->applied_index < meta->history_mark)
            return true;
    }
    return false;
}

enum image_outcome image_check(const struct region *region, const struct table_state *table,
                               uint64_t at_ms)
{
    struct recovery_window window;
    if (at_ms != IMAGE_NOW && !recovery_window(region, table, &window))
        return IMAGE_RECOVERY_OFF;
    if (at_ms != IMAGE_NOW && (at_ms < window.earliest_ms || at_ms > window.latest_ms))
        return IMAGE_OUTSIDE_WINDOW;
    if (table->d.table.status == TABLE_CREATING || items_lag(table))
        return IMAGE_TABLE_BUSY;
    return region->images->count < IMAGES_MAX ? IMAGE_POSSIBLE : IMAGE_TOO_MANY;
}

/* ---- Operations ---- */

bool recovery_find_table(const struct region *region, struct op *op, struct bytes name,
                         struct table_state **ret)
{
    struct table_state *table = catalog_find(region, name);
    if (!table || table->hidden || table->restore)
        return op_fail(op, API_TABLE_NOT_FOUND, "Table not found: %.*s", (int)name.len,
                       (const char *)name.at);
    *ret = table;
    return true;
}

/* Some SDKs send times in whole seconds. So the earliest time is shown rounded up, and can be sent
 * back as it is. */
static struct recovery_window shown_window(const struct region *region,
                                           const struct table_state *table)
{
    struct recovery_window window = {0};
    recovery_window(region, table, &window);
    uint64_t rounded_ms = (window.earliest_ms + 999) / 1000 * 1000;
    if (rounded_ms <= window.latest_ms)
        window.earliest_ms = rounded_ms;
    return window;
}

void recovery_show(const struct region *region, const struct table_state *table, struct op *op)
{
    struct op_backup *backup = op->control->backup;
    struct recovery_window window = shown_window(region, table);
    backup->shown_days = table->d.table.recovery_days;
    backup->earliest_ms = window.earliest_ms;
    backup->latest_ms = window.latest_ms;
}

static bool refuse_new(struct op *op, const struct table_state *table)
{
    return op_fail(op, API_BACKUPS_UNAVAILABLE,
                   "Backups are being enabled for the table: %s. Please retry later",
                   table->d.table.name);
}

static bool refuse_time(const struct region *region, struct op *op, const struct table_state *table)
{
    struct recovery_window window = shown_window(region, table);
    cleanup(buf_deinit) struct buf text = {0};
    buf_append_text(&text, "RestoreDateTime must be between EarliestRestorableDateTime ");
    calendar_write(&text, window.earliest_ms);
    buf_append_text(&text, "Z and LatestRestorableDateTime ");
    calendar_write(&text, window.latest_ms);
    return op_fail(op, API_INVALID_RESTORE_TIME, "%.*sZ", (int)text.len, (const char *)text.at);
}

bool recovery_check(const struct region *region, struct op *op, const struct table_state *table,
                    uint64_t at_ms)
{
    const char *name = table->d.table.name;
    switch (image_check(region, table, at_ms)) {
    case IMAGE_POSSIBLE:
        return true;
    case IMAGE_RECOVERY_OFF:
        return op_fail(op, API_RECOVERY_UNAVAILABLE,
                       "Point in time recovery is not enabled for table '%s'", name);
    case IMAGE_OUTSIDE_WINDOW:
        return refuse_time(region, op, table);
    case IMAGE_TABLE_BUSY:
        if (table->d.table.status == TABLE_CREATING)
            return refuse_new(op, table);
        return op_fail(op, API_UNAVAILABLE,
                       "This replica of table %s is catching up. Please try again shortly.", name);
    case IMAGE_TOO_MANY:
        return op_fail(op, API_LIMIT_EXCEEDED,
                       "Subscriber limit exceeded: There is a limit of %d backups in a Region",
                       IMAGES_MAX);
    }
    check_unreachable();
}

bool recovery_describe(struct region *region, struct op *op, uint64_t token)
{
    (void)token;
    struct table_state *table = NULL;
    if (recovery_find_table(region, op, op->table_name, &table))
        recovery_show(region, table, op);
    return false;
}

bool recovery_update(struct region *region, struct op *op, uint64_t token)
{
    struct table_state *table = NULL;
    if (!recovery_find_table(region, op, op->table_name, &table))
        return false;
    if (table->d.table.status == TABLE_CREATING)
        return refuse_new(op, table);
    if (table->changing) {
        control_park(table, op, token);
        return true;
    }
    if (op->control->backup->recovery_days == table->d.table.recovery_days)
        return recovery_describe(region, op, token);
    if (op->control->backup->recovery_days > 0 && strong_history_missing(table)) {
        strong_history_await(region, table, op, token, control_begin);
        return true;
    }
    cleanup(description_deinit) struct description next = description_copy(&table->d);
    if (next.table.recovery_days == 0)
        next.table.recovery_wall_ms = region->wall_ms;
    next.table.recovery_days = op->control->backup->recovery_days;
    control_change(region, table, &next, op, token, true);
    return true;
}
