/* SPDX-License-Identifier: Apache-2.0 */
/* What others have done to the cluster meanwhile, by its control API, which is open to whoever
 * looks in: links cut, slowed or struck by toxics, Regions isolated, stopped, told to lag or to
 * fail requests. None of it is a fault of the scenario, and "all faults undone" has to be true when
 * a run heals. So healing undoes it, too, and says what it was: what it did before stays explained,
 * and the run comes to its end. Whoever wants a cut that outlasts healing wants a fault of the
 * scenario.
 *
 * In `tidemark up` only `tidemark heal` undoes it. A fault that would undo some of it is refused.
 */

#include <string.h>

#include "chaos/base/text/text_output.h"
#include "chaos/inject/inject_internal.h"
#include "conflict/base/alloc.h"

static void note(struct inject *inject, uint8_t region, const char *format, const char *a,
                 const char *b)
{
    struct outcome *outcome = inject->config.outcome;
    char text[200];
    if (inject->config.ticked != NULL) /* `tidemark up` is no run */
        return;
    snprintf(text, sizeof(text), format, a, b);
    outcome_event(outcome, inject_now(inject), region, "note",
                  "%s, which was no fault of the scenario; healed all the same", text);
}

/* The scenario's own toxics of a link are its shape, by these names. */
static struct toxic *foreign_toxic(const struct inject *inject, const struct cluster_link *link)
{
    for (int i = 0; i < 2 && list_empty(&inject->faults.list); i++)
        list_each_of(struct toxic, toxic, &link->proxy->toxics[i]) {
            if (strcmp(toxic->name, LINK_DELAY_TOXIC) != 0 &&
                strcmp(toxic->name, LINK_LIMIT_TOXIC) != 0)
                return toxic;
        }
    return NULL;
}

static bool is_cut(struct inject *inject, uint32_t from, uint32_t to)
{
    return inject_link(inject, from, to)->cut && !inject->cut[from][to];
}

static bool is_stopped(const struct fault_target *target)
{
    return target->region->state == REGION_PAUSED &&
           !active_faults_paused(&target->inject->faults, target->index);
}

static bool is_set(const struct fault_target *target, enum setting setting)
{
    struct setting_value actual = target->region->settings[setting];
    struct setting_value wanted = fault_target_setting(target, setting);
    return actual.ms != wanted.ms || actual.percent != wanted.percent;
}

static uint32_t parts_stopped(const struct fault_target *target)
{
    return target->region->stopped &
           ~(uint32_t)active_faults_stopped(&target->inject->faults, target->index);
}

static bool is_moved(const struct fault_target *target)
{
    return target->region->clock.offset_ms != 0 || target->region->clock.rate_ppm != 0;
}

uint32_t manual_faults_count(struct inject *inject)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < inject->target_count; i++) {
        count += inject->targets[i].region->isolated || is_stopped(&inject->targets[i]);
        count += inject->targets[i].region->api.faults.count;
        count += (uint32_t)__builtin_popcount(parts_stopped(&inject->targets[i]));
        for (uint32_t j = 0; j < SETTING_COUNT; j++)
            count += is_set(&inject->targets[i], j);
        for (uint32_t j = 0; j < inject->target_count; j++)
            count += i != j && (is_cut(inject, i, j) ||
                                foreign_toxic(inject, inject_link(inject, i, j)) != NULL);
    }
    return count;
}

/* ---- The parts that faults hold ---- */

static unsigned part_of(enum scenario_verb verb)
{
    const struct scenario_verb_info *info = scenario_verb_info(verb);
    if (info->flags & (VERB_KILLS | VERB_PAUSES))
        return info->flags & VERB_KILLS ? INJECT_KILL : INJECT_PAUSE;
    if (info->flags & VERB_STOPS_PART)
        return INJECT_ZONES;
    if (info->target == TARGET_SERVICE || info->lasting == VERB_ONCE)
        return 0;
    return info->target == TARGET_CLOCK     ? INJECT_CLOCK
           : info->target == TARGET_ITEMS   ? INJECT_SETTINGS
           : info->target == TARGET_CLIENTS ? INJECT_CLIENTS
                                            : INJECT_LINK;
}

static bool holds(const struct fault *fault, unsigned parts, const struct region_process *region,
                  const struct region_process *to)
{
    uint64_t set = to != NULL ? fault->active.pairs[region->index] : fault->active.regions;
    if (fault->active.spec->verb == VERB_PROCESS_PAUSE) /* a kill has ended it for the others */
        set &= fault->active.held;
    return (part_of(fault->active.spec->verb) & parts) != 0 &&
           (set >> (to != NULL ? to : region)->index & 1) != 0;
}

const char *inject_holder(const struct inject *inject, unsigned parts,
                          const struct region_process *region, const struct region_process *to)
{
    if (inject == NULL || region->index >= inject->target_count)
        return NULL;
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (holds(fault, parts, region, to))
            return fault->active.spec->id;
    return NULL;
}

/* ---- A run, where a command may act on those parts ---- */

static bool may_remain(const struct fault *fault, const struct fault_target *target)
{
    const struct region_process *region = target->region;
    enum setting setting = setting_of_verb(fault->active.spec->verb);
    if (fault->verb == &verb_kill || fault->verb == &verb_pause)
        return region->state == (fault->verb == &verb_kill ? REGION_DEAD : REGION_PAUSED);
    if (fault->verb == &verb_zones)
        return region->stopped >> active_fault_part(&fault->active) & 1;
    if (fault->verb != &verb_cut)
        return setting == SETTING_COUNT || region->settings[setting].ms > 0;
    for (uint32_t to = 0; to < fault->inject->target_count; to++)
        if (fault->active.pairs[target->index] >> to & 1 &&
            inject_link(fault->inject, target->index, to)->cut)
            return true;
    return false;
}

static bool is_undone(const struct fault *fault)
{
    for (uint32_t i = 0; i < fault->inject->target_count; i++)
        if ((fault->active.regions >> i & 1 || fault->active.pairs[i] != 0) &&
            may_remain(fault, &fault->inject->targets[i]))
            return false;
    return fault->next_ns == NEVER; /* else it strikes again */
}

void inject_meet_command(struct inject *inject, unsigned parts, const struct region_process *region,
                         const struct region_process *to, const char *command)
{
    struct outcome *outcome = inject->config.outcome;
    list_each(link, spare, &inject->faults.list)
    {
        struct fault *fault = container_of(link, struct fault, active.link);
        if (!fault->active.lasts || !holds(fault, parts, region, to))
            continue;
        bool undone = is_undone(fault);
        if (undone || !fault->met)
            outcome_event(outcome, inject_now(inject), SCENARIO_REGION_NONE,
                          undone ? OUTCOME_FAULT_ENDED : OUTCOME_FAULT_MET,
                          "After %s, the fault %s %s by `%s`.",
                          text_duration(inject_now(inject) - fault->active.began_ns).text,
                          fault->active.spec->id,
                          undone ? "was ended early" : "may have been changed or lifted", command);
        fault->met = true;
        if (undone)
            fault_end_at_once(fault);
    }
}

/* ---- `tidemark up`, where a part belongs either to faults or to the other commands ---- */

/* The command that ends what is in the verb's way; NULL: nothing is. */
static const char *obstacle(const struct fault_target *target, enum scenario_verb verb)
{
    const struct region_process *region = target->region;
    const struct inject *inject = target->inject;
    if (part_of(verb) & INJECT_PROCESS || verb == VERB_PROCESS_RESUME) {
        if (region->state == REGION_DEAD && !inject_holder(inject, INJECT_KILL, region, NULL))
            return "region restart";
        return is_stopped(target) && !fault_target_killed(target) ? "region resume" : NULL;
    }
    if (verb == VERB_PROCESS_START && region_is_forgotten(region))
        return "region restart --empty";
    if (scenario_verb_target(verb) == TARGET_CLOCK && is_moved(target))
        return inject_holder(inject, INJECT_CLOCK, region, NULL) ? NULL : "clock reset";
    if (part_of(verb) == INJECT_ZONES && parts_stopped(target) != 0)
        return parts_stopped(target) & ZONES_ALL ? "zone start" : "metadata start";
    for (enum setting i = 0; i < SETTING_COUNT && part_of(verb) == INJECT_SETTINGS; i++)
        if (is_set(target, i))
            return setting_info(i)->command;
    return NULL;
}

bool manual_faults_allow(struct fault *fault)
{
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);)
        if (active_fault_ends(&fault->active, &other->active) &&
            (other->active.regions & ~fault->active.regions) != 0)
            return fault_refuse(fault,
                                "this would end %s for its other Regions too: use `tidemark fault "
                                "end`, or begin one fault for each Region",
                                other->active.spec->id);
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        const char *name = target->region->name;
        const char *command = obstacle(target, fault->active.spec->verb);
        if (command != NULL)
            return fault_refuse(fault,
                                "%s has a fault that `tidemark fault` did not begin: end it first, "
                                "with `tidemark %s`",
                                name, command);
        for (uint8_t to = 0; to < fault->inject->target_count; to++)
            if (fault->active.pairs[target->index] >> to & 1 &&
                is_cut(fault->inject, target->index, to))
                return fault_refuse(fault, "a link is cut already: `tidemark link heal %s %s`",
                                    name, inject_name(fault->inject, to));
    }
    return true;
}

/* ---- Healing ---- */

static void heal_link(struct inject *inject, uint8_t from, uint8_t to)
{
    struct cluster_link *link = inject_link(inject, from, to);
    const char *a = inject_name(inject, from), *b = inject_name(inject, to);
    if (is_cut(inject, from, to)) {
        note(inject, from, "the link %s -> %s was cut", a, b);
        link_cut(link, false);
    }
    for (struct toxic *toxic; (toxic = foreign_toxic(inject, link)) != NULL;) {
        note(inject, from, "the link %s -> %s had a toxic", a, b);
        proxy_remove_toxic(link->proxy, toxic);
    }
    if (inject->config.ticked != NULL) { /* a run's links have the shapes of its scenario */
        link_limit(link, 0);
        link_configure(link);
    }
}

void manual_faults_heal(struct inject *inject)
{
    if (inject->config.ticked == NULL)
        inject_shape_links(inject);
    for (uint8_t i = 0; i < inject->target_count; i++) {
        struct fault_target *target = &inject->targets[i];
        if (target->region->isolated) {
            note(inject, i, "%s was isolated%s", target->region->name, "");
            region_isolate(target->region, false);
        }
        if (target->region->api.faults.count > 0) {
            note(inject, i, "%s was told %s", target->region->name, "to fail requests");
            target->region->api.faults.count = 0;
            target->region->api.untold = true; /* fault_target_tick tells it */
        }
        if (is_stopped(target)) {
            struct buf error cleanup(buf_deinit) = {0};
            note(inject, i, "%s was stopped%s", target->region->name, "");
            (void)region_resume(target->region, &error);
        }
        if (inject->config.ticked != NULL && is_moved(target)) /* a run refuses to move it */
            fault_target_changed(target, TOPIC_CLOCK);
        if (parts_stopped(target) != 0) {
            note(inject, i, "%s was told %s", target->region->name, "to stop a zone or metadata");
            fault_target_changed(target, TOPIC_ZONES);
        }
        for (uint32_t j = 0; j < SETTING_COUNT; j++) {
            if (!is_set(target, j))
                continue;
            note(inject, i, "%s was told %s", target->region->name, setting_info(j)->order);
            fault_target_changed(target, TOPIC_SETTING + j);
        }
        for (uint8_t j = 0; j < inject->target_count; j++)
            if (i != j)
                heal_link(inject, i, j);
    }
}
