/* SPDX-License-Identifier: Apache-2.0 */
/* A variable is ${SOURCE:ADDRESS} or ${SOURCE(ARGUMENT):ADDRESS}, with fallbacks after commas. Any
 * part may hold further variables. Other ${...} are CloudFormation's, and stay as they are. */

#include "chaos/template/serverless.h"

#include <ctype.h>
#include <stdarg.h>

#include "chaos/base/text/text_output.h"
#include "chaos/template/template_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/api.h"

#define GIVE_IT ": give it with --parameters '%.120s=VALUE'"

static const char *print(struct service *service, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A text that is cut here is too long for make_text. */
static const char *print(struct service *service, const char *format, ...)
{
    char text[TEMPLATE_TEXT_MAX + 2];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    return bytes_copy_text(service->scope->arena, bytes_text(text));
}

static const struct node *make_text(struct service *service, const char *text)
{
    return scope_make_text(service->scope, service->root, bytes_text(text));
}

static const char *trim(struct service *service, const char *begin, const char *end)
{
    while (begin < end && isspace((unsigned char)*begin))
        begin++;
    while (begin < end && isspace((unsigned char)end[-1]))
        end--;
    return bytes_copy_text(service->scope->arena, bytes_make(begin, (size_t)(end - begin)));
}

static const struct node *no_value(struct service *service)
{
    service->absent = true;
    return NULL;
}

/* ---- Addresses ---- */

static const struct node *find_child(const struct node *node, const char *key)
{
    if (node->kind != NODE_LIST)
        return node_find_merged(node, key);
    char *end;
    unsigned long index = strtoul(key, &end, 10);
    const struct node *at = *end == 0 ? node->first : NULL;
    while (at != NULL && at->index != index)
        at = at->next;
    return at;
}

static const struct node *follow(struct service *service, const struct node *node, const char *path)
{
    while ((node = service_resolve(service, node)) != NULL && *path != 0) {
        const char *end = path + strcspn(path, "."), *key = trim(service, path, end);
        service->scope->steps += node->count / STEP_BYTES;
        node = find_child(node, key);
        if (node == NULL || node_is_null(node))
            return no_value(service);
        if (node->repeated)
            return scope_fail(service->scope, node, "the key %.80s is here twice", key);
        path = end + (*end == '.');
    }
    return node;
}

const struct node *service_find_setting(struct service *service, const char *key)
{
    const struct node *value = node_find_merged(follow(service, service->root, "provider"), key);
    return value != NULL && !node_is_null(value) ? value : NULL;
}

/* ---- Sources ---- */

static bool read_beside(struct service *service, const char *name, struct buf *to)
{
    const struct table_plans *plans = service->scope->plans;
    const char *slash = *name != '/' ? strrchr(service->file, '/') : NULL;
    int len = slash != NULL ? (int)(slash + 1 - service->file) : 0;
    struct buf ignored cleanup(buf_deinit) = {0};
    const char *path = print(service, "%.*s%s", len, service->file, name);
    json_array_append_new(plans->inputs, text_json_new(path));
    bool good = plans->read_text != NULL && plans->read_text(path, to, &ignored);
    service->scope->steps += (uint32_t)(to->len / STEP_BYTES);
    return good;
}

static const struct node *from_file(struct service *service, const char *name, const char *address)
{
    struct template_scope *scope = service->scope;
    const struct node *known = node_find(&service->files, name);
    if (known != NULL)
        return follow(service, known, address);
    struct buf text cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    const char *ending = strrchr(name, '.');
    if (ending == NULL || strstr(".yml/.yaml/.json/", print(service, "%s/", ending)) == NULL)
        return scope_fail(scope, service->root,
                          "%.120s is neither YAML nor JSON: give the output of `serverless print`",
                          name);
    if (strchr(name, '\\') != NULL)
        return scope_fail(scope, service->root, "%.120s is a path of Windows: write / for each \\",
                          name);
    if (service->files.count == DOCUMENT_KEYS_MAX)
        return scope_fail(scope, service->root, "more than 512 files are included");
    if (!read_beside(service, name, &text)) {
        const char *variable = print(service, "file(%s):%s", name, address);
        scope_fail(scope, service->root, "the file %.120s cannot be read%s", name,
                   *address != 0
                       ? print(service, ": add it, or give --parameters '%.120s=VALUE'", variable)
                       : "");
        return no_value(service);
    }
    if (!document_parse(scope->arena, name, buf_view(&text),
                        DOCUMENT_FULL | DOCUMENT_LARGE | DOCUMENT_REPEATS | DOCUMENT_MAY_BE_EMPTY,
                        documents, &count, &error))
        return scope_fail(scope, service->root, "%.*s", (int)error.len - 1, (const char *)error.at);
    if (count == 0)
        return no_value(service);
    struct node *kept = service_add(service, &service->files, name, documents[0]);
    kept->first = documents[0]->first;
    kept->count = documents[0]->count;
    return follow(service, kept, address);
}

/* Whether the framework reads .env depends on its version and plugins. So no value is taken from
 * there, and no fallback either. */
static const struct node *from_environment(struct service *service, const char *name)
{
    struct template_scope *scope = service->scope;
    const char *value = scope->plans->get_variable ? scope->plans->get_variable(name) : NULL;
    if (value != NULL)
        return make_text(service, value);
    const char *stage = scope_find_given(scope, "opt:stage");
    const struct node *written = node_find(node_find(service->root, "provider"), "stage");
    if (stage == NULL)
        stage = written && written->text && !strchr(written->text, '$') ? written->text : "dev";
    const char *const files[] = {".env", print(service, ".env.%s", stage)};
    for (size_t i = 0; i < 2; i++) {
        struct buf text cleanup(buf_deinit) = {0};
        if (read_beside(service, files[i], &text) && memmem(text.at, text.len, name, strlen(name)))
            return scope_fail(scope, service->root,
                              "Tidemark does not read %.40s: export %.80s, or give it with "
                              "--parameters env:%.80s=VALUE",
                              files[i], name, name);
    }
    return no_value(service);
}

/* Variables that stand for others. NULL: this is none of them. */
static const char *meaning_of(struct service *service, const char *variable)
{
    if (strcmp(variable, "sls:stage") == 0)
        return "${opt:stage, self:provider.stage}";
    const char *region = scope_find_given(service->scope, "AWS::Region");
    if (strcmp(variable, "aws:region") == 0)
        return region != NULL ? region : "${opt:region, self:provider.region}";
    const char *account = scope_find_given(service->scope, "AWS::AccountId");
    if (strcmp(variable, "aws:accountId") == 0)
        return account != NULL
                   ? account
                   : print(service, "%s",
                           plans_account(service->scope->plans, service->scope->region).text);
    if (strncmp(variable, "param:", 6) != 0)
        return NULL;
    const char *name = variable + 6;
    return print(service,
                 "${self:stages.${sls:stage}.params.%s, self:params.${sls:stage}.%s, "
                 "self:stages.default.params.%s, self:params.default.%s}",
                 name, name, name, name);
}

static const struct node *from_self(struct service *service, const char *address)
{
    bool stage = strcmp(address, "provider.stage") == 0;
    bool region = strcmp(address, "provider.region") == 0;
    if (strcmp(address, "service") == 0 || strcmp(address, "service.name") == 0)
        address =
            node_find(node_find(service->root, "service"), "name") ? "service.name" : "service";
    if ((!stage && !region) || node_find_merged(node_find(service->root, "provider"), address + 9))
        return follow(service, service->root, address);
    bool has_fallback = service->has_fallback;
    const struct node *value = follow(service, service->root, address);
    if (value != NULL || !service->absent || has_fallback)
        return value;
    const char *given = scope_find_given(service->scope, stage ? "opt:stage" : "opt:region");
    const char *standard = stage ? "dev" : region_id_name(service->scope->plans->region);
    return make_text(service, given != NULL ? given : standard);
}

static const struct node *from_truth(struct service *service, const char *argument)
{
    size_t len = strlen(argument);
    bool truth;
    if (len >= 2 && (*argument == '\'' || *argument == '"'))
        argument = trim(service, argument + 1, argument + len - 1);
    if (strcmp(argument, "0") == 0 || strcmp(argument, "1") == 0)
        truth = *argument == '1';
    else if (!template_read_truth(argument, &truth))
        return scope_fail(service->scope, service->root,
                          "strToBool takes true, false, 1 or 0, not '%.80s'", argument);
    return scope_make_truth(service->scope, service->root, truth);
}

/* `variable` has no fallbacks, and no variables within it. */
static const struct node *look_up(struct service *service, const char *variable)
{
    struct template_scope *scope = service->scope;
    const char *text = scope_find_given(scope, variable), *close = strchr(variable, ')');
    const char *end = variable + strlen(variable);
    const struct node *value;
    if (text != NULL)
        return make_text(service, text);
    *scope->reason = 0;
    if (strncmp(variable, "self:", 5) == 0)
        value = from_self(service, trim(service, variable + 5, end));
    else if (scope->plans->texts != NULL &&
             (strncmp(variable, "env:", 4) == 0 || strncmp(variable, "file(", 5) == 0))
        return scope_fail(scope, service->root,
                          "the cluster does not read ${%.120s} for a request: give it in "
                          "`parameters`, or send the output of `serverless print`",
                          variable);
    else if (strncmp(variable, "env:", 4) == 0)
        value = from_environment(service, trim(service, variable + 4, end));
    else if (strncmp(variable, "opt:", 4) == 0)
        value = no_value(service);
    else if (strncmp(variable, "file(", 5) == 0 && close != NULL)
        value = from_file(service, trim(service, variable + 5, close),
                          trim(service, close + 1 + (close[1] == ':'), end));
    else if (strncmp(variable, "strToBool(", 10) == 0 && close != NULL)
        value = from_truth(service, trim(service, variable + 10, close));
    else if ((text = meaning_of(service, variable)) != NULL)
        value = (value = make_text(service, text)) ? service_resolve(service, value) : NULL;
    else
        return scope_fail(scope, service->root, "only a deployment knows ${%.120s}" GIVE_IT,
                          variable, variable);
    if (value == NULL && service->absent &&
        (*scope->reason == 0 || strncmp(variable, "param:", 6) == 0))
        scope_fail(scope, service->root, "${%.120s} has no value" GIVE_IT, variable, variable);
    return value;
}

/* ---- Texts ---- */

static const char *find_variable(const char *text)
{
    for (; (text = strstr(text, "${")) != NULL; text += 2) {
        const char *begin = text + 2 + strspn(text + 2, " "), *end = begin;
        while (isalnum((unsigned char)*end))
            end++;
        if (end > begin && (*end == '(' || (*end == ':' && end[1] != ':')))
            return text;
    }
    return NULL;
}

/* The comma or brace that ends an alternative. NULL: there is none. */
static const char *find_end(const char *at)
{
    uint32_t depth = 0;
    for (char quote = 0; *at != 0; at++) {
        if (quote != 0)
            quote = *at == quote ? (char)0 : quote;
        else if (*at == '\'' || *at == '"')
            quote = *at;
        else if (depth == 0 && (*at == ',' || *at == '}'))
            return at;
        else
            depth = depth + (*at == '{' || *at == '(') - (*at == '}' || *at == ')');
    }
    return NULL;
}

static const struct node *read_alternative(struct service *service, const char *text)
{
    size_t len = strlen(text);
    bool quoted = len >= 2 && (*text == '\'' || *text == '"');
    const struct node *value =
        make_text(service, quoted ? print(service, "%.*s", (int)len - 2, text + 1) : text);
    service->absent = false;
    if (strcmp(text, "null") == 0)
        return &template_no_value;
    if (value == NULL || quoted || *text == '$' || strpbrk(text, ":(") == NULL)
        return value != NULL ? service_resolve(service, value) : NULL;
    const char *variable = service_text(service, text);
    return variable != NULL ? look_up(service, variable) : NULL;
}

/* *at is at the ${, and then after the }. The last alternative tells why none has a value. */
static const struct node *read_variable(struct service *service, const char **at)
{
    struct template_scope *scope = service->scope;
    const struct node *value = no_value(service);
    const char *end = *at + 1;
    do {
        const char *begin = end + 1;
        if ((end = find_end(begin)) == NULL) {
            service->absent = false;
            return scope_fail(scope, service->root, "%.120s is not closed", *at);
        }
        service->has_fallback = *end == ',';
        if (value == NULL && service->absent)
            value = read_alternative(service, trim(service, begin, end));
    } while (*end == ',');
    *at = end + 1;
    service->absent &= value == NULL;
    return value;
}

/* The framework reads 01.10 as a number, and puts it into a text as 1.1. */
static struct bytes printed(const struct node *scalar)
{
    const char *text = scalar->text, *point = text + strspn(text, "0123456789");
    const char *end = *point == '.' ? point + 1 + strspn(point + 1, "0123456789") : point;
    if (scalar->quoted || scalar->parent == NULL || point == text || *end != 0)
        return bytes_text(text);
    while (*text == '0' && text + 1 < point)
        text++;
    while (end > point && (end[-1] == '0' || end[-1] == '.'))
        end--;
    return bytes_make(text, (size_t)(end - text));
}

static const struct node *substitute(struct service *service, const char *text)
{
    struct buf result cleanup(buf_deinit) = {0};
    const char *rest = text;
    for (const char *open; result.len <= TEMPLATE_TEXT_MAX && (open = find_variable(rest));) {
        buf_append(&result, rest, (size_t)(open - rest));
        rest = open;
        const struct node *value = read_variable(service, &rest);
        if (value == NULL || (open == text && *rest == 0))
            return value;
        if (value->kind != NODE_SCALAR || value->tag != NULL)
            return scope_fail(service->scope, value, "%.120s is no text",
                              trim(service, open, rest));
        buf_append_bytes(&result, printed(value));
    }
    buf_append_text(&result, rest);
    return scope_make_text(service->scope, service->root, buf_view(&result));
}

const struct node *service_resolve(struct service *service, const struct node *node)
{
    struct template_scope *scope = service->scope;
    service->absent = false;
    if (!scope_spend(scope, node))
        return NULL;
    scope->steps += node->text != NULL ? (uint32_t)(strlen(node->text) / STEP_BYTES) : 0;
    if (node->text == NULL || find_variable(node->text) == NULL)
        return node;
    if (scope->depth >= TEMPLATE_DEPTH_MAX)
        return scope_fail(scope, node, TEMPLATE_TOO_DEEP);
    scope->depth++;
    const struct node *value = substitute(service, node->text);
    scope->depth--;
    if (value == NULL || node->tag == NULL)
        return value;
    struct node *tagged = arena_copy(scope->arena, value, sizeof(*value));
    tagged->tag = node->tag;
    return tagged;
}

const char *service_text(struct service *service, const char *text)
{
    const struct node *value = make_text(service, text);
    value = value != NULL ? service_resolve(service, value) : NULL;
    if (value != NULL && value->text == NULL)
        scope_fail(service->scope, value, "%.120s is no text", text);
    return value != NULL ? value->text : NULL;
}
