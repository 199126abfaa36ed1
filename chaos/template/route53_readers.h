/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_READERS_H
#define TEMPLATE_ROUTE53_READERS_H

/* Finds the resources of route53.h in templates and in Terraform's JSON. */

#include "chaos/template/template.h"

/* Reads the template at of_tables->root. */
void route53_read_template(const struct template_scope *of_tables, const char *file);

/* One instance of a resource of any type. */
struct terraform_instance {
    const char *type, *address;
    const struct node *values; /* may be NULL */
};

struct terraform_file {
    const char *name;
    const struct node *document;
    const struct terraform_instance *instances;
    uint32_t count;
    /* Returns the Region of a provider's configuration, by its key; empty if it is not known. */
    const char *(*find_region)(void *context, const char *key);
    void *context;
};
void route53_read_terraform(struct table_plans *plans, const struct terraform_file *file);

#endif
