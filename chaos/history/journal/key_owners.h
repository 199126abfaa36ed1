/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_KEY_OWNERS_H
#define HISTORY_JOURNAL_KEY_OWNERS_H

/* Gives a write to the journey that alone has saved a value of its key, such as the id of a new
 * cart. The value comes only with the response, and so after the write. The journey's id is
 * therefore added to the write's ids when the journal is saved, and no file needs the value. */

#include "chaos/history/journal/row.h"

enum {
    /* A shorter value must be a whole attribute, because many dates and ids have it as a part. */
    KEY_OWNERS_PART_BYTES_MIN = 8,
    KEY_OWNERS_WORD_BYTES_MIN = 5,     /* likewise, if it has a letter */
    KEY_OWNERS_VALUE_BYTES_MAX = 2048, /* as a partition key */
    KEY_OWNERS_MAX = 1 << 24
};

struct key_owners { /* all zero: empty */
    struct key_owner {
        uint64_t hash;
        struct operation_id id;
    } * at;
    uint32_t count, cap;
    bool sorted, cut;
    uint64_t lengths[KEY_OWNERS_VALUE_BYTES_MAX / 64 + 1]; /* bits: some value has that length */
    struct buf key, ids;                                   /* of the last row */
};

void key_owners_deinit(struct key_owners *owners);
void key_owners_add(struct key_owners *owners, struct bytes value, struct operation_id id);
/* Returns the ids of a write, with those of its keys' owners. They last until the next call. */
struct journal_ids key_owners_extend(struct key_owners *owners, const struct journal_row *row,
                                     const struct tail *tail);

#endif
