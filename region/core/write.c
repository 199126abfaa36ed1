/* SPDX-License-Identifier: Apache-2.0 */
/* A client's write, eventual mode: lane, execute, stamp, one batch, and the reply once that is
 * durable. Each key of a batch request is a write of its own.
 *
 *      lane known -> op_execute_key -+-> no change -> reply, after the newest write it has looked
 * at
 *                                    +-> change -> version -> one batch -> PERSIST -> reply
 */

#include "conflict/base/plant.h"
#include "region/core/core.h"
#include "region/core/home.h"
#include "region/core/home_guard.h"
#include "region/data/local_write.h"
#include "region/state/fetch.h"
#include "region/state/lane_set.h"
#include "region/strong/strong.h"

/* Returns the batch, which is yet to be emitted. */
static struct batch *write_change(struct region *region, struct lane *lane, struct op_key *key,
                                  const struct record *stored, const struct op_change *change)
{
    struct record record = {.key = lane_key(lane), .kind = RECORD_DELETE};
    if (change->kind == OP_CHANGE_PUT) {
        record.kind = RECORD_PUT;
        record.item = change->item;
    }
    key->unchanged = bytes_equal(stored ? stored->item : BYTES_NONE, record.item);
    struct batch *batch = batch_begin(region, write_partition(lane), NULL, NULL);
    write_add(region, batch, lane, stored, &record,
              hlc_tick(&region->hlc, region->wall_ms, stored ? stored->version.hlc : 0));
    op_key_wrote(key, record.version, record.item);
    return batch;
}

/* A transaction has the item. Each write of a batch is then for the client to send again. */
static void refuse_claimed(struct region *region, struct request *request, uint32_t index)
{
    region->counters.transaction_conflicts++;
    if (request->op->kind == OP_BATCH_WRITE_ITEM)
        request->op->keys[index].unprocessed = request->op->keys[index].claimed = true;
    else
        request_fail(request, API_TRANSACTION_CONFLICT, "Transaction is ongoing for the item");
}

static bool passes_guard(struct region *region, struct request *request, uint32_t index,
                         struct bytes stored)
{
    if (request->admitted || !home_guard_watches(region, request->op))
        return true;
    if (request->op->key_count == 1)
        return home_guard_admit(region, request, &stored);
    /* The mode was set after this batch had begun. */
    request->op->keys[index].unprocessed = true;
    return false;
}

static void write_key(struct region *region, struct request *request, uint32_t index,
                      struct lane *lane)
{
    struct op *op = request->op;
    struct bytes body;
    struct record stored_record, *stored = NULL;
    bool known = lane_image(lane, &body);
    check(known);
    if (lane->table->d.dropped) {
        request_fail(request, API_RESOURCE_NOT_FOUND, "Requested resource not found");
    } else if (lane->claimed) {
        refuse_claimed(region, request, index);
    } else if (body.len > 0 && !record_decode_body(body, &stored_record)) {
        request_fail(request, API_INTERNAL, read_failure(STORE_CORRUPT));
    } else if (!region->home_view || passes_guard(region, request, index,
                                                  body.len > 0 ? stored_record.item : BYTES_NONE)) {
        stored = body.len > 0 ? &stored_record : NULL;
        struct op_change change;
        op_key_found(&op->keys[index], stored);
        struct bytes item = stored ? stored->item : BYTES_NONE;
        op_execute_key(op, index, item, &change);
        struct batch *batch = NULL;
        if (change.kind != OP_CHANGE_NONE)
            batch = write_change(region, lane, &op->keys[index], stored, &change);
        if (region->home_view)
            home_judge_key(region, request, index, item, batch);
        if (batch)
            batch_emit(region, batch);
        else
            batch = lane_batch(lane);
        if (batch && !planted(PLANT_REPLY_EARLY)) {
            list_append(&batch->waiters, &request->waits[index].link);
            return;
        }
    }
    lane_release(region, lane);
    request_settle(region, request);
}

static void take_lane(struct region *region, struct wait *wait, struct lane *lane, bool broken)
{
    struct request *request = wait->owner;
    if (!broken) {
        write_key(region, request, wait->index, lane);
        return;
    }
    request_fail(request, API_INTERNAL, read_failure(STORE_CORRUPT));
    request_settle(region, request);
}

static void begin_keys(struct region *region, struct request *request)
{
    struct op *op = request->op;
    for (uint32_t i = 0, count = op->key_count; i < count; i++) {
        if (op->keys[i].unprocessed /* struck or throttled */ || op_key_is_forwarded(op, i)) {
            request_settle(region, request);
            continue;
        }
        if (op->keys[i].table->mode == TABLE_STRONG) {
            strong_write(region, request, i);
            continue;
        }
        struct lane *lane = lane_get(region, table_of(op->keys[i].table), op->keys[i].key);
        request->waits[i].known = take_lane;
        /* After the last of these the request may be gone. */
        lane_wait(region, lane, &request->waits[i]);
    }
}

/* ---- A batch that has to pass the guard: all its items are read first ---- */

struct guarded_batch { /* in the op's arena */
    struct lane_set lanes;
    uint8_t keys[BATCH_WRITE_MAX]; /* of each lane */
};

static bool look_at_batch(const struct guarded_batch *guarded, struct bytes *stored)
{
    for (uint32_t i = 0; i < guarded->lanes.count; i++) {
        struct bytes body;
        struct record record = {0};
        if (!lane_image(guarded->lanes.at[i].lane, &body) ||
            (body.len > 0 && !record_decode_body(body, &record)))
            return false;
        stored[guarded->keys[i]] = record.item;
    }
    return true;
}

static void take_batch_items(struct region *region, struct lane_set *lanes)
{
    struct request *request = lanes->owner;
    struct bytes stored[BATCH_WRITE_MAX] = {0};
    if (look_at_batch(container_of(lanes, struct guarded_batch, lanes), stored))
        request->admitted = !region->home_view || home_guard_admit(region, request, stored);
    else
        op_fail(request->op, API_INTERNAL, "%s", read_failure(STORE_CORRUPT));
    if (request->admitted) {
        request->pending += request->op->key_count;
        begin_keys(region, request);
    }
    lane_set_drop(region, lanes);
    request_settle(region, request);
}

static void release_lanes(void *lanes)
{
    lane_set_deinit(lanes);
}

static void begin_guarded_batch(struct region *region, struct request *request)
{
    struct op *op = request->op;
    struct guarded_batch *guarded = arena_new(op->arena, struct guarded_batch);
    check(op->key_count <= BATCH_WRITE_MAX);
    request->pending = 1;
    lane_set_init(&guarded->lanes, take_batch_items, request);
    arena_hold(op->arena, release_lanes, &guarded->lanes);
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (op->keys[i].table->mode == TABLE_STRONG)
            continue;
        guarded->keys[guarded->lanes.count] = (uint8_t)i;
        lane_set_add(region, &guarded->lanes, table_of(op->keys[i].table), op->keys[i].key);
    }
    lane_set_ask(region, &guarded->lanes);
}

void write_begin(struct region *region, struct op *op, uint64_t token)
{
    struct request *request = request_new(region, op, token, op->key_count);
    request->pending = op->key_count;
    request->user_count = op->key_count;
    for (uint32_t i = 0; i < op->key_count; i++)
        table_of(op->keys[i].table)->users++;
    if (region->home_view && op->key_count > 1 && home_guard_watches(region, op))
        begin_guarded_batch(region, request);
    else
        begin_keys(region, request);
}
