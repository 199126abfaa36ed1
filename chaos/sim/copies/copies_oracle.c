/* SPDX-License-Identifier: Apache-2.0 */
/* Judges the stores themselves, not what region/copies/ believes of them. */

#include <inttypes.h>

#include "chaos/sim/copies/copies_world.h"
#include "conflict/base/check.h"

void copies_world_require(struct copies_world *world, bool holds, const char *violation)
{
    if (holds || !sim_verdict_violate(world->verdict, &world->sim, violation))
        return;
    struct buf *detail = &world->verdict->detail;
    buf_printf(detail, "  group %" PRIu64 " was acknowledged, and %" PRIu64 " was read\n",
               world->acknowledged, world->seen);
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct member_position *position = &world->disks[i].position;
        buf_printf(detail, "  %s: trimmed %" PRIu64 ", applied %" PRIu64 ", logged %" PRIu64 "%s\n",
                   copies_member_name(i), position->trimmed, position->applied, position->logged,
                   position->whole ? "" : ", not whole");
    }
}

static bool has_rows(struct store *store, const struct model_rows *expected)
{
    static const uint8_t begin = 0, end = MODEL_KEYS;
    const struct store_read read = {.range = true,
                                    .begin = {&begin, 1},
                                    .end = {&end, 1},
                                    .rows_max = MODEL_KEYS,
                                    .bytes_max = UINT64_MAX};
    struct store_rows rows;
    struct model_rows found = {0};
    check(store->ops->read(store, &read, &rows) == STORE_OK);
    for (uint32_t i = 0; i < rows.count; i++)
        found.values[rows.at[i].key.at[0]] = be64_decode(rows.at[i].value.at);
    return memcmp(&found, expected, sizeof(found)) == 0;
}

void copies_oracle_task(struct copies_world *world, uint32_t member, struct member_position before)
{
    const struct member_disk *disk = &world->disks[member];
    const struct member_position *now = &disk->position;
    bool known = now->logged < world->model_count, kept = world->acknowledged == 0;
    copies_world_require(world, known, "a log has a group that was refused or given up");
    if (known && now->whole && !disk->changed)
        copies_world_require(world, has_rows(disk->inner, &world->model[now->applied]),
                             "a copy that counts as whole differs from the model");
    if (member == COPIES_ARCHIVE && now->logged > world->archived)
        world->archived = now->logged;
    /* An archive that is being rebuilt needs no group from before its first page. */
    if (before.whole && now->trimmed > before.trimmed &&
        world->disks[COPIES_ARCHIVE].position.whole)
        copies_world_require(world, now->trimmed <= world->archived,
                             "a zone has trimmed a group that the archive lacks");
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct member_position *other = &world->disks[i].position;
        kept |= other->whole && other->logged >= world->acknowledged;
    }
    copies_world_require(world, kept, "an acknowledged write is lost");
}

/* The members of a new store have no position until their first write. */
static bool can_be_read(const struct member_disk *disk)
{
    bool opening =
        disk->task && (disk->task->kind == MEMBER_OPEN || disk->task->kind == MEMBER_ERASE);
    return !opening && (disk->position.whole || disk->position.logged == 0);
}

void copies_oracle_reads(struct copies_world *world)
{
    const struct member_disk *front = &world->disks[copies_front(world->copies)];
    const struct member_disk *any =
        &world->disks[copies_any(world->copies, world->verdict->reads++, world->sim.now_ns)];
    copies_world_require(world, can_be_read(front) && can_be_read(any), "a read shows half a copy");
    copies_world_require(world, front->position.applied >= world->acknowledged,
                         "a consistent read lacks an acknowledged write");
    copies_world_require(world, front->position.applied >= world->seen,
                         "a consistent read goes back");
    world->seen = front->position.applied;
    SOMETIMES_IF(&world->sim, COPY_LATE, any->position.applied < world->acknowledged);
}
