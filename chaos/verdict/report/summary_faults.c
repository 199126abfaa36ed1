/* SPDX-License-Identifier: Apache-2.0 */
/* The timeline: which faults struck, when they ended, and what else befell the cluster. Of many
 * faults it names the heaviest. Among equals in a running cluster it names the newest. */

#include "chaos/verdict/report/summary.h"

#include "conflict/base/alloc.h"
#include "conflict/base/array.h"

enum { NAMED_MAX = 4 };

static enum scenario_severity severity_of(const struct outcome_fault *fault)
{
    return scenario_verb_info(fault->verb)->phrase.severity;
}

static bool is_remedy(const struct outcome_fault *fault)
{
    return scenario_verb_has(fault->verb, VERB_ENDS_OTHERS);
}

static bool struck(const struct outcome_fault *fault)
{
    return !is_remedy(fault) && !fault->refused && fault->effective;
}

uint8_t summary_struck_region(const struct outcome *outcome)
{
    const struct outcome_fault *gravest = NULL;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if (struck(fault) && __builtin_popcountll(fault->regions) == 1 &&
            (gravest == NULL || severity_of(fault) > severity_of(gravest)))
            gravest = fault;
    }
    return gravest == NULL ? 0 : (uint8_t)__builtin_ctzll(gravest->regions);
}

/* ---- One fault ---- */

/* When all Regions of the fault had served again; 0: no events say so. */
static uint64_t back_ns(const struct outcome *outcome, const struct outcome_fault *fault)
{
    uint64_t down = fault->regions;
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        const struct outcome_event *event = &outcome->events[i];
        if (event->at_ns <= fault->from_ns || event->region >= SCENARIO_REGIONS_MAX ||
            strcmp(event->kind, "up") != 0)
            continue;
        down &= ~(UINT64_C(1) << event->region);
        if (down == 0)
            return event->at_ns;
    }
    return 0;
}

/* 0: it is not known, or has changed. */
static uint64_t delay_ns(const struct outcome *outcome, const struct outcome_fault *fault)
{
    const struct scenario_fault *asked = scenario_find_fault(outcome->scenario, fault->id);
    if (fault->verb != VERB_LINK_DELAY || fault->amended)
        return 0;
    return outcome->ongoing ? fault->setting * 1000000 : asked != NULL ? asked->delay_ns : 0;
}

static void add_fault(struct summary *summary, const struct outcome_fault *fault)
{
    static const struct scenario_phrase isolated = {"", " was isolated", SEVERITY_CUT_OFF};
    struct outcome *outcome = summary->outcome;
    const struct scenario_verb_info *verb = scenario_verb_info(fault->verb);
    bool alone = fault->verb == VERB_PARTITION && __builtin_popcountll(fault->regions) == 1;
    const struct scenario_phrase *phrase = alone ? &isolated : &verb->phrase;
    const char *target = outcome_regions_text(outcome, fault->regions); /* without witnesses */
    if (fault->target != NULL &&
        (scenario_verb_target(fault->verb) == TARGET_LINKS || *target == 0))
        target = fault->target;
    /* The evidence of these is the Region's own account of their effect. */
    bool tells = scenario_verb_has(fault->verb, VERB_STOPS_PART) ||
                 (fault->verb == VERB_KMS_DISABLE && fault->scope == NULL);
    const char *what =
        phrase->before != NULL && *target != 0
            ? outcome_text(outcome, "%s%s%s", phrase->before, target, phrase->after)
            : outcome_text(outcome, "%s%s%s", verb->name, *target != 0 ? " struck " : "", target);
    bool down = severity_of(fault) >= SEVERITY_DOWN;
    summary_date(
        summary, fault->from_ns,
        note_add(summary, NOTE_FAULT, verb->name, facts_regions_json(outcome, fault->regions), what,
                 note_duration(delay_ns(outcome, fault)), outcome_fault_scope(fault),
                 outcome->ongoing && fault->to_ns == 0 && !down, tells ? fault->evidence : NULL));
    uint64_t back = down ? back_ns(outcome, fault) : 0;
    if (back != 0)
        summary_date(summary, back,
                     note_add(summary, NOTE_BACK, facts_regions_json(outcome, fault->regions)));
    else if (fault->to_ns > fault->from_ns && !(down && !(fault->regions & ~outcome->down_regions)))
        summary_date(summary, fault->to_ns,
                     note_add(summary, NOTE_FAULT_ENDED, verb->name, target));
}

/* ---- Which faults are named ---- */

static bool is_split(const struct outcome_fault *fault)
{
    return fault->verb == VERB_RANGE_SPLIT || fault->verb == VERB_STREAM_SPLIT;
}

/* Between the beginnings of both. UINT64_MAX: the fault did not hold during the stall. */
static uint64_t distance_ns(const struct outcome_fault *fault, const struct failover_wait *stall)
{
    if (stall->kind == 0 || !struck(fault) || is_split(fault) ||
        (fault->to_ns != 0 && fault->to_ns < stall->from.at_ns))
        return UINT64_MAX;
    if (fault->from_ns <= stall->from.at_ns)
        return stall->from.at_ns - fault->from_ns;
    uint64_t after_ns = fault->from_ns - stall->from.at_ns;
    return after_ns < stall->ns ? after_ns : UINT64_MAX;
}

/* Of the faults that held during the longest outage, the gravest of those that began nearest to it.
 * NULL: there is none. */
static const struct outcome_fault *find_nearest(const struct outcome *outcome)
{
    const struct outcome_fault *nearest = NULL;
    uint64_t least_ns = UINT64_MAX;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        uint64_t ns = distance_ns(fault, &outcome->failover.standstill.most);
        if (ns < least_ns ||
            (nearest != NULL && ns == least_ns && severity_of(fault) > severity_of(nearest))) {
            nearest = fault;
            least_ns = ns;
        }
    }
    return nearest;
}

/* 0 for a fault that did not strike. The first test that holds gives the weight. */
static size_t weigh(const struct outcome *outcome, const struct outcome_fault *fault,
                    const struct outcome_fault *nearest)
{
    const bool tests[] = {severity_of(fault) == SEVERITY_WIPED,
                          fault == nearest,
                          severity_of(fault) == SEVERITY_DOWN,
                          severity_of(fault) == SEVERITY_CUT_OFF,
                          distance_ns(fault, &outcome->failover.standstill.most) != UINT64_MAX,
                          scenario_verb_has(fault->verb, VERB_STOPS_PART),
                          !is_split(fault),
                          true};
    const bool *first = memchr(tests, true, sizeof(tests));
    return struck(fault) ? array_len(tests) - (size_t)(first - tests) : 0;
}

/* Returns how many have struck. */
static uint32_t add_faults(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct outcome_fault *nearest = find_nearest(outcome);
    size_t *weights cleanup(array_free) = xcalloc(outcome->fault_count + 1, sizeof(*weights));
    uint32_t named = 0, others = 0, wipes = 0, count = outcome->fault_count;
    for (uint32_t i = 0; i < count; i++)
        weights[i] = weigh(outcome, &outcome->faults[i], nearest);
    for (; named < NAMED_MAX; named++) {
        uint32_t best = count;
        for (uint32_t i = 0; i < count; i++)
            best = weights[i] + (weights[i] > 0 && outcome->ongoing) > weights[best] ? i : best;
        if (best == count)
            break;
        add_fault(summary, &outcome->faults[best]);
        weights[best] = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        others += weights[i] > 0;
        wipes += weights[i] > 0 && severity_of(&outcome->faults[i]) == SEVERITY_WIPED;
    }
    note_add(summary, NOTE_MORE_FAULTS, others, wipes);
    return named + others;
}

/* ---- Other events ---- */

/* The effects that a fault's name does not tell, once for each Region. */
static void add_losses(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    uint64_t told[OUTCOME_LOSS_WHY_COUNT] = {[OUTCOME_LOSS_WIPED] = UINT64_MAX};
    for (uint32_t i = 0; i < outcome->disk_loss_count; i++) {
        const struct outcome_loss *loss = &outcome->disk_losses[i];
        if (loss->why != OUTCOME_LOSS_DOWN && !(told[loss->why] >> loss->region & 1))
            summary_date(summary, loss->at_ns,
                         note_add(summary, NOTE_DATA_LOST, facts_region(outcome, loss->region),
                                  outcome_loss_text(loss->why), facts_disk_losses[loss->why]));
        told[loss->why] |= UINT64_C(1) << loss->region;
    }
    uint64_t down = outcome->began_ns != 0 ? outcome->down_regions : 0;
    summary_date(summary, outcome->ended_ns,
                 note_add(summary, NOTE_STILL_DOWN, facts_regions_json(outcome, down)));
}

/* The latest ones. Returns whether there are any. */
static bool add_events(struct summary *summary, const char *kind)
{
    const struct outcome *outcome = summary->outcome;
    uint32_t count = 0;
    for (uint32_t i = outcome->event_count; i-- > 0;) {
        const struct outcome_event *event = &outcome->events[i];
        if (strcmp(event->kind, kind) == 0 && count++ < NAMED_MAX)
            summary_date(summary, event->at_ns,
                         note_add(summary,
                                  strcmp(kind, "move") == 0 ? NOTE_HOME_MOVED : NOTE_CLUSTER_EVENT,
                                  event->text, kind));
    }
    note_add(summary, NOTE_MORE_EVENTS, count > NAMED_MAX ? count - NAMED_MAX : 0, kind);
    return count > 0;
}

bool summary_faults(struct summary *summary)
{
    static const char *const kinds[] = {"denied", "allowed", "denying", "move", "moving"};
    const struct outcome *outcome = summary->outcome;
    bool any = add_faults(summary) > 0, key_struck = false;
    uint32_t duds = 0;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        duds += !struck(&outcome->faults[i]) && !is_remedy(&outcome->faults[i]);
        key_struck |= struck(&outcome->faults[i]) && outcome->faults[i].verb == VERB_KMS_DISABLE;
    }
    any |= note_add(summary, NOTE_IDLE_FAULTS, duds) != NULL;
    for (size_t i = 0; i < array_len(kinds); i++) /* the fence of a move refuses writes */
        any |= add_events(summary, kinds[i]);
    add_events(summary, "ranges");
    if (!key_struck && outcome_has_event(outcome, OUTCOME_AWS_KEY))
        any = note_add(summary, NOTE_KEY_UNUSABLE) != NULL;
    if (!any)
        note_add(summary,
                 outcome_has_event(outcome, OUTCOME_AWS_UNSEEN) ? NOTE_DAX_STOPPED : NOTE_NO_FAULT);
    add_losses(summary);
    summary_events(summary, OUTCOME_FAULT_ENDED, NOTE_COMMAND_MET_FAULT);
    summary_events(summary, OUTCOME_FAULT_MET, NOTE_COMMAND_MET_FAULT);
    return any || outcome->disk_loss_count > 0;
}
