/* SPDX-License-Identifier: Apache-2.0 */
/* See store_postgresql.h. The store opens in this order:
 *
 *   1. Choose the server and take the lease (lease.h).
 *   2. Write this process into the row of `groups`. That waits for a group of the last owner that
 *      still runs, and its commit waits for a standby, which then has all that came before. A later
 *      group of the last owner changes nothing.
 *   3. Refuse a server that lacks durable groups (groups_file.h).
 *   4. Wait until the last owner has ended, unless that is known. A failover frees the lock
 *      at once, while that owner may still answer reads from its memory.
 *
 * The session that writes belongs to the storage thread from then on. */

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/item/item_json.h"
#include "region/process/postgresql/groups_file.h"
#include "region/process/postgresql/keeper.h"
#include "region/process/postgresql/readers.h"
#include "region/process/postgresql/rows.h"
#include "region/process/store/store_tell.h"

/* The lock's time-out comes first, so that the server does not wait on for a dead client. */
enum { OPENING_STEP_MS_MAX = 10000, OPENING_LOCK_MS_MAX = 8000, STATEMENT_BYTES = 512 };

struct postgresql_store {
    struct store store;
    struct session_source source;
    struct lease lease;
    struct groups_file file;
    bool sync;
    struct buf server; /* HOST:PORT */

    PGconn *writing;
    uint64_t done; /* the number of the last group */
    struct rows_call write_call;

    PGconn *reading; /* for reads that wait */
    struct rows_call read_call;
    PGresult *read_result;
    struct store_row read_row, *read_rows;
    struct buf read_key;

    PGconn *reader_sessions[READER_SESSIONS]; /* until store_postgresql_readers takes them */
};

static struct postgresql_store *store_of(const struct store *store)
{
    return container_of(store, struct postgresql_store, store);
}

static PGresult *execute(PGconn *session, const struct rows_call *call)
{
    return pq.execPrepared(session, call->statement->name, call->count, call->values, call->lengths,
                           call->formats, 1);
}

/* ---- The seam ---- */

static enum store_outcome read_and_wait(struct store *store, const struct store_read *read,
                                        struct store_rows *ret)
{
    struct postgresql_store *self = store_of(store);
    if (read->range)
        rows_call_range(&self->read_call, read);
    else
        rows_call_get(&self->read_call, &read->begin, 1);
    struct buf key = {0}; /* the caller's key may lie in the last result */
    buf_append_bytes(&key, read->begin);
    buf_deinit(&self->read_key);
    self->read_key = key;
    free(steal(&self->read_rows));
    pq.clear(self->read_result);
    const PGresult *result = self->read_result = execute(self->reading, &self->read_call);
    enum store_outcome outcome = readers_judge(self->source.log, self->reading, result);
    if (outcome != STORE_OK)
        return outcome;
    *ret = read->range ? rows_of_range(result, read)
                       : rows_of_get(result, 0, buf_view(&self->read_key), &self->read_row);
    self->read_rows = read->range ? ret->at : NULL;
    return STORE_OK;
}

/* The server reports success with a warning when a commit's wait for a standby is cancelled. */
static void on_write_warning(void *context, const PGresult *warning)
{
    session_exit(context, STORE_EXIT_RESTART, "a write may not be durable",
                 pq.resultErrorMessage(warning));
}

/* libpq gives the last result, so a commit that fails after the row has come is a failure. */
static enum store_outcome write_group(struct store *store, struct bytes batch, bool sync)
{
    struct postgresql_store *self = store_of(store);
    const struct log *log = self->source.log;
    check(sync == self->sync);
    rows_call_write(&self->write_call, self->lease.owner, self->done, batch);
    self->lease.group_began_ms = deadline_now_ms();
    PGresult *result cleanup(result_clear) = execute(self->writing, &self->write_call);
    self->lease.group_began_ms = 0;
    if (strcmp(session_state(result), "53100") == 0 && pq.status(self->writing) == CONNECTION_OK)
        return STORE_FULL;
    if (pq.resultStatus(result) != PGRES_TUPLES_OK || pq.status(self->writing) != CONNECTION_OK)
        session_exit(log, STORE_EXIT_RESTART, "a write has failed", pq.errorMessage(self->writing));
    if (pq.ntuples(result) != 1)
        session_exit(log, STORE_EXIT_RESTART, "another process owns the rows now", NULL);
    self->done++;
    if (sync) {
        self->file.record.durable = self->done;
        (void)groups_file_save(&self->file, false); /* if it fails, the file lags */
    }
    return STORE_OK;
}

/* Tells the next owner that it need not wait for this one. If that is lost, it waits. */
static void disown(const struct postgresql_store *self)
{
    char statement[STATEMENT_BYTES];
    snprintf(statement, sizeof(statement),
             "SET synchronous_commit = off; SET lock_timeout = 1000;"
             "UPDATE groups SET owner = 0 WHERE owner = %" PRId64,
             self->lease.owner);
    pq.clear(pq.exec(self->writing, statement));
}

static void close_store(struct store *store)
{
    struct postgresql_store *self = store_of(store);
    disown(self);
    pq.finish(self->writing);
    pq.finish(self->reading);
    for (int i = 0; i < READER_SESSIONS; i++)
        pq.finish(self->reader_sessions[i]);
    lease_release(&self->lease);
    groups_file_close(&self->file);
    session_source_deinit(&self->source);
    rows_call_deinit(&self->write_call);
    rows_call_deinit(&self->read_call);
    pq.clear(self->read_result);
    free(self->read_rows);
    buf_deinit(&self->read_key);
    buf_deinit(&self->server);
    free(self);
}

/* ---- Opening ---- */

static const char *explain_state(const char *state)
{
    if (strcmp(state, "55P03") == 0)
        return "an earlier write still holds the rows; it may wait for a standby";
    if (strcmp(state, "42501") == 0)
        return "the role lacks a right. It needs GRANT CREATE ON DATABASE, and must own the schema "
               "if that exists";
    return "the schema cannot be used";
}

/* Runs statements in the session that writes. Returns the last result, or ends the process. */
static PGresult *run(const struct postgresql_store *self, const char *statements)
{
    PGresult *result = pq.exec(self->writing, statements);
    ExecStatusType status = pq.resultStatus(result);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK)
        return result;
    /* Classes of SQLSTATE: missing rights or tables, a bad schema name, an unsupported feature. */
    const char *state = session_state(result);
    bool lasting = strncmp(state, "42", 2) == 0 || strncmp(state, "3F", 2) == 0 ||
                   strncmp(state, "0A", 2) == 0;
    session_exit(self->source.log, lasting ? STORE_EXIT_REFUSED : STORE_EXIT_RESTART,
                 explain_state(state), pq.errorMessage(self->writing));
}

static void run_formatted(const struct postgresql_store *self, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void run_formatted(const struct postgresql_store *self, const char *format, ...)
{
    char statements[STATEMENT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    check(vsnprintf(statements, sizeof(statements), format, arguments) < STATEMENT_BYTES);
    va_end(arguments);
    pq.clear(run(self, statements));
}

static int64_t number_at(const PGresult *result, int column)
{
    return strtoll(pq.getvalue(result, 0, column), NULL, 10);
}

/* An administrator may have made the schema, for a role that may make none. Returns whether
 * the tables were missing. */
static bool create_missing(const struct postgresql_store *self)
{
    PGresult *found cleanup(result_clear) = run(
        self, "SELECT (current_schema IS NOT NULL)::int, (to_regclass('groups') IS NOT NULL)::int");
    if (!number_at(found, 0))
        run_formatted(self, "CREATE SCHEMA \"%s\"", self->source.schema);
    if (!number_at(found, 1))
        pq.clear(run(self, ROWS_CREATE));
    return !number_at(found, 1);
}

/* Gives the tables a replica identity, without which a publication forbids UPDATE and DELETE. An
 * older store still opens if that fails, as while pg_dump has locked its tables. */
static void add_replica_identities(const struct postgresql_store *self)
{
    enum { LOCK_MS_MAX = 2000 }; /* an autovacuum gives way after 1 s */
    PGresult *missing cleanup(result_clear) = run(self, ROWS_MISSING_IDENTITIES);
    if (pq.getisnull(missing, 0, 0))
        return;
    run_formatted(self, "SAVEPOINT identities; SET LOCAL lock_timeout = %d", LOCK_MS_MAX);
    PGresult *result cleanup(result_clear) = pq.exec(self->writing, pq.getvalue(missing, 0, 0));
    if (pq.resultStatus(result) == PGRES_COMMAND_OK)
        return;
    struct buf reason cleanup(buf_deinit) = {0};
    session_append_message(&reason, pq.errorMessage(self->writing));
    log_line(self->source.log, TRACE_WARN,
             "store: the tables have no replica identity, and the next start tries again: %s",
             buf_text(&reason));
    run_formatted(self, "ROLLBACK TO identities");
}

static _Noreturn void refuse_missing_tables(const struct postgresql_store *self)
{
    struct buf text = {0};
    buf_printf(&text,
               "the schema %s at %.*s has no tables, but this data directory has been used with a "
               "store. Check --store-name, and the database in --store. If the schema was dropped, "
               "its acknowledged writes are gone: to begin empty, delete %s",
               self->source.schema, (int)self->server.len, (const char *)self->server.at,
               self->file.path);
    buf_append_u8(&text, 0);
    session_exit(self->source.log, STORE_EXIT_REFUSED, (const char *)text.at, NULL);
}

static _Noreturn void refuse_lost_groups(const struct postgresql_store *self)
{
    struct buf text = {0};
    buf_printf(&text,
               "the schema %s at %.*s lacks acknowledged writes: it ends with group %" PRIu64
               ", but group %" PRIu64
               " was durable. Name the server, the database and the --store-name that have "
               "them. To go on "
               "without them, as after restoring a backup, delete %s. If the Region has strong "
               "tables, read \"Restore the server from a backup\" in the manual first",
               self->source.schema, (int)self->server.len, (const char *)self->server.at,
               self->done, self->file.record.durable, self->file.path);
    buf_append_u8(&text, 0);
    session_exit(self->source.log, STORE_EXIT_REFUSED, (const char *)text.at, NULL);
}

/* Steps 2 and 3, in one transaction. Returns the last owner, or 0. */
static int64_t claim(struct postgresql_store *self, bool needs_all_groups)
{
    run_formatted(self, "BEGIN; SET LOCAL lock_timeout = %d", OPENING_LOCK_MS_MAX);
    if (create_missing(self) && needs_all_groups && self->file.record.durable > 0)
        refuse_missing_tables(self);
    PGresult *row cleanup(result_clear) =
        run(self, "SELECT layout, done, owner FROM groups FOR UPDATE");
    if (pq.ntuples(row) != 1 || number_at(row, 0) != ROWS_LAYOUT)
        session_exit(self->source.log, STORE_EXIT_REFUSED,
                     "a newer release or another program has made the schema", self->source.schema);
    self->done = (uint64_t)number_at(row, 1);
    if (needs_all_groups && self->done < self->file.record.durable)
        refuse_lost_groups(self);
    add_replica_identities(self);
    self->done++;
    run_formatted(self, "UPDATE groups SET done = %" PRIu64 ", owner = %" PRId64 "; COMMIT",
                  self->done, self->lease.owner);
    return number_at(row, 2);
}

/* Step 4. The file's lock shows that the last owner from this directory has ended. The file names
 * this process only after the wait, so that a restart during the wait waits again. */
static void outlast(struct postgresql_store *self, int64_t last_owner)
{
    const struct log *log = self->source.log;
    if (last_owner != 0 && (uint64_t)last_owner != self->file.record.owner) {
        log_line(log, TRACE_INFO, "store: taking the rows over from another process, within %d s",
                 LEASE_SILENCE_MS / 1000);
        deadline_sleep_until(self->lease.taken_ms + LEASE_SILENCE_MS);
    }
    self->file.record =
        (struct groups_record){self->done, (uint64_t)self->lease.owner, self->lease.timeline};
    if (!groups_file_save(&self->file, true))
        session_exit(log, STORE_EXIT_REFUSED, self->file.path, strerror(errno));
}

static void prepare_writing(const struct postgresql_store *self)
{
    PGresult *result cleanup(result_clear) =
        pq.prepare(self->writing, ROWS_WRITE.name, ROWS_WRITE.text, 0, NULL);
    if (pq.resultStatus(result) != PGRES_COMMAND_OK)
        session_exit(self->source.log, STORE_EXIT_RESTART, "a write cannot be prepared",
                     pq.errorMessage(self->writing));
}

/* The lease does not limit these steps: its session answers while a commit waits for a standby.
 * That may be on an old primary, so the process must end and choose again. */
static void own_rows(struct postgresql_store *self, enum store_action action)
{
    struct deadline step;
    deadline_init(&step, self->source.log,
                  "opening has taken too long; does the server wait for a standby?");
    deadline_set(&step, deadline_now_ms() + OPENING_STEP_MS_MAX);
    self->writing = lease_connect(&self->lease);
    pq.setNoticeReceiver(self->writing, on_write_warning, (void *)self->source.log);
    buf_printf(&self->server, "%s:%s", pq.host(self->writing), pq.port(self->writing));
    if (self->lease.has_standby) /* the harness shows it only until the Region serves */
        store_tell(STORE_LINE_TROUBLE, "opening the store waits for a synchronous standby");
    int64_t last_owner = claim(self, action != STORE_ACTION_ERASE);
    if (self->lease.has_standby)
        store_tell(STORE_LINE_TROUBLE, "");
    prepare_writing(self);
    for (int i = 0; action == STORE_ACTION_NONE && i <= READER_SESSIONS; i++) {
        deadline_set(&step, deadline_now_ms() + OPENING_STEP_MS_MAX);
        *(i < READER_SESSIONS ? &self->reader_sessions[i] : &self->reading) =
            readers_connect(&self->lease);
    }
    deadline_deinit(&step);
    outlast(self, last_owner);
}

static struct postgresql_store *open_for(const struct store_postgresql_config *config,
                                         enum store_action action, char *error, size_t error_len)
{
    static const struct store_ops ops = {
        .read = read_and_wait, .write = write_group, .free = close_store};
    struct postgresql_store *self = xmalloc(sizeof(*self));
    *self = (struct postgresql_store){.store = {&ops}, .sync = config->sync};
    if (!libpq_load(error, error_len) ||
        !session_source_init(&self->source, config, error, error_len)) {
        free(self);
        return NULL;
    }
    if (!groups_file_open(&self->file, config->directory, error, error_len)) {
        session_source_deinit(&self->source);
        free(self);
        return NULL;
    }
    const struct groups_record *seen = &self->file.record;
    lease_take(&self->lease, &self->source, seen->timeline, seen->durable == 0);
    own_rows(self, action);
    return self;
}

struct store *store_postgresql_open(const struct store_postgresql_config *config, char *error,
                                    size_t error_len)
{
    struct postgresql_store *self = open_for(config, STORE_ACTION_NONE, error, error_len);
    if (!self)
        return NULL;
    if (!config->sync)
        pq.clear(run(self, "SET synchronous_commit = off"));
    log_line(config->log, TRACE_INFO, "store: the rows are in the schema %s at %.*s",
             self->source.schema, (int)self->server.len, (const char *)self->server.at);
    if (!self->lease.has_standby)
        store_tell(STORE_LINE_NO_STANDBY, "");
    return &self->store;
}

/* ---- Beside the seam ---- */

static void restore_own_copy(const struct postgresql_store *self, const char *mark)
{
    PGresult *found cleanup(result_clear) =
        run(self, "SELECT obj_description(to_regclass('kept'), 'pg_class')");
    if (strcmp(pq.getvalue(found, 0, 0), mark) != 0)
        session_exit(self->source.log, STORE_EXIT_REFUSED,
                     "the rows were not reset: this cluster's copy of them is gone. Another "
                     "cluster with the "
                     "same --store-name may have replaced it",
                     NULL);
    run_formatted(self, "TRUNCATE rows; INSERT INTO rows TABLE kept");
}

static void perform(const struct postgresql_store *self, enum store_action action, const char *mark)
{
    switch (action) {
    case STORE_ACTION_SET_ASIDE:
        run_formatted(self, "CREATE TABLE aside_%" PRIu64 " AS TABLE rows; TRUNCATE rows",
                      self->done);
        return;
    case STORE_ACTION_ERASE:
        run_formatted(self, "TRUNCATE rows");
        return;
    case STORE_ACTION_KEEP:
        run_formatted(self, KEEPER_COPY, mark);
        return;
    case STORE_ACTION_RESTORE:
        restore_own_copy(self, mark);
        return;
    case STORE_ACTION_KEEP_LIVE:
    case STORE_ACTION_NONE:
        break;
    }
    check_unreachable();
}

/* An action counts as a group, so a server that loses it is refused. */
bool store_postgresql_act(const struct store_postgresql_config *config, enum store_action action,
                          char *error, size_t error_len)
{
    if (action == STORE_ACTION_KEEP_LIVE)
        return keeper_run(config, error, error_len);
    struct postgresql_store *self = open_for(config, action, error, error_len);
    if (!self)
        return false;
    char statement[STATEMENT_BYTES];
    snprintf(statement, sizeof(statement),
             "BEGIN; UPDATE groups SET done = done + 1 WHERE owner = %" PRId64 " RETURNING done",
             self->lease.owner);
    PGresult *ours cleanup(result_clear) = run(self, statement);
    if (pq.ntuples(ours) != 1)
        session_exit(config->log, STORE_EXIT_RESTART, "another process owns the rows now", NULL);
    char mark[KEEPER_MARK_BYTES];
    keeper_mark(config, mark);
    perform(self, action, mark);
    run_formatted(self, "COMMIT");
    if (action == STORE_ACTION_SET_ASIDE)
        log_line(config->log, TRACE_WARN, "store: the rows are set aside as %s.aside_%" PRIu64,
                 self->source.schema, self->done);
    self->file.record.durable = ++self->done;
    (void)groups_file_save(&self->file, true);
    close_store(&self->store);
    return true;
}

struct store_readers *store_postgresql_readers(struct store *store, struct loop *loop)
{
    struct postgresql_store *self = store_of(store);
    check(self->reader_sessions[0] != NULL);
    struct store_readers *readers = readers_new(loop, self->source.log, self->reader_sessions);
    memset(self->reader_sessions, 0, sizeof(self->reader_sessions));
    return readers;
}

void store_postgresql_describe(const struct store *store, struct buf *to)
{
    const struct postgresql_store *self = store_of(store);
    buf_append_text(to, "{\"engine\":\"postgresql\",\"server\":");
    json_write_string(to, buf_view(&self->server));
    buf_printf(to, ",\"schema\":\"%s\",\"synchronous_standby\":%s", self->source.schema,
               self->lease.has_standby ? "true" : "false");
    uint64_t wait_ms = lease_group_wait_ms(&self->lease);
    if (wait_ms > 0)
        buf_printf(to, ",\"write_waits_ms\":%" PRIu64, wait_ms);
    buf_append_u8(to, '}');
}
