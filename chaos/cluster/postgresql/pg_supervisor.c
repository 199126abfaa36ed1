/* SPDX-License-Identifier: Apache-2.0 */
/* The process above all managers and servers of a run. It makes their temporary directory, runs
 * initdb once, and starts a manager for each plan. Then it sleeps on a pipe, which the harness
 * closes at the end, or the kernel when the harness is killed. The supervisor then kills all
 * processes below it, stopped ones too, and removes their shared memory and the directory.
 *
 * PostgreSQL refuses to run as root. Started by root, the supervisor therefore becomes an
 * unprivileged user before it touches anything in the directory. It keeps root as its saved id, for
 * the one call that removes the directory itself. */

#include "chaos/cluster/postgresql/manager.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/postgresql/server.h"
#include "conflict/base/check.h"

struct charge {
    const struct pg_programs *programs;
    const struct pg_plan *plans;
    uint32_t plan_count;
    int pipe;
    bool is_root;
    uid_t user; /* if is_root */
    gid_t group;
    char *directory;
};

/* ---- Beginning ---- */

static bool is_kept(const struct charge *charge, int fd)
{
    bool kept = fd == charge->pipe || fd == charge->programs->log_fd;
    for (uint32_t i = 0; i < charge->plan_count; i++)
        kept = kept || fd == charge->plans[i].socket;
    return kept;
}

/* Keeps nothing of the harness: its group, which a test runner may kill as a whole, its name, its
 * signal handlers, its ports, its lock, or a pipe whose end somebody waits for. */
static void leave_harness(const struct charge *charge)
{
    sigset_t none;
    setsid();
    prctl(PR_SET_NAME, "postgres-warden");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (int number = 1; number < SIGRTMIN; number++)
        signal(number, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    int last = STDERR_FILENO;
    for (uint32_t i = 0; i < charge->plan_count; i++)
        last = charge->plans[i].socket > last ? charge->plans[i].socket : last;
    last = charge->pipe > last ? charge->pipe : last;
    last = charge->programs->log_fd > last ? charge->programs->log_fd : last;
    closefrom(last + 1);
    for (int fd = 0; fd < last; fd++)
        if (!is_kept(charge, fd))
            close(fd);
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        (void)open("/dev/null", O_RDWR); /* it takes the lowest free number */
    umask(S_IRWXG | S_IRWXO);
}

static bool become_user(const struct charge *charge)
{
    return !charge->is_root ||
           (chown(charge->directory, charge->user, charge->group) == 0 && setgroups(0, NULL) == 0 &&
            setgid(charge->group) == 0 && setresuid(charge->user, charge->user, 0) == 0);
}

static bool make_directory(struct charge *charge, struct buf *response)
{
    const char *parent = getenv("TMPDIR");
    charge->directory = text_new("%s/tidemark-postgresql-XXXXXX",
                                 parent != NULL && parent[0] == '/' ? parent : "/tmp");
    if (mkdtemp(charge->directory) != NULL && become_user(charge) && chdir(charge->directory) == 0)
        return true;
    return text_fail(response, "user %u can't use %s: %s; set TMPDIR to another directory",
                     geteuid(), charge->directory, strerror(errno));
}

/* Every login needs the password, so that no other user of the machine gets in. initdb is not
 * interrupted if the harness ends meanwhile, because it would leave shared memory behind. */
static bool make_template(const struct charge *charge, const char *template, struct buf *response)
{
    const char *const argv[] = {"initdb",          "--no-sync",       "--no-locale",
                                "--encoding=UTF8", "--wal-segsize=1", "--auth=scram-sha-256",
                                "--username",      PG_USER,           "--pwfile=password",
                                "--pgdata",        template,          NULL};
    if (!file_replace("password", charge->programs->password))
        return text_fail(response, "%s can't be written: %s", charge->directory, strerror(errno));
    if (pg_programs_run(charge->programs, argv, response))
        return true;
    /* Its progress comes first. */
    const char *error = strstr(buf_text(response), "initdb: error");
    if (error != NULL) {
        response->len = strlen(error);
        memmove(response->at, error, response->len);
    }
    return false;
}

static void start_manager(const struct charge *charge, const struct pg_plan *plan,
                          const char *template)
{
    pid_t pid = fork();
    if (pid < 0)
        pg_report_failure(plan->socket, plan->region, strerror(errno));
    if (pid != 0)
        return;
    if (charge->is_root && setresuid(charge->user, charge->user, charge->user) != 0)
        _exit(1);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (uint32_t i = 0; i < charge->plan_count; i++)
        if (&charge->plans[i] != plan)
            close(charge->plans[i].socket);
    pg_manager_serve(plan, charge->programs, template);
}

/* ---- Ending ---- */

/* The children of a killed process become the supervisor's, and are killed in the next round. */
static void kill_descendants(void)
{
    pid_t children[PG_CHILDREN_MAX];
    for (size_t count; (count = pg_children(getpid(), children)) > 0;) {
        for (size_t i = 0; i < count; i++)
            kill(children[i], SIGKILL);
        for (size_t i = 0; i < count; i++)
            waitpid(children[i], NULL, 0);
    }
}

/* The directory is the current one. */
static void remove_files(void)
{
    glob_t found = {0};
    (void)glob("*/", 0, NULL, &found); /* no match leaves it empty */
    for (size_t i = 0; i < found.gl_pathc; i++)
        pg_server_release_memory(found.gl_pathv[i]);
    globfree(&found);
    (void)paths_empty(".");
}

_Noreturn static void serve(struct charge *charge)
{
    struct buf response = {0};
    char byte;
    leave_harness(charge);
    bool entered = make_directory(charge, &response);
    char *template = text_new("%s/data", charge->directory);
    bool made = entered && make_template(charge, template, &response);
    for (uint32_t i = 0; i < charge->plan_count; i++) {
        if (made)
            start_manager(charge, &charge->plans[i], template);
        else
            pg_report_failure(charge->plans[i].socket, "no server was made", buf_text(&response));
    }
    for (uint32_t i = 0; i < charge->plan_count; i++)
        close(charge->plans[i].socket);
    while (read(charge->pipe, &byte, 1) < 0 && errno == EINTR)
        continue;
    kill_descendants();
    if (entered)
        remove_files();
    _exit((charge->is_root && seteuid(0) != 0) || rmdir(charge->directory) != 0);
}

/* ---- The harness's side ---- */

/* Other daemons share `nobody`, and could read the password. So it is the second choice. */
static bool choose_user(struct charge *charge, struct buf *error)
{
    charge->is_root = geteuid() == 0;
    if (!charge->is_root)
        return true;
    const struct passwd *user = getpwnam("postgres");
    if (user == NULL || user->pw_uid == 0)
        user = getpwnam("nobody");
    if (user == NULL)
        return text_fail(error, "PostgreSQL does not run as root, and this machine has neither the "
                                "user postgres nor nobody: run as another user");
    charge->user = user->pw_uid;
    charge->group = user->pw_gid;
    return true;
}

bool pg_supervisor_start(struct pg_supervisor *supervisor, const struct pg_programs *programs,
                         const struct pg_plan *plans, uint32_t plan_count, struct buf *error)
{
    struct charge charge = {.programs = programs, .plans = plans, .plan_count = plan_count};
    int ends[2];
    check(programs->log_fd > STDERR_FILENO);
    if (!choose_user(&charge, error))
        return false;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return text_fail(error, "no pipe for the PostgreSQL servers: %s", strerror(errno));
    charge.pipe = ends[0];
    pid_t pid = fork();
    if (pid == 0)
        serve(&charge);
    if (pid < 0) {
        buf_printf(error, "no process for the PostgreSQL servers: %s", strerror(errno));
        close(ends[1]);
    } else {
        *supervisor = (struct pg_supervisor){pid, ends[1]};
    }
    close(ends[0]);
    return pid > 0;
}

/* A byte, because a child of the harness that has not called exec may hold the pipe open. */
void pg_supervisor_end(struct pg_supervisor *supervisor)
{
    if (supervisor->pid == 0)
        return;
    ssize_t ignored = write(supervisor->fd, "", 1);
    (void)ignored;
    close(supervisor->fd);
    (void)TEMP_FAILURE_RETRY(waitpid(supervisor->pid, NULL, 0));
    supervisor->pid = 0;
}
