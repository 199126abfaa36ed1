/* SPDX-License-Identifier: Apache-2.0 */
/* A Region's two ports: with --separate-ports each takes its own callers only; without it both take
 * everybody, as command lines without that option expect. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/process/peers/peers_internal.h"
#include "tests/lib/node/members.h"
#include "tests/lib/node/stranger.h"

static const char *const paths[] = {PATH_REPLICATE, PATH_GROUPS, PATH_CONTROL};

/* Starts both Regions. Each reaches the other at this port of it. */
static void start_both(struct fixture *fixture, char addresses[NODES][32], bool separate,
                       bool dial_peer_port)
{
    member_stop(&fixture->at[0]);
    for (int i = 0; i < NODES; i++) {
        struct config *config = &fixture->at[i].config;
        snprintf(addresses[i], 32, "127.0.0.1:%u", members_free_port());
        config->peer_listen = xstrdup(addresses[i]);
        config->separate_ports = separate;
    }
    for (int i = 0; i < NODES && dial_peer_port; i++) {
        struct config_peer *peer = &fixture->at[i].config.peers[0];
        free(peer->address);
        peer->address = xstrdup(addresses[1 - i]);
    }
    for (int i = 0; i < NODES; i++)
        member_start(&fixture->at[i]);
}

static void expect_replication(struct fixture *fixture)
{
    struct member *here = &fixture->at[0], *there = &fixture->at[1];
    members_add_replica(fixture);
    member_expect_ok(here, "PutItem", "{\"TableName\":\"orders\",\"Item\":" ITEM_ONE "}");
    member_await(there, "GetItem", GET_ONE, "\"n\":{\"N\":\"1\"}");
}

static int ask_at(struct fixture *fixture, const char *address, const char *method,
                  const char *path)
{
    struct client *client = client_new(&fixture->loop, &(struct client_config){.address = address});
    struct client_call call = {.method = bytes_text(method), .path = bytes_text(path)};
    fixture->answered = false;
    client_send(client, &call, members_on_answer, fixture);
    members_run_until(fixture, &fixture->answered);
    client_free(client);
    return fixture->status;
}

static void test_separate(void **state)
{
    struct fixture *fixture = *state;
    char peers[NODES][32];
    struct stranger stranger;
    start_both(fixture, peers, true, true);
    expect_replication(fixture);

    /* It poses as the other Region, at the port that clients reach. */
    stranger_open(fixture, &stranger, fixture->at[0].address);
    for (size_t i = 0; i < array_len(paths); i++) {
        assert_int_equal(stranger_knock(fixture, &stranger, paths[i], "eu-west-1", BYTES_NONE),
                         GRPC_FAILED_PRECONDITION);
        assert_non_null(strstr(stranger.reason, "--peer-listen"));
    }
    assert_int_equal(stranger_knock(fixture, &stranger, "/nonsense/Call", NULL, BYTES_NONE),
                     GRPC_UNIMPLEMENTED);
    grpc_link_close(stranger.link);

    static const char *const requests[][2] = {{"GET", "/"},
                                              {"POST", "/"},
                                              {"GET", "/metrics"},
                                              {"GET", "/tidemark/status"},
                                              {"PUT", "/tidemark/clock"}};
    for (size_t i = 0; i < array_len(requests); i++) {
        assert_int_equal(ask_at(fixture, peers[0], requests[i][0], requests[i][1]), 403);
        assert_non_null(strstr(members_body(fixture), "--listen"));
    }
    assert_int_equal(ask_at(fixture, fixture->at[0].address, "GET", "/"), 200);
    assert_int_equal(ask_at(fixture, fixture->at[0].address, "GET", "/metrics"), 200);
}

/* Peers at the port of --listen, although there is one of --peer-listen, which serves clients. */
static void test_shared(void **state)
{
    struct fixture *fixture = *state;
    char peers[NODES][32];
    struct stranger stranger;
    start_both(fixture, peers, false, false);
    expect_replication(fixture);
    assert_int_equal(ask_at(fixture, peers[0], "GET", "/"), 200);
    stranger_open(fixture, &stranger, peers[0]);
    assert_int_equal(stranger_knock(fixture, &stranger, PATH_CONTROL, "eu-west-1",
                                    bytes_literal("\xff\xff\xff\xff")),
                     GRPC_INVALID_ARGUMENT); /* it was read */
    grpc_link_close(stranger.link);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_separate, members_setup, members_teardown),
        cmocka_unit_test_setup_teardown(test_shared, members_setup, members_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
