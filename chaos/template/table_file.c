/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/table_file.h"

#include <ctype.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/scenario/fields.h"
#include "chaos/template/banner.h"
#include "chaos/template/definition.h"
#include "chaos/template/emulated.h"
#include "chaos/template/resources.h"
#include "chaos/template/route53_readers.h"
#include "chaos/template/serverless.h"
#include "chaos/template/translate.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/json/json_scan.h"

enum { MISTAKES_MAX = 20 }; /* the reader tells no more */

/* `describe-table >> FILE` writes JSON values one after another, which is not YAML. Returns them as
 * one list with the same line numbers, and any other text unchanged. */
static struct bytes join_values(struct arena *arena, struct bytes text)
{
    struct buf list cleanup(buf_deinit) = {0};
    size_t at = 0, count = 0;
    for (; at < text.len; count++) {
        struct bytes rest = bytes_make(text.at + at, text.len - at);
        json_t *value cleanup(json_release) = json_limit_parse(json_take_value(&rest), 0);
        if (value == NULL && count == 0)
            return text;
        /* After a broken or huge value the YAML parser gets the rest, and tells the line. */
        size_t stop = value != NULL ? text.len - rest.len : text.len;
        while (stop < text.len && isspace(text.at[stop]))
            stop++;
        buf_append_u8(&list, count == 0 ? '[' : ',');
        buf_append(&list, text.at + at, stop - at);
        at = stop;
        if (at < text.len && text.at[at] != '{' && text.at[at] != '[')
            return text;
    }
    buf_append_u8(&list, ']');
    return count > 1 ? bytes_copy(arena, buf_view(&list)) : text;
}

static void check_repeats(struct reader *reader, const struct node *node)
{
    if (node->repeated) {
        struct node key = *node; /* its value may begin in a later line */
        key.line = node->key_line;
        reader_fail(reader, &key, "the key is here twice");
    }
    for (const struct node *at = node->first; at != NULL; at = at->next)
        check_repeats(reader, at);
}

/* Whether the resource is a table, a replica or their auto scaling, by any of its Types. */
static bool concerns_tables(const struct node *resource)
{
    for (const struct node *at = resource->first; at != NULL; at = at->next)
        if (at->key != NULL && strcmp(at->key, "Type") == 0 && at->text != NULL &&
            (strstr(at->text, "DynamoDB") != NULL || strstr(at->text, "SimpleTable") != NULL ||
             strstr(at->text, "ApplicationAutoScaling") != NULL))
            return true;
    return false;
}

/* A repeated key does no harm in the parts of a template that no table reads. */
static void check_template_repeats(struct reader *reader, const struct node *root)
{
    for (const struct node *section = root->first; section != NULL; section = section->next) {
        bool resources = strcmp(section->key, "Resources") == 0;
        if ((resources && section->repeated) || strcmp(section->key, "Parameters") == 0 ||
            strcmp(section->key, "Mappings") == 0 || strcmp(section->key, "Conditions") == 0)
            check_repeats(reader, section);
        else if (resources)
            for (const struct node *at = section->first; at != NULL; at = at->next)
                if (concerns_tables(at))
                    check_repeats(reader, at);
    }
}

/* Says why a table is left out. That gets a note if it depends on a Region that nobody chose. */
static void note_false_condition(const struct reader *reader, const struct template_scope *scope,
                                 const struct node *resource)
{
    struct table_plans *plans = scope->plans;
    struct buf line cleanup(buf_deinit) = {0};
    const char *name = node_find(resource, "Condition")->text;
    char *why cleanup(text_release) =
        scope->used_region
            ? text_new("left out: its Condition %s is false in %s; name the stack's Region with "
                       "--parameters AWS::Region=REGION",
                       name != NULL ? name : "", region_id_name(scope->region))
            : text_new("left out: its Condition %s is false; set what it tests with --parameters",
                       name != NULL ? name : "");
    if (scope->used_region && scope->given_region == NULL && scope->stack_region == NULL) {
        plans_note_at(plans, reader->file, resource->key_line, resource->key, why);
    } else if (plans->false_condition == NULL) {
        char *text cleanup(text_release) =
            text_new("%s:%u: %s: %s", reader->file, resource->key_line, resource->key, why);
        text_line(bytes_text(text), SIZE_MAX, &line);
        plans->false_condition = bytes_copy_text(&plans->arena, buf_view(&line));
    }
}

static void read_resource(struct reader *reader, struct template_scope *scope,
                          const struct node *resource)
{
    struct node empty = *resource; /* a SimpleTable needs no properties */
    empty.first = empty.last = NULL;
    empty.count = 0;
    struct definition definition = {.reader = reader, .scope = scope, .resource = resource};
    bool included;
    scope->used_region = false;
    if (!template_includes(scope, resource, &included)) {
        definition_fail_evaluation(&definition);
    } else if (included) {
        uint32_t errors = reader->errors;
        const struct node *table = definition_member(&definition, resource, "Properties", NODE_MAP);
        definition.table = table != NULL ? table : &empty;
        if (reader->errors == errors)
            definition_read(&definition);
    } else {
        note_false_condition(reader, scope, resource);
    }
}

/* Refuses a resource that was meant to be a table. */
static void check_other_resource(struct reader *reader, const struct node *resource)
{
    const struct node *type = node_find(resource, "Type");
    const char *meant =
        type != NULL && type->text != NULL ? template_nearest_type(type->text) : NULL;
    if (meant != NULL)
        reader_fail(reader, type, "there is no type '%.64s': did you mean '%s'?", type->text,
                    meant);
    else if (type == NULL && node_find(node_find(resource, "Properties"), "KeySchema") != NULL)
        reader_fail(reader, resource, "the key 'Type' is missing");
}

static void read_template(struct reader *reader, struct template_scope *scope,
                          const struct node *root)
{
    struct table_plans *plans = scope->plans;
    const char *region = scope->given_region != NULL ? scope->given_region : scope->stack_region;
    const struct node *parameters = node_find(root, "Parameters");
    scope->root = root;
    scope->read_by_tables = plans_own(plans, json_object());
    check_template_repeats(reader, root);
    if (region != NULL)
        scope->region = region_id_find(bytes_text(region));
    if (scope->region == REGION_ID_NONE) {
        reader_fail(reader, root, "AWS::Region: no AWS Region is named '%.64s'", region);
        return;
    }
    if (scope->only_functions) {
        resources_read(scope, reader->file);
        functions_read_template(scope, reader->file);
        return;
    }
    plans->stack_regions |= UINT64_C(1) << scope->region;
    plans->emulated.are_any |= emulated_are_in(root);
    for (const struct node *at = parameters ? parameters->first : NULL; at; at = at->next)
        json_object_set_new(plans->used_parameters, at->key, json_true());
    template_note_misplaced(scope, reader->file, root);
    for (const struct node *at = node_find(root, "Resources")->first;
         at != NULL && reader->errors <= MISTAKES_MAX; at = at->next) {
        template_note_misplaced(scope, reader->file, at);
        if (template_is_table(at))
            read_resource(reader, scope, at);
        else if (strncmp(at->key, "Fn::ForEach", 11) == 0 && template_holds(at, template_is_table))
            reader_fail(reader, at,
                        "Tidemark does not evaluate Fn::ForEach: give the output of `aws "
                        "cloudformation get-template --template-stage Processed`");
        else
            check_other_resource(reader, at);
    }
    if (reader->errors == 0)
        definition_note_unread_scaling(scope, reader->file);
    resources_read(scope, reader->file);
    unread_note_resources(scope, reader->file);
    route53_read_template(scope, reader->file);
    functions_read_template(scope, reader->file);
}

static void read_service(struct reader *reader, struct template_scope *scope,
                         const struct node *document)
{
    const char *name = scope->stack_name, *region = scope->stack_region;
    scope->of_service = true;
    const struct node *template = serverless_template(reader, scope, document);
    if (template != NULL)
        read_template(reader, scope, template);
    scope->stack_name = name;
    scope->stack_region = region;
    scope->stack_parameters = NULL;
    scope->of_service = false;
}

/* Reads the functions and the emulated resources of a document that names no Region again, for each
 * further Region. */
static void read_further_stacks(struct reader *reader, const struct template_scope *first,
                                const struct node *document,
                                void (*read)(struct reader *, struct template_scope *,
                                             const struct node *))
{
    struct table_plans *plans = first->plans;
    for (uint16_t region = 1; region <= REGION_ID_MAX && reader->errors == 0; region++) {
        struct template_scope scope = *first;
        if (!(plans->functions.regions >> region & 1) || region == first->region)
            continue;
        scope.only_functions = true;
        scope.root = NULL;
        scope.region = region;
        plans->stack_region = scope.given_region = region_id_name(region);
        read(reader, &scope, document);
    }
    plans->stack_region = NULL;
}

/* Reads the document once for each Region of the user's AWS::Region. If that has several, a stack
 * of the CDK that has its own Region stays there. */
static void read_stacks(struct reader *reader, struct template_scope *scope,
                        const struct node *document,
                        void (*read)(struct reader *, struct template_scope *, const struct node *))
{
    struct table_plans *plans = scope->plans;
    const char *list = json_get_text(plans->parameters, "AWS::Region");
    bool several = list != NULL && strchr(list, ',') != NULL;
    scope->given_region = several ? NULL : list;
    if (!several || scope->stack_region != NULL) {
        read(reader, scope, document);
        if (list == NULL && scope->stack_region == NULL &&
            (functions_are_in(scope->root) ||
             (plans->emulated.resources != NULL && emulated_are_in(scope->root))))
            read_further_stacks(reader, scope, document, read);
        return;
    }
    uint32_t errors = reader->errors;
    size_t told_len = reader->error->len;
    for (uint64_t seen = 0; list != NULL && reader->errors == errors;) {
        const char *comma = strchr(list += strspn(list, " "), ',');
        const struct bytes name = bytes_make(list, strcspn(list, ","));
        scope->root = NULL;
        scope->region = region_id_find(name);
        if (scope->region == REGION_ID_NONE) {
            reader_fail(reader, document, "AWS::Region: no AWS Region is named '%.*s'",
                        (int)(name.len < 64 ? name.len : 64), list);
        } else if (!(seen >> scope->region & 1)) {
            seen |= UINT64_C(1) << scope->region;
            plans->stack_region = scope->given_region = region_id_name(scope->region);
            read(reader, scope, document);
            if (reader->error->len > told_len) { /* each mistake ends with a newline */
                reader->error->len--;
                buf_printf(reader->error, " (in the stack for %s)\n", plans->stack_region);
            }
        }
        list = comma != NULL ? comma + 1 : NULL;
    }
    plans->stack_region = NULL;
}

/* What to give in place of a file that only its own tool can evaluate. NULL: it is no such file. */
static const char *find_way_on(const char *file)
{
    static const char *const kinds[][2] = {
        {".tf/.tfvars/.tofu/.hcl/.tfplan/", "this is Terraform's own format: " TERRAFORM_WAY_ON},
        {".js/.cjs/.mjs/.ts/.cts/.mts/",
         "this is JavaScript or TypeScript, which Tidemark does not run: give the CDK's cdk.out, "
         "the output of `serverless print`, or a list of CreateTable requests in JSON"}};
    const char *ending = strrchr(file, '.');
    char word[16];
    if (ending == NULL || snprintf(word, sizeof(word), "%s/", ending) >= (int)sizeof(word))
        return NULL;
    for (size_t i = 0; i < array_len(kinds); i++)
        if (strstr(kinds[i][0], word) != NULL)
            return kinds[i][1];
    return NULL;
}

/* YAML takes such a comment, and compact JSON after it, for one text or for one key. */
static bool begins_with_comment(const struct node *node)
{
    const char *text = node->first != NULL ? node->first->key : node->text;
    return text != NULL && (strncmp(text, "//", 2) == 0 || strncmp(text, "/*", 2) == 0);
}

static void read_document(struct reader *reader, struct template_scope *scope,
                          const struct node *node)
{
    if (node->kind == NODE_LIST) {
        for (const struct node *at = node->first; at != NULL && reader->errors <= MISTAKES_MAX;
             at = at->next)
            read_document(reader, scope, at);
        return;
    }
    const struct node *body = node_find(node, "TemplateBody"); /* of get-template */
    const struct node *resources = node_find(body != NULL ? body : node, "Resources");
    const struct node *description = node_find(node, "Table");
    if (description == NULL)
        description = node_find(node, "TableDescription"); /* of create-table */
    struct definition definition = {.reader = reader, .scope = scope, .table = node};
    scope->root = NULL;
    scope->region = scope->plans->region;
    if (description != NULL) {
        definition.table = description;
        definition.beside = node;
    }
    if (resources != NULL && resources->kind == NODE_MAP) {
        read_stacks(reader, scope, resources->parent, read_template);
        return;
    }
    if (resources == NULL && node_find(node_find(node, "Parameters"), "BootstrapVersion") != NULL)
        return; /* an empty stack of the CDK */
    if (serverless_is(node)) {
        read_stacks(reader, scope, node, read_service);
        return;
    }
    check_repeats(reader, node);
    if (terraform_is(node))
        terraform_read(reader, scope, node);
    else if (node_find(node, "DataModel") != NULL ||
             (node_find(node, "KeyAttributes") != NULL && node_find(node, "KeySchema") == NULL))
        workbench_read(reader, scope, node);
    else if (node_find(definition.table, "TableName") || node_find(definition.table, "KeySchema"))
        definition_read(&definition);
    else if (node_find(node, "Item") != NULL || node_find(node, "Items") != NULL)
        reader_fail(reader, node, "these are items: give the file with --items TABLE=PATH");
    else if (find_way_on(reader->file) != NULL)
        reader_fail(reader, node, "%s", find_way_on(reader->file));
    else if (begins_with_comment(node))
        reader_fail(reader, node, "this is neither JSON nor YAML: remove the comment");
    else if (!node_is_null(node))
        reader_fail(reader, node,
                    "expected the output of `aws dynamodb describe-table`, a CreateTable request, "
                    "a CloudFormation template, a serverless.yml, a model of NoSQL Workbench or "
                    "`terraform show -json`");
}

/* ---- Files of other kinds ---- */

/* Whether read_document would take the node for tables, rightly or with mistakes. */
static bool is_about_tables(const struct node *node)
{
    static const char *const keys[] = {"Resources",        "TemplateBody", "Table",
                                       "TableDescription", "TableName",    "KeySchema",
                                       "KeyAttributes",    "DataModel"};
    for (const struct node *at = node->first; node->kind == NODE_LIST && at != NULL; at = at->next)
        if (is_about_tables(at))
            return true;
    for (size_t i = 0; i < array_len(keys); i++)
        if (node_find(node, keys[i]) != NULL)
            return true;
    return serverless_is(node) || terraform_is(node);
}

/* Whether a file that was refused is of another kind, such as a package.json. If it mentions
 * tables, it is rather a template with a mistake, and to skip it would hide that. */
static bool is_foreign(struct bytes text)
{
    static const char *const words[] = {"AWS::DynamoDB", "::SimpleTable", "KeySchema",
                                        "KeyAttributes", "aws_dynamodb"};
    struct arena arena cleanup(arena_deinit) = {0};
    struct buf ignored cleanup(buf_deinit) = {0};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    for (size_t i = 0; i < array_len(words); i++)
        if (text_contains(text, words[i]))
            return false;
    if (text.len > TABLE_FILE_BYTES_MAX ||
        !document_parse(&arena, "", text, DOCUMENT_FULL | DOCUMENT_LARGE | DOCUMENT_REPEATS,
                        documents, &count, &ignored))
        return !text_contains(text, "Resources") && !text_contains(text, "resources:");
    for (uint32_t i = 0; i < count; i++)
        if (is_about_tables(documents[i]))
            return false;
    return true;
}

/* ---- The whole file ---- */

static bool read_file(struct table_plans *plans, const char *file, struct bytes text,
                      const struct table_stack *stack, struct buf *error)
{
    if (text.len > TABLE_FILE_BYTES_MAX) {
        buf_printf(error,
                   "%s: too large: a file of tables may have 16 MiB; give items with --items\n",
                   file);
        return false;
    }
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    if (find_way_on(file) == NULL)
        text = banner_skip(plans, &arena, file, text);
    struct reader reader = {.file = file, .arena = &arena, .error = error};
    json_t *told cleanup(json_release) = json_object();
    struct template_scope scope = {.plans = plans,
                                   .arena = &arena,
                                   .stack_region = stack ? stack->region : NULL,
                                   .stack_name = stack && stack->name ? stack->name : "tidemark",
                                   .of_cdk = stack && stack->of_cdk,
                                   .with_nested = stack && stack->with_nested,
                                   .told = told};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    size_t told_before = error->len;
    if (!document_parse(&arena, file, join_values(&arena, text),
                        DOCUMENT_FULL | DOCUMENT_LARGE | DOCUMENT_REPEATS, documents, &count,
                        error)) {
        if (find_way_on(file) != NULL) {
            error->len = told_before;
            buf_printf(error, "%s: %s\n", file, find_way_on(file));
        }
        return false;
    }
    for (uint32_t i = 0; i < count; i++)
        read_document(&reader, &scope, documents[i]);
    if (scope.named_stack && scope.of_cdk && stack->name == NULL)
        plans_note_at(plans, file, documents[0]->line, "AWS::StackName",
                      "it is \"tidemark\" here: give the stack's name with --parameters");
    if (reader.errors == 0 && template_exhausted(&scope))
        reader_fail(&reader, documents[0], TEMPLATE_EXHAUSTED);
    return reader.errors == 0;
}

bool table_file_read(struct table_plans *plans, const char *file, struct bytes text,
                     const struct table_stack *stack, struct buf *error)
{
    const size_t told_before = error->len;
    if (read_file(plans, file, text, stack, error))
        return true;
    if (stack == NULL || !stack->may_be_foreign || !is_foreign(text))
        return false;
    const char *slash = strrchr(file, '/');
    error->len = told_before;
    const char *name = slash != NULL ? slash + 1 : file;
    if (strcmp(name, "tidemark.yaml") != 0)
        plans_note_at(plans, file, 1, name, "skipped: this is no file of tables");
    return true;
}
