/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/postgresql/programs.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { OUTPUT_BYTES_MAX = 4096 };

/* ---- Running ---- */

static char *inherit(const char *name)
{
    const char *value = getenv(name);
    return value == NULL ? NULL : text_new("%s=%s", name, value);
}

_Noreturn static void become(const struct pg_programs *programs, const char *const argv[],
                             int output)
{
    char *path =
        argv[0][0] == '/' ? xstrdup(argv[0]) : text_new("%s/%s", programs->directory, argv[0]);
    char *environment[] = {"LC_ALL=C", "PATH=/usr/bin:/bin",
                           text_new("PGPASSWORD=%s", programs->password),
                           inherit("LD_LIBRARY_PATH"), NULL};
    size_t count = 0;
    while (argv[count] != NULL)
        count++;
    char **words = xcalloc(count + 1, sizeof(*words));
    memcpy(words, argv, count * sizeof(*words));
    words[0] = path; /* the programs find each other and their files by it */
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    closefrom(STDERR_FILENO + 1);
    execve(path, words, environment);
    dprintf(STDERR_FILENO, "%s can't be run by user %u: %s\n", path, getuid(), strerror(errno));
    _exit(127);
}

pid_t pg_programs_start(const struct pg_programs *programs, const char *const argv[], int output)
{
    pid_t parent = getpid(), pid = fork();
    if (pid != 0)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(127);
    become(programs, argv, output);
}

/* False: the program was silent for too long. */
static bool read_output(int fd, struct buf *output)
{
    char chunk[OUTPUT_BYTES_MAX];
    for (;;) {
        struct pollfd readable = {.fd = fd, .events = POLLIN};
        if (TEMP_FAILURE_RETRY(poll(&readable, 1, PG_WAIT_MS_MAX)) != 1)
            return false;
        ssize_t len = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof(chunk)));
        if (len <= 0)
            return true;
        if (output->len < OUTPUT_BYTES_MAX)
            buf_append_bytes(output, bytes_make(chunk, (size_t)len));
    }
}

static bool run(const struct pg_programs *programs, const char *const argv[], struct buf *output)
{
    int ends[2], status = -1;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return text_fail(output, "no pipe for %s: %s", argv[0], strerror(errno));
    pid_t pid = pg_programs_start(programs, argv, ends[1]);
    if (pid < 0)
        buf_printf(output, "no process for %s: %s", argv[0], strerror(errno));
    close(ends[1]);
    if (pid > 0 && !read_output(ends[0], output)) {
        buf_printf(output, "%s did not end within %d s", argv[0], PG_WAIT_MS_MAX / 1000);
        kill(pid, SIGKILL);
    }
    close(ends[0]);
    if (pid > 0)
        (void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
    return status == 0;
}

bool pg_programs_run(const struct pg_programs *programs, const char *const argv[],
                     struct buf *output)
{
    buf_reset(output);
    bool good = run(programs, argv, output);
    while (output->len > 0 && output->at[output->len - 1] == '\n')
        output->len--;
    (void)buf_text(output);
    return good;
}

size_t pg_children(pid_t parent, pid_t ret[PG_CHILDREN_MAX])
{
    char path[64];
    struct buf list cleanup(buf_deinit) = {0};
    size_t count = 0;
    snprintf(path, sizeof(path), "/proc/%d/task/%d/children", (int)parent, (int)parent);
    (void)file_read(path, PG_CHILDREN_MAX * sizeof("4194304"), &list);
    /* A space ends each number. A number without one was cut off, and is another process. */
    for (char *at = (char *)buf_text(&list); count < PG_CHILDREN_MAX; at++) {
        long pid = strtol(at, &at, 10);
        if (pid <= 1 || *at != ' ')
            break;
        ret[count++] = (pid_t)pid;
    }
    return count;
}

/* ---- Finding ---- */

static bool has_programs(const char *directory)
{
    static const char *const names[] = {"initdb", "postgres", "psql", "pg_basebackup"};
    bool all = directory[0] == '/';
    for (size_t i = 0; all && i < array_len(names); i++) {
        char *path cleanup(text_release) = text_new("%s/%s", directory, names[i]);
        all = access(path, X_OK) == 0;
    }
    return all;
}

/* The real path of the first program of this name on PATH; NULL: none. */
static char *find_on_path(const char *name)
{
    char *found = NULL;
    for (const char *at = getenv("PATH"); found == NULL && at != NULL && *at != 0;) {
        int len = (int)strcspn(at, ":");
        char *path cleanup(text_release) = text_new("%.*s/%s", len, at, name);
        if (access(path, X_OK) == 0)
            found = realpath(path, NULL);
        at += len + (at[len] == ':');
    }
    return found;
}

static char *find_by_path(void)
{
    char *path cleanup(text_release) = find_on_path("initdb");
    if (path == NULL)
        return NULL;
    *strrchr(path, '/') = 0;
    return has_programs(path) ? steal(&path) : NULL;
}

static char *find_by_pg_config(void)
{
    const struct pg_programs plain = {.password = ""};
    struct buf response cleanup(buf_deinit) = {0};
    char *path cleanup(text_release) = find_on_path("pg_config");
    bool found = path != NULL &&
                 pg_programs_run(&plain, (const char *[]){path, "--bindir", NULL}, &response) &&
                 has_programs((const char *)response.at);
    return found ? xstrdup((const char *)response.at) : NULL;
}

static char *find_newest(const char *root)
{
    char *pattern cleanup(text_release) = text_new("%s/*/bin", root), *newest = NULL;
    glob_t found = {0};
    (void)glob(pattern, 0, NULL, &found); /* no match leaves it empty */
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *directory = found.gl_pathv[i];
        if (has_programs(directory) && (newest == NULL || strverscmp(directory, newest) > 0)) {
            free(newest);
            newest = xstrdup(directory);
        }
    }
    globfree(&found);
    return newest;
}

char *pg_programs_find(const char *debian_root)
{
    char *directory = find_by_path();
    if (directory == NULL)
        directory = find_by_pg_config();
    return directory != NULL ? directory : find_newest(debian_root);
}
