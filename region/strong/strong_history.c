/* SPDX-License-Identifier: Apache-2.0 */
/* When the members of a strong table begin their history (region/data/history.h). A member that was
 * away gets the records that it missed from whoever leads then. So once one member has a stream or
 * point-in-time recovery, all data members must keep the history.
 *
 * If the table had either when it was made strong, they keep it from the start. So do the members
 * of a table that release 0.1.0 made strong. Otherwise the setup says `history_on_demand`:
 *
 *      UpdateTable or UpdateContinuousBackups -> an entry HISTORY in each partition's log
 *          -> all are applied here -> the operation is begun anew, and writes the description
 *
 * The first such entry of a log counts, for the rest of the epoch. Its index is in the partition's
 * meta row and in each piece of a snapshot. The description's batch follows those of the entries,
 * so it is never durable without them. */

#include "region/data/history.h"
#include "region/strong/strong_internal.h"

static const char NOT_BEGUN[] =
    "The table is strongly consistent. Its first stream or point-in-time recovery needs two of its "
    "Regions, and they cannot agree on it now. The setting was not changed. The request may be "
    "retried.";

/* A snapshot may tell of the entry before this member has applied it. */
static bool has_begun(const struct partition *partition)
{
    return history_shared(partition, partition->meta.applied_index + 1);
}

bool strong_history_missing(const struct table_state *table)
{
    if (!strong_setup_runs(&table->d.strong) || planted(PLANT_HISTORY_UNASKED))
        return false;
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        if (!has_begun(&table->partitions[i]))
            return true;
    }
    return false;
}

static void settle(struct region *region, struct request *request, strong_resume *resume)
{
    struct op *op = request->op;
    uint64_t token = request->token;
    if (request->pending > 1 || op->result.error != API_OK) {
        request_settle(region, request);
        return;
    }
    request_hand_over(region, request);
    resume(region, op, token);
}

void strong_history_await(struct region *region, struct table_state *table, struct op *op,
                          uint64_t token, strong_resume *resume)
{
    struct request *request = request_new(region, op, token, 0);
    request->pending = 1; /* so that no answer is the last before all are asked */
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        struct strong *strong = table->partitions[i].strong;
        if (has_begun(&table->partitions[i]))
            continue;
        if (!strong || strong->retry_ns != UINT64_MAX) { /* not formed, or the disk is full */
            request_fail_undone(request, NOT_BEGUN);
            break;
        }
        request->pending++;
        struct strong_call *call = strong_call_new(region, strong, STRONG_CALL_HISTORY, request, 0);
        call->resume = resume;
        strong_call_begin(region, strong, call);
    }
    settle(region, request, resume);
}

void strong_history_end(struct region *region, struct strong_call *call, bool committed)
{
    struct request *request = call->request;
    strong_resume *resume = call->resume;
    strong_call_free(region, call);
    if (!committed)
        request_fail_undone(request, NOT_BEGUN);
    settle(region, request, resume);
}
