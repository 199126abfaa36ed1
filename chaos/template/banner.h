/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_BANNER_H
#define TEMPLATE_BANNER_H

/* A command's saved output, as of `yarn cdk synth > FILE`, may have log lines above and below its
 * document. They are recognised by their form: they are not indented, and begin no mapping or list.
 * A valid file of tables cannot begin with such a line. */

#include "chaos/tables/plan.h"

/* Returns the text without its banner, and with the same line numbers. Log lines at the end are
 * skipped only after a banner, as the file may otherwise be truncated. Each part gets a note. */
struct bytes banner_skip(struct table_plans *plans, struct arena *arena, const char *file,
                         struct bytes text);

#endif
