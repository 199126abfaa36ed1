/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes of the AWS services around a table. */

#include "chaos/aws/dax/dax.h"
#include "chaos/control/routes.h"

void aws_api_dax(struct control_request *request)
{
    control_reply(request, json_pack("{s:o}", "clusters", dax_describe(request->control->cluster)));
}

void aws_api_dax_flush(struct control_request *request)
{
    if (!control_body_has(request, 0))
        control_refuse(request, REFUSAL_BAD_VALUE, "expected no body");
    else if (!dax_flush(request->region))
        control_refuse(request, REFUSAL_NOT_ENABLED, "%s has no DAX cluster",
                       request->region->name);
    else
        aws_api_dax(request);
}
