/* SPDX-License-Identifier: Apache-2.0 */
/* Answers questions about the list of faults, and ends one by its id. */

#include "chaos/base/text/json_get.h"
#include "chaos/fault/inject_internal.h"

const char *fault_why_it_stays(const struct fault *fault)
{
    if (!fault->of_command || !fault->active.lasts)
        return NULL;
    if (fault->active.spec->verb == VERB_KMS_DISABLE)
        return "it ends when its keys are usable again, as after `tidemark kms enable`";
    const struct region_process *region = fault->inject->targets[fault->own.spec.region].region;
    return fault->verb == &verb_kill && region_is_forgotten(region)
               ? "its Region was forgotten: `tidemark region restart --empty` starts that"
               : NULL;
}

bool fault_outlasts_healing(const struct fault *fault)
{
    return fault_why_it_stays(fault) != NULL ||
           (fault->of_command && fault->active.lasts && fault->active.spec->verb == VERB_ROUTE_OFF);
}

/* `link delay` only changes the link's shape, which a program may leave as it likes. */
static bool is_awaited(const struct fault *fault)
{
    const struct scenario_fault *spec = fault->active.spec;
    if (!fault->of_command)
        return true;
    if (spec->verb == VERB_LINK_DELAY || spec->verb == VERB_LINK_BANDWIDTH)
        return link_find_added_toxic(inject_link(fault->inject, spec->region, spec->to)) != NULL;
    return !scenario_verb_has(spec->verb, VERB_KILLS) && spec->verb != VERB_KMS_DISABLE &&
           scenario_verb_target(spec->verb) != TARGET_SERVICE;
}

uint32_t inject_active(struct inject *inject)
{
    uint32_t count = 0;
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        count += fault->active.lasts && is_awaited(fault);
    return count;
}

struct fault *inject_find(const struct inject *inject, const char *id)
{
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (fault->active.lasts && strcmp(fault->active.spec->id, id) == 0)
            return fault;
    return NULL;
}

bool inject_is_ending(const struct inject *inject, const char *id)
{
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (!fault->active.lasts && strcmp(fault->active.spec->id, id) == 0)
            return true;
    return false;
}

const char *inject_holder(const struct inject *inject, const struct region_process *region,
                          const struct region_process *to)
{
    const struct command_fault wanted = {.region = region, .to = to};
    for (struct fault *fault = NULL; inject != NULL && inject_next_fault(inject, &fault);)
        if (!fault->of_command && fault_is_on_part(fault, &wanted) &&
            (to != NULL ? fault->verb == &verb_cut
                        : scenario_verb_target(fault->active.spec->verb) == TARGET_CLIENTS))
            return fault->active.spec->id;
    return NULL;
}

json_t *inject_list(const struct inject *inject)
{
    json_t *all = json_array();
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);) {
        const struct evidence_fault *record = fault->record;
        if (fault->unlisted || (fault->of_command && !fault->active.lasts))
            continue;
        size_t at = json_array_size(all); /* a fault that was set anew has moved in the list */
        while (at > 0 && json_get_whole(json_array_get(all, at - 1), "since_ms") > fault->since_ms)
            at--;
        json_array_insert_new(all, at,
                              json_pack("{s:s, s:s, s:s, s:I, s:s, s:s*, s:s*}", "id", record->id,
                                        "verb", scenario_verb_info(record->verb)->name, "target",
                                        record->target, "since_ms", (json_int_t)fault->since_ms,
                                        "evidence", record->evidence, "command", fault->command,
                                        "scope", evidence_fault_scope(record)));
    }
    return all;
}

const char *inject_undo(struct inject *inject, const char *id, const char *command)
{
    struct fault *fault = inject_find(inject, id);
    const char *refusal = fault == NULL ? NULL : fault_why_it_stays(fault);
    if (fault != NULL && refusal == NULL)
        fault_end_by(fault, command);
    return refusal;
}
