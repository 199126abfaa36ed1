/* SPDX-License-Identifier: Apache-2.0 */
/* All tries are sorted by table, key and start. The tries of one item are joined to calls. The
 * calls are then followed from the last to the first, so that a failed call can take over the
 * result of its next try. */

#include "chaos/check/availability/failover.h"

#include <stdlib.h>

#include "chaos/check/availability/failover_internal.h"
#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

/* The door may hear of a retry just before it hears that the client has left the try before. */
#define OVERLAP_NS UINT64_C(10000000)

/* What has come of a call. */
struct sequel {
    uint64_t tried_ns;  /* the end of the last try that followed */
    uint32_t next_done; /* the first call from this one on that is done; ITEMS_NONE */
    bool refused;       /* the last try was refused as a mistake, which has ended the write */
    uint64_t idle_ns;   /* it was given up, and surely waited only up to here; else RTO_NEVER */
};

/* A write that failed after the last good write of its table had begun. */
struct open_write {
    uint64_t start_ns, tried_ns;
    uint32_t op;
    bool singled_out; /* see is_singled_out */
};

/* One of the two readings of a pause. */
struct reading {
    bool sure;
    uint32_t refused;
    uint64_t slowest_ns;
    uint32_t slowest_op, given_up;
    uint32_t singled_out;    /* items that never recovered, and that is_singled_out */
    bool table_stuck;        /* another write never recovered */
    uint64_t table_ns;       /* the slowest write of this table */
    uint64_t recovered_ns;   /* when a failed write of this table last came to an end; or 0 */
    uint64_t open_ns;        /* the start of the last of `open` */
    struct open_write *open; /* of this table */
    uint32_t open_count, open_cap;
};

struct survey {
    bool recovered[UINT16_MAX + 1]; /* by table */
    const struct history *history;
    const struct failover_options *options;
    struct failover_figures *figures;
    struct struck struck;
    struct idle idle;  /* only with options->retries */
    uint64_t idle_ns;  /* the longest wait of a write in which the program may have been idle */
    bool ends_failing; /* a table's last write has failed, perhaps by chance */
    uint64_t *item_waits;
    struct sequel *sequels; /* scratch of one item */
    struct mistakes mistakes;
    struct successes successes;
    struct reading likely, sure;
};

/* ---- Tries and calls ---- */

static int by_start(const void *a, const void *b)
{
    const struct attempt *x = a, *y = b;
    return x->start_ns != y->start_ns ? numbers_order(x->start_ns, y->start_ns)
                                      : numbers_order(x->op, y->op);
}

static int by_call(const void *a, const void *b)
{
    const struct attempt *x = a, *y = b;
    return x->call != y->call ? numbers_order(x->call, y->call) : by_start(a, b);
}

/* HISTORY_TABLE_NONE comes first: it needs the tries of all tables before they are joined. */
static int by_item(const void *a, const void *b)
{
    const struct attempt *x = a, *y = b;
    if (x->table != y->table)
        return numbers_order(y->table, x->table);
    return x->key != y->key ? numbers_order(x->key, y->key) : by_start(a, b);
}

/* A conflict is good service, but a program must send the write again. */
static struct attempts gather(struct survey *survey)
{
    const struct history *history = survey->history;
    struct attempts all = {xcalloc(history->count, sizeof(*all.at)), 0};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (!failover_is_try(op))
            continue;
        bool done = survey->options->retries ? history_answered(op) : history_is_good(op);
        bool waits = failover_waits(survey->options, op);
        all.at[all.count++] = (struct attempt){.start_ns = op->intended_ns,
                                               .end_ns = op->return_ns,
                                               .call = op->call,
                                               .key = versions_named_item(history, op),
                                               .op = i,
                                               .table = op->table,
                                               .done = done || waits,
                                               .troubled = !history_is_good(op),
                                               .rejected = op->reason == HISTORY_REASON_CONDITION};
        survey->figures->bad_tries += !history_is_good(op);
        survey->figures->waiting += waits;
    }
    survey->figures->tries = all.count;
    qsort(all.at, all.count, sizeof(*all.at), by_item);
    return all;
}

/* In place. A try after a good one belongs to it, too: the client had not got the answer. */
static struct attempts join_calls(struct attempts tries)
{
    struct attempts calls = {tries.at, 1};
    qsort(tries.at, tries.count, sizeof(*tries.at), by_call);
    for (uint32_t i = 1; i < tries.count; i++) {
        struct attempt *last = &calls.at[calls.count - 1], next = tries.at[i];
        if (next.call == 0 || next.call != last->call) {
            calls.at[calls.count++] = next;
            continue;
        }
        last->end_ns = next.end_ns;
        last->done = next.done;
        last->troubled |= next.troubled;
        last->rejected = next.rejected;
    }
    qsort(calls.at, calls.count, sizeof(*calls.at), by_start);
    return calls;
}

/* ---- Writes ---- */

static bool was_throttled(const struct survey *survey, const struct attempt *call)
{
    return !call->done && survey->history->ops[call->op].reason == HISTORY_REASON_THROTTLED;
}

/* Whether a batch gave this item back and wrote another to its table. Both have the same end. */
static bool was_given_back(const struct survey *survey, const struct attempt *call)
{
    const struct successes *all = &survey->successes;
    return was_throttled(survey, call) &&
           all->ends[numbers_below(all->ends, all->count, call->end_ns)] == call->end_ns;
}

/* Whether the item's last calls were all throttled, while its table took other writes to the end.
 */
static bool is_singled_out(const struct survey *survey, struct attempts calls)
{
    const struct successes *all = &survey->successes;
    if (all->count == 0 || calls.at[0].key == HISTORY_KEY_NONE ||
        calls.at[calls.count - 1].end_ns > all->ends[all->count - 1] + FAILOVER_ENDING_NS)
        return false;
    for (uint32_t i = calls.count; i-- > 0 && was_throttled(survey, &calls.at[i]);) {
        if (was_given_back(survey, &calls.at[i]) ||
            all->starts[all->count - 1] >= calls.at[i].end_ns)
            return true;
    }
    return false;
}

/* stalls: its wait counts for the stall of its table. */
static void note_write(struct survey *survey, struct reading *reading, uint32_t op, uint64_t end_ns,
                       bool stalls)
{
    const struct history_op *ops = survey->history->ops;
    struct successes *all = &survey->successes;
    uint64_t start_ns = ops[op].intended_ns;
    uint64_t ns = end_ns == RTO_NEVER ? RTO_NEVER : end_ns - start_ns;
    numbers_raise(&reading->table_ns, ns);
    if (ns > reading->slowest_ns ||
        (ns == reading->slowest_ns && start_ns < ops[reading->slowest_op].intended_ns)) {
        reading->slowest_ns = ns;
        reading->slowest_op = op;
    }
    bool first_try_did = history_answered(&ops[op]) && ops[op].return_ns == end_ns;
    if (!reading->sure || !stalls || first_try_did) /* successes_init has noted that wait */
        return;
    size_t at = numbers_below(all->ends, all->count, end_ns);
    numbers_lower(&all->waiting[all->ends[at] == end_ns || at == 0 ? at : at - 1], start_ns);
}

/* The first call after the failed one that can be its next try; calls.count if there is none. */
static uint32_t next_try(struct attempts calls, uint32_t failed)
{
    uint32_t low = failed + 1, high = calls.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (calls.at[middle].start_ns + OVERLAP_NS < calls.at[failed].end_ns)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns when the write that began with this failed call came to an end. pause_ns: the longest
 * pause between its tries; 0 if it has no further try. */
static uint64_t follow(struct survey *survey, struct reading *reading, struct attempts calls,
                       uint32_t failed, uint64_t pause_ns)
{
    const struct successes *all = &survey->successes;
    uint64_t *tried_ns = &survey->sequels[failed].tried_ns;
    uint32_t next = pause_ns == 0 ? calls.count : next_try(calls, failed);
    const struct history_op *mistake = mistakes_find_retry(
        survey->mistakes, &survey->history->ops[calls.at[failed].op], *tried_ns, pause_ns);
    if (mistake && (next == calls.count || mistake->intended_ns < calls.at[next].start_ns)) {
        reading->refused++;
        survey->sequels[failed].refused = true;
        numbers_raise(tried_ns, mistake->return_ns);
        return *tried_ns;
    }
    if (next < calls.count && calls.at[next].start_ns <= *tried_ns + pause_ns) {
        uint32_t done = survey->sequels[next].next_done;
        const struct history_op *ops = survey->history->ops;
        survey->figures->rewritten |=
            ops[calls.at[next].op].digest != ops[calls.at[failed].op].digest;
        numbers_raise(tried_ns, survey->sequels[next].tried_ns);
        survey->sequels[failed].refused = survey->sequels[next].refused;
        if (survey->sequels[failed].refused)
            return *tried_ns;
        if (done != ITEMS_NONE && calls.at[done].start_ns <= *tried_ns + pause_ns) {
            calls.at[done].troubled |=
                calls.at[failed].troubled &&
                ops[calls.at[done].op].transactional == ops[calls.at[failed].op].transactional;
            return calls.at[done].end_ns;
        }
    } else if (calls.at[failed].key != HISTORY_KEY_NONE) {
        reading->given_up++;
    }
    size_t good = numbers_below(all->starts, all->count, *tried_ns);
    if (reading->sure && survey->options->retries && good < all->count)
        survey->sequels[failed].idle_ns =
            idle_find(&survey->idle, survey->history->ops[calls.at[failed].op].region, *tried_ns,
                      all->starts[good]);
    return all->next_end[good];
}

/* The call was given up. It surely waited up to idle_ns, and at most up to end_ns. */
static void note_idle(struct survey *survey, const struct attempt *call, uint64_t idle_ns,
                      uint64_t end_ns)
{
    const struct successes *all = &survey->successes;
    size_t before = numbers_below(all->ends, all->count, idle_ns);
    bool stalls = !was_given_back(survey, call);
    note_write(survey, &survey->sure, call->op, idle_ns, stalls && before > 0);
    numbers_raise(&survey->idle_ns, end_ns - call->start_ns);
    uint64_t from_ns = call->start_ns;
    numbers_raise(&from_ns, before == 0 ? 0 : all->ends[before - 1]);
    const struct failover_stall stall = {from_ns, end_ns - from_ns, idle_ns - from_ns, call->table};
    if (stalls)
        failover_raise_stall(&survey->figures->stall, stall);
}

/* The last end of the item's calls that hung and then succeeded; 0: there is none. */
static uint64_t last_release(struct attempts calls)
{
    uint64_t end_ns = 0;
    for (const struct attempt *call = calls.at; call < calls.at + calls.count; call++)
        if (call->done && call->key != HISTORY_KEY_NONE &&
            call->end_ns > call->start_ns + RTO_HUNG_NS)
            numbers_raise(&end_ns, call->end_ns);
    return end_ns;
}

static uint64_t first_end_after(const struct successes *all, uint64_t at_ns)
{
    size_t at = numbers_below(all->ends, all->count, at_ns);
    return at < all->count ? all->ends[at] : RTO_NEVER;
}

static void read_calls(struct survey *survey, struct reading *reading, struct attempts calls,
                       uint64_t pause_ns)
{
    uint32_t next_done = ITEMS_NONE;
    if (!survey->options->retries || calls.at[0].key == HISTORY_KEY_NONE)
        pause_ns = 0;
    bool singled_out = survey->options->retries && is_singled_out(survey, calls);
    uint64_t released_ns = last_release(calls);
    for (uint32_t i = calls.count; i-- > 0;) {
        const struct attempt *call = &calls.at[i];
        next_done = call->done ? i : next_done;
        survey->sequels[i] = (struct sequel){call->end_ns, next_done, false, RTO_NEVER};
        uint64_t end_ns = call->done ? call->end_ns : follow(survey, reading, calls, i, pause_ns);
        /* An earlier call may have waited for the lease that turned this one away. */
        if (end_ns == RTO_NEVER && was_throttled(survey, call) &&
            released_ns > survey->sequels[i].tried_ns)
            end_ns = released_ns;
        /* A conflict is no outage, so it may end with a write that had begun before it. */
        if (end_ns == RTO_NEVER && !call->troubled)
            end_ns = first_end_after(&survey->successes, survey->sequels[i].tried_ns);
        if (end_ns == RTO_NEVER) {
            const struct open_write open = {call->start_ns, survey->sequels[i].tried_ns, call->op,
                                            singled_out};
            *array_add(reading->open, reading->open_count, reading->open_cap) = open;
            numbers_raise(&reading->open_ns, open.start_ns);
            continue;
        }
        if (survey->sequels[i].idle_ns == RTO_NEVER)
            note_write(survey, reading, call->op, end_ns, !was_given_back(survey, call));
        else
            note_idle(survey, call, survey->sequels[i].idle_ns, end_ns);
        if (!history_answered(&survey->history->ops[call->op]))
            numbers_raise(&reading->recovered_ns, end_ns);
    }
}

/* Under a fault that lasts to the end, the last write may fail by chance. That is no "never". But
 * a program may also have stopped because of the failure, so it must just have survived another. */
static bool load_ended_first(const struct survey *survey, const struct reading *reading,
                             const struct open_write *open)
{
    const struct successes *all = &survey->successes;
    if (all->count == 0)
        return false;
    uint64_t ending_ns = all->ends[all->count - 1] + FAILOVER_ENDING_NS;
    if (!survey->options->retries)
        return open->start_ns <= ending_ns;
    return reading->recovered_ns != 0 &&
           open->start_ns <= reading->recovered_ns + FAILOVER_ENDING_NS &&
           open->tried_ns <= ending_ns && !failover_is_pause(open->start_ns, reading->open_ns);
}

static void close_open_writes(struct survey *survey, struct reading *reading)
{
    uint32_t counted_key = HISTORY_KEY_NONE; /* the writes of one item follow each other */
    for (uint32_t i = 0; i < reading->open_count; i++) {
        const struct open_write open = reading->open[i];
        bool never = !load_ended_first(survey, reading, &open);
        uint32_t key = versions_named_item(survey->history, &survey->history->ops[open.op]);
        note_write(survey, reading, open.op, never ? RTO_NEVER : open.tried_ns, !open.singled_out);
        survey->ends_failing |= !never;
        reading->table_stuck |= never && !open.singled_out;
        if (never && open.singled_out && key != counted_key) {
            reading->singled_out++;
            counted_key = key;
        }
    }
    reading->recovered_ns = reading->open_ns = reading->open_count = 0;
}

/* ---- Items of a lost Region ---- */

static bool was_struck(const struct survey *survey, const struct history_op *last, uint64_t by_ns)
{
    return struck_until(&survey->struck, last->region, by_ns) > last->intended_ns ||
           struck_until(&survey->struck, history_writer(last), by_ns) > last->intended_ns;
}

static void note_item(struct survey *survey, struct attempts tries)
{
    struct failover_items *items = &survey->figures->items;
    const struct history_op *last_good = NULL, *first_bad = NULL;
    uint64_t longest_ns = 0;
    bool waited = false;
    for (uint32_t i = 0; i < tries.count; i++) {
        const struct history_op *op = &survey->history->ops[tries.at[i].op];
        if (first_bad == NULL && last_good != NULL && !rto_was_available(op) &&
            was_struck(survey, last_good, op->return_ns)) {
            first_bad = op;
            waited = true;
        }
        if (first_bad != NULL)
            numbers_raise(&longest_ns, (tries.at[i].done ? op->return_ns : op->intended_ns) -
                                           first_bad->intended_ns);
        if (tries.at[i].done) {
            first_bad = NULL;
            last_good = op;
        }
    }
    if (first_bad != NULL) {
        items->never++;
        numbers_raise(&items->in_vain_ns, longest_ns);
    } else if (waited) {
        survey->item_waits[items->count - items->never] = longest_ns;
    }
    items->count += waited;
}

/* ---- All ---- */

/* Takes the tries of the first table, or of its first item. */
static struct attempts take_first(struct attempts *rest, bool item)
{
    struct attempts first = {rest->at, 0};
    for (; rest->count > 0 && rest->at->table == first.at->table &&
           (!item || rest->at->key == first.at->key);
         rest->at++, rest->count--)
        first.count++;
    return first;
}

static void survey_item(struct survey *survey, struct attempts tries)
{
    if (tries.at[0].key != HISTORY_KEY_NONE)
        note_item(survey, tries);
    struct attempts calls = join_calls(tries);
    uint32_t done = 0;
    for (uint32_t i = 0; i < calls.count; i++)
        done += calls.at[i].done;
    read_calls(survey, &survey->likely, calls, RTO_BACKOFF_NS);
    read_calls(survey, &survey->sure, calls, done > 1 ? FAILOVER_PROMPT_NS : RTO_BACKOFF_NS);
    for (const struct attempt *call = calls.at; call < calls.at + calls.count; call++) {
        survey->figures->rejected += call->troubled && call->rejected;
        survey->figures->untraced += !call->done && call->key == HISTORY_KEY_NONE;
    }
}

static void survey_table(struct survey *survey, struct attempts tries, struct attempts all)
{
    uint16_t table = tries.at[0].table;
    successes_init(&survey->successes, table == HISTORY_TABLE_NONE ? all : tries);
    survey->likely.table_ns = 0;
    while (tries.count > 0)
        survey_item(survey, take_first(&tries, true));
    close_open_writes(survey, &survey->likely);
    close_open_writes(survey, &survey->sure);
    survey->recovered[table] = table != HISTORY_TABLE_NONE && survey->likely.table_ns != RTO_NEVER;
    if (survey->recovered[table])
        numbers_raise(&survey->figures->others_ns, survey->likely.table_ns);
    else if (table != HISTORY_TABLE_NONE)
        survey->figures->stuck_tables++;
    successes_find_stall(&survey->successes, table, &survey->figures->stall);
    free(survey->successes.starts);
}

void failover_measure(const struct history *history, const struct failover_options *options,
                      struct failover_figures *ret)
{
    *ret = (struct failover_figures){0};
    struct survey survey = {
        .history = history, .options = options, .figures = ret, .sure = {.sure = true}};
    const struct attempts all = gather(&survey);
    survey.sequels = xcalloc(all.count, sizeof(*survey.sequels));
    survey.item_waits = xcalloc(all.count, sizeof(*survey.item_waits));
    survey.likely.slowest_op = all.count == 0 ? 0 : all.at[0].op;
    survey.mistakes = mistakes_gather(history);
    survey.struck = struck_index(options->faults, options->fault_count);
    if (options->retries)
        idle_init(&survey.idle, history, options);
    for (struct attempts rest = all; rest.count > 0;)
        survey_table(&survey, take_first(&rest, false), all);

    ret->slowest_ns = ret->surely_ns = survey.likely.slowest_ns;
    numbers_lower(&ret->surely_ns, survey.sure.slowest_ns);
    ret->idle = survey.idle_ns >= ret->slowest_ns && ret->surely_ns < ret->slowest_ns;
    ret->refused = survey.likely.refused;
    ret->slowest_op = survey.likely.slowest_op;
    ret->given_up = survey.likely.given_up;
    ret->throttled_items = survey.likely.table_stuck ? 0 : survey.likely.singled_out;
    uint32_t waits = ret->items.count - ret->items.never;
    numbers_sort(survey.item_waits, waits);
    ret->items.median_ns = numbers_quantile(survey.item_waits, waits, 500000);
    ret->items.max_ns = numbers_quantile(survey.item_waits, waits, 1000000);

    free(survey.likely.open);
    free(survey.sure.open);
    struck_deinit(&survey.struck);
    free(survey.item_waits);
    free(survey.sequels);
    free(survey.mistakes.at);
    free(all.at);
    if (options->retries)
        outage_measure(history, options, &survey.idle, survey.recovered, ret);
    idle_deinit(&survey.idle);
    ret->last_failed = survey.ends_failing && options->ongoing;
    if (survey.ends_failing || failover_is_open(ret))
        ret->others_ns = 0;
}
