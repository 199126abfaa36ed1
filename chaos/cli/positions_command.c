/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/positions_command.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/verb.h"
#include "chaos/live/control/control.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

struct arguments {
    struct command_options common;
    struct option_words words;
    const char *regions, *timeout;
};

enum { KEY_TABLE = 256, KEY_REGIONS, KEY_TIMEOUT, KEY_SINCE };
static const struct option_slot slots[] = {
    VERB_SLOTS(struct arguments),
    {KEY_TABLE, OPTION_TEXT, .offset = offsetof(struct arguments, common.table)},
    {KEY_SINCE, OPTION_TEXT, .offset = offsetof(struct arguments, common.since)},
    {KEY_REGIONS, OPTION_TEXT, .offset = offsetof(struct arguments, regions)},
    {KEY_TIMEOUT, OPTION_TEXT, .offset = offsetof(struct arguments, timeout)},
};

/* Asks the route with --table, --since, and one more parameter. */
static json_t *fetch(const struct arguments *arguments, const char *route, const char *name,
                     const char *value)
{
    struct buf path cleanup(buf_deinit) = {0};
    buf_append_text(&path, route);
    text_add_parameter(&path, "table", arguments->common.table);
    text_add_parameter(&path, "since", arguments->common.since);
    text_add_parameter(&path, name, value);
    return command_fetch(&arguments->common, "GET", buf_text(&path), "");
}

/* ---- tidemark wait ---- */

static const struct argp_option wait_options[] = {
    {"table", KEY_TABLE, "NAME", 0, "Only this table", 0},
    {"regions", KEY_REGIONS, "A,B", 0, "Only among these Regions, such as the survivors", 0},
    {"timeout", KEY_TIMEOUT, "TIME", 0, "Give up after it (default: 30s); 0s looks once", 0},
    VERB_OPTIONS,
    {0},
};
static const struct option_command wait_command = {
    "tidemark wait",
    wait_options,
    slots,
    array_len(slots),
    "converged",
    "Waits until every replica has the writes that were made before the call.\v"
    "Exit code: 0 converged, 1 a replica still lacks something, 2 not understood or\n"
    "no cluster, 3 there is no such table, or a Region did not answer."};

int positions_command_wait(int argc, char **argv)
{
    struct arguments arguments = {.common.wait_ms = CONTROL_WAIT_MS_DEFAULT};
    option_parse(&wait_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count != 2 || strcmp(arguments.words.at[1], "converged") != 0)
        return terminal_refuse("expected tidemark wait converged [--table NAME] [--timeout TIME]");
    if (!verb_read_timeout(arguments.timeout, &arguments.common))
        return EXIT_USAGE;
    char *route = text_new("/v1/converged?timeout_ms=%u", (unsigned)arguments.common.wait_ms);
    json_t *answer = fetch(&arguments, route, "regions", arguments.regions);
    free(route);
    return verb_conclude(&arguments.common, answer, "converged", render_converged);
}

/* ---- tidemark rpo ---- */

static const struct argp_option rpo_options[] = {
    {"from", KEY_REGIONS, "REGION", 0, "Only this Region, and the missing writes made in it", 0},
    {"table", KEY_TABLE, "NAME", 0, "Only this table", 0},
    {"since", KEY_SINCE, "TIME", 0, "Only the missing writes of the last 90s, 10m, 2h", 0},
    VERB_OPTIONS,
    {0},
};
static const struct option_command rpo_command = {
    "tidemark rpo",
    rpo_options,
    slots,
    array_len(slots),
    "",
    "Tells what the loss of each Region would cost now, and which acknowledged writes are "
    "lost or overwritten.\v"
    "Exit code: 0 no write is lost or in one Region only, 1 some are, or a table is\n"
    "lost, 2 not understood or no cluster, 3 not known, or there is no such table.\n"
    "Overwritten writes do not change the exit code."};

/* Adds the answer of /v1/lost. An overwritten write is no part of the RPO, so it is kept apart. */
static void add_missing(const struct arguments *arguments, json_t *answer)
{
    static const char *const copied[] = {"judged_writes", "since_ms",          "summary",
                                         "resurrected",   "torn_transactions", "granted_twice",
                                         "lost_tables"};
    json_t *told cleanup(json_release) = fetch(arguments, "/v1/lost", "from", arguments->regions);
    json_t *lost cleanup(json_release) = json_array(), *overwritten = json_array(), *write;
    size_t i;
    json_array_foreach(json_object_get(told, "lost"), i, write)
    {
        json_array_append(json_has_text(write, "why", "overwritten") ? overwritten : lost, write);
    }
    bool complete = json_get_flag(told, "complete");
    const char *why =
        told != NULL ? json_get_text(told, "why_incomplete") : "the cluster gave no list";
    json_object_update_new(
        answer, json_pack("{s:O?, s:O?, s:b, s:s?}", "lost",
                          complete || json_array_size(lost) > 0 ? lost : NULL, "overwritten",
                          complete || json_array_size(overwritten) > 0 ? overwritten : NULL,
                          "complete", complete, "why_incomplete", why));
    for (i = 0; i < array_len(copied); i++)
        json_object_update_new(answer,
                               json_pack("{s:O?}", copied[i], json_object_get(told, copied[i])));
    json_decref(overwritten);
}

static int judge_rpo(const json_t *answer)
{
    bool known = json_get_flag(answer, "complete"), judged = false;
    json_t *write, *region, *table;
    size_t i, j;
    if (json_array_size(json_object_get(answer, "lost_tables")) > 0)
        return EXIT_FAILED;
    json_array_foreach(json_object_get(answer, "lost"), i, write)
    {
        if (!json_get_flag(write, "doubtful"))
            return EXIT_FAILED;
    }
    json_array_foreach(json_object_get(answer, "regions"), i, region)
    {
        const json_t *tables = json_object_get(region, "tables");
        bool dead = json_has_text(region, "state", "dead"); /* the list of lost writes covers it */
        known &= dead || json_is_array(tables);
        judged |=
            json_array_size(tables) > 0 || (dead && json_get_whole(answer, "judged_writes") > 0);
        json_array_foreach(tables, j, table)
        {
            bool exact = json_get_flag(table, "exact");
            bool alone =
                json_has_text(table, "kind", "alone") && json_get_whole(table, "items") > 0;
            if (alone || (exact && json_get_whole(table, "gone") > 0))
                return EXIT_FAILED;
            known &= exact;
        }
    }
    return known && judged ? EXIT_DONE : EXIT_UNKNOWN;
}

int positions_command_rpo(int argc, char **argv)
{
    struct arguments arguments = {0};
    uint64_t ago_ns;
    option_parse(&rpo_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count != 1)
        return terminal_refuse(
            "expected tidemark rpo [--from REGION] [--table NAME] [--since TIME]");
    if (arguments.common.since != NULL && !value_time(bytes_text(arguments.common.since), &ago_ns))
        return terminal_refuse("--since: expected a time such as 90s or 10m");
    json_t *answer = fetch(&arguments, "/v1/rpo", "from", arguments.regions);
    if (answer == NULL)
        return EXIT_USAGE;
    add_missing(&arguments, answer);
    verb_print(&arguments.common, answer, render_rpo);
    int code = judge_rpo(answer);
    json_decref(answer);
    return code;
}
