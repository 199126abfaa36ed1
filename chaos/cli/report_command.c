/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark report` asks for the live report, writes its page, and prints its summary or its
 * figures. It also compares the figures with the user's upper limits. `tidemark journal` prints
 * the requests that the report judges. It holds one page of them at a time. */

#include <errno.h>
#include <inttypes.h>
#include <math.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command_table.h"
#include "chaos/judge/judge.h"
#include "chaos/live/render/render.h"
#include "chaos/report/facts.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "region/api/json/json.h"

/* ---- Limits ---- */

struct limit {
    const char *option, *text; /* text is NULL if the option was not given */
    enum scenario_metric metric;
    double most; /* a count, or nanoseconds */
};

static bool is_time(const struct limit *limit)
{
    return scenario_metric_info(limit->metric)->unit == METRIC_UNIT_TIME;
}

static bool read_limit(struct limit *limit)
{
    uint64_t value;
    if (is_time(limit) ? value_time(bytes_text(limit->text), &value)
                       : option_number(limit->text, 0, UINT32_MAX, &value)) {
        limit->most = (double)value;
        return true;
    }
    fprintf(stderr, "tidemark: --%s: expected %s, came '%s'\n", limit->option,
            is_time(limit) ? "a time such as 5s or 500ms" : "a whole number", limit->text);
    return false;
}

/* The reverse of chaos/report/figures.c. */
static double read_figure(const struct limit *limit, const json_t *value)
{
    if (!json_is_number(value))
        return json_is_string(value) ? INFINITY : NAN;
    return round(json_number_value(value) * (is_time(limit) ? 1e9 : 1));
}

static struct facts_range find_range(const struct limit *limit, const json_t *answer)
{
    const char *name = scenario_metric_name(limit->metric);
    const json_t *bounds = json_object_get(json_object_get(answer, "bounds"), name);
    double exact = read_figure(limit, json_object_get(json_object_get(answer, "figures"), name));
    struct facts_range range = {exact, exact};
    if (bounds != NULL)
        range = (struct facts_range){read_figure(limit, json_object_get(bounds, "at_least")),
                                     read_figure(limit, json_object_get(bounds, "at_most"))};
    if (!is_time(limit) && !json_get_flag(answer, "complete")) /* more writes may be missing */
        range.most = NAN;
    return range;
}

static enum outcome_exit judge_limit(const struct limit *limit, const json_t *answer,
                                     struct buf *to)
{
    struct facts_range range = find_range(limit, answer);
    if (range.most <= limit->most)
        return OUTCOME_PASS;
    bool exceeded = range.least > limit->most;
    buf_printf(
        to, "expected --%s at most %s, but %sit is %s\n", limit->option, limit->text,
        exceeded ? "" : "that cannot be judged: ", facts_range_text(limit->metric, range).text);
    if (exceeded)
        return is_time(limit) ? OUTCOME_SLOW : OUTCOME_WRONG;
    return OUTCOME_UNKNOWN;
}

/* As in a run, wrong data comes before unknown, and that before too slow. */
static int graver(int a, int b)
{
    return a == EXIT_DONE || (b != EXIT_DONE && b < a) ? b : a;
}

/* The cluster knows no limits, so its verdict must not stay a pass. `broken` gets a line for each.
 */
static int judge_limits(const struct limit *limits, size_t count, json_t *answer,
                        struct buf *broken)
{
    bool passed = json_has_text(answer, "result", facts_exit(OUTCOME_PASS));
    int code = EXIT_DONE;
    for (size_t i = 0; i < count; i++) {
        size_t from = broken->len;
        enum outcome_exit own =
            limits[i].text != NULL ? judge_limit(&limits[i], answer, broken) : OUTCOME_PASS;
        if (passed && graver(code, (int)own) != code)
            json_object_update_new(
                answer, json_pack("{s:s, s:o}", "result", facts_exit(own), "verdict",
                                  json_sprintf("%s: %.*s", judge_exit_text(own),
                                               (int)(broken->len - from - 1), broken->at + from)));
        code = graver(code, (int)own);
    }
    return code;
}

/* ---- The report ---- */

static bool write_page(const char *path, const char *page)
{
    if (file_write(path, bytes_text(page)))
        return true;
    fprintf(stderr, "tidemark: %s can't be written: %s; choose another --out\n", path,
            strerror(errno));
    return false;
}

static int show(const struct invocation *invocation, json_t *answer)
{
    const char *headline = NULL, *faults, *service, *missing, *page = NULL;
    const char *path = invocation->out != NULL ? invocation->out : COMMAND_REPORT_FILE;
    const char *why = json_get_text(answer, "why_incomplete");
    json_int_t writes;
    if (json_unpack(answer, "{s:[sss], s:I, s?s, s?s}", "summary", &faults, &service, &missing,
                    "judged_writes", &writes, "html", &page, "headline", &headline) != 0)
        return terminal_refuse("the answer is no report: is this a cluster's control address?");
    if (page != NULL && !write_page(path, page))
        return EXIT_USAGE;
    if (invocation->json) {
        json_object_del(answer, "html");
        command_print(invocation, answer, NULL);
    } else {
        if (headline != NULL) /* a cluster of an earlier release has none */
            printf("%s\n", headline);
        json_each(line, json_object_get(json_object_get(answer, "users"), "summary"))
            printf("%s\n", json_string_value(line));
        printf("%s\n%s\n%s\nreport: %s\n", faults, service, missing, path);
        if (why != NULL)
            fprintf(stderr, "tidemark: the report is not complete: %s\n", why);
    }
    const json_t *users = json_object_get(answer, "users");
    return writes + json_get_integer(users, "good") + json_get_integer(users, "bad") > 0
               ? EXIT_DONE
               : EXIT_UNKNOWN;
}

/* False: a message has refused the option. */
static bool add_since(const struct invocation *invocation, struct buf *path)
{
    uint64_t ago_ns;
    if (invocation->since == NULL)
        return true;
    if (!value_time(bytes_text(invocation->since), &ago_ns)) {
        command_refuse_word("--since with a time such as 90s or 10m", invocation->since);
        return false;
    }
    buf_printf(path, "&since=%llums", (unsigned long long)(ago_ns / 1000000));
    return true;
}

int report_command(struct invocation *invocation)
{
    struct buf path cleanup(buf_deinit) = {0};
    struct command_reply reply;
    const struct command_request request = {.control = invocation->request.control,
                                            .reply = &reply};
    struct limit limits[] = {{"rpo", invocation->rpo, .metric = METRIC_RPO_COUNT},
                             {"missing", invocation->missing_max, .metric = METRIC_MISSING},
                             {"failover", invocation->failover, .metric = METRIC_FAILOVER},
                             {"error-span", invocation->error_span, .metric = METRIC_ERROR_SPAN},
                             {"unretried", invocation->unretried, .metric = METRIC_UNRETRIED},
                             {"user-outage", invocation->user_outage, .metric = METRIC_USER_OUTAGE},
                             {"both-wrote", invocation->both_wrote, .metric = METRIC_BOTH_WROTE}};
    for (size_t i = 0; i < array_len(limits); i++)
        if (limits[i].text != NULL && !read_limit(&limits[i]))
            return EXIT_USAGE;
    if (invocation->units != NULL &&
        !scenario_units_find(bytes_text(invocation->units), &(uint8_t){0}))
        return command_refuse_word("--units with " SCENARIO_UNITS_EXPECTED, invocation->units);
    buf_printf(&path, "%s?format=%s", invocation->command->route,
               invocation->json && invocation->out == NULL ? "json" : "both");
    if (!add_since(invocation, &path))
        return EXIT_USAGE;
    if (invocation->units != NULL)
        buf_printf(&path, "&units=%s", invocation->units);
    json_t *answer cleanup(json_release) = command_fetch(&request, "GET", buf_text(&path), "");
    if (answer == NULL)
        return reply.status == 409 ? EXIT_UNKNOWN : EXIT_USAGE;
    struct buf broken cleanup(buf_deinit) = {0};
    int judged = judge_limits(limits, array_len(limits), answer, &broken);
    int shown = show(invocation, answer);
    if (shown == EXIT_USAGE)
        return shown;
    fflush(stdout);
    terminal_print_lines(buf_view(&broken));
    return graver(shown, judged);
}

/* ---- The journal ---- */

struct printed {
    uint64_t pages, lines;
    uint32_t crc;
};

/* The last line is that of a run's journal, with the time from which the others count. */
static void write_lines(const json_t *page, struct printed *printed, struct buf *to)
{
    json_each(line, json_object_get(page, "lines")) {
        buf_append_bytes(to, json_text(line));
        buf_append_u8(to, '\n');
        printed->lines++;
    }
    printed->crc = crc32c(printed->crc, buf_view(to));
    if (json_get_text(page, "next") == NULL)
        buf_printf(to,
                   "{\"type\":\"end\",\"lines\":%" PRIu64 ",\"crc32c\":%" PRIu32
                   ",\"began_ms\":%" PRIu64 "}\n",
                   printed->lines, printed->crc, json_get_whole(page, "began_ms"));
}

int journal_command(struct invocation *invocation)
{
    struct buf path cleanup(buf_deinit) = {0};
    struct command_reply reply;
    const struct command_request request = {.control = invocation->request.control,
                                            .reply = &reply};
    buf_printf(&path, "%s?bad=%s", invocation->command->route, invocation->bad ? "true" : "false");
    if (!add_since(invocation, &path))
        return EXIT_USAGE;
    for (struct printed printed = {0}; ferror(stdout) == 0; printed.pages++) {
        struct buf text cleanup(buf_deinit) = {0};
        json_t *page cleanup(json_release) = command_fetch(&request, "GET", buf_text(&path), "");
        if (page == NULL)
            return reply.status == 409 ? EXIT_UNKNOWN : EXIT_USAGE;
        if (!json_is_array(json_object_get(page, "lines")))
            return terminal_refuse(COMMAND_FOREIGN_ANSWER);
        if (invocation->json)
            write_lines(page, &printed, &text);
        else
            render_journal(page, printed.pages == 0, &text);
        command_print_text(&text);
        if (json_get_text(page, "next") == NULL)
            break;
        buf_reset(&path);
        buf_append_text(&path, invocation->command->route);
        text_add_parameter(&path, "cursor", json_get_text(page, "next"));
    }
    return EXIT_DONE;
}
