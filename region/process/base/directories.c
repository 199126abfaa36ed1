/* SPDX-License-Identifier: Apache-2.0 */
/* See directories.h. */

#include "region/process/base/directories.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "conflict/base/alloc.h"

/* False: errno. */
static bool make_each(char *path)
{
    for (char *at = path + 1; *at; at++) {
        if (*at != '/')
            continue;
        *at = '\0';
        if (mkdir(path, 0777) != 0 && errno != EEXIST)
            return false;
        *at = '/';
    }
    return mkdir(path, 0777) == 0 || errno == EEXIST;
}

bool directories_make(const char *directory, char *error, size_t error_len)
{
    char *path = xstrdup(directory), reason[128];
    bool made = make_each(path);
    if (!made)
        snprintf(error, error_len, "cannot create data directory %s: %s", directory,
                 strerror_r(errno, reason, sizeof(reason)));
    free(path);
    return made;
}
