/* SPDX-License-Identifier: Apache-2.0 */
/* The mark is a file of its own, because a run that was killed has no report yet. Directories that
 * an older version has filled are known by their result.json. */

#include "chaos/run/output_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

#define MARK ".tidemark"

static bool has_mark(const char *directory)
{
    char *path cleanup(text_release) = text_new("%s/" MARK, directory);
    return access(path, F_OK) == 0;
}

static bool has_result(const char *directory)
{
    char *path cleanup(text_release) = text_new("%s/result.json", directory);
    int fd = file_open_regular(path, O_RDONLY);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    if (file == NULL)
        return false;
    json_t *result cleanup(json_release) = json_loadf(file, JSON_REJECT_DUPLICATES, NULL);
    fclose(file);
    const json_t *run = json_object_get(result, "run");
    return json_is_integer(json_object_get(result, "version")) &&
           json_is_string(json_object_get(run, "tidemark"));
}

bool output_guard_check(const char *directory, struct buf *error)
{
    if (paths_is_empty(directory) || errno == ENOENT)
        return true;
    if (errno != ENOTEMPTY)
        return text_fail(error, "directory %s can't be read: %s", directory, strerror(errno));
    if (has_mark(directory) || has_result(directory))
        return true;
    return text_fail(
        error,
        "directory %s holds files that are not of a run, and reports could take the place "
        "of some: choose one that is new or empty with --out DIR",
        directory);
}

bool output_guard_mark(const char *directory, struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/" MARK, directory);
    return file_write(path, bytes_literal("Tidemark writes the reports of a run here.\n")) ||
           text_fail(error, "directory %s can't be written: %s", directory, strerror(errno));
}

bool output_guard_check_space(const char *directory, uint64_t space, struct buf *error)
{
    if (space >= OUTPUT_BYTES_MIN)
        return true;
    return text_fail(error,
                     "only %" PRIu64 " MiB are free under %s, and a run begins with %" PRIu64
                     " at least: make room, or choose another place with --out DIR",
                     space >> 20, directory, (uint64_t)OUTPUT_BYTES_MIN >> 20);
}
