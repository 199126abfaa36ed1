/* SPDX-License-Identifier: Apache-2.0 */
/* The first part of the summary: which faults struck, and when. Of many faults it names three, and
 * chooses them by weigh(). Among equals in a running cluster it names the newest,
 * and the moves of homes too, because their fences refuse writes. */

#include "chaos/report/summary.h"

#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"

enum { NAMED_MAX = 3, DENIAL_EVENTS_MAX = 12 /* each table's denial has up to three */ };

static const struct scenario_phrase *phrase_of(const struct outcome_fault *fault)
{
    return &scenario_verb_info(fault->verb)->phrase;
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
            (gravest == NULL || phrase_of(fault)->severity > phrase_of(gravest)->severity))
            gravest = fault;
    }
    return gravest == NULL ? 0 : (uint8_t)__builtin_ctzll(gravest->regions);
}

struct phrase summary_moment(const struct outcome *outcome, uint64_t at_ns)
{
    return outcome->ongoing
               ? text_clock(facts_wall_ms(outcome, at_ns))
               : text_phrase("%.1f s", (double)(int64_t)(at_ns - outcome->began_ns) / 1e9);
}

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

static void say_end(const struct outcome *outcome, const struct outcome_fault *fault,
                    struct buf *to)
{
    bool down = phrase_of(fault)->severity >= SEVERITY_DOWN;
    uint64_t back = down ? back_ns(outcome, fault) : 0;
    for (const struct outcome_fault *next = fault + 1;
         next < outcome->faults + outcome->fault_count; next++)
        if (next->from_ns < back && next->regions == fault->regions && struck(next) &&
            phrase_of(next)->severity > phrase_of(fault)->severity)
            return; /* the return is told after the graver fault */
    if (back != 0) {
        bool several = __builtin_popcountll(fault->regions) > 1;
        buf_printf(to, "%s back at %s. ", several ? "They were" : "It was",
                   summary_moment(outcome, back).text);
    } else if (down && (fault->regions & ~outcome->down_regions) == 0) {
        return;                                                      /* say_regions tells it */
    } else if (fault->verb == VERB_ROUTE_OFF && fault->to_ns == 0) { /* an operator's own act */
        buf_append_text(to, outcome->ongoing ? "It is still off. " : "It stayed off. ");
    } else if (fault->verb == VERB_ROUTE_OFF) {
        buf_printf(to, "That ended at %s. ", summary_moment(outcome, fault->to_ns).text);
    } else if (fault->verb == VERB_REQUEST && fault->to_ns == 0) { /* it may have struck its last */
        buf_append_text(to, "It has not been cleared. ");
    } else if (fault->to_ns == 0) {
        buf_append_text(to, outcome->ongoing ? "This fault still lasts. "
                                             : "This fault lasted to the end. ");
    } else if (fault->to_ns > fault->from_ns) {
        buf_printf(to, "This fault ended at %s. ", summary_moment(outcome, fault->to_ns).text);
    }
}

/* The target of a link fault lists its links, each as an arrow, with commas between them. */
static bool is_one_way(const struct outcome_fault *fault)
{
    return fault->target != NULL && strstr(fault->target, "->") != NULL &&
           strchr(fault->target, ',') == NULL;
}

/* The evidence of a stopped zone is the Region's own account of its effect. */
static void say_stop(const struct outcome *outcome, const struct outcome_fault *fault,
                     struct buf *to)
{
    bool told = fault->evidence != NULL && fault->evidence[0] != 0;
    buf_printf(to, ", %s of ", fault->scope);
    facts_regions(outcome, fault->regions, to);
    buf_printf(to, " was stopped: %s. ", told ? fault->evidence : "its effect is unknown");
    say_end(outcome, fault, to);
}

static void say_fault(const struct outcome *outcome, const struct outcome_fault *fault,
                      struct buf *to)
{
    static const struct scenario_phrase isolated = {"", " was isolated", SEVERITY_CUT_OFF};
    bool alone = fault->verb == VERB_PARTITION && __builtin_popcountll(fault->regions) == 1;
    const struct scenario_phrase *phrase = alone ? &isolated : phrase_of(fault);
    bool worded = phrase->before != NULL && fault->regions != 0;
    buf_printf(to, "At %s", summary_moment(outcome, fault->from_ns).text);
    if (scenario_verb_has(fault->verb, VERB_STOPS_PART) && fault->scope != NULL) {
        say_stop(outcome, fault, to);
        return;
    }
    if (worded)
        buf_printf(to, ", %s", phrase->before);
    else
        buf_printf(to, ", the fault %s struck%s",
                   scenario_verb_info((enum scenario_verb)fault->verb)->name,
                   fault->regions != 0 ? " " : "");
    facts_regions(outcome, fault->regions, to);
    buf_append_text(to, worded ? phrase->after : "");
    if (fault->scope != NULL && fault->scope[0] != 0)
        buf_printf(to, " (%s)", fault->scope);
    if (is_one_way(fault))
        buf_printf(to, ", in the direction %s", fault->target);
    buf_append_text(to, ". ");
    say_end(outcome, fault, to);
    if (fault->verb == VERB_KMS_DISABLE && fault->scope == NULL && fault->evidence != NULL)
        buf_printf(to, "%s. ", fault->evidence); /* it names the keys and tables */
}

static bool is_split(const struct outcome_fault *fault)
{
    return fault->verb == VERB_RANGE_SPLIT || fault->verb == VERB_STREAM_SPLIT;
}

/* Between the beginnings of both. UINT64_MAX: the fault did not hold during the stall. */
static uint64_t distance_ns(const struct outcome_fault *fault, const struct failover_wait *stall)
{
    if (!struck(fault) || is_split(fault) ||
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
        if (ns < least_ns || (nearest != NULL && ns == least_ns &&
                              phrase_of(fault)->severity > phrase_of(nearest)->severity)) {
            nearest = fault;
            least_ns = ns;
        }
    }
    return outcome->failover.standstill.most.kind != 0 ? nearest : NULL;
}

enum weight {
    WEIGHT_SPLIT,
    WEIGHT_OTHER,
    WEIGHT_STOP,
    WEIGHT_IN_OUTAGE,
    WEIGHT_CUT_OFF,
    WEIGHT_DOWN,
    WEIGHT_NEAREST,
    WEIGHT_WIPED,
    WEIGHT_COUNT
};

static enum weight weigh(const struct outcome *outcome, const struct outcome_fault *fault,
                         const struct outcome_fault *nearest)
{
    enum scenario_severity severity = phrase_of(fault)->severity;
    if (severity == SEVERITY_WIPED)
        return WEIGHT_WIPED;
    if (nearest != NULL && fault == nearest)
        return WEIGHT_NEAREST;
    if (severity != SEVERITY_OTHER)
        return severity == SEVERITY_DOWN ? WEIGHT_DOWN : WEIGHT_CUT_OFF;
    if (nearest != NULL && distance_ns(fault, &outcome->failover.standstill.most) != UINT64_MAX)
        return WEIGHT_IN_OUTAGE;
    if (scenario_verb_has(fault->verb, VERB_STOPS_PART))
        return WEIGHT_STOP;
    return is_split(fault) ? WEIGHT_SPLIT : WEIGHT_OTHER;
}

/* `counts` holds the number of faults of each weight. */
static void say_heaviest(const struct outcome *outcome, const struct outcome_fault *nearest,
                         const uint32_t *counts, struct buf *to)
{
    uint32_t room[WEIGHT_COUNT], seen[WEIGHT_COUNT] = {0}, left = NAMED_MAX;
    for (int weight = WEIGHT_COUNT - 1; weight >= 0; weight--) {
        room[weight] = counts[weight] < left ? counts[weight] : left;
        left -= room[weight];
    }
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        enum weight weight = weigh(outcome, fault, nearest);
        if (!struck(fault))
            continue;
        uint32_t older = seen[weight]++, newer = counts[weight] - seen[weight];
        if ((outcome->ongoing ? newer : older) < room[weight])
            say_fault(outcome, fault, to);
    }
}

/* The effects that a fault's name does not tell. */
static void say_regions(const struct outcome *outcome, struct buf *to)
{
    uint64_t regions[OUTCOME_LOSS_WHY_COUNT] = {[OUTCOME_LOSS_DOWN] = outcome->down_regions};
    for (uint32_t i = 0; i < outcome->disk_loss_count; i++)
        regions[outcome->disk_losses[i].why] |= UINT64_C(1) << outcome->disk_losses[i].region;
    bool several = __builtin_popcountll(regions[OUTCOME_LOSS_FORGOTTEN]) > 1;
    const char *still =
        __builtin_popcountll(outcome->down_regions) > 1 ? "are still down" : "is still down";
    const char *const texts[OUTCOME_LOSS_WHY_COUNT] = {
        [OUTCOME_LOSS_DISCARDED] = "started empty, because the data on disk was damaged",
        [OUTCOME_LOSS_DAMAGED] = "went on with damaged data",
        [OUTCOME_LOSS_UNSYNCED] = "kept only the data that was synced to disk",
        [OUTCOME_LOSS_DOWN] = outcome->ongoing ? still : "did not come back",
        [OUTCOME_LOSS_FORGOTTEN] = several ? "were forgotten" : "was forgotten",
        [OUTCOME_LOSS_REWOUND] = "came back with older data",
    };
    for (uint32_t why = 0; why < OUTCOME_LOSS_WHY_COUNT; why++) {
        if (texts[why] == NULL || regions[why] == 0)
            continue;
        facts_regions(outcome, regions[why], to);
        buf_printf(to, " %s. ", texts[why]);
    }
}

static bool is_move(const struct outcome_event *event)
{
    return strcmp(event->kind, "move") == 0 || strcmp(event->kind, "moving") == 0;
}

static void say_moves(const struct outcome *outcome, struct buf *to)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < outcome->event_count; i++)
        left += is_move(&outcome->events[i]);
    if (left > NAMED_MAX)
        buf_printf(to, "%s %s not named here. ",
                   text_counted(left - NAMED_MAX, "earlier home move").text,
                   left - NAMED_MAX == 1 ? "is" : "are");
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        const struct outcome_event *event = &outcome->events[i];
        if (!is_move(event) || left-- > NAMED_MAX)
            continue;
        if (strcmp(event->kind, "move") == 0)
            buf_printf(to, "At %s, a home move ended. Table ",
                       summary_moment(outcome, event->at_ns).text);
        buf_printf(to, "%s ", event->text);
    }
}

static bool is_denial(const struct outcome_event *event)
{
    return strcmp(event->kind, "denied") == 0 || strcmp(event->kind, "allowed") == 0 ||
           strcmp(event->kind, "denying") == 0;
}

uint32_t summary_count_denials(const struct outcome *outcome)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < outcome->event_count; i++)
        count += is_denial(&outcome->events[i]);
    return count;
}

bool summary_saw_unusable_key(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->fault_count; i++)
        if (outcome->faults[i].verb == VERB_KMS_DISABLE && struck(&outcome->faults[i]))
            return false;
    return outcome_has_event(outcome, OUTCOME_AWS_KEY);
}

static void say_denials(const struct outcome *outcome, struct buf *to)
{
    uint32_t left = summary_count_denials(outcome);
    if (left > DENIAL_EVENTS_MAX)
        buf_append_text(to, "Only the latest changes of denied replication are named here. ");
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        const struct outcome_event *event = &outcome->events[i];
        if (!is_denial(event) || left-- > DENIAL_EVENTS_MAX)
            continue;
        buf_printf(to, "Seen at %s: %s ", summary_moment(outcome, event->at_ns).text, event->text);
    }
}

void summary_faults(const struct outcome *outcome, struct buf *to)
{
    uint32_t counts[WEIGHT_COUNT] = {0}, count = 0, duds = 0;
    bool measured = !outcome->ongoing;
    const struct outcome_fault *nearest = find_nearest(outcome);
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        counts[weigh(outcome, fault, nearest)] += struck(fault);
        count += struck(fault);
        measured &= !outcome_fault_is_commanded(fault);
        duds += !struck(fault) && !is_remedy(fault);
    }
    if (summary_saw_unusable_key(outcome))
        buf_append_text(to, "A KMS key was unusable. ");
    else if (count + duds + summary_count_denials(outcome) == 0)
        buf_append_text(to, outcome_has_event(outcome, OUTCOME_AWS_UNSEEN)
                                ? "DAX did not serve all the time. "
                                : "No fault was injected. ");
    say_heaviest(outcome, nearest, counts, to);
    if (count > NAMED_MAX) {
        buf_printf(to, "%s %s", text_counted(count - NAMED_MAX, "more fault").text,
                   measured                 ? "took effect"
                   : count - NAMED_MAX == 1 ? "was injected"
                                            : "were injected");
        if (counts[WEIGHT_WIPED] > NAMED_MAX)
            buf_printf(to, ", including %s",
                       text_counted(counts[WEIGHT_WIPED] - NAMED_MAX, "lost disk").text);
        buf_append_text(to, ". ");
    }
    if (duds > 0)
        buf_printf(to, "%s had no effect. ", text_counted(duds, "fault").text);
    for (uint32_t i = 0; i < outcome->event_count; i++)
        if (strcmp(outcome->events[i].kind, OUTCOME_FAULT_ENDED) == 0 ||
            strcmp(outcome->events[i].kind, OUTCOME_FAULT_MET) == 0)
            buf_printf(to, "%s ", outcome->events[i].text);
    say_regions(outcome, to);
    say_moves(outcome, to);
    say_denials(outcome, to);
}
