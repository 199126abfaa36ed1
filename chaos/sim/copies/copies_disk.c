/* SPDX-License-Identifier: Apache-2.0 */
/* A member's store with its faults. A write that fails by an I/O error may have been made. */

#include "chaos/sim/copies/copies_world.h"
#include "conflict/base/check.h"

static enum store_outcome faulty_read(struct store *store, const struct store_read *read,
                                      struct store_rows *ret)
{
    struct member_disk *disk = container_of(store, struct member_disk, outer);
    return disk->damaged ? STORE_CORRUPT : disk->inner->ops->read(disk->inner, read, ret);
}

static enum store_outcome faulty_write(struct store *store, struct bytes batch, bool sync)
{
    struct member_disk *disk = container_of(store, struct member_disk, outer);
    if (disk->full > 0)
        return STORE_FULL;
    if (disk->failing == 0 || rng_one_in(disk->rng, 2))
        check(disk->inner->ops->write(disk->inner, batch, sync) == STORE_OK);
    return disk->failing > 0 ? STORE_FAILED : STORE_OK;
}

void member_disk_init(struct member_disk *disk, struct rng *rng)
{
    static const struct store_ops ops = {.read = faulty_read, .write = faulty_write};
    *disk = (struct member_disk){.outer = {&ops}, .inner = store_mem_new(), .rng = rng};
}

void member_disk_perform(struct member_disk *disk)
{
    enum member_task_kind kind = disk->task->kind;
    if (kind == MEMBER_ERASE) {
        disk->inner->ops->free(disk->inner);
        disk->inner = store_mem_new();
        disk->damaged = disk->changed = false;
    }
    member_perform(&disk->outer, disk->task, true);
    if ((kind == MEMBER_OPEN || kind == MEMBER_ERASE) && disk->failing > 0)
        disk->task->outcome = STORE_FAILED;
    struct member_task look = {.kind = MEMBER_OPEN};
    member_perform(disk->inner, &look, true);
    check(look.outcome == STORE_OK);
    disk->position = look.position;
}

void model_row_write(struct buf *batch, uint32_t key, uint64_t value)
{
    uint8_t name = (uint8_t)key, encoded[sizeof(value)];
    be64_encode(encoded, value);
    if (value == 0)
        store_batch_delete(batch, bytes_make(&name, 1));
    else
        store_batch_put(batch, bytes_make(&name, 1), bytes_make(encoded, sizeof(encoded)));
}
