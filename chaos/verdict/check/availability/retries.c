/* SPDX-License-Identifier: Apache-2.0 */
/* Wait 1 and range 1: finds the retry of each bad request. Only the items that have a failure are
 * sorted. The requests of an item are followed from the last to the first, so that a bad one can
 * take over the last try of its retry. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/history/versions.h"
#include "conflict/base/array.h"

/* Places among the tries of one item. */
struct sequel {
    uint32_t in_call;       /* the next try of its SDK call; 0: there is none */
    uint32_t sure, perhaps; /* its last try, by each reading of range 1 */
};

/* ---- Sorting ---- */

/* The item, and whether it is written. The journal has only a sample of the items of pages and
 * batch reads, so these all count as reads of one item of their table. */
static uint64_t item_of(const struct history *history, const struct history_op *op)
{
    uint64_t key = op->of_many ? HISTORY_KEY_NONE : versions_named_item(history, op);
    return (uint64_t)(rto_class_of(op) != RTO_WRITE) << 48 | (uint64_t)op->table << 32 | key;
}

/* Of one request, a bad part comes first. */
static int by_item(const void *a, const void *b)
{
    const struct item_request *x = a, *y = b;
    if (x->item != y->item)
        return numbers_order(x->item, y->item);
    if (x->at_ns != y->at_ns)
        return numbers_order(x->at_ns, y->at_ns);
    int good = history_is_good(x->op) - history_is_good(y->op);
    return good != 0 ? good : (x->op > y->op) - (x->op < y->op);
}

/* A write that is refused as a mistake can still be the last try of a bad one. */
static bool may_be_try(const struct history_op *op)
{
    return (failover_counts(op) && !op->probe) || history_is_mistake(op);
}

/* Items share the places of `failed`, so a few without a failure get in too. */
static struct item_requests gather(const struct history *history)
{
    const struct history_op *end = history->ops + history->count;
    bool *failed cleanup(array_free) = xcalloc(history->count, sizeof(*failed));
    struct item_requests all = {0};
    uint32_t cap = 0;
    for (const struct history_op *op = history->ops; op < end; op++)
        if (may_be_try(op) && !rto_was_available(op))
            failed[item_of(history, op) % history->count] = true;
    for (const struct history_op *op = history->ops; op < end; op++)
        if (may_be_try(op) && failed[item_of(history, op) % history->count])
            *array_add(all.at, all.count, cap) =
                (struct item_request){item_of(history, op), op->intended_ns, op};
    if (all.count > 0)
        qsort(all.at, all.count, sizeof(*all.at), by_item);
    return all;
}

/* By table: whether one of its items was acknowledged twice. The caller frees the array. */
static bool *find_rewritten(const struct history *history)
{
    const struct history_op *end = history->ops + history->count;
    uint64_t key_max = 0;
    for (const struct history_op *op = history->ops; op < end; op++)
        numbers_raise(&key_max, op->key == HISTORY_KEY_NONE ? 0 : op->key);
    bool *written cleanup(array_free) = xcalloc(key_max + 1, sizeof(*written));
    bool *rewritten = xcalloc(UINT16_MAX + 1, sizeof(*rewritten));
    for (const struct history_op *op = history->ops; op < end; op++) {
        if (!survey_is_acknowledged(op) || op->key == HISTORY_KEY_NONE)
            continue;
        rewritten[op->table] |= written[versions_named_item(history, op)];
        written[versions_named_item(history, op)] = true;
    }
    return rewritten;
}

/* ---- The tries of one item ---- */

/* In place. A request of a unit is a try of that unit alone, and a page is one try. */
static struct item_requests keep_tries(const struct history *history, struct item_requests all)
{
    struct item_requests tries = {all.at, 0};
    for (uint32_t i = 0; i < all.count; i++) {
        const struct history_op *op = all.at[i].op;
        if (versions_work_of(history, op).unit == 0 &&
            (tries.count == 0 || rto_class_of(op) == RTO_WRITE ||
             !history_share_request(tries.at[tries.count - 1].op, op)))
            tries.at[tries.count++] = all.at[i];
    }
    return tries;
}

struct call {
    uint64_t call;
    uint32_t place;
};

static int by_call(const void *a, const void *b)
{
    const struct call *x = a, *y = b;
    return x->call != y->call ? numbers_order(x->call, y->call) : numbers_order(x->place, y->place);
}

static void link_calls(struct item_requests tries, struct sequel *sequels)
{
    struct call *calls cleanup(array_free) = xcalloc(tries.count, sizeof(*calls));
    for (uint32_t i = 0; i < tries.count; i++)
        calls[i] = (struct call){tries.at[i].op->call, i};
    qsort(calls, tries.count, sizeof(*calls), by_call);
    for (uint32_t i = 1; i < tries.count; i++)
        if (calls[i].call != 0 && calls[i].call == calls[i - 1].call)
            sequels[calls[i - 1].place].in_call = calls[i].place;
}

/* The first try that began after the end of this one; tries.count if there is none. */
static uint32_t find_next(struct item_requests tries, uint32_t place)
{
    uint64_t from_ns = failover_retry_from_ns(tries.at[place].op);
    uint32_t low = place + 1, high = tries.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (tries.at[middle].at_ns < from_ns)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Fills survey.served. The good items of a page or a batch read with a bad part serve nothing. */
static void find_served(const struct survey *survey, struct item_requests all)
{
    const struct history_op *ops = survey->history->ops, *bad = NULL;
    /* By place: 1 + the good operation that ends first, of those from there on. */
    uint32_t *first cleanup(array_free) = xcalloc(all.count + 1, sizeof(*first));
    for (uint32_t i = 0; i < all.count; i++) {
        const struct history_op *op = all.at[i].op;
        if (!history_is_good(op))
            bad = op;
        else if (bad == NULL || !history_share_request(bad, op))
            first[i] = 1 + (uint32_t)(op - ops);
    }
    for (uint32_t i = all.count; i-- > 0;) {
        const struct history_op *op = all.at[i].op;
        survey->served[op - ops] = first[first[i] != 0 ? i : find_next(all, i)];
        if (first[i] == 0 || (first[i + 1] != 0 && ops[first[i + 1] - 1].return_ns < op->return_ns))
            first[i] = first[i + 1];
    }
}

static bool is_equal(const struct history_op *a, const struct history_op *b)
{
    return a->part != 0 ? a->part == b->part : a->digest != 0 && a->digest == b->digest;
}

enum retry { NO_RETRY, PERHAPS_RETRY, SURE_RETRY };

static enum retry judge_retry(const struct history_op *bad, const struct history_op *next,
                              bool rewritten)
{
    if (history_share_call(bad, next) || !failover_is_pause(bad->return_ns, next->intended_ns))
        return SURE_RETRY;
    if (rto_class_of(bad) != RTO_WRITE)
        return NO_RETRY;
    if (is_equal(bad, next))
        return rewritten ? PERHAPS_RETRY : SURE_RETRY;
    return !rewritten || next->intended_ns <= bad->return_ns + RTO_BACKOFF_NS ? PERHAPS_RETRY
                                                                              : NO_RETRY;
}

static void note_tries(const struct survey *survey, const struct history_op *first,
                       const struct history_op *last, enum failover_doubt doubt)
{
    if (rto_class_of(first) == RTO_WRITE ||
        (history_is_good(last) && last->region != first->region))
        survey_note(survey,
                    (struct failover_wait){0, FAILOVER_OF_REQUEST, doubt, survey_start_of(first),
                                           .to = survey_end_of(last)});
}

static void follow(const struct survey *survey, struct item_requests tries, const bool *rewritten)
{
    struct sequel *sequels cleanup(array_free) = xcalloc(tries.count, sizeof(*sequels));
    link_calls(tries, sequels);
    for (uint32_t i = tries.count; i-- > 0;) {
        const struct history_op *op = tries.at[i].op;
        struct sequel *sequel = &sequels[i];
        sequel->sure = sequel->perhaps = i;
        if (history_is_good(op) || history_is_mistake(op))
            continue;
        uint32_t next = sequel->in_call != 0 ? sequel->in_call : find_next(tries, i);
        /* The rest of a run that was cut short might have rewritten any table. */
        bool may_be_rewritten = rewritten[op->table] || survey->options->cut_ns != 0;
        enum retry retry =
            next == tries.count ? NO_RETRY : judge_retry(op, tries.at[next].op, may_be_rewritten);
        if (retry == NO_RETRY) {
            survey_note_unretried(survey, op);
            continue;
        }
        sequel->sure = retry == SURE_RETRY ? sequels[next].sure : i;
        sequel->perhaps = sequels[next].perhaps;
        note_tries(survey, op, tries.at[sequel->sure].op, FAILOVER_SURE);
        note_tries(survey, op, tries.at[sequel->perhaps].op, FAILOVER_PERHAPS_RETRY);
    }
}

void retries_measure(const struct survey *survey)
{
    const struct item_requests all = gather(survey->history);
    struct item_requests writes = {all.at, 0};
    while (writes.count < all.count && rto_class_of(all.at[writes.count].op) == RTO_WRITE)
        writes.count++;
    item_waits_measure(survey, writes);
    bool *rewritten = survey->options->program ? find_rewritten(survey->history) : NULL;
    for (uint32_t from = 0, to = 0; from < all.count && rewritten != NULL; from = to) {
        while (to < all.count && all.at[to].item == all.at[from].item)
            to++;
        const struct item_requests item = {all.at + from, to - from};
        find_served(survey, item);
        follow(survey, keep_tries(survey->history, item), rewritten);
    }
    free(rewritten);
    free(all.at);
}
