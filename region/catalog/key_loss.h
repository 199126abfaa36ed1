/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CATALOG_KEY_LOSS_H
#define CATALOG_KEY_LOSS_H

/* What an unusable KMS key does to a table. The first two times hold with real transitions.
 *
 *      after 5 minutes    requests fail, and denial.h halts the replica's replication
 *      after 40 minutes   the status shows it, until 40 minutes after the key is enabled
 *      20 hours later     an eventual replica becomes a table of its own (denial.h)
 *      7 days later       a regional table is archived, and a strong replica is out for good
 *
 * Only the last two rows are stored. The others follow from the Region's list of resources and its
 * clock. */

#include "region/catalog/catalog.h"

/* How the message of each refusal begins. The journal tells these refusals by it. */
#define KEY_LOSS_MESSAGE_START "KMS key "

struct key_loss {
    const struct resource *cause; /* NULL: time changes nothing */
    uint32_t effects;             /* a set of enum key_effect */
    uint64_t shown_ms;            /* when KEY_SHOWS begins */
    bool stops_expiry;
};
struct key_loss key_loss_of(const struct region *region, const struct description *d);
/* Whether the key still fails, and the status has shown that for so long. */
bool key_loss_has_lasted(const struct region *region, struct key_loss loss, uint64_t ms);

/* The backup of an archived table. */
static inline struct image_id table_archive(const struct table *table)
{
    return (struct image_id){
        registers_value(table->lists, BYTES_NONE, REGISTER_ARCHIVE_MS),
        (uint32_t)registers_value(table->lists, BYTES_NONE, REGISTER_ARCHIVE_SALT)};
}
static inline bool table_is_archived(const struct table *table)
{
    return table_archive(table).ms > 0;
}

void key_loss_take_resources(struct region *region, struct bytes list);
/* Follows the clock. True: the change that archives the table has begun. */
bool key_loss_advance(struct region *region, struct table_state *table);

/* These return false if they have refused the operation. `source` is that of a restore. */
bool key_loss_admits_source(const struct region *region, struct op *op, const struct table *source);
bool key_loss_admits_items(const struct region *region, struct op *op);
/* This one also replaces the aliases in the request with their keys. */
bool key_loss_admits_control(const struct region *region, struct op *op);

#endif
