/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_STATUS_POSITIONS_H
#define CLUSTER_STATUS_POSITIONS_H

/* A sample of how far each Region has the logs of each table, and what follows from it. This part
 * does no I/O; positions_wait.h asks the Regions.
 *
 * A Region is its id of region_id.h, and a set of Regions has the bit 1 << id for each. The Regions
 * answer at slightly different times. Each number is durable, and covers every write that its
 * Region had acknowledged before the question. A witness has no copy, only its logs. */

#include <jansson.h>
#include <uthash.h>

#include "chaos/cluster/status/status.h"
#include "conflict/base/arena.h"
#include "conflict/region_id.h"
#include "conflict/version.h"

enum { POSITIONS_BYTES_MAX = 256 << 20 };
#define POSITIONS_ALL UINT64_MAX /* as a set of Regions */

struct positions_log {      /* one partition in one Region */
    struct vv known;        /* by origin and epoch, with the Region's own writes */
    uint64_t epoch;         /* in which the Region numbers its own writes */
    uint64_t given;         /* the number of its last own write; this alone may not be durable */
    uint64_t last, applied; /* of a strong table, in place of `known`: entries of its one log */
};

struct positions_copy { /* one table in one Region */
    bool strong;
    bool ever_strong; /* `known` does not cover the writes of that time */
    bool filling;     /* it is being created or rebuilt, or has only a part of a snapshot */
    bool denied;      /* a resource policy denies its replication */
    bool paused;      /* a fault pauses its replication */
    bool keyless;     /* its KMS key is unusable */
    bool disabled;    /* its Region is disabled; `keyless` is then false */
    uint64_t items;
    uint64_t fenced; /* writes that moves of homes have refused since the Region started */
    /* By peer: the age of the oldest write made here that the peer has not acknowledged. */
    uint64_t oldest_ms[REGION_ID_MAX + 1];
    uint64_t timed; /* the peers that lack a write, and for which that age was measured */
    struct positions_log *logs; /* partition_count */
};

struct positions_table {
    const char *id, *name; /* tables of different Regions may share a name */
    const char *first_id;  /* after a split: of the global table from which it descends; or NULL */
    uint32_t partition_count;
    uint64_t members; /* that have it or are named as its replicas, but for those that leave */
    uint64_t named;   /* the same with Regions outside the sample, such as a forgotten one */
    struct positions_copy *copies[REGION_ID_MAX + 1]; /* NULL: not there, or not heard */
    UT_hash_handle hh;
};

struct positions_witnessed { /* the log of one partition at the table's witness */
    const char *id, *name;
    uint64_t partition, last;
    struct positions_witnessed *next;
};

struct positions {
    struct arena arena;
    uint64_t regions;               /* of the cluster, but for forgotten ones */
    uint64_t heard;                 /* of these; nothing is known of the others */
    struct positions_table *tables; /* uthash by id; hh.next walks all */
    struct positions_witnessed *witnessed[REGION_ID_MAX + 1];
    json_t *forgotten[REGION_ID_MAX + 1]; /* that member of each Region's status, or NULL */
    /* With --copies 3, else zeros: numbers of groups of writes. */
    struct positions_zones {
        uint64_t committed;
        uint64_t applied; /* by every zone that may serve reads */
    } zones[REGION_ID_MAX + 1];
};

void positions_init(struct positions *sample, uint64_t regions);
void positions_deinit(struct positions *sample);
/* Takes the /tidemark/status of a Region that has not been heard. The Region stays unheard if it is
 * not ready, if its status is malformed, or beyond POSITIONS_BYTES_MAX. */
void positions_hear(struct positions *sample, uint16_t region, const struct region_status *status);
/* Takes only the logs of which the Region is the witness, unless the sample has them. */
void positions_hear_witness(struct positions *sample, uint16_t region,
                            const struct region_status *status);
const struct positions_table *positions_find(const struct positions *sample, const char *id);

/* Whether one of these Regions has another table from the same global table. */
bool positions_has_relative(const struct positions *sample, const struct positions_table *table,
                            uint64_t regions);
/* Whether some Region holds it as a strong table. */
bool positions_is_strong(const struct positions_table *table);
/* What these Regions have of one partition together, of the writes made in `origin`. */
struct vv positions_join(const struct positions_table *table, uint32_t partition, uint64_t regions,
                         uint16_t origin);
/* The writes made in `origin` that one of `sources` has and none of `holders`. A Region that was
 * not heard counts as empty. 0 for a strong table. */
uint64_t positions_count_lacking(const struct positions_table *table, uint16_t origin,
                                 uint64_t sources, uint64_t holders);

/* Each of `holders` shall have what any of `sources` had. Both count only for the tables of which
 * they are members. */
struct positions_goal {
    uint64_t sources, holders;
    const char *table; /* a name; NULL: all tables */
    uint16_t origin;   /* only writes made there, and no strong table; REGION_ID_NONE: all */
    /* positions_wait also waits for the stores of the holders' running zones, and asks the
     * witnesses. */
    bool for_readers;
};

enum positions_lack_kind {
    POSITIONS_WRITES,  /* `count` writes made in `origin` */
    POSITIONS_ENTRIES, /* `count` entries of a strong table's logs are not applied */
    POSITIONS_TABLE,   /* the Region does not have the table */
    POSITIONS_ZONE,    /* the store of a running zone is behind */
    POSITIONS_FILLING  /* see positions_copy.filling */
};

struct positions_lack {
    enum positions_lack_kind kind;
    const char *table;
    uint16_t region, origin;
    bool left; /* POSITIONS_TABLE: its replica has become a table of its own */
    uint64_t count;
};

struct positions_gap {
    bool closed;          /* nothing lacks and nobody is silent; also if table_count is 0 */
    uint64_t silent;      /* the Regions whose answer is needed and missing */
    uint32_t table_count; /* that were compared */
    uint32_t lack_count;
    struct positions_lack *lacks;
};

/* What the holders lack `now` of what the sources had in `noted`, which may be the same sample. A
 * table that was deleted in between lacks nothing. The result lives as long as `now`. */
struct positions_gap positions_compare(const struct positions *noted, struct positions *now,
                                       const struct positions_goal *goal);
/* [{table, region, lacks: "writes"|"entries"|"table"|"zone"|"filling", origin?, count?, left?}] */
json_t *positions_lacks_json(const struct positions_gap *gap);

/* Appends a sentence for each replica that its KMS key or its resource policy stops. */
void positions_note_halted(const struct positions *sample, json_t *notes);

/* ---- writes_at_risk.c: what the loss of one Region would cost now ---- */

struct risk_view {
    const struct positions *sample;
    const char *table; /* a name; NULL: all tables */
    uint64_t wiped;    /* the Regions that were not heard and are known to have no data */
    bool intact;       /* no process of the cluster has ended, so none can have lost its data */
};

/* [{table, kind, items, gone, exact, oldest_ms, missing}], as docs/openapi.json describes. */
json_t *writes_at_risk_json(const struct risk_view *view, uint16_t region);

#endif
