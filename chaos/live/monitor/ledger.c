/* SPDX-License-Identifier: Apache-2.0 */
/* One page at a time of each Region, all Regions at once. A page that is too large for an answer is
 * asked for again with fewer rows. For a program each Region's status is read last: it tells
 * whether the Region has dropped old rows. */

#include "chaos/live/monitor/ledger.h"

#include <jansson.h>
#include <string.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/region_json.h"
#include "chaos/live/monitor/region_get.h"
#include "chaos/live/status/ledger_pairs.h"
#include "chaos/live/status/status.h"
#include "chaos/workload/answer.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { PAGE_ROWS = 1000, PAGE_MS = 10000, ROWS_MAX = 2000000, TRIES_MAX = 5 };

struct reader { /* of one Region */
    struct ledger_reading *reading;
    struct region_process *region;
    struct client_request *asking;
    char *after; /* token of the page before, in hexadecimal; NULL: from the start */
    uint32_t rows, tries;
};

struct ledger_reading {
    struct drive *drive;
    struct outcome *outcome;
    void (*done)(void *context, bool good, const char *error);
    void *context;
    struct ledgers_row *rows;
    uint32_t count, cap;
    struct ledger_pairs pairs;
    uint64_t told; /* rows of all pages */
    uint32_t waiting;
    const char *failure; /* in the outcome's arena */
    struct reader readers[SCENARIO_REGIONS_MAX];
};

static void ask(struct reader *reader);

static bool is_exec(const struct ledger_reading *reading)
{
    return reading->outcome->scenario->workload.kind == SCENARIO_EXEC;
}

/* 0: deleted, or nothing of ours. */
static uint64_t value_of(const json_t *side)
{
    const json_t *item = json_object_get(side, "item");
    const json_t *attribute = json_object_get(item, "v");
    return attribute == NULL ? 0 : answer_number(attribute);
}

static void keep_row(struct ledger_reading *reading, const struct ledgers_row *row)
{
    if (reading->count == ROWS_MAX)
        return;
    if (reading->count == reading->cap) {
        reading->cap = reading->cap == 0 ? 256 : reading->cap * 2;
        reading->rows = xrealloc(reading->rows, reading->cap * sizeof(*reading->rows));
    }
    reading->rows[reading->count++] = *row;
}

static const json_t *list_of(const json_t *side)
{
    return json_object_get(json_object_get(json_object_get(side, "item"), "l"), "L");
}

/* Of two lists, a row for each element that the losing one had beyond what both begin with: that is
 * what was lost by it. */
static void keep_rows_of_lists(struct ledger_reading *reading, struct ledgers_row row,
                               const json_t *winner, const json_t *loser)
{
    size_t kept = json_array_size(winner), lost = json_array_size(loser), same = 0;
    while (same < kept && same < lost &&
           answer_number(json_array_get(winner, same)) ==
               answer_number(json_array_get(loser, same)))
        same++;
    row.winner = kept == 0 ? 0 : answer_number(json_array_get(winner, kept - 1));
    for (size_t i = same; i < lost; i++) {
        row.loser = answer_number(json_array_get(loser, i));
        keep_row(reading, &row);
    }
}

/* The Region that answers may have only a copy of the row, and neither of the two writes. */
static uint64_t detector_bit(const struct cluster *cluster, const json_t *row)
{
    const char *name = json_get_text(row, "detected_in");
    for (uint32_t i = 0; name != NULL && i < cluster->region_count; i++)
        if (strcmp(cluster->regions[i].name, name) == 0)
            return UINT64_C(1) << i;
    return 0;
}

static void add_row(struct ledger_reading *reading, const struct region_process *region,
                    const json_t *from)
{
    const char *table = json_get_text(from, "table");
    const char *kind = json_get_text(from, "kind");
    const json_t *winner = json_object_get(from, "winner"), *loser = json_object_get(from, "loser");
    char *key = json_dumps(json_object_get(from, "key"), JSON_COMPACT | JSON_ENCODE_ANY);
    struct ledgers_row row = {.winner = value_of(winner),
                              .loser = value_of(loser),
                              .regions = detector_bit(region->cluster, from),
                              .late = kind != NULL && strcmp(kind, "late") == 0};
    bool ours =
        table != NULL && key != NULL &&
        drive_find_key(reading->drive, bytes_text(table), bytes_text(key), &row.table, &row.key);
    free(key);
    if (!ours)
        return;
    if (json_is_null(json_object_get(loser, "item")))
        row.stamp = history_stamp(bytes_text(status_text(loser, "version")));
    if (list_of(loser) != NULL)
        keep_rows_of_lists(reading, row, list_of(winner), list_of(loser));
    else
        keep_row(reading, &row);
}

static void finish(struct ledger_reading *reading)
{
    struct outcome *outcome = reading->outcome;
    outcome->ledger =
        arena_copy(&outcome->arena, reading->rows == NULL ? "" : (void *)reading->rows,
                   reading->count * sizeof(*reading->rows));
    outcome->ledger_count = reading->count;
    reading->pairs.lacking |= reading->failure != NULL;
    if (is_exec(reading))
        ledger_pairs_conclude(&reading->pairs, outcome);
    reading->done(reading->context, reading->failure == NULL, reading->failure);
}

static void reader_done(struct reader *reader)
{
    struct ledger_reading *reading = reader->reading;
    check(reading->waiting > 0);
    if (--reading->waiting == 0)
        finish(reading);
}

static bool take_page(struct reader *reader, const json_t *page)
{
    const json_t *rows = json_object_get(page, "conflicts");
    const char *next = json_get_text(page, "next");
    size_t i;
    json_t *row;
    if (!json_is_array(rows))
        return false;
    reader->reading->told += json_array_size(rows);
    json_array_foreach(rows, i, row)
    {
        if (is_exec(reader->reading))
            ledger_pairs_add(&reader->reading->pairs, row, reader->reading->outcome);
        else
            add_row(reader->reading, reader->region, row);
    }
    free(reader->after);
    reader->after = next == NULL ? NULL : xstrdup(next);
    return true;
}

static void on_status(void *context, const struct http_answer *answer)
{
    struct reader *reader = context;
    json_t *status cleanup(answer_json_free) = answer_json(answer->body);
    const json_t *counts = json_object_get(status, "ledger");
    reader->asking = NULL;
    reader->reading->pairs.lacking |=
        counts == NULL || json_get_whole(counts, "trimmed") > 0 || reader->after != NULL;
    reader_done(reader);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct reader *reader = context;
    json_t *page = NULL;
    reader->asking = NULL;
    if (answer->status == 200)
        page = region_json_parse(answer->body);
    bool good = page != NULL && take_page(reader, page);
    json_decref(page);
    if (!good && ++reader->tries < TRIES_MAX && reader->region->state == REGION_RUNNING) {
        reader->rows = reader->rows / 16 + 1;
        ask(reader);
    } else if (!good) {
        reader->reading->failure =
            outcome_text(reader->reading->outcome, "%s did not tell its ledger of lost writes: %s",
                         reader->region->name,
                         answer->failure == NULL ? "its answer is no page of it" : answer->failure);
        reader_done(reader);
    } else if (reader->after != NULL && reader->reading->told < ROWS_MAX) {
        ask(reader);
    } else if (is_exec(reader->reading)) {
        reader->asking = region_get(reader->region, bytes_literal("/tidemark/status"), PAGE_MS,
                                    on_status, reader);
    } else {
        reader_done(reader);
    }
}

static void ask(struct reader *reader)
{
    struct buf path cleanup(buf_deinit) = {0};
    buf_printf(&path, "/tidemark/conflicts?limit=%u%s%s", reader->rows,
               reader->after == NULL ? "" : "&after=", reader->after == NULL ? "" : reader->after);
    reader->asking = region_get(reader->region, buf_view(&path), PAGE_MS, on_answer, reader);
}

struct ledger_reading *ledger_read(struct cluster *cluster, struct drive *drive,
                                   struct outcome *outcome,
                                   void (*done)(void *context, bool good, const char *error),
                                   void *context)
{
    struct ledger_reading *reading = xcalloc(1, sizeof(*reading));
    reading->drive = drive;
    reading->outcome = outcome;
    reading->done = done;
    reading->context = context;
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        struct reader *reader = &reading->readers[i];
        *reader =
            (struct reader){.reading = reading, .region = &cluster->regions[i], .rows = PAGE_ROWS};
        reading->pairs.lacking |=
            !reader->region->witness && reader->region->state != REGION_RUNNING;
        if (reader->region->witness || reader->region->state != REGION_RUNNING)
            continue;
        reading->waiting++;
        ask(reader);
    }
    if (reading->waiting > 0)
        return reading;
    ledger_free(reading);
    return NULL;
}

void ledger_free(struct ledger_reading *reading)
{
    if (reading == NULL)
        return;
    for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++) {
        if (reading->readers[i].asking != NULL)
            client_cancel(reading->readers[i].asking);
        free(reading->readers[i].after);
    }
    ledger_pairs_deinit(&reading->pairs);
    free(reading->rows);
    free(reading);
}
