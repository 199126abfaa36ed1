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

/* SAME_TABLES includes those that a transaction checks. */
enum likeness { ANY_REQUEST, SAME_TABLE, SAME_TABLES, SAME_REQUEST };

/* Any difference may take a request out of a fault's scope. A GetItem has no digest. */
static bool is_repeat(const struct history_op *op, const struct history_op *failed)
{
    if (history_share_call(op, failed))
        return true;
    if (op->digest != failed->digest || op->action != failed->action ||
        op->transactional != failed->transactional)
        return false;
    return failed->key == HISTORY_KEY_NONE ? op->digest != 0 && !op->partial
                                           : op->key == failed->key;
}

static bool is_like(const struct history_op *op, const struct history_op *failed,
                    enum likeness like)
{
    if (like == ANY_REQUEST)
        return true;
    if (!history_is_good(op) || op->table != failed->table)
        return false;
    if (like == SAME_REQUEST)
        return is_repeat(op, failed);
    return like == SAME_TABLE || failed->checked == 0 || op->checked == failed->checked;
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

/* What may have refused a request, and spared others. */
struct cause {
    bool of_table;            /* a KMS key, or a lack of capacity */
    uint64_t scoped_until_ns; /* the last end of the faults with a scope; or 0 */
};

static struct cause find_cause(const struct series *series, const struct history_op *op)
{
    const struct rto_options *options = series->options;
    struct cause cause = {0};
    bool lacks_capacity = op->reason == HISTORY_REASON_THROTTLED && !options->clients_stay;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (!(fault->regions >> series->row.region & 1) || fault->from_ns > op->return_ns)
            continue;
        cause.of_table |= fault->selective;
        lacks_capacity &= fault->mild || fault->to_ns < op->intended_ns;
        if (fault->scoped && fault->to_ns >= op->intended_ns && !options->clients_stay)
            numbers_raise(&cause.scoped_until_ns, fault->to_ns);
    }
    cause.of_table |= lacks_capacity;
    return cause;
}

/* An item of the point `bad` needs a prompt retry, or else an answer for its table that no scope
 * can have spared. Returns 0 if any answer of the Region will do. */
static uint64_t prove_item(const struct series *series, uint32_t bad, const struct history_op *op)
{
    const struct cause cause = find_cause(series, op);
    if (!cause.of_table && cause.scoped_until_ns == 0)
        return 0;
    uint32_t healed = find_point(series, bad, cause.scoped_until_ns);
    uint32_t late = find_point(series, bad, op->return_ns + RTO_WINDOW_NS);
    uint64_t at_ns = find_answer(series, bad, late, op, SAME_REQUEST);
    numbers_lower(&at_ns,
                  find_answer(series, healed, at_ns == RTO_UNKNOWN ? series->row.count : late, op,
                              cause.of_table ? SAME_TABLES : SAME_TABLE));
    return at_ns;
}

/* The last bad request of each table and set of checks needs its own proof. */
uint64_t rto_find_proof(const struct series *series, uint32_t first, uint32_t to)
{
    bool seen[UINT16_MAX + 1] = {0}, any = false;
    uint64_t proof_ns = series->points[to].end_ns;
    for (uint32_t i = to; i-- > first && proof_ns != RTO_UNKNOWN;) {
        if (series->points[i].good)
            continue;
        const struct request bad = request_of(series->history, series->points[i].op);
        for (const struct history_op *op = bad.first; op < bad.end; op++)
            if (!history_is_good(op) && !seen[op->table ^ op->checked])
                numbers_raise(&proof_ns, prove_item(series, i, op));
        for (const struct history_op *op = bad.first; op < bad.end; op++)
            seen[op->table ^ op->checked] |= !history_is_good(op);
        any = true;
    }
    if (any)
        numbers_raise(&proof_ns, find_answer(series, to, series->row.count, NULL, ANY_REQUEST));
    return proof_ns;
}
