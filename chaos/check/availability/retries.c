/* SPDX-License-Identifier: Apache-2.0 */
/* The requests that keep failing while writes succeed. The history does not show threads, so any
 * run of failures may be the wait of one of them. The upper bound spans each run, unless it is a
 * health check.
 *
 * A run consists of requests that are alike, and a good one of them may prove that it is over.
 * There is one pass for each degree of likeness. It takes the failures that are still unproven. */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"
#include "conflict/base/hash.h"

/* A client that tries the next Region at once does so within this time. */
#define AT_ONCE_NS UINT64_C(20000000)

enum likeness { SAME_BODY, SAME_ITEM, SAME_TABLE };
enum { REPEATS = 3, PROMPT_CREDIT = 8 };

struct run {
    const struct outage_event *first, *last; /* of the failures; NULL: there is no run */
    const struct history_op *good;           /* the last request that may be the next try */
    uint64_t pause_ns;                       /* the longest between two tries */
    uint32_t rejections;                     /* tries that failed a condition, or found no item */
    bool spared;      /* a fault with a scope may have spared all good requests since `last` */
    bool interrupted; /* by a good request that proved nothing */
};

/* All requests that are alike. */
struct group {
    struct run run;
    bool found;  /* a read has returned an item */
    bool shared; /* other clients send such requests to another Region */
    /* Before the first failure: the good requests, and how often they changed the Region. */
    uint32_t served, turns;
    uint8_t returned; /* the fewest items that one of them gave; without any, those of the last */
    /* What describe() keeps between two events. */
    const struct history_op *failed, *good;
    bool isolated;      /* `failed` came long after the failure before */
    int64_t unprompted; /* good requests elsewhere, less those that followed a failure at once */
};

struct table {
    uint32_t item; /* 1 + the only one that requests name; 0: none; ITEMS_NONE: several */
    uint64_t written_ns;
};

struct sweep {
    const struct outage_search *search;
    enum likeness likeness;
    struct struck scoped;
    struct table *tables;
    uint64_t *companions; /* by operation: a hash of all items of its transaction; or 0 */
    bool *proven;         /* by event */
    uint64_t *written_ns; /* by item: the start of its last good write so far, in the first pass */
    const struct history_op *last_write;
    uint64_t known_ns;
    struct run reads; /* the longest run of reads that a write may have waited for */
};

/* ---- Likeness ---- */

static uint64_t *hash_transactions(const struct history *history)
{
    uint64_t *hashes = xcalloc(history->count, sizeof(*hashes));
    const struct history_op *ops = history->ops;
    for (uint32_t first = 0, end = 0; first < history->count;) {
        uint64_t sum = 0;
        for (; end < history->count && history_share_request(&ops[first], &ops[end]); end++) {
            uint32_t item = versions_named_item(history, &ops[end]);
            if (ops[end].transactional && !ops[end].checks)
                sum += XXH3_64bits(&item, sizeof(item));
        }
        while (first < end)
            hashes[first++] = sum;
    }
    return hashes;
}

static bool names_item(const struct history_op *op)
{
    return op->key != HISTORY_KEY_NONE && !op->of_many;
}

/* Returns 0 if the request has no group in this pass. */
static uint64_t hash_group(const struct sweep *sweep, const struct history_op *op)
{
    const struct history *history = sweep->search->history;
    uint64_t item = names_item(op) ? versions_named_item(history, op) : HISTORY_KEY_NONE;
    /* The body of a page or a batch read stands for its items. */
    if (!failover_is_try(op) && op->checked == 0 && sweep->likeness != SAME_TABLE) {
        if (sweep->likeness == SAME_BODY || (op->partial && !names_item(op)))
            return 0;
        item |= names_item(op) ? 0 : (uint64_t)op->digest << 32;
    }
    /* The retry of a batch that was served in part should have another body. */
    if (op->checks ||
        (sweep->likeness == SAME_BODY ? op->digest == 0 || (op->partial && !history_answered(op))
                                      : op->table == HISTORY_TABLE_NONE))
        return 0;
    /* A transaction of checks alone has a body too. Its refusal names no item, or no table. */
    if (sweep->likeness == SAME_BODY)
        return (failover_is_try(op) ? item << 32 : 0) | op->digest;
    bool by_item = sweep->likeness == SAME_ITEM;
    const uint64_t traits[] = {
        op->table,          rto_class_of(op),
        op->checked,        op->transactional ? UINT8_MAX : op->action,
        by_item ? item : 0, by_item ? sweep->companions[op - history->ops] : 0};
    return XXH3_64bits(traits, sizeof(traits));
}

/* A circuit breaker tries the failed Region now and then, and repeats that request elsewhere. */
static void describe(struct group *group, const struct outage_event *event)
{
    const struct history_op *op = event->op, *failed = group->failed, *before = group->good;
    if (!event->done) {
        if (failed != NULL && before != NULL && before->intended_ns > failed->intended_ns)
            group->isolated = op->intended_ns > failed->return_ns + FAILOVER_PROMPT_NS / 2;
        group->failed = op;
        return;
    }
    /* Each request counts once, and a batch that has failed in part does not. */
    if ((before != NULL && history_share_request(before, op)) ||
        (failed != NULL && history_share_request(failed, op)))
        return;
    group->good = op;
    group->found |= op->saw == HISTORY_SAW_VALUE;
    if (group->served == 0 || (failed == NULL && op->returned < group->returned))
        group->returned = op->returned;
    if (failed == NULL) {
        group->served++;
        group->turns += before != NULL && before->region != op->region;
        group->shared = group->turns >= REPEATS;
    } else if (op->region == failed->region) {
        group->unprompted = 0;
    } else {
        if (op->intended_ns > failed->return_ns + AT_ONCE_NS)
            group->unprompted++;
        else if (group->unprompted > -PROMPT_CREDIT)
            group->unprompted = group->isolated ? -1 : group->unprompted - 1;
        group->shared |= group->unprompted >= REPEATS && before->intended_ns < failed->intended_ns;
    }
}

/* When the next try is due, after a backoff that at most doubles. */
static uint64_t due_ns(struct run run)
{
    return run.last->op->return_ns + 2 * run.pause_ns;
}

static bool is_under(const struct struck *faults, const struct history_op *op)
{
    return struck_until(faults, op->region, op->return_ns) > op->intended_ns;
}

/* Whether the good request shows that the client of the run's last failure has been served. */
static bool proves(const struct sweep *sweep, const struct group *group,
                   const struct history_op *op)
{
    const struct history_op *failed = group->run.last->op;
    if (op == failed || group->run.last->done || history_share_call(op, failed))
        return true;
    if (sweep->likeness != SAME_BODY && group->run.interrupted &&
        op->intended_ns <= due_ns(group->run))
        return false;
    if (op->region != failed->region)
        return sweep->likeness != SAME_TABLE && !group->shared;
    bool same_item = sweep->likeness == SAME_ITEM && names_item(op);
    if (sweep->likeness == SAME_BODY || (same_item && !failover_is_try(op)))
        return true;
    /* A fault with a scope may spare requests that look alike. So may a lack of capacity, or the
     * KMS key of one of a transaction's tables. */
    if (is_under(&sweep->scoped, op))
        return false;
    /* A handler may write an item in two steps, and repeat both while the second fails. */
    if (same_item && group->served == 0 && op->checked == 0)
        return true;
    if (is_under(&sweep->search->idle->stops, failed) || is_under(&sweep->scoped, failed))
        return true;
    if (failed->transactional)
        return failed->outcome != HISTORY_FAILED;
    return failed->reason != HISTORY_REASON_THROTTLED || same_item;
}

/* ---- Runs ---- */

static uint64_t span_ns(struct run run, const struct history_op *end)
{
    return numbers_since(run.first->op->intended_ns, end->return_ns);
}

/* Whether the item is its table's only one, or does not exist. */
static bool is_canary(const struct sweep *sweep, const struct group *group)
{
    const struct history_op *op = group->run.last->op;
    return op->key != HISTORY_KEY_NONE && (sweep->tables[op->table].item != ITEMS_NONE ||
                                           (group->served >= REPEATS && !group->found));
}

static bool is_health_check(const struct sweep *sweep, const struct group *group)
{
    const struct run run = group->run;
    if (group->turns >= REPEATS) /* it asks each Region */
        return run.last->use != OUTAGE_IN_USE;
    return run.last->use == OUTAGE_LEFT && !group->shared && is_canary(sweep, group) &&
           (run.good == NULL || run.good->region == run.last->op->region);
}

/* Whether a client may still wait. Failures after the last write are judged by the other parts. */
static bool is_unended(const struct sweep *sweep, const struct group *group)
{
    const struct run run = group->run;
    uint64_t from_ns = run.first->op->intended_ns, end_ns = sweep->last_write->return_ns;
    if (end_ns <= run.first->op->return_ns)
        return false;
    bool once = group->served == 0 && (history_share_request(run.first->op, run.last->op) ||
                                       history_share_call(run.first->op, run.last->op));
    if (sweep->likeness == SAME_TABLE && (run.good == NULL || run.spared) && !once &&
        failover_is_pause(from_ns, end_ns))
        return true;
    return failover_is_pause(from_ns, run.last->op->return_ns) &&
           !failover_is_pause(due_ns(run), end_ns);
}

static uint64_t *written_ns_of(const struct sweep *sweep, const struct history_op *op)
{
    return &sweep->written_ns[versions_named_item(sweep->search->history, op)];
}

static void note_run(struct sweep *sweep, const struct group *group, bool proven)
{
    struct run run = group->run;
    const struct history_op *op = run.last->op;
    bool writes = failover_is_try(op);
    if (writes && !sweep->search->recovered_tables[op->table])
        return;
    if (!proven && is_unended(sweep, group))
        outage_note_unended(sweep->search, op->table,
                            writes ? WITHHELD_RETRIED : WITHHELD_FOR_READS);
    run.good = run.good != NULL ? run.good : op;
    uint64_t ns = span_ns(run, run.good);
    /* Another write of the item may have been the retry, and the equal body a new write. */
    bool sure = writes && sweep->likeness == SAME_BODY && !run.interrupted &&
                (!names_item(op) || *written_ns_of(sweep, op) <= run.first->op->intended_ns) &&
                run.pause_ns <= FAILOVER_PROMPT_NS &&
                !failover_is_pause(op->return_ns, run.good->intended_ns);
    if (ns <= (sure ? sweep->search->figures->surely_ns : sweep->known_ns + FAILOVER_JITTER_NS))
        return;
    if (writes)
        outage_note_wait(
            sweep->search,
            (struct failover_stall){run.first->op->intended_ns, ns, sure ? ns : 0, op->table},
            sure ? FAILOVER_WRITE : FAILOVER_RETRIED);
    else if (run.good->intended_ns < sweep->last_write->intended_ns &&
             (sweep->reads.first == NULL || ns > span_ns(sweep->reads, sweep->reads.good)))
        sweep->reads = run;
}

static void end_run(struct sweep *sweep, struct group *group, bool proven)
{
    const struct run run = group->run;
    bool reads = sweep->likeness == SAME_ITEM && !failover_is_try(run.last->op);
    bool checks = reads && is_health_check(sweep, group);
    /* The program has moved because of these reads, and needs them no more. */
    proven |=
        reads && run.last->before_move && (group->served < REPEATS || is_canary(sweep, group));
    /* A new item is absent. And a write without an answer may make its own retry fail. */
    proven |=
        run.rejections == 1 && run.last->done && (reads || run.first->op->outcome == HISTORY_INFO);
    if (checks)
        failover_raise_stall(&sweep->search->figures->health_checks,
                             (struct failover_stall){run.first->op->intended_ns,
                                                     span_ns(run, run.last->op), 0,
                                                     run.last->op->table});
    else
        note_run(sweep, group, proven);
    sweep->proven[run.first - sweep->search->events] = proven || checks;
    group->run = (struct run){0};
}

static void extend_run(struct run *run, const struct outage_event *event)
{
    if (run->first == NULL)
        run->first = event;
    else
        numbers_raise(&run->pause_ns,
                      numbers_since(run->last->op->return_ns, event->op->intended_ns));
    run->last = event;
    run->good = NULL;
    run->spared = false;
}

static void take_good(struct sweep *sweep, struct group *group, const struct outage_event *event)
{
    const struct history_op *op = event->op;
    struct run *run = &group->run;
    if (run->first == NULL ||
        (op != run->last->op && op->intended_ns <= run->last->op->intended_ns))
        return;
    if (sweep->likeness == SAME_TABLE && op->reason == HISTORY_REASON_CONDITION)
        return;
    /* After a failed condition or a miss, a program may back off for longer than before. */
    bool rejected = names_item(op) && !history_is_good(run->first->op) &&
                    (run->last->done || op->reason == HISTORY_REASON_CONDITION);
    bool late = sweep->likeness != SAME_BODY && !rejected &&
                failover_is_pause(due_ns(*run), op->intended_ns);
    /* The new Region may lack an item so far, and the program may ask until it has come. */
    bool absent =
        sweep->likeness == SAME_ITEM && !failover_is_try(op) &&
        (names_item(op) ? op->saw == HISTORY_SAW_ABSENT && group->found
                        : op->returned < group->returned && op->region != run->first->op->region);
    bool again = (op->reason == HISTORY_REASON_CONDITION || absent) && !late;
    run->rejections += again;
    bool proven = !again && proves(sweep, group, op);
    if (again)
        extend_run(run, event);
    bool awaited = run->good == NULL || run->spared;
    const struct history_op *failed = run->last->op;
    run->spared = awaited && sweep->likeness == SAME_TABLE && !proven &&
                  (op->region == failed->region ? is_under(&sweep->scoped, op)
                                                : is_under(&sweep->scoped, failed) &&
                                                      event->spread && event->moved_from == 0);
    if (awaited || op->intended_ns <= due_ns(*run) || (proven && !late))
        run->good = op;
    run->interrupted |= !proven;
    if (proven)
        end_run(sweep, group, true);
}

/* ---- All ---- */

/* A conflict holds up its own write, but is good service for the table. */
static bool is_unproven(const struct sweep *sweep, size_t at)
{
    const struct outage_event *event = &sweep->search->events[at];
    return !event->done && !sweep->proven[at] &&
           (sweep->likeness != SAME_TABLE || !rto_was_available(event->op));
}

/* Gives each event the number of its group, or 0 if that has no unproven failure. Returns how many
 * numbers there are. */
static size_t number_groups(const struct sweep *sweep, uint32_t *numbers)
{
    const struct outage_search *search = sweep->search;
    uint64_t *hashes cleanup(array_free) =
        xcalloc((size_t)search->idle->failure_count + 1, sizeof(*hashes));
    size_t count = 0;
    for (size_t i = 0; i < search->event_count; i++)
        if (is_unproven(sweep, i) && (hashes[count] = hash_group(sweep, search->events[i].op)) != 0)
            count++;
    numbers_sort(hashes, count);
    for (size_t i = 0; i < search->event_count && count > 0; i++) {
        uint64_t hash = hash_group(sweep, search->events[i].op);
        size_t at = numbers_below(hashes, count, hash);
        if (at < count && hashes[at] == hash && (search->events[i].done || is_unproven(sweep, i)))
            numbers[i] = (uint32_t)at + 1;
    }
    return count + 1;
}

static bool is_over(const struct sweep *sweep, struct run run, const struct outage_event *next)
{
    const struct history_op *op = next->op, *last = run.last->op;
    if (history_share_call(op, last) ||
        (sweep->likeness == SAME_TABLE && (run.good == NULL || run.spared)))
        return false;
    if (last->reason == HISTORY_REASON_CONFLICT && run.good != NULL &&
        failover_is_pause(due_ns(run), op->intended_ns))
        return true;
    return op->intended_ns > last->return_ns + RTO_BACKOFF_NS ||
           (!next->done && run.good != NULL && op->region != last->region);
}

static void take_event(struct sweep *sweep, struct group *group, const struct outage_event *event)
{
    if (group->run.first != NULL && is_over(sweep, group->run, event))
        end_run(sweep, group, false);
    if (event->done)
        take_good(sweep, group, event);
    else
        extend_run(&group->run, event);
}

static void follow_groups(struct sweep *sweep)
{
    const struct outage_event *events = sweep->search->events;
    size_t count = sweep->search->event_count;
    uint32_t *numbers cleanup(array_free) = xcalloc(count, sizeof(*numbers));
    size_t *firsts cleanup(array_free) = xcalloc(count, sizeof(*firsts)); /* of their runs */
    size_t group_count = number_groups(sweep, numbers);
    struct group *groups cleanup(array_free) = xcalloc(group_count, sizeof(*groups));
    for (size_t i = 0; i < count; i++)
        if (numbers[i] != 0)
            describe(&groups[numbers[i]], &events[i]);
    for (size_t i = 0; i < count; i++) {
        if (numbers[i] != 0)
            take_event(sweep, &groups[numbers[i]], &events[i]);
        const struct outage_event *first = groups[numbers[i]].run.first;
        firsts[i] = first == NULL ? i : (size_t)(first - events);
        const struct history_op *op = events[i].op;
        if (op->outcome == HISTORY_OK && failover_is_try(op) && names_item(op))
            *written_ns_of(sweep, op) = op->intended_ns;
    }
    for (size_t i = 0; i < group_count; i++)
        if (groups[i].run.first != NULL)
            end_run(sweep, &groups[i], false);
    for (size_t i = 0; i < count; i++)
        sweep->proven[i] = sweep->proven[firsts[i]];
}

/* The write that waited is the next one, or any within 1 s. */
static void note_reads(const struct sweep *sweep, struct run run)
{
    const struct outage_search *search = sweep->search;
    uint64_t from_ns = run.first->op->intended_ns;
    bool found = false;
    for (size_t i = 0; i < search->event_count; i++) {
        const struct history_op *op = search->events[i].op;
        if (!search->events[i].done || !failover_is_try(op) || op->table == HISTORY_TABLE_NONE)
            continue;
        bool stalled = sweep->tables[op->table].written_ns < from_ns + FAILOVER_JITTER_NS;
        sweep->tables[op->table].written_ns = op->intended_ns;
        if (op->intended_ns <= run.good->intended_ns ||
            (found && failover_is_pause(run.good->return_ns, op->intended_ns)))
            continue;
        const struct failover_stall wait = {from_ns, span_ns(run, op), 0, op->table};
        if (stalled)
            failover_raise_stall(&search->figures->stall, wait);
        outage_note_wait(search, wait, FAILOVER_REREAD);
        found = true;
    }
    if (search->figures->cause == FAILOVER_REREAD)
        search->figures->cause_table = run.good->table;
}

static struct struck index_scoped(const struct failover_options *options)
{
    struct rto_fault *faults cleanup(array_free) = xcalloc(options->fault_count, sizeof(*faults));
    uint32_t count = 0;
    for (uint32_t i = 0; i < options->fault_count; i++)
        if (options->faults[i].scoped || options->faults[i].selective)
            faults[count++] = options->faults[i];
    return struck_index(faults, count);
}

static void list_tables(struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->search->event_count; i++) {
        const struct history_op *op = sweep->search->events[i].op;
        if (sweep->search->events[i].done && failover_is_try(op))
            sweep->last_write = op;
        if (op->key == HISTORY_KEY_NONE || op->table == HISTORY_TABLE_NONE)
            continue;
        uint32_t item = 1 + versions_named_item(sweep->search->history, op);
        uint32_t *only = &sweep->tables[op->table].item;
        *only = *only == 0 || *only == item ? item : ITEMS_NONE;
    }
}

void retries_measure(const struct outage_search *search)
{
    struct table *tables cleanup(array_free) = xcalloc(search->table_count, sizeof(*tables));
    uint64_t *companions cleanup(array_free) = hash_transactions(search->history);
    bool *proven cleanup(array_free) = xcalloc(search->event_count, sizeof(*proven));
    struct struck scoped cleanup(struck_deinit) = index_scoped(search->options);
    uint64_t *written_ns cleanup(array_free) = xcalloc(search->item_count, sizeof(*written_ns));
    struct sweep sweep = {
        search, SAME_BODY, scoped, tables, companions, proven, .written_ns = written_ns};
    list_tables(&sweep);
    for (; sweep.likeness <= SAME_TABLE && sweep.last_write != NULL; sweep.likeness++) {
        sweep.known_ns = outage_known_ns(search);
        for (size_t i = 0; i < search->event_count && sweep.likeness == SAME_TABLE; i++)
            search->figures->unmatched |=
                is_unproven(&sweep, i) && hash_group(&sweep, search->events[i].op) != 0;
        follow_groups(&sweep);
    }
    if (sweep.reads.first != NULL)
        note_reads(&sweep, sweep.reads);
}
