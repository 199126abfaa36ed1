/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONFIG_API_TARGET_H
#define LIVE_CONFIG_API_TARGET_H

/* Whether a Region has the table and the index that an API fault names. No I/O. */

#include "chaos/live/config/api_fault.h"

enum api_target {
    API_TARGET_FOUND,   /* or the Region has not said what it has */
    API_TARGET_MISSING, /* it may yet be created */
    API_TARGET_UNFIT    /* the index is of a kind that has no throughput of its own */
};

/* `schemas` is the answer of GET /v1/schemas, or NULL. Unless it is FOUND, `why` gets a sentence.
 */
enum api_target api_target_find(const struct api_fault *fault, const char *region,
                                const json_t *schemas, struct buf *why);

#endif
