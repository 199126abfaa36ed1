/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_READERS_H
#define TEMPLATE_ROUTE53_READERS_H

/* Finds the routes of route53.h in templates and in Terraform's JSON. A record's check may be in
 * another file, and its ID is seldom known. So both get names, and route53_routing.c joins them by
 * these.
 */

#include "chaos/template/template.h"

/* Reads the template at of_tables->root. */
void route53_read_template(const struct template_scope *of_tables, const char *file);

/* One instance of a resource of any type. */
struct terraform_instance {
    const char *file, *type, *address;
    const struct node *document;
    const struct node *values; /* may be NULL */
};
void route53_read_terraform(struct table_plans *plans, const struct terraform_instance *instance);

#endif
