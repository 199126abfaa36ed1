/* SPDX-License-Identifier: Apache-2.0 */
/* Good answers may follow an outage that is not over: those of DAX, and those for a table or an
 * item that the fault spares. This finds the answer that proves a recovery. */

#include "chaos/check/availability/rto_internal.h"

#include "chaos/history/items.h"

struct request {
    const struct history_op *first, *end;
};

static struct request request_of(const struct history *history, uint32_t index)
{
    const struct history_op *op = &history->ops[index];
    struct request all = {op, op + 1};
    while (all.first > history->ops && history_share_request(all.first - 1, op))
        all.first--;
    while (all.end < history->ops + history->count && history_share_request(all.end, op))
        all.end++;
    return all;
}

bool rto_has_bad_item(const struct history *history, uint32_t op)
{
    const struct request request = request_of(history, op);
    for (const struct history_op *item = request.first; item < request.end; item++)
        if (item->role == HISTORY_FURTHER && !history_is_good(item))
            return true;
    return false;
}

/* The first point from `from` on that begins at at_ns or later. */
static uint32_t find_point(const struct series *series, uint32_t from, uint64_t at_ns)
{
    for (uint32_t end = series->row.count; from < end;) {
        uint32_t middle = from + (end - from) / 2;
        if (series->points[middle].start_ns < at_ns)
            from = middle + 1;
        else
            end = middle;
    }
    return from;
}

enum likeness { ANY_REQUEST, SAME_TABLE, SAME_OPERATION };

static bool is_like(const struct history_op *op, const struct history_op *failed,
                    enum likeness like)
{
    if (like == ANY_REQUEST)
        return true;
    return history_is_good(op) && op->table == failed->table &&
           (like == SAME_TABLE || (op->key == failed->key && op->action == failed->action &&
                                   op->transactional == failed->transactional));
}

/* The end of the Region's first such answer among these points, or RTO_UNKNOWN. */
static uint64_t find_answer(const struct series *series, uint32_t from, uint32_t to,
                            const struct history_op *failed, enum likeness like)
{
    for (const struct point *at = series->points + from; at < series->points + to; at++) {
        if (!at->good || at->cached)
            continue;
        const struct request good = request_of(series->history, at->op);
        for (const struct history_op *op = good.first; op < good.end; op++)
            if (is_like(op, failed, like))
                return at->end_ns;
    }
    return RTO_UNKNOWN;
}

uint64_t rto_find_proof(const struct series *series, uint32_t first, uint32_t to)
{
    const struct rto_options *options = series->options;
    const struct point *points = series->points, *bad = NULL;
    uint64_t proof_ns = points[to].end_ns, scoped_until_ns = 0;
    bool selective = false;
    for (uint32_t i = first; i < to; i++)
        bad = points[i].good ? bad : &points[i];
    if (bad == NULL)
        return proof_ns;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (!(fault->regions >> series->row.region & 1) || fault->from_ns > bad->end_ns)
            continue;
        selective |= fault->selective;
        if (fault->scoped && fault->to_ns >= bad->start_ns && !options->clients_stay)
            numbers_raise(&scoped_until_ns, fault->to_ns);
    }
    if (!selective && scoped_until_ns == 0)
        return find_answer(series, to, series->row.count, NULL, ANY_REQUEST);

    /* Each bad item of the last bad request needs a prompt retry, or else an answer for its table
     * that no scope can have spared. */
    uint32_t after = (uint32_t)(bad - points), healed = find_point(series, to, scoped_until_ns);
    uint32_t late = find_point(series, after, bad->end_ns + RTO_WINDOW_NS);
    const struct request failed = request_of(series->history, bad->op);
    for (const struct history_op *op = failed.first; op < failed.end; op++) {
        if (history_is_good(op))
            continue;
        uint64_t at_ns = find_answer(series, after, late, op, SAME_OPERATION);
        numbers_lower(&at_ns,
                      find_answer(series, healed, at_ns == RTO_UNKNOWN ? series->row.count : late,
                                  op, SAME_TABLE));
        numbers_raise(&proof_ns, at_ns);
    }
    return proof_ns;
}
