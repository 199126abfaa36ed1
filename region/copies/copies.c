/* SPDX-License-Identifier: Apache-2.0 */
/* The start, the way of a write, and the choice of a copy for reads. */

#include "region/copies/copies.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"
#include "region/copies/copies_internal.h"

enum { RECENT_CAP_MIN = 16 };

/* ---- Members ---- */

static bool can_serve(const struct copies *copies, const struct copy *copy)
{
    return copy_is_whole(copy) && !copy_is_stopped(copies, copy);
}

static bool can_another_zone_serve(const struct copies *copies, uint32_t member)
{
    for (uint32_t i = 0; i < COPIES_ZONE_COUNT; i++)
        if (i != member && can_serve(copies, &copies->members[i]))
            return true;
    return false;
}

bool copy_is_working(const struct copies *copies, const struct copy *copy)
{
    return copy_is_sound(copy) && (!copy_is_stopped(copies, copy) || copy->index == copies->front ||
                                   !can_another_zone_serve(copies, copy->index));
}

bool copy_is_voter(const struct copies *copies, const struct copy *copy)
{
    return can_serve(copies, copy) && (copy->index != COPIES_ARCHIVE || copies->log_replica);
}

/* ---- Recent groups ---- */

static void grow_recent(struct copies *copies)
{
    uint64_t cap = copies->recent_cap > 0 ? 2 * copies->recent_cap : RECENT_CAP_MIN;
    struct recent_group *grown = xcalloc(cap, sizeof(*grown));
    for (uint64_t number = copies->recent_first; number <= copies->head; number++)
        grown[number % cap] = *copies_recent(copies, number);
    free(copies->recent);
    copies->recent = grown;
    copies->recent_cap = cap;
}

static void drop_recent(struct copies *copies, uint64_t number)
{
    struct buf *encoded = &copies_recent(copies, number)->encoded;
    copies->recent_bytes -= encoded->cap;
    buf_deinit(encoded);
}

/* A zone's groups stay until it has applied them, because their times tell its lag. */
static void release_recent(struct copies *copies)
{
    uint64_t needless = copies->written;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        uint64_t done = i == COPIES_ARCHIVE ? copy->position.logged : copy->position.applied;
        if (copy_is_working(copies, copy) && done < needless)
            needless = done;
    }
    while (copies->recent_first <= needless ||
           (copies->recent_first <= copies->written &&
            copies->recent_bytes > copies->config.recent_bytes_max))
        drop_recent(copies, copies->recent_first++);
}

/* ---- The start and writes ---- */

static void answer(struct copies_output *out, enum store_outcome outcome)
{
    out->answered = true;
    out->outcome = outcome;
}

static void give_up(struct copies *copies, struct copies_output *out, enum store_outcome outcome)
{
    copies->phase = PHASE_ENDED;
    answer(out, outcome);
}

static uint64_t longest_log(const struct copies *copies)
{
    uint64_t longest = 0, shortest = UINT64_MAX;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        uint64_t logged = copies->members[i].position.logged;
        if (!copy_is_whole(&copies->members[i]))
            continue;
        longest = logged > longest ? logged : longest;
        shortest = logged < shortest ? logged : shortest;
    }
    return planted(PLANT_SHORTEST_LOG_WINS) ? shortest : longest;
}

/* Two logs have each acknowledged write. So a damaged member can go if all others are whole. */
static void end_opening(struct copies *copies, struct copies_output *out)
{
    uint32_t whole = 0, empty = 0, damaged = 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        if (copy->closed && !copy->condemned)
            return;
        whole += copy_is_whole(copy);
        empty += copy->stage == REBUILD_EMPTY;
        damaged += copy->closed;
    }
    if (empty == COPIES_MEMBERS) {
        for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
            copies->members[i].stage = REBUILD_NONE;
            copies->members[i].position.whole = true;
        }
    } else if (whole == 0 || (damaged > 0 && whole < COPIES_MEMBERS - 1)) {
        give_up(copies, out, STORE_CORRUPT);
        return;
    }
    copies->written = copies->committed = copies->head = longest_log(copies);
    copies->recent_first = copies->head + 1;
    copies->phase = PHASE_STARTING;
}

static void begin_write(struct copies *copies, struct bytes batch)
{
    check(copies->phase == PHASE_SERVING);
    check(copies->head == copies->written);
    if (copies->head + 1 - copies->recent_first == copies->recent_cap)
        grow_recent(copies);
    struct buf *encoded = &copies_recent(copies, ++copies->head)->encoded;
    member_group_encode(copies->head, batch, encoded);
    copies->recent_bytes += encoded->cap;
    copies->taken = false;
    copies->refused = 0;
}

static bool has_quorum_logged(const struct copies *copies)
{
    uint32_t logs = 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        logs += copy_is_whole(copy) && copy->position.logged >= copies->head;
    }
    return logs >= (planted(PLANT_ONE_LOG_COMMITS) ? 1 : COPIES_QUORUM);
}

/* The old front may already show every committed group, whatever it has reported. */
static bool can_be_front(const struct copies *copies, const struct copy *copy)
{
    uint64_t needed = planted(PLANT_FRONT_BEHIND) && copy->index != copies->front
                          ? copies->written
                          : copies->committed;
    return copy_is_whole(copy) && copy->position.applied >= needed &&
           (!copy_is_stopped(copies, copy) || !can_another_zone_serve(copies, copy->index));
}

static void choose_front(struct copies *copies)
{
    for (uint32_t i = 0; i < COPIES_ZONE_COUNT; i++) {
        uint32_t zone = copies->front == NO_MEMBER ? i : (copies->front + i) % COPIES_ZONE_COUNT;
        if (can_be_front(copies, &copies->members[zone])) {
            copies->front = zone;
            return;
        }
    }
}

/* The group's number may be used again only if no log has it, and none can still get it. */
static bool is_refused(const struct copies *copies)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        if (copy->offered == copies->head)
            return false;
        voters |= copy_is_voter(copies, copy) ? copy_bit(copy) : 0;
    }
    return !copies->taken && voters != 0 && (voters & ~copies->refused) == 0;
}

static bool is_beyond_repair(const struct copies *copies)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (copy_is_whole(&copies->members[i]) && copy_is_near(copies, &copies->members[i]))
            return false;
    return true;
}

/* A damaged member must be gone first. Its log may end with a group that no other has, and whose
 * number the next write takes. */
static void end_start(struct copies *copies, struct copies_output *out)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (copies->members[i].closed)
            return;
    if (copies->front == NO_MEMBER || !has_quorum_logged(copies))
        return;
    copies->phase = PHASE_SERVING;
    copies->log_replica = copies->stopped != 0; /* a Region must write to come up */
    answer(out, STORE_OK);
}

static void end_write(struct copies *copies, struct copies_output *out)
{
    if (copies->members[copies->front].position.applied >= copies->head) {
        copies->written = copies->head;
        copies_recent(copies, copies->head)->written_ns = copies->now_ns;
        answer(out, STORE_OK);
    } else if (is_refused(copies)) {
        drop_recent(copies, copies->head--);
        answer(out, STORE_FULL);
    }
}

static void advance(struct copies *copies, struct copies_output *out)
{
    if (has_quorum_logged(copies))
        copies->committed = copies->head;
    choose_front(copies);
    bool starting = copies->phase == PHASE_STARTING, writing = copies->head > copies->written;
    if ((starting || writing) && is_beyond_repair(copies))
        give_up(copies, out, copies->failure == STORE_CORRUPT ? STORE_CORRUPT : STORE_FAILED);
    else if (starting)
        end_start(copies, out);
    else if (writing)
        end_write(copies, out);
    release_recent(copies);
    autoadmin_step(copies);
    scrub_step(copies);
    choose_front(copies); /* it may have been stopped or condemned just now */
}

static void take_input(struct copies *copies, const struct copies_input *in)
{
    check(in->member < COPIES_MEMBERS);
    struct copy *copy = &copies->members[in->member];
    switch (in->kind) {
    case COPIES_START:
        copies->scrub.due_ns = in->mono_ns + copies->config.scrub_ns;
        copies->stopped = in->stopped;
        return;
    case COPIES_WRITE:
        begin_write(copies, in->batch);
        return;
    case COPIES_DONE:
        tasks_finish(copies, copy);
        return;
    case COPIES_TIMEOUT:
        return;
    case COPIES_ZONES:
        copies->stopped = in->stopped;
        return;
    case COPIES_READ_FAILED:
        autoadmin_take_failure(copies, copy, in->outcome);
        return;
    case COPIES_WIPE:
        check(copies_can_wipe(copies, in->member));
        autoadmin_condemn(copies, copy, "it is wiped");
        return;
    case COPIES_SCRUB:
        copies->scrub.wanted = true;
        return;
    }
    check_unreachable();
}

void copies_step(struct copies *copies, const struct copies_input *in, struct copies_output *out)
{
    *out = (struct copies_output){0};
    copies->now_ns = in->mono_ns;
    take_input(copies, in);
    if (copies->phase < PHASE_SERVING && copies->failure != STORE_OK &&
        copies->failure != STORE_CORRUPT)
        give_up(copies, out, copies->failure);
    if (copies->phase == PHASE_OPENING)
        end_opening(copies, out);
    if (copies->phase == PHASE_STARTING || copies->phase == PHASE_SERVING)
        advance(copies, out);
    for (uint32_t i = 0; i < COPIES_MEMBERS && copies->phase != PHASE_ENDED; i++) {
        struct copy *copy = &copies->members[i];
        if (!copy->busy && tasks_choose(copies, copy))
            out->tasks[i] = &copy->task;
    }
}

/* The last step has seen to every time that had come. */
static uint64_t sooner(const struct copies *copies, uint64_t deadline_ns, uint64_t ns)
{
    return ns > copies->now_ns && ns < deadline_ns ? ns : deadline_ns;
}

uint64_t copies_deadline(const struct copies *copies)
{
    uint64_t ns = sooner(copies, UINT64_MAX, copies->log_replica_due_ns);
    ns = sooner(copies, ns, copies->archive_due_ns);
    ns = sooner(copies, ns, copies->scrub.due_ns);
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        ns = sooner(copies, ns, copies->members[i].retry_ns);
    return ns;
}

/* ---- Questions ---- */

uint32_t copies_front(const struct copies *copies)
{
    check(copies->front != NO_MEMBER);
    return copies->front;
}

uint32_t copies_any(const struct copies *copies, uint64_t turn, uint64_t mono_ns)
{
    const struct copy *copy = &copies->members[turn % COPIES_ZONE_COUNT];
    uint64_t lacked = copy->position.applied + 1;
    bool fresh = lacked > copies->written ||
                 (lacked >= copies->recent_first &&
                  mono_ns < copies_recent(copies, lacked)->written_ns + copies->config.lag_ns_max);
    return fresh && !copy->full && can_serve(copies, copy) ? copy->index : copies_front(copies);
}

bool copies_can_wipe(const struct copies *copies, uint32_t member)
{
    return can_another_zone_serve(copies, member) &&
           autoadmin_can_erase(copies, &copies->members[member]);
}

static enum copy_state state_of(const struct copies *copies, const struct copy *copy)
{
    if (copy_is_stopped(copies, copy))
        return COPY_STOPPED;
    if (copy->full)
        return COPY_FULL;
    if (copy->closed && !copy->condemned)
        return COPY_FAILED;
    if (!copy_is_whole(copy))
        return COPY_REBUILDING;
    bool behind = copy->index != COPIES_ARCHIVE && copy->position.applied < copies->written;
    return behind ? COPY_BEHIND : COPY_WHOLE;
}

struct copies_status copies_status(const struct copies *copies)
{
    struct copies_status status = {
        .committed = copies->committed,
        .front = copies_front(copies),
        .log_replica = copy_is_voter(copies, &copies->members[COPIES_ARCHIVE]),
        .scrubs_begun = copies->scrub.result.number,
        .scrub = copies->scrub.last,
    };
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        status.members[i] = (struct copy_status){state_of(copies, copy), copy->position,
                                                 copy->rebuilds, copy_is_whole(copy)};
    }
    return status;
}

/* ---- Life ---- */

struct copies *copies_new(const struct copies_config *config)
{
    check(config->task_bytes_max > 0);
    check(config->page_bytes_max > 0);
    struct copies *copies = xmalloc(sizeof(*copies));
    *copies = (struct copies){
        .config = *config, .front = NO_MEMBER, .recent_first = 1, .log_replica_due_ns = UINT64_MAX};
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        copies->members[i] = (struct copy){.index = i, .closed = true};
    grow_recent(copies);
    return copies;
}

void copies_free(struct copies *copies)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        member_task_deinit(&copies->members[i].task);
        buf_deinit(&copies->members[i].delivery);
        buf_deinit(&copies->members[i].cursor);
        buf_deinit(&copies->scrub.pages[i].next);
    }
    for (uint64_t number = copies->recent_first; number <= copies->head; number++)
        drop_recent(copies, number);
    buf_deinit(&copies->scrub.cursor);
    free(copies->recent);
    free(copies);
}
