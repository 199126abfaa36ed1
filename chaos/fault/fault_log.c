/* SPDX-License-Identifier: Apache-2.0 */
/* Notes in the evidence each fault that the scenario did not begin. Nobody asks such a fault for
 * proof, so its evidence is its cause. A run keeps all faults and has a limit. `tidemark up` may go
 * on for weeks, so it forgets the fault that ended first, and the texts there are ours to free. */

#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/fault/inject_internal.h"

enum { EVIDENCE_MAX = 1000 };

static void set_text(struct evidence *evidence, const char **member, const char *text)
{
    if (text == NULL || (*member != NULL && strcmp(*member, text) == 0))
        return;
    if (evidence->rolling)
        free((char *)*member);
    *member = evidence->rolling ? xstrdup(text) : evidence_text(evidence, "%s", text);
}

static void free_texts(struct evidence_fault *logged)
{
    free((char *)logged->id);
    free((char *)logged->target);
    free((char *)logged->scope);
    free((char *)logged->evidence);
}

/* Far fewer faults than SCENARIO_FAULTS_MAX can hold at once, so one has always ended. */
static void forget_one(struct inject *inject)
{
    struct evidence *evidence = inject->config.evidence;
    struct evidence_fault *first = NULL, *end = evidence->faults + evidence->fault_count;
    for (struct evidence_fault *logged = evidence->faults; logged < end; logged++)
        if (logged->to_ns != 0 && (first == NULL || logged->to_ns < first->to_ns))
            first = logged;
    check(first != NULL);
    inject->log.forgotten_ns = first->to_ns;
    free_texts(first);
    memmove(first, first + 1, (size_t)(end - first - 1) * sizeof(*first));
    evidence->fault_count--;
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (fault->logged != NULL && fault->logged > first)
            fault->logged--;
}

/* A run leaves room for the scenario's own faults. */
static bool make_room(struct inject *inject)
{
    struct evidence *evidence = inject->config.evidence;
    const struct scenario *scenario = inject->config.scenario;
    uint64_t room = SCENARIO_FAULTS_MAX;
    if (evidence->rolling && evidence->fault_count == room)
        forget_one(inject);
    for (uint32_t i = 0; i < scenario->phase_count; i++)
        room -= scenario->phases[i].fault_count;
    if (evidence->rolling || ++inject->log.count <= room)
        return true;
    if (inject->log.count == room + 1)
        evidence_event(evidence, inject_now(inject), SCENARIO_REGION_NONE, EVIDENCE_FAULTS_UNSEEN,
                       "A run notes at most %d faults, so the later commands are left out.",
                       SCENARIO_FAULTS_MAX);
    return false;
}

void fault_log_update(struct fault *fault)
{
    struct evidence *evidence = fault->inject->config.evidence;
    struct evidence_fault *logged = fault->logged;
    if (logged == NULL)
        return;
    if (evidence->unscripted)
        set_text(evidence, &logged->id, fault->record->id);
    set_text(evidence, &logged->target, fault->record->target);
    set_text(evidence, &logged->scope, fault->record->scope);
    logged->verb = fault->record->verb;
    logged->regions = fault->record->regions;
    logged->setting = fault->record->setting;
}

void fault_log_begin(struct fault *fault, const char *cause)
{
    struct inject *inject = fault->inject;
    struct evidence *evidence = inject->config.evidence;
    if (evidence->began_ns == 0 || inject->config.cluster->region_count > SCENARIO_REGIONS_MAX ||
        !make_room(inject))
        return;
    fault->logged = evidence_fault(evidence);
    *fault->logged = (struct evidence_fault){
        .from_ns = fault->record->from_ns, .effective = true, .missed = degrade_has_missed(fault)};
    if (fault->record->from_ns > inject->log.latest_ns)
        inject->log.latest_ns = fault->record->from_ns;
    if (!evidence->unscripted)
        fault->logged->id = evidence_text(evidence, EVIDENCE_COMMAND_ID "%u", inject->log.count);
    set_text(evidence, &fault->logged->evidence, cause);
    fault_log_update(fault);
}

/* A fault that is set anew stays one fault, and its evidence tells the changes. */
void fault_log_amend(struct fault *fault, const char *cause)
{
    struct evidence_fault *logged = fault->logged;
    fault_log_update(fault);
    if (logged == NULL || fault->has_long_evidence)
        return;
    fault->has_long_evidence = strlen(logged->evidence) + strlen(cause) > EVIDENCE_MAX;
    char *evidence cleanup(text_release) =
        fault->has_long_evidence
            ? text_new("%s; more changes followed", logged->evidence)
            : text_new("%s; after %s: %s", logged->evidence,
                       text_duration(inject_now(fault->inject) - logged->from_ns).text, cause);
    set_text(fault->inject->config.evidence, &logged->evidence, evidence);
    logged->amended = true;
}

char *inject_copy_evidence(const struct cluster *cluster, const struct evidence_fault *fault)
{
    if (fault->to_ns != 0 || !scenario_verb_has(fault->verb, VERB_STOPS_PART))
        return fault->evidence == NULL ? NULL : xstrdup(fault->evidence);
    struct buf effects cleanup(buf_deinit) = {0};
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++)
        if (strcmp(fault->scope, zone_part_name(part)) == 0)
            cluster_print_stop_effects(cluster, fault->regions, part, &effects);
    return xstrdup(buf_text(&effects));
}

/* An action that has failed did not happen. That no effect was seen counts only for a table's
 * faults, as the table may not exist. A run would fail by either, so it notes neither. */
void fault_log_end(struct fault *fault)
{
    struct evidence *evidence = fault->inject->config.evidence;
    struct evidence_fault *logged = steal(&fault->logged);
    if (logged == NULL)
        return;
    const struct scenario_verb_info *verb = scenario_verb_info(logged->verb);
    char *effect cleanup(text_release) =
        inject_copy_evidence(fault->inject->config.cluster, logged);
    set_text(evidence, &logged->evidence, effect);
    logged->to_ns = inject_now(fault->inject);
    if (fault->of_command || active_fault_had_effect(&fault->active) || !evidence->unscripted)
        return;
    logged->refused = verb->lasting == VERB_ONCE && !(verb->flags & VERB_KILLS);
    logged->effective = !scenario_fault_needs_table(fault->active.spec);
}

uint64_t inject_forgotten_ns(const struct inject *inject)
{
    return inject->log.forgotten_ns;
}

void fault_log_deinit(struct inject *inject)
{
    struct evidence *evidence = inject->config.evidence;
    while (evidence->rolling && evidence->fault_count > 0)
        free_texts(&evidence->faults[--evidence->fault_count]);
}
