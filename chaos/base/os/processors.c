/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/base/os/processors.h"

#include <uv.h>

bool processors_have_room(struct processor_times *last)
{
    const struct processor_times before = *last;
    uv_cpu_info_t *all;
    int count;
    if (uv_cpu_info(&all, &count) != 0)
        return false;
    *last = (struct processor_times){0};
    for (const uv_cpu_info_t *each = all; each < all + count; each++) {
        const struct uv_cpu_times_s *times = &each->cpu_times;
        last->idle_ms += times->idle;
        last->all_ms += times->idle + times->user + times->nice + times->sys + times->irq;
    }
    uv_free_cpu_info(all, count);
    return 3 * (last->idle_ms - before.idle_ms) > last->all_ms - before.all_ms;
}
