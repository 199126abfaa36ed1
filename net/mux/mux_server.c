/* SPDX-License-Identifier: Apache-2.0 */
/* Each request is an inner client of the server, in one allocation with its frame. A short answer
 * goes straight into the output. A long one is kept, and gives a piece whenever the output is low.
 */

#include "net/mux/mux_server.h"

#include "conflict/base/alloc.h"
#include "net/mux/mux_frame.h"
#include "net/mux/mux_socket.h"

enum { OUTPUT_LOW_BYTES = 6 * MUX_PIECE_BYTES, OUTPUT_KEPT_BYTES = 1 << 20 };
/* One answer beyond the backlog is still no congestion. */
enum { BACKLOG_BYTES = 48 << 20, CONGESTED_BYTES = 64 << 20, CONGESTED_NS = 200 * 1000 * 1000 };

struct stream {
    struct inner_client client;
    struct mux_server *mux;
    uint64_t generation; /* that of `mux` when it was handed over */
    uint16_t id;
    struct http_header headers[]; /* and then the frame */
};

struct long_answer {
    struct list link;
    uint16_t stream;
    size_t len;
    struct bytes rest; /* of `body` */
    struct buf last;   /* the frame with its status and headers */
    uint8_t body[];
};

struct mux_server {
    struct mux_socket socket;
    struct server *server;
    struct buf output;
    size_t output_sent;
    uint64_t wrote_ns, handed_ns;
    struct list long_answers;
    uint64_t long_bytes;
    uint64_t generation; /* requests of earlier ones are held */
    uint32_t long_count, waiting_count;
    bool shortest_is_next;
    uint32_t handed_count, working_count;  /* the latter: those of this generation */
    uint64_t connections[MUX_STREAMS_MAX]; /* for exchange_connection; 0: none yet */
};

/* ---- Answers ---- */

static void append_frame(struct buf *to, struct mux_frame frame)
{
    frame.prefix.len = (uint32_t)mux_frame_len(&frame);
    mux_frame_encode(&frame, buf_reserve(to, frame.prefix.len));
    to->len += frame.prefix.len;
}

static void keep_long(struct mux_server *mux, struct mux_frame frame)
{
    /* The last frame has the last byte, so that all others have a rest. */
    size_t len = frame.body.len - 1;
    struct long_answer *answer = xmalloc(sizeof(*answer) + len);
    *answer = (struct long_answer){.stream = frame.prefix.stream, .len = len};
    answer->rest = bytes_make(memcpy(answer->body, frame.body.at, len), len);
    frame.body = bytes_make(frame.body.at + len, 1);
    append_frame(&answer->last, frame);
    list_append(&mux->long_answers, &answer->link);
    mux->long_bytes += len;
    mux->long_count++;
}

static void free_long(struct mux_server *mux, struct long_answer *answer)
{
    list_remove(&answer->link);
    loop_note_backlog(mux->socket.loop, mux->long_bytes);
    mux->long_bytes -= answer->len;
    mux->long_count--;
    buf_deinit(&answer->last);
    free(answer);
}

/* The shortest and the oldest take turns. So none starves, and few are half sent. */
static struct long_answer *next_long(struct mux_server *mux)
{
    struct long_answer *next = container_of(mux->long_answers.next, struct long_answer, link);
    mux->shortest_is_next = !mux->shortest_is_next;
    list_each_of(struct long_answer, answer, &mux->long_answers)
        if (mux->shortest_is_next && answer->rest.len < next->rest.len)
            next = answer;
    return next;
}

static void append_piece(struct mux_server *mux, struct long_answer *answer)
{
    struct mux_frame piece = {.prefix.stream = answer->stream};
    size_t len = answer->rest.len < MUX_PIECE_BYTES ? answer->rest.len : MUX_PIECE_BYTES;
    check(bytes_take(&answer->rest, len, &piece.body));
    piece.prefix.rest = (uint32_t)answer->rest.len + 1;
    append_frame(&mux->output, piece);
    if (answer->rest.len > 0)
        return;
    buf_append_bytes(&mux->output, buf_view(&answer->last));
    free_long(mux, answer);
}

static void on_answer(struct inner_client *client, int status, const struct http_header *headers,
                      uint32_t header_count, struct bytes body)
{
    struct stream *stream = container_of(client, struct stream, client);
    struct mux_server *mux = stream->mux;
    const struct mux_frame frame = {
        {.stream = stream->id, .status = (uint16_t)status, .header_count = header_count},
        headers,
        body};
    if (body.len > MUX_PIECE_BYTES)
        keep_long(mux, frame);
    else
        append_frame(&mux->output, frame);
    if (status == 0) /* as if its connection were closed */
        mux->connections[stream->id] = 0;
    mux->working_count -= stream->generation == mux->generation;
    mux->handed_count--;
    free(stream);
}

static void drop_answers(struct mux_server *mux)
{
    list_each_of(struct long_answer, answer, &mux->long_answers)
        free_long(mux, answer);
    buf_deinit(&mux->output);
    mux->output_sent = 0;
}

static void write_answers(struct mux_server *mux)
{
    struct buf *output = &mux->output;
    while (output->len < OUTPUT_LOW_BYTES && mux->long_count > 0)
        append_piece(mux, next_long(mux));
    if (output->len == 0)
        return;
    struct iovec run = {output->at + mux->output_sent, output->len - mux->output_sent};
    size_t taken = mux_socket_write(&mux->socket, &run, 1);
    mux->output_sent += taken;
    if (taken > 0 && mux->long_count > 0)
        mux->wrote_ns = uv_hrtime();           /* the round may have been long */
    if (2 * mux->output_sent >= output->len) { /* so each byte is moved once, on average */
        output->len -= mux->output_sent;
        memmove(output->at, output->at + mux->output_sent, output->len);
        mux->output_sent = 0;
    }
    if (mux->socket.refused)
        drop_answers(mux);
    else if (output->len == 0 && output->cap > OUTPUT_KEPT_BYTES)
        buf_deinit(output);
}

/* ---- Requests ---- */

static bool has_room(const struct mux_server *mux)
{
    return mux->working_count + mux->long_count < MUX_WORKING_MAX + mux->waiting_count;
}

/* False: the frame is broken. */
static bool hand_over(struct mux_server *mux, struct mux_prefix prefix)
{
    struct stream *stream =
        xmalloc(sizeof(*stream) + prefix.header_count * sizeof(*stream->headers) + prefix.len);
    uint64_t *connection = &mux->connections[prefix.stream];
    if (*connection == 0)
        *connection = server_number_connection(mux->server);
    *stream = (struct stream){{*connection, "127.0.0.1:0", on_answer, .unsent = &mux->long_bytes},
                              mux,
                              mux->generation,
                              prefix.stream};
    struct bytes input;
    struct mux_frame frame;
    check(bytes_take(&mux->socket.input, prefix.len, &input));
    const uint8_t *copy = memcpy(stream->headers + prefix.header_count, input.at, input.len);
    if (mux->handed_count == MUX_STREAMS_MAX || !mux_frame_decode(copy, stream->headers, &frame)) {
        free(stream);
        return false;
    }
    mux->handed_count++;
    mux->working_count++;
    mux->handed_ns = mux->socket.loop->mono_ns;
    inner_client_lend(&stream->client, mux->server, stream->headers, prefix.header_count,
                      frame.body);
    return true;
}

/* Returns whether there was one. */
static bool take_requests(struct mux_server *mux)
{
    struct mux_prefix prefix;
    enum mux_peek next;
    bool any = false;
    while (has_room(mux) && (next = mux_frame_peek(mux->socket.input, &prefix)) != MUX_PARTIAL) {
        if (next == MUX_BROKEN || !hand_over(mux, prefix))
            mux_socket_break(&mux->socket);
        any = true;
    }
    return any;
}

static void on_ready(struct mux_socket *socket, bool readable)
{
    if (readable && mux_socket_read(socket))
        take_requests(container_of(socket, struct mux_server, socket));
}

static bool has_output(const struct mux_server *mux)
{
    return mux->output.len > 0 || mux->long_count > 0;
}

uint64_t mux_server_round(struct mux_server *mux, uint64_t next_ns, bool holds)
{
    /* While many are held, as by a lost quorum, the next ones probably are too. */
    bool many_held = mux->handed_count - mux->working_count >= MUX_WORKING_MAX;
    uint64_t held_ns = mux->handed_ns + (many_held ? MUX_HELD_NS / 20 : MUX_HELD_NS);
    uint64_t now_ns = mux->socket.loop->mono_ns;
    write_answers(mux);
    if (next_ns > now_ns && (holds || now_ns >= held_ns)) {
        mux->generation++;
        mux->working_count = 0;
    }
    if (take_requests(mux))
        next_ns = 0;
    mux_socket_watch(&mux->socket, has_room(mux), has_output(mux));
    return mux->working_count > 0 && held_ns < next_ns ? held_ns : next_ns;
}

void mux_server_note_waiting(struct mux_server *mux, uint32_t count)
{
    mux->waiting_count = count < MUX_WAITING_MAX ? count : MUX_WAITING_MAX;
}

uint64_t mux_server_backlog_end(const struct mux_server *mux)
{
    uint64_t end_ns = mux->wrote_ns + CONGESTED_NS;
    return mux->long_bytes > BACKLOG_BYTES && end_ns > mux->socket.loop->mono_ns ? end_ns : 0;
}

uint64_t mux_server_rest(struct mux_server *mux)
{
    if (mux->long_bytes <= CONGESTED_BYTES)
        return 0;
    mux_server_round(mux, 0, false);
    return mux->long_bytes > CONGESTED_BYTES ? mux_server_backlog_end(mux) : 0;
}

/* ---- Life ---- */

struct mux_server *mux_server_open(struct loop *loop, int fd, struct server *server)
{
    struct mux_server *mux = xcalloc(1, sizeof(*mux));
    mux->server = server;
    list_init(&mux->long_answers);
    if (mux_socket_open(&mux->socket, loop, fd, mux, on_ready))
        return mux;
    free(mux);
    return NULL;
}

void mux_server_drain(struct mux_server *mux)
{
    shutdown(mux->socket.fd, SHUT_RD);
}

bool mux_server_is_drained(const struct mux_server *mux)
{
    return mux->socket.ended && mux->handed_count == 0 && !has_output(mux);
}

void mux_server_close(struct mux_server *mux)
{
    if (!mux)
        return;
    check(mux->handed_count == 0);
    drop_answers(mux);
    mux_socket_close(&mux->socket);
}
