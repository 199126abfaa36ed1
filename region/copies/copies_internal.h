/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_COPIES_COPIES_INTERNAL_H
#define REGION_COPIES_COPIES_INTERNAL_H

/* The state that this room's files share. An input only changes the state. Each step then derives
 * from it what is committed, who is the front, and each idle member's next task. */

#include "region/copies/copies.h"

enum { COPIES_QUORUM = 2, NO_MEMBER = COPIES_MEMBERS };

enum rebuild_stage {
    REBUILD_NONE,
    REBUILD_EMPTY, /* waits for the first page, which decides where its log begins */
    REBUILD_PAGES, /* takes pages and groups, but applies nothing */
    REBUILD_LOG    /* applies its log up to whole_at */
};

struct copy {
    uint32_t index;
    struct member_position position; /* as of its last finished task */
    bool closed;                     /* it has to be opened */
    bool condemned;                  /* it has to be erased */
    bool full;
    uint64_t retry_ns; /* it opens, erases and writes nothing before */

    struct member_task task;
    bool busy, is_writing;
    uint64_t offered;      /* the last group that the task appends from memory; 0: none */
    uint64_t scrub_page;   /* that the task hashes */
    bool has_delivery;     /* the task writes `delivery` */
    struct copy *receiver; /* of what the task reads; NULL: nobody wants it */

    /* Groups or a page that another member has read for this one. */
    enum { DELIVERY_NONE, DELIVERY_ASKED, DELIVERY_GROUPS, DELIVERY_PAGE } delivered;
    struct buf delivery;

    enum rebuild_stage stage;
    struct buf cursor; /* of the next page */
    uint64_t whole_at;
    uint64_t rebuilds;
};

struct recent_group {
    struct buf encoded;
    uint64_t written_ns; /* when it was acknowledged */
};

struct scrub {
    bool running, wanted;
    uint64_t due_ns;
    uint64_t page; /* counts the pages of all scrubs */
    uint64_t at;   /* the group at which the page is hashed */
    struct buf cursor;
    uint32_t asked, answered; /* sets of members, for this page */
    struct scrub_page {
        uint64_t hash, row_count;
        struct buf next;
    } pages[COPIES_MEMBERS];
    struct scrub_result result, last;
};

struct copies {
    struct copies_config config;
    uint64_t now_ns;
    enum { PHASE_OPENING, PHASE_STARTING, PHASE_SERVING, PHASE_ENDED } phase;
    enum store_outcome failure; /* the last of any member */
    struct copy members[COPIES_MEMBERS];
    uint32_t stopped, front;

    uint64_t written, committed, head; /* written <= committed <= head <= written + 1 */
    bool taken;                        /* some log may have the group `head` */
    uint32_t refused;                  /* members that have found no space since it came */

    struct recent_group *recent; /* a ring by number, from recent_first to head */
    uint64_t recent_first, recent_cap, recent_bytes;

    bool log_replica;
    uint64_t log_replica_due_ns; /* UINT64_MAX: no zone is away */
    uint64_t archive_due_ns;
    uint64_t archive_log_to, archive_trim_to;
    struct scrub scrub;
};

static inline uint32_t copy_bit(const struct copy *copy)
{
    return 1u << copy->index;
}

/* Its store is open, and its log can be trusted. */
static inline bool copy_is_sound(const struct copy *copy)
{
    return !copy->closed && !copy->condemned;
}

/* Its rows can be trusted too. */
static inline bool copy_is_whole(const struct copy *copy)
{
    return copy_is_sound(copy) && copy->position.whole;
}

/* A start needs all members. */
static inline bool copy_is_stopped(const struct copies *copies, const struct copy *copy)
{
    return copies->phase == PHASE_SERVING && (copies->stopped & copy_bit(copy)) != 0;
}

/* Every group that its log lacks is still in memory. */
static inline bool copy_is_near(const struct copies *copies, const struct copy *copy)
{
    return copy->position.logged + 1 >= copies->recent_first;
}

static inline bool copy_has_group(const struct copy *copy, uint64_t number)
{
    return copy->position.trimmed < number && number <= copy->position.logged;
}

static inline struct recent_group *copies_recent(const struct copies *copies, uint64_t number)
{
    return &copies->recent[number % copies->recent_cap];
}

/* copies.c */
/* It gets tasks. A stopped zone does so while it is the front, or no running zone is whole. */
bool copy_is_working(const struct copies *copies, const struct copy *copy);
/* Its log is offered groups that are not committed. */
bool copy_is_voter(const struct copies *copies, const struct copy *copy);

/* tasks.c */
/* Fills the task of an idle member. False: there is nothing to do. */
bool tasks_choose(struct copies *copies, struct copy *copy);
void tasks_finish(struct copies *copies, struct copy *copy);

/* autoadmin.c */
void autoadmin_step(struct copies *copies);
void autoadmin_condemn(struct copies *copies, struct copy *copy, const char *reason);
void autoadmin_take_failure(struct copies *copies, struct copy *copy, enum store_outcome outcome);
bool autoadmin_can_erase(const struct copies *copies, const struct copy *copy);

/* scrub.c */
void scrub_step(struct copies *copies);
void scrub_take_page(struct scrub *scrub, const struct copy *copy);

#endif
