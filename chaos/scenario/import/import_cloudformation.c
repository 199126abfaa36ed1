/* SPDX-License-Identifier: Apache-2.0 */
/* Most FIS templates are published as a resource of a CloudFormation file. This turns the resource,
 * in place, into the template that FIS's API takes. Keys get a small first letter, and Ref and Sub
 * get the values of --parameters, or else the defaults. A value that only a deployment knows
 * becomes the placeholder ${NAME}, which is refused only where the scenario needs the value. */

#include <ctype.h>

#include "chaos/scenario/import/import_internal.h"
#include "conflict/base/alloc.h"

static const struct node *find_declared(const struct import *import, const char *name,
                                        const char *key)
{
    return node_find(node_find(node_find(import->documents[0], "Parameters"), name), key);
}

static void append_reference(struct import *import, struct bytes name, struct buf *to)
{
    const char *key = bytes_copy_text(&import->arena, name);
    const char *given = import_find_parameter(import, key);
    const struct node *value = find_declared(import, key, "Default");
    if (given != NULL)
        buf_append_text(to, given);
    else if (value != NULL && value->kind == NODE_SCALAR)
        buf_printf(to, "%.*s", IMPORT_VALUE_LEN_MAX, value->text);
    else if (strcmp(key, "AWS::Region") == 0)
        buf_append_text(to, import_own_region(import));
    else if (strcmp(key, "AWS::Partition") == 0)
        buf_append_text(to, "aws");
    else
        buf_printf(to, "${%s}", key);
}

static void append_substituted(struct import *import, const char *text, struct buf *to)
{
    for (const char *open, *close;
         to->len < IMPORT_VALUE_LEN_MAX && (open = strstr(text, "${")) != NULL &&
         (close = strchr(open, '}')) != NULL;
         text = close + 1) {
        buf_append(to, text, (size_t)(open - text));
        append_reference(import, bytes_make(open + 2, (size_t)(close - open - 2)), to);
    }
    buf_append_text(to, text);
}

/* The function that a node calls, as `!Sub x` or as `{"Fn::Sub": x}`. NULL: none. */
static const char *function_of(const struct node *node, const struct node **ret_argument)
{
    *ret_argument = node;
    if (node->tag != NULL && node->tag[0] == '!')
        return node->tag + 1;
    if (node->kind != NODE_MAP || node->count != 1)
        return NULL;
    const char *key = node->first->key;
    *ret_argument = node->first;
    return strcmp(key, "Ref") == 0 ? key : strncmp(key, "Fn::", 4) == 0 ? key + 4 : NULL;
}

/* Turns the value of a CommaDelimitedList into a list. */
static void split_list(struct import *import, struct node *node)
{
    char *rest = arena_copy(&import->arena, node->text, strlen(node->text) + 1);
    node->kind = NODE_LIST;
    node->text = NULL;
    for (const char *text; (text = strtok_r(rest, ", ", &rest)) != NULL;) {
        if (import->list_value_count++ >= DOCUMENT_NODES_MAX) {
            reader_fail(&import->reader, node, "the lists have more than %d values",
                        DOCUMENT_NODES_MAX);
            return;
        }
        struct node *value = arena_new(&import->arena, struct node);
        *value =
            (struct node){.line = node->line, .index = node->count++, .text = text, .parent = node};
        *(node->last != NULL ? &node->last->next : &node->first) = value;
        node->last = value;
    }
}

static void evaluate(struct import *import, struct node *node, const char *function,
                     const struct node *argument)
{
    cleanup(buf_deinit) struct buf value = {0};
    bool is_text = argument->kind == NODE_SCALAR && strlen(argument->text) <= IMPORT_VALUE_LEN_MAX;
    bool is_reference = is_text && strcmp(function, "Ref") == 0;
    bool is_list = is_reference && node_has_text(find_declared(import, argument->text, "Type"),
                                                 "CommaDelimitedList");
    if (is_reference)
        append_reference(import, bytes_text(argument->text), &value);
    else if (is_text && strcmp(function, "Sub") == 0)
        append_substituted(import, argument->text, &value);
    else
        buf_printf(&value, "${%.64s}", function);
    node->kind = NODE_SCALAR;
    node->text = bytes_copy_text(&import->arena, buf_view(&value));
    node->first = node->last = NULL;
    node->count = 0;
    if (is_list)
        split_list(import, node);
}

/* The keys at depth 1 and 3 are CloudFormation's. Those at depth 2 name actions and targets. */
static void convert(struct import *import, struct node *node, uint32_t depth)
{
    if (node->key != NULL && (depth == 1 || depth == 3)) {
        char *key = arena_copy(&import->arena, node->key, strlen(node->key) + 1);
        *key = (char)tolower((unsigned char)*key);
        node->key = key;
    }
    const struct node *argument;
    const char *function = function_of(node, &argument);
    if (function != NULL)
        evaluate(import, node, function, argument);
    for (struct node *at = node->first; at != NULL; at = at->next)
        convert(import, at, depth + 1);
}

const struct node *cloudformation_template(struct import *import, const struct node *resources)
{
    struct node *template = NULL;
    uint32_t count = 0;
    for (const struct node *at = resources->first; at != NULL; at = at->next) {
        if (!node_has_text(node_find(at, "Type"), "AWS::FIS::ExperimentTemplate"))
            continue;
        for (struct node *part = at->first; part != NULL; part = part->next) {
            if (strcmp(part->key, "Properties") == 0) {
                template = part;
                count++;
            }
        }
    }
    if (count != 1) {
        reader_fail(&import->reader, resources,
                    "this CloudFormation file has %u resources of the type "
                    "AWS::FIS::ExperimentTemplate: give a file with one, or the output of `aws fis "
                    "get-experiment-template`",
                    count);
        return NULL;
    }
    import_note(import, template->parent,
                "read from a CloudFormation file, with the defaults of its %sparameters",
                import->options->parameter_count > 0 ? "other " : "");
    convert(import, template, 0);
    return template;
}
