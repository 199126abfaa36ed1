/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/postgresql/server.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"

enum { POLL_US = 10000, CONNECTION_MAX = 96 };
#define WAIT_NS_MAX (PG_WAIT_MS_MAX * UINT64_C(1000000))

static const char SETTINGS[] =
    "listen_addresses = '127.0.0.1'\n"
    "unix_socket_directories = ''\n"
    /* What the manual asks of every server. */
    "idle_in_transaction_session_timeout = '1min'\n"
    "autovacuum_naptime = '5s'\n"
    /* No fault cuts a server's power, and a killed process loses nothing that the kernel has. */
    "fsync = off\n"
    "shared_buffers = '32MB'\n"
    /* The default would leave files in /dev/shm when the server is killed. */
    "dynamic_shared_memory_type = mmap\n"
    /* A standby can follow a new primary at once, and from some way behind. */
    "wal_keep_size = '256MB'\n"
    "wal_retrieve_retry_interval = '50ms'\n"
    "log_checkpoints = off\n"
    "log_min_error_statement = panic\n";

static bool fail(struct pg_server *server, const char *what, const char *why)
{
    buf_reset(&server->response);
    buf_printf(&server->response, "%s: %s", what, why);
    buf_append_u8(&server->response, 0);
    return false;
}

static void print_connection(const struct pg_server *server, char ret[CONNECTION_MAX])
{
    snprintf(ret, CONNECTION_MAX,
             "host=127.0.0.1 port=%u user=" PG_USER " dbname=postgres gssencmode=disable",
             server->port);
}

/* ---- Files ---- */

/* Not file_replace: its fsync would make a failover wait for a busy disk. */
static bool write_file(struct pg_server *server, const char *name, const char *text)
{
    char *path cleanup(text_release) = text_new("%s/%s", server->directory, name);
    char *draft cleanup(text_release) = text_new("%s.new", path);
    return (file_write(draft, bytes_text(text)) && rename(draft, path) == 0) ||
           fail(server, path, strerror(errno));
}

/* A standby's password for its primary is in its environment. */
static bool configure(struct pg_server *server, const struct pg_server *primary)
{
    char connection[CONNECTION_MAX] = "";
    if (primary != NULL)
        print_connection(primary, connection);
    char *text cleanup(text_release) = text_new(
        "%sport = %u\nlog_line_prefix = '%%m postgresql %s: '\n"
        "synchronous_standby_names = '%s'\nprimary_conninfo = '%s'\n",
        SETTINGS, server->port, server->name, server->synchronous ? "ANY 1 (*)" : "", connection);
    return write_file(server, "postgresql.conf", text);
}

bool pg_server_copy(struct pg_server *server, const char *directory)
{
    const char *const argv[] = {"/bin/cp", "-R", directory, server->directory, NULL};
    return pg_programs_run(server->programs, argv, &server->response);
}

bool pg_server_clone(struct pg_server *server, const struct pg_server *primary)
{
    char connection[CONNECTION_MAX];
    print_connection(primary, connection);
    if (paths_empty(server->directory) < 0)
        return fail(server, server->directory, strerror(errno));
    const char *const argv[] = {"pg_basebackup",
                                "--no-sync",
                                "--no-manifest",
                                "--no-password",
                                "--checkpoint",
                                "fast",
                                "--dbname",
                                connection,
                                "--pgdata",
                                server->directory,
                                NULL};
    return pg_programs_run(server->programs, argv, &server->response);
}

/* What a server says of itself in postmaster.pid. */
struct pid_file {
    pid_t pid;
    int segment; /* -1: it has none yet */
    bool ready;
};

static struct pid_file read_pid_file(const char *directory)
{
    enum { LINE_PID = 1, LINE_SEGMENT = 7, LINE_STATUS = 8 };
    struct pid_file response = {.segment = -1};
    char *path cleanup(text_release) = text_new("%s/postmaster.pid", directory), line[4096], *rest;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return response;
    for (int number = 1; fgets(line, sizeof(line), file) != NULL; number++) {
        long first = strtol(line, &rest, 10);
        if (number == LINE_PID)
            response.pid = (pid_t)first;
        else if (number == LINE_SEGMENT && rest != line) /* its key, then its id */
            response.segment = (int)strtol(rest, NULL, 10);
        else if (number == LINE_STATUS)
            response.ready = strncmp(line, "ready", strlen("ready")) == 0;
    }
    fclose(file);
    return response;
}

void pg_server_release_memory(const char *directory)
{
    const struct pid_file response = read_pid_file(directory);
    struct shmid_ds segment;
    /* The id may be another program's by now. */
    if (shmctl(response.segment, IPC_STAT, &segment) == 0 && segment.shm_cpid == response.pid)
        (void)shmctl(response.segment, IPC_RMID, NULL);
}

/* ---- Starting and asking ---- */

static bool await_ready(struct pg_server *server)
{
    for (uint64_t until_ns = uv_hrtime() + WAIT_NS_MAX; uv_hrtime() < until_ns; usleep(POLL_US)) {
        if (waitpid(server->pid, NULL, WNOHANG) == server->pid) {
            server->pid = 0;
            return fail(server, "postgres", "it ended while it started");
        }
        const struct pid_file response = read_pid_file(server->directory);
        if (response.pid == server->pid && response.ready)
            return true;
    }
    return fail(server, "postgres", "it did not start in time");
}

bool pg_server_start(struct pg_server *server, const struct pg_server *primary)
{
    if (!configure(server, primary) || (primary && !write_file(server, "standby.signal", "")))
        return false;
    const char *const argv[] = {"postgres", "-D", server->directory, NULL};
    pid_t pid = pg_programs_start(server->programs, argv, server->programs->log_fd);
    if (pid < 0)
        return fail(server, "postgres", strerror(errno));
    server->pid = pid;
    bool ready = await_ready(server);
    pg_server_release_memory(server->directory);
    return ready;
}

bool pg_server_follow(struct pg_server *server, const struct pg_server *primary)
{
    return configure(server, primary) &&
           (kill(server->pid, SIGHUP) == 0 || fail(server, "postgres", strerror(errno)));
}

bool pg_server_await(struct pg_server *server, const char *query)
{
    char connection[CONNECTION_MAX];
    print_connection(server, connection);
    const char *const argv[] = {"psql", "-XAtqw", "--command", query, connection, NULL};
    for (uint64_t until_ns = uv_hrtime() + WAIT_NS_MAX; uv_hrtime() < until_ns; usleep(POLL_US)) {
        if (!pg_programs_run(server->programs, argv, &server->response))
            return false;
        if (server->response.len > 0)
            return true;
    }
    return fail(server, "no row came in time", query);
}

/* ---- Signals ---- */

/* Each child of a server has a session of its own, so no process group reaches them. The
 * postmaster must be stopped: it then neither starts a child nor reaps one. */
static size_t signal_children(const struct pg_server *server, int signal,
                              pid_t ret[PG_CHILDREN_MAX])
{
    size_t count = pg_children(server->pid, ret);
    for (size_t i = 0; i < count; i++)
        kill(ret[i], signal);
    return count;
}

uint32_t pg_server_stop(const struct pg_server *server)
{
    pid_t children[PG_CHILDREN_MAX];
    siginfo_t info = {0};
    if (server->pid == 0 || kill(server->pid, SIGSTOP) != 0)
        return 0;
    (void)waitid(P_PID, (id_t)server->pid, &info, WSTOPPED | WEXITED | WNOWAIT);
    if (info.si_code != CLD_STOPPED)
        return 0;
    return 1 + (uint32_t)signal_children(server, SIGSTOP, children);
}

uint32_t pg_server_continue(const struct pg_server *server)
{
    pid_t children[PG_CHILDREN_MAX];
    if (server->pid == 0)
        return 0;
    size_t count = signal_children(server, SIGCONT, children);
    kill(server->pid, SIGCONT);
    return 1 + (uint32_t)count;
}

/* All are stopped first. Otherwise some would see the others die, and tell their clients. */
uint32_t pg_server_kill(struct pg_server *server)
{
    pid_t children[PG_CHILDREN_MAX];
    if (server->pid == 0)
        return 0;
    uint32_t running = pg_server_stop(server);
    size_t count = signal_children(server, SIGKILL, children);
    kill(server->pid, SIGKILL);
    waitpid(server->pid, NULL, 0);
    for (size_t i = 0; i < count; i++)
        waitpid(children[i], NULL, 0);
    pg_server_release_memory(server->directory);
    server->pid = 0;
    return running;
}
