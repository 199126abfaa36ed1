/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_OPERATIONS_H
#define API_OPERATIONS_H

/* Tells for each operation how its request is read and how its answer is written. */

#include "region/api/request/parse.h"

struct api_operation {
    const struct shape *request; /* its members: shapes.h */
    bool (*parse)(struct request *request);
    /* Writes the members of the answer; NULL: its body is empty, or it is always refused. */
    void (*respond)(struct answer *answer, const struct op *op);
};
const struct api_operation *api_operation(enum op_kind kind);
/* Why an operation that AWS has is refused; NULL for any other name. */
const char *api_refusal_reason(enum op_service service, struct bytes name);

#endif
