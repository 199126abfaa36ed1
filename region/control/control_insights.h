/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_CONTROL_INSIGHTS_H
#define REGION_CONTROL_INSIGHTS_H

/* The operations of Contributor Insights, as rows of OP_CONTROL_MAP name them. */

#include "region/state/state.h"

bool insights_update(struct region *region, struct op *op, uint64_t token);
bool insights_describe(struct region *region, struct op *op, uint64_t token);
bool insights_list(struct region *region, struct op *op, uint64_t token);

#endif
