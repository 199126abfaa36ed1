/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_HARNESS_RISK_RING_H
#define API_HARNESS_RISK_RING_H

/* Carries one Region's samples of its writes at risk to the harness, in shared memory. Unlike a
 * status, the ring shows every burst, and outlasts a SIGKILL or a wipe. The Region never waits: it
 * overwrites old samples, and the harness notices that. */

#include <stdatomic.h>

#include "region/state/risk_sample.h"

enum { RISK_RING_SAMPLES = 16384, RISK_RINGS = 8 };

struct risk_ring {
    _Atomic uint64_t posted;
    struct risk_sample at[RISK_RING_SAMPLES];
};

static inline void risk_ring_post(struct risk_ring *ring, const struct risk_sample *sample)
{
    ring->at[atomic_load(&ring->posted) % RISK_RING_SAMPLES] = *sample;
    atomic_fetch_add(&ring->posted, 1);
}

/* Copies the sample with this number, which is below `posted`. False: it has been overwritten. */
static inline bool risk_ring_read(struct risk_ring *ring, uint64_t number, struct risk_sample *to)
{
    *to = ring->at[number % RISK_RING_SAMPLES];
    return atomic_fetch_add(&ring->posted, 0) - number < RISK_RING_SAMPLES; /* after the copy */
}

#endif
