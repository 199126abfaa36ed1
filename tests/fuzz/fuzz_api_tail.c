/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a tail. What is accepted is written back as the same bytes. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/harness/tail.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct buf again cleanup(buf_deinit) = {0};
    struct tail tail;
    if (!tail_decode(bytes_make(data, size), &arena, &tail))
        return 0;
    tail_encode(&tail, &again);
    check(bytes_equal(buf_view(&again), bytes_make(data, size)));
    return 0;
}
