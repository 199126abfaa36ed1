/* SPDX-License-Identifier: Apache-2.0 */
#ifndef EXPR_HASH_H
#define EXPR_HASH_H

/* Recognises update expressions that list the same actions in another order. */

#include "conflict/base/bytes.h"

/* Hashes the actions without their order, and without the digits in the names of values, which a
 * loop may have counted. False: no clause has several actions. The text may be invalid. Users'
 * files hold these hashes, so they must never change. */
bool expr_hash_actions(struct bytes update, uint64_t *ret);

#endif
