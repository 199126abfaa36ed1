/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_STS_H
#define AWS_STS_H

/* STS's GetCallerIdentity, by which tools such as Terraform learn the account. */

#include "chaos/aws/aws.h"

extern const struct aws_service aws_sts;

#endif
