/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_KINESIS_KINESIS_H
#define AWS_KINESIS_KINESIS_H

/* A small Kinesis Data Streams, and the delivery of the tables' changes to their destinations. */

#include "chaos/aws/aws.h"

extern const struct aws_service aws_kinesis;

/* The fault kinesis.duplicate: this share of the table's records comes twice, and behind the next
 * record. 0 ends it. Returns how many records have been repeated since the last call. */
uint64_t kinesis_duplicate(struct aws_region *region, const char *table, double share);

#endif
