/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_RESOURCES_H
#define TEMPLATE_RESOURCES_H

/* Reads a template's resources of the services around a table (chaos/aws) into plans->resources.
 * None of them can fail the template: one that can't be evaluated is left out with a note. */

#include "chaos/template/template.h"

/* Whether resources_read, or a table as its auto scaling, reads a resource of this Type. */
bool resources_is_read(const struct node *resource);
void resources_read(struct template_scope *of_tables, const char *file);
/* The type that Tidemark makes and that `text` misspells. NULL: there is none. */
const char *resources_nearest_type(const char *text);

#endif
