/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_SHAPE_CONSTRAINTS_H
#define API_SHAPE_CONSTRAINTS_H

#include "region/api/shape/shapes.h"

/* Stands between the name of what is refused and the reason. */
#define API_NOT_AVAILABLE " is not available in this version of Tidemark. "

/* Checks the constraints of single members, in the order in which AWS does it for the operation.
 * The body has passed shape_check_types. NULL when all is well, else the message of a
 * ValidationException, in the arena or static. */
const char *constraints_check(enum op_kind kind, const struct shape *shape, const json_t *body,
                              struct arena *arena);

#endif
