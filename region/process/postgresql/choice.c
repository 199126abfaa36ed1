/* SPDX-License-Identifier: Apache-2.0 */
/* See choice.h. Each host is asked by a thread of its own, so that silent hosts cost one time-out
 * together. */

#include "region/process/postgresql/choice.h"

#include "net/thread/thread.h"
#include "region/process/postgresql/deadline.h"

enum { REFUSAL_MS_MAX = 1500 }; /* a slower failure is a time-out */

/* The name of a WAL file begins with the timeline. pg_control has it only after a checkpoint. */
static const char TIMELINE[] =
    "SELECT CASE WHEN NOT pg_is_in_recovery() THEN ('x' || "
    "left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END";
/* One host needs no timeline, and not every relative of PostgreSQL has one. */
static const char WRITABLE[] = "SELECT (NOT pg_is_in_recovery())::int";

enum probe_finding { PROBE_SILENT, PROBE_REFUSED, PROBE_POOLER, PROBE_STANDBY, PROBE_WRITABLE };

struct probe {
    const struct session_source *source;
    uint32_t host;
    PGconn *session;
    enum probe_finding finding;
    int64_t timeline;
};

static enum probe_finding examine(struct probe *probe)
{
    uint64_t began_ms = deadline_now_ms();
    PGconn *session = probe->session = session_connect(probe->source, probe->host);
    int64_t process;
    if (pq.status(session) != CONNECTION_OK) {
        if (strstr(pq.errorMessage(session), "unsupported startup parameter")) /* PgBouncer */
            return PROBE_POOLER;
        bool quick = deadline_now_ms() - began_ms < REFUSAL_MS_MAX;
        return quick && session_is_refused(probe->source, probe->host) ? PROBE_REFUSED
                                                                       : PROBE_SILENT;
    }
    if (!session_number(session, "SELECT pg_backend_pid()", &process))
        return PROBE_SILENT;
    if (process != pq.backendPID(session))
        return PROBE_POOLER;
    if (!session_number(session, probe->source->host_count > 1 ? TIMELINE : WRITABLE,
                        &probe->timeline))
        return PROBE_SILENT;
    return probe->timeline > 0 ? PROBE_WRITABLE : PROBE_STANDBY;
}

static void *run_probe(void *context)
{
    struct probe *probe = context;
    probe->finding = examine(probe);
    return NULL;
}

static void refuse_unfit(const struct probe *probe)
{
    const struct log *log = probe->source->log;
    if (probe->finding == PROBE_POOLER)
        session_exit(log, STORE_EXIT_REFUSED,
                     "the URL names a connection pooler. Name the server itself: a Region holds a "
                     "lock in its session",
                     NULL);
    /* Older servers refuse our settings, and give no version. */
    if (probe->finding == PROBE_REFUSED &&
        strstr(pq.errorMessage(probe->session), "idle_session_timeout"))
        session_exit(log, STORE_EXIT_REFUSED, "the server must be PostgreSQL 14 or newer", NULL);
}

static void explain(const struct probe *probe, struct buf *to)
{
    if (probe->finding == PROBE_SILENT || probe->finding == PROBE_REFUSED)
        session_append_message(to, pq.errorMessage(probe->session));
    else
        buf_printf(to, "%s:%s is %s", pq.host(probe->session), pq.port(probe->session),
                   probe->finding == PROBE_STANDBY ? "a standby" : "an old primary");
}

struct server_choice choice_make(const struct session_source *source, uint32_t timeline_seen,
                                 struct buf *reason)
{
    struct probe probes[SESSION_HOSTS_MAX];
    pthread_t threads[SESSION_HOSTS_MAX];
    uint32_t count = source->host_count, silent = 0, refused = 0;
    const struct probe *best = NULL;
    for (uint32_t i = 0; i < count; i++) {
        probes[i] = (struct probe){.source = source, .host = i};
        threads[i] = thread_start(run_probe, &probes[i]);
    }
    for (uint32_t i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
    for (uint32_t i = 0; i < count; i++) {
        refuse_unfit(&probes[i]);
        silent += probes[i].finding == PROBE_SILENT;
        refused += probes[i].finding == PROBE_REFUSED;
        if (probes[i].finding == PROBE_WRITABLE && (!best || probes[i].timeline > best->timeline))
            best = &probes[i];
    }
    /* The newer server that this Region has seen may be one of those that gave no answer. */
    if (best && best->timeline < timeline_seen && silent + refused > 0)
        best = NULL;
    struct server_choice choice = {.refused = refused > 0 && silent + refused == count};
    if (best)
        choice = (struct server_choice){best->session, best->host,
                                        count > 1 ? (uint32_t)best->timeline : 0, false};
    for (uint32_t i = 0; i < count; i++) {
        if (!best) {
            buf_append_text(reason, i > 0 ? "; " : "");
            explain(&probes[i], reason);
        }
        if (&probes[i] != best)
            pq.finish(probes[i].session);
    }
    return choice;
}
