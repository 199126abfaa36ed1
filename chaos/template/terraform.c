/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the tables, replicas and items in `terraform show -json` or in a state file. A plan lacks
 * the values that only an apply knows, such as ARNs. Its `configuration` then tells the Region of a
 * resource, and the table that it refers to. */

#include "chaos/template/translate.h"

#include "chaos/base/text/json_get.h"
#include "chaos/scenario/fields.h"
#include "chaos/template/route53_readers.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define TABLE_TYPE "aws_dynamodb_table"

struct resource {
    const char *type, *address;
    const char *provider; /* as a state file names it, with its alias; else empty */
    uint32_t line;
    const struct node *written; /* its attributes; may be NULL */
    json_t *values;             /* the same, if it concerns tables by its type */
    bool concerns_tables;
    const char *region;      /* NULL: it is not known */
    json_t *table;           /* of a table: its translation */
    struct table_plan *plan; /* of a table that has been read */
};

struct terraform {
    struct reader *reader;
    struct template_scope *scope;
    const struct node *document;
    struct resource *resources; /* those that may name a table */
    uint32_t count, cap;
    json_t *configured; /* the configuration of each, by its address without indexes */
    json_t
        *tables; /* indexes of `resources`, by address, name, "NAME REGION" and "NAME PROVIDER" */
};

bool terraform_is(const struct node *document)
{
    return node_find(document, "terraform_version") != NULL ||
           node_find(document, "format_version") != NULL ||
           node_find(document, "planned_values") != NULL ||
           node_find(node_find(document, "resource"), TABLE_TYPE) != NULL;
}

static const char *text_of(const struct node *map, const char *key)
{
    const struct node *value = node_find(map, key);
    return value != NULL && value->text != NULL ? value->text : "";
}

static const char *join(struct terraform *terraform, const char *a, const char *b, const char *c)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "%.1000s%s%.1000s", a, b, c);
    return bytes_copy_text(terraform->scope->arena, buf_view(&text));
}

static void note(struct terraform *terraform, const struct resource *resource, const char *text)
{
    plans_note_at(terraform->scope->plans, terraform->reader->file, resource->line,
                  resource->address, text);
}

/* ---- Finding the resources ---- */

static void add_resource(struct terraform *terraform, const struct node *resource,
                         const char *address, const struct node *values)
{
    const char *type = text_of(resource, "type");
    bool concerns_tables = terraform_concerns_tables(type, values);
    /* As in a template, grants of access and the user's own functions get no note. */
    if (node_has_text(node_find(resource, "mode"), "data") || strncmp(type, "aws_iam_", 8) == 0 ||
        strcmp(type, "aws_lambda_function") == 0)
        return;
    terraform->resources = arena_grow(terraform->scope->arena, terraform->resources,
                                      terraform->count, &terraform->cap, sizeof(struct resource));
    terraform->resources[terraform->count++] =
        (struct resource){.type = type,
                          .address = address,
                          .provider = text_of(resource, "provider"),
                          .line = (values != NULL ? values : resource)->line,
                          .written = values,
                          .values = concerns_tables ? translate_node(values) : NULL,
                          .concerns_tables = concerns_tables};
}

/* A deposed object is the old one of a resource that is being replaced. */
static void add_module(struct terraform *terraform, const struct node *module)
{
    for (const struct node *at = node_find_first(module, "resources"); at != NULL; at = at->next)
        if (node_find(at, "deposed_key") == NULL)
            add_resource(terraform, at, text_of(at, "address"), node_find(at, "values"));
    for (const struct node *at = node_find_first(module, "child_modules"); at != NULL;
         at = at->next)
        add_module(terraform, at);
}

static void add_state(struct terraform *terraform, const struct node *state)
{
    for (const struct node *at = node_find_first(state, "resources"); at != NULL; at = at->next) {
        const char *address = join(terraform, text_of(at, "type"), ".", text_of(at, "name"));
        if (*text_of(at, "module") != 0)
            address = join(terraform, text_of(at, "module"), ".", address);
        for (const struct node *one = node_find_first(at, "instances"); one != NULL;
             one = one->next)
            if (node_find(one, "deposed") == NULL)
                add_resource(terraform, at, address, node_find(one, "attributes"));
    }
}

static bool is_reference_to_table(const struct node *node)
{
    return node->text != NULL && strncmp(node->text, TABLE_TYPE, strlen(TABLE_TYPE)) == 0;
}

/* Of a resource of another type, it only keeps whether it refers to a table. */
static void add_configuration(struct terraform *terraform, const struct node *module,
                              const char *prefix)
{
    for (const struct node *at = node_find_first(module, "resources"); at != NULL; at = at->next) {
        const struct node *expressions = node_find(at, "expressions");
        bool is_own = strncmp(text_of(at, "type"), TABLE_TYPE, strlen(TABLE_TYPE)) == 0;
        if (is_own || (expressions != NULL && template_holds(expressions, is_reference_to_table)))
            json_object_set_new(terraform->configured,
                                join(terraform, prefix, "", text_of(at, "address")),
                                is_own ? translate_node(at) : json_true());
    }
    for (const struct node *at = node_find_first(module, "module_calls"); at && at->key;
         at = at->next)
        add_configuration(terraform, node_find(at, "module"),
                          join(terraform, prefix, "module.", join(terraform, at->key, ".", "")));
}

/* ---- Values that a plan may lack ---- */

static const json_t *find_configured(struct terraform *terraform, const struct resource *resource)
{
    struct buf key cleanup(buf_deinit) = {0};
    bool in_index = false;
    for (const char *at = resource->address; *at != 0; at++) {
        if (!in_index && *at != '[')
            buf_append_u8(&key, (uint8_t)*at);
        in_index = *at == '[' || (in_index && *at != ']');
    }
    return json_object_get(terraform->configured, buf_text(&key));
}

static const char *find_given(struct terraform *terraform, const char *name)
{
    json_object_set_new(terraform->scope->plans->used_parameters, name, json_true());
    return json_get_text(terraform->scope->plans->parameters, name);
}

/* What the user has given as ADDRESS.KEY, or else the attribute. May be NULL. */
static const char *find_value(struct terraform *terraform, const struct resource *resource,
                              const char *key)
{
    const char *given = find_given(terraform, join(terraform, resource->address, ".", key));
    return given != NULL ? given : json_get_text(resource->values, key);
}

static void fail_unknown(struct terraform *terraform, const struct resource *resource,
                         const char *key)
{
    reader_fail(
        terraform->reader, &(struct node){.line = resource->line},
        "%.200s: the file does not tell its %s: give it with --parameters '%.200s.%s=VALUE'",
        resource->address, key, resource->address, key);
}

/* NULL: the text is no ARN of a table on AWS. */
static const char *region_in(struct terraform *terraform, const char *arn)
{
    const char *at = arn != NULL ? strstr(arn, ":dynamodb:") : NULL;
    if (at == NULL || strncmp(at + 10, "ddblocal", 8) == 0)
        return NULL;
    return bytes_copy_text(terraform->scope->arena, bytes_make(at + 10, strcspn(at + 10, ":")));
}

/* Before Terraform 1.2, a module's key began with the module's name. NULL: it names no Region. */
static const struct node *find_provider(const struct terraform *terraform, const char *key)
{
    const struct node *providers =
        node_find(node_find(terraform->document, "configuration"), "provider_config");
    if (key == NULL)
        return NULL;
    const struct node *provider = node_find(providers, key);
    if (node_find(provider, "expressions") == NULL && strchr(key, ':') != NULL)
        provider = node_find(providers, strrchr(key, ':') + 1);
    return node_find(node_find(provider, "expressions"), "region") != NULL ? provider : NULL;
}

/* The call of the module at an address such as module.a.module.b. NULL: there is none. */
static const struct node *find_call(struct terraform *terraform, const char *address)
{
    const struct node *call = NULL,
                      *module =
                          node_find(node_find(terraform->document, "configuration"), "root_module");
    while (module != NULL && strncmp(address, "module.", 7) == 0) {
        const struct bytes name = bytes_make(address + 7, strcspn(address + 7, "."));
        call = node_find(node_find(module, "module_calls"),
                         bytes_copy_text(terraform->scope->arena, name));
        module = node_find(call, "module");
        address += 7 + name.len + (address[7 + name.len] == '.');
    }
    return call;
}

/* A constant or one variable. A module's variable comes from its call. Empty: it is computed. */
static const char *evaluate(struct terraform *terraform, const struct node *expression,
                            const char *module_address)
{
    const struct node *call = find_call(terraform, module_address);
    for (bool at_root = *module_address == 0;; at_root = call == NULL) {
        const struct node *reference = node_find_first(expression, "references");
        if (!reference || reference->next || !reference->text ||
            strncmp(reference->text, "var.", 4) != 0)
            return text_of(expression, "constant_value");
        const char *name = reference->text + 4;
        if (at_root)
            return text_of(node_find(node_find(terraform->document, "variables"), name), "value");
        if ((expression = node_find(node_find(call, "expressions"), name)) == NULL)
            return text_of(node_find(node_find(node_find(call, "module"), "variables"), name),
                           "default");
        const struct node *caller = call->parent->parent;
        call = strcmp(caller->key, "module") == 0 ? caller->parent : NULL;
    }
}

/* terraform_file.find_region */
static const char *find_region_of_provider(void *terraform, const char *key)
{
    const struct node *provider = find_provider(terraform, key);
    return evaluate(terraform, node_find(node_find(provider, "expressions"), "region"),
                    text_of(provider, "module_address"));
}

/* NULL: the provider computes its Region, and the plan does not have the result. */
static const char *find_region(struct terraform *terraform, const struct resource *resource)
{
    const char *region = find_value(terraform, resource, "region");
    if (region == NULL || *region == 0)
        region = region_in(terraform, json_get_text(resource->values, "arn"));
    if (region != NULL)
        return region;
    if (json_object_get(json_object_get(find_configured(terraform, resource), "expressions"),
                        "region"))
        return NULL;
    const char *key = json_get_text(find_configured(terraform, resource), "provider_config_key");
    const struct node *provider = find_provider(terraform, key);
    region = find_region_of_provider(terraform, key);
    /* A plan does not tell a variable from a computation with it. */
    if (region_id_find(bytes_text(region)) != REGION_ID_NONE ||
        (*region != 0 &&
         node_find(node_find(node_find(provider, "expressions"), "region"), "references") == NULL))
        return region;
    region = find_given(terraform, "AWS::Region"); /* of a list for templates, the first */
    if (region != NULL)
        region = bytes_copy_text(terraform->scope->arena, bytes_make(region, strcspn(region, ",")));
    return region || provider ? region : region_id_name(terraform->scope->plans->region);
}

static struct resource *find_table(struct terraform *terraform, const char *key)
{
    const json_t *index = json_object_get(terraform->tables, key);
    return json_is_integer(index) ? &terraform->resources[json_integer_value(index)] : NULL;
}

/* The state of an item has no Region before version 6 of the provider. */
static bool tells_region(struct terraform *terraform, const struct resource *resource)
{
    return find_value(terraform, resource, "region") != NULL ||
           find_configured(terraform, resource) != NULL;
}

/* The table whose name or ARN is the attribute `key`. NULL: the user has been told. */
static struct resource *find_owner(struct terraform *terraform, const struct resource *resource,
                                   const char *key)
{
    const char *value = find_value(terraform, resource, key);
    struct resource *owner = NULL;
    if (value != NULL) {
        const char *name = strchr(value, '/') != NULL ? strchr(value, '/') + 1 : value;
        const char *region = name != value ? region_in(terraform, value) : resource->region;
        if (name == value && !tells_region(terraform, resource))
            region = resource->provider;
        owner = find_table(terraform, join(terraform, name, " ", region != NULL ? region : ""));
        if (owner == NULL && (owner = find_table(terraform, name)) == NULL)
            note(terraform, resource, "left out: the file has no table of that name, or several");
        return owner;
    }
    const json_t *references = json_object_get(
        json_object_get(json_object_get(find_configured(terraform, resource), "expressions"), key),
        "references");
    const char *own = strstr(resource->address, resource->type);
    const char *module =
        bytes_copy_text(terraform->scope->arena,
                        bytes_make(resource->address, own ? (size_t)(own - resource->address) : 0));
    /* One reference is listed with each of its prefixes. More than three are a computation. */
    for (size_t i = 0; i < json_array_size(references) && json_array_size(references) <= 3; i++) {
        const char *reference = json_string_value(json_array_get(references, i));
        if (owner == NULL && reference != NULL)
            owner = find_table(terraform, join(terraform, module, "", reference));
    }
    if (owner == NULL)
        fail_unknown(terraform, resource, key);
    return owner;
}

/* ---- Tables, replicas and items ---- */

static void translate_table(struct terraform *terraform, struct resource *resource)
{
    const char *name = find_value(terraform, resource, "name");
    if (*json_get_text_or(resource->values, "restore_source_name", "") != 0 ||
        *json_get_text_or(resource->values, "restore_source_table_arn", "") != 0)
        note(terraform, resource, "left out: the items of the table that it is restored from");
    if (json_array_size(json_object_get(resource->values, "import_table")) > 0)
        note(terraform, resource, "left out: the items of import_table; give them with --items");
    if (name == NULL || resource->region == NULL) {
        fail_unknown(terraform, resource, name == NULL ? "name" : "region");
        return;
    }
    resource->table = terraform_table(resource->values);
    json_object_set_new(resource->table, "TableName", json_string(name));
    json_t *index cleanup(json_release) = json_integer(resource - terraform->resources);
    json_object_set(terraform->tables, name,
                    json_object_get(terraform->tables, name) != NULL ? json_null() : index);
    json_object_set(terraform->tables, join(terraform, name, " ", resource->region), index);
    if (*resource->provider != 0)
        json_object_set(terraform->tables, join(terraform, name, " ", resource->provider), index);
    json_object_set(terraform->tables, resource->address, index);
}

/* A state also shows such a replica in the table, with fewer settings. */
static void add_replica(struct terraform *terraform, const struct resource *resource)
{
    const struct resource *owner = find_owner(terraform, resource, "global_table_arn");
    if (owner == NULL)
        return;
    if (resource->region == NULL || strcmp(resource->region, owner->region) == 0) {
        fail_unknown(terraform, resource, "region");
        return;
    }
    json_t *replicas = json_object_get(owner->table, "Replicas");
    for (size_t i = 0; i < json_array_size(replicas) && i < VV_MAX; i++)
        if (bytes_is(json_text(json_object_get(json_array_get(replicas, i), "RegionName")),
                     resource->region))
            json_array_remove(replicas, i);
    json_array_append_new(replicas, terraform_replica(resource->values, resource->region));
}

/* A plan lacks the ARN of a key that it creates. It also lacks that of the key that AWS manages. */
static void note_unknown_key(struct terraform *terraform, const struct resource *resource)
{
    const json_t *settings = json_object_get(resource->table, "SSESpecification");
    const json_t *blocks =
        json_object_get(json_object_get(find_configured(terraform, resource), "expressions"),
                        "server_side_encryption");
    const json_t *references =
        json_object_get(json_object_get(json_array_get(blocks, 0), "kms_key_arn"), "references");
    if (settings != NULL && json_object_get(settings, "KMSMasterKeyId") == NULL &&
        bytes_starts_with(json_text(json_array_get(references, 0)), bytes_literal("aws_kms_")))
        note(terraform, resource, "left out: only an apply knows its kms_key_arn");
}

static void read_table(struct terraform *terraform, struct resource *resource)
{
    json_t *description cleanup(json_release) = json_pack("{s:O}", "Table", resource->table);
    note_unknown_key(terraform, resource);
    terraform->scope->region = region_id_find(bytes_text(resource->region));
    if (terraform->scope->region == REGION_ID_NONE)
        reader_fail(terraform->reader, &(struct node){.line = resource->line},
                    "%.200s: no AWS Region is named '%.64s'", resource->address, resource->region);
    else
        resource->plan = translate_read(terraform->reader, terraform->scope, description,
                                        resource->address, resource->line);
}

static void add_item(struct terraform *terraform, const struct resource *resource)
{
    const struct resource *owner = find_owner(terraform, resource, "table_name");
    const json_t *item = json_object_get(resource->values, "item");
    if (!json_is_string(item))
        note(terraform, resource, "left out: only an apply knows this item");
    else if (owner != NULL && owner->plan != NULL)
        translate_add_item(terraform->reader, owner->plan, resource->line, json_text(item));
}

static void note_unread(struct terraform *terraform, const struct resource *resource)
{
    if (resource->concerns_tables)
        note(terraform, resource, "left out: Tidemark does not read this type of resource");
    else if (find_configured(terraform, resource) != NULL ||
             unread_names_table(terraform->scope, resource->written, terraform->tables))
        note(terraform, resource,
             "left out: it names a table, but Tidemark does not read this type of resource");
}

static void read_resources(struct terraform *terraform)
{
    struct resource *first = terraform->resources, *end = first + terraform->count;
    for (struct resource *at = first; at < end; at++) {
        at->region = at->concerns_tables ? find_region(terraform, at) : NULL;
        if (strcmp(at->type, TABLE_TYPE) == 0)
            translate_table(terraform, at);
    }
    bool good = terraform->reader->errors == 0;
    for (struct resource *at = first; good && at < end; at++)
        if (strcmp(at->type, TABLE_TYPE "_replica") == 0)
            add_replica(terraform, at);
        else if (at->table == NULL && strcmp(at->type, TABLE_TYPE "_item") != 0)
            note_unread(terraform, at);
    for (struct resource *at = first; good && at < end; at++)
        if (at->table != NULL)
            read_table(terraform, at);
    for (struct resource *at = first; at < end; at++)
        if (good && strcmp(at->type, TABLE_TYPE "_item") == 0)
            add_item(terraform, at);
    for (struct resource *at = first; at < end; at++) {
        json_decref(at->values);
        json_decref(at->table);
    }
}

static void read_routes(struct terraform *terraform)
{
    struct terraform_instance *all =
        arena_array(terraform->scope->arena, struct terraform_instance, terraform->count);
    for (uint32_t i = 0; i < terraform->count; i++) {
        const struct resource *resource = &terraform->resources[i];
        all[i] = (struct terraform_instance){resource->type, resource->address, resource->written};
    }
    route53_read_terraform(terraform->scope->plans,
                           &(struct terraform_file){terraform->reader->file, terraform->document,
                                                    all, terraform->count, find_region_of_provider,
                                                    terraform});
}

void terraform_read(struct reader *reader, struct template_scope *scope,
                    const struct node *document)
{
    json_t *configured cleanup(json_release) = json_object();
    json_t *tables cleanup(json_release) = json_object();
    struct terraform terraform = {reader, scope, document, .configured = configured,
                                  .tables = tables};
    const struct node *values = node_find(document, "planned_values");
    if (node_find(document, "resource") != NULL || node_find(document, "modules") != NULL) {
        reader_fail(reader, document,
                    "this is Terraform's source, or a state from before 0.12: " TERRAFORM_WAY_ON);
        return;
    }
    add_configuration(&terraform, node_find(node_find(document, "configuration"), "root_module"),
                      "");
    for (const struct node *at = node_find_first(document, "resource_changes"); at; at = at->next) {
        const struct resource changed = {.address = text_of(at, "address")};
        if (node_has_text(node_find(at, "type"), TABLE_TYPE))
            terraform_check_unknowns(
                reader, scope->plans, at,
                json_object_get(find_configured(&terraform, &changed), "expressions"));
    }
    add_module(&terraform,
               node_find(values ? values : node_find(document, "values"), "root_module"));
    add_state(&terraform, document);
    if (terraform.count == 0)
        return;
    read_resources(&terraform);
    read_routes(&terraform);
}
