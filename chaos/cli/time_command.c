/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/time_command.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/verb.h"
#include "chaos/live/control/region_ask.h"
#include "chaos/live/render/render_internal.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

struct arguments {
    struct command_options common;
    struct option_words words; /* the command, a verb, a Region, a value */
};

enum { KEY_TABLE = 256 };
static const struct option_slot slots[] = {
    VERB_SLOTS(struct arguments),
    {KEY_TABLE, OPTION_TEXT, .offset = offsetof(struct arguments, common.table)},
};

/* Takes the body, and prints the answer. NULL: a message has said why there is none. */
static json_t *post(const struct arguments *arguments, const char *verb, json_t *body,
                    void (*render)(json_t *answer, struct buf *to))
{
    const char *region = arguments->words.at[2];
    char *path = text_new("/v1/regions/%s/%s", region, verb), *dumped = json_dumps(body, 0);
    json_t *answer = NULL;
    if (region_id_find(bytes_text(region)) == REGION_ID_NONE)
        terminal_refuse("expected the name of a region, such as us-east-1");
    else
        answer = command_fetch(&arguments->common, "POST", path, dumped);
    if (answer != NULL)
        verb_print(&arguments->common, answer, render);
    json_decref(body);
    free(dumped);
    free(path);
    return answer;
}

static bool has_form(const struct arguments *arguments, const char *verb, int word_count)
{
    return arguments->words.count == word_count && strcmp(arguments->words.at[1], verb) == 0;
}

/* ---- tidemark clock ---- */

static const struct argp_option clock_options[] = {VERB_OPTIONS, {0}};
static const struct option_command clock_command = {
    "tidemark clock",
    clock_options,
    slots,
    array_len(slots),
    "[offset REGION MS | rate REGION PPM | reset REGION]",
    "Shows or moves the Regions' wall clocks. A clock stays moved when its Region restarts.\v"
    "  offset R MS    MS ahead of this machine's clock: 5000, -90s, 2h, P8D\n"
    "  rate R PPM     gains PPM ms in a million; -1000000 stops the clock\n"
    "  reset R        no offset and no rate\n\n"
    "Exit code: 0 done, 2 not understood, refused or no cluster."};

/* A running Region tells its clock itself, since a program may have set it at the Region's port. */
static json_t *clock_of(json_t *region)
{
    json_t *kept = json_object_get(region, "clock");
    if (!json_has_text(region, "state", "running"))
        return json_pack("{s:I, s:I}", "offset_ms", json_get_integer(kept, "offset_ms"), "rate_ppm",
                         json_get_integer(kept, "rate_ppm"));
    if (!json_is_integer(json_object_get(region, "clock_offset_ms")))
        return json_null();
    return json_pack("{s:I, s:I}", "offset_ms", json_get_integer(region, "clock_offset_ms"),
                     "rate_ppm", json_get_integer(region, "clock_rate_ppm"));
}

static void render_clocks(json_t *regions, struct buf *to)
{
    for (size_t i = 0; i < json_array_size(regions); i++)
        render_clock(json_array_get(regions, i), to);
}

static int show_clocks(const struct command_options *options)
{
    json_t *console = command_fetch(options, "GET", "/v1/console", "");
    if (console == NULL)
        return EXIT_USAGE;
    size_t i;
    json_t *clocks cleanup(json_release) = json_array(), *region;
    json_array_foreach(json_object_get(console, "regions"), i, region)
    {
        if (json_has_text(region, "kind", "region"))
            json_array_append_new(clocks, json_pack("{s:s, s:o}", "name", text(region, "name"),
                                                    "clock", clock_of(region)));
    }
    verb_print(options, clocks, render_clocks);
    json_decref(console);
    return EXIT_DONE;
}

static void render_change(json_t *region, struct buf *to)
{
    render_clock(region, to);
    if (json_get_integer(region, "versions_ahead_ms") > 0)
        buf_printf(to,
                   "its versions stay %" JSON_INTEGER_FORMAT
                   " ms ahead, so its writes can beat later ones; `tidemark reset` undoes that\n",
                   json_get_integer(region, "versions_ahead_ms"));
}

/* NULL: the words are not understood. */
static json_t *read_change(const struct arguments *arguments)
{
    struct bytes word = bytes_text(arguments->words.at[arguments->words.count - 1]);
    int64_t value;
    if (has_form(arguments, "reset", 3))
        return json_pack("{s:i, s:i}", "offset_ms", 0, "rate_ppm", 0);
    if (has_form(arguments, "rate", 4) && value_signed(word, &value))
        return json_pack("{s:I}", "rate_ppm", (json_int_t)value);
    if (has_form(arguments, "offset", 4) && value_signed(word, &value))
        return json_pack("{s:I}", "offset_ms", (json_int_t)value);
    if (has_form(arguments, "offset", 4) && value_offset(word, &value))
        return json_pack("{s:I}", "offset_ms", (json_int_t)value / 1000000);
    return NULL;
}

int time_command_clock(int argc, char **argv)
{
    struct arguments arguments = {0};
    option_parse(&clock_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count == 1)
        return show_clocks(&arguments.common);
    json_t *change = read_change(&arguments);
    if (change == NULL && has_form(&arguments, "offset", 4))
        return terminal_refuse(
            "expected an offset in ms, s, m or h, such as -90s or 1h30m; eight days "
            "are 192h or P8D");
    if (change == NULL)
        return terminal_refuse(
            "expected tidemark clock [offset REGION MS | rate REGION PPM | reset REGION]");
    json_t *answer cleanup(json_release) = post(&arguments, "clock", change, render_change);
    return answer != NULL ? EXIT_DONE : EXIT_USAGE;
}

/* ---- tidemark ttl ---- */

static const struct argp_option ttl_options[] = {
    {"table", KEY_TABLE, "NAME", 0, "Sweep only this table", 0}, VERB_OPTIONS, {0}};
static const struct option_command ttl_command = {
    "tidemark ttl",
    ttl_options,
    slots,
    array_len(slots),
    "sweep|hold|release REGION",
    "Decides when Time to Live deletes items in a Region.\v"
    "  sweep R      delete now what has expired by R's clock, also during a hold\n"
    "  hold R       R deletes no expired item by itself, also after a restart\n"
    "  release R    end the hold\n\n"
    "Exit code: 0 done, 1 the sweep could not finish, 2 not understood, refused or\n"
    "no cluster, 3 no selected table has Time to Live."};

static int judge_sweep(const json_t *answer)
{
    if (json_array_size(json_object_get(answer, "tables")) == 0)
        return EXIT_UNKNOWN;
    return json_get_flag(answer, "complete") ? EXIT_DONE : EXIT_FAILED;
}

int time_command_ttl(int argc, char **argv)
{
    struct arguments arguments = {.common.wait_ms = REGION_SWEEP_MS_MAX};
    option_parse(&ttl_command, argc, argv, &arguments, &arguments.words);
    const char *table = arguments.common.table;
    bool sweep = has_form(&arguments, "sweep", 3);
    if (!sweep && !has_form(&arguments, "hold", 3) && !has_form(&arguments, "release", 3))
        return terminal_refuse("expected tidemark ttl sweep|hold|release REGION");
    if (table != NULL && !sweep)
        return terminal_refuse(
            "--table goes with sweep only: a hold is for all tables of the region");
    if (table != NULL && !table_name_allowed(table))
        return terminal_refuse("--table: expected " TABLE_NAME_EXPECTED);
    char *verb = text_new("ttl-%s", arguments.words.at[1]);
    json_t *answer cleanup(json_release) =
        post(&arguments, verb, json_pack("{s:s*}", "table", table),
             sweep ? render_ttl_sweep : render_ttl_hold);
    int code = answer == NULL ? EXIT_USAGE : sweep ? judge_sweep(answer) : EXIT_DONE;
    free(verb);
    return code;
}
