/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_OWNERSHIP_OWNERSHIP_H
#define CHECKER_OWNERSHIP_OWNERSHIP_H

/* Says which of the users' operations has made each call to DynamoDB. A call is an operation's own
 * if it has the operation's trace id, or holds its id. Any other call is a candidate of each
 * operation that was open throughout it, in the instance that made it.
 *
 * Here a call is an index in the history, and an operation is a row of evidence_whole_operations. A
 * try is one request of an operation, as the load balancer saw it. */

#include "chaos/checker/ownership/usual.h"
#include "chaos/history/evidence/evidence.h"
#include "conflict/base/array.h"

#define OWNERSHIP_NONE UINT32_MAX

/* How firmly a call is tied to an operation. The firmest comes last. */
enum tie : uint8_t {
    TIE_NONE,    /* no operation was open, or it is background work such as a health check */
    TIE_SEVERAL, /* it is a candidate of several operations */
    TIE_SOLE,    /* of only one */
    TIE_OWN
};

struct owner {
    uint32_t operation; /* under TIE_SEVERAL, the candidate that ends last. Or OWNERSHIP_NONE */
    uint32_t try;       /* OWNERSHIP_NONE also if the call came after the operation's response */
    enum tie tie;
    bool may_have_failed; /* it is a candidate of a request that did not succeed */
};

/* Calls in groups. Each group is sorted by the calls' starts. */
struct call_groups {
    uint32_t *calls, *firsts;
};

#define call_groups_each(call, groups, group)                                                      \
    for (const uint32_t *call = (groups)->calls + (groups)->firsts[group];                         \
         call < (groups)->calls + (groups)->firsts[(group) + 1]; call++)

/* Visits the claims on the operation's id, in the order of their writes. */
#define ownership_each_claim(claim, ownership, operation)                                          \
    for (const struct versions_claim *claim =                                                      \
             ownership_get_claim(ownership, (ownership)->first_claim[operation]);                  \
         claim != NULL;                                                                            \
         claim = ownership_get_claim(                                                              \
             ownership,                                                                            \
             (ownership)->next_claim[claim - (ownership)->history->versions->claims.at]))

struct ownership {
    struct arena arena;
    const struct history *history;
    const struct operation_log *log, *tries;
    struct usual usual; /* of `log` */
    struct owner *owners;
    uint32_t *made;                /* by call: the version that it has made, or 0 */
    uint32_t *order;               /* all calls, by their starts */
    struct call_groups calls;      /* by operation: those with TIE_SOLE or TIE_OWN */
    struct call_groups reads;      /* by versions_named_item */
    struct call_groups open_reads; /* likewise, those with TIE_SEVERAL */
    struct call_groups own_reads;  /* those of `calls`, in the order of `reads` */
    struct numbering by_id;        /* of the operations */
    struct numbering by_trace;     /* of the tries */
    uint32_t *operation_of_try;    /* may have OWNERSHIP_NONE */
    /* The indexes of the claims on each operation's id, in order, as lists of 1 + the index. */
    uint32_t *first_claim, *next_claim;
    uint64_t first_ns;  /* the start of the first operation; or UINT64_MAX */
    uint64_t *open_ns;  /* by call: likewise, of those that had not ended before the call did */
    uint64_t margin_ns; /* by which the operations' times may be off */
    bool forwards;      /* instances call each other, so any of them may work for an operation */
};

/* `history` is the judge's copy, whose versions have their makers. It borrows both. */
[[nodiscard]] struct ownership *ownership_new(const struct evidence *evidence,
                                              const struct history *history, uint64_t outage_ns);
struct ownership *ownership_free(struct ownership *ownership);

static inline const struct versions_claim *ownership_get_claim(const struct ownership *ownership,
                                                               uint32_t link)
{
    return link != 0 ? &ownership->history->versions->claims.at[link - 1] : NULL;
}

/* These two return OWNERSHIP_NONE if there is no such operation. `step` is a row of `steps`. In a
 * run without journeys, an id may be found only if some call holds it. */
uint32_t ownership_find_id(const struct ownership *ownership, const struct operation_id *id);
uint32_t ownership_find_step(const struct ownership *ownership, const struct operation_log *steps,
                             const struct operation *step);

/* Returns the operation that has made the call, or NULL if that is not known. */
static inline const struct operation *ownership_get_maker(const struct ownership *ownership,
                                                          uint32_t call)
{
    const struct owner *owner = &ownership->owners[call];
    return owner->tie >= TIE_SOLE ? &ownership->log->rows[owner->operation] : NULL;
}
/* Returns the earliest time at which the call's operation may have begun. It must have a tie. */
uint64_t ownership_began_ns(const struct ownership *ownership, uint32_t call);
/* Whether one operation may have made both calls. */
bool ownership_may_share(const struct ownership *ownership, uint32_t a, uint32_t b);
/* Whether both calls were made for one request of a user, perhaps in different tries. */
bool ownership_share_request(const struct ownership *ownership, uint32_t a, uint32_t b);
/* Lists the reads of a write's item that began from this time on, and before the write. If the
 * write has a maker, it leaves out the reads that have another maker or no tie. */
struct read_list {
    struct call_list {
        const uint32_t *at, *end;
    } own, others;
} ownership_list_reads(const struct ownership *ownership, uint32_t write, uint64_t from_ns);
/* Takes the next read: first those of the write's maker, and the newest first. NULL: none is left.
 */
static inline const uint32_t *read_list_take(struct read_list *reads)
{
    struct call_list *list = reads->own.at != reads->own.end ? &reads->own : &reads->others;
    return list->at != list->end ? --list->end : NULL;
}
/* Whether the write has made an item that its Region did not have. */
bool ownership_has_created(const struct ownership *ownership, uint32_t write);

#endif
