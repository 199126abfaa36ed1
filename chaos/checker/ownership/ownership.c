/* SPDX-License-Identifier: Apache-2.0 */
/* Ties the calls in three passes: by their ids, by a sweep over the open tries, and by what the
 * program does while no user waits. */

#include "chaos/checker/ownership/ownership.h"

#include "chaos/history/calls.h"
#include "conflict/base/numbers.h"
#include "conflict/base/search.h"

/* ---- Finding operations and tries ---- */

static struct numbering_search search_id(const struct operation_id *id)
{
    return numbering_search(0, bytes_make(id->at, sizeof(id->at)));
}

uint32_t ownership_find_id(const struct ownership *ownership, const struct operation_id *id)
{
    for (struct numbering_search search = search_id(id);
         numbering_next(&ownership->by_id, &search);)
        if (operation_id_compare(&ownership->log->ids[search.number - 1], id) == 0)
            return search.number - 1;
    return OWNERSHIP_NONE;
}

/* Returns the first row of the log that has the trace id. */
static uint32_t find_trace(const struct numbering *index, const struct operation_log *log,
                           uint64_t trace)
{
    for (struct numbering_search search = numbering_search(trace, BYTES_NONE);
         trace != 0 && numbering_next(index, &search);)
        if (log->rows[search.number - 1].trace == trace)
            return search.number - 1;
    return OWNERSHIP_NONE;
}

/* Adds the row, unless an earlier one has its trace id. Returns that one, or OWNERSHIP_NONE. */
static uint32_t add_trace(struct numbering *index, const struct operation_log *log, uint32_t row)
{
    const uint64_t trace = log->rows[row].trace;
    const uint32_t first = find_trace(index, log, trace);
    if (trace != 0 && first == OWNERSHIP_NONE)
        numbering_add(index, (struct numbering_search[]){numbering_search(trace, BYTES_NONE)},
                      row + 1);
    return first;
}

uint32_t ownership_find_step(const struct ownership *ownership, const struct operation_log *steps,
                             const struct operation *step)
{
    if (steps == ownership->log)
        return (uint32_t)(step - steps->rows);
    if (operation_log_id(steps, step) != NULL)
        return ownership_find_id(ownership, operation_log_id(steps, step));
    const uint32_t try = find_trace(&ownership->by_trace, ownership->tries, step->trace);
    return try != OWNERSHIP_NONE ? ownership->operation_of_try[try] : OWNERSHIP_NONE;
}

/* What the passes share. */
struct tying {
    struct ownership *ownership;
    uint32_t *last_try;     /* by operation: 1 + its index; 0: it has none */
    uint32_t *try_before;   /* by try: likewise, of the same operation */
    bool *has_failed;       /* by try: neither it nor a later try of its request has succeeded */
    bool *has_shared_trace; /* by the first try of a trace: other operations have it too */
    uint32_t *namesake;     /* by operation: 1 + the first earlier one with its id; 0: none */
    /* With few calls, the indexes get only the operations whose id or trace a call may hold. */
    bool has_few_calls;
    struct numbering held; /* the hashes of those */
};

static void hold(struct tying *tying, struct numbering_search search)
{
    if (!numbering_next(&tying->held, &search))
        numbering_add(&tying->held, &search, 1);
}

static void list_held(struct tying *tying, const struct versions *versions)
{
    for (uint32_t i = 0; i < versions->claims.count; i++)
        hold(tying, search_id(&versions->claims.at[i].id));
    for (uint32_t i = 1; i < versions->work_count; i++) {
        hold(tying, search_id(&versions->works[i].id));
        hold(tying, numbering_search(operation_trace(versions->works[i].trace), BYTES_NONE));
    }
}

static bool is_needed(const struct tying *tying, struct numbering_search search)
{
    return !tying->has_few_calls || numbering_next(&tying->held, &search);
}

static void add_id(struct tying *tying, const struct operation_id *id, uint32_t operation)
{
    const struct numbering_search search = search_id(id);
    if (!is_needed(tying, search))
        return;
    const uint32_t first = ownership_find_id(tying->ownership, id);
    if (first == OWNERSHIP_NONE)
        numbering_add(&tying->ownership->by_id, &search, operation + 1);
    else
        tying->namesake[operation] = first + 1;
}

/* The tries of an older run have no trace id, so there a step goes by its name alone. */
static bool is_same_request(const struct operation *a, const struct operation *b)
{
    return a->trace == b->trace && a->name == b->name;
}

static void mark_failed_tries(const struct tying *tying)
{
    const struct operation_log *tries = tying->ownership->tries;
    for (uint32_t i = 0; i < tries->count; i++)
        tying->has_failed[i] = tries->rows[i].outcome != OPERATION_OK;
    for (uint32_t i = tries->count; i-- > 0;) {
        const uint32_t before = tying->try_before[i];
        if (before != 0 && is_same_request(&tries->rows[before - 1], &tries->rows[i]))
            tying->has_failed[before - 1] &= tying->has_failed[i];
    }
}

static void index_operations(struct tying *tying)
{
    struct ownership *ownership = tying->ownership;
    const struct operation_log *log = ownership->log, *tries = ownership->tries;
    struct numbering by_trace cleanup(numbering_deinit) = {0};
    for (uint32_t i = 0; i < log->count; i++) {
        const struct operation_id *id = operation_log_id(log, &log->rows[i]);
        if (id != NULL)
            add_id(tying, id, i);
        else if (log != tries)
            (void)add_trace(&by_trace, log, i);
    }
    for (uint32_t i = 0; i < tries->count; i++) {
        const struct operation_id *id = operation_log_id(tries, &tries->rows[i]);
        const uint32_t operation = log == tries ? i
                                   : id != NULL ? ownership_find_id(ownership, id)
                                                : find_trace(&by_trace, log, tries->rows[i].trace);
        const uint64_t trace = tries->rows[i].trace;
        const uint32_t first = trace != 0 && is_needed(tying, numbering_search(trace, BYTES_NONE))
                                   ? add_trace(&ownership->by_trace, tries, i)
                                   : OWNERSHIP_NONE;
        ownership->operation_of_try[i] = operation;
        if (first != OWNERSHIP_NONE &&
            (id == NULL || operation != ownership->operation_of_try[first]))
            tying->has_shared_trace[first] = true;
        if (operation == OWNERSHIP_NONE)
            continue;
        tying->try_before[i] = tying->last_try[operation];
        tying->last_try[operation] = i + 1;
    }
}

static void link_claims(const struct tying *tying, struct versions_claims claims)
{
    struct ownership *ownership = tying->ownership;
    ownership->next_claim =
        arena_calloc(&ownership->arena, (size_t)claims.count + 1, sizeof(uint32_t));
    for (uint32_t i = claims.count; i-- > 0;) {
        const uint32_t operation = ownership_find_id(ownership, &claims.at[i].id);
        if (operation == OWNERSHIP_NONE)
            continue;
        ownership->next_claim[i] = ownership->first_claim[operation];
        ownership->first_claim[operation] = i + 1;
    }
    for (uint32_t i = 0; i < ownership->log->count; i++)
        if (tying->namesake[i] != 0)
            ownership->first_claim[i] = ownership->first_claim[tying->namesake[i] - 1];
}

/* ---- Own calls ---- */

/* Returns the operation's try in which the call began. */
static uint32_t find_try(const struct tying *tying, uint32_t operation, const struct history_op *op)
{
    const struct ownership *ownership = tying->ownership;
    for (uint32_t i = tying->last_try[operation]; i != 0; i = tying->try_before[i - 1])
        if (ownership->tries->rows[i - 1].start_ns <= op->invoke_ns + ownership->margin_ns &&
            op->invoke_ns <= ownership->tries->rows[i - 1].end_ns + ownership->margin_ns)
            return i - 1;
    return OWNERSHIP_NONE;
}

static struct owner own_by(const struct tying *tying, uint32_t operation, uint32_t call)
{
    const struct ownership *ownership = tying->ownership;
    if (operation == OWNERSHIP_NONE)
        return (struct owner){OWNERSHIP_NONE, .try = OWNERSHIP_NONE};
    return (struct owner){operation, find_try(tying, operation, &ownership->history->ops[call]),
                          .tie = TIE_OWN};
}

/* An id outranks the trace if the write creates its item, because one request may flush the writes
 * of others. Otherwise the id may be of the earlier operation whose item the call reads or changes.
 */
static struct owner find_own(const struct tying *tying, uint32_t call,
                             const struct versions_claim *claim)
{
    const struct ownership *ownership = tying->ownership;
    const struct versions_work work =
        versions_work_of(ownership->history, &ownership->history->ops[call]);
    const uint32_t try =
        find_trace(&ownership->by_trace, ownership->tries, operation_trace(work.trace));
    const bool is_traced = try != OWNERSHIP_NONE && !tying->has_shared_trace[try];
    if (claim != NULL && (claim->shared || !is_traced || ownership_has_created(ownership, call)))
        return own_by(
            tying, claim->shared ? OWNERSHIP_NONE : ownership_find_id(ownership, &claim->id), call);
    if (is_traced)
        return own_by(tying, ownership->operation_of_try[try], call);
    const struct owner reader = own_by(
        tying,
        operation_id_is_none(&work.id) ? OWNERSHIP_NONE : ownership_find_id(ownership, &work.id),
        call);
    return reader.try != OWNERSHIP_NONE ? reader : own_by(tying, OWNERSHIP_NONE, call);
}

static void tie_own_calls(const struct tying *tying)
{
    struct ownership *ownership = tying->ownership;
    const struct versions *versions = ownership->history->versions;
    const struct versions_claims claims =
        versions != NULL ? versions->claims : (struct versions_claims){0};
    for (uint32_t i = 0, next = 0; i < ownership->history->count; i++) {
        while (next < claims.count && claims.at[next].first + claims.at[next].count <= i)
            next++;
        ownership->owners[i] = find_own(
            tying, i, next < claims.count && claims.at[next].first <= i ? &claims.at[next] : NULL);
    }
}

/* ---- Candidates ---- */

/* Of the tries that have begun in one instance. */
struct open_tries {
    uint32_t latest;               /* the one that ends last */
    uint64_t latest_ns, second_ns; /* its end, and the next */
    uint64_t failed_ns;            /* the last end of a try whose request did not succeed */
};

static void open_try(const struct tying *tying, uint32_t try, struct open_tries *open)
{
    const struct ownership *ownership = tying->ownership;
    const struct operation *row = &ownership->tries->rows[try];
    const uint32_t operation = ownership->operation_of_try[try];
    const uint64_t end_ns = row->end_ns + ownership->margin_ns;
    numbers_raise(&open->second_ns, end_ns < open->latest_ns ? end_ns : open->latest_ns);
    if (row->count > 1 || operation == OWNERSHIP_NONE)
        numbers_raise(&open->second_ns, end_ns);
    if (end_ns > open->latest_ns) {
        open->latest = try;
        open->latest_ns = end_ns;
    }
    if (operation == OWNERSHIP_NONE || tying->has_failed[try])
        numbers_raise(&open->failed_ns, end_ns);
}

/* The front door may hear that a client has left only after the user has got the response. */
static uint64_t end_of(const struct history_op *op)
{
    uint64_t end_ns =
        op->abandoned ? numbers_since(CALLS_OVERLAP_NS, op->return_ns) : op->return_ns;
    numbers_raise(&end_ns, op->invoke_ns);
    return end_ns;
}

/* Sorts the indexes of a log's rows by the rows' starts. The arrays need one spare element. */
static void sort_rows(const struct operation_log *log, uint64_t *starts_ns, uint64_t *rows)
{
    for (uint32_t i = 0; i < log->count; i++) {
        starts_ns[i] = log->rows[i].start_ns;
        rows[i] = i;
    }
    numbers_sort_together(starts_ns, rows, log->count);
}

/* Calls before the first operation are the program's set-up. */
static void tie_candidates(const struct tying *tying)
{
    struct ownership *ownership = tying->ownership;
    enum { LANES = 1 + (1 << 4) }; /* all instances together, and each of operation.region */
    const struct operation_log *tries = ownership->tries;
    const bool has_instances = tries->source == OPERATIONS_OF_BALANCER && !ownership->forwards;
    uint64_t *starts_ns cleanup(array_free) = xcalloc((size_t)tries->count + 1, sizeof(uint64_t));
    uint64_t *sorted cleanup(array_free) = xcalloc((size_t)tries->count + 1, sizeof(uint64_t));
    struct open_tries lanes[LANES] = {0};
    sort_rows(tries, starts_ns, sorted);
    for (uint32_t i = 0, next = 0; i < ownership->history->count; i++) {
        const struct history_op *op = &ownership->history->ops[ownership->order[i]];
        struct owner *owner = &ownership->owners[ownership->order[i]];
        const uint8_t lane = has_instances ? op->caller : CALLER_UNKNOWN;
        for (; starts_ns[next] <= op->invoke_ns + ownership->margin_ns; next++) {
            open_try(tying, (uint32_t)sorted[next], &lanes[CALLER_UNKNOWN]);
            open_try(tying, (uint32_t)sorted[next], &lanes[1 + tries->rows[sorted[next]].region]);
        }
        if (owner->tie == TIE_OWN || lane >= LANES || op->invoke_ns < starts_ns[0] ||
            lanes[lane].latest_ns < end_of(op))
            continue;
        *owner = (struct owner){ownership->operation_of_try[lanes[lane].latest], lanes[lane].latest,
                                lanes[lane].second_ns < end_of(op) ? TIE_SOLE : TIE_SEVERAL,
                                lanes[lane].failed_ns >= end_of(op)};
    }
}

/* Unties background work: the same action has hit the same item before the outage, while no
 * operation was open. */
static void untie_background(struct ownership *ownership)
{
    const struct history *history = ownership->history;
    uint8_t *actions cleanup(array_free) = xcalloc(history->versions->item_count, sizeof(*actions));
    for (int pass = 0; pass < 2; pass++)
        for (uint32_t i = 0; i < history->count; i++) {
            const struct history_op *op = &history->ops[i];
            struct owner *owner = &ownership->owners[i];
            if (owner->tie == TIE_OWN || op->key == HISTORY_KEY_NONE)
                continue;
            uint8_t *seen = &actions[versions_named_item(history, op)];
            if (pass == 0 && owner->tie == TIE_NONE && op->invoke_ns >= ownership->first_ns &&
                op->return_ns < ownership->usual.outage_ns)
                *seen |= 1 << op->action;
            else if (pass == 1 && *seen >> op->action & 1)
                *owner = (struct owner){OWNERSHIP_NONE, .try = OWNERSHIP_NONE};
        }
}

/* ---- Indexes ---- */

static void sort_calls(struct ownership *ownership)
{
    const struct history *history = ownership->history;
    uint64_t *starts_ns cleanup(array_free) = xcalloc((size_t)history->count + 1, sizeof(uint64_t));
    uint64_t *calls cleanup(array_free) = xcalloc((size_t)history->count + 1, sizeof(uint64_t));
    for (uint32_t i = 0; i < history->count; i++) {
        starts_ns[i] = history->ops[i].invoke_ns;
        calls[i] = i;
    }
    numbers_sort_together(starts_ns, calls, history->count);
    for (uint32_t i = 0; i < history->count; i++)
        ownership->order[i] = (uint32_t)calls[i];
}

/* Notes each operation's start at the last call that it outlasts, and hands it down to the others.
 */
static void index_times(struct ownership *ownership)
{
    const uint32_t count = ownership->history->count;
    uint64_t *ends_ns cleanup(array_free) = xcalloc((size_t)count + 1, sizeof(uint64_t));
    uint64_t *calls cleanup(array_free) = xcalloc((size_t)count + 1, sizeof(uint64_t));
    for (uint32_t i = 0; i < count; i++) {
        ends_ns[i] = end_of(&ownership->history->ops[i]);
        calls[i] = i;
        ownership->open_ns[i] = UINT64_MAX;
    }
    numbers_sort_together(ends_ns, calls, count);
    ownership->first_ns = UINT64_MAX;
    operations_each(row, ownership->log) {
        const uint32_t ended =
            partition_point(i, count, ends_ns[i] <= row->end_ns + ownership->margin_ns);
        numbers_lower(&ownership->first_ns, row->start_ns);
        if (ended > 0)
            numbers_lower(&ownership->open_ns[calls[ended - 1]], row->start_ns);
    }
    for (uint32_t i = count; i-- > 1;)
        numbers_lower(&ownership->open_ns[calls[i - 1]], ownership->open_ns[calls[i]]);
}

static uint32_t group_by_operation(const struct ownership *ownership, uint32_t call)
{
    const struct owner *owner = &ownership->owners[call];
    return owner->tie >= TIE_SOLE ? owner->operation : OWNERSHIP_NONE;
}

static uint32_t group_by_item_read(const struct ownership *ownership, uint32_t call)
{
    const struct history_op *op = &ownership->history->ops[call];
    return op->kind == HISTORY_READ ? versions_named_item(ownership->history, op) : OWNERSHIP_NONE;
}

static uint32_t group_open_reads(const struct ownership *ownership, uint32_t call)
{
    return ownership->owners[call].tie == TIE_SEVERAL ? group_by_item_read(ownership, call)
                                                      : OWNERSHIP_NONE;
}

/* A counting sort, which keeps the order of `from` within each group. */
static struct call_groups group_calls(struct ownership *ownership, struct call_list from,
                                      uint32_t group_count,
                                      uint32_t (*group_of)(const struct ownership *, uint32_t))
{
    const uint32_t count = (uint32_t)(from.end - from.at);
    uint32_t *firsts = arena_calloc(&ownership->arena, (size_t)group_count + 2, sizeof(uint32_t));
    for (uint32_t i = 0, group; i < count; i++)
        if ((group = group_of(ownership, from.at[i])) != OWNERSHIP_NONE)
            firsts[group + 2]++;
    for (uint32_t i = 2; i < group_count + 2; i++)
        firsts[i] += firsts[i - 1];
    uint32_t *calls =
        arena_calloc(&ownership->arena, (size_t)firsts[group_count + 1] + 1, sizeof(uint32_t));
    for (uint32_t i = 0, group; i < count; i++)
        if ((group = group_of(ownership, from.at[i])) != OWNERSHIP_NONE)
            calls[firsts[group + 1]++] = from.at[i];
    return (struct call_groups){calls, firsts};
}

static void group_reads(struct ownership *ownership, struct call_list all)
{
    const uint32_t item_count = ownership->history->versions->item_count;
    ownership->reads = group_calls(ownership, all, item_count, group_by_item_read);
    const struct call_list reads = {ownership->reads.calls,
                                    ownership->reads.calls + ownership->reads.firsts[item_count]};
    ownership->open_reads = group_calls(ownership, reads, item_count, group_open_reads);
    ownership->own_reads = group_calls(ownership, reads, ownership->log->count, group_by_operation);
}

/* ---- All ---- */

struct ownership *ownership_new(const struct evidence *evidence, const struct history *history,
                                uint64_t outage_ns)
{
    struct ownership *ownership = xcalloc(1, sizeof(*ownership));
    struct arena *arena = &ownership->arena, scratch cleanup(arena_deinit) = {0};
    const struct versions *versions = history->versions;
    const bool has_tries = evidence->operations.source == OPERATIONS_OF_BALANCER;
    ownership->history = history;
    ownership->log = evidence_whole_operations(evidence);
    ownership->tries = has_tries ? evidence_requests(evidence) : ownership->log;
    ownership->margin_ns = has_tries ? 0 : OPERATION_CLOCK_MARGIN_NS;
    needs_each(need, &evidence->needs)
        ownership->forwards |= need->server == NEED_BY_INSTANCE;
    const size_t calls = (size_t)history->count + 1, rows = (size_t)ownership->log->count + 1,
                 tries = (size_t)ownership->tries->count + 1;
    ownership->owners = arena_calloc(arena, calls, sizeof(struct owner));
    ownership->made = arena_calloc(arena, calls, sizeof(uint32_t));
    ownership->order = arena_calloc(arena, calls, sizeof(uint32_t));
    ownership->operation_of_try = arena_calloc(arena, tries, sizeof(uint32_t));
    ownership->first_claim = arena_calloc(arena, rows, sizeof(uint32_t));
    ownership->open_ns = arena_calloc(arena, calls, sizeof(uint64_t));
    struct tying tying = {ownership,
                          arena_calloc(&scratch, rows, sizeof(uint32_t)),
                          arena_calloc(&scratch, tries, sizeof(uint32_t)),
                          arena_calloc(&scratch, tries, sizeof(bool)),
                          arena_calloc(&scratch, tries, sizeof(bool)),
                          arena_calloc(&scratch, rows, sizeof(uint32_t)),
                          .has_few_calls = ownership->log == &evidence->operations &&
                                           ownership->tries == ownership->log && calls < rows / 2};
    usual_init(&ownership->usual, ownership->log, &evidence->balancer_log, outage_ns);
    for (uint32_t i = 1; versions != NULL && i < versions->count; i++)
        if (versions->at[i].maker != VERSIONS_NO_OP)
            ownership->made[versions->at[i].maker] = i;
    sort_calls(ownership);
    index_times(ownership);
    if (tying.has_few_calls && versions != NULL)
        list_held(&tying, versions);
    index_operations(&tying);
    numbering_deinit(&tying.held);
    mark_failed_tries(&tying);
    tie_own_calls(&tying);
    tie_candidates(&tying);
    const struct call_list all = {ownership->order, ownership->order + history->count};
    if (versions != NULL) {
        link_claims(&tying, versions->claims);
        untie_background(ownership);
        group_reads(ownership, all);
    }
    ownership->calls = group_calls(ownership, all, ownership->log->count, group_by_operation);
    return ownership;
}

struct ownership *ownership_free(struct ownership *ownership)
{
    if (ownership == NULL)
        return NULL;
    numbering_deinit(&ownership->by_id);
    numbering_deinit(&ownership->by_trace);
    arena_deinit(&ownership->arena);
    free(ownership);
    return NULL;
}

/* ---- Questions ---- */

uint64_t ownership_began_ns(const struct ownership *ownership, uint32_t call)
{
    const struct operation *maker = ownership_get_maker(ownership, call);
    return numbers_since(ownership->margin_ns,
                         maker != NULL ? maker->start_ns : ownership->open_ns[call]);
}

bool ownership_may_share(const struct ownership *ownership, uint32_t a, uint32_t b)
{
    const struct history_op *x = &ownership->history->ops[a], *y = &ownership->history->ops[b];
    const struct operation *first = ownership_get_maker(ownership, a),
                           *second = ownership_get_maker(ownership, b);
    uint64_t from_ns = x->invoke_ns, to_ns = end_of(x);
    if (first != NULL && second != NULL)
        return first == second;
    if (ownership->owners[a].tie == TIE_NONE || ownership->owners[b].tie == TIE_NONE)
        return false;
    if (second != NULL)
        return second->start_ns <= from_ns + ownership->margin_ns &&
               second->end_ns + ownership->margin_ns >= to_ns;
    if (first != NULL)
        return ownership_may_share(ownership, b, a);
    numbers_lower(&from_ns, y->invoke_ns);
    return ownership->open_ns[end_of(y) > to_ns ? b : a] <= from_ns + ownership->margin_ns;
}

bool ownership_share_request(const struct ownership *ownership, uint32_t a, uint32_t b)
{
    const struct owner *x = &ownership->owners[a], *y = &ownership->owners[b];
    const struct operation *tries = ownership->tries->rows;
    if (calls_share_id(&ownership->history->ops[a], &ownership->history->ops[b]))
        return true;
    return x->tie >= TIE_SOLE && y->tie >= TIE_SOLE && x->operation == y->operation &&
           x->try != OWNERSHIP_NONE && y->try != OWNERSHIP_NONE &&
           is_same_request(&tries[x->try], &tries[y->try]);
}

/* Returns the end of a group's reads of earlier items, and of this item before this time. */
static const uint32_t *find_read(const struct ownership *ownership,
                                 const struct call_groups *groups, uint32_t group, uint32_t item,
                                 uint64_t at_ns)
{
    const uint32_t *reads = &groups->calls[groups->firsts[group]];
    return reads + partition_point(i, groups->firsts[group + 1] - groups->firsts[group],
                                   group_by_item_read(ownership, reads[i]) != item
                                       ? group_by_item_read(ownership, reads[i]) < item
                                       : ownership->history->ops[reads[i]].invoke_ns < at_ns);
}

struct read_list ownership_list_reads(const struct ownership *ownership, uint32_t write,
                                      uint64_t from_ns)
{
    const struct history_op *op = &ownership->history->ops[write];
    const uint32_t item = versions_named_item(ownership->history, op),
                   maker = group_by_operation(ownership, write);
    const struct call_groups *others =
        maker != OWNERSHIP_NONE ? &ownership->open_reads : &ownership->reads;
    numbers_lower(&from_ns, op->invoke_ns);
    struct read_list list = {.others = {find_read(ownership, others, item, item, from_ns),
                                        find_read(ownership, others, item, item, op->invoke_ns)}};
    if (maker != OWNERSHIP_NONE)
        list.own = (struct call_list){
            find_read(ownership, &ownership->own_reads, maker, item, from_ns),
            find_read(ownership, &ownership->own_reads, maker, item, op->invoke_ns)};
    return list;
}

bool ownership_has_created(const struct ownership *ownership, uint32_t write)
{
    if (ownership->made[write] == 0)
        return false;
    const struct versions_entry *all = ownership->history->versions->at,
                                *made = &all[ownership->made[write]];
    const struct history_op *op = &ownership->history->ops[write];
    const uint64_t parent = made->named ? op->value : made->parent;
    return !made->deletion && (parent == 0 || all[parent].deletion);
}
