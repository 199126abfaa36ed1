/* SPDX-License-Identifier: Apache-2.0 */
/* All commands of a step of GitHub Actions share its summary, so that file is never emptied. */

#include "chaos/run/campaign/publish.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/file.h"
#include "chaos/report/summary/overview.h"
#include "conflict/base/alloc.h"

static bool refuse_file(const char *path)
{
    terminal_refuse(REFUSAL_CANNOT_WRITE, "--markdown: '%s' can't be written: %s", path,
                    strerror(errno));
    return false;
}

bool publish_is_step_summary(const char *path)
{
    const char *shared = getenv("GITHUB_STEP_SUMMARY");
    struct stat a, b;
    return shared != NULL && stat(path, &a) == 0 && stat(shared, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

bool publish_prepare(const struct publish *publish)
{
    const char *title = publish->title, *path = publish->markdown;
    if (title != NULL && (*title == 0 || strlen(title) > OVERVIEW_TITLE_MAX)) {
        terminal_refuse(REFUSAL_BAD_VALUE, "--title: expected 1 to %d bytes of text",
                        OVERVIEW_TITLE_MAX);
        return false;
    }
    if (path == NULL || publish_is_step_summary(path) || truncate(path, 0) == 0)
        return true;
    /* It may be a pipe, or lie in a directory that the command is about to make. */
    return errno == EINVAL || (errno == ENOENT && *path != 0) || refuse_file(path);
}

bool publish_markdown(const struct publish *publish, struct bytes text)
{
    if (publish->markdown == NULL)
        return true;
    int fd cleanup(file_close) =
        open(publish->markdown, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    bool separated = fd >= 0 && (lseek(fd, 0, SEEK_END) <= 0 || file_write_all(fd, "\n\n", 2));
    return (separated && file_write_all(fd, text.at, text.len)) || refuse_file(publish->markdown);
}
