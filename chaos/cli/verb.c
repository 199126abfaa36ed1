/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/verb.h"

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/value.h"
#include "chaos/live/control/control.h"
#include "conflict/base/alloc.h"

/* The place of the next word from `at` on, after any --control and --json. */
static int find_word(int argc, char **argv, int at)
{
    for (; at < argc; at++) {
        struct bytes word = bytes_text(argv[at]);
        if (bytes_is(word, "--control") || bytes_is(word, "-c"))
            at++;
        else if (!bytes_is(word, "--json") && !bytes_is(word, "-j") &&
                 !bytes_starts_with(word, bytes_literal("--control=")))
            break;
    }
    return at;
}

bool verb_is(int argc, char **argv, const char *first, const char *second)
{
    int at = find_word(argc, argv, 1), next = find_word(argc, argv, at + 1);
    return at < argc && strcmp(argv[at], first) == 0 &&
           (second == NULL || (next < argc && strcmp(argv[next], second) == 0));
}

void verb_print(const struct command_options *options, json_t *answer,
                void (*render)(json_t *answer, struct buf *to))
{
    if (options->json) {
        json_dumpf(answer, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
        fputc('\n', stdout);
        return;
    }
    struct buf text cleanup(buf_deinit) = {0};
    render(answer, &text);
    if (text.len > 0)
        fwrite(text.at, 1, text.len, stdout);
}

int verb_conclude(const struct command_options *options, json_t *answer, const char *verdict,
                  void (*render)(json_t *answer, struct buf *to))
{
    if (answer == NULL)
        return EXIT_USAGE;
    verb_print(options, answer, render);
    const json_t *holds = json_object_get(answer, verdict);
    int code = json_is_true(holds) ? EXIT_DONE : json_is_false(holds) ? EXIT_FAILED : EXIT_UNKNOWN;
    json_decref(answer);
    return code;
}

bool verb_read_timeout(const char *text, struct command_options *options)
{
    uint64_t ns;
    if (text == NULL)
        return true;
    if (!value_time(bytes_text(text), &ns) || ns / 1000000 > CONTROL_WAIT_MS_MAX) {
        terminal_refuse("--timeout: expected a time such as 500ms or 30s, at most 1h");
        return false;
    }
    options->wait_ms = ns / 1000000;
    return true;
}
