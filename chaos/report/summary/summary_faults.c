/* SPDX-License-Identifier: Apache-2.0 */
/* The timeline: which faults struck, when they ended, and what else befell the cluster. Of many
 * faults it names the heaviest. Among equals in a running cluster it names the newest. */

#include "chaos/report/summary/summary.h"

#include "chaos/checker/checks/checks.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/checker/measure/overwrites.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/numbers.h"

enum { NAMED_MAX = 4 };

static enum scenario_severity severity_of(const struct evidence_fault *fault)
{
    return scenario_verb_info(fault->verb)->phrase.severity;
}

static bool is_remedy(const struct evidence_fault *fault)
{
    return scenario_verb_has(fault->verb, VERB_ENDS_OTHERS);
}

static bool struck(const struct evidence_fault *fault)
{
    return !is_remedy(fault) && !fault->refused && fault->effective;
}

uint8_t summary_struck_region(const struct outcome *outcome)
{
    const struct evidence_fault *gravest = NULL;
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        if (struck(fault) && __builtin_popcountll(fault->regions) == 1 &&
            (gravest == NULL || severity_of(fault) > severity_of(gravest)))
            gravest = fault;
    }
    return gravest == NULL ? 0 : (uint8_t)__builtin_ctzll(gravest->regions);
}

bool summary_has_fault(const struct outcome *outcome, enum scenario_verb verb)
{
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++)
        if (outcome->evidence->faults[i].verb == verb && struck(&outcome->evidence->faults[i]))
            return true;
    return false;
}

/* ---- One fault ---- */

/* Returns when a Region that came up at this time took writes; INCIDENT_LASTS: not yet. Polling
 * sees the end of a refill late, so an acknowledged write ends it too. */
static uint64_t writable_ns(const struct outcome *outcome, uint8_t region, uint64_t up_ns)
{
    const struct incident *refill = incidents_find(&outcome->evidence->incidents, INCIDENT_REFILL,
                                                   UINT64_C(1) << region, up_ns);
    if (refill == NULL || refill->to_ns <= up_ns)
        return up_ns;
    uint64_t at_ns = refill->to_ns;
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->region == region && op->return_ns > up_ns && op->outcome == HISTORY_OK &&
            failover_is_write(op))
            numbers_lower(&at_ns, op->return_ns);
    }
    return at_ns;
}

/* When all Regions of the fault had served again; 0: no events say so. */
static uint64_t back_ns(const struct outcome *outcome, const struct evidence_fault *fault)
{
    uint64_t down = fault->regions, at_ns = 0;
    for (uint32_t i = 0; i < outcome->evidence->event_count; i++) {
        const struct evidence_event *event = &outcome->evidence->events[i];
        if (event->at_ns <= fault->from_ns || event->region >= SCENARIO_REGIONS_MAX ||
            strcmp(event->kind, "up") != 0)
            continue;
        if (down >> event->region & 1)
            numbers_raise(&at_ns, writable_ns(outcome, event->region, event->at_ns));
        down &= ~(UINT64_C(1) << event->region);
        if (down == 0)
            return at_ns == INCIDENT_LASTS ? 0 : at_ns;
    }
    return 0;
}

/* 0: it is not known, or has changed. */
static uint64_t delay_ns(const struct outcome *outcome, const struct evidence_fault *fault)
{
    const struct scenario_fault *asked = scenario_find_fault(outcome->scenario, fault->id);
    if ((fault->verb != VERB_LINK_DELAY && fault->verb != VERB_REPLICATION_LAG) || fault->amended)
        return 0;
    return outcome->evidence->unscripted ? fault->setting * 1000000
           : asked != NULL               ? asked->delay_ns
                                         : 0;
}

/* Chooses the words around a fault's target. A run does not save the `how` of a command's fault. */
static const struct scenario_phrase *phrase_of(const struct outcome *outcome,
                                               const struct evidence_fault *fault)
{
    static const struct scenario_phrase isolated = {"", .after = " was isolated"};
    static const struct scenario_phrase blocked = {"clients were blocked from ", .after = ""};
    static const struct scenario_phrase blocks[] = {
        [SCENARIO_BLACKHOLE] = {"", .after = " began to drop its clients' packets"},
        [SCENARIO_REFUSE] = {"", .after = " began to refuse new connections"},
        [SCENARIO_RESET] = {"", .after = " reset its clients' connections"},
        [SCENARIO_STALL] = {"", .after = " began to stall its responses"}};
    const struct scenario_phrase *usual = &scenario_verb_info(fault->verb)->phrase;
    if (fault->verb == VERB_PARTITION && __builtin_popcountll(fault->regions) == 1)
        return &isolated;
    if (fault->verb != VERB_CLIENT_BLOCK)
        return usual;
    const struct scenario_fault *asked = scenario_find_fault(outcome->scenario, fault->id);
    uint64_t how = outcome->evidence->unscripted ? fault->setting
                   : asked != NULL               ? asked->how
                                                 : UINT64_MAX;
    return how == SCENARIO_CUT ? usual : how < array_len(blocks) ? &blocks[how] : &blocked;
}

static void add_fault(struct summary *summary, const struct evidence_fault *fault)
{
    struct outcome *outcome = summary->outcome;
    const struct scenario_verb_info *verb = scenario_verb_info(fault->verb);
    const struct scenario_phrase *phrase = phrase_of(outcome, fault);
    const char *target = evidence_regions_text(outcome->evidence, fault->regions,
                                               &outcome->arena); /* without witnesses */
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
    summary_date(summary, fault->from_ns,
                 note_add(summary, NOTE_FAULT, verb->name,
                          facts_regions_json(outcome, fault->regions), what,
                          note_duration(delay_ns(outcome, fault)), evidence_fault_scope(fault),
                          outcome->evidence->unsettled && fault->to_ns == 0 && !down,
                          tells ? fault->evidence : NULL));
    uint64_t back = down ? back_ns(outcome, fault) : 0;
    if (back != 0)
        summary_date(summary, back,
                     note_add(summary, NOTE_BACK, facts_regions_json(outcome, fault->regions)));
    else if (fault->to_ns > fault->from_ns &&
             !(down && !(fault->regions & ~outcome->evidence->down_regions)))
        summary_date(summary, fault->to_ns,
                     note_add(summary, NOTE_FAULT_ENDED, verb->name, target));
}

/* ---- Which faults are named ---- */

static bool is_split(const struct evidence_fault *fault)
{
    return fault->verb == VERB_RANGE_SPLIT || fault->verb == VERB_STREAM_SPLIT;
}

/* Between the beginnings of both. UINT64_MAX: the fault did not hold during the longest wait. */
static uint64_t distance_ns(const struct outcome *outcome, const struct evidence_fault *fault)
{
    const struct user_span wait = measure_longest_wait(outcome);
    if (user_span_ns(wait) == 0 || !struck(fault) || is_split(fault) ||
        (fault->to_ns != 0 && fault->to_ns < wait.from_ns))
        return UINT64_MAX;
    if (fault->from_ns <= wait.from_ns)
        return wait.from_ns - fault->from_ns;
    return fault->from_ns < wait.to_ns ? fault->from_ns - wait.from_ns : UINT64_MAX;
}

/* Of the faults that held during the longest outage, the gravest of those that began nearest to it.
 * NULL: there is none. */
static const struct evidence_fault *find_nearest(const struct outcome *outcome)
{
    const struct evidence_fault *nearest = NULL;
    uint64_t least_ns = UINT64_MAX;
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        uint64_t ns = distance_ns(outcome, fault);
        if (ns < least_ns ||
            (nearest != NULL && ns == least_ns && severity_of(fault) > severity_of(nearest))) {
            nearest = fault;
            least_ns = ns;
        }
    }
    return nearest;
}

/* 0 for a fault that did not strike. The first test that holds gives the weight. */
static size_t weigh(const struct outcome *outcome, const struct evidence_fault *fault,
                    const struct evidence_fault *nearest)
{
    const bool tests[] = {severity_of(fault) == SEVERITY_WIPED,
                          fault == nearest,
                          severity_of(fault) == SEVERITY_DOWN,
                          severity_of(fault) == SEVERITY_CUT_OFF,
                          distance_ns(outcome, fault) != UINT64_MAX,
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
    const struct evidence *evidence = outcome->evidence;
    const struct evidence_fault *nearest = find_nearest(outcome);
    size_t *weights cleanup(array_free) = xcalloc(evidence->fault_count + 1, sizeof(*weights));
    uint32_t named = 0, others = 0, wipes = 0, count = evidence->fault_count;
    for (uint32_t i = 0; i < count; i++)
        weights[i] = weigh(outcome, &evidence->faults[i], nearest);
    for (; named < NAMED_MAX; named++) {
        uint32_t best = count;
        for (uint32_t i = 0; i < count; i++)
            best = weights[i] + (weights[i] > 0 && evidence->ongoing) > weights[best] ? i : best;
        if (best == count)
            break;
        add_fault(summary, &evidence->faults[best]);
        weights[best] = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        others += weights[i] > 0;
        wipes += weights[i] > 0 && severity_of(&evidence->faults[i]) == SEVERITY_WIPED;
    }
    note_add(summary, NOTE_MORE_FAULTS, others, wipes);
    return named + others;
}

/* ---- When writes were overwritten ---- */

/* With several outages, the greatest value counts. FAILBACK is AFTER, in the Region that returned.
 */
enum period { PERIOD_UNKNOWN, PERIOD_BEFORE, PERIOD_AFTER, PERIOD_FAILBACK, PERIOD_DURING };

/* Places an overwrite in the time of one outage. A Region serves a little before its return is
 * recorded, so a write that a dead Region took belongs to the nearer end. */
static enum period period_of(struct overwrite overwrite, const struct evidence_fault *outage,
                             uint64_t end_ns)
{
    uint64_t from_ns = outage->from_ns;
    bool there = overwrite.region < SCENARIO_REGIONS_MAX &&
                 outage->regions == UINT64_C(1) << overwrite.region;
    if (there && scenario_verb_has(outage->verb, VERB_KILLS) && end_ns != UINT64_MAX)
        from_ns = end_ns = from_ns + numbers_since(from_ns, end_ns) / 2;
    if (overwrite.at_ns < from_ns)
        return overwrite.at_ns == 0 ? PERIOD_UNKNOWN : PERIOD_BEFORE;
    return overwrite.at_ns < end_ns ? PERIOD_DURING : there ? PERIOD_FAILBACK : PERIOD_AFTER;
}

void summary_overwrites(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct missing_writes *missing = &outcome->missing;
    struct overwrite *overwrites cleanup(array_free) = overwrites_new(outcome);
    uint64_t *periods cleanup(array_free) = xcalloc(missing->count, sizeof(*periods));
    uint32_t counts[PERIOD_DURING + 1] = {0};
    for (uint32_t i = 0; i < outcome->evidence->fault_count && missing->count > 0; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        if (!struck(fault) || severity_of(fault) < SEVERITY_CUT_OFF)
            continue;
        uint64_t back = severity_of(fault) >= SEVERITY_DOWN ? back_ns(outcome, fault) : 0;
        uint64_t end_ns = back != 0 ? back : fault->to_ns != 0 ? fault->to_ns : UINT64_MAX;
        for (uint32_t j = 0; j < missing->count; j++)
            numbers_raise(&periods[j], period_of(overwrites[j], fault, end_ns));
    }
    for (uint32_t i = 0; i < missing->count; i++)
        counts[periods[i]] += lost_is_in(&missing->at[i], LOST_OVERWRITTEN);
    uint32_t after = counts[PERIOD_AFTER] + counts[PERIOD_FAILBACK];
    json_t *note =
        note_add(summary, NOTE_OVERWRITTEN_WHEN,
                 counts[PERIOD_BEFORE] + counts[PERIOD_DURING] + after, counts[PERIOD_BEFORE],
                 counts[PERIOD_DURING], after, counts[PERIOD_UNKNOWN], counts[PERIOD_FAILBACK]);
    if (outcome_has_check(outcome, CHECK_OVERWRITES) &&
        outcome->findings[CHECK_OVERWRITES].count == 0)
        json_object_del(note, "advice"); /* the check has found them harmless */
}

/* ---- Other events ---- */

/* The effects that a fault's name does not tell, once for each Region. */
static void add_losses(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct evidence *evidence = outcome->evidence;
    uint64_t told[EVIDENCE_LOSS_WHY_COUNT] = {[EVIDENCE_LOSS_WIPED] = UINT64_MAX};
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++) {
        const struct evidence_loss *loss = &evidence->disk_losses[i];
        if (loss->why != EVIDENCE_LOSS_DOWN && !(told[loss->why] >> loss->region & 1))
            summary_date(summary, loss->at_ns,
                         note_add(summary, NOTE_DATA_LOST, facts_region(outcome, loss->region),
                                  evidence_loss_text(loss->why), evidence_loss_names[loss->why]));
        told[loss->why] |= UINT64_C(1) << loss->region;
    }
    /* With --until, a Region that is down now may have been up at the end of the span. */
    uint64_t down = evidence->began_ns != 0 && evidence->later_ns == 0 ? evidence->down_regions : 0;
    summary_date(summary, evidence->ended_ns,
                 note_add(summary, NOTE_STILL_DOWN, facts_regions_json(outcome, down)));
}

/* The latest ones. Returns whether there are any. */
static bool add_events(struct summary *summary, const char *kind)
{
    const struct outcome *outcome = summary->outcome;
    uint32_t count = 0;
    for (uint32_t i = outcome->evidence->event_count; i-- > 0;) {
        const struct evidence_event *event = &outcome->evidence->events[i];
        if (strcmp(event->kind, kind) == 0 && count++ < NAMED_MAX)
            summary_date(summary, event->at_ns,
                         note_add(summary,
                                  strcmp(kind, "move") == 0 ? NOTE_HOME_MOVED : NOTE_CLUSTER_EVENT,
                                  event->text, kind));
    }
    note_add(summary, NOTE_MORE_EVENTS, count > NAMED_MAX ? count - NAMED_MAX : 0, kind);
    return count > 0;
}

/* Names the latest fault of a user's proxy, and the latest large step of the clock. Returns whether
 * there was such a fault. */
static bool add_incidents(struct summary *summary)
{
    const struct evidence *evidence = summary->outcome->evidence;
    const struct incident *proxy = NULL, *step = NULL;
    incidents_each(each, &evidence->incidents) {
        if (each->from_ns > evidence->ended_ns)
            continue;
        if (each->kind == INCIDENT_PROXY_FAULT || each->kind == INCIDENT_PROXY_DELAY)
            proxy = each;
        else if (each->kind == INCIDENT_CLOCK_STEP && each->amount_ns / (int64_t)RTO_HUNG_NS != 0)
            step = each;
    }
    if (proxy != NULL)
        summary_date(summary, proxy->from_ns, note_add(summary, NOTE_PROXY_CHANGED));
    if (step != NULL)
        summary_date(summary, step->from_ns,
                     note_add(summary, NOTE_CLOCK_STEPPED,
                              note_duration(step->amount_ns > 0 ? (uint64_t)step->amount_ns : 0),
                              note_duration(step->amount_ns < 0 ? -(uint64_t)step->amount_ns : 0)));
    return proxy != NULL;
}

static void add_steps(struct summary *summary)
{
    const struct evidence *evidence = summary->outcome->evidence;
    for (uint32_t i = 0; i < evidence->event_count; i++) {
        const struct evidence_event *event = &evidence->events[i];
        if (strcmp(event->kind, REPORT_STEP_BEGAN) == 0)
            summary_date(summary, event->at_ns, note_add(summary, NOTE_STEP_BEGAN, event->text));
        else if (strcmp(event->kind, REPORT_STEP_ENDED) == 0)
            summary_date(summary, event->at_ns, note_add(summary, NOTE_STEP_ENDED, event->text));
        else if (strcmp(event->kind, REPORT_STEP_FAILED) == 0)
            summary_date(summary, event->at_ns, note_add(summary, NOTE_STEP_FAILED, event->text));
        else if (strcmp(event->kind, REPORT_STEP_STOPPED) == 0)
            summary_date(summary, event->at_ns, note_add(summary, NOTE_STEP_STOPPED, event->text));
    }
}

bool summary_faults(struct summary *summary)
{
    static const char *const kinds[] = {"denied", "allowed", "denying", "move", "moving"};
    const struct evidence *evidence = summary->outcome->evidence;
    bool any = add_faults(summary) > 0, key_struck = false;
    uint32_t duds = 0;
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        duds += !struck(&evidence->faults[i]) && !is_remedy(&evidence->faults[i]);
        key_struck |= struck(&evidence->faults[i]) && evidence->faults[i].verb == VERB_KMS_DISABLE;
    }
    any |= note_add(summary, NOTE_IDLE_FAULTS, duds) != NULL;
    for (size_t i = 0; i < array_len(kinds); i++) /* the fence of a move refuses writes */
        any |= add_events(summary, kinds[i]);
    add_events(summary, "ranges");
    add_steps(summary);
    any |= add_incidents(summary);
    if (!key_struck && evidence_has_event(evidence, EVIDENCE_AWS_KEY))
        any = note_add(summary, NOTE_KEY_UNUSABLE) != NULL;
    if (!any)
        note_add(summary, evidence_has_event(evidence, EVIDENCE_AWS_UNSEEN) ? NOTE_DAX_STOPPED
                                                                            : NOTE_NO_FAULT);
    add_losses(summary);
    summary_events(summary, EVIDENCE_FAULT_ENDED, NOTE_COMMAND_MET_FAULT);
    summary_events(summary, EVIDENCE_FAULT_MET, NOTE_COMMAND_MET_FAULT);
    return any || evidence->disk_loss_count > 0;
}
