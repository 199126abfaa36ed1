/* SPDX-License-Identifier: Apache-2.0 */
/* Tries whether a Region's service can start during an outage. A further instance must pass the
 * health check, and then gets each request until it has served one of each name. It runs on after
 * that, so that work which it has begun is not cut off. Functions get new processes instead. */

#include "chaos/service/instances_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/time_units.h"

#define RENEWAL_NS (100 * MS_NS) /* until the functions' old processes take no more calls */

bool instance_is_renewed(const struct instance *instance)
{
    return instance->trial.stage == SCALE_OUT_SERVING && instance->further == NULL;
}

bool instance_scale_out(struct instance *instance, uint64_t since_ns)
{
    struct instances *instances = instance->instances;
    struct scale_out *trial = &instance->trial;
    if (instance->external || instance->state != INSTANCE_RUNNING || trial->stage != SCALE_OUT_NONE)
        return false;
    operations_each(row, &instances->operations) {
        if (row->region != instance_index(instance) || row->end_ns < since_ns ||
            row->outcome != OPERATION_OK || row->status >= 400 ||
            trial->names[row->name] == NAME_DUE)
            continue;
        trial->names[row->name] = NAME_DUE;
        trial->due_count++;
    }
    if (trial->due_count == 0)
        return false;
    trial->stage = instance->further != NULL ? SCALE_OUT_STARTING : SCALE_OUT_SERVING;
    trial->since_ns = instances_now(instances) + RENEWAL_NS;
    if (instance->further != NULL)
        instance->further->killed = false;
    else
        program_supervisor_notify(&instance->supervisor);
    instances_update(instances);
    return true;
}

static void fail(struct instance *instance, const char *verb, uint16_t name)
{
    const char *text = operation_texts_get(&instance->instances->operations.names, name);
    instance->trial.failure = text_phrase("%s the request %.100s", verb, text != NULL ? text : "");
}

enum scale_out_stage instance_poll_scale_out(struct instance *instance, const char **ret_failure)
{
    struct scale_out *trial = &instance->trial;
    const struct instance *further = instance->further;
    const uint64_t now_ns = instances_now(instance->instances);
    if (trial->stage == SCALE_OUT_STARTING && further->state == INSTANCE_RUNNING) {
        trial->stage = SCALE_OUT_SERVING;
        trial->since_ns = now_ns;
    }
    const bool is_late = trial->stage == SCALE_OUT_SERVING &&
                         now_ns >= trial->since_ns + SERVICE_TRIAL_MS_MAX * MS_NS;
    for (uint16_t name = 0; is_late && name <= OPERATION_TEXTS_MAX; name++)
        if (trial->names[name] == NAME_REJECTED)
            fail(instance, "kept rejecting", name);
    *ret_failure = further != NULL && further->failure != NULL ? further->failure
                   : *trial->failure.text != 0                 ? trial->failure.text
                                                               : NULL;
    if (*ret_failure != NULL || is_late || trial->due_count == 0)
        trial->stage = SCALE_OUT_OVER;
    return trial->stage;
}

static bool is_due(const struct instance *instance, uint16_t name)
{
    return instance->trial.stage == SCALE_OUT_SERVING && instance->trial.names[name] != NAME_DONE;
}

struct relay_target *scale_out_divert(struct instance *instance, uint16_t name)
{
    return is_due(instance, name) && instance->further != NULL &&
                   instance->further->state == INSTANCE_RUNNING
               ? &instance->further->target
               : &instance->target;
}

void scale_out_note_result(struct instance *server, const struct relay_result *result,
                           enum user_kind kind)
{
    struct instance *instance = instances_find(server->region);
    struct scale_out *trial = &instance->trial;
    const uint16_t name = result->request->tag;
    if (!is_due(instance, name) || result->began_ns < trial->since_ns || kind == USER_LEFT ||
        (instance->further != NULL && server != instance->further))
        return;
    if (kind == USER_CLIENT_ERROR) { /* one may be usual, so a later success makes up for it */
        trial->names[name] = NAME_REJECTED;
        return;
    }
    trial->names[name] = NAME_DONE;
    trial->due_count--;
    if (!user_is_good(kind))
        fail(instance, "failed", name);
}
