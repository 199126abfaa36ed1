/* SPDX-License-Identifier: Apache-2.0 */
/* The values of --parameters. A name may begin with a Region and a colon, and then applies only to
 * the stacks there. It is kept whole, because the name of an export may begin so too. */

#include "chaos/template/sources_internal.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/parameters.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

/* A parameter that the templates know and that the user has not given. NULL: none is near. */
static const char *nearest_parameter(const struct table_plans *plans, const char *word)
{
    json_each_member(name, value, plans->used_parameters) {
        const char *colon = strchr(name, ':'); /* as in opt:stage */
        if (json_object_get(plans->parameters, name) == NULL &&
            (field_nearest(word, &name, 1) != NULL ||
             (colon != NULL && strcmp(colon + 1, word) == 0)))
            return name;
    }
    return NULL;
}

/* Returns the name without its Region. */
static const char *split_name(const char *given, uint16_t *ret_region)
{
    size_t len = strcspn(given, ":");
    *ret_region = given[len] != 0 ? region_id_find(bytes_make(given, len)) : REGION_ID_NONE;
    return *ret_region != REGION_ID_NONE ? given + len + 1 : given;
}

bool parameters_are_ambiguous(const json_t *texts)
{
    json_each(text, texts) {
        json_t *names cleanup(json_decrefp) = parameters_later_names(json_string_value(text));
        if (names != NULL)
            return true;
    }
    return false;
}

/* Whether one of the names is a parameter, or a misspelling of one. */
static bool has_parameter(const struct table_plans *trial, json_t *names)
{
    json_each_member(given, value, names) {
        uint16_t region;
        const char *name = split_name(given, &region);
        if (json_object_get(trial->used_parameters, name) != NULL ||
            strncmp(name, "AWS::", 5) == 0 || nearest_parameter(trial, name) != NULL)
            return true;
    }
    return false;
}

bool parameters_take(struct table_plans *plans, const json_t *texts,
                     const struct table_plans *trial, struct buf *error)
{
    json_each(each, texts) {
        const char *text = json_string_value(each), *path = parameters_file(text);
        json_t *names cleanup(json_decrefp) = parameters_later_names(text);
        bool split = names != NULL && (trial == NULL || has_parameter(trial, names));
        if (path != NULL && plans->texts != NULL)
            return text_fail(error, "parameters: a request cannot name a file\n");
        if (path != NULL)
            json_array_append_new(plans->inputs, text_json_new(path));
        if (names != NULL && !split)
            plans_note(plans, &(struct table_plan){.origin = "--parameters", .name = text},
                       "it " PARAMETERS_AS_ONE);
        if (!parameters_read(text, split, plans->parameters, error))
            return false;
    }
    return true;
}

static bool check_parameter(const struct table_plans *plans, const char *given, bool all_read,
                            struct buf *error)
{
    uint16_t region;
    const char *name = split_name(given, &region);
    if (json_object_get(plans->used_parameters, given) != NULL)
        return true;
    if (all_read && region != REGION_ID_NONE && !(plans->stack_regions >> region & 1))
        return text_fail(error,
                         "--parameters: %.256s: no stack is in %s; name the stacks' Regions with "
                         "AWS::Region=REGION,REGION\n",
                         given, region_id_name(region));
    if (json_object_get(plans->used_parameters, name) != NULL)
        return true;
    const char *meant = nearest_parameter(plans, name);
    if (meant == NULL && !all_read)
        return true;
    buf_printf(error, "--parameters: no template has a parameter %.256s", name);
    if (meant != NULL)
        buf_printf(error, ": did you mean %.256s?", meant);
    return text_fail(error, "\n");
}

bool parameters_check(struct table_plans *plans, bool all_read, struct buf *error)
{
    static const char *const pseudo[] = {
        "AWS::AccountId", "AWS::NotificationARNs", "AWS::Partition", "AWS::Region",
        "AWS::StackId",   "AWS::StackName",        "AWS::URLSuffix"};
    for (size_t i = 0; i < array_len(pseudo); i++)
        json_object_set_new(plans->used_parameters, pseudo[i], json_true());
    json_each_member(name, value, plans->parameters)
        if (!check_parameter(plans, name, all_read, error))
            return false;
    return true;
}
