/* SPDX-License-Identifier: Apache-2.0 */
/* Each disturbance has the operations that end after its start, and before the next one's. They are
 * tallied in the order of their starts. A tally that has not recovered is carried on. */

#include "chaos/verdict/operations/recovery.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"

#define HANG_NS UINT64_C(1000000000)

/* The outcomes of one name, or of all, since the last failure. */
struct streak {
    uint64_t successes, rejections;
    uint64_t most_between;      /* the most successes between two failures */
    uint64_t first_ns, last_ns; /* the starts of the first and the last success */
    uint64_t before_ns;         /* the end of the operation before the first success */
    uint64_t previous_ns;       /* the end of the latest operation */
    uint64_t failed_until_ns;   /* 0: none has failed */
    uint8_t failed_region;
    bool troubled; /* by a failure or a rejection */
};

/* One outage. */
struct tally {
    bool begun;
    uint64_t from_ns, first_failure_ns, count;
    const struct disturbance *disturbance;
    struct streak all, names[NAMES_MAX];
};

struct rows {
    const struct operation *first, *end;
};

#define rows_each(row, rows)                                                                       \
    for (const struct operation *row = (rows).first; row < (rows).end; row++)

/* ---- Order ---- */

static bool has_end(const struct disturbance *disturbance)
{
    return disturbance->kind <= DISTURBANCE_PAUSE;
}

static int by_start(const void *a, const void *b)
{
    const struct disturbance *x = a, *y = b;
    return x->from_ns != y->from_ns ? numbers_order(x->from_ns, y->from_ns)
           : x->kind != y->kind     ? numbers_order(x->kind, y->kind)
                                    : numbers_order(x->fault, y->fault);
}

uint32_t recovery_join_disturbances(struct disturbance *disturbances, uint32_t count)
{
    uint32_t kept = 0;
    if (count > 0)
        qsort(disturbances, count, sizeof(*disturbances), by_start);
    for (uint32_t i = 0; i < count; i++) {
        const struct disturbance next = disturbances[i];
        struct disturbance *last = &disturbances[kept > 0 ? kept - 1 : 0];
        if (kept == 0 || !has_end(last) || next.from_ns > last->to_ns) {
            disturbances[kept++] = next;
        } else if (next.kind == last->kind) {
            numbers_raise(&last->to_ns, next.to_ns);
            last->regions |= next.regions;
        } else if (next.kind == DISTURBANCE_STOP) { /* it cuts a pause short */
            last->kind = DISTURBANCE_OTHER_FAULT;
            disturbances[kept++] = next;
        }
    }
    return kept;
}

/* Counts the disturbances that began before the operation ended. */
static uint32_t count_begun(const struct recovery_history *history, const struct operation *row)
{
    uint32_t low = 0;
    for (uint32_t high = history->disturbance_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (history->disturbances[middle].from_ns < row->end_ns)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Of equal starts, the failure comes last, as that can only delay the recovery. */
static int by_disturbance_and_start(const void *a, const void *b, void *history)
{
    const struct operation *x = a, *y = b;
    if (x->start_ns < y->start_ns && x->end_ns <= y->end_ns) /* most are in order already */
        return -1;
    int order = numbers_order(count_begun(history, x), count_begun(history, y));
    return order != 0 ? order
           : x->start_ns != y->start_ns
               ? numbers_order(x->start_ns, y->start_ns)
               : (x->outcome == OPERATION_FAILED) - (y->outcome == OPERATION_FAILED);
}

void recovery_sort(struct recovery_history *history)
{
    if (history->count > 0)
        qsort_r(history->rows, history->count, sizeof(*history->rows), by_disturbance_and_start,
                history);
}

/* ---- Tallies ---- */

static void streak_add(struct streak *streak, const struct operation *row, bool within)
{
    if (row->outcome == OPERATION_FAILED) {
        numbers_raise(&streak->most_between, streak->failed_until_ns != 0 ? streak->successes : 0);
        numbers_raise(&streak->failed_until_ns, row->end_ns);
        streak->failed_region = row->region;
        streak->successes = streak->rejections = 0;
        streak->troubled = true;
    } else if (row->outcome == OPERATION_REJECTED) {
        streak->rejections += row->count;
        streak->troubled = true;
    } else if (row->outcome == OPERATION_OK && within) {
        streak->first_ns = streak->successes == 0 ? row->start_ns : streak->first_ns;
        streak->before_ns = streak->successes == 0 ? streak->previous_ns : streak->before_ns;
        streak->last_ns = row->start_ns;
        streak->successes += row->count;
    }
    streak->previous_ns = row->end_ns;
}

static void tally_begin(struct tally *tally, uint64_t from_ns,
                        const struct disturbance *disturbance)
{
    if (!tally->begun)
        *tally = (struct tally){.begun = true, .from_ns = from_ns};
    tally->disturbance = disturbance;
}

/* Adds the operations. Outside an outage, the first failure begins one. */
static void tally_add(struct tally *tally, struct rows rows, uint64_t earliest_ns,
                      uint64_t until_ns, const struct disturbance *disturbance)
{
    rows_each(row, rows) {
        const uint64_t start_ns = row->start_ns > earliest_ns ? row->start_ns : earliest_ns;
        if (row->outcome == OPERATION_FAILED && !tally->begun)
            tally_begin(tally, start_ns, disturbance);
        if (!tally->begun)
            continue;
        if (row->outcome == OPERATION_FAILED && tally->all.failed_until_ns == 0)
            tally->first_failure_ns =
                row->start_ns > tally->from_ns ? row->start_ns : tally->from_ns;
        bool within = row->start_ns >= tally->from_ns && row->end_ns <= until_ns;
        tally->count += row->count;
        streak_add(&tally->all, row, within);
        streak_add(&tally->names[row->name], row, within);
    }
}

static bool has_recovered(const struct streak *streak, const struct disturbance *disturbance)
{
    bool moved = disturbance != NULL && disturbance->moved_regions >> streak->failed_region & 1 &&
                 streak->last_ns >= disturbance->moved_ns;
    return streak->successes > streak->rejections &&
           (streak->successes > 2 * streak->most_between || moved);
}

/* Returns the time from the outage's start to the name's recovery, or RECOVERY_NEVER. */
static uint64_t recovery_of_name(const struct tally *tally, uint32_t name)
{
    const struct streak *streak = &tally->names[name];
    uint64_t at_ns = streak->before_ns;
    numbers_raise(&at_ns, streak->failed_until_ns);
    if (!streak->troubled)
        return 0;
    return has_recovered(streak, tally->disturbance) ? numbers_since(tally->from_ns, at_ns)
                                                     : RECOVERY_NEVER;
}

static struct recovery_bound upper_bound(const struct tally *tally)
{
    struct recovery_bound most = {RECOVERY_NEVER, RECOVERY_UNSEEN, tally->disturbance, NAMES_MAX,
                                  tally->all.failed_region};
    if (!has_recovered(&tally->all, tally->disturbance))
        return most;
    uint64_t ns = numbers_since(tally->from_ns, tally->all.first_ns);
    for (uint8_t name = 0; name < NAMES_MAX; name++) {
        numbers_raise(&ns, recovery_of_name(tally, name));
        most.name = name;
        if (ns == RECOVERY_NEVER)
            return most;
    }
    return (struct recovery_bound){ns, RECOVERY_SPARSE, tally->disturbance, NAMES_MAX, most.region};
}

static void raise_most(struct recovery_figures *figures, struct recovery_bound most)
{
    if (most.ns > figures->most.ns)
        figures->most = most;
}

static void conclude(struct tally *tally, struct recovery_figures *figures)
{
    if (!tally->begun)
        return;
    const struct recovery_bound most = upper_bound(tally);
    const struct recovery_failures failures = {tally->first_failure_ns, tally->all.failed_until_ns,
                                               most.ns};
    const uint64_t least_ns = numbers_since(failures.from_ns, failures.to_ns);
    tally->begun = false;
    numbers_raise(&figures->least_ns, least_ns);
    numbers_raise(&figures->spread_ns, most.ns == RECOVERY_NEVER ? most.ns : most.ns - least_ns);
    raise_most(figures, most);
    for (uint32_t name = 0; name < NAMES_MAX; name++)
        numbers_raise(&figures->names[name].recovery_ns, recovery_of_name(tally, name));
    if (failures.to_ns == 0)
        return;
    if (least_ns >= numbers_since(figures->longest.from_ns, figures->longest.to_ns))
        figures->longest = failures;
    if (figures->failing_outages++ == 0 || tally->count < figures->fewest_operations)
        figures->fewest_operations = tally->count;
}

/* ---- Outages ---- */

/* Finds an operation that hangs when the outage ends; or returns NULL. */
static const struct operation *find_hanging(struct rows rows, const struct disturbance *outage)
{
    uint64_t usual_ns = HANG_NS;
    rows_each(row, rows)
        if (row->end_ns <= outage->to_ns && row->outcome != OPERATION_UNFINISHED)
            numbers_raise(&usual_ns, row->wait_ns);
    rows_each(row, rows)
        if (row->end_ns >= outage->to_ns && row->wait_ns > usual_ns &&
            outage->to_ns - outage->from_ns > usual_ns && outage->to_ns - row->start_ns > usual_ns)
            return row;
    return NULL;
}

/* Judges the operations that start before the outage ends. Returns those that are left to tally:
 * the later ones, or all if the outage continues after its fault. */
static struct rows judge_outage(struct disturbance *outage, struct rows rows, bool required,
                                struct tally *tally, struct recovery_figures *figures)
{
    struct rows during = {rows.first, rows.first};
    while (during.end < rows.end && during.end->start_ns < outage->to_ns)
        during.end++;
    if (outage->kind == DISTURBANCE_STOP || tally->begun)
        tally_begin(tally, outage->from_ns, outage);
    struct tally within = *tally;
    tally_add(&within, during, outage->from_ns, outage->to_ns, outage);
    const struct operation *hanging = find_hanging(during, outage);
    outage->unrecovered =
        hanging != NULL || (within.begun && upper_bound(&within).ns == RECOVERY_NEVER);
    outage->troubled_ns = hanging != NULL ? outage->to_ns
                          : within.begun  ? within.all.failed_until_ns
                                          : 0;
    if (outage->unrecovered && !required)
        return rows;
    if (hanging != NULL)
        raise_most(figures, (struct recovery_bound){RECOVERY_NEVER, RECOVERY_HANGING, outage,
                                                    (uint8_t)hanging->name, hanging->region});
    conclude(&within, figures);
    tally->begun = false;
    return (struct rows){during.end, rows.end};
}

/* Returns the time before which operations do not count. */
static uint64_t find_beginning(const struct recovery_history *history)
{
    for (uint32_t i = 0; i < history->disturbance_count; i++)
        if (history->disturbances[i].kind != DISTURBANCE_ROUTING)
            return history->disturbances[0].from_ns;
    return 0;
}

static void judge_outages(const struct recovery_history *history, bool required,
                          struct recovery_figures *figures)
{
    struct tally tally = {0};
    struct rows rows = {history->rows, history->rows};
    for (uint32_t begun = 0; begun <= history->disturbance_count; begun++) {
        struct disturbance *latest = begun > 0 ? &history->disturbances[begun - 1] : NULL;
        rows.first = rows.end;
        while (rows.end < history->rows + history->count && count_begun(history, rows.end) == begun)
            rows.end++;
        if (latest == NULL && find_beginning(history) != 0)
            continue;
        if (latest != NULL && has_end(latest))
            rows = judge_outage(latest, rows, required, &tally, figures);
        tally_add(&tally, rows, latest != NULL ? latest->from_ns : 0, RECOVERY_NEVER, NULL);
        if (tally.begun && upper_bound(&tally).ns != RECOVERY_NEVER)
            conclude(&tally, figures);
    }
    conclude(&tally, figures);
}

/* ---- Waits and silences ---- */

static void count_row(const struct operation *row, bool counts, struct recovery_figures *figures)
{
    struct recovery_name *name = &figures->names[row->name];
    name->counts[row->outcome] += row->count;
    figures->counts[row->outcome] += row->count;
    if (row->outcome == OPERATION_OK)
        numbers_raise(&figures->last_success_ns, row->start_ns);
    if (row->outcome != OPERATION_FAILED)
        return;
    name->error = name->error == 0 && counts ? row->error : name->error;
    figures->failed_before += counts ? 0 : row->count;
    if (figures->all.to_ns == 0 || row->start_ns < figures->all.from_ns)
        figures->all.from_ns = row->start_ns;
    numbers_raise(&figures->all.to_ns, row->end_ns);
}

static void judge_waits(const struct recovery_history *history, struct recovery_figures *figures)
{
    const struct rows rows = {history->rows, history->rows + history->count};
    const uint64_t beginning_ns = find_beginning(history);
    uint64_t usual_ns = HANG_NS;
    rows_each(row, rows)
        numbers_raise(&usual_ns, row->outcome != OPERATION_UNFINISHED ? row->wait_ns : 0);
    rows_each(row, rows) {
        uint64_t wait_ns = row->wait_ns;
        numbers_lower(&wait_ns, numbers_since(beginning_ns, row->end_ns));
        bool hangs = row->outcome == OPERATION_UNFINISHED && wait_ns > usual_ns;
        count_row(row, row->end_ns > beginning_ns, figures);
        raise_most(figures, (struct recovery_bound){hangs ? RECOVERY_NEVER : wait_ns,
                                                    hangs ? RECOVERY_HANGING : RECOVERY_SPARSE,
                                                    NULL, (uint8_t)row->name, row->region});
        if (row->count > 1 && row->start_ns < beginning_ns)
            continue; /* the slowest of the merged ones may have ended before */
        numbers_raise(&figures->names[row->name].longest_wait_ns, wait_ns);
        if (wait_ns > figures->slowest.wait_ns) {
            figures->slowest = *row;
            figures->slowest.wait_ns = wait_ns;
        }
    }
    numbers_raise(&figures->least_ns, figures->slowest.wait_ns);
}

static void judge_silences(const struct recovery_history *history, struct recovery_figures *figures)
{
    uint64_t last_ns = 0;
    for (uint32_t i = 0; i < history->count; i++)
        numbers_raise(&last_ns, history->rows[i].end_ns);
    for (uint32_t i = 0; i < history->disturbance_count; i++) {
        const struct disturbance *each = &history->disturbances[i];
        struct recovery_bound most = {.disturbance = each, .name = NAMES_MAX};
        if (each->kind != DISTURBANCE_ROUTING && each->from_ns >= last_ns) {
            most.ns = RECOVERY_NEVER;
            most.doubt = RECOVERY_UNTRIED;
        } else if (each->kind == DISTURBANCE_STOP && each->to_ns != RECOVERY_NEVER) {
            most.ns = numbers_since(last_ns, each->to_ns);
            most.doubt = RECOVERY_CEASED;
        }
        numbers_raise(&figures->spread_ns, most.ns);
        raise_most(figures, most);
    }
}

/* Of several reasons for a missing upper bound, the first is kept, and it is the plainest. */
void recovery_measure(const struct recovery_history *history, bool required,
                      struct recovery_figures *ret)
{
    memset(ret, 0, sizeof(*ret));
    judge_silences(history, ret);
    judge_waits(history, ret);
    judge_outages(history, required, ret);
}
