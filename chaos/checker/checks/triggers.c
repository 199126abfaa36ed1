/* SPDX-License-Identifier: Apache-2.0 */
/* The check `triggers`: each change that passes a function's filter is handled, and in only one
 * Region. Changes that were stranded, or whose triggers were lost with a Region's data, are the
 * price of an eventual table. */

#include "chaos/checker/checks/checks.h"
#include "conflict/base/array.h"
#include "conflict/base/numbers.h"

#define FILTER_ADVICE                                                                              \
    "Each Region's stream carries the writes of all Regions. So store AWS_REGION in an attribute " \
    "of each item, and filter each Region's trigger on that attribute."

struct trigger_damage { /* changes, but `new_twice` counts items */
    uint64_t never, several, new_twice, elsewhere;
    uint64_t stranded_never, stranded_several; /* further changes, which fail nothing */
    bool failed; /* a trigger has taken one of the `never`, so its calls have not succeeded */
};

static bool is_excused(const struct evidence *evidence, const struct evidence_change *change)
{
    const struct stranded_write write = {.began_ns = change->made_ns,
                                         .lacked_ns = change->arrived_ns != 0 ? change->arrived_ns
                                                                              : UINT64_MAX,
                                         .region = change->region};
    return change->region != SCENARIO_REGION_NONE &&
           stranded_by_fault(evidence, write, UINT64_MAX, false);
}

/* Whether the change still waited for a trigger that was then lost with its Region's data. */
static bool has_lost_trigger(const struct evidence *evidence,
                             const struct evidence_function *function,
                             const struct evidence_change *change)
{
    uint64_t lost = 0;
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++) {
        const struct evidence_loss *loss = &evidence->disk_losses[i];
        if (evidence_loss_is_total(loss) && change->made_ns <= loss->at_ns)
            lost |= UINT64_C(1) << loss->region;
    }
    return !change->discarded && (lost & function->regions) != 0 && (change->takers & ~lost) == 0;
}

/* Counts the items that different changes have made new in two Regions, with no deletion between
 * them. */
static uint64_t count_new_twice(const struct evidence *evidence,
                                const struct evidence_function *function)
{
    uint64_t count = 0, regions = 0;
    bool counted = false;
    for (uint32_t i = 0; i < function->change_count; i++) {
        const struct evidence_change *change = &function->changes[i];
        const bool first = i == 0 || change->item != change[-1].item;
        counted &= !first;
        regions = first || change->removal ? 0 : regions;
        if (counted || change->as_new == 0 || is_excused(evidence, change))
            continue;
        counted = regions != 0 && __builtin_popcountll(regions | change->as_new) > 1;
        count += counted;
        regions |= change->as_new;
    }
    return count;
}

struct strong_write {
    uint64_t log_index;
    uint32_t partition;
    uint8_t region;
};

static int place_order(const void *a, const void *b)
{
    const struct strong_write *x = a, *y = b;
    return x->partition != y->partition ? numbers_order(x->partition, y->partition)
                                        : numbers_order(x->log_index, y->log_index);
}

/* Lists the journal's writes to a strong table by their places, because its stream does not say
 * which Region took a write. The caller frees the list. */
static struct strong_write *list_strong_writes(const struct evidence *evidence, const char *table,
                                               uint32_t *ret_count)
{
    const struct versions *versions = evidence->versions;
    struct strong_write *writes = xcalloc(versions != NULL ? versions->count : 1, sizeof(*writes));
    const uint16_t name = versions != NULL ? versions_find_name(versions, bytes_text(table)) : 0;
    uint32_t count = 0;
    for (uint32_t i = 1; name != 0 && i < versions->count; i++) {
        const struct versions_entry *entry = &versions->at[i];
        if (entry->named && entry->mode == VERSIONS_STRONG &&
            evidence->history.ops[entry->op].table == name)
            writes[count++] =
                (struct strong_write){entry->version.seq, versions->items[entry->item].partition,
                                      history_writer(&evidence->history.ops[entry->op])};
    }
    qsort(writes, count, sizeof(*writes), place_order);
    *ret_count = count;
    return writes;
}

/* Returns the Regions that have served users. Only a service's requests tell that. */
static uint64_t find_used_regions(const struct evidence *evidence)
{
    const struct operation_log *requests = evidence_requests(evidence);
    uint64_t used = requests->source == OPERATIONS_OF_BALANCER ? 0 : UINT64_MAX;
    operations_each(row, requests)
        used |= (uint64_t)(row->outcome == OPERATION_OK) << row->region;
    return used;
}

/* Counts the changes made outside a failing Region, if the function handled none of them, and some
 * of that Region's own. Leaves out a Region without users, because the filter may be meant to skip
 * all that is written there, such as heartbeats. */
static uint64_t count_ignored_elsewhere(const struct evidence *evidence,
                                        const struct evidence_function *function)
{
    uint64_t made[SCENARIO_REGIONS_MAX] = {0}, served = 0;
    const uint64_t used = find_used_regions(evidence);
    uint32_t write_count;
    struct strong_write *writes cleanup(array_free) =
        list_strong_writes(evidence, function->table, &write_count);
    for (uint32_t i = 0; i < function->change_count; i++) {
        const struct evidence_change *change = &function->changes[i];
        const struct strong_write place = {change->log_index, .partition = change->partition};
        const struct strong_write *write =
            bsearch(&place, writes, write_count, sizeof(*writes), place_order);
        const uint8_t region = write != NULL ? write->region : change->region;
        if (region == SCENARIO_REGION_NONE || change->made_ns <= evidence->began_ns)
            continue;
        made[region] += !change->never; /* that one is a problem of its own */
        served |= (uint64_t)(change->handlers != 0) << region;
    }
    for (uint32_t i = 0; i < evidence->fault_count && served != 0; i++) {
        const struct evidence_fault *fault = &evidence->faults[i];
        uint64_t count = 0;
        for (uint8_t region = 0; region < SCENARIO_REGIONS_MAX; region++)
            count += (used & ~fault->regions) >> region & 1 ? made[region] : 0;
        if (!fault->refused && (served & ~fault->regions) == 0 && count > 0)
            return count;
    }
    return 0;
}

/* Whether a trigger of the function, or of an unknown one, did not run. It may be the one that
 * would have handled a change. */
static bool lacks_trigger(const struct evidence *evidence, const char *name)
{
    for (uint32_t i = 0; i < evidence->function_count; i++) {
        const struct evidence_function *other = &evidence->functions[i];
        if (other->table == NULL && (other->name == NULL || strcmp(other->name, name) == 0))
            return true;
    }
    return false;
}

static struct trigger_damage count_damage(const struct evidence *evidence,
                                          const struct evidence_function *function)
{
    struct trigger_damage damage = {.new_twice = count_new_twice(evidence, function),
                                    .elsewhere = count_ignored_elsewhere(evidence, function)};
    for (uint32_t i = 0; i < function->change_count; i++) {
        const struct evidence_change *change = &function->changes[i];
        const bool never = change->never && !has_lost_trigger(evidence, function, change);
        const bool several = __builtin_popcountll(change->handlers) > 1;
        if ((never || several) && is_excused(evidence, change)) {
            damage.stranded_never += never;
            damage.stranded_several += several;
        } else {
            damage.never += never;
            damage.several += several;
            damage.failed |= never && change->takers != 0;
        }
    }
    if (lacks_trigger(evidence, function->name) && !damage.failed)
        damage.never = damage.elsewhere = 0;
    return damage;
}

static void add_damage(struct check_finding *finding, const struct evidence_function *function)
{
    struct outcome *outcome = finding->outcome;
    const struct trigger_damage damage = count_damage(outcome->evidence, function);
    const char *twice = outcome_text(outcome, "%s" CHECK_TWICE_SUFFIX, function->name);
    const struct {
        uint64_t count, stranded;
        enum scenario_metric metric; /* a threshold on it replaces this part */
        const char *verb, *noun, *rest, *advice, *narrower;
    } parts[] = {
        {damage.never, damage.stranded_never, METRIC_NEVER_HANDLED, "never handled", "change", "",
         damage.failed ? "The function failed when it was called. If it runs from your template, "
                         "see its errors in functions-REGION.log in the outage's folder."
                       : "Give the function a trigger in each Region.",
         NULL},
        {damage.several, damage.stranded_several, METRIC_HANDLED_TWICE, "handled", "change",
         " more than once, in different Regions", FILTER_ADVICE, twice},
        {damage.new_twice, 0, SCENARIO_METRIC_COUNT, "handled", "item", " as new in two Regions",
         "Create each item in one Region only, as with home rules, or make the function "
         "idempotent.",
         twice},
        {damage.elsewhere, 0, SCENARIO_METRIC_COUNT,
         "handled the failing Region's changes, but not the", "change", " made elsewhere",
         FILTER_ADVICE, NULL}};
    for (size_t i = 0; i < array_len(parts); i++) {
        if (parts[i].count == 0 || outcome_has_threshold(outcome, parts[i].metric))
            continue;
        const char *text =
            outcome_text(outcome, "Function %s %s %s of table %s%s.", function->name, parts[i].verb,
                         text_counted(parts[i].count + parts[i].stranded, parts[i].noun).text,
                         function->table, parts[i].rest);
        if (parts[i].stranded > 0)
            text = outcome_text(outcome,
                                "%s The check allows %s of them, which the outage had stranded, "
                                "but not the other %s.",
                                text, text_count(parts[i].stranded).text,
                                text_count(parts[i].count).text);
        check_add(finding, (struct check_problem){CHECK_FAILED, function->name, parts[i].count,
                                                  text, parts[i].advice, .metric = parts[i].metric,
                                                  .narrower = parts[i].narrower});
    }
}

static void add_gap(struct check_finding *finding, const char *name, const char *gap,
                    const char *advice)
{
    const char *text =
        outcome_text(finding->outcome, "It is unknown whether %s%s handled each change once: %s.",
                     name != NULL ? "function " : "a function", name != NULL ? name : "", gap);
    check_add(finding, (struct check_problem){CHECK_UNKNOWN, name, .text = text, .advice = advice,
                                              .metric = SCENARIO_METRIC_COUNT});
}

static void add_held_up(struct check_finding *finding)
{
    blames_each(blame, finding->outcome)
        if (blame->victim == BLAME_TRIGGER && blame->function != NULL)
            check_add(finding, (struct check_problem){
                                   CHECK_FAILED, blame->function,
                                   .text = outcome_text(
                                       finding->outcome,
                                       "Function %s failed at a change, and did not handle it "
                                       "during the outage.",
                                       blame->function),
                                   .metric = SCENARIO_METRIC_COUNT, .cause = CHECK_CAUSE_HELD_UP});
}

void check_of_triggers(struct check_finding *finding)
{
    const struct evidence *evidence = finding->outcome->evidence;
    if (!evidence->lists_functions && evidence->scenario->cluster.functions.count > 0)
        add_gap(finding, NULL, "this run did not record its triggers' calls", "Run it again.");
    add_held_up(finding);
    for (uint32_t i = 0; i < evidence->function_count; i++) {
        const struct evidence_function *function = &evidence->functions[i];
        finding->checked += function->change_count;
        if (function->change_count > 0)
            add_damage(finding, function);
        if (function->gap != NULL)
            add_gap(finding, function->name, function->gap,
                    function->table == NULL
                        ? "The run's log says why. If only a deployment knows the stream, give the "
                          "trigger the ARN "
                          "arn:aws:dynamodb:REGION:ACCOUNT:table/NAME/stream/latest. If the "
                          "function has no code here, add `functions: [NAME=URL]`, or NAME=none to "
                          "skip its calls."
                        : "Leave the triggers and the streams unchanged while the drill runs.");
    }
}
