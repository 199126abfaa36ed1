/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/template/emulated.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/template/template_json.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define APPCONFIG "AWS::AppConfig::"
#define TEXTS " Name Value SecretString Content Description "

/* `except` has the properties that lead to functions, roles or other Regions' buckets. The emulator
 * has none of these. */
static const struct emulated_type {
    const char *name, *attributes, *except;
} types[] = {
    {EMULATED_SECRET, .attributes = "Id"},
    {"AWS::SSM::Parameter", .attributes = "Type Value"},
    {EMULATED_KEY, "Arn KeyId", " KeyPolicy "},
    {EMULATED_REPLICA_KEY, "Arn KeyId", " KeyPolicy "},
    {"AWS::KMS::Alias", .attributes = ""},
    {EMULATED_BUCKET, "Arn DomainName RegionalDomainName",
     " ReplicationConfiguration LoggingConfiguration "},
    {"AWS::SQS::Queue", .attributes = "Arn QueueName QueueUrl"},
    {"AWS::SNS::Topic", .attributes = "TopicArn TopicName"},
    {"AWS::SNS::Subscription", .attributes = "Arn"},
    {"AWS::Events::EventBus", "Arn Name", " Policy "},
    {"AWS::Events::Rule", .attributes = "Arn"},
    {APPCONFIG "Application", .attributes = "ApplicationId"},
    {APPCONFIG "Environment", "EnvironmentId", " Monitors "},
    {APPCONFIG "ConfigurationProfile", "ConfigurationProfileId", " Validators "},
    {APPCONFIG "HostedConfigurationVersion", .attributes = "VersionNumber"},
    {APPCONFIG "DeploymentStrategy", .attributes = "Id"},
    {APPCONFIG "Deployment", .attributes = ""},
    {EMULATED_USER_POOL, "Arn UserPoolId", " LambdaConfig "},
    {"AWS::Cognito::UserPoolClient", .attributes = "ClientId ClientSecret"},
    {"AWS::Cognito::UserPoolGroup", .attributes = ""},
    {"AWS::Cognito::UserPoolDomain", .attributes = ""},
    {"AWS::Cognito::UserPoolResourceServer", .attributes = ""},
};

static const struct emulated_type *type_of(const struct node *resource)
{
    const struct node *name = node_find(resource, "Type");
    for (size_t i = 0; name != NULL && i < array_len(types); i++)
        if (node_has_text(name, types[i].name))
            return &types[i];
    return NULL;
}

bool emulated_are_in(const struct node *root)
{
    for (const struct node *at = node_find_first(root, "Resources"); at != NULL; at = at->next)
        if (type_of(at) != NULL)
            return true;
    return false;
}

static const char *key_of(struct function_stack *stack, const struct node *resource)
{
    return functions_format(stack, "%s %s %s", region_id_name(stack->scope.region), stack->file,
                            resource->key);
}

enum emulated_value emulated_refer(struct function_stack *stack, const struct node *resource,
                                   const char *attribute, struct buf *to)
{
    struct plan_emulated *emulated = &stack->scope.plans->emulated;
    if (type_of(resource) == NULL)
        return EMULATED_OTHER;
    const json_t *made = json_object_get(emulated->made, key_of(stack, resource));
    const char *value = json_get_text(made, *attribute != 0 ? attribute : "Ref");
    emulated->awaits |= made == NULL;
    if (value == NULL)
        return made == NULL ? EMULATED_AWAITED : EMULATED_OTHER;
    buf_append_text(to, value);
    return EMULATED_KNOWN;
}

/* A bucket's name is global, and so is that of a secret with its replicas. */
static const char *once_of(struct function_stack *stack, const struct node *resource,
                           const json_t *properties)
{
    const char *type = type_of(resource)->name, *bucket = json_get_text(properties, "BucketName");
    if (strcmp(type, EMULATED_BUCKET) == 0 && bucket != NULL)
        return functions_format(stack, "%s %s", type, bucket);
    if (strcmp(type, EMULATED_SECRET) != 0 ||
        (json_array_size(json_object_get(properties, "ReplicaRegions")) == 0 &&
         !stack->scope.only_functions))
        return NULL;
    return functions_format(
        stack, "%s %s", type,
        json_get_text_or(properties, "Name",
                         functions_format(stack, "%s %s", stack->file, resource->key)));
}

static void unmark(json_t *tree)
{
    json_t *plain cleanup(json_release) =
        json_is_string(tree) ? functions_unmarked(json_string_value(tree)) : NULL;
    if (plain != NULL)
        json_string_set(tree, json_string_value(plain));
    json_each(element, tree)
        unmark(element);
    json_each_member(name, member, tree)
        unmark(member);
}

void emulated_read(struct function_stack *stack, const struct node *resource)
{
    struct plan_emulated *emulated = &stack->scope.plans->emulated;
    const struct emulated_type *type = type_of(resource);
    if (type == NULL || emulated->resources == NULL ||
        json_object_get(emulated->made, key_of(stack, resource)) != NULL)
        return;
    emulated->awaits = false;
    stack->scope.keeps_references = true;
    json_t *properties cleanup(json_release) =
        stack->doubt == NULL
            ? template_json(&stack->scope, node_find(resource, "Properties"),
                            &(struct template_keys){.except = type->except, .texts = TEXTS})
            : NULL;
    stack->scope.keeps_references = false;
    if (json_is_null(properties))
        properties = json_object();
    unmark(properties);
    json_t *attributes = json_array();
    for (const char *at = type->attributes; *at != 0; at += strspn(at, " ")) {
        json_array_append_new(attributes, json_stringn(at, strcspn(at, " ")));
        at += strcspn(at, " ");
    }
    json_array_append_new(
        emulated->resources,
        json_pack("{s:o, s:o, s:s, s:o, s:s, s:O*, s:o*, s:o, s:b, s:o*, s:b}", "key",
                  json_string_nocheck(key_of(stack, resource)), "id", text_json_new(resource->key),
                  "region", region_id_name(stack->scope.region), "place",
                  text_json_new(functions_format(stack, "%s:%u", stack->file, resource->key_line)),
                  "type", type->name, "properties", properties, "problem",
                  properties == NULL ? text_json_new(stack->scope.reason) : NULL, "attributes",
                  attributes, "awaits", emulated->awaits, "once",
                  json_string_nocheck(once_of(stack, resource, properties)), "further",
                  stack->scope.only_functions));
}
