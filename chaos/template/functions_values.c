/* SPDX-License-Identifier: Apache-2.0 */
/* The values of a stack with functions. Resources have the names and ARNs that they have
 * in the cluster or the emulator. Any other resource gets a value of the right form, so that a
 * handler which reads it as it loads can still serve the routes that do not use it. */

#include "chaos/template/functions_internal.h"

#include <ctype.h>
#include <fnmatch.h>

#include "chaos/base/text/text.h"
#include "chaos/template/emulated.h"
#include "chaos/template/exports.h"
#include "chaos/template/template_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

const char *functions_format(struct function_stack *stack, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *text cleanup(text_release) = text_new_list(format, arguments);
    va_end(arguments);
    return bytes_copy_text(stack->scope.arena, bytes_text(text));
}

json_t *functions_unmarked(const char *text)
{
    struct buf plain cleanup(buf_deinit) = {0};
    for (; *text != 0; text++)
        if (*text != *FUNCTIONS_MADE_UP)
            buf_append_u8(&plain, (uint8_t)*text);
    return json_string(buf_text(&plain));
}

void functions_note_untested(struct function_stack *stack, const char *sentence)
{
    json_object_set_new(json_object_get(stack->json, "untested"), sentence, json_true());
}

const struct node *functions_find(struct function_stack *stack, const struct node *node,
                                  const char *path)
{
    if (template_find(&stack->scope, node, path, &node))
        return node;
    if (stack->doubt == NULL)
        stack->doubt = functions_format(stack, "%s", stack->scope.reason);
    return NULL;
}

const char *functions_text(struct function_stack *stack, const struct node *node, const char *path,
                           const char *otherwise)
{
    const struct node *value = functions_find(stack, node, path);
    return value != NULL && value->text != NULL ? template_scalar_text(&stack->scope, value)
                                                : otherwise;
}

const char *functions_name_at(struct function_stack *stack, const struct node *node,
                              const char *path)
{
    const char *text = functions_text(stack, node, path, NULL);
    const char *mark = text != NULL ? strstr(text, ":function:") : NULL;
    const char *name = mark != NULL ? mark + strlen(":function:") : text;
    return name != NULL ? functions_format(stack, "%.*s", (int)strcspn(name, ":/"), name) : NULL;
}

const struct node *functions_resource_at(struct function_stack *stack, const struct node *node,
                                         const char *path)
{
    const char *mark = strrchr(functions_text(stack, node, path, ""), *FUNCTIONS_MADE_UP);
    return mark != NULL ? scope_find_in(&stack->scope, "Resources", mark + 1) : NULL;
}

bool functions_has_type(const struct node *resource, const char *type)
{
    const struct node *own = node_find(resource, "Type");
    const char *text = own != NULL && own->text != NULL ? own->text : "";
    return text_skip_prefix(&text, "AWS::") && strcmp(text, type) == 0;
}

bool functions_is_function(const struct node *resource)
{
    return functions_has_type(resource, "Lambda::Function") ||
           functions_has_type(resource, "Serverless::Function");
}

const char *functions_name_of(struct function_stack *stack, const struct node *function)
{
    return functions_text(stack, function, "Properties.FunctionName", function->key);
}

/* ---- References ---- */

static void write_arn(const struct template_scope *scope, const char *service, const char *kind,
                      const char *name, struct buf *to)
{
    buf_printf(to, "arn:%s:%s:%s:%s:%s%s", region_id_partition(scope->region)->name, service,
               region_id_name(scope->region), plans_account(scope->plans, scope->region).text, kind,
               name);
}

/* `what` is TYPE.ATTRIBUTE, in lower case and without aws::. A host of the application names its
 * Region, as on AWS, so that a call to it can be routed. */
static void make_up(struct function_stack *stack, const char *id, const char *what, struct buf *to)
{
    enum form { ARN, SECRET, QUEUE, URL, HOST, PORT, LOWER };
    static const struct {
        const char *pattern;
        enum form form;
        const char *before, *after; /* the Region, in a host's name */
    } forms[] = {{"*arn", .form = ARN},
                 {"secretsmanager::secret.?(id)", .form = SECRET},
                 {"@(sns::topic|*::statemachine).", .form = ARN},
                 {"sqs::queue.?(queueurl)", .form = QUEUE},
                 {"*.functionurl", URL, "lambda-url.", ".on.aws/"},
                 {"*::*api.apiendpoint", URL, "execute-api.", ".amazonaws.com"},
                 {"apigateway*.regionaldomainname", HOST, "execute-api.", ".amazonaws.com"},
                 {"*::loadbalancer.dnsname", HOST, "", ".elb.amazonaws.com"},
                 {"*.*@(url|uri|endpoint)", .form = URL},
                 {"*.*@(address|domainname|dnsname)", .form = HOST},
                 {"*.*port", .form = PORT},
                 {"s3::bucket.", .form = LOWER}};
    size_t i = 0;
    while (i < array_len(forms) && fnmatch(forms[i].pattern, what, FNM_EXTMATCH) != 0)
        i++;
    const struct template_scope *scope = &stack->scope;
    const char *region = region_id_name(scope->region);
    if (i == array_len(forms))
        buf_append_text(to, id);
    else if (forms[i].form == ARN)
        write_arn(scope, functions_format(stack, "%.*s", (int)strcspn(what, ":"), what), "", id,
                  to);
    else if (forms[i].form == SECRET)
        write_arn(scope, "secretsmanager", "secret:", functions_format(stack, "%s-MadeUp", id), to);
    else if (forms[i].form == QUEUE)
        buf_printf(to, "https://sqs.%s.%s/%s/%s", region,
                   region_id_partition(scope->region)->domain,
                   plans_account(scope->plans, scope->region).text, id);
    else if (forms[i].form == PORT)
        buf_append_text(to, "443");
    else if (forms[i].after != NULL)
        buf_printf(to, "%s%s.%s%s%s", forms[i].form == URL ? "https://" : "", id, forms[i].before,
                   region, forms[i].after);
    else
        buf_printf(to, "%s%s%s", forms[i].form == URL ? "https://" : "", id,
                   forms[i].form == LOWER ? "" : ".invalid");
    for (size_t at = 0; i < array_len(forms) && forms[i].form >= URL && at < to->len; at++)
        to->at[at] = (uint8_t)tolower(to->at[at]);
}

/* A nested stack has the attribute Outputs.NAME, and the CDK's reader of exports has one for each
 * export. An alias or a version stands for its function. */
bool functions_refer(const struct template_scope *scope, const char *name, struct buf *to)
{
    struct function_stack *stack = container_of(scope, const struct function_stack, scope)->self;
    const char *id = functions_format(stack, "%.*s", (int)strcspn(name, "."), name);
    const char *attribute = name + strlen(id) + (name[strlen(id)] == '.');
    const struct node *resource = scope_find_in(scope, "Resources", id);
    if (strncmp(attribute, "Outputs.", strlen("Outputs.")) == 0 || *attribute == '/')
        return exports_import(scope, attribute, to);
    const enum emulated_value emulated = emulated_refer(stack, resource, attribute, to);
    if (emulated == EMULATED_KNOWN)
        return true;
    const bool is_qualified = functions_has_type(resource, "Lambda::Alias") ||
                              functions_has_type(resource, "Lambda::Version");
    const char *function = functions_is_function(resource) ? functions_name_of(stack, resource)
                           : is_qualified
                               ? functions_name_at(stack, resource, "Properties.FunctionName")
                               : NULL;
    const bool is_stream = strcmp(attribute, "StreamArn") == 0;
    const struct node *table =
        template_is_table(resource) && (is_stream || strcmp(attribute, "Arn") == 0)
            ? scope_named_value(&stack->scope, resource, id)
            : NULL;
    if (function != NULL && *attribute == 0 && !is_qualified) {
        buf_append_text(to, function);
    } else if (function != NULL) {
        write_arn(scope, "lambda", "function:", function, to);
    } else if (table != NULL && table->text != NULL) {
        buf_append_text(to, is_stream ? FUNCTIONS_MADE_UP : "");
        write_arn(scope, "dynamodb", "table/", table->text, to);
        buf_append_text(to, is_stream ? "/stream/2020-01-01T00:00:00.000" : "");
    } else {
        const char *type = functions_text(stack, resource, "Type", "");
        (void)text_skip_prefix(&type, "AWS::");
        char *what cleanup(text_release) = text_new("%s.%s", type, attribute);
        for (char *at = what; *at != 0; at++)
            *at = (char)tolower((uint8_t)*at);
        buf_append_text(to, emulated == EMULATED_AWAITED ? "" : FUNCTIONS_MADE_UP);
        make_up(stack, id, what, to);
    }
    return true;
}
