/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_LAMBDA_FUNCTION_HOSTS_H
#define AWS_LAMBDA_FUNCTION_HOSTS_H

/* Each Region whose triggers or alarms call a template's function has a host for these functions: a
 * process of function_server.h, which shares the fate of its Region. The routes of a template have
 * another such process, which is the Region's instance of the service. */

#include "chaos/aws/aws.h"
#include "chaos/service/instances.h"

/* Deploys the cluster's stacks, if it has any. Call it before the Regions start. */
[[nodiscard]] bool function_hosts_open(const struct instances_config *config, struct buf *error);
void function_hosts_changed(struct aws_region *region, enum aws_change change);
/* Deploys the stacks again after a change of their variables, and restarts the hosts. */
[[nodiscard]] bool function_hosts_deploy_again(struct cluster *cluster, struct buf *error);
/* Makes the next calls of the Region's functions meet a cold start. */
void function_hosts_renew(const struct region_process *region);
/* All Regions have stopped. */
void function_hosts_close(struct cluster *cluster);
/* Returns how to reach the Region's host, which must exist. */
struct client_config function_hosts_reach(const struct region_process *region);

#endif
