/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_TRIGGERS_CHANGE_H
#define AWS_TRIGGERS_CHANGE_H

/* Counts what one function has done with the changes of one table, over all its replicas.
 *
 * A change is known by its write's version. Regions are indexes, and sets are bits. */

#include <jansson.h>
#include <stdint.h>

#include "region/op/op_stream.h"

enum { CHANGES_MAX = 250000, CHANGE_REGIONS_MAX = 16 };

struct change {
    uint64_t item;   /* the hash of the key */
    uint64_t number; /* the sequence number, as in region/op/op_stream.h */
    struct op_write write;
    uint64_t ms; /* when the record was made, by its Region's clock */
    bool inserts, removes;
};

/* Removes STREAM_WRITE_MEMBER from the record. */
struct change change_take(json_t *record);

/* Which writes a replica has, from its stream's records or not. */
struct change_holding {
    uint64_t asked_ns;
    uint64_t replica;            /* the hash of its TableId */
    uint64_t family, strong_log; /* as in op_write; all 0 without the table */
    uint64_t group;              /* the same in the replicas of one table; a split changes it */
    uint64_t
        settled_origins;    /* bits of ids: no other stream is to be read for their writes so far */
    uint64_t forced_splits; /* as in struct table */
    bool keyless;           /* the loss of its KMS key stops it */
    struct change_partition {
        struct vv vector;
        struct version own; /* its last write, or the base of its epoch */
        uint64_t applied;   /* of strong_log */
        bool unsure;        /* rows are on their way in */
    } partitions[TABLE_PARTITIONS_MAX];
};

/* `answer` is that of GET /tidemark/holding, or NULL for no table. */
struct change_holding *change_holding_new(const json_t *answer, uint64_t asked_ns);

enum change_event {
    CHANGE_IGNORED, /* a stream has it, and it passes no filter */
    CHANGE_EARLY,   /* a stream has it from before the first mapping's starting position */
    CHANGE_DUE,     /* a stream has it, and the function should get it */
    CHANGE_AWAITED, /* the same, after the start of a trigger on that stream: as CHANGE_TAKEN */
    CHANGE_HANDLED,
    CHANGE_FAILED,     /* a call has failed at it */
    CHANGE_BROKEN_OFF, /* it was in a call without an answer, which may have run to its end */
    CHANGE_TAKEN, /* a trigger has read it for the function, so it is due even if it is early */
    CHANGE_DISCARDED
};

struct change_tally { /* all zero: empty */
    struct change_entry *entries, *expiries;
    struct change_holding *holdings[CHANGE_REGIONS_MAX]; /* NULL: not known */
    struct vv read[TABLE_PARTITIONS_MAX];                /* all records of these writes are noted */
    uint64_t removed_ns; /* when a replica was last found to be gone */
    bool unnamed;        /* a change without a version was due or handled */
    bool full;           /* changes beyond CHANGES_MAX were left out */
};

void change_note(struct change_tally *tally, const struct change *change, uint32_t region,
                 enum change_event event, uint64_t now_ns);
/* Notes when a stream got the change, by the harness's clock. `own`: it is the writer's stream. */
void change_date(struct change_tally *tally, const struct change *change, bool own, uint64_t at_ns);
/* Takes `holding`. The Region's records from before it have been noted. */
void change_hold(struct change_tally *tally, uint32_t region, struct change_holding *holding);
void change_wipe(struct change_tally *tally, uint32_t region);
void change_tally_deinit(struct change_tally *tally);

struct change_question {
    uint64_t since_ns;
    uint64_t down;         /* Regions that do not run */
    uint64_t mapped;       /* Regions with a mapping that may yet deliver */
    uint64_t caught_up_ns; /* these are done with all their records from before this time */
    uint64_t discarding;   /* Regions with only one such mapping, which has discarded records */
};

struct change_counts {
    uint64_t handled;       /* at least once */
    uint64_t twice;         /* more than once */
    uint64_t twice_regions; /* the Regions that have handled the same change as another */
    uint64_t twice_expired; /* of `twice`: deletions by TTL, which `twice_regions` leaves out */
    uint64_t repeated;      /* of `twice`: one Region has handled the same record again */
    uint64_t perhaps_twice, perhaps_lost; /* further ones, if calls that broke off did their work */
    uint64_t never, waiting;
    uint64_t perhaps_handled; /* of these two, likewise */
    uint64_t lost;            /* handled, but no running Region has it */
    uint64_t lost_regions;
    uint64_t stranded; /* perhaps lost too: only replicas that are keyless or forced out have it */
    bool unsure;       /* a running Region may or may not have a change that no other has */
    bool has_earlier;  /* some changes lie before since_ns */
    bool has_past;     /* a trigger took an early change */
    bool mixed;        /* the tables of the running Regions are not all of one family */
    bool unread; /* a running Region has writes of a lost replica whose records may not be noted */
};

struct change_counts change_count(const struct change_tally *tally,
                                  struct change_question question);

struct change_fate { /* the members are as in struct evidence_change */
    uint64_t item, made_ns, arrived_ns, failed_ns, handled_ns;
    struct op_write write;
    uint32_t partition, takers, handlers, as_new;
    bool removal, discarded, never;
};

/* Lists the changes of a run that has ended, by item and then by version. It leaves out those from
 * before the function's start. The caller frees the list. */
struct change_fate *change_list_new(const struct change_tally *tally,
                                    struct change_question question, uint32_t *ret_count);

#endif
