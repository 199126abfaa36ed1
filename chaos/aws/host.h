/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_HOST_H
#define AWS_HOST_H

/* The services of chaos/aws as the owner of a cluster sees them. Each function but the first does
 * nothing for a cluster that has none. */

#include "chaos/cluster/cluster.h"

struct aws_service;
struct door;
struct evidence;

/* Before the Regions start. `services` ends with NULL. False: error says why. */
[[nodiscard]] bool aws_open(struct cluster *cluster, struct door *door,
                            const struct aws_service *const *services, struct buf *error);
/* Before the door closes. */
void aws_close(struct cluster *cluster);

/* Whether one of the services has the request's operation. */
bool aws_has_operation(const struct cluster *cluster, const struct http_request *request);

/* [{region, service, text, trouble}]; NULL if there is no line. */
json_t *aws_status(struct cluster *cluster);
/* Later events go into this evidence too; NULL: into none. */
void aws_record(struct cluster *cluster, struct evidence *evidence);
/* Whether a service has yet to count writes from before `at_ns`. */
bool aws_is_behind(struct cluster *cluster, uint64_t at_ns);
/* Adds the services' sentences about the evidence's time, as events at `at_ns`. */
void aws_report(struct cluster *cluster, struct evidence *evidence, uint64_t at_ns);

#endif
