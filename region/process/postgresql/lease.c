/* SPDX-License-Identifier: Apache-2.0 */
/* See lease.h. The session holds two locks. One is named after the schema, and keeps other
 * processes out. The other is named by `owner`, and marks the server: a host's name may lead to
 * another server by the time of the next connection. */

#include "region/process/postgresql/lease.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "net/thread/thread.h"
#include "region/process/postgresql/choice.h"
#include "region/process/store/store_tell.h"

enum { WAIT_MS_MAX = 10000, ATTEMPT_MS_MAX = 5000, SERVER_POLL_MS = 100, LOCK_POLL_MS = 400 };
enum { REFUSALS_MAX = 5, STATEMENT_BYTES = 256, GROUP_SLOW_MS = 3000 };
/* A dead owner has the lock for LEASE_SILENCE_MS at most. */
enum { OWNER_LIVE_MS = LEASE_SILENCE_MS + 2000 };

static const char HAS_STANDBY[] =
    "SELECT (current_setting('synchronous_standby_names') <> '')::int";

/* ---- The thread ---- */

/* Returns whether the lease is being released. */
static bool wait_for_stop(struct lease *lease, uint64_t until_ms)
{
    uint64_t now_ms = deadline_now_ms(), left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    struct timespec at;
    check(clock_gettime(CLOCK_MONOTONIC, &at) == 0);
    uint64_t ns = (uint64_t)at.tv_nsec + left_ms * 1000000;
    at = (struct timespec){at.tv_sec + (time_t)(ns / 1000000000), (long)(ns % 1000000000)};
    return sem_clockwait(&lease->stop, CLOCK_MONOTONIC, &at) == 0;
}

uint64_t lease_group_wait_ms(const struct lease *lease)
{
    uint64_t began_ms = lease->group_began_ms, waited_ms = deadline_now_ms() - began_ms;
    return began_ms != 0 && waited_ms >= GROUP_SLOW_MS ? waited_ms : 0;
}

/* Logs the beginning and the end of a long wait. Returns whether one lasts. */
static bool watch_group(const struct lease *lease, bool waited)
{
    uint64_t wait_ms = lease_group_wait_ms(lease);
    if (wait_ms > 0 && !waited)
        log_line(lease->source->log, TRACE_WARN,
                 "store: a write has waited %" PRIu64 " s for the server%s", wait_ms / 1000,
                 lease->has_standby ? "; check that a synchronous standby answers" : "");
    else if (wait_ms == 0 && waited)
        log_line(lease->source->log, TRACE_INFO, "store: the server takes writes again");
    return wait_ms > 0;
}

static void ask_server(struct lease *lease)
{
    int64_t has_standby;
    if (!session_number(lease->session, HAS_STANDBY, &has_standby))
        session_exit(lease->source->log, STORE_EXIT_RESTART, "the lock's session has ended",
                     pq.errorMessage(lease->session));
    lease->has_standby = has_standby != 0;
}

static void *renew(void *context)
{
    struct lease *lease = context;
    bool group_waits = false;
    for (uint64_t sent_ms = lease->taken_ms; !wait_for_stop(lease, sent_ms + LEASE_RENEWAL_MS);) {
        sent_ms = deadline_now_ms();
        ask_server(lease);
        deadline_set(&lease->deadline, sent_ms + LEASE_MS);
        group_waits = watch_group(lease, group_waits);
    }
    return NULL;
}

/* ---- Taking the lock ---- */

enum attempt { ATTEMPT_TAKEN, ATTEMPT_SPARE, ATTEMPT_REFUSED, ATTEMPT_NO_SERVER };

/* Appends what the server shows of the lock's session. Of another role it shows the process only.
 */
static void name_owner(PGconn *session, uint64_t key, struct buf *to)
{
    struct buf query cleanup(buf_deinit) = {0};
    buf_printf(&query,
               "SELECT concat_ws(', ', 'client ' || host(client_addr), 'connected at ' || "
               "to_char(backend_start AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS') || ' UTC', "
               "'server process ' || pid) FROM pg_locks LEFT JOIN pg_stat_activity USING (pid) "
               "WHERE locktype = 'advisory' AND granted AND objsubid = 1 AND "
               "(classid::bigint << 32 | objid::bigint) = %" PRIu64 " AND database = "
               "(SELECT oid FROM pg_database WHERE datname = current_database())",
               key);
    buf_append_u8(&query, 0);
    PGresult *result cleanup(result_clear) = pq.exec(session, (const char *)query.at);
    if (pq.resultStatus(result) == PGRES_TUPLES_OK && pq.ntuples(result) == 1)
        buf_printf(to, " (%s)", pq.getvalue(result, 0, 0));
}

static enum attempt lock(struct lease *lease, struct server_choice choice, struct buf *reason)
{
    const char *schema = lease->source->schema;
    uint64_t key = XXH64(schema, strlen(schema), 0) >> 1;
    char statement[STATEMENT_BYTES];
    snprintf(statement, sizeof(statement),
             "SET idle_session_timeout = %d; SELECT (pg_try_advisory_lock(%" PRId64
             ") AND pg_try_advisory_lock(%" PRIu64 "))::int",
             LEASE_SILENCE_MS, lease->owner, key);
    int64_t taken;
    uint64_t sent_ms = deadline_now_ms();
    if (!session_number(choice.session, statement, &taken)) {
        session_append_message(reason, pq.errorMessage(choice.session));
        return ATTEMPT_NO_SERVER;
    }
    if (!taken) {
        buf_printf(reason, "another process owns the schema %s at %s:%s", schema,
                   pq.host(choice.session), pq.port(choice.session));
        name_owner(choice.session, key, reason);
        return ATTEMPT_SPARE;
    }
    deadline_set(&lease->deadline, sent_ms + LEASE_MS);
    lease->taken_ms = deadline_now_ms();
    lease->session = choice.session;
    lease->host = choice.host;
    lease->timeline = choice.timeline;
    return ATTEMPT_TAKEN;
}

/* Each attempt chooses the server anew, since a standby may have been promoted. */
static enum attempt attempt(struct lease *lease, uint32_t timeline_seen, struct buf *reason)
{
    buf_reset(reason);
    struct server_choice choice = choice_make(lease->source, timeline_seen, reason);
    enum attempt outcome = choice.refused ? ATTEMPT_REFUSED : ATTEMPT_NO_SERVER;
    if (choice.session)
        outcome = lock(lease, choice, reason);
    if (outcome != ATTEMPT_TAKEN)
        pq.finish(choice.session);
    buf_append_u8(reason, 0);
    return outcome;
}

struct last_reason {
    struct buf text;
    uint64_t since_ms;
};

/* Tells the harness each new reason. A spare's reason names the owner's session, so one that stays
 * the same for long shows a live owner. */
static void tell_reason(struct last_reason *last, const char *text, bool spare)
{
    if (!bytes_is(buf_view(&last->text), text)) {
        buf_reset(&last->text);
        buf_append_text(&last->text, text);
        last->since_ms = deadline_now_ms();
        store_tell(STORE_LINE_TROUBLE, text);
    } else if (spare && deadline_now_ms() - last->since_ms >= OWNER_LIVE_MS) {
        store_tell(STORE_LINE_OWNED, text);
    }
}

static void wait_for_lock(struct lease *lease, uint32_t timeline_seen, bool first_start)
{
    const struct log *log = lease->source->log;
    struct buf reason cleanup(buf_deinit) = {0};
    uint64_t end_ms = deadline_now_ms() + WAIT_MS_MAX;
    uint32_t refusals = 0;
    struct last_reason last = {0};
    for (enum attempt told = ATTEMPT_TAKEN;;) {
        deadline_set(&lease->deadline, deadline_now_ms() + ATTEMPT_MS_MAX);
        enum attempt outcome = attempt(lease, timeline_seen, &reason);
        if (outcome == ATTEMPT_TAKEN)
            break;
        bool spare = outcome == ATTEMPT_SPARE;
        const char *text = (const char *)reason.at;
        tell_reason(&last, text, spare);
        refusals = outcome == ATTEMPT_REFUSED ? refusals + 1 : 0;
        bool overdue = deadline_now_ms() >= end_ms; /* slow logins leave time for fewer refusals */
        if (first_start && refusals >= (overdue ? 2 : REFUSALS_MAX))
            session_exit(log, STORE_EXIT_REFUSED, "the server refuses this Region", text);
        if (overdue)
            session_exit(log, STORE_EXIT_RESTART,
                         spare ? "still a spare, and ends to be started again"
                               : "no server takes writes",
                         text);
        if (outcome != told)
            log_line(log, spare ? TRACE_INFO : TRACE_WARN, "store: waiting %s: %s",
                     spare ? "as a spare" : "for a server that takes writes", text);
        told = outcome;
        deadline_sleep_until(deadline_now_ms() + (spare ? LOCK_POLL_MS : SERVER_POLL_MS));
    }
    buf_deinit(&last.text);
}

void lease_take(struct lease *lease, const struct session_source *source, uint32_t timeline_seen,
                bool first_start)
{
    uint64_t drawn;
    check(getrandom(&drawn, sizeof(drawn), 0) == (ssize_t)sizeof(drawn));
    *lease = (struct lease){.source = source, .owner = (int64_t)(drawn >> 1 | 1)};
    deadline_init(&lease->deadline, source->log,
                  "the server has not answered in time, or this process was paused");
    wait_for_lock(lease, timeline_seen, first_start);
    ask_server(lease);
    check(sem_init(&lease->stop, 0, 0) == 0);
    lease->thread = thread_start(renew, lease);
}

PGconn *lease_connect(const struct lease *lease)
{
    const struct log *log = lease->source->log;
    PGconn *session = session_connect(lease->source, lease->host);
    char statement[STATEMENT_BYTES];
    snprintf(statement, sizeof(statement), "SELECT pg_try_advisory_xact_lock(%" PRId64 ")::int",
             lease->owner);
    int64_t is_free;
    if (pq.status(session) != CONNECTION_OK || !session_number(session, statement, &is_free))
        session_exit(log, STORE_EXIT_RESTART, "a further connection has failed",
                     pq.errorMessage(session));
    if (is_free)
        session_exit(log, STORE_EXIT_RESTART, "the host's name leads to another server now", NULL);
    return session;
}

void lease_release(struct lease *lease)
{
    check(sem_post(&lease->stop) == 0);
    pthread_join(lease->thread, NULL);
    deadline_deinit(&lease->deadline);
    sem_destroy(&lease->stop);
    pq.finish(steal(&lease->session));
}
