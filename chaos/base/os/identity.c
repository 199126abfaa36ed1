/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/base/os/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FIELD_NAME = 2, FIELD_STATE = 3, FIELD_THREADS = 20, FIELD_START = 22 }; /* proc(5) */
enum sighting { RUNS, ENDED, UNKNOWN };

/* The name in parentheses may hold any character, so fields are counted from its end. */
static const char *field(const char *line, int number)
{
    const char *at = strrchr(line, ')');
    for (int i = FIELD_NAME; at != NULL && i < number; i++)
        at = strchr(at + 1, ' ');
    return at == NULL ? "" : at + 1;
}

static enum sighting look(pid_t pid, struct process_identity *ret)
{
    char path[32], line[1024] = "";
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == EMFILE || errno == ENFILE || errno == ENOMEM ? UNKNOWN : ENDED;
    ssize_t len = read(fd, line, sizeof(line) - 1);
    close(fd);
    /* The state is that of the first thread, which may end before the others. */
    if (len <= 0 ||
        (*field(line, FIELD_STATE) == 'Z' && strtoull(field(line, FIELD_THREADS), NULL, 10) <= 1))
        return ENDED;
    *ret = (struct process_identity){pid, strtoull(field(line, FIELD_START), NULL, 10)};
    return RUNS;
}

bool identity_find(pid_t pid, struct process_identity *ret)
{
    return look(pid, ret) == RUNS;
}

bool identity_find_parent(struct process_identity *ret)
{
    pid_t parent = getppid(), session = getsid(0);
    /* A process leads a session, or has inherited that of the process that started it. */
    return (session == getpid() || session == getsid(parent)) && identity_find(parent, ret);
}

bool identity_runs(struct process_identity identity)
{
    struct process_identity now;
    enum sighting seen = look(identity.pid, &now);
    return seen == UNKNOWN || (seen == RUNS && now.start_ticks == identity.start_ticks);
}
