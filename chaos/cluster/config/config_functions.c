/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the Lambda functions that the cluster runs itself: those of its templates that a route, a
 * trigger or an alarm calls, unless the user runs them at a URL. */

#include "chaos/cluster/config/config.h"

#include <unistd.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/scenario/function.h"
#include "conflict/base/alloc.h"
#include "region/api/sigv4.h"

enum { NAMES_SHOWN_MAX = 8 };

json_t *config_stack(const struct config *config, uint16_t region)
{
    return json_object_get(config->stacks, region_id_name(region));
}

bool config_has_routes(const struct config *config, uint16_t region)
{
    return json_array_size(json_object_get(config_stack(config, region), "routes")) > 0;
}

bool config_has_callers(const struct config *config, uint16_t region)
{
    return json_object_size(json_object_get(config_stack(config, region), "callers")) > 0;
}

/* ---- Code ---- */

static bool exists(const char *folder, const char *stem, const char *ending)
{
    char *path cleanup(text_release) = text_new("%s/%s%s", folder, stem, ending);
    return access(path, F_OK) == 0;
}

/* Replaces the path by an absolute one, because a function runs in its own folder. */
static bool find_path(json_t *path)
{
    char *absolute cleanup(text_release) = realpath(json_string_value(path), NULL);
    return absolute != NULL && json_string_set(path, absolute) == 0;
}

/* Returns a clause on the code that has yet to be built, or NULL. The caller frees it. */
static char *find_unbuilt(const json_t *function)
{
    json_t *code = json_object_get(function, "code"), *layers = json_object_get(function, "layers");
    const char *handler = json_get_text(function, "handler"), *dot = strrchr(handler, '.');
    json_each(layer, layers)
        if (!find_path(layer))
            return text_new("its layer %s is not here", json_string_value(layer));
    if (code == NULL)
        return NULL;
    if (!find_path(code))
        return text_new("its code %s is not here", json_string_value(code));
    const char *folder = json_string_value(code);
    char *stem cleanup(text_release) = xstrndup(handler, dot != NULL ? (size_t)(dot - handler) : 0);
    if (exists(folder, stem, ".ts") && !exists(folder, stem, ".js") &&
        !exists(folder, stem, ".mjs"))
        return text_new("its handler %s.ts is not bundled", stem);
    if (strncmp(json_get_text(function, "runtime"), "provided", strlen("provided")) == 0 &&
        json_array_size(layers) == 0 && exists(folder, ".", "") && !exists(folder, "bootstrap", ""))
        return text_new("%s has no file `bootstrap`", folder);
    return NULL;
}

static void check_code(json_t *function)
{
    char *clause cleanup(text_release) =
        json_object_get(function, "problem") == NULL ? find_unbuilt(function) : NULL;
    char *problem cleanup(text_release) =
        clause != NULL
            ? text_new("function %s cannot run: %s. Tidemark builds nothing: run `sam build`, "
                       "`cdk synth` or `serverless package`, and name the result in `tables`.",
                       json_get_text(function, "name"), clause)
            : NULL;
    if (problem != NULL)
        json_object_set_new(function, "problem", text_json_new(problem));
}

/* ---- One Region's stack ---- */

static bool has_url(const struct config *config, const char *region, const char *name)
{
    struct buf ignored cleanup(buf_deinit) = {0};
    struct bytes rest = bytes_text(config->functions != NULL ? config->functions : ""), text;
    for (struct function_target target; sigv4_take_until(&rest, ',', &text);)
        if (function_read(text, &ignored, &target) && strcmp(target.name, name) == 0 &&
            (target.region == REGION_ID_NONE || strcmp(region_id_name(target.region), region) == 0))
            return true;
    return false;
}

static bool is_routed(const json_t *stack, const char *name)
{
    json_each(route, json_object_get(stack, "routes"))
        if (json_has_text(route, "function", name))
            return true;
    return false;
}

void config_list_names(json_t *names, struct buf *to)
{
    size_t count = 0;
    json_each_member(name, value, names)
        if (count++ < NAMES_SHOWN_MAX)
            buf_printf(to, "%s%s", count > 1 ? ", " : "", name);
    if (count > NAMES_SHOWN_MAX)
        buf_printf(to, " and %zu more", count - NAMES_SHOWN_MAX);
}

/* Takes `names`. */
static void note_names(json_t *stack, const char *before, json_t *names, const char *after)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text, before);
    config_list_names(names, &text);
    buf_append_text(&text, after);
    if (json_object_size(names) > 0)
        json_object_set_new(json_object_get(stack, "untested"), buf_text(&text), json_true());
    json_decref(names);
}

/* The user's `env` wins over a template's variables. */
static void apply_variables(const struct config *config, json_t *function)
{
    for (uint32_t i = 0; i < config->variables.count; i++) {
        const char *pair = config->variables.at[i];
        json_object_deln(json_object_get(function, "variables"), pair, strcspn(pair, "="));
        json_object_deln(json_object_get(function, "made_up"), pair, strcspn(pair, "="));
    }
}

/* Keeps the functions that are to run, and the callers of those. */
static void trim(const struct config *config, const char *region, json_t *stack)
{
    json_t *functions = json_object_get(stack, "functions"),
           *callers = json_object_get(stack, "callers");
    json_t *kept = json_object(), *called = json_object(), *made_up = json_object(),
           *without_layers = json_object();
    json_each_member(name, function, functions) {
        const char *caller = has_url(config, region, name) ? NULL : json_get_text(callers, name);
        if (caller == NULL && !is_routed(stack, name))
            continue;
        check_code(function);
        apply_variables(config, function);
        json_object_set(kept, name, function);
        json_each_member(variable, is_final, json_object_get(function, "made_up"))
            if (json_is_true(is_final) || !config->sandbox)
                json_object_set(made_up, variable, is_final);
        if (json_get_flag(function, "lacks_layers"))
            json_object_set_new(without_layers, name, json_true());
        if (caller != NULL &&
            (json_object_get(function, "problem") == NULL || strcmp(caller, "trigger") == 0))
            json_object_set_new(called, name, json_string(caller));
    }
    note_names(stack,
               "These variables had placeholders, because only a deployment knows them: ", made_up,
               ". Set them with `env`.");
    note_names(stack,
               "These functions ran without the layers that their template does not define: ",
               without_layers, ".");
    json_object_set_new(stack, "functions", kept);
    json_object_set_new(stack, "callers", called);
}

static json_t *take_stacks(const struct config *config, const struct table_plans *plans)
{
    json_t *stacks = json_object();
    json_each_member(region, stack, plans->functions.stacks) {
        trim(config, region, stack);
        if (config_region_set(config) >> region_id_find(bytes_text(region)) & 1)
            json_object_set(stacks, region, stack);
    }
    return stacks;
}

bool config_read_functions(struct config *config, bool with_routes, struct buf *error)
{
    config->sources.stacks = config_region_set(config);
    if (config->sources.piped == NULL && sources_has_pipe(&config->sources))
        return true;
    const struct templates_request request = {&config->sources, config->regions[0],
                                              &config->accounts, .of_functions = true,
                                              .with_routes = with_routes};
    struct table_plans plans cleanup(plans_deinit);
    if (!config_read_templates(&request, &plans, error))
        return false;
    config->stacks = take_stacks(config, &plans);
    return true;
}

json_t *config_read_emulated(const struct config *config, const json_t *made, struct buf *error)
{
    struct table_sources sources = config->sources;
    sources.stacks = config_region_set(config);
    const struct templates_request request = {&sources,
                                              config->regions[0],
                                              &config->accounts,
                                              .of_functions = true,
                                              .with_routes = config->service.settings.of_template,
                                              .made = made};
    struct table_plans plans cleanup(plans_deinit);
    return config_read_templates(&request, &plans, error)
               ? json_pack("{s:o, s:O}", "stacks", take_stacks(config, &plans), "resources",
                           plans.emulated.resources)
               : NULL;
}
