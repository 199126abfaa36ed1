/* SPDX-License-Identifier: Apache-2.0 */
/* The writes that a program may have held back while other writes, such as those of a log, went on.
 * The history does not show what a write depends on. So these waits raise only the upper bound, and
 * leave none if no write ends them. There are four signs of such a wait:
 *
 *   a lost key     a table that the program writes, reads or checks lacks its KMS key
 *   a filter       a table that the history leaves out is in trouble
 *   a pause        the steady writes of a table stop at a failure or a fault in their Region
 *   failed reads   a table's writes resume as soon as the reads of a table or an item recover
 *
 * It runs last, and leaves out the waits that the failover time explains already. One pass takes
 * the failures by their starts, and the good requests by their ends. */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

/* Two threads that meet one outage get over it within this time of each other. */
#define JITTER_NS UINT64_C(100000000)

enum { GAPS_KEPT = 8, STEADY_WRITES = 3 };

/* The good writes of a table, or its good checks. */
struct writes {
    const struct history_op *last;  /* or NULL */
    bool write_failed, read_failed; /* since `last`; the read in its Region */
    uint16_t table;
    uint32_t count;   /* of requests */
    uint32_t calm;    /* of them, those that followed no failure or fault */
    uint32_t resumed; /* of these, those that followed a request to another table */
    uint64_t first_ns, gaps_ns[GAPS_KEPT];
};

/* The failed reads of a table or an item since its last good one. */
struct failed_reads {
    const struct history_op *first, *last; /* NULL: there are none */
};

struct table {
    struct writes writes, checks;
    struct failed_reads failed;
    uint64_t first_read_ns, served_ns; /* of its first read or check, and its last good one */
};

struct moments {
    uint64_t *at; /* ascending */
    uint32_t count, cap;
};

/* Failed reads, and the good one that ended them. */
struct recovery {
    const struct history_op *first, *good; /* NULL: there is none */
};

struct sweep {
    const struct outage_search *search;
    struct table *tables;
    struct failed_reads *items;
    struct writes all;
    struct rto_fault read_loss; /* of the keys of all tables that are read or checked */
    uint64_t first_read_ns;     /* of such a table */
    uint64_t known_ns;          /* the failover time without these waits */
    uint64_t end_ns;            /* of the last good write or failure */
    uint16_t last_table;
    /* The longest of the last second, and the longest that may be the wait of one thread. */
    struct recovery recovery, retry;
    struct moments written, failures[HISTORY_REGIONS_MAX];
    uint64_t left_ns[HISTORY_REGIONS_MAX]; /* when a table's writes last moved away from it */
};

/* The first moment from at_ns on, or RTO_NEVER. */
static uint64_t first_from(const struct moments *moments, uint64_t at_ns)
{
    size_t i = numbers_below(moments->at, moments->count, at_ns);
    return i < moments->count ? moments->at[i] : RTO_NEVER;
}

static void add_moment(struct moments *moments, uint64_t at_ns)
{
    *array_add(moments->at, moments->count, moments->cap) = at_ns;
}

/* Neither a short load of initial data is steady, nor a log of errors. */
static bool is_steady(const struct writes *writes)
{
    return writes->resumed >= STEADY_WRITES ||
           (writes->calm >= STEADY_WRITES &&
            failover_is_pause(writes->first_ns, writes->last->return_ns));
}

/* stalls: the table took no other write meanwhile. */
static void note(const struct sweep *sweep, uint16_t table, uint64_t from_ns,
                 const struct history_op *op, enum failover_cause cause, bool stalls)
{
    const struct failover_stall wait = {from_ns, op->return_ns - from_ns, 0, table};
    if (stalls)
        failover_raise_stall(&sweep->search->figures->stall, wait);
    outage_note_wait(sweep->search, wait, cause);
}

static void note_unended(const struct sweep *sweep, uint16_t table, enum failover_withheld why)
{
    struct failover_figures *figures = sweep->search->figures;
    if (why <= figures->withheld)
        return;
    figures->withheld = why;
    figures->withheld_table = table;
}

/* ---- A lost key, or a filter ---- */

static uint64_t find_lack(const struct rto_fault *loss, const struct history_op *written)
{
    if (!(loss->regions >> written->region & 1) || loss->to_ns <= written->return_ns)
        return RTO_NEVER;
    return loss->from_ns > written->return_ns ? loss->from_ns : written->return_ns;
}

/* Since when the writes may have waited for a key; RTO_NEVER: they have not. */
static uint64_t find_key_wait(const struct sweep *sweep, const struct writes *writes)
{
    const struct rto_fault *keyless = sweep->search->options->keyless;
    if (writes->last == NULL || writes->write_failed || keyless == NULL)
        return RTO_NEVER;
    bool of_all = writes == &sweep->all;
    uint64_t from_ns = of_all ? RTO_NEVER : find_lack(&keyless[writes->table], writes->last);
    if (of_all || writes->last->intended_ns >= sweep->first_read_ns) /* no initial data */
        numbers_lower(&from_ns, find_lack(&sweep->read_loss, writes->last));
    return from_ns;
}

/* The same for a table that the history leaves out. */
static uint64_t find_unseen_wait(const struct sweep *sweep, const struct writes *writes)
{
    const struct rto_fault *unseen = &sweep->search->options->unseen;
    if (writes->last == NULL || writes->write_failed || writes->read_failed ||
        (writes != &sweep->all && !is_steady(writes)))
        return RTO_NEVER;
    return find_lack(unseen, writes->last);
}

/* A wait that shows in a failed request is timed from there, by failover.c or outage.c. */
static void follow_key(const struct sweep *sweep, struct writes *writes, struct outage_event event)
{
    const struct history_op *op = event.op;
    if (!event.done) {
        if (failover_is_try(op) || op->checks)
            writes->write_failed = true;
        else if (writes->last != NULL && writes->last->region == op->region)
            writes->read_failed = true;
        return;
    }
    uint64_t from_ns = find_key_wait(sweep, writes);
    if (!writes->read_failed && failover_is_pause(from_ns, op->intended_ns))
        note(sweep, writes->table, from_ns, op, FAILOVER_KEY, !op->checks);
    from_ns = find_unseen_wait(sweep, writes);
    if (from_ns != RTO_NEVER && op->intended_ns > from_ns + sweep->known_ns + JITTER_NS)
        note(sweep, op->table, from_ns, op, FAILOVER_HELD, true);
    writes->write_failed = writes->read_failed = false;
    writes->last = op;
}

/* ---- A pause ---- */

static void note_pace(const struct sweep *sweep, struct writes *writes, const struct history_op *op)
{
    if (writes->last == NULL)
        writes->first_ns = op->return_ns;
    else if (writes->last->return_ns == op->return_ns) /* another item of the same request */
        return;
    else
        writes->gaps_ns[writes->count % GAPS_KEPT] = op->return_ns - writes->last->return_ns;
    writes->count++;
    const struct moments *failures = &sweep->failures[op->region % HISTORY_REGIONS_MAX];
    if ((failures->count > 0 &&
         !failover_is_pause(failures->at[failures->count - 1], op->return_ns)) ||
        struck_until(&sweep->search->idle->stops, op->region, op->intended_ns) > op->intended_ns)
        return;
    writes->calm++;
    writes->resumed += sweep->last_table != op->table;
}

/* Since when steady writes have paused, up to `next` or else to the end; or RTO_NEVER. */
static uint64_t find_pause(const struct sweep *sweep, const struct writes *writes,
                           const struct history_op *next)
{
    const struct history_op *last = writes->last;
    uint64_t now_ns = next != NULL ? next->intended_ns : sweep->end_ns;
    if (last == NULL || now_ns <= last->return_ns + JITTER_NS || !is_steady(writes))
        return RTO_NEVER;
    uint64_t due_ns = 0, from_ns = last->return_ns;
    for (uint32_t i = 0; i < GAPS_KEPT; i++)
        numbers_raise(&due_ns, 2 * writes->gaps_ns[i]);
    uint64_t soon_ns = from_ns + due_ns + FAILOVER_PROMPT_NS;
    numbers_lower(&soon_ns, now_ns);
    uint64_t failed_ns =
        first_from(&sweep->failures[last->region % HISTORY_REGIONS_MAX], last->intended_ns + 1);
    if (failed_ns <= soon_ns)
        numbers_raise(&from_ns, failed_ns);
    else if (struck_until(&sweep->search->idle->stops, last->region, soon_ns) <= from_ns)
        return RTO_NEVER;
    uint64_t written_ns = first_from(&sweep->written, from_ns + 1);
    if (next == NULL)
        return written_ns != RTO_NEVER && failover_is_pause(from_ns + due_ns, now_ns) ? from_ns
                                                                                      : RTO_NEVER;
    /* The wait from a failure to the first write to any table has been timed. */
    uint64_t timed_ns = from_ns + sweep->known_ns;
    if (failed_ns < written_ns)
        numbers_raise(&timed_ns, written_ns);
    return now_ns > timed_ns && now_ns - timed_ns > due_ns + JITTER_NS ? from_ns : RTO_NEVER;
}

/* ---- Failed reads ---- */

/* Reads that stay with a Region which the writes have left are health checks. */
static bool was_left(const struct sweep *sweep, const struct history_op *failed)
{
    return sweep->left_ns[failed->region % HISTORY_REGIONS_MAX] > failed->intended_ns;
}

static bool is_silent_since(const struct writes *writes, const struct history_op *failed)
{
    return writes->last == NULL || (writes->last->intended_ns < failed->return_ns &&
                                    writes->last->intended_ns < failed->intended_ns + RTO_HUNG_NS);
}

/* Whether the reads failed for much longer than any write is known to have waited. */
static bool outlasts(const struct sweep *sweep, struct failed_reads reads)
{
    return failover_is_pause(reads.first->intended_ns + sweep->known_ns, reads.last->return_ns);
}

static bool is_prompt(struct recovery recovery, const struct history_op *op)
{
    return recovery.good != NULL && op->intended_ns > recovery.good->intended_ns &&
           !failover_is_pause(recovery.good->return_ns, op->intended_ns);
}

static void keep_longer(struct recovery *kept, struct recovery recovery)
{
    if (kept->good == NULL || failover_is_pause(kept->good->return_ns, recovery.good->return_ns) ||
        recovery.first->intended_ns <= kept->first->intended_ns)
        *kept = recovery;
}

/* Whether the read may be the next try of these, after a backoff that at most doubles. */
static bool may_retry(struct failed_reads failed, const struct history_op *op)
{
    uint64_t lasted_ns = failed.last->return_ns - failed.first->intended_ns;
    return !failover_is_pause(failed.last->return_ns + 2 * lasted_ns, op->intended_ns) ||
           (op->call != 0 && op->call == failed.last->call);
}

static void take_read(struct sweep *sweep, struct failed_reads *failed, struct outage_event event,
                      bool of_item)
{
    const struct history_op *op = event.op;
    if (failed->first != NULL && of_item && !may_retry(*failed, op))
        failed->first = NULL;
    if (!event.done) {
        *failed = (struct failed_reads){failed->first != NULL ? failed->first : op, op};
        uint64_t from_ns = failed->first->intended_ns;
        if (!was_left(sweep, failed->first))
            failover_raise_stall(
                &sweep->search->figures->failed_reads,
                (struct failover_stall){from_ns, op->return_ns - from_ns, 0, op->table});
        return;
    }
    if (failed->first == NULL || op->intended_ns < failed->first->intended_ns ||
        (history_share_request(op, failed->last) && !history_is_good(failed->last)))
        return;
    const struct recovery recovery = {failed->first, op};
    bool moved = op->region != failed->first->region;
    uint64_t known_until_ns = recovery.first->intended_ns + sweep->known_ns + JITTER_NS;
    bool lasted = failed->last->return_ns > known_until_ns;
    failed->first = NULL;
    /* An item that failed once may be read again by chance. */
    if (!lasted && (of_item || op->return_ns <= known_until_ns))
        return;
    if (!moved && was_left(sweep, recovery.first))
        return;
    keep_longer(&sweep->recovery, recovery);
    if (moved ? lasted : outlasts(sweep, (struct failed_reads){recovery.first, failed->last}))
        keep_longer(&sweep->retry, recovery);
}

static void follow_recovery(struct sweep *sweep, const struct writes *writes,
                            const struct history_op *op)
{
    const struct recovery recovery = sweep->recovery, retry = sweep->retry;
    if (is_prompt(recovery, op) && is_silent_since(writes, recovery.first))
        note(sweep, op->table, recovery.first->intended_ns, op, FAILOVER_HELD, true);
    /* One thread may have waited while others wrote the table. Any of these writes may be its. */
    if (is_prompt(retry, op) && op->region == retry.good->region && op->table != retry.good->table)
        note(sweep, op->table, retry.first->intended_ns, op, FAILOVER_HELD, false);
}

/* The reads of one Region that never recovered. */
struct stuck {
    const struct history_op *failed; /* the latest beginning of a row; NULL: there is none */
    uint64_t first_read_ns;          /* of their tables */
};

static void note_stuck(const struct sweep *sweep, struct failed_reads reads, struct stuck *all)
{
    const struct history_op *failed = reads.first;
    /* After the last write, outage.c has judged a single failure. */
    if (failed == NULL || was_left(sweep, failed) ||
        (failed == reads.last && is_silent_since(&sweep->all, failed)))
        return;
    const struct history_op *written = sweep->all.last;
    if (outlasts(sweep, reads) && written != NULL && written->region == failed->region &&
        written->table != failed->table)
        note_unended(sweep, failed->table, WITHHELD_FOR_READS);
    struct stuck *stuck = &all[failed->region % HISTORY_REGIONS_MAX];
    uint64_t first_read_ns = sweep->tables[failed->table].first_read_ns;
    if (stuck->failed == NULL)
        *stuck = (struct stuck){failed, first_read_ns};
    numbers_lower(&stuck->first_read_ns, first_read_ns);
    if (failed->intended_ns > stuck->failed->intended_ns)
        stuck->failed = failed;
}

/* Finds the tables that were written while these reads worked, and not since they fail. */
static void end_reads(const struct sweep *sweep)
{
    struct stuck all[HISTORY_REGIONS_MAX] = {0};
    for (uint32_t i = 0; i < sweep->search->table_count; i++)
        note_stuck(sweep, sweep->tables[i].failed, all);
    for (uint32_t i = 0; i < sweep->search->item_count; i++)
        if (sweep->items[i].first != sweep->items[i].last) /* it was tried again */
            note_stuck(sweep, sweep->items[i], all);
    for (uint32_t i = 0; i < sweep->search->table_count; i++) {
        const struct writes *writes = &sweep->tables[i].writes;
        if (writes->last == NULL)
            continue;
        const struct stuck *stuck = &all[writes->last->region % HISTORY_REGIONS_MAX];
        if (stuck->failed != NULL && is_silent_since(writes, stuck->failed) &&
            (writes->last->intended_ns > stuck->first_read_ns || writes->last == sweep->all.last))
            note_unended(sweep, writes->table, WITHHELD_AT_FAILURE);
    }
}

/* ---- All ---- */

static void take_write(struct sweep *sweep, struct writes *writes, const struct history_op *op)
{
    uint64_t from_ns = find_pause(sweep, writes, op);
    if (from_ns != RTO_NEVER)
        note(sweep, op->table, from_ns, op, FAILOVER_HELD, true);
    follow_recovery(sweep, writes, op);
    if (writes->last != NULL && writes->last->region != op->region)
        sweep->left_ns[writes->last->region % HISTORY_REGIONS_MAX] = op->return_ns;
    note_pace(sweep, writes, op);
    add_moment(&sweep->written, op->return_ns);
}

static void take_event(struct sweep *sweep, struct outage_event event)
{
    const struct history_op *op = event.op;
    struct table *table = op->table == HISTORY_TABLE_NONE ? NULL : &sweep->tables[op->table];
    bool writes = failover_is_try(op);
    if (op->checks) {
        follow_key(sweep, &sweep->tables[op->table].checks, event);
        return;
    }
    if (!event.done && !rto_was_available(op))
        add_moment(&sweep->failures[op->region % HISTORY_REGIONS_MAX], op->intended_ns);
    if (table != NULL && writes && event.done)
        take_write(sweep, &table->writes, op);
    if (table != NULL && !writes && !op->probe) {
        take_read(sweep, &table->failed, event, false);
        if (op->key != HISTORY_KEY_NONE)
            take_read(sweep, &sweep->items[versions_named_item(sweep->search->history, op)], event,
                      true);
    }
    sweep->last_table = op->table;
    if (event.done && !writes)
        return;
    if (table != NULL)
        follow_key(sweep, &table->writes, event);
    follow_key(sweep, &sweep->all, event);
    numbers_raise(&sweep->end_ns, op->return_ns);
}

static void list_tables(struct sweep *sweep)
{
    const struct outage_search *search = sweep->search;
    const struct rto_fault *keyless = search->options->keyless;
    for (uint32_t i = 0; i < search->table_count; i++)
        sweep->tables[i] = (struct table){
            .writes.table = (uint16_t)i, .checks.table = (uint16_t)i, .first_read_ns = UINT64_MAX};
    for (uint32_t i = 0; i < search->history->count; i++) {
        const struct history_op *op = &search->history->ops[i];
        if (op->table == HISTORY_TABLE_NONE || op->final ||
            (!op->checks && rto_class_of(op) == RTO_WRITE))
            continue;
        numbers_lower(&sweep->tables[op->table].first_read_ns, op->intended_ns);
        if (history_answered(op) && !op->cached && (op->checks || op->role != HISTORY_EVIDENCE))
            numbers_raise(&sweep->tables[op->table].served_ns, op->intended_ns);
        if (keyless != NULL && keyless[op->table].regions != 0) {
            rto_fault_join(&sweep->read_loss, keyless[op->table]);
            numbers_lower(&sweep->first_read_ns, op->intended_ns);
        }
    }
}

static void end_table(const struct sweep *sweep, const struct table *table)
{
    const struct writes *writes = &table->writes;
    uint64_t lack_ns = find_key_wait(sweep, writes);
    /* The program loaded this table, then only read or checked it, and has gone on to do so. */
    bool loaded = failover_is_pause(lack_ns, table->served_ns) && !is_steady(writes) &&
                  writes->last->intended_ns < table->first_read_ns &&
                  table->first_read_ns < lack_ns;
    if (!writes->read_failed && lack_ns != RTO_NEVER && !loaded)
        note_unended(sweep, writes->table, WITHHELD_FOR_KEY);
    if (find_key_wait(sweep, &table->checks) != RTO_NEVER)
        note_unended(sweep, writes->table, WITHHELD_CHECK);
    if (find_unseen_wait(sweep, writes) != RTO_NEVER ||
        (!writes->write_failed && find_pause(sweep, writes, NULL) != RTO_NEVER))
        note_unended(sweep, writes->table, WITHHELD_AT_FAILURE);
}

void withheld_measure(const struct outage_search *search)
{
    const struct failover_figures *figures = search->figures;
    struct sweep sweep = {.search = search,
                          .tables = xcalloc(search->table_count, sizeof(*sweep.tables)),
                          .items = xcalloc(search->item_count, sizeof(*sweep.items)),
                          .all.table = HISTORY_TABLE_NONE,
                          .first_read_ns = UINT64_MAX,
                          .known_ns = figures->slowest_ns == RTO_NEVER ? figures->others_ns
                                                                       : figures->slowest_ns};
    list_tables(&sweep);
    for (size_t i = 0; i < search->event_count; i++)
        take_event(&sweep, search->events[i]);
    for (uint32_t i = 0; i < search->table_count; i++)
        end_table(&sweep, &sweep.tables[i]);
    if (find_key_wait(&sweep, &sweep.all) != RTO_NEVER)
        note_unended(&sweep, sweep.all.last->table, WITHHELD_FOR_KEY);
    if (find_unseen_wait(&sweep, &sweep.all) != RTO_NEVER)
        note_unended(&sweep, sweep.all.last->table, WITHHELD_AT_FAILURE);
    end_reads(&sweep);
    for (uint32_t i = 0; i < HISTORY_REGIONS_MAX; i++)
        free(sweep.failures[i].at);
    free(sweep.written.at);
    free(sweep.items);
    free(sweep.tables);
}
