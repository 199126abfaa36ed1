/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_COPIES_COPIES_H
#define REGION_COPIES_COPIES_H

/* Keeps one store as three copies and an archive. This state machine gives tasks to these four
 * members (member.h), and takes their results. There is one writer, with one group of batches under
 * way. README.md has the rules.
 *
 *   group -> logs of the running zones -> two have it: committed -> a zone applies it: written
 *
 * That zone is then the front, which serves the consistent reads. */

#include "conflict/base/trace.h"
#include "region/copies/member.h"

struct copies_config {
    uint64_t archive_ns;        /* how often the archive takes the committed groups */
    uint64_t log_replica_ns;    /* how long a zone is away before the archive stands in */
    uint64_t scrub_ns;          /* from the end of a scrub to the next; 0: only on request */
    uint64_t retry_ns;          /* after a member's disk has refused a task */
    uint64_t lag_ns_max;        /* a copy that is this far behind serves no read */
    uint64_t archive_bytes_max; /* of the archive's log; then it is applied and trimmed */
    uint64_t recent_bytes_max;  /* of written groups in memory, for members that are behind */
    uint64_t task_bytes_max;    /* of the groups in a task; the last one may pass it */
    uint64_t page_bytes_max;    /* likewise of the rows in a page */
    struct trace trace;
};

enum copies_input_kind {
    COPIES_START, /* the first input, with `stopped`; it is answered like a write */
    COPIES_WRITE, /* `batch`; only after the last answer */
    COPIES_DONE,  /* `member` has performed its task */
    COPIES_TIMEOUT,
    COPIES_ZONES,       /* `stopped` */
    COPIES_READ_FAILED, /* `member`, `outcome` */
    COPIES_WIPE,        /* `member`; only if copies_can_wipe */
    COPIES_SCRUB        /* begins one now, or after the one that runs */
};

struct copies_input {
    uint64_t mono_ns;
    enum copies_input_kind kind;
    uint32_t member;
    uint32_t stopped; /* a bit for each zone */
    enum store_outcome outcome;
    struct bytes batch;
};

struct copies_output {
    /* New tasks, or NULL. Each is lent until its COPIES_DONE; the steps between leave it alone. */
    struct member_task *tasks[COPIES_MEMBERS];
    /* The start or the write has ended. After a failed start, and after a write that is neither
     * STORE_OK nor STORE_FULL, no further task is given. */
    bool answered;
    enum store_outcome outcome;
};

/* STATE(enumerator, name) */
#define COPY_STATE_MAP(STATE)                                                                      \
    STATE(WHOLE, "whole")                                                                          \
    STATE(BEHIND, "behind") /* a zone that has yet to apply an acknowledged write */               \
    STATE(STOPPED, "stopped")                                                                      \
    STATE(FULL, "full")     /* its last write found no space */                                    \
    STATE(FAILED, "failed") /* by an I/O error; it is opened again */                              \
    STATE(REBUILDING, "rebuilding")

enum copy_state {
#define STATE(enumerator, name) COPY_##enumerator,
    COPY_STATE_MAP(STATE)
#undef STATE
};

struct scrub_result {
    uint64_t number; /* from 1; 0: no scrub has ended */
    bool decided;    /* each page had a majority */
    uint64_t rows;
    /* Sets of members. */
    uint32_t agreed;   /* were in the majority for each page */
    uint32_t differed; /* were in a minority; they are rebuilt if the scrub is decided */
    uint32_t damaged;  /* had a failed checksum */
    uint32_t stopped;  /* at some time of it */
};

struct copies_status {
    uint64_t committed;
    uint32_t front;
    bool log_replica; /* the archive counts as one of the two logs */
    struct copy_status {
        enum copy_state state;
        struct member_position position;
        uint64_t rebuilds; /* finished ones */
        bool readable;     /* its store is open and whole, even if the zone is stopped */
    } members[COPIES_MEMBERS];
    uint64_t scrubs_begun;
    struct scrub_result scrub; /* the last that has ended */
};

struct copies *copies_new(const struct copies_config *config);
void copies_free(struct copies *copies);
void copies_step(struct copies *copies, const struct copies_input *in, struct copies_output *out);
uint64_t copies_deadline(const struct copies *copies);

/* The following are for the time after the start. */

/* The zone for a consistent read. It is neither opened nor erased while it is the front. */
uint32_t copies_front(const struct copies *copies);
/* The zone for an eventually consistent read. The caller counts `turn` up. */
uint32_t copies_any(const struct copies *copies, uint64_t turn, uint64_t mono_ns);
/* Whether another zone runs and is whole, and another member has every acknowledged write. */
bool copies_can_wipe(const struct copies *copies, uint32_t member);
struct copies_status copies_status(const struct copies *copies);

#endif
