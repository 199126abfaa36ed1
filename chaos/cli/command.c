/* SPDX-License-Identifier: Apache-2.0 */
/* A command becomes one request, and its answer a few lines. Which regions and links there are,
 * only the cluster knows, so its refusals are passed on in its own words. */

#include "chaos/cli/command.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/base/os/address.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command_report.h"
#include "chaos/cli/conflicts_command.h"
#include "chaos/live/config/api_target.h"
#include "chaos/live/config/config.h"
#include "chaos/live/config/setting.h"
#include "chaos/live/render/render.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/client.h"
#include "region/api/json/json.h"

enum { ANSWER_MS_MAX = 120000, PATH_MAX_LEN = 256 };
#define DEFAULT_CONTROL "127.0.0.1:8474"

struct asking {
    struct loop loop;
    const struct command_options *options;
    const char *control;
    void (*render)(json_t *answer, struct buf *to); /* NULL: the answer is kept, or a report */
    int exit_code;
};

static int fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
static int fail(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fputs("tidemark: ", stderr);
    vfprintf(stderr, format, args);
    fputc('\n', stderr);
    va_end(args);
    return EXIT_FAILED;
}

/* ---- Asking ---- */

static void keep_answer(struct asking *asking, const struct http_answer *answer, json_t *json)
{
    const struct command_options *options = asking->options;
    struct bytes note = http_answer_header(answer, "x-tidemark-note");
    if (note.len > 0 && !options->quiet)
        fprintf(stderr, "tidemark: %.*s\n", (int)note.len, (const char *)note.at);
    if (options->reply != NULL) {
        options->reply->status = answer->status;
        buf_append_bytes(&options->reply->silent, http_answer_header(answer, "x-tidemark-silent"));
    }
    *options->kept = json_incref(json);
}

static void print_answer(struct asking *asking, json_t *json)
{
    if (asking->options->json) {
        json_dumpf(json, stdout, JSON_INDENT(2));
        fputc('\n', stdout);
        return;
    }
    struct buf to;
    buf_init(&to);
    asking->render(json, &to);
    fwrite(to.at, 1, to.len, stdout);
    buf_deinit(&to);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct asking *asking = context;
    json_t *json cleanup(json_release) =
        json_loadb((const char *)answer->body.at, answer->body.len, JSON_ALLOW_NUL, NULL);
    const char *error = json_get_text(json, "error");
    if (asking->options->quiet && asking->options->kept != NULL)
        keep_answer(asking, answer, json);
    else if (answer->status == 0)
        asking->exit_code = fail("no cluster answers at %s (%s): start one with `tidemark up`, or "
                                 "name its control address with --control or TIDEMARK_CONTROL",
                                 asking->control, answer->failure);
    else if (answer->status != 200 || json == NULL)
        asking->exit_code = fail("%s", error != NULL ? error : COMMAND_FOREIGN_ANSWER);
    else if (asking->options->kept != NULL)
        keep_answer(asking, answer, json);
    else if (asking->render != NULL)
        print_answer(asking, json);
    if (asking->render == NULL && asking->options->kept == NULL)
        asking->exit_code = command_report(asking->options, answer->status, json);
    loop_stop(&asking->loop);
}

bool command_find_address(const char *text, char ret[ADDRESS_MAX])
{
    struct address address;
    struct sockaddr_storage numeric;
    struct bytes from = bytes_text(text);
    if (bytes_starts_with(from, bytes_literal("http://")))
        from = bytes_make(from.at + 7, from.len - 7);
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

const char *command_control(const struct command_options *options)
{
    const char *named = options->control;
    if (named == NULL)
        named = getenv("TIDEMARK_CONTROL");
    if (named == NULL || *named == 0)
        named = getenv("TIDEMARK_UP_CONTROL");
    if (named == NULL || *named == 0)
        named = DEFAULT_CONTROL;
    return named;
}

static int ask(const struct command_options *options, const char *method, const char *path,
               const char *body, void (*render)(json_t *, struct buf *))
{
    char control[ADDRESS_MAX];
    const char *named = command_control(options);
    if (!command_find_address(named, control)) {
        if (!options->quiet)
            fail("'%s' is no control address: expected HOST:PORT or http://HOST:PORT, such as " //
                 DEFAULT_CONTROL,
                 named);
        return EXIT_USAGE;
    }
    struct asking asking = {.options = options, .control = control, .render = render};
    loop_init(&asking.loop);
    const struct client_config config = {.address = control,
                                         .connections_max = 1,
                                         .waiting_max = 1,
                                         .connect_ms_max = 5000,
                                         .answer_bytes_max = UINT64_C(1) << 30};
    struct client *client = client_new(&asking.loop, &config);
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(control)},
        {bytes_literal("user-agent"), bytes_literal("tidemark/" TIDEMARK_VERSION)},
        {bytes_literal("content-type"), bytes_literal("application/json")},
    };
    uint64_t timeout_ms = options->timeout_ms > 0 ? options->timeout_ms : ANSWER_MS_MAX;
    const struct client_call call = {.method = bytes_text(method),
                                     .path = bytes_text(path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .body = bytes_text(body),
                                     .timeout_ms = timeout_ms + options->wait_ms};
    client_send(client, &call, on_answer, &asking);
    loop_run(&asking.loop);
    client_free(client);
    loop_deinit(&asking.loop);
    return asking.exit_code;
}

json_t *command_fetch(const struct command_options *options, const char *method, const char *path,
                      const char *body)
{
    json_t *answer = NULL;
    struct command_options keeping = *options;
    keeping.kept = &answer;
    int code = ask(&keeping, method, path, body, NULL);
    if (options->reply != NULL)
        options->reply->exit_code = code;
    return answer;
}

/* ---- Commands ---- */

static bool among(const char *word, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(word, words[i]) == 0)
            return true;
    return false;
}

/* Names go into a path: only what a region's name is made of. */
static bool plain(const char *word)
{
    return *word != 0 && strlen(word) < 64 &&
           strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789-") == strlen(word);
}

static int usage(const char *expected, const char *came)
{
    fprintf(stderr, "tidemark: expected %s; came '%s'. `tidemark help` tells more.\n", expected,
            came);
    return EXIT_USAGE;
}

static int usage_missing(const char *expected, const char *const *words, int count)
{
    fprintf(stderr, "tidemark: an argument is missing: expected %s, came tidemark", expected);
    for (int i = 0; i < count; i++)
        fprintf(stderr, " %s", words[i]);
    fputs(". `tidemark help` tells more.\n", stderr);
    return EXIT_USAGE;
}

static int run_link(const struct command_options *options, const char *const *words, int count)
{
    static const char *const verbs[] = {"cut", "heal", "delay"};
    static const char any[] = "tidemark link cut|heal A B, or tidemark link delay A B MS";
    char path[PATH_MAX_LEN], body[64] = "", form[64];
    if (count < 2)
        return usage_missing(any, words, count);
    if (!among(words[1], verbs, array_len(verbs)))
        return usage(any, words[1]);
    bool delay = strcmp(words[1], "delay") == 0;
    int wanted = delay ? 5 : 4;
    snprintf(form, sizeof(form), "tidemark link %s A B%s", words[1], delay ? " MS" : "");
    if (count < wanted)
        return usage_missing(form, words, count);
    if (count > wanted)
        return usage(form, words[wanted]);
    for (int i = 2; i < 4; i++)
        if (!plain(words[i]))
            return usage("the name of a region, such as us-east-1", words[i]);
    if (delay) {
        uint64_t delay_ms;
        if (!text_parse_whole(words[4], 3600000, &delay_ms))
            return usage("a delay in whole milliseconds, at most 3600000", words[4]);
        snprintf(body, sizeof(body), "{\"delay_ms\":%llu}", (unsigned long long)delay_ms);
    }
    snprintf(path, sizeof(path), "/v1/links/%s/%s/%s", words[2], words[3], words[1]);
    return ask(options, "POST", path, body, render_link);
}

/* Of `tidemark NOUN VERB REGION`. */
static int check_verb_and_region(const char *form, bool verb_known, const char *const *words,
                                 int count)
{
    if (count >= 2 && !verb_known)
        return usage(form, words[1]);
    if (count < 3)
        return usage_missing(form, words, count);
    if (count > 3)
        return usage(form, words[3]);
    if (!plain(words[2]))
        return usage("the name of a region, such as us-east-1", words[2]);
    return EXIT_DONE;
}

static void render_emptied(json_t *region, struct buf *to)
{
    render_region(region, to);
    buf_append_text(
        to, "its store is new: add its replica to each eventual table again, with UpdateTable\n");
}

static int run_region(const struct command_options *options, const char *const *words, int count)
{
    static const char *const verbs[] = {"kill",    "pause",  "resume", "restart",
                                        "isolate", "rejoin", "wipe"};
    static const char form[] =
        "tidemark region kill|pause|resume|restart|isolate|rejoin|wipe|forget REGION";
    static const char discard[] = "{\"discard_damaged_store\":true}";
    char path[PATH_MAX_LEN];
    int code = check_verb_and_region(form, count >= 2 && among(words[1], verbs, array_len(verbs)),
                                     words, count);
    if (code != EXIT_DONE)
        return code;
    snprintf(path, sizeof(path), "/v1/regions/%s/%s", words[2], words[1]);
    const char *body = options->discard_damaged_store ? discard : "";
    if (options->empty)
        return ask(options, "POST", path, "{\"empty\":true}", render_emptied);
    return ask(options, "POST", path, body, render_region);
}

/* Text that is not UTF-8 becomes null, which api_fault_read refuses. */
static json_t *word_json(const char *word, size_t len)
{
    json_t *text = json_stringn(word, len);
    return text != NULL ? text : json_null();
}

static json_t *percent_json(const char *word)
{
    size_t len = strlen(word);
    json_t *number =
        json_loadb(word, len - (len > 0 && word[len - 1] == '%'), JSON_DECODE_ANY, NULL);
    return number != NULL ? number : word_json(word, len);
}

static json_t *api_body(const struct command_options *options)
{
    json_t *body = json_object();
    const char *const texts[][2] = {{"error", options->error},
                                    {"table", options->table},
                                    {"reason", options->reason},
                                    {"index", options->index},
                                    {"key", options->key}};
    for (size_t i = 0; i < array_len(texts); i++)
        if (texts[i][1] != NULL)
            json_object_set_new(body, texts[i][0], word_json(texts[i][1], strlen(texts[i][1])));
    if (options->percent != NULL)
        json_object_set_new(body, "percent", percent_json(options->percent));
    if (options->operations == NULL)
        return body;
    json_t *names = json_array();
    for (const char *at = options->operations; *at != 0; at += strspn(at, ", ")) {
        size_t len = strcspn(at, ", ");
        json_array_append_new(names, word_json(at, len));
        at += len;
    }
    json_object_set_new(body, "operations", names);
    return body;
}

/* Fills `note` if the fault names what the Region does not have. False: it is to be refused. */
static bool check_target(const struct command_options *options, const char *region,
                         const struct api_fault *fault, struct buf *note)
{
    enum { SCHEMAS_MS_MAX = 2000 };
    if (fault->table[0] == 0 && !throttle_aim_is_of_index(&fault->aim))
        return true;
    struct command_options asking = *options;
    asking.quiet = true;
    asking.timeout_ms = SCHEMAS_MS_MAX;
    json_t *schemas cleanup(json_release) = command_fetch(&asking, "GET", "/v1/schemas", "");
    enum api_target target = api_target_find(fault, region, schemas, note);
    return target != API_TARGET_UNFIT;
}

static int run_api(const struct command_options *options, const char *const *words, int count)
{
    enum api_fault_verb verb = API_FAULT_FAIL;
    int code =
        check_verb_and_region("tidemark api fail|throttle|heal REGION",
                              count >= 2 && api_fault_find_verb(words[1], &verb), words, count);
    if (code != EXIT_DONE)
        return code;
    char path[PATH_MAX_LEN];
    struct api_fault fault;
    struct buf why cleanup(buf_deinit) = {0};
    json_t *body cleanup(json_release) = api_body(options);
    if (api_fault_read(verb, body, &why, &fault) &&
        (verb == API_FAULT_HEAL || check_target(options, words[2], &fault, &why))) {
        char *text = json_dumps(body, JSON_COMPACT);
        snprintf(path, sizeof(path), "/v1/regions/%s/api-%s", words[2], words[1]);
        code = ask(options, "POST", path, text, render_api_faults);
        free(text);
        if (code == EXIT_DONE && why.len > 0)
            fprintf(stderr, "tidemark: note: %.*s\n", (int)why.len, (const char *)why.at);
    } else {
        fail("%.*s", (int)why.len, (const char *)why.at);
        code = EXIT_USAGE;
    }
    return code;
}

/* What only a Region itself can do: `tidemark NOUN VERB REGION MS|TABLE`. */
struct region_command {
    const char *noun, *verb;
    bool table; /* the last word is a table, and no time */
    void (*render)(json_t *, struct buf *);
};
static const struct region_command region_commands[] = {
    {"index", "delay", false, render_index_delay},
    {"stream", "split", true, render_stream_split},
    {"transaction", "hold", false, render_transaction_hold},
};

static int run_region_command(const struct command_options *options,
                              const struct region_command *command, const char *const *words,
                              int count)
{
    char path[PATH_MAX_LEN], body[TABLE_NAME_BYTES_MAX + 32], form[64];
    uint64_t ms;
    snprintf(form, sizeof(form), "tidemark %s %s REGION %s", command->noun, command->verb,
             command->table ? "TABLE" : "MS");
    if (count >= 2 && strcmp(words[1], command->verb) != 0)
        return usage(form, words[1]);
    if (count < 4)
        return usage_missing(form, words, count);
    if (count > 4)
        return usage(form, words[4]);
    if (!plain(words[2]))
        return usage("the name of a region, such as us-east-1", words[2]);
    if (command->table) {
        if (!table_name_allowed(words[3]))
            return usage(TABLE_NAME_EXPECTED, words[3]);
        snprintf(body, sizeof(body), "{\"table\":\"%s\"}", words[3]); /* needs no escapes */
    } else {
        if (!text_parse_whole(words[3], SETTING_MS_MAX, &ms))
            return usage("a time in whole milliseconds, at most 3600000", words[3]);
        snprintf(body, sizeof(body), "{\"ms\":%llu}", (unsigned long long)ms);
    }
    snprintf(path, sizeof(path), "/v1/regions/%s/%s-%s", words[2], command->noun, command->verb);
    return ask(options, "POST", path, body, command->render);
}

static int run_report(const struct command_options *options, const char *const *words, int count)
{
    char path[PATH_MAX_LEN], since[48] = "";
    uint64_t ago_ns = 0;
    if (count > 1)
        return usage("tidemark report [--since TIME] [--json] [--out FILE]", words[1]);
    if (options->since != NULL && !value_time(bytes_text(options->since), &ago_ns))
        return usage("--since with a time such as 90s or 10m", options->since);
    if (options->since != NULL)
        snprintf(since, sizeof(since), "&since=%llums", (unsigned long long)(ago_ns / 1000000));
    snprintf(path, sizeof(path), "/v1/live-report?format=%s%s",
             options->json && options->out == NULL ? "json" : "both", since);
    return ask(options, "GET", path, "", NULL);
}

int command_run(const struct command_options *options, const char *const *words, int word_count)
{
    const char *command = words[0];
    bool restart =
        word_count > 1 && strcmp(command, "region") == 0 && strcmp(words[1], "restart") == 0;
    if (options->discard_damaged_store && !restart)
        return usage(
            "--discard-damaged-store with tidemark up or tidemark region restart REGION only",
            command);
    if (options->empty && !restart)
        return usage("--empty with tidemark region restart REGION only", command);
    if (strcmp(command, "api") == 0)
        return run_api(options, words, word_count);
    if (options->table != NULL && strcmp(command, "conflicts") != 0)
        return usage("--table with tidemark conflicts, api, rpo, wait converged or ttl sweep only",
                     command);
    if (options->table != NULL && !table_name_allowed(options->table))
        return usage(TABLE_NAME_EXPECTED, options->table);
    if (strcmp(command, "report") == 0)
        return run_report(options, words, word_count);
    if (strcmp(command, "link") == 0)
        return run_link(options, words, word_count);
    if (strcmp(command, "region") == 0)
        return run_region(options, words, word_count);
    for (size_t i = 0; i < array_len(region_commands); i++)
        if (strcmp(command, region_commands[i].noun) == 0)
            return run_region_command(options, &region_commands[i], words, word_count);
    bool status = strcmp(command, "status") == 0;
    if (!status && strcmp(command, "conflicts") != 0)
        return usage("one of up, stop, health, status, conflicts, report, link, region, api, "
                     "index, stream, transaction, wait, rpo, clock, ttl, diff, home, strays, "
                     "drill, chaos, sim, version, help",
                     command);
    if (word_count > 1)
        return usage(status ? "tidemark status" : "tidemark conflicts", words[1]);
    return status ? ask(options, "GET", "/v1/status", "", render_status)
                  : conflicts_command(options);
}
