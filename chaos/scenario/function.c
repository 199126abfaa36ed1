/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/scenario/function.h"

#include <stdio.h>

#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

/* Cuts the text into its parts. */
static bool read_url(char *url, struct function_target *target)
{
    static const char scheme[] = "http://";
    if (strlen(url) > FUNCTION_URL_MAX || strncmp(url, scheme, strlen(scheme)) != 0)
        return false;
    char *host = url + strlen(scheme), *path = host + strcspn(host, "/");
    if (path[strspn(path, NAME_LETTERS "/.~%:$?&=+")] != 0)
        return false;
    if (strlen(path) > 1)
        snprintf(target->path, sizeof(target->path), "%s", path);
    else
        snprintf(target->path, sizeof(target->path), "/2015-03-31/functions/%.*s/invocations",
                 FUNCTION_NAME_MAX, target->name);
    *path = 0;
    const char *end = host + (*host == '[' ? 1 + strspn(host + 1, "0123456789abcdefABCDEF:.")
                                           : strspn(host, NAME_LETTERS "."));
    uint64_t port;
    if (end == host || (*host == '[' && *end++ != ']'))
        return false;
    snprintf(target->address, sizeof(target->address), "%s%s", host, *end == 0 ? ":80" : "");
    return *end == 0 || (*end == ':' && text_parse_whole(end + 1, UINT16_MAX, &port) && port > 0);
}

bool function_read(struct bytes text, struct buf *error, struct function_target *ret)
{
    char *copy cleanup(text_release) = xstrndup((const char *)text.at, text.len);
    char *name = copy;
    size_t len = strspn(name, NAME_LETTERS);
    *ret = (struct function_target){.region = REGION_ID_NONE};
    if (name[len] == ':' && strchr(name, '=') != NULL) {
        ret->region = region_id_find(bytes_make(name, len));
        name[len] = 0;
        if (ret->region == REGION_ID_NONE)
            return text_fail(error, "function: no AWS Region is named '%.64s'", name);
        name += len + 1;
        len = strspn(name, NAME_LETTERS);
    }
    if (len == 0 || len > FUNCTION_NAME_MAX || name[len] != '=')
        return text_fail(
            error,
            "function: expected [REGION:]NAME=URL, such as "
            "notify=http://127.0.0.1:3001, with a name of up to %d letters, digits, - and _",
            FUNCTION_NAME_MAX);
    memcpy(ret->name, name, len);
    return strcmp(name + len + 1, "none") == 0 || read_url(name + len + 1, ret) ||
           text_fail(error,
                     "function %s: expected none, or http://HOST[:PORT][/PATH] in up to %d bytes",
                     ret->name, FUNCTION_URL_MAX);
}
