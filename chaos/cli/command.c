/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/command.h"

#include <netdb.h>
#include <stdlib.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/client.h"
#include "region/api/json/json.h"

enum { ANSWER_MS_MAX = 120000, PROGRESS_MS = 10000 };
#define DEFAULT_CONTROL "127.0.0.1:8474"

/* ---- Requests ---- */

bool command_find_address(const char *text, char ret[ADDRESS_MAX])
{
    struct address address;
    struct sockaddr_storage numeric;
    struct bytes from = bytes_text(text);
    (void)text_take_prefix(&from, "http://");
    if (from.len > 0 && from.at[from.len - 1] == '/')
        from.len--;
    if (!address_parse(from, &address))
        return false;
    if (!address_numeric(&address, &numeric)) {
        struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
        if (getaddrinfo(address.host, NULL, &hints, &found) != 0)
            return false;
        uint16_t port = address.port;
        struct sockaddr_storage first = {0};
        memcpy(&first, found->ai_addr, found->ai_addrlen);
        freeaddrinfo(found);
        address_from_socket(&first, &address);
        address.port = port;
    } else if (strcmp(address.host, "localhost") == 0) {
        snprintf(address.host, sizeof(address.host), "127.0.0.1");
    }
    address_print(&address, ret);
    return true;
}

const char *command_control(const struct command_request *request)
{
    const char *named = request->control;
    if (named == NULL)
        named = getenv("TIDEMARK_CONTROL");
    if (named == NULL || *named == 0)
        named = getenv("TIDEMARK_UP_CONTROL");
    if (named == NULL || *named == 0)
        named = DEFAULT_CONTROL;
    return named;
}

struct fetch {
    struct loop loop;
    const struct command_request *request;
    char control[ADDRESS_MAX];
    struct command_reply reply;
    json_t *answer;
    struct client *client;
    uv_timer_t timer; /* until progress is asked for */
    bool done;
};

static void pass_refusal_on(const json_t *body)
{
    const char *message = json_get_text_or(body, "error", COMMAND_FOREIGN_ANSWER);
    const struct phrase foreign = refusal_code(REFUSAL_FOREIGN_RESPONSE);
    fprintf(stderr, "tidemark: %s\n", message);
    terminal_keep_refusal(json_get_text_or(body, "code", foreign.text), message);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct fetch *fetch = context;
    const struct command_request *request = fetch->request;
    if (fetch->done)
        return;
    fetch->done = true;
    json_t *json cleanup(json_release) =
        json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    bool good = answer->status == 200 && json != NULL;
    fetch->reply = (struct command_reply){answer->status, good ? EXIT_DONE : EXIT_FAILED};
    if (request->silent != NULL)
        buf_append_bytes(request->silent, http_answer_header(answer, "x-tidemark-silent"));
    if (good || request->quiet)
        fetch->answer = json_incref(json);
    loop_stop(&fetch->loop);
    if (request->quiet)
        return;
    if (good)
        terminal_print_lines(http_answer_header(answer, "x-tidemark-note"));
    else if (answer->status == 0)
        terminal_refuse(REFUSAL_NO_CLUSTER,
                        "no cluster answers at %s (%s): start one with `tidemark up`, or name its "
                        "control address with --control or TIDEMARK_CONTROL",
                        fetch->control, answer->failure);
    else
        pass_refusal_on(json);
}

static void ask_progress(uv_timer_t *timer);

static void on_progress(void *context, const struct http_answer *answer)
{
    struct fetch *fetch = context;
    if (answer->status == 0)
        on_answer(fetch, answer);
    if (fetch->done)
        return;
    json_t *status cleanup(json_release) =
        json_loadb((const char *)answer->body.at, answer->body.len, 0, NULL);
    const json_t *judging = json_object_get(json_object_get(status, "journal"), "judging");
    if (judging != NULL)
        fprintf(stderr, "tidemark: still judging: pass %u has read %u %% of the journal\n",
                (unsigned)json_get_whole(judging, "pass"),
                (unsigned)json_get_whole(judging, "percent"));
    uv_timer_start(&fetch->timer, ask_progress, PROGRESS_MS, 0);
}

static void ask_progress(uv_timer_t *timer)
{
    struct fetch *fetch = container_of(timer, struct fetch, timer);
    const struct client_call call = {bytes_literal("GET"), bytes_literal("/v1/status"),
                                     .timeout_ms = ANSWER_MS_MAX};
    client_send(fetch->client, &call, on_progress, fetch);
}

static void exchange(struct fetch *fetch, const char *method, const char *path, const char *body)
{
    const struct command_request *request = fetch->request;
    const struct client_config config = {.address = fetch->control,
                                         .connections_max = 2,
                                         .waiting_max = 1,
                                         .connect_ms_max = 5000,
                                         .answer_bytes_max = UINT64_C(1) << 30};
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(fetch->control)},
        {bytes_literal("user-agent"), bytes_literal("tidemark/" TIDEMARK_VERSION)},
        {bytes_literal("content-type"), bytes_literal("application/json")},
    };
    uint64_t timeout_ms = request->timeout_ms > 0 ? request->timeout_ms : ANSWER_MS_MAX;
    const struct client_call call = {.method = bytes_text(method),
                                     .path = bytes_text(path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .body = bytes_text(body),
                                     .timeout_ms =
                                         request->judges ? 0 : timeout_ms + request->wait_ms};
    loop_init(&fetch->loop);
    fetch->client = client_new(&fetch->loop, &config);
    check(uv_timer_init(&fetch->loop.uv, &fetch->timer) == 0);
    if (request->judges)
        uv_timer_start(&fetch->timer, ask_progress, PROGRESS_MS, 0);
    client_send(fetch->client, &call, on_answer, fetch);
    loop_run(&fetch->loop);
    client_free(fetch->client);
    uv_close((uv_handle_t *)&fetch->timer, NULL);
    loop_deinit(&fetch->loop);
}

json_t *command_fetch(const struct command_request *request, const char *method, const char *path,
                      const char *body)
{
    struct fetch fetch = {.request = request, .reply.exit_code = EXIT_USAGE};
    const char *named = command_control(request);
    if (command_find_address(named, fetch.control))
        exchange(&fetch, method, path, body);
    else if (!request->quiet)
        terminal_refuse(REFUSAL_BAD_VALUE,
                        "'%s' is no control address: expected HOST:PORT or http://HOST:PORT, such "
                        "as " DEFAULT_CONTROL,
                        named);
    if (request->reply != NULL)
        *request->reply = fetch.reply;
    return fetch.answer;
}

/* ---- Answers ---- */

/* Replaces each $name by that word of the command, or else by that member of `answer`. */
static const char *expand(const char *pattern, const struct invocation *invocation,
                          const json_t *answer, struct buf *to)
{
    for (const char *dollar; (dollar = strchr(pattern, '$')) != NULL;) {
        const char *name = dollar + 1;
        size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_");
        const json_t *word = json_object_getn(invocation->values, name, len);
        const json_t *value = word != NULL ? word : json_object_getn(answer, name, len);
        buf_append(to, pattern, (size_t)(dollar - pattern));
        if (json_is_string(value))
            buf_append_text(to, json_string_value(value));
        else
            buf_printf(to, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        pattern = name + len;
    }
    buf_append_text(to, pattern);
    return buf_text(to);
}

void command_print_json(const json_t *json, size_t flags)
{
    json_dumpf(json, stdout, flags);
    fputc('\n', stdout);
}

void command_print_text(const struct buf *text)
{
    if (text->len > 0)
        fwrite(text->at, 1, text->len, stdout);
}

void command_print(const struct invocation *invocation, json_t *answer, command_render_fn render)
{
    struct buf text cleanup(buf_deinit) = {0};
    render = render != NULL ? render : invocation->command->render;
    if (invocation->json)
        command_print_json(answer, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
    else if (render != NULL)
        render(answer, &text);
    else
        expand(invocation->command->sentence, invocation, answer, &text);
    command_print_text(&text);
}

int command_conclude(const struct invocation *invocation, json_t *answer, const char *verdict,
                     command_render_fn render)
{
    if (answer == NULL)
        return EXIT_USAGE;
    command_print(invocation, answer, render);
    const json_t *holds = json_object_get(answer, verdict);
    int code = json_is_true(holds) ? EXIT_DONE : json_is_false(holds) ? EXIT_FAILED : EXIT_UNKNOWN;
    json_decref(answer);
    return code;
}

json_t *command_ask(const struct invocation *invocation, const char *body, int *ret_exit_code)
{
    const struct command *command = invocation->command;
    struct buf path cleanup(buf_deinit) = {0}, expanded cleanup(buf_deinit) = {0};
    struct command_reply reply;
    struct command_request request = invocation->request;
    request.reply = &reply;
    if (body == NULL)
        body = command->body != NULL ? expand(command->body, invocation, NULL, &expanded) : "";
    json_t *answer = command_fetch(&request, command->method,
                                   expand(command->route, invocation, NULL, &path), body);
    *ret_exit_code = reply.exit_code;
    return answer;
}

int command_send(const struct invocation *invocation, const char *body, command_render_fn render)
{
    int code;
    json_t *answer cleanup(json_release) = command_ask(invocation, body, &code);
    if (answer != NULL && invocation->json)
        command_print_json(answer, JSON_INDENT(2)); /* with every digit that the cluster gave */
    else if (answer != NULL)
        command_print(invocation, answer, render);
    return code;
}

/* ---- Arguments ---- */

bool command_read_wait(struct invocation *invocation, uint64_t default_ms, uint64_t max_ms)
{
    uint64_t ns = default_ms * 1000000;
    if (invocation->wait != NULL && !value_time(bytes_text(invocation->wait), &ns))
        return false;
    invocation->request.wait_ms = ns / 1000000;
    return invocation->request.wait_ms <= max_ms;
}

int command_refuse_word(enum refusal refusal, const char *expected, const char *came)
{
    return terminal_refuse(refusal, "expected %s, but got '%s'. `tidemark help` tells more.",
                           expected, came);
}
