/* SPDX-License-Identifier: Apache-2.0 */
/* Moves the Regions' samples of their writes at risk from shared memory (risk_ring.h) into a
 * history. It has its own timer, because a status may take longer than a ring takes to fill. */

#include "chaos/base/os/handle.h"
#include "chaos/control/monitor/watch_internal.h"
#include "chaos/history/evidence/risk_history.h"
#include "conflict/base/alloc.h"

enum { READ_MS = 100 };

_Static_assert((int)RISK_RINGS == (int)SCENARIO_REGIONS_MAX, "each judged Region has a ring");

struct watch_risk {
    uv_timer_t timer;
    struct watch *watch;
    struct risk_history history;
    uint64_t next[RISK_RINGS]; /* the number of each ring's first unread sample */
    uint64_t read_ns;          /* when the last reading began */
};

static void read_ring(struct watch_risk *risk, uint8_t index)
{
    const struct cluster *cluster = risk->watch->cluster;
    const struct region_process *region = &cluster->regions[index];
    struct risk_ring *ring = &cluster->outages.board->risks[index];
    for (uint64_t end = atomic_load(&ring->posted); risk->next[index] < end; risk->next[index]++) {
        struct risk_sample sample;
        if (risk_ring_read(ring, risk->next[index], &sample))
            risk_history_add(&risk->history, index, &sample);
        else
            risk_history_add_gap(&risk->history, risk->read_ns, uv_hrtime());
    }
    if (region->state == REGION_DEAD)
        risk_history_add(&risk->history, index,
                         &(struct risk_sample){RISK_ALL_TABLES, .at_ns = region->dead_ns});
}

static void read_rings(uv_timer_t *timer)
{
    struct watch_risk *risk = container_of(timer, struct watch_risk, timer);
    uint64_t now_ns = uv_hrtime();
    for (uint8_t i = 0; i < risk->watch->count; i++)
        read_ring(risk, i);
    risk->read_ns = now_ns;
}

struct watch_risk *watch_risk_new(struct watch *watch)
{
    struct home_board *board = watch->cluster->outages.board;
    if (board == NULL)
        return NULL;
    struct watch_risk *risk = xcalloc(1, sizeof(*risk));
    risk->watch = watch;
    risk->history.record = watch->evidence;
    for (uint32_t i = 0; i < RISK_RINGS; i++) /* the rings outlast a reset */
        risk->next[i] = atomic_load(&board->risks[i].posted);
    check(uv_timer_init(&watch->cluster->loop->uv, &risk->timer) == 0);
    uv_timer_start(&risk->timer, read_rings, READ_MS, READ_MS);
    uv_unref((uv_handle_t *)&risk->timer);
    return risk;
}

void watch_risk_free(struct watch_risk *risk)
{
    if (risk == NULL)
        return;
    risk_history_deinit(&risk->history);
    handle_close(&risk->timer, risk);
}

void watch_add_peaks(struct watch *watch, struct evidence *evidence)
{
    if (watch == NULL || watch->risk == NULL)
        return;
    read_rings(&watch->risk->timer);
    risk_history_conclude(&watch->risk->history, evidence);
}
