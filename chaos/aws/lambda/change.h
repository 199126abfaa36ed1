/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_LAMBDA_CHANGE_H
#define AWS_LAMBDA_CHANGE_H

/* Counts what one function has done with the changes of one table, over all its replicas.
 *
 * A stream record does not name the write that it comes from. So the records of different Regions
 * are matched by key and new image. If an item gets the same image several times, there are as many
 * changes as the Region with the most such records shows. Regions are indexes, and sets are bits.
 */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum { CHANGES_MAX = 250000, CHANGE_REGIONS_MAX = 16 };

struct change {
    uint64_t item, content; /* hashes: of the key, and of key and new image */
    uint64_t stream;        /* the hash of its ARN */
    uint64_t number;        /* the sequence number, as in region/op/op_stream.h */
    uint64_t from;          /* the hash of its kind and old image */
    /* The reader of a stream sets these. */
    uint32_t missed; /* Regions that may have got their table copy only after this record */
    bool prior;      /* it is older than the tally, so any Region may have */
};

/* `record` is as Lambda gives it. */
struct change change_of(const json_t *record);

enum change_event {
    CHANGE_IGNORED, /* a stream has it, and it passes no filter */
    CHANGE_EARLY,   /* a stream has it from before the first mapping's starting position */
    CHANGE_DUE,     /* a stream has it, and the function should get it */
    CHANGE_HANDLED,
    CHANGE_EVENT_COUNT
};

struct change_tally { /* all zero: empty */
    struct change_entry *entries;
    uint32_t wipes[CHANGE_REGIONS_MAX]; /* the owner counts them */
    uint64_t copied; /* the owner adds each Region that gets a table copy, which makes no records */
    uint64_t record_count;
    bool full; /* changes beyond CHANGES_MAX were left out */
};

void change_note(struct change_tally *tally, const struct change *change, uint32_t region,
                 enum change_event event, uint64_t now_ns);
void change_tally_deinit(struct change_tally *tally);

struct change_question {
    uint64_t since_ns;
    uint64_t down;         /* Regions that do not run */
    uint64_t mapped;       /* Regions with a mapping that may yet deliver */
    uint64_t caught_up_ns; /* these are done with all their records from before this time */
};

struct change_counts {
    uint64_t handled;       /* at least once */
    uint64_t twice;         /* more than once */
    uint64_t twice_regions; /* the Regions that have handled the same change as another */
    uint64_t repeated;      /* of `twice`: one Region has handled the same record again */
    uint64_t never, waiting;
    uint64_t lost; /* handled, but no running Region has it or a later change of its item */
    uint64_t lost_regions;
    bool lost_prior; /* a lost change is older than the tally */
    bool ambiguous;  /* a running Region has the image of a handled change, but maybe from before */
};

struct change_counts change_count(const struct change_tally *tally,
                                  struct change_question question);

#endif
