/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/sources_internal.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/tables/item_reader.h"
#include "chaos/tables/text_file.h"
#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

void sources_deinit(struct table_sources *sources)
{
    json_release(&sources->tables);
    json_release(&sources->items);
    json_release(&sources->parameters);
    json_release(&sources->texts);
    json_release(&sources->piped);
}

static void replace(json_t **array, json_t *later)
{
    if (later != NULL) {
        json_decref(*array);
        *array = json_incref(later);
    }
}

void sources_override(struct table_sources *sources, const struct table_sources *later)
{
    replace(&sources->tables, later->tables);
    replace(&sources->items, later->items);
    if (sources->parameters == NULL)
        sources->parameters = json_array();
    json_array_extend(sources->parameters, later->parameters);
}

static const char *text_at(const json_t *array, size_t index)
{
    return json_string_value(json_array_get(array, index));
}

/* ---- Files and folders ---- */

bool sources_cannot_read(const char *path, const char *reason, struct buf *error)
{
    buf_printf(error, "%s: cannot be read: %s\n", path, reason);
    return false;
}

static bool is_of_kind(const char *path, mode_t kind)
{
    struct stat status;
    return stat(path, &status) == 0 && (status.st_mode & S_IFMT) == kind;
}

bool sources_is_file(const char *path)
{
    return is_of_kind(path, S_IFREG);
}

const char *sources_join(struct table_plans *plans, const char *folder, const char *name)
{
    struct buf path cleanup(buf_deinit) = {0};
    buf_printf(&path, "%s%s%s", folder, folder[strlen(folder) - 1] == '/' ? "" : "/", name);
    return bytes_copy_text(&plans->arena, buf_view(&path));
}

static bool has_ending(const char *name, const char *const *endings)
{
    size_t len = strlen(name);
    for (; *endings != NULL; endings++)
        if (len >= strlen(*endings) && strcasecmp(name + len - strlen(*endings), *endings) == 0)
            return true;
    return false;
}

json_t *sources_list_folder(struct table_plans *plans, const char *folder,
                            const char *const *endings, struct buf *error)
{
    struct dirent **entries;
    int count = scandir(folder, &entries, NULL, alphasort);
    if (count < 0) {
        sources_cannot_read(folder, strerror(errno), error);
        return NULL;
    }
    json_t *paths = count <= SOURCES_FILES_MAX ? plans_own(plans, json_array()) : NULL;
    if (paths == NULL)
        sources_cannot_read(folder, "it has more than 100000 files", error);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (paths != NULL && *name != '.' && has_ending(name, endings))
            json_array_append_new(paths, json_string_nocheck(sources_join(plans, folder, name)));
        free(entries[i]);
    }
    free(entries);
    return paths;
}

/* ---- Tables ---- */

static const char *name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

/* A file that another one names must not be a pipe, which could wait for ever. */
static bool read_included(const char *path, struct buf *to, struct buf *error)
{
    return sources_is_file(path) && text_file_read(path, TABLE_FILE_BYTES_MAX, to, error) &&
           to->len <= TABLE_FILE_BYTES_MAX;
}

static bool read_or_recall(struct table_plans *plans, const char *path, struct buf *to,
                           struct buf *error)
{
    const json_t *kept = json_object_get(plans->piped, path);
    if (kept != NULL)
        buf_append_bytes(to, json_text(kept));
    else if (!text_file_read(path, TABLE_FILE_BYTES_MAX, to, error))
        return false;
    else if (plans->piped != NULL && is_of_kind(path, S_IFIFO))
        json_object_set_new_nocheck(plans->piped, path,
                                    json_stringn_nocheck((const char *)to->at, to->len));
    return true;
}

static bool read_table_file(struct table_plans *plans, const char *path, const json_t *stacks,
                            bool of_folder, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    const json_t *known = json_object_get(stacks, name_of(path));
    const struct table_stack stack = {json_get_text(known, "name"), json_get_text(known, "region"),
                                      known != NULL, known != NULL && of_folder,
                                      .may_be_foreign = of_folder && stacks == NULL};
    return read_or_recall(plans, path, &text, error) &&
           table_file_read(plans, path, buf_view(&text), &stack, error);
}

static bool read_of_folder(struct table_plans *plans, const char *path,
                           const struct cdk_manifest *manifest, struct buf *error)
{
    if (cdk_is_stale(manifest, name_of(path))) {
        plans_note_at(
            plans, path, 1, "Resources",
            "left out: manifest.json no longer has this stack; to load it, name the file");
        return true;
    }
    if (manifest->stacks != NULL && json_object_get(manifest->stacks, name_of(path)) == NULL)
        plans_note_at(plans, path, 1, "Resources",
                      "no list of assets names this nested stack, so it may be an old one, and its "
                      "Region is not known: it is loaded as a template of its own");
    return read_table_file(plans, path, manifest->stacks, true, error);
}

static bool read_named_file(struct table_plans *plans, const char *path, struct buf *error)
{
    struct cdk_manifest manifest = {0};
    size_t len = (size_t)(name_of(path) - path);
    const char *folder = len > 0 ? bytes_copy_text(&plans->arena, bytes_make(path, len)) : ".";
    return (!cdk_is_folder(plans, folder) ||
            cdk_read_manifest(plans, folder, &manifest, NULL, error)) &&
           read_table_file(plans, path, manifest.stacks, false, error);
}

/* The CDK's output folder has other JSON files beside its templates. Its Stages join `folders`. */
static bool read_table_folder(struct table_plans *plans, const char *named, struct buf *error)
{
    static const char *const of_cdk[] = {".template.json", NULL};
    static const char *const of_all[] = {".json", ".yaml", ".yml", ".template", NULL};
    named = sources_prefer_built(plans, named);
    json_t *folders cleanup(json_release) = json_pack("[o]", json_string_nocheck(named));
    bool cdk = cdk_is_folder(plans, named), good = true;
    for (size_t i = 0; good && i < json_array_size(folders); i++) {
        const char *folder = text_at(folders, i);
        struct cdk_manifest manifest = {.of_stage = i > 0 || cdk_is_stage(folder)};
        if (cdk && !cdk_read_manifest(plans, folder, &manifest, folders, error))
            return false;
        const json_t *paths = sources_list_folder(plans, folder, cdk ? of_cdk : of_all, error);
        good = paths != NULL;
        for (size_t j = 0; j < json_array_size(paths); j++)
            good &= read_of_folder(plans, sources_prefer_built(plans, text_at(paths, j)), &manifest,
                                   error);
        if (!good && i > 0)
            buf_printf(error, "%s: to load only one Stage, name its directory, such as %s\n", named,
                       text_at(folders, 1));
    }
    static const char *const services[] = {"serverless.yml", "serverless.yaml", "serverless.json"};
    for (size_t i = 0; !good && i < array_len(services); i++)
        if (sources_is_file(sources_join(plans, named, services[i])))
            buf_printf(error, "%s: for a project of the Serverless Framework, name only %s\n",
                       named, sources_join(plans, named, services[i]));
    return good;
}

/* A byte order mark is dropped, as it is of a file on disk. */
static bool read_given_file(struct table_plans *plans, const char *name, struct buf *error)
{
    struct bytes text = text_skip_byte_order_mark(json_text(json_object_get(plans->texts, name)));
    return table_file_read(plans, name, text, NULL, error);
}

/* A standby's stack may have only alarms and triggers. Of a function, a load makes only a name. */
static bool makes_something(const struct table_plans *plans)
{
    for (uint32_t i = 0; i < plans->resource_count; i++) {
        const char *type = json_get_text(plans->resources[i].request, "Type");
        if (type != NULL && strstr(type, "::Function") == NULL &&
            strcmp(type, "AWS::Lambda::Alias") != 0 && strcmp(type, PLAN_LEFT_OUT_MAPPING) != 0)
            return true;
    }
    return plans->count > 0;
}

static bool read_tables(struct table_plans *plans, const json_t *paths, struct buf *error)
{
    bool good = true;
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = text_at(paths, i);
        json_array_append_new(plans->inputs, text_json_new(path));
        good &= plans->texts != NULL        ? read_given_file(plans, path, error)
                : is_of_kind(path, S_IFDIR) ? read_table_folder(plans, path, error)
                                            : read_named_file(plans, path, error);
    }
    if (!good || makes_something(plans))
        return good;
    buf_append_bytes(error, plans_summarize_notes(plans)); /* they tell what was left out */
    for (size_t i = 0; i < json_array_size(paths); i++) {
        buf_printf(error, "%s: defines no table\n", text_at(paths, i));
        if (plans->texts == NULL && is_of_kind(text_at(paths, i), S_IFDIR))
            sources_advise_project(plans, text_at(paths, i), error);
    }
    if (plans->false_condition != NULL)
        buf_printf(error, "%s\n", plans->false_condition);
    return false;
}

/* ---- Items ---- */

static bool assign_items(struct table_plans *plans, const char *pair, struct buf *error)
{
    const char *equals = strchr(pair, '=');
    bool found = false, joins = false;
    if (equals == NULL || equals == pair)
        return text_fail(error, "expected --items TABLE=PATH, but got '%.256s'\n", pair);
    const char *name = bytes_copy_text(&plans->arena, bytes_make(pair, (size_t)(equals - pair)));
    const char *path = equals + 1;
    json_array_append_new(plans->inputs, text_json_new(path));
    for (struct table_plan *plan = plans->first; plan != NULL; plan = plan->next) {
        if (strcmp(name, plan->name) != 0 &&
            (plan->logical_id == NULL || strcmp(name, plan->logical_id) != 0))
            continue;
        if (plan_joins(plan)) {
            joins = true;
            continue;
        }
        json_array_append_new(plan->item_paths, json_string_nocheck(path));
        found = true;
    }
    if (found)
        return true;
    if (joins)
        return text_fail(
            error, "--items: %.256s gets its items from its source: load them with that table\n",
            name);
    buf_printf(error, "--items: the files define no table %.256s%s", name,
               plans->count > 0 ? ", but" : "\n");
    for (const struct table_plan *plan = plans->first; plan != NULL; plan = plan->next)
        buf_printf(error, " %s%s", plan->name, plan->next != NULL ? "," : "\n");
    return false;
}

/* An export lies in PREFIX/AWSDynamoDB/ID. Returns that folder, if `folder` is above just one. */
static const char *find_export(struct table_plans *plans, const char *folder, struct buf *error)
{
    static const char *const any[] = {"", NULL};
    const char *above = sources_join(plans, folder, "AWSDynamoDB"), *found = folder;
    above = is_of_kind(above, S_IFDIR) ? above : folder;
    const json_t *paths = sources_list_folder(plans, above, any, error);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        if (!sources_is_file(sources_join(plans, text_at(paths, i), "manifest-summary.json")))
            continue;
        if (found != folder) {
            buf_printf(error, "%s: has several exports: name one, such as %s\n", folder, found);
            return NULL;
        }
        found = text_at(paths, i);
    }
    return paths != NULL ? found : NULL;
}

/* Adds the itemCount of an export's summary to *count. */
static bool read_summary(const char *path, uint64_t *count, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!text_file_read(path, TABLE_FILE_BYTES_MAX, &text, error))
        return false;
    json_t *summary cleanup(json_release) = json_read(NULL, buf_view(&text));
    const char *format = json_get_text(summary, "outputFormat");
    const char *type = json_get_text(summary, "exportType");
    json_int_t items = json_get_integer(summary, "itemCount");
    *count += items > 0 ? (uint64_t)items : 0;
    if (format != NULL && (strcmp(format, "DYNAMODB_JSON") == 0 || strcmp(format, "ION") == 0) &&
        (type == NULL || strcmp(type, "FULL_EXPORT") == 0))
        return true;
    buf_printf(error, "%s: expected the summary of a full export in DYNAMODB_JSON or ION\n", path);
    return false;
}

static bool add_item_folder(struct table_plans *plans, const char *named, json_t *files,
                            uint64_t *promised, struct buf *error)
{
    static const char *const endings[] = {".json", ".jsonl", ".ndjson", ".ion",
                                          ".gz",   ".zst",   NULL};
    const char *folder = find_export(plans, named, error);
    if (folder == NULL)
        return false;
    const char *summary = sources_join(plans, folder, "manifest-summary.json");
    const char *data = sources_join(plans, folder, "data");
    bool export = sources_is_file(summary);
    if (export && !read_summary(summary, promised, error))
        return false;
    json_t *paths = sources_list_folder(plans, export || is_of_kind(data, S_IFDIR) ? data : folder,
                                        endings, error);
    const json_t *all =
        paths && !export
            ? sources_list_folder(plans, folder, (const char *const[]){"", NULL}, error)
            : NULL;
    for (size_t i = 0; i < json_array_size(all); i++)
        if (is_of_kind(text_at(all, i), S_IFDIR) && strcmp(text_at(all, i), data) != 0)
            plans_note_at(plans, text_at(all, i), 1, "--items",
                          "left out: name this directory too");
    if (paths != NULL && json_array_size(paths) == 0)
        buf_printf(error, "%s: has no .json or .json.gz file\n", named);
    return json_array_size(paths) > 0 && json_array_extend(files, paths) == 0;
}

/* Replaces folders by their files. `promised` grows by the items that manifests tell of. */
static bool find_item_files(struct table_plans *plans, struct table_plan *plan, uint64_t *promised,
                            struct buf *error)
{
    json_t *files = plans_own(plans, json_array());
    for (size_t i = 0; i < json_array_size(plan->item_paths); i++) {
        const char *path = text_at(plan->item_paths, i);
        if (!is_of_kind(path, S_IFDIR))
            json_array_append(files, json_array_get(plan->item_paths, i));
        else if (!add_item_folder(plans, path, files, promised, error))
            return false;
    }
    plan->item_paths = files;
    for (size_t i = 0; i < json_array_size(files); i++) {
        struct stat status;
        if (stat(text_at(files, i), &status) != 0)
            return sources_cannot_read(text_at(files, i), strerror(errno), error);
        if (!S_ISREG(status.st_mode))
            return sources_cannot_read(text_at(files, i),
                                       "items are read twice, so they must be in a file", error);
    }
    return true;
}

static bool check_items(struct table_plans *plans, struct table_plan *plan, struct buf *error)
{
    uint64_t promised = 0, count = 0;
    if (plan_joins(plan) && json_array_size(plan->item_paths) + json_array_size(plan->items) > 0)
        return text_fail(error, "%s: %s gets its items from its source\n", plan->origin,
                         plan->name);
    if (plans->texts == NULL && !find_item_files(plans, plan, &promised, error))
        return false;
    struct item_reader reader cleanup(item_reader_deinit);
    struct plan_item item;
    enum item_outcome outcome;
    item_reader_init(&reader, plan);
    while ((outcome = item_reader_next(&reader, &item, error)) == ITEM_READ)
        count++;
    if (outcome == ITEM_END && count < promised)
        plans_note(plans, plan, "the files have only %" PRIu64 " of the export's %" PRIu64 " items",
                   count, promised);
    if (reader.partial_path != NULL)
        plans_note(plans, plan, "%s has only a part of a scan or batch", reader.partial_path);
    if (reader.skipped_path != NULL)
        plans_note(plans, plan, "%s has further lists, which are not read", reader.skipped_path);
    if (reader.unread_path != NULL)
        plans_note(plans, plan, "%s:%" PRIu64 " has %s outside of the items, so it is not read",
                   reader.unread_path, reader.unread_line, reader.unread_name);
    if (reader.renamed_path != NULL)
        plans_note(plans, plan, "%s has its items under the name %s, which is not the table's",
                   reader.renamed_path, reader.other_name);
    if (reader.doubtful_path != NULL)
        plans_note(plans, plan,
                   "%s has plain keys, so values such as {\"N\": \"1\"} are loaded as maps; for "
                   "DynamoDB JSON, write the keys in it too",
                   reader.doubtful_path);
    return outcome == ITEM_END;
}

static bool read_templates(const struct table_sources *sources, struct table_plans *plans,
                           const struct table_plans *trial, struct buf *error)
{
    plans->functions.regions = sources->stacks;
    plans->functions.replicated = sources->replicate;
    if (sources->texts != NULL) {
        plans->texts = plans_own(plans, json_incref(sources->texts));
    } else {
        plans->read_text = read_included;
        plans->get_variable = getenv;
        plans->piped = sources->piped;
    }
    return parameters_take(plans, sources->parameters, trial, error) &&
           read_tables(plans, sources->tables, error);
}

bool sources_has_pipe(const struct table_sources *sources)
{
    json_each(path, sources->tables)
        if (is_of_kind(json_string_value(path), S_IFIFO))
            return true;
    return false;
}

/* Reads the templates twice if only their names can tell what `A=1 B=2` means. A pipe can be read
 * only once, so such a text is then split. */
static bool read_with_parameters(const struct table_sources *sources, struct table_plans *plans,
                                 struct buf *error)
{
    if (!parameters_are_ambiguous(sources->parameters) ||
        (sources->texts == NULL && sources_has_pipe(sources)))
        return read_templates(sources, plans, NULL, error);
    struct buf ignored cleanup(buf_deinit) = {0};
    struct table_plans trial cleanup(plans_deinit);
    plans_init(&trial, plans->region, &plans->accounts);
    (void)read_templates(sources, &trial, NULL, &ignored);
    return read_templates(sources, plans, &trial, error);
}

bool sources_read(const struct table_sources *sources, struct table_plans *plans, struct buf *error)
{
    if (json_array_size(sources->tables) == 0) {
        bool idle = json_array_size(sources->items) + json_array_size(sources->parameters) == 0;
        if (!idle)
            buf_printf(error, "--items and --parameters need a file of tables\n");
        else if (sources->replicate != 0)
            return text_fail(error, "--replicate needs a file of tables: add --tables\n");
        return idle;
    }
    bool all_read = read_with_parameters(sources, plans, error);
    bool good = parameters_check(plans, all_read, error);
    if (!all_read)
        return false;
    good &= sources_replicate(plans, sources->replicate, error);
    for (size_t i = 0; i < json_array_size(sources->items); i++)
        good &= assign_items(plans, text_at(sources->items, i), error);
    for (struct table_plan *plan = plans->first; plan != NULL; plan = plan->next)
        good &= plans->part == PLANS_AFTER_ITEMS || check_items(plans, plan, error);
    return good;
}
