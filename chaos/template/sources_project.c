/* SPDX-License-Identifier: Apache-2.0 */
/* Knows the projects that their own tool builds: where it puts the result, or else the next step.
 */

#include "chaos/template/sources_internal.h"

#include <fnmatch.h>
#include <fts.h>
#include <sys/stat.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/template/translate.h"
#include "conflict/base/alloc.h"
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

/* Keeps the functions of a build from running, if a source file of the project is newer than
 * `mark`. */
static void check_age(struct table_plans *plans, const char *project, const char *build,
                      const char *mark, const char *command)
{
    struct stat built;
    char *roots[] = {(char *)(uintptr_t)project, NULL};
    FTS *walk = plans->functions.stacks != NULL && stat(mark, &built) == 0
                    ? fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL)
                    : NULL;
    for (FTSENT *at; walk != NULL && (at = fts_read(walk)) != NULL;) {
        if (at->fts_level > 0 &&
            fnmatch("@(.*|node_modules|cdk.out|test?(s))", at->fts_name, FNM_EXTMATCH) == 0)
            fts_set(walk, at, FTS_SKIP);
        else if (at->fts_info == FTS_F && at->fts_statp->st_mtime > built.st_mtime &&
                 fnmatch("*.@(py|?([cm])[jt]s|go|rs)", at->fts_name, FNM_EXTMATCH) == 0) {
            char *clause cleanup(text_release) = text_new(
                "%s is newer than its build. Run `%s`, or name %s in `tables` to run the old code",
                at->fts_path, command, build);
            plans->functions.stale_build = build;
            plans->functions.staleness = bytes_copy_text(&plans->arena, bytes_text(clause));
            break;
        }
    }
    if (walk != NULL)
        fts_close(walk);
}

const char *sources_prefer_built(struct table_plans *plans, const char *path)
{
    struct stat source, built;
    if (sources_is_file(sources_join(plans, path, "cdk.json")) &&
        cdk_is_folder(plans, sources_join(plans, path, "cdk.out"))) {
        const char *of_cdk = sources_join(plans, path, "cdk.out");
        check_age(plans, path, of_cdk, sources_join(plans, of_cdk, "manifest.json"), "cdk synth");
        return of_cdk;
    }
    if (fnmatch("*/template.@(yaml|yml|json)", path, FNM_EXTMATCH) != 0)
        return path;
    const char *folder =
        bytes_copy_text(&plans->arena, bytes_make(path, (size_t)(strrchr(path, '/') + 1 - path)));
    const char *of_sam = sources_join(plans, folder, ".aws-sam/build/template.yaml");
    if (stat(path, &source) != 0 || stat(of_sam, &built) != 0)
        return path;
    if (built.st_mtime >= source.st_mtime) {
        check_age(plans, folder, of_sam, of_sam, "sam build");
        return of_sam;
    }
    plans_note_at(plans, path, 1, "Resources",
                  "it is newer than .aws-sam/build, so that build is not used: run `sam build`");
    return path;
}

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
