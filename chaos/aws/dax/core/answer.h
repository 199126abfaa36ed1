/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_CORE_ANSWER_H
#define AWS_DAX_CORE_ANSWER_H

/* Writes DAX's answers. An answer begins with an array of error codes, which is empty on success.
 * The clients fail on a member that they do not expect, so an answer has only what was asked for.
 */

#include <jansson.h>

#include "chaos/aws/dax/core/request.h"

enum { DAX_SUCCESS = 0x80 };

/* An item or a key of a Region's answer, in the request's arena. Empty for NULL. */
struct bytes dax_item_of(const struct dax_request *request, const json_t *json);
/* Of one of DynamoDB's operations. Items that were read by key come from the request's targets.
 * `answer` is the Region's, or NULL if the Region was not asked. */
void dax_put_answer(struct buf *to, const struct dax_request *request, const json_t *answer);
/* Passes a Region's error on. Status 0: no answer came, so the outcome is unknown. */
void dax_put_failure(struct buf *to, const struct dax_request *request, int status,
                     const json_t *answer);
/* An error of DAX itself, with status 400. */
void dax_put_refusal(struct buf *to, const char *name, const char *message);
/* The same for a connection without a valid signature. The client then signs again. */
void dax_put_unauthenticated(struct buf *to, const char *name, const char *message);

#endif
