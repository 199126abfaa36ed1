/* SPDX-License-Identifier: Apache-2.0 */
/* client.block and `tidemark api` as the clients of the front door meet it, on a real cluster. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/control/control.h"
#include "chaos/history/journal/line.h"
#include "chaos/history/journal/reader.h"
#include "chaos/history/journal/writer.h"
#include "tests/lib/fault/grounds.h"
#include "tests/lib/net_raw.h"
#include "tests/lib/scratch.h"

static struct grounds grounds;

static int open_all(void **state)
{
    (void)state;
    grounds_open(
        &grounds,
        "name: door\n"
        "cluster: {mode: eventual, durability: os, regions: [us-east-1, us-east-2]}\n"
        "phases:\n"
        "  - name: all\n"
        "    for: 1h\n"
        "    faults:\n"
        "      - {at: 0s, id: cut, do: client.block, region: us-east-1, how: cut}\n"
        "      - {at: 0s, id: refuse, do: client.block, region: us-east-1, how: refuse}\n"
        "      - {at: 0s, id: reset, do: client.block, region: us-east-1, how: reset}\n"
        "      - {at: 0s, id: hold, do: client.block, region: us-east-1, how: blackhole}\n",
        false);
    grounds.load = false;
    return 0;
}

static int close_all(void **state)
{
    (void)state;
    grounds_close(&grounds);
    return 0;
}

static struct raw *visit(void)
{
    return raw_open(&grounds.loop, door_port(grounds.door));
}

/* Each request tries to pass for one of the door's. */
static struct raw *put_in(struct raw *raw, const char *region, const char *key)
{
    char body[100], text[500];
    int len = snprintf(body, sizeof(body),
                       "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"%s\"}}}", key);
    snprintf(text, sizeof(text),
             "POST / HTTP/1.1\r\nHost: %s.localhost\r\nX-Amz-Target: DynamoDB_20120810.PutItem\r\n"
             "Content-Type: application/x-amz-json-1.0\r\nContent-Length: %d\r\n"
             "X-Tidemark-Journal: 00000000000000000\r\n\r\n%s",
             region, len, body);
    buf_reset(&raw->in);
    raw_send(raw, text);
    return raw;
}

static struct raw *put(struct raw *raw, const char *key)
{
    return put_in(raw, "us-east-1", key);
}

static bool served(struct raw *raw)
{
    raw_until(&grounds.loop, raw->ended || raw_has(raw, "\r\n\r\n{"));
    assert_true(raw->in.len == 0 || raw_has(raw, "200 OK"));
    return raw->in.len > 0;
}

static bool stored(const char *key)
{
    char body[100];
    snprintf(body, sizeof(body), "{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"%s\"}}}", key);
    assert_int_equal(grounds_api(&grounds, 0, "GetItem", body), 200);
    return strstr(grounds.body, key) != NULL;
}

/* Returns when the Region has the rule, too. */
static void block(const char *id)
{
    grounds_begin(&grounds, id);
    do
        assert_int_equal(grounds_ask(&grounds, 0, "GET", "/tidemark/faults", NULL, ""), 200);
    while (strstr(grounds.body, "\"faults\":[]") != NULL);
}

static uint64_t held(void)
{
    return door_block_hits(grounds.door, &grounds.cluster.regions[0], "hold");
}

static void old_and_new_clients_are_told_apart(void **state)
{
    (void)state;
    static const struct {
        const char *id, *evidence;
        bool old_served, new_served;
    } cases[] = {
        {"refuse", "2 requests kept back", true, false},
        {"reset", "1 request kept back", false, true},
        {"cut", "3 requests kept back", false, false},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct raw *old = visit();
        assert_true(served(put(old, "before")));
        block(cases[i].id);
        struct raw *fresh = visit();
        struct raw *direct = raw_open(&grounds.loop, grounds.cluster.regions[0].address.port);
        assert_true(served(put_in(fresh, "us-east-2", "elsewhere")));
        assert_int_equal(served(put(old, "old")), cases[i].old_served);
        assert_int_equal(served(put(fresh, "fresh")), cases[i].new_served);
        assert_int_equal(served(put(direct, "direct")), cases[i].new_served);
        assert_string_equal(grounds_undo(&grounds, cases[i].id)->evidence, cases[i].evidence);
        raw_close(old);
        raw_close(fresh);
        raw_close(direct);
    }
}

static void a_held_request_is_dropped_with_its_client(void **state)
{
    (void)state;
    block("hold");
    struct raw *patient = put(visit(), "patient"), *hasty = put(visit(), "hasty");
    raw_until(&grounds.loop, held() == 2);
    tcp_finish(&hasty->tcp);
    assert_false(served(hasty));
    assert_int_equal(patient->in.len, 0);
    assert_true(grounds_undo(&grounds, "hold")->effective);
    assert_true(served(patient));
    assert_true(stored("patient"));
    assert_false(stored("hasty"));
    raw_close(patient);
    raw_close(hasty);
}

static void an_answer_on_its_way_is_held(void **state)
{
    (void)state;
    struct buf error cleanup(buf_deinit) = {0};
    struct region_process *region = &grounds.cluster.regions[0];
    assert_true(region_pause(region, &error));
    /* Two requests in one write: when the first is answered, the door has passed on the second. */
    struct raw *raw = put(put_in(visit(), "us-east-2", "first"), "second");
    assert_true(served(raw));
    buf_reset(&raw->in);
    grounds_begin(&grounds, "hold");
    assert_true(region_resume(region, &error));
    raw_until(&grounds.loop, held() == 1);
    grounds_await(&grounds, 1, "Scan", "{\"TableName\":\"tab\"}", "second");
    assert_int_equal(raw->in.len, 0);
    grounds_undo(&grounds, "hold");
    assert_true(served(raw));
    raw_close(raw);
}

static void note_outcome(void *to, const struct journal_row *row, const struct tail *tail)
{
    (void)tail;
    buf_printf(to, "%s ", journal_outcome_words[row->outcome]);
}

static void note_gap(void *to, const struct journal_gap *gap)
{
    (void)to, (void)gap;
}

static bool journal_is(const char *path, const char *outcomes)
{
    struct buf text cleanup(buf_deinit) = {0};
    return journal_read(path, NULL,
                        &(struct journal_visitor){note_outcome, note_gap, .context = &text},
                        &text) &&
           bytes_is(buf_view(&text), outcomes);
}

static void the_journal_tells_a_blocked_answer_from_a_blocked_request(void **state)
{
    (void)state;
    struct buf error cleanup(buf_deinit) = {0};
    struct region_process *region = &grounds.cluster.regions[0];
    char path[] = "/tmp/tidemark-journal-XXXXXX";
    assert_non_null(mkdtemp(path));
    assert_true(
        door_keep_journal(grounds.door, &(struct journal_config){path, 1 << 20, false}, &error));
    for (uint64_t i = 0; i < 2; i++) {
        const char *id = i == 0 ? "cut" : "hold";
        assert_true(region_pause(region, &error));
        struct raw *sent = put(visit(), "sent");
        raw_until(&grounds.loop, door_recorded(grounds.door) == 2 * i + 1);
        grounds_begin(&grounds, id);
        struct raw *kept = put(visit(), "kept");
        tcp_finish(&kept->tcp);
        assert_false(served(kept));
        assert_true(region_resume(region, &error));
        raw_until(&grounds.loop, door_block_hits(grounds.door, region, id) == 2);
        if (i == 1)
            tcp_finish(&sent->tcp);
        assert_false(served(sent));
        grounds_undo(&grounds, id);
        raw_close(sent);
        raw_close(kept);
    }
    raw_until(&grounds.loop, journal_is(path, "not_done untold not_done untold "));
    remove_directory(path);
}

static void a_client_that_has_stopped_sending_is_answered(void **state)
{
    (void)state;
    struct raw *raw = put(visit(), "half");
    tcp_finish(&raw->tcp);
    assert_true(served(raw));
    raw_close(raw);
}

static void command(const struct control *control, const char *verb, const char *expected)
{
    char text[200];
    snprintf(text, sizeof(text),
             "POST /v1/regions/us-east-1/%s HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n\r\n", verb,
             control->address.port);
    struct raw *raw = raw_open(&grounds.loop, control->address.port);
    raw_send(raw, text);
    raw_until(&grounds.loop, raw_has(raw, "}"));
    assert_true(raw_has(raw, expected));
    raw_close(raw);
}

static void a_run_heals_errors_of_commands_and_refuses_a_wipe(void **state)
{
    (void)state;
    struct buf error cleanup(buf_deinit) = {0};
    struct control *control = control_open(&grounds.cluster, "127.0.0.1:0", &error);
    control->of_run = true;
    control->faults.inject = grounds.inject;
    command(control, "wipe", "disk.wipe");
    command(control, "api-fail", "InternalServerError");
    block("cut");
    grounds_undo(&grounds, "cut");
    assert_int_equal(grounds_api(&grounds, 0, "ListTables", "{}"), 500);
    assert_int_equal(inject_active(grounds.inject), 1);
    grounds_heal(&grounds);
    assert_int_equal(grounds_api(&grounds, 0, "ListTables", "{}"), 200);
    control_close(control);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_and_new_clients_are_told_apart),
        cmocka_unit_test(a_held_request_is_dropped_with_its_client),
        cmocka_unit_test(an_answer_on_its_way_is_held),
        cmocka_unit_test(the_journal_tells_a_blocked_answer_from_a_blocked_request),
        cmocka_unit_test(a_client_that_has_stopped_sending_is_answered),
        cmocka_unit_test(a_run_heals_errors_of_commands_and_refuses_a_wipe),
    };
    return cmocka_run_group_tests(tests, open_all, close_all);
}
