/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_ALL_ALL_H
#define AWS_ALL_ALL_H

/* The list of all services, for aws_open. */

#include "chaos/aws/host.h"

extern const struct aws_service *const aws_services[];

#endif
