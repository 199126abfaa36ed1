/* SPDX-License-Identifier: Apache-2.0 */

#include "region/process/driver/home_headers.h"

#include <inttypes.h>

#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/op/statement.h"

static struct bytes stray_text(const struct op *op)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "home=%s, %s=%s", region_id_name(op->stray_home),
               op->result.error == API_HOME_REGION ? "refused" : "written",
               region_id_name(op->region));
    return bytes_copy(op->arena, buf_view(&text));
}

/* One entry for each home that is not `told` yet, with the time of its first call. */
static void append_forwarded(const struct op *op, bool *told, struct buf *to)
{
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (!op_key_is_forwarded(op, i) || told[op->routes[i].home])
            continue;
        told[op->routes[i].home] = true;
        buf_printf(to, "%s%s to %s, %" PRIu64 " ms", to->len > 0 ? "; " : "",
                   region_id_name(op->region), region_id_name(op->routes[i].home),
                   op->routes[i].waited_ns / 1000000);
    }
}

static bool shows_stray(const struct op *op)
{
    return op->stray_home != REGION_ID_NONE && op->result.error != API_INTERNAL;
}

uint32_t home_headers(const struct op *op, struct http_header *to)
{
    struct buf forwarded cleanup(buf_deinit) = {0};
    bool told[REGION_ID_MAX + 1] = {0};
    const struct op *stray = op;
    append_forwarded(op, told, &forwarded);
    for (uint32_t i = 0; i < statement_parts_ended(op); i++) {
        const struct op *part = op->statement->parts[i].op;
        append_forwarded(part, told, &forwarded);
        stray = shows_stray(stray) ? stray : part;
    }
    uint32_t count = 0;
    if (shows_stray(stray))
        to[count++] = (struct http_header){bytes_literal("x-tidemark-stray"), stray_text(stray)};
    if (forwarded.len > 0)
        to[count++] = (struct http_header){bytes_literal("x-tidemark-forwarded"),
                                           bytes_copy(op->arena, buf_view(&forwarded))};
    return count;
}
