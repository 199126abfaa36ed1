/* SPDX-License-Identifier: Apache-2.0 */
/* The writes that a program may have held back while other writes, such as those of a log, went on.
 * The history does not show what a write depends on. So these waits raise only the upper bound, and
 * leave none if no write ends them. There are two signs of such a wait:
 *
 *   a lost key     a table lacks its KMS key
 *   a pause        steady writes stop at a failure or a fault in their Region, or after a move
 *
 * It leaves out the waits that the failover time explains already. One pass takes
 * the failures by their starts, and the good requests by their ends. */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "conflict/base/array.h"

enum { GAPS_KEPT = 8, STEADY_WRITES = 3 };

/* The good writes of a table or a Region, or the good checks of a table. */
struct writes {
    const struct history_op *last;  /* or NULL */
    bool write_failed, read_failed; /* since `last`; the read in its Region */
    uint16_t table;
    uint32_t count;   /* of requests */
    uint32_t calm;    /* of them, those that followed no failure or fault */
    uint32_t resumed; /* of these, those that followed a request to another table */
    uint64_t first_ns, gaps_ns[GAPS_KEPT];
    uint64_t moved_ns; /* the end of the last one that showed a move; or 0 */
};

struct table {
    struct writes writes, checks;
    uint64_t written_regions;          /* bits */
    uint64_t first_read_ns, served_ns; /* of its first read or check, and its last good one */
};

struct moments {
    uint64_t *at; /* ascending */
    uint32_t count, cap;
};

struct sweep {
    const struct outage_search *search;
    struct table *tables;
    struct writes all;
    struct writes regions[HISTORY_REGIONS_MAX]; /* to the tables that several Regions take */
    struct rto_fault read_loss;  /* of the keys of all tables that are read or checked */
    uint64_t first_read_ns;      /* of such a table */
    struct rto_fault other_loss; /* of tables that are not written there, but perhaps described */
    uint64_t known_ns;           /* the failover time without these waits */
    uint64_t end_ns;             /* of the last good write or failure */
    uint16_t last_table;
    struct moments written, failures[HISTORY_REGIONS_MAX];
    struct moments reads; /* with the hits of DAX */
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

/* ---- A lost key ---- */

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
    if (of_all || is_steady(writes))
        numbers_lower(&from_ns, find_lack(&sweep->other_loss, writes->last));
    return from_ns;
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

/* Whether the writes stop just after a move, and reads go on beyond late_ns. The program may poll
 * for data that the new Region or its cache lacks. A flag of the failover has few writes. */
static bool polls_after_move(const struct sweep *sweep, const struct writes *writes,
                             uint64_t late_ns, const struct history_op *next)
{
    return writes->calm >= GAPS_KEPT && writes->moved_ns != 0 &&
           !failover_is_pause(writes->moved_ns, writes->last->return_ns) &&
           first_from(&sweep->reads, writes->last->return_ns) < late_ns &&
           first_from(&sweep->reads, late_ns) < (next != NULL ? next->intended_ns : RTO_NEVER);
}

/* Since when steady writes have paused, up to `next` or else to the end; or RTO_NEVER. */
static uint64_t find_pause(const struct sweep *sweep, const struct writes *writes,
                           const struct history_op *next)
{
    const struct history_op *last = writes->last;
    uint64_t now_ns = next != NULL ? next->intended_ns : sweep->end_ns;
    if (last == NULL || !is_steady(writes))
        return RTO_NEVER;
    uint64_t due_ns = 0, from_ns = last->return_ns;
    for (uint32_t i = 0; i < GAPS_KEPT; i++)
        numbers_raise(&due_ns, 2 * writes->gaps_ns[i]);
    uint64_t soon_ns = from_ns + due_ns + FAILOVER_PROMPT_NS;
    if (polls_after_move(sweep, writes, soon_ns, next))
        return from_ns;
    if (now_ns <= from_ns + FAILOVER_JITTER_NS)
        return RTO_NEVER;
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
    return now_ns > timed_ns && now_ns - timed_ns > due_ns + FAILOVER_JITTER_NS ? from_ns
                                                                                : RTO_NEVER;
}

static void end_pause(const struct sweep *sweep, const struct writes *writes,
                      const struct history_op *op, bool stalls)
{
    uint64_t from_ns = find_pause(sweep, writes, op);
    if (from_ns != RTO_NEVER)
        note(sweep, writes->last->table, from_ns, op, FAILOVER_HELD, stalls);
}

/* The clients of another Region prove nothing about those of this one. */
static void follow_regions(struct sweep *sweep, struct outage_event event)
{
    struct writes *writes = &sweep->regions[event.op->region];
    if (event.moved_from != 0) {
        end_pause(sweep, &sweep->regions[event.moved_from - 1], event.op, false);
        sweep->regions[event.moved_from - 1] = (struct writes){0};
    }
    if (!event.spread)
        return;
    end_pause(sweep, writes, event.op, false);
    note_pace(sweep, writes, event.op);
    writes->last = event.op;
}

/* ---- All ---- */

static void take_event(struct sweep *sweep, struct outage_event event)
{
    const struct history_op *op = event.op;
    struct table *table = op->table == HISTORY_TABLE_NONE ? NULL : &sweep->tables[op->table];
    bool writes = failover_is_try(op);
    if (op->checks) {
        follow_key(sweep, &sweep->tables[op->table].checks, event);
        return;
    }
    /* It writes nothing, as where the new Region lacks an item. But failover.c ends a wait here. */
    if (table != NULL && writes && op->reason == HISTORY_REASON_CONDITION) {
        table->writes.write_failed = table->writes.read_failed = false;
        add_moment(&sweep->written, op->return_ns);
        numbers_raise(&sweep->end_ns, op->return_ns);
        event.spread = false;
        follow_regions(sweep, event);
        return;
    }
    if (!event.done && !rto_was_available(op))
        add_moment(&sweep->failures[op->region % HISTORY_REGIONS_MAX], op->intended_ns);
    follow_regions(sweep, event);
    if (table != NULL && writes && event.done) {
        end_pause(sweep, &table->writes, op, true);
        note_pace(sweep, &table->writes, op);
        table->writes.moved_ns = event.moved_from != 0 ? op->return_ns : table->writes.moved_ns;
        add_moment(&sweep->written, op->return_ns);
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
        if (op->table == HISTORY_TABLE_NONE || op->final)
            continue;
        if (!op->checks && rto_class_of(op) == RTO_WRITE) {
            sweep->tables[op->table].written_regions |= UINT64_C(1) << op->region;
            continue;
        }
        numbers_lower(&sweep->tables[op->table].first_read_ns, op->intended_ns);
        if (history_is_request(op) && history_answered(op))
            add_moment(&sweep->reads, op->intended_ns);
        if (history_answered(op) && !op->cached && (op->checks || op->role != HISTORY_EVIDENCE))
            numbers_raise(&sweep->tables[op->table].served_ns, op->intended_ns);
        if (keyless != NULL && keyless[op->table].regions != 0) {
            rto_fault_join(&sweep->read_loss, keyless[op->table]);
            numbers_lower(&sweep->first_read_ns, op->intended_ns);
        }
    }
    if (sweep->reads.count > 0)
        numbers_sort(sweep->reads.at, sweep->reads.count);
    for (uint32_t i = 0; keyless != NULL && i < search->options->keyless_count; i++) {
        struct rto_fault loss = keyless[i];
        loss.regions &= i < search->table_count ? ~sweep->tables[i].written_regions : UINT64_MAX;
        if (loss.regions != 0)
            rto_fault_join(&sweep->other_loss, loss);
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
        outage_note_unended(sweep->search, writes->table, WITHHELD_FOR_KEY);
    if (find_key_wait(sweep, &table->checks) != RTO_NEVER)
        outage_note_unended(sweep->search, writes->table, WITHHELD_CHECK);
    if (!writes->write_failed && find_pause(sweep, writes, NULL) != RTO_NEVER)
        outage_note_unended(sweep->search, writes->table, WITHHELD_AT_FAILURE);
}

void withheld_measure(const struct outage_search *search)
{
    struct sweep sweep = {.search = search,
                          .tables = xcalloc(search->table_count, sizeof(*sweep.tables)),
                          .all.table = HISTORY_TABLE_NONE,
                          .first_read_ns = UINT64_MAX,
                          .known_ns = outage_known_ns(search)};
    list_tables(&sweep);
    for (size_t i = 0; i < search->event_count; i++)
        take_event(&sweep, search->events[i]);
    for (uint32_t i = 0; i < search->table_count; i++)
        end_table(&sweep, &sweep.tables[i]);
    if (find_key_wait(&sweep, &sweep.all) != RTO_NEVER)
        outage_note_unended(search, sweep.all.last->table, WITHHELD_FOR_KEY);
    for (uint32_t i = 0; i < HISTORY_REGIONS_MAX; i++) {
        if (find_pause(&sweep, &sweep.regions[i], NULL) != RTO_NEVER)
            outage_note_unended(search, sweep.regions[i].last->table, WITHHELD_IN_REGION);
        free(sweep.failures[i].at);
    }
    free(sweep.written.at);
    free(sweep.reads.at);
    free(sweep.tables);
}

void failover_widen(struct failover_figures *figures, const struct failover_figures *all)
{
    figures->others_ns = 0;
    figures->unmatched |= all->unmatched;
    if (figures->slowest_ns == RTO_NEVER || failover_is_open(figures))
        return;
    if (all->health_checks.ns > figures->health_checks.ns) {
        figures->health_checks = all->health_checks;
        figures->health_checks.table = HISTORY_TABLE_NONE;
    }
    if (all->slowest_ns == RTO_NEVER || failover_is_open(all)) {
        figures->withheld = WITHHELD_UNJUDGED;
    } else if (all->slowest_ns > figures->slowest_ns + FAILOVER_JITTER_NS) {
        figures->slowest_ns = figures->outage_ns = all->slowest_ns;
        figures->cause = FAILOVER_UNJUDGED;
        figures->idle = true;
    }
}
