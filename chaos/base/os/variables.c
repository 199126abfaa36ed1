/* SPDX-License-Identifier: Apache-2.0 */
/* Reads options from environment variables: with the prefix TIDEMARK_UP_, --log-level is
 * TIDEMARK_UP_LOG_LEVEL. The names come from the table of options, so a new option has its variable
 * at once. An empty variable counts as unset. */

#include "chaos/base/os/option.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { NAME_BYTES_MAX = 64 };

static const char *name_variable(const char *prefix, const char *option, char ret[NAME_BYTES_MAX])
{
    check(snprintf(ret, NAME_BYTES_MAX, "%s%s", prefix, option) < NAME_BYTES_MAX);
    for (char *at = ret; *at != 0; at++)
        *at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
    return ret;
}

static const struct option_row *find_row(const struct option_row *rows, const char *prefix,
                                         struct bytes variable)
{
    char name[NAME_BYTES_MAX];
    for (; rows->name != NULL; rows++)
        if (bytes_is(variable, name_variable(prefix, rows->name, name)))
            return rows;
    return NULL;
}

/* Commas separate the values. In a list of NAME=VALUE, a part without = belongs to the value
 * before it. So does a part without :// in a list of URLs. */
static void split(json_t **array, const char *list, bool urls)
{
    bool pairs = list[strcspn(list, ",=")] == '=';
    const char *mark = urls ? "://" : pairs ? "=" : "";
    for (const char *begin = list, *at = list;; at++) {
        at += strcspn(at, ",");
        if (*at != 0 && memmem(at + 1, strcspn(at + 1, ","), mark, strlen(mark)) == NULL)
            continue;
        option_append(array, begin, (size_t)(at - begin));
        if (*at == 0)
            return;
        begin = at + 1;
    }
}

/* False: a truth was expected. */
static bool fill(enum option_kind kind, void *member, char *value)
{
    if (kind == OPTION_TRUTH) {
        bool *given = member;
        *given = *given || strcmp(value, "1") == 0 || strcasecmp(value, "true") == 0;
        return *given || strcmp(value, "0") == 0 || strcasecmp(value, "false") == 0;
    }
    if (kind == OPTION_ARRAY || kind == OPTION_URLS || kind == OPTION_COMMANDS) {
        if (*(json_t **)member == NULL && kind == OPTION_COMMANDS)
            option_append(member, value, strlen(value));
        else if (*(json_t **)member == NULL)
            split(member, value, kind == OPTION_URLS);
        return true;
    }
    check(kind == OPTION_TEXT || kind == OPTION_LIST);
    char **text = member;
    if (*text == NULL)
        *text = kind == OPTION_LIST ? xstrdup(value) : value;
    return true;
}

bool variables_take(const struct option_row *rows, const char *prefix, void *arguments,
                    struct buf *error)
{
    bool good = true;
    for (char **entry = environ; *entry != NULL; entry++) {
        char *equals = strchr(*entry, '=');
        if (strncmp(*entry, prefix, strlen(prefix)) != 0 || equals == NULL || equals[1] == 0)
            continue;
        int len = (int)(equals - *entry);
        const struct option_row *row = find_row(rows, prefix, bytes_make(*entry, (size_t)len));
        if (row == NULL) {
            fprintf(stderr, "tidemark: %.*s is ignored: there is no such option\n", len, *entry);
        } else if (!fill(row->kind, (char *)arguments + row->offset, equals + 1)) {
            buf_printf(error, "%.*s: expected true, false, 1 or 0, but got '%.64s'\n", len, *entry,
                       equals + 1);
            good = false;
        }
    }
    return good;
}

void variables_blame(const char *prefix, const char *option, const char *value, struct buf *error)
{
    char name[NAME_BYTES_MAX];
    const char *held = getenv(name_variable(prefix, option, name));
    if (held != NULL && strcmp(held, value) == 0)
        buf_printf(error, "%s: ", name);
}
