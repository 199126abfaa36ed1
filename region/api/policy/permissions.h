/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_POLICY_PERMISSIONS_H
#define API_POLICY_PERMISSIONS_H

/* Which IAM actions an operation needs, and on which resources. */

#include "region/api/json/json.h"
#include "region/op/op.h"

/* Fills the needs of op->caller, for a request that has been parsed. */
void permissions_list(const struct op *op, const json_t *body);
/* Whether a request can need an action that matches the pattern, such as "dynamodb:Get*". */
bool permissions_know_action(const char *pattern);

#endif
