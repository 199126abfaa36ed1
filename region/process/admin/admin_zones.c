/* SPDX-License-Identifier: Apache-2.0 */
/* PUT /tidemark/zones stops and starts zones and metadata. A request names a change, not the whole
 * state, so that two commands at once both take effect. It waits for the next round, where the core
 * takes it first. So its answer shows the core's own state. */

#include <jansson.h>

#include "conflict/base/alloc.h"
#include "region/core/router.h"
#include "region/process/admin/admin.h"

enum { BODY_MAX = 256 };

void admin_put_zones(struct admin *admin, struct exchange *exchange)
{
    if (!admin_guard(exchange, BODY_MAX))
        return;
    struct bytes body = exchange_request(exchange)->body;
    json_t *root = json_loadb((const char *)body.at, body.len, JSON_REJECT_DUPLICATES, NULL);
    json_int_t stop = 0, start = 0;
    bool good = json_unpack(root, "{s?I, s?I !}", "stop", &stop, "start", &start) == 0 &&
                (uint64_t)(stop | start) >> ZONE_PART_COUNT == 0 && (stop & start) == 0;
    json_decref(root);
    if (!good)
        admin_respond_error(exchange, 400,
                            "expected a JSON object with `stop` and `start`: sums of different "
                            "parts, where a=1, b=2, c=4 and metadata=8");
    else if (!admin->ready)
        admin_respond_error(exchange, 503, "the Region is still starting");
    else if (admin->zones.count == ADMIN_ORDERS_MAX)
        admin_respond_error(exchange, 503, "too many requests about zones are waiting");
    else
        admin->zones.at[admin->zones.count++] =
            (struct admin_zone_order){exchange, (uint8_t)stop, (uint8_t)start};
}

void admin_write_zones(const struct admin *admin, struct buf *to)
{
    const struct region *core = driver_core(admin->driver);
    buf_printf(to, "{\"stopped\":%u,\"effects\":[\"", region_stopped(core));
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++) {
        region_describe_stop(core, part, admin->loop->mono_ns, to);
        buf_append_text(to, part + 1 < ZONE_PART_COUNT ? "\",\"" : "\"]}");
    }
}

static void carry_out(struct admin *admin, struct admin_zone_order order)
{
    uint8_t stopped =
        (uint8_t)((region_stopped(driver_core(admin->driver)) | order.stop) & ~order.start);
    if (!zones_any_runs(stopped)) {
        admin_respond_error(order.exchange, 409, ZONES_LAST_REFUSAL);
        return;
    }
    driver_step_first(admin->driver,
                      &(struct region_input){.kind = REGION_ZONES, .stopped = stopped});
    log_line(admin->log, TRACE_INFO, "stopped parts: %u (a=1, b=2, c=4, metadata=8)", stopped);
    struct buf answer cleanup(buf_deinit) = {0};
    admin_write_zones(admin, &answer);
    admin_respond(order.exchange, 200, "application/json", &answer);
}

void admin_zones_before_round(struct admin *admin)
{
    for (uint32_t i = 0; i < admin->zones.count; i++)
        carry_out(admin, admin->zones.at[i]);
    admin->zones.count = 0;
}

void admin_zones_abort(struct admin *admin)
{
    while (admin->zones.count > 0)
        exchange_abort(admin->zones.at[--admin->zones.count].exchange);
}
