/* SPDX-License-Identifier: Apache-2.0 */
#include "net/query.h"

struct bytes query_strip(struct bytes path)
{
    const uint8_t *mark = path.len > 0 ? memchr(path.at, '?', path.len) : NULL;
    return mark ? bytes_make(path.at, (size_t)(mark - path.at)) : path;
}

struct bytes query_value(struct bytes path, const char *name)
{
    return query_value_at(path, name, 0);
}

struct bytes query_value_at(struct bytes path, const char *name, size_t index)
{
    struct bytes rest = path;
    size_t skip = query_strip(path).len;
    rest = bytes_make(path.at + skip, path.len - skip);
    while (rest.len > 1) {
        struct bytes pair = bytes_make(rest.at + 1, rest.len - 1); /* behind ? or & */
        const uint8_t *next = memchr(pair.at, '&', pair.len);
        if (next)
            pair.len = (size_t)(next - pair.at);
        rest = bytes_make(pair.at + pair.len, rest.len - 1 - pair.len);
        size_t len = strlen(name);
        if (pair.len > len && memcmp(pair.at, name, len) == 0 && pair.at[len] == '=' &&
            index-- == 0)
            return bytes_make(pair.at + len + 1, pair.len - len - 1);
    }
    return BYTES_NONE;
}
