/* SPDX-License-Identifier: Apache-2.0 */
/* The writes that a program keeps trying while other writes succeed. failover.c ends a wait with
 * the next good write of the item, or else of the table. That is too early in these cases:
 *
 *   - A handler writes an item in two steps, and repeats both while the second fails.
 *   - Some requests always fail and are given up, while the fault spares others of their table.
 *   - A transaction's retries fail a condition, as in a Region that lacks an item so far.
 *   - One thread still retries when the program ends, and another writes a moment longer. */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

/* An item's bad tries of one kind of request. A table is followed as if it were one item. */
struct tries {
    const struct history_op *first, *last; /* NULL: there are none */
    const struct history_op *written;      /* the item's good write since `last`; or NULL */
    uint64_t pause_ns;                     /* the longest between two tries */
    bool one_body;
    bool singled_out; /* what refused `last` may spare other requests of the same kind */
    bool item_written, table_written; /* between two tries */
};

static bool has_same_body(const struct history_op *a, const struct history_op *b)
{
    return a->digest != 0 && a->digest == b->digest;
}

static bool is_same_kind(const struct history_op *a, const struct history_op *b)
{
    if (a->transactional || b->transactional)
        return a->transactional == b->transactional;
    return a->action == b->action && a->conditional == b->conditional;
}

/* A body may have a timestamp. So the same kind is enough, until a write of that kind succeeds. */
static bool is_next_try(const struct tries *tries, const struct history_op *op)
{
    if (tries->first == NULL || op->intended_ns > tries->last->return_ns + RTO_BACKOFF_NS)
        return false;
    if (tries->last->reason == HISTORY_REASON_CONDITION &&
        failover_is_pause(tries->last->return_ns, op->intended_ns))
        return has_same_body(op, tries->last);
    if (tries->singled_out &&
        (!history_is_good(op) || op->intended_ns <= tries->last->return_ns + 2 * tries->pause_ns))
        return true;
    return has_same_body(op, tries->last) ||
           (is_same_kind(op, tries->last) &&
            (tries->written == NULL || !is_same_kind(tries->written, op)));
}

static void note_try(const struct outage_search *search, const struct tries *tries,
                     const struct history_op *op)
{
    if (!tries->item_written)
        return;
    bool sure = tries->one_body && has_same_body(op, tries->last) &&
                tries->pause_ns <= FAILOVER_PROMPT_NS &&
                !failover_is_pause(tries->last->return_ns, op->intended_ns);
    uint64_t from_ns = tries->first->intended_ns, ns = op->return_ns - from_ns;
    outage_note_wait(search, (struct failover_stall){from_ns, ns, sure ? ns : 0, op->table},
                     sure ? FAILOVER_WRITE : FAILOVER_HELD);
}

static void take_bad(const struct outage_search *search, struct tries *tries,
                     const struct history_op *op, uint64_t table_written_ns)
{
    if (!is_next_try(tries, op)) {
        *tries = (struct tries){op, op, .one_body = true};
        return;
    }
    tries->item_written |= tries->written != NULL;
    tries->table_written |= table_written_ns > tries->first->return_ns;
    tries->one_body &= has_same_body(op, tries->last);
    numbers_raise(&tries->pause_ns, numbers_since(tries->last->return_ns, op->intended_ns));
    tries->last = op;
    tries->written = NULL;
    note_try(search, tries, op);
}

/* Whether the good write shows that the tries are over. */
static bool ends_tries(const struct tries *tries, const struct history_op *op, bool of_table)
{
    const struct history_op *last = tries->last;
    if (has_same_body(op, last) && op->key == last->key)
        return true;
    if (tries->singled_out)
        return !op->transactional && op->key == last->key && is_same_kind(op, last);
    /* What still fails in a Region that the writes have left may be a health check. */
    if (of_table)
        return op->region != last->region || is_same_kind(op, last);
    return is_same_kind(op, last) && !tries->one_body;
}

static void take_good(const struct outage_search *search, struct tries *tries,
                      const struct history_op *op, bool of_table)
{
    if (tries->first == NULL)
        return;
    bool next = is_next_try(tries, op);
    if (next)
        note_try(search, tries, op);
    if (next || tries->written == NULL)
        tries->written = op;
    if (ends_tries(tries, op, of_table))
        tries->first = NULL;
}

/* A transaction may also be refused for the capacity or the KMS key of one of its other tables. */
static bool may_single_out(const struct outage_search *search, const struct struck *scoped,
                           const struct history_op *op)
{
    return struck_until(scoped, op->region, op->return_ns) > op->intended_ns ||
           (op->transactional && op->outcome == HISTORY_FAILED &&
            struck_until(&search->idle->stops, op->region, op->return_ns) <= op->intended_ns);
}

static struct struck index_scoped(const struct failover_options *options)
{
    struct rto_fault *faults cleanup(array_free) = xcalloc(options->stop_count, sizeof(*faults));
    uint32_t count = 0;
    for (uint32_t i = 0; i < options->stop_count; i++)
        if (options->stops[i].scoped)
            faults[count++] = options->stops[i];
    return struck_index(faults, count);
}

/* Whether the next try was not yet overdue when the table's last write ended. */
static bool is_still_tried(const struct tries *tries, uint64_t end_ns)
{
    return tries->table_written && (tries->written == NULL || tries->item_written) &&
           failover_is_pause(tries->first->intended_ns, tries->last->return_ns) &&
           !failover_is_pause(tries->last->return_ns + 2 * tries->pause_ns, end_ns);
}

void retries_measure(const struct outage_search *search)
{
    size_t count = (size_t)search->table_count + search->item_count;
    struct tries *all cleanup(array_free) = xcalloc(count, sizeof(*all));
    uint64_t *written_ns cleanup(array_free) = xcalloc(search->table_count, sizeof(*written_ns));
    struct struck scoped cleanup(struck_deinit) = index_scoped(search->options);
    for (size_t i = 0; i < search->event_count; i++) {
        const struct history_op *op = search->events[i].op;
        if (!failover_is_try(op) || op->key == HISTORY_KEY_NONE || op->table == HISTORY_TABLE_NONE)
            continue;
        struct tries *table = &all[op->table];
        struct tries *item = &all[search->table_count + versions_named_item(search->history, op)];
        if (search->events[i].done) {
            if (op->transactional && op->reason == HISTORY_REASON_CONDITION &&
                is_next_try(item, op)) {
                take_bad(search, item, op, written_ns[op->table]);
                item->item_written = true; /* failover.c has ended the wait here */
                item->one_body = false;
            } else {
                take_good(search, item, op, false);
            }
            take_good(search, table, op, true);
            written_ns[op->table] = op->return_ns;
        } else if (!history_is_good(op)) {
            take_bad(search, item, op, written_ns[op->table]);
            take_bad(search, table, op, written_ns[op->table]);
            table->singled_out = may_single_out(search, &scoped, op);
        }
    }
    for (const struct tries *tries = all; tries < all + count; tries++) {
        if (tries->first == NULL || !is_still_tried(tries, written_ns[tries->first->table]))
            continue;
        search->figures->withheld = WITHHELD_RETRIED;
        search->figures->withheld_table = tries->first->table;
    }
}
