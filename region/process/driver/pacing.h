/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_DRIVER_PACING_H
#define PROCESS_DRIVER_PACING_H

/* A Region that only follows a busy peer would call fsync as often as that peer, although no client
 * waits for it. So it begins a group at most every PACING_NS. The records have left their origin by
 * then, so the loss of the origin loses no more of them. Light traffic and catching up are not
 * paced. Pure. */

#include "region/state/step.h"

enum {
    PACING_NS = 8 * 1000 * 1000,
    PACING_QUIET_NS = 20 * PACING_NS, /* since the last input that somebody may wait for */
    PACING_BYTES_MIN = 2 << 10,       /* of the last group */
    PACING_BYTES_MAX = 128 << 10      /* of the next */
};

struct pacing {
    uint64_t asked_ns;
    uint64_t due_ns; /* of the next group */
    uint64_t bytes;  /* that wait for it */
};

static inline void pacing_note_input(struct pacing *pacing, const struct region_input *in,
                                     uint64_t now_ns)
{
    bool replicates = in->kind == REGION_PEER_FRAME && in->channel != CHANNEL_GROUPS_IN;
    if (!replicates && in->kind != REGION_PERSISTED)
        pacing->asked_ns = now_ns;
}

static inline void pacing_note_group(struct pacing *pacing, uint64_t now_ns)
{
    bool middling = pacing->bytes >= PACING_BYTES_MIN && pacing->bytes < PACING_BYTES_MAX;
    pacing->due_ns = middling ? now_ns + PACING_NS : 0;
    pacing->bytes = 0;
}

static inline bool pacing_holds(const struct pacing *pacing, uint64_t now_ns)
{
    return now_ns < pacing->due_ns && pacing->bytes < PACING_BYTES_MAX &&
           now_ns >= pacing->asked_ns + PACING_QUIET_NS;
}

#endif
