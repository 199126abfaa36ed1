/* SPDX-License-Identifier: Apache-2.0 */
/* See readers.h. A question is one range, or the single keys of one round. It goes to the session
 * with the fewest open questions, as a transaction of its own. The socket's callback only moves
 * answered questions to a list, from which the driver takes them. */

#include "region/process/postgresql/readers.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/list.h"
#include "region/process/postgresql/rows.h"

enum { QUESTION_KEYS_MAX = 64 };

struct question_part {
    struct store_asker *asker;
    uint64_t id;
    size_t key_end; /* in `keys` */
};

struct question {
    struct list link;
    struct store_read read; /* of a range: its limits, without its keys */
    struct buf keys;
    PGresult *result;
    uint32_t count;
    struct question_part parts[QUESTION_KEYS_MAX];
};

struct reader {
    struct postgresql_readers *readers;
    PGconn *session;
    uv_poll_t poll;
    int events;        /* that are polled for */
    struct list asked; /* oldest first */
    uint32_t asked_count;
};

struct postgresql_readers {
    struct store_readers outer;
    const struct log *log;
    struct reader at[READER_SESSIONS];
    struct question *unsent; /* single keys; NULL: none */
    struct list answered;
    uint32_t question_count; /* unsent, asked and answered */
    uint32_t polls_open;
    struct rows_call call;
};

static struct postgresql_readers *readers_of(const struct store_readers *outer)
{
    return container_of(outer, struct postgresql_readers, outer);
}

/* ---- Sessions ---- */

static _Noreturn void lose(const struct log *log, PGconn *session)
{
    session_exit(log, STORE_EXIT_RESTART, "a connection for reads has failed",
                 pq.errorMessage(session));
}

PGconn *readers_connect(const struct lease *lease)
{
    const struct rows_statement *statements[] = {&ROWS_GET, &ROWS_UP, &ROWS_DOWN};
    PGconn *session = lease_connect(lease);
    for (size_t i = 0; i < array_len(statements); i++) {
        PGresult *result cleanup(result_clear) =
            pq.prepare(session, statements[i]->name, statements[i]->text, 0, NULL);
        if (pq.resultStatus(result) != PGRES_COMMAND_OK)
            lose(lease->source->log, session);
    }
    return session;
}

enum store_outcome readers_judge(const struct log *log, PGconn *session, const PGresult *result)
{
    const char *state = session_state(result);
    if (pq.resultStatus(result) == PGRES_TUPLES_OK)
        return STORE_OK;
    if (!result)
        lose(log, session);
    if (strcmp(state, "XX001") != 0 && strcmp(state, "XX002") != 0) /* damaged data, or index */
        session_exit(log, STORE_EXIT_RESTART, "a read has failed", pq.resultErrorMessage(result));
    log_line(log, TRACE_ERROR, "store: the server has found damage: %s",
             pq.resultErrorField(result, PG_DIAG_MESSAGE_PRIMARY));
    return STORE_CORRUPT;
}

static void on_socket(uv_poll_t *poll, int status, int events);

static void flush(struct reader *reader)
{
    int left = pq.flush(reader->session);
    if (left < 0)
        lose(reader->readers->log, reader->session);
    /* libpq reads once, and may take only 8 KiB of a TLS record. It also reads while it flushes. */
    while (libpq_has_pending_input(reader->session))
        if (!pq.consumeInput(reader->session))
            lose(reader->readers->log, reader->session);
    int events = left > 0 ? UV_READABLE | UV_WRITABLE : UV_READABLE;
    if (events != reader->events)
        check(uv_poll_start(&reader->poll, events, on_socket) == 0);
    reader->events = events;
}

/* Each question brings its result, then NULL, then the mark of its transaction's end. */
static void collect(struct reader *reader)
{
    while (!list_empty(&reader->asked) && !pq.isBusy(reader->session)) {
        struct question *question = container_of(reader->asked.next, struct question, link);
        PGresult *result = pq.getResult(reader->session);
        if (pq.status(reader->session) != CONNECTION_OK)
            lose(reader->readers->log, reader->session);
        if (!result)
            continue;
        if (pq.resultStatus(result) != PGRES_PIPELINE_SYNC) {
            pq.clear(question->result);
            question->result = result;
            continue;
        }
        pq.clear(result);
        list_remove(&question->link);
        reader->asked_count--;
        list_append(&reader->readers->answered, &question->link);
    }
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct reader *reader = container_of(poll, struct reader, poll);
    if (!pq.consumeInput(reader->session) || status < 0)
        lose(reader->readers->log, reader->session);
    flush(reader);
    collect(reader);
}

/* ---- Asking ---- */

static struct question *question_new(struct postgresql_readers *readers)
{
    struct question *question = xcalloc(1, sizeof(*question));
    list_init(&question->link);
    readers->question_count++;
    return question;
}

static void question_free(struct postgresql_readers *readers, struct question *question)
{
    readers->question_count--;
    pq.clear(question->result);
    buf_deinit(&question->keys);
    free(question);
}

static void question_add(struct question *question, struct bytes key, struct store_asker *asker,
                         uint64_t id)
{
    buf_append_bytes(&question->keys, key);
    question->parts[question->count++] = (struct question_part){asker, id, question->keys.len};
}

static struct bytes question_key(const struct question *question, uint32_t index)
{
    size_t begin = index > 0 ? question->parts[index - 1].key_end : 0;
    size_t len = question->parts[index].key_end - begin;
    return len > 0 ? bytes_make(question->keys.at + begin, len) : BYTES_NONE;
}

/* Sends readers->call. */
static void send_call(struct postgresql_readers *readers, struct question *question)
{
    const struct rows_call *call = &readers->call;
    struct reader *reader = readers->at;
    for (int i = 1; i < READER_SESSIONS; i++)
        if (readers->at[i].asked_count < reader->asked_count)
            reader = &readers->at[i];
    list_append(&reader->asked, &question->link);
    reader->asked_count++;
    if (!pq.sendQueryPrepared(reader->session, call->statement->name, call->count, call->values,
                              call->lengths, call->formats, 1) ||
        !pq.pipelineSync(reader->session))
        lose(readers->log, reader->session);
    flush(reader);
    /* libpq reads while it cannot write. The socket would not tell of those answers again. */
    collect(reader);
}

static void send_keys(struct store_readers *outer)
{
    struct postgresql_readers *readers = readers_of(outer);
    struct question *question = steal(&readers->unsent);
    struct bytes keys[QUESTION_KEYS_MAX];
    if (!question)
        return;
    for (uint32_t i = 0; i < question->count; i++)
        keys[i] = question_key(question, i);
    rows_call_get(&readers->call, keys, question->count);
    send_call(readers, question);
}

static void ask(struct store_readers *outer, const struct store_read *read,
                struct store_asker *asker, uint64_t id)
{
    struct postgresql_readers *readers = readers_of(outer);
    if (read->range) {
        struct question *question = question_new(readers);
        question->read = *read;
        question->read.begin = question->read.end = BYTES_NONE;
        question_add(question, BYTES_NONE, asker, id);
        rows_call_range(&readers->call, read);
        send_call(readers, question);
        return;
    }
    if (!readers->unsent)
        readers->unsent = question_new(readers);
    question_add(readers->unsent, read->begin, asker, id);
    if (readers->unsent->count == QUESTION_KEYS_MAX)
        send_keys(outer);
}

/* ---- Answering ---- */

/* One damaged row fails the whole question. It must not fail the readers of the other keys. */
static void ask_one_by_one(struct postgresql_readers *readers, const struct question *question)
{
    for (uint32_t i = 0; i < question->count; i++) {
        const struct store_read read = {.begin = question_key(question, i)};
        send_keys(&readers->outer);
        ask(&readers->outer, &read, question->parts[i].asker, question->parts[i].id);
    }
    send_keys(&readers->outer);
}

static size_t answer(const struct question_part *part, enum store_outcome outcome,
                     const struct store_rows *rows)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < rows->count; i++)
        bytes += rows->at[i].value.len;
    part->asker->answered(part->asker, part->id, outcome, rows);
    return bytes;
}

static size_t deliver(struct store_readers *outer)
{
    struct postgresql_readers *readers = readers_of(outer);
    check(!list_empty(&readers->answered));
    struct question *question = container_of(list_take(&readers->answered), struct question, link);
    check(question->result != NULL);
    enum store_outcome outcome = readers_judge(readers->log, NULL, question->result);
    size_t bytes = 0;
    if (outcome != STORE_OK && question->count > 1) {
        ask_one_by_one(readers, question);
    } else if (outcome != STORE_OK) {
        answer(question->parts, outcome, &(struct store_rows){0});
    } else if (question->read.range) {
        struct store_rows rows = rows_of_range(question->result, &question->read);
        bytes = answer(question->parts, outcome, &rows);
        free(rows.at);
    } else {
        for (uint32_t i = 0; i < question->count; i++) {
            struct store_row row;
            struct store_rows rows =
                rows_of_get(question->result, i, question_key(question, i), &row);
            bytes += answer(&question->parts[i], outcome, &rows);
        }
    }
    question_free(readers, question);
    return bytes;
}

static bool has_answer(const struct store_readers *outer)
{
    return !list_empty(&readers_of(outer)->answered);
}

static bool idle(const struct store_readers *outer)
{
    return readers_of(outer)->question_count == 0;
}

/* ---- Life ---- */

static void on_poll_closed(uv_handle_t *poll)
{
    struct postgresql_readers *readers = container_of(poll, struct reader, poll)->readers;
    if (--readers->polls_open == 0)
        free(readers);
}

static void close_all(struct store_readers *outer)
{
    struct postgresql_readers *readers = readers_of(outer);
    for (struct reader *reader = readers->at; reader < readers->at + READER_SESSIONS; reader++) {
        uv_close((uv_handle_t *)&reader->poll, on_poll_closed);
        pq.finish(reader->session);
        list_append_all(&readers->answered, &reader->asked);
    }
    if (readers->unsent)
        list_append(&readers->answered, &readers->unsent->link);
    list_each(link, spare, &readers->answered)
        question_free(readers, container_of(link, struct question, link));
    rows_call_deinit(&readers->call);
}

struct store_readers *readers_new(struct loop *loop, const struct log *log,
                                  PGconn *const sessions[READER_SESSIONS])
{
    static const struct store_readers_ops ops = {ask,     send_keys, has_answer,
                                                 deliver, idle,      close_all};
    struct postgresql_readers *readers = xmalloc(sizeof(*readers));
    *readers =
        (struct postgresql_readers){.outer = {&ops}, .log = log, .polls_open = READER_SESSIONS};
    list_init(&readers->answered);
    for (int i = 0; i < READER_SESSIONS; i++) {
        struct reader *reader = &readers->at[i];
        reader->readers = readers;
        reader->session = sessions[i];
        list_init(&reader->asked);
        if (pq.setnonblocking(reader->session, 1) != 0 || !pq.enterPipelineMode(reader->session))
            lose(log, reader->session);
        check(uv_poll_init(&loop->uv, &reader->poll, pq.socket(reader->session)) == 0);
        flush(reader);
    }
    return &readers->outer;
}
