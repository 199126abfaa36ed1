/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses a member's next task, and takes its result. A member writes for itself, and reads for a
 * scrub and for members that catch up or are rebuilt. With work of both kinds it takes turns, so
 * that clients and repairs both go on. */

#include <inttypes.h>

#include "conflict/base/check.h"
#include "conflict/base/plant.h"
#include "region/copies/copies_internal.h"

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void assign(struct buf *to, const struct buf *from)
{
    buf_reset(to);
    buf_append_bytes(to, buf_view(from));
}

static struct member_task *begin(const struct copies *copies, struct copy *copy,
                                 enum member_task_kind kind)
{
    struct member_task *task = &copy->task;
    bool paged = kind == MEMBER_READ_PAGE || kind == MEMBER_HASH_PAGE;
    copy->busy = true;
    copy->is_writing = kind == MEMBER_WRITE;
    task->kind = kind;
    task->position = copy->position;
    task->bytes_max = paged ? copies->config.page_bytes_max : copies->config.task_bytes_max;
    buf_reset(&task->rows);
    buf_reset(&task->groups);
    return task;
}

static bool has_current_rows(const struct copies *copies, const struct copy *copy)
{
    return copy_is_whole(copy) && copy_is_working(copies, copy) && copy_is_near(copies, copy);
}

/* The archive's rows are old, so they are the last choice. */
static bool is_source_of_pages(const struct copies *copies, const struct copy *copy)
{
    for (uint32_t i = 0; i < COPIES_ZONE_COUNT && copy->index == COPIES_ARCHIVE; i++)
        if (has_current_rows(copies, &copies->members[i]))
            return false;
    return has_current_rows(copies, copy);
}

/* ---- How far a member's log and rows should reach ---- */

static bool is_resting_archive(const struct copies *copies, const struct copy *copy)
{
    return copy->index == COPIES_ARCHIVE && copy->stage == REBUILD_NONE && !copies->scrub.running &&
           !is_source_of_pages(copies, copy);
}

static uint64_t log_goal(const struct copies *copies, const struct copy *copy)
{
    if (copy_is_voter(copies, copy))
        return copies->head;
    return is_resting_archive(copies, copy) ? copies->archive_log_to : copies->committed;
}

static uint64_t apply_goal(const struct copies *copies, const struct copy *copy)
{
    if (copy->stage == REBUILD_PAGES)
        return 0;
    if (copies->scrub.asked & copy_bit(copy))
        return copies->scrub.at;
    return is_resting_archive(copies, copy) ? copies->archive_trim_to : copies->committed;
}

/* A zone keeps what the archive lacks. The archive keeps what a zone lacks, within its limit. */
static uint64_t trim_goal(const struct copies *copies, const struct copy *copy)
{
    uint64_t applied = copy->position.applied, goal = applied;
    if (copy->index != COPIES_ARCHIVE) {
        uint64_t archived = copies->members[COPIES_ARCHIVE].position.logged;
        goal = lower(goal, copies->archive_log_to); /* seldom, also beside a log replica */
        return planted(PLANT_TRIM_UNARCHIVED) ? goal : lower(goal, archived);
    }
    for (uint32_t i = 0; i < COPIES_ZONE_COUNT; i++)
        goal = lower(goal, copies->members[i].position.logged);
    return goal > copies->archive_trim_to ? goal : lower(applied, copies->archive_trim_to);
}

/* ---- Choosing ---- */

static void add_recent_groups(const struct copies *copies, struct copy *copy, uint64_t last)
{
    struct member_task *task = &copy->task;
    for (uint64_t number = copy->position.logged + 1;
         number <= last && task->groups.len < task->bytes_max; number++) {
        buf_append_prefixed(&task->groups, buf_view(&copies_recent(copies, number)->encoded));
        copy->offered = number;
    }
}

static bool choose_write(const struct copies *copies, struct copy *copy)
{
    if (copy->stage == REBUILD_EMPTY || copies->now_ns < copy->retry_ns)
        return false;
    const struct member_position *position = &copy->position;
    uint64_t log_to = copy_is_near(copies, copy) ? log_goal(copies, copy) : 0;
    uint64_t apply_to = apply_goal(copies, copy), trim_to = trim_goal(copies, copy);
    copy->has_delivery = copy->delivered == DELIVERY_GROUPS || copy->delivered == DELIVERY_PAGE;
    if (!copy->has_delivery && log_to <= position->logged && trim_to <= position->trimmed &&
        lower(apply_to, position->logged) <= position->applied)
        return false;
    struct member_task *task = begin(copies, copy, MEMBER_WRITE);
    task->apply_to = apply_to;
    task->trim_to = trim_to;
    task->whole_at = copy->stage == REBUILD_LOG ? copy->whole_at : UINT64_MAX;
    if (copy->has_delivery)
        assign(copy->delivered == DELIVERY_PAGE ? &task->rows : &task->groups, &copy->delivery);
    add_recent_groups(copies, copy, log_to);
    return true;
}

/* A page may be newer than the first one, because the log since then is applied over it. */
static bool choose_read_for(const struct copies *copies, struct copy *copy, struct copy *other)
{
    if (other->delivered != DELIVERY_NONE || !copy_is_working(copies, other))
        return false;
    if (other->stage != REBUILD_EMPTY && !copy_is_near(copies, other)) {
        /* The end of a log that is being written is not known. */
        if (other->is_writing || !copy_has_group(copy, other->position.logged + 1))
            return false;
        struct member_task *task = begin(copies, copy, MEMBER_READ_LOG);
        task->first = other->position.logged + 1;
        task->last = lower(copy->position.logged, copies->committed);
    } else if ((other->stage == REBUILD_EMPTY || other->stage == REBUILD_PAGES) &&
               is_source_of_pages(copies, copy) &&
               copy->position.applied >= other->position.applied) {
        assign(&begin(copies, copy, MEMBER_READ_PAGE)->cursor, &other->cursor);
    } else {
        return false;
    }
    copy->receiver = other;
    other->delivered = DELIVERY_ASKED;
    return true;
}

static bool choose_read(struct copies *copies, struct copy *copy)
{
    const struct scrub *scrub = &copies->scrub;
    if ((scrub->asked & copy_bit(copy)) && copy->position.applied == scrub->at) {
        assign(&begin(copies, copy, MEMBER_HASH_PAGE)->cursor, &scrub->cursor);
        copy->scrub_page = scrub->page;
        return true;
    }
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (choose_read_for(copies, copy, &copies->members[i]))
            return true;
    return false;
}

static bool choose_opening(struct copies *copies, struct copy *copy)
{
    if (copy->index == copies->front || copies->now_ns < copy->retry_ns ||
        (copy->condemned && !autoadmin_can_erase(copies, copy)))
        return false;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (copies->members[i].receiver == copy)
            copies->members[i].receiver = NULL;
    copy->delivered = DELIVERY_NONE;
    copy->closed = true;
    begin(copies, copy, copy->condemned ? MEMBER_ERASE : MEMBER_OPEN);
    return true;
}

bool tasks_choose(struct copies *copies, struct copy *copy)
{
    if (!copy_is_sound(copy))
        return choose_opening(copies, copy);
    if (copies->phase == PHASE_OPENING || !copy_is_working(copies, copy))
        return false;
    if (copy->task.kind == MEMBER_WRITE)
        return choose_read(copies, copy) || choose_write(copies, copy);
    return choose_write(copies, copy) || choose_read(copies, copy);
}

/* ---- Results ---- */

static void take_opening(struct copies *copies, struct copy *copy)
{
    const struct member_task *task = &copy->task;
    copy->position = task->position;
    copy->closed = copy->full = false;
    copy->condemned &= task->kind != MEMBER_ERASE;
    copy->stage = task->empty ? REBUILD_EMPTY : REBUILD_NONE;
    buf_reset(&copy->cursor);
    if (!task->empty && !task->position.whole)
        autoadmin_condemn(copies, copy, "its last rebuild was cut short");
}

static void take_write(struct copies *copies, struct copy *copy)
{
    copy->position = copy->task.position;
    copy->full = false;
    if (copy->has_delivery) {
        copy->delivered = DELIVERY_NONE;
        buf_deinit(&copy->delivery);
    }
    if (copy->stage == REBUILD_LOG && copy->position.whole) {
        copy->stage = REBUILD_NONE;
        copy->rebuilds++;
        trace_emit(&copies->config.trace, TRACE_INFO, "copies: %s is whole again at group %" PRIu64,
                   copies_member_name(copy->index), copy->position.applied);
    }
}

static void deliver(const struct copies *copies, const struct member_task *task, struct copy *to)
{
    bool page = task->kind == MEMBER_READ_PAGE;
    to->delivered = page ? DELIVERY_PAGE : DELIVERY_GROUPS;
    assign(&to->delivery, page ? &task->rows : &task->groups);
    if (!page)
        return;
    if (to->stage == REBUILD_EMPTY)
        to->position.trimmed = to->position.applied = to->position.logged = task->position.applied;
    assign(&to->cursor, &task->cursor);
    to->stage = task->cursor.len > 0 ? REBUILD_PAGES : REBUILD_LOG;
    /* No page is newer than this group, and neither was any acknowledged write of the old copy. */
    to->whole_at = planted(PLANT_REBUILD_SERVES_EARLY) ? 0 : copies->committed;
}

void tasks_finish(struct copies *copies, struct copy *copy)
{
    check(copy->busy);
    const struct member_task *task = &copy->task;
    copies->taken |= copy->offered == copies->head && task->outcome != STORE_FULL;
    if (copy->receiver)
        copy->receiver->delivered = DELIVERY_NONE;
    if (task->outcome != STORE_OK)
        autoadmin_take_failure(copies, copy, task->outcome);
    else if (task->kind == MEMBER_OPEN || task->kind == MEMBER_ERASE)
        take_opening(copies, copy);
    else if (task->kind == MEMBER_WRITE)
        take_write(copies, copy);
    else if (task->kind == MEMBER_HASH_PAGE)
        scrub_take_page(&copies->scrub, copy);
    else if (copy->receiver && copy_is_sound(copy))
        deliver(copies, task, copy->receiver);
    copy->busy = copy->is_writing = false;
    copy->offered = 0;
    copy->receiver = NULL;
}
