/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/homes_command.h"

#include <time.h>
#include <unistd.h>

#include "chaos/base/os/option.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command.h"
#include "chaos/cli/homes_map.h"
#include "chaos/cli/verb.h"
#include "chaos/live/control/homes_sum.h"
#include "chaos/live/render/render_internal.h"
#include "chaos/scenario/homes_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/harness/home_json.h"
#include "region/api/json/json.h"
#include "region/item/item.h"

/* A row is listed once it is durable, which is later than its time. So --follow looks back. */
enum { FOLLOW_PAUSE_US = 250000, FOLLOW_BACK_MS = 10000 };

struct arguments {
    struct command_options common;
    struct option_words words;
    const char *table; /* NULL: none is named */
    const char *mode, *settle, *since;
    const char *maps[HOME_ATTRIBUTES_MAX];
    uint32_t map_count;
    bool off, follow, reset;
};

static void print_text(struct buf *text)
{
    if (text->len > 0)
        fwrite(text->at, 1, text->len, stdout);
    buf_deinit(text);
}

static void print_json(json_t *json, size_t flags)
{
    json_dumpf(json, stdout, flags | JSON_REAL_PRECISION(6));
    fputc('\n', stdout);
}

/* The table's name follows `route`. NULL: a message has said why there is no answer. */
static json_t *fetch(const struct arguments *arguments, const char *method, const char *route,
                     const char *body)
{
    char *path = text_new("%s%s", route, arguments->table ? arguments->table : "");
    json_t *answer = command_fetch(&arguments->common, method, path, body);
    free(path);
    return answer;
}

/* Takes the answer. */
static int show(const struct arguments *arguments, json_t *answer,
                void (*render)(json_t *answer, const char *table, struct buf *to))
{
    struct buf text = {0};
    if (answer == NULL)
        return EXIT_USAGE;
    if (arguments->common.json)
        print_json(answer, JSON_INDENT(2));
    else
        render(answer, arguments->table, &text);
    print_text(&text);
    bool any = json_array_size(json_object_get(answer, "tables")) > 0;
    json_decref(answer);
    return any || arguments->off ? EXIT_DONE : EXIT_UNKNOWN;
}

/* ---- tidemark home ---- */

static bool add_map(const char *option, json_t *rules, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    struct bytes attribute = bytes_make(option, strcspn(option, "="));
    if (attribute.len == 0 || option[attribute.len] == 0 ||
        utf8_prefix(attribute, attribute.len).len < attribute.len) {
        buf_append_text(error, "--map: expected ATTRIBUTE=FILE, such as PK=tenants.csv");
        return false;
    }
    const char *path = option + attribute.len + 1;
    return document_read_file(path, HOMES_MAP_BYTES_MAX + 1, &text, error) &&
           homes_map_read(path, buf_view(&text), attribute, rules, error);
}

static bool fill_set(const struct arguments *arguments, json_t *set, struct buf *error)
{
    json_t *rules = json_object_get(set, "rules");
    for (uint32_t i = 0; i < arguments->map_count; i++)
        if (!add_map(arguments->maps[i], rules, error))
            return false;
    for (int i = 2; i < arguments->words.count; i++) {
        if (json_array_append_new(rules, json_string(arguments->words.at[i])) != 0) {
            buf_append_text(error, "a rule is not UTF-8");
            return false;
        }
    }
    return home_json_check_set(set, UINT64_MAX, error);
}

static int set_rules(const struct arguments *arguments)
{
    struct buf error cleanup(buf_deinit) = {0};
    json_int_t settle_ms = HOME_SETTLE_MS_DEFAULT;
    if (arguments->mode != NULL && home_mode_find(bytes_text(arguments->mode)) == HOME_MODE_COUNT)
        return terminal_refuse("--mode: expected " HOME_MODES_EXPECTED);
    if (arguments->settle != NULL && !homes_read_settle(arguments->settle, &settle_ms))
        return terminal_refuse("--settle: expected " HOMES_SETTLE_EXPECTED);
    json_t *set cleanup(json_release) =
        json_pack("{s:[], s:I, s:s*}", "rules", "settle_ms", settle_ms, "mode", arguments->mode);
    char *body = fill_set(arguments, set, &error) ? json_dumps(set, JSON_COMPACT) : NULL;
    int code = EXIT_USAGE;
    if (body == NULL)
        terminal_print_lines(buf_view(&error));
    else if (strlen(body) > HOME_RULES_BYTES_MAX)
        terminal_refuse("the rules of a table may have at most 1 MiB as JSON");
    else
        code = show(arguments, fetch(arguments, "PUT", "/v1/homes/", body), render_homes_set);
    free(body);
    return code;
}

static int run_home(const struct arguments *arguments)
{
    bool sets = arguments->words.count > 2 || arguments->map_count > 0;
    if (arguments->table == NULL && (sets || arguments->off))
        return terminal_refuse("the table is missing: expected tidemark home TABLE ...");
    if (arguments->table != NULL && strcmp(arguments->table, "move") == 0)
        return terminal_refuse(
            "the word 'move' is reserved here: a table of that name takes its rules from "
            "the file of --config, or from PUT /v1/homes/move");
    if (!sets && (arguments->mode != NULL || arguments->settle != NULL))
        return terminal_refuse(
            "--mode and --settle go with the rules: tidemark home TABLE RULE...");
    if (sets)
        return arguments->off ? terminal_refuse("--off takes no rules") : set_rules(arguments);
    return show(arguments, fetch(arguments, arguments->off ? "DELETE" : "GET", "/v1/homes/", ""),
                render_homes);
}

/* ---- tidemark strays ---- */

static json_int_t ms_ago(uint64_t ago_ms)
{
    struct timespec now;
    check(clock_gettime(CLOCK_REALTIME, &now) == 0);
    json_int_t then_ms = (json_int_t)now.tv_sec * 1000 + now.tv_nsec / 1000000 - (json_int_t)ago_ms;
    return then_ms > 0 ? then_ms : 0;
}

/* The last page, with the rows of all pages. */
static json_t *fetch_rows(const struct arguments *arguments, const char *path, const char *name,
                          json_int_t since_ms)
{
    json_t *rows = json_array(), *page = NULL;
    for (const char *next = ""; next != NULL;) {
        char *route = text_new("%s?since_ms=%lld&after=%.*s&table=", path, (long long)since_ms,
                               (int)strspn(next, "0123456789abcdef"), next);
        json_decref(page);
        page = fetch(arguments, "GET", route, "");
        free(route);
        json_array_extend(rows, json_object_get(page, name));
        next = json_get_text(page, "next");
    }
    json_object_set_new(page, name, rows);
    return page;
}

static json_t *fetch_strays(const struct arguments *arguments, json_int_t since_ms)
{
    json_t *late = fetch_rows(arguments, "/v1/strays/late", "late", since_ms);
    json_t *answer = late != NULL ? fetch_rows(arguments, "/v1/strays", "strays", since_ms) : NULL;
    json_object_update_new(answer, late);
    return answer;
}

/* Prints the rows that are not in `seen`, and returns the ids of all. */
static json_t *print_new_strays(const struct arguments *arguments, json_t *rows, const json_t *seen)
{
    struct buf lines = {0};
    json_t *ids = json_object(), *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        json_object_set_new(ids, text(row, "id"), json_true());
        if (json_object_get(seen, text(row, "id")) != NULL)
            continue;
        if (arguments->common.json)
            print_json(row, JSON_COMPACT);
        else
            render_stray(row, &lines);
    }
    print_text(&lines);
    return ids;
}

static int follow_strays(const struct arguments *arguments, json_int_t since_ms)
{
    json_t *seen cleanup(json_release) = json_object();
    for (; fflush(stdout) == 0 && !ferror(stdout); usleep(FOLLOW_PAUSE_US)) {
        json_int_t settled_ms = ms_ago(FOLLOW_BACK_MS);
        json_t *answer = fetch_strays(arguments, since_ms);
        if (answer == NULL)
            break;
        json_array_extend(json_object_get(answer, "strays"), json_object_get(answer, "late"));
        json_t *ids = print_new_strays(arguments, json_object_get(answer, "strays"), seen);
        /* A Region that did not answer may have older rows. */
        if (json_get_flag(answer, "exact")) {
            json_object_clear(seen);
            since_ms = settled_ms > since_ms ? settled_ms : since_ms;
        }
        json_object_update_new(seen, ids);
        json_decref(answer);
    }
    return ferror(stdout) ? EXIT_FAILED : EXIT_USAGE;
}

/* With --since only the listed strays decide, as counts have no times. */
static int judge_strays(json_t *answer, bool listed_only)
{
    if (json_array_size(json_object_get(answer, "strays")) > 0 ||
        (!listed_only && json_get_integer(answer, "stray") > 0))
        return EXIT_FAILED;
    bool judged = json_get_integer(answer, "writes") > json_get_integer(answer, "no_rule");
    return judged && json_get_flag(answer, "exact") ? EXIT_DONE : EXIT_UNKNOWN;
}

static int run_strays(const struct arguments *arguments)
{
    uint64_t ago_ns = UINT64_MAX;
    if (arguments->words.count > 2)
        return terminal_refuse("expected at most one table: tidemark strays [TABLE]");
    if (arguments->reset && (arguments->follow || arguments->since != NULL))
        return terminal_refuse("--reset goes with neither --follow nor --since");
    if (arguments->reset)
        return show(arguments, fetch(arguments, "POST", "/v1/strays/reset?table=", ""),
                    render_strays_reset);
    if (arguments->since != NULL && !value_time(bytes_text(arguments->since), &ago_ns))
        return terminal_refuse("--since: expected a time such as 90s or 10m");
    if (arguments->follow)
        return follow_strays(arguments, ms_ago(ago_ns / 1000000));
    json_t *answer = fetch_strays(arguments, ms_ago(ago_ns / 1000000));
    if (answer == NULL)
        return EXIT_USAGE;
    homes_sum_cover_rows(answer);
    int code = judge_strays(answer, arguments->since != NULL);
    (void)show(arguments, answer, render_strays);
    return code;
}

/* ---- Options ---- */

enum { KEY_MODE = 256, KEY_SETTLE, KEY_MAP, KEY_OFF, KEY_SINCE, KEY_FOLLOW, KEY_RESET };

static const struct argp_option home_options[] = {
    {"map", KEY_MAP, "ATTR=FILE", 0,
     "Rules from CSV with lines VALUE,REGION or PREFIX*,REGION; they come before the others", 0},
    {"settle", KEY_SETTLE, "TIME", 0,
     "How long clients may stay away from a home that is back (default: 10s)", 0},
    {"mode", KEY_MODE, "MODE", 0,
     "What a Region does with a stray: observe takes and lists it (default), reject refuses and "
     "lists it, forward sends it to its home",
     0},
    {"off", KEY_OFF, NULL, 0, "Stop judging the table, and drop its counts", 0},
    VERB_OPTIONS,
    {0},
};

static const struct argp_option strays_options[] = {
    {"since", KEY_SINCE, "TIME", 0, "List only the strays of the last 90s, 10m, 2h", 0},
    {"follow", KEY_FOLLOW, NULL, 0, "Print each stray as it comes, until Ctrl-C", 0},
    {"reset", KEY_RESET, NULL, 0, "Count and list from now on", 0},
    VERB_OPTIONS,
    {0},
};

static void take_map(void *context, char *value, struct argp_state *state)
{
    struct arguments *arguments = context;
    if (arguments->map_count == array_len(arguments->maps))
        argp_error(state, "--map: too many files, from '%s' on", value);
    else
        arguments->maps[arguments->map_count++] = value;
}

#define AT(member) .offset = offsetof(struct arguments, member)
static const struct option_slot slots[] = {
    {'c', OPTION_TEXT, AT(common.control)},   {'j', OPTION_TRUTH, AT(common.json)},
    {KEY_MODE, OPTION_TEXT, AT(mode)},        {KEY_SETTLE, OPTION_TEXT, AT(settle)},
    {KEY_MAP, OPTION_CALL, .take = take_map}, {KEY_OFF, OPTION_TRUTH, AT(off)},
    {KEY_SINCE, OPTION_TEXT, AT(since)},      {KEY_FOLLOW, OPTION_TRUTH, AT(follow)},
    {KEY_RESET, OPTION_TRUTH, AT(reset)},
};

static const struct option_command home = {
    "tidemark home",
    home_options,
    slots,
    array_len(slots),
    "[TABLE [RULE...]]",
    "Shows or replaces the rules that give each item of a table its home Region.\v"
    "The first rule that fits decides:\n"
    "  'PK=CUST#eu-*:eu-west-1'  the attribute PK fits the pattern; * is any text\n"
    "  'PK=USER#{region}#*'      the value holds the name of its home\n"
    "  us-east-1                 all other items; only as the last rule\n\n"
    "`tidemark home move --help` tells how to give items another home.\n\n"
    "Exit code: 0 done, 2 not understood or no cluster, 3 there are no rules."};

static const struct option_command strays = {
    "tidemark strays",
    strays_options,
    slots,
    array_len(slots),
    "[TABLE]",
    "Lists the writes that were made or refused outside their item's home while it served, and "
    "those that "
    "came late from an old home.\v"
    "Exit code: 0 no strays, 1 strays, 2 not understood or no cluster,\n"
    "3 no write was judged, or the counts of a Region are missing."};

int homes_command(int argc, char **argv)
{
    struct arguments arguments = {0};
    bool is_home = verb_is(argc, argv, "home", NULL);

    option_parse(is_home ? &home : &strays, argc, argv, &arguments, &arguments.words);
    arguments.table = arguments.words.count > 1 ? arguments.words.at[1] : NULL;
    if (arguments.table != NULL && !table_name_allowed(arguments.table))
        return terminal_refuse("expected " TABLE_NAME_EXPECTED);
    return is_home ? run_home(&arguments) : run_strays(&arguments);
}
