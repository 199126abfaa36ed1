/* SPDX-License-Identifier: Apache-2.0 */
/* The intrinsic functions. Each gets its argument. Conditions give the texts "true" and "false". */

#include "chaos/template/template_internal.h"

#include <strings.h>

#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static const struct node *call_ref(struct template_scope *scope, const struct node *argument)
{
    const char *name = scope_text_of(scope, argument);
    return name != NULL ? scope_named_value(scope, argument, name) : NULL;
}

static const struct node *import(struct template_scope *scope, const struct node *at,
                                 const char *name)
{
    template_refer *refer = scope->refer;
    scope->refer = scope->import; /* an export may have the name of a resource */
    const struct node *value = scope_given_value(scope, at, name);
    scope->refer = refer;
    return value;
}

static const struct node *call_import(struct template_scope *scope, const struct node *argument)
{
    const char *name = scope_text_of(scope, argument);
    return name != NULL ? import(scope, argument, name) : NULL;
}

static const struct node *call_output(struct template_scope *scope, const struct node *argument)
{
    const struct node *output = node_find(argument, "OutputName"),
                      *place = node_find(argument, "Region");
    const char *name = output != NULL ? scope_text_of(scope, output) : NULL;
    const char *region = place != NULL ? scope_text_of(scope, place) : "";
    if (name == NULL || region == NULL || scope->import == NULL)
        return scope_fail(scope, argument,
                          "Tidemark does not evaluate GetStackOutput: write the value out");
    char *key cleanup(text_release) = text_new("%s%sOutputs.%s", region, *region ? ":" : "", name);
    return import(scope, argument, key);
}

static const struct node *join(struct template_scope *scope, const struct node *list,
                               const char *separator)
{
    struct buf text cleanup(buf_deinit) = {0};
    const char *before = "";
    for (const struct node *at = list->first; at && text.len <= TEMPLATE_TEXT_MAX; at = at->next) {
        const struct node *value = scope_evaluate(scope, at);
        if (value == &template_no_value)
            continue;
        if (value == NULL || value->kind != NODE_SCALAR)
            return value == NULL ? NULL : scope_fail(scope, at, "expected a text");
        buf_printf(&text, "%s%.*s", before, TEMPLATE_TEXT_MAX + 1, value->text);
        before = separator;
    }
    return scope_make_text(scope, list, buf_view(&text));
}

static const struct node *call_attribute(struct template_scope *scope, const struct node *argument)
{
    const struct node *name = argument->kind == NODE_LIST ? join(scope, argument, ".") : argument;
    const char *text = name != NULL ? scope_text_of(scope, name) : NULL;
    return text != NULL ? scope_given_value(scope, name, text) : NULL;
}

static const struct node *call_join(struct template_scope *scope, const struct node *arguments)
{
    const char *separator = scope_text_of(scope, arguments->first);
    const struct node *list = separator != NULL ? scope_list_of(scope, arguments->last) : NULL;
    return list != NULL ? join(scope, list, separator) : NULL;
}

static const struct node *call_sub(struct template_scope *scope, const struct node *argument)
{
    bool pair = argument->kind == NODE_LIST && argument->count == 2;
    const char *rest = scope_text_of(scope, pair ? argument->first : argument), *open, *close;
    struct buf text cleanup(buf_deinit) = {0};
    if (rest == NULL)
        return NULL;
    for (; text.len <= TEMPLATE_TEXT_MAX && (open = strstr(rest, "${")) != NULL &&
           (close = strchr(open, '}')) != NULL;
         rest = close + 1) {
        buf_append(&text, rest, (size_t)(open - rest));
        char *name =
            bytes_copy_text(scope->arena, bytes_make(open + 2, (size_t)(close - open - 2)));
        if (*name == '!') {
            buf_printf(&text, "${%s}", name + 1);
            continue;
        }
        const struct node *value = pair ? node_find(argument->last, name) : NULL;
        value = value != NULL ? value : scope_named_value(scope, argument, name);
        const char *part = value != NULL ? scope_text_of(scope, value) : NULL;
        if (part == NULL)
            return NULL;
        buf_append_text(&text, part);
    }
    buf_append_text(&text, rest);
    return scope_make_text(scope, argument, buf_view(&text));
}

static const struct node *call_split(struct template_scope *scope, const struct node *arguments)
{
    const char *separator = scope_text_of(scope, arguments->first);
    const char *text = separator != NULL ? scope_text_of(scope, arguments->last) : NULL;
    if (text != NULL && *separator == 0)
        return scope_fail(scope, arguments, "the delimiter is empty");
    if (text != NULL && scope->refer != NULL && strstr(text, PLAN_REFERENCE) != NULL)
        return scope_fail(scope, arguments,
                          "Tidemark cannot split another resource's value: write it out, or give "
                          "it with --parameters");
    return text != NULL ? scope_make_list(scope, arguments, text, separator, false) : NULL;
}

static const struct node *call_select(struct template_scope *scope, const struct node *arguments)
{
    const char *text = scope_text_of(scope, arguments->first);
    const struct node *list = text != NULL ? scope_list_of(scope, arguments->last) : NULL;
    uint64_t index;
    if (list == NULL)
        return NULL;
    if (!value_whole(bytes_text(text), &index) || index >= list->count)
        return scope_fail(scope, arguments, "a list of %u has no element '%.20s'", list->count,
                          text);
    const struct node *element = list->first;
    for (; index > 0 && scope_spend(scope, arguments); index--)
        element = element->next;
    return scope_evaluate(scope, element);
}

static const struct node *call_find(struct template_scope *scope, const struct node *arguments)
{
    const struct node *found = node_find(scope->root, "Mappings"), *at = arguments->first;
    const char *keys[3];
    for (size_t i = 0; i < array_len(keys); i++, at = at->next) {
        keys[i] = scope_text_of(scope, at);
        if (keys[i] == NULL)
            return NULL;
        found = node_find(found, keys[i]);
    }
    found = found != NULL ? found : node_find(at, "DefaultValue");
    return found != NULL
               ? scope_evaluate(scope, found)
               : scope_fail(scope, arguments, "Mappings has no value at %.80s, %.80s, %.80s",
                            keys[0], keys[1], keys[2]);
}

static const struct node *call_condition(struct template_scope *scope, const struct node *argument)
{
    const char *name = scope_text_of(scope, argument);
    const struct node *condition = name != NULL ? scope_find_in(scope, "Conditions", name) : NULL;
    bool holds;
    if (condition == NULL)
        return name == NULL ? NULL
                            : scope_fail(scope, argument, "there is no condition %.80s", name);
    const bool keeps_references = scope->keeps_references;
    scope->keeps_references = false; /* a condition needs the value itself */
    const bool is_known = scope_truth_of(scope, condition, &holds);
    scope->keeps_references = keeps_references;
    return is_known ? scope_make_truth(scope, argument, holds) : NULL;
}

static const struct node *call_if(struct template_scope *scope, const struct node *arguments)
{
    const struct node *holds = call_condition(scope, arguments->first);
    if (holds == NULL)
        return NULL;
    return scope_evaluate(scope,
                          node_has_text(holds, "true") ? arguments->first->next : arguments->last);
}

static const struct node *call_equals(struct template_scope *scope, const struct node *arguments)
{
    const char *a = scope_text_of(scope, arguments->first);
    const char *b = a != NULL ? scope_text_of(scope, arguments->last) : NULL;
    if (b == NULL)
        return NULL;
    const char *first =
        arguments->first->text == a ? template_scalar_text(scope, arguments->first) : a;
    const char *last =
        arguments->last->text == b ? template_scalar_text(scope, arguments->last) : b;
    return scope_make_truth(scope, arguments, strcmp(a, b) == 0 || strcmp(first, last) == 0);
}

/* Whether one of the conditions is `wanted`. Those after it are not evaluated. */
static const struct node *find_truth(struct template_scope *scope, const struct node *arguments,
                                     bool wanted, bool if_found)
{
    for (const struct node *at = arguments->first; at != NULL; at = at->next) {
        bool holds;
        if (!scope_truth_of(scope, at, &holds))
            return NULL;
        if (holds == wanted)
            return scope_make_truth(scope, arguments, if_found);
    }
    return scope_make_truth(scope, arguments, !if_found);
}

static const struct node *call_and(struct template_scope *scope, const struct node *arguments)
{
    return find_truth(scope, arguments, false, false);
}

static const struct node *call_or(struct template_scope *scope, const struct node *arguments)
{
    return find_truth(scope, arguments, true, true);
}

static const struct node *call_not(struct template_scope *scope, const struct node *arguments)
{
    return find_truth(scope, arguments, true, false);
}

const struct node *scope_call(struct template_scope *scope, const char *name,
                              const struct node *argument)
{
    static const struct {
        const char *name;
        const struct node *(*call)(struct template_scope *, const struct node *);
        uint32_t least, most; /* elements of the argument; 0: it need not be a list */
    } functions[] = {
        {"Ref", call_ref, 0, 0},
        {"Sub", call_sub, 0, 0},
        {"GetAtt", call_attribute, 0, 0},
        {"ImportValue", call_import, 0, 0},
        {"GetStackOutput", call_output, 0, 0},
        {"Join", call_join, 2, 2},
        {"Split", call_split, 2, 2},
        {"Select", call_select, 2, 2},
        {"FindInMap", call_find, 3, 4},
        {"If", call_if, 3, 3},
        {"Condition", call_condition, 0, 0},
        {"Equals", call_equals, 2, 2},
        {"Not", call_not, 1, 1},
        {"And", call_and, 1, 10},
        {"Or", call_or, 1, 10},
    };
    for (size_t i = 0; i < array_len(functions); i++) {
        uint32_t least = functions[i].least;
        if (strcmp(name, functions[i].name) != 0)
            continue;
        if (least > 0 && (argument->kind != NODE_LIST || argument->count < least ||
                          argument->count > functions[i].most))
            return scope_fail(scope, argument, "%s takes a list of %u value%s", name, least,
                              plural(least));
        return functions[i].call(scope, argument);
    }
    return scope_fail(scope, argument, "Tidemark does not evaluate %.64s: write the value out",
                      name);
}
