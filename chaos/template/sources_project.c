/* SPDX-License-Identifier: Apache-2.0 */
/* Knows the projects whose tables only their own tool can evaluate, and the next step for each. */

#include "chaos/template/sources_internal.h"

#include <fnmatch.h>

#include "chaos/base/text/json_get.h"
#include "chaos/template/translate.h"
#include "conflict/base/check.h"

#define DEPLOYED_WAY_ON                                                                            \
    "give the output of `aws dynamodb describe-table` for a deployed table, or a CreateTable "     \
    "request in JSON"

static const struct {
    const char *mark; /* a pattern for the name of one of its files */
    const char *advice;
} projects[] = {
    {"sst.config.*", "this is an SST project, which Tidemark does not run: " DEPLOYED_WAY_ON},
    {"cdk.json", "this is a CDK project: run `cdk synth`, and give its folder cdk.out"},
    {"*.tf", "this is a Terraform project: " TERRAFORM_WAY_ON},
    {"Pulumi.y*ml", "this is a Pulumi project, which Tidemark does not run: " DEPLOYED_WAY_ON},
};

void sources_advise_project(struct table_plans *plans, const char *folder, struct buf *error)
{
    const json_t *paths =
        sources_list_folder(plans, folder, (const char *const[]){"", NULL}, error);
    for (size_t i = 0; i < array_len(projects); i++) {
        json_each(path, paths) {
            if (fnmatch(projects[i].mark, strrchr(json_string_value(path), '/') + 1, 0) != 0)
                continue;
            buf_printf(error, "%s: %s\n", folder, projects[i].advice);
            return;
        }
    }
    json_each(path, paths)
        if (fnmatch("*/manifest.json", json_string_value(path), 0) == 0)
            return; /* the CDK's stages are searched */
    buf_printf(error, "%s: subfolders are not searched, so name the file or its folder\n", folder);
}
