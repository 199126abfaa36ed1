/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_FUNCTIONS_H
#define TEMPLATE_FUNCTIONS_H

/* Reads a template's Lambda functions, and the routes that lead to them. They are JSON, because
 * another process runs them. plans->functions.stacks has this for each Region, by its name:
 *
 *   account     its ID
 *   files       an object with the path of each template that has functions there
 *   functions   by name:
 *       name, runtime, handler
 *       timeout       in seconds
 *       concurrency   its reserved calls at a time; may be absent
 *       variables     an object of texts
 *       made_up       an object with the name of each variable whose value is a placeholder. It
 *                     is false if the emulator can give the real one (emulated.h).
 *       code          the path of a folder or a zip; or else `inline`, the text of its file `index`
 *       layers        likewise a path for each; `lacks_layers` is true if others have none
 *       problem       why it cannot run, as a sentence; the others may then be absent
 *   routes      a list:
 *       key           as in chaos/aws/lambda/gateway_route.h
 *       api           "rest", "http" or "url"
 *       payload       "1.0" or "2.0"
 *       stage, timeout_ms   may be absent
 *       function      a name; or else the `status` of a mock; or else a `problem`
 *   callers     by the name of a function: "trigger" or "alarm"
 *   untested    an object with a sentence for each part that is not played as on AWS
 *
 * A problem refuses nothing here, because most users never call most functions. */

#include "chaos/template/template.h"

/* Whether the template, which may be NULL, has a function or a trigger. */
bool functions_are_in(const struct node *root);
/* Adds the stack to the plans, if these keep functions. */
void functions_read_template(const struct template_scope *of_tables, const char *file);

#endif
