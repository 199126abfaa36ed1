/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/cli/diff_command.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cli/verb.h"
#include "chaos/live/render/render_internal.h"
#include "chaos/live/status/diff.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- The answer in words ---- */

static const char *region_of(json_t *answer, size_t side)
{
    const char *name = json_string_value(json_array_get(json_object_get(answer, "regions"), side));
    return name != NULL ? name : "-";
}

static void render_key(json_t *answer, json_t *key, struct buf *to)
{
    buf_printf(to, "  %-9s  ", text(key, "state"));
    render_value(json_object_get(key, "key"), "-", false, to);
    for (size_t side = 0; side < 2; side++) {
        json_t *row = json_array_get(json_object_get(key, "rows"), side);
        buf_printf(to, "  %s: %s%s", region_of(answer, side),
                   json_get_flag(row, "deleted") ? "deleted " : "",
                   json_is_object(row) ? text(row, "version") : "absent");
    }
    buf_append_u8(to, '\n');
}

static void render_diff(json_t *answer, struct buf *to)
{
    json_t *keys = json_object_get(answer, "keys"), *items = json_object_get(answer, "items");
    json_int_t different = json_get_integer(answer, "different"),
               late = json_get_integer(answer, "late");
    buf_printf(to, "%s: ", text(answer, "table"));
    if (!json_is_boolean(json_object_get(answer, "equal"))) {
        buf_printf(to, "unknown: %s\n", text(answer, "why_unknown"));
        return;
    }
    if (different == 0 && late == 0)
        buf_append_text(to, "equal");
    else
        buf_printf(to, "%lld different, %lld late", different, late);
    for (size_t side = 0; side < 2; side++)
        buf_printf(to, "%s %lld in %s", side == 0 ? "; items:" : ",",
                   json_integer_value(json_array_get(items, side)), region_of(answer, side));
    buf_append_text(to, json_get_flag(answer, "replicas") ? "\n"
                                                          : "; the two tables do not replicate\n");
    for (size_t i = 0; i < json_array_size(keys); i++)
        render_key(answer, json_array_get(keys, i), to);
    uint64_t count = (uint64_t)different + (uint64_t)late;
    if (count > json_array_size(keys))
        buf_printf(to, "  and %" PRIu64 " more; see --limit\n", count - json_array_size(keys));
}

/* ---- The command ---- */

struct arguments {
    struct command_options common;
    uint64_t limit;
    const char *timeout;
};

enum { KEY_LIMIT = 256, KEY_TIMEOUT };
static const struct argp_option options[] = {
    {"limit", KEY_LIMIT, "N", 0, "List at most N keys (default: 100); all are counted", 0},
    {"timeout", KEY_TIMEOUT, "TIME", 0, "Give up after it (default: 10m)", 0},
    VERB_OPTIONS,
    {0},
};
static const struct option_slot slots[] = {
    VERB_SLOTS(struct arguments),
    {KEY_LIMIT, OPTION_NUMBER, .offset = offsetof(struct arguments, limit), .high = DIFF_KEYS_MAX},
    {KEY_TIMEOUT, OPTION_TEXT, .offset = offsetof(struct arguments, timeout)},
};
static const struct option_command command = {
    "tidemark diff",
    options,
    slots,
    array_len(slots),
    "TABLE A B",
    "Lists the keys whose items differ between Regions A and B. A key is `late` if a write on its "
    "way can explain the difference, else `different`.\v"
    "Exit code: 0 equal, 1 a key is late or different, 2 not understood or no\n"
    "cluster, 3 a Region lacks the table or did not answer, or the time is over."};

int diff_command(int argc, char **argv)
{
    static const char *const names[] = {"table", "a", "b"};
    struct arguments arguments = {.common.wait_ms = DIFF_TIME_MS_DEFAULT,
                                  .limit = DIFF_KEYS_DEFAULT};
    struct option_words words = {0};
    option_parse(&command, argc, argv, &arguments, &words);
    if (words.count != 4)
        return terminal_refuse("expected tidemark diff TABLE A B, where A and B are Regions");
    if (!verb_read_timeout(arguments.timeout, &arguments.common))
        return EXIT_USAGE;
    struct buf path cleanup(buf_deinit) = {0};
    buf_printf(&path, "/v1/diff?limit=%" PRIu64 "&timeout_ms=%" PRIu64, arguments.limit,
               arguments.common.wait_ms);
    for (size_t i = 0; i < array_len(names); i++) {
        buf_printf(&path, "&%s=", names[i]);
        text_percent_encode(words.at[i + 1], &path);
    }
    json_t *answer = command_fetch(&arguments.common, "GET", buf_text(&path), "");
    return verb_conclude(&arguments.common, answer, "equal", render_diff);
}
