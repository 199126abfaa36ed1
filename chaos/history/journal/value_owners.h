/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_VALUE_OWNERS_H
#define HISTORY_JOURNAL_VALUE_OWNERS_H

/* Gives a write to the journey that alone has got a value in it. In the key, that may be the id of
 * a new cart, which comes only with the response, and so after the write. Elsewhere in the body it
 * must be a value of an earlier response, because the journal keeps no body.
 *
 * The journey's id is added to the write's ids when the journal is saved. Only then is it known
 * that no other journey gets the value, and no file needs the value. */

#include "chaos/history/journal/row.h"
#include "chaos/history/numbering.h"

enum {
    /* A shorter value must be a whole attribute of the key, because many dates and ids have it as a
       part. */
    VALUE_OWNERS_PART_BYTES_MIN = 8,
    VALUE_OWNERS_WORD_BYTES_MIN = 5,     /* likewise, if it has a letter */
    VALUE_OWNERS_VALUE_BYTES_MAX = 2048, /* as a partition key */
    VALUE_OWNERS_MAX = 1 << 24           /* values, and likewise mentions */
};

struct value_owners { /* all zero: empty */
    struct value_owner {
        uint64_t hash;
        struct operation_id id;
        bool is_shared; /* another journey has got the value too */
    } * at;
    struct value_mention {
        uint64_t start_ns; /* with the digest, this names the write */
        uint32_t digest, value;
        uint8_t entry;
    } * mentions;
    uint32_t count, cap, mention_count, mention_cap;
    struct numbering index;
    bool sorted, cut;
    uint64_t lengths[VALUE_OWNERS_VALUE_BYTES_MAX / 64 + 1]; /* bits: some value has that length */
    struct buf key, ids;                                     /* of the last row */
};

void value_owners_deinit(struct value_owners *owners);
void value_owners_add(struct value_owners *owners, struct bytes value, struct operation_id id);
/* Notes the known values that are whole words of a write's body. */
void value_owners_note_body(struct value_owners *owners, const struct journal_row *row,
                            struct bytes body);
/* Returns the ids of a write, with those of its values' owners. They last until the next call. */
struct journal_ids value_owners_extend(struct value_owners *owners, const struct journal_row *row,
                                       const struct tail *tail);

#endif
