/* SPDX-License-Identifier: Apache-2.0 */
/* One round of the loop: the order in which the parts work, and when the next round is due. */

#include "conflict/base/check.h"
#include "region/process/node_internal.h"

/* Returns when to look again. */
static uint64_t settle(struct node *node)
{
    /* Whoever still waits for an answer has been cut off by the server's drain. */
    if (node->drain != SETTLING || !driver_idle(node->driver))
        return UINT64_MAX;
    if (node->mux && !mux_server_is_drained(node->mux) &&
        node->loop->mono_ns < node->drain_until_ns)
        return node->drain_until_ns;
    node->drain = DRAINED;
    if (node->events.drained)
        node->events.drained(node->events.context);
    return UINT64_MAX;
}

static uint64_t end_mux_round(struct node *node, uint64_t next_ns, bool was_congested)
{
    const struct region *core = driver_core(node->driver);
    uint32_t in_lines = driver_waiting_count(node->driver);
    mux_server_note_waiting(node->mux, in_lines + region_strong_waiting_count(core));
    next_ns = mux_server_round(node->mux, next_ns, region_holds_requests(core));
    uint64_t end_ns = mux_server_backlog_end(node->mux);
    return was_congested && in_lines > 0 && end_ns < next_ns ? end_ns : next_ns;
}

uint64_t node_round(struct node *node)
{
    uint64_t rest_ns = node->mux ? mux_server_rest(node->mux) : 0;
    if (node->is_forgotten || rest_ns > 0)
        return node->is_forgotten ? UINT64_MAX : rest_ns;
    peers_round(node->peers);
    peer_watch_before_round(&node->peer_watch, node->peers, node->driver);
    forgotten_watch_before_round(&node->forgotten, node->driver, node->log);
    home_watch_before_round(&node->homes, node->driver, node->log);
    admin_expiry_before_round(&node->admin);
    if (node->admin.zones.count > 0)
        admin_zones_before_round(&node->admin);
    uint64_t scrub_ns =
        node->copies ? admin_copies_before_round(&node->admin, node->drain != SERVING) : UINT64_MAX;
    monitoring_before_round(&node->monitoring, driver_core(node->driver));
    bool congested = node->mux && mux_server_backlog_end(node->mux) > 0;
    driver_round(node->driver, congested);
    admin_ranges_after_round(&node->admin);
    admin_pages_after_round(&node->admin);
    admin_replication_after_round(&node->admin);
    uint64_t minute_ns = monitoring_after_round(&node->monitoring);
    bool order_waits = admin_expiry_after_round(&node->admin) || node->admin.zones.count > 0;
    home_watch_after_round(&node->homes, driver_core(node->driver));
    node->is_forgotten =
        forgotten_watch_must_end(driver_core(node->driver), node->core.region, node->log);
    uint64_t next_ns = order_waits ? 0 : driver_deadline(node->driver);
    if (node->mux)
        next_ns = end_mux_round(node, next_ns, congested);
    const uint64_t others_ns[] = {settle(node), scrub_ns, minute_ns, peers_deadline(node->peers),
                                  peer_watch_deadline(&node->peer_watch, node->loop->mono_ns)};
    for (size_t i = 0; i < array_len(others_ns); i++)
        next_ns = others_ns[i] < next_ns ? others_ns[i] : next_ns;
    return next_ns;
}
