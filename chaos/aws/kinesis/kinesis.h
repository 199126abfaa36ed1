/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_KINESIS_KINESIS_H
#define AWS_KINESIS_KINESIS_H

/* A small Kinesis Data Streams, and the delivery of the tables' changes to their destinations. */

#include "chaos/aws/aws.h"

extern const struct aws_service aws_kinesis;

/* The fault kinesis.duplicate: this share of the table's records comes twice, and behind the next
 * record. 0 ends it. */
void kinesis_duplicate(struct aws_region *region, const char *table, double share);
/* Whether a batch with repeats waits for the answer of an outside server. */
bool kinesis_awaits_repeats(struct aws_region *region, const char *table);
/* After the fault's end: how many records it has repeated. */
uint64_t kinesis_take_repeats(struct aws_region *region, const char *table);

#endif
