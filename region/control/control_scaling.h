/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_CONTROL_SCALING_H
#define REGION_CONTROL_SCALING_H

/* Auto scaling's functions of OP_CONTROL_MAP. A Region stores and shows targets and policies.
 * The harness reads them and changes the units (chaos/aws/scaling/).
 *
 * A target is a register of its table (region/table/registers.h), so it goes with the table. All
 * members of a global table share the targets for writes. A new replica inherits the targets for
 * reads, and a later change of one is that Region's override. Tags stay in their Region. */

#include "region/catalog/catalog.h"

/* RegisterScalableTarget, DeregisterScalableTarget, PutScalingPolicy, DeleteScalingPolicy */
bool scaling_change(struct region *region, struct op *op, uint64_t token);
/* DescribeScalableTargets, DescribeScalingPolicies */
bool scaling_list(struct region *region, struct op *op, uint64_t token);
/* TagResource, UntagResource and ListTagsForResource of Application Auto Scaling */
bool scaling_tags(struct region *region, struct op *op, uint64_t token);

bool scaling_describe_replicas(struct region *region, struct op *op, uint64_t token);
bool scaling_update_replicas(struct region *region, struct op *op, uint64_t token);

/* Gives a new index of a provisioned global table a copy of the table's target and policy for
 * writes. Without them the table could get no further replica. */
void scaling_inherit_writes(struct region *region, struct description *d, struct bytes index);

#endif
