/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the files' one-Region tables global, so that a team can drill before it migrates. */

#include "chaos/template/sources_internal.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/region_id.h"

static bool has_namesake(const struct table_plans *plans, const struct table_plan *plan)
{
    for (const struct table_plan *other = plans->first; other != NULL; other = other->next)
        if (other != plan && strcmp(other->name, plan->name) == 0)
            return true;
    return false;
}

/* DynamoDB replicates no table whose write capacity is fixed. */
static void make_on_demand(struct table_plans *plans, struct table_plan *plan)
{
    struct replica_plan *own = &plan->replicas[0];
    if (!json_has_text(plan->create, "BillingMode", "PROVISIONED") ||
        json_array_size(own->write_scaling) > 0)
        return;
    json_object_set_new(plan->create, "BillingMode", json_string("PAY_PER_REQUEST"));
    json_object_del(plan->create, "ProvisionedThroughput");
    json_each(index, json_object_get(plan->create, "GlobalSecondaryIndexes"))
        json_object_del(index, "ProvisionedThroughput");
    json_array_clear(own->read_scaling);
    plans_note(plans, plan,
               "--replicate makes it on-demand, because a global table cannot have fixed write "
               "capacity");
}

static const char *add_replicas(struct table_plans *plans, struct table_plan *plan,
                                uint64_t regions)
{
    make_on_demand(plans, plan);
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        if ((regions >> id & 1) == 0)
            continue;
        struct replica_plan *replica = plan_add_replica(plans, plan, id);
        if (replica == NULL)
            return "it would have too many replicas";
        replica->kms_key = plan->replicas[0].kms_key;
    }
    return plan_check(plans, plan);
}

bool sources_replicate(struct table_plans *plans, uint64_t regions, struct buf *error)
{
    bool good = true;
    for (struct table_plan *plan = plans->first; plan != NULL; plan = plan->next) {
        const uint64_t added = regions & ~plan_regions(plan);
        const char *refusal = NULL;
        if (plan->replica_count > 1 || plan_joins(plan) || added == 0)
            continue;
        if (has_namesake(plans, plan))
            plans_note(plans, plan,
                       "--replicate leaves it out, because another Region has a table of this "
                       "name: load the stack of only one Region");
        else
            refusal = add_replicas(plans, plan, added);
        if (refusal != NULL)
            good = text_fail(error, "%s: %s: --replicate: %s\n", plan->origin, plan->name, refusal);
    }
    return good;
}
