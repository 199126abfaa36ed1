/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/base/os/tmp_cleaner.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"

enum { ATTEMPTS_MAX = 100, PAUSE_US = 50000 };

_Noreturn static void serve(int fd, const char *directory)
{
    char byte;
    dup2(fd, STDIN_FILENO);
    closefrom(STDIN_FILENO + 1);
    if (TEMP_FAILURE_RETRY(read(STDIN_FILENO, &byte, 1)) != 0)
        _exit(1);
    /* The kernel is killing the Regions now, and one may still make a file. */
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        (void)paths_empty(directory);
        if (rmdir(directory) == 0 || errno == ENOENT)
            _exit(0);
        usleep(PAUSE_US);
    }
    _exit(1);
}

bool tmp_cleaner_start(struct tmp_cleaner *tmp_cleaner, const char *directory)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    pid_t pid = fork();
    if (pid == 0)
        serve(ends[0], directory);
    close(ends[0]);
    if (pid < 0) {
        close(ends[1]);
        return false;
    }
    setpgid(pid, pid);
    *tmp_cleaner = (struct tmp_cleaner){pid, ends[1]};
    return true;
}

void tmp_cleaner_dismiss(const struct tmp_cleaner *tmp_cleaner)
{
    if (tmp_cleaner->pid == 0)
        return;
    kill(tmp_cleaner->pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(tmp_cleaner->pid, NULL, 0));
    close(tmp_cleaner->fd);
}
