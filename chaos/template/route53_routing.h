/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_ROUTING_H
#define TEMPLATE_ROUTE53_ROUTING_H

/* Turns the routes of the files into settings of the service, for `--routing template`. Only
 * records with failover or latency routing count, and the checks that they use. These must agree on
 * each setting that the user has not given. What the load balancer does not model is named, and is
 * refused if Route 53 would not move users where the load balancer does. */

#include "chaos/template/route53.h"

/* Returns the keys of `service` that the files give and `given` lacks, as texts. `report` gets a
 * line for the source of each value, and for each thing that is not modelled. NULL: `error` has a
 * line for each cause. */
json_t *route53_routing_choose(const struct table_plans *plans, const json_t *given,
                               struct buf *report, struct buf *error);

#endif
