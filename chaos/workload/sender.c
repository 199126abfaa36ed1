/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/workload/sender.h"

#include <inttypes.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "chaos/history/operation_id.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "net/client.h"

#define MS_NS UINT64_C(1000000)
#define SECOND_NS (1000 * MS_NS)

enum {
    /* One more than the resolvers of routing.h. It is a prime, so each user sends each request. */
    USERS = 17,
    ROUND_REQUESTS_MAX = 32,
    IDLE_MS_MAX = 1000, /* less than any common server keeps an idle connection */
    OWN_HEADERS_MAX = 5
};

_Static_assert(+REQUEST_ID_LEN == +OPERATION_ID_TEXT_LEN, "{id} becomes an operation's id");

struct sender {
    struct sender_config config;
    struct client *users[USERS];
    /* A timer of the kernel's, because those of libuv count whole milliseconds. */
    int timer_fd;
    uv_poll_t timer;
    struct loop_task task;
    bool running;
    uint64_t began_ns, first; /* the time and the number of this schedule's first request */
    struct sender_counts counts;
    uint32_t open, open_max;
    struct rng rng;
    struct buf text; /* the parts of one request */
};

/* ---- One request ---- */

static void on_done(void *context, const struct http_answer *answer)
{
    struct sender *sender = context;
    sender->open--;
    sender->counts.late += !answer->sent && sender->running; /* the load balancer has not seen it */
}

/* Makes a UUID of version 4. Its last group is the request's number, so no id occurs twice. */
static void make_id(struct sender *sender, uint64_t number, char ret[REQUEST_ID_LEN + 1])
{
    const uint64_t luck = rng_next(&sender->rng);
    snprintf(ret, REQUEST_ID_LEN + 1, OPERATION_ID_PREFIX "%04x-4%03x-%04x-%012" PRIx64,
             (unsigned)(luck & 0xffff), (unsigned)(luck >> 16 & 0xfff),
             (unsigned)(0x8000 | (luck >> 28 & 0x3fff)), number & UINT64_C(0xffffffffffff));
}

/* Fills the id into each of the parts, which then lie in sender->text. */
static void fill_parts(struct sender *sender, uint64_t number, struct bytes **parts, uint32_t count)
{
    char id[REQUEST_ID_LEN + 1];
    make_id(sender, number, id);
    buf_reset(&sender->text);
    for (uint32_t i = 0; i < count; i++) {
        size_t before = sender->text.len;
        request_fill(*parts[i], id, &sender->text);
        parts[i]->len = sender->text.len - before;
    }
    for (size_t i = 0, offset = 0; i < count; offset += parts[i++]->len)
        parts[i]->at = sender->text.at + offset;
}

static void add_default(const struct request_list *list, const char *name, const char *value,
                        struct http_header *headers, uint32_t *count)
{
    if (request_list_find_header(list, name) == NULL)
        headers[(*count)++] = (struct http_header){bytes_text(name), bytes_text(value)};
}

static void send_request(struct sender *sender, uint64_t number)
{
    const struct request_list *list = sender->config.requests;
    const struct listed_request *request = &list->at[number % list->count];
    struct http_header headers[REQUEST_LIST_MAX + OWN_HEADERS_MAX];
    struct client_call call = {request->method, request->path,
                               headers,         list->header_count,
                               request->body,   .timeout_ms = sender->config.timeout_ns / MS_NS,
                               .once = true,    .drops_body = true};
    struct bytes *parts[REQUEST_LIST_MAX + 3] = {&call.path, &call.body};
    char user[DECIMAL_LEN_MAX];
    for (uint32_t i = 0; i < list->header_count; i++)
        headers[i] = (struct http_header){list->headers[i].name, list->headers[i].value};
    if (request->has_id)
        headers[call.header_count++] = (struct http_header){bytes_literal(REQUEST_OPERATION_HEADER),
                                                            bytes_literal(REQUEST_ID_MARK)};
    for (uint32_t i = 0; i < call.header_count; i++)
        parts[i + 2] = &headers[i].value;
    fill_parts(sender, number, parts, call.header_count + 2);
    headers[call.header_count++] = (struct http_header){
        bytes_literal(REQUEST_USER_HEADER),
        bytes_make(user, decimal_encode(user, REQUEST_FIRST_USER + number % USERS))};
    add_default(list, "user-agent", "tidemark", headers, &call.header_count);
    add_default(list, "accept", "*/*", headers, &call.header_count);
    if (call.body.len > 0)
        add_default(list, "content-type", "application/json", headers, &call.header_count);
    sender->open++;
    client_send(sender->users[number % USERS], &call, on_done, sender);
}

static void turn_away(struct sender *sender, uint64_t number)
{
    const struct request_list *list = sender->config.requests;
    struct listed_request request = list->at[number % list->count];
    struct buf line cleanup(buf_deinit) = {0};
    fill_parts(sender, number, (struct bytes *[]){&request.path}, 1);
    buf_append_bytes(&line, request.method);
    buf_append_u8(&line, ' ');
    buf_append_bytes(&line, request.path);
    sender->config.turned_away(sender->config.context, REQUEST_FIRST_USER + number % USERS,
                               buf_view(&line));
}

/* ---- The schedule ---- */

static uint64_t next_due_ns(const struct sender *sender)
{
    return sender->began_ns +
           (uint64_t)((double)(sender->counts.due - sender->first) * 1e9 / sender->config.rate);
}

/* Setting the timer also clears an expiry that has not been read. 0 stops it. */
static void set_timer(const struct sender *sender, uint64_t at_ns)
{
    const struct itimerspec time = {
        .it_value = {(time_t)(at_ns / SECOND_NS), (long)(at_ns % SECOND_NS)}};
    check(timerfd_settime(sender->timer_fd, TFD_TIMER_ABSTIME, &time, NULL) == 0);
}

/* Counts the requests that are far too late. To send them all at once would flood the service. */
static void skip_overdue(struct sender *sender, uint64_t now_ns)
{
    uint64_t limit_ns = next_due_ns(sender) + SENDER_SKIPPED_MS * MS_NS;
    uint64_t count = now_ns > limit_ns
                         ? 1 + (uint64_t)((double)(now_ns - limit_ns) / 1e9 * sender->config.rate)
                         : 0;
    sender->counts.due += count;
    sender->counts.late += count;
}

/* Sends nothing while earlier connections wait to be read. The timer then fires again at once. */
static void send_due(struct loop_task *task)
{
    struct sender *sender = container_of(task, struct sender, task);
    if (!sender->running || loop_has_unread_connections(sender->config.loop))
        return;
    const uint64_t now_ns = sender->config.loop->mono_ns;
    skip_overdue(sender, now_ns);
    for (int i = 0; i < ROUND_REQUESTS_MAX && next_due_ns(sender) <= now_ns; i++) {
        sender->counts.late += now_ns - next_due_ns(sender) > SENDER_LATE_MS * MS_NS;
        if (sender->open < sender->open_max)
            send_request(sender, sender->counts.due++);
        else
            turn_away(sender, sender->counts.due++);
    }
    set_timer(sender, next_due_ns(sender));
}

/* libuv may call this several times in a round. */
static void on_timer(uv_poll_t *handle, int status, int events)
{
    (void)status, (void)events;
    struct sender *sender = container_of(handle, struct sender, timer);
    loop_soon(sender->config.loop, &sender->task);
}

void sender_set_running(struct sender *sender, bool running)
{
    if (sender->running == running)
        return;
    if (!running)
        skip_overdue(sender, uv_hrtime());
    sender->running = running;
    sender->began_ns = uv_hrtime();
    sender->first = sender->counts.due;
    set_timer(sender, running ? sender->began_ns : 0);
}

struct sender_counts sender_counts(const struct sender *sender)
{
    return sender->counts;
}

/* ---- Life ---- */

/* An open request takes a descriptor here, two in the load balancer, and more at the front door. */
static uint32_t find_open_max(const struct request_list *list)
{
    uint64_t open_max = (uint64_t)getdtablesize() / 8;
    for (uint32_t i = 0; i < list->count; i++) {
        struct buf body cleanup(buf_deinit) = {0};
        request_fill(list->at[i].body, (char[REQUEST_ID_LEN]){0}, &body);
        if (body.len * open_max > SENDER_OPEN_BYTES_MAX)
            open_max = SENDER_OPEN_BYTES_MAX / body.len;
    }
    return open_max < SENDER_OPEN_MAX ? (uint32_t)open_max : SENDER_OPEN_MAX;
}

struct sender *sender_new(const struct sender_config *config)
{
    struct sender *sender = xmalloc(sizeof(*sender));
    *sender =
        (struct sender){.config = *config,
                        .timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC),
                        .open_max = find_open_max(config->requests)};
    loop_task_init(&sender->task, send_due);
    rng_init(&sender->rng, config->seed);
    for (uint32_t i = 0; i < USERS; i++)
        sender->users[i] =
            client_new(config->loop, &(struct client_config){.address = config->address,
                                                             .connections_max = SENDER_OPEN_MAX,
                                                             .idle_ms_max = IDLE_MS_MAX});
    check(uv_poll_init(&config->loop->uv, &sender->timer, sender->timer_fd) == 0);
    check(uv_poll_start(&sender->timer, UV_READABLE, on_timer) == 0);
    return sender;
}

static void on_closed(uv_handle_t *handle)
{
    struct sender *sender = container_of((uv_poll_t *)handle, struct sender, timer);
    close(sender->timer_fd);
    buf_deinit(&sender->text);
    free(sender);
}

void sender_free(struct sender *sender)
{
    if (sender == NULL)
        return;
    sender->running = false;
    loop_task_cancel(&sender->task);
    for (uint32_t i = 0; i < USERS; i++)
        client_free(sender->users[i]);
    uv_close((uv_handle_t *)&sender->timer, on_closed);
}
