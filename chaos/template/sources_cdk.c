/* SPDX-License-Identifier: Apache-2.0 */
/* The CDK's output folder. Its manifest names the stacks with their Regions, and the Stages. A
 * Stage is a folder of the same kind within it. */

#include "chaos/template/sources_internal.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/tables/text_file.h"
#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"

bool cdk_is_stage(const char *folder)
{
    size_t len = strlen(folder);
    while (len > 1 && folder[len - 1] == '/')
        len--;
    const char *slash = memrchr(folder, '/', len);
    return bytes_starts_with(bytes_text(slash ? slash + 1 : folder), bytes_literal("assembly-"));
}

/* *ret stays NULL if there is no such file. */
static bool read_manifest(const char *path, json_t **ret, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!sources_is_file(path))
        return true;
    if (!text_file_read(path, TABLE_FILE_BYTES_MAX, &text, error))
        return false;
    if (json_limit_exceeded(buf_view(&text)))
        return sources_cannot_read(path, "it has " JSON_LIMIT_REFUSAL, error);
    *ret = json_loadb((const char *)text.at, text.len, 0, NULL);
    return *ret != NULL || sources_cannot_read(path, "it is not JSON of at most 16 MiB", error);
}

/* A copy of the folder may lack the small file cdk.out. */
bool cdk_is_folder(struct table_plans *plans, const char *folder)
{
    json_t *manifest cleanup(json_release) = NULL;
    struct buf ignored cleanup(buf_deinit) = {0};
    return sources_is_file(sources_join(plans, folder, "cdk.out")) ||
           (read_manifest(sources_join(plans, folder, "manifest.json"), &manifest, &ignored) &&
            json_is_object(json_object_get(manifest, "artifacts")));
}

static const char *text_in(const json_t *object, const char *outer, const char *inner)
{
    return json_get_text(json_object_get(object, outer), inner);
}

/* The environment of a stack is aws://ACCOUNT/REGION. Its nested templates are among its assets. */
static bool add_stack(struct table_plans *plans, const char *folder, const char *id,
                      const json_t *stack, struct cdk_manifest *to, struct buf *error)
{
    const char *environment = json_get_text(stack, "environment");
    const char *slash = environment != NULL ? strrchr(environment, '/') : NULL;
    const char *file = text_in(stack, "properties", "templateFile"), *hash;
    if (file == NULL)
        return true;
    const char *region = slash && strcmp(slash + 1, "unknown-region") != 0 ? slash + 1 : NULL;
    struct bytes account;
    if (plans->named_account == NULL && slash != NULL && text_skip_prefix(&environment, "aws://") &&
        slash > environment &&
        account_read(account = bytes_make(environment, (size_t)(slash - environment)),
                     &(uint64_t){0}))
        plans->named_account = bytes_copy_text(&plans->arena, account);
    const char *stack_name = text_in(stack, "properties", "stackName");
    json_t *nested cleanup(json_release) = json_pack("{s:s*}", "region", region);
    json_t *assets cleanup(json_release) = NULL;
    struct buf name cleanup(buf_deinit) = {0};
    buf_printf(&name, "%s.assets.json%c", id, 0);
    if (!read_manifest(sources_join(plans, folder, (const char *)name.at), &assets, error))
        return false;
    to->lacks_assets |= assets == NULL;
    json_t *asset;
    json_object_foreach(json_object_get(assets, "files"), hash, asset)
    {
        json_object_set(to->stacks, text_in(asset, "source", "path"), nested);
    }
    json_t *entries; /* the CDK 1 has its assets in the manifest */
    json_object_foreach(json_object_get(stack, "metadata"), hash, entries)
    {
        for (size_t i = 0; i < json_array_size(entries); i++)
            if (json_has_text(json_array_get(entries, i), "type", "aws:cdk:asset"))
                json_object_set(to->stacks, text_in(json_array_get(entries, i), "data", "path"),
                                nested);
    }
    json_object_set_new(to->stacks, file,
                        json_pack("{s:s*, s:s*}", "name",
                                  !to->of_stage ? NULL
                                  : stack_name  ? stack_name
                                                : id,
                                  "region", region));
    return true;
}

static bool add_stage(struct table_plans *plans, const char *folder, const char *name,
                      json_t *stages, struct buf *error)
{
    if (*name == 0 || *name == '.' || strchr(name, '/') != NULL)
        return sources_cannot_read(folder, "its manifest names a Stage outside of it", error);
    if (json_array_size(stages) > SOURCES_STAGES_MAX)
        return sources_cannot_read(folder, "the app has more than 1000 Stages", error);
    json_array_append_new(stages, json_string_nocheck(sources_join(plans, folder, name)));
    return true;
}

bool cdk_read_manifest(struct table_plans *plans, const char *folder, struct cdk_manifest *ret,
                       json_t *stages, struct buf *error)
{
    json_t *manifest cleanup(json_release) = NULL;
    if (!read_manifest(sources_join(plans, folder, "manifest.json"), &manifest, error))
        return false;
    ret->stacks = manifest != NULL ? plans_own(plans, json_object()) : NULL;
    const char *id;
    json_t *artifact;
    json_object_foreach(json_object_get(manifest, "artifacts"), id, artifact)
    {
        const char *stage = text_in(artifact, "properties", "directoryName");
        if (!add_stack(plans, folder, id, artifact, ret, error) ||
            (stage != NULL && stages != NULL && !add_stage(plans, folder, stage, stages, error)))
            return false;
    }
    return true;
}

bool cdk_is_stale(const struct cdk_manifest *manifest, const char *name)
{
    return manifest->stacks != NULL && json_object_get(manifest->stacks, name) == NULL &&
           !(manifest->lacks_assets && strstr(name, ".nested.") != NULL);
}
