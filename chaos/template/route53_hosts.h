/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_HOSTS_H
#define TEMPLATE_ROUTE53_HOSTS_H

/* Finds where a host name of the user's own service leads, by the records and the custom domains of
 * the files, and by the service's `places`. */

#include "chaos/template/route53.h"

struct route53_host {
    bool is_public;  /* the routing decides */
    uint16_t region; /* otherwise; REGION_ID_NONE: it is no name of the service */
};

/* `given` has the service's key `places`, and may be NULL. */
struct route53_host route53_find_host(const struct table_plans *plans, const json_t *given,
                                      const char *host);
/* Whether an API of the files has a stage of this name. */
bool route53_has_stage(const struct table_plans *plans, struct bytes name);

#endif
