/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_DAX_H
#define AWS_DAX_DAX_H

/* DynamoDB Accelerator: a write-through cache before one Region, for AWS's DAX clients. Its misses,
 * writes and hits all pass the front door, so faults strike them and the journal has them. A call
 * that meets a closed port leaves no trace, so reports then call waiting times unknown. */

#include "chaos/aws/aws.h"

extern const struct aws_service aws_dax;

/* A list of the DAX clusters of all Regions, with their URLs and counts. */
json_t *dax_describe(const struct cluster *cluster);
/* Empties the caches of a Region. False: it has no DAX cluster. */
bool dax_flush(const struct region_process *process);

#endif
