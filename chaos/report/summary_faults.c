/* SPDX-License-Identifier: Apache-2.0 */
/* The first part of the summary: which faults struck, and when. Of many faults it names three, and
 * prefers those that take a Region away or cut it off. Of a running cluster it names the newest,
 * and the moves of homes too, because their fences refuse writes. */

#include "chaos/report/summary.h"

#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"

enum { NAMED_MAX = 3, DENIAL_EVENTS_MAX = 12 /* each table's denial has up to three */ };
enum weight { WEIGHT_OTHER, WEIGHT_CUT_OFF, WEIGHT_DOWN, WEIGHT_WIPED, WEIGHT_COUNT };

/* The words before and after the fault's Regions. Other verbs are told by their names. */
static const struct phrase {
    const char *before, *after;
    enum weight weight;
} phrases[SCENARIO_VERB_COUNT] = {
    [VERB_DISK_WIPE] = {"", " went down and lost all data on disk", WEIGHT_WIPED},
    [VERB_PROCESS_KILL] = {"", " went down", WEIGHT_DOWN},
    [VERB_LEADER_KILL] = {"the leader, ", ", went down", WEIGHT_DOWN},
    [VERB_PROCESS_RESTART] = {"", " went down for a restart", WEIGHT_DOWN},
    [VERB_PROCESS_RESTART_LOOP] = {"", " began to restart again and again", WEIGHT_CUT_OFF},
    [VERB_PROCESS_PAUSE] = {"", " froze", WEIGHT_CUT_OFF},
    [VERB_PROCESS_HICCUP] = {"", " began to freeze again and again", WEIGHT_OTHER},
    [VERB_LINK_CUT] = {"a network cut began between ", "", WEIGHT_CUT_OFF},
    [VERB_LINK_BLACKHOLE] = {"a silent network cut began between ", "", WEIGHT_CUT_OFF},
    [VERB_LINK_DELAY] = {"a network delay began between ", "", WEIGHT_OTHER},
    [VERB_LINK_LOSS] = {"the network between ", " began to drop messages", WEIGHT_OTHER},
    [VERB_PARTITION] = {"the network of ", " was split", WEIGHT_CUT_OFF},
    [VERB_REPLICATION_PAUSE] = {"replication was paused for ", "", WEIGHT_CUT_OFF},
    [VERB_CLIENT_BLOCK] = {"clients were cut off from ", "", WEIGHT_CUT_OFF},
    [VERB_CLOCK_OFFSET] = {"the clock was set wrong in ", "", WEIGHT_OTHER},
    [VERB_DISK_FULL] = {"disk space ran short in ", "", WEIGHT_OTHER},
    [VERB_DISK_SLOW] = {"the disk became slow in ", "", WEIGHT_OTHER},
    [VERB_STORE_CUT] = {"PostgreSQL became unreachable for ", "", WEIGHT_DOWN},
    [VERB_STORE_SLOW] = {"PostgreSQL became slow for ", "", WEIGHT_OTHER},
    [VERB_STORE_KILL_PRIMARY] = {"the PostgreSQL primary of ", " was killed", WEIGHT_DOWN},
    [VERB_STORE_HANG] = {"the PostgreSQL primary of ", " froze", WEIGHT_CUT_OFF},
    [VERB_API_ERROR] = {"", " began to answer with errors", WEIGHT_CUT_OFF},
    [VERB_API_THROTTLE] = {"", " began to throttle requests", WEIGHT_CUT_OFF},
};

static bool is_remedy(const struct outcome_fault *fault)
{
    return fault->verb == VERB_UNDO || fault->verb == VERB_HEAL_ALL ||
           fault->verb == VERB_PROCESS_START || fault->verb == VERB_PROCESS_RESUME ||
           fault->verb == VERB_CLOCK_RESET;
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
            (gravest == NULL || phrases[fault->verb].weight > phrases[gravest->verb].weight))
            gravest = fault;
    }
    return gravest == NULL ? 0 : (uint8_t)__builtin_ctzll(gravest->regions);
}

void summary_moment(const struct outcome *outcome, uint64_t at_ns, struct buf *to)
{
    if (outcome->ongoing)
        text_clock(facts_wall_ms(outcome, at_ns), to);
    else
        buf_printf(to, "%.1f s", (double)(int64_t)(at_ns - outcome->began_ns) / 1e9);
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
    bool down = phrases[fault->verb].weight >= WEIGHT_DOWN;
    uint64_t back = down ? back_ns(outcome, fault) : 0;
    if (back != 0) {
        bool several = __builtin_popcountll(fault->regions) > 1;
        buf_append_text(to, several ? "They were back at " : "It was back at ");
        summary_moment(outcome, back, to);
        buf_append_text(to, ". ");
    } else if (down && (fault->regions & ~outcome->down_regions) == 0) {
        return; /* say_regions tells it */
    } else if (fault->to_ns == 0) {
        buf_append_text(to, outcome->ongoing ? "This fault still lasts. "
                                             : "This fault lasted to the end. ");
    } else if (fault->to_ns > fault->from_ns) {
        buf_append_text(to, "This fault ended at ");
        summary_moment(outcome, fault->to_ns, to);
        buf_append_text(to, ". ");
    }
}

/* The target of a link fault lists its links, each as an arrow, with commas between them. */
static bool is_one_way(const struct outcome_fault *fault)
{
    return fault->target != NULL && strstr(fault->target, "->") != NULL &&
           strchr(fault->target, ',') == NULL;
}

static void say_fault(const struct outcome *outcome, const struct outcome_fault *fault,
                      struct buf *to)
{
    static const struct phrase isolated = {"", " was isolated", WEIGHT_CUT_OFF};
    bool alone = fault->verb == VERB_PARTITION && __builtin_popcountll(fault->regions) == 1;
    const struct phrase *phrase = alone && outcome->ongoing ? &isolated : &phrases[fault->verb];
    bool worded = phrase->before != NULL && fault->regions != 0;
    buf_append_text(to, "At ");
    summary_moment(outcome, fault->from_ns, to);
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
}

/* `counts` holds the number of faults of each weight. */
static void say_heaviest(const struct outcome *outcome, const uint32_t *counts, struct buf *to)
{
    uint32_t room[WEIGHT_COUNT], seen[WEIGHT_COUNT] = {0}, left = NAMED_MAX;
    for (int weight = WEIGHT_COUNT - 1; weight >= 0; weight--) {
        room[weight] = counts[weight] < left ? counts[weight] : left;
        left -= room[weight];
    }
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        enum weight weight = phrases[fault->verb].weight;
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
    if (left > NAMED_MAX) {
        text_counted(left - NAMED_MAX, "earlier home move", to);
        buf_printf(to, " %s not named here. ", left - NAMED_MAX == 1 ? "is" : "are");
    }
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        const struct outcome_event *event = &outcome->events[i];
        if (!is_move(event) || left-- > NAMED_MAX)
            continue;
        if (strcmp(event->kind, "move") == 0) {
            buf_append_text(to, "At ");
            summary_moment(outcome, event->at_ns, to);
            buf_append_text(to, ", a home move ended. Table ");
        }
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

static void say_denials(const struct outcome *outcome, struct buf *to)
{
    uint32_t left = summary_count_denials(outcome);
    if (left > DENIAL_EVENTS_MAX)
        buf_append_text(to, "Only the latest changes of denied replication are named here. ");
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        const struct outcome_event *event = &outcome->events[i];
        if (!is_denial(event) || left-- > DENIAL_EVENTS_MAX)
            continue;
        buf_append_text(to, "Seen at ");
        summary_moment(outcome, event->at_ns, to);
        buf_printf(to, ": %s ", event->text);
    }
}

void summary_faults(const struct outcome *outcome, struct buf *to)
{
    uint32_t counts[WEIGHT_COUNT] = {0}, count = 0, duds = 0;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        counts[phrases[fault->verb].weight] += struck(fault);
        count += struck(fault);
        duds += !struck(fault) && !is_remedy(fault);
    }
    if (count + duds + summary_count_denials(outcome) == 0)
        buf_append_text(to, "No fault was injected. ");
    say_heaviest(outcome, counts, to);
    if (count > NAMED_MAX) {
        text_counted(count - NAMED_MAX, "more fault", to);
        buf_append_text(to, " took effect");
        if (counts[WEIGHT_WIPED] > NAMED_MAX) {
            buf_append_text(to, ", including ");
            text_counted(counts[WEIGHT_WIPED] - NAMED_MAX, "lost disk", to);
        }
        buf_append_text(to, ". ");
    }
    if (duds > 0) {
        text_counted(duds, "fault", to);
        buf_append_text(to, " had no effect. ");
    }
    say_regions(outcome, to);
    say_moves(outcome, to);
    say_denials(outcome, to);
}
