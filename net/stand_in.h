/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_STAND_IN_H
#define NET_STAND_IN_H

/* A step that copies, hashes or parses megabytes takes many milliseconds, and cannot stop in
 * between. For that time a thread stands in for the loop, and serves its `urgent` hook. The step
 * must touch neither the loop, nor libuv's handles, nor anything that the hook uses.
 *
 *     stand_in_for_scope(loop, body.len);
 */

#include "conflict/base/alloc.h"
#include "conflict/base/bytes.h"

struct loop;
struct stand_in;

enum { STAND_IN_BYTES_MIN = 512 << 10, STAND_IN_SPARE_BYTES_MAX = 16 << 20 };

struct stand_in *stand_in_start(struct loop *loop);
void stand_in_stop(struct stand_in *stand_in);

/* For a step on so many bytes. NULL: it is short, or `loop` is NULL or has no hook. */
static inline struct stand_in *stand_in_begin(struct loop *loop, size_t bytes)
{
    return bytes >= STAND_IN_BYTES_MIN && loop ? stand_in_start(loop) : NULL;
}

static inline void stand_in_end(struct stand_in **stand_in)
{
    if (*stand_in)
        stand_in_stop(*stand_in);
    *stand_in = NULL;
}

/* The step lasts to the end of the scope. */
#define stand_in_for_scope(loop, bytes)                                                            \
    __attribute__((unused)) struct stand_in *stand_in cleanup(stand_in_end) =                      \
        stand_in_begin(loop, bytes)

/* ---- Buffers of megabytes. These functions touch the loop, which may be NULL. ---- */

/* As buf_reserve, but it takes a spare that fits. Fresh pages cost more than the copy into them. */
void stand_in_reserve(struct loop *loop, struct buf *to, size_t len);
/* A copy can stop in between, so the loop's own thread serves the hook. */
void stand_in_append(struct loop *loop, struct buf *to, struct bytes from);
/* Giving megabytes back to the kernel takes milliseconds. A thread does that, and nobody waits. */
void stand_in_free(const struct loop *loop, void *memory, size_t bytes);
/* The same, but the last two large buffers stay as spares, until none has come for LOOP_TRIM_MS. */
void stand_in_deinit(struct loop *loop, struct buf *buf);

#endif
