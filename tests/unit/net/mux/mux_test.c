/* SPDX-License-Identifier: Apache-2.0 */
/* Both ends of a multiplexed connection in one loop. A request's body begins with its number. The
 * handler only keeps requests, and each test answers them. Until a test opens the answering end,
 * that end is like a paused process. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <unistd.h>

#include "net/mux/mux_client.h"
#include "net/mux/mux_frame.h"
#include "net/mux/mux_server.h"
#include "net/mux/mux_socket.h"
#include "tests/lib/net_raw.h"

enum { PATTERN_BYTES = 5 << 20 };

struct call {
    struct mux_request *request;
    struct exchange *exchange;
    uint32_t arrivals, place; /* place: among the answers, from 1 */
    int status;
    bool sent;
    size_t len;
};

static struct {
    struct loop loop;
    struct server *server;
    struct mux_server *answerer;
    struct mux_client *asker;
    int fds[2];
    bool busy, holds;
    uint32_t asked, arrived, answered;
    struct call calls[MUX_STREAMS_MAX + 1];
    uint8_t pattern[PATTERN_BYTES];
} f;

static const struct http_header headers[] = {
    {{(const uint8_t *)"host", 4}, {(const uint8_t *)"a", 1}},
    {{(const uint8_t *)"empty", 5}, {0}}};

static void on_request(void *context, struct exchange *exchange)
{
    (void)context;
    const struct http_request *request = exchange_request(exchange);
    struct call *call = &f.calls[be64_decode(request->body.at)];
    assert_true(bytes_is(request->host, "a") && bytes_is(request->headers[1].name, "empty"));
    call->exchange = exchange;
    call->arrivals++;
    f.arrived++;
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct call *call = context;
    assert_int_equal(call->place, 0);
    assert_true(
        bytes_equal(answer->body, bytes_make(f.pattern + (call - f.calls), answer->body.len)));
    assert_true(answer->status != 200 || bytes_is(http_answer_header(answer, "host"), "a"));
    call->place = ++f.answered;
    call->status = answer->status;
    call->sent = answer->sent;
    call->len = answer->body.len;
}

static void on_round(void *context)
{
    (void)context;
    if (f.answerer)
        mux_server_round(f.answerer, f.busy ? 0 : UINT64_MAX, f.holds);
    loop_wake_at(&f.loop, 0);
}

static void ask(uint32_t count, size_t len)
{
    static uint8_t body[MUX_PIECE_BYTES];
    const struct client_call post = {bytes_literal("POST"), bytes_literal("/"), headers, 2,
                                     bytes_make(body, len), .once = true};
    for (; count > 0; count--, f.asked++) {
        be64_encode(body, f.asked);
        f.calls[f.asked].request = mux_send(f.asker, &post, on_answer, &f.calls[f.asked]);
    }
}

static void answer(uint32_t index, size_t len)
{
    exchange_respond(steal(&f.calls[index].exchange), 200, headers, 2,
                     bytes_make(f.pattern + index, len));
}

/* Both ends are in this loop, so nothing is on its way after these rounds. */
static void run(void)
{
    for (int round = 0; round < 200; round++)
        uv_run(&f.loop.uv, UV_RUN_NOWAIT);
}

static void resume(void)
{
    f.answerer = mux_server_open(&f.loop, f.fds[1], f.server);
    run();
}

static void end_answerer(void)
{
    for (uint32_t i = 0; i < f.asked; i++)
        if (f.calls[i].exchange)
            exchange_abort(steal(&f.calls[i].exchange));
    mux_server_close(steal(&f.answerer));
}

static int start(void **state)
{
    (void)state;
    char error[200];
    struct server_limits limits = server_limits_default();
    limits.body_bytes_max = 20000;
    limits.answer_bytes_total_max = 9 << 20;
    memset(&f, 0, sizeof(f));
    for (size_t i = 0; i < PATTERN_BYTES; i++)
        f.pattern[i] = (uint8_t)(i % 251);
    loop_init(&f.loop);
    loop_on_round(&f.loop, on_round, NULL);
    f.server = server_listen(&f.loop, "127.0.0.1:0", &limits, NULL,
                             &(struct server_handler){.request = on_request}, error, sizeof(error));
    assert_true(mux_socket_pair(f.fds));
    f.asker = mux_client_open(&f.loop, f.fds[0]);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    end_answerer();
    mux_client_close(f.asker);
    server_close(f.server);
    loop_deinit(&f.loop);
    return 0;
}

static void shorter_answers_pass_longer_ones(void **state)
{
    (void)state;
    const size_t lens[] = {4 << 20, 1 << 20, 2 * MUX_PIECE_BYTES + 1, MUX_PIECE_BYTES + 1,
                           MUX_PIECE_BYTES};
    ask(array_len(lens), 8);
    resume();
    for (uint32_t i = 0; i < f.asked; i++)
        answer(i, lens[i]);
    run();
    for (uint32_t i = 0; i < f.asked; i++) {
        assert_int_equal(f.calls[i].len, lens[i]);
        assert_int_equal(f.calls[i].place, f.asked - i);
    }
}

static void the_oldest_answer_does_not_starve(void **state)
{
    (void)state;
    ask(50, 8);
    resume();
    for (uint32_t i = 0; i < f.asked; i++)
        answer(i, (i == 0 ? 10 : 2) * MUX_PIECE_BYTES);
    run();
    assert_in_range(f.calls[0].place, 1, 10);
}

static void a_refusal_or_an_abort_strikes_one_request(void **state)
{
    (void)state;
    const int statuses[] = {200, 200, 503, 200, 0, 413};
    ask(5, 20000);
    ask(1, 20001);
    resume();
    for (uint32_t i = 0; i < 4; i++)
        answer(i, i < 3 ? 4 << 20 : 100);
    exchange_abort(steal(&f.calls[4].exchange));
    run();
    assert_int_equal(f.answered, f.asked);
    for (uint32_t i = 0; i < f.asked; i++)
        assert_int_equal(f.calls[i].status, statuses[i]);
}

static void the_heap_is_trimmed_after_a_large_backlog(void **state)
{
    (void)state;
    ask(3, 8);
    resume();
    answer(0, LOOP_TRIM_BYTES_MIN / 2 + 1);
    run();
    assert_false(uv_is_active((uv_handle_t *)&f.loop.trim));
    answer(1, LOOP_TRIM_BYTES_MIN / 2 + 1);
    answer(2, LOOP_TRIM_BYTES_MIN / 2 + 1);
    raw_until(&f.loop, uv_is_active((uv_handle_t *)&f.loop.trim));
}

static void of_cancelled_requests_exactly_the_sent_ones_arrive(void **state)
{
    (void)state;
    ask(100, 10000);
    run();
    for (uint32_t i = 0; i < 99; i++) {
        f.calls[i].sent = mux_is_sent(f.calls[i].request);
        mux_cancel(f.calls[i].request);
    }
    assert_true(f.calls[0].sent && !f.calls[98].sent);
    resume();
    for (uint32_t i = 0; i < 100; i++) {
        assert_int_equal(f.calls[i].arrivals, f.calls[i].sent || i == 99);
        if (f.calls[i].exchange)
            answer(i, 50000);
    }
    run();
    assert_true(f.answered == 1 && f.calls[99].len == 50000);
    assert_int_equal(mux_request_count(f.asker), 0);
}

static void held_requests_delay_no_other_up_to_the_limits(void **state)
{
    (void)state;
    ask(MUX_STREAMS_MAX + 1, 8);
    assert_non_null(f.calls[MUX_STREAMS_MAX - 1].request);
    assert_null(f.calls[MUX_STREAMS_MAX].request);
    f.busy = true;
    resume();
    assert_int_equal(f.arrived, MUX_WORKING_MAX);
    answer(5, 0);
    run();
    assert_int_equal(f.arrived, MUX_WORKING_MAX + 1);
    f.loop.mono_ns = 0;
    f.loop.mono_ns = mux_server_round(f.answerer, UINT64_MAX, false);
    assert_int_equal(f.arrived, MUX_WORKING_MAX + 1);
    mux_server_round(f.answerer, UINT64_MAX, false);
    uint64_t next_ns = mux_server_round(f.answerer, UINT64_MAX, false);
    assert_int_equal(next_ns - f.loop.mono_ns, MUX_HELD_NS / 20); /* since many are held */
    run();
    assert_int_equal(f.arrived, 2 * MUX_WORKING_MAX + 1);
    f.busy = false;
    f.holds = true;
    run();
    assert_int_equal(f.arrived, MUX_STREAMS_MAX);
}

static void waiting_requests_make_room_up_to_their_limit(void **state)
{
    (void)state;
    ask(2 * MUX_WAITING_MAX, 8);
    f.busy = true;
    resume();
    mux_server_note_waiting(f.answerer, 10);
    run();
    assert_int_equal(f.arrived, MUX_WORKING_MAX + 10);
    mux_server_note_waiting(f.answerer, MUX_STREAMS_MAX);
    run();
    assert_int_equal(f.arrived, MUX_WORKING_MAX + MUX_WAITING_MAX);
}

static void a_large_request_is_not_taken(void **state)
{
    (void)state;
    resume();
    ask(1, MUX_PIECE_BYTES);
    assert_null(f.calls[0].request);
}

/* The other end dies with input that it has not read, which makes the kernel report an error. */
static void answers_before_a_death_are_delivered(void **state)
{
    (void)state;
    ask(2, 8);
    resume();
    answer(0, 100);
    assert_int_equal(write(f.fds[0], "?", 1), 1);
    mux_server_round(f.answerer, 0, false);
    end_answerer();
    ask(1, 8);
    run();
    assert_int_equal(f.answered, 3);
    assert_int_equal(f.calls[0].status, 200);
    assert_true(f.calls[1].status == 0 && f.calls[1].sent);
    assert_true(f.calls[2].status == 0 && !f.calls[2].sent);
    ask(1, 8);
    assert_null(f.calls[3].request);
}

static void a_drain_serves_what_was_sent(void **state)
{
    (void)state;
    ask(1, 8);
    run();
    f.answerer = mux_server_open(&f.loop, f.fds[1], f.server);
    mux_server_drain(f.answerer);
    ask(1, 8);
    run();
    assert_true(f.arrived == 1 && f.calls[1].place == 1 && !f.calls[1].sent);
    assert_false(mux_server_is_drained(f.answerer));
    answer(0, 4 << 20);
    raw_until(&f.loop, mux_server_is_drained(f.answerer));
    end_answerer();
    mux_client_close(steal(&f.asker));
    assert_int_equal(f.calls[0].len, 4 << 20);
}

static void a_broken_frame_ends_the_connection(void **state)
{
    (void)state;
    const struct mux_prefix stray = {.len = sizeof(stray), .stream = 7, .status = 200};
    ask(1, 8);
    resume();
    assert_int_equal(write(f.fds[1], &stray, sizeof(stray)), sizeof(stray));
    run();
    assert_true(f.answered == 1 && f.calls[0].status == 0 && f.calls[0].sent);
    answer(0, 1 << 20);
    run();
    assert_true(mux_server_is_drained(f.answerer));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)
    const struct CMUnitTest tests[] = {
        TEST(shorter_answers_pass_longer_ones),
        TEST(the_oldest_answer_does_not_starve),
        TEST(a_refusal_or_an_abort_strikes_one_request),
        TEST(the_heap_is_trimmed_after_a_large_backlog),
        TEST(of_cancelled_requests_exactly_the_sent_ones_arrive),
        TEST(held_requests_delay_no_other_up_to_the_limits),
        TEST(waiting_requests_make_room_up_to_their_limit),
        TEST(a_large_request_is_not_taken),
        TEST(answers_before_a_death_are_delivered),
        TEST(a_drain_serves_what_was_sent),
        TEST(a_broken_frame_ends_the_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
