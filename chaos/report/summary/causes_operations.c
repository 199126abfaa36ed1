/* SPDX-License-Identifier: Apache-2.0 */
/* Finds which operations or tables kept failing while others worked, and the operations that failed
 * after the Region's return. */

#include "chaos/checker/measure/measure.h"
#include "chaos/report/summary/causes.h"
#include "conflict/base/numbers.h"

enum { NAMED_MAX = 3 }; /* of the names that failed */

static bool has_failed(const struct operation *operation)
{
    return operation->outcome == OPERATION_FAILED || operation->outcome == OPERATION_REJECTED;
}

/* Only the load balancer's operations have a Region. Others follow the routing. */
static bool went_to_lost(const struct causes *causes, const struct operation *operation)
{
    if (causes->outcome->evidence->operations.source == OPERATIONS_OF_BALANCER)
        return operation->region == causes->lost;
    return causes->routing.drained_ns == 0 || operation->start_ns < causes->routing.drained_ns;
}

static bool never_worked(const struct causes_name *name)
{
    return name->tried_before > 0 && name->served_before == 0;
}

/* Whether the name still failed at this time, and that was too late. */
static bool is_late(const struct causes *causes, uint32_t name, uint64_t at_ns)
{
    const uint64_t recovery_ns = causes->outcome->operations.figures.names[name].recovery_ns;
    if (causes->names[name].failure.count == 0 || never_worked(&causes->names[name]))
        return false;
    return numbers_since(causes->outage.from_ns, at_ns) > causes->limit_ns
               ? recovery_ns > causes->limit_ns
               : recovery_ns == RECOVERY_NEVER && causes->unrecovered;
}

static void read_operation(struct causes *causes, const struct operation *operation)
{
    struct causes_name *name = &causes->names[operation->name];
    const uint32_t served = operation->outcome == OPERATION_OK ? operation->count : 0;
    if (operation->end_ns <= causes->outage.from_ns) {
        name->tried_before += operation->count;
        name->served_before += served;
        return;
    }
    name->served += operation->end_ns <= causes->outage.to_ns ? served : 0;
    if (has_failed(operation) && operation->start_ns >= name->failure.start_ns)
        name->failure = *operation;
    bool hangs = causes->unrecovered && operation->end_ns >= causes->outage.to_ns &&
                 failover_is_pause(operation->start_ns, causes->outage.to_ns);
    causes->waited_long |=
        went_to_lost(causes, operation) && (hangs || operation->wait_ns > causes->limit_ns);
}

void causes_read_operations(struct causes *causes)
{
    const struct operation_figures *found = &causes->outcome->operations;
    for (uint32_t i = 0; i < found->disturbance_count; i++)
        causes->unrecovered |= found->disturbances[i].unrecovered;
    operations_each(row, &causes->outcome->evidence->operations) {
        const struct operation operation = measure_operation(causes->outcome, row);
        if (operation.start_ns < causes->outage.to_ns)
            read_operation(causes, &operation);
    }
    for (uint32_t i = 0; i < found->naming.count; i++) {
        const struct operation *failure = &causes->names[i].failure;
        causes->failed_long |= is_late(causes, i, failure->end_ns) && went_to_lost(causes, failure);
    }
}

/* ---- One table ---- */

struct stayed { /* numbers of tables; 0: there is none */
    uint16_t table, other;
};

/* Finds a table whose writes failed and stayed, and another one whose writes moved. */
static struct stayed find_stayed(const struct outcome *outcome)
{
    struct stayed found = {0};
    for (uint32_t i = 1; i < outcome->table_count; i++) {
        const enum failover_conduct conduct = outcome->tables[i].worst_outage.conduct;
        if (conduct == FAILOVER_MOVED)
            found.other = (uint16_t)i;
        else if (conduct == FAILOVER_STAYED &&
                 !measure_waits_on_purpose(outcome, outcome->versions->names[i].text))
            found.table = (uint16_t)i;
    }
    found.table = found.other != 0 ? found.table : 0;
    return found;
}

/* A table was needed if its writes stayed, or if a Region has refused a request for lack of it. */
bool causes_of_replicas(const struct causes *causes)
{
    const struct outcome *outcome = causes->outcome;
    const struct evidence *evidence = outcome->evidence;
    const uint16_t stayed = find_stayed(outcome).table;
    bool found = false;
    for (uint32_t i = 0; i < evidence->table_count; i++) {
        const struct evidence_table *table = &evidence->tables[i];
        if (table->regions == UINT64_C(1) << causes->lost &&
            (strcmp(table->name, evidence->tally.unfound_table) == 0 ||
             (stayed != 0 && strcmp(table->name, outcome->versions->names[stayed].text) == 0)))
            found |= note_add(causes->summary, NOTE_CAUSE_NO_REPLICA, table->name,
                              facts_region(outcome, causes->lost)) != NULL;
    }
    return found;
}

static void add_table(const struct causes *causes, struct stayed stayed)
{
    const struct outcome *outcome = causes->outcome;
    const struct history_op *last = &(struct history_op){0};
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->table == stayed.table && op->region == causes->lost && failover_counts(op) &&
            !history_is_good(op) && op->invoke_ns >= last->invoke_ns)
            last = op;
    }
    note_add(causes->summary, NOTE_CAUSE_TABLE_STAYED, outcome->versions->names[stayed.table].text,
             facts_region(outcome, causes->lost), outcome->versions->names[stayed.other].text,
             last->reason == HISTORY_REASON_SERVER, last->reason > HISTORY_REASON_SERVER);
}

/* ---- One name ---- */

static bool kept_failing(const struct causes *causes, uint32_t name)
{
    return is_late(causes, name, causes->names[name].failure.start_ns);
}

/* Finds the busiest name that worked during the outage; or returns NULL. */
static const char *find_working(const struct causes *causes)
{
    const struct naming *naming = &causes->outcome->operations.naming;
    const char *working = NULL;
    uint64_t most = 0;
    for (uint32_t i = 0; i < naming->count; i++)
        if (causes->names[i].served > most && !kept_failing(causes, i)) {
            most = causes->names[i].served;
            working = naming->names[i];
        }
    return working;
}

static const char *error_of(const struct outcome *outcome, const struct operation *failure)
{
    return operation_texts_get(&outcome->evidence->operations.errors, failure->error);
}

static void add_name(const struct causes *causes, uint32_t name, const char *working,
                     struct stayed stayed)
{
    const struct outcome *outcome = causes->outcome;
    const struct operation *failure = &causes->names[name].failure;
    bool has_region = outcome->evidence->operations.source == OPERATIONS_OF_BALANCER;
    note_add(causes->summary, NOTE_CAUSE_NAME_FAILED, outcome->operations.naming.names[name],
             note_duration(failure->end_ns - causes->outage.from_ns),
             has_region ? facts_region(outcome, failure->region) : NULL, working,
             error_of(outcome, failure),
             stayed.table != 0 ? outcome->versions->names[stayed.table].text : NULL,
             facts_region(outcome, causes->lost));
}

/* A name that fails in the lost Region is to blame only if other work has left that Region. Else
 * the names that work may simply need no table. */
bool causes_of_names(const struct causes *causes)
{
    const struct outcome *outcome = causes->outcome;
    const struct naming *naming = &outcome->operations.naming;
    const struct stayed stayed = find_stayed(outcome);
    const char *working = find_working(causes);
    uint32_t named = 0, late = 0;
    for (uint32_t i = 0; i < naming->count && named < NAMED_MAX; i++) {
        const struct operation *failure = &causes->names[i].failure;
        if (never_worked(&causes->names[i]) && failure->count > 0)
            note_add(causes->summary, NOTE_CAUSE_NAME_NEVER_WORKED, naming->names[i]);
        if (causes->lacks_replica || causes->has_need || !kept_failing(causes, i) ||
            (went_to_lost(causes, failure) && !causes->own_failover))
            continue;
        late++;
        if (working != NULL) {
            add_name(causes, i, working, stayed);
            named++;
        } else if (stayed.table == 0 &&
                   outcome->evidence->operations.source == OPERATIONS_OF_BALANCER &&
                   failure->region != causes->lost) {
            causes_add_failed_elsewhere(causes, failure->region, error_of(outcome, failure));
        }
    }
    bool of_table = !causes->lacks_replica && named == 0 && stayed.table != 0 &&
                    (late > 0 || !outcome_has_operations(outcome));
    if (of_table)
        add_table(causes, stayed);
    return named > 0 || of_table || causes->lacks_replica || causes->has_need;
}

void causes_add_last_name(const struct causes *causes)
{
    const struct operation_figures *found = &causes->outcome->operations;
    const struct recovery_name *names = found->figures.names;
    uint32_t last = 0;
    uint64_t others_ns = 0;
    for (uint32_t i = 1; i < found->naming.count; i++) {
        const bool is_later = names[i].recovery_ns > names[last].recovery_ns;
        numbers_raise(&others_ns, names[is_later ? last : i].recovery_ns);
        last = is_later ? i : last;
    }
    if (found->naming.count > 1 && names[last].recovery_ns != RECOVERY_NEVER &&
        names[last].recovery_ns > others_ns + USER_PATIENCE_NS)
        note_add(causes->summary, NOTE_LAST_TO_RECOVER, found->naming.names[last],
                 note_duration(names[last].recovery_ns));
}

/* ---- After the return ---- */

void causes_of_failback(const struct causes *causes)
{
    const struct outcome *outcome = causes->outcome;
    struct operation all = {.start_ns = UINT64_MAX}; /* the failures, merged into one */
    operations_each(row, &outcome->evidence->operations) {
        const struct operation operation = measure_operation(outcome, row);
        if (operation.outcome != OPERATION_FAILED || operation.end_ns <= causes->outage.to_ns ||
            never_worked(&causes->names[operation.name]))
            continue;
        all.error = operation.end_ns > all.end_ns ? operation.error : all.error;
        all.count = (all.count + operation.count) & OPERATION_COUNT_MAX;
        numbers_lower(&all.start_ns, operation.start_ns);
        numbers_raise(&all.end_ns, operation.end_ns);
    }
    if (all.count > 0 && !causes->unrecovered &&
        (all.end_ns - all.start_ns > causes->limit_ns ||
         outcome->operations.figures.most.doubt == RECOVERY_UNSEEN))
        causes_add_early_failback(causes->summary, all);
}
