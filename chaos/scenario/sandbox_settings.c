/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/scenario/sandbox_settings.h"

#include <ctype.h>
#include <string.h>

#include "chaos/base/text/text.h"
#include "conflict/base/check.h"

/* Whether the name is in a domain of AWS's endpoints, or of the hosts in a VPC. */
static bool is_of_aws(const char *name)
{
    static const char *const domains[] = {
        "amazonaws.com", "amazonaws.com.cn", "amazonaws.eu", "amazonwebservices.com.cn",
        "aws",           "amazon.com",       "ec2.internal", "compute.internal",
        "instance-data"};
    for (const char *at = name; at != NULL; at = strchr(at, '.')) {
        at += *at == '.';
        for (size_t i = 0; i < array_len(domains); i++)
            if (strcmp(at, domains[i]) == 0)
                return at > name || strcmp(name, "aws") != 0; /* a container may be called so */
    }
    return false;
}

/* The last label of a name is no number, which rules out all forms of an address. */
static bool is_host_name(const char *name)
{
    const char *dot = strrchr(name, '.'), *last = dot != NULL ? dot + 1 : name;
    return name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.")] == 0 && *name != '.' &&
           strstr(name, "..") == NULL && last[strspn(last, "0123456789")] != 0 &&
           strncmp(last, "0x", 2) != 0;
}

bool sandbox_port_read(const char *text, uint32_t index, struct buf *error,
                       struct sandbox_port *ret)
{
    const char *colon = strrchr(text, ':');
    size_t len = colon != NULL ? (size_t)(colon - text) : 0;
    struct sandbox_port found = {0};
    uint64_t port;
    if (index >= SANDBOX_PORTS_MAX || len > SANDBOX_NAME_BYTES_MAX ||
        !text_parse_whole(colon != NULL ? colon + 1 : text, UINT16_MAX, &port) || port == 0)
        return text_fail(error, SANDBOX_PORTS_EXPECTED, SANDBOX_PORTS_MAX);
    len -= len > 0 && text[len - 1] == '.';
    for (size_t i = 0; i < len; i++)
        found.name[i] = (char)tolower((unsigned char)text[i]);
    if (strcmp(found.name, "localhost") == 0 || strcmp(found.name, "127.0.0.1") == 0)
        found.name[0] = 0;
    else if (colon != NULL && !is_host_name(found.name))
        return text_fail(error, "expected a host's name before the port, as in redis:6379, and no "
                                "address or URL");
    else if (is_of_aws(found.name))
        return text_fail(error,
                         "%s is a name of AWS, which the sandbox never reaches. AWS's APIs need no "
                         "allowed port. For a database, run a stand-in under another name",
                         found.name);
    found.port = (uint16_t)port;
    *ret = found;
    return true;
}
