/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the members whole. It decides which member is opened again or rebuilt, when the archive
 * stands in for a zone, and when the archive takes and applies groups. */

#include "region/copies/copies_internal.h"

void autoadmin_condemn(struct copies *copies, struct copy *copy, const char *reason)
{
    if (!copy->condemned)
        trace_emit(&copies->config.trace, TRACE_WARN, "copies: %s must be rebuilt: %s",
                   copies_member_name(copy->index), reason);
    copy->condemned = true;
    copies->scrub.asked &= ~copy_bit(copy);
}

void autoadmin_take_failure(struct copies *copies, struct copy *copy, enum store_outcome outcome)
{
    copies->failure = outcome;
    copies->scrub.asked &= ~copy_bit(copy);
    if (outcome == STORE_CORRUPT && !copy->condemned) {
        copies->scrub.result.damaged |= copy_bit(copy);
        autoadmin_condemn(copies, copy, "it is damaged");
        return;
    }
    copy->retry_ns = copies->now_ns + copies->config.retry_ns;
    copy->full = outcome == STORE_FULL;
    copy->closed |= !copy->full;
    copies->refused |= copy->full ? copy_bit(copy) : 0;
}

bool autoadmin_can_erase(const struct copies *copies, const struct copy *copy)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS && copies->phase != PHASE_OPENING; i++) {
        const struct copy *other = &copies->members[i];
        if (other != copy && copy_is_whole(other) && other->position.logged >= copies->committed)
            return true;
    }
    return false;
}

static bool is_left_behind(const struct copies *copies, const struct copy *copy)
{
    if (copy_is_near(copies, copy) || !copy_is_working(copies, copy) || copy->is_writing ||
        copy->stage == REBUILD_EMPTY || copy->delivered != DELIVERY_NONE)
        return false;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *other = &copies->members[i];
        if (copy_is_working(copies, other) && copy_has_group(other, copy->position.logged + 1))
            return false;
    }
    return true;
}

static void set_log_replica(struct copies *copies, bool stands_in)
{
    if (copies->log_replica != stands_in)
        trace_emit(&copies->config.trace, TRACE_INFO, "copies: the archive %s as a log replica",
                   stands_in ? "stands in" : "is no longer needed");
    copies->log_replica = stands_in;
}

static void watch_zones(struct copies *copies)
{
    uint32_t present = 0;
    for (uint32_t i = 0; i < COPIES_ZONE_COUNT; i++) {
        const struct copy *copy = &copies->members[i];
        present += copy_is_voter(copies, copy) && copy_is_near(copies, copy) && !copy->full;
    }
    if (present == COPIES_ZONE_COUNT) {
        copies->log_replica_due_ns = UINT64_MAX;
        set_log_replica(copies, false);
        return;
    }
    if (copies->log_replica_due_ns == UINT64_MAX)
        copies->log_replica_due_ns = copies->now_ns + copies->config.log_replica_ns;
    if (copies->now_ns >= copies->log_replica_due_ns && present >= COPIES_QUORUM)
        set_log_replica(copies, true);
}

static void feed_archive(struct copies *copies)
{
    const struct member_position *position = &copies->members[COPIES_ARCHIVE].position;
    if (copies->archive_log_to < copies->committed && copies->now_ns >= copies->archive_due_ns) {
        copies->archive_log_to = copies->committed;
        copies->archive_due_ns = copies->now_ns + copies->config.archive_ns;
    }
    if (position->log_bytes > copies->config.archive_bytes_max)
        copies->archive_trim_to = copies->archive_log_to;
}

void autoadmin_step(struct copies *copies)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (is_left_behind(copies, &copies->members[i]))
            autoadmin_condemn(copies, &copies->members[i], "no log reaches back to it");
    watch_zones(copies);
    feed_archive(copies);
}
