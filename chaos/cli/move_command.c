/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/move_command.h"

#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/verb.h"
#include "chaos/live/control/control.h"
#include "chaos/live/render/render_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

struct arguments {
    struct command_options common;
    const char *to, *from, *only, *wait;
    bool now;
};

enum { KEY_TO = 256, KEY_FROM, KEY_ONLY, KEY_WAIT, KEY_NOW };

static const struct argp_option options[] = {
    {"to", KEY_TO, "REGION", 0, "The new home", 0},
    {"from", KEY_FROM, "REGION", 0, "Only the items whose home is this Region now", 0},
    {"only", KEY_ONLY, "ATTR=PATTERN", 0, "Only the items that fit, such as 'PK=CUST#eu-7*'", 0},
    {"wait", KEY_WAIT, "TIME", 0, "How long to wait for the old home's writes (default: 30s)", 0},
    {"now", KEY_NOW, NULL, 0,
     "Do not wait for the old home's writes. They arrive late, and `tidemark strays` lists them",
     0},
    VERB_OPTIONS,
    {0},
};

#define AT(member) .offset = offsetof(struct arguments, member)
static const struct option_slot slots[] = {
    {KEY_TO, OPTION_TEXT, AT(to)},     {KEY_FROM, OPTION_TEXT, AT(from)},
    {KEY_ONLY, OPTION_TEXT, AT(only)}, {KEY_WAIT, OPTION_TEXT, AT(wait)},
    {KEY_NOW, OPTION_TRUTH, AT(now)},  VERB_SLOTS(struct arguments),
};

static const struct option_command command = {
    "tidemark home move",
    options,
    slots,
    array_len(slots),
    "TABLE --to REGION",
    "Gives items a new home Region, once the writes of their old home have arrived.\v"
    "In the modes reject and forward, writes of these items get a retryable error meanwhile.\n\n"
    "Exit code: 0 moved, 1 not moved, 2 not understood, no cluster, or another move of the table "
    "is under way."};

int move_command(int argc, char **argv)
{
    struct arguments arguments = {0};
    struct option_words words;
    uint64_t wait_ns = MOVE_WAIT_MS_DEFAULT * UINT64_C(1000000);
    option_parse(&command, argc, argv, &arguments, &words);
    if (words.count != 3 || arguments.to == NULL)
        return terminal_refuse("expected tidemark home move TABLE --to REGION");
    if (!table_name_allowed(words.at[2]))
        return terminal_refuse("expected " TABLE_NAME_EXPECTED);
    if (arguments.wait != NULL && arguments.now)
        return terminal_refuse("--now does not go with --wait");
    if (arguments.wait != NULL &&
        (!value_time(bytes_text(arguments.wait), &wait_ns) || wait_ns / 1000000 > MOVE_WAIT_MS_MAX))
        return terminal_refuse("--wait: expected a time of at most 1h, such as 30s");
    arguments.common.wait_ms = wait_ns / 1000000;
    json_t *move = json_pack("{s:s, s:s*, s:s*, s:I, s:b}", "to", arguments.to, "from",
                             arguments.from, "only", arguments.only, "wait_ms",
                             (json_int_t)arguments.common.wait_ms, "now", arguments.now);
    if (move == NULL)
        return terminal_refuse("the value of an option is not UTF-8");
    char *path = text_new("/v1/homes/%s/move", words.at[2]), *body = json_dumps(move, JSON_COMPACT);
    json_t *answer cleanup(json_release) = command_fetch(&arguments.common, "POST", path, body);
    int code = EXIT_USAGE;
    if (answer != NULL) {
        verb_print(&arguments.common, answer, render_move_result);
        code = strcmp(text(answer, "state"), "moved") == 0 ? EXIT_DONE : EXIT_FAILED;
    }
    json_decref(move);
    free(body);
    free(path);
    return code;
}
