/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_SIGNATURE_H
#define AWS_DAX_SIGNATURE_H

/* Under --auth a DAX client signs its connection, and not each request. The signature is that of an
 * empty POST to dax.amazonaws.com. Policies name dax:GetItem and so on, and the cluster's ARN. */

#include "chaos/aws/dax/dax_internal.h"

struct dax_signature;

/* Of the values of AuthorizeConnection. It also holds a refusal, since that method has no answer.
 */
struct dax_signature *dax_signature_new(const struct dax_cluster *cluster, struct bytes values,
                                        const char *peer);
struct dax_signature *dax_signature_free(struct dax_signature *signature);
/* `signature` may be NULL. With a `request`, its actions must be allowed too. False: the refusal
 * has been appended to `answer`. */
bool dax_signature_allows(const struct dax_signature *signature, const struct dax_cluster *cluster,
                          const struct dax_request *request, struct buf *answer);

#endif
