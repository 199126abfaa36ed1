/* SPDX-License-Identifier: Apache-2.0 */
/* Servers that are known by a name, and move. getaddrinfo is this program's own, also for libuv: it
 * says what the test has set, and can be as slow as a name server that does not answer. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dlfcn.h>
#include <netdb.h>
#include <stdatomic.h>
#include <unistd.h>

#include "net/client.h"
#include "net/grpc.h"
#include "net/lookup.h"
#include "net/server.h"
#include "tests/lib/net_raw.h"

#define NAME "peer.example:7"

static struct {
    atomic_uint port;    /* of 127.0.0.1, which the name stands for; 0: there is no such name */
    atomic_bool silent;  /* an answer comes only with uv_sem_post(&answer) */
    atomic_uint lookups; /* that have begun */
    uv_sem_t answer;
} names;

__attribute__((visibility("default"))) int getaddrinfo(const char *restrict node,
                                                       const char *restrict service,
                                                       const struct addrinfo *restrict hints,
                                                       struct addrinfo **restrict found)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (strcmp(node, "peer.example") != 0)
        return real(node, service, hints, found);
    if (hints->ai_flags & AI_NUMERICHOST)
        return EAI_NONAME;
    atomic_fetch_add(&names.lookups, 1);
    if (atomic_load(&names.silent))
        uv_sem_wait(&names.answer);
    char port[8];
    struct addrinfo numeric = *hints;
    numeric.ai_flags |= AI_NUMERICHOST;
    snprintf(port, sizeof(port), "%u", atomic_load(&names.port));
    if (strcmp(service, "7") != 0 || strcmp(port, "0") == 0)
        return EAI_NONAME;
    return real("127.0.0.1", port, &numeric, found);
}

struct fixture {
    struct loop loop;
    uv_timer_t tick; /* lets the loop see what a thread has noted in `names` */
    struct server *servers[2];
    struct grpc_link *link;
    struct client *client;
    uint64_t name_watch_ms;
    uint32_t ups, downs;
    uint32_t answers;
    int status;
    char failure[60];
};

static void on_request(void *context, struct exchange *exchange)
{
    (void)context;
    exchange_respond(exchange, 200, NULL, 0, BYTES_NONE);
}

static void listen_as(struct fixture *f, int number)
{
    char error[200];
    struct server_limits limits = server_limits_default();
    struct server_handler handler = {.request = on_request, .context = f};
    f->servers[number] =
        server_listen(&f->loop, "127.0.0.1:0", &limits, NULL, &handler, error, sizeof(error));
    if (!f->servers[number])
        fail_msg("%s", error);
}

/* The server that the name stands for goes, and the name stands for the other one. */
static void move(struct fixture *f)
{
    server_close(steal(&f->servers[0]));
    atomic_store(&names.port, server_port(f->servers[1]));
}

static void on_tick(uv_timer_t *tick)
{
    (void)tick;
}

static int set_up(void **state)
{
    struct fixture *f = xcalloc(1, sizeof(*f));
    loop_init(&f->loop);
    check(uv_timer_init(&f->loop.uv, &f->tick) == 0);
    check(uv_timer_start(&f->tick, on_tick, 5, 5) == 0);
    listen_as(f, 0);
    listen_as(f, 1);
    atomic_store(&names.port, server_port(f->servers[0]));
    atomic_store(&names.silent, false);
    atomic_store(&names.lookups, 0);
    check(uv_sem_init(&names.answer, 0) == 0);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    if (f->link)
        grpc_link_close(f->link);
    if (f->client)
        client_free(f->client);
    for (int i = 0; i < 2; i++)
        if (f->servers[i])
            server_close(f->servers[i]);
    uv_close((uv_handle_t *)&f->tick, NULL);
    uv_sem_post(&names.answer); /* for a test that has failed before it did */
    loop_deinit(&f->loop);
    uv_sem_destroy(&names.answer);
    free(f);
    return 0;
}

static void on_up(void *context)
{
    ((struct fixture *)context)->ups++;
}

static void on_down(void *context, const char *reason)
{
    (void)reason;
    ((struct fixture *)context)->downs++;
}

static void on_connect_failed(void *context, const char *reason)
{
    struct fixture *f = context;
    snprintf(f->failure, sizeof(f->failure), "%s", reason);
}

static void open_link(struct fixture *f)
{
    struct grpc_link_config config = {.address = NAME,
                                      .backoff_ms_min = 1,
                                      .backoff_ms_max = 10,
                                      .message_bytes_max = 1 << 20,
                                      .name_watch_ms = f->name_watch_ms,
                                      .seed = 1};
    struct grpc_link_events events = {
        .up = on_up, .down = on_down, .connect_failed = on_connect_failed, .context = f};
    f->link = grpc_link_open(&f->loop, &config, &events);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct fixture *f = context;
    f->answers++;
    f->status = answer->status;
    snprintf(f->failure, sizeof(f->failure), "%s", answer->failure ? answer->failure : "");
}

static int ask(struct fixture *f, const char *address)
{
    struct client_call call = {.method = bytes_literal("GET"), .path = bytes_literal("/")};
    uint32_t before = f->answers;
    struct client *client = f->client;
    if (address)
        client = client_new(&f->loop, &(struct client_config){.address = address});
    client_send(client, &call, on_answer, f);
    raw_until(&f->loop, f->answers > before);
    if (address)
        client_free(client);
    return f->status;
}

static void test_a_link_follows_its_peer(void **state)
{
    struct fixture *f = *state;
    open_link(f);
    raw_until(&f->loop, f->ups == 1);
    move(f);
    raw_until(&f->loop, f->ups == 2);
    assert_int_equal(f->downs, 1);
}

/* Connects the link to a socket that sends HTTP/2's settings and then nothing, as a machine that
 * has vanished. Returns the socket. */
static int connect_to_silent_peer(struct fixture *f)
{
    static const uint8_t settings[] = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), peer = -1;
    check(bind(listener, (struct sockaddr *)&address, len) == 0 && listen(listener, 1) == 0);
    check(getsockname(listener, (struct sockaddr *)&address, &len) == 0);
    atomic_store(&names.port, ntohs(address.sin_port));
    open_link(f);
    raw_until(&f->loop, peer >= 0 || (peer = accept(listener, NULL, NULL)) >= 0);
    close(listener);
    check(write(peer, settings, sizeof(settings)) == sizeof(settings));
    raw_until(&f->loop, f->ups == 1);
    return peer;
}

static void wait_for_lookups(struct fixture *f, unsigned count)
{
    unsigned goal = atomic_load(&names.lookups) + count;
    raw_until(&f->loop, atomic_load(&names.lookups) >= goal);
}

static void test_a_link_follows_a_peer_that_has_vanished(void **state)
{
    struct fixture *f = *state;
    f->name_watch_ms = 5;
    int peer = connect_to_silent_peer(f);
    wait_for_lookups(f, 2); /* the same address */
    atomic_store(&names.port, 0);
    wait_for_lookups(f, 2); /* none */
    assert_int_equal(f->downs, 0);
    atomic_store(&names.port, server_port(f->servers[1]));
    raw_until(&f->loop, f->ups == 2);
    assert_int_equal(f->downs, 1);
    close(peer);
}

/* As with a name that has several addresses. */
static void test_a_peer_that_answers_is_kept(void **state)
{
    struct fixture *f = *state;
    f->name_watch_ms = 20;
    open_link(f);
    raw_until(&f->loop, f->ups == 1);
    atomic_store(&names.port, server_port(f->servers[1]));
    uint64_t until_ns = f->loop.mono_ns + 8 * f->name_watch_ms * 1000000;
    raw_until(&f->loop, f->loop.mono_ns >= until_ns);
    assert_int_equal(f->downs, 0);
}

/* A peer may be started before its name is known. */
static void test_a_name_comes_later(void **state)
{
    struct fixture *f = *state;
    atomic_store(&names.port, 0);
    open_link(f);
    raw_until(&f->loop, atomic_load(&names.lookups) >= 3);
    assert_int_equal(f->ups, 0);
    assert_string_equal(f->failure, "the address cannot be resolved");
    atomic_store(&names.port, server_port(f->servers[0]));
    raw_until(&f->loop, f->ups == 1);
}

static void test_a_silent_name_server_delays_nobody(void **state)
{
    struct fixture *f = *state;
    char address[32];
    atomic_store(&names.silent, true);
    open_link(f);
    raw_until(&f->loop, atomic_load(&names.lookups) == 1);
    snprintf(address, sizeof(address), "127.0.0.1:%u", server_port(f->servers[0]));
    assert_int_equal(ask(f, address), 200); /* nobody has answered the lookup yet */
    assert_int_equal(f->ups, 0);
    assert_int_equal(f->loop.lookups, 1); /* one at a time, however long it takes */
    atomic_store(&names.silent, false);
    uv_sem_post(&names.answer);
    raw_until(&f->loop, f->ups == 1);
    assert_int_equal(f->loop.lookups, 0);
}

static void test_closed_while_it_looks(void **state)
{
    struct fixture *f = *state;
    atomic_store(&names.silent, true);
    open_link(f);
    raw_until(&f->loop, atomic_load(&names.lookups) == 1);
    grpc_link_close(steal(&f->link));
    uv_sem_post(&names.answer);
    raw_until(&f->loop, f->loop.lookups == 0);
    assert_int_equal(f->ups, 0);
}

static void test_a_client_follows_its_server(void **state)
{
    struct fixture *f = *state;
    f->client = client_new(&f->loop, &(struct client_config){.address = NAME});
    assert_int_equal(ask(f, NULL), 200);
    assert_int_equal(ask(f, NULL), 200);
    assert_int_equal(atomic_load(&names.lookups), 1); /* a kept connection needs no other */
    move(f);
    assert_int_equal(ask(f, NULL), 200);
    atomic_store(&names.port, 0);
    server_close(steal(&f->servers[1]));
    assert_int_equal(ask(f, NULL), 0);
    assert_string_equal(f->failure, "the address cannot be resolved");
}

/* Its requests are told at once, and the thread comes back to nobody. */
static void test_a_client_is_freed_while_it_looks(void **state)
{
    struct fixture *f = *state;
    struct client_call call = {.method = bytes_literal("GET"), .path = bytes_literal("/")};
    atomic_store(&names.silent, true);
    f->client = client_new(&f->loop, &(struct client_config){.address = NAME});
    client_send(f->client, &call, on_answer, f);
    raw_until(&f->loop, atomic_load(&names.lookups) == 1);
    client_free(steal(&f->client));
    assert_int_equal(f->answers, 1);
    assert_string_equal(f->failure, "the client was closed");
    uv_sem_post(&names.answer);
    raw_until(&f->loop, f->loop.lookups == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_link_follows_its_peer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_link_follows_a_peer_that_has_vanished, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_peer_that_answers_is_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_name_comes_later, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_silent_name_server_delays_nobody, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_closed_while_it_looks, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_client_follows_its_server, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_client_is_freed_while_it_looks, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
