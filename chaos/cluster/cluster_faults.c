/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a Region's standing faults equal to region->api.faults. A new process gets them in its
 * environment. A running one gets the whole list, one request at a time, so that an older list
 * never overtakes a newer one. The stale window reaches the Regions in the same way. */

#include "chaos/cluster/region_call.h"

#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"

enum { ANSWER_MS_MAX = 5000 };

static void end_waits(struct region_process *region, bool answered)
{
    outages_update(region);
    cluster_end_waits(&region->api.waits, answered);
}

bool region_api_settled(const struct region_process *region)
{
    return region->process == NULL || (!region->api.untold && !region->api.telling);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct region_process *region = context;
    region->api.telling = false;
    if (answer->status == 200) {
        region_api_tell(region, NULL);
        return;
    }
    region->api.untold = true;
    end_waits(region, region_api_settled(region));
}

void region_api_tell(struct region_process *region, struct cluster_wait *wait)
{
    if (wait != NULL)
        list_append(&region->api.waits, &wait->link);
    if (region_api_settled(region)) {
        end_waits(region, true);
        return;
    }
    if (region->api.telling)
        return;
    char *rules cleanup(text_release) = api_fault_rules(&region->api.faults);
    const struct region_call call = {"/tidemark/standing-faults", ANSWER_MS_MAX, .put = true,
                                     .body = bytes_text(rules)};
    region->api.untold = false;
    region->api.telling = true;
    outages_update(region);
    region_call_send(region, call, on_answer, region);
}

/* ---- The stale window ---- */

static void tell_window(struct cluster *cluster);

static void on_window_answer(void *context, const struct http_answer *answer)
{
    struct cluster *cluster = context;
    struct stale_window *window = &cluster->stale_window;
    (void)answer; /* a Region that has ended gets the window at its next start */
    window->calls--;
    if (cluster->stopping)
        return;
    tell_window(cluster);
    if (window->calls == 0 && window->settled != NULL)
        window->settled(window->context);
}

static void tell_window(struct cluster *cluster)
{
    struct stale_window *window = &cluster->stale_window;
    if (window->calls > 0 || !window->untold || cluster->stopping)
        return;
    struct buf body cleanup(buf_deinit) = {0};
    buf_printf(&body, "{\"ms\":%d}", window->open ? STALE_WINDOW_MS : 0);
    const struct region_call call = {"/tidemark/stale-window", ANSWER_MS_MAX, .put = true,
                                     .body = buf_view(&body)};
    window->untold = false;
    cluster_each(region, cluster) {
        if (region->witness || region->process == NULL || region->end_expected)
            continue;
        window->calls++;
        region_call_send(region, call, on_window_answer, cluster);
    }
}

void stale_window_set(struct cluster *cluster, bool open, void (*settled)(void *context),
                      void *context)
{
    struct stale_window *window = &cluster->stale_window;
    window->untold |= window->open != open;
    window->open = open;
    window->settled = settled;
    window->context = context;
    tell_window(cluster);
}

bool stale_window_is_settled(const struct cluster *cluster)
{
    return cluster->stale_window.calls == 0;
}

/* ---- Zones and metadata ---- */

void region_set_stopped(struct region_process *region, uint8_t stopped)
{
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++)
        if ((region->stopped ^ stopped) >> part & 1)
            region->stop_effects[part][0] = 0;
    region->stopped = stopped;
    client_set_connections_max(region->door, stopped & ZONES_ALL ? REGION_STALLED_CONNECTIONS_MAX
                                                                 : REGION_CONNECTIONS_MAX);
    outages_update(region);
}

void region_keep_stop_effects(struct region_process *region, const json_t *zones, uint8_t parts)
{
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++) {
        const char *text =
            json_string_value(json_array_get(json_object_get(zones, "effects"), part));
        if (parts >> part & 1 && text != NULL)
            snprintf(region->stop_effects[part], STOP_EFFECT_MAX, "%s", text);
    }
}

void cluster_print_stop_effects(const struct cluster *cluster, uint64_t regions, uint32_t part,
                                struct buf *to)
{
    for (uint64_t left = regions; left != 0; left &= left - 1) {
        const struct region_process *region = &cluster->regions[__builtin_ctzll(left)];
        bool known = region->state == REGION_RUNNING && region->stop_effects[part][0] != 0;
        if (__builtin_popcountll(regions) > 1)
            buf_printf(to, "%sin %s, ", left == regions ? "" : "; ", region->name);
        buf_append_text(to, known ? region->stop_effects[part] : "its effect is unknown");
    }
}
