/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of a share file. No proper prefix of a JSON object is JSON, so a line that was cut at
 * any byte is known as torn. A reader ignores members that it does not know. */

#include "chaos/run/campaign/share.h"

#include <inttypes.h>
#include <math.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"
#include "conflict/base/alloc.h"

enum { FORMAT = 1, VERDICT_MAX = 2000 };
#define NUMBER_MAX 1e12 /* of counts and milliseconds; no sum of them overflows */
#define FIGURE_SECONDS_MAX 1e9

/* ---- Writing ---- */

static void put_line_take(json_t *json, struct buf *to)
{
    text_json_take(json, JSON_COMPACT | JSON_REAL_PRECISION(15), to);
    buf_append_u8(to, '\n');
}

static void set_text(json_t *object, const char *key, const char *text)
{
    if (*text != 0)
        json_object_set_new(object, key, text_json_new(text));
}

static void set_texts(json_t *object, const char *key, const char *const *texts, uint32_t count)
{
    if (count == 0)
        return;
    json_t *array = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(array, text_json_new(texts[i]));
    json_object_set_new(object, key, array);
}

void share_plan_encode(const struct share_plan *plan, struct buf *to)
{
    json_t *json = json_pack("{si,ss,sb,si,si,sI,sI}", "tidemark_share", FORMAT, "release",
                             plan->release, "simulated", plan->simulated, "share",
                             (int)plan->place.index, "shares", (int)plan->place.count, "first",
                             (json_int_t)plan->first, "seeds", (json_int_t)plan->seeds);
    set_text(json, "name", plan->name);
    set_texts(json, "modes", plan->modes, plan->mode_count);
    set_text(json, "options", plan->options);
    set_text(json, "file", plan->file);
    set_text(json, "text_hash", plan->text_hash);
    set_text(json, "users_hash", plan->users_hash);
    set_text(json, "program_hash", plan->program_hash);
    json_t *text = *plan->text != 0 ? json_string(plan->text) : NULL;
    if (text != NULL)
        json_object_set_new(json, "text", text);
    put_line_take(json, to);
}

static void set_reasons(json_t *object, const struct share_run *run)
{
    json_t *reasons cleanup(json_decrefp) = json_object();
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT; figure++)
        if (run->figures[figure] == SHARE_UNKNOWN &&
            run->reasons[figure] != SHARE_REASON_UNMEASURED)
            set_text(reasons, share_figure_key(figure), share_reasons[run->reasons[figure]].word);
    if (json_object_size(reasons) > 0)
        json_object_set(object, "unknown", reasons);
}

void share_run_encode(const struct share_run *run, struct buf *to)
{
    struct buf verdict cleanup(buf_deinit) = {0};
    text_line(bytes_text(run->verdict), VERDICT_MAX, &verdict);
    json_t *json = json_pack("{sI}", "seed", (json_int_t)run->seed);
    set_text(json, "mode", run->mode);
    set_text(json, "result", facts_exit(run->result));
    if (run->warned)
        json_object_set_new(json, "warned", json_true());
    set_text(json, "verdict", buf_text(&verdict));
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT && *run->mode == 0; figure++)
        json_object_set_new(json, share_figure_key(figure),
                            share_figure_json(figure, run->figures[figure]));
    set_reasons(json, run);
    if (run->took_ms > 0)
        json_object_set_new(json, "took_ms", json_integer((json_int_t)run->took_ms));
    if (run->lost != SHARE_UNKNOWN)
        json_object_set_new(json, "lost", json_integer((json_int_t)run->lost));
    set_text(json, "figures_hash", run->figures_hash);
    set_text(json, "lost_hash", run->lost_hash);
    set_texts(json, "again", run->again.words, run->again.count);
    set_texts(json, "smaller", run->smaller.words, run->smaller.count);
    if (run->overview != NULL)
        json_object_set(json, "overview", run->overview);
    put_line_take(json, to);
}

/* ---- Members ---- */

/* Keeps the name of the first member that is not as it must be. */
struct members {
    const json_t *object;
    const char *bad;
};

static void require(struct members *members, const char *key, bool good)
{
    if (!good && members->bad == NULL)
        members->bad = key;
}

static const char *text_of(struct members *members, const char *key, const json_t *value,
                           size_t len_max)
{
    bool good = json_is_string(value) && json_string_length(value) <= len_max;
    require(members, key, good || value == NULL);
    return good ? json_string_value(value) : "";
}

static const char *get_text(struct members *members, const char *key)
{
    return text_of(members, key, json_object_get(members->object, key), SHARE_TEXT_MAX);
}

static uint32_t get_texts(struct members *members, const char *key, uint32_t count_max,
                          const char **ret)
{
    const json_t *array = json_object_get(members->object, key);
    size_t count = json_array_size(array);
    require(members, key, array == NULL || (json_is_array(array) && count <= count_max));
    if (count > count_max)
        return 0;
    for (size_t i = 0; i < count; i++)
        ret[i] = text_of(members, key, json_array_get(array, i), SHARE_TEXT_MAX);
    return (uint32_t)count;
}

static uint64_t get_number(struct members *members, const char *key, uint64_t low, uint64_t high)
{
    const json_t *value = json_object_get(members->object, key);
    json_int_t number = json_integer_value(value);
    bool good = json_is_integer(value) && number >= 0 && (uint64_t)number >= low &&
                (uint64_t)number <= high;
    require(members, key, good);
    return good ? (uint64_t)number : low;
}

static uint64_t get_number_or(struct members *members, const char *key, uint64_t absent)
{
    const json_t *value = json_object_get(members->object, key);
    return value == NULL || json_is_null(value) ? absent
                                                : get_number(members, key, 0, (uint64_t)NUMBER_MAX);
}

static uint64_t get_figure(struct members *members, enum share_figure figure)
{
    const char *key = share_figure_key(figure);
    const json_t *value = json_object_get(members->object, key);
    if (figure == SHARE_RPO_COUNT || value == NULL || json_is_null(value))
        return get_number_or(members, key, SHARE_UNKNOWN);
    if (json_is_string(value) && strcmp(json_string_value(value), "never") == 0)
        return SHARE_NEVER;
    double seconds = json_number_value(value);
    bool good = json_is_number(value) && seconds >= 0 && seconds <= FIGURE_SECONDS_MAX;
    require(members, key, good);
    return good ? (uint64_t)llround(seconds * 1e9) : SHARE_UNKNOWN;
}

static enum share_reason get_reason(const json_t *run, enum share_figure figure)
{
    const char *word = json_get_text(json_object_get(run, "unknown"), share_figure_key(figure));
    for (enum share_reason reason = 0; word != NULL && reason < SHARE_REASON_COUNT; reason++)
        if (strcmp(word, share_reasons[reason].word) == 0)
            return reason;
    return SHARE_REASON_UNMEASURED;
}

static enum outcome_exit get_result(struct members *members)
{
    const char *word = get_text(members, "result");
    for (enum outcome_exit result = OUTCOME_PASS; result <= OUTCOME_SLOW; result++)
        if (strcmp(word, facts_exit(result)) == 0)
            return result;
    require(members, "result", false);
    return OUTCOME_HARNESS;
}

static bool members_conclude(const struct members *members, struct buf *why)
{
    return members->bad == NULL ||
           text_fail(why, "`%s` is missing or has a value that no shard writes", members->bad);
}

/* ---- Reading ---- */

static bool decode_plan(const json_t *json, struct share_plan *plan, struct buf *why)
{
    struct members members = {json, NULL};
    const json_t *format = json_object_get(json, "tidemark_share");
    if (json_integer_value(format) != FORMAT)
        return text_fail(why, format == NULL ? "this is not the first line of a shard"
                                             : "the shard has the format of another release");
    const json_t *simulated = json_object_get(json, "simulated");
    require(&members, "simulated", json_is_boolean(simulated));
    plan->simulated = json_is_true(simulated);
    plan->release = get_text(&members, "release");
    require(&members, "release", *plan->release != 0);
    plan->name = get_text(&members, "name");
    require(&members, "name", *plan->name != 0);
    plan->file = get_text(&members, "file");
    plan->text = text_of(&members, "text", json_object_get(json, "text"), SCENARIO_FILE_MAX);
    plan->text_hash = get_text(&members, "text_hash");
    plan->users_hash = get_text(&members, "users_hash");
    plan->program_hash = get_text(&members, "program_hash");
    plan->options = get_text(&members, "options");
    plan->mode_count = get_texts(&members, "modes", SHARE_MODES_MAX, plan->modes);
    plan->first = get_number(&members, "first", 0, INT64_MAX);
    plan->seeds = get_number(&members, "seeds", 0, INT64_MAX);
    plan->place.count = (uint32_t)get_number(&members, "shares", 1, SHARE_COUNT_MAX);
    plan->place.index = (uint32_t)get_number(&members, "share", 1, plan->place.count);
    if (*plan->text != 0) {
        char hash[SHARE_HASH_SIZE];
        share_hash(bytes_text(plan->text), hash);
        require(&members, "text_hash", strcmp(hash, plan->text_hash) == 0);
    }
    return members_conclude(&members, why) && share_plan_check(plan, why);
}

static bool decode_run(struct share_reader *reader, const json_t *json, struct buf *why)
{
    struct members members = {json, NULL};
    struct share_run *run = &reader->run;
    if (reader->run_count == share_run_count(&reader->plan))
        return text_fail(why, "a line follows the shard's last run");
    *run = share_run_at(&reader->plan, reader->run_count);
    if (get_number(&members, "seed", 0, INT64_MAX) != run->seed ||
        strcmp(get_text(&members, "mode"), run->mode) != 0) {
        buf_printf(why, "expected the run of seed %" PRIu64 "%s", run->seed,
                   *run->mode != 0 ? " in " : "");
        share_text_print(run->mode, why);
        return false;
    }
    run->result = get_result(&members);
    run->warned = json_get_flag(json, "warned");
    run->verdict = get_text(&members, "verdict");
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT; figure++) {
        run->figures[figure] = get_figure(&members, figure);
        run->reasons[figure] = get_reason(json, figure);
    }
    run->overview = json_object_get(json, "overview");
    run->figures_hash = get_text(&members, "figures_hash");
    run->lost_hash = get_text(&members, "lost_hash");
    run->took_ms = get_number_or(&members, "took_ms", 0);
    run->lost = get_number_or(&members, "lost", SHARE_UNKNOWN);
    run->again.count = get_texts(&members, "again", SHARE_WORDS_MAX, run->again.words);
    require(&members, "again", run->again.count > 0);
    run->smaller.count = get_texts(&members, "smaller", SHARE_WORDS_MAX, run->smaller.words);
    return members_conclude(&members, why);
}

static bool is_blank(struct bytes line)
{
    for (size_t i = 0; i < line.len; i++)
        if (line.at[i] != ' ' && line.at[i] != '\t' && line.at[i] != '\r')
            return false;
    return true;
}

enum share_line share_read_line(struct share_reader *reader, struct bytes line, bool ended,
                                struct buf *why)
{
    if (reader->plan_json == NULL)
        line = text_skip_byte_order_mark(line);
    if (is_blank(line))
        return ended ? SHARE_LINE_BLANK : SHARE_LINE_TORN;
    json_t *json = json_loadb((const char *)line.at, line.len, JSON_REJECT_DUPLICATES, NULL);
    if (json == NULL && !ended)
        return SHARE_LINE_TORN;
    json_decref(reader->run_json);
    reader->run_json = json;
    if (!json_is_object(json)) {
        buf_append_text(why, "expected a JSON object in UTF-8, on one line");
        return SHARE_LINE_BAD;
    }
    if (reader->plan_json == NULL) {
        if (!decode_plan(json, &reader->plan, why))
            return SHARE_LINE_BAD;
        reader->plan_json = steal(&reader->run_json);
        return SHARE_LINE_PLAN;
    }
    if (!decode_run(reader, json, why))
        return SHARE_LINE_BAD;
    reader->run_count++;
    return SHARE_LINE_RUN;
}

void share_reader_deinit(struct share_reader *reader)
{
    json_decref(reader->plan_json);
    json_decref(reader->run_json);
    *reader = (struct share_reader){0};
}
