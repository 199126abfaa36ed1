/* SPDX-License-Identifier: Apache-2.0 */
/* See keeper.h. */

#include "region/process/postgresql/keeper.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/process/postgresql/choice.h"
#include "region/process/postgresql/groups_file.h"

/* TRUNCATE empties a table for older snapshots too, so the lock comes first. */
static const char FIX[] = "BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK rows IN ACCESS SHARE MODE;"
                          "SELECT done FROM groups";
/* With the check, the server gives up the copy of a keeper that was killed. */
static const char COPY[] =
    "SET enable_seqscan = on; SET client_connection_check_interval = 1000;" KEEPER_COPY
    "; COMMIT; SELECT 1";

/* A cluster is known by the inode and birth time of its data directory, which holds the Region's.
 * Unlike files in it, these outlast a reset and a wipe. */
void keeper_mark(const struct store_postgresql_config *config, char ret[KEEPER_MARK_BYTES])
{
    struct buf parent cleanup(buf_deinit) = {0};
    struct statx status = {0};
    buf_printf(&parent, "%s/..", config->directory);
    buf_append_u8(&parent, 0);
    (void)statx(AT_FDCWD, (const char *)parent.at, 0, STATX_INO | STATX_BTIME, &status);
    snprintf(ret, KEEPER_MARK_BYTES, "cluster %llu %lld.%u", (unsigned long long)status.stx_ino,
             (long long)status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

static _Noreturn void fail(const struct log *log, const char *reason)
{
    session_exit(log, STORE_EXIT_REFUSED, "the rows cannot be copied", reason);
}

/* As for a write, a warning may mean that no standby has the commit. */
static void on_warning(void *log, const PGresult *warning)
{
    fail(log, pq.resultErrorMessage(warning));
}

static int64_t run(const struct log *log, PGconn *session, const char *statements)
{
    int64_t number;
    if (!session_number(session, statements, &number))
        fail(log, pq.errorMessage(session));
    return number;
}

static void tell(const char *line)
{
    puts(line);
    fflush(stdout);
}

static void await_instant(void)
{
    sigset_t wanted;
    int number;
    sigemptyset(&wanted);
    sigaddset(&wanted, SIGUSR1);
    check(pthread_sigmask(SIG_BLOCK, &wanted, NULL) == 0);
    tell("connected");
    check(sigwait(&wanted, &number) == 0);
}

bool keeper_run(const struct store_postgresql_config *config, char *error, size_t error_len)
{
    struct session_source source;
    struct buf reason cleanup(buf_deinit) = {0};
    if (!libpq_load(error, error_len) || !session_source_init(&source, config, error, error_len))
        return false;
    const struct groups_record seen = groups_file_peek(config->directory);
    PGconn *session = choice_make(&source, seen.timeline, &reason).session;
    buf_append_u8(&reason, 0);
    if (!session)
        fail(config->log, (const char *)reason.at);
    pq.setNoticeReceiver(session, on_warning, (void *)config->log);
    await_instant();
    if ((uint64_t)run(config->log, session, FIX) < seen.durable)
        fail(config->log, "this server lacks acknowledged writes");
    tell("fixed");
    char mark[KEEPER_MARK_BYTES], copy[sizeof(COPY) + KEEPER_MARK_BYTES];
    keeper_mark(config, mark);
    snprintf(copy, sizeof(copy), COPY, mark);
    (void)run(config->log, session, copy);
    pq.finish(session);
    session_source_deinit(&source);
    return true;
}
