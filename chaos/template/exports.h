/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_EXPORTS_H
#define TEMPLATE_EXPORTS_H

/* The values that stacks pass to each other. Files come in any order, so a stack finds the exports
 * of others from an earlier reading of all files. */

#include "chaos/template/template.h"

/* Adds the stack's outputs and exports to the plans, if these keep them. */
void exports_add(struct template_scope *scope);
/* For template_scope.import. An output has the name Outputs.NAME. */
template_refer exports_import;

#endif
